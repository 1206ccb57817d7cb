/*
 * Going from a held message back to the first MID of its email, and from there to all others.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "email_danger.h"

#include "archive/archive_document.h"
#include "base/array.h"
#include "base/clock.h"
#include "base/number.h"
#include "merge/file_withdrawal.h"
#include "merge/message_inherit.h"
#include "protocol/record_email.h"
#include "protocol/record_judgement.h"
#include "protocol/record_outcome.h"
#include "protocol/record_route.h"
#include "search/message_copies.h"

/* Steps back to the first MID. Each gateway makes a few, and a circle in forged logs must end. */
#define STEPS_MAX 16U
/* Files that are looked up only once. Copies mostly have the files of their original. */
#define FILES_MAX 64U
/* For the copies of one email. A stranger decides how many there are. */
#define READING_MS 10000U

struct reading {
    struct store *store;
    struct archive_reach *reach;
    const struct message_record *held;
    uint64_t end_at_ms;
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
        const struct status status = file_find_malicious(reading->store, one->value, &malicious_ms);
        if (failed(status)) {
            return status;
        }
        if (malicious_ms != 0) {
            danger->verdict = DANGER_MALWARE;
        }
    }
    return OK;
}

/* ---- The first MID ---- */

/* `*out` is left alone unless a stored message with this serial and MID is of the same email as `message`. A gateway may
 * have used the MID for others, too. */
static struct status find_relative(struct reading *reading, const struct message_record *message,
                                   struct message_email named, const struct message_story **out)
{
    char id[RECORD_ID_SIZE];
    const struct story_query query = {
        .kind = RECORD_MESSAGE,
        .serial = named.serial,
        .id = slice_of(message_record_id(&(struct message_record){.mid = named.mid}, id))};
    struct codec_list list = {0};
    if (named.mid == 0 ||
        (named.mid == message->mid && slice_equal(named.serial, message->serial))) {
        return OK;
    }
    const struct status status =
        message_arrival_ms(message) < archive_reach_cut_ms(reading->reach, ARCHIVE_MAIL)
            ? archive_reach_stories(reading->reach, reading->store, &reading->arena, &query, &list)
            : message_stories(reading->store, &reading->arena, &query, &list);
    const struct message_story *stories = list.items;
    for (size_t i = 0; !failed(status) && i < list.count; i++) {
        const struct message_record *other = &stories[i].whole;
        if (other->start_ms == named.at_ms || message_ids_agree(other, message) ||
            (slice_equal(other->serial, message->serial) && message_is_made_from(message, other))) {
            *out = &stories[i];
        }
    }
    return status;
}

/* Messages that were stored before RECORD_HAND_OVER_LEVEL do not name the gateway before. */
static struct status find_unjoined(struct reading *reading, const struct message_record *message,
                                   const struct message_story **out)
{
    char room[RECORD_KEY_SIZE_MAX + 1];
    char route[MESSAGE_ROUTE_KEY_SIZE];
    struct record_query query = {
        .keys = {{.kind = RECORD_KEY_MESSAGE_ID},
                 {RECORD_KEY_MAILBOX, message_route_key(message_email_of(message).mid, route)}},
        .key_count = 2};
    if (!record_key_normalise(RECORD_KEY_MESSAGE_ID, message->message_id, room,
                              &query.keys[0].value)) {
        return OK;
    }
    struct codec_list found = {0};
    struct status status;
    do {
        status =
            store_find(reading->store, &reading->arena, &query, 1, &found, &query.before_sequence);
    } while (!failed(status) && found.count == 0 && query.before_sequence != 0);
    if (failed(status) || found.count == 0) {
        return status;
    }
    const struct record_view *view = found.items;
    struct message_email first = {.serial = view->serial};
    return number_parse(view->id, RECORD_NUMBER_MAX, &first.mid)
               ? find_relative(reading, message, first, out)
               : OK;
}

