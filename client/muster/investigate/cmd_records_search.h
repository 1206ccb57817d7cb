/*
 * Texts that `muster records search` and `muster records show` share. They live as long as the call of the tool.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef CMD_RECORDS_SEARCH_H
#define CMD_RECORDS_SEARCH_H

#include "cli/cli_search.h"
#include "protocol/table_rows.h"

/* Formatted, and cut to 1 KiB. */
PRINTF_LIKE(2, 3) struct slice record_text(struct cli *cli, const char *format, ...);

/* "4711"; without a MID, "icid 7" or "request 7". */
struct slice record_name(struct cli *cli, const struct message_record *record);

/* Print rows of a CSV file in the local time zone. Returns an exit code. */
int record_print_csv(const struct cli *cli, const struct codec *table,
                     union list_of_rpc_record rows, bool has_titles);

/* After nothing was found, offer `from:ann` for `from ann`, `to:ann` for `to ann`, and the subject for `policy update`. */
void record_offer_other_readings(struct cli *cli, struct rpc_search search);

#endif
