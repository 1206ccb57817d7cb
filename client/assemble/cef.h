/*
 * Reading consolidated event logs (CEF): one line tells all of a message.
 *
 * A line says in one what mail_logs say in many, so it is taken apart into the same events, and the
 * record is made of them in the same way. Names of fields changed between releases; both are known.
 * Lines may be cut anywhere on their way: what is there counts.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef CEF_H
#define CEF_H

#include "line_log.h"

extern const struct line_format cef_format;

#endif
