/*
 * A code of the catalogue with its values: a failure, a problem, a note or a stored outcome.
 *
 * For the row `no_vote(node)` of catalogue/cluster.txt, the generated "catalogue/cluster.h" has
 *
 *     CODE_NO_VOTE           the code as a string, to recognise it
 *     CODED_NO_VOTE(node)    a draft: the code with its values, valid until the end of the block
 *
 * so an unknown code, a missing value or a value of the wrong type does not compile. A draft becomes
 * a status by fail_as(), or a `struct coded` by coded_make(). That is what is sent and stored, and
 * what a client words in its user's language and time zone.
 *
 * Memory comes from the given arena, and the process ends when it runs out. Any thread may call.
 *
 * Programs branch on codes, never on words. There are two exceptions: protocol/rpc/rpc_failure.c
 * reads a refusal's name in brackets, and catalogue/audit.txt reads the stored lines of the audit
 * log. A failure of fail(), such as a disk error, has only its number. The Japanese web interface
 * words that number, and shows the English beside it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef BASE_CODED_H
#define BASE_CODED_H

#include "base/arena.h"
#include "base/catalogue.h"
#include "base/codec.h"
#include "base/slice.h"
#include "base/status.h"

#define CODED_CODE_SIZE_MAX 48
#define CODED_NAME_SIZE_MAX 32   /* Of a value. Clients of 0.4.0 read no longer one in a problem. */
#define CODED_VALUE_SIZE_MAX 512 /* A longer text is cut. */
#define CODED_TEXT_SIZE_MAX 1024 /* Likewise. */
#define CODED_VALUES_MAX 12      /* A cause whose values do not fit keeps only its English. */
#define CODED_DEPTH_MAX 4        /* Causes within causes. */

/* What fills a hole. An absent value is empty, or 0. */
struct coded_value {
    struct slice name; /* The value "host" of the cause "reason" is named "reason.host". */
    struct slice text; /* Of a cause: its English. */
    uint64_t count;
    uint64_t at_ms;
    struct slice code; /* Of a cause, unless its words are another program's. */
};
CODEC_LIST_OF(list_of_coded_value, struct coded_value);
extern const struct codec coded_value_codec;

/* Zero-initialised says nothing. */
struct coded {
    struct slice code; /* Empty if there is only the text. */
    union list_of_coded_value values;
    struct slice text; /* In English, with times in UTC. What helps follows a newline. */
};
CODEC_LIST_OF(list_of_coded, struct coded);
extern const struct codec coded_codec;

/* ---- Drafts, for the generated macros ---- */

struct coded_argument {
    struct coded_value value;
    /* A cause is at most one of these. */
    const struct status *status;
    const struct coded *coded;
    const struct coded_draft *draft;
};

struct coded_draft {
    const char *code;
    const struct coded_argument *arguments;
    size_t count;
};

struct coded_argument coded_argument_slice(const char *name, struct slice text);
struct coded_argument coded_argument_string(const char *name, const char *text);
struct coded_argument coded_argument_count(const char *name, uint64_t count);
struct coded_argument coded_argument_time(const char *name, uint64_t at_ms);
struct coded_argument coded_argument_status(const char *name, const struct status *cause);
struct coded_argument coded_argument_coded(const char *name, const struct coded *cause);
struct coded_argument coded_argument_draft(const char *name, const struct coded_draft *cause);

/* clang-format off */
#define CODED_TEXT(name, text) _Generic((text),                                                    \
    struct slice: coded_argument_slice,                                                            \
    default: coded_argument_string)(name, text)
#define CODED_CAUSE(name, cause) _Generic((cause),                                                 \
    struct status *: coded_argument_status, const struct status *: coded_argument_status,          \
    struct coded *: coded_argument_coded, const struct coded *: coded_argument_coded,              \
    const struct coded_draft *: coded_argument_draft,                                              \
    struct slice: coded_argument_slice,                                                            \
    default: coded_argument_string)(name, cause)
/* clang-format on */
/* The plus sign refuses a pointer. */
#define CODED_COUNT(name, count) coded_argument_count(name, (uint64_t)(+(count)))
#define CODED_TIME(name, at_ms) coded_argument_time(name, at_ms)

/* ---- Making ---- */

/* Borrows nothing from the draft, and always fits coded_codec: bytes that are not text become "?". */
struct coded coded_make(struct arena *arena, const struct coded_draft *draft);

struct coded coded_copy(struct arena *arena, const struct coded *coded);

/* The value of the hole `name`; an empty one if it is absent. */
struct coded_value coded_value_get(const struct coded *coded, const char *name);

/* The cause in the hole `name`. Borrows from `coded`, and from `room` for its list. */
struct coded coded_cause_get(const struct coded *coded, const char *name,
                             struct coded_value room[CODED_VALUES_MAX]);

static inline bool coded_is(const struct coded *coded, const char *code)
{
    return slice_equal(coded->code, slice_of(code));
}

/* ---- Failures ---- */

/* A failure whose message is the English of the code. Where the message is cut, so are its values. */
MUST_USE struct status fail_as(enum status_code code, const struct coded_draft *draft);

/* The same for what was received or stored. An unknown code leaves only the text. */
MUST_USE struct status fail_coded(enum status_code code, const struct coded *coded);

/* The reverse. A status of fail() has only a text, and OK says nothing. */
struct coded coded_of_status(struct arena *arena, const struct status *status);

/*
 * A failure as the RPC sends it. The values are texts in the order of the row's holes, numbers and
 * times in decimal. Then follow, for each cause, its code (or an empty text) and its own values.
 */
struct coded_failure {
    struct slice name; /* The code; empty if it has none. */
    size_t value_count;
    struct slice values[STATUS_VALUES_MAX];
};

/* These two borrow from their arguments. */
struct coded_failure coded_failure_of_status(const struct status *status);
struct coded_failure coded_failure_of(struct arena *arena, const struct coded *coded);

/* Any failure is safe. Borrows nothing. */
struct coded coded_of_failure(struct arena *arena, const struct coded_failure *failure,
                              struct slice message);

/* ---- Wording ---- */

/* Zero-initialised is the style of the wire: English, 12345, and RFC 3339 in UTC. */
struct coded_style {
    enum language language;
    bool groups_digits; /* 12,345 */
    const void *context;
    void (*append_time)(const void *context, uint64_t at_ms, struct buffer *out);
};

/* Both end with a zero byte that is not counted. Values are not escaped for a terminal or Markdown. */
struct coded_words {
    struct slice what;
    struct slice help; /* May be empty. */
};

/* An unknown code gives the English text. Any decoded `coded` is safe. */
struct coded_words coded_word(struct arena *arena, const struct coded *coded,
                              const struct coded_style *style);

#endif
