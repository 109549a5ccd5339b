/* SPDX-License-Identifier: Apache-2.0 */
/* The names and texts of entries. */
#include "witness/entry.h"

#include <inttypes.h>
#include <stdio.h>

#include "scsi/calendar.h"

static const char *name_at(const char *const *names, unsigned n, unsigned i)
{
	return i < n ? names[i] : NULL;
}

const char *witness_kind_name(unsigned kind)
{
	static const char *const names[WITNESS_KINDS] = {
		[WITNESS_STARTED] = "started",
		[WITNESS_LOGGED_IN] = "login",
		[WITNESS_LOGGED_OUT] = "logout",
		[WITNESS_REGISTERED] = "registered",
		[WITNESS_UNREGISTERED] = "unregistered",
		[WITNESS_REMOVED] = "removed",
		[WITNESS_OWNED] = "owner",
		[WITNESS_DEFENDED] = "defended",
		[WITNESS_CHALLENGED] = "challenged",
		[WITNESS_BEAT] = "heartbeat",
		[WITNESS_MESSAGE] = "message",
		[WITNESS_SOFTWARE] = "software",
		[WITNESS_WARNING] = "warning",
		[WITNESS_STOPPED] = "stopped",
	};

	return name_at(names, WITNESS_KINDS, kind);
}

const char *witness_software_name(unsigned software)
{
	static const char *const names[WITNESS_SOFTWARES] = {
		[WITNESS_WINDOWS] = "windows",	       [WITNESS_FENCE_SCSI] = "fence_scsi",
		[WITNESS_FENCE_MPATH] = "fence_mpath", [WITNESS_SBD] = "sbd",
		[WITNESS_SANLOCK] = "sanlock",	       [WITNESS_O2CB] = "o2cb",
	};

	return name_at(names, WITNESS_SOFTWARES, software);
}

const char *witness_software_title(unsigned software)
{
	static const char *const names[WITNESS_SOFTWARES] = {
		[WITNESS_WINDOWS] = "Windows Server failover clustering",
		[WITNESS_FENCE_SCSI] = "Pacemaker with fence_scsi",
		[WITNESS_FENCE_MPATH] = "Pacemaker with fence_mpath",
		[WITNESS_SBD] = "sbd",
		[WITNESS_SANLOCK] = "sanlock",
		[WITNESS_O2CB] = "OCFS2's o2cb",
	};

	return name_at(names, WITNESS_SOFTWARES, software) ?: "other software";
}

const char *witness_confidence_name(unsigned confidence)
{
	static const char *const names[WITNESS_CONFIDENCES] = { "unknown", "likely", "sure" };

	return name_at(names, WITNESS_CONFIDENCES, confidence);
}

const char *witness_warning_name(unsigned warning)
{
	static const char *const names[WITNESS_WARNINGS] = {
		[WITNESS_ONE_REGISTRANT] = "one_registrant",
		[WITNESS_NO_DEFENCE] = "no_defence",
		[WITNESS_OWNER_GONE] = "owner_gone",
		[WITNESS_PATH_LOST] = "path_lost",
		[WITNESS_BEAT_LOST] = "heartbeat_lost",
		[WITNESS_SLOW] = "slow",
		[WITNESS_FULL] = "nearly_full",
		[WITNESS_JOURNAL_LOST] = "journal_lost",
	};

	return name_at(names, WITNESS_WARNINGS, warning);
}

static const char *warning_title(unsigned warning)
{
	static const char *const titles[WITNESS_WARNINGS] = {
		[WITNESS_ONE_REGISTRANT] = "only one host is registered",
		[WITNESS_NO_DEFENCE] = "the owner does not defend the disk",
		[WITNESS_OWNER_GONE] = "the owner is disconnected",
		[WITNESS_PATH_LOST] = "a host has lost a path",
		[WITNESS_BEAT_LOST] = "a heartbeat has stopped",
		[WITNESS_SLOW] = "the disk responds slowly",
		[WITNESS_FULL] = "a file system is nearly full",
		[WITNESS_JOURNAL_LOST] = "some events were not recorded",
	};

	return name_at(titles, WITNESS_WARNINGS, warning);
}

const char *witness_how_name(unsigned how)
{
	static const char *const names[WITNESS_HOWS] = {
		[WITNESS_REGISTER] = "REGISTER",
		[WITNESS_RESERVE] = "RESERVE",
		[WITNESS_RELEASE] = "RELEASE",
		[WITNESS_CLEAR] = "CLEAR",
		[WITNESS_PREEMPT] = "PREEMPT",
		[WITNESS_PREEMPT_ABORT] = "PREEMPT AND ABORT",
		[WITNESS_REGISTER_IGNORE] = "REGISTER AND IGNORE EXISTING KEY",
		[WITNESS_MOVE] = "REGISTER AND MOVE",
		[WITNESS_ADMIN] = "a command of the administrator",
		[WITNESS_FOUND] = "what was stored when the daemon started",
	};

	return name_at(names, WITNESS_HOWS, how);
}

