/*
 * The walks of report.affected.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "affected_people.h"

#include <stdlib.h>
#include <sys/param.h>

#include "affected_cautions.h"
#include "affected_tally.h"
#include "base/array.h"
#include "base/clock.h"
#include "base/number.h"
#include "base/text.h"
#include "catalogue/message_actions.h"
#include "catalogue/notes.h"
#include "link_history.h"
#include "link_requests.h"
#include "message_sample.h"
#include "protocol/header_address.h"
#include "protocol/link.h"
#include "protocol/note_list.h"
#include "protocol/record_making.h"
#include "protocol/record_result.h"
#include "protocol/search_results.h"
#include "protocol/sender_tag.h"
#include "search/message_copies.h"

/* The clocks of a gateway and a proxy differ, so a click may seem to come before its message. */
#define CLOCK_SLACK_MS UINT64_C(900000)

/* The first walk leaves this much of the report's time to the others. */
#define LINKS_MS 1500

/* A link in a message. Those of one message follow each other. */
struct mention {
    uint64_t message_number;
    /* NULL if its host stands for it, or there was no space. */
    const struct affected_link *url;
    struct affected_link *host;
};

struct gathering {
    struct report *report;
    const struct search_plan *plan;
    /* NULL for a search. */
    const struct affected_campaign *campaign;
    struct message_finder finder;
    /* The caller's. */
    struct affected_tally *tally;
    struct affected_links urls;
    struct affected_links hosts;
    /* The hosts again, to be probed as senders. Empty until a link may be a footer. */
    struct affected_links senders;
    /* Of struct mention. */
    struct buffer mentions;
    uint64_t message_count;
    /* Of the messages that the plan finds, those that reports count, or that stand for their copies. */
    uint64_t counted_count;
    /* Of the member that is being added. */
    bool may_quote_bait;
    /* Where replies to a campaign would go, and the time of its first message. */
    struct affected_links addresses;
    /* Mail to any address of these look-alike domains is a reply. */
    struct affected_links lookalikes;
    uint64_t first_ms;
    /* The one that is being looked up. */
    struct affected_link *link;
    bool is_new_host;
    /* What visit_host() needs of a host that is not new: connections, and the pages of `urls`. */
    struct visit_sieve pages;
    /* What the caller gave, also if that is a search, which has no `campaign`. */
    const struct affected_campaign *given;
    /* In the first walk: web requests that the search finds are clicks. */
    bool takes_requests;
    bool takes_copies;
    bool has_aged_holds;
    bool is_complete;
};

static uint64_t start_of_campaign(const struct gathering *gathering)
{
    const uint64_t from_ms = gathering->plan->period.from_ms;
    return from_ms != 0 ? from_ms : number_minus(gathering->first_ms, AFFECTED_LEAD_MS);
}

static bool is_web(const struct message_record *record)
{
    return record_form_of(record)->kind == RECORD_WEB;
}

/* ---- Familiar links ---- */

enum probe_depth { PROBE_TO_FIRST_FOUND, PROBE_TO_ONSET };

static enum familiarity probe(struct gathering *gathering, struct affected_links *links,
                              struct search_choice (*choice_of)(struct slice value),
                              struct affected_link *link, enum probe_depth depth)
{
    struct report *report = gathering->report;
    struct link_history history = {
        .report = report, .search = gathering->plan, .links = links, .choice_of = choice_of};
    if (gathering->campaign != NULL) {
        history.memory = gathering->campaign->link_memory;
    }
    const uint64_t archive_before_ms = report->archive_ms;
    const enum familiarity found = depth == PROBE_TO_ONSET && gathering->campaign == NULL
                                       ? link_history_trace(&history, link)
                                       : link_history_find(&history, link);
    /* The walk that is under way does not pay for the archive either. */
    gathering->finder.end_at_ms += report->archive_ms - archive_before_ms;
    gathering->is_complete =
        gathering->is_complete && found != FAMILIARITY_UNKNOWN && !link->is_doubtful;
    return found;
}

/* What cannot be judged is taken as telling, so that no click is hidden. */
static bool tells(enum familiarity familiarity)
{
    return familiarity == FAMILIARITY_NEW || familiarity == FAMILIARITY_UNKNOWN;
}

/* The host of a link, or the domain above it that the campaign has. NULL if there is no space. */
static struct affected_link *add_host(struct gathering *gathering, struct slice url, uint64_t at_ms)
{
    const struct slice name = record_url_host(url);
    const size_t given_count = gathering->campaign != NULL ? gathering->campaign->hosts.count : 0;
    struct affected_link *host = affected_links_find_host(&gathering->hosts, given_count, name);
    if (host != NULL && host->familiarity != FAMILIARITY_KNOWN) {
        return host;
    }
    return affected_links_add(&gathering->hosts, gathering->report, affected_host_choice(name).kind,
                              name, at_ms);
}

