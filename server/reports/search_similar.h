/*
 * Addresses and domains of stored mail that resemble what was typed: those of a person's name, and
 * those that a value just misses.
 *
 * The index knows whole values only. So the newest messages of a wider search are read, for a moment,
 * and what they name is compared. Finding nothing proves nothing.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_SEARCH_SIMILAR_H
#define SERVER_SEARCH_SIMILAR_H

#include "report.h"

#define SEARCH_SIMILAR_MAX 32

struct similar_value {
    /* In its one form, in the report's arena. */
    struct slice value;
    size_t count;
};

/* Those that were seen most come first. Zero-initialised is empty. */
struct similar_values {
    struct similar_value items[SEARCH_SIMILAR_MAX];
    size_t count;
    /* Only the newest of the messages were read. */
    bool is_partial;
};

/* The addresses that a name of one to three words may stand for, in mail of the period and
 * appliance of `asked`: "lena.fischer@", "fischer_lena@", "lfischer@", or any under that name in a
 * From header. */
void search_similar_to_name(struct report *report, const struct rpc_search *asked,
                            struct slice name, struct similar_values *out);

/* Add the addresses, in the messages of `wider`, that have the folded word as a part of their mailbox or name. */
void search_similar_to_word(struct report *report, const struct rpc_search *wider,
                            struct slice word, struct similar_values *out);

/* The senders, in the messages of `wider`, that a folded name may stand for. A company's name gives its domain:
 * "kite energy" gives "kite-energy.example" for bounce@mailer.kite-energy.example. */
void search_similar_to_sender(struct report *report, const struct rpc_search *wider,
                              struct slice name, struct similar_values *out);

/* Add the addresses and domains, in the messages of `wider`, that begin with the value, contain it,
 * or differ from it by a slip of the pen. */
void search_similar_to_value(struct report *report, const struct rpc_search *wider,
                             struct slice value, struct similar_values *out);

#endif
