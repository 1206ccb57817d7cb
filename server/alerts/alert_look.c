/*
 * From new records to findings.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "alert_look.h"

#include <string.h>

#include "account_habit.h"
#include "base/clock.h"
#include "base/number.h"
#include "base/text.h"
#include "base/units.h"
#include "convicted_files.h"
#include "merge/message_inherit.h"
#include "merge/message_story.h"
#include "protocol/alert_messages.h"
#include "protocol/delivery.h"
#include "protocol/record_email.h"
#include "protocol/record_outcome.h"
#include "protocol/record_route.h"
#include "protocol/sender_tag.h"
#include "reports/malware.h"
#include "reports/message_sample.h"
#include "store/alert_commands.h"
#include "store/imports.h"

#define LOOK_MS 250U
#define PAGE_COUNT 256U

/* An import is about the past, so only its last day counts. */
#define IMPORT_NEWS_MS DAY_MS
/* Live lines count after an outage of a long weekend, too. But a new service may begin with months of old logs. */
#define LIVE_NEWS_MS (7 * IMPORT_NEWS_MS)

/* The watch that is built in. The web interface words its alerts by this name. */
#define PHISHING_WATCH "delivered-phishing"
#define PHISHING_TERM "verdict:phishing"
#define PHISHING_SEARCH PHISHING_TERM " result:delivered not delivery:disarmed"

/* The next gateway's log may be stored so much later than that of the first. */
#define NEXT_GATEWAY_WAIT_MS 30000U

/* The target of a redirect is requested at once, but may be stored with the feed's next batch. */
#define REDIRECT_WAIT_MS 5000U

/* Of one message, one after the other. */
#define REWRITES_MAX 4

/* Each watch, each file, a case or phishing, and the account. */
#define RECORD_FINDINGS_COUNT (STORE_WATCHES_MAX + MESSAGE_ATTACHMENTS_MAX + 2)
_Static_assert(STORE_FINDINGS_MAX >= 2 * RECORD_FINDINGS_COUNT, "a look has space for a record");

struct looker {
    struct alert_look *look;
    /* Monotonic. */
    uint64_t end_ms;
    /* The next record is left to a later look. */
    bool is_waiting;
    /* Read when the first record needs them. */
    bool is_prepared;
    const struct alert_watches *watches;
    struct judgement_finder judgements;
    union list_of_alert_view alerts;
    /* Of struct import_span. They are read when a record needs them, and are whole up to `imports_through`. */
    union list_of_import_span imports;
    uint64_t imports_through;
    /* The last sequence of the page that is looked at. */
    uint64_t page_end;
    /* Whether a recent verdict on a file may make old mail news, and the `page_end` for which that was asked. */
    bool has_recent_verdict;
    uint64_t verdicts_through;
    /* Each may become a finding at the end. */
    struct account_activity accounts[STORE_FINDINGS_MAX];
    size_t account_count;
};

/* What one record changes. */
struct change {
    const struct record_view *view;
    /* NULL: nothing was known of the message that counts. */
    const struct message_record *before;
    const struct message_record *after;
    /* The message has a judgement, which `before` and `after` leave out. */
    bool is_judged;
    /* Of the newest record of `before`. */
    uint64_t before_sequence;
    /* Lives until the next record. */
    struct arena *scratch;
};

/* ---- People ---- */

static bool is_web(const struct message_record *message)
{
    return slice_equal(message->direction, slice_of(RECORD_DIRECTION_WEB));
}

/* A message that ended with an unknown result may have arrived. A scanner's log alone does not know of any end. */
static bool may_have_arrived(const struct delivery *delivery)
{
    return delivery_has_arrived(delivery) ||
           (delivery->state == DELIVERY_UNKNOWN && !delivery->record->supplement &&
            !is_web(delivery->record));
}

/* To how many recipients it went; 1 if a web request got through. */
static size_t count_reached(const struct message_record *message)
{
    struct arena arena = {0};
    const union delivery_list deliveries = record_deliveries(message, 0, &arena);
    size_t count = 0;
    for (size_t i = 0; i < deliveries.count; i++) {
        count += may_have_arrived(&deliveries.items[i]);
    }
    arena_release(&arena);
    return count;
}

static void add_person(struct alert_finding *finding, struct slice person)
{
    if (person.size == 0 || finding->people.count == STORE_ALERT_PEOPLE_MAX) {
        finding->has_more_people = true;
    } else {
        finding->people.items[finding->people.count++] =
            slice_cut(person, STORE_ALERT_TEXT_SIZE_MAX);
    }
}

static void add_people(struct alert_finding *finding, const struct message_record *message,
                       struct arena *arena)
{
    finding->has_reached = count_reached(message) > 0;
    if (is_web(message)) {
        const struct slice user = alert_user_name(message->request.user);
        add_person(finding, user.size > 0 ? user : message->sender_ip);
        return;
    }
    finding->has_more_people = message->recipient_count > message->recipients.count;
    if (!finding->has_reached) {
        for (size_t i = 0; i < message->recipients.count; i++) {
            add_person(finding, message->recipients.items[i]);
        }
        return;
    }
    const union delivery_list deliveries = record_deliveries(message, 0, arena);
    for (size_t i = 0; i < deliveries.count; i++) {
        if (may_have_arrived(&deliveries.items[i])) {
            add_person(finding, deliveries.items[i].outcome.recipient);
        }
    }
}

