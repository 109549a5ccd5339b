/* SPDX-License-Identifier: Apache-2.0 */
/* The handover record's parser, and the decoders of its entries. */
#include <stdlib.h>
#include <string.h>

#include "scsi/wire.h"
#include "target/base/record.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void decode_descriptors(const struct record *rec)
{
	struct record_entry e = { 0 };

	while (record_next(rec, "descriptor", &e)) {
		const char *name = record_text(&e, "name");

		if (strlen(name) > (size_t)(e.end - e.at) || record_u64(&e, "fd", 1000) > 1000)
			abort();
	}
}

static void decode(const uint8_t *data, size_t size)
{
	struct record rec;

	if (record_parse(&rec, data, size))
		return;
	decode_descriptors(&rec);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	enum { LENGTH_AT = 12, HEADER_LEN = 16 };
	uint8_t *copy = size >= HEADER_LEN ? malloc(size) : NULL;

	decode(data, size);
	if (!copy)
		return 0;
	/* Few mutations that change the size would pass the check of the total length. */
	memcpy(copy, data, size);
	put_be32(copy + LENGTH_AT, (uint32_t)(size - HEADER_LEN));
	decode(copy, size);
	free(copy);
	return 0;
}
