/*
 * One sweep through the stored messages that have a malicious file.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "file_sweep.h"

#include <stdio.h>
#include <string.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/number.h"
#include "base/units.h"
#include "file_conviction.h"
#include "message_inherit.h"
#include "message_merge.h"
#include "protocol/record_danger.h"
#include "protocol/record_names.h"
#include "protocol/record_outcome.h"
#include "protocol/record_route.h"
#include "protocol/record_tls.h"
#include "protocol/record_verdict.h"
#include "record_revision.h"
#include "store/find_applied.h"

#define PAGE_COUNT 32U

/* Bytes that are read for one message and its copies; further copies wait for the next step. */
#define FAMILY_SIZE_MAX ((size_t)4 << 20U)

#define THREAT_SIZE_MAX 80U

/* For the parts of one more message and its copies. */
static bool has_room(const struct file_step *step)
{
    return step->part_count + 1 + MESSAGE_RELATIONS_MAX <= FILE_PARTS_MAX;
}

bool file_step_has_budget(const struct file_step *step)
{
    return step->read_size < FILE_STEP_SIZE_MAX && has_room(step);
}

struct status file_step_find(struct file_step *step, struct record_query *query,
                             struct codec_list *out)
{
    uint64_t next = 0;
    *out = (struct codec_list){0};
    const struct status status =
        store_find_applied(step->store, &step->arena, query, PAGE_COUNT, out, &next);
    query->before_sequence = next;
    step->read_size += FILE_QUERY_SIZE;
    return status;
}

/* ---- Who received the file ---- */

static bool lists_recipient(const struct file_sweep *sweep, struct slice recipient)
{
    const char *at = sweep->recipients;
    while (*at != '\0') {
        const char *end = strstr(at, ", ");
        size_t size = end != NULL ? (size_t)(end - at) : strlen(at);
        if (slice_equal((struct slice){.data = at, .size = size}, recipient)) {
            return true;
        }
        at += end != NULL ? size + 2 : size;
    }
    return false;
}

static void add_recipient(struct file_sweep *sweep, struct slice recipient)
{
    size_t size = strlen(sweep->recipients);
    if (lists_recipient(sweep, recipient)) {
        return;
    }
    if (recipient.size == 0 || size + 2 + recipient.size >= sizeof sweep->recipients) {
        sweep->has_more_recipients = true;
        return;
    }
    (void)snprintf(sweep->recipients + size, sizeof sweep->recipients - size, "%s%.*s",
                   size > 0 ? ", " : "", SLICE_ARG(recipient));
}

/* A message that ended with an unknown result may have arrived. */
static bool may_have_arrived(struct slice name)
{
    enum message_disposition disposition = disposition_of_name(name);
    return disposition == MESSAGE_DELIVERED || disposition == MESSAGE_PARTIAL ||
           disposition == MESSAGE_FINISHED;
}

/* False if the message reached nobody. */
static bool add_recipients(struct file_sweep *sweep, const struct message_record *message)
{
    const struct message_outcome *outcomes = message->outcomes.items;
    /* Records of 0.1.0 have one result for all recipients. */
    bool reached_all = message->outcomes.count == 0 && may_have_arrived(message->disposition);
    bool reached_any = reached_all;
    for (size_t i = 0; reached_all && i < message->recipients.count; i++) {
        add_recipient(sweep, message->recipients.items[i]);
    }
    for (size_t i = 0; i < message->outcomes.count; i++) {
        if (may_have_arrived(outcomes[i].disposition)) {
            add_recipient(sweep, outcomes[i].recipient);
            reached_any = true;
        }
    }
    if (reached_any && message->recipient_count > message_listed_count(message)) {
        sweep->has_more_recipients = true;
    }
    return reached_any;
}

static void note_delivery(struct file_sweep *sweep, const struct message_story *story)
{
    const struct message_attachment *files = story->whole.attachments.items;
    /* A gateway that has found the malware itself has acted as it was told. */
    const bool is_late =
        sweep->verdict_count > 0 || file_conviction_shared(&story->whole, sweep->sha256).size > 0;
    if (!is_late || file_withdrawal_holds(sweep->withdrawal) ||
        !add_recipients(sweep, &story->whole)) {
        return;
    }
    sweep->delivered_count++;
    if (story->newest.stored_at_ms > sweep->changed_ms) {
        sweep->changed_ms = story->newest.stored_at_ms;
    }
    for (size_t i = 0; sweep->file_name[0] == '\0' && i < story->whole.attachments.count; i++) {
        if (slice_equal(files[i].sha256, sweep->sha256)) {
            struct slice name = slice_cut(files[i].name, sizeof sweep->file_name - 1);
            (void)slice_to_text(name, sweep->file_name, sizeof sweep->file_name);
        }
    }
}