/* ---- Findings ---- */

static void keep_text(struct arena *arena, struct slice *text, size_t size_max)
{
    *text = arena_copy(arena, slice_cut(*text, size_max));
}

/* Its texts are copied. */
static struct status add_finding(struct alert_look *look, struct alert_finding *finding)
{
    struct arena *arena = &look->arena;
    struct alert_finding *sum = look->findings;
    while (sum < look->findings + look->finding_count && !alert_finding_is_same(sum, finding)) {
        sum++;
    }
    keep_text(arena, &finding->detail, STORE_ALERT_TEXT_SIZE_MAX);
    for (size_t i = 0; i < finding->people.count; i++) {
        keep_text(arena, finding->people.items + i, SIZE_MAX);
    }
    if (sum == look->findings + look->finding_count) {
        look->finding_count++;
        *sum = *finding;
        sum->count = 0;
        sum->people = (union codec_texts){0};
        keep_text(arena, &sum->search, STORE_ALERT_SEARCH_SIZE_MAX);
        keep_text(arena, &sum->value, STORE_ALERT_TEXT_SIZE_MAX);
        keep_text(arena, &sum->sender, STORE_ALERT_TEXT_SIZE_MAX);
    }
    return alert_finding_add(sum, finding, arena) ? OK : fail(STATUS_NO_MEMORY, "look for alerts");
}

/* Whether the alert that takes in the finding had begun when this record was stored. */
static bool has_counted(const struct looker *looker, const struct alert_finding *finding,
                        uint64_t sequence)
{
    const struct alert_look *look = looker->look;
    const struct alert_view *alert = alert_find_growing(looker->alerts, finding, look->now_ms);
    const struct alert_finding *sum = alert != NULL ? &alert->finding : NULL;
    for (size_t i = 0; i < look->finding_count && sum == NULL; i++) {
        sum = alert_finding_is_same(&look->findings[i], finding) ? &look->findings[i] : NULL;
    }
    return sum != NULL && sum->sequence <= sequence;
}

/* `was_found`: the message had this finding before, and so is news only if it has reached more people. */
static struct status add_message(struct looker *looker, struct alert_finding finding,
                                 const struct change *change, bool was_found)
{
    struct slice people[STORE_ALERT_PEOPLE_MAX];
    finding.first_ms = finding.last_ms = message_arrival_ms(change->after);
    finding.count = !was_found || !has_counted(looker, &finding, change->before_sequence);
    /* The alert's period must still include a message that has learned when its email arrived. */
    const bool has_moved =
        finding.count == 0 && finding.first_ms < message_arrival_ms(change->before);
    if (was_found && !has_moved && count_reached(change->after) <= count_reached(change->before)) {
        return OK;
    }
    finding.sequence = change->view->sequence;
    finding.people.items = people;
    add_people(&finding, change->after, change->scratch);
    return add_finding(looker->look, &finding);
}

/* ---- Malware ---- */

static bool has_delivered_malware(const struct message_record *message)
{
    return message != NULL && !is_web(message) && malware_finding_of(message) != NULL &&
           count_reached(message) > 0;
}

/* Logs may give a file's digest, its threat's name or both, and senders vary the digest. So either is enough. */
static bool is_about(const struct alert_finding *sum, const struct convicted_file *one)
{
    const struct slice digest = one->file.sha256;
    return (one->threat.size > 0 && slice_equal(sum->detail, one->threat)) ||
           (digest.size > 0 && slice_contains(sum->search, digest));
}

/* The growing alert or the finding that is about this file, or else the first of this sender; NULL if there is none. */
static const struct alert_finding *
find_malware(const struct looker *looker, const struct convicted_file *one, struct slice sender)
{
    const struct alert_look *look = looker->look;
    const struct alert_view *alerts = looker->alerts.items;
    const size_t stored_count = looker->alerts.count;
    const struct alert_finding *of_sender = NULL;
    for (size_t i = 0; i < stored_count + look->finding_count; i++) {
        const struct alert_finding *sum =
            i < stored_count ? &alerts[i].finding : &look->findings[i - stored_count];
        if (sum->kind != ALERT_MALWARE ||
            (i < stored_count && !alert_grows(&alerts[i], look->now_ms))) {
            continue;
        }
        if (is_about(sum, one)) {
            return sum;
        }
        if (of_sender == NULL && sender.size > 0 && slice_equal_caseless(sum->sender, sender)) {
            of_sender = sum;
        }
    }
    return of_sender;
}

/* Empty if an alert cannot keep it. */
static struct slice sender_of(const struct alert_look *look, const struct message_record *message)
{
    const struct slice sender = sender_strip_batv(message->sender);
    return look->level >= ALERT_SCOPE_LEVEL && sender.size <= STORE_ALERT_TEXT_SIZE_MAX
               ? sender
               : (struct slice){0};
}

