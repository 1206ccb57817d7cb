/*
 * `muster report indicators`: which indicators of a list the logs have.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cmd_report_indicators.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/array.h"
#include "base/clock.h"
#include "catalogue/indicators.h"
#include "cli/cli_output.h"
#include "cli/cli_search.h"
#include "cli/cmd.h"
#include "cmd_records_search.h"
#include "parse/charset.h"
#include "protocol/indicators.h"
#include "protocol/methods.h"

#define FILE_SIZE_MAX ((size_t)64 << 20)
#define PATIENCE_MS 30000U

struct lookup {
    union list_of_rpc_indicator_row indicators;
    uint64_t hits;
    uint64_t unread_count;
    union codec_texts unread;
    struct rpc_freshness freshness;
};

static const struct codec_field lookup_fields[] = {
    CODEC_FIELD(struct lookup, 1, hits, CODEC_U64, UINT64_MAX),
    CODEC_NESTED(struct lookup, 2, indicators, CODEC_LIST, 0, &rpc_indicator_row_codec),
    CODEC_FIELD(struct lookup, 3, unread_count, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct lookup, 4, unread, CODEC_TEXTS, 0),
    CODEC_NESTED(struct lookup, 5, freshness, CODEC_MESSAGE, 0, &rpc_freshness_codec),
};
static const struct codec lookup_codec = CODEC(struct lookup, "lookup", lookup_fields);

/* ---- The file ---- */

static struct status read_text(const char *path, struct buffer *out)
{
    struct status status = cmd_read_input(path, FILE_SIZE_MAX, out);
    if (out->size > FILE_SIZE_MAX) {
        return fail(STATUS_INVALID, "the list is larger than %zu MiB", FILE_SIZE_MAX >> 20U);
    }
    if (!failed(status)) {
        status = indicator_format_check(buffer_slice(out));
    }
    return failed(status) ? status : charset_decode_file(out);
}

struct status cmd_indicators_read(const char *path, struct buffer *out)
{
    struct buffer table = {0};
    struct status status = read_text(path, out);
    if (!failed(status)) {
        status = indicator_format_convert(buffer_slice(out), false, clock_now_ms(), &table);
    }
    if (table.size > 0) {
        buffer_release(out);
        *out = table;
    }
    return status;
}

/* ---- Asking ---- */

static int compare_queries(const void *left, const void *right)
{
    return slice_compare(((const struct rpc_indicator_row *)left)->query,
                         ((const struct rpc_indicator_row *)right)->query);
}

/* Hits, the latest first; then those that could not be counted. */
static int compare_hits(const void *left, const void *right)
{
    const struct rpc_indicator_row *one = left;
    const struct rpc_indicator_row *other = right;
    const bool is_hit = one->messages + one->requests > 0;
    if (is_hit != (other->messages + other->requests > 0)) {
        return is_hit ? -1 : 1;
    }
    if (one->last_seen_ms != other->last_seen_ms) {
        return one->last_seen_ms > other->last_seen_ms ? -1 : 1;
    }
    if (one->at_least != other->at_least) {
        return one->at_least ? -1 : 1;
    }
    return compare_queries(left, right);
}

/* False if the list has too many. */
static bool add_answer(struct lookup *lookup, const struct rpc_indicator_hits *answer)
{
    struct rpc_indicator_row *rows = lookup->indicators.items;
    const size_t count = lookup->indicators.count + answer->rows.count;
    if (answer->rows.count > 0) {
        memcpy(rows + lookup->indicators.count, answer->rows.items,
               answer->rows.count * sizeof *rows);
    }
    qsort(rows, count, sizeof *rows, compare_queries);
    lookup->indicators.count = 0;
    for (size_t i = 0; i < count; i++) {
        if (i + 1 == count || compare_queries(&rows[i], &rows[i + 1]) != 0) {
            rows[lookup->indicators.count++] = rows[i];
        } else if (rows[i].mark.size == 0) {
            /* A value that the list also gives without a mark has none. */
            rows[i + 1].mark.size = 0;
        }
    }
    lookup->unread_count += answer->unread_count;
    for (size_t i = 0; i < answer->unread.count; i++) {
        indicator_unread_add(&lookup->unread, answer->unread.items[i]);
    }
    rpc_freshness_merge(&lookup->freshness, answer->freshness);
    return lookup->indicators.count <= INDICATORS_MAX;
}

static int ask(struct cli *cli, struct rpc_indicator_query *query, struct slice text,
               struct lookup *lookup)
{
    char last[CMD_PROGRESS_SIZE] = "";
    int exit_code = 0;
    while (exit_code == 0 && text.size > 0) {
        struct rpc_indicator_hits answer = {0};
        query->text = slice_cut(text, INDICATOR_TEXT_SIZE_MAX);
        query->more = query->text.size < text.size;
        exit_code = cli_call(cli, RPC_REPORT_INDICATORS, query, &answer);
        if (exit_code == 0 && answer.rest.size >= query->text.size) {
            exit_code = cli_explain_status(cli, fail(STATUS_IO, "the node read nothing"));
        } else if (exit_code == 0 && !add_answer(lookup, &answer)) {
            exit_code = cli_explain_status(
                cli, fail(STATUS_INVALID, "the list has more than %d indicators\nSplit it.",
                          INDICATORS_MAX));
        } else if (exit_code == 0) {
            const size_t size = query->text.size - answer.rest.size;
            text = (struct slice){(const char *)text.data + size, text.size - size};
            query->layout = answer.layout;
        }
        if (cli->terminal && text.size > 0) {
            cmd_progress(last, "%zu looked up", lookup->indicators.count);
        }
    }
    cmd_progress_end(last);
    return exit_code;
}

/* ---- Showing ---- */

