/*
 * Noticing lines that lost their end on the way.
 *
 * Senders and relays of syslog cut a line at a fixed length, and do not mark it. There are three signs:
 *
 *   1. The line is *open*: it ends inside quotes or brackets, or where its format must go on. The parser of the
 *      format says so. This also shows the sender's limit.
 *   2. The line is as long as that limit. A longer line shows that the limit is gone.
 *   3. Line after line is as long as the sender's longest, and they end at different places. That shows a limit too.
 *      Equal length alone means nothing, because the lines of a mailing differ only in their numbers.
 *
 * So a line that is not open is taken for whole until its sender's limit is known.
 *
 * The record of a cut line keeps the values that are whole, and the beginning of a subject. Half an address, host,
 * file name or Message-ID is left out, and half a link gives only its host. A CEF line that has lost recipients counts
 * one unnamed recipient for all of them. The limit is learnt anew after each start, so a line that ends in an unquoted
 * value can leave half a value that no import removes.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef LINE_CUTS_H
#define LINE_CUTS_H

#include <stdint.h>

#include "base/slice.h"

/* No limit is lower: every receiver of syslog takes so many bytes (RFC 5424, 6.1). */
#define LINE_LIMIT_MIN 480U

/* Further senders share the last place. */
#define LINE_SENDERS_MAX 64U

struct line_sender {
    uint64_t name_hash;
    size_t limit; /* 0: none is known. */
    size_t size_max;
    /* The latest lines that are equally long. */
    size_t run_size;
    uint64_t run_since_ms;
    size_t last_word_size;
    unsigned moved_count; /* How many of them ended at another place than the line before. */
};

/* Zero-initialised is the beginning of a log. */
struct line_cuts {
    struct line_sender senders[LINE_SENDERS_MAX];
    size_t count;
    struct line_sender
        *latest; /* The sender of the line that was checked last; NULL if that line was short. */
};

/* Whether a line was cut. `sender` is any name that tells senders apart. */
bool line_cuts_check(struct line_cuts *cuts, struct slice sender, struct slice line, bool is_open);

/* Give the line that was checked last its time. Returns that of the first of the equally long lines that end with it. */
uint64_t line_cuts_date(struct line_cuts *cuts, uint64_t at_ms);

/* The host of a link that lacks its end; empty if the host may lack its end too. */
struct slice line_cut_host(struct slice link);

#endif
