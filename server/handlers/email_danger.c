/*
 * Going from a held message back to the first MID of its email, and from there to all others.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "email_danger.h"

#include "base/array.h"
#include "merge/file_withdrawal.h"
#include "merge/message_inherit.h"
#include "protocol/record_judgement.h"
#include "protocol/record_outcome.h"
#include "protocol/record_route.h"
#include "search/message_copies.h"

/* Records with one Message-ID that went to a gateway. */
#define FIRSTS_MAX 16U
/* Steps back to the first MID. Each gateway makes a few, and a circle in forged logs must end. */
#define STEPS_MAX 16U
/* Files that are looked up only once. Copies mostly have the files of their original. */
#define FILES_MAX 64U

struct reading {
    struct store *store;
    struct archive_reach *reach;
    const struct message_record *held;
    struct arena arena;
    struct slice files[FILES_MAX];
    size_t file_count;
    struct danger danger;
};

/* ---- One MID ---- */

/* A virus or a link is harmless only in the copy that the gateway has disarmed. */
static enum danger_verdict verdict_for(const struct message_record *held,
                                       const struct message_record *other)
{
    const bool has_virus =
        record_verdicts_have(other->verdicts.items, other->verdicts.count, "virus");
    if (slice_is(slice_of(malware_finding_of(other)), FILE_FINDING) ||
        (has_virus && !record_is_repaired(held))) {
        return DANGER_MALWARE;
    }
    if (record_verdicts_have(other->verdicts.items, other->verdicts.count, "unclear")) {
        return DANGER_UNCLEAR;
    }
    return record_is_threat(other) && record_disarmed(held) == NULL ? DANGER_THREAT : DANGER_NONE;
}

static struct status judge_message(struct reading *reading, const struct message_record *message)
{
    struct danger *danger = &reading->danger;
    const enum danger_verdict verdict = verdict_for(reading->held, message);
    danger->verdict = verdict > danger->verdict ? verdict : danger->verdict;
    danger->is_judged |= record_judgement(message) != NULL;
    for (size_t i = 0; i < message->observables.count && danger->verdict != DANGER_MALWARE; i++) {
        const struct record_observable *one = &message->observables.items[i];
        uint64_t malicious_ms = 0;
        if (!slice_is(one->type, "sha256") ||
            slices_have(reading->files, reading->file_count, one->value)) {
            continue;
        }
        if (reading->file_count < FILES_MAX) {
            reading->files[reading->file_count++] = one->value;
        }
        const struct status status =
            file_find_malicious(reading->store, one->value, false, &malicious_ms);
        if (failed(status)) {
            return status;
        }
        if (malicious_ms != 0) {
            danger->verdict = DANGER_MALWARE;
        }
    }
    return OK;
}

/* ---- The MID before ---- */

static bool was_accepted_as(const struct message_record *first, const struct message_record *next)
{
    for (size_t i = 0; i < first->deliveries.count; i++) {
        const uint64_t mid = message_accepted_mid(first->deliveries.items[i].response);
        if (mid != 0 && (mid == next->mid || mid == message_original(next)) &&
            slice_equal(first->message_id, next->message_id)) {
            return !slice_equal(first->serial, next->serial);
        }
    }
    return false;
}

static bool comes_from(const struct message_record *message, const struct message_record *source)
{
    if (slice_equal(message->serial, source->serial) && message_original(message) == source->mid) {
        return message_is_made_from(message, source);
    }
    return message_is_handed_to(source, message) || was_accepted_as(source, message);
}

/* `*out` is set if a message with this serial and id is the source. */
static struct status try_source(struct reading *reading, const struct message_record *message,
                                struct slice serial, struct slice id,
                                const struct message_story **out)
{
    const struct story_query query = {.kind = RECORD_MESSAGE, .serial = serial, .id = id};
    struct codec_list list = {0};
    const struct status status =
        message->start_ms < archive_reach_cut_ms(reading->reach, ARCHIVE_MAIL)
            ? archive_reach_stories(reading->reach, reading->store, &reading->arena, &query, &list)
            : message_stories(reading->store, &reading->arena, &query, &list);
    const struct message_story *stories = list.items;
    for (size_t i = 0; !failed(status) && i < list.count; i++) {
        if (comes_from(message, &stories[i].whole)) {
            *out = &stories[i];
        }
    }
    return status;
}

/* Messages that were stored before RECORD_HAND_OVER_LEVEL have no relation to the gateway before. */
static struct status find_unjoined(struct reading *reading, const struct message_record *message,
                                   const struct message_story **out)
{
    char room[RECORD_KEY_SIZE_MAX + 1];
    struct record_query query = {
        .keys = {{.kind = RECORD_KEY_MESSAGE_ID},
                 {RECORD_KEY_DELIVERY, slice_of(DELIVERY_TERM_TO_GATEWAY)}},
        .key_count = 2};
    if (!record_key_normalise(RECORD_KEY_MESSAGE_ID, message->message_id, room,
                              &query.keys[0].value)) {
        return OK;
    }
    struct codec_list found = {0};
    struct status status;
    do {
        status = store_find(reading->store, &reading->arena, &query, FIRSTS_MAX, &found,
                            &query.before_sequence);
    } while (!failed(status) && found.count == 0 && query.before_sequence != 0);
    const struct record_view *views = found.items;
    for (size_t i = 0; !failed(status) && *out == NULL && i < found.count; i++) {
        status = try_source(reading, message, views[i].serial, views[i].id, out);
    }
    return status;
}

/* `*out` is NULL if no stored message came before this one. */
static struct status find_source(struct reading *reading, const struct message_record *message,
                                 const struct message_story **out)
{
    struct status status = OK;
    *out = NULL;
    for (size_t i = 0; !failed(status) && *out == NULL && i < message->relations.count; i++) {
        const struct message_relation *relation = &message->relations.items[i];
        char id[RECORD_ID_SIZE];
        if (relation == message_find_original(message) ||
            slice_is(relation->relation, MESSAGE_HANDED_BY)) {
            status = try_source(
                reading, message, relation->serial.size > 0 ? relation->serial : message->serial,
                slice_of(message_record_id(&(struct message_record){.mid = relation->mid}, id)),
                out);
        }
    }
    return failed(status) || *out != NULL ? status : find_unjoined(reading, message, out);
}

/* ---- The email ---- */

struct status email_danger_read(struct store *store, struct archive_reach *reach,
                                const struct message_record *held, struct danger *out)
{
    struct reading reading = {.store = store, .reach = reach, .held = held};
    const struct message_story own = {.whole = *held,
                                      .newest = {.kind = RECORD_MESSAGE, .serial = held->serial}};
    const struct message_story *first = &own;
    const struct message_story *source = &own;
    struct message_family family = {0};
    struct status status = OK;
    for (size_t step = 0; !failed(status) && source != NULL && step < STEPS_MAX; step++) {
        first = source;
        status = judge_message(&reading, &first->whole);
        if (!failed(status)) {
            status = find_source(&reading, &first->whole, &source);
        }
    }
    if (!failed(status)) {
        status = message_copies_follow(store, reach, first, &family);
    }
    for (size_t i = 1; !failed(status) && i < family.count; i++) {
        status = judge_message(&reading, &family.members[i]->whole);
    }
    *out = reading.danger;
    arena_release(&family.arena);
    arena_release(&reading.arena);
    return status;
}