void file_sweep_describe(const struct file_sweep *sweep, struct buffer *out)
{
    struct slice verdicts[FILE_VERDICTS_MAX + 1];
    struct slice names[RECORD_NAMES_MAX];
    memcpy(verdicts, sweep->verdicts, sizeof sweep->verdicts);
    verdicts[sweep->verdict_count] = sweep->shared;
    const struct message_record named = {.verdicts = {{verdicts, sweep->verdict_count + 1}}};
    bool has_name = record_names(&named, RECORD_NAME_THREAT, names) > 0;
    struct slice threat = has_name ? slice_cut(names[0], THREAT_SIZE_MAX) : slice_of("");
    bool has_recipients = sweep->recipients[0] != '\0';
    buffer_print(out, "malware%s%.*s%s%s was delivered to %s%s (%zu message%s)",
                 has_name ? " " : "", SLICE_ARG(threat), sweep->file_name[0] != '\0' ? " in " : "",
                 sweep->file_name, has_recipients ? sweep->recipients : "unknown recipients",
                 has_recipients && sweep->has_more_recipients ? " and others" : "",
                 sweep->delivered_count, sweep->delivered_count == 1 ? "" : "s");
}

/* ---- Which messages lack the verdict ---- */

bool file_sweep_knows_malware(const struct message_record *message)
{
    return slice_is(slice_of(malware_finding_of(message)), FILE_FINDING);
}

/* The verdicts by which the message is to call the file malicious. While a withdrawal holds, these are only the ones
 * that it has. The list has room for those of add_states(). */
static union codec_texts due_verdicts(const struct file_sweep *sweep, struct arena *arena,
                                      const struct message_record *message)
{
    struct slice *due = arena_alloc(arena, MESSAGE_VERDICTS_MAX, sizeof *due);
    const bool is_withdrawn = file_withdrawal_holds(sweep->withdrawal);
    size_t count = 0;
    for (size_t i = 0; i < sweep->verdict_count; i++) {
        if (!is_withdrawn ||
            slices_have(message->verdicts.items, message->verdicts.count, sweep->verdicts[i])) {
            due[count++] = sweep->verdicts[i];
        }
    }
    const struct slice shared = file_conviction_shared(message, sweep->sha256);
    if (shared.size > 0) {
        due[count++] = shared;
    } else if (sweep->verdict_count == 0 && !is_withdrawn && !file_sweep_knows_malware(message)) {
        due[count++] = sweep->shared;
    }
    return (union codec_texts){.items = due, .count = count};
}

/* A copy of the message's files, in which this one has its threat's name. A late verdict names no file, so that name
 * would otherwise count for each malicious file of the message. */
static union list_of_message_attachment name_threat(const struct file_sweep *sweep,
                                                    struct arena *arena,
                                                    const struct message_record *message)
{
    struct slice names[RECORD_NAMES_MAX] = {{0}};
    struct slice verdict = sweep->verdicts[0];
    union list_of_message_attachment files = message->attachments;
    if (sweep->verdict_count == 1) {
        (void)record_names(&(struct message_record){.verdicts = {{&verdict, 1}}},
                           RECORD_NAME_THREAT, names);
    }
    files.items = arena_alloc(arena, files.count, sizeof *files.items);
    for (size_t i = 0; i < files.count; i++) {
        files.items[i] = message->attachments.items[i];
        if (files.items[i].threat.size == 0 && slice_equal(files.items[i].sha256, sweep->sha256)) {
            files.items[i].threat = arena_copy(arena, names[0]);
        }
    }
    return files;
}

void file_sweep_mark(const struct file_sweep *sweep, struct arena *arena,
                     struct message_record *record)
{
    const union codec_texts due = due_verdicts(sweep, arena, record);
    const struct slice *more = due.items;
    union codec_texts all = {.items = arena_alloc(arena, MESSAGE_VERDICTS_MAX, sizeof *more)};
    for (; all.count < record->verdicts.count; all.count++) {
        all.items[all.count] = record->verdicts.items[all.count];
    }
    for (size_t i = 0; i < due.count && all.count < MESSAGE_VERDICTS_MAX; i++) {
        if (!slices_have(all.items, all.count, more[i])) {
            all.items[all.count++] = arena_copy(arena, more[i]);
        }
    }
    record->verdicts = all;
    if (record->attachments.count > 1 || record->supplement) {
        record->attachments = name_threat(sweep, arena, record);
    }
}