/* `other_sequence` is that of the record with which another file of the message was found, or 0. */
static struct status add_malware(struct looker *looker, const struct change *change,
                                 const struct convicted_file *one, bool was_found,
                                 uint64_t other_sequence)
{
    struct alert_finding finding = {.kind = ALERT_MALWARE,
                                    .value = one->file.name,
                                    .detail = one->threat,
                                    .sender = sender_of(looker->look, change->after)};
    const struct alert_finding *sum = find_malware(looker, one, finding.sender);
    struct buffer search = {0};
    if (sum == NULL) {
        convicted_file_print(one, malware_finding_of(change->after), &search);
        finding.search = buffer_slice(&search);
    } else {
        finding.search = sum->search;
        finding.detail = sum->detail;
        finding.sender = sum->sender;
        finding.scope = is_about(sum, one) ? ALERT_SCOPE_SEARCH : ALERT_SCOPE_SENDER;
    }
    /* The sender's alert counts a message once, however many of its files are malware. */
    const bool is_counted = finding.scope == ALERT_SCOPE_SENDER && !was_found &&
                            has_counted(looker, &finding, other_sequence);
    const struct status status = is_counted ? OK : add_message(looker, finding, change, was_found);
    buffer_release(&search);
    return status;
}

static struct status look_for_malware(struct looker *looker, const struct change *change)
{
    if (!has_delivered_malware(change->after)) {
        return OK;
    }
    struct convicted_files before = {0};
    struct convicted_files after;
    struct status status =
        convicted_files_find(looker->look->store, change->after, change->scratch, &after);
    if (!failed(status) && has_delivered_malware(change->before)) {
        status =
            convicted_files_find(looker->look->store, change->before, change->scratch, &before);
    }
    uint64_t other_sequence = before.count > 0 ? change->before_sequence : 0;
    for (size_t i = 0; !failed(status) && i < after.count; i++) {
        const bool was_found =
            after.is_guess ? before.count > 0 : convicted_files_include(&before, &after.items[i]);
        status = add_malware(looker, change, &after.items[i], was_found, other_sequence);
        if (!was_found) {
            other_sequence = change->view->sequence;
        }
    }
    return status;
}

/* ---- Watches ---- */

/* Below CASE_ALERT_LEVEL, the news of a case raises alerts as a watch does. */
static struct status add_hit(struct looker *looker, struct case_hit found,
                             const struct change *change, bool was_found)
{
    const bool is_request = is_web(change->after);
    struct buffer search = {0};
    watch_hit_print(&found.watch, &found.hit, is_request, &search);
    struct alert_finding finding = {
        .kind = is_request ? ALERT_WEB : ALERT_MAIL,
        .watch = found.watch.name,
        .search = buffer_slice(&search),
        .value = found.hit.indicator.text,
        .detail = is_request ? record_url_host(change->after->request.url) : change->after->subject,
        .casebook = found.watch.casebook,
        .is_guess = found.hit.is_guess,
    };
    if (found.news != CASE_NEWS_NONE && looker->look->level >= CASE_ALERT_LEVEL) {
        finding.kind = ALERT_CASE;
        finding.news = found.news;
    }
    const struct status status = add_message(looker, finding, change, was_found);
    buffer_release(&search);
    return status;
}

/* A removed copy counts as found, so that putting it back is no new delivery. */
static struct message_record without_removals(const struct message_record *message)
{
    struct message_record whole = *message;
    whole.removals = (struct slice){0};
    return whole;
}

/* `hits` are those of the stored watches. One of them may have the built-in watch's name, and so take its place. */
static bool is_phishing_watched(const struct watch_set *set, struct watch_hits hits)
{
    bool found = false;
    for (size_t i = 0; i < set->count; i++) {
        found |= slice_is(set->watches[i].watch.name, PHISHING_WATCH);
    }
    for (size_t i = 0; i < hits.count; i++) {
        found |= slice_has(set->watches[hits.items[i].watch].watch.search, PHISHING_TERM);
    }
    return found;
}

/* A later copy of a closed case's mail is delivered phishing, too. The judgement itself is no news. */
static bool has_delivered_judged(struct looker *looker, const struct change *change)
{
    size_t reached_before = 0;
    if (!change->is_judged) {
        return false;
    }
    if (change->before != NULL) {
        const struct message_record before = without_removals(change->before);
        reached_before = count_reached(&before);
    }
    return count_reached(change->after) > reached_before &&
           judgement_find(&looker->judgements, change->after).is_phishing;
}

static struct status look_for_phishing(struct looker *looker, const struct change *change,
                                       struct watch_hits hits)
{
    if (is_web(change->after) ||
        !(search_terms_match(&looker->watches->phishing, change->after) ||
          has_delivered_judged(looker, change)) ||
        has_delivered_malware(change->after) ||
        is_phishing_watched(&looker->watches->stored, hits)) {
        return OK;
    }
    const struct watch_view watch = {.name = slice_of(PHISHING_WATCH),
                                     .search = slice_of(PHISHING_SEARCH)};
    bool was_found = false;
    if (change->before != NULL) {
        const struct message_record before = without_removals(change->before);
        was_found = search_terms_match(&looker->watches->phishing, &before);
    }
    return add_hit(looker, (struct case_hit){.watch = watch}, change, was_found);
}

