/*
 * From the records that are due to whole messages, and from those to a command.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "deletion_choice.h"

#include "base/units.h"
#include "merge/message_story.h"

/* Records of one command, after which it takes no further message: a few ms of apply. */
#define BATCH_COUNT 2000U

/* Bytes of their bodies, likewise. */
#define BATCH_SIZE ((uint64_t)8 << 20U)

/* Records that are listed at a time, at least and at most. */
#define PAGE_COUNT_MIN 64U
#define PAGE_COUNT_MAX 1000U

/* For space, this share of the limit goes beyond what must, so that not every submission needs a deletion. */
#define SPACE_MARGIN_SHARE 400U

/* A body takes at least this share of its size in the store, unless it is unusually repetitive. */
#define COMPRESSION_SHARE 8U

_Static_assert(BATCH_COUNT + STORE_PAGE_MAX <= DELETION_RECORDS_MAX_COUNT, "the last message fits");

struct chosen_message {
    uint64_t time_ms;
    /* The records up to here are its own and those of the messages before it. */
    size_t record_count;
};

struct choice {
    struct store *store;
    struct due_query query;
    struct release_rules released;
    uint64_t export_mark;
    uint64_t count_max;
    uint64_t size_max;
    /* A message that was first stored within so long before now stays. */
    uint64_t grace_ms;
    /* NULL if the rate is not limited. */
    struct brake *brake;
    /* Once a message must stay for the export or the archive, none goes that is newer by more than this. */
    uint64_t passing_ms;

    /* Of struct deleted_record, and of struct chosen_message; the oldest first. */
    struct buffer records;
    struct buffer messages;
    /* As uint64_t, the sequences of the chosen messages that have several records. */
    struct buffer grouped;
    uint64_t size;
    bool has_met_unreleased;
};

static size_t record_count(const struct choice *choice)
{
    return choice->records.size / sizeof(struct deleted_record);
}

static bool is_complete(const struct choice *choice)
{
    return record_count(choice) >= choice->count_max || choice->size >= choice->size_max;
}

/* ---- One message ---- */

static bool has_sequence(const struct codec_list *revisions, uint64_t sequence)
{
    const struct record_view *views = revisions->items;
    for (size_t i = 0; i < revisions->count; i++) {
        if (views[i].sequence == sequence) {
            return true;
        }
    }
    return false;
}

/* Leave the revisions of the message that has this record. An appliance that was reset uses its MIDs again. If the
 * bodies cannot tell, all revisions are one message. */
static struct status keep_own_message(struct arena *arena, struct record_view *record,
                                      struct codec_list *revisions)
{
    struct codec_list stories;
    const struct status status = message_stories_group(revisions, arena, &stories);
    if (failed(status)) {
        return status.code == STATUS_NO_MEMORY ? status : OK;
    }
    struct codec_list own = {.items = revisions->items};
    const struct message_story *story = stories.items;
    size_t count = 0;
    for (; count < stories.count && !has_sequence(&own, record->sequence); count++) {
        own.items = (struct record_view *)own.items + own.count;
        own.count = story[count].revision_count;
    }
    story += count - 1;
    /* Such a record is due early, and so goes by itself. */
    if (message_story_begins_after(story, record)) {
        *revisions = (struct codec_list){.items = record, .count = 1};
        return OK;
    }
    struct record_view *views = own.items;
    *revisions = (struct codec_list){.items = views};
    for (size_t i = 0; i < own.count; i++) {
        if (!message_story_begins_after(story, &views[i])) {
            views[revisions->count++] = views[i];
        }
    }
    return OK;
}

/* The records of this record's message, as struct record_view. A web request has only one. */
static struct status read_message(struct store *store, struct arena *arena,
                                  struct record_view *record, struct codec_list *out)
{
    struct story_query query = {.kind = record->kind, .serial = record->serial, .id = record->id};
    const struct codec_list alone = {.items = record, .count = 1};
    *out = alone;
    if (record->kind == RECORD_WEB) {
        return OK;
    }
    /* Few messages have more revisions than the first look takes, and a page is costly to clear. */
    struct status status = store_story(store, arena, &query, 4, out);
    if (!failed(status) && out->count == 4) {
        status = store_story(store, arena, &query, STORY_REVISIONS_MAX, out);
    }
    if (!failed(status) && out->count == STORY_REVISIONS_MAX) {
        status = store_story(store, arena, &query, STORE_PAGE_MAX, out);
    }
    if (failed(status) || out->count == 1 || !has_sequence(out, record->sequence)) {
        *out = alone;
        return status;
    }
    return keep_own_message(arena, record, out);
}

