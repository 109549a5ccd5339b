/* SPDX-License-Identifier: Apache-2.0 */
/* Which devices lie on the same drive, in a copy of the layout of sysfs. */
#include <limits.h>

#include "backends/drive_id.h"
#include "tests/unit/unit.h"

static char root[] = "/tmp/hf-drive-id.XXXXXX";

static const char layout[] =
	"disk() { for d; do mkdir -p $d/slaves $d/${d}1 $d/${d}2; "
	"echo 1 > $d/${d}1/partition; echo 2 > $d/${d}2/partition; done; }; "
	"stack() { top=$1; shift; mkdir -p $top/slaves; "
	"for d; do ln -s ../../$d $top/slaves/; done; }; "
	"disk sda sdb sdc; stack lv1 sda/sda2; stack lv2 sda/sda2; stack other sdb/sdb1; "
	"stack data sda/sda2; stack meta sda/sda2; stack pool data meta; stack thin pool; "
	"stack md0 sdb/sdb1 sdc/sdc1; stack md1 sdc/sdc2 sdb/sdb2; stack on_md md0";

static void shell(const char *script)
{
	char command[1024];

	(void)snprintf(command, sizeof(command), "set -e; cd %s; %s", root, script);
	/* NOLINTNEXTLINE(cert-env33-c): a fixed script */
	CU_ASSERT_EQUAL_FATAL(system(command), 0);
}

static uint64_t id_of(const char *device)
{
	char dir[PATH_MAX];

	(void)snprintf(dir, sizeof(dir), "%s/%s", root, device);
	return drive_id_in_sysfs(dir, 7);
}

static void test_stacked_devices(void)
{
	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(root));
	shell(layout);
	CU_ASSERT(id_of("sda/sda1") == id_of("sda"));
	CU_ASSERT(id_of("lv1") == id_of("sda") && id_of("lv2") == id_of("sda"));
	CU_ASSERT(id_of("thin") == id_of("sda"));
	CU_ASSERT(id_of("other") == id_of("sdb") && id_of("sdb") != id_of("sda"));
	CU_ASSERT(id_of("md1") == id_of("md0") && id_of("on_md") == id_of("md0"));
	CU_ASSERT(id_of("md0") != id_of("sdb") && id_of("md0") != id_of("sdc"));
	CU_ASSERT(id_of("sd[bc]/sd?1") == id_of("md0")); /* as for the devices of a btrfs */
	shell("rm -r \"$PWD\"");
}

static void test_stores_without_a_device(void)
{
	CU_ASSERT(drive_id_in_sysfs("/dev/null/none", 0) != 0);
	CU_ASSERT(drive_id_in_sysfs("/dev/null/none", 40) !=
		  drive_id_in_sysfs("/dev/null/none", 41));
}

UNIT_MAIN("drive_id", UNIT(test_stacked_devices), UNIT(test_stores_without_a_device))
