/*
 * How many refused joins of one token are kept.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_JOIN_REFUSALS_H
#define STORE_JOIN_REFUSALS_H

/* From JOIN_REFUSAL_LEVEL on, a refusal that differs from the token's last one is audited up to this count. */
#define JOIN_OTHER_REFUSALS_MAX 20

#endif