struct message_facts {
    /* The record with the lowest sequence. A retried dead letter has a new one, and may be older. */
    const struct record_view *first;
    uint64_t stored_at_ms;
    uint64_t last_sequence;
    uint64_t pending_count;
    bool has_dead_letter;
};

static struct message_facts facts_of(const struct codec_list *revisions, uint64_t export_mark)
{
    const struct record_view *views = revisions->items;
    struct message_facts facts = {.first = views, .stored_at_ms = UINT64_MAX};
    for (size_t i = 0; i < revisions->count; i++) {
        if (views[i].sequence < facts.first->sequence) {
            facts.first = &views[i];
        }
        if (views[i].stored_at_ms < facts.stored_at_ms) {
            facts.stored_at_ms = views[i].stored_at_ms;
        }
        if (views[i].sequence > facts.last_sequence) {
            facts.last_sequence = views[i].sequence;
        }
        facts.pending_count += views[i].sequence > export_mark;
        facts.has_dead_letter = facts.has_dead_letter || views[i].fate == RECORD_DEAD;
    }
    return facts;
}

/* A time of storing that lies in the future is that of a wrong clock, and protects nothing. */
static bool is_in_grace(const struct choice *choice, uint64_t stored_at_ms)
{
    const uint64_t now_ms = choice->query.now_ms;
    return choice->grace_ms > 0 && stored_at_ms + choice->grace_ms > now_ms &&
           stored_at_ms <= now_ms + DAY_MS;
}

static bool is_chosen(const struct choice *choice, uint64_t sequence)
{
    const uint64_t *sequences = (const uint64_t *)(const void *)choice->grouped.data;
    for (size_t i = choice->grouped.size / sizeof *sequences; i-- > 0;) {
        if (sequences[i] == sequence) {
            return true;
        }
    }
    return false;
}

static void take_message(struct choice *choice, const struct codec_list *revisions,
                         const struct message_facts *facts, uint64_t time_ms)
{
    const struct record_view *views = revisions->items;
    for (size_t i = 0; i < revisions->count; i++) {
        const struct deleted_record record = {views[i].sequence};
        buffer_append(&choice->records, &record, sizeof record);
        if (revisions->count > 1) {
            buffer_append(&choice->grouped, &views[i].sequence, sizeof(uint64_t));
        }
        choice->size += views[i].body.size;
    }
    const struct chosen_message message = {time_ms, record_count(choice)};
    choice->released.pending_max -= facts->pending_count;
    buffer_append(&choice->messages, &message, sizeof message);
}

/* An old log that the export or the archive has not taken yet must not push newer mail out. */
static void stop_near(struct choice *choice, uint64_t time_ms)
{
    choice->has_met_unreleased = true;
    choice->query.sequence_max = choice->released.sequence_max;
    if (time_ms < choice->query.before_ms &&
        choice->query.before_ms - time_ms > choice->passing_ms) {
        choice->query.before_ms = time_ms + choice->passing_ms + 1;
    }
}

static struct status consider(struct choice *choice, struct arena *arena, struct due_record *due)
{
    struct codec_list revisions;
    if (is_chosen(choice, due->record.sequence)) {
        return OK;
    }
    const struct status status = read_message(choice->store, arena, &due->record, &revisions);
    if (failed(status)) {
        return status;
    }
    const struct message_facts facts = facts_of(&revisions, choice->export_mark);
    const struct release_rules *released = &choice->released;
    if (facts.first->sequence > released->sequence_max ||
        (facts.first->sequence > choice->export_mark &&
         facts.pending_count > released->pending_max)) {
        stop_near(choice, due->time_ms);
        return OK;
    }
    if (facts.last_sequence > released->sequence_max || facts.has_dead_letter ||
        facts.pending_count > released->pending_max || is_in_grace(choice, facts.stored_at_ms)) {
        return OK;
    }
    if (choice->brake != NULL && !brake_take(choice->brake, due->time_ms, revisions.count)) {
        choice->count_max = record_count(choice);
        return OK;
    }
    take_message(choice, &revisions, &facts, due->time_ms);
    return OK;
}

/* ---- The messages of one class ---- */

static size_t page_count_for(const struct choice *choice)
{
    const uint64_t wanted = choice->count_max - record_count(choice);
    if (wanted < PAGE_COUNT_MIN) {
        return PAGE_COUNT_MIN;
    }
    return wanted < PAGE_COUNT_MAX ? (size_t)wanted : PAGE_COUNT_MAX;
}