/* Takes NULL. */
static enum familiarity judge_host(struct gathering *gathering, struct affected_link *host)
{
    if (host == NULL) {
        return FAMILIARITY_UNKNOWN;
    }
    if (host->familiarity == FAMILIARITY_UNKNOWN) {
        host->familiarity =
            probe(gathering, &gathering->hosts, affected_host_choice, host, PROBE_TO_FIRST_FOUND);
    }
    return host->familiarity;
}

static bool is_always_beside_new_host(struct gathering *gathering, const struct affected_link *url)
{
    const struct mention *all = (const struct mention *)(const void *)gathering->mentions.data;
    const size_t count = gathering->mentions.size / sizeof *all;
    bool stands_alone = false;
    for (size_t begin = 0, end = 0; begin < count && !stands_alone; begin = end) {
        for (; end < count && all[end].message_number == all[begin].message_number; end++) {
            stands_alone |= all[end].url == url;
        }
        for (size_t i = begin; i < end && stands_alone; i++) {
            stands_alone = judge_host(gathering, all[i].host) != FAMILIARITY_NEW;
        }
    }
    return !stands_alone;
}

static bool has_sent_mail(struct gathering *gathering, const struct affected_link *host,
                          enum probe_depth depth)
{
    struct affected_links *senders = &gathering->senders;
    const size_t missing_count = senders->count == 0 ? gathering->hosts.count : 0;
    for (size_t i = 0; i < missing_count; i++) {
        const struct affected_link *one = &gathering->hosts.items[i];
        const struct search_choice choice = affected_sender_of_site(one->value);
        if (search_choice_is_key(&choice)) {
            (void)affected_links_add(senders, gathering->report, RECORD_KEY_DOMAIN, one->value,
                                     one->first_ms);
        }
    }
    for (size_t i = 0; i < senders->count; i++) {
        if (slice_equal(senders->items[i].value, host->value)) {
            return probe(gathering, senders, affected_sender_of_site, &senders->items[i], depth) ==
                   FAMILIARITY_KNOWN;
        }
    }
    return false;
}

/* Tracing costs most, so it comes last. Other hosts are not traced: if they became new, a click would be hidden. */
static bool is_footer(struct gathering *gathering, const struct affected_link *url)
{
    struct affected_link *host = add_host(gathering, url->value, url->first_ms);
    return judge_host(gathering, host) == FAMILIARITY_KNOWN &&
           has_sent_mail(gathering, host, PROBE_TO_FIRST_FOUND) &&
           is_always_beside_new_host(gathering, url) &&
           has_sent_mail(gathering, host, PROBE_TO_ONSET);
}

static struct search_choice url_choice(struct slice url)
{
    return (struct search_choice){RECORD_KEY_URL, url};
}

static bool url_tells(struct gathering *gathering, struct affected_link *url)
{
    if (url->familiarity == FAMILIARITY_UNKNOWN && !url->is_judged) {
        const enum familiarity found =
            probe(gathering, &gathering->urls, url_choice, url, PROBE_TO_ONSET);
        url->familiarity = tells(found) && is_footer(gathering, url) ? FAMILIARITY_KNOWN : found;
        url->is_judged = true;
    }
    return tells(url->familiarity);
}

static bool has_telling_url(struct gathering *gathering, struct slice host)
{
    bool found = false;
    for (size_t i = 0; i < gathering->urls.count && !found; i++) {
        struct affected_link *url = &gathering->urls.items[i];
        found = slice_equal(record_url_host(url->value), host) && url_tells(gathering, url);
    }
    return found;
}

static bool is_visit_of(struct search_choice choice, const struct message_record *record)
{
    if (choice.kind != RECORD_KEY_URL) {
        return false;
    }
    struct arena arena = {0};
    const struct link_parts link = link_parts_of(choice.text, &arena);
    const struct link_request request = link_request_of(record, &arena);
    const bool belongs = link_visit_of(&link, &request) != LINK_VISIT_NONE;
    arena_release(&arena);
    return belongs;
}

/* A search for a link or its domain asks for its visitors, even if the link is familiar. */
static bool is_asked_for(const struct gathering *gathering, const struct message_record *request)
{
    const struct search_terms *terms = &gathering->plan->terms;
    bool found = gathering->takes_requests && search_terms_match(terms, request);
    for (size_t i = 0; i < terms->count && !found; i++) {
        const struct search_term *term = &terms->items[i];
        for (size_t k = 0; k < term->count && !term->excludes && !found; k++) {
            const enum key_form form = key_row_get(term->choices[k].kind)->form;
            found = (form == FORM_URL || form == FORM_DOMAIN || form == FORM_IP) &&
                    (record_answers(request, term->choices[k].kind, term->choices[k].text) ||
                     is_visit_of(term->choices[k], request));
        }
    }
    return found;
}

