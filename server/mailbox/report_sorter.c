/*
 * From the bytes of a report to the command that counts it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "report_sorter.h"

#include <openssl/sha.h>

#include "base/clock.h"
#include "base/number.h"
#include "base/text.h"
#include "campaign/triage_identify.h"
#include "campaign/triage_wave.h"
#include "campaign/wave_case.h"
#include "catalogue/mail.h"
#include "catalogue/mailbox.h"
#include "catalogue/safeguards.h"
#include "https/reason.h"
#include "protocol/mail_reader.h"
#include "protocol/search_results.h"
#include "reports/affected_links.h"
#include "store/alerts.h"
#include "store/appliance.h"

/* A gateway may push its log every hour. It may also be a standby that has nothing to say. */
#define GATEWAY_LAG_MS (4 * REPORT_HOUR_MS)

/* The clocks of a gateway and a mail server may differ by so much. */
#define CLOCK_SLACK_MS (REPORT_HOUR_MS / 4)

/* An alert that is closed right after its campaign was contained must still learn of the case. */
#define RECOUNT_DONE_MS REPORT_HOUR_MS

static void renew_time(struct report *report)
{
    report->end_at_ms = clock_monotonic_ms() + REPORT_MS_MAX;
}

/* ---- The stored mails ---- */

struct status report_sorter_load(struct report *report, uint64_t alert, struct codec_list *out)
{
    struct rpc_triage_query query = {0};
    struct slice stored;
    const struct status status = store_alert_mails(report->store, &report->arena, alert, &stored);
    if (failed(status)) {
        return status;
    }
    if (failed(
            codec_decode(&rpc_triage_query_codec, CODEC_NAMES, stored, &report->arena, &query)) ||
        query.mails.count == 0) {
        return fail_as(STATUS_NOT_FOUND, CODED_ALERT_HAS_NO_MAIL(alert));
    }
    *out = query.mails;
    return OK;
}

/* They are stored by name, so that an older member ignores what a later muster-mime finds. */
static struct status encode_mails(struct report_sorter *sorter, const struct rpc_triage_query *read)
{
    struct buffer bytes = {0};
    struct status status = codec_encode(&rpc_triage_query_codec, CODEC_NAMES, read, &bytes);
    if (bytes.size > STORE_MAILS_SIZE_MAX) {
        status = fail_as(STATUS_INVALID, CODED_MAIL_DAMAGED());
        buffer_clear(&bytes);
    }
    sorter->take.mails = report_keep_text(&sorter->report, &bytes);
    return status;
}

static bool have_content(struct codec_list mails)
{
    const struct rpc_reported_mail *inner =
        (const struct rpc_reported_mail *)mails.items + mails.count - 1;
    return inner->links.count + inner->files.count > 0;
}

/* ---- Setting aside ---- */

static size_t count_open(struct codec_list alerts, enum alert_kind kind)
{
    const struct alert_view *all = alerts.items;
    size_t count = 0;
    for (size_t i = 0; i < alerts.count; i++) {
        count += all[i].finding.kind == kind && all[i].done_ms == 0;
    }
    return count;
}

static uint64_t find_alike(struct codec_list alerts, const struct mailbox_take *take)
{
    const struct alert_view *all = alerts.items;
    for (size_t i = 0; i < alerts.count; i++) {
        if (all[i].finding.kind == ALERT_SET_ASIDE && all[i].done_ms == 0 &&
            slice_equal(all[i].facts.cause.text, take->facts.cause.text) &&
            slice_equal(all[i].finding.value, take->finding.value) &&
            slice_equal(all[i].finding.detail, take->finding.detail)) {
            return all[i].number;
        }
    }
    return 0;
}

static void set_aside(struct report_sorter *sorter, struct codec_list alerts, struct status cause)
{
    struct mailbox_take *take = &sorter->take;
    struct arena *arena = &sorter->report.arena;
    take->finding = (struct alert_finding){
        .kind = ALERT_SET_ASIDE, .value = take->finding.value, .detail = take->finding.detail};
    take->facts = (struct report_facts){.cause = reason_show(arena, &cause)};
    take->opens = true;
    take->alert = find_alike(alerts, take);
    /* The last place is for one alert that counts all the rest. */
    const bool is_full =
        take->alert == 0 && count_open(alerts, ALERT_SET_ASIDE) + 1 >= STORE_ALERTS_SET_ASIDE_MAX;
    if (is_full) {
        take->finding = (struct alert_finding){.kind = ALERT_SET_ASIDE};
        take->facts.cause = coded_make(arena, CODED_REPORT_TOO_MANY());
        take->alert = find_alike(alerts, take);
    }
    if (is_full || take->alert != 0) {
        take->mails = (struct slice){0};
    }
}

