/*
 * Calls that wait for the gateways, for `muster blocklist` and `muster quarantine`. Each returns the exit code.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef REMEDY_CALL_H
#define REMEDY_CALL_H

#include <stdio.h>

#include "cli/cli.h"
#include "protocol/methods.h"
#include "protocol/remedy.h"

/* A gateway may take 25 s, and a remedy may need it twice. */
#define REMEDY_CALL_PATIENCE_MS 65000U

/* As cli_call(), with the time that a gateway needs. */
int remedy_call(struct cli *cli, enum rpc_method method, const void *params, void *result);

/* Ask for a response action, and print its outcome. `request_id` is a field of `params`. */
int remedy_call_act(struct cli *cli, enum rpc_method method, const void *params,
                    struct slice *request_id);

/* An answer that lacks a part ends as unreachable, so that no script takes it for whole. */
int remedy_call_explain_faults(struct cli *cli, const union list_of_rpc_pivot_fault *faults,
                               int exit_code);

/* A stranger wrote them: `margin` before each line tells them from muster's own words. */
void remedy_call_print_headers(struct cli *cli, FILE *stream, const char *margin,
                               const struct rpc_quarantine_headers *headers);

#endif
