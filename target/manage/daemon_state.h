/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the daemon serves: targets with their LUs. It is built from a configuration, and then read
 * by all threads. A reload builds the next one from the next configuration, with the targets and
 * LUs that stay.
 */
#ifndef TARGET_DAEMON_STATE_H
#define TARGET_DAEMON_STATE_H

#include "target/config/config.h"
#include "target/lu/lu.h"
#include "target/lu/node.h"

/* Immutable. Reactors may use it until the end of a turn, other threads within a visit.h. */
struct served {
	const struct config *cfg;
	struct node **nodes; /* in the order of the configuration, with */
	struct lun_map **maps;
	struct login_target *login_targets;
	unsigned nnodes;
	unsigned edition; /* each has another number */
	struct lu **lus;  /* all of them, in the same order */
	unsigned nlus;
};

struct daemon {
	struct served *served; /* atomic: served() */
	char *state_dir;
	bool later;    /* openers.h opens the LUs */
	bool stopping; /* atomic: no new logins */
	/*
	 * Opens the LUNs anew whose store another server has taken over. Any thread; does not wait.
	 * NULL: not possible.
	 */
	void (*reopen)(void);
	/*
	 * Closes the connections that still have commands for a LU. Any thread but a reactor's. Set
	 * if several gateways serve LUNs.
	 */
	void (*cut)(const struct lu *lu);
};
extern struct daemon daemon_state;
extern const struct served served_nothing; /* before the start, and after the end */

static inline const struct served *served(void)
{
	const struct served *s = __atomic_load_n(&daemon_state.served, __ATOMIC_ACQUIRE);

	return s ? s : &served_nothing;
}

/* The target of that name, or NULL. at: where it probably is in s->nodes. */
struct node *served_node(const struct served *s, const char *name, unsigned at);

/* The LUNs that a grant of target `at` gives; NULL: what the target's `initiators` get. */
static inline const struct lun_map *served_map(const struct served *s, unsigned at,
					       const struct login_grant *g)
{
	const struct lun_map *own = g ? s->maps[at]->hosts[g - s->cfg->targets[at].hosts] : NULL;

	return own ? own : s->maps[at];
}

static inline const struct config *daemon_cfg(void)
{
	return served()->cfg;
}

/*
 * Makes nodes and LUs, and serves them. Main thread, reactors started but idle. It takes over cfg,
 * also when it fails. 0, or -1 with messages logged. Unless d->later is set it also opens all
 * stores (the simulation has no threads for that).
 */
int daemon_build(struct daemon *d, struct config *cfg);
void daemon_teardown(struct daemon *d);

/* ---- reload ---------------------------------------------------------------------------------- */

/*
 * Whether a LU goes on being served with another section of the configuration. NULL: no; a new one
 * is made.
 */
typedef struct lu *daemon_keep(void *arg, const struct node *node, const struct config_lun *l);
/*
 * The next state, with the targets of the present one that have the same names, and the LUs that
 * keep() returns. It takes over cfg, unless it fails. NULL after a log line.
 */
struct served *daemon_next(struct config *cfg, daemon_keep *keep, void *arg);
/* It will not come into force: frees it and its new LUs. The caller has its configuration again. */
void daemon_take_back(struct served *s);
/* Puts it in the place of the present one. Reactors may use that until they end their turn. */
void daemon_serve(struct served *s);
/* Frees a state that nobody uses any more. Its LUs stay. */
void daemon_forget(struct served *s);

#endif
