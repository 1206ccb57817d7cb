/*
 * Counting what arrives from each appliance, and proposing it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "arrivals.h"

#include "base/array.h"
#include "base/clock.h"
#include "base/crc32c.h"
#include "base/units.h"
#include "node/daemon.h"
#include "store/appliance.h"
#include "store/command.h"

#define PROPOSE_EVERY_MS 2000
/* Older lines are an import. A day leaves room for a wrong time zone. */
#define CURRENT_AGE_MAX_MS DAY_MS

_Static_assert(RPC_APPLIANCES_MAX == STORE_APPLIANCES_MAX, "appliance.list shows all of them");
_Static_assert(RPC_FEED_SOURCE_SIZE_MAX == STORE_FEED_SIZE_MAX, "a feed's name is stored whole");

/* The index is the bit in the state: never reordered. */
static const char *const log_names[] = {"other", "mail_logs", "cef", "access", "scanner"};
#define LOG_COUNT COUNT(log_names)

static uint64_t bit_of_feed(struct slice feed)
{
    for (size_t i = 0; i < LOG_COUNT; i++) {
        if (slice_equal(feed, slice_of(log_names[i]))) {
            return UINT64_C(1) << i;
        }
    }
    return 1;
}

const char *arrivals_log_name(uint64_t log)
{
    for (size_t i = 0; i < LOG_COUNT; i++) {
        if (log == UINT64_C(1) << i) {
            return log_names[i];
        }
    }
    return log_names[0];
}

union codec_texts arrivals_log_names(struct arena *arena, uint64_t logs)
{
    struct slice *names = arena_alloc(arena, LOG_COUNT, sizeof *names);
    size_t count = 0;
    for (size_t i = 0; i < LOG_COUNT; i++) {
        if ((logs >> i & 1U) != 0) {
            names[count++] = slice_of(log_names[i]);
        }
    }
    return (union codec_texts){.items = names, .count = count};
}

static struct arrival *find(struct arrivals *arrivals, struct slice serial)
{
    for (size_t i = 0; i < arrivals->count; i++) {
        if (slice_equal(serial, slice_of(arrivals->items[i].serial))) {
            return &arrivals->items[i];
        }
    }
    return NULL;
}

/* NULL if there is no room for another appliance. */
static struct arrival *find_or_add(struct arrivals *arrivals, struct slice serial)
{
    struct arrival *arrival = find(arrivals, serial);
    if (arrival != NULL || arrivals->count == STORE_APPLIANCES_MAX || serial.size == 0) {
        return arrival;
    }
    arrival = &arrivals->items[arrivals->count];
    *arrival = (struct arrival){0};
    if (!slice_to_text(serial, arrival->serial, sizeof arrival->serial)) {
        return NULL;
    }
    arrivals->count++;
    return arrival;
}

static void add_source(struct arrivals *arrivals, struct slice serial, uint64_t log,
                       struct slice feed)
{
    for (size_t i = 0; i < arrivals->source_count; i++) {
        const struct arrival_source *one = &arrivals->sources[i];
        if (one->log == log && slice_equal(serial, slice_of(one->serial)) &&
            slice_equal(feed, slice_of(one->feed))) {
            return;
        }
    }
    struct arrival_source source = {.log = log};
    if (arrivals->source_count < STORE_NOTED_SOURCES_MAX &&
        slice_to_text(serial, source.serial, sizeof source.serial) &&
        (feed.size == 0 || slice_to_text(feed, source.feed, sizeof source.feed))) {
        arrivals->sources[arrivals->source_count++] = source;
    }
}

/* A feed of mail logs also reads the scanners' lines, which say nothing about the mail log. */
static bool is_mixed(struct slice feed)
{
    return slice_equal(feed, slice_of("mail_logs"));
}

static bool is_current(uint64_t logged_ms, uint64_t now_ms)
{
    return logged_ms >= now_ms || now_ms - logged_ms <= CURRENT_AGE_MAX_MS;
}

static void add(uint64_t *sum, uint64_t count)
{
    *sum = *sum + count < UINT32_MAX ? *sum + count : UINT32_MAX;
}

void arrivals_add_records(struct arrivals *arrivals, struct slice feed, struct codec_list records,
                          size_t new_count, uint64_t now_ms)
{
    const struct message_record *items = records.items;
    uint64_t log = bit_of_feed(feed);
    struct arrival *arrival = NULL;
    const struct arrival *noted = NULL;
    for (size_t i = 0; i < records.count; i++) {
        if (i == 0 || !slice_equal(items[i].serial, items[i - 1].serial)) {
            arrival = find_or_add(arrivals, items[i].serial);
        }
        if (arrival != NULL) {
            arrival->counts.logs |= log;
            arrival->counts.current |= is_current(items[i].last_ms, now_ms);
            add(&arrival->counts.records,
                (i + 1) * new_count / records.count - i * new_count / records.count);
        }
        bool is_of_log = !is_mixed(feed) || !items[i].supplement;
        if (arrival != NULL && arrival != noted && is_of_log &&
            is_current(items[i].last_ms, now_ms)) {
            add_source(arrivals, items[i].serial, log, (struct slice){0});
            noted = arrival;
        }
    }
}

