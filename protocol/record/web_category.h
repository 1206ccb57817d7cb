/*
 * The names of the proxy's URL categories.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef WEB_CATEGORY_H
#define WEB_CATEGORY_H

#include "base/slice.h"

/* "Business and Industry" for "IW_busi". A code that is not known is returned as it is. */
struct slice web_category_name(struct slice code);

#endif
