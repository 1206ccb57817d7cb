/*
 * The list that the problems of a cluster are added to, by problems.c and problems_*.c. A check gives a
 * code and values; the sentences are in catalogue/problems.txt.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_PROBLEM_LIST_H
#define SERVER_PROBLEM_LIST_H

#include "catalogue/problems.h"
#include "node/daemon.h"
#include "protocol/protocol.h"
#include "views.h"

/* Every hole that a problem or a phrase has. The names are part of the RPC. */
/* clang-format off */
#define HOLES(TEXT, NUMBER, TIME, PHRASE) \
    TEXT(node) TEXT(other) TEXT(name) TEXT(id) TEXT(feed) TEXT(note) TEXT(scope) TEXT(version) \
    TEXT(other_version) TEXT(organisation) TEXT(other_organisation) TEXT(first_month) \
    TEXT(last_month) TEXT(kind) TEXT(log) TEXT(region) TEXT(other_region) TEXT(through) \
    TEXT(state) TEXT(error_code) TEXT(reason) TEXT(detail) TEXT(said) NUMBER(count) NUMBER(total) \
    NUMBER(limit) NUMBER(days) NUMBER(hours) NUMBER(percent) NUMBER(mib) NUMBER(other_mib) \
    NUMBER(inodes) NUMBER(number) NUMBER(other_number) TIME(at) TIME(from) TIME(until) TIME(now) \
    TIME(first_day) TIME(last_day) TIME(today) PHRASE(part) PHRASE(more) PHRASE(advice)
/* clang-format on */

#define HOLE_SLICE(name) struct slice name;
#define HOLE_NUMBER(name) uint64_t name;
#define HOLE_CODE(name) const char *name;

struct problem_values {
    HOLES(HOLE_SLICE, HOLE_NUMBER, HOLE_NUMBER, HOLE_CODE)
    struct coded cause; /* If it has a text, it fills {reason}. */
};

#define VALUES(...) (&(const struct problem_values){__VA_ARGS__})

struct problem_list {
    struct arena *arena;
    struct rpc_problem *items;
    size_t count;
    const char *about;        /* Of those that are added now. */
    struct slice topic;       /* Of the next one. */
    struct rpc_problem *last; /* NULL if there was no room for it. */
};

/* Name the next problem, so that `muster notify` recognises it, whichever node reports it. */
static inline void topic(struct problem_list *list, const char *word)
{
    list->topic = slice_of(word);
}

static inline void topic_of(struct problem_list *list, const char *word, struct slice name)
{
    list->topic = name.size == 0 ? view_text(list->arena, "%s:", word)
                                 : view_text(list->arena, "%s:%.*s", word, SLICE_ARG(name));
}

/* The values are copied; NULL if there are none. Nothing is added to a list that is full. */
void problem_list_add(struct problem_list *list, const char *code,
                      const struct problem_values *values);

static inline void add(struct problem_list *list, const char *code,
                       const struct problem_values *values)
{
    problem_list_add(list, code, values);
}

/* The one that was added last is more than a warning. */
static inline void severe(struct problem_list *list)
{
    if (list->last != NULL) {
        list->last->severe = true;
    }
}

/* Of a certificate that ends soon, or is over; nothing otherwise. `kind` is part of the topic. */
void problem_certificate(struct problem_list *list, const char *code, const char *kind,
                         struct slice name, uint64_t not_after_ms);

void problems_archive(struct daemon *daemon, struct problem_list *list);
/* Also fills in `view->backup`. */
void problems_backup(struct daemon *daemon, struct problem_list *list,
                     struct rpc_cluster_status *view);
void problems_certificates(struct daemon *daemon, struct problem_list *list);
void problems_credentials(struct daemon *daemon, struct problem_list *list,
                          const struct rpc_cluster_status *view);
void problems_entries(struct daemon *daemon, struct problem_list *list);
void problems_exposed(struct daemon *daemon, struct problem_list *list);
void problems_gaps(struct daemon *daemon, struct problem_list *list);
void problems_hosts(struct problem_list *list, const struct rpc_cluster_status *view);
void problems_key(struct daemon *daemon, struct problem_list *list);
/* Also fills in the end of its certificate. */
void problems_m365(struct daemon *daemon, struct problem_list *list,
                   struct rpc_cluster_status *view);
/* Also fills in the counts of alerts and cases. */
void problems_mail(struct daemon *daemon, struct problem_list *list,
                   struct rpc_cluster_status *view);
void problems_mailbox(struct daemon *daemon, struct problem_list *list);
void problems_registration(struct daemon *daemon, struct problem_list *list,
                           const struct rpc_registration *view);
void problems_transfer(struct daemon *daemon, struct problem_list *list,
                       const struct consensus_status *raft);
void problems_upgrade(struct daemon *daemon, struct problem_list *list,
                      const struct rpc_cluster_status *view);

/* False, and nothing is added, unless this node refuses a caller that may be its leader. */
bool problem_unknown_caller(struct daemon *daemon, struct problem_list *list);
void problems_web(struct daemon *daemon, struct problem_list *list);
void problems_widenings(struct daemon *daemon, struct problem_list *list);

/* `is_store_named`: another problem says already that the store is filling. */
void problems_retention(struct daemon *daemon, struct problem_list *list, bool is_store_named);

#endif
