/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A logical unit as a value. A published `struct lu_value` never changes. The LU's home makes the
 * next one, and every reactor uses the last one that it got. It holds everything about a LU that
 * can change at run time.
 */
#ifndef SCSI_LU_H
#define SCSI_LU_H

#include <stdbool.h>
#include <stdint.h>

#include "scsi/gate.h"
#include "scsi/io.h"
#include "scsi/limits.h"
#include "scsi/nexus.h"

struct pr_state;

/*
 * The target a LU belongs to, as SCSI sees it (REPORT LUNS, VPD 83h, REPORT TARGET PORT GROUPS).
 * Immutable.
 */
struct scsi_target {
	const char *name; /* iSCSI name */
	/*
	 * Its target ports: portal group tags, ascending. Each one is also the relative port
	 * identifier.
	 */
	const uint16_t *tpgts;
	unsigned ntpgts;
	const uint16_t *luns; /* LUN numbers, ascending */
	unsigned nluns;
};

/* PERIPHERAL DEVICE TYPE (SPC-4 6.6.2). */
enum lu_type {
	LU_TYPE_DISK = 0x00,
	LU_TYPE_OPTICAL = 0x05, /* a DVD, always read-only */
	LU_TYPE_ZONED = 0x14,	/* a host-managed zoned disk */
};

/*
 * Fields of VPD B0h that hosts know from another target, in bytes; 0: our own value. They must not
 * shrink: a dm-multipath map keeps its limits when its paths read theirs again, and then fails
 * every path that refuses one of its requests.
 */
struct lu_limits {
	uint32_t max_transfer;
	uint32_t optimal_transfer; /* 0 with max_transfer: none is reported */
	uint64_t max_unmap, max_write_same;
};

/*
 * The identity of a LU. It does not change while the LU is configured. But uuid, naa and serial of
 * a new disk are known only when its disk or saved state has been read: until then they are empty.
 */
struct lu_ident {
	uint16_t lun;
	uint8_t type; /* enum lu_type */
	bool witness;
	bool write_through; /* another server may go on: WCE is 0, and hosts cannot change it */
	bool reserve6;	    /* RESERVE/RELEASE(6/10) supported (off for a witness) */
	char name[LU_NAME_MAX + 1];	/* configured name, unique within the daemon */
	char serial[LU_SERIAL_MAX + 1]; /* VPD 80h */
	uint8_t naa[LU_NAA_LEN];	/* VPD 83h: lu_naa_len() bytes */
	uint8_t uuid[16];		/* serial and naa are derived from it unless configured */
	/* Configured to keep the identity that the LU had on another target; "": our own values. */
	char vendor[LU_VENDOR_LEN + 1];
	char product[LU_PRODUCT_LEN + 1];
	char t10_id[LU_T10_ID_MAX + 1]; /* "": the serial is used */
	struct lu_limits limits;
};

/* Mode parameters that can change (SPC-4 7.5, SBC-3 6.5). */
struct lu_modes {
	bool wce;     /* caching 08h: WRITE CACHE ENABLE */
	bool d_sense; /* control 0Ah: descriptor format sense */
	bool swp;     /* control 0Ah: software write protect */
	bool tas;     /* control 0Ah: TASK ABORTED status */
};

/*
 * A LU-wide event. Every nexus except `origin` gets the unit attention once, if the event happened
 * after its login.
 */
struct lu_event {
	uint64_t seq; /* global event sequence; 0: never happened */
	bool has_origin;
	struct nexus origin;
};

/* The state of a LU whose disk cannot be opened: whether hosts should wait or give up. */
enum lu_away {
	LU_HERE,
	LU_AWAY,	/* 04/01: it may come back by itself */
	LU_AWAY_MANUAL, /* 04/03: the administrator must do something */
	/*
	 * Another gateway serves it. Our ports are in standby state (SPC-4 5.15.2.4.5): what does
	 * not read or write the medium is passed on to that gateway.
	 */
	LU_ELSEWHERE,
};

/* The target port groups in active/optimized state. None: all of the target's. 0 is no group. */
struct lu_active {
	uint16_t groups[LU_ACTIVE_MAX];
	unsigned n;
};

static inline bool lu_group_active(const struct lu_active *a, uint16_t tpgt)
{
	unsigned i = 0;

	while (i < a->n && a->groups[i] != tpgt)
		i++;
	return i < a->n || !a->n;
}

