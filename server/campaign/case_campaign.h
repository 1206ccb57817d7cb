/*
 * The campaign of a case, as it goes on after the containment. From any thread.
 *
 * Its mail is whatever the searches of the case's containments find, with no end in time. Its sites are the links and
 * hosts whose requests count as clicks. What is left (case_remains.h) and the alerts of an open case
 * (alerts/case_watches.h) both begin here, so that an alert is about something that the case shows.
 *
 * After a triage, the sites are the case's observables: the analyst has chosen them. A search may name a partner's
 * domain, whose visitors have not clicked. So the sites of a search are the new links and hosts in its mail, and a
 * domain counts only if somebody adds it to the case later.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_CASE_CAMPAIGN_H
#define SERVER_CASE_CAMPAIGN_H

#include "protocol/wave.h"
#include "store/store.h"

struct case_campaign {
    union codec_texts searches;
    /* The searches begin here. The first message that a containment found is at `first_ms`. */
    uint64_t since_ms;
    uint64_t first_ms;
    /* Records up to this sequence were stored before the case. 0 if the case is older than WAVE_WATCH_LEVEL. */
    uint64_t sequence;
    /* Of struct case_observable: the sites, and after a triage the addresses that get replies. */
    union list_of_case_observable telling;
    bool is_of_search;
    /* A set of case_marks_key(): the messages that a containment has released. */
    union codec_texts harmless;
};

/* False if `wave` is empty, or if the containments have only released mail. `*out` lies in `arena`, and borrows. */
bool case_campaign_of(const struct case_view *view, struct slice wave, struct arena *arena,
                      struct case_campaign *out);

/* The same of a decoded wave. */
void case_campaign_init(struct case_campaign *campaign, const struct case_view *view,
                        const struct rpc_wave *wave, struct arena *arena);

/*
 * A containment makes its mail a threat, which its own search might then miss. This one still finds it:
 *
 *     from:eve class:clean      from:eve class:clean or verdict:analyst
 *     from:eve -class:threat    from:eve
 */
struct slice case_campaign_widen_search(struct slice search, struct arena *arena);

/* Whether a containment has released the message. */
bool case_campaign_has_released(const struct case_campaign *campaign,
                                const struct message_record *message);

#endif
