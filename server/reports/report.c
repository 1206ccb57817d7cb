/*
 * Counts of messages, and the flow of mail.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "report.h"

#include <stdio.h>

#include "base/bits.h"
#include "base/clock.h"
#include "base/text.h"
#include "catalogue/requests.h"
#include "email_copies.h"
#include "merge/message_story.h"
#include "protocol/delivery.h"
#include "report_archive.h"
#include "report_overlap.h"
#include "search/request_numbers.h"
#include "search_select.h"

/* ---- Selections ---- */

static struct status fail_for_time(void)
{
    return fail_as(STATUS_BUSY, CODED_REPORT_TOO_SLOW(REPORT_MS_MAX / 1000));
}

bool report_goes_on(struct report *report)
{
    if (!failed(report->status) && clock_monotonic_ms() > report->end_at_ms) {
        report->status = fail_for_time();
    }
    return !failed(report->status);
}

void report_exclude_archive_time(struct report *report, uint64_t began_ms)
{
    const uint64_t took_ms = clock_monotonic_ms() - began_ms;
    report->archive_ms += took_ms;
    report->end_at_ms += took_ms;
}

struct slice report_keep_text(struct report *report, struct buffer *text)
{
    const struct slice kept = arena_copy(&report->arena, buffer_slice(text));
    buffer_release(text);
    return kept;
}

static bool has_time(void *context)
{
    const struct report *report = context;
    return clock_monotonic_ms() <= report->end_at_ms;
}

/* Bodies that do not decode count as one message; a search reports them. */
static struct status find_beginnings(const struct codec_list *revisions, struct arena *arena,
                                     bool *begins)
{
    struct codec_list stories;
    const struct status status = message_stories_group(revisions, arena, &stories);
    for (size_t i = 0, first = 0; !failed(status) && i < stories.count; i++) {
        begins[first] = true;
        first += ((const struct message_story *)stories.items)[i].revision_count;
    }
    return status.code == STATUS_NO_MEMORY ? status : OK;
}

struct selection report_selection_begin(struct report *report, struct arena *arena,
                                        struct period period)
{
    (void)report_goes_on(report);
    struct selection selection = {.store = report->store,
                                  .arena = arena,
                                  .since_ms = period.from_ms,
                                  .until_ms = period_last_ms(period),
                                  .find_beginnings = find_beginnings,
                                  .may_be_misfiled = message_revision_may_be_misfiled,
                                  .measure = request_numbers_measure,
                                  .has_time = has_time,
                                  .context = report,
                                  .status = report->status};
    selection_begin(&selection);
    return selection;
}

void report_selection_end(struct report *report, struct selection *selection)
{
    if (!failed(report->status)) {
        report->status =
            selection->status.code == STATUS_BUSY ? fail_for_time() : selection->status;
    }
    arena_release(selection->arena);
}

uint64_t *report_narrow(struct selection *selection, const uint64_t *set, enum record_key_kind kind,
                        struct slice value)
{
    uint64_t *narrowed = selection_new_set(selection);
    (void)selection_narrow(selection, set, &(struct index_key){.kind = kind, .value = value},
                           narrowed);
    return narrowed;
}

uint64_t *report_class(struct selection *selection, const uint64_t *set, const char *class)
{
    return report_narrow(selection, set, RECORD_KEY_CLASS, slice_of(class));
}

uint64_t *report_disposition(struct selection *selection, const uint64_t *set,
                             enum message_disposition disposition)
{
    return report_narrow(selection, set, RECORD_KEY_DISPOSITION,
                         slice_of(message_disposition_name(disposition)));
}

uint64_t *report_requests(struct selection *selection, const uint64_t *set)
{
    return report_class(selection, set, RECORD_DIRECTION_WEB);
}

uint64_t *report_take_apart(struct selection *selection, uint64_t *set, const char *delivery)
{
    uint64_t *taken = report_narrow(selection, set, RECORD_KEY_DELIVERY, slice_of(delivery));
    for (size_t i = 0; !failed(selection->status) && i < selection->word_count; i++) {
        set[i] &= ~taken[i];
    }
    return taken;
}

/* ---- Steps of time ---- */

struct stepping {
    struct rpc_flow_step *steps;
    size_t count;
    const uint64_t *unclear;
    const uint64_t *graymail;
    const uint64_t *spam;
    const uint64_t *refused;
    const uint64_t *stopped;
    const uint64_t *generated;
    const uint64_t *threat;
    uint64_t *threat_delivered;
    const uint64_t *threat_disarmed;
};