struct lu_value {
	uint64_t epoch;	     /* grows by one with each publish */
	struct io_caps caps; /* of the disk; caps.size may change (2A/09) */
	uint32_t block_size; /* bytes: 512 or 4096 */
	uint8_t phys_exp;    /* log2(physical blocks / logical block), READ CAPACITY(16) */
	bool copy_offload;   /* as configured: see lu_copies() */
	/* A flush failed: writes and flushes fail until the administrator repairs the LU. */
	bool failed;
	bool failed_stored; /* the saved state has `failed`, too */
	bool not_ready;	    /* 04/01: the disk is not ours yet (an ending daemon has the lock) */
	bool soon;	    /* not ready, but only for seconds: BUSY instead of 04/01 */
	bool nameless;	    /* hosts may have found no identity, before `soon` was set */
	bool damaged;	    /* not ready, 04/03: the saved state cannot be read */
	enum lu_away away;  /* not ready, and no disk is open to which anybody could write */
	uint64_t last_size; /* not ready: the bytes that it was last served with; 0: unknown */
	struct lu_active active;
	struct lu_modes modes, saved; /* current and saved values */
	struct lu_modes defaults;     /* as configured */
	bool wce_changed; /* ever, or a host could not read WCE: see gate.write_through */
	const struct lu_ident *id;
	const struct scsi_target *target;
	uint64_t stored; /* version of the saved state */
	bool reserved6;	 /* RESERVE(6/10) is held by reserved6_by */
	struct nexus reserved6_by;
	struct lu_event events[UA_COUNT]; /* LU-wide events only */
	const struct pr_state *pr;	  /* never NULL; &pr_none when nothing is registered */
};

/* Returns whether uuid, naa and serial are known. */
static inline bool lu_identified(const struct lu_ident *id)
{
	return id->serial[0];
}

/* Bytes of an NAA designator: format 6h (IEEE Registered Extended) has 16, the others 8. */
static inline unsigned lu_naa_len(const uint8_t *naa)
{
	return naa[0] >> 4 == 6 ? LU_NAA_LEN : LU_NAA_LEN / 2;
}

/* Returns whether the LU stays not ready until the administrator does something. */
static inline bool lu_manual(const struct lu_value *v)
{
	return v->damaged || v->away == LU_AWAY_MANUAL;
}

/* Number of logical blocks. */
static inline uint64_t lu_blocks(const struct lu_value *v)
{
	return v->caps.size / v->block_size;
}

/*
 * Whether hosts may still apply the limits of another target. Imports by 0.5.0 and earlier have
 * only the vendor.
 */
static inline bool lu_migrated(const struct lu_ident *id)
{
	return id->limits.max_transfer || id->vendor[0];
}

/* Bytes that one command may transfer, where our own limit for it is `own`. */
static inline uint32_t lu_transfer_max(const struct lu_ident *id, uint32_t own)
{
	return lu_migrated(id) ? SCSI_MIGRATED_XFER_MAX : own;
}

/* MAXIMUM WRITE SAME LENGTH in blocks. */
static inline uint64_t lu_write_same_max(const struct lu_value *v)
{
	const uint64_t blocks = v->id->limits.max_write_same / v->block_size;

	return blocks > WRITE_SAME_BLOCKS_MAX ? blocks : WRITE_SAME_BLOCKS_MAX;
}

/* Whether the LU is thin: LBPME in READ CAPACITY(16), VPD B2h, UNMAP supported. */
static inline bool lu_thin(const struct lu_value *v)
{
	return v->caps.discard_granularity != 0;
}

/* Whether unmapped blocks read as zeroes (LBPRZ). Only then can WRITE SAME unmap (LBPWS). */
static inline bool lu_unmap_zeroes(const struct lu_value *v)
{
	return lu_thin(v) && !v->caps.discard_is_hint;
}

/*
 * OPTIMAL UNMAP GRANULARITY in blocks, 1 if the LU is not thin. Windows calls it a slab, wants at
 * least 32 KiB, and reads GET LBA STATUS in whole slabs.
 */
static inline uint32_t lu_unmap_granularity(const struct lu_value *v)
{
	uint32_t bytes = v->caps.discard_granularity;

	return !bytes ? 1 : (bytes < 32 << 10 ? 32 << 10 : bytes) / v->block_size;
}

/* Whether the LU supports copy offload (ODX, EXTENDED COPY), as a source and as a destination. */
static inline bool lu_copies(const struct lu_value *v)
{
	return v->copy_offload;
}

/* Returns whether the LU is read-only: by configuration, by its disk, or by SWP. */
static inline bool lu_write_protected(const struct lu_value *v)
{
	return v->caps.readonly || v->modes.swp;
}

/*
 * Returns the command classes (1 << enum pr_class) that `who` may use under both kinds of
 * reservation. Pure.
 */
uint32_t lu_access(const struct lu_value *v, const struct nexus *who);

/*
 * Updates a gate from a value: its access, and unit attentions for LU-wide events after g->seen
 * that `who` did not cause. In a new gate, seen is the event sequence at the login of its session,
 * and everything else is 0. Afterwards seen is the sequence of the value's newest event.
 */
void gate_derive(struct gate *g, const struct lu_value *v, const struct nexus *who);
/* The part of that which adds unit attentions. It does not search the registrations. */
void gate_take_events(struct gate *g, const struct lu_value *v, const struct nexus *who);

#endif