/* ---- Waiting ---- */

static bool has_mail_since(struct report *report, struct slice serial, uint64_t since_ms)
{
    const struct rpc_search search = {.key = slice_of("class"),
                                      .value = slice_of(RECORD_CLASS_MAIL),
                                      .serial = serial,
                                      .since_ms = since_ms};
    struct search_plan plan;
    return failed(search_plan_of(&search, &report->arena, &plan)) ||
           affected_probe(report, &plan) != FAMILIARITY_NEW;
}

/* The reported mail came before its report, and before its newest Received header. Its Date is the sender's claim. */
static uint64_t latest_arrival(struct codec_list mails, uint64_t reported_ms)
{
    const struct rpc_reported_mail *mail =
        (const struct rpc_reported_mail *)mails.items + (mails.count > 1);
    return mail->received_at_ms != 0
               ? number_min(reported_ms, mail->received_at_ms + CLOCK_SLACK_MS)
               : reported_ms;
}

static bool is_younger_than_logs(struct report_sorter *sorter, uint64_t arrived_ms)
{
    struct report *report = &sorter->report;
    const struct appliance_view *all = sorter->site->appliances.items;
    const bool awaits_each = clock_now_ms() < arrived_ms + GATEWAY_LAG_MS;
    for (size_t i = 0; awaits_each && i < sorter->site->appliances.count; i++) {
        if (!has_mail_since(report, all[i].serial, arrived_ms) &&
            has_mail_since(report, all[i].serial, number_minus(arrived_ms, REPORT_DAY_MS))) {
            return true;
        }
    }
    return !has_mail_since(report, (struct slice){0}, arrived_ms);
}

/* ---- Campaigns ---- */

static const struct alert_view *find_campaign(struct codec_list alerts,
                                              const struct message_record *record)
{
    for (size_t at = alerts.count; at-- > 0;) {
        const struct alert_view *alert = (const struct alert_view *)alerts.items + at;
        struct search_terms terms = {0};
        struct arena arena = {0};
        const bool is_member = alert->finding.kind == ALERT_REPORTED &&
                               record->start_ms + AFFECTED_LEAD_MS >= alert->finding.first_ms &&
                               record->start_ms <= alert->finding.last_ms + WAVE_CASE_AGE_MS &&
                               !failed(search_terms_parse(alert->finding.search, &arena, &terms)) &&
                               search_terms_match(&terms, record);
        arena_release(&arena);
        if (is_member) {
            return alert;
        }
    }
    return NULL;
}

static uint64_t people_of(const struct rpc_triage *triage, enum affected_list list)
{
    return list < triage->lists.count
               ? ((const struct rpc_affected_list *)triage->lists.items)[list].people
               : 0;
}

/* Put the figures of a triage into the command. False, with the command unchanged, if the mail was not found. */
static bool count_campaign(struct report_sorter *sorter, struct codec_list mails,
                           struct rpc_triage *triage)
{
    struct report *report = &sorter->report;
    struct alert_finding *finding = &sorter->take.finding;
    if (sorter->site->listing != NULL && !failed(report->status)) {
        report->status = domain_listing_learn(sorter->site->listing, &sorter->site->own);
        sorter->site->listing = NULL;
    }
    renew_time(report);
    triage_mail(report, &(struct rpc_triage_query){.mails = mails}, &sorter->site->own, triage);
    if (!triage->found || failed(report->status)) {
        return false;
    }
    finding->search = triage->search.value;
    finding->first_ms = triage->first_ms != 0 ? triage->first_ms : triage->message.at_ms;
    finding->last_ms = number_max(triage->last_ms, triage->message.at_ms);
    finding->count = triage->messages;
    finding->casebook = wave_case_find(report, &triage->message);
    sorter->take.facts = (struct report_facts){.delivered = people_of(triage, AFFECTED_RECEIVED),
                                               .clicked = people_of(triage, AFFECTED_CLICKED),
                                               .is_partial = !triage->complete};
    return true;
}

static bool has_grown(const struct mailbox_take *take, const struct alert_view *alert)
{
    return take->finding.count > alert->finding.count ||
           take->facts.delivered > alert->facts.delivered ||
           take->facts.clicked > alert->facts.clicked;
}

