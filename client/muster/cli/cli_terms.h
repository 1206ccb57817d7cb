/*
 * Where the terms on the screen differ from what programs get.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef CLI_TERMS_H
#define CLI_TERMS_H

#include "cli.h"
#include "protocol/record.h"

/* A field's value on the screen: "root" for the actor "uid 0". */
struct slice terms_on_screen(const char *field, struct slice value);

/* The title that CSV has for a column with this title and field. */
const char *terms_csv_title(const char *title, const char *field);

#endif
