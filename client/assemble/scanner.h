/*
 * Reading the logs of the AMP and anti-virus engines.
 *
 * A line with a digest or a finding becomes a supplement: a record with the message's MID and only what the line
 * says. The cluster folds it into the message, whichever of the two comes first. A verdict that names a file and
 * no message becomes a record of its own, see RECORD_DIRECTION_FILE.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SCANNER_H
#define SCANNER_H

#include "line_log.h"

extern const struct line_format scanner_format;

#endif
