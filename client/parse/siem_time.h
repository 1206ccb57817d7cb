/*
 * The time in a column of an export, as products and spreadsheets write it.
 *
 * The date 6/3/2025 can be June 3 or 6 March. The first of these decides: --date-order; another date in the file or
 * archive that has only one reading; AM or PM, which suggests that the month comes first, with a warning. Without any
 * of them, the lines are not stored. A zone can be an offset, a name such as CEST, or [UTC] in the column's title. An
 * ambiguous name such as CST counts as no zone.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SIEM_TIME_H
#define SIEM_TIME_H

#include "mail_logs_line.h"

/* Of a date such as 6/3/2025. These are bits, so that the orders of many dates can be collected. */
enum siem_date_order {
    SIEM_DATE_UNKNOWN = 0,
    SIEM_DATE_DAY_FIRST = 1,
    SIEM_DATE_MONTH_FIRST = 2,
};

struct siem_time {
    struct mail_time time; /* MAIL_TIME_NONE: the text is no time, or needs an order. */
    uint64_t us;           /* The same, more finely; or 0. */
    bool is_count;         /* Since 1970. Any large number looks like one. */
    bool has_meridiem;     /* AM or PM. */
    bool is_local_form;    /* Countries differ on its order, as in 6/3/2025 and 6/13/2025. */
    bool is_ambiguous;     /* Of those: the two orders give different days. */
    enum siem_date_order shown_order; /* Of those: the only order that gives a day. */
};

/* `order` is used only for an ambiguous date. A time needs its seconds. */
struct siem_time siem_time_read(struct slice column, enum siem_date_order order);

#endif
