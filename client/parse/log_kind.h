/*
 * What a file is, judged by how it begins: people give the wrong one, or one that an editor saved.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef LOG_KIND_H
#define LOG_KIND_H

#include "base/slice.h"

enum log_kind {
    LOG_KIND_UNKNOWN, /* Text of no kind that we know, or too little of it. */
    LOG_KIND_MAIL,
    LOG_KIND_CEF,     /* Consolidated event logs. */
    LOG_KIND_ACCESS,  /* Access logs of a web proxy. */
    LOG_KIND_SCANNER, /* Of the AMP or the anti-virus engine. */
    LOG_KIND_COMPRESSED,
    LOG_KIND_ARCHIVE, /* zip or tar. */
    LOG_KIND_BINARY,
    LOG_KIND_CR, /* Its lines end with a carriage return only. */
    LOG_KIND_UTF16_LE,
    LOG_KIND_UTF16_BE,
};

enum log_kind log_kind_of(struct slice head);

/* "a consolidated event log (CEF)", for sentences. Never NULL. */
const char *log_kind_name(enum log_kind kind);

/* UTF-16 as UTF-8, in chunks that may end anywhere. Zero-initialised but for `is_big`. */
struct utf16_reader {
    bool is_big; /* The high byte comes first. */
    bool is_odd; /* `byte` is half of a unit. */
    unsigned char byte;
    uint32_t high; /* First half of a pair, or 0. */
};

/* Append a chunk to `out`, without the mark. What is no character becomes U+FFFD. False when memory
 * runs out. */
bool utf16_read(struct utf16_reader *reader, struct slice chunk, struct buffer *out);

#endif
