/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The saved state of a LU is one file: two commit records of one page each, then two slots. Both
 * are written alternately and in place, so a full file system cannot stop a change. Only the space
 * for the first KEPT bytes of a slot (some 200 registrations) is allocated from the start, because
 * a daemon may have thousands of LUNs. A slot (sizes in bytes):
 *
 *	magic "HFSLOT2\n" | sequence (8) | length (4) | CRC32C (4) | flags (1) | modes (1) |
 *	boot id (36) | PR image | zeroes to a multiple of 8 | owed | zeroes
 *
 * The lower half of the byte "modes" has the saved mode values; the upper half has the current ones
 * if bit 3 of the flags is set.
 *
 * The part "owed" (ua_saved.c has its format and version) is there if bit 2 of the flags is set. It has
 * a length and a checksum of its own: a version of Holdfast that does not know it reads the rest.
 *
 * A commit record lies in the first 512 bytes of its page, which a disk writes whole or not at all:
 *
 *	magic "HFCMIT2\n" | sequence (8) | CRC32C (4) | zeroes |
 *	tie @32: magic "HFTIE01\n" | LU's UUID (16) | tie (16) | TARGET/NAME, zeroes | CRC32C @508
 *
 * A version of Holdfast without ties reads such a file, too, and writes commit records without a
 * tie.
 *
 * Commit record i holds the last acknowledged sequence of slot i. The newest slot with a valid
 * checksum counts if its commit record confirms it. A newer slot that is torn was never
 * acknowledged, so the older one counts. But if a commit record confirms a sequence that no
 * readable slot has, acknowledged data is damaged: then the file is refused, because older
 * reservations must not silently replace newer ones.
 */
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "pr/state.h"
#include "target/base/mutate.h"
#include "target/state/saved.h"
#include "target/state/state_file.h"
#include "target/state/state_io.h"

enum { FLAG_MODES = 1, FLAG_FAILED = 2, FLAG_OWED = 4, FLAG_NOW = 8 };
enum {
	PAGE = 4096,
	SLOT_HEADER = 64,
	BOOT_ID_OFF = 26,
	COMMIT_OFF = 0, /* two commit records of one page each */
	SLOTS_OFF = 2 * PAGE,
	KEPT = 5 * PAGE,
	TIE_OFF = 32, /* offset in a commit record */
	TIE_UUID = TIE_OFF + 8,
	TIE_TIE = TIE_UUID + 16,
	TIE_LUN = TIE_TIE + 16,
	TIE_CRC = 508,
};
_Static_assert(TIE_LUN + STORE_LUN_MAX < TIE_CRC, "a tie is one sector");
static const char slot_magic[] = "HFSLOT2\n", commit_magic[] = "HFCMIT2\n",
		  tie_magic[] = "HFTIE01\n";

static unsigned modes_put(const struct lu_modes *m)
{
	return m->wce | m->d_sense << 1 | m->swp << 2 | m->tas << 3;
}

static struct lu_modes modes_get(unsigned bits)
{
	return (struct lu_modes){
		.wce = bits & 1, .d_sense = bits & 2, .swp = bits & 4, .tas = bits & 8
	};
}

struct saved {
	struct sfile file;
	uint64_t seq;		      /* of the image on disk */
	char boot[STATE_BOOT_ID + 1]; /* this boot of the host */
	bool standard;		      /* pr_retain */
	size_t slot_size;
	uint8_t *buf;	     /* one slot, aligned */
	uint8_t *commit;     /* one page for a commit record, aligned */
	struct pr_state *pr; /* as loaded, like */
	struct ua_entry *owed;
	struct work work;
	size_t len; /* bytes of buf to write */
	int err;
	bool whole; /* all of both slots is allocated */
	bool doubt; /* a commit record may confirm a change that was refused */
	struct saved_tie tie;
	struct saved_watch *watch; /* or NULL */
	void (*done)(void *arg, int err);
	void *arg;
	struct saved *next; /* all that are open */
	bool in_use;	    /* file does not change until saved_close(); under open_lock */
	char path[];
};