/* ---- Web requests ---- */

static enum affected_list list_of_request(const struct link_request *request)
{
    if (request->is_picture) {
        return AFFECTED_PICTURES;
    }
    if (!record_answers(request->record, RECORD_KEY_DISPOSITION, slice_of("allowed"))) {
        return AFFECTED_BLOCKED;
    }
    return request->seen == LINK_VISIT_PAGE ? AFFECTED_CLICKED : AFFECTED_SAME_HOST;
}

/* The proxy's demand for a password is no click: the request comes again, with its user. `link` is the link or the host
 * that the request counts for, or NULL. */
static struct status add_request(struct gathering *gathering, const struct message_story *story,
                                 struct affected_link *link, bool is_telling)
{
    const struct message_record *record = &story->whole;
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    struct slice url;
    const bool is_wrapped = link_unwrap(record->request.url, buffer, &url);
    if (!is_wrapped) {
        url = record->request.url;
    }
    const struct slice host = record_url_host(url);
    struct arena arena = {0};
    struct link_request request = link_request_of(record, &arena);
    request.is_picture =
        request.is_picture || message_sample_leads_to_picture(gathering->report, record);
    const enum affected_list list = list_of_request(&request);
    if (link != NULL && !request.is_picture) {
        link->requests++;
    }
    union list_of_record_result results;
    record_results(record, &arena, &results);
    const struct record_result *result = results.items;
    if (request.seen != LINK_VISIT_NONE &&
        !slice_equal(result->cause, slice_of(RESULT_CAUSE_LOGIN))) {
        affected_tally_add(gathering->tally,
                           (struct meeting){.list = is_telling ? list : AFFECTED_FAMILIAR,
                                            .person = record->request.user.size > 0
                                                          ? record->request.user
                                                          : record->sender_ip,
                                            .host = host.size > 0 ? host : url,
                                            .is_wrapped = is_wrapped,
                                            .is_post = slice_is(record->request.method, "POST"),
                                            .sequence = story->newest.sequence,
                                            .at_ms = record->start_ms,
                                            .detail = url});
    }
    arena_release(&arena);
    gathering->finder.is_full = gathering->tally->is_full;
    return gathering->report->status;
}

static struct status add_click(struct gathering *gathering, const struct message_story *story,
                               struct affected_link *url)
{
    const bool is_click = url_tells(gathering, url) || is_asked_for(gathering, &story->whole);
    return add_request(gathering, story, url, is_click);
}

static struct status visit_click(void *context, const struct message_story *story)
{
    struct gathering *gathering = context;
    return add_click(gathering, story, gathering->link);
}

static struct status visit_asked(void *context, const struct message_story *story)
{
    return add_request(context, story, NULL, true);
}

/* A campaign has no list of the visitors of familiar links. */
static bool is_looked_up(struct gathering *gathering, struct affected_link *url)
{
    return gathering->campaign == NULL || url_tells(gathering, url);
}

static struct status visit_host(void *context, const struct message_story *story)
{
    struct gathering *gathering = context;
    const struct message_record *record = &story->whole;
    struct arena arena = {0};
    const struct link_request request = link_request_of(record, &arena);
    const uint64_t until_ms =
        gathering->campaign != NULL ? UINT64_MAX : record->start_ms + CLOCK_SLACK_MS;
    struct affected_link *url = affected_links_find_page(&gathering->urls, &request, until_ms);
    arena_release(&arena);
    if (url != NULL && is_looked_up(gathering, url)) {
        const bool was_visited = record_answers(record, RECORD_KEY_URL, url->value);
        return was_visited ? OK : add_click(gathering, story, url);
    }
    if (gathering->is_new_host && request.seen != LINK_VISIT_NONE) {
        return add_request(gathering, story, gathering->link, true);
    }
    if (request.seen != LINK_VISIT_CONNECTION) {
        return OK;
    }
    return add_request(gathering, story, NULL,
                       has_telling_url(gathering, gathering->link->value) ||
                           is_asked_for(gathering, record));
}

/* ---- Mail ---- */

/* In a campaign, a new host stands for all its links, of which there may be one for each recipient. */
static bool stands_for_links(struct gathering *gathering, struct affected_link *host)
{
    return gathering->campaign != NULL && host != NULL &&
           judge_host(gathering, host) != FAMILIARITY_KNOWN;
}

