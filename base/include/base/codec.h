/*
 * Structs on the wire, as msgpack maps.
 *
 * A message is described once, by a table of its fields; encoding, decoding, limits, the
 * round-trip test, the fuzz dictionary and the protocol page all read that table. The build makes
 * most tables and their structs from schema files (base/schema/README.md). The macros at the end
 * are for the rest, such as a struct that only one source file knows.
 *
 * One table serves three dialects:
 *   CODEC_TAGS   log entries and stored values. Keys are the fields' numbers. Decoding is strict:
 *                a field that is not in the table is refused, for a replica that skipped it would
 *                diverge in silence.
 *   CODEC_SHORT  stored records. As CODEC_TAGS, but a text or number that occurs again may be written
 *                as -N: the value that begins N bytes before this one. It decodes CODEC_TAGS, too.
 *   CODEC_NAMES  RPC. Keys are the fields' names, so that any MessagePack client can read an
 *                answer without our tables. Unknown fields are ignored, so that old and new speak.
 *
 * Optional fields that hold their zero value (0, false, no bytes, no items) are left out and come
 * back as zero.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef BASE_CODEC_H
#define BASE_CODEC_H

#include <stddef.h>
#include <stdint.h>

#include "base/arena.h"
#include "base/slice.h"
#include "base/status.h"

enum codec_kind {
    CODEC_U64,     /* uint64_t; limit is the largest value. */
    CODEC_BOOL,    /* bool. */
    CODEC_TEXT,    /* struct slice, UTF-8 without NUL; limit is the largest size in bytes. */
    CODEC_BYTES,   /* struct slice; limit is the largest size in bytes. */
    CODEC_MESSAGE, /* The struct that `of` describes, embedded. */
    CODEC_LIST,    /* struct codec_list of the structs that `of` describes; limit is the largest
                      count. */
    CODEC_TEXTS,   /* struct codec_list of struct slice, each UTF-8 of at most CODEC_TEXTS_SIZE_MAX
                      bytes; limit is the largest count. */
};

#define CODEC_TEXTS_SIZE_MAX 2048 /* Bytes: the longest URL that trackers and browsers agree on. */
#define CODEC_DEPTH_MAX 7         /* Messages within messages. */

enum codec_dialect {
    CODEC_TAGS,
    CODEC_NAMES,
    CODEC_SHORT,
};

#define CODEC_SHORT_GAIN_MAX 4096 /* Bytes that it saves of one message, at most. */

struct codec_list {
    void *items; /* Array of `count` structs, or of struct slice. NULL if there are none. */
    size_t count;
};

/* A list whose item type the compiler knows. `any` is the same list, for code that takes lists of any type. */
#define CODEC_LIST_OF(name, type)                                                                  \
    union name { /* NOLINT(bugprone-macro-parentheses): a tag cannot have any. */                  \
        struct {                                                                                   \
            __typeof__(type) *items;                                                               \
            size_t count;                                                                          \
        };                                                                                         \
        struct codec_list any;                                                                     \
    }

CODEC_LIST_OF(codec_texts, struct slice);

struct codec;

/* The words that a text can hold. Any other text decodes too, because a later release may add one. */
struct codec_words {
    const char *name;
    const char *const *items;
    size_t count;
};

struct codec_field {
    uint8_t tag;   /* On the wire for ever: never renumbered, never reused. */
    uint8_t level; /* The feature level that added it, for codec_encode_at(); or 0. */
    enum codec_kind kind;
    bool optional;
    bool may_be_none; /* UINT64_MAX stands for an unknown number, and no bytes for no word. */
    size_t offset;    /* Of the member in its struct. */
    uint64_t limit;
    const struct codec *of; /* CODEC_MESSAGE and CODEC_LIST only. */
    const char *name;       /* The wire's name in CODEC_NAMES. */
    /* These two are for the reference and for clients' types, and may be NULL. */
    const struct codec_words *words;
    const char *meaning;
};

#define CODEC_FIELDS_MAX 64 /* Per message: the decoder has a bit for each. */

struct codec {
    const char *name;
    size_t size; /* Of the struct. */
    const struct codec_field *fields;
    size_t field_count;  /* At most CODEC_FIELDS_MAX. */
    const char *meaning; /* For the reference; may be NULL. */
};

/* clang-format off */
/* Whether both are structs, or both unions. */
#define CODEC_IS_LIKE(value, type) (__builtin_classify_type(value) == __builtin_classify_type(*(type *)0))

/* The kinds of field that a member can hold, as bits. */
#define CODEC_KINDS_OF(value) _Generic((value),                                                    \
    uint64_t:          1U << CODEC_U64,                                                            \
    bool:              1U << CODEC_BOOL,                                                           \
    struct slice:      1U << CODEC_TEXT | 1U << CODEC_BYTES,                                       \
    struct codec_list: 1U << CODEC_LIST | 1U << CODEC_TEXTS,                                       \
    union codec_texts: 1U << CODEC_TEXTS,                                                          \
    default:           (unsigned)CODEC_IS_LIKE(value, struct slice) << CODEC_MESSAGE |             \
                       (unsigned)(CODEC_IS_LIKE(value, union codec_texts) &&                       \
                                  sizeof(value) == sizeof(struct codec_list)) << CODEC_LIST)

