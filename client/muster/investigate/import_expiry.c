/*
 * The day on which an import's oldest record is due.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "import_expiry.h"

#include <stdio.h>

#include "assemble/input.h"
#include "base/clock.h"
#include "base/number.h"
#include "base/text.h"
#include "base/units.h"
#include "cli/cli_output.h"
#include "protocol/import_messages.h"
#include "protocol/retention_messages.h"

#define DATE_SIZE 10

static bool has_source(const struct try_sources *sources, bool is_web)
{
    for (size_t i = 0; i < sources->count; i++) {
        if (slice_is(slice_of(sources->all[i].format), input_format_name(INPUT_ACCESS)) == is_web) {
            return true;
        }
    }
    return false;
}

/* A run has a row for each appliance. 0 if it has stored nothing. */
static uint64_t find_oldest_ms(const struct rpc_imports *found, const char *run)
{
    const struct rpc_import *imports = found->imports.items;
    uint64_t oldest_ms = 0;
    for (size_t i = 0; i < found->imports.count; i++) {
        if (slice_is(imports[i].id, run) && imports[i].records > 0 &&
            (oldest_ms == 0 || imports[i].ages_from_ms < oldest_ms)) {
            oldest_ms = imports[i].ages_from_ms;
        }
    }
    return oldest_ms;
}

static void print_kind(const struct rpc_retention_kind *kind, uint64_t oldest_ms)
{
    char time[OUTPUT_TEXT_SIZE];
    const uint64_t due_ms =
        number_max(oldest_ms + kind->days * DAY_MS, clock_now_ms() + kind->grace_days * DAY_MS);
    (void)fprintf(stderr,
                  "Retention: %s kept for %llu day%s, so deleting this import's records begins on "
                  "%.*s.\n",
                  slice_is(kind->kind, RETENTION_CLASS_MAIL) ? "mail is"
                                                             : "allowed web requests are",
                  (unsigned long long)kind->days, kind->days == 1 ? "" : "s", DATE_SIZE,
                  output_time(due_ms, time));
}

void import_expiry_print(struct cli *cli, const struct try_sources *sources, const char *run)
{
    struct rpc_imports imports = {0};
    struct rpc_retention retention = {0};
    struct connection_error error;
    /* A follower may not have applied the last batch yet. */
    cli->stale = false;
    if (failed(
            cli_try(cli, RPC_RECORDS_IMPORTS, &(struct rpc_import_query){0}, &imports, &error)) ||
        failed(cli_try(cli, RPC_RETENTION_STATUS, &(struct rpc_empty){0}, &retention, &error))) {
        return;
    }
    const uint64_t oldest_ms = find_oldest_ms(&imports, run);
    const struct rpc_retention_kind *kinds = retention.kinds.items;
    for (size_t i = 0; oldest_ms != 0 && i < retention.kinds.count; i++) {
        const bool is_web = slice_is(kinds[i].kind, RETENTION_CLASS_WEB);
        if (kinds[i].days != 0 && (is_web || slice_is(kinds[i].kind, RETENTION_CLASS_MAIL)) &&
            has_source(sources, is_web)) {
            print_kind(&kinds[i], oldest_ms);
        }
    }
}