static bool read_wave(struct report *report, uint64_t id, struct rpc_wave *out)
{
    struct slice stored = {0};
    uint64_t found = id - 1;
    return id != 0 &&
           !failed(store_case_wave_next(report->store, &report->arena, 0, &found, &stored)) &&
           found == id &&
           !failed(codec_decode(&rpc_wave_codec, CODEC_TAGS, stored, &report->arena, out));
}

/* Whether the case has all the people and all the delivered mail, and a person has decided on each held copy. */
static bool is_contained(struct report *report, uint64_t id, const struct rpc_triage *triage)
{
    static const enum affected_list lists[] = {AFFECTED_RECEIVED, AFFECTED_CLICKED,
                                               AFFECTED_REPLIED};
    struct rpc_wave kept;
    struct search_plan plan;
    struct wave_reading now = {0};
    if (!read_wave(report, id, &kept) ||
        failed(search_plan_of(&triage->search, &report->arena, &plan))) {
        return false;
    }
    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        if (people_of(triage, lists[i]) > wave_people(&kept, affected_list_name(lists[i]))) {
            return false;
        }
    }
    renew_time(report);
    wave_read(report, &plan, NULL, &now);
    wave_case_mark(report, &now);
    for (size_t i = 0; i < now.member_count; i++) {
        const struct wave_member *member = &now.members[i];
        if ((member->is_delivered && member->message.at_ms > kept.last_ms) ||
            (member->holds.count > 0 && member->left.code.size == 0)) {
            return false;
        }
    }
    return !triage->limited;
}

static void name_alert(struct mailbox_take *take, const struct alert_view *alert)
{
    take->alert = alert->number;
    take->finding = alert->finding;
    take->facts = alert->facts;
}

static void join_campaign(struct report_sorter *sorter, const struct alert_view *alert,
                          struct codec_list mails)
{
    struct mailbox_take *take = &sorter->take;
    struct codec_list stored = mails;
    struct rpc_triage triage;
    name_alert(take, alert);
    sorter->report.status = report_sorter_load(&sorter->report, alert->number, &stored);
    /* The first report may have had only the headers. */
    if (have_content(stored) || !have_content(mails)) {
        take->mails = (struct slice){0};
        mails = stored;
    }
    /* An open alert is counted again at the end of the check, once for all its new reports. */
    if ((alert->done_ms != 0 || take->mails.size > 0) && count_campaign(sorter, mails, &triage)) {
        take->opens = has_grown(take, alert) &&
                      !is_contained(&sorter->report, take->finding.casebook, &triage);
    }
}

/* Returns the cause if the report must be set aside. */
static struct status enter_campaign(struct report_sorter *sorter, struct codec_list alerts,
                                    struct codec_list mails, const struct message_record *record)
{
    struct mailbox_take *take = &sorter->take;
    const struct alert_view *alert = find_campaign(alerts, record);
    struct rpc_triage triage;
    if (alert != NULL) {
        join_campaign(sorter, alert, mails);
        return OK;
    }
    if (count_open(alerts, ALERT_REPORTED) >= STORE_ALERTS_REPORTED_MAX) {
        return reason_of(CODED_REPORT_TOO_MANY());
    }
    /* These go into notices, so they are the log's words, and not the report's. */
    take->finding =
        (struct alert_finding){.kind = ALERT_REPORTED,
                               .value = slice_cut(record->sender, STORE_ALERT_TEXT_SIZE_MAX),
                               .detail = slice_cut(record->subject, STORE_ALERT_TEXT_SIZE_MAX)};
    if (!count_campaign(sorter, mails, &triage)) {
        return reason_of(CODED_REPORT_UNSEARCHED());
    }
    take->opens = !is_contained(&sorter->report, take->finding.casebook, &triage);
    return OK;
}

/* ---- One report ---- */

/* Microsoft documents these two prefixes for reporting buttons. */
static bool says_not_junk(const struct rpc_reported_mail *mail)
{
    return slice_begins(mail->subject, "2|") || slice_begins_caseless(mail->subject, "Not junk:");
}

static void name_mail(struct mailbox_take *take, const struct rpc_reported_mail *mail)
{
    take->finding.value = slice_cut(mail->from, STORE_ALERT_TEXT_SIZE_MAX);
    take->finding.detail = slice_cut(mail->subject, STORE_ALERT_TEXT_SIZE_MAX);
}

