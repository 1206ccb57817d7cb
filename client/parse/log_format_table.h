/*
 * The formats of logs: one row for each. Their kinds, names, recognition and readers follow from it.
 *
 * A new format in which one line makes one record needs its row, NAME_has_line() in client/parse,
 * and NAME_format (assemble/line_log.h).
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef LOG_FORMAT_TABLE_H
#define LOG_FORMAT_TABLE_H

/*
 * ROW(constant of enum log_kind, constant of enum input_format, name, what a sentence calls it)
 *
 * The name is that of --format, and of the feed in records.submit. A line belongs to the first row that has it.
 */
/* clang-format off */
#define LINE_FORMAT_TABLE(ROW)                                                                     \
    ROW(LOG_KIND_CEF, INPUT_CEF, cef, "a consolidated event log (CEF)")                            \
    ROW(LOG_KIND_ACCESS, INPUT_ACCESS, access, "an access log of a web proxy")                     \
    ROW(LOG_KIND_SCANNER, INPUT_SCANNER, scanner, "an AMP or anti-virus log")

/* In a mail log, a record takes many lines. */
#define LOG_FORMAT_TABLE(ROW)                                                                      \
    ROW(LOG_KIND_MAIL, INPUT_MAIL_LOGS, mail_logs, "a mail log")                                   \
    LINE_FORMAT_TABLE(ROW)
/* clang-format on */

/* For error messages and help: each with a blank before it. */
#define LOG_FORMAT_NAME(kind, format, name, text) " " #name
#define LOG_FORMAT_NAMES LOG_FORMAT_TABLE(LOG_FORMAT_NAME)
#define LOG_FORMAT_HELP_ROW(kind, format, name, text) " " #name " for " text ";"
#define LOG_FORMAT_HELP LOG_FORMAT_TABLE(LOG_FORMAT_HELP_ROW)

#endif
