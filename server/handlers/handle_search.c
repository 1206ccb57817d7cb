/*
 * Handler of records.search: messages that answer every part of a question, the newest first,
 * in whatever order they were stored. With `each_revision` the last stored comes first instead.
 *
 * The index finds records, each a revision of a message. A message is shown once, whole, where the oldest
 * revision that fits is found: that place stays as it is when more becomes known of the message, so whoever
 * pages on meets each message once.
 *
 * What may have changed since, what no single key stands for, and what a record has no stored key for, is compared
 * in the whole message.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/clock.h"
#include "handlers.h"
#include "search/question.h"
#include "search/record_page.h"

#define SEARCH_LIMIT_DEFAULT 100

/* Times that a search goes on by itself when it has found nothing for all it looked at, each of some
 * milliseconds on a worker: enough to find one record among 20 million in blocks of the released format. */
#define SEARCH_ROUNDS_MAX 50

/* Revisions that one search puts together, some hundred milliseconds; then the page is short. */
#define SEARCH_REVISIONS_MAX 20000

/* One thing that is asked for. */
struct part {
    enum record_key_kind kind;
    struct slice text;
    struct record_key_list keys;
    bool is_vague; /* That a record has these keys does not yet make it an answer. */
};

struct search {
    struct record_page page; /* First. */
    struct record_query query;
    struct part parts[RPC_SEARCH_KEYS_MAX];
    size_t part_count;
    bool each_revision;
    /* The search continues after this record; zero at its start and at its end. */
    struct record_position position;
    /* Of the page's last row. */
    struct record_position last_row;
    size_t revision_count; /* Put together so far. */
    uint64_t end_at_ms;    /* Monotonic. */
};

/* ---- The question ---- */

/* What a value of the kind looks like, for a caller who gave another. */
static const char *example_of(enum record_key_kind kind)
{
    switch (kind) {
    case RECORD_KEY_IP: return "192.0.2.7";
    case RECORD_KEY_DOMAIN:
    case RECORD_KEY_SENDER_DOMAIN:
    case RECORD_KEY_PARENT_DOMAIN: return "example.com";
    case RECORD_KEY_URL: return "https://example.com/a";
    case RECORD_KEY_SHA256: return "64 hexadecimal digits";
    case RECORD_KEY_SENDER:
    case RECORD_KEY_RECIPIENT:
        return "ann@example.com, how it begins (at least two letters), or @example.com";
    case RECORD_KEY_MID:
    case RECORD_KEY_ORIGIN: return "4711";
    case RECORD_KEY_MESSAGE_ID: return "<1234@example.com>";
    case RECORD_KEY_MAILBOX: return "ann (at least two letters)";
    case RECORD_KEY_NETWORK: return "192.0.2.0/24 (at least /16, or /48 of version 6)";
    case RECORD_KEY_WORD: return "invoice July";
    case RECORD_KEY_DISPOSITION:
        return "delivered, partial, pending, quarantined, dropped, bounced, rejected, aborted, "
               "allowed, blocked or denied";
    case RECORD_KEY_VERDICT: return "spam";
    case RECORD_KEY_CLASS:
        return "clean, graymail, spam, threat, rejected, mail, web, incoming, outgoing, or "
               "\"incoming spam\"";
    case RECORD_KEY_SERIAL: return "the appliance as `muster records show` prints it";
    case RECORD_KEY_USER: return "ann, or EXAMPLE\\ann@realm";
    case RECORD_KEY_USER_NAME: return "ann";
    case RECORD_KEY_FROM: return "ann@example.com, @example.com, or Ann Lee";
    case RECORD_KEY_FILE: return "invoice.pdf";
    case RECORD_KEY_POLICY: return "DEFAULT";
    case RECORD_KEY_FILTER: return "Block_Executables";
    case RECORD_KEY_QUARANTINE: return "Virus";
    case RECORD_KEY_THREAT: return "Troj/Agent-A";
    case RECORD_KEY_CATEGORY: return "IW_news";
    case RECORD_KEY_KIND_END: break;
    }
    return "";
}

