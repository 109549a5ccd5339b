/* SPDX-License-Identifier: Apache-2.0 */
#include "target/serve/cluster/move_history.h"

#include <stdio.h>
#include <string.h>

#include "target/runtime/base/event.h"

#define CHECK_HOSTS "Check the network between the hosts and the old owner."

struct reason {
	const char *text;   /* follows "because" and the old owner's name; NULL: no record */
	const char *advice; /* NULL: no incident */
};

static struct reason reason_to_give(const struct share *s)
{
	switch (s->offer_reason) {
	case OFFER_LOCKED_OUT:
		return (struct reason){ "had a host whose key is registered only at the new owner",
					"Register the host's reservation key on all its paths." };
	case OFFER_VISITOR:
		return (struct reason){ "had no path to a host of the new owner" };
	case OFFER_ALL_HOSTS:
		return (struct reason){ "lost contact with a running host", CHECK_HOSTS };
	case OFFER_DISK:
		return (struct reason){
			"could not reach the data in Ceph",
			"Check the network between the old owner and each Ceph node."
		};
	case OFFER_UNOPENED: /* the takeover check alerts, and names the cause */
		return (struct reason){ "could not open it" };
	case OFFER_UNOPENED_AGAIN:
		return (struct reason){ NULL };
	case OFFER_GROUP:
		return (struct reason){ "had only a part of its group" };
	case OFFER_NONE:
		break;
	}
	if (cluster_state.leaving)
		return (struct reason){ "was stopped" };
	if (cluster_state.self.away)
		return (struct reason){ "is in maintenance mode" };
	return (struct reason){ "was told to by 'holdfast cluster move'" };
}

static const char *short_name(const struct share *s)
{
	const char *slash = strrchr(s->lun, '/');

	return slash ? slash + 1 : s->lun;
}

void move_record_no_heir(const struct share *s)
{
	event_report(EVENT("job", "move", s->lun), "LUN %s lost its owner, because %s was stopped.",
		     short_name(s), s->seat.gateway);
}

void move_record(const struct share *s, const struct seat *was)
{
	static const struct reason failed = {
		"stopped sending heartbeats",
		"Check the old owner's server, its log and its connection to Ceph."
	};
	const char *from = was->gateway, *to = s->seat.gateway[0] ? s->seat.gateway : s->seat.to;
	char group[EVENT_TEXT_MAX];
	struct reason why;

	if (!*from || !*to || !strcmp(from, to))
		return;
	why = s->seat.gateway[0] ? failed : reason_to_give(s);
	if (!why.text)
		return;
	(void)snprintf(group, sizeof(group), "LUNs moved to gateway %s, because %s %s", to, from,
		       why.text);
	event_report(EVENT(why.advice ? "incident" : "job", "move", s->lun, why.advice,
			   .group = why.advice ? group : NULL, .group_advice = why.advice),
		     "LUN %s moved to gateway %s, because %s %s.", short_name(s), to, from,
		     why.text);
}
