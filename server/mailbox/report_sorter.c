/*
 * From the bytes of a report to the command that counts it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "report_sorter.h"

#include <openssl/sha.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/number.h"
#include "base/text.h"
#include "campaign/triage_identify.h"
#include "campaign/triage_plan.h"
#include "campaign/triage_wave.h"
#include "campaign/wave_case.h"
#include "catalogue/mail.h"
#include "catalogue/mailbox.h"
#include "catalogue/safeguards.h"
#include "https/reason.h"
#include "protocol/mail_reader.h"
#include "protocol/search_results.h"
#include "reports/affected_links.h"
#include "search/case_marks.h"
#include "store/alerts.h"
#include "store/appliance.h"

/* A gateway may push its log every hour. It may also be a standby that has nothing to say. */
#define GATEWAY_LAG_MS (4 * REPORT_HOUR_MS)

/* The clocks of a gateway and a mail server may differ by so much. */
#define CLOCK_SLACK_MS (REPORT_HOUR_MS / 4)

/* An alert that is closed right after its campaign was contained must still learn of the case. */
#define RECOUNT_DONE_MS REPORT_HOUR_MS

/* Later reports add links up to this number, which leaves a triage room for its other features. */
#define LINKS_MAX (TRIAGE_FEATURES_MAX / 2)

static void renew_time(struct report *report)
{
    report->end_at_ms = clock_monotonic_ms() + REPORT_MS_MAX;
}

/* ---- The stored mails ---- */

struct status report_sorter_load(struct report *report, uint64_t alert, struct codec_list *out)
{
    struct rpc_triage_query query = {0};
    struct alert_mails stored;
    const struct status status = store_alert_mails(report->store, &report->arena, alert, &stored);
    if (failed(status)) {
        return status;
    }
    if (failed(codec_decode(&rpc_triage_query_codec, CODEC_NAMES, stored.mails, &report->arena,
                            &query)) ||
        query.mails.count == 0) {
        return fail_as(STATUS_NOT_FOUND, CODED_ALERT_HAS_NO_MAIL(alert));
    }
    *out = query.mails;
    return OK;
}

/* They are stored by name, so that an older member ignores what a later muster-mime finds. */
static struct status encode_mails(struct report_sorter *sorter, struct codec_list mails)
{
    const struct rpc_triage_query query = {.mails = mails};
    struct buffer bytes = {0};
    struct status status = codec_encode(&rpc_triage_query_codec, CODEC_NAMES, &query, &bytes);
    if (bytes.size > STORE_MAILS_SIZE_MAX) {
        status = fail_as(STATUS_INVALID, CODED_MAIL_DAMAGED());
        buffer_clear(&bytes);
    }
    sorter->take.mails = report_keep_text(&sorter->report, &bytes);
    return status;
}

/* The mails of a report, and which of them was reported. */
struct reported {
    struct codec_list mails;
    struct triage_identity identity;
};

static struct reported identify(struct report *report, struct codec_list mails)
{
    struct rpc_freshness gaps = {0};
    renew_time(report);
    return (struct reported){mails, triage_identify(report, &mails, &gaps)};
}

static struct rpc_reported_mail *mail_of(const struct reported *reported)
{
    return (struct rpc_reported_mail *)reported->mails.items + reported->identity.index;
}

static bool has_host(struct codec_list links, struct slice host)
{
    bool found = false;
    for (size_t i = 0; i < links.count && !found; i++) {
        found = slice_equal_caseless(record_url_host(((const struct slice *)links.items)[i]), host);
    }
    return found;
}

/* The link comes first, because the carried links must stay at the end. */
static void add_link(struct arena *arena, struct rpc_reported_mail *mail, struct slice link)
{
    struct slice *links = arena_alloc(arena, mail->links.count + 1, sizeof link);
    links[0] = link;
    for (size_t i = 0; i < mail->links.count; i++) {
        links[i + 1] = ((const struct slice *)mail->links.items)[i];
    }
    mail->links = (struct codec_list){.items = links, .count = mail->links.count + 1};
}