static pthread_mutex_t open_lock = PTHREAD_MUTEX_INITIALIZER;
static struct saved *all_open;

/*
 * Two LUNs with one UUID would write one file. The configuration shows that only if it has both
 * UUIDs.
 */
static int open_enter(struct saved *s)
{
	struct saved *other;

	pthread_mutex_lock(&open_lock);
	other = all_open;
	while (other && strcmp(other->path, s->path))
		other = other->next;
	if (!other) {
		s->next = all_open;
		all_open = s;
	}
	pthread_mutex_unlock(&open_lock);
	return other ? -EBUSY : 0;
}

static void open_leave(const struct saved *s)
{
	pthread_mutex_lock(&open_lock);
	for (struct saved **at = &all_open; *at; at = &(*at)->next)
		if (*at == s) {
			*at = s->next;
			break;
		}
	pthread_mutex_unlock(&open_lock);
}

bool saved_deleted(void)
{
	struct statx st;
	bool is = false;

	pthread_mutex_lock(&open_lock);
	for (const struct saved *s = all_open; s && !is; s = s->next)
		is = s->in_use && s->file.fd >= 0 &&
		     !statx(s->file.fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_NLINK, &st) &&
		     !st.stx_nlink;
	pthread_mutex_unlock(&open_lock);
	return is;
}

static void open_done(struct saved *s)
{
	pthread_mutex_lock(&open_lock);
	s->in_use = true;
	pthread_mutex_unlock(&open_lock);
}

/* Where the part "owed" begins behind a PR image of n bytes. */
static size_t owed_at(size_t n)
{
	return (SLOT_HEADER + n + 7) & ~(size_t)7;
}

/*
 * Slot layout, after the magic: sequence @8, length of the PR image @16, CRC @20, flags @24, modes
 * @25, boot id @26, PR image @64.
 */
static size_t slot_put(struct saved *s, const struct saved_image *img, uint64_t seq)
{
	size_t n = pr_image_put(img->pr, s->buf + SLOT_HEADER, s->slot_size - SLOT_HEADER);
	size_t at = owed_at(n), owed, whole;

	if (!n)
		return 0;
	memset(s->buf + SLOT_HEADER + n, 0, at - SLOT_HEADER - n);
	/* Fencing must work when the disk is full: this part alone never needs more space. */
	owed = ua_saved_put(&img->uas, seq, s->buf + at,
			    (s->whole || at > KEPT ? s->slot_size : KEPT) - at);
	memset(s->buf, 0, SLOT_HEADER);
	memcpy(s->buf, slot_magic, 8);
	put_be64(s->buf + 8, seq);
	put_be32(s->buf + 16, (uint32_t)n);
	s->buf[24] = (uint8_t)((img->has_modes ? FLAG_MODES : 0) | (img->failed ? FLAG_FAILED : 0) |
			       (owed ? FLAG_OWED : 0) | (img->has_now ? FLAG_NOW : 0));
	s->buf[25] =
		(uint8_t)(modes_put(&img->saved) | (img->has_now ? modes_put(&img->now) << 4 : 0));
	memcpy(s->buf + BOOT_ID_OFF, s->boot, STATE_BOOT_ID);
	whole = (at + owed + PAGE - 1) & ~(size_t)(PAGE - 1);
	memset(s->buf + at + owed, 0, whole - at - owed);
	put_be32(s->buf + 20, state_crc(s->buf, SLOT_HEADER + n));
	return whole;
}

/*
 * Reads a slot into buf, and who is owed what. Returns its sequence, or 0 if the slot is not valid.
 */
