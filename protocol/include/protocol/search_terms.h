/*
 * What a search asks for, and the text in which people write it (docs/reference/search.md):
 *
 *     from:ann to:bob or carla -subject:"out of office" invoice.pdf
 *
 * A message must match every term. A term is a list of choices, of which one must match, or none if
 * the term excludes. A choice is a question of record_question(). One typed value may stand for
 * several choices: from:ann is the envelope sender or the From header.
 *
 * since: and until: are no terms, but the period. Only a client knows its time zone, so the terminal
 * and the page take them out of the text. A node that meets them takes days in UTC.
 *
 * A request carries such a text as the value of the key "query". Earlier releases refuse that key,
 * whereas they would ignore a new field and answer another question.
 *
 * The parser removes the marks that chat programs and gateways put around an address, a domain, a link or a hash: **,
 * ++, _, ~~, single quotes, backticks and BLOCKED. A part of a domain, as in from:@ru, is refused. Before a plain
 * word, "not" is part of a subject. The keys reason, since and until count only in lower case and without a space
 * after the colon, because subjects have these words too.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_SEARCH_TERMS_H
#define PROTOCOL_SEARCH_TERMS_H

#include "protocol/period.h"
#include "protocol/schema/search.h"

#define SEARCH_READINGS_MAX 12

/* Bytes of what was typed that a refusal repeats. */
#define SEARCH_QUOTED_SIZE_MAX 40

/* The keys of a text, each with a blank before it. */
#define SEARCH_TEXT_KEYS " from " SEARCH_KEY_ADDRESS KEY_TEXT_NAMES

struct search_choice {
    enum record_key_kind kind;
    struct slice text;
};

struct search_term {
    bool excludes;
    struct search_choice *choices;
    size_t count;
    /* Of a case, whose addresses count as Reply-To where that is stored. Mail without one is no gap. */
    bool implies_reply_to;

    /* The rest is set only for a term of a text. This is its part of the text. */
    struct slice typed;
    /* The last tag, such as "[EXTERNAL]", that was left out before the words of a subject. */
    struct slice left_out_tag;
    /* What was understood, under the names that a text has for keys. */
    struct rpc_search_key *values;
    /* Where each value stands in `plain`, with its quotes. */
    struct slice *spans;
    size_t value_count;
    /* It has one value, whose key was chosen by its looks. */
    bool is_guess;
};

/* Zero asks for every message. */
struct search_terms {
    struct search_term items[SEARCH_TERMS_MAX];
    size_t count;

    /* The values of since: and until:, as typed; empty if there is none. */
    struct slice since;
    struct slice until;
    /* The last text without those, and with "or" between the values of a list. Every release
     * that takes a text reads this one alike. */
    struct slice plain;
    /* A wildcard was rewritten (search_pattern.h). */
    bool has_pattern;

    /* Set before parsing the text of a stored watch: what 0.4.0 took literally is not refused. */
    bool is_stored;
};

/*
 * Add the terms of a text, or those of a request's `key` and `also`. They lie in `arena`.
 * STATUS_INVALID says what is wrong, and how to write it.
 */
MUST_USE struct status search_terms_parse(struct slice text, struct arena *arena,
                                          struct search_terms *terms);
MUST_USE struct status search_terms_of(const struct rpc_search *search, struct arena *arena,
                                       struct search_terms *terms);

/* The period of since: and until:, with days in UTC. As with --until, its day or moment is included. */
struct period search_terms_period(const struct search_terms *terms, uint64_t now_ms);

static inline bool search_choice_is_implied(const struct search_term *term, size_t choice)
{
    return term->implies_reply_to && term->choices[choice].kind == RECORD_KEY_REPLY_TO;
}

/* The highest level of the keys that they ask for (key_table.h); 0 without a term. */
uint64_t search_terms_key_level(const struct search_terms *terms);

/* Add a term with one choice, whose text is borrowed. Fails as above. */
MUST_USE struct status search_terms_add(struct search_terms *terms, struct search_choice choice,
                                        struct arena *arena);

bool search_term_asks_for(const struct search_term *term,
                          bool (*is_meant)(enum record_key_kind kind));

/* One term against the whole message. For a search, see search_terms_match() in search_results.h. Excluded words are a
 * phrase, so that an exclusion takes no more than it names. */
bool search_term_matches(const struct search_term *term, const struct message_record *message);

/* Whether the message has these words one after the other, whatever signs stand between them. */
bool search_phrase_matches(const struct message_record *message, struct slice phrase);

/* Append the words of the subject that contain those of `parts`: "inv20931" for "20931". False if one is in none. */
bool search_words_complete(struct slice subject, struct slice parts, struct buffer *out);

/* Whether the message has what one of the terms excludes. */
bool search_terms_exclude(const struct search_terms *terms, const struct message_record *message);

/* The keys of a text under which a value may be meant, the likeliest first. At least one. */
size_t search_readings(struct slice value, const char *out[SEARCH_READINGS_MAX]);

/* Whether they are equal but for one letter too many, one missing, one wrong, or two swapped. */
bool search_is_slip(struct slice typed, struct slice name);

/* STATUS_INVALID for a key that is none of `names`, with the one that was probably meant. */
MUST_USE struct status search_key_refuse(struct slice name, const char *names, const char *advice);

/* The text without "hxxp" and "[.]" if that makes it an address, a link or the like; else itself. */
struct slice search_value_refang(struct slice text, struct arena *arena);

/* The text with other values for one key. `print` appends what replaces a value, or returns false to keep it.
 * A text that is no search stays as it is. */
struct slice
search_text_replace(struct slice text, const char *key, struct arena *arena, void *context,
                    bool (*print)(void *context, struct slice value, struct buffer *out));

/* Append a value, in quotes if it needs them to be taken literally. */
void search_value_quote(struct buffer *out, struct slice value);

/* Append `key:value` likewise. */
void search_value_print(struct buffer *out, struct slice key, struct slice value);

#endif
