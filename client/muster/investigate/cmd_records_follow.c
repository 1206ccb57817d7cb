/*
 * `muster records follow`: records as lines of JSON, in the order in which the cluster took them.
 *
 * A search goes from the newest record down. So what is new is read in windows of some sequence numbers, the
 * lowest first, and each is turned round. Where a window is empty, because old records were deleted, the next
 * record is looked for by halving.
 *
 * A position is the sequence of the last record printed. It is saved after the lines are written, so that a
 * crash repeats some of them, and loses none.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "client/json_view.h"
#include "protocol/methods.h"

#define WINDOW 200U   /* Records read at a time, at most: some 500 KB. */
#define PAUSE_MS 1000 /* Between two looks for new records, and after a failure. */

struct follow {
    struct cli *cli;
    const char *position_path; /* NULL: it is not kept. */
    uint64_t position;
    uint64_t limit; /* Records in an answer: fewer when they are large. */
    bool waits;     /* For more, and for a node that is away. */
    bool was_told;  /* That it is away. */
};

/* ---- Reading ---- */

/* Records before `before`, the newest first. An answer that would be too large is asked for in parts. */
static int search(struct follow *follow, uint64_t before, uint64_t limit, struct rpc_records *out)
{
    for (;;) {
        struct connection_error error;
        const struct rpc_search params = {.before_sequence = before,
                                          .each_revision = true,
                                          .limit = limit < follow->limit ? limit : follow->limit};
        *out = (struct rpc_records){0};
        struct status status = cli_try(follow->cli, RPC_RECORDS_SEARCH, &params, out, &error);
        if (!failed(status)) {
            follow->was_told = false;
            return 0;
        }
        if (status.code == STATUS_BUSY && params.limit > 1) {
            follow->limit = params.limit / 2;
            continue;
        }
        bool may_pass = status.code != STATUS_UNAUTHORIZED && status.code != STATUS_INVALID;
        int exit_code = follow->was_told && may_pass && follow->waits
                            ? CLI_EXIT_UNREACHABLE
                            : cli_explain(follow->cli, &error);
        if (!may_pass || !follow->waits) {
            return exit_code;
        }
        follow->was_told = true;
        cmd_pause(PAUSE_MS);
    }
}

static uint64_t sequence_at(const struct rpc_records *page, size_t index)
{
    return page->records.items[index].sequence;
}

/* The newest record before `before`, 0: there is none. */
static int newest_before(struct follow *follow, uint64_t before, uint64_t *out)
{
    struct rpc_records page;
    int exit_code = search(follow, before, 1, &page);
    *out = exit_code == 0 && page.records.count > 0 ? sequence_at(&page, 0) : 0;
    return exit_code;
}

/* Move the position to right before the next record, which lies above `low` and not above `high`. */
static int skip_gap(struct follow *follow, uint64_t low, uint64_t high)
{
    int exit_code = 0;
    while (low + 1 < high && exit_code == 0) {
        uint64_t middle = low + (high - low) / 2;
        uint64_t found = 0;
        exit_code = newest_before(follow, middle + 1, &found);
        high = found > low ? found : high;
        low = found > low ? low : middle;
    }
    follow->position = exit_code == 0 ? high - 1 : follow->position;
    return exit_code;
}

/* ---- Writing ---- */

static int save_position(const struct follow *follow)
{
    char text[32];
    if (follow->position_path == NULL) {
        return 0;
    }
    (void)snprintf(text, sizeof(text), "%llu\n", (unsigned long long)follow->position);
    const struct status status = file_replace(follow->position_path, slice_of(text),
                                              &(struct file_options){.is_ordinary = true});
    if (failed(status)) {
        return cli_explain_status(follow->cli, wrap(status, "keep the position"));
    }
    return 0;
}

static int print_record(const struct follow *follow, const struct rpc_record *record)
{
    struct buffer text = {0};
    /* The same line for all kinds of records, but for the fields within `record`. */
    struct codec_field fields[CODEC_FIELDS_MAX];
    struct codec view = rpc_record_codec;
    for (size_t i = 0; i < view.field_count; i++) {
        fields[i] = view.fields[i];
        if (fields[i].of == &message_record_codec) {
            fields[i].of = record_form_of(&record->record)->view;
        }
    }
    view.fields = fields;
    struct status status = json_view(&view, record, false, &text);
    if (!failed(status) && printf("%.*s\n", SLICE_ARG(buffer_slice(&text))) < 0) {
        status = fail_errno(errno, "write to standard output");
    }
    buffer_release(&text);
    return failed(status) ? cli_explain_status(follow->cli, status) : 0;
}

/* ---- Following ---- */

