/*
 * Learning at which length each sender's lines are cut.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "line_cuts.h"

#include "line_reader.h"
#include "protocol/record.h"
#include "text_scan.h"

/* A line that the reader has cut may also have lost the beginning of a character, or a written line end. */
#define READER_LIMIT_MIN (LINE_SIZE_MAX - 4)

/* The lowest usual limit is 1,024 bytes (RFC 3164, 4.1), of which a header that was taken off has had some. */
#define RUN_SIZE_MIN 900U
#define RUN_MOVES_MIN 3U

static struct line_sender *find_sender(struct line_cuts *cuts, struct slice name)
{
    const uint64_t hash = scan_hash(name);
    size_t at = 0;
    while (at < cuts->count && cuts->senders[at].name_hash != hash) {
        at++;
    }
    if (at == LINE_SENDERS_MAX) {
        at--;
    } else if (at < cuts->count) {
        return &cuts->senders[at];
    }
    cuts->count = at + 1;
    cuts->senders[at] = (struct line_sender){.name_hash = hash};
    return &cuts->senders[at];
}

/* Whether the line is the one that shows its run to be cut. */
static bool follow_run(struct line_sender *sender, struct slice line)
{
    if (line.size != sender->run_size) {
        sender->run_size = line.size;
        sender->run_since_ms = 0;
        sender->last_word_size = 0;
        sender->moved_count = 0;
    }
    if (line.size < sender->size_max || line.size < RUN_SIZE_MIN ||
        slice_ends_among(line, "'\"}]>")) {
        return false;
    }
    const size_t word_size = slice_after_last(line, ' ').size;
    sender->moved_count += sender->last_word_size != 0 && word_size != sender->last_word_size;
    sender->last_word_size = word_size;
    return sender->moved_count >= RUN_MOVES_MIN;
}

bool line_cuts_check(struct line_cuts *cuts, struct slice sender_name, struct slice line,
                     bool is_open)
{
    cuts->latest = NULL;
    if (line.size < LINE_LIMIT_MIN || line.size >= READER_LIMIT_MIN) {
        return is_open || line.size >= READER_LIMIT_MIN;
    }
    struct line_sender *sender = find_sender(cuts, sender_name);
    cuts->latest = sender;
    sender->size_max = line.size > sender->size_max ? line.size : sender->size_max;
    /* A line that was cut behind a blank has lost that too, so one byte makes no difference. */
    if (follow_run(sender, line) || is_open) {
        sender->limit = line.size;
    } else if (line.size > sender->limit + 1) {
        sender->limit = 0;
    }
    return sender->limit != 0 && line.size + 1 >= sender->limit;
}

uint64_t line_cuts_date(struct line_cuts *cuts, uint64_t at_ms)
{
    struct line_sender *sender = cuts->latest;
    if (sender == NULL) {
        return at_ms;
    }
    if (sender->run_since_ms == 0 || sender->run_since_ms > at_ms) {
        sender->run_since_ms = at_ms;
    }
    /* The next cut line of the run speaks only for itself. */
    const uint64_t since_ms = sender->run_since_ms;
    if (sender->limit != 0) {
        sender->run_since_ms = 0;
    }
    cuts->latest = NULL;
    return since_ms;
}

struct slice line_cut_host(struct slice link)
{
    struct slice rest = link;
    struct slice scheme;
    const bool has_scheme = scan_until(&rest, "://", &scheme) && !slice_has(scheme, "/");
    rest = has_scheme ? rest : link;
    const struct slice authority = slice_before_any(rest, "/?#");
    if (authority.size == rest.size) {
        return (struct slice){0};
    }
    return has_scheme ? record_url_host(link) : slice_before_any(authority, ":");
}
