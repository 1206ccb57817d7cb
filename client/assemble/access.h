/*
 * Reading access logs of web proxies: one line tells of one request.
 *
 * A request becomes a record of the kind RECORD_WEB. Its number is made of the line's text.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef ACCESS_H
#define ACCESS_H

#include "line_log.h"

extern const struct line_format access_format;

#endif