/* Those of a page that are above the position. */
static size_t take_new(const struct follow *follow, const struct rpc_records *page, size_t count,
                       const struct rpc_record *found[WINDOW])
{
    for (size_t i = 0; i < page->records.count && count < WINDOW; i++) {
        if (sequence_at(page, i) > follow->position) {
            found[count] = page->records.items + i;
            count++;
        }
    }
    return count;
}

/* All records above the position and up to `end`, the oldest first. */
static int print_window(struct follow *follow, uint64_t end, size_t *count)
{
    const struct rpc_record *found[WINDOW];
    struct rpc_records page = {.more = true, .next = end + 1};
    *count = 0;
    while (page.more && page.next > follow->position + 1) {
        int exit_code = search(follow, page.next, WINDOW, &page);
        if (exit_code != 0) {
            return exit_code;
        }
        *count = take_new(follow, &page, *count, found);
    }
    for (size_t i = *count; i > 0; i--) {
        int exit_code = print_record(follow, found[i - 1]);
        if (exit_code != 0) {
            return exit_code;
        }
    }
    if (fflush(stdout) != 0) {
        return cli_explain_status(follow->cli, fail_errno(errno, "write to standard output"));
    }
    return 0;
}

/* Up to the newest record that there is now. */
static int catch_up(struct follow *follow, uint64_t newest)
{
    int exit_code = 0;
    while (exit_code == 0 && follow->position < newest) {
        uint64_t end = newest - follow->position > WINDOW ? follow->position + WINDOW : newest;
        size_t count = 0;
        exit_code = print_window(follow, end, &count);
        if (exit_code == 0 && count == 0 && end == newest) {
            break; /* The newest record is no longer there: the next look finds what is. */
        }
        if (exit_code == 0 && count == 0) {
            exit_code = skip_gap(follow, end, newest);
        } else if (exit_code == 0) {
            follow->position = end;
            exit_code = save_position(follow);
        }
        arena_release(&follow->cli->arena);
    }
    return exit_code;
}

static bool read_position(struct follow *follow)
{
    char text[32] = "";
    char *end = NULL;
    int file = open(follow->position_path, O_RDONLY | O_CLOEXEC);
    if (file < 0 && errno == ENOENT) {
        return true; /* The first time. */
    }
    ssize_t size = file < 0 ? -1 : read(file, text, sizeof(text) - 1);
    if (file >= 0) {
        (void)close(file);
    }
    follow->position = strtoull(text, &end, 10);
    if (size <= 0 || text[0] < '0' || text[0] > '9' || *end != '\n') {
        (void)cli_usage(follow->cli, "%s holds no position", follow->position_path);
        return false;
    }
    return true;
}

static int run_records_follow(struct cli *cli)
{
    struct follow follow = {
        .cli = cli,
        .position_path = cli_text(cli, "--position-file"),
        .limit = WINDOW,
        .waits = !cli_has(cli, "--no-wait"),
    };
    if (cli_has(cli, "--from") && follow.position_path != NULL) {
        return cli_usage(cli, "give either --from or --position-file, not both");
    }
    if (!cli_number(cli, "--from", 0, &follow.position) ||
        (follow.position_path != NULL && !read_position(&follow))) {
        return CLI_EXIT_USAGE;
    }
    for (;;) {
        uint64_t newest = 0;
        int exit_code = newest_before(&follow, 0, &newest);
        if (exit_code == 0 && newest > 0 && newest < follow.position) {
            (void)fprintf(stderr,
                          "muster: the newest record is %llu, before the position %llu: the "
                          "cluster was restored or is a different one. Start again from 0.\n",
                          (unsigned long long)newest, (unsigned long long)follow.position);
            return CLI_EXIT_REFUSED;
        }
        exit_code = exit_code != 0 ? exit_code : catch_up(&follow, newest);
        if (exit_code != 0 || !follow.waits) {
            return exit_code;
        }
        arena_release(&cli->arena);
        cmd_pause(PAUSE_MS);
    }
}

const struct cli_command follow_commands[] = {
    {
        .words = "records follow",
        .summary = "Print records as JSON lines, oldest first, then new ones as they arrive; with "
                   "--no-wait, "
                   "only those already stored",
        .example = "muster records follow --position-file /var/lib/siem/muster.position",
        .options =
            CLI_OPTIONS(CLI_OPTION("--from", "SEQUENCE",
                                   "Begin after the record with this number (default 0: all)"),
                        CLI_OPTION("--position-file", "FILE",
                                   "Resume at the position in FILE, and keep it up to date"),
                        CLI_FLAG("--no-wait", "End after the records that are already stored")),
        .run = run_records_follow,
    },
    {0},
};
