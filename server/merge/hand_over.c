/*
 * Finding the other message of a hand-over, and collecting the parts that either lacks.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "hand_over.h"

#include <stdlib.h>

#include "base/array.h"
#include "base/number.h"
#include "base/text.h"
#include "email_passing.h"
#include "hand_over_parts.h"
#include "message_chain.h"
#include "message_inherit.h"
#include "message_merge.h"
#include "message_story.h"
#include "message_successors.h"
#include "protocol/record_making.h"
#include "protocol/record_outcome.h"
#include "store/find_applied.h"

/* A step ends after the lead with which it has read so many bytes. A look at the index counts as LOOK_SIZE. */
#define STEP_SIZE ((size_t)512 << 10U)
#define LOOK_SIZE ((size_t)256)

/* Bytes that are read for one lead that follows a key; further messages are left out. */
#define LEAD_SIZE_MAX ((size_t)4 << 20U)

/* Records that one look at the index finds, and the pages that it may take. */
#define HITS_MAX 32U
#define PAGES_MAX 4U

/* Each takes news one MID further. */
#define GENERATIONS_MAX 16U

enum lead_kind {
    /* The message's relations name the others. */
    LEAD_RELATIONS,
    /* The message has a new copy, and may have something to pass on to it. */
    LEAD_ORIGINAL,
    /* The message waits for `other_mid`, or with 0 for its return from a management appliance. */
    LEAD_NEXT,
    /* Another message may wait for this one in either way. */
    LEAD_FIRST,
    /* The message has a copy that may lack its email. */
    LEAD_EMAIL,
    /* The same for all copies of a message that has more than its record lists. */
    LEAD_COPIES,
    /* Another message with its Message-ID may have come before or after it, although no log says so. */
    LEAD_SAME_ID,
    /* Another message with its Message-ID may be a copy of the same email, although no log says so. */
    LEAD_SIBLING,
};

struct lead {
    enum lead_kind kind;
    struct slice serial;
    uint64_t mid;
    /* In the form of its key. A gateway's own bounce has none. */
    struct slice message_id;
    /* The only recipient of a LEAD_SAME_ID in the form of its key, or empty. */
    struct slice recipient;
    bool has_empty_sender;
    uint64_t other_mid;
    /* One step had no room for all relations. The next goes on with this use of the MID, at the cursor. */
    bool is_paused;
    size_t use;
    struct successor_cursor cursor;
};

/* ---- Noting ---- */

static void add_lead(struct hand_over *work, struct lead lead, enum lead_kind kind)
{
    lead.kind = kind;
    buffer_append(&work->leads, &lead, sizeof lead);
}

/* Empty if the text is none of this kind. */
static struct slice keep_key(struct hand_over *work, enum record_key_kind kind, struct slice text)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    struct slice key;
    return record_key_normalise(kind, text, buffer, &key) ? arena_copy(&work->lead_arena, key)
                                                          : (struct slice){0};
}

static void note_unnamed(struct hand_over *work, struct recent_mail *recent,
                         const struct message_record *message, struct lead lead)
{
    if (email_may_be_split_unseen(message) &&
        recent_mail_note_copy(recent, message, lead.message_id)) {
        add_lead(work, lead, LEAD_SIBLING);
    }
    if (recent_mail_note(recent, message, lead.message_id)) {
        if (message->recipients.count == 1) {
            lead.recipient = keep_key(work, RECORD_KEY_RECIPIENT, message->recipients.items[0]);
        }
        add_lead(work, lead, LEAD_SAME_ID);
    }
}