static uint64_t slot_get(struct saved *s, unsigned slot, uint32_t *nowed)
{
	uint64_t off = SLOTS_OFF + slot * s->slot_size;
	uint32_t n, crc;
	uint64_t seq;
	/*
	 * Most images fit into one page. Reading only that saves time when thousands of LUs are
	 * opened.
	 */
	ssize_t got = sfile_read(&s->file, s->buf, PAGE, off);

	if (got < SLOT_HEADER || memcmp(s->buf, slot_magic, 8))
		return 0;
	n = get_be32(s->buf + 16);
	if (n > PAGE - SLOT_HEADER || s->buf[24] & FLAG_OWED)
		got = sfile_read(&s->file, s->buf, s->slot_size, off);
	if (got < SLOT_HEADER)
		return 0;
	crc = get_be32(s->buf + 20);
	if (n > (size_t)got - SLOT_HEADER)
		return 0;
	put_be32(s->buf + 20, 0);
	if (state_crc(s->buf, SLOT_HEADER + n) != crc)
		return 0;
	seq = get_be64(s->buf + 8);
	free(s->owed);
	s->owed = NULL;
	*nowed = 0;
	if (s->buf[24] & FLAG_OWED &&
	    (owed_at(n) > (size_t)got ||
	     !ua_saved_get(s->buf + owed_at(n), (size_t)got - owed_at(n), seq, &s->owed, nowed)))
		return 0;
	return seq;
}

/*
 * The registrations are lost with the power. Their nexuses learn it as they would after CLEAR.
 * Returns how many are owed something now, or 0 if memory is out.
 */
static uint32_t owe_registrants(struct saved *s, uint32_t n)
{
	struct ua_entry *v = realloc(s->owed, (n + s->pr->nregs) * sizeof(*v));

	if (!v)
		return 0;
	s->owed = v;
	for (unsigned i = 0; i < s->pr->nregs; i++) {
		v[n] = (struct ua_entry){ .waiting = 1u << UA_RESERVATIONS_PREEMPTED };
		pr_nexus(s->pr, i, &v[n++].to);
	}
	return n;
}

#define COMMIT_UNREADABLE UINT64_MAX

/*
 * Returns the sequence that commit record i confirms, 0 if it was never written, or
 * COMMIT_UNREADABLE.
 */
static uint64_t commit_get(struct saved *s, unsigned i)
{
	static const uint8_t blank[20];

	if (sfile_read(&s->file, s->commit, PAGE, (uint64_t)i * PAGE) != PAGE)
		return COMMIT_UNREADABLE;
	if (!memcmp(s->commit, blank, sizeof(blank)))
		return 0;
	if (memcmp(s->commit, commit_magic, 8) ||
	    state_crc(s->commit, 16) != get_be32(s->commit + 16))
		return COMMIT_UNREADABLE;
	return get_be64(s->commit + 8);
}

/* Reads the tie from the commit record in s->commit. Returns false if it has none. */
static bool tie_get(const struct saved *s, struct saved_tie *t)
{
	const uint8_t *p = s->commit;

	if (memcmp(p + TIE_OFF, tie_magic, 8) ||
	    state_crc(p + TIE_OFF, TIE_CRC - TIE_OFF) != get_be32(p + TIE_CRC))
		return false;
	t->known = true;
	memcpy(t->uuid, p + TIE_UUID, 16);
	memcpy(t->tie, p + TIE_TIE, 16);
	memcpy(t->lun, p + TIE_LUN, STORE_LUN_MAX);
	t->lun[STORE_LUN_MAX] = '\0';
	return true;
}

static void tie_put(struct saved *s)
{
	uint8_t *p = s->commit;

	if (!s->tie.known)
		return;
	memcpy(p + TIE_OFF, tie_magic, 8);
	memcpy(p + TIE_UUID, s->tie.uuid, 16);
	memcpy(p + TIE_TIE, s->tie.tie, 16);
	memcpy(p + TIE_LUN, s->tie.lun, strlen(s->tie.lun));
	put_be32(p + TIE_CRC, state_crc(p + TIE_OFF, TIE_CRC - TIE_OFF));
}

static void commit_put(struct saved *s, uint64_t seq)
{
	memset(s->commit, 0, PAGE);
	memcpy(s->commit, commit_magic, 8);
	put_be64(s->commit + 8, seq);
	put_be32(s->commit + 16, state_crc(s->commit, 16));
	tie_put(s);
}