/* The first message of the email, or else the nearest that is stored; NULL if none is. */
static struct status find_earlier(struct reading *reading, const struct message_record *message,
                                  const struct message_story **out)
{
    const struct message_email original = {.serial = message->serial,
                                           .mid = message_original(message)};
    *out = NULL;
    struct status status = find_relative(reading, message, message_email_of(message), out);
    if (!failed(status) && *out == NULL) {
        status = find_relative(reading, message, original, out);
    }
    return failed(status) || *out != NULL ? status : find_unjoined(reading, message, out);
}

/* ---- The email ---- */

#define SIBLINGS_PAGE_COUNT 64

static bool is_member(const struct message_family *family, struct message_email named)
{
    bool found = false;
    for (size_t i = 0; i < family->count; i++) {
        const struct message_record *member = &family->members[i]->whole;
        found |= member->mid == named.mid && slice_equal(member->serial, named.serial);
    }
    return found;
}

static struct status judge_sibling(struct reading *reading, const struct message_family *family,
                                   const struct record_view *view)
{
    struct message_email named = {.serial = view->serial};
    const struct message_story *sibling = NULL;
    if (!number_parse(view->id, RECORD_NUMBER_MAX, &named.mid) || is_member(family, named)) {
        return OK;
    }
    const struct status status = find_relative(reading, reading->held, named, &sibling);
    return failed(status) || sibling == NULL ? status : judge_message(reading, &sibling->whole);
}

/* CEF logs name no split, so only the key of their email leads from one copy to the others. */
static struct status judge_siblings(struct reading *reading, const struct message_family *family)
{
    struct record_query query = {
        .keys = {{RECORD_KEY_MAILBOX, message_email_key(reading->held, &reading->arena)}},
        .key_count = 1};
    struct status status = OK;
    for (bool has_more = query.keys[0].value.size > 0; has_more;) {
        struct codec_list found = {0};
        status = store_find(reading->store, &reading->arena, &query, SIBLINGS_PAGE_COUNT, &found,
                            &query.before_sequence);
        const struct record_view *views = found.items;
        for (size_t i = 0; !failed(status) && i < found.count; i++) {
            status = judge_sibling(reading, family, &views[i]);
        }
        has_more = !failed(status) && query.before_sequence != 0;
        if (has_more && clock_monotonic_ms() >= reading->end_at_ms) {
            reading->danger.is_unchecked = true;
            break;
        }
    }
    return status;
}

/* Whether the archive has failed, and may have parts of an email of this time. */
static bool lacks_archive(const struct archive_reach *reach, uint64_t arrival_ms)
{
    const struct period since = {.from_ms = number_minus(arrival_ms, ARCHIVE_START_SPREAD_MS),
                                 .until_ms = UINT64_MAX};
    return archive_reach_lacks(reach, ARCHIVE_MAIL, since) && failed(reach->status);
}

/* The first MID is one step back. A record of an earlier level knows only the MID before it. */
struct status email_danger_read(struct store *store, struct archive_reach *reach,
                                const struct message_record *held, struct danger *out)
{
    struct reading reading = {.store = store,
                              .reach = reach,
                              .held = held,
                              .end_at_ms = clock_monotonic_ms() + READING_MS};
    const struct message_story own = {.whole = *held,
                                      .newest = {.kind = RECORD_MESSAGE, .serial = held->serial}};
    const struct message_story *first = &own;
    const struct message_story *earlier = &own;
    struct message_family family = {0};
    struct status status = OK;
    for (size_t step = 0; !failed(status) && earlier != NULL && step < STEPS_MAX; step++) {
        first = earlier;
        status = judge_message(&reading, &first->whole);
        if (!failed(status)) {
            status = find_earlier(&reading, &first->whole, &earlier);
        }
    }
    if (!failed(status)) {
        status = message_copies_gather(store, reach, first, reading.end_at_ms, &family);
        reading.danger.is_unchecked = family.is_cut;
    }
    for (size_t i = 1; !failed(status) && i < family.count; i++) {
        status = judge_message(&reading, &family.members[i]->whole);
    }
    if (!failed(status)) {
        status = judge_siblings(&reading, &family);
    }
    reading.danger.is_unchecked |= lacks_archive(
        reach, number_min(message_arrival_ms(held), message_arrival_ms(&first->whole)));
    *out = reading.danger;
    arena_release(&family.arena);
    arena_release(&reading.arena);
    return status;
}
