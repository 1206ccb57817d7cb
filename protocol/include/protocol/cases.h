/*
 * Messages of the admin RPC about the casebook: cases of observables that people of this cluster look into
 * (docs/guides/cases.md). The methods stand in the table of protocol.h.
 *
 * Every change may carry a `request_id` of the caller's: the same one again gives the first answer, so that
 * a lost answer can be asked for.
 *
 * After the current case is closed, `muster case show`, `report` and `reopen` still refer to it, but a change needs its
 * number. A withheld observable that is allowed later goes to the cloud with the next change or refresh.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_CASES_H
#define PROTOCOL_CASES_H

#include "protocol/protocol.h"
#include "protocol/schema/cases.h"

#define RPC_CASE_ID_SIZE_MAX 20 /* Digits. */
#define RPC_CASE_OBSERVABLES_MAX 500
#define RPC_CASE_CHANGE_MAX 100 /* Observables of one call. */
#define RPC_CASE_NOTES_MAX 200
#define RPC_CASE_ACTIVITY_MAX 50
#define RPC_CASE_RELATED_MAX 20
#define CASE_SUMMARY_MAX 16 /* Lines that sum up its actions. */
#define RPC_CASE_DAYS 7
#define RPC_CASE_HOLDERS_MAX 128
#define RPC_TITLE_SIZE_MAX 3072     /* 1,024 UTF-16 units, as the cloud counts. */
#define RPC_MARKDOWN_SIZE_MAX 15000 /* 5,000 of them. */
#define RPC_OBSERVABLE_SIZE_MAX 2048
#define RPC_REQUEST_ID_SIZE_MAX 16
#define RPC_LINK_SIZE_MAX 2083 /* Bytes of an address that every browser takes. */

/* The field `casebook` in a codec's table: "case" is a word of C. */
#define CASE_OPTIONAL(type, tag_)                                                                  \
    {                                                                                              \
        .tag = (tag_), .kind = CODEC_TEXT, .optional = true,                                       \
        .offset = CODEC_OFFSET(type, casebook, CODEC_TEXT), .limit = RPC_CASE_ID_SIZE_MAX,         \
        .name = "case"                                                                             \
    }

/* ---- Answers ---- */

#define RPC_CLOUD_CASES_MAX 20

#endif
