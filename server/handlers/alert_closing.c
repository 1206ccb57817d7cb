/*
 * One proposal after another for a list of alerts, and matching the alerts of reported mail with a containment.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "alert_closing.h"

#include "base/clock.h"
#include "base/text.h"
#include "campaign/triage_identify.h"
#include "mailbox/report_sorter.h"
#include "node/daemon.h"
#include "search/case_marks.h"
#include "store/alerts.h"

/* Reading the campaign may have used up the report's time, so the alerts have their own. */
#define FINDING_MS 2000

struct closing {
    union alert_numbers alerts;
    size_t next;
    struct slice note;
    call_step closed;
    void *earlier_state;
};

static struct status close_next(struct call *call)
{
    struct closing *closing = call->state;
    while (closing->next < closing->alerts.count) {
        const uint64_t number = closing->alerts.items[closing->next++].number;
        struct alert_view alert = {0};
        const struct status status = store_alert(call->daemon->store, &call->arena, number, &alert);
        if (failed(status) && status.code != STATUS_NOT_FOUND) {
            return status;
        }
        if (failed(status) || alert.done_ms != 0) {
            continue;
        }
        struct command command = {.type = COMMAND_ALERT_CLOSE,
                                  .body.alert_close = {number, closing->note}};
        if (alert.finding.kind == ALERT_RELEASE) {
            command = (struct command){.type = COMMAND_RELEASE_DECLINE,
                                       .body.release_decline = {number, closing->note}};
        }
        return call_propose(call, &command, close_next);
    }
    call->state = closing->earlier_state;
    return closing->closed(call);
}

struct status alert_closing_begin(struct call *call, union alert_numbers alerts, struct slice note,
                                  call_step closed)
{
    struct closing *closing = arena_alloc(&call->arena, 1, sizeof *closing);
    *closing = (struct closing){
        .alerts = alerts, .note = note, .closed = closed, .earlier_state = call->state};
    call->state = closing;
    return close_next(call);
}

/* ---- The alerts of a containment ---- */

static bool has_sender(const struct wave_reading *reading, struct slice sender)
{
    bool found = false;
    for (size_t i = 0; i < reading->member_count && !found; i++) {
        found = slice_equal_caseless(
            slice_cut(reading->members[i].message.sender, STORE_ALERT_TEXT_SIZE_MAX), sender);
    }
    return found;
}

/* A message that was split or rewritten is in the campaign as its copies. */
static bool is_chosen(struct report *report, const struct wave_reading *reading,
                      struct codec_list chosen, const struct message_record *reported)
{
    for (size_t i = 0; i < reading->member_count; i++) {
        const struct rpc_wave_message *one = &reading->members[i].message;
        if ((one->mid == reported->mid || reading->members[i].original_mid == reported->mid) &&
            slice_equal(one->serial, reported->serial) &&
            wave_set_has(chosen,
                         case_marks_key(&report->arena, one->serial, one->mid, one->sender))) {
            return true;
        }
    }
    return false;
}

static bool has_chosen_mail(struct report *report, const struct wave_reading *reading,
                            struct codec_list chosen, uint64_t alert)
{
    struct rpc_triage_query stored = {.alert = alert};
    bool is_unconfirmed;
    struct rpc_freshness gaps = {0};
    if (failed(report_sorter_load(report, &stored, &is_unconfirmed))) {
        return false;
    }
    const struct triage_identity identity = triage_identify(report, &stored.mails, &gaps);
    return identity.key != TRIAGE_NOT_FOUND && is_chosen(report, reading, chosen, &identity.record);
}

union alert_numbers alert_closing_find_contained(struct report *report,
                                                 const struct wave_reading *reading,
                                                 struct codec_list chosen, bool is_triaged)
{
    struct codec_list alerts = {0};
    union alert_numbers found = {0};
    if (failed(report->status) ||
        failed(store_flushed_alerts(report->store, &report->arena, &alerts))) {
        return found;
    }
    found.items = arena_alloc(&report->arena, RPC_ALERTS_MAX, sizeof *found.items);
    report->end_at_ms = clock_monotonic_ms() + FINDING_MS;
    for (size_t i = 0; i < alerts.count && found.count < RPC_ALERTS_MAX; i++) {
        const struct alert_view *alert = (const struct alert_view *)alerts.items + i;
        if (alert->finding.kind == ALERT_REPORTED && alert->done_ms == 0 &&
            (is_triaged || reading->wave.message_count >= alert->finding.count) &&
            has_sender(reading, alert->finding.value) &&
            has_chosen_mail(report, reading, chosen, alert->number)) {
            found.items[found.count++].number = alert->number;
        }
    }
    report->status = OK;
    return found;
}
