/*
 * The mail of a run. What happens to a message is decided first; its parts are made from that, and
 * at the end the store and the cloud are checked against it, not against the product's merge.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>
#include <stdlib.h>

#include "message_story.h"
#include "whole.h"

#define START_MS UINT64_C(1767225600000)
#define SERIAL "appliance"
#define SENDER "somebody@sender.example"
#define SENDER_IP "203.0.113.7"
#define SUBJECT "Offer"
#define SPAM_VERDICT "CASE spam positive"
#define FILE_VERDICT "MALICIOUS W32.Test-1 (retrospective verdict)"

/* Each part of a message at most twice. */
#define PARTS_MAX ((size_t)2 * (PART_WHOLE + 1U))
#define REPEAT_PERCENT 15U

/* One message in so many is of a kind that has no form in the cloud. */
#define ODD_ONE_OF 53U
#define ODD_KIND 9U

static const char *const recipients[WHOLE_RECIPIENTS_MAX] = {"ann@corp.example", "bob@corp.example",
                                                             "eve@corp.example"};

/* ---- What happens ---- */

static bool has_part(const struct whole_message *message, unsigned kind)
{
    bool is_result = kind >= PART_RESULT && kind < PART_END;
    return is_result ? kind - PART_RESULT < message->recipient_count
                     : kind != PART_VERDICT || message->is_spam;
}

static void add_part(struct whole *whole, uint64_t mid, unsigned kind)
{
    whole->backlog[whole->backlog_count++] = (struct whole_part){mid, (enum part_kind)kind};
    whole->messages[mid - 1].part_count++;
    whole->messages[mid - 1].open_arrival_count +=
        part_has_arrival(whole->backlog[whole->backlog_count - 1]);
    whole->part_count++;
}

static void add_once_or_twice(struct world *world, uint64_t mid, unsigned kind)
{
    add_part(world->whole, mid, kind);
    if (whole_chance(world, REPEAT_PERCENT)) {
        add_part(world->whole, mid, kind);
    }
}

bool mail_add(struct world *world, bool is_in_parts)
{
    /* Most lines of a message share their second. */
    static const uint64_t gaps_ms[] = {0, 0, 0, 1000, 86400000};
    struct whole *whole = world->whole;
    if (whole->part_count + PARTS_MAX > WHOLE_RECORDS_MAX ||
        whole->backlog_count + PARTS_MAX > WHOLE_BACKLOG_MAX) {
        return false;
    }
    struct whole_message *message = &whole->messages[whole->message_count++];
    uint64_t mid = whole->message_count;
    message->is_in_parts = is_in_parts;
    message->is_spam = whole_chance(world, 30);
    message->file = is_in_parts ? whole_draw(world, 0, WHOLE_FILES) : 0;
    message->recipient_count = is_in_parts ? whole_draw(world, 1, WHOLE_RECIPIENTS_MAX) : 1;
    for (unsigned i = 0; i < message->recipient_count; i++) {
        message->bounces[i] = whole_chance(world, 30);
    }
    uint64_t at_ms = START_MS + mid * 1000;
    for (unsigned kind = 0; kind < PART_WHOLE; kind++) {
        message->at_ms[kind] = at_ms;
        at_ms += is_in_parts ? gaps_ms[whole_draw(world, 0, 4)] : 0;
        if (is_in_parts && has_part(message, kind)) {
            add_once_or_twice(world, mid, kind);
        }
    }
    if (!is_in_parts || whole_chance(world, REPEAT_PERCENT)) {
        add_part(whole, mid, PART_WHOLE);
    }
    return true;
}

void mail_add_verdict(struct world *world)
{
    struct whole *whole = world->whole;
    unsigned file = whole_draw(world, 1, WHOLE_FILES);
    if (whole->backlog_count < WHOLE_BACKLOG_MAX) {
        whole->is_malicious[file] = true;
        whole->backlog[whole->backlog_count++] = (struct whole_part){file, PART_FILE_VERDICT};
    }
}

uint64_t mail_kind(const struct whole *whole, uint64_t mid)
{
    return mid > 0 && mid % ODD_ONE_OF == 0 && !whole->messages[mid - 1].is_in_parts
               ? ODD_KIND
               : RECORD_MESSAGE;
}

static const char *result_of(const struct whole_message *message, unsigned rid)
{
    return message->bounces[rid] ? "bounced" : "delivered";
}

static const char *disposition_of(const struct whole_message *message)
{
    for (unsigned i = 1; i < message->recipient_count; i++) {
        if (message->bounces[i] != message->bounces[0]) {
            return "partial";
        }
    }
    return result_of(message, 0);
}

/* ---- Its parts ---- */