/* `recent` is NULL for a message that it has seen. */
static void note_message(struct hand_over *work, struct recent_mail *recent,
                         const struct message_record *message)
{
    const struct slice key = keep_key(work, RECORD_KEY_MESSAGE_ID, message->message_id);
    if (key.size == 0 && !record_is_generated(message)) {
        return;
    }
    struct lead lead = {.serial = arena_copy(&work->lead_arena, message->serial),
                        .mid = message->mid,
                        .message_id = key,
                        .has_empty_sender = message->sender.size == 0};
    if (key.size > 0 && recent != NULL) {
        note_unnamed(work, recent, message, lead);
    }
    const bool has_first = message_count_relations(message, MESSAGE_HANDED_BY) > 0;
    const uint64_t original = message_original(message);
    if (has_first || message_count_relations(message, MESSAGE_HANDED_TO) > 0) {
        add_lead(work, lead, LEAD_RELATIONS);
    }
    /* A copy has the connection of its original, unless it came back from a management appliance. */
    if (key.size > 0 && !has_first && (original == 0 || message->sender_ip.size == 0)) {
        add_lead(work, lead, LEAD_FIRST);
    }
    uint64_t mids[MESSAGE_NEXT_MIDS_MAX];
    const size_t count = message_awaited_mids(message, &work->lead_arena, mids);
    for (size_t i = 0; i < count; i++) {
        lead.other_mid = mids[i];
        add_lead(work, lead, LEAD_NEXT);
    }
    if (key.size > 0 && !has_first && original != 0) {
        add_lead(work, (struct lead){.serial = lead.serial, .mid = original}, LEAD_ORIGINAL);
    }
}

/* Records of a batch that are searched for a copy. A feed gives it out soon after its original. */
#define COPY_DISTANCE_MAX 256U

/* Whether each copy of this record of the batch stands behind it there, and so has got its chain. */
static bool precedes_its_copies(const struct record_batch *batch, size_t index)
{
    const struct message_record *original = batch->found[index].merged;
    const size_t end = number_min(batch->count, index + COPY_DISTANCE_MAX);
    bool precedes = true;
    for (size_t i = 0; precedes && i < original->relations.count; i++) {
        const struct message_relation *relation = &original->relations.items[i];
        precedes = !message_relation_is_to_copy(relation);
        for (size_t k = index + 1; !precedes && k < end; k++) {
            precedes = batch->records[k].mid == relation->mid &&
                       slice_equal(batch->records[k].serial, original->serial);
        }
    }
    return precedes;
}

/* The next gateway's message must learn of them, too. */
static bool has_unnamed_siblings(const struct message_record *message)
{
    return message->email.has_copies && email_may_be_split_unseen(message);
}

/* Each recipient may release held spam, and so add a part. The copy has its chain from the parts before, whereas reading
 * them all again for each release would hold up the loop. */
static bool continues_held_spam(const struct record_batch *batch, size_t index)
{
    const struct lookup_result *found = &batch->found[index];
    return found->has_parts && found->merged->revision == batch->records[index].revision &&
           slice_is(message_find_last_copy(found->merged)->reason, MESSAGE_SPAM_RELEASE);
}

/* Nobody has got this spam under its own MID, and its keys are the same as before. So the release gives no other
 * message with its Message-ID a recipient to take over. */
static bool is_only_released(const struct record_batch *batch, size_t index)
{
    const struct lookup_result *found = &batch->found[index];
    return found->basis.weight > 0 && message_find_last_copy(found->merged) != NULL &&
           continues_held_spam(batch, index) &&
           !message_has_disposition(found->merged, MESSAGE_DELIVERED) &&
           !message_has_disposition(found->merged, MESSAGE_PENDING);
}

static enum lead_kind passing_kind(const struct message_record *original, bool has_chain)
{
    const enum lead_kind listed = has_chain ? LEAD_RELATIONS : LEAD_EMAIL;
    return original->relations.count == MESSAGE_RELATIONS_MAX ? LEAD_COPIES : listed;
}

void hand_over_note(struct hand_over *work, struct recent_mail *recent,
                    const struct record_batch *batch, size_t new_count)
{
    const bool is_stored = new_count == batch->count;
    /* If all of a step's parts were stored, a message with one relation has nobody else to tell. */
    const bool is_own = work->parts.size > 0 && is_stored;
    for (size_t i = 0; i < batch->count; i++) {
        const struct message_record *merged = batch->found[i].merged;
        if (merged == NULL || merged->mid == 0 ||
            (is_own && merged->relations.count == 1 && !has_unnamed_siblings(merged))) {
            continue;
        }
        note_message(work, is_own || is_only_released(batch, i) ? NULL : recent, merged);
        const bool has_chain = message_chain_may_pass(merged);
        if ((has_chain || email_may_pass(merged)) && !continues_held_spam(batch, i) &&
            !(is_stored && precedes_its_copies(batch, i))) {
            const struct lead lead = {.serial = arena_copy(&work->lead_arena, merged->serial),
                                      .mid = merged->mid};
            add_lead(work, lead, passing_kind(merged, has_chain));
        }
    }
}