static struct status add_part(struct search *search, struct slice name, struct slice value)
{
    struct part *part = &search->parts[search->part_count];
    struct arena *arena = &search->page.arena;
    char room[RECORD_KEY_SIZE_MAX + 1];
    struct slice normal;
    if (!record_key_kind_parse(name, &part->kind)) {
        return fail(STATUS_INVALID, "records are found by " RECORD_KEY_NAMES);
    }
    part->text = arena_copy(arena, value);
    if (part->text.data == NULL) {
        return fail(STATUS_NO_MEMORY, "search records");
    }
    struct status status = record_question(part->kind, part->text, arena, &part->keys);
    if (!failed(status) && part->keys.count == 0) {
        return fail(STATUS_INVALID, "not a valid %.*s; for example: %s", SLICE_ARG(name),
                    example_of(part->kind));
    }
    part->is_vague = !record_key_normalise(part->kind, part->text, room, &normal);
    search->part_count++;
    return status;
}

static void add_key(struct record_query *query, const struct record_key_list *keys, size_t i)
{
    if (i < keys->count) {
        question_add_key(query, &keys->items[i]);
    }
}

/* The first key of each part, and then as many of the others as a query takes. */
static void choose_keys(struct search *search)
{
    size_t before = SIZE_MAX;
    for (size_t i = 0; before != search->query.key_count; i++) {
        before = search->query.key_count;
        for (size_t part = 0; part < search->part_count; part++) {
            add_key(&search->query, &search->parts[part].keys, i);
        }
    }
}

static struct status search_of_params(const struct rpc_search *params, struct search *out)
{
    const struct rpc_search_key *also = params->also.items;
    struct status status = OK;
    out->query = (struct record_query){
        .serial = arena_copy(&out->page.arena, params->serial),
        .since_ms = params->since_ms,
        .until_ms = params->until_ms,
    };
    if (out->query.serial.data == NULL) {
        return fail(STATUS_NO_MEMORY, "search records");
    }
    if (params->key.size > 0) {
        status = add_part(out, params->key, params->value);
    }
    for (size_t i = 0; i < params->also.count && !failed(status); i++) {
        status = add_part(out, also[i].key, also[i].value);
    }
    out->each_revision = params->each_revision;
    out->position = (struct record_position){.time_ms = params->before_time_ms,
                                             .sequence = params->before_sequence};
    choose_keys(out);
    return status;
}

/* ---- The answer ---- */

static bool answers(const struct search *search, const struct message_story *story, bool has_keys)
{
    for (size_t i = 0; i < search->part_count; i++) {
        const struct part *part = &search->parts[i];
        bool may_have_changed =
            (part->kind == RECORD_KEY_DISPOSITION || part->kind == RECORD_KEY_CLASS) &&
            story->revision_count > 1;
        if ((part->is_vague || !has_keys || may_have_changed) &&
            !record_answers(&story->whole, part->kind, part->text)) {
            return false;
        }
    }
    return true;
}

/* Give the place of this record to the message that it belongs to, and to no other. */
static void place_at(const struct record_view *found, struct codec_list *list)
{
    struct message_story *stories = list->items;
    for (size_t i = 0; i < list->count; i++) {
        if (stories[i].newest.revision >= found->revision) {
            stories[i].place = found->sequence;
            stories[i].newest = *found;
            return;
        }
    }
}

/* A message belongs to the time of its start, even if a later part of it was stored first. It is shown at the
 * time of that part only if the same search would not find it at its start. */
static struct status add_if_in_time(struct search *search, const struct message_story *story,
                                    struct story_query query, struct arena *arena)
{
    if (search->each_revision || story->whole.start_ms >= search->query.since_ms) {
        return record_page_add(&search->page, story);
    }
    struct codec_list list = {0};
    struct record_query at_start = search->query;
    at_start.since_ms = at_start.until_ms = story->whole.start_ms;
    query.fits = &at_start;
    query.below = UINT64_MAX;
    struct status status =
        store_story(search->page.store, arena, &query, STORY_REVISIONS_MAX, &list);
    const struct record_view *revisions = list.items;
    for (size_t i = 0; i < list.count && !failed(status); i++) {
        if (revisions[i].fits) {
            return OK;
        }
    }
    return failed(status) ? status : record_page_add(&search->page, story);
}

/* Show the message of a record if this is its place. */
static struct status consider(struct search *search, const struct record_view *found)
{
    struct arena arena = {0};
    struct codec_list list;
    const struct story_query query = {
        .kind = found->kind, .serial = found->serial, .id = found->id, .fits = &search->query};
    struct status status = message_stories(search->page.store, &arena, &query, &list);
    const struct message_story *stories = list.items;
    if (!failed(status) && search->each_revision) {
        place_at(found, &list);
    }
    for (size_t i = 0; !failed(status) && i < list.count; i++) {
        search->revision_count += stories[i].revision_count;
        if (stories[i].place == found->sequence && answers(search, &stories[i], found->fits)) {
            status = add_if_in_time(search, &stories[i], query, &arena);
        }
    }
    arena_release(&arena);
    return status;
}

