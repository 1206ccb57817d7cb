/*
 * Finding observables in a text, and the one form in which Cisco XDR is asked about them. The
 * messages are in protocol/schema/pivot.schema.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_PIVOT_H
#define PROTOCOL_PIVOT_H

#include "protocol/protocol.h"
#include "protocol/schema/pivot.h"

/* Find what the text names, defanged ("hxxp://evil[.]example") or not, each once. Texts of `*out` are
 * allocated from `arena`. Time and memory are linear in the text. */
void pivot_find(struct slice text, struct arena *arena, struct rpc_pivot_found *out);

/* "hxxp://evil[.]example" as "http://evil.example", in `arena`. */
struct slice pivot_refang(struct slice text, struct arena *arena);

/* An observable in the one form in which it is asked about. `internal`: it is an address of no meaning outside,
 * or the URL of one. STATUS_INVALID: the value is not of that type. */
MUST_USE struct status pivot_normalise(struct slice type, struct slice value, struct arena *arena,
                                       struct record_observable *out);

#endif
