/*
 * Raising and closing alerts, also those that ask for a release; adding and removing watches.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "apply.h"
#include "precondition.h"
#include "rows/alert_row.h"
#include "store/alert_commands.h"
#include "store/refusal.h"

/* ---- Alerts ---- */

struct alerts {
    struct apply *apply;
    struct alert_counters counters;
    struct codec_list rows; /* struct alert_view */
};

static void delete_expired(struct alerts *alerts)
{
    for (size_t at = alerts->rows.count; at-- > 0;) {
        const uint64_t done_ms = ((const struct alert_view *)alerts->rows.items)[at].done_ms;
        if (done_ms != 0 && done_ms + ALERT_KEPT_MS <= alerts->apply->stamp->at_ms) {
            alert_rows_remove(alerts->apply->txn, &alerts->rows, &alerts->counters, at);
        }
    }
}

static void raise_alert(struct alerts *alerts, const struct alert_finding *finding,
                        struct release_view release)
{
    const uint64_t now_ms = alerts->apply->stamp->at_ms;
    struct alert_view alert = {
        .finding = *finding, .raised_ms = now_ms, .changed_ms = now_ms, .release = release};
    alert_rows_add(alerts->apply->txn, &alerts->rows, &alerts->counters, &alert);
}

static void put_sum(struct alerts *alerts, struct alert_view *alert, struct alert_finding first,
                    const struct alert_finding *second)
{
    struct txn *txn = alerts->apply->txn;
    if (!alert_finding_add(&first, second, txn->arena)) {
        txn_fail(txn, fail(STATUS_NO_MEMORY, "add to an alert"));
    }
    alert->finding = first;
    alert->changed_ms = alerts->apply->stamp->at_ms;
    alert_row_put(txn, alert);
}

static void enter_without_room(struct alerts *alerts, struct alert_finding finding)
{
    finding.scope = ALERT_SCOPE_KIND;
    for (size_t at = alerts->rows.count; at-- > 0;) {
        struct alert_view *alert = (struct alert_view *)alerts->rows.items + at;
        if (alert->done_ms == 0 && alert->finding.kind == finding.kind &&
            alert->finding.scope == ALERT_SCOPE_KIND) {
            put_sum(alerts, alert, finding, &alert->finding);
            return;
        }
    }
    raise_alert(alerts, &finding, (struct release_view){0});
}

static void enter_finding(struct alerts *alerts, const struct alert_finding *finding)
{
    for (size_t at = alerts->rows.count; at-- > 0;) {
        struct alert_view *alert = (struct alert_view *)alerts->rows.items + at;
        if (alert_grows(alert, alerts->apply->stamp->at_ms) &&
            alert_finding_is_same(&alert->finding, finding)) {
            put_sum(alerts, alert, alert->finding, finding);
            return;
        }
    }
    if (finding->only_adds) {
        return;
    }
    if (alert_rows_have_room(alerts->apply->txn, alerts->rows, finding->kind)) {
        raise_alert(alerts, finding, (struct release_view){0});
    } else {
        enter_without_room(alerts, *finding);
    }
}

static const struct codec_field alerts_raise_fields[] = {
    CODEC_FIELD(struct alerts_raise, 1, after, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct alerts_raise, 2, through, CODEC_U64, UINT64_MAX),
    CODEC_NESTED_OPTIONAL(struct alerts_raise, 3, findings, CODEC_LIST, STORE_FINDINGS_MAX,
                          &alert_finding_codec),
};
COMMAND_CODEC(alerts_raise);

enum refusal precondition_alerts_raise(struct apply *apply, const struct alerts_raise *raise)
{
    struct alert_counters counters;
    alert_counters_get(apply->txn, &counters);
    return raise->after == counters.mark ? REFUSAL_NONE : REFUSAL_OVERTAKEN;
}