/* ---- Reading ---- */

struct step {
    struct hand_over *work;
    struct revision_reader reader;
    const struct awaited_filter *awaited;
    uint64_t level;
};

CODEC_LIST_OF(story_list, struct message_story);

static struct status read_messages(struct step *step, struct slice serial, uint64_t mid,
                                   union story_list *out)
{
    struct revision_reader *reader = &step->reader;
    char id[RECORD_ID_SIZE];
    const struct story_query query = {
        .kind = RECORD_MESSAGE,
        .serial = serial,
        .id = slice_of(message_record_id(&(struct message_record){.mid = mid}, id))};
    *out = (union story_list){0};
    if (revision_reader_is_spent(reader)) {
        return OK;
    }
    const struct status status = message_stories_applied(reader->store, reader->arena, &query,
                                                         &reader->read_size, &out->any);
    /* A body that does not decode must not hold up the records that are submitted. */
    if (status.code == STATUS_INVALID) {
        out->count = 0;
        return OK;
    }
    return status;
}

static struct status find(struct step *step, struct record_query *query, struct codec_list *out)
{
    struct status status = OK;
    *out = (struct codec_list){0};
    for (size_t page = 0; !failed(status) && out->count == 0 && page < PAGES_MAX; page++) {
        step->reader.read_size += LOOK_SIZE;
        status = store_find_applied(step->reader.store, step->reader.arena, query, HITS_MAX, out,
                                    &query->before_sequence);
        if (query->before_sequence == 0) {
            break;
        }
    }
    return status;
}

/* ---- Parts ---- */

/* Two parts for one message would have the same revision. */
static void add_part(struct step *step, const struct message_record *message,
                     const struct message_record *part)
{
    struct message_record *parts = (void *)step->work->parts.data;
    if (!hand_over_part_adds(message, part, step->reader.arena)) {
        return;
    }
    const size_t count = step->work->parts.size / sizeof *parts;
    size_t at = 0;
    while (at < count && !(parts[at].mid == part->mid && parts[at].revision == part->revision &&
                           slice_equal(parts[at].serial, part->serial))) {
        at++;
    }
    if (at == count) {
        buffer_append(&step->work->parts, part, sizeof *part);
        return;
    }
    const struct message_record earlier = parts[at];
    struct message_record both;
    message_merge(&earlier, part, step->reader.arena, &both);
    if (hand_over_part_adds(message, &both, step->reader.arena)) {
        parts[at] = both;
    }
}

static void join(struct step *step, const struct message_record *first,
                 const struct message_record *next)
{
    struct hand_over_parts parts;
    if (hand_over_parts_make(first, next, step->level, step->reader.arena, &parts)) {
        add_part(step, next, &parts.next);
        add_part(step, first, &parts.first);
    }
}

/* An appliance may have used either MID for several messages. */
static void join_all(struct step *step, union story_list firsts, union story_list nexts)
{
    for (size_t i = 0; i < firsts.count; i++) {
        for (size_t k = 0; k < nexts.count; k++) {
            join(step, &firsts.items[i].whole, &nexts.items[k].whole);
        }
    }
}

static struct status follow_relation(struct step *step, struct message_story *story,
                                     const struct message_relation *relation)
{
    const struct message_record *message = &story->whole;
    const union story_list own = {{story, 1}};
    const bool is_to_copy = message_relation_is_to_copy(relation);
    if (is_to_copy ? message_count_relations(message, MESSAGE_HANDED_BY) == 0 &&
                         !message_chain_may_pass(message) &&
                         !(step->level >= RECORD_EMAIL_LEVEL && email_may_pass(message))
                   : relation->serial.size == 0) {
        return OK;
    }
    union story_list others;
    const struct status status = read_messages(
        step, is_to_copy ? message->serial : relation->serial, relation->mid, &others);
    if (failed(status)) {
        return status;
    }
    if (slice_is(relation->relation, MESSAGE_HANDED_BY)) {
        join_all(step, others, own);
    } else {
        join_all(step, own, others);
    }
    return OK;
}

