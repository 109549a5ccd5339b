/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `holdfast storage replace`: gives disks new storage, beside a running daemon. A disk that can be
 * read is moved: it is copied (rescue.h), and only its unreadable ranges come from a snapshot or a
 * backup. Any other is restored as by a recovery (recover.h), whose choice of versions, checks and
 * owners apply to both.
 *
 * state_dir has survived, so the disks keep their reservations. Refusing a host's logins would cut
 * it off from its other disks. So admission applies to the disks instead: one that has lost data
 * stays offline until the administrator states that no host has it mounted.
 *
 * 1. replace_plan() changes nothing. A lost disk without a backup is left as it is.
 * 2. replace_apply() stores the plan in CONFIG.replacement. Then one transaction takes the LUNs
 *    offline, and gives them the plan's key `cloning`. A repeat continues with the LUNs that have
 *    that key. Other arguments lead to a new plan.
 * 3. The LUNs to restore get their new paths, and then their data. Until then they count as lost.
 * 4. A LUN to move keeps its path until the copy is complete (replace_move.c). Until then,
 *    `lun online` cancels its move. A healthy disk that is served skips step 2: the daemon copies
 *    it while hosts use it (replace_live.c). A repeat continues with it while that job runs.
 * 5. The new storage gets a new tie (state/tie.h), so that the old one is refused if it returns.
 *
 * The stored plan has format 1 of recover.h. It also has "cloning", and the members that
 * holdfast(8) describes for this command. The key `cloning` of a LUN with the fate "moved" begins
 * with CONFIG_MOVING instead. Such a LUN also has:
 *
 *	was_online	it was served when the plan was made
 *	inode		of the file that is copied; 0 for a device
 *	modified	that file's mtime in nanoseconds when the copy began
 *	checksum	of the start of the copy, if that is a device (replace_move.c); 0: none
 *	copy_inode	with "stays_online": of the complete file, before it gets its name
 *	filled		the copy is durable, and so is the older data in its unreadable ranges
 *
 * With a LUN's "data_offset", its new device gets a label.
 *
 * Threading and errors are as in recover.h.
 */
#ifndef TARGET_RECOVER_REPLACE_H
#define TARGET_RECOVER_REPLACE_H

#include "target/tools/recover/recover.h"

/* How the caller informs and asks the administrator. arg is that of r->daemon. */
struct replace_dialog {
	void (*progress)(void *arg, uint64_t done, uint64_t total); /* bytes of one disk */
	void (*warn)(void *arg, const char *text);
	void (*finished)(void *arg, const json_t *lun); /* as `restored` in recover.h */
	/* Whether the unreadable ranges of this LUN of the plan may get older data. */
	bool (*accepts_loss)(void *arg, const json_t *lun);
	bool loss_accepted; /* in advance, so that is not called */
};

/* These need r->daemon. */
bool replace_plan(struct recover *r);
bool replace_apply(struct recover *r, const struct replace_dialog *dialog);

void replace_print_plan(FILE *out, const json_t *plan);
/* The unreadable ranges of a LUN of the plan, if it has any. */
void replace_print_ranges(FILE *out, const json_t *lun);
void replace_print_result(FILE *out, const json_t *plan);

#endif
