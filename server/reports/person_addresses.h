/*
 * The addresses that a person's name may stand for, in the mail that the cluster holds.
 *
 * If the name has one address that spells it, the help desk searches for that. Otherwise it shows no messages until
 * the user has chosen, because a similar address can belong to someone else. Each form of the name is compared with
 * the newest 2,000 messages that match it. With one recipient given, a sender's name is first compared with those who
 * wrote to that person, and can be a company's. A recipient's name gives only addresses to which mail was sent.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_PERSON_ADDRESSES_H
#define SERVER_PERSON_ADDRESSES_H

#include "protocol/schema/deliveries.h"
#include "report.h"

/* Reads only senders, recipients and From headers. The answer lies in the report's arena. From any thread. */
struct rpc_person_addresses person_addresses_find(struct report *report,
                                                  const struct rpc_person *person);

#endif