static struct status collect(struct choice *choice)
{
    struct status status = OK;
    struct due_record last = {0};
    bool has_more = true;
    while (!failed(status) && has_more && !is_complete(choice)) {
        const size_t count = page_count_for(choice);
        struct arena arena = {0};
        struct codec_list page = {0};
        status = store_due_oldest(choice->store, &arena, &choice->query,
                                  last.record.sequence == 0 ? NULL : &last, count, &page);
        struct due_record *records = page.items;
        has_more = page.count == count;
        for (size_t i = 0; i < page.count && !failed(status) && !is_complete(choice) &&
                           records[i].time_ms < choice->query.before_ms;
             i++) {
            last = records[i];
            status = consider(choice, &arena, &records[i]);
        }
        arena_release(&arena);
    }
    return status;
}

/* Make a command of the first `count` messages. */
static struct status list_messages(const struct choice *choice, size_t count, struct arena *arena,
                                   struct records_delete *out)
{
    const struct chosen_message *messages = (const void *)choice->messages.data;
    const size_t records = messages[count - 1].record_count;
    out->message_count = count;
    out->oldest_ms = messages[0].time_ms;
    out->newest_ms = messages[count - 1].time_ms;
    out->records = (union list_of_deleted_record){
        .items = arena_alloc(arena, records, sizeof(struct deleted_record)), .count = records};
    memcpy(out->records.items, choice->records.data, records * sizeof(struct deleted_record));
    return store_delete_blocks(choice->store, arena, out);
}

/* Releases the choice's lists. `out` has its reason. */
static struct status choose(struct choice *choice, const struct deletion_rules *rules,
                            struct arena *arena, struct records_delete *out)
{
    choice->released = rules->released[out->reason];
    choice->export_mark = rules->export_mark;
    out->retention_class = choice->query.retention_class;
    out->seen = rules->last_sequence;
    out->archive_generation = rules->archive_generation;
    struct status status = collect(choice);
    size_t count = failed(status) ? 0 : choice->messages.size / sizeof(struct chosen_message);
    for (; count > 0; count /= 2) {
        status = list_messages(choice, count, arena, out);
        if (status.code != STATUS_FULL) {
            break;
        }
        /* One message may lie in too many blocks. Some of them are then stored plain again. */
        status = OK;
    }
    buffer_release(&choice->records);
    buffer_release(&choice->messages);
    buffer_release(&choice->grouped);
    return status;
}

/* ---- By age ---- */

static struct status choose_aged(struct store *store, const struct deletion_rules *rules,
                                 struct deletion_confirm bounds, struct arena *arena,
                                 struct records_delete *out)
{
    const struct class_rules *kept = &rules->classes[bounds.retention_class];
    const uint64_t released_last = rules->released[DELETION_AGE].sequence_max;
    const uint64_t grace_days = kept->days < GRACE_DAYS ? kept->days : GRACE_DAYS;
    bounds.sequence = bounds.sequence < released_last ? bounds.sequence : released_last;
    struct choice choice = {.store = store,
                            .query = deletion_plan_query(&bounds, rules),
                            .count_max = BATCH_COUNT,
                            .size_max = BATCH_SIZE};
    struct brake brake = rules->brakes[bounds.retention_class];
    if (!out->is_confirmed) {
        choice.grace_ms = grace_days * DAY_MS;
        choice.brake = &brake;
    }
    return choose(&choice, rules, arena, out);
}

struct status deletion_choose_by_age(struct store *store, const struct deletion_rules *rules,
                                     const struct deletion_plans *plans, struct arena *arena,
                                     struct records_delete *out)
{
    struct status status = OK;
    *out = (struct records_delete){.reason = DELETION_AGE};
    for (unsigned i = RETENTION_CLASS_COUNT;
         i-- > 0 && !failed(status) && out->records.count == 0;) {
        const struct class_rules *kept = &rules->classes[i];
        const struct deletion_plan *plan =
            deletion_plans_find(plans, DELETION_AGE, (enum retention_class)i);
        if (plan == NULL || plan->confirm.days != kept->days ||
            plan->confirm.before_ms > kept->cutoff_ms) {
            continue;
        }
        const struct deletion_confirm confirmed = {.retention_class = i,
                                                   .before_ms = kept->confirmed_before_ms,
                                                   .sequence = kept->confirmed_sequence};
        out->is_confirmed = true;
        status = choose_aged(store, rules, confirmed, arena, out);
        if (!failed(status) && out->records.count == 0 && !plan->waits) {
            out->is_confirmed = false;
            status = choose_aged(store, rules, plan->confirm, arena, out);
        }
    }
    for (unsigned i = 0; i < RETENTION_CLASS_COUNT && !failed(status) && out->records.count == 0;
         i++) {
        *out = (struct records_delete){.reason = DELETION_FUTURE, .is_confirmed = true};
        status = choose_aged(store, rules, rules->classes[i].future.confirmed, arena, out);
    }
    return status;
}