enum refusal apply_alerts_raise(struct apply *apply, const struct alerts_raise *raise)
{
    struct alerts alerts = {.apply = apply};
    alert_counters_get(apply->txn, &alerts.counters);
    if (raise->through < raise->after || raise->through > apply->txn->head->export.last_sequence ||
        (raise->through == raise->after && raise->findings.count > 0)) {
        return REFUSAL_FIELD;
    }
    const struct codec_list rows = alert_rows_all(apply->txn);
    if (rows.items == NULL) {
        return REFUSAL_NONE;
    }
    alerts.rows = rows;
    delete_expired(&alerts);
    for (size_t i = 0; i < raise->findings.count; i++) {
        enter_finding(&alerts, (const struct alert_finding *)raise->findings.items + i);
    }
    alerts.counters.mark = raise->through;
    alerts.counters.changes += raise->findings.count;
    alert_counters_put(apply->txn, &alerts.counters);
    return REFUSAL_NONE;
}

static void close_alert(struct apply *apply, struct alert_view *alert, struct slice by,
                        struct slice note)
{
    struct alert_counters counters;
    alert_counters_get(apply->txn, &counters);
    if (alert->done_ms == 0) {
        counters.open--;
    }
    counters.changes++;
    alert->done_ms = apply->stamp->at_ms > 0 ? apply->stamp->at_ms : 1;
    alert->done_by = by;
    alert->done_note = note;
    alert_row_put(apply->txn, alert);
    alert_counters_put(apply->txn, &counters);
}

static const struct codec_field alert_close_fields[] = {
    CODEC_FIELD(struct alert_close, 1, alert, CODEC_U64, UINT64_MAX),
    CODEC_SINCE(struct alert_close, 2, note, CODEC_TEXT, STORE_ALERT_TEXT_SIZE_MAX, 6),
};
COMMAND_CODEC(alert_close);

enum refusal apply_alert_close(struct apply *apply, const struct alert_close *close)
{
    struct alert_view alert;
    if (!alert_row_get(apply->txn, close->alert, &alert)) {
        return REFUSAL_FIELD;
    }
    if (alert.done_ms != 0) {
        apply->is_repetition = true;
        return REFUSAL_NONE;
    }
    close_alert(apply, &alert, apply->stamp->actor, close->note);
    return REFUSAL_NONE;
}

static const struct codec_field closed_fields[] = {
    CODEC_FIELD(struct closed_alert, 1, number, CODEC_U64, UINT64_MAX),
};
static const struct codec closed_codec = CODEC(struct closed_alert, "closed_alert", closed_fields);

static const struct codec_field alerts_close_fields[] = {
    CODEC_NESTED(struct alerts_close, 1, alerts, CODEC_LIST, STORE_CLOSED_ALERTS_MAX,
                 &closed_codec),
    CODEC_OPTIONAL(struct alerts_close, 2, verdict, CODEC_U64, ALERT_VERDICT_PHISHING),
    CODEC_OPTIONAL(struct alerts_close, 3, note, CODEC_TEXT, STORE_ALERT_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct alerts_close, 4, casebook, CODEC_U64, UINT64_MAX),
};
COMMAND_CODEC(alerts_close);

enum refusal apply_alerts_close(struct apply *apply, const struct alerts_close *close)
{
    const struct closed_alert *all = close->alerts.items;
    apply->is_repetition = true;
    for (size_t i = 0; i < close->alerts.count; i++) {
        struct alert_view alert;
        if (!alert_row_get(apply->txn, all[i].number, &alert) || alert.done_ms != 0 ||
            alert.finding.kind == ALERT_RELEASE) {
            continue;
        }
        if (close->verdict != ALERT_VERDICT_NONE) {
            alert.verdict = close->verdict;
            alert.contained_in = close->casebook;
        }
        close_alert(apply, &alert, apply->stamp->actor, close->note);
        apply->is_repetition = false;
    }
    return REFUSAL_NONE;
}

static const struct codec_field alert_reopen_fields[] = {
    CODEC_FIELD(struct alert_reopen, 1, alert, CODEC_U64, UINT64_MAX),
};
COMMAND_CODEC(alert_reopen);