/* Returns the cause if the report must be set aside. */
static struct status sort_mails(struct report_sorter *sorter, struct codec_list alerts,
                                struct codec_list mails, uint64_t arrived_ms)
{
    const struct rpc_reported_mail *all = mails.items;
    struct rpc_freshness gaps = {0};
    renew_time(&sorter->report);
    /* This comes first: logs that arrive between the two questions must not make the mail seem missing. */
    const bool is_young = is_younger_than_logs(sorter, latest_arrival(mails, arrived_ms));
    const struct triage_identity identity = triage_identify(&sorter->report, &mails, &gaps);
    const bool is_found = identity.key != TRIAGE_NOT_FOUND;
    /* The prefix does not count if the sender of the reported mail has written it. */
    if (says_not_junk(&all[0]) && (mails.count > 1 ? !says_not_junk(&all[1]) : !is_found)) {
        sorter->take = (struct mailbox_take){.digest = sorter->take.digest};
        return OK;
    }
    name_mail(&sorter->take, &all[identity.index]);
    if (!is_found) {
        sorter->has_command = !is_young;
        return reason_of(identity.is_complete ? CODED_REPORT_NOT_LOGGED()
                                              : CODED_REPORT_UNSEARCHED());
    }
    if (identity.index == 0) {
        /* The mail itself was put into the mailbox, so its From header names no reporter. */
        sorter->take.reporter = (struct slice){0};
    }
    return enter_campaign(sorter, alerts, mails, &identity.record);
}

struct status report_sorter_sort(struct report_sorter *sorter, const struct imap_message *message)
{
    struct report *report = &sorter->report;
    struct rpc_triage_query read = {0};
    struct codec_list alerts;
    struct status cause = mail_reader_read(message->bytes, &report->arena, &read);
    if ((failed(cause) && cause.code != STATUS_INVALID) ||
        failed_as(cause, CODE_MAIL_READER_UNCONFINED)) {
        return reason_as(STATUS_IO, cause);
    }
    uint8_t *digest = arena_alloc(&report->arena, SHA256_DIGEST_LENGTH, 1);
    if (SHA256(message->bytes.data, message->bytes.size, digest) == NULL) {
        return fail(STATUS_NO_MEMORY, "hash a report");
    }
    const struct status status = store_flushed_alerts(report->store, &report->arena, &alerts);
    if (failed(status)) {
        return status;
    }
    sorter->has_command = true;
    sorter->take.digest = (struct slice){digest, SHA256_DIGEST_LENGTH};
    if (!failed(cause)) {
        const struct rpc_reported_mail *outer = read.mails.items;
        sorter->take.reporter = slice_cut(outer->from, STORE_RELEASE_ADDRESS_SIZE_MAX);
        name_mail(&sorter->take, outer);
    }
    if (failed(message->flaw)) {
        cause = message->flaw;
    }
    if (!failed(cause)) {
        cause = encode_mails(sorter, &read);
    }
    if (!failed(cause)) {
        cause = sort_mails(sorter, alerts, read.mails, message->arrived_ms);
    }
    if (failed(report->status)) {
        cause = reason_of(CODED_REPORT_UNSEARCHED());
    }
    if (failed(cause)) {
        set_aside(sorter, alerts, cause);
    }
    return report->status.code == STATUS_CORRUPT ? report->status : OK;
}

struct status report_sorter_recount(struct report_sorter *sorter, uint64_t *number)
{
    struct report *report = &sorter->report;
    struct mailbox_take *take = &sorter->take;
    struct codec_list alerts = {0};
    struct codec_list mails = {0};
    struct rpc_triage triage;
    const struct alert_view *alert = NULL;
    report->status = store_flushed_alerts(report->store, &report->arena, &alerts);
    for (size_t i = 0; i < alerts.count && alert == NULL; i++) {
        const struct alert_view *one = (const struct alert_view *)alerts.items + i;
        if (one->number > *number && one->finding.kind == ALERT_REPORTED &&
            (one->done_ms == 0 || clock_now_ms() < one->done_ms + RECOUNT_DONE_MS)) {
            alert = one;
        }
    }
    *number = 0;
    if (alert != NULL) {
        *number = alert->number;
        name_alert(take, alert);
        report->status = report_sorter_load(report, alert->number, &mails);
    }
    if (mails.count > 0 && count_campaign(sorter, mails, &triage)) {
        const uint64_t casebook = take->finding.casebook;
        if (alert->done_ms != 0) {
            /* It keeps its figures, by which the next report sees that the campaign has grown. */
            name_alert(take, alert);
            take->finding.casebook = casebook;
        }
        sorter->has_command = has_grown(take, alert) || casebook != alert->finding.casebook;
    }
    return report->status.code == STATUS_CORRUPT ? report->status : OK;
}