static struct mention add_link(struct gathering *gathering, struct slice link, uint64_t at_ms)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    const struct slice url = link_target(link, buffer);
    struct mention mention = {.message_number = gathering->message_count};
    if (affected_is_banner(url)) {
        return mention;
    }
    mention.host = add_host(gathering, url, at_ms);
    const struct affected_campaign *campaign = gathering->campaign;
    if (mention.host != NULL && mention.host->familiarity == FAMILIARITY_UNKNOWN &&
        campaign != NULL && campaign->judge_host != NULL) {
        mention.host->familiarity = campaign->judge_host(campaign->context, mention.host->value);
    }
    /* A host that may only redirect does not stand for its links. */
    if (mention.host != NULL && mention.host->familiarity == FAMILIARITY_UNKNOWN &&
        affected_link_is_carrier(url)) {
        mention.host->familiarity = FAMILIARITY_KNOWN;
    }
    if (!stands_for_links(gathering, mention.host)) {
        mention.url =
            affected_links_add(&gathering->urls, gathering->report, RECORD_KEY_URL, url, at_ms);
    }
    return mention;
}

static bool leads_to_sender(struct slice link, struct slice sender)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    return affected_is_own_domain(record_url_host(link_target(link, buffer)),
                                  &(union codec_texts){.items = &sender, .count = 1});
}

/* A warning that quotes the bait also links to its author's site. */
static void add_links(struct gathering *gathering, const struct message_record *record)
{
    const struct record_observable *observables = record->observables.items;
    gathering->message_count++;
    for (size_t i = 0; i < record->observables.count; i++) {
        if (!slice_equal(observables[i].type, slice_of("url")) ||
            (gathering->may_quote_bait && leads_to_sender(observables[i].value, record->sender))) {
            continue;
        }
        const struct mention mention = add_link(gathering, observables[i].value, record->start_ms);
        if (!buffer_try_append(&gathering->mentions, &mention, sizeof mention)) {
            gathering->report->status = fail(STATUS_NO_MEMORY, "list the affected people");
        }
    }
}

static void add_address(struct gathering *gathering, struct slice address, uint64_t at_ms)
{
    (void)affected_links_add(&gathering->addresses, gathering->report, RECORD_KEY_RECIPIENT,
                             address, at_ms);
}

static void add_member(struct gathering *gathering, const struct message_record *record)
{
    /* Automatic replies go to the envelope sender as it is, and people write to it without its tag. */
    add_address(gathering, record->sender, record->start_ms);
    add_address(gathering, sender_strip_batv(record->sender), record->start_ms);
    add_address(gathering, header_address(record->from), record->start_ms);
    add_address(gathering, header_address(record->reply_to), record->start_ms);
    for (size_t i = 0; i < record->lookalikes.count; i++) {
        if (record->lookalikes.items[i].imitated.size > 0) {
            (void)affected_links_add(&gathering->lookalikes, gathering->report, RECORD_KEY_DOMAIN,
                                     record->lookalikes.items[i].domain, record->start_ms);
        }
    }
    if (record->start_ms < gathering->first_ms) {
        gathering->first_ms = record->start_ms;
    }
    gathering->may_quote_bait =
        gathering->campaign->on_member != NULL &&
        !gathering->campaign->on_member(gathering->campaign->context, record);
}

static enum affected_list list_of(enum delivery_state state)
{
    switch (state) {
    case DELIVERY_DELIVERED:
    case DELIVERY_REMOVED: return AFFECTED_RECEIVED;
    case DELIVERY_HELD:
    case DELIVERY_MAYBE_EXPIRED: return AFFECTED_HELD;
    case DELIVERY_WAITING:
    case DELIVERY_RELEASED: return AFFECTED_WAITING;
    case DELIVERY_STOPPED:
    case DELIVERY_DELETED:
    case DELIVERY_EXPIRED: return AFFECTED_STOPPED;
    case DELIVERY_MAYBE_HELD:
    case DELIVERY_CONTINUED:
    case DELIVERY_HANDED_ON:
    case DELIVERY_UNKNOWN: break;
    }
    return AFFECTED_UNKNOWN;
}

static void add_delivery(struct gathering *gathering, struct meeting meeting,
                         const struct delivery *delivery)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    char number[RECORD_ID_SIZE];
    meeting.list = list_of(delivery->state);
    meeting.is_removed = delivery->state == DELIVERY_REMOVED;
    meeting.is_stripped = delivery->is_stripped && delivery_has_arrived(delivery);
    if (!record_key_normalise(RECORD_KEY_RECIPIENT, delivery->outcome.recipient, buffer,
                              &meeting.person)) {
        meeting.person = delivery->outcome.recipient;
    }
    affected_tally_add(gathering->tally, meeting);
    gathering->has_aged_holds |= delivery->state == DELIVERY_MAYBE_EXPIRED;
    /* Mail that is on its way may have arrived by the time the list is used. */
    if (gathering->takes_copies && !meeting.is_removed && meeting.list != AFFECTED_HELD &&
        meeting.list != AFFECTED_STOPPED) {
        meeting.list = AFFECTED_COPIES;
        meeting.host =
            slice_of(message_record_id(&(struct message_record){.mid = meeting.sequence}, number));
        meeting.message_id = delivery->record->message_id;
        meeting.sender = delivery->record->sender;
        affected_tally_add(gathering->tally, meeting);
    }
}

