/*
 * The schema of a casebook (CTIM 1.3.29, KNOWN), and the replies of CTIA to what breaks it. What stands inside a
 * bundle, a reference or a list of names is not checked.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SIM_CASEBOOK_SCHEMA_H
#define SIM_CASEBOOK_SCHEMA_H

#include <jansson.h>

#include "sim_reply.h"

void sim_casebook_reply(struct sim_reply *reply, int status, const json_t *value);

/* A casebook or a part of one; {"operation", KEY}. False with a reply made. */
bool sim_casebook_check(json_t *entity, struct sim_reply *reply);
bool sim_casebook_check_operation(const json_t *body, const char *key, struct sim_reply *reply);

#endif
