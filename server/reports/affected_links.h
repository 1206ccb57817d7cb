/*
 * What the messages of a report lead to: their links, the hosts of those, and the addresses that a
 * reply would go to. Each is familiar if the site knew it before the messages, and otherwise tells.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_AFFECTED_LINKS_H
#define SERVER_AFFECTED_LINKS_H

#include "base/units.h"
#include "protocol/affected.h"
#include "protocol/link_visit.h"
#include "report.h"
#include "search/message_finder.h"
#include "search_count.h"

/* Of each set. */
#define AFFECTED_LINKS_MAX 2000

/* A campaign may begin so long before the message at hand. */
#define AFFECTED_LEAD_MS DAY_MS

/* So long before the mail, the start of a campaign is looked for. */
#define AFFECTED_ONSET_MS (7 * DAY_MS)

/* How far back the site remembers: a quarter, so that quarterly mail is familiar. */
#define AFFECTED_MEMORY_MS (90 * DAY_MS)

enum familiarity {
    FAMILIARITY_UNKNOWN,
    FAMILIARITY_NEW,
    FAMILIARITY_KNOWN,
    /* The analyst has switched it off. */
    FAMILIARITY_IGNORED,
};

struct affected_link {
    /* In its one form. */
    struct slice value;
    /* Only a URL has them. */
    struct link_parts parts;
    /* Of the first message that has it. */
    uint64_t first_ms;
    enum familiarity familiarity;
    uint64_t requests;
    /* It is not judged again, even if its familiarity is unknown. */
    bool is_judged;
    /* Once `is_probed`: what link_history_find() says. */
    enum familiarity history;
    bool is_probed;
    /* The week before the period was searched for its first message, or need not be. */
    bool is_traced;
    /* That search was incomplete. */
    bool is_doubtful;
    /* Of its oldest record that the archive was asked for; UINT64_MAX if there is none, 0 before asking. */
    uint64_t archived_ms;
};

/* Begins as zero. It lies in the report's arena. */
struct affected_links {
    struct affected_link *items;
    size_t count;
    /* One was left out. */
    bool is_full;
    /* Whether the logs have mail before the week that link_history_trace() searches. */
    enum familiarity mail_before_week;
};

/* The entry for the value's one form as a key of this kind, which is added if it is new. NULL if
 * it has no such form, or no space. */
struct affected_link *affected_links_add(struct affected_links *links, struct report *report,
                                         enum record_key_kind kind, struct slice value,
                                         uint64_t at_ms);

/* The entry for this host or a domain above it, among the first `count`; NULL if there is none. */
struct affected_link *affected_links_find_host(const struct affected_links *hosts, size_t count,
                                               struct slice host);

/* The URL that the request has opened, of those in mail up to `until_ms`; NULL if there is none. Of several, it is the
 * longest, which says the most. */
struct affected_link *affected_links_find_page(const struct affected_links *urls,
                                               const struct link_request *request,
                                               uint64_t until_ms);

/* Find a link to another site within `url`. `*out` may lie in `buffer`. */
bool affected_link_find_foreign(struct slice url, char buffer[RECORD_KEY_SIZE_MAX + 1],
                                struct slice *out);

/* Whether the link is a wrapper, or carries a link to another site. */
bool affected_link_is_carrier(struct slice url);

/* Whether `domain` is that of one of the recipients, which are texts, or lies below or above theirs. */
bool affected_is_own_domain(struct slice domain, const union codec_texts *recipients);

/* The key that finds a host with its subdomains, or the address that stands in its place. */
struct search_choice affected_host_choice(struct slice host);

/* The time in which something must have been seen to be familiar at `at_ms`. */
struct period affected_memory_before(uint64_t at_ms);

/* Walk through a plan with the report's store and archive. False if the walk was not completed. */
bool affected_walk(struct report *report, const struct search_plan *plan,
                   struct message_finder *finder);

/* The same for a walk that nearly always ends at its first message, so that no others are fetched. */
bool affected_walk_briefly(struct report *report, const struct search_plan *plan,
                           struct message_finder *finder);

/* Whether the plan finds anything. FAMILIARITY_UNKNOWN if the time ran out, or the archive may lack it. */
enum familiarity affected_probe(struct report *report, const struct search_plan *plan);

/* The same for any one of the choices. */
enum familiarity affected_probe_choices(struct report *report, struct search_choice *choices,
                                        size_t count, struct period period);

/* The same for web requests to a host or its subdomains. */
enum familiarity affected_probe_requests(struct report *report, struct slice host,
                                         struct period period);

/* The same for incoming mail to a domain. The site's domains are those that get some. */
enum familiarity affected_probe_incoming(struct report *report, struct slice domain);

/* As search_count(), but not exact if it misses what a probe would find, or the archive may lack some. */
struct search_count affected_count_earlier(struct report *report, const struct search_plan *plan,
                                           uint64_t reading_ms);

/* Finds the mail of the site's owner: from example.com, for that host and for www.example.com. */
struct search_choice affected_sender_of_site(struct slice host);

/* Whether such mail came in this time. Beside a new host, the link is then taken for a footer. */
bool affected_is_senders_page(struct report *report, struct slice url, struct period memory);

/* Of what is requested for a telling link or host. Without its fragment, a link may be familiar, but not
 * by the clicks of earlier victims. */
enum familiarity affected_familiarity_of_telling(struct report *report, struct slice value,
                                                 uint64_t since_ms);

/* Whether it is a link of the warnings that Microsoft 365 puts into a mail, and that replies quote. */
bool affected_is_banner(struct slice url);

#endif
