/*
 * `muster appliance`: the appliances whose logs the cluster gets.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>

#include "base/array.h"
#include "cli/cli_notes.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "protocol/appliances.h"
#include "protocol/methods.h"

/* An appliance as the table shows it. */
struct row {
    struct slice name;
    struct slice serial;
    struct slice logs;
    struct slice state;
    uint64_t last_arrival_ms;
    uint64_t records_last_hour;
    struct slice not_understood;
};

static const struct codec_field row_fields[] = {
    CODEC_FIELD(struct row, 1, name, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_FIELD(struct row, 2, serial, CODEC_TEXT, RECORD_SERIAL_SIZE_MAX),
    CODEC_FIELD(struct row, 3, logs, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_FIELD(struct row, 4, state, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_FIELD(struct row, 5, last_arrival_ms, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct row, 6, records_last_hour, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct row, 7, not_understood, CODEC_TEXT, RPC_WORD_SIZE_MAX),
};
static const struct codec row_codec = CODEC(struct row, "row", row_fields);

static const char *mark_of(const struct rpc_appliance *appliance, struct slice log)
{
    const struct rpc_silent_log *silent = appliance->silent_logs.items;
    const char *mark = "";
    for (size_t i = 0; i < appliance->silent_logs.count; i++) {
        if (slice_equal(silent[i].log, log) && silent[i].feed.size == 0) {
            return " (silent)";
        }
        mark = slice_equal(silent[i].log, log) ? " (a feed is silent)" : mark;
    }
    return mark;
}

static struct slice join_logs(struct arena *arena, const struct rpc_appliance *appliance)
{
    const union codec_texts *logs = &appliance->logs;
    const struct slice *names = logs->items;
    struct buffer text = {0};
    for (size_t i = 0; i < logs->count; i++) {
        buffer_print(&text, "%s%.*s%s", i == 0 ? "" : ",", SLICE_ARG(names[i]),
                     mark_of(appliance, names[i]));
    }
    struct slice joined = arena_copy(arena, buffer_slice(&text));
    buffer_release(&text);
    return joined;
}

/* Empty if no feed has reported lines. A few lines among many never look like none. */
static struct slice share_not_understood(struct arena *arena, const struct rpc_appliance *appliance)
{
    char text[OUTPUT_TEXT_SIZE];
    if (appliance->lines == 0) {
        return slice_of("");
    }
    double percent = 100.0 * (double)appliance->lines_not_understood / (double)appliance->lines;
    if (percent > 0 && percent < 0.1) {
        return slice_of("< 0.1 %");
    }
    (void)snprintf(text, sizeof text, "%.1f %%", percent);
    return arena_copy(arena, slice_of(text));
}

static int show_appliances(struct cli *cli, const void *result, bool compact)
{
    static const struct column columns[] = {
        {"NAME", "name", COLUMN_TEXT},
        {"SERIAL", "serial", COLUMN_SPARE},
        {"LOGS", "logs", COLUMN_TEXT},
        {"STATE", "state", COLUMN_TEXT},
        {"LAST ARRIVAL", "last_arrival_ms", COLUMN_AGE},
        {"RECORDS/H", "records_last_hour", COLUMN_COUNT},
        {"NOT UNDERSTOOD", "not_understood", COLUMN_TEXT},
    };
    const union list_of_rpc_appliance *list = &((const struct rpc_appliances *)result)->appliances;
    const struct rpc_appliance *appliances = list->items;
    struct row rows[RPC_APPLIANCES_MAX];
    (void)compact;
    for (size_t i = 0; i < list->count; i++) {
        rows[i] = (struct row){
            .name = rpc_appliance_name(&appliances[i]),
            .serial = appliances[i].serial,
            .logs = join_logs(&cli->arena, &appliances[i]),
            .state = appliances[i].state,
            .last_arrival_ms = appliances[i].last_arrival_ms,
            .records_last_hour = appliances[i].records_last_hour,
            .not_understood = share_not_understood(&cli->arena, &appliances[i]),
        };
    }
    return output_list(cli, &row_codec, &(struct codec_list){.items = rows, .count = list->count},
                       columns, COUNT(columns),
                       "No appliance is known. Each is listed when its log arrives.");
}

static int run_list(struct cli *cli)
{
    struct rpc_appliances appliances = {0};
    return cmd_read(cli, RPC_APPLIANCE_LIST, &appliances, show_appliances);
}

/* A row of the coverage as the table shows it. */
struct coverage_line {
    struct slice name;
    struct slice fact;
    struct slice days;
    struct slice setting;
};

static const struct codec_field line_fields[] = {
    CODEC_FIELD(struct coverage_line, 1, name, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_FIELD(struct coverage_line, 2, fact, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_FIELD(struct coverage_line, 3, days, CODEC_TEXT, RPC_COVERAGE_DAYS),
    CODEC_FIELD(struct coverage_line, 4, setting, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
};
static const struct codec line_codec = CODEC(struct coverage_line, "line", line_fields);

static struct slice word_fact(struct cli *cli, const char *family, struct slice fact)
{
    char code[CODED_CODE_SIZE_MAX + 1];
    (void)snprintf(code, sizeof code, "%s.%.*s", family, SLICE_ARG(fact));
    const struct coded coded = {.code = slice_of(code), .text = fact};
    return coded_word(&cli->arena, &coded, &cli_notes_style).what;
}

static struct slice name_of(const struct rpc_appliances *known, struct slice serial)
{
    for (size_t i = 0; i < known->appliances.count; i++) {
        if (slice_equal(known->appliances.items[i].serial, serial)) {
            return rpc_appliance_name(&known->appliances.items[i]);
        }
    }
    return serial;
}

static int run_coverage(struct cli *cli)
{
    static const struct column columns[] = {
        {"NAME", "name", COLUMN_TEXT},
        {"LOGGED", "fact", COLUMN_TEXT},
        {"LAST 30 DAYS", "days", COLUMN_TEXT},
        {"TO FILL THE HOLE", "setting", COLUMN_WRAPPED},
    };
    struct rpc_coverage found = {0};
    struct rpc_appliances known = {0};
    int exit_code = cli_call(cli, RPC_APPLIANCE_COVERAGE, &(struct rpc_empty){0}, &found);
    if (exit_code != 0 || output_json(cli, &rpc_coverage_codec, &found, &exit_code)) {
        return exit_code;
    }
    exit_code = cli_call(cli, RPC_APPLIANCE_LIST, &(struct rpc_empty){0}, &known);
    if (exit_code != 0) {
        return exit_code;
    }
    struct coverage_line *lines = arena_alloc(&cli->arena, found.rows.count, sizeof *lines);
    for (size_t i = 0; i < found.rows.count; i++) {
        const struct rpc_coverage_row *row = &found.rows.items[i];
        lines[i] = (struct coverage_line){
            name_of(&known, row->serial), word_fact(cli, "logged", row->fact), row->days,
            row->hole_until_ms != 0 ? word_fact(cli, "log_setting", row->fact) : slice_of("")};
    }
    if (found.more) {
        (void)fputs("note: further appliances are not shown\n", stderr);
    }
    return output_list(cli, &line_codec,
                       &(struct codec_list){.items = lines, .count = found.rows.count}, columns,
                       COUNT(columns), "No appliance has records of the last 30 days.");
}

static int run_forget(struct cli *cli)
{
    const struct rpc_appliance_serial params = {.serial = cli_argument(cli, 0)};
    return cli_call(cli, RPC_APPLIANCE_FORGET, &params, NULL);
}

const struct cli_command appliance_commands[] = {
    {
        .words = "appliance list",
        .summary = "List the appliances whose logs arrive, and show which are silent",
        .example = "muster appliance list --watch",
        .options = CLI_OPTIONS(CLI_OPTION_WATCH),
        .run = run_list,
    },
    {
        .words = "appliance coverage",
        .summary = "Show by day what is logged (+), is missing (-) or did not occur (.)",
        .example = "muster appliance coverage",
        .run = run_coverage,
    },
    {
        .words = "appliance forget",
        .arguments = {"SERIAL", 1, 1},
        .summary = "Forget a retired appliance; its records stay",
        .example = "muster appliance forget 564D0A1B2C3D-FFFF",
        .run = run_forget,
    },
    {0},
};