/* ---- For a limit ---- */

/* How much of the class has to go; nothing if `count_max` is 0. Records of the classes after `last_counted` do not
 * count against it. */
static void size_up(const struct deletion_rules *rules, enum deletion_reason reason,
                    unsigned last_counted, struct choice *choice)
{
    const struct class_rules *kept = &rules->classes[choice->query.retention_class];
    uint64_t count = 0;
    choice->size_max = BATCH_SIZE;
    if (reason == DELETION_RECORDS_MAX) {
        for (unsigned i = 0; i <= last_counted; i++) {
            count += rules->classes[i].count;
        }
        count = count > rules->records.in_force ? count - rules->records.in_force : 0;
    } else if (rules->space.amount > rules->space.in_force && rules->records_fill_store) {
        const uint64_t size = rules->space.amount - rules->space.in_force +
                              rules->space.in_force / SPACE_MARGIN_SHARE;
        count = size / (kept->size / (kept->count + 1) + 1) + 1;
        if (size < BATCH_SIZE / COMPRESSION_SHARE) {
            choice->size_max = size * COMPRESSION_SHARE;
        }
        /* Feeds wait for space, so a little disorder among the appliances must not stop it. */
        choice->passing_ms = DAY_MS;
    }
    choice->count_max = count < BATCH_COUNT ? count : BATCH_COUNT;
}

/* Has the class a record that the export and the archive can do without? */
static struct status has_released(const struct choice *choice, bool *out)
{
    struct due_query query = choice->query;
    struct arena arena = {0};
    struct codec_list found = {0};
    query.before_ms = UINT64_MAX;
    const struct status status = store_due_oldest(choice->store, &arena, &query, NULL, 1, &found);
    *out = found.count > 0;
    arena_release(&arena);
    return status;
}

static struct status choose_overdue(struct store *store, const struct deletion_rules *rules,
                                    enum deletion_reason reason, struct arena *arena,
                                    struct records_delete *out)
{
    struct status status = OK;
    for (unsigned i = RETENTION_CLASS_COUNT;
         i-- > 0 && !failed(status) && out->records.count == 0;) {
        struct choice choice = {.store = store, .query.retention_class = (enum retention_class)i};
        uint64_t agreed_ms;
        size_up(rules, reason, RETENTION_WEB, &choice);
        if (choice.count_max == 0 || !rules->classes[i].may_have_expired) {
            continue;
        }
        status = brake_find_agreed_time(store, rules->now_ms, &agreed_ms);
        if (!failed(status)) {
            choice.query = deletion_plan_overdue(rules, (enum retention_class)i, agreed_ms);
            status = choose(&choice, rules, arena, out);
        }
    }
    return status;
}

struct status deletion_choose_for_limit(struct store *store, const struct deletion_rules *rules,
                                        enum deletion_reason reason, struct arena *arena,
                                        struct records_delete *out)
{
    const struct limit_rules *limit = reason == DELETION_SPACE ? &rules->space : &rules->records;
    *out = (struct records_delete){.reason = reason, .is_confirmed = limit->is_confirmed};
    struct status status = choose_overdue(store, rules, reason, arena, out);
    bool is_decided = out->records.count > 0;
    for (unsigned i = RETENTION_CLASS_COUNT; i-- > 0 && !failed(status) && !is_decided;) {
        struct choice choice = {.store = store,
                                .query = {.retention_class = (enum retention_class)i,
                                          .before_ms = UINT64_MAX,
                                          .sequence_max = rules->last_sequence,
                                          .now_ms = rules->now_ms}};
        /* Web requests that must stay do not count against mail. */
        size_up(rules, reason, i, &choice);
        status = choose(&choice, rules, arena, out);
        is_decided = out->records.count > 0;
        if (!failed(status) && !is_decided && choice.has_met_unreleased) {
            status = has_released(&choice, &is_decided);
        }
    }
    return status;
}
