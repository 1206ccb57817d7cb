/*
 * The steps of report.triage, and its guesses.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "triage_campaign.h"

#include "archive/archive_reach.h"
#include "base/clock.h"
#include "base/number.h"
#include "base/text.h"
#include "base/units.h"
#include "campaign_author.h"
#include "catalogue/mail.h"
#include "notes/search_notes.h"
#include "protocol/answer_words.h"
#include "protocol/delivery.h"
#include "protocol/note_list.h"
#include "protocol/observable_table.h"
#include "protocol/record_action.h"
#include "protocol/record_email.h"
#include "protocol/record_result.h"
#include "protocol/sender_tag.h"
#include "reports/malware.h"
#include "triage_collect.h"
#include "triage_doubts.h"
#include "triage_identify.h"
#include "triage_judge.h"
#include "triage_links.h"
#include "triage_plan.h"
#include "triage_search.h"

/* With fewer days of logs before the period, even weekly mail seems new. */
#define HISTORY_DAYS_MIN 7

/* Without a day of logs, links and files are familiar if they were seen so long before the first
 * message of the mail's sender. */
#define SHORT_LEAD_MS (3 * HOUR_MS)

/* Of a file's name in a note. */
#define NAME_SIZE_MAX 60

struct triage {
    struct report *report;
    struct triage_features features;
    struct rpc_triage *out;
    struct affected_tally *kept;
    struct rpc_triage_member members[TRIAGE_MEMBERS_MAX];
    struct rpc_triage_guess guesses[TRIAGE_GUESSES_MAX];
    struct record_observable observables[TRIAGE_OBSERVABLES_MAX];
    bool has_hidden_link;
    /* Members that share only links or files with the mail. */
    uint64_t content_only_count;
};

static void guess_if(struct triage *triage, bool applies, const char *code, uint64_t count)
{
    if (applies && triage->out->guesses.count < TRIAGE_GUESSES_MAX) {
        triage->guesses[triage->out->guesses.count++] =
            (struct rpc_triage_guess){slice_of(code), count};
    }
}

/* ---- History ---- */

static bool lacks_class(struct report *report, const char *class, struct period period)
{
    struct search_choice choice = {RECORD_KEY_CLASS, slice_of(class)};
    return affected_probe_choices(report, &choice, 1, period) == FAMILIARITY_NEW;
}

/* Whole days of mail logs before the time, up to HISTORY_DAYS_MIN. */
static uint64_t count_history_days(struct report *report, uint64_t since_ms)
{
    uint64_t days = HISTORY_DAYS_MIN;
    while (days > 0 && lacks_class(report, RECORD_CLASS_MAIL,
                                   affected_memory_before(number_minus(since_ms, days * DAY_MS)))) {
        days--;
    }
    return days;
}

static struct status visit_earlier(void *context, const struct message_story *story)
{
    uint64_t *first_ms = context;
    *first_ms = number_min(*first_ms, message_arrival_ms(&story->whole));
    return OK;
}

/* Up to `first_ms`, and since the period's start. */
static uint64_t find_first_of_sender(const struct triage_features *features, uint64_t first_ms)
{
    struct report *report = features->report;
    struct search_choice sender = {RECORD_KEY_SENDER, sender_strip_batv(features->record->sender)};
    struct search_plan plan = {.terms = {.items = {{.choices = &sender, .count = 1}}, .count = 1},
                               .period = {features->since_ms, first_ms}};
    struct message_finder finder = {
        .revision_max = AFFECTED_LINKS_MAX, .context = &first_ms, .visit = visit_earlier};
    if (search_choice_is_key(&sender) && !period_is_empty(plan.period) && !failed(report->status)) {
        (void)affected_walk(report, &plan, &finder);
    }
    return first_ms;
}

/* Judge the features for a period; 0: from a day before `at_ms`. Returns the days of history. */
static uint64_t find_features(struct triage *triage, uint64_t at_ms, uint64_t asked_since_ms)
{
    struct triage_features *features = &triage->features;
    features->count = features->outsider_count = 0;
    features->is_cut = features->is_limited = false;
    memset(features->outsiders, 0, sizeof features->outsiders);
    features->since_ms = number_minus(at_ms, AFFECTED_LEAD_MS);
    if (asked_since_ms != 0) {
        features->since_ms = asked_since_ms < at_ms ? asked_since_ms : at_ms;
    }
    const uint64_t days = count_history_days(triage->report, features->since_ms);
    uint64_t until_ms = features->since_ms;
    if (days == 0 && asked_since_ms == 0) {
        const uint64_t lead_ms = number_minus(find_first_of_sender(features, at_ms), SHORT_LEAD_MS);
        until_ms = lead_ms > until_ms ? lead_ms : until_ms;
    }
    features->link_memory = affected_memory_before(until_ms);
    triage_collect(features);
    return days;
}