const char *witness_time_text(const struct witness_time *t, char *buf, size_t size)
{
	const struct utc_date date = utc_date_of(t->utc_ms / 1000);

	snprintf(buf, size, "%04" PRIu64 "-%02u-%02u %02u:%02u:%02u UTC", date.year, date.month,
		 date.day, date.hour, date.minute, date.second);
	return buf;
}

const char *witness_span_text(int64_t ms, char *buf, size_t size)
{
	int64_t s = (ms + 500) / 1000, min = (s + 30) / 60, h = s / 3600;

	if (ms < 0)
		snprintf(buf, size, "some time");
	else if (ms < 1000)
		snprintf(buf, size, "%" PRId64 " ms", ms);
	else if (s < 120)
		snprintf(buf, size, "%" PRId64 " s", s);
	else if (min < 120)
		snprintf(buf, size, "%" PRId64 " min", min);
	else if (h < 48)
		snprintf(buf, size, "%" PRId64 " h %" PRId64 " min", h, s / 60 % 60);
	else
		snprintf(buf, size, "%" PRId64 " days", h / 24);
	return buf;
}

const struct witness_time *witness_entry_time(const struct witness_entry *e)
{
	/* That a heartbeat stopped is noticed later; `when` is the last beat. */
	return witness_time_is(&e->when) && e->kind != WITNESS_BEAT ? &e->when : &e->at;
}

/* "name (ISID 800000000001, group 1)" */
static const char *nexus_text(const struct witness_entry *e, char *buf, size_t size)
{
	const uint8_t *i = e->who.isid;

	snprintf(buf, size, "%s (ISID %02x%02x%02x%02x%02x%02x, group %u)", e->who.initiator, i[0],
		 i[1], i[2], i[3], i[4], i[5], e->who.tpgt);
	return buf;
}

static void text_owned(const struct witness_entry *e, const char *how, char *buf, size_t size)
{
	bool all = e->flag;

	if (!e->who.initiator[0] && !all)
		snprintf(buf, size, "the disk no longer has an owner: %s%s%s", how,
			 e->other[0] ? " by " : "", e->other);
	else
		snprintf(buf, size, "%s owns the disk now: %s%s%s, type %u",
			 all ? "every registered host" : e->who.initiator, how,
			 e->other[0] && strcmp(e->other, e->who.initiator) ? " by " : "",
			 strcmp(e->other, e->who.initiator) ? e->other : "", e->type);
}

static void text_beat(const struct witness_entry *e, char *buf, size_t size)
{
	const char *as = witness_software_name(e->how);
	int n = snprintf(buf, size, "the heartbeat of %s (%s, at byte %" PRIu64 ") %s",
			 e->who.initiator, as ? as : "unknown", e->value,
			 e->flag ? "is running" : "stopped");

	if (!e->flag && witness_time_is(&e->when) && n > 0 && (size_t)n < size)
		snprintf(buf + n, size - (size_t)n, "; last seen %s before",
			 witness_span_text(witness_time_between(&e->when, &e->at), (char[48]){ 0 },
					   48));
}

/* Mentions logins and logouts that got no entry of their own because there were too many. */
static const char *untold_text(const struct witness_entry *e, char *buf, size_t size)
{
	snprintf(buf, size, " (after %u logins and logouts that are not listed)", e->count);
	return e->count ? buf : "";
}