void arrivals_add_report(struct arrivals *arrivals, const struct rpc_appliance_report *report,
                         uint64_t now_ms)
{
    const struct rpc_appliance_lines *items = report->appliances.items;
    uint64_t log = bit_of_feed(report->feed);
    for (size_t i = 0; i < report->appliances.count; i++) {
        struct arrival *arrival = find_or_add(arrivals, items[i].serial);
        if (arrival == NULL) {
            continue;
        }
        if (items[i].host.size > 0) {
            (void)slice_to_text(items[i].host, arrival->host, sizeof arrival->host);
        }
        arrival->counts.logs |= log;
        arrival->counts.current |= is_current(items[i].newest_ms, now_ms);
        add(&arrival->counts.lines, items[i].lines);
        add(&arrival->counts.lines_not_understood, items[i].lines_not_understood);
        add(&arrival->counts.misread, items[i].misread);
        if (!is_current(items[i].newest_ms, now_ms)) {
            continue;
        }
        if (!is_mixed(report->feed)) {
            add_source(arrivals, items[i].serial, log, (struct slice){0});
        }
        if (report->health.source.size > 0) {
            add_source(arrivals, items[i].serial, log, report->health.source);
        }
    }
}

void arrivals_remove(struct arrivals *arrivals, struct slice serial)
{
    struct arrival *arrival = find(arrivals, serial);
    if (arrival != NULL) {
        *arrival = arrivals->items[--arrivals->count];
    }
}

static void on_announced(void *argument, struct status status, struct apply_outcome outcome)
{
    (void)argument;
    (void)status;
    (void)outcome;
}

static bool is_unlisted(struct store *store, struct slice serial)
{
    struct arena arena = {0};
    struct appliance_view view;
    const struct status status = store_appliance(store, &arena, clock_now_ms(), serial, &view);
    arena_release(&arena);
    return status.code == STATUS_NOT_FOUND;
}

void arrivals_announce(struct daemon *daemon, struct slice feed, struct codec_list records)
{
    const struct message_record *items = records.items;
    struct slice seen[STORE_APPLIANCES_MAX];
    struct appliance_arrival unlisted[STORE_APPLIANCES_MAX];
    size_t seen_count = 0;
    size_t count = 0;
    for (size_t i = 0; i < records.count && seen_count < STORE_APPLIANCES_MAX; i++) {
        const struct slice serial = items[i].serial;
        size_t at = 0;
        while (at < seen_count && !slice_equal(seen[at], serial)) {
            at++;
        }
        if (at < seen_count || serial.size == 0) {
            continue;
        }
        seen[seen_count++] = serial;
        if (is_unlisted(daemon->store, serial)) {
            unlisted[count++] =
                (struct appliance_arrival){.serial = serial, .logs = bit_of_feed(feed)};
        }
    }
    const struct command command = {
        .type = COMMAND_APPLIANCES_NOTE,
        .body.appliances_note.arrivals = {.items = unlisted, .count = count},
    };
    /* If this fails, the appliances are listed with their counts. */
    if (count > 0) {
        (void)failed(daemon_propose(daemon, &command, on_announced, NULL));
    }
}

/* A command that failed is not repeated: it may have been applied, and would then count twice. */
static void on_done(void *argument, struct status status, struct apply_outcome outcome)
{
    struct arrivals *arrivals = argument;
    (void)status;
    (void)outcome;
    arrivals->proposing = false;
}

/* True if an appliance was not known before. */
static bool learn_appliances(struct arrivals *arrivals)
{
    const size_t count_before = arrivals->known_count;
    for (size_t i = 0; i < arrivals->count && arrivals->known_count < STORE_APPLIANCES_MAX; i++) {
        const uint32_t checksum = crc32c(0, slice_of(arrivals->items[i].serial));
        size_t at = 0;
        while (at < arrivals->known_count && arrivals->known[at] != checksum) {
            at++;
        }
        if (at == arrivals->known_count) {
            arrivals->known[arrivals->known_count++] = checksum;
        }
    }
    return arrivals->known_count > count_before;
}

void arrivals_step(struct arrivals *arrivals, struct daemon *daemon, uint64_t monotonic_ms)
{
    struct appliance_arrival items[STORE_APPLIANCES_MAX];
    struct appliance_source sources[STORE_NOTED_SOURCES_MAX];
    if (!daemon_leads(daemon)) {
        arrivals->count = 0;
        arrivals->source_count = 0;
    }
    if (arrivals->count == 0 || arrivals->proposing ||
        (!learn_appliances(arrivals) && monotonic_ms < arrivals->next_at_ms)) {
        return;
    }
    for (size_t i = 0; i < arrivals->count; i++) {
        items[i] = arrivals->items[i].counts;
        items[i].serial = slice_of(arrivals->items[i].serial);
        items[i].host = slice_of(arrivals->items[i].host);
    }
    for (size_t i = 0; i < arrivals->source_count; i++) {
        const struct arrival_source *one = &arrivals->sources[i];
        sources[i] =
            (struct appliance_source){slice_of(one->serial), one->log, slice_of(one->feed)};
    }
    const struct command command = {
        .type = COMMAND_APPLIANCES_NOTE,
        .body.appliances_note.arrivals = {.items = items, .count = arrivals->count},
        .body.appliances_note.sources = {.items = sources, .count = arrivals->source_count},
    };
    /* Below level 3 the command is not proposed, and the counts are dropped. */
    arrivals->proposing = !failed(daemon_propose(daemon, &command, on_done, arrivals));
    arrivals->count = 0;
    arrivals->source_count = 0;
    arrivals->next_at_ms = monotonic_ms + PROPOSE_EVERY_MS;
}
