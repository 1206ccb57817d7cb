/*
 * Whether the logged From and Reply-To headers show that a message has another author than the reported mail.
 *
 * Logs differ in what they have: From with or without its name, often only once the mail is delivered; Reply-To
 * whole, as a domain, or not at all. Only what both have is compared.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_WAVE_AUTHOR_H
#define SERVER_WAVE_AUTHOR_H

#include "wave_reading.h"

bool wave_author_differs(const struct wave_member *member,
                         const struct rpc_triage_member *reported);

#endif