enum refusal apply_alert_reopen(struct apply *apply, const struct alert_reopen *reopen)
{
    struct alert_view alert;
    struct alert_counters counters;
    if (!alert_row_get(apply->txn, reopen->alert, &alert)) {
        return REFUSAL_FIELD;
    }
    if (alert.done_ms == 0) {
        apply->is_repetition = true;
        return REFUSAL_NONE;
    }
    if (alert_release_has_ended(&alert) || (alert.finding.kind == ALERT_RELEASE &&
                                            alert_releases_are_full(alert_rows_all(apply->txn)))) {
        return REFUSAL_FIELD;
    }
    alert_counters_get(apply->txn, &counters);
    counters.open++;
    counters.changes++;
    alert.done_ms = 0;
    alert.verdict = ALERT_VERDICT_NONE;
    alert.done_by = alert.done_note = (struct slice){0};
    alert_row_put(apply->txn, &alert);
    alert_counters_put(apply->txn, &counters);
    return REFUSAL_NONE;
}

/* ---- Requests for a release ---- */

static const struct codec_field release_ask_fields[] = {
    CODEC_FIELD(struct release_ask, 1, serial, CODEC_TEXT, STORE_SERIAL_SIZE_MAX),
    CODEC_FIELD(struct release_ask, 2, mid, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct release_ask, 3, start_ms, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct release_ask, 4, recipient, CODEC_TEXT, STORE_RELEASE_ADDRESS_SIZE_MAX),
    CODEC_OPTIONAL(struct release_ask, 5, sender, CODEC_TEXT, STORE_ALERT_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct release_ask, 6, subject, CODEC_TEXT, STORE_ALERT_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct release_ask, 7, quarantine, CODEC_TEXT, STORE_ALERT_TEXT_SIZE_MAX),
    CODEC_FIELD(struct release_ask, 8, search, CODEC_TEXT, STORE_ALERT_SEARCH_SIZE_MAX),
    CODEC_OPTIONAL(struct release_ask, 9, note, CODEC_TEXT, STORE_ALERT_TEXT_SIZE_MAX),
};
COMMAND_CODEC(release_ask);

enum refusal apply_release_ask(struct apply *apply, const struct release_ask *ask)
{
    const struct codec_list rows = alert_rows_all(apply->txn);
    if (rows.items == NULL || alert_release_find(rows, ask) != NULL) {
        apply->is_repetition = true;
        return REFUSAL_NONE;
    }
    if (alert_releases_are_full(rows)) {
        return REFUSAL_FIELD;
    }
    struct slice person = ask->recipient;
    const struct alert_finding finding = {.kind = ALERT_RELEASE,
                                          .search = ask->search,
                                          .first_ms = ask->start_ms,
                                          .last_ms = ask->start_ms,
                                          .count = 1,
                                          .people = {&person, 1},
                                          .value = ask->sender,
                                          .detail = ask->subject};
    const struct release_view release = {.serial = ask->serial,
                                         .mid = ask->mid,
                                         .recipient = ask->recipient,
                                         .quarantine = ask->quarantine,
                                         .note = ask->note,
                                         .asked_by = apply->stamp->actor};
    struct alerts alerts = {.apply = apply, .rows = rows};
    alert_counters_get(apply->txn, &alerts.counters);
    raise_alert(&alerts, &finding, release);
    alerts.counters.changes++;
    alert_counters_put(apply->txn, &alerts.counters);
    return REFUSAL_NONE;
}

static const struct codec_field release_decline_fields[] = {
    CODEC_FIELD(struct release_decline, 1, alert, CODEC_U64, UINT64_MAX),
    CODEC_SINCE(struct release_decline, 2, note, CODEC_TEXT, STORE_ALERT_TEXT_SIZE_MAX, 6),
};
COMMAND_CODEC(release_decline);

enum refusal apply_release_decline(struct apply *apply, const struct release_decline *decline)
{
    return apply_alert_close(apply, &(struct alert_close){decline->alert, decline->note});
}

