/*
 * What C needs for cases beside their messages (protocol/schema/cases.schema).
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_CASES_H
#define PROTOCOL_CASES_H

#include "protocol/protocol.h"
#include "protocol/schema/cases.h"

/* The field `casebook` in a codec's table: "case" is a word of C. */
#define CASE_OPTIONAL(type, tag_)                                                                  \
    {                                                                                              \
        .tag = (tag_), .kind = CODEC_TEXT, .optional = true,                                       \
        .offset = CODEC_OFFSET(type, casebook, CODEC_TEXT), .limit = RPC_CASE_ID_SIZE_MAX,         \
        .name = "case"                                                                             \
    }

#endif
