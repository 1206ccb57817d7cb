/*
 * Counting an account's messages, or their recipients, in its busiest ten minutes.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "account_habit.h"

#include <stdlib.h>

#include "archive/archive_peak.h"
#include "base/crc32c.h"
#include "base/number.h"
#include "base/units.h"
#include "protocol/record_email.h"
#include "protocol/record_outcome.h"
#include "protocol/roster.h"
#include "protocol/sender_tag.h"
#include "search/search_archive.h"
#include "store/alerts.h"

#define WINDOW_MS UINT64_C(600000)
#define HABIT_MS (35 * DAY_MS)
#define HABIT_GAP_MS (12 * HOUR_MS)

/* Of one period; the newest are read. */
#define SENT_MAX 20000U
#define PAGE_COUNT 500U

/* Messages of a burst whose subjects are compared. */
#define SAMPLE_COUNT 9U

/* ---- Accounts ---- */

bool account_of(const struct message_record *message, struct arena *arena,
                struct search_choice *out)
{
    char room[RECORD_KEY_SIZE_MAX + 1];
    struct slice text = {0};
    if (message->mid == 0) {
        return false;
    }
    if (message->request.user.size > 0) {
        out->kind = RECORD_KEY_USER;
        (void)record_key_normalise(out->kind, message->request.user, room, &text);
    } else if (slice_equal(message->direction, slice_of("outgoing"))) {
        out->kind = RECORD_KEY_SENDER;
        (void)record_key_normalise(out->kind, sender_strip_batv(message->sender), room, &text);
    }
    out->text = text.size > 0 ? arena_copy(arena, text) : text;
    return out->text.size > 0;
}

static const char *class_of(struct search_choice account)
{
    return account.kind == RECORD_KEY_USER ? RECORD_CLASS_MAIL : "outgoing";
}

void account_print(struct search_choice account, struct buffer *out)
{
    search_value_print(out, slice_of(key_row_get(account.kind)->text_name), account.text);
    buffer_print(out, " class:%s", class_of(account));
}

void account_activity_add(struct account_activity *activity, const struct message_record *message)
{
    if (activity->count++ == 0 || message_arrival_ms(message) < activity->first_ms) {
        activity->first_ms = message_arrival_ms(message);
    }
    if (message_arrival_ms(message) > activity->last_ms) {
        activity->last_ms = message_arrival_ms(message);
    }
    activity->logs_in_from_outside |= message->request.user.size > 0 &&
                                      message->sender_ip.size > 0 &&
                                      !record_ip_is_internal(message->sender_ip);
}

/* ---- Counting ---- */

struct sent {
    uint64_t at_ms;
    /* The same for all revisions of a message. */
    uint64_t identity;
    uint64_t sequence;
    /* 1, or the number of its recipients. */
    size_t weight;
};

struct tally {
    struct store *store;
    struct archive_reach *reach;
    struct record_query query;
    uint64_t through;
    bool counts_recipients;
    /* Of struct sent: each message once, the oldest first. */
    struct buffer sent;
    /* The most weight in one window. */
    size_t peak;
    /* The index of the first message of the first window that has burst_min(). */
    size_t burst_at;
};

static size_t count_of(const struct tally *tally)
{
    return tally->sent.size / sizeof(struct sent);
}

static size_t burst_min(const struct tally *tally)
{
    return tally->counts_recipients ? ACCOUNT_RECIPIENTS_MIN : ACCOUNT_BURST_MIN;
}

/* Those who went on in a split copy count there. */
static size_t count_recipients(struct message_record message, struct arena *arena)
{
    uint64_t count = message.recipient_count;
    roster_expand(&message, arena);
    for (size_t i = 0; i < message.outcomes.count; i++) {
        const bool is_split =
            message_disposition_is(message.outcomes.items[i].disposition, MESSAGE_SPLIT);
        count = number_minus(count, is_split);
    }
    return (size_t)count;
}

static int compare_times(const void *left, const void *right)
{
    const struct sent *one = left;
    const struct sent *other = right;
    return (one->at_ms > other->at_ms) - (one->at_ms < other->at_ms);
}

static int compare_identities(const void *left, const void *right)
{
    const struct sent *one = left;
    const struct sent *other = right;
    return one->identity != other->identity ? (one->identity > other->identity ? 1 : -1)
                                            : compare_times(left, right);
}