/* As offsetof(), but does not compile unless the member's type fits the kind. */
#define CODEC_OFFSET(type, member, kind)                                                           \
    (offsetof(type, member) + 0 * sizeof(struct {                                                  \
        _Static_assert((CODEC_KINDS_OF(((type *)0)->member) & 1U << (kind)) != 0,                  \
                       "the type of " #member " does not fit " #kind);                             \
        char unused;                                                                               \
    }))
/* clang-format on */

#define CODEC_FIELD(type, tag_, member, kind_, limit_)                                             \
    {                                                                                              \
        .tag = (tag_), .kind = (kind_), .offset = CODEC_OFFSET(type, member, kind_),               \
        .limit = (limit_), .name = #member                                                         \
    }

#define CODEC_OPTIONAL(type, tag_, member, kind_, limit_)                                          \
    {                                                                                              \
        .tag = (tag_), .kind = (kind_), .optional = true,                                          \
        .offset = CODEC_OFFSET(type, member, kind_), .limit = (limit_), .name = #member            \
    }

/* A message or a list of messages. A list may be empty only if it is optional. */
#define CODEC_NESTED(type, tag_, member, kind_, limit_, of_)                                       \
    {                                                                                              \
        .tag = (tag_), .kind = (kind_), .offset = CODEC_OFFSET(type, member, kind_),               \
        .limit = (limit_), .of = (of_), .name = #member                                            \
    }

#define CODEC_NESTED_OPTIONAL(type, tag_, member, kind_, limit_, of_)                              \
    {                                                                                              \
        .tag = (tag_), .kind = (kind_), .optional = true,                                          \
        .offset = CODEC_OFFSET(type, member, kind_), .limit = (limit_), .of = (of_),               \
        .name = #member                                                                            \
    }

/* An optional field that a feature level has added to a command of a lower level. */
#define CODEC_SINCE(type, tag_, member, kind_, limit_, level_)                                     \
    {                                                                                              \
        .tag = (tag_), .level = (level_), .kind = (kind_), .optional = true,                       \
        .offset = CODEC_OFFSET(type, member, kind_), .limit = (limit_), .name = #member            \
    }

/* A field that the reference of the RPC shows. */
#define CODEC_EXPLAINED(type, tag_, member, kind_, limit_, optional_, of_, meaning_)               \
    {                                                                                              \
        .tag = (tag_), .kind = (kind_), .optional = (optional_),                                   \
        .offset = CODEC_OFFSET(type, member, kind_), .limit = (limit_), .of = (of_),               \
        .name = #member, .meaning = (meaning_)                                                     \
    }

#define CODEC(type, name_, fields_)                                                                \
    {                                                                                              \
        .name = (name_), .size = sizeof(type), .fields = (fields_),                                \
        .field_count = sizeof(fields_) / sizeof((fields_)[0])                                      \
    }

/*
 * Append the encoding of `value`, a struct of the type the codec describes, to `out`. Checks the
 * same limits as decoding does: STATUS_INVALID names the field that breaks one, STATUS_NO_MEMORY;
 * either leaves `out` as it was.
 */
MUST_USE struct status codec_encode(const struct codec *codec, enum codec_dialect dialect,
                                    const void *value, struct buffer *out);

/* The same in CODEC_TAGS for a reader of this feature level: fields of later levels are left out. */
MUST_USE struct status codec_encode_at(const struct codec *codec, uint64_t level, const void *value,
                                       struct buffer *out);

/* Make `value` borrow from nothing but `arena`, by copying its texts and lists there. `*size` gets an upper
 * bound of its size in CODEC_NAMES. Fails as codec_encode() does. */
MUST_USE struct status codec_keep(const struct codec *codec, void *value, struct arena *arena,
                                  size_t *size);

/*
 * Decode `input`, one complete msgpack map and nothing after it, into `*out`. Every field that is
 * not optional must be there, none twice. Any input is safe.
 *
 * Text and bytes in `*out` borrow from `input`; lists are allocated from `arena`. Fails with
 * STATUS_INVALID or STATUS_NO_MEMORY, leaving `*out` unspecified; the arena is the caller's to
 * release either way.
 */
MUST_USE struct status codec_decode(const struct codec *codec, enum codec_dialect dialect,
                                    struct slice input, struct arena *arena, void *out);

/* The same for the first map of `*input`, which is moved past it; what follows is not looked at. */
MUST_USE struct status codec_decode_next(const struct codec *codec, enum codec_dialect dialect,
                                         struct slice *input, struct arena *arena, void *out);

#endif