static struct codec_list new_list(struct arena *arena, size_t count, size_t item_size)
{
    struct codec_list list = {.items = arena_alloc(arena, count, item_size), .count = count};
    if (list.items == NULL) {
        abort();
    }
    return list;
}

static void add_file(uint64_t file, struct arena *arena, struct message_record *record)
{
    char text[65];
    (void)snprintf(text, sizeof text, "%064llx", (unsigned long long)file);
    struct slice digest = arena_copy(arena, slice_of(text));
    record->attachments.any = new_list(arena, 1, sizeof(struct message_attachment));
    record->observables.any = new_list(arena, 1, sizeof(struct record_observable));
    record->attachments.items->sha256 = digest;
    *record->observables.items =
        (struct record_observable){.type = slice_of("sha256"), .value = digest};
}

static struct message_record verdict_record(uint64_t file, struct arena *arena)
{
    struct message_record record = {.serial = slice_of(SERIAL),
                                    .icid = file,
                                    .direction = slice_of(RECORD_DIRECTION_FILE),
                                    .revision = START_MS,
                                    .start_ms = START_MS,
                                    .last_ms = START_MS,
                                    .complete = true,
                                    .disposition = slice_of("finished"),
                                    .verdicts.any = new_list(arena, 1, sizeof(struct slice))};
    *record.verdicts.items = slice_of(FILE_VERDICT);
    add_file(file, arena, &record);
    return record;
}

static void add_arrival(const struct whole_message *message, struct arena *arena,
                        struct message_record *record)
{
    if (message->file != 0) {
        add_file(message->file, arena, record);
    }
    record->started = true;
    record->start_ms = message->at_ms[PART_ARRIVAL];
    record->sender = slice_of(SENDER);
    record->sender_ip = slice_of(SENDER_IP);
    record->subject = slice_of(SUBJECT);
    record->recipient_count = message->recipient_count;
    record->recipients.any = new_list(arena, message->recipient_count, sizeof(struct slice));
    record->outcomes.any =
        new_list(arena, message->recipient_count, sizeof(struct message_outcome));
    for (unsigned i = 0; i < message->recipient_count; i++) {
        record->recipients.items[i] = slice_of(recipients[i]);
        record->outcomes.items[i] = (struct message_outcome){
            .rid = i, .recipient = slice_of(recipients[i]), .disposition = slice_of("pending")};
    }
}

static void set_result(const struct whole_message *message, unsigned rid,
                       struct message_outcome *outcome)
{
    outcome->rid = rid;
    outcome->disposition = slice_of(result_of(message, rid));
    outcome->at_ms = message->at_ms[PART_RESULT + rid];
}

static struct message_record part_record(const struct whole *whole, struct whole_part part,
                                         struct arena *arena)
{
    const struct whole_message *message = &whole->messages[part.mid - 1];
    bool is_whole = part.kind == PART_WHOLE;
    uint64_t at_ms = message->at_ms[is_whole ? PART_END : part.kind];
    struct message_record record = {.serial = slice_of(SERIAL),
                                    .mid = part.mid,
                                    .revision = at_ms,
                                    .start_ms = at_ms,
                                    .last_ms = at_ms,
                                    .disposition = slice_of("pending")};
    if (is_whole || part.kind == PART_ARRIVAL) {
        add_arrival(message, arena, &record);
    }
    if (message->is_spam && (is_whole || part.kind == PART_VERDICT)) {
        record.verdicts.any = new_list(arena, 1, sizeof(struct slice));
        *record.verdicts.items = slice_of(SPAM_VERDICT);
    }
    if (part.kind >= PART_RESULT && part.kind < PART_END) {
        record.outcomes.any = new_list(arena, 1, sizeof(struct message_outcome));
        set_result(message, part.kind - PART_RESULT, record.outcomes.items);
        record.disposition = slice_of(result_of(message, part.kind - PART_RESULT));
    }
    for (unsigned i = 0; is_whole && i < message->recipient_count; i++) {
        set_result(message, i, record.outcomes.items + i);
    }
    if (part.kind >= PART_END) {
        record.finished = true;
        record.complete = is_whole;
        record.disposition = slice_of(is_whole ? disposition_of(message) : "finished");
    }
    return record;
}

struct message_record mail_record(const struct whole *whole, struct whole_part part,
                                  struct arena *arena)
{
    return part.kind == PART_FILE_VERDICT ? verdict_record(part.mid, arena)
                                          : part_record(whole, part, arena);
}

/* ---- The end ---- */