static void add_message(struct gathering *gathering, const struct message_record *record,
                        union delivery_list deliveries, const struct message_story *counted)
{
    const size_t count =
        record->outcomes.count > 0 ? record->outcomes.count : record->recipients.count;
    struct meeting meeting = {.list = AFFECTED_UNKNOWN,
                              .sequence = counted->newest.sequence,
                              .at_ms = counted->whole.start_ms,
                              .detail = counted->whole.subject};
    uint64_t unnamed = record->cut ? number_minus(record->recipient_count, count) : 0;
    bool has_ended_here = false;
    if (gathering->takes_copies) {
        affected_cautions_add_own(&gathering->tally->own_messages, record);
    }
    for (size_t i = 0; count + unnamed > 0 && i < deliveries.count; i++) {
        if (deliveries.items[i].state != DELIVERY_CONTINUED) {
            unnamed += count > 0 && deliveries.items[i].outcome.recipient.size == 0;
            has_ended_here = true;
            add_delivery(gathering, meeting, &deliveries.items[i]);
        }
    }
    if (unnamed > 0 && has_ended_here && !record_is_replaced(record)) {
        meeting.unnamed = unnamed;
        affected_tally_add(gathering->tally, meeting);
    }
    add_links(gathering, record);
}

/* The member itself, or the last copy if copies have replaced it. Copies follow their originals. */
static const struct message_story *counted_for(const struct message_family *family, size_t index)
{
    size_t other = family->count;
    while (--other > index && record_is_replaced(&family->members[index]->whole)) {
        if (family->origins[other] == index) {
            index = other;
            other = family->count;
        }
    }
    return family->members[index];
}

/* The search finds only the original, as by a subject that was then changed. */
static bool stands_for_copies(const struct search_terms *terms, const struct message_family *family)
{
    bool stands = record_is_replaced(&family->members[0]->whole);
    for (size_t i = 1; i < family->count && stands; i++) {
        stands = !search_terms_match(terms, &family->members[i]->whole);
    }
    return stands;
}

static void add_family(struct gathering *gathering, struct message_family *family)
{
    bool is_excluded[MESSAGE_FAMILY_MAX] = {0};
    for (size_t i = 0; i < family->count; i++) {
        const struct message_record *record = &family->members[i]->whole;
        const struct message_record *original = &family->members[family->origins[i]]->whole;
        is_excluded[i] = i > 0 && (is_excluded[family->origins[i]] ||
                                   search_terms_exclude(&gathering->plan->terms, record));
        if (!is_excluded[i]) {
            add_message(gathering, record, family->deliveries[i], counted_for(family, i));
        } else if (!is_excluded[family->origins[i]] && record_is_replaced(original)) {
            /* The excluded copy would have told of the recipients whom the original rejected. */
            add_message(gathering, original, record_deliveries(original, 0, &family->arena),
                        counted_for(family, family->origins[i]));
        }
    }
}

/* A bcc filter may copy mail to a colleague, or to an archive outside. */
static bool is_colleagues_copy(struct gathering *gathering, const struct message_record *record)
{
    bool found = false;
    for (size_t i = 0; !found && record_is_bcc_copy(record) && i < record->recipients.count; i++) {
        found = affected_probe_incoming(gathering->report,
                                        record_address_domain(record->recipients.items[i])) ==
                FAMILIARITY_KNOWN;
    }
    return found;
}

static struct status visit_found(void *context, const struct message_story *story)
{
    struct gathering *gathering = context;
    if (is_web(&story->whole)) {
        return gathering->takes_requests ? add_request(gathering, story, NULL, true) : OK;
    }
    const struct affected_campaign *campaign = gathering->given;
    const bool is_hidden = search_terms_hide(&gathering->plan->terms, &story->whole);
    if ((is_hidden && !is_colleagues_copy(gathering, &story->whole)) ||
        (campaign != NULL && campaign->skips != NULL &&
         campaign->skips(campaign->context, &story->whole))) {
        return gathering->report->status;
    }
    struct message_family family;
    const struct status status =
        message_copies_follow(gathering->finder.store, gathering->finder.reach, story,
                              gathering->finder.end_at_ms, &family);
    gathering->is_complete &= !family.is_cut;
    if (gathering->campaign != NULL && !is_hidden) {
        add_member(gathering, &story->whole);
    }
    const size_t size_before = gathering->tally->meetings.size;
    if (!failed(status)) {
        add_family(gathering, &family);
    }
    const bool has_people = gathering->tally->meetings.size > size_before;
    gathering->counted_count +=
        record_is_counted(&story->whole) || (has_people && gathering->campaign == NULL &&
                                             stands_for_copies(&gathering->plan->terms, &family));
    arena_release(&family.arena);
    gathering->finder.is_full = gathering->tally->is_full;
    return failed(status) ? status : gathering->report->status;
}