/* ---- Leads ---- */

static struct status follow_relations(struct step *step, struct lead *lead)
{
    struct revision_reader *reader = &step->reader;
    union story_list own;
    struct status status = read_messages(step, lead->serial, lead->mid, &own);
    const size_t pause_size = reader->read_size + STEP_SIZE;
    while (!failed(status) && lead->use < own.count && reader->read_size < pause_size) {
        struct message_story *story = &own.items[lead->use];
        struct message_relation relation;
        lead->cursor.ends_with_list = lead->kind != LEAD_COPIES;
        status = message_successors_next(reader, &story->whole, &lead->cursor, &relation);
        reader->read_size_max = reader->read_size + LEAD_SIZE_MAX;
        if (!failed(status) && relation.mid != 0) {
            status = follow_relation(step, story, &relation);
        }
        if (lead->cursor.has_ended) {
            lead->cursor = (struct successor_cursor){0};
            lead->use++;
        }
    }
    lead->is_paused = lead->use < own.count;
    return status;
}

/* The search for the other messages of one lead. */
struct pairing {
    const struct lead *lead;
    /* The uses of the lead's MID. They are read when the first other message is found. */
    union story_list own;
    /* A struct record_view of each other message that was met. */
    struct buffer met;
};

/* False for the lead's own message, and for one that was met before. */
static bool meet(struct pairing *pairing, const struct record_view *hit, uint64_t mid)
{
    const struct record_view *met = (const void *)pairing->met.data;
    bool is_new = mid != pairing->lead->mid || !slice_equal(hit->serial, pairing->lead->serial);
    for (size_t i = 0; is_new && i < pairing->met.size / sizeof *met; i++) {
        is_new = !slice_equal(met[i].id, hit->id) || !slice_equal(met[i].serial, hit->serial);
    }
    buffer_append(&pairing->met, hit, is_new ? sizeof *hit : 0);
    return is_new;
}

static void join_lead(struct step *step, const struct lead *lead, union story_list own,
                      union story_list others)
{
    if (lead->kind != LEAD_FIRST) {
        join_all(step, own, others);
    }
    if (lead->kind != LEAD_NEXT) {
        join_all(step, others, own);
    }
}

static struct status join_hits(struct step *step, struct pairing *pairing, struct codec_list found)
{
    const struct lead *lead = pairing->lead;
    const struct record_view *hits = found.items;
    struct status status = OK;
    for (size_t i = 0; !failed(status) && i < found.count; i++) {
        uint64_t mid = 0;
        union story_list others = {0};
        if (!number_parse(hits[i].id, RECORD_NUMBER_MAX, &mid) || !meet(pairing, &hits[i], mid)) {
            continue;
        }
        if (pairing->own.count == 0) {
            status = read_messages(step, lead->serial, lead->mid, &pairing->own);
        }
        if (!failed(status)) {
            status = read_messages(step, hits[i].serial, mid, &others);
        }
        if (!failed(status)) {
            join_lead(step, lead, pairing->own, others);
        }
    }
    return status;
}

/* A hand-over needs a common recipient. So if a list server gives one Message-ID to 5,000 messages, the index still
 * finds the right one. */
static struct status join_by_recipients(struct step *step, struct pairing *pairing,
                                        struct record_query query, union codec_texts recipients)
{
    struct index_key *key = &query.keys[query.key_count++];
    struct status status = OK;
    key->kind = RECORD_KEY_RECIPIENT;
    for (size_t i = 0;
         !failed(status) && i < recipients.count && !revision_reader_is_spent(&step->reader); i++) {
        char buffer[RECORD_KEY_SIZE_MAX + 1];
        struct codec_list found = {0};
        query.before_sequence = 0;
        if (record_key_normalise(RECORD_KEY_RECIPIENT, recipients.items[i], buffer, &key->value)) {
            status = find(step, &query, &found);
        }
        if (!failed(status)) {
            status = join_hits(step, pairing, found);
        }
        for (size_t k = 0; k < found.count; k++) {
            step->reader.read_size += ((const struct record_view *)found.items)[k].body.size;
        }
    }
    return status;
}