/* Writes commit record i so that it confirms sequence seq (0: none). */
static int commit_write(struct saved *s, unsigned i, uint64_t seq)
{
	commit_put(s, seq);
	return sfile_write(&s->file, s->commit, PAGE, (uint64_t)i * PAGE);
}

/* An object in Ceph takes a slot and its commit record together. */
static int store_write_whole(struct saved *s)
{
	const unsigned i = s->seq % 2;
	const struct state_part parts[] = {
		{ s->buf, s->len, SLOTS_OFF + i * s->slot_size },
		{ s->commit, PAGE, (uint64_t)i * PAGE },
	};

	commit_put(s, s->seq);
	return sfile_write_parts(&s->file, parts, 2);
}

/*
 * The slot becomes durable before the commit record that confirms it. If writing the commit record
 * fails, it may have reached the disk all the same. It is then reset, so that a refused change does
 * not come into force at the next start. Until the reset succeeds, nothing is written to that slot.
 */
static int store_write(struct saved *s)
{
	unsigned i = s->seq % 2;
	int err;

	if (sfile_atomic(&s->file))
		return store_write_whole(s);
	err = s->doubt ? commit_write(s, i, 0) : 0;
	if (err)
		return err;
	s->doubt = false;
	if (s->len > KEPT && !s->whole) {
		err = -posix_fallocate(s->file.fd, 0, (off_t)(SLOTS_OFF + 2 * s->slot_size));
		if (err)
			return err;
		s->whole = true;
	}
	err = sfile_write(&s->file, s->buf, s->len, SLOTS_OFF + i * s->slot_size);
	if (err)
		return err;
	err = commit_write(s, i, s->seq);
	if (err && !MUTATION(MUT_COMMIT_LEFT))
		s->doubt = commit_write(s, i, 0) != 0;
	return err;
}

static int first_write(struct saved *s)
{
	struct saved_image img = { .pr = pr_none };

	s->seq = 1;
	s->len = slot_put(s, &img, s->seq);
	return store_write(s);
}

/*
 * Creates a new file under a temporary name and renames it, so that nobody ever sees an incomplete
 * one. An object in Ceph exists from its first write on, which is whole.
 */
static int store_create(struct saved *s)
{
	char tmp[4096];
	int err, fd;

	if (state_is_shared(s->path)) {
		err = sfile_open(&s->file, s->path, O_RDWR | O_CREAT | O_EXCL);
		return err ? err : first_write(s);
	}
	snprintf(tmp, sizeof(tmp), "%s.new", s->path);
	err = sfile_open(&s->file, tmp, O_RDWR | O_CREAT | O_TRUNC);
	if (err)
		return err;
	fd = s->file.fd;
	if (ftruncate(fd, (off_t)(SLOTS_OFF + 2 * s->slot_size)))
		return -errno;
	err = posix_fallocate(fd, 0, SLOTS_OFF + KEPT);
	if (!err)
		err = posix_fallocate(fd, (off_t)(SLOTS_OFF + s->slot_size), KEPT);
	if (err)
		return -err;
	err = first_write(s);
	if (!err && (fsync(fd) || rename(tmp, s->path)))
		err = -errno;
	return err ? err : state_sync_dir(s->path);
}