/* ---- Replies ---- */

/* People write to a familiar address for other reasons, too. */
static struct status visit_reply(void *context, const struct message_story *story)
{
    struct gathering *gathering = context;
    struct affected_link *address = gathering->link;
    const struct message_record *record = &story->whole;
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    struct slice sender;
    if (slice_equal(record->direction, slice_of("incoming")) ||
        !record_key_normalise(RECORD_KEY_SENDER, sender_strip_batv(record->sender), buffer,
                              &sender)) {
        return OK;
    }
    if (address->familiarity == FAMILIARITY_UNKNOWN) {
        struct search_choice choices[] = {{RECORD_KEY_SENDER, address->value},
                                          {RECORD_KEY_FROM, address->value},
                                          {RECORD_KEY_RECIPIENT, address->value}};
        address->familiarity =
            affected_probe_choices(gathering->report, choices, COUNT(choices),
                                   affected_memory_before(start_of_campaign(gathering)));
    }
    if (address->familiarity != FAMILIARITY_KNOWN ||
        affected_tally_has_subject(gathering->tally, sender, record->subject)) {
        affected_tally_add(gathering->tally, (struct meeting){.list = AFFECTED_REPLIED,
                                                              .person = sender,
                                                              .sequence = story->newest.sequence,
                                                              .at_ms = record->start_ms,
                                                              .detail = record->subject});
    }
    gathering->finder.is_full = gathering->tally->is_full;
    return gathering->report->status;
}

/* ---- Walks ---- */

/* `sieve` may be NULL. */
static void walk(struct gathering *gathering, const struct search_plan *plan, uint64_t end_at_ms,
                 message_finder_visit visit, const struct visit_sieve *sieve)
{
    struct message_finder *finder = &gathering->finder;
    *finder = (struct message_finder){.end_at_ms = end_at_ms, .context = gathering, .visit = visit};
    const bool is_complete = sieve != NULL
                                 ? link_requests_walk(gathering->report, plan, sieve, finder)
                                 : affected_walk(gathering->report, plan, finder);
    gathering->is_complete &= is_complete;
}

/* The records of a link's key: replies if that is a recipient, and otherwise web requests. */
static void walk_link(struct gathering *gathering, struct affected_link *link,
                      enum record_key_kind kind, message_finder_visit visit)
{
    struct report *report = gathering->report;
    const bool is_reply = kind == RECORD_KEY_RECIPIENT;
    struct search_choice choices[] = {
        {kind, link->value},
        {RECORD_KEY_CLASS, slice_of(is_reply ? RECORD_CLASS_MAIL : RECORD_DIRECTION_WEB)}};
    struct search_plan plan = {
        .terms = {.items = {{.choices = &choices[0], .count = 1},
                            {.choices = &choices[1], .count = 1}},
                  .count = 2},
        .period.from_ms = is_reply ? link->first_ms : number_minus(link->first_ms, CLOCK_SLACK_MS)};
    if (gathering->campaign != NULL && !is_reply) {
        plan.period.from_ms = number_minus(start_of_campaign(gathering), CLOCK_SLACK_MS);
    }
    gathering->link = link;
    walk(gathering, &plan, report->end_at_ms, visit,
         visit == visit_host && !gathering->is_new_host ? &gathering->pages : NULL);
}

/* A search can have thousands of hosts, so it judges only those that somebody went to. Where the logs begin, every host
 * seems new, so it also asks who went there just before the mail. A campaign's hosts are judged already. */
static void walk_host(struct gathering *gathering, struct affected_link *host)
{
    struct report *report = gathering->report;
    const bool is_search = gathering->campaign == NULL;
    const struct period after = {.from_ms = number_minus(host->first_ms, CLOCK_SLACK_MS)};
    const struct period before = {number_minus(host->first_ms, AFFECTED_LEAD_MS), after.from_ms};
    if (is_search && affected_probe_requests(report, host->value, after) == FAMILIARITY_NEW) {
        return;
    }
    const bool was_in_use =
        is_search && affected_probe_requests(report, host->value, before) == FAMILIARITY_KNOWN;
    gathering->is_new_host = !was_in_use && tells(judge_host(gathering, host));
    if (gathering->is_new_host) {
        walk_link(gathering, host, affected_host_choice(host->value).kind, visit_host);
    } else if (is_search || has_telling_url(gathering, host->value)) {
        walk_link(gathering, host, link_host_key(host->value), visit_host);
    }
}