static void add_state(struct file_step *step, struct file_withdrawal withdrawal,
                      struct slice sha256, union codec_texts *due)
{
    char room[MESSAGE_TEXT_SIZE_MAX];
    if (due->count < MESSAGE_VERDICTS_MAX) {
        due->items[due->count++] =
            arena_copy(&step->arena, file_withdrawal_verdict(withdrawal, sha256, room));
    }
}

/* The verdict that made the message clean is gone, as after an undo. The conviction is older, so it is repeated with
 * that verdict's time, at which "malicious" wins. */
static void revoke_withdrawal(struct file_step *step, const struct message_record *message,
                              struct slice sha256, union codec_texts *due)
{
    struct buffer text = {0};
    buffer_print(&text, RECORD_VERDICT_LATEST "%.*sZ" RECORD_VERDICT_MALICIOUS "%.*s",
                 SLICE_ARG(record_file_state_time(message, sha256)), SLICE_ARG(sha256));
    if (due->count < MESSAGE_VERDICTS_MAX) {
        due->items[due->count++] = arena_copy(&step->arena, buffer_slice(&text));
    }
    buffer_release(&text);
}

/* A late verdict does not name its file. So if a message has the files A and B, and only A is clean again, the same part
 * must say that B is malicious. */
static struct status add_other_files(const struct file_sweep *sweep, struct file_step *step,
                                     const struct message_record *message, union codec_texts *due)
{
    struct status status = OK;
    for (size_t i = 0; !failed(status) && i < message->observables.count; i++) {
        const struct record_observable *other = &message->observables.items[i];
        struct file_withdrawal standing = {0};
        if (slice_is(other->type, "sha256") && !slice_equal(other->value, sweep->sha256)) {
            status = file_find_malicious_applied(step->store, other->value, sweep->ignored,
                                                 &standing.malicious_ms);
            step->read_size += FILE_QUERY_SIZE;
        }
        if (standing.malicious_ms != 0) {
            add_state(step, standing, other->value, due);
        }
    }
    return status;
}

/* The message may bear the time of a newer conviction that was undone earlier. The withdrawal must follow that, too. */
static struct file_withdrawal withdrawal_for(const struct file_sweep *sweep,
                                             const struct message_record *message)
{
    struct file_withdrawal withdrawal = sweep->withdrawal;
    char time[CLOCK_TEXT_SIZE];
    uint64_t stated_ms = 0;
    (void)snprintf(time, sizeof time, "%.*sZ",
                   SLICE_ARG(record_file_state_time(message, sweep->sha256)));
    if (withdrawal.malicious_ms == 0 && clock_parse(slice_of(time), &stated_ms)) {
        withdrawal.withdrawn_ms = number_max(withdrawal.withdrawn_ms, stated_ms + SECOND_MS);
    }
    return withdrawal;
}

/* Whether only a late verdict, which names no file, is about this one of the message's several files. */
static bool is_unnamed(const struct file_sweep *sweep, const struct message_record *message)
{
    return sweep->may_withdraw && sweep->verdict_count > 0 && message->attachments.count > 1 &&
           !file_is_convicted(message, sweep->sha256) &&
           file_conviction_shared(message, sweep->sha256).size == 0;
}

/* Add the verdicts that name the file, that withdraw its verdict, or that make it hold again. */
static struct status add_states(const struct file_sweep *sweep, struct file_step *step,
                                const struct message_record *message, union codec_texts *due)
{
    const enum file_state state = record_file_state(message, sweep->sha256);
    if (!file_withdrawal_holds(sweep->withdrawal)) {
        if (state == FILE_STATE_CLEAN && sweep->withdrawal.withdrawn_ms == 0) {
            revoke_withdrawal(step, message, sweep->sha256, due);
        } else if (state != FILE_STATE_MALICIOUS &&
                   (record_has_withdrawal(message) || is_unnamed(sweep, message))) {
            add_state(step, sweep->withdrawal, sweep->sha256, due);
        }
        return OK;
    }
    const bool was_scanned = file_is_convicted(message, sweep->sha256);
    if (!sweep->may_withdraw || state == FILE_STATE_CLEAN ||
        (was_scanned && message->start_ms >= sweep->withdrawal.withdrawn_ms) ||
        (due->count == 0 && state == FILE_STATE_NONE && !was_scanned)) {
        return OK;
    }
    add_state(step, withdrawal_for(sweep, message), sweep->sha256, due);
    return add_other_files(sweep, step, message, due);
}