int saved_reload(struct saved *s, struct saved_image *img)
{
	uint64_t acked = 0, seq[2], commit[2];
	struct saved_tie tie;
	unsigned newest;
	uint32_t nowed;

	s->tie = (struct saved_tie){ .known = false };
	for (unsigned i = 0; i < 2; i++) {
		commit[i] = commit_get(s, i);
		/* Both records have the same tie, except while saved_tie_set() runs. */
		if (commit[i] != COMMIT_UNREADABLE && commit[i] >= acked && tie_get(s, &tie))
			s->tie = tie;
		if (commit[i] > acked && commit[i] != COMMIT_UNREADABLE)
			acked = commit[i];
		seq[i] = slot_get(s, i, &nowed);
		/*
		 * A commit record is written only after its slot is durable, so if both are
		 * unreadable, the file is damaged.
		 */
		if (commit[i] == COMMIT_UNREADABLE && !seq[i])
			return -EBADMSG;
	}
	newest = seq[1] > seq[0];
	/*
	 * If the commit record still has an older sequence than its slot, the slot was not
	 * acknowledged: the daemon died between the two writes, or one of them failed and the
	 * change was refused. A refused change must not come into force at a restart. If the commit
	 * record cannot be read, the slot counts, because it may have been acknowledged.
	 */
	if (commit[newest] < seq[newest] && !MUTATION(MUT_NEWEST_SLOT))
		newest = !newest;
	if (seq[newest] < acked || !seq[newest])
		return -EBADMSG;
	s->seq = slot_get(s, newest, &nowed);
	if (!pr_image_get(s->buf + SLOT_HEADER, get_be32(s->buf + 16), s->pr, pr_state_max()))
		return -EBADMSG;
	img->has_modes = s->buf[24] & FLAG_MODES;
	img->failed = s->buf[24] & FLAG_FAILED;
	img->saved = modes_get(s->buf[25]);
	img->has_now = s->buf[24] & FLAG_NOW;
	img->now = modes_get(s->buf[25] >> 4);
	img->power_on = s->standard &&
			(!s->boot[0] || memcmp(s->buf + BOOT_ID_OFF, s->boot, STATE_BOOT_ID));
	if (img->power_on && !s->pr->aptpl && s->pr->nregs) {
		nowed = owe_registrants(s, nowed);
		if (!nowed)
			return -ENOMEM;
	}
	if (img->power_on)
		pr_power_on(s->pr);
	img->pr = s->pr;
	img->uas = (struct ua_saved){ .v = s->owed, .n = nowed };
	img->version = s->seq;
	return 0;
}

const struct saved_tie *saved_tie(const struct saved *s)
{
	return &s->tie;
}

/*
 * The commit records keep their sequences. An unreadable one is left for the next change to write.
 */
int saved_tie_set(struct saved *s, const struct saved_tie *t)
{
	struct saved_tie old = s->tie;
	int err = 0;

	s->tie = *t;
	for (unsigned i = 0; i < 2 && !err; i++) {
		uint64_t seq = commit_get(s, i);

		if (seq != COMMIT_UNREADABLE)
			err = commit_write(s, i, seq);
	}
	if (err)
		s->tie = old;
	return err;
}

bool saved_busy(const struct saved *s)
{
	return s->watch && s->watch->busy;
}

void saved_watch(struct saved *s, struct saved_watch *w)
{
	s->watch = w;
}

static void saved_free(struct saved *s)
{
	sfile_close(&s->file);
	free(s->buf);
	free(s->commit);
	free(s->pr);
	free(s->owed);
	free(s);
}

/* Without its file. NULL: out of memory. */
static struct saved *saved_new(const char *dir, const uint8_t uuid[16])
{
	size_t path_len = strlen(dir) + 1 + STATE_NAME_MAX;
	struct saved *s = calloc(1, sizeof(*s) + path_len);
	char name[STATE_NAME_MAX];

	if (!s)
		return NULL;
	s->file = SFILE_NONE;
	state_name(name, uuid, "state");
	snprintf(s->path, path_len, "%s/%s", dir, name);
	s->slot_size = (SLOT_HEADER + pr_image_max() + PAGE - 1) & ~(size_t)(PAGE - 1);
	s->buf = aligned_alloc(PAGE, s->slot_size);
	s->commit = aligned_alloc(PAGE, PAGE);
	s->pr = malloc(pr_state_max());
	if (s->buf && s->commit && s->pr)
		return s;
	saved_free(s);
	return NULL;
}

static void explain(const char *path, int e, char *err, size_t errlen)
{
	if (e == -EBADMSG)
		snprintf(err, errlen,
			 "%s: the last acknowledged reservations cannot be read (checksum): bring "
			 "back a copy of the file, or move it away to start without reservations, "
			 "and then use 'holdfast lun adopt'",
			 path);
	else if (e == -EBUSY)
		snprintf(err, errlen,
			 "%s: another LUN has the same uuid (give each a uuid of its own)", path);
	else
		snprintf(err, errlen, "%s: %s", path, strerror(-e));
}

