/*
 * The parameters of a link's query, as link_visit.h compares them.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_LINK_PARAMETER_H
#define PROTOCOL_LINK_PARAMETER_H

#include "base/text.h"

/* The next name with its value. A gateway logs a link as the mail's HTML has it, with "&amp;". */
static inline struct slice link_take_parameter(struct slice *query)
{
    (void)slice_skip_caseless(query, "amp;");
    return slice_take_until(query, "&");
}

#endif