static void find_peak(struct tally *tally)
{
    struct sent *all = (struct sent *)(void *)tally->sent.data;
    size_t count = 0;
    if (all == NULL) {
        return;
    }
    qsort(all, count_of(tally), sizeof *all, compare_identities);
    for (size_t i = 0; i < count_of(tally); i++) {
        if (count == 0 || all[count - 1].identity != all[i].identity) {
            all[count++] = all[i];
        }
        all[count - 1].weight = number_max(all[count - 1].weight, all[i].weight);
    }
    tally->sent.size = count * sizeof *all;
    qsort(all, count, sizeof *all, compare_times);
    tally->peak = 0;
    for (size_t begin = 0, end = 0, sum = 0; end < count; end++) {
        while (all[end].at_ms - all[begin].at_ms >= WINDOW_MS) {
            sum -= all[begin++].weight;
        }
        sum += all[end].weight;
        if (tally->peak < burst_min(tally) && sum >= burst_min(tally)) {
            tally->burst_at = begin;
        }
        tally->peak = number_max(tally->peak, sum);
    }
}

static struct status add_records(const struct tally *tally, struct codec_list page, uint64_t after,
                                 struct arena *arena, struct buffer *out)
{
    const struct record_view *views = page.items;
    struct status status = OK;
    for (size_t i = 0; !failed(status) && i < page.count; i++) {
        const uint64_t identity =
            (uint64_t)crc32c(0, views[i].serial) << 32U | crc32c(0, views[i].id);
        struct sent sent = {views[i].observed_at_ms, identity, views[i].sequence, 1};
        if (!views[i].fits || views[i].interim != 0 || sent.sequence <= after ||
            sent.sequence > tally->through) {
            continue;
        }
        if (tally->counts_recipients) {
            struct message_record record = {0};
            status =
                codec_decode(&message_record_codec, CODEC_SHORT, views[i].body, arena, &record);
            sent.weight = failed(status) ? 0 : count_recipients(record, arena);
        }
        buffer_append(out, &sent, sizeof sent);
    }
    return status;
}

static struct status read_page(struct tally *tally, struct record_position *position)
{
    struct arena arena = {0};
    struct codec_list page = {0};
    struct status status =
        store_find_newest(tally->store, &arena, &tally->query, PAGE_COUNT, &page, position);
    if (!failed(status)) {
        status = add_records(tally, page, 0, &arena, &tally->sent);
    }
    arena_release(&arena);
    return status;
}

/* Count the period, or until the peak is `enough`. */
static struct status count_period(struct tally *tally, uint64_t since_ms, uint64_t until_ms,
                                  size_t enough)
{
    struct record_position position = {0};
    struct status status = OK;
    tally->query.since_ms = since_ms;
    tally->query.until_ms = until_ms;
    tally->peak = 0;
    buffer_clear(&tally->sent);
    do {
        status = read_page(tally, &position);
        find_peak(tally);
    } while (!failed(status) && position.sequence != 0 && tally->peak < enough &&
             count_of(tally) < SENT_MAX);
    return status;
}

/* ---- The window around the new messages ---- */

static void release_window(struct account_window *window)
{
    buffer_release(&window->name);
    buffer_release(&window->sent);
    *window = (struct account_window){0};
}

void account_memory_release(struct account_memory *memory)
{
    for (size_t i = 0; i < ACCOUNT_WINDOWS_MAX; i++) {
        release_window(&memory->windows[i]);
    }
}

/* NULL if the account has none. */
static struct account_window *find_window(struct account_memory *memory,
                                          struct search_choice account)
{
    for (size_t i = 0; i < ACCOUNT_WINDOWS_MAX; i++) {
        struct account_window *window = &memory->windows[i];
        if (window->kind == account.kind &&
            slice_equal(buffer_slice(&window->name), account.text)) {
            return window;
        }
    }
    return NULL;
}

/* The last stored come first, in pages that grow. So few older records are fetched. */
static struct status read_new(const struct tally *tally, struct account_window *window)
{
    struct record_query query = tally->query;
    struct status status = OK;
    query.since_ms = window->period.from_ms;
    query.until_ms = period_last_ms(window->period);
    query.before_sequence = tally->through + 1;
    for (size_t count = SAMPLE_COUNT;
         !failed(status) && query.before_sequence > window->through + 1;
         count = number_min(2 * count, PAGE_COUNT)) {
        struct arena arena = {0};
        struct codec_list page = {0};
        status = store_find(tally->store, &arena, &query, count, &page, &query.before_sequence);
        if (!failed(status)) {
            status = add_records(tally, page, window->through, &arena, &window->sent);
        }
        arena_release(&arena);
    }
    return status;
}