static const struct codec_field release_settle_fields[] = {
    CODEC_FIELD(struct release_settle, 1, alert, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct release_settle, 2, outcome, CODEC_U64, RELEASE_EXPIRED),
    CODEC_OPTIONAL(struct release_settle, 3, by, CODEC_TEXT, STORE_ACTOR_SIZE_MAX),
};
COMMAND_CODEC(release_settle);

enum refusal apply_release_settle(struct apply *apply, const struct release_settle *settle)
{
    struct alert_view alert;
    if (!alert_row_get(apply->txn, settle->alert, &alert) || alert.finding.kind != ALERT_RELEASE) {
        return REFUSAL_FIELD;
    }
    /* RELEASE_HELD ends the wait for a message that is no longer stored. It replaces no operator's decision. */
    if (alert.release.outcome == RELEASE_HELD &&
        (settle->outcome != RELEASE_HELD || alert.done_ms == 0)) {
        alert.release.outcome = settle->outcome;
        close_alert(apply, &alert, settle->by, (struct slice){0});
    }
    return REFUSAL_NONE;
}

/* ---- Watches ---- */

/* The index of the watch of that name; the count if there is none. */
static size_t find_watch(struct codec_list watches, struct slice name)
{
    const struct watch_view *all = watches.items;
    size_t at = 0;
    while (at < watches.count && !slice_equal(all[at].name, name)) {
        at++;
    }
    return at;
}

static const struct codec_field watch_add_fields[] = {
    CODEC_FIELD(struct watch_add, 1, name, CODEC_TEXT, STORE_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct watch_add, 2, search, CODEC_TEXT, STORE_WATCH_SEARCH_SIZE_MAX),
    CODEC_NESTED_OPTIONAL(struct watch_add, 3, indicators, CODEC_LIST, STORE_INDICATORS_MAX,
                          &observable_codec),
    CODEC_OPTIONAL(struct watch_add, 4, casebook, CODEC_U64, UINT64_MAX),
};
COMMAND_CODEC(watch_add);

enum refusal apply_watch_add(struct apply *apply, const struct watch_add *add)
{
    const struct codec_list watches = watch_rows_get(apply->txn);
    struct watch_view all[STORE_WATCHES_MAX];
    uint64_t indicator_count = add->indicators.count;
    for (size_t i = 0; i < watches.count; i++) {
        all[i] = ((const struct watch_view *)watches.items)[i];
        indicator_count += all[i].indicator_count;
    }
    if (add->name.size == 0 || find_watch(watches, add->name) < watches.count ||
        (add->search.size > 0) + (add->indicators.count > 0) + (add->casebook != 0) != 1 ||
        watches.count == STORE_WATCHES_MAX || indicator_count > STORE_INDICATORS_MAX) {
        return REFUSAL_FIELD;
    }
    all[watches.count] = (struct watch_view){.name = add->name,
                                             .search = add->search,
                                             .indicator_count = add->indicators.count,
                                             .casebook = add->casebook,
                                             .after = apply->txn->head->export.last_sequence,
                                             .created_ms = apply->stamp->at_ms,
                                             .created_by = apply->stamp->actor};
    watch_rows_put(apply->txn, (struct codec_list){all, watches.count + 1});
    watch_indicators_put(apply->txn, add->name, add->indicators);
    return REFUSAL_NONE;
}

static const struct codec_field watch_remove_fields[] = {
    CODEC_FIELD(struct watch_remove, 1, name, CODEC_TEXT, STORE_NAME_SIZE_MAX),
};
COMMAND_CODEC(watch_remove);

enum refusal apply_watch_remove(struct apply *apply, const struct watch_remove *remove)
{
    struct codec_list watches = watch_rows_get(apply->txn);
    struct watch_view *all = watches.items;
    const size_t at = find_watch(watches, remove->name);
    if (at == watches.count) {
        return REFUSAL_FIELD;
    }
    watches.count--;
    memmove(&all[at], &all[at + 1], (watches.count - at) * sizeof *all);
    watch_rows_put(apply->txn, watches);
    watch_indicators_put(apply->txn, remove->name, (struct codec_list){0});
    return REFUSAL_NONE;
}