static struct case_hit match_cases(struct looker *looker, const struct change *change,
                                   const struct message_record *message)
{
    return case_watches_match(&looker->watches->cases, &looker->judgements, change->view, message,
                              change->is_judged, change->scratch);
}

/* A withdrawn look-alike mark counts as found, so that taking a clearing back is no new mail. */
static struct message_record without_clearings(const struct message_record *message,
                                               struct arena *arena)
{
    struct message_record marked = *message;
    marked.lookalikes.items =
        arena_alloc(arena, message->lookalikes.count, sizeof *marked.lookalikes.items);
    for (size_t i = 0; i < message->lookalikes.count; i++) {
        marked.lookalikes.items[i] = message->lookalikes.items[i];
        marked.lookalikes.items[i].imitated = message->lookalikes.items[i].domain;
    }
    return marked;
}

static struct status add_news(struct looker *looker, struct case_hit found,
                              const struct change *change)
{
    bool was_found = false;
    if (change->before != NULL) {
        const struct message_record before = without_removals(change->before);
        was_found = match_cases(looker, change, &before).news != CASE_NEWS_NONE;
    }
    return add_hit(looker, found, change, was_found);
}

/* A possible match that has become certain is news. */
static bool has_hit(struct watch_hits before, const struct watch_hit *hit)
{
    bool found = false;
    for (size_t i = 0; i < before.count; i++) {
        found |=
            before.items[i].watch == hit->watch && (hit->is_guess || !before.items[i].is_guess);
    }
    return found;
}

/* What a case hears of needs no second alert, neither as phishing nor from a watch of that case. */
static struct status look_for_watched(struct looker *looker, const struct change *change)
{
    const struct watch_set *set = &looker->watches->stored;
    const struct watch_hits after =
        watch_set_match(set, change->view, change->after, change->scratch);
    const struct case_hit news = match_cases(looker, change, change->after);
    struct watch_hits before = {0};
    struct watch_hits marked = {0};
    struct status status = looker->judgements.status;
    if (after.count > 0 && change->before != NULL) {
        before = watch_set_match(set, change->view, change->before, change->scratch);
        if (change->before->lookalikes.count > 0) {
            const struct message_record whole = without_clearings(change->before, change->scratch);
            marked = watch_set_match(set, change->view, &whole, change->scratch);
        }
    }
    for (size_t i = 0; !failed(status) && i < after.count; i++) {
        const struct watch_hit *hit = &after.items[i];
        const struct case_hit found = {.watch = set->watches[hit->watch].watch, .hit = *hit};
        if (news.news == CASE_NEWS_NONE || found.watch.casebook != news.watch.casebook) {
            status = add_hit(looker, found, change, has_hit(before, hit) || has_hit(marked, hit));
        }
    }
    if (failed(status)) {
        return status;
    }
    return news.news != CASE_NEWS_NONE ? add_news(looker, news, change)
                                       : look_for_phishing(looker, change, after);
}

/* ---- Accounts ---- */

static struct status note_account(struct looker *looker, const struct change *change)
{
    struct search_choice account;
    struct search_choice earlier;
    if (!account_of(change->after, change->scratch, &account) ||
        (change->before != NULL && account_of(change->before, change->scratch, &earlier))) {
        return OK;
    }
    struct account_activity *activity = looker->accounts;
    const struct account_activity *end = activity + looker->account_count;
    while (activity < end && (activity->account.kind != account.kind ||
                              !slice_equal(activity->account.text, account.text))) {
        activity++;
    }
    if (activity == end) {
        looker->account_count++;
        *activity =
            (struct account_activity){.account = account, .subject = change->after->subject};
        struct arena *arena = &looker->look->arena;
        keep_text(arena, &activity->account.text, SIZE_MAX);
        keep_text(arena, &activity->subject, STORE_ALERT_TEXT_SIZE_MAX);
    }
    account_activity_add(activity, change->after);
    return OK;
}

/* While the account's alert is open, it takes in all that the account sends. */
static struct status judge_account(struct looker *looker, struct account_activity *activity)
{
    struct alert_look *look = looker->look;
    struct buffer search = {0};
    struct status status = OK;
    account_print(activity->account, &search);
    struct slice person = slice_cut(activity->account.text, STORE_ALERT_TEXT_SIZE_MAX);
    struct alert_finding finding = {.kind = ALERT_ACCOUNT,
                                    .search = buffer_slice(&search),
                                    .people = {.items = &person, .count = 1},
                                    .value = person};
    bool is_unusual = false;
    finding.only_adds = alert_find_growing(looker->alerts, &finding, look->now_ms) != NULL;
    if (!finding.only_adds) {
        const struct account_source source = {look->store, &look->reach, look->through,
                                              look->accounts};
        status = account_judge(source, activity, &look->arena, &is_unusual);
    }
    if (!failed(status) && (finding.only_adds || is_unusual)) {
        finding.first_ms = activity->first_ms;
        finding.last_ms = activity->last_ms;
        finding.count = activity->count;
        finding.detail = activity->subject;
        finding.is_guess = activity->lacks_history;
        status = add_finding(look, &finding);
    }
    buffer_release(&search);
    return status;
}