/* Where the logs begin, everything appears for the first time. */
static bool is_onset(struct report *report, uint64_t at_ms)
{
    return at_ms != 0 && count_history_days(report, number_minus(at_ms, AFFECTED_LEAD_MS)) > 0;
}

/* The earlier copies of a campaign must not make its features familiar. */
static void choose_period(struct triage *triage, uint64_t asked_since_ms)
{
    struct triage_features *features = &triage->features;
    const bool found = triage->out->found;
    uint64_t at_ms = found ? message_arrival_ms(features->record) : triage_time_of(features->mail);
    if (at_ms == 0) {
        at_ms = clock_now_ms();
    }
    const uint64_t limit_ms = found ? number_minus(at_ms, AFFECTED_ONSET_MS) : UINT64_MAX;
    uint64_t days = find_features(triage, at_ms, asked_since_ms);
    struct triage_onset onset = triage_judge_onset(features, limit_ms);
    if (asked_since_ms == 0 && is_onset(triage->report, onset.copy_ms)) {
        days = find_features(triage, onset.copy_ms, 0);
        onset = triage_judge_onset(features, number_minus(onset.copy_ms, AFFECTED_ONSET_MS));
    }
    guess_if(triage, days < HISTORY_DAYS_MIN, "short_history", days);
    guess_if(triage, is_onset(triage->report, onset.any_ms), "began_earlier", 0);
}

/* ---- The campaign ---- */

static struct slice result_of(const struct message_record *record)
{
    struct arena arena = {0};
    const union delivery_list deliveries = record_deliveries(record, 0, &arena);
    bool is_removed = true;
    for (size_t i = 0; i < deliveries.count; i++) {
        is_removed &= deliveries.items[i].state == DELIVERY_REMOVED;
    }
    arena_release(&arena);
    return is_removed ? slice_of(delivery_state_name(DELIVERY_REMOVED))
                      : message_shown_result(record);
}

static void view_member(struct triage *triage, const struct message_record *record,
                        struct rpc_triage_member *out)
{
    struct report *report = triage->report;
    size_t size = 0;
    *out = (struct rpc_triage_member){
        .serial = record->serial,
        .mid = record->mid,
        .at_ms = record->start_ms,
        .sender = record->sender,
        .subject = record->subject,
        .disposition = result_of(record),
        .recipient = record->recipients.count > 0 ? record->recipients.items[0] : (struct slice){0},
        .recipient_count = record->recipient_count};
    if (!failed(report->status)) {
        out->because = triage_features_of(&triage->features, record);
        report->status = codec_keep(&rpc_triage_member_codec, out, &report->arena, &size);
    }
}

static bool on_member(void *context, const struct message_record *member)
{
    struct triage *triage = context;
    struct rpc_triage *out = triage->out;
    if (out->first_ms == 0 || message_arrival_ms(member) < out->first_ms) {
        out->first_ms = message_arrival_ms(member);
    }
    if (member->start_ms > out->last_ms) {
        out->last_ms = member->start_ms;
    }
    const bool is_related = triage_features_relate(&triage->features, member);
    malware_names_add(&out->malware, triage->report, member);
    triage->content_only_count += !is_related;
    if (out->members.count < TRIAGE_MEMBERS_MAX) {
        view_member(triage, member, &triage->members[out->members.count++]);
    }
    return is_related || !triage_features_have_bait(&triage->features, member);
}

