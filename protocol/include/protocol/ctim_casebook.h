/*
 * A case in the cloud's data model (CTIM), as the cloud takes it and other tools can read it; and as a table
 * for a spreadsheet.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_CTIM_CASEBOOK_H
#define PROTOCOL_CTIM_CASEBOOK_H

#include "protocol/cases.h"
#include "protocol/json_write.h"

/* An observable, or a text of a casebook: each is a type and something. */
struct ctim_pair {
    struct slice type;
    struct slice value;
};

struct ctim_casebook {
    struct slice title;
    struct slice description;
    struct slice tlp;
    struct slice external_id; /* Empty: none. */
    const struct ctim_pair *observables;
    size_t observable_count;
    const struct ctim_pair *texts;
    size_t text_count;
};

void ctim_casebook_write(struct json_writer *json, const struct ctim_casebook *casebook);

/* `"observables":[{"type":...,"value":...}]`, or `"texts":[{"type":...,"text":...}]`. */
void ctim_observables_write(struct json_writer *json, const struct ctim_pair *pairs, size_t count);
void ctim_texts_write(struct json_writer *json, const struct ctim_pair *pairs, size_t count);

/* Append a file of the case. A cell that a spreadsheet would take for a formula begins with a "'".
 * STATUS_NO_MEMORY. */
MUST_USE struct status case_file_json(const struct rpc_case *casebook, struct buffer *out);
MUST_USE struct status case_file_csv(const struct rpc_case *casebook, struct buffer *out);

#endif
