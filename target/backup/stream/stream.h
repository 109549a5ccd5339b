/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The stream of `holdfast snapshot send`: Ceph's "rbd diff v1" (doc/dev/rbd-diff.rst in its
 * source). Numbers are little-endian; offsets and lengths are bytes.
 *
 *	"rbd diff v1\n"
 *	'f' le32 length, name		the base; only in an increment
 *	't' le32 length, name		the snapshot
 *	's' le64 size			of the disk
 *	'w' le64 offset, length, data	any number of these two
 *	'z' le64 offset, length		zeroes
 *	'e'
 *
 * That format has no checksum, so Holdfast adds a trailer after 'e', where rbd stops reading:
 * "holdfast crc64 v1\n" and the le64 CRC-64/XZ of all bytes before it, that line included. It
 * announces the trailer by repeating the 's' record. A stream that has lost its trailer thus
 * differs from one of `rbd export-diff`, which never had one.
 *
 * The writer and the parser are pure, and allocate nothing. One thread for each.
 */
#ifndef TARGET_STREAM_STREAM_H
#define TARGET_STREAM_STREAM_H

#include <stddef.h>
#include <stdint.h>

#define STREAM_BANNER	"rbd diff v1\n"
#define STREAM_TRAILER	"holdfast crc64 v1\n"
#define STREAM_SIZE_MAX (UINT64_C(1) << 53) /* of a disk: 8 PiB */

enum {
	STREAM_NAME_MAX = 255, /* bytes of UTF-8 without control characters */
	STREAM_RECORD = 17,    /* bytes of a 'w' or 'z' record without its data */
};

struct stream_header {
	char from[STREAM_NAME_MAX + 1]; /* "": a full stream */
	char to[STREAM_NAME_MAX + 1];	/* "": rbd has exported an image, not a snapshot */
	uint64_t size;
};

/* ---- labels ---------------------------------------------------------------------------------- */

/*
 * Holdfast's name for a snapshot in a stream: NAME-LLLLLLLL-IIIIIIIIIIIIIIII, in hexadecimal. It
 * tells snapshots of the same name apart, also for rbd, which compares only names. The id of a
 * local snapshot is its time in microseconds since 1970. In Ceph, and up to version 0.3.0, it is
 * random.
 */
struct stream_label {
	char name[STREAM_NAME_MAX + 1];
	uint32_t lun; /* stream_lun() */
	uint64_t id;  /* of the snapshot */
};

uint32_t stream_lun(const uint8_t uuid[16]);
/* name has at most 229 bytes. */
void stream_label_put(char out[STREAM_NAME_MAX + 1], const char *name, uint32_t lun, uint64_t id);
/* False: text is not a label. */
bool stream_label_get(const char *text, struct stream_label *out);

/* ---- writing --------------------------------------------------------------------------------- */

/* Outputs head and then data, which may be empty. Returns 0 or -errno. */
typedef int stream_sink(void *arg, const void *head, size_t head_len, const void *data, size_t len);

struct stream_writer {
	stream_sink *sink;
	void *arg;
	uint64_t bytes, data, zeroes; /* so far: of the stream, in 'w' records, in 'z' records */
	/* Private. */
	uint64_t crc, zero_off, zero_len;
};

/* These return 0 or the sink's error. Ranges are within the disk, not empty, and do not overlap. */
int stream_write_begin(struct stream_writer *w, const struct stream_header *h, stream_sink *sink,
		       void *arg);
/* data NULL: zeroes. Adjacent zeroes become one record. */
int stream_write_range(struct stream_writer *w, uint64_t off, const void *data, uint64_t len);
int stream_write_end(struct stream_writer *w);

/* ---- parsing --------------------------------------------------------------------------------- */

enum stream_event {
	STREAM_MORE,   /* the input is used up */
	STREAM_HEADER, /* p->header is complete; once, before any range */
	STREAM_RANGE,  /* p->range is within the disk; not verified until stream_parse_end() */
	STREAM_ERROR,  /* p->error says why; final */
};

/* All zeroes at first. */
struct stream_parser {
	struct stream_header header;
	bool in_body;  /* the header is complete */
	bool checksum; /* the stream has one */
	struct {
		uint64_t off, len;
		const uint8_t *data; /* points into the input; NULL: zeroes */
	} range;
	uint64_t bytes, data, zeroes; /* so far, as in the writer */
	char error[160];
	/* Private. */
	int state;
	uint8_t tag, field[STREAM_NAME_MAX];
	size_t have, name_len;
	bool sized;
	uint64_t crc, off, left;
};

/*
 * Takes input from *in, which it advances, up to the next event. The input may be split anywhere.
 * Ranges may come in any order, but together they are at most as long as the disk.
 */
enum stream_event stream_parse(struct stream_parser *p, const uint8_t **in, const uint8_t *end);
/* The input has ended. Returns whether the stream was whole; if not, p->error says why. */
bool stream_parse_end(struct stream_parser *p);

#endif