/* Each message has one class. */
static void add_to_step(void *context, size_t word, uint64_t bits, uint64_t index)
{
    const struct stepping *stepping = context;
    if (index >= stepping->count) {
        return;
    }
    struct rpc_flow_step *step = &stepping->steps[index];
    step->clean += word_count_bits(bits & ~(stepping->graymail[word] | stepping->spam[word] |
                                            stepping->refused[word] | stepping->threat[word] |
                                            stepping->unclear[word] | stepping->stopped[word] |
                                            stepping->generated[word]));
    step->unclear += word_count_bits(bits & stepping->unclear[word]);
    step->graymail += word_count_bits(bits & stepping->graymail[word]);
    step->spam += word_count_bits(bits & stepping->spam[word]);
    step->refused += word_count_bits(bits & (stepping->refused[word] | stepping->stopped[word]));
    step->stopped += word_count_bits(bits & stepping->stopped[word]);
    step->generated += word_count_bits(bits & stepping->generated[word]);
    step->threat += word_count_bits(bits & stepping->threat[word]);
    step->threat_delivered += word_count_bits(bits & stepping->threat_delivered[word]);
    step->threat_disarmed += word_count_bits(bits & stepping->threat_disarmed[word]);
}

/* A web request has its class only together with its direction. */
static const uint64_t *of_class(struct selection *selection, const struct search_plan *plan,
                                const uint64_t *set, const char *class)
{
    char key[2 * RECORD_WORD_SIZE_MAX];
    (void)snprintf(key, sizeof key, "%s%s",
                   search_plan_is_web(plan) ? RECORD_DIRECTION_WEB " " : "", class);
    return report_class(selection, set, key);
}

static const uint64_t *find_generated(struct selection *selection, const struct search_plan *plan,
                                      const uint64_t *set)
{
    return plan->counts_generated ? report_narrow(selection, set, RECORD_KEY_DELIVERY,
                                                  slice_of(DELIVERY_TERM_GENERATED))
                                  : selection_new_set(selection);
}

/* Add the messages to a list of struct rpc_flow_step, which have their times. */
static void count_steps(struct selection *selection, const struct search_plan *plan,
                        const uint64_t *messages, union list_of_rpc_flow_step steps,
                        uint64_t step_ms)
{
    struct stepping stepping = {.steps = steps.items, .count = steps.count};
    stepping.unclear = of_class(selection, plan, messages, "unclear");
    stepping.graymail = of_class(selection, plan, messages, "graymail");
    stepping.spam = of_class(selection, plan, messages, "spam");
    stepping.refused = of_class(selection, plan, messages, "refused");
    stepping.stopped = of_class(selection, plan, messages, RECORD_CLASS_STOPPED);
    stepping.generated = find_generated(selection, plan, messages);
    stepping.threat = of_class(selection, plan, messages, "threat");
    stepping.threat_delivered = search_select_delivered(selection, plan, stepping.threat,
                                                        search_select_delivery_filter(plan));
    stepping.threat_disarmed =
        report_take_apart(selection, stepping.threat_delivered, DELIVERY_TERM_DISARMED);
    selection_steps(selection, messages, (struct selection_ruler){stepping.steps->at_ms, step_ms},
                    &stepping, add_to_step);
}

void report_step(struct report *report, const struct search_plan *plan, struct rpc_flow_step *step)
{
    struct search_set set;
    *step = (struct rpc_flow_step){.at_ms = plan->period.from_ms};
    search_select(report, plan, &set);
    (void)email_copies_fold(email_copies_find(&set.selection, set.messages), set.messages);
    count_steps(&set.selection, plan, set.messages,
                (union list_of_rpc_flow_step){.items = step, .count = 1},
                plan->period.until_ms - plan->period.from_ms);
    report_selection_end(report, &set.selection);
}

/* ---- Appliances and directions ---- */

static bool is_listed(const union list_of_rpc_flow_appliance *appliances, struct slice serial)
{
    bool found = false;
    for (size_t i = 0; i < appliances->count; i++) {
        found = found || slice_equal(appliances->items[i].serial, serial);
    }
    return found;
}

/* The emails that have the key. `scratch` is another set. */
static uint64_t count_emails(struct selection *selection, const uint64_t *messages,
                             struct email_copies copies, const struct index_key *key,
                             uint64_t *scratch)
{
    const uint64_t count = selection_narrow(selection, messages, key, scratch);
    return count - email_copies_fold(copies, scratch);
}

