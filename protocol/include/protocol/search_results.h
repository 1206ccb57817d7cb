/*
 * Whose result a search asks for. `to:ann result:delivered` means delivered to Ann.
 *
 * A *result term* has a choice of result, reason, tls_out or tls_failure. A *recipient term* excludes nothing, and has
 * a choice that a recipient's address can answer. A term with both kinds of choice is neither, and is compared with
 * the whole message. The rules are:
 *
 * 1. Each recipient term needs a recipient for whom all result terms hold. A term that the message answers in another
 *    way, as its sender answers `address:`, names no recipient.
 * 2. If no recipient is named, result terms are about the whole message: `not result:delivered` reached nobody.
 * 3. What went on in a split or rewritten copy passes no exclusion of an outcome, since only the copy knows the
 *    outcome. A search for `result:split` asks for the originals themselves, and is exempt.
 * 4. An original that still counts for others does not count for a person who went on in a copy, as Ann does when she
 *    releases spam that is also held for Bob. Like all mail that does not count, it is found without a class only.
 * 5. Mail that a gateway has generated is no delivery of the mail that it is about. `result:delivered` and all answers
 *    about people leave it out, unless the search asks for it: by its class, sender `<>`, MID or recipient.
 * 6. An appliance stands for all mail that has passed it. Beside a MID it is the one that has given the MID.
 *
 * Rule 1 matters only for a *mixed* message: one with several keys of result, reason or tls_out, or with a failure of
 * TLS. Keys decide all others.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_SEARCH_RESULTS_H
#define PROTOCOL_SEARCH_RESULTS_H

#include "protocol/record_part.h"
#include "protocol/search_terms.h"

#define SEARCH_RESULT_VALUES_MAX 32

/* Which of the rules a search needs. */
struct result_rules {
    bool names_recipient;
    bool names_result;
    bool names_reason;
    bool names_tls;
    /* Rule 4: a recipient term is about no whole domain, and there is no result term. */
    bool follows_person;
    bool names_class;
    /* A result term asks for a rejection, or excludes: an original and its copy may match by the same recipient. */
    bool may_repeat_rejection;
    /* Rule 3, for a result term and for any other outcome, such as a class. */
    bool excludes_result;
    bool excludes_finding;
    /* Rule 5, for `result:delivered`. */
    bool hides_generated;
    /* Rule 6. */
    bool names_mid;
    bool names_appliance;
};

/* `ranked` is the key of a top list whose rows depend on each recipient's result, or NULL. */
struct result_rules search_results_rules(const struct search_terms *terms,
                                         const struct key_row *ranked);

/* Rule 5, for an answer about people. */
bool search_terms_hide(const struct search_terms *terms, const struct message_record *message);

bool search_key_is_recipient(enum record_key_kind kind);
bool search_key_is_tls(enum record_key_kind kind);
bool search_key_is_result(enum record_key_kind kind);

/* All values of result, reason or tls_out. Returns their number. */
size_t search_results_values(enum record_key_kind kind, struct slice out[SEARCH_RESULT_VALUES_MAX]);

bool search_term_is_result(const struct search_term *term);

/* Whether it is a result term that excludes. Only such a term can hold for a recipient but not for the message. */
bool search_term_excludes_result(const struct search_term *term);

/* As `class:generated` and `from:<>` do. */
bool search_choice_names_generated(const struct search_choice *choice);

bool search_terms_match(const struct search_terms *terms, const struct message_record *message);

/* The same for a caller who has compared all terms but those of search_term_excludes_result(). */
bool search_results_match(const struct search_terms *terms, const struct message_record *message);

/* For a message that matches: false if by rule 4 it does not count for the people whom the terms name. */
bool search_results_count(const struct search_terms *terms, const struct message_record *message);

/* All addresses for which it is false, normalised. They borrow from the message, or lie in `arena`. */
union codec_texts search_results_gone_on(const struct message_record *message, struct arena *arena);

/* Whether a message that matches was delivered to the recipients whom the terms name, or else to anybody. */
bool search_results_is_delivered(const struct search_terms *terms,
                                 const struct message_record *message);

/* Whether the terms hold that are no result terms. */
bool search_terms_match_others(const struct search_terms *terms,
                               const struct message_record *message);

/* What the result terms say of a message and of each of its recipients. */
struct result_match {
    /* By rules 1 and 2. `is_delivered` is that of search_results_is_delivered(). */
    bool matches;
    bool is_delivered;
    union part_list recipients;
    /* For each of them: all result terms hold. Nobody passes if a named recipient does not. */
    bool *passes;
};

/* The lists lie in `arena`. */
struct result_match search_results_compare(const struct search_terms *terms,
                                           const struct message_record *message,
                                           struct arena *arena);

/* Which of a message's parts of one kind answer a choice of the term, as an array in `arena`. NULL if the term is not
 * about these parts in this message: none of them answers it, or the message also does so in another way. */
const bool *search_term_mark(const struct search_term *term, const struct message_record *message,
                             enum key_part kind, union part_list parts, struct arena *arena);

#endif