/* ---- Records ---- */

enum news {
    NEWS_NONE,
    /* The record is of old mail, but the verdict on one of its files is not old. */
    NEWS_VERDICT,
    NEWS_LINES,
};

/* Keeps only the spans that may have records of the last LIVE_NEWS_MS. */
static struct status read_imports(struct looker *looker)
{
    struct alert_look *look = looker->look;
    union list_of_import_span all = {0};
    const struct status status =
        store_import_spans(look->store, &look->arena, (struct slice){0}, (struct slice){0}, &all);
    struct import_span *spans = all.items;
    looker->imports = (union list_of_import_span){.items = spans, .count = 0};
    looker->imports_through = number_max(look->last, looker->page_end);
    for (size_t i = 0; !failed(status) && i < all.count; i++) {
        if (spans[i].stored_at_ms + 2 * LIVE_NEWS_MS >= look->now_ms) {
            spans[looker->imports.count++] = spans[i];
        }
    }
    return status;
}

/* Whether lines of the record's appliance count, which began at `first_ms` and ended at `last_ms`. An import is known
 * by its period, because the revisions that the leader adds to its mail are not among its sequences. */
static struct status is_recent(struct looker *looker, const struct record_view *view,
                               uint64_t first_ms, uint64_t last_ms, bool *out)
{
    const uint64_t now_ms = looker->look->now_ms;
    *out = last_ms + LIVE_NEWS_MS >= now_ms;
    if (!*out || last_ms + IMPORT_NEWS_MS >= now_ms) {
        return OK;
    }
    const struct status status =
        view->sequence > looker->imports_through ? read_imports(looker) : OK;
    const struct import_span *spans = looker->imports.items;
    for (size_t i = 0; i < looker->imports.count && *out; i++) {
        *out = first_ms < spans[i].oldest_ms || first_ms > spans[i].newest_ms ||
               !slice_equal(spans[i].serial, view->serial);
    }
    return status;
}

/* Unless there is no news, `*record` is the decoded body. */
static struct status find_news(struct looker *looker, const struct record_view *view,
                               struct arena *arena, struct message_record *record, enum news *out)
{
    const struct alert_look *look = looker->look;
    const uint64_t first_ms = view->observed_at_ms;
    struct convicted_files files;
    bool counts = false;
    *out = NEWS_NONE;
    if (view->kind != RECORD_MESSAGE && first_ms + LIVE_NEWS_MS < look->now_ms) {
        return OK;
    }
    struct status status =
        codec_decode(&message_record_codec, CODEC_SHORT, view->body, arena, record);
    if (failed(status) || record_is_file_verdict(record)) {
        return status;
    }
    /* Old mail raises no alert, but it tells who the partners are. */
    if (look->domains != NULL && view->kind == RECORD_MESSAGE) {
        domain_look_note(look->domains, record, arena);
    }
    /* A scan in a wrong zone may be dated before its message, whose time it is stored with. */
    status = is_recent(looker, view, first_ms, number_max(first_ms, record->last_ms), &counts);
    if (failed(status) || counts) {
        *out = NEWS_LINES;
        return status;
    }
    if (!record_verdicts_have(record->verdicts.items, record->verdicts.count, "malware")) {
        return OK;
    }
    if (looker->verdicts_through != looker->page_end) {
        looker->verdicts_through = looker->page_end;
        looker->has_recent_verdict = convicted_files_may_be_newer(
            look->store, look->now_ms - number_min(look->now_ms, LIVE_NEWS_MS), arena);
    }
    if (!looker->has_recent_verdict) {
        return OK;
    }
    status = convicted_files_find(look->store, record, arena, &files);
    if (!failed(status)) {
        status = is_recent(looker, view, files.newest_ms, files.newest_ms, &counts);
    }
    *out = counts ? NEWS_VERDICT : NEWS_NONE;
    return status;
}

/* The messages of these revisions, as they were when the record `sequence` had been stored. */
static struct status stories_at(const struct codec_list *revisions, uint64_t sequence,
                                struct change *change, struct codec_list *out)
{
    struct arena *arena = change->scratch;
    const struct record_view *all = revisions->items;
    struct record_view *kept = arena_alloc(arena, revisions->count, sizeof *kept);
    size_t count = 0;
    for (size_t i = 0; i < revisions->count; i++) {
        if (all[i].sequence <= sequence) {
            kept[count++] = all[i];
        }
    }
    const struct status status =
        message_stories_group(&(struct codec_list){kept, count}, arena, out);
    /* An analyst's own judgement is no news to the analysts. */
    for (size_t i = 0; !failed(status) && i < out->count; i++) {
        struct message_record *whole = &((struct message_story *)out->items)[i].whole;
        change->is_judged |= whole->judgements.count > 0;
        whole->judgements.count = 0;
    }
    return status;
}

