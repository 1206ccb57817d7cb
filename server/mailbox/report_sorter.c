/*
 * From the bytes of a report to the command that counts it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "report_sorter.h"

#include <openssl/sha.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/hex.h"
#include "base/number.h"
#include "base/text.h"
#include "base/units.h"
#include "campaign/campaign_kept.h"
#include "campaign/triage_campaign.h"
#include "catalogue/mail.h"
#include "catalogue/mailbox.h"
#include "catalogue/safeguards.h"
#include "https/reason.h"
#include "merge/judgement_finder.h"
#include "protocol/mail_reader.h"
#include "protocol/search_results.h"
#include "protocol/sender_tag.h"
#include "report_match.h"
#include "reports/affected_links.h"
#include "search/alert_marks.h"
#include "store/alert_commands.h"
#include "store/alerts.h"
#include "store/appliance.h"
#include "store/judgements.h"
#include "store/mailbox.h"
#include "store/schema/alerts.h"
#include "store/schema/mailbox.h"
#include "waiting_reports.h"

/* The clocks of a gateway and a mail server may differ by so much. */
#define CLOCK_SLACK_MS (HOUR_MS / 4)

/* An alert that is closed right after its campaign was contained must still learn of the case. */
#define RECOUNT_DONE_MS HOUR_MS

/* A sender is well known with so many messages before the campaign. */
#define KNOWN_SENDER_MESSAGES_MIN 5

/* ---- The stored email ---- */

struct status report_sorter_load(struct report *report, struct rpc_triage_query *query,
                                 struct alert_view *alert)
{
    struct alert_mails stored;
    struct rpc_triage_query kept;
    const struct status status =
        store_alert_mails(report->store, &report->arena, query->alert, &stored);
    if (failed(status)) {
        return status;
    }
    if (!report_email_decode(report, stored.mails, &kept)) {
        return fail_as(STATUS_NOT_FOUND, CODED_ALERT_HAS_NO_MAIL(query->alert));
    }
    query->mails = kept.mails;
    query->senders = kept.senders;
    *alert = stored.alert;
    return OK;
}

/* What an alert has stored. */
struct kept {
    const struct alert_view *alert;
    struct report_email email;
    struct slice claim;
};

/* The email is not identified yet. False if the alert has none. */
static bool load_kept(struct report *report, const struct alert_view *alert, struct kept *out)
{
    struct alert_mails stored = {0};
    if (!failed(report->status)) {
        report->status = store_alert_mails(report->store, &report->arena, alert->number, &stored);
    }
    *out = (struct kept){.alert = alert, .claim = stored.claimed_mails};
    return !failed(report->status) && report_email_decode(report, stored.mails, &out->email.query);
}

/* ---- Setting aside ---- */

static size_t count_open(union list_of_alert_view alerts, enum alert_kind kind)
{
    const struct alert_view *all = alerts.items;
    size_t count = 0;
    for (size_t i = 0; i < alerts.count; i++) {
        count += all[i].finding.kind == kind && all[i].done_ms == 0;
    }
    return count;
}

static uint64_t find_alike(union list_of_alert_view alerts, const struct mailbox_take *take)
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

