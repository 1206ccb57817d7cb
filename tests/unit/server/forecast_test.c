/*
 * The forecast, for sites whose outcome can be worked out by hand.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "forecast.h"

#include "scratch.h"
#include "store/command.h"

#define NONE UINT64_MAX
#define EVER RETENTION_FOREVER

/* It has ten days of records, of 100 bytes each. */
static struct retention_class_view class_of(uint64_t days, uint64_t daily)
{
    return (struct retention_class_view){.days = days,
                                         .count = 10 * daily,
                                         .size = 1000 * daily,
                                         .daily_count = daily,
                                         .daily_size = 100 * daily};
}

/* 10 messages and 90 requests a day: 10,000 bytes a day, and 100,000 so far. */
static void test_outlook(void **state)
{
    static const struct {
        const char *name;
        uint64_t mail_days;
        uint64_t web_days;
        struct forecast_limits limits;
        const char *outlook;
        const char *limit;
        uint64_t full_in_days;
        uint64_t days_held;
    } rows[] = {
        {"nothing set", EVER, EVER, {155000, NONE, NONE}, "fills", "store", 6, 15},
        {"the settings fit", 90, 3, {155000, NONE, NONE}, "fits", "store", 0, 15},
        {"mail grows into the room of web",
         EVER,
         3,
         {155000, NONE, NONE},
         "fills",
         "store",
         119,
         15},
        {"a small disk", EVER, EVER, {155000, 125000, NONE}, "fills", "disk", 3, 12},
        {"records_max comes first", 90, 3, {155000, NONE, 1100}, "fills", "records_max", 74, 11},
        {"kept just below the limit", EVER, EVER, {100500, NONE, NONE}, "full", "store", 0, 10},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct retention_view view = {.is_counted = true};
        struct rpc_retention_kind kinds[RETENTION_CLASS_COUNT];
        struct rpc_retention out;
        check_row(rows[i].name);
        view.classes[RETENTION_MAIL] = class_of(rows[i].mail_days, 10);
        view.classes[RETENTION_WEB] = class_of(rows[i].web_days, 90);
        forecast_make(&view, &(struct deletion_plans){0}, rows[i].limits, kinds, &out);
        CHECK(slice_equal(out.outlook, slice_of(rows[i].outlook)));
        CHECK(slice_equal(out.limit, slice_of(rows[i].limit)));
        CHECK_U64(out.full_in_days, rows[i].full_in_days);
        CHECK_U64(out.days_held, rows[i].days_held);
    }
}

/* Mail is kept for 6 days, so 400 of its 1,000 records are overdue. */
static void test_overdue_records(void **state)
{
    static const struct {
        const char *name;
        bool waits;
        struct forecast_limits limits;
        const char *outlook;
        uint64_t full_in_days;
    } rows[] = {
        {"the store deletes them first", false, {100000, NONE, NONE}, "fits", 0},
        {"so does records_max", false, {900000, NONE, 1000}, "fits", 0},
        {"the disk does not", false, {900000, 100000, NONE}, "full", 0},
        {"a plan goes on waiting", true, {135000, NONE, NONE}, "fills", 4},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct retention_view view = {.classes = {class_of(6, 100)}, .is_counted = true};
        const struct deletion_plans plans = {.items = {{.count = 400, .waits = rows[i].waits}},
                                             .count = 1};
        struct rpc_retention_kind kinds[RETENTION_CLASS_COUNT];
        struct rpc_retention out;
        check_row(rows[i].name);
        forecast_make(&view, &plans, rows[i].limits, kinds, &out);
        CHECK(slice_equal(out.outlook, slice_of(rows[i].outlook)));
        CHECK_U64(out.full_in_days, rows[i].full_in_days);
        CHECK_U64(kinds[RETENTION_MAIL].records, 1000);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_outlook),
                                       cmocka_unit_test(test_overdue_records)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