static const struct message_record *counted(const struct message_record *message)
{
    return is_web(message) || record_is_counted(message) ? message : NULL;
}

/* Set `before` if the message `*mid` was held, and `*mid` to its own original, or 0. */
static struct status read_held(struct store *store, struct change *change, uint64_t *mid)
{
    const struct record_view *view = change->view;
    const struct message_record original = {.mid = *mid};
    *mid = 0;
    char id[RECORD_ID_SIZE];
    struct story_query query = {.kind = view->kind,
                                .serial = view->serial,
                                .id = slice_of(message_record_id(&original, id))};
    struct status status = OK;
    /* The first revision is usually the held one, and hundreds of releases may follow it. */
    for (size_t i = 0; !failed(status) && change->before == NULL && i < STORY_REVISIONS_MAX; i++) {
        struct codec_list next = {0};
        status = store_story(store, change->scratch, &query, 1, &next);
        if (failed(status) || next.count == 0) {
            break;
        }
        const struct record_view *one = next.items;
        struct message_record *held = arena_alloc(change->scratch, 1, sizeof *held);
        query.from_revision = one->revision + 1;
        status = codec_decode(&message_record_codec, CODEC_SHORT, one->body, change->scratch, held);
        *mid = failed(status) || *mid != 0 ? *mid : message_original(held);
        if (!failed(status) && one->sequence < view->sequence &&
            message_disposition_is(held->disposition, MESSAGE_QUARANTINED) &&
            slice_equal(held->sender, change->after->sender)) {
            change->before = counted(held);
            change->before_sequence = one->sequence;
        }
    }
    return status;
}

/* A gateway may rewrite a message when it is released. The copy then continues the held message. */
static struct status read_held_original(struct store *store, struct change *change)
{
    struct status status = OK;
    uint64_t mid = change->after != NULL ? message_original(change->after) : 0;
    if (mid == 0 || count_reached(change->after) == 0) {
        return OK;
    }
    for (int i = 0; i < REWRITES_MAX && mid != 0 && change->before == NULL && !failed(status);
         i++) {
        status = read_held(store, change, &mid);
    }
    return status;
}

/* A release can come after retention has left the message's beginning only in the archive. */
static struct status read_archived(struct alert_look *look, const struct story_query *query,
                                   struct change *change)
{
    struct codec_list list = {0};
    const struct status status =
        archive_reach_stories(&look->reach, look->store, change->scratch, query, &list);
    const struct message_story *stories = list.items;
    for (size_t i = 0; !failed(status) && i < list.count; i++) {
        if (stories[i].newest.revision >= change->view->revision) {
            change->after = counted(&stories[i].whole);
            break;
        }
    }
    return status;
}

/* The next gateway's log may have been stored after this record. Its message then tells who has received the mail. */
static struct status read_route(struct store *store, struct codec_list revisions,
                                struct arena *arena, struct message_story *story)
{
    const struct record_view *last =
        (const struct record_view *)revisions.items + revisions.count - 1;
    struct codec_list list = {0};
    struct status status = OK;
    if (last->revision <= story->newest.revision) {
        return OK;
    }
    if (last->observed_at_ms == story->newest.observed_at_ms) {
        status = message_revisions_skip(store, arena, revisions.count - 1, &revisions);
    }
    if (!failed(status)) {
        status = message_stories_group(&revisions, arena, &list);
    }
    const struct message_story *now = list.items;
    size_t at = 0;
    while (!failed(status) && at < list.count && now[at].newest.revision < story->newest.revision) {
        at++;
    }
    if (!failed(status) && at < list.count &&
        message_count_relations(&now[at].whole, MESSAGE_HANDED_TO) > 0) {
        story->whole.relations = now[at].whole.relations;
        story->whole.passed_on = now[at].whole.passed_on;
        message_record_settle(&story->whole);
    }
    return status;
}

/* The newest revisions may begin with interim records, or with the change itself. Then a whole one must come first, or
 * earlier deliveries would seem new. */
static struct status add_base(struct store *store, struct story_query query,
                              const struct change *change, struct codec_list *revisions)
{
    const struct record_view *views = revisions->items;
    struct codec_list found = {0};
    query.below = views->revision;
    query.skips_interim = true;
    const struct status status = store_story(store, change->scratch, &query, 1, &found);
    const struct record_view *base = found.items;
    if (!failed(status) && found.count > 0 && base->sequence < change->view->sequence) {
        struct record_view *all = arena_alloc(change->scratch, revisions->count + 1, sizeof *all);
        all[0] = *base;
        memcpy(&all[1], views, revisions->count * sizeof *all);
        *revisions = (struct codec_list){all, revisions->count + 1};
    }
    return status;
}