/* Make the window hold the period, with each message's recipients as its weight. A window that is read anew reaches
 * further, so that it serves the next ten minutes. */
static struct status fill_window(struct tally *tally, struct period period,
                                 struct account_window *window)
{
    struct status status;
    tally->counts_recipients = true;
    if (window->through != 0 && window->through <= tally->through &&
        window->period.from_ms <= period.from_ms && period.until_ms <= window->period.until_ms) {
        status = read_new(tally, window);
    } else {
        window->period = (struct period){period.from_ms, period.until_ms + WINDOW_MS};
        window->habits[0] = window->habits[1] = 0;
        status = count_period(tally, period.from_ms, period_last_ms(window->period), SIZE_MAX);
        buffer_clear(&window->sent);
        buffer_append(&window->sent, tally->sent.data, tally->sent.size);
    }
    window->through = failed(status) ? 0 : tally->through;
    return status;
}

static void count_window(struct tally *tally, const struct account_window *window,
                         struct period period)
{
    const struct sent *all = (const struct sent *)(const void *)window->sent.data;
    tally->peak = 0;
    buffer_clear(&tally->sent);
    for (size_t i = 0; i < window->sent.size / sizeof *all; i++) {
        struct sent sent = all[i];
        sent.weight = tally->counts_recipients ? sent.weight : 1;
        if (period_has(period, sent.at_ms)) {
            buffer_append(&tally->sent, &sent, sizeof sent);
        }
    }
    find_peak(tally);
}

static struct period period_around(const struct account_activity *activity)
{
    return period_through(activity->first_ms - WINDOW_MS, activity->last_ms + WINDOW_MS);
}

/* ---- Judging ---- */

static struct status add_key(struct record_query *query, struct search_choice choice,
                             struct arena *arena)
{
    struct record_key_list keys = {0};
    record_question(choice.kind, choice.text, arena, &keys);
    if (keys.count > 0) {
        search_query_add_key(query, &keys.items[0]);
    }
    return OK;
}

/* The archive cannot add up recipients, so the newest documents are read. Takes over `query`. */
static struct status read_archived_peak(struct tally *tally, json_t *query, uint64_t *out)
{
    struct arena arena = {0};
    struct codec_list page = {0};
    struct tally archived = {.counts_recipients = true};
    struct status status = archive_query_find(
        tally->reach->link, query, (struct record_position){0}, PAGE_COUNT, &arena, &page);
    const struct archive_hit *hits = page.items;
    for (size_t i = 0; !failed(status) && i < page.count; i++) {
        struct message_story story;
        status = archive_hit_story(&hits[i], &arena, &story);
        const struct sent sent = {.at_ms = hits[i].position.time_ms,
                                  .identity = i,
                                  .weight =
                                      failed(status) ? 0 : count_recipients(story.whole, &arena)};
        buffer_append(&archived.sent, &sent, sizeof sent);
    }
    find_peak(&archived);
    *out = archived.peak;
    buffer_release(&archived.sent);
    arena_release(&arena);
    return status;
}

/* The archive also has what the cluster still keeps, so the two peaks are not added. */
static void count_in_archive(struct tally *tally, struct search_choice account,
                             struct period period)
{
    const struct search_choice class = {RECORD_KEY_CLASS, slice_of(class_of(account))};
    if (period.from_ms >= archive_reach_cut_ms(tally->reach, ARCHIVE_MAIL) ||
        archive_reach_link(tally->reach) == NULL) {
        return;
    }
    json_t *query = archive_query_all(
        json_pack("[o,o,o]", search_archive_keys(&account), search_archive_keys(&class),
                  archive_query_period(period.from_ms, period_last_ms(period))));
    uint64_t peak = 0;
    const struct status status = tally->counts_recipients
                                     ? read_archived_peak(tally, query, &peak)
                                     : archive_peak(tally->reach->link, query, WINDOW_MS, &peak);
    if (archive_reach_note(tally->reach, status) && peak > tally->peak) {
        tally->peak = (size_t)peak;
    }
}

