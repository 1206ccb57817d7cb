/*
 * The addresses that a person's name may stand for, in the mail that the cluster holds.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_PERSON_ADDRESSES_H
#define SERVER_PERSON_ADDRESSES_H

#include "protocol/deliveries.h"
#include "report.h"

/* Reads only senders, recipients and From headers. The answer lies in the report's arena. From any thread. */
struct rpc_person_addresses person_addresses_find(struct report *report,
                                                  const struct rpc_person *person);

#endif
