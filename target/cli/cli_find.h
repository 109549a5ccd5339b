/* SPDX-License-Identifier: Apache-2.0 */
/* What a command that changes the configuration is about: targets, disks and KEY=VALUE. */
#ifndef TARGET_CLI_FIND_H
#define TARGET_CLI_FIND_H

#include "target/cli/cli_change.h"
#include "target/config/config_schema.h"

/* Whether the file has a target or a LUN of this name. */
bool cli_has_target(const struct cli_change *c, const char *name);
bool cli_has_lun(const struct cli_change *c, const char *name);

/* A target of the file by its name. NULL after a message. */
const yaml_node_t *cli_find_target(struct cli_change *c, const char *name);

/* An item of the section `hosts`, or NULL. */
const yaml_node_t *cli_find_host(const struct cli_change *c, const char *name);

struct cli_lun {
	const yaml_node_t *target, *map;
	unsigned at;	  /* its position in the target's list */
	const char *name; /* belongs to the document */
};
/* A disk of the file by TARGET/LUN or by its name. False after a message. */
bool cli_find_lun(struct cli_change *c, const char *text, struct cli_lun *l);

/* What has the data of a LUN: a file, device or image. NULL: nothing that stays. */
const char *cli_data_of(const struct cli_change *c, const yaml_node_t *lun);

/*
 * Whether an initiator can have this name, or match this pattern. False after a message, which ends
 * with `hosts`: how a host of the section `hosts` is named instead.
 */
bool cli_is_initiator(struct cli_change *c, const char *name, const char *hosts);

/*
 * Converts KEY=VALUE arguments to the item of a list, in the order of holdfast.yaml(5). given: what
 * is known already. NULL after a message. The caller owns the result.
 */
json_t *cli_keys(struct cli_change *c, const struct schema *s, json_t *given, char **v, int n);

#endif
