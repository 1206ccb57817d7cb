/*
 * Which case has contained a message. From any thread.
 *
 * A containment stores a key for each message of the groups that were ticked: in the wave's `harmless` if they were
 * released, and otherwise in `harmful`. The newest case that has a message's key decides. Records are not changed, so
 * the mark also holds for archived mail, and ends when its case is deleted.
 *
 * A held message keeps its mark if it is released on the gateway, also under a new MID.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_CASE_MARKS_H
#define SERVER_CASE_MARKS_H

#include "protocol/wave.h"
#include "store/store.h"

/* The sender is part of the key, because a gateway may use a MID again. */
struct slice case_marks_key(struct arena *arena, struct slice serial, uint64_t mid,
                            struct slice sender);

/* A message to look up. One without a MID is skipped. */
struct case_mark {
    struct slice serial;
    uint64_t mid;
    /* The MID that the message was split or rewritten from, or 0. */
    uint64_t original_mid;
    struct slice sender;
    uint64_t start_ms;
    /* The result, in the arena: the case that calls the message phishing, or empty. */
    struct slice casebook;
    /* The case that decides, also if it has released the message; or 0. */
    uint64_t case_id;
};

/* Borrows from the record. */
struct case_mark case_mark_of(const struct message_record *record);

/* Whether this case has marked the message as phishing, whatever newer cases say. */
bool case_marks_has(const struct rpc_wave *wave, const struct case_mark *mark);

MUST_USE struct status case_marks_find(struct store *store, struct arena *arena,
                                       struct case_mark *marks, size_t count);

#endif
