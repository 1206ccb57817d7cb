/*
 * Questions that no key answers by equality, but the values of a key do: the beginning of an address, a domain with
 * its subdomains, and a network. Many messages share a value, so testing values is cheaper than reading messages.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_VALUE_QUESTION_H
#define PROTOCOL_VALUE_QUESTION_H

#include "protocol/record.h"

/* A bit for each kind of key whose values may be tested. */
#define VALUE_QUESTION_KINDS                                                                       \
    (1U << RECORD_KEY_SENDER | 1U << RECORD_KEY_RECIPIENT | 1U << RECORD_KEY_IP |                  \
     1U << RECORD_KEY_NETWORK)

/* A question holds for records with the keys of RECORD_DELIVERY_LEVEL or later. */
struct value_question {
    /* A record answers if one of its keys of these kinds does. 0 if values do not decide the question. */
    uint64_t kinds;
    /* A record with this key lacks some values, and must be compared whole. An address such as "postmaster" gives no key. */
    struct record_key incomplete;
    /* A value that top lists leave out may be the only one that answers, as a BATV tag answers "prvs". */
    bool needs_unranked;
    struct slice text;
};

/* The arguments are those of record_answers(). The text is borrowed. */
struct value_question value_question_of(enum record_key_kind kind, struct slice text);

bool value_question_admits(const struct value_question *question, struct slice value);

#endif
