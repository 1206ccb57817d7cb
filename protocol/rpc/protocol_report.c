/*
 * Whether the search of a report asks for anything.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/mail_report.h"

bool rpc_search_narrows(const struct rpc_search *search)
{
    return search->key.size > 0 || search->also.count > 0 || search->serial.size > 0 ||
           search->since_ms != 0 || search->until_ms != 0;
}