/* On a slow disk the time is over first: a short page in time is better than none. */
static bool is_spent(const struct search *search)
{
    return search->revision_count >= SEARCH_REVISIONS_MAX ||
           clock_monotonic_ms() >= search->end_at_ms;
}

/* One more than the page holds tells whether there are more. */
static struct status find_records(struct search *search, struct arena *arena,
                                  struct codec_list *out)
{
    struct store *store = search->page.store;
    const size_t wanted = search->page.limit + 1;
    if (!search->each_revision) {
        return store_find_newest(store, arena, &search->query, wanted, out, &search->position);
    }
    search->query.before_sequence = search->position.sequence;
    search->position = (struct record_position){0};
    return store_find(store, arena, &search->query, wanted, out, &search->position.sequence);
}

/* One look at the index. True if the search goes on. */
static bool find_some(struct search *search, struct status *status)
{
    const struct rpc_records *view = &search->page.view;
    struct arena arena = {0};
    struct codec_list found = {0};
    *status = find_records(search, &arena, &found);
    const struct record_view *records = found.items;
    bool spent = false;
    for (size_t i = 0; i < found.count && !failed(*status) && !view->more && !spent; i++) {
        const struct record_position at = {records[i].observed_at_ms, records[i].sequence};
        const size_t row_count = view->records.count;
        *status = consider(search, &records[i]);
        search->last_row = view->records.count > row_count ? at : search->last_row;
        spent = is_spent(search);
        if (view->more || spent) {
            search->position = view->more ? search->last_row : at;
        }
    }
    arena_release(&arena);
    /* A look that ended early was a long one: a caller for whom something was found is answered. */
    return !failed(*status) && !view->more && !is_spent(search) && search->position.sequence != 0 &&
           (view->records.count == 0 || found.count > search->page.limit);
}

/* The last stored record below a sequence, or of all with 0. Zero if there is none. */
static struct status find_below(struct store *store, uint64_t sequence, struct record_position *out)
{
    const struct record_query query = {.before_sequence = sequence};
    struct arena arena = {0};
    struct codec_list found = {0};
    uint64_t next = 0;
    struct status status = store_find(store, &arena, &query, 1, &found, &next);
    const struct record_view *view = found.items;
    *out = failed(status) || found.count == 0
               ? (struct record_position){0}
               : (struct record_position){view->observed_at_ms, view->sequence};
    arena_release(&arena);
    return status;
}

/* For a caller who pages by the sequence alone. One above all records stands for the start. */
static struct status complete_position(struct store *store, struct record_position *position)
{
    const uint64_t sequence = position->sequence;
    struct status status = find_below(store, sequence + 1, position);
    if (failed(status) || position->sequence == sequence) {
        return status;
    }
    status = find_below(store, 0, position);
    if (!failed(status) && position->sequence > sequence) {
        return fail(STATUS_NOT_FOUND,
                    "record %llu, after which the page would begin, has been deleted\n"
                    "Search again, until the time of the last row.",
                    (unsigned long long)sequence);
    }
    *position = (struct record_position){0};
    return status;
}

static struct status find_messages(struct record_page *page)
{
    struct search *search = (struct search *)page;
    struct status status = OK;
    if (!search->each_revision && search->position.sequence != 0 && search->position.time_ms == 0) {
        status = complete_position(page->store, &search->position);
    }
    for (int i = 0; i < SEARCH_ROUNDS_MAX && !failed(status) && find_some(search, &status); i++) {
    }
    page->view.next = search->position.sequence;
    page->view.next_time_ms = search->each_revision ? 0 : search->position.time_ms;
    page->view.more = page->view.next != 0;
    return status;
}

void handle_records_search(struct call *call)
{
    struct rpc_search params;
    if (!call_params(call, &params)) {
        return;
    }
    size_t limit = params.limit == 0 ? SEARCH_LIMIT_DEFAULT : (size_t)params.limit;
    struct search *search = record_page_create(call, sizeof *search, limit);
    if (search != NULL) {
        uint64_t now_ms = clock_monotonic_ms();
        uint64_t left_ms = call->deadline_at_ms > now_ms ? call->deadline_at_ms - now_ms : 0;
        search->end_at_ms = now_ms + left_ms / 4 * 3;
        search->page.job.query = &search->query;
        record_page_begin(&search->page, search_of_params(&params, search), find_messages);
    }
}
