/*
 * `muster records follow`: records as lines of JSON, in the order in which the cluster took them.
 *
 * A search goes from the newest record down. So what is new is read in windows of sequence numbers, the lowest first,
 * and each is turned round. A window grows while it has few records, because old ones were deleted or few match, and
 * shrinks when it has too many.
 *
 * A position is the sequence up to which all is printed. It is saved after the lines are written, so that a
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
#include "base/number.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "client/json_view.h"
#include "cmd_records_search.h"
#include "protocol/methods.h"

#define WINDOW 200U   /* Records read at a time, at most: some 500 KB. */
#define PAUSE_MS 1000 /* Between two looks for new records, and after a failure. */

struct follow {
    struct cli *cli;
    struct rpc_search search;
    const struct codec *table; /* The columns of a CSV file. */
    const char *position_path; /* NULL: it is not kept. */
    uint64_t position;
    uint64_t limit; /* Records in an answer: fewer when they are large. */
    bool waits;     /* For more, and for a node that is away. */
    bool was_told;  /* That it is away. */
};

/* ---- Reading ---- */

/* The newest records come first. An answer that would be too large is asked for in parts. */
static int search(struct follow *follow, struct rpc_search params, struct rpc_records *out)
{
    params.each_revision = true;
    for (;;) {
        struct connection_error error;
        params.limit = number_min(params.limit, follow->limit);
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

/* The last record that was stored, whether or not it matches; 0 if there is none. */
static int find_newest(struct follow *follow, uint64_t *out)
{
    struct rpc_records page;
    int exit_code = search(follow, (struct rpc_search){.limit = 1}, &page);
    *out = exit_code == 0 && page.records.count > 0 ? sequence_at(&page, 0) : 0;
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

static int print_flat(const struct follow *follow, struct rpc_record record)
{
    struct cli *cli = follow->cli;
    const bool is_web = record_form_of(&record.record)->kind == RECORD_WEB;
    struct buffer text = {0};
    struct table_row row;
    if (cli->csv) {
        return record_print_csv(cli, follow->table, (union list_of_rpc_record){{&record, 1}},
                                false);
    }
    const bool done =
        table_row_fill(&record, &cli->arena, &row) &&
        !failed(json_view(is_web ? &table_of_requests : &table_of_mail, &row, false, &text)) &&
        buffer_try_append(&text, "\n", 1);
    return output_text(cli, &text, done);
}

static int print_record(const struct follow *follow, const struct rpc_record *record)
{
    if (cli_has(follow->cli, "--flat")) {
        return print_flat(follow, *record);
    }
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

/* The records above the position and up to `end`, the newest first. `*count` is above WINDOW if they are too many. */
static int read_window(struct follow *follow, uint64_t end,
                       const struct rpc_record *found[WINDOW + 1], size_t *count)
{
    struct rpc_search params = follow->search;
    struct rpc_records page = {.more = true, .next = end + 1};
    params.after_sequence = follow->position;
    params.limit = WINDOW;
    *count = 0;
    while (page.more && page.next > follow->position + 1 && *count <= WINDOW) {
        params.before_sequence = page.next;
        int exit_code = search(follow, params, &page);
        if (exit_code != 0) {
            return exit_code;
        }
        for (size_t i = 0; i < page.records.count && *count <= WINDOW; i++) {
            /* A node of 0.8.0 ignores `after_sequence`. */
            found[*count] = page.records.items + i;
            *count += sequence_at(&page, i) > follow->position;
        }
    }
    return 0;
}

static int print_window(const struct follow *follow, const struct rpc_record **found, size_t count)
{
    for (size_t i = count; i > 0; i--) {
        int exit_code = print_record(follow, found[i - 1]);
        if (exit_code != 0) {
            return exit_code;
        }
    }
    if (fflush(stdout) != 0) {
        return cli_explain_status(follow->cli, fail_errno(errno, "write to standard output"));
    }
    return save_position(follow);
}

/* Up to the newest record that there is now. */
static int catch_up(struct follow *follow, uint64_t newest)
{
    uint64_t span = WINDOW;
    int exit_code = 0;
    while (exit_code == 0 && follow->position < newest) {
        const struct rpc_record *found[WINDOW + 1];
        size_t count = 0;
        span = number_min(span, newest - follow->position);
        exit_code = read_window(follow, follow->position + span, found, &count);
        if (exit_code == 0 && count > WINDOW) {
            span = number_max(WINDOW, (found[WINDOW]->sequence - follow->position) / 2);
        } else if (exit_code == 0) {
            follow->position += span;
            span *= count < WINDOW / 4 ? 2 : 1;
            exit_code = print_window(follow, found, count);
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

static int follow_records(struct follow *follow)
{
    for (;;) {
        uint64_t newest = 0;
        int exit_code = find_newest(follow, &newest);
        if (exit_code == 0 && newest > 0 && newest < follow->position) {
            (void)fprintf(stderr,
                          "muster: the newest record is %llu, before the position %llu: the "
                          "cluster was restored or is a different one. Start again from 0.\n",
                          (unsigned long long)newest, (unsigned long long)follow->position);
            return CLI_EXIT_REFUSED;
        }
        exit_code = exit_code != 0 ? exit_code : catch_up(follow, newest);
        if (exit_code != 0 || !follow->waits) {
            return exit_code;
        }
        arena_release(&follow->cli->arena);
        cmd_pause(PAUSE_MS);
    }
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
        (follow.position_path != NULL && !read_position(&follow)) ||
        !record_search_read(cli, &follow.search)) {
        return CLI_EXIT_USAGE;
    }
    follow.search.last_revision = cli->argument_count > 0 || cli_has(cli, "--flat");
    follow.table = table_of_search(&follow.search);
    /* The search lies in the arena, and outlasts the answers. */
    const struct arena kept = cli->arena;
    cli->arena = (struct arena){0};
    const bool resumes = follow.position_path != NULL ? access(follow.position_path, F_OK) == 0
                                                      : follow.position != 0;
    int exit_code = 0;
    if (cli_has(cli, "--flat") && !resumes) {
        exit_code = record_print_csv(cli, follow.table, (union list_of_rpc_record){0}, cli->csv);
        exit_code = exit_code != 0 ? exit_code : print_window(&follow, NULL, 0);
    }
    if (exit_code == 0) {
        exit_code = follow_records(&follow);
    }
    arena_release(&cli->arena);
    cli->arena = kept;
    return exit_code;
}

const struct cli_command follow_commands[] = {
    {
        .words = "records follow",
        .arguments = {"[SEARCH]...", 0, CLI_ARGUMENTS_MAX},
        .summary =
            "Print all records, or those that match SEARCH, as JSON lines: the oldest first, "
            "then new ones as they arrive",
        .example = "muster records follow --position-file /var/lib/siem/muster.position\n"
                   "muster records follow class:threat --flat",
        .options = CLI_OPTIONS(
            CLI_SEARCH_OPTIONS,
            CLI_FLAG("--flat", "Print only the columns of a CSV file; with -o csv, as CSV"),
            CLI_OPTION("--from", "SEQUENCE",
                       "Begin after the record with this number (default 0: all)"),
            CLI_OPTION("--position-file", "FILE",
                       "Resume at the position in FILE, and keep it up to date"),
            CLI_FLAG("--no-wait", "End after the records that are already stored")),
        .run = run_records_follow,
    },
    {0},
};