/* The account's owner goes on writing during a burst, so the commonest subject of a sample stands for it. */
static struct status choose_subject(struct store *store, const struct sent *burst, size_t count,
                                    struct arena *arena, struct slice *out)
{
    struct arena scratch = {0};
    struct slice subjects[SAMPLE_COUNT] = {{0}};
    struct status status = OK;
    size_t best = 0;
    size_t best_count = 0;
    for (size_t i = 0; i < SAMPLE_COUNT && !failed(status); i++) {
        const struct record_view *view = NULL;
        struct message_record record = {0};
        status =
            store_find_record(store, &scratch, burst[i * count / SAMPLE_COUNT].sequence, &view);
        if (view != NULL) {
            status =
                codec_decode(&message_record_codec, CODEC_SHORT, view->body, &scratch, &record);
        }
        subjects[i] = record.subject;
        size_t same_count = 0;
        for (size_t k = 0; subjects[i].size > 0 && k <= i; k++) {
            same_count += slice_equal(subjects[k], subjects[i]);
        }
        if (same_count > best_count) {
            best = i;
            best_count = same_count;
        }
    }
    *out = arena_copy(arena, slice_cut(subjects[best], STORE_ALERT_TEXT_SIZE_MAX));
    arena_release(&scratch);
    return status;
}

static struct status judge(struct tally *tally, struct account_window *window,
                           struct account_activity *activity, struct arena *arena, bool *is_unusual)
{
    size_t *known_habit = &window->habits[tally->counts_recipients];
    count_window(tally, window, period_around(activity));
    if (tally->peak < burst_min(tally) || tally->peak <= *known_habit * ACCOUNT_HABIT_FACTOR) {
        return OK;
    }
    const struct sent *sent = (const struct sent *)(const void *)tally->sent.data;
    const size_t usual_min = (tally->peak + ACCOUNT_HABIT_FACTOR - 1) / ACCOUNT_HABIT_FACTOR;
    activity->first_ms = sent[tally->burst_at].at_ms;
    activity->last_ms = sent[count_of(tally) - 1].at_ms;
    activity->count = count_of(tally) - tally->burst_at;
    struct status status = choose_subject(tally->store, &sent[tally->burst_at], activity->count,
                                          arena, &activity->subject);
    if (failed(status)) {
        return status;
    }
    const struct period habit = {activity->first_ms - HABIT_MS, activity->first_ms - HABIT_GAP_MS};
    status = count_period(tally, habit.from_ms, period_last_ms(habit), usual_min);
    if (!failed(status) && tally->peak < usual_min) {
        count_in_archive(tally, activity->account, habit);
    }
    *known_habit = failed(status) ? 0 : tally->peak;
    const bool may_have_habit = archive_reach_lacks(tally->reach, ARCHIVE_MAIL, habit);
    activity->lacks_history =
        may_have_habit || habit.from_ms < tally->reach->deleted_before_ms[ARCHIVE_MAIL];
    *is_unusual = tally->peak < usual_min &&
                  (tally->peak > 0 || may_have_habit || activity->logs_in_from_outside);
    return status;
}

static struct status judge_both(struct tally *tally, struct account_memory *memory,
                                struct account_activity *activity, struct arena *arena,
                                bool *is_unusual)
{
    const struct account_activity added = *activity;
    struct account_window fresh = {.kind = added.account.kind};
    struct account_window *window = find_window(memory, added.account);
    window = window != NULL ? window : &fresh;
    struct status status = fill_window(tally, period_around(&added), window);
    for (unsigned pass = 0; pass < 2 && !failed(status) && !*is_unusual; pass++) {
        *activity = added;
        tally->counts_recipients = pass == 1;
        status = judge(tally, window, activity, arena, is_unusual);
    }
    if (fresh.sent.size >= ACCOUNT_BURST_MIN * sizeof(struct sent)) {
        window = &memory->windows[memory->next++ % ACCOUNT_WINDOWS_MAX];
        release_window(window);
        *window = fresh;
        buffer_append(&window->name, added.account.text.data, added.account.text.size);
    } else {
        release_window(&fresh);
    }
    return status;
}

struct status account_judge(struct account_source source, struct account_activity *activity,
                            struct arena *arena, bool *is_unusual)
{
    struct arena scratch = {0};
    struct tally tally = {.store = source.store,
                          .reach = source.reach,
                          .through = source.through,
                          .query.kind = RECORD_MESSAGE};
    const struct search_choice class = {RECORD_KEY_CLASS, slice_of(class_of(activity->account))};
    *is_unusual = false;
    struct status status = add_key(&tally.query, activity->account, &scratch);
    if (!failed(status)) {
        status = add_key(&tally.query, class, &scratch);
    }
    if (!failed(status) && tally.query.key_count == 2 &&
        activity->first_ms > HABIT_MS + WINDOW_MS) {
        status = judge_both(&tally, source.memory, activity, arena, is_unusual);
    }
    buffer_release(&tally.sent);
    arena_release(&scratch);
    return status;
}