const char *witness_entry_text(const struct witness_entry *e, char *buf, size_t size)
{
	char nexus[ISCSI_NAME_MAX + 64], more[80];
	const char *who = e->who.initiator, *how = witness_how_name(e->how);
	const char *server = e->other[0] ? "gateway " : "the daemon";

	nexus_text(e, nexus, sizeof(nexus));
	how = how ? how : "?";
	switch (e->kind) {
	case WITNESS_STARTED:
		snprintf(buf, size, "%s%s %s", server, e->other,
			 e->type ? "was upgraded and kept its sessions" : "started serving it");
		break;
	case WITNESS_STOPPED:
		snprintf(buf, size, "%s%s stopped serving it", server, e->other);
		break;
	case WITNESS_LOGGED_IN:
		snprintf(buf, size, "%s %s%s", nexus,
			 e->flag ? "was logged in already" : "logged in",
			 untold_text(e, more, sizeof(more)));
		break;
	case WITNESS_LOGGED_OUT:
		snprintf(buf, size, "%s %s%s", nexus,
			 e->flag ? "logged out" : "lost its connection",
			 untold_text(e, more, sizeof(more)));
		break;
	case WITNESS_REGISTERED:
		snprintf(buf, size, "%s registered key %016" PRIx64 ": %s", nexus, e->value, how);
		break;
	case WITNESS_UNREGISTERED:
		snprintf(buf, size, "%s is no longer registered: %s%s%s", nexus, how,
			 e->other[0] && strcmp(e->other, who) ? " by " : "",
			 strcmp(e->other, who) ? e->other : "");
		break;
	case WITNESS_REMOVED:
		snprintf(buf, size, "%s removed the registration of %s: %s", e->other, nexus, how);
		break;
	case WITNESS_OWNED:
		text_owned(e, how, buf, size);
		break;
	case WITNESS_DEFENDED:
		snprintf(buf, size, "%s defended the disk %u time%s%s", who, e->count,
			 e->count == 1 ? "" : "s", e->flag ? ", regularly" : "");
		break;
	case WITNESS_CHALLENGED:
		snprintf(more, sizeof(more), " (%u times)", e->count);
		snprintf(buf, size, "%s challenged %s: %s, reservation conflict%s", who,
			 e->other[0] ? e->other : "every registered host", how,
			 e->count > 1 ? more : "");
		break;
	case WITNESS_BEAT:
		text_beat(e, buf, size);
		break;
	case WITNESS_MESSAGE:
		how = witness_software_name(e->how);
		snprintf(buf, size, "%s wrote a message (%s) to %s", who, how ? how : "unknown",
			 e->other);
		break;
	case WITNESS_SOFTWARE:
		how = witness_software_name(e->how);
		snprintf(buf, size, e->type ? "it looks like %s (%s)" : "it was not %s after all",
			 how ? how : "?", e->type == WITNESS_SURE ? "sure" : "likely");
		break;
	case WITNESS_WARNING:
		how = warning_title(e->how);
		snprintf(buf, size, "warning %s: %s", e->flag ? "begins" : "is over",
			 how ? how : "?");
		break;
	default:
		snprintf(buf, size, "an entry of a later version of Holdfast");
		break;
	}
	return buf;
}

/* Ends the summary of a change of owner or registration. Returns buf or a constant. */
static const char *cause_summary(const struct witness_entry *e, char *buf, size_t size)
{
	static const char *const verbs[WITNESS_HOWS] = {
		[WITNESS_RELEASE] = "released", [WITNESS_CLEAR] = "cleared",
		[WITNESS_PREEMPT] = "forced",	[WITNESS_PREEMPT_ABORT] = "forced",
		[WITNESS_MOVE] = "handed over",
	};
	const char *verb = name_at(verbs, WITNESS_HOWS, e->how);

	if (e->how == WITNESS_ADMIN)
		return ", by a command of the administrator";
	if (e->how == WITNESS_FOUND)
		return ", as found when Holdfast started";
	if (!verb || !e->other[0])
		return "";
	if (e->kind == WITNESS_OWNED && !strcmp(e->other, e->who.initiator) &&
	    (e->how == WITNESS_PREEMPT || e->how == WITNESS_PREEMPT_ABORT))
		return ": taken by force";
	snprintf(buf, size, ": %s by %s", verb, e->other);
	return buf;
}

const char *witness_entry_summary(const struct witness_entry *e, char *buf, size_t size)
{
	char words[ISCSI_NAME_MAX + 32], more[80];
	const char *who = e->who.initiator, *cause = cause_summary(e, words, sizeof(words));
	const char *untold = untold_text(e, more, sizeof(more));

	switch (e->kind) {
	case WITNESS_LOGGED_IN:
		snprintf(buf, size, "%s %s on one path%s", who,
			 e->flag ? "was logged in already" : "logged in", untold);
		break;
	case WITNESS_LOGGED_OUT:
		snprintf(buf, size, "%s %s on one path%s", who,
			 e->flag ? "logged out" : "lost its connection", untold);
		break;
	case WITNESS_REGISTERED:
		snprintf(buf, size, "%s registered on one path%s", who, cause);
		break;
	case WITNESS_UNREGISTERED:
		snprintf(buf, size, "%s is no longer registered on one path%s", who, cause);
		break;
	case WITNESS_REMOVED:
		snprintf(buf, size, "%s removed the registration of %s on one path", e->other, who);
		break;
	case WITNESS_OWNED:
		snprintf(buf, size, "%s%s%s", e->flag ? "every registered host" : who,
			 *who || e->flag ? " owns the disk now" : "the disk no longer has an owner",
			 cause);
		break;
	case WITNESS_CHALLENGED:
		snprintf(more, sizeof(more), " (%u times)", e->count);
		snprintf(buf, size, "%s tried to take the disk from %s, and was refused%s", who,
			 e->other[0] ? e->other : "the registered hosts", e->count > 1 ? more : "");
		break;
	case WITNESS_BEAT:
		snprintf(buf, size, "the heartbeat of %s %s", who,
			 e->flag ? "is running" : "stopped");
		break;
	case WITNESS_SOFTWARE:
		snprintf(buf, size, e->type ? "it looks like %s (%s)" : "it was not %s after all",
			 witness_software_title(e->how),
			 e->type == WITNESS_SURE ? "sure" : "likely");
		break;
	default:
		return witness_entry_text(e, buf, size);
	}
	return buf;
}