static void find_people(struct triage *triage, const struct rpc_triage_query *asked)
{
    struct report *report = triage->report;
    struct triage_features *features = &triage->features;
    struct rpc_triage *out = triage->out;
    struct affected_campaign campaign = {.link_memory = features->link_memory,
                                         .context = triage,
                                         .on_member = on_member,
                                         .kept = triage->kept};
    const struct rpc_affected_query page = {
        .list = asked->list, .after = asked->after, .pictures = asked->pictures};
    struct rpc_affected people = {0};
    struct search_plan plan;
    out->search = triage_search_write(features);
    triage_search_add_links(features, &campaign);
    struct affected_link *from = affected_links_add(
        &campaign.addresses, report, RECORD_KEY_RECIPIENT, features->mail->from, UINT64_MAX);
    const struct triage_feature *judged =
        triage_features_find(features, RECORD_KEY_FROM, features->mail->from);
    if (from != NULL && judged != NULL && judged->reason == REASON_FAMILIAR) {
        from->familiarity = FAMILIARITY_KNOWN;
    }
    (void)affected_links_add(&campaign.addresses, report, RECORD_KEY_RECIPIENT,
                             features->mail->reply_to, UINT64_MAX);
    if (!failed(report->status)) {
        report->status = search_plan_of(&out->search, &report->arena, &plan);
    }
    if (!failed(report->status)) {
        affected_people_of_campaign(report, &plan, &page, &campaign, &people);
    }
    search_notes_add_to_report(report, (struct search_answer){.plan = &plan,
                                                              .freshness = &out->freshness,
                                                              .follows_links = true,
                                                              .has_own_period = true});
    triage->has_hidden_link = campaign.has_hidden_link;
    note_list_merge(&out->freshness.notes, &report->arena, people.freshness.notes);
    out->lists = people.lists;
    out->links = people.links;
    out->messages = people.messages;
    out->requests = people.requests;
    out->unnamed = people.unnamed;
    out->limited = people.limited;
}

/* ---- What a case gets ---- */

/* Its type follows from its form. */
static void add_observable(struct triage *triage, struct slice value)
{
    union list_of_record_observable *list = &triage->out->observables;
    for (size_t i = 0; i < list->count; i++) {
        if (slice_equal(triage->observables[i].value, value)) {
            return;
        }
    }
    const char *type = observable_type_of_value(value);
    if (type != NULL && list->count < TRIAGE_OBSERVABLES_MAX) {
        triage->observables[list->count++] =
            (struct record_observable){.type = slice_of(type), .value = value};
    }
}

/* Whether somebody may have requested this domain or address, other than at the hosts that are used. */
static bool has_other_requests(const struct triage_features *features, struct slice name)
{
    struct report *report = features->report;
    const struct search_choice web = {RECORD_KEY_CLASS, slice_of(RECORD_DIRECTION_WEB)};
    const struct triage_feature as_host = triage_feature_make(report, FEATURE_HOST, name);
    struct search_plan plan = triage_plan_feature(report, &as_host, triage_plan_period(features));
    triage_plan_require(report, &plan, &web, 1);
    for (size_t i = 0; i < features->count && plan.terms.count < SEARCH_TERMS_MAX; i++) {
        const struct triage_feature *host = &features->items[i];
        if (host->is_used && host->kind == FEATURE_HOST) {
            triage_plan_exclude(report, &plan, &host->criterion, 1);
        }
    }
    return failed(report->status) || affected_probe(report, &plan) != FAMILIARITY_NEW;
}

/* Whether a case is to get a feature. A case takes each domain and IP address for the host of a link,
 * so it does not get that of a sender if that would add clicks. */
static bool is_observable(const struct triage_features *features,
                          const struct triage_feature *feature)
{
    if (!feature->is_used || feature->kind == FEATURE_SUBJECT ||
        feature->kind == FEATURE_SENDER_SUBJECT) {
        return false;
    }
    return triage_feature_is_content(feature) || slice_after_first(feature->value, '@').size > 0 ||
           !has_other_requests(features, feature->value);
}

/* A case proposes its observables for the block list. So beside the features that are used, it gets
 * only what its people depend on; and that first, in case there is no space for all. */
static void list_observables(struct triage *triage)
{
    const struct rpc_triage *out = triage->out;
    const struct triage_features *features = &triage->features;
    const struct rpc_affected_link *links = out->links.items;
    const struct rpc_affected_list *lists = out->lists.items;
    for (size_t i = 0; i < out->links.count; i++) {
        if (links[i].requests > 0) {
            add_observable(triage, links[i].link);
        }
    }
    if (lists[AFFECTED_REPLIED].people > 0) {
        add_observable(triage, features->mail->reply_to);
    }
    for (size_t i = 0; i < features->count; i++) {
        if (is_observable(features, &features->items[i])) {
            add_observable(triage, features->items[i].value);
        }
    }
    for (size_t i = 0; i < out->links.count && lists[AFFECTED_SAME_HOST].people > 0; i++) {
        if (record_url_host(links[i].link).size > 0) {
            add_observable(triage, links[i].link);
        }
    }
}

/* ---- Guesses ---- */

static uint64_t count_wrapped(const struct rpc_affected_list *list)
{
    uint64_t count = 0;
    for (size_t i = 0; i < list->rows.count; i++) {
        count += list->rows.items[i].wrapped;
    }
    return count;
}