static void set_aside(struct report_sorter *sorter, union list_of_alert_view alerts,
                      struct status cause)
{
    struct mailbox_take *take = &sorter->take;
    struct arena *arena = &sorter->report.arena;
    *take = (struct mailbox_take){
        .digest = take->digest,
        .reporter = take->reporter,
        .finding = {.kind = ALERT_SET_ASIDE,
                    .value = take->finding.value,
                    .detail = take->finding.detail},
        .facts = {.cause = reason_show(arena, &cause), .sender_name = take->facts.sender_name},
        .mails = take->mails,
        .comment = take->comment,
        .comment_by = take->comment_by,
        .opens = true};
    take->alert = find_alike(alerts, take);
    /* The last place is for one alert that counts all the rest. */
    const bool is_full =
        take->alert == 0 && count_open(alerts, ALERT_SET_ASIDE) + 1 >= STORE_ALERTS_SET_ASIDE_MAX;
    if (is_full) {
        take->finding = (struct alert_finding){.kind = ALERT_SET_ASIDE};
        take->facts = (struct report_facts){.cause = coded_make(arena, CODED_REPORT_TOO_MANY())};
        take->comment = (struct slice){0};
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
static uint64_t latest_arrival(union list_of_rpc_reported_mail mails, uint64_t reported_ms)
{
    const struct rpc_reported_mail *mail = mails.items + (mails.count > 1);
    return mail->received_at_ms != 0
               ? number_min(reported_ms, mail->received_at_ms + CLOCK_SLACK_MS)
               : reported_ms;
}

static bool is_younger_than_logs(struct report_sorter *sorter, uint64_t arrived_ms)
{
    struct report *report = &sorter->report;
    const struct appliance_view *all = sorter->site->appliances.items;
    const bool awaits_each = clock_now_ms() < arrived_ms + WAITING_GATEWAY_LAG_MS;
    for (size_t i = 0; awaits_each && i < sorter->site->appliances.count; i++) {
        if (!has_mail_since(report, all[i].serial, arrived_ms) &&
            has_mail_since(report, all[i].serial, number_minus(arrived_ms, DAY_MS))) {
            return true;
        }
    }
    return !has_mail_since(report, (struct slice){0}, arrived_ms);
}

/* ---- Campaigns ---- */

static uint64_t people_of(const struct rpc_triage *triage, enum affected_list list)
{
    return list < triage->lists.count ? triage->lists.items[list].people : 0;
}

/* False if the mail was not found. */
static bool run_triage(struct report_sorter *sorter, const struct rpc_triage_query *query,
                       struct rpc_triage *triage)
{
    struct report *report = &sorter->report;
    if (sorter->site->listing != NULL && !failed(report->status)) {
        report->status = domain_listing_learn(sorter->site->listing, &sorter->site->own);
        sorter->site->listing = NULL;
    }
    report_email_renew_time(report);
    triage_mail(report, query, &sorter->site->own, NULL, triage);
    return triage->found && !failed(report->status);
}

static void take_figures(struct report_sorter *sorter, const struct rpc_triage *triage)
{
    struct report *report = &sorter->report;
    struct alert_finding *finding = &sorter->take.finding;
    finding->search = triage->search.value;
    finding->first_ms = triage->first_ms != 0 ? triage->first_ms : triage->message.at_ms;
    finding->last_ms = number_max(triage->last_ms, triage->message.at_ms);
    finding->count = triage->messages;
    finding->casebook = campaign_kept_find(report, &triage->message);
    const uint64_t clicked = AFFECTED_CLICKED < triage->lists.count
                                 ? triage->lists.items[AFFECTED_CLICKED].recipients
                                 : 0;
    struct report_facts *facts = &sorter->take.facts;
    facts->delivered = people_of(triage, AFFECTED_RECEIVED);
    facts->clicked = clicked;
    facts->visitors = people_of(triage, AFFECTED_CLICKED) - clicked;
    facts->is_partial = !triage->complete;
}

/* Put the figures of a triage into the command. False, with the command unchanged, if the mail was not found. */
static bool count_campaign(struct report_sorter *sorter, const struct rpc_triage_query *query,
                           struct rpc_triage *triage)
{
    if (!run_triage(sorter, query, triage)) {
        return false;
    }
    take_figures(sorter, triage);
    sorter->take.facts.is_partial |= query->senders.count == TRIAGE_SENDERS_MAX;
    return true;
}

static bool has_known_sender(const struct rpc_triage *triage)
{
    const struct rpc_triage_feature *all = triage->features.items;
    bool found = false;
    for (size_t i = 0; i < triage->features.count && !found; i++) {
        found = slice_is(all[i].kind, TRIAGE_KIND_SENDER) &&
                slice_is(all[i].why, TRIAGE_REASON_FAMILIAR) &&
                all[i].earlier_messages >= KNOWN_SENDER_MESSAGES_MIN;
    }
    return found;
}

static bool has_grown(const struct mailbox_take *take, const struct alert_view *alert)
{
    return take->finding.count > alert->finding.count ||
           take->facts.delivered > alert->facts.delivered ||
           take->facts.clicked > alert->facts.clicked ||
           take->facts.clicked + take->facts.visitors >
               alert->facts.clicked + alert->facts.visitors;
}

static bool read_campaign(struct report *report, uint64_t id, struct rpc_campaign *out)
{
    struct slice stored = {0};
    uint64_t found = id - 1;
    return id != 0 &&
           !failed(store_case_campaign_next(report->store, &report->arena, 0, &found, &stored)) &&
           found == id &&
           !failed(codec_decode(&rpc_campaign_codec, CODEC_TAGS, stored, &report->arena, out));
}

/* A case's search also finds the groups that were not ticked, and mail that was released as harmless. */
static bool was_passed_over(struct report *report, uint64_t id, const struct campaign_reading *now,
                            const struct rpc_triage_member *mail)
{
    union list_of_judgement judgements = {0};
    for (size_t i = 0; i < now->member_count; i++) {
        const struct campaign_member *member = &now->members[i];
        if (member->is_of_case && slice_equal(member->message.serial, mail->serial) &&
            (member->message.mid == mail->mid || member->original_mid == mail->mid)) {
            return false;
        }
    }
    return failed(store_judgements_of((struct judgement_reader){.store = report->store},
                                      &report->arena, id, 0, &judgements)) ||
           judgements.count > 0;
}

/* Whether the case has seen all the delivered mail, and a person has decided on each held copy. A case's figures lack
 * the groups that were not ticked, so their deliveries are added to `*unticked`. */
static bool has_all_mail(const struct rpc_campaign *kept, const struct campaign_reading *now,
                         uint64_t *unticked)
{
    const struct campaign_member *end = now->members + now->member_count;
    bool has_ticked = false;
    for (const struct campaign_member *one = now->members; one < end; one++) {
        has_ticked |= one->is_of_case;
    }
    for (const struct campaign_member *one = now->members; one < end; one++) {
        const bool is_unticked =
            has_ticked && !one->is_of_case && one->message.at_ms <= kept->until_ms;
        *unticked += is_unticked && one->is_delivered ? one->message.recipient_count : 0;
        if ((one->is_delivered && !is_unticked && one->message.at_ms > kept->last_ms) ||
            (one->holds.count > 0 && one->left.code.size == 0)) {
            return false;
        }
    }
    return true;
}

/* Whether the case has all the mail and all the people. */
static bool is_contained(struct report *report, uint64_t id, const struct rpc_triage *triage)
{
    static const enum affected_list lists[] = {AFFECTED_RECEIVED, AFFECTED_CLICKED,
                                               AFFECTED_REPLIED};
    struct rpc_campaign kept;
    struct search_plan plan;
    struct campaign_reading now = {0};
    if (!read_campaign(report, id, &kept) ||
        failed(search_plan_of(&triage->search, &report->arena, &plan))) {
        return false;
    }
    report_email_renew_time(report);
    campaign_read(
        report, &(struct campaign_question){&plan, 1, .skips_people = true, .casebook = id}, &now);
    campaign_kept_mark(report, &now);
    uint64_t unticked[AFFECTED_LIST_COUNT] = {0};
    bool has_all = has_all_mail(&kept, &now, &unticked[AFFECTED_RECEIVED]);
    for (size_t i = 0; i < COUNT(lists); i++) {
        has_all &= people_of(triage, lists[i]) <=
                   campaign_people(&kept, affected_list_name(lists[i])) + unticked[lists[i]];
    }
    return has_all && !triage->limited && !was_passed_over(report, id, &now, &triage->message);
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

/* ---- Joining an alert ---- */

/* The email of the report that is being sorted. */
struct later {
    struct report_email claimed;
    /* The same, unless the report is unconfirmed: then without what only the report says. */
    struct report_email trusted;
};

/* A group has one subject, so most alerts need no plan. */
static bool is_in_group(struct report_sorter *sorter, const struct alert_view *alert,
                        const struct report_email *later, struct kept *kept)
{
    struct report *report = &sorter->report;
    const struct message_record *record = &later->identity.record;
    struct rpc_triage triage;
    if (!alert_marks_is_near(alert, record) ||
        !slice_equal(alert->finding.detail,
                     slice_cut(record->subject, STORE_ALERT_TEXT_SIZE_MAX)) ||
        !search_finds(alert->finding.search, record) || !load_kept(report, alert, kept)) {
        return false;
    }
    kept->email = report_email_identify(report, kept->email.query);
    return report_email_is_logged(&kept->email) &&
           (report_match_pair(report, &kept->email, later) ||
            (run_triage(sorter, &kept->email.query, &triage) &&
             report_match_campaign(report, &triage, later)));
}

/* Nobody who has closed an alert has seen the other email, and a recipient's report must not end in an alert whose
 * plan ticks nothing. So such alerts take no report by its link. */
static bool shares_link(struct report_sorter *sorter, const struct alert_view *alert,
                        const struct report_email *later, const struct rpc_triage *triage,
                        struct kept *kept)
{
    struct report *report = &sorter->report;
    const struct message_record *record = &later->identity.record;
    if (!alert_marks_is_near(alert, record) || alert->done_ms != 0 ||
        (alert_is_unconfirmed(alert) && !sorter->take.is_unconfirmed) ||
        !load_kept(report, alert, kept)) {
        return false;
    }
    /* Finding an email in the logs takes time, so first any of the stored mails must have the links. */
    bool may_match = search_finds(alert->finding.search, record);
    for (size_t i = 0; i < kept->email.query.mails.count && !may_match; i++) {
        kept->email.identity.index = i;
        may_match = report_match_link(report, &kept->email, later, triage);
    }
    if (!may_match) {
        return false;
    }
    kept->email = report_email_identify(report, kept->email.query);
    return report_email_is_logged(&kept->email) &&
           report_match_link(report, &kept->email, later, triage);
}

/* `changed` replaces what the alert has stored, unless it is NULL. */
static void join_alert(struct report_sorter *sorter, const struct kept *kept,
                       const struct rpc_triage_query *changed)
{
    struct report *report = &sorter->report;
    struct mailbox_take *take = &sorter->take;
    const struct alert_view *alert = kept->alert;
    struct rpc_triage triage;
    name_alert(take, alert);
    take->mails = (struct slice){0};
    if (changed != NULL && failed(report_email_encode(report, changed, &take->mails))) {
        changed = NULL;
    }
    /* An open alert is counted again at the end of the check, once for all its new reports. */
    if ((alert->done_ms != 0 || changed != NULL) &&
        count_campaign(sorter, changed != NULL ? changed : &kept->email.query, &triage)) {
        const bool confirms = alert_is_unconfirmed(alert) && !take->is_unconfirmed;
        take->opens = (confirms || has_grown(take, alert)) &&
                      !is_contained(report, take->finding.casebook, &triage);
    }
}

/* The most complete email of an unconfirmed report is kept, if it has more than the alert's own. */
static void offer_claim(struct report_sorter *sorter, const struct kept *kept,
                        struct report_email claimed)
{
    struct report *report = &sorter->report;
    struct report_email best = kept->email;
    struct rpc_triage_query earlier;
    if (report_email_decode(report, kept->claim, &earlier)) {
        best = report_email_identify(report, earlier);
    }
    claimed.query.senders = kept->email.query.senders;
    if (report_email_is_more_complete(&claimed, &best) &&
        failed(report_email_encode(report, &claimed.query, &sorter->take.claimed_mails))) {
        sorter->take.claimed_mails = (struct slice){0};
    }
}

static void join_group(struct report_sorter *sorter, const struct kept *kept,
                       const struct later *later)
{
    const struct rpc_triage_query replacement = {.mails = later->trusted.query.mails,
                                                 .senders = kept->email.query.senders};
    if (sorter->take.is_unconfirmed) {
        offer_claim(sorter, kept, later->claimed);
        join_alert(sorter, kept, NULL);
        return;
    }
    const bool replaces = alert_is_unconfirmed(kept->alert) ||
                          report_email_is_more_complete(&later->trusted, &kept->email);
    join_alert(sorter, kept, replaces ? &replacement : NULL);
}

/* If the logs lack the link, the alert's triage finds the later email only by its sender. */
static void join_by_link(struct report_sorter *sorter, const struct kept *kept,
                         const struct message_record *record)
{
    struct rpc_triage_query query = kept->email.query;
    const struct slice sender = sender_strip_batv(record->sender);
    if (sorter->take.is_unconfirmed || search_finds(kept->alert->finding.search, record) ||
        sender.size == 0 || query.senders.count == TRIAGE_SENDERS_MAX ||
        slices_have_caseless(query.senders.items, query.senders.count, sender)) {
        join_alert(sorter, kept, NULL);
        return;
    }
    struct slice *senders =
        arena_alloc(&sorter->report.arena, query.senders.count + 1, sizeof *senders);
    for (size_t i = 0; i < query.senders.count; i++) {
        senders[i] = query.senders.items[i];
    }
    senders[query.senders.count++] = sender;
    query.senders.items = senders;
    sorter->take.claimed_mails = kept->claim;
    join_alert(sorter, kept, &query);
}

/* ---- Raising an alert ---- */

static bool has_room(union list_of_alert_view alerts, bool is_unconfirmed)
{
    const struct alert_view *all = alerts.items;
    size_t unconfirmed_count = 0;
    for (size_t i = 0; i < alerts.count; i++) {
        unconfirmed_count += all[i].done_ms == 0 && alert_is_unconfirmed(&all[i]);
    }
    return count_open(alerts, ALERT_REPORTED) < STORE_ALERTS_REPORTED_MAX &&
           (!is_unconfirmed || unconfirmed_count < SORTER_UNCONFIRMED_MAX);
}

/* Returns the cause if the report must be set aside. */
static struct status raise_alert(struct report_sorter *sorter, union list_of_alert_view alerts,
                                 const struct later *later, const struct rpc_triage *triage)
{
    struct report *report = &sorter->report;
    struct mailbox_take *take = &sorter->take;
    const struct message_record *record = &later->trusted.identity.record;
    if (!has_room(alerts, take->is_unconfirmed)) {
        return reason_of(CODED_REPORT_TOO_MANY());
    }
    /* These go into notices, so they are the log's words, and not the report's. */
    take->finding =
        (struct alert_finding){.kind = ALERT_REPORTED,
                               .value = slice_cut(record->sender, STORE_ALERT_TEXT_SIZE_MAX),
                               .detail = slice_cut(record->subject, STORE_ALERT_TEXT_SIZE_MAX)};
    take_figures(sorter, triage);
    take->facts.is_graymail = strcmp(record_class(record), "graymail") == 0;
    take->facts.is_known_sender = has_known_sender(triage);
    take->opens = !is_contained(report, take->finding.casebook, triage);
    if (!take->is_unconfirmed) {
        return OK;
    }
    take->claimed_mails = take->mails;
    return report_email_encode(report, &later->trusted.query, &take->mails);
}

/* Returns the cause if the report must be set aside. */
static struct status enter_campaign(struct report_sorter *sorter, union list_of_alert_view alerts,
                                    const struct report_email *email)
{
    struct report *report = &sorter->report;
    const struct alert_view *all = alerts.items;
    struct later later = {*email, *email};
    struct rpc_triage triage;
    struct kept kept;
    if (!report_email_was_sent_to(report, email, sorter->take.reporter)) {
        sorter->take.is_unconfirmed = true;
        later.trusted = report_email_strip(report, email);
    }
    for (size_t at = alerts.count; at-- > 0;) {
        if (is_in_group(sorter, &all[at], &later.trusted, &kept)) {
            join_group(sorter, &kept, &later);
            return OK;
        }
    }
    if (!run_triage(sorter, &later.trusted.query, &triage)) {
        return reason_of(CODED_REPORT_UNSEARCHED());
    }
    for (size_t at = report_match_has_new_link(&triage) ? alerts.count : 0; at-- > 0;) {
        if (shares_link(sorter, &all[at], &later.trusted, &triage, &kept)) {
            join_by_link(sorter, &kept, &email->identity.record);
            return OK;
        }
    }
    report_email_renew_time(report);
    return raise_alert(sorter, alerts, &later, &triage);
}

/* ---- One email ---- */

/* Microsoft documents these two prefixes for reporting buttons. */
static bool says_not_junk(const struct rpc_reported_mail *mail)
{
    return slice_begins(mail->subject, "2|") || slice_begins_caseless(mail->subject, "Not junk:");
}

static void name_mail(struct mailbox_take *take, const struct rpc_reported_mail *mail)
{
    take->finding.value = slice_cut(mail->from, STORE_ALERT_TEXT_SIZE_MAX);
    take->finding.detail = slice_cut(mail->subject, STORE_ALERT_TEXT_SIZE_MAX);
    take->facts.sender_name = mail->from_name;
}

/* A login need not have the domain of the mailbox's address. */
static bool is_addressed_to(const struct rpc_reported_mail *mail, struct slice login)
{
    bool found = false;
    for (size_t i = 0; i < mail->recipients.count && !found; i++) {
        found = slice_equal_caseless(slice_before_any(mail->recipients.items[i], "@"),
                                     slice_before_any(login, "@"));
    }
    return found;
}

/* A report that has passed a gateway is in the logs too, where triage could take it for the reported mail. */
static struct rpc_triage_query hide_report(struct report_sorter *sorter,
                                           union list_of_rpc_reported_mail mails)
{
    struct rpc_reported_mail *all = arena_alloc(&sorter->report.arena, mails.count, sizeof *all);
    memcpy(all, mails.items, mails.count * sizeof *all);
    if (mails.count > 1 && is_addressed_to(&all[0], sorter->site->login)) {
        all[0] = (struct rpc_reported_mail){.form = all[0].form, .unread = all[0].unread};
    }
    return (struct rpc_triage_query){.mails = {.items = all, .count = mails.count}};
}

/* `*waits` tells whether the logs lack the email, but may yet get it. */
static struct report_email find_email(struct report_sorter *sorter,
                                      union list_of_rpc_reported_mail mails, bool *waits)
{
    report_email_renew_time(&sorter->report);
    /* This comes first: logs that arrive between the two questions must not make the mail seem missing. */
    const bool is_young =
        is_younger_than_logs(sorter, latest_arrival(mails, sorter->site->taken.arrived_ms));
    const struct report_email email =
        report_email_identify(&sorter->report, hide_report(sorter, mails));
    *waits = is_young && !report_email_is_logged(&email);
    return email;
}

/* The stored mails say where the reported one can be fetched, and keep none of their words. */
static void prepare_for_storing(const struct report_sorter *sorter,
                                const struct report_email *email, size_t attached)
{
    const struct sorter_report *taken = &sorter->site->taken;
    struct rpc_reported_mail *all = email->query.mails.items;
    for (size_t i = 0; i < email->query.mails.count; i++) {
        all[i].comment = (struct slice){0};
        all[i].source = (struct rpc_mail_source){0};
    }
    all[email->identity.index].source =
        (struct rpc_mail_source){.digest = slice_of(taken->digest_text),
                                 .size = taken->size,
                                 .arrived_ms = taken->arrived_ms,
                                 .attached = attached,
                                 .index = email->identity.index};
}

/* Returns the cause if the email must be set aside. */
static struct status sort_mails(struct report_sorter *sorter, union list_of_alert_view alerts,
                                const struct sorter_email *read)
{
    const union list_of_rpc_reported_mail mails = read->mails;
    const struct rpc_reported_mail *all = mails.items;
    bool waits = false;
    const struct report_email email = find_email(sorter, mails, &waits);
    const bool is_found = report_email_is_logged(&email);
    prepare_for_storing(sorter, &email, read->attached);
    const struct status status =
        report_email_encode(&sorter->report, &email.query, &sorter->take.mails);
    if (failed(status)) {
        return status;
    }
    /* The prefix does not count if the sender of the reported mail has written it. */
    if (says_not_junk(&all[0]) && (mails.count > 1 ? !says_not_junk(&all[1]) : !is_found)) {
        sorter->take = (struct mailbox_take){.digest = sorter->take.digest};
        return OK;
    }
    name_mail(&sorter->take, report_email_mail(&email));
    /* Of a report that the help desk has passed on, the first reporter's words stand one mail further in. */
    for (size_t i = email.identity.index; i-- > 0 && sorter->take.comment.size == 0;) {
        sorter->take.comment = all[i].comment;
        sorter->take.comment_by = slice_cut(all[i].from, STORE_RELEASE_ADDRESS_SIZE_MAX);
    }
    if (!is_found) {
        /* A report of several emails has waited before the first of them was counted. */
        sorter->has_command = !waits || sorter->site->taken.count > 1;
        return reason_of(email.identity.is_complete ? CODED_REPORT_NOT_LOGGED()
                                                    : CODED_REPORT_UNSEARCHED());
    }
    if (email.identity.index == 0) {
        /* The mail itself was put into the mailbox, so its From header names no reporter. */
        sorter->take.reporter = (struct slice){0};
    }
    const struct status cause = enter_campaign(sorter, alerts, &email);
    struct judgement_finder judgements = {.reader.store = sorter->report.store,
                                          .casebook = sorter->take.finding.casebook};
    sorter->take.is_of_case = !sorter->take.is_unconfirmed &&
                              judgement_find(&judgements, &email.identity.record).is_of_case;
    return cause;
}

/* The first email has the report's digest, and each further one a digest of that and of its place. */
static struct status make_digest(struct report_sorter *sorter, size_t place)
{
    uint8_t seed[STORE_HASH_SIZE + 1] = {[STORE_HASH_SIZE] = (uint8_t)place};
    uint8_t *digest = arena_alloc(&sorter->report.arena, STORE_HASH_SIZE, 1);
    memcpy(seed, sorter->site->taken.digest, STORE_HASH_SIZE);
    memcpy(digest, seed, STORE_HASH_SIZE);
    sorter->take.digest = (struct slice){digest, STORE_HASH_SIZE};
    return place == 0 || SHA256(seed, sizeof seed, digest) != NULL
               ? OK
               : fail(STATUS_NO_MEMORY, "hash a report");
}

struct status report_sorter_sort_next(struct report_sorter *sorter)
{
    struct report *report = &sorter->report;
    struct sorter_report *taken = &sorter->site->taken;
    const struct sorter_email *email = &taken->emails[taken->next++];
    union list_of_alert_view alerts;
    struct status status = make_digest(sorter, email->place);
    if (!failed(status)) {
        status = store_flushed_alerts(report->store, &report->arena, &alerts);
    }
    if (failed(status)) {
        return status;
    }
    sorter->has_command = true;
    sorter->take.reporter = taken->reporter;
    if (email->mails.count > 0) {
        name_mail(&sorter->take, email->mails.items);
    }
    struct status cause = email->flaw;
    if (!failed(cause)) {
        cause = sort_mails(sorter, alerts, email);
    }
    if (failed(report->status)) {
        cause = reason_of(CODED_REPORT_UNSEARCHED());
    }
    if (failed(cause)) {
        set_aside(sorter, alerts, cause);
    }
    return report->status.code == STATUS_CORRUPT ? report->status : OK;
}

/* ---- One report ---- */

/* Mail with a part that could not be opened may still be a report. */
static bool reports_nothing(union list_of_rpc_reported_mail mails, struct slice login)
{
    const struct rpc_reported_mail *outer = mails.items;
    return is_addressed_to(outer, login) &&
           (outer->automatic ||
            (mails.count == 1 && outer->unread.count == 0 && !says_not_junk(outer)));
}

/* Such a failure is the node's, and not the report's. */
static bool is_reader_broken(struct status status)
{
    return (failed(status) && status.code != STATUS_INVALID) ||
           failed_as(status, CODE_MAIL_READER_UNCONFINED);
}

static bool is_among(const struct triage_identity *all, size_t count,
                     const struct triage_identity *one)
{
    bool found = false;
    for (size_t i = 0; i < count && one->key != TRIAGE_NOT_FOUND && !found; i++) {
        found = all[i].record.mid == one->record.mid &&
                slice_equal(all[i].record.serial, one->record.serial);
    }
    return found;
}

/* List the emails that are attached side by side. If they all lead to one logged message, which then has them as its
 * own attachments, the report stays whole. `*waits` is set if one of them waits for the logs. */
static struct status split_report(struct report_sorter *sorter, struct slice bytes, bool *waits)
{
    struct sorter_report *taken = &sorter->site->taken;
    const struct sorter_email whole = taken->emails[0];
    struct triage_identity found[SORTER_EMAILS_MAX] = {0};
    bool has_more = true;
    taken->count = 0;
    for (unsigned place = 0; place < SORTER_EMAILS_MAX && has_more && !*waits; place++) {
        struct rpc_triage_query read = {0};
        struct status flaw = mail_reader_read_one(bytes, place + 1, &taken->arena, &read);
        if (is_reader_broken(flaw)) {
            return reason_as(STATUS_IO, flaw);
        }
        has_more = !failed(flaw) && read.mails.items->holds_more;
        if (read.mails.count == 1) {
            flaw = fail_as(STATUS_INVALID, CODED_MAIL_DAMAGED());
        }
        const struct triage_identity identity =
            failed(flaw) ? (struct triage_identity){0}
                         : find_email(sorter, read.mails, waits).identity;
        if (!is_among(found, taken->count, &identity)) {
            found[taken->count] = identity;
            taken->emails[taken->count++] =
                (struct sorter_email){read.mails, flaw, place, place + 1};
        }
    }
    if (taken->count == 1 && !failed(taken->emails[0].flaw)) {
        taken->emails[0] = whole;
    }
    if (has_more) {
        taken->emails[taken->count++] = (struct sorter_email){
            whole.mails, reason_of(CODED_REPORT_TOO_LONG(SORTER_EMAILS_MAX)), SORTER_EMAILS_MAX, 0};
    }
    return OK;
}

struct status report_sorter_sort(struct report_sorter *sorter, const struct imap_message *message)
{
    struct sorter_report *taken = &sorter->site->taken;
    struct sorter_email *whole = &taken->emails[0];
    struct rpc_triage_query read = {0};
    bool waits = false;
    arena_release(&taken->arena);
    *taken = (struct sorter_report){
        .arrived_ms = message->arrived_ms, .size = message->size, .count = 1};
    whole->flaw = mail_reader_read(message->bytes, &taken->arena, &read);
    whole->mails = read.mails;
    if (is_reader_broken(whole->flaw)) {
        return reason_as(STATUS_IO, whole->flaw);
    }
    if (SHA256(message->bytes.data, message->bytes.size, taken->digest) == NULL) {
        return fail(STATUS_NO_MEMORY, "hash a report");
    }
    hex_encode((struct slice){taken->digest, sizeof taken->digest}, taken->digest_text);
    if (failed(message->flaw)) {
        whole->flaw = message->flaw;
    }
    const struct rpc_reported_mail *outer = read.mails.items;
    if (outer != NULL) {
        taken->reporter = slice_cut(outer->from, STORE_RELEASE_ADDRESS_SIZE_MAX);
    }
    if (outer == NULL || failed(whole->flaw)) {
        return report_sorter_sort_next(sorter);
    }
    struct status status = OK;
    if (reports_nothing(read.mails, sorter->site->login)) {
        *whole = (struct sorter_email){.flaw = reason_of(CODED_REPORT_OF_NOTHING())};
    } else if (outer->holds_more) {
        status = split_report(sorter, message->bytes, &waits);
    }
    return failed(status) || waits ? status : report_sorter_sort_next(sorter);
}

struct status report_sorter_recount(struct report_sorter *sorter, uint64_t *number)
{
    struct report *report = &sorter->report;
    struct mailbox_take *take = &sorter->take;
    union list_of_alert_view alerts = {0};
    struct rpc_triage triage;
    struct kept kept;
    const struct alert_view *alert = NULL;
    report->status = store_flushed_alerts(report->store, &report->arena, &alerts);
    for (size_t i = 0; i < alerts.count && alert == NULL; i++) {
        const struct alert_view *one = alerts.items + i;
        if (one->number > *number && one->finding.kind == ALERT_REPORTED &&
            (one->done_ms == 0 || clock_now_ms() < one->done_ms + RECOUNT_DONE_MS)) {
            alert = one;
        }
    }
    *number = alert != NULL ? alert->number : 0;
    if (alert != NULL) {
        name_alert(take, alert);
    }
    if (alert != NULL && load_kept(report, alert, &kept) &&
        count_campaign(sorter, &kept.email.query, &triage)) {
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