/* The first thing in which a record differs from what happened; NULL if there is none. */
static const char *find_fault(const struct whole *whole, const struct whole_message *message,
                              const struct message_record *record)
{
    const struct message_outcome *outcomes = record->outcomes.items;
    if (!slice_equal(record->sender, slice_of(SENDER)) ||
        !slice_equal(record->subject, slice_of(SUBJECT)) ||
        record->start_ms != message->at_ms[PART_ARRIVAL]) {
        return "its arrival";
    }
    bool is_threat = whole->is_malicious[message->file];
    if (record->verdicts.count != (size_t)message->is_spam + is_threat ||
        record_verdicts_have(record->verdicts.items, record->verdicts.count, "malware") !=
            is_threat) {
        return "a verdict";
    }
    if (!record->complete || record->last_ms != message->at_ms[PART_END]) {
        return "its end";
    }
    bool fits = record->outcomes.count == message->recipient_count;
    for (unsigned i = 0; fits && i < message->recipient_count; i++) {
        fits = slice_equal(outcomes[i].recipient, slice_of(recipients[i])) &&
               slice_equal(outcomes[i].disposition, slice_of(result_of(message, i)));
    }
    return fits && slice_equal(record->disposition, slice_of(disposition_of(message)))
               ? NULL
               : "a recipient's result";
}

static bool is_found(struct store *store, struct arena *arena, struct record_query query)
{
    struct codec_list found;
    do {
        if (failed(store_find(store, arena, &query, 1, &found, &query.before_sequence))) {
            abort();
        }
    } while (found.count == 0 && query.before_sequence != 0);
    return found.count == 1;
}

/* Whether counts see the message: its current record has the keys of its arrival and its result. */
static bool is_counted(struct store *store, struct arena *arena, const struct record_view *view,
                       const struct whole_message *message)
{
    const struct record_query query = {
        .keys = {{RECORD_KEY_MID, view->id},
                 {RECORD_KEY_SENDER, slice_of(SENDER)},
                 {RECORD_KEY_DISPOSITION, slice_of(disposition_of(message))}},
        .key_count = 3,
        .newest_only = true,
    };
    return is_found(store, arena, query);
}

/* What readers see, what the cloud got last, and what counts see. */
static void check_merged(struct world *world, struct store *store, uint64_t mid,
                         const struct codec_list *revisions, struct arena *arena)
{
    const struct whole_message *message = &world->whole->messages[mid - 1];
    const struct record_view *highest =
        (struct record_view *)revisions->items + revisions->count - 1;
    struct codec_list stories;
    struct message_record last;
    if (failed(message_stories_group(revisions, arena, &stories)) ||
        failed(codec_decode(&message_record_codec, CODEC_SHORT, highest->body, arena, &last))) {
        abort();
    }
    const struct message_story *story = stories.items;
    const char *fault =
        stories.count == 1 ? find_fault(world->whole, message, &story->whole) : "its unity";
    unsigned long long shown = mid;
    if (fault != NULL) {
        check_fail(world, VERDICT_LOST, "message %llu lacks %s", shown, fault);
    } else if (find_fault(world->whole, message, &last) != NULL) {
        check_fail(world, VERDICT_RULE, "not merged: the highest revision of message %llu lacks %s",
                   shown, find_fault(world->whole, message, &last));
    } else if (!is_counted(store, arena, highest, message)) {
        check_fail(world, VERDICT_RULE, "not merged: counts miss message %llu", shown);
    }
    world->whole->counts[WHOLE_MERGED]++;
    world->whole->counts[WHOLE_THREATS] += world->whole->is_malicious[message->file];
}

static bool is_in_cloud(const struct world *world, const struct record_view *view)
{
    char external_id[SIGHTING_ID_SIZE];
    const struct sighting_key key = {.cluster_id = slice_of(whole_cluster_id),
                                     .kind = view->kind,
                                     .serial = view->serial,
                                     .id = view->id,
                                     .revision = view->revision};
    sighting_external_id(&key, external_id);
    return vendor_sighting(world, external_id) != NULL;
}

static bool is_threat(const struct record_view *view, struct arena *arena)
{
    struct message_record record;
    if (failed(codec_decode(&message_record_codec, CODEC_SHORT, view->body, arena, &record))) {
        abort();
    }
    const struct slice *verdicts = record.verdicts.items;
    for (size_t i = 0; i < record.verdicts.count; i++) {
        if (slice_equal(verdicts[i], slice_of(FILE_VERDICT))) {
            return true;
        }
    }
    return false;
}

struct codec_list mail_revisions(const struct world *world, struct store *store, uint64_t mid,
                                 struct arena *arena)
{
    char id[RECORD_ID_SIZE];
    const struct story_query query = {
        .kind = mail_kind(world->whole, mid),
        .serial = slice_of(SERIAL),
        .id = slice_of(message_record_id(&(struct message_record){.mid = mid}, id))};
    struct codec_list revisions;
    if (failed(store_story(store, arena, &query, STORY_REVISIONS_MAX, &revisions))) {
        abort();
    }
    return revisions;
}