/* The members come first. An email counts for each gateway that it has passed. */
static void count_appliances(struct report *report, struct selection *selection,
                             const uint64_t *messages, struct email_copies copies,
                             struct rpc_flow *out)
{
    union list_of_rpc_flow_appliance *appliances = &out->appliances;
    struct rpc_flow_appliance *rows = appliances->items;
    struct index_key key = {.kind = RECORD_KEY_SERIAL};
    uint64_t *share = selection_new_set(selection);
    selection_copy(selection, share, messages);
    const uint64_t total = selection_count(selection, messages) - email_copies_fold(copies, share);
    uint64_t listed = 0;
    for (size_t i = 0; i < appliances->count; i++) {
        key.value = rows[i].serial;
        const uint64_t count = count_emails(selection, messages, copies, &key, share);
        rows[i].messages += count;
        listed += count;
    }
    const struct codec_list serials = selection_serials(selection, REPORT_SERIALS_MAX);
    for (size_t i = 0; i < serials.count && has_time(report); i++) {
        key.value = ((const struct slice *)serials.items)[i];
        uint64_t count = appliances->count == RPC_MEMBERS_MAX || is_listed(appliances, key.value)
                             ? 0
                             : count_emails(selection, messages, copies, &key, share);
        if (count > 0) {
            const struct slice serial = arena_copy(&report->arena, key.value);
            rows[appliances->count++] =
                (struct rpc_flow_appliance){.serial = serial, .messages = count};
            listed += count;
        }
    }
    out->other_appliances += listed < total ? total - listed : 0;
}

/* The mail of one direction, or all for RECORD_CLASS_MAIL. Web requests have no direction. */
static const uint64_t *of_direction(struct search_set *set, const struct search_plan *plan,
                                    struct slice direction)
{
    return search_plan_is_web(plan) || slice_is(direction, RECORD_CLASS_MAIL)
               ? set->messages
               : report_narrow(&set->selection, set->messages, RECORD_KEY_CLASS, direction);
}

static uint64_t count_undirected(struct selection *selection, const uint64_t *mail)
{
    return selection_count(selection, mail) -
           selection_count(selection, report_class(selection, mail, "incoming")) -
           selection_count(selection, report_class(selection, mail, "outgoing"));
}

/* ---- Since when there is mail ---- */

/* The last stored clean message at or below a sequence; 0 if there is none. */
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

/* The time of the first stored clean message, which is found by halves. */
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

/* Records of release 0.1.0 have no class until they have been indexed again. */
static uint64_t find_oldest(struct report *report, struct slice counted)
{
    const struct index_key kind = {.kind = RECORD_KEY_CLASS, .value = counted};
    struct arena arena = {0};
    struct selection selection = {
        .store = report->store, .arena = &arena, .status = report->status};
    selection_begin(&selection);
    uint64_t oldest_ms = selection_oldest_ms(&selection, &kind);
    report_selection_end(report, &selection);
    return oldest_ms;
}

/* `plan` is of all directions. */
static void add_cluster(struct report *report, const struct search_plan *plan,
                        struct slice direction, uint64_t step_ms, struct rpc_flow *out)
{
    struct search_set set;
    search_select(report, plan, &set);
    const struct email_copies copies = email_copies_find(&set.selection, set.messages);
    if (plan->serial.size == 0) {
        count_appliances(report, &set.selection, of_direction(&set, plan, direction), copies, out);
    }
    (void)email_copies_fold(copies, set.messages);
    if (!search_plan_is_web(plan)) {
        out->unknown_direction += count_undirected(&set.selection, set.messages);
    }
    out->unknown_direction -=
        selection_count(&set.selection, find_generated(&set.selection, plan, set.messages));
    count_steps(&set.selection, plan, of_direction(&set, plan, direction), out->steps, step_ms);
    report_selection_end(report, &set.selection);
}

/* 0 is no time. */
static uint64_t earlier(uint64_t one_ms, uint64_t other_ms)
{
    return one_ms == 0 || (other_ms != 0 && other_ms < one_ms) ? other_ms : one_ms;
}

void report_flow(struct report *report, const struct search_plan *plan, struct report_steps steps,
                 struct rpc_flow *out)
{
    const size_t count =
        (steps.period.until_ms - steps.period.from_ms + steps.step_ms - 1) / steps.step_ms;
    struct rpc_flow_step *rows = arena_alloc(&report->arena, count, sizeof *rows);
    for (size_t i = 0; i < count; i++) {
        rows[i].at_ms = steps.period.from_ms + i * steps.step_ms;
    }
    out->steps = (union list_of_rpc_flow_step){.items = rows, .count = count};
    out->from_ms = plan->period.from_ms;
    out->until_ms = plan->period.until_ms;
    /* The mail of unknown direction is counted, too. */
    struct search_plan wider = *plan;
    if (!search_plan_is_web(plan)) {
        wider.counted = slice_of(RECORD_CLASS_MAIL);
    }
    const uint64_t cut_ms = report_archive_flow(report, &wider, plan->counted, steps.step_ms, out);
    add_cluster(report, &wider, plan->counted, steps.step_ms, out);
    if (cut_ms != 0) {
        report_overlap_check(report, &wider);
    }
    out->begins_ms = earlier(out->begins_ms, begins_at(report));
    out->oldest_ms = earlier(out->oldest_ms, find_oldest(report, wider.counted));
}
