/* SPDX-License-Identifier: Apache-2.0 */
#include "target/admin/status/query_drives.h"

#include "backends/backend.h"
#include "backends/label.h"
#include "target/config/group_clashes.h"
#include "target/runtime/base/json.h"
#include "target/admin/health/problem_list.h"
#include "target/serve/lu/lu.h"
#include "target/serve/manage/open.h"

void query_drives_check(struct problem_list *problems, const struct query_lu *v, unsigned n)
{
	json_t *clashes = json_load_file(GROUP_CLASHES, 0, NULL);

	for (const struct query_lu *q = v; q < v + n; q++) {
		const struct config_lun *l = opening_lun(q->lu->opening);

		if (!l || !l->path)
			continue;
		if (backend_label_state(q->lu->be) == LABEL_MISSING)
			problem_raise(problems,
				      &(struct problem){ PROBLEM_DRIVE_LABEL_MISSING, l->name,
							 .critical = true },
				      "LUN %s: its device has lost its label", l->name);
		if (backend_label_state(q->lu->be) == LABEL_FORMATTED)
			problem_raise(
				problems,
				&(struct problem){ PROBLEM_DRIVE_FORMATTED, l->name,
						   .critical = true },
				"LUN %s: the partition on its device was formatted on this server",
				l->name);
		if (!l->data_offset && json_has_text(clashes, l->path))
			problem_raise(problems,
				      &(struct problem){ PROBLEM_DRIVE_GROUP_CLASH, l->name,
							 .critical = true },
				      "LUN %s: a volume group on it has the name of one of the "
				      "server's",
				      l->name);
	}
	json_decref(clashes);
}