/* A record with a roster is larger. So many revisions before it tell whether the last of them includes the others. */
#define LARGE_BODY_SIZE 2048U
#define PROBED_COUNT 3U

/* A change of a large mailing shows in the record and the revision before it. */
static struct status read_revisions(struct store *store, const struct story_query *query,
                                    const struct change *change, struct codec_list *out)
{
    struct story_query rest = *query;
    struct codec_list before = {0};
    struct status status = OK;
    if (change->view->body.size >= LARGE_BODY_SIZE) {
        rest.below = change->view->revision;
        rest.skips_interim = true;
        status = store_story(store, change->scratch, &rest, PROBED_COUNT, &before);
        rest = *query;
    }
    if (!failed(status) && before.count == PROBED_COUNT) {
        const uint64_t last = ((const struct record_view *)before.items)[PROBED_COUNT - 1].sequence;
        status = message_revisions_skip(store, change->scratch, PROBED_COUNT - 1, &before);
        rest.after_sequence = before.count == 1 && last < change->view->sequence ? last - 1 : 0;
    }
    if (!failed(status)) {
        status = store_story(store, change->scratch, &rest, STORY_REVISIONS_MAX, out);
    }
    return failed(status) || out->count < STORY_REVISIONS_MAX
               ? status
               : add_base(store, *query, change, out);
}

/* An appliance may have used the MID for several messages. */
static struct status read_change(struct alert_look *look, struct change *change)
{
    struct store *store = look->store;
    const struct record_view *view = change->view;
    const struct story_query query = {.kind = view->kind,
                                      .serial = view->serial,
                                      .id = view->id,
                                      .below = UINT64_MAX,
                                      .time_ms = view->observed_at_ms};
    struct codec_list revisions;
    struct codec_list list = {0};
    struct status status = read_revisions(store, &query, change, &revisions);
    if (!failed(status)) {
        status = stories_at(&revisions, view->sequence, change, &list);
    }
    struct message_story *story = list.items;
    size_t at = 0;
    while (!failed(status) && at < list.count && story[at].newest.revision < view->revision) {
        at++;
    }
    if (failed(status) || at == list.count) {
        return status;
    }
    status = read_route(store, revisions, change->scratch, &story[at]);
    if (failed(status)) {
        return status;
    }
    const struct message_record *after = &story[at].whole;
    size_t reached_before = 0;
    change->after = counted(after);
    if (story[at].revision_count == 1) {
        status = read_held_original(store, change);
    } else {
        status = stories_at(&revisions, view->sequence - 1, change, &list);
        if (!failed(status) && at < list.count) {
            story = list.items;
            change->before = counted(&story[at].whole);
            change->before_sequence = story[at].newest.sequence;
            reached_before = count_reached(&story[at].whole);
        }
    }
    const bool is_bare_release = !after->started && after->quarantine_events.count > 0 &&
                                 count_reached(after) > reached_before;
    return !failed(status) && is_bare_release &&
                   archive_reach_cut_ms(&look->reach, ARCHIVE_MAIL) > 0
               ? read_archived(look, &query, change)
               : status;
}

/* Old mail that a verdict has brought back from the archive is new to the cluster. Only the verdict is news. */
static void imply_before(struct change *change, struct message_record *out,
                         struct slice verdicts[MESSAGE_VERDICTS_MAX])
{
    const struct message_record *after = change->after;
    const struct slice *all = after->verdicts.items;
    *out = *after;
    out->verdicts = (union codec_texts){.items = verdicts};
    for (size_t i = 0; i < after->verdicts.count && i < MESSAGE_VERDICTS_MAX; i++) {
        if (!record_verdicts_have(&all[i], 1, "malware")) {
            verdicts[out->verdicts.count++] = all[i];
        }
    }
    change->before = out;
}

void alert_watches_release(struct alert_watches *watches)
{
    arena_release(&watches->arena);
    *watches = (struct alert_watches){.version = watches->version};
}

static struct status read_watches(struct store *store, struct alert_watches *watches)
{
    struct arena *arena = &watches->arena;
    struct codec_list watched;
    alert_watches_release(watches);
    struct status status = store_watched(store, arena, &watched);
    if (!failed(status)) {
        status = watch_set_init(&watches->stored, watched, arena);
    }
    if (!failed(status)) {
        status = case_watches_read(store, arena, &watches->cases);
    }
    if (!failed(status)) {
        status = search_terms_parse(slice_of(PHISHING_SEARCH), arena, &watches->phishing);
    }
    watches->is_read = !failed(status);
    return status;
}

static struct status prepare(struct looker *looker)
{
    struct alert_look *look = looker->look;
    looker->is_prepared = true;
    struct status status = store_flushed_alerts(look->store, &look->arena, &looker->alerts);
    if (!failed(status) && !look->watches->is_read) {
        status = read_watches(look->store, look->watches);
    }
    /* On a busy machine, a long list of indicators can take all the time, and leave each look one record. */
    looker->end_ms = clock_monotonic_ms() + LOOK_MS;
    return status;
}