/* Join the lead's message with those that have its Message-ID and this key. One of the two may be empty. */
static struct status follow_key(struct step *step, const struct lead *lead, struct index_key key)
{
    struct record_query query = {0};
    if (lead->message_id.size > 0) {
        query.keys[query.key_count++] = (struct index_key){RECORD_KEY_MESSAGE_ID, lead->message_id};
    }
    if (key.value.size > 0) {
        query.keys[query.key_count++] = key;
    }
    struct codec_list found;
    struct pairing pairing = {.lead = lead};
    struct status status = find(step, &query, &found);
    if (!failed(status)) {
        status = join_hits(step, &pairing, found);
    }
    const bool has_more = query.before_sequence != 0 && lead->kind != LEAD_SIBLING &&
                          !(key.kind == RECORD_KEY_RECIPIENT && key.value.size > 0);
    for (size_t i = 0; !failed(status) && has_more && i < pairing.own.count; i++) {
        status = join_by_recipients(step, &pairing, query, pairing.own.items[i].whole.recipients);
    }
    buffer_release(&pairing.met);
    return status;
}

/* Whether a record that the filter does not cover may have the lead's Message-ID. */
static struct status look_below_filter(struct step *step, const struct lead *lead, bool *out)
{
    const struct record_query query = {.keys = {{RECORD_KEY_MESSAGE_ID, lead->message_id}},
                                       .key_count = 1,
                                       .before_sequence = awaited_filter_floor(step->awaited)};
    struct codec_list found = {0};
    uint64_t next = 0;
    struct status status = OK;
    if (query.before_sequence != 0) {
        step->reader.read_size += LOOK_SIZE;
        status =
            store_find_applied(step->reader.store, step->reader.arena, &query, 1, &found, &next);
    }
    *out = found.count > 0 || next != 0;
    return status;
}

/* Find another gateway's bounce or notice that waits for the lead's MID. Below the filter, only bounces are worth a
 * look. */
static struct status follow_own_mail(struct step *step, struct lead lead)
{
    char buffer[MESSAGE_ROUTE_KEY_SIZE];
    lead.message_id = (struct slice){0};
    if (step->level < RECORD_EMAIL_LEVEL ||
        !(awaited_filter_passes(step->awaited, lead.message_id, lead.mid) ||
          (lead.has_empty_sender && awaited_filter_floor(step->awaited) != 0))) {
        return OK;
    }
    return follow_key(step, &lead,
                      (struct index_key){RECORD_KEY_MAILBOX, message_route_key(lead.mid, buffer)});
}

/* Find the messages that wait for the lead's MID, and those that wait for a return. */
static struct status follow_first(struct step *step, const struct lead *lead)
{
    const uint64_t mids[] = {lead->mid, 0};
    bool is_below = false;
    struct status status = look_below_filter(step, lead, &is_below);
    for (size_t i = 0; !failed(status) && i < COUNT(mids); i++) {
        char buffer[MESSAGE_ROUTE_KEY_SIZE];
        if (is_below || awaited_filter_passes(step->awaited, lead->message_id, mids[i])) {
            const struct index_key key = {RECORD_KEY_MAILBOX, message_route_key(mids[i], buffer)};
            status = follow_key(step, lead, key);
        }
    }
    return failed(status) ? status : follow_own_mail(step, *lead);
}

static bool has_joining_part(const struct step *step, const struct lead *lead)
{
    const struct message_record *parts = (const void *)step->work->parts.data;
    for (size_t i = step->work->parts.size / sizeof *parts; i-- > 0;) {
        if (parts[i].mid == lead->mid && slice_equal(parts[i].serial, lead->serial) &&
            parts[i].relations.count > 0) {
            return true;
        }
    }
    return false;
}

/* Where an answer has named the other message, an earlier lead has just joined the two. */
static struct status follow_same_id(struct step *step, const struct lead *lead)
{
    return has_joining_part(step, lead)
               ? OK
               : follow_key(step, lead, (struct index_key){RECORD_KEY_RECIPIENT, lead->recipient});
}