/*
 * O_DSYNC, because a change is answered only when it is on stable storage. O_DIRECT if the file
 * system supports it.
 */
static int file_open(struct saved *s, int flags)
{
	int err = sfile_open(&s->file, s->path, flags | O_DIRECT);

	return err == -EINVAL ? sfile_open(&s->file, s->path, flags) : err;
}

int saved_open(const char *dir, const uint8_t uuid[16], bool standard, struct saved **out,
	       struct saved_image *img, char *err, size_t errlen)
{
	struct saved *s = saved_new(dir, uuid);
	int e;

	*img = (struct saved_image){ .pr = pr_none };
	if (!s) {
		explain(dir, -ENOMEM, err, errlen);
		return -ENOMEM;
	}
	s->standard = standard;
	state_boot_id(s->boot);
	e = open_enter(s);
	if (e)
		goto fail;
	e = file_open(s, O_RDWR | O_DSYNC);
	if (e == -ENOENT) {
		e = store_create(s);
		if (e)
			goto fail;
		sfile_close(&s->file);
		e = file_open(s, O_RDWR | O_DSYNC);
	}
	e = e ? e : saved_reload(s, img);
	if (e)
		goto fail;
	open_done(s);
	*out = s;
	return 0;
fail:
	explain(s->path, e, err, errlen);
	if (e == -EBADMSG)
		*out = s;
	else
		saved_close(s);
	return e;
}

int saved_look(const char *dir, const uint8_t uuid[16], struct saved_tie *t, uint64_t *version,
	       char *err, size_t errlen)
{
	enum { TRIES = 10, AGAIN_US = 20000 };
	struct saved *s = saved_new(dir, uuid);
	struct saved_image img;
	int e = -ENOMEM;

	if (!s) {
		explain(dir, e, err, errlen);
		return e;
	}
	e = file_open(s, O_RDONLY);
	e = e ? e : saved_reload(s, &img);
	/* A daemon may just be writing it. */
	for (unsigned i = 1; e == -EBADMSG && i < TRIES; i++) {
		usleep(AGAIN_US);
		e = saved_reload(s, &img);
	}
	*t = s->tie;
	*version = e ? 0 : img.version;
	if (e)
		explain(s->path, e, err, errlen);
	saved_free(s);
	return e;
}

struct pr_state *saved_look_pr(const char *dir, const uint8_t uuid[16])
{
	struct saved *s = saved_new(dir, uuid);
	struct pr_state *pr = NULL;
	struct saved_image img;

	if (!s)
		return NULL;
	if (!file_open(s, O_RDONLY) && !saved_reload(s, &img))
		pr = malloc(pr_state_size(img.pr));
	if (pr)
		memcpy(pr, img.pr, pr_state_size(img.pr));
	saved_free(s);
	return pr;
}

void saved_close(struct saved *s)
{
	if (!s)
		return;
	open_leave(s);
	if (s->watch)
		s->watch->closed(s->watch);
	saved_free(s);
}

static void put_run(struct work *w)
{
	struct saved *s = caa_container_of(w, struct saved, work);

	if (!s->err)
		s->err = store_write(s);
	if (s->err && volume_watched)
		volume_judge(s->err);
}

static void put_done(struct work *w)
{
	struct saved *s = caa_container_of(w, struct saved, work);

	/*
	 * The write failed. The next one uses the same slot again, so the older slot stays intact.
	 */
	if (s->err && s->err != -ESTALE)
		s->seq--;
	if (!s->err && s->watch)
		s->watch->stored(s->watch, s->seq);
	s->done(s->arg, s->err);
}

void saved_put(struct saved *s, const struct saved_image *img, void (*done)(void *arg, int err),
	       void *arg)
{
	s->done = done;
	s->arg = arg;
	s->err = img->version == s->seq ? 0 : -ESTALE;
	if (!s->err) {
		s->seq++;
		s->len = slot_put(s, img, s->seq);
	}
	s->work.run = put_run;
	s->work.done = put_done;
	work_submit(&s->work);
}
