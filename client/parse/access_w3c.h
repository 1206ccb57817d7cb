/*
 * Access logs in the W3C form, whose header names the fields:
 *
 *     #Fields: timestamp c-ip cs-method cs-url x-resultcode-httpstatus
 *
 * The header is kept as `columns`, a text of one letter a field, which is short enough for a checkpoint.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef ACCESS_W3C_H
#define ACCESS_W3C_H

#include "access_line.h"
#include "mail_appliances.h"

/* The columns of what follows "#Fields:". False if they lack the time or the URL. */
bool access_w3c_columns(struct slice names, char out[MAIL_COLUMNS_MAX + 1]);

/* False if the line does not fit the columns. One that was cut fits if its time and URL are left. */
bool access_w3c_parse(const char *columns, struct slice line, struct access_line *out);

#endif
