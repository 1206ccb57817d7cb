/*
 * Units of time. They have 64 bits, so that a product such as `90 * DAY_MS` cannot overflow. Like
 * times, they are unsigned, so a calculation with an offset that can be negative must cast them.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef BASE_UNITS_H
#define BASE_UNITS_H

#include <stdint.h>

#define SECOND_MS UINT64_C(1000)
#define MINUTE_MS (60 * SECOND_MS)
#define HOUR_MS (60 * MINUTE_MS)
#define DAY_MS (24 * HOUR_MS)
#define DAY_S UINT64_C(86400)

#endif