static bool lacks_verdict(union codec_texts due, const struct message_record *record)
{
    /* A full list keeps one verdict of each class, which need not be ours. */
    if (record->verdicts.count == MESSAGE_VERDICTS_MAX) {
        return !record_verdicts_have(record->verdicts.items, record->verdicts.count, FILE_FINDING);
    }
    for (size_t i = 0; i < due.count; i++) {
        if (!slices_have(record->verdicts.items, record->verdicts.count, due.items[i])) {
            return true;
        }
    }
    return false;
}

static bool has_file(const struct message_record *message, struct slice sha256)
{
    bool has = false;
    for (size_t i = 0; i < message->attachments.count; i++) {
        has |= slice_equal(message->attachments.items[i].sha256, sha256);
    }
    return has;
}

/* The lists of a part. */
struct part_lists {
    struct message_attachment attachment;
    struct record_observable observable;
    struct slice finding;
};

/* The part has the message's own times: it stays where it is in lists and reports. */
static void add_part(struct file_sweep *sweep, struct file_step *step,
                     const struct message_story *story, union codec_texts verdicts)
{
    const struct message_record *message = &story->whole;
    struct part_lists *lists = arena_alloc(&step->arena, 1, sizeof *lists);
    *lists = (struct part_lists){
        .attachment = {.sha256 = sweep->sha256},
        .observable = {.type = slice_of("sha256"), .value = sweep->sha256},
        .finding = slice_of(FILE_FINDING),
    };
    union list_of_message_attachment files = {.items = &lists->attachment, .count = 1};
    if (message->attachments.count > 1 && has_file(message, sweep->sha256)) {
        files = name_threat(sweep, &step->arena, message);
    }
    step->parts[step->part_count++] = (struct message_record){
        .serial = message->serial,
        .mid = message->mid,
        .revision = message->revision + REVISION_STEP,
        .start_ms = message->start_ms,
        .last_ms = message->last_ms,
        .disposition = slice_of(message_disposition_name(MESSAGE_PENDING)),
        .supplement = message->supplement,
        .verdicts = verdicts,
        .attachments = files,
        .observables = {.items = &lists->observable, .count = 1},
        /* The copies get the verdict, too, so reports go on counting them instead. */
        .passed_on = {.items = &lists->finding, .count = message_has_successor(message)},
    };
    sweep->has_changed = true;
}

void file_sweep_recall(struct file_sweep *sweep, struct file_step *step,
                       const struct message_story *story)
{
    if (story->newest.revision > RECORD_NUMBER_MAX - REVISION_STEP) {
        return;
    }
    add_part(sweep, step, story, due_verdicts(sweep, &step->arena, &story->whole));
    struct message_record *whole = &step->parts[step->part_count - 1];
    const struct message_record part = *whole;
    message_merge(&story->whole, &part, &step->arena, whole);
    whole->revision = part.revision;
    record_tls_set_plain(whole, record_tls_is_plain(&story->whole));
    /* A message too large for one record gets the verdict alone, and the archiver joins the two. */
    struct buffer body = {0};
    if (failed(message_record_check(whole)) ||
        failed(codec_encode(&message_record_codec, CODEC_SHORT, whole, &body)) ||
        body.size > RECORD_BODY_SIZE_MAX + whole->roster.size) {
        *whole = part;
    }
    buffer_release(&body);
}

static bool has_part(const struct file_step *step, const struct message_record *message)
{
    bool has = false;
    for (const struct message_record *part = step->parts;
         !has && part < step->parts + step->part_count; part++) {
        has = part->mid == message->mid && part->start_ms == message->start_ms &&
              slice_equal(part->serial, message->serial);
    }
    return has;
}

/* The newest revision decides, because that is what the cloud got last. */
static struct status check_message(struct file_sweep *sweep, struct file_step *step,
                                   const struct message_story *story)
{
    struct message_record newest;
    struct status status =
        codec_decode(&message_record_codec, CODEC_SHORT, story->newest.body, &step->arena, &newest);
    if (failed(status) || story->newest.revision > RECORD_NUMBER_MAX - REVISION_STEP ||
        file_is_ignored(sweep->ignored, story->newest.sequence)) {
        return status;
    }
    bool lacks_note = message_has_successor(&story->whole) &&
                      !record_has_passed_on(&story->whole, slice_of(FILE_FINDING));
    /* A scan in another zone stays above the part that is added. */
    const struct message_record *told =
        message_dates_scan(&story->whole, &newest) ? &story->whole : &newest;
    union codec_texts due = due_verdicts(sweep, &step->arena, &story->whole);
    status = add_states(sweep, step, &story->whole, &due);
    if (!failed(status) && due.count > 0 && (lacks_note || lacks_verdict(due, told)) &&
        !has_part(step, &story->whole)) {
        add_part(sweep, step, story, due);
    }
    return status;
}

