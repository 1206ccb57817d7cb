/*
 * What may leave the cluster, and where to. It is compared before and after every audited command, so no
 * command can widen it unnoticed (store/widening.h).
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_EXPOSURE_H
#define STORE_EXPOSURE_H

#include "apply.h"

struct exposure {
    bool exports;
    bool exports_all;
    uint64_t omitted;
    struct slice own_domains;
    struct slice organisation;
    struct slice relay;
    struct slice archive;
};

/* False below STORE_WIDENINGS_LEVEL. */
bool exposure_get(struct txn *txn, struct exposure *out);

/* Store each way in which the present exposure exceeds `before`. */
void exposure_compare(struct apply *apply, const struct exposure *before);

union list_of_widening exposure_widenings(struct txn *txn);

#endif