/* Requests for a link as it is written come first, because a busy host can take all the time. */
static void walk_requests(struct gathering *gathering)
{
    visit_sieve_add(&gathering->pages, LINK_VISIT_CONNECTION);
    for (size_t i = 0; i < gathering->urls.count; i++) {
        struct affected_link *url = &gathering->urls.items[i];
        visit_sieve_add(&gathering->pages, request_numbers_page(&url->parts));
        if (is_looked_up(gathering, url)) {
            walk_link(gathering, url, RECORD_KEY_URL, visit_click);
        }
    }
    if (gathering->takes_requests) {
        struct link_requests asked = {.context = gathering, .visit = visit_asked};
        link_requests_find(gathering->report, gathering->plan, &asked);
        gathering->is_complete &= !asked.is_partial && !gathering->tally->is_full;
    }
    for (size_t i = 0; i < gathering->hosts.count; i++) {
        walk_host(gathering, &gathering->hosts.items[i]);
    }
}

static void walk_replies(struct gathering *gathering)
{
    const struct affected_links *domains = &gathering->lookalikes;
    for (size_t i = 0; i < domains->count; i++) {
        struct buffer text = {0};
        buffer_print(&text, "@%.*s", SLICE_ARG(domains->items[i].value));
        struct affected_link anybody = {.value = report_keep_text(gathering->report, &text),
                                        .first_ms = domains->items[i].first_ms,
                                        .familiarity = FAMILIARITY_NEW};
        walk_link(gathering, &anybody, RECORD_KEY_RECIPIENT, visit_reply);
        gathering->link = NULL;
    }
    for (size_t i = 0; gathering->campaign != NULL && i < gathering->addresses.count; i++) {
        struct affected_link *address = &gathering->addresses.items[i];
        /* Those of the reported mail get replies even before they write themselves. */
        if (i < gathering->campaign->addresses.count) {
            address->first_ms = gathering->first_ms;
        }
        if (affected_links_find_host(domains, domains->count,
                                     record_address_domain(address->value)) == NULL) {
            walk_link(gathering, address, RECORD_KEY_RECIPIENT, visit_reply);
        }
    }
}

/* ---- The answer ---- */

static int compare_links(const void *left, const void *right)
{
    const struct rpc_affected_link *l = left;
    const struct rpc_affected_link *r = right;
    if (l->familiar != r->familiar) {
        return l->familiar ? 1 : -1;
    }
    if (l->requests != r->requests) {
        return l->requests < r->requests ? 1 : -1;
    }
    return slice_compare(l->link, r->link);
}

/* A search has judged only the links that somebody requested. */
static void list_links(const struct gathering *gathering, const struct affected_links *links,
                       union list_of_rpc_affected_link *out)
{
    for (size_t i = 0; i < links->count; i++) {
        const struct affected_link *link = &links->items[i];
        if (link->requests > 0 ||
            (gathering->campaign != NULL && link->familiarity == FAMILIARITY_NEW)) {
            out->items[out->count++] =
                (struct rpc_affected_link){.link = link->value,
                                           .familiar = link->familiarity == FAMILIARITY_KNOWN,
                                           .requests = link->requests};
        }
    }
}

union list_of_rpc_affected_list affected_people_list(struct report *report,
                                                     struct affected_tally *tally,
                                                     const struct rpc_affected_query *asked)
{
    const union list_of_rpc_affected_list lists =
        affected_tally_lists(tally, asked, &report->arena);
    affected_cautions_set(report, &tally->own_messages, lists);
    return lists;
}

static void make_answer(struct gathering *gathering, const struct rpc_affected_query *asked,
                        struct rpc_affected *out)
{
    struct arena *arena = &gathering->report->arena;
    enum affected_list last = AFFECTED_SAME_HOST;
    if (gathering->takes_copies) {
        last = AFFECTED_COPIES;
    } else if (gathering->campaign != NULL) {
        last = AFFECTED_REPLIED;
    } else if (asked->familiar ||
               slice_equal(asked->list, slice_of(affected_list_name(AFFECTED_FAMILIAR)))) {
        last = AFFECTED_FAMILIAR;
    }
    out->links.items = arena_alloc(arena, gathering->urls.count + gathering->hosts.count,
                                   sizeof(struct rpc_affected_link));
    list_links(gathering, &gathering->urls, &out->links);
    list_links(gathering, &gathering->hosts, &out->links);
    qsort(out->links.items, out->links.count, sizeof(struct rpc_affected_link), compare_links);
    if (out->links.count > RPC_AFFECTED_LINKS_MAX) {
        out->links.count = RPC_AFFECTED_LINKS_MAX;
    }
    affected_tally_sort(gathering->tally, asked, last, out);
    out->lists = affected_people_list(gathering->report, gathering->tally, asked);
    const bool shows_held = asked->list.size == 0 ||
                            slice_equal(asked->list, slice_of(affected_list_name(AFFECTED_HELD)));
    if (gathering->has_aged_holds && shows_held) {
        note_list_add(&out->freshness.notes, arena, CODED_HOLDS_MAYBE_EXPIRED(DELIVERY_HOLD_DAYS));
    }
}

