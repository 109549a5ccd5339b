/* SPDX-License-Identifier: Apache-2.0 */
#include "target/tools/cli/query/cli_saturation.h"

#include "target/tools/cli/terminal/cli_table.h"

enum { SHOWN = 3 };

static void show_rest(FILE *out, size_t total)
{
	if (total > SHOWN)
		(void)fprintf(out, " and %zu more", total - SHOWN);
}

static void show_luns(FILE *out, json_t *drive)
{
	const json_t *luns = cli_at(drive, "luns");
	char text[CLI_CELL_MAX];

	for (size_t i = 0; i < json_array_size(luns) && i < SHOWN; i++)
		(void)fprintf(out, "%s%s", i ? ", " : "",
			      cli_text(json_array_get(luns, i), CLI_TEXT, text, sizeof(text)));
	show_rest(out, (size_t)json_integer_value(cli_at(drive, "count")));
}

static void show_hosts(FILE *out, json_t *drive)
{
	const json_t *hosts = cli_at(drive, "hosts");
	char text[CLI_CELL_MAX];

	for (size_t i = 0; i < json_array_size(hosts) && i < SHOWN; i++) {
		json_t *host = json_array_get(hosts, i);

		(void)fprintf(out, "%s%s (%lld)", i ? ", " : ", from ",
			      cli_text(cli_at(host, "name"), CLI_TEXT, text, sizeof(text)),
			      json_integer_value(cli_at(host, "waiting")));
	}
	show_rest(out, json_array_size(hosts));
}

void cli_show_saturation(FILE *out, json_t *drives)
{
	json_t *drive;
	size_t i;

	json_array_foreach(drives, i, drive) {
		(void)fprintf(out, "%-18sthe drive of ", i ? "" : "saturated");
		show_luns(out, drive);
		(void)fprintf(out, "\n%20swaiting commands: %lld", "",
			      json_integer_value(cli_at(drive, "waiting")));
		show_hosts(out, drive);
		(void)fputc('\n', out);
	}
}
