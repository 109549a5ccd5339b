/* SPDX-License-Identifier: Apache-2.0 */
#include "target/proxy/follow_hosts.h"

#include <stdlib.h>

#include "target/cluster/message.h"
#include "target/lu/view.h"

enum { ANSWER_MS = 1000 }; /* so long hosts have to show that they live */

struct follow_hosts {
	struct lu *lu;
	uint64_t to;
	bool again;    /* the hosts had their time */
	bool asking;   /* reactors, or the timer */
	bool alive;    /* a host is */
	bool over;     /* the LU is closed */
	unsigned left; /* reactors that have not answered */
	struct timer timer;
	struct look {
		struct msg msg;
		struct follow_hosts *y;
		struct lu_view *view;
		bool alive;
	} looks[];
};

static void ask(struct follow_hosts *y);

static void waited(struct timer *t)
{
	struct follow_hosts *y = caa_container_of(t, struct follow_hosts, timer);

	y->again = true;
	ask(y);
}

static void looked(struct msg *m)
{
	struct look *l = caa_container_of(m, struct look, msg);
	struct follow_hosts *y = l->y;

	y->alive |= l->alive;
	if (--y->left)
		return;
	if (y->over)
		return;
	if (!y->alive && !y->again) {
		y->timer.fn = waited;
		timer_arm(&y->timer, ANSWER_MS);
		return;
	}
	if (!y->alive)
		share_offer(y->lu->share, y->to, OFFER_HOSTS);
	y->asking = false;
}

/* On each reactor. A session that was silent is asked for a sign of life. */
static void look_here(struct msg *m)
{
	struct look *l = caa_container_of(m, struct look, msg);
	struct lun_gate *g;

	l->alive = false;
	cds_list_for_each_entry(g, &l->view->gates, link)
		if (!g->is_guest && !g->orphan)
			l->alive |= g->ops->alive(g);
	l->msg.fn = looked;
	reactor_send(l->view->lu->home, &l->msg);
}

static void ask(struct follow_hosts *y)
{
	y->asking = true;
	y->alive = false;
	y->left = reactor_count();
	for (unsigned i = 0; i < reactor_count(); i++) {
		y->looks[i].y = y;
		y->looks[i].view = &y->lu->views[i];
		y->looks[i].msg.fn = look_here;
		reactor_send(reactor_at(i), &y->looks[i].msg);
	}
}

void follow_hosts_ask(struct lu *lu, uint64_t gateway)
{
	struct follow_hosts *y = lu->follow_hosts;

	if (!y)
		y = lu->follow_hosts =
			calloc(1, sizeof(*y) + reactor_count() * sizeof(y->looks[0]));
	if (!y || y->asking)
		return;
	y->lu = lu;
	y->to = gateway;
	y->again = false;
	ask(y);
}

void follow_hosts_end(struct follow_hosts *y)
{
	if (!y)
		return;
	y->over = y->asking = true;
	timer_cancel(&y->timer);
}

void follow_hosts_free(struct follow_hosts *y)
{
	free(y);
}