/* Few lists have marks, so the table has no column for them. */
static void add_marks_to_types(struct cli *cli, union list_of_rpc_indicator_row shown)
{
    struct rpc_indicator_row *rows = shown.items;
    for (size_t i = 0; i < shown.count; i++) {
        if (rows[i].mark.size > 0) {
            rows[i].type =
                record_text(cli, "%.*s (%.*s)", SLICE_ARG(rows[i].type), SLICE_ARG(rows[i].mark));
        }
    }
}

static void note_unread(struct cli *cli, const struct lookup *lookup)
{
    if (lookup->unread_count == 0) {
        return;
    }
    (void)fflush(stdout);
    (void)fprintf(stderr,
                  "Not looked up: %llu. Only addresses, domains, URLs and SHA-256 that the list "
                  "gives as indicators can be:\n",
                  (unsigned long long)lookup->unread_count);
    for (size_t i = 0; i < lookup->unread.count; i++) {
        (void)fprintf(stderr, "  %s\n", output_safe(&cli->arena, lookup->unread.items[i]));
    }
}

static int show_connections(struct cli *cli, union list_of_rpc_indicator_row all)
{
    static const struct column columns[] = {
        {"LINK", "value", COLUMN_TEXT},
        {"CONNECTIONS", "connections", COLUMN_COUNT},
    };
    const struct rpc_indicator_row *rows = all.items;
    struct rpc_indicator_row *kept = arena_alloc(&cli->arena, all.count, sizeof *kept);
    union list_of_rpc_indicator_row shown = {.items = kept, .count = 0};
    for (size_t i = 0; i < all.count; i++) {
        if (rows[i].connections > 0) {
            kept[shown.count++] = rows[i];
        }
    }
    if (shown.count == 0) {
        return 0;
    }
    (void)printf(
        "\nConnected to the host; page unknown. To see who: muster report affected LINK\n");
    return output_list(cli, &rpc_indicator_row_codec, &shown.any, columns, COUNT(columns), "");
}

/* A table has only what was seen, or may have been; CSV and JSON have all. */
static int show(struct cli *cli, struct lookup *lookup)
{
    static const struct column columns[] = {
        {"TYPE", "type", COLUMN_TEXT},
        {"VALUE", "value", COLUMN_WRAPPED},
        {"MESSAGES", "messages", COLUMN_COUNT},
        {"WEB REQUESTS", "requests", COLUMN_TALLY},
        {"LAST SEEN", "last_seen_ms", COLUMN_AGE},
        {"MAY BE MORE", "at_least", COLUMN_YES_NO},
        {"MARK", "mark", COLUMN_TEXT},
        {"CONNECTIONS", "connections", COLUMN_COUNT},
    };
    struct rpc_indicator_row *rows = lookup->indicators.items;
    const size_t count = lookup->indicators.count;
    union list_of_rpc_indicator_row shown = {.items = rows, .count = cli->csv ? count : 0};
    bool is_unsure = false;
    int exit_code = 0;
    qsort(rows, count, sizeof *rows, compare_hits);
    for (size_t i = 0; i < count; i++) {
        const bool is_hit = rows[i].messages + rows[i].requests > 0;
        lookup->hits += is_hit;
        shown.count += !cli->csv && (is_hit || rows[i].at_least);
        is_unsure = is_unsure || rows[i].at_least;
    }
    if (output_json(cli, &lookup_codec, lookup, &exit_code)) {
        return exit_code;
    }
    if (!cli->csv) {
        add_marks_to_types(cli, shown);
        (void)printf("Seen: %llu of %zu indicators.\n", (unsigned long long)lookup->hits, count);
    }
    if (shown.count > 0) {
        exit_code = output_list(cli, &rpc_indicator_row_codec, &shown.any, columns,
                                COUNT(columns) - (cli->csv ? 0U : 2U + !is_unsure), "");
    }
    if (exit_code == 0 && !cli->csv) {
        exit_code = show_connections(cli, lookup->indicators);
    }
    note_unread(cli, lookup);
    return exit_code;
}

static int run_report_indicators(struct cli *cli)
{
    struct rpc_indicator_query query = {0};
    struct buffer text = {0};
    struct lookup lookup = {
        .indicators.items = arena_alloc(&cli->arena, INDICATORS_MAX + INDICATOR_ROWS_MAX,
                                        sizeof(struct rpc_indicator_row)),
        .unread.items = arena_alloc(&cli->arena, INDICATOR_UNREAD_MAX, sizeof(struct slice)),
    };
    if (!cli_time_ms(cli, "--since", &query.since_ms) ||
        !cli_time_ms(cli, "--until", &query.until_ms)) {
        return CLI_EXIT_USAGE;
    }
    const struct status status = cmd_indicators_read(cli->arguments[0], &text);
    cli->timeout_ms = cli->timeout_ms == 0 ? PATIENCE_MS : cli->timeout_ms;
    int exit_code = failed(status) ? cli_explain_status(cli, status)
                                   : ask(cli, &query, buffer_slice(&text), &lookup);
    buffer_release(&text);
    if (exit_code == 0 && lookup.indicators.count == 0) {
        note_unread(cli, &lookup);
        return cli_explain_status(cli, fail_as(STATUS_INVALID, CODED_WATCH_LIST_EMPTY()));
    }
    return exit_code != 0 ? exit_code : show(cli, &lookup);
}

const struct cli_command indicator_commands[] = {
    {
        .words = "report indicators",
        .arguments = {"FILE|-", 1, 1},
        .summary = "Look up a list of indicators (text, CSV, STIX 2, MISP), and show those seen",
        .example = "muster report indicators bulletin.txt --since 30d",
        .options = CLI_OPTIONS(CLI_OPTION_SINCE, CLI_OPTION_UNTIL),
        .run = run_report_indicators,
    },
    {0},
};