static struct status read_stories(struct file_step *step, const struct story_query *query,
                                  struct codec_list *out)
{
    /* A look for a message that is not there counts, too. */
    step->read_size += sizeof(struct message_story);
    return message_stories_applied(step->store, &step->arena, query, &step->read_size, out);
}

/* A copy lacks the digest if 0.3.0 stored it, or if it was made long before the scan. */
static struct status check_copy(struct file_sweep *sweep, struct file_step *step,
                                const struct message_record *original, uint64_t mid)
{
    char id[RECORD_ID_SIZE];
    const struct story_query query = {
        .kind = RECORD_MESSAGE,
        .serial = original->serial,
        .id = slice_of(message_record_id(&(struct message_record){.mid = mid}, id))};
    struct codec_list list;
    struct status status = read_stories(step, &query, &list);
    const struct message_story *stories = list.items;
    for (size_t i = 0; !failed(status) && i < list.count; i++) {
        if (message_is_copy_of(&stories[i].whole, original)) {
            return check_message(sweep, step, &stories[i]);
        }
    }
    return status;
}

/* It goes on at `paused_at`, which has not ended if the step has no room for the rest. */
static struct status check_family(struct file_sweep *sweep, struct file_step *step,
                                  const struct message_story *story, bool is_resumed)
{
    const size_t read_size_max = step->read_size + FAMILY_SIZE_MAX;
    struct status status = OK;
    if (!is_resumed) {
        sweep->paused_at = (struct successor_cursor){0};
        note_delivery(sweep, story);
        status = check_message(sweep, step, story);
    }
    while (!failed(status) && !sweep->paused_at.has_ended && step->read_size < read_size_max &&
           step->part_count < FILE_PARTS_MAX) {
        struct revision_reader reader = {.store = step->store, .arena = &step->arena};
        struct message_relation relation;
        status = message_successors_next(&reader, &story->whole, &sweep->paused_at, &relation);
        step->read_size += reader.read_size;
        if (!failed(status) && message_relation_is_to_copy(&relation)) {
            status = check_copy(sweep, step, &story->whole, relation.mid);
        }
    }
    return status;
}

/* Several revisions of a message may have the digest. A whole sweep checks it at the one that came first. */
static struct status check_record(struct file_sweep *sweep, struct file_step *step,
                                  const struct record_query *fits, const struct record_view *view)
{
    const struct story_query query = {
        .kind = view->kind, .serial = view->serial, .id = view->id, .fits = fits};
    struct codec_list list;
    struct status status = read_stories(step, &query, &list);
    const struct message_story *stories = list.items;
    bool is_resumed = sweep->paused_sequence == view->sequence;
    sweep->paused_sequence = 0;
    for (size_t i = is_resumed ? sweep->paused_story : 0;
         !failed(status) && sweep->paused_sequence == 0 && i < list.count;
         i++, is_resumed = false) {
        const bool is_due =
            sweep->after_sequence != 0 ? stories[i].place != 0 : stories[i].place == view->sequence;
        if (is_due && stories[i].whole.mid != 0 && has_room(step)) {
            status = check_family(sweep, step, &stories[i], is_resumed);
            sweep->paused_sequence =
                failed(status) || sweep->paused_at.has_ended ? 0 : view->sequence;
            sweep->paused_story = i;
        }
    }
    return status;
}

struct status file_sweep_continue(struct file_sweep *sweep, struct file_step *step)
{
    struct record_query query = {.keys = {{RECORD_KEY_SHA256, sweep->sha256}},
                                 .key_count = 1,
                                 .kind = RECORD_MESSAGE,
                                 .before_sequence = sweep->before_sequence};
    struct codec_list page;
    struct status status = file_step_find(step, &query, &page);
    const struct record_view *views = page.items;
    for (size_t i = 0; !failed(status) && i < page.count; i++) {
        if (views[i].sequence <= sweep->after_sequence) {
            query.before_sequence = 0;
            break;
        }
        if (i > 0 && !file_step_has_budget(step)) {
            sweep->before_sequence = views[i - 1].sequence;
            return OK;
        }
        sweep->newest_sequence = number_max(sweep->newest_sequence, views[i].sequence);
        sweep->record_count++;
        status = check_record(sweep, step, &query, &views[i]);
        if (sweep->paused_sequence != 0) {
            sweep->before_sequence = views[i].sequence + 1;
            return status;
        }
    }
    sweep->before_sequence = query.before_sequence;
    sweep->has_ended = query.before_sequence == 0;
    return status;
}