/* A time ahead of the leader's clock holds nothing up for long. */
static bool is_just_stored(const struct alert_look *look, const struct record_view *view,
                           uint64_t wait_ms)
{
    return number_distance(look->now_ms, view->stored_at_ms) < wait_ms;
}

/* If the store cannot tell in time, the request counts as a click. */
static bool leads_to_picture(const struct alert_look *look, const struct message_record *request)
{
    struct report report = {.store = look->store, .end_at_ms = clock_monotonic_ms() + SECOND_MS};
    const bool leads = message_sample_leads_to_picture(&report, request);
    arena_release(&report.arena);
    return leads;
}

static bool waits_for_picture(const struct alert_look *look, const struct change *change)
{
    return message_sample_may_lead_to_picture(change->after) &&
           is_just_stored(look, change->view, REDIRECT_WAIT_MS);
}

/* Outgoing mail does not wait, because its next gateway is mostly a partner's. */
static bool waits_for_next_gateway(const struct alert_look *look, const struct change *change)
{
    uint64_t mids[MESSAGE_NEXT_MIDS_MAX];
    return is_just_stored(look, change->view, NEXT_GATEWAY_WAIT_MS) &&
           !slice_is(change->after->direction, "outgoing") &&
           message_awaited_mids(change->after, change->scratch, mids) > 0 && mids[0] != 0;
}

/* Putting a story together costs more than all the rest, and a web request is whole in its record. Only a later
 * verdict on its download is not. */
static bool may_matter(const struct alert_watches *watches, const struct record_view *view,
                       const struct message_record *record, struct arena *scratch)
{
    return view->kind == RECORD_MESSAGE ||
           record_verdicts_have(record->verdicts.items, record->verdicts.count, "malware") ||
           watch_set_match(&watches->stored, view, record, scratch).count > 0 ||
           watch_set_match(&watches->cases.web, view, record, scratch).count > 0;
}

static struct status look_at_record(struct looker *looker, const struct record_view *view,
                                    struct arena *scratch)
{
    struct change change = {.view = view, .scratch = scratch};
    enum news news = NEWS_NONE;
    struct message_record record;
    struct status status = find_news(looker, view, scratch, &record, &news);
    const bool is_new = news != NEWS_NONE;
    if (!failed(status) && is_new && !looker->is_prepared) {
        status = prepare(looker);
    }
    if (!failed(status) && is_new && may_matter(looker->watches, view, &record, scratch) &&
        !leads_to_picture(looker->look, &record)) {
        status = read_change(looker->look, &change);
    }
    if (!failed(status) && change.after != NULL) {
        looker->is_waiting = waits_for_picture(looker->look, &change) ||
                             waits_for_next_gateway(looker->look, &change);
    }
    if (failed(status) || change.after == NULL || looker->is_waiting) {
        /* A body that does not decode must not hold up the records after it. */
        return status.code == STATUS_INVALID ? OK : status;
    }
    struct message_record earlier;
    struct slice verdicts[MESSAGE_VERDICTS_MAX];
    status = look_for_malware(looker, &change);
    if (news == NEWS_VERDICT && change.before == NULL) {
        imply_before(&change, &earlier, verdicts);
    }
    if (!failed(status)) {
        status = look_for_watched(looker, &change);
    }
    return failed(status) ? status : note_account(looker, &change);
}

static bool has_space(const struct looker *looker)
{
    return looker->look->finding_count + looker->account_count + RECORD_FINDINGS_COUNT <=
               STORE_FINDINGS_MAX &&
           (looker->look->domains == NULL || domain_look_has_space(looker->look->domains));
}

static struct status look_at_page(struct looker *looker)
{
    struct alert_look *look = looker->look;
    struct arena arena = {0};
    struct arena scratch = {0};
    struct codec_list page = {0};
    uint64_t passed = look->through;
    struct status status = store_records_after(look->store, &arena, &passed, PAGE_COUNT, &page);
    const struct record_view *views = page.items;
    looker->page_end = passed;
    for (size_t i = 0; !failed(status) && i < page.count && !look->has_more; i++) {
        status = look_at_record(looker, &views[i], &scratch);
        arena_reset(&scratch);
        if (looker->is_waiting) {
            break;
        }
        look->through = views[i].sequence;
        look->has_more = !has_space(looker) || clock_monotonic_ms() >= looker->end_ms;
    }
    if (!look->has_more && !looker->is_waiting) {
        look->has_more = passed == look->through && page.count == 0;
        look->through = passed;
    }
    arena_release(&scratch);
    arena_release(&arena);
    return status;
}

struct status alert_look_run(struct alert_look *look)
{
    struct looker looker = {.look = look,
                            .watches = look->watches,
                            .judgements.reader.store = look->store,
                            .end_ms = clock_monotonic_ms() + LOOK_MS};
    struct status status = OK;
    while (!failed(status) && !look->has_more && !looker.is_waiting && look->through < look->last) {
        status = look_at_page(&looker);
    }
    for (size_t i = 0; !failed(status) && i < looker.account_count; i++) {
        status = judge_account(&looker, &looker.accounts[i]);
    }
    return status;
}
