/*
 * Counts of messages, and the flow of mail.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "report.h"

#include <stdio.h>

#include "base/clock.h"

#define SHARES_MS_MAX 1000

void report_add_key(struct record_query *query, enum record_key_kind kind, struct slice value)
{
    query->keys[query->key_count++] = (struct index_key){.kind = kind, .value = value};
}

/* "mail", "incoming", "spam" or "incoming spam": each is one key. */
static struct slice class_key(struct report *report, struct slice direction, const char *class)
{
    char text[RECORD_SERIAL_SIZE_MAX];
    if (direction.size == 0 && class == NULL) {
        return slice_of(RECORD_CLASS_MAIL);
    }
    (void)snprintf(text, sizeof text, "%.*s%s%s", SLICE_ARG(direction),
                   direction.size > 0 && class != NULL ? " " : "", class != NULL ? class : "");
    struct slice key = arena_copy(&report->arena, slice_of(text));
    if (key.data == NULL && !failed(report->status)) {
        report->status = fail(STATUS_NO_MEMORY, "make a report");
    }
    return key;
}

struct record_query report_query(struct report *report, const struct report_scope *scope,
                                 const char *class)
{
    struct record_query query = {.since_ms = scope->from_ms,
                                 .until_ms = scope->until_ms == 0 ? 0 : scope->until_ms - 1};
    struct slice key = class_key(report, scope->direction, class);
    if (key.size > 0) {
        report_add_key(&query, RECORD_KEY_CLASS, key);
    }
    if (scope->serial.size > 0) {
        report_add_key(&query, RECORD_KEY_SERIAL, scope->serial);
    }
    return query;
}

bool report_goes_on(struct report *report)
{
    if (!failed(report->status) && clock_monotonic_ms() > report->end_at_ms) {
        report->status = fail(STATUS_BUSY,
                              "there is more mail than can be counted in %d s\n"
                              "Choose a shorter time.",
                              REPORT_MS_MAX / 1000);
    }
    return !failed(report->status);
}

uint64_t report_count(struct report *report, const struct record_query *query)
{
    struct record_query rest = *query;
    int64_t sum = 0;
    bool more = true;
    while (more && report_goes_on(report)) {
        struct arena arena = {0};
        int64_t count = 0;
        report->status = store_count(report->store, &arena, &rest, &count, &rest.before_sequence);
        arena_release(&arena);
        sum += count;
        more = !failed(report->status) && rest.before_sequence != 0;
    }
    return failed(report->status) || sum < 0 ? 0 : (uint64_t)sum;
}

static uint64_t count_class(struct report *report, const struct report_scope *scope,
                            const char *class)
{
    const struct record_query query = report_query(report, scope, class);
    return report_count(report, &query);
}

void report_step(struct report *report, const struct report_scope *scope,
                 struct rpc_flow_step *step)
{
    step->at_ms = scope->from_ms;
    step->clean = count_class(report, scope, "clean");
    step->graymail = count_class(report, scope, "graymail");
    step->spam = count_class(report, scope, "spam");
    step->refused = count_class(report, scope, "refused");
    step->threat = count_class(report, scope, "threat");
    if (step->threat > 0) {
        struct record_query delivered = report_query(report, scope, "threat");
        report_add_key(&delivered, RECORD_KEY_DISPOSITION, slice_of("delivered"));
        step->threat_delivered = report_count(report, &delivered);
    }
}

/* The newest clean message at or below a sequence; 0 if there is none. */
static uint64_t find_clean(struct report *report, uint64_t sequence, uint64_t *observed_at_ms)
{
    struct arena arena = {0};
    struct codec_list found = {0};
    uint64_t next = 0;
    const struct record_query query = {
        .keys = {{.kind = RECORD_KEY_CLASS, .value = slice_of("clean")}},
        .key_count = 1,
        .before_sequence = sequence + 1,
    };
    if (!failed(report->status)) {
        report->status = store_find(report->store, &arena, &query, 1, &found, &next);
    }
    sequence = 0;
    if (!failed(report->status) && found.count > 0) {
        const struct record_view *view = found.items;
        sequence = view->sequence;
        *observed_at_ms = view->observed_at_ms;
    }
    arena_release(&arena);
    return sequence;
}

/* Records of earlier releases have no class. All that have one came later, so the first is found by halves:
 * there is always some clean mail. */
static uint64_t begins_at(struct report *report)
{
    uint64_t at_ms = 0;
    uint64_t none = 0; /* At or below it. */
    uint64_t first = find_clean(report, UINT64_MAX - 1, &at_ms);
    while (first > none + 1) {
        uint64_t middle = none + (first - none) / 2;
        uint64_t found = find_clean(report, middle, &at_ms);
        none = found == 0 ? middle : none;
        first = found == 0 ? first : found;
    }
    return at_ms;
}

/* Of very much mail the shares are left out: direction and appliance are two keys, and take longer. */
static void count_appliances(struct report *report, struct report_scope *scope,
                             struct codec_list *appliances)
{
    struct rpc_flow_appliance *rows = appliances->items;
    if (failed(report->status)) {
        return;
    }
    report->end_at_ms = clock_monotonic_ms() + SHARES_MS_MAX;
    for (size_t i = 0; i < appliances->count && !failed(report->status); i++) {
        scope->serial = rows[i].serial;
        rows[i].messages = count_class(report, scope, NULL);
    }
    if (report->status.code == STATUS_BUSY) {
        report->status = OK;
        appliances->count = 0;
    }
}

void report_flow(struct report *report, const struct rpc_flow_query *asked, struct rpc_flow *out)
{
    uint64_t span_ms =
        slice_equal(asked->step, slice_of("day")) ? 24 * REPORT_HOUR_MS : REPORT_HOUR_MS;
    uint64_t count = (asked->until_ms - asked->from_ms + span_ms - 1) / span_ms;
    struct rpc_flow_step *steps = arena_alloc(&report->arena, count, sizeof *steps);
    struct report_scope scope = {.serial = asked->serial, .direction = asked->direction};
    if (steps == NULL) {
        report->status = fail(STATUS_NO_MEMORY, "make a report");
        return;
    }
    for (uint64_t i = 0; i < count && !failed(report->status); i++) {
        scope.from_ms = asked->from_ms + i * span_ms;
        scope.until_ms = i + 1 == count ? asked->until_ms : scope.from_ms + span_ms;
        report_step(report, &scope, &steps[i]);
    }
    out->steps = (struct codec_list){.items = steps, .count = count};
    scope.from_ms = asked->from_ms;
    count_appliances(report, &scope, &out->appliances);
    out->begins_ms = begins_at(report);
}