/* Later lines may be stored, but neither their bodies nor their keys know the arrival. */
static void check_deleted(struct world *world, struct store *store, uint64_t mid,
                          const struct codec_list *revisions, struct arena *arena)
{
    const struct record_view *views = revisions->items;
    bool is_back = false;
    for (size_t i = 0; i < revisions->count; i++) {
        const struct record_query query = {
            .keys = {{RECORD_KEY_MID, views[i].id}, {RECORD_KEY_SENDER, slice_of(SENDER)}},
            .key_count = 2};
        struct message_record record;
        if (failed(
                codec_decode(&message_record_codec, CODEC_SHORT, views[i].body, arena, &record))) {
            abort();
        }
        is_back = is_back || record.sender.size > 0 || is_found(store, arena, query);
    }
    if (is_back) {
        check_fail(world, VERDICT_RULE, "stale read: message %llu is back after its deletion",
                   (unsigned long long)mid);
    }
}

/* Returns how many of the message's revisions the cloud has. The counts are added to. */
static size_t check_message(struct world *world, struct store *store, uint64_t mid,
                            uint64_t *stored_count, uint64_t *passed_over_count)
{
    const struct whole_message *message = &world->whole->messages[mid - 1];
    unsigned long long shown = mid;
    struct arena arena = {0};
    const struct codec_list revisions = mail_revisions(world, store, mid, &arena);
    const struct record_view *views = revisions.items;
    size_t in_cloud_count = 0;
    for (size_t i = 0; i < revisions.count; i++) {
        bool in_cloud = is_in_cloud(world, &views[i]);
        in_cloud_count += in_cloud;
        bool is_screened = views[i].fate == RECORD_SCREENED;
        bool is_passed_over = is_screened && !is_threat(&views[i], &arena);
        *passed_over_count += is_passed_over;
        if ((views[i].fate == RECORD_DELIVERED || is_screened) && !is_passed_over && !in_cloud) {
            check_fail(world, VERDICT_LOST, "record %llu counts as delivered, the cloud has it not",
                       shown);
        }
    }
    /* A late part is stored twice, as it came and raised. A verdict is one more part. */
    size_t part_count = message->part_count + world->whole->is_malicious[message->file];
    if (revisions.count > (message->is_in_parts ? 2 * part_count : 1)) {
        check_fail(world, VERDICT_RULE, "record %llu is in the store %zu times", shown,
                   revisions.count);
    }
    if (message->is_deleted) {
        check_deleted(world, store, mid, &revisions, &arena);
    } else if (message->acknowledged_count > 0 && revisions.count == 0) {
        check_fail(world, VERDICT_LOST, "record %llu was taken and is not in the store", shown);
    } else if (message->is_in_parts && message->acknowledged_count == message->part_count) {
        check_merged(world, store, mid, &revisions, &arena);
    }
    world->records_checked += message->acknowledged_count;
    *stored_count += revisions.count;
    arena_release(&arena);
    return in_cloud_count;
}

void mail_check_end(struct world *world, struct store *store)
{
    struct arena arena = {0};
    struct export_view export;
    uint64_t stored_count = 0;
    uint64_t passed_over_count = 0;
    size_t in_cloud_count = 0;
    if (failed(store_flush(store)) || failed(store_export(store, &arena, &export))) {
        abort();
    }
    for (uint64_t mid = 1; mid <= world->whole->message_count; mid++) {
        in_cloud_count += check_message(world, store, mid, &stored_count, &passed_over_count);
    }
    for (uint64_t file = 1; file <= WHOLE_FILES; file++) {
        char id[RECORD_ID_SIZE];
        const struct message_record verdict = verdict_record(file, &arena);
        const struct record_view view = {.kind = RECORD_MESSAGE,
                                         .serial = verdict.serial,
                                         .id = slice_of(message_record_id(&verdict, id)),
                                         .revision = verdict.revision};
        stored_count += world->whole->is_malicious[file];
        in_cloud_count += is_in_cloud(world, &view);
    }
    if (passed_over_count != export.not_selected) {
        check_fail(world, VERDICT_RULE, "%llu records count as not selected, %llu are",
                   (unsigned long long)export.not_selected, (unsigned long long)passed_over_count);
    }
    if (stored_count != export.retained) {
        check_fail(world, VERDICT_LOST, "a record that nobody submitted");
    }
    /* The cloud keeps what was deleted here. */
    if (!world->options.deletes && in_cloud_count != world->whole->counts[WHOLE_SIGHTINGS]) {
        check_fail(world, VERDICT_RULE, "the cloud has %zu records, the store only %zu of them",
                   world->whole->counts[WHOLE_SIGHTINGS], in_cloud_count);
    }
    arena_release(&arena);
}