/* Whether a link carries another, and neither the logs nor the analyst have said which one counts. */
static bool has_undecided_link(const struct triage_features *features)
{
    bool found = false;
    for (size_t i = 0; i < features->count; i++) {
        const struct triage_feature *feature = &features->items[i];
        if (feature->reason != REASON_CARRIER && feature->reason != REASON_CARRIED) {
            continue;
        }
        if (feature->is_used) {
            return false;
        }
        found = true;
    }
    return found;
}

static void guess_about_campaign(struct triage *triage, const struct triage_identity *identity)
{
    const struct rpc_triage *out = triage->out;
    const struct triage_features *features = &triage->features;
    const struct rpc_reported_mail *mail = features->mail;
    const struct rpc_affected_list *lists = out->lists.items;
    const uint64_t wrapped = count_wrapped(&lists[AFFECTED_CLICKED]);
    const uint64_t replied = lists[AFFECTED_REPLIED].people;
    const struct triage_doubts doubts = triage_doubts_find(features);
    const struct period period = {.from_ms = features->since_ms};
    triage->out->message.nearby = doubts.nearby;
    guess_if(triage, identity->key == TRIAGE_BY_SUBJECT, "by_subject", 0);
    guess_if(triage, identity->index > 0 && slice_equal(mail->form, slice_of(TRIAGE_FORM_INLINE)),
             "quoted", 0);
    guess_if(triage, identity->equal_count > 1, "several", identity->equal_count);
    guess_if(triage, identity->index + 1 < out->mails.count, "holds_another", 0);
    guess_if(triage, triage_features_find_used(features, FEATURE_SENDER_SUBJECT) != NULL,
             "same_subject", 0);
    guess_if(triage, doubts.same_sender_count > 0, "same_sender", doubts.same_sender_count);
    guess_if(triage, doubts.has_malware_outside, "malware_outside", 0);
    guess_if(triage, doubts.same_subject_count > 0, "subject_outside", doubts.same_subject_count);
    guess_if(triage, !triage_features_have_bait(features, features->record), "unlogged", 0);
    guess_if(triage, doubts.aside_count > 0, "set_aside", doubts.aside_count);
    guess_if(triage, has_undecided_link(features), "carried", 0);
    guess_if(triage, features->left_out_count > 0, "left_out", features->left_out_count);
    guess_if(triage, triage->content_only_count > 0, "content_only", triage->content_only_count);
    guess_if(triage, out->links.count == 0 || triage->has_hidden_link, "no_links", 0);
    guess_if(triage,
             out->links.count > 0 && lacks_class(triage->report, RECORD_DIRECTION_WEB, period),
             "no_web", 0);
    guess_if(triage, wrapped > 0, "wrapped", wrapped);
    guess_if(triage, mail->reply_to.size > 0 && out->messages > 1, "reply_to", 0);
    guess_if(triage, replied > 0, "automatic", replied);
}

/* A report whose mail is zipped, pictured or quoted in an unknown way is all that was read. */
static bool may_be_report(const struct triage *triage, const struct triage_identity *identity)
{
    const struct rpc_reported_mail *mail = triage->features.mail;
    return triage->out->mails.count == 1 &&
           (triage->out->found ? slice_equal(identity->record.direction, slice_of("outgoing"))
                               : triage_is_own(mail->from, &mail->recipients));
}

/* An outgoing mail above another is an abused account's bait, or a victim's answer. */
static bool may_be_answer(const struct triage *triage, const struct triage_identity *identity)
{
    return identity->index + 1 < triage->out->mails.count &&
           slice_equal(identity->record.direction, slice_of("outgoing"));
}

struct unread {
    struct buffer names;
    size_t count;
    bool has_mbox;
    /* The last attached page that has a script. */
    struct slice script_name;
};

static void add_unread(struct unread *unread, const struct rpc_reported_mail *mail)
{
    const struct rpc_unread_part *parts = mail->unread.items;
    for (size_t i = 0; i < mail->unread.count; i++) {
        if (slice_equal(parts[i].format, slice_of(UNREAD_FORMAT_MBOX))) {
            unread->has_mbox = true;
        } else if (slice_equal(parts[i].format, slice_of(UNREAD_FORMAT_SCRIPT))) {
            unread->script_name = slice_cut(parts[i].name, NAME_SIZE_MAX);
        } else if (unread->count < TRIAGE_UNREAD_MAX) {
            buffer_print(&unread->names, "%s%.*s", unread->count > 0 ? ", " : "",
                         SLICE_ARG(slice_cut(parts[i].name, NAME_SIZE_MAX)));
            unread->count++;
        }
    }
}

