/*
 * The stored form of the spans of imports.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "import_row.h"

#include <string.h>
#include <sys/param.h>

#include "big_endian.h"

/* The spans that are looked at for one that goes on: a log may have several appliances. */
#define OPEN_SPANS_MAX 16U

struct import_head {
    uint64_t last;
};

static const struct codec_field head_fields[] = {
    CODEC_FIELD(struct import_head, 1, last, CODEC_U64, UINT64_MAX),
};
static const struct codec head_codec = CODEC(struct import_head, "import_head", head_fields);

static const char span_prefix[] = "import/";

#define SPAN_KEY_SIZE (sizeof span_prefix - 1 + sizeof(uint64_t))

static struct slice span_key(uint64_t number, uint8_t storage[SPAN_KEY_SIZE])
{
    (void)big_endian_put(mempcpy(storage, span_prefix, sizeof span_prefix - 1), number, 8);
    return (struct slice){.data = storage, .size = SPAN_KEY_SIZE};
}

uint64_t import_row_last(struct txn *txn)
{
    struct import_head head;
    return row_get(txn, TABLE_META, slice_of("import"), &head_codec, &head) ? head.last : 0;
}

bool import_row_get(struct txn *txn, uint64_t number, struct import_span *out)
{
    uint8_t key[SPAN_KEY_SIZE];
    return row_get(txn, TABLE_META, span_key(number, key), &import_span_codec, out);
}

void import_row_add(struct txn *txn, struct import_span added)
{
    uint8_t key[SPAN_KEY_SIZE];
    struct import_span span;
    const uint64_t last = import_row_last(txn);
    for (uint64_t back = 0;
         back < OPEN_SPANS_MAX && import_row_get(txn, last - back, &span) && span.record_count > 0;
         back++) {
        if (span.last_sequence + 1 == added.first_sequence && slice_equal(span.run, added.run) &&
            slice_equal(span.serial, added.serial)) {
            span.last_sequence = added.last_sequence;
            span.record_count += added.record_count;
            span.oldest_ms = MIN(span.oldest_ms, added.oldest_ms);
            span.newest_ms = MAX(span.newest_ms, added.newest_ms);
            row_put(txn, TABLE_META, span_key(last - back, key), &import_span_codec, &span);
            return;
        }
    }
    row_put(txn, TABLE_META, span_key(last + 1, key), &import_span_codec, &added);
    row_put(txn, TABLE_META, slice_of("import"), &head_codec, &(struct import_head){last + 1});
    if (last >= IMPORT_SPANS_MAX) {
        txn_delete(txn, TABLE_META, span_key(last + 1 - IMPORT_SPANS_MAX, key));
    }
}