static struct status follow_lead(struct step *step, struct lead *lead)
{
    lead->is_paused = false;
    char buffer[MESSAGE_ROUTE_KEY_SIZE];
    const bool is_new_kind = lead->kind == LEAD_EMAIL || lead->kind == LEAD_SAME_ID ||
                             lead->kind == LEAD_SIBLING ||
                             (lead->kind == LEAD_NEXT && lead->message_id.size == 0);
    if (is_new_kind && step->level < RECORD_EMAIL_LEVEL) {
        return OK;
    }
    switch (lead->kind) {
    case LEAD_SAME_ID: return follow_same_id(step, lead);
    case LEAD_SIBLING:
        return follow_key(step, lead, (struct index_key){RECORD_KEY_SERIAL, lead->serial});
    case LEAD_EMAIL:
    case LEAD_COPIES:
    case LEAD_RELATIONS: return follow_relations(step, lead);
    case LEAD_ORIGINAL:
        return awaited_filter_is_empty(step->awaited) ? OK : follow_relations(step, lead);
    case LEAD_FIRST: return follow_first(step, lead);
    case LEAD_NEXT: break;
    }
    const struct slice mid = slice_after(message_route_key(lead->other_mid, buffer), 1);
    return follow_key(step, lead, (struct index_key){RECORD_KEY_MID, mid});
}

/* ---- Steps ---- */

static size_t count_leads(const struct hand_over *work)
{
    return work->leads.size / sizeof(struct lead);
}

static int compare_leads(const void *left, const void *right)
{
    const struct lead *l = left;
    const struct lead *r = right;
    int order = number_compare(l->mid, r->mid);
    order = order != 0 ? order : slice_compare(l->serial, r->serial);
    order = order != 0 ? order : number_compare(l->kind, r->kind);
    order = order != 0 ? order : number_compare(l->other_mid, r->other_mid);
    return order != 0 ? order : slice_compare(l->message_id, r->message_id);
}

/* A generation follows each lead once. For example, 200 releases of one spam all lead to the same original, and reading
 * that merges up to STORY_REVISIONS_MAX revisions. There must be a lead left. */
static void begin_generation(struct hand_over *work)
{
    struct lead *leads = (void *)work->leads.data;
    const size_t count = count_leads(work);
    size_t end = work->next + 1;
    qsort(&leads[work->next], count - work->next, sizeof *leads, compare_leads);
    for (size_t i = end; i < count; i++) {
        if (compare_leads(&leads[end - 1], &leads[i]) != 0) {
            leads[end++] = leads[i];
        }
    }
    work->leads.size = end * sizeof *leads;
    work->generation_end = end;
    work->generation++;
}

bool hand_over_is_done(const struct hand_over *work)
{
    return work->next == count_leads(work) ||
           (work->next == work->generation_end && work->generation == GENERATIONS_MAX);
}

struct status hand_over_step(struct hand_over *work, struct store *store,
                             struct awaited_filter *awaited, struct codec_list *out)
{
    struct step step = {
        .work = work, .reader = {.store = store, .arena = &work->arena}, .awaited = awaited};
    arena_release(&work->arena);
    buffer_clear(&work->parts);
    *out = (struct codec_list){0};
    if (hand_over_is_done(work)) {
        return OK;
    }
    if (work->next == work->generation_end) {
        begin_generation(work);
    }
    struct status status = store_level(store, &step.level);
    if (!failed(status)) {
        status = awaited_filter_update(awaited, store, &work->arena);
    }
    struct lead *leads = (void *)work->leads.data;
    while (!failed(status) && work->next < work->generation_end &&
           step.reader.read_size < STEP_SIZE) {
        step.reader.read_size_max = step.reader.read_size + LEAD_SIZE_MAX;
        status = follow_lead(&step, &leads[work->next]);
        work->next += !leads[work->next].is_paused;
    }
    *out = (struct codec_list){work->parts.data, work->parts.size / sizeof(struct message_record)};
    return status;
}

void hand_over_release(struct hand_over *work)
{
    buffer_release(&work->leads);
    buffer_release(&work->parts);
    arena_release(&work->lead_arena);
    arena_release(&work->arena);
}