static void gather(struct gathering *gathering, const struct rpc_affected_query *asked,
                   struct rpc_affected *out)
{
    struct report *report = gathering->report;
    gathering->is_complete = true;
    gathering->takes_copies = affected_is_copies(asked->list);
    gathering->first_ms = UINT64_MAX;
    /* Mail is removed by the list of copies, so that list may take as long as its caller waits. */
    if (gathering->takes_copies && !gathering->tally->lists_all && report->reach != NULL) {
        report->end_at_ms = MAX(report->end_at_ms, report->reach->end_at_ms);
    }
    walk(gathering, gathering->plan, report->end_at_ms - LINKS_MS, visit_found, NULL);
    for (size_t i = 0; gathering->campaign != NULL && i < gathering->campaign->more_plan_count;
         i++) {
        gathering->plan = &gathering->campaign->more_plans[i];
        walk(gathering, gathering->plan, report->end_at_ms - LINKS_MS, visit_found, NULL);
    }
    /* A case still knows its sites when its mail has expired. */
    if (gathering->campaign == NULL || gathering->first_ms != UINT64_MAX ||
        gathering->campaign->lists_all) {
        walk_requests(gathering);
        walk_replies(gathering);
    }
    if (!failed(report->status)) {
        make_answer(gathering, asked, out);
    }
    out->limited = !gathering->is_complete || gathering->urls.is_full || gathering->hosts.is_full ||
                   gathering->addresses.is_full;
    out->complete = !out->limited && out->unnamed == 0;
    buffer_release(&gathering->mentions);
}

/* Words are found in URLs, too, but whoever asks for a subject does not mean those requests. */
static bool asks_for_words(const struct search_terms *terms)
{
    bool found = false;
    for (size_t i = 0; i < terms->count; i++) {
        found = found ||
                (!terms->items[i].excludes && terms->items[i].choices[0].kind == RECORD_KEY_WORD);
    }
    return found;
}

/* Somebody received the mail and nobody clicked: say so if no request is stored that could have shown a click. */
static void note_unseen_clicks(const struct gathering *gathering, union list_of_rpc_note *notes)
{
    struct report *report = gathering->report;
    struct search_choice web = {RECORD_KEY_CLASS, slice_of(RECORD_DIRECTION_WEB)};
    uint64_t first_ms = UINT64_MAX;
    for (size_t i = 0; i < gathering->hosts.count; i++) {
        first_ms = MIN(first_ms, gathering->hosts.items[i].first_ms);
    }
    const struct period since = {.from_ms = number_minus(first_ms, CLOCK_SLACK_MS)};
    if (affected_probe_choices(report, &web, 1, since) == FAMILIARITY_NEW) {
        note_list_add(notes, &report->arena, CODED_REQUESTS_NOT_STORED());
    }
}

bool affected_people(struct report *report, const struct search_plan *plan,
                     const struct rpc_affected_query *asked, struct affected_tally *kept,
                     struct rpc_affected *out)
{
    struct affected_tally tally = {0};
    struct gathering gathering = {.report = report,
                                  .plan = plan,
                                  .tally = kept != NULL ? kept : &tally,
                                  .takes_requests = !asks_for_words(&plan->terms)};
    gather(&gathering, asked, out);
    affected_tally_release(&tally);
    /* The lists also have the people of further copies, which no other total includes. */
    if (gathering.counted_count > 0) {
        out->messages = gathering.counted_count;
    }
    const struct rpc_affected_list *lists = out->lists.items;
    const bool shows_clicks =
        asked->list.size == 0 ||
        slice_equal(asked->list, slice_of(affected_list_name(AFFECTED_CLICKED)));
    const bool lacks_clicks = !failed(report->status) && shows_clicks && !out->limited &&
                              out->requests == 0 && lists[AFFECTED_RECEIVED].people > 0;
    if (lacks_clicks && gathering.hosts.count > 0) {
        note_unseen_clicks(&gathering, &out->freshness.notes);
    }
    return lacks_clicks && gathering.hosts.count == 0;
}

void affected_people_of_campaign(struct report *report, const struct search_plan *plan,
                                 const struct rpc_affected_query *asked,
                                 const struct affected_campaign *campaign, struct rpc_affected *out)
{
    struct affected_tally tally = {.lists_all = campaign->lists_all};
    struct gathering gathering = {.report = report,
                                  .plan = plan,
                                  .campaign = campaign->is_search ? NULL : campaign,
                                  .given = campaign,
                                  .takes_requests =
                                      campaign->is_search && !asks_for_words(&plan->terms),
                                  .tally = campaign->kept != NULL ? campaign->kept : &tally,
                                  .urls = campaign->urls,
                                  .hosts = campaign->hosts,
                                  .addresses = campaign->addresses};
    gather(&gathering, asked, out);
    affected_tally_release(&tally);
}
