/*
 * The file of a list of indicators, for the commands that look it up or watch it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef CMD_REPORT_INDICATORS_H
#define CMD_REPORT_INDICATORS_H

#include "base/slice.h"
#include "base/status.h"

/* Read the file, or standard input for "-", as UTF-8. Warns of letters that cannot be read. STIX 2 and
 * MISP become a table, and other formats are refused. The caller releases `out`, also after a failure. */
struct status cmd_indicators_read(const char *path, struct buffer *out);

#endif
