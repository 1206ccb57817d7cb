/*
 * The reports of affected people, and the triages, whose further pages a caller may still ask for. On the loop.
 *
 * A first page, which has no `after`, is always worked out anew. If one of its lists goes on, the tally is kept, and the
 * following pages of the same question are cut from it. So they show the store as the first page saw it. A page whose
 * tally is gone, or that comes to another node, is worked out anew and kept in turn: `after` is a place in the list,
 * and needs no state.
 *
 * Every role that may ask gets the same answer, and each page is a call that is checked and logged by itself.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_AFFECTED_PAGES_H
#define SERVER_AFFECTED_PAGES_H

#include "affected_tally.h"
#include "node/chore.h"

/* So many reports are kept, each for so long after its first answer. A further one displaces the oldest. */
#define AFFECTED_PAGES_KEPT_MAX 4U
#define AFFECTED_PAGES_KEPT_MS 60000U

struct kept_report {
    struct affected_tally tally;
    /* The first answer, a struct of the method's result. NULL until the report was kept. */
    void *answer;

    /* Private. */
    const struct codec *codec;
    struct buffer question;
    /* The list that was asked for; empty for all. */
    struct slice list;
    struct arena arena;
    /* Rises with each report that is begun; 0 if its question is not known. */
    uint64_t number;
    bool is_of_first_page;
    uint64_t end_at_ms;
};

struct affected_pages {
    /* It drops what is too old. */
    struct chore chore;
    /* Each may be NULL. */
    struct kept_report *kept[AFFECTED_PAGES_KEPT_MAX];
    uint64_t last_number;
};

void affected_pages_init(struct affected_pages *pages, struct chore_runner *runner);
void affected_pages_release(struct affected_pages *pages);

/* The report that has the page with this `list` and `after`, or else an empty one. It is the caller's, on any thread.
 * `question` has the call's other parameters. */
struct kept_report *affected_pages_take(struct affected_pages *pages, const struct codec *codec,
                                        const void *question, struct slice list,
                                        struct slice after);

/* Takes the report over, with the answer that was made of it, and that answer's lists. */
void affected_pages_keep(struct affected_pages *pages, struct kept_report *report,
                         const struct codec *codec, const void *answer,
                         union list_of_rpc_affected_list lists);

/* Takes NULL. */
void affected_pages_destroy(struct kept_report *report);

#endif
