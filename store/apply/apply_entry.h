/*
 * What joins, registrations and removals ask of the entries of appliances. Without entries, nothing
 * is refused and nothing is written.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_APPLY_ENTRY_H
#define STORE_APPLY_ENTRY_H

#include "apply.h"
#include "store/refusal.h"

struct member_admit;

enum refusal entries_check_join(struct apply *apply, const struct member_admit *admit);

/* Does what was seen agree with the administrator's word about the appliance `serial`? If so, its
 * release may be written down as proven: these are a command's last check. */
enum refusal entries_confirm_registration(struct apply *apply, struct slice serial);
enum refusal entries_confirm_deregistration(struct apply *apply, struct slice serial);

/* This former member knew the key and the passwords. */
void entries_expose(struct apply *apply, struct slice member);

#endif