/* Triage takes logged links from the logs. So only the others are added, and they bring in clicks, but no mail. */
static bool add_unlogged_links(struct report *report, struct rpc_reported_mail *kept,
                               const struct rpc_reported_mail *later, struct period period)
{
    const size_t count_before = kept->links.count;
    const struct search_choice mail = {RECORD_KEY_CLASS, slice_of(RECORD_CLASS_MAIL)};
    for (size_t i = 0;
         i < number_minus(later->links.count, later->carried) && kept->links.count < LINKS_MAX;
         i++) {
        const struct slice link = ((const struct slice *)later->links.items)[i];
        const struct search_choice host = affected_host_choice(record_url_host(link));
        if (!triage_plan_can_search(host) || has_host(kept->links, record_url_host(link))) {
            continue;
        }
        struct search_plan plan = {.period = period};
        triage_plan_require(report, &plan, &host, 1);
        triage_plan_require(report, &plan, &mail, 1);
        if (affected_probe(report, &plan) == FAMILIARITY_NEW) {
            add_link(&report->arena, kept, link);
        }
    }
    return kept->links.count > count_before;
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

static uint64_t people_of(const struct rpc_triage *triage, enum affected_list list)
{
    return list < triage->lists.count
               ? ((const struct rpc_affected_list *)triage->lists.items)[list].people
               : 0;
}

/* False if the mail was not found. */
static bool run_triage(struct report_sorter *sorter, struct codec_list mails,
                       struct rpc_triage *triage)
{
    struct report *report = &sorter->report;
    if (sorter->site->listing != NULL && !failed(report->status)) {
        report->status = domain_listing_learn(sorter->site->listing, &sorter->site->own);
        sorter->site->listing = NULL;
    }
    renew_time(report);
    triage_mail(report, &(struct rpc_triage_query){.mails = mails}, &sorter->site->own, triage);
    return triage->found && !failed(report->status);
}

/* Put the figures of a triage into the command. False, with the command unchanged, if the mail was not found. */
static bool count_campaign(struct report_sorter *sorter, struct codec_list mails,
                           struct rpc_triage *triage)
{
    struct report *report = &sorter->report;
    struct alert_finding *finding = &sorter->take.finding;
    if (!run_triage(sorter, mails, triage)) {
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

/* A case's search also finds the groups that were not ticked, and mail that was released as harmless. */
static bool was_passed_over(struct report *report, const struct rpc_wave *kept,
                            const struct rpc_triage_member *mail)
{
    return kept->harmful.count + kept->harmless.count > 0 && kept->harmful.count < WAVE_MARKS_MAX &&
           !slices_have(kept->harmful.items, kept->harmful.count,
                        case_marks_key(&report->arena, mail->serial, mail->mid, mail->sender));
}

/* Whether the case has all the people and all the delivered mail, and a person has decided on each held copy. */
static bool is_contained(struct report *report, uint64_t id, const struct rpc_triage *triage)
{
    static const enum affected_list lists[] = {AFFECTED_RECEIVED, AFFECTED_CLICKED,
                                               AFFECTED_REPLIED};
    struct rpc_wave kept;
    struct search_plan plan;
    struct wave_reading now = {0};
    if (!read_wave(report, id, &kept) || was_passed_over(report, &kept, &triage->message) ||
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

static bool search_finds(struct slice search, const struct message_record *record)
{
    struct search_terms terms = {0};
    struct arena arena = {0};
    const bool finds =
        !failed(search_terms_parse(search, &arena, &terms)) && search_terms_match(&terms, record);
    arena_release(&arena);
    return finds;
}

/* An alert's search rests on what its first report claims, which may be the links of other mail. So the logs, or the
 * later report's own search, must confirm it. Without its mail in the logs, an alert has no triage to join. */
static bool is_same_campaign(struct report_sorter *sorter, const struct reported *first,
                             const struct reported *later)
{
    const struct message_record *one = &first->identity.record;
    const struct message_record *other = &later->identity.record;
    struct rpc_triage triage;
    return first->identity.key != TRIAGE_NOT_FOUND &&
           (slice_equal(one->sender, other->sender) || slice_equal(one->subject, other->subject) ||
            (run_triage(sorter, later->mails, &triage) && search_finds(triage.search.value, one)));
}

/* False if the report is not of this alert's campaign. */
static bool join_campaign(struct report_sorter *sorter, const struct alert_view *alert,
                          const struct reported *later)
{
    struct report *report = &sorter->report;
    struct mailbox_take *take = &sorter->take;
    const struct message_record *record = &later->identity.record;
    const struct period period = {.from_ms =
                                      number_minus(alert->finding.first_ms, AFFECTED_LEAD_MS)};
    struct codec_list stored = {0};
    struct rpc_triage triage;
    if (alert->finding.kind != ALERT_REPORTED || record->start_ms < period.from_ms ||
        record->start_ms > alert->finding.last_ms + WAVE_CASE_AGE_MS ||
        !search_finds(alert->finding.search, record) || failed(report->status)) {
        return false;
    }
    report->status = report_sorter_load(report, alert->number, &stored);
    const struct reported first =
        failed(report->status) ? (struct reported){0} : identify(report, stored);
    if (!is_same_campaign(sorter, &first, later)) {
        return false;
    }
    name_alert(take, alert);
    take->mails = (struct slice){0};
    const bool has_more = add_unlogged_links(report, mail_of(&first), mail_of(later), period) &&
                          !failed(encode_mails(sorter, stored));
    /* An open alert is counted again at the end of the check, once for all its new reports. */
    if ((alert->done_ms != 0 || has_more) && count_campaign(sorter, stored, &triage)) {
        take->opens =
            has_grown(take, alert) && !is_contained(report, take->finding.casebook, &triage);
    }
    return true;
}

/* Returns the cause if the report must be set aside. */
static struct status enter_campaign(struct report_sorter *sorter, struct codec_list alerts,
                                    const struct reported *reported)
{
    struct mailbox_take *take = &sorter->take;
    const struct message_record *record = &reported->identity.record;
    struct rpc_triage triage;
    for (size_t at = alerts.count; at-- > 0;) {
        if (join_campaign(sorter, (const struct alert_view *)alerts.items + at, reported)) {
            return OK;
        }
    }
    if (count_open(alerts, ALERT_REPORTED) >= STORE_ALERTS_REPORTED_MAX) {
        return reason_of(CODED_REPORT_TOO_MANY());
    }
    /* These go into notices, so they are the log's words, and not the report's. */
    take->finding =
        (struct alert_finding){.kind = ALERT_REPORTED,
                               .value = slice_cut(record->sender, STORE_ALERT_TEXT_SIZE_MAX),
                               .detail = slice_cut(record->subject, STORE_ALERT_TEXT_SIZE_MAX)};
    if (!count_campaign(sorter, reported->mails, &triage)) {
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

/* A login need not have the domain of the mailbox's address. */
static bool is_addressed_to(const struct rpc_reported_mail *mail, struct slice login)
{
    const struct slice *all = mail->recipients.items;
    bool found = false;
    for (size_t i = 0; i < mail->recipients.count && !found; i++) {
        found = slice_equal_caseless(slice_before_any(all[i], "@"), slice_before_any(login, "@"));
    }
    return found;
}

/* Returns the cause if the report must be set aside. */
static struct status sort_mails(struct report_sorter *sorter, struct codec_list alerts,
                                struct codec_list mails, uint64_t arrived_ms)
{
    struct rpc_reported_mail *all = mails.items;
    const bool has_prefix = says_not_junk(&all[0]);
    /* A report that has passed a gateway is in the logs too, where triage could take it for the reported mail. */
    if (mails.count > 1 && is_addressed_to(&all[0], sorter->site->login)) {
        all[0] = (struct rpc_reported_mail){.form = all[0].form, .unread = all[0].unread};
    }
    const struct status status = encode_mails(sorter, mails);
    if (failed(status)) {
        return status;
    }
    renew_time(&sorter->report);
    /* This comes first: logs that arrive between the two questions must not make the mail seem missing. */
    const bool is_young = is_younger_than_logs(sorter, latest_arrival(mails, arrived_ms));
    const struct reported reported = identify(&sorter->report, mails);
    const bool is_found = reported.identity.key != TRIAGE_NOT_FOUND;
    /* The prefix does not count if the sender of the reported mail has written it. */
    if (has_prefix && (mails.count > 1 ? !says_not_junk(&all[1]) : !is_found)) {
        sorter->take = (struct mailbox_take){.digest = sorter->take.digest};
        return OK;
    }
    name_mail(&sorter->take, mail_of(&reported));
    if (!is_found) {
        sorter->has_command = !is_young;
        return reason_of(reported.identity.is_complete ? CODED_REPORT_NOT_LOGGED()
                                                       : CODED_REPORT_UNSEARCHED());
    }
    if (reported.identity.index == 0) {
        /* The mail itself was put into the mailbox, so its From header names no reporter. */
        sorter->take.reporter = (struct slice){0};
    }
    return enter_campaign(sorter, alerts, &reported);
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
