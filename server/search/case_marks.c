/*
 * Looking a page of messages up in the waves of the cases.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "case_marks.h"

#include <openssl/sha.h>
#include <stdlib.h>

#include "base/array.h"
#include "base/hex.h"
#include "base/number.h"
#include "base/units.h"
#include "merge/message_inherit.h"
#include "node/view_text.h"

/* Bytes of a digest in a key. */
#define KEY_SIZE 7
/* A log that is read in a wrong zone can date a message after its case. */
#define CLOCK_SLACK_MS DAY_MS
/* A copy may be released so long after the case of its original. */
#define HOLD_MS_MAX (30 * DAY_MS)

struct slice case_marks_key(struct arena *arena, struct slice serial, uint64_t mid,
                            struct slice sender)
{
    const struct slice name = view_text(arena, "%llu %.*s %.*s", (unsigned long long)mid,
                                        SLICE_ARG(serial), SLICE_ARG(sender));
    uint8_t digest[SHA256_DIGEST_LENGTH];
    char key[2 * KEY_SIZE + 1] = "";
    if (SHA256(name.data, name.size, digest) != NULL) {
        hex_encode((struct slice){digest, KEY_SIZE}, key);
    }
    return arena_copy(arena, slice_of(key));
}

static bool has_key(union codec_texts keys, struct slice key)
{
    return key.size > 0 && keys.count > 0 &&
           bsearch(&key, keys.items, keys.count, sizeof key, slices_order) != NULL;
}

/* A release after the containment may give the message a new MID, so its original's key counts too. */
struct row_keys {
    struct slice own;
    struct slice original;
};

static void mark_rows(struct arena *arena, uint64_t id, const struct rpc_wave *wave,
                      const struct row_keys *keys, struct case_mark *all, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        const bool is_named =
            has_key(wave->harmful, keys[i].own) || has_key(wave->harmless, keys[i].own);
        const struct slice key = is_named ? keys[i].own : keys[i].original;
        if (has_key(wave->harmful, key)) {
            all[i].casebook = view_text(arena, "%llu", (unsigned long long)id);
            all[i].case_id = id;
        } else if (has_key(wave->harmless, key)) {
            all[i].casebook = (struct slice){0};
            all[i].case_id = id;
        }
    }
}

bool case_marks_has(const struct rpc_wave *wave, const struct case_mark *mark)
{
    struct arena arena = {0};
    const bool has =
        has_key(wave->harmful, case_marks_key(&arena, mark->serial, mark->mid, mark->sender)) ||
        has_key(wave->harmful,
                case_marks_key(&arena, mark->serial, mark->original_mid, mark->sender));
    arena_release(&arena);
    return has;
}

struct case_mark case_mark_of(const struct message_record *record)
{
    return (struct case_mark){.serial = record->serial,
                              .mid = record->mid,
                              .original_mid = message_original(record),
                              .sender = record->sender,
                              .start_ms = record->start_ms};
}

struct status case_marks_find(struct store *store, struct arena *arena, struct case_mark *marks,
                              size_t count)
{
    struct row_keys *keys = arena_alloc(arena, count, sizeof *keys);
    uint64_t since_ms = UINT64_MAX;
    for (size_t i = 0; i < count; i++) {
        const struct case_mark *mark = &marks[i];
        if (mark->mid != 0) {
            keys[i].own = case_marks_key(arena, mark->serial, mark->mid, mark->sender);
            since_ms = number_min(since_ms, number_minus(mark->start_ms, CLOCK_SLACK_MS));
        }
        if (mark->original_mid != 0) {
            keys[i].original =
                case_marks_key(arena, mark->serial, mark->original_mid, mark->sender);
            since_ms = number_min(since_ms, number_minus(mark->start_ms, HOLD_MS_MAX));
        }
    }
    struct status status = OK;
    uint64_t id = 0;
    for (bool has_more = since_ms != UINT64_MAX; has_more;) {
        struct arena scratch = {0};
        struct slice stored;
        struct rpc_wave wave;
        status = store_case_wave_next(store, &scratch, since_ms, &id, &stored);
        has_more = !failed(status) && id != 0;
        if (has_more &&
            !failed(codec_decode(&rpc_wave_codec, CODEC_TAGS, stored, &scratch, &wave))) {
            mark_rows(arena, id, &wave, keys, marks, count);
        }
        arena_release(&scratch);
    }
    return status;
}
