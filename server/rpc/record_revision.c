/*
 * Comparing a submitted record with those that are stored under its revision.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "record_revision.h"

#include "record_recall.h"

/* Feeds add a few to a revision for lines that follow a message's end, and 500 for CEF. Ours lie in between. */
#define REVISION_STEP 16U
#define PARTS_MAX 16U

#define EFFORT_MAX ((size_t)4 << 20U) /* This runs on the loop. */

static bool is_settled(const struct message_record *record)
{
    return !record_may_go_on(record) && !slice_equal(record->disposition, slice_of("pending"));
}

static struct status write_folded(const struct message_record *one,
                                  const struct message_record *other, struct arena *arena,
                                  struct buffer *out)
{
    struct message_record both;
    struct status status = message_record_fold(one, other, arena, &both);
    return failed(status) ? status : codec_encode(&message_record_codec, CODEC_TAGS, &both, out);
}

static struct status compare(struct slice body, const struct message_record *record,
                             struct arena *arena, size_t *effort, bool *adds)
{
    struct message_record stored;
    struct buffer before = {0};
    struct buffer after = {0};
    struct status status = codec_decode(&message_record_codec, CODEC_SHORT, body, arena, &stored);
    if (!failed(status) && !is_settled(&stored)) {
        status = write_folded(&stored, &stored, arena, &before); /* Folding also sorts. */
        status = failed(status) ? status : write_folded(&stored, record, arena, &after);
    }
    *adds = !failed(status) && !slice_equal(buffer_slice(&before), buffer_slice(&after));
    *effort += body.size + after.size;
    buffer_release(&before);
    buffer_release(&after);
    return status;
}

struct status record_revision_choose(struct store *store, struct message_record *record,
                                     struct record_put *put, size_t *effort)
{
    struct arena arena = {0};
    struct status status = OK;
    bool adds = put->kind == RECORD_MESSAGE && !record->supplement &&
                record->revision <= RECORD_NUMBER_MAX - (uint64_t)PARTS_MAX * REVISION_STEP;
    for (unsigned i = 0; adds && i < PARTS_MAX && *effort < EFFORT_MAX; i++) {
        struct slice body;
        put->revision = record->revision + (uint64_t)i * REVISION_STEP;
        status = store_body(store, &arena, put, &body);
        if (!failed(status) && body.size == 0) {
            record->revision = put->revision;
        }
        adds = !failed(status) && body.size > 0;
        if (adds) {
            status = compare(body, record, &arena, effort, &adds);
        }
    }
    put->revision = record->revision;
    arena_release(&arena);
    return status;
}
