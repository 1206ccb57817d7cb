/*
 * `muster appliance`: the appliances whose logs the cluster gets.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>

#include "base/array.h"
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
        {"SERIAL", "serial", COLUMN_TEXT},
        {"LOGS", "logs", COLUMN_TEXT},
        {"STATE", "state", COLUMN_TEXT},
        {"LAST ARRIVAL", "last_arrival_ms", COLUMN_TIME},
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
        .words = "appliance forget",
        .arguments = {"SERIAL", 1, 1},
        .summary = "Forget a retired appliance; its records stay",
        .example = "muster appliance forget 564D0A1B2C3D-FFFF",
        .run = run_forget,
    },
    {0},
};
