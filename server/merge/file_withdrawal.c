/*
 * Looking up the newest verdict records of a file.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "file_withdrawal.h"

#include <stdio.h>

#include "base/clock.h"

/* Records that are read for each kind of verdict. */
#define RECORDS_MAX 16

/* Verdict records have no key of their own, but the words of their verdict are indexed as a subject. */
static struct status find_newest(struct store *store, struct arena *arena, struct slice sha256,
                                 bool is_malicious, uint64_t *at_ms)
{
    const struct record_query query = {
        .keys = {{RECORD_KEY_SHA256, sha256},
                 {RECORD_KEY_WORD, slice_of(is_malicious ? "malicious" : "retrospective")},
                 {RECORD_KEY_DISPOSITION, slice_of(message_disposition_name(MESSAGE_FINISHED))}},
        .key_count = 3,
        .kind = RECORD_MESSAGE,
    };
    struct codec_list page = {0};
    struct record_position position = {0};
    struct status status = store_find_newest(store, arena, &query, RECORDS_MAX, &page, &position);
    const struct record_view *views = page.items;
    for (size_t i = 0; !failed(status) && i < page.count; i++) {
        struct message_record record;
        status = codec_decode(&message_record_codec, CODEC_SHORT, views[i].body, arena, &record);
        if (!failed(status) && record_is_file_verdict(&record) &&
            record_is_threat(&record) == is_malicious && record.last_ms > *at_ms) {
            *at_ms = record.last_ms;
        }
    }
    return status;
}

struct status file_withdrawal_find(struct store *store, struct arena *arena, struct slice sha256,
                                   struct file_withdrawal *out)
{
    *out = (struct file_withdrawal){0};
    const struct status status = find_newest(store, arena, sha256, false, &out->withdrawn_ms);
    if (failed(status) || out->withdrawn_ms == 0) {
        return status;
    }
    return find_newest(store, arena, sha256, true, &out->malicious_ms);
}

struct slice file_withdrawal_verdict(struct file_withdrawal withdrawal, struct slice sha256,
                                     char room[MESSAGE_TEXT_SIZE_MAX])
{
    char time[CLOCK_TEXT_SIZE];
    const bool holds = file_withdrawal_holds(withdrawal);
    (void)snprintf(room, MESSAGE_TEXT_SIZE_MAX, "Verdict of %.19sZ: %s, for the file %.*s",
                   clock_format(holds ? withdrawal.withdrawn_ms : withdrawal.malicious_ms, time),
                   holds ? "threat withdrawn" : "malicious", SLICE_ARG(sha256));
    return slice_of(room);
}