/* Of every mail in the file, since the reported one may be in a part of the report. */
static void note_unread(struct report *report, struct rpc_triage *out)
{
    struct unread unread = {0};
    for (size_t i = 0; i < out->mails.count; i++) {
        add_unread(&unread, out->mails.items + i);
    }
    if (unread.count > 0) {
        const struct slice names = report_keep_text(report, &unread.names);
        note_list_add(&out->freshness.notes, &report->arena,
                      CODED_MAIL_PARTS_UNREAD(names, unread.count));
    }
    if (unread.script_name.size > 0) {
        note_list_add(&out->freshness.notes, &report->arena,
                      CODED_MAIL_SCRIPT_UNREAD(unread.script_name));
    }
    if (unread.has_mbox) {
        note_list_add(&out->freshness.notes, &report->arena, CODED_MAIL_MBOX_UNREAD());
    }
}

/* ---- All together ---- */

static void examine(struct triage *triage, const struct rpc_triage_query *asked,
                    const struct triage_identity *identity)
{
    static const char *const keys[] = {[TRIAGE_NOT_FOUND] = "",
                                       [TRIAGE_BY_MESSAGE_ID] = "message_id",
                                       [TRIAGE_BY_MID] = "mid",
                                       [TRIAGE_BY_SUBJECT] = "subject"};
    struct report *report = triage->report;
    struct triage_features *features = &triage->features;
    struct rpc_triage *out = triage->out;
    out->identified_by = slice_of(keys[identity->key]);
    choose_period(triage, asked->since_ms);
    const bool was_cut = features->is_cut || features->mail->cut;
    guess_if(triage, was_cut, "cut", 0);
    guess_if(triage, may_be_answer(triage, identity) || may_be_report(triage, identity),
             "own_sender", 0);
    if (!out->found && triage_is_own(features->mail->from, &features->mail->recipients)) {
        note_list_add(&out->freshness.notes, &report->arena, CODED_MAIL_INTERNAL());
    }
    if (!out->found) {
        for (size_t i = 0; i < features->count; i++) {
            features->items[i].is_used = false;
        }
        return;
    }
    if (!failed(report->status)) {
        report->status = triage_features_switch(features, asked);
    }
    /* Mail that retention has deleted is a gap only within the campaign's own period. */
    if (report->reach != NULL) {
        report->reach->deleted = (struct rpc_deleted){0};
    }
    view_member(triage, &identity->record, &out->message);
    campaign_author_find(&identity->record, features->mail, &out->message);
    struct rpc_record row = {.record = identity->record};
    record_findings(&row.record, &report->arena, &row.findings);
    result_words_add(&row, &report->arena);
    out->scan = row.scan;
    out->lookalikes = row.lookalikes;
    find_people(triage, asked);
    out->freshness.reindexing |= triage_links_await_index(features);
    if (!failed(report->status)) {
        /* The search has fewer places than the list of features. */
        guess_if(triage, features->is_cut && !was_cut, "cut", 0);
        guess_about_campaign(triage, identity);
    }
}

void triage_mail(struct report *report, const struct rpc_triage_query *asked,
                 const struct rpc_own_domains *own, struct affected_tally *kept,
                 struct rpc_triage *out)
{
    struct triage *triage = arena_alloc(&report->arena, 1, sizeof *triage);
    struct rpc_freshness gaps = {0};
    const struct triage_identity identity = triage_identify(report, &asked->mails, &gaps);
    *out = (struct rpc_triage){.found = identity.key != TRIAGE_NOT_FOUND,
                               .mails = asked->mails,
                               .reported = identity.index,
                               .freshness = gaps,
                               .members.items = triage->members,
                               .guesses.items = triage->guesses,
                               .observables.items = triage->observables};
    triage->report = report;
    triage->out = out;
    triage->kept = kept;
    triage->features.report = report;
    triage->features.own = own;
    triage->features.senders = asked->senders;
    triage->features.mail = asked->mails.items + identity.index;
    triage->features.record = &identity.record;
    examine(triage, asked, &identity);
    note_unread(report, out);
    out->features = triage_features_view(&triage->features);
    out->limited = out->limited || !identity.is_complete || triage->features.is_limited;
    out->complete = !out->limited && out->unnamed == 0;
    if (out->found && !out->limited && !failed(report->status)) {
        list_observables(triage);
    }
}
