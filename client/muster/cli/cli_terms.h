/*
 * Where the terms on the screen differ from what programs get. JSON and CSV stay as released.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef CLI_TERMS_H
#define CLI_TERMS_H

#include "cli.h"
#include "protocol/record.h"

/* A field's value on the screen: "exported" for the fate "delivered", "root" for the actor "uid 0". */
struct slice terms_on_screen(const char *field, struct slice value);

/* A record's result for this output: on the screen a web request is "allowed" or "blocked". */
struct slice terms_result(const struct cli *cli, const struct message_record *record);

/* The same for the outcome of one of its recipients. */
struct slice terms_outcome(const struct cli *cli, const struct message_record *record,
                           struct slice disposition);

/* The title that CSV has for a column with this title and field. */
const char *terms_csv_title(const char *title, const char *field);

#endif
