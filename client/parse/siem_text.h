/*
 * Decoding an export in text, which has a row on each line, and the log line last:
 *
 *     2025-06-03T10:00:00Z {host="esa1"} LINE                  Loki's logcli
 *     2025-06-03 10:00:00.000 <tab> LINE                       Grafana, below a few lines about the search
 *     1748944800000 <tab> 2025-06-03T10:00:00Z <tab> LINE
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SIEM_TEXT_H
#define SIEM_TEXT_H

#include "siem_row.h"

/* Whether a text begins as such an export does. */
bool siem_text_begins(struct slice head);

/* `line` has no line feed. */
void siem_text_read_line(struct siem_rows *rows, struct slice line);

#endif
