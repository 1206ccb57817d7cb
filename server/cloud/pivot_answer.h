/*
 * What the modules behind inspect, enrich and respond say, read into the messages of the pivot menu.
 *
 * KNOWN (the service's published description and recorded answers): a 200 may hold `data`, `errors`, both or
 * neither; errors[] are part of a normal answer and name a module each. INFERRED: everything in it is others'
 * text. So texts are cut and freed of characters that a terminal obeys, links must be plain https, and what
 * does not fit is left out and named as a fault of its module.
 *
 * Everything is allocated from the arena, or lives for ever.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_PIVOT_ANSWER_H
#define SERVER_PIVOT_ANSWER_H

#include <jansson.h>

#include "protocol/pivot.h"

/* As the cloud numbers them. Of two modules the worse one counts: MALICIOUS, SUSPICIOUS, CLEAN, COMMON; UNKNOWN
 * is no opinion. */
enum disposition {
    DISPOSITION_CLEAN = 1,
    DISPOSITION_MALICIOUS = 2,
    DISPOSITION_SUSPICIOUS = 3,
    DISPOSITION_COMMON = 4,
    DISPOSITION_UNKNOWN = 5,
    DISPOSITION_END,
};

/* "malicious", ...; never NULL. */
const char *disposition_name(enum disposition disposition);

struct pivot_verdict {
    enum disposition disposition;
    unsigned say;            /* Modules that say so, */
    unsigned sources;        /* of those that said anything. */
    uint64_t valid_until_ms; /* UINT64_MAX: not said. */
};

/* Of one observable, from enrich/deliberate. No module said anything: UNKNOWN, of 0. */
void pivot_read_verdict(const json_t *answer, const struct record_observable *observable,
                        struct pivot_verdict *out);

/* errors[]: a list of rpc_pivot_fault. */
void pivot_read_faults(const json_t *answer, struct arena *arena,
                       union list_of_rpc_pivot_fault *out);

/* enrich/refer: `links` and `faults`. respond/observables: `actions` and `faults`. `*out` is struct
 * rpc_pivot_menu. */
MUST_USE struct status pivot_read_links(const json_t *answer, struct arena *arena, void *out);
MUST_USE struct status pivot_read_actions(const json_t *answer, struct arena *arena, void *out);

/* enrich/observe: struct rpc_pivot_report. */
MUST_USE struct status pivot_read_report(const json_t *answer, struct arena *arena, void *out);

/* inspect: struct rpc_pivot_found, of our kinds of observables. */
MUST_USE struct status pivot_read_found(const json_t *answer, struct arena *arena, void *out);

#endif
