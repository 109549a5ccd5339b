/* SPDX-License-Identifier: Apache-2.0 */
#include "target/lu/ua_login.h"

#include "target/state/presence.h"
#include "target/state/state_file.h"

struct ordering {
	const struct lu_event *event;
	enum ua ua;
	struct lu_fx *fx;
};

static void order(void *arg, const struct nexus *n)
{
	const struct ordering *o = arg;

	if (!o->event->has_origin || !nexus_eq(&o->event->origin, n))
		o->fx->ua[o->fx->nua++] = (struct ua_order){ .to = *n, .ua = o->ua };
}

static bool must_hear(enum ua ua, const struct lu_value *old, const struct lu_value *next)
{
	switch (ua) {
	case UA_MODE_CHANGED:
	case UA_CAPACITY_CHANGED:
	case UA_THIN_SOFT_THRESHOLD:
		return true;
	case UA_BUS_RESET:
	case UA_LU_RESET: /* a nexus without a session has no commands to lose */
		return memcmp(&old->modes, &next->modes, sizeof(old->modes)) != 0;
	default:
		return false;
	}
}

void missed_changes_order(const char *target, const struct lu_value *old,
			  const struct lu_value *next, struct lu_fx *fx)
{
	/* A LU that is being opened gets its first capacity, which need not be a new one. */
	if (!fx->event || old->not_ready)
		return;
	for (enum ua ua = 0; ua < UA_COUNT; ua++) {
		struct ordering o = { .event = &next->events[ua], .ua = ua, .fx = fx };
		const unsigned room = fx->cap - fx->nua;

		if (o.event->seq != old->events[ua].seq && must_hear(ua, old, next))
			known_nexus_each(target, room < MISSED_NEXUS_MAX ? room : MISSED_NEXUS_MAX,
					 order, &o);
	}
}

/* It is kept in the journal of sessions, so it must be the same in every version. */
static struct lun_digest digest_of(const struct lun_map *map)
{
	uint8_t luns[LUN_MAX / 8 + 1] = { 0 }, readonly[LUN_MAX / 8 + 1] = { 0 };

	for (unsigned i = 0; i < map->scsi.nluns; i++) {
		const unsigned lun = map->scsi.luns[i];

		luns[lun / 8] |= (uint8_t)(1u << lun % 8);
		readonly[lun / 8] |= (uint8_t)((unsigned)map->readonly[i] << lun % 8);
	}
	return (struct lun_digest){ .luns = state_crc(luns, sizeof(luns)) | 1,
				    .readonly = state_crc(readonly, sizeof(readonly)) };
}

struct missed_luns missed_luns_login(const struct lun_map *map, const struct nexus *n,
				     uint16_t tsih)
{
	const struct lun_digest now = digest_of(map);
	struct missed_luns m = { .before = presence_tell(map->scsi.name, n, tsih, true, now) };

	if (!m.before.luns)
		m.before = now;
	if (m.before.luns != now.luns)
		m.ua |= 1u << UA_LUNS_CHANGED;
	if (m.before.readonly != now.readonly)
		m.ua |= 1u << UA_MODE_CHANGED; /* the WP bit */
	return m;
}

void missed_luns_logout(const struct missed_luns *m, const struct lun_map *map,
			const struct nexus *n, uint16_t tsih, bool used)
{
	presence_tell(map->scsi.name, n, tsih, false, used ? digest_of(map) : m->before);
}
