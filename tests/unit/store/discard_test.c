/*
 * Discarding pending records: in bounded steps, and while the export moves the mark, too. The fixture checks
 * the balance after every command.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "store/command.h"
#include "store_fixture.h"

static void begin(struct fixture *fixture)
{
    struct command init = cluster_init_command();
    init.body.cluster_init.member.level = STORE_LEVEL;
    fixture_open(fixture);
    CHECK_U64(fixture_apply(fixture, init), REFUSAL_NONE);
}

/* How many records one command discarded. */
static uint64_t discard(struct fixture *fixture, uint64_t up_to)
{
    const struct command command = {.type = COMMAND_PENDING_DISCARD,
                                    .body.pending_discard.up_to = up_to};
    CHECK_U64(fixture_apply(fixture, command), REFUSAL_NONE);
    return fixture->outcome.value;
}

static enum record_fate fate_of(struct fixture *fixture, const char *id)
{
    struct codec_list list;
    bool more;
    const struct record_search search = {.key = {.kind = 7, .value = slice_of(id)}, .count_max = 1};
    CHECK_OK(flush_and_find(fixture->store, &fixture->arena, &search, &list, &more));
    CHECK_U64(list.count, 1);
    return ((struct record_view *)list.items)[0].fate;
}

static void test_beside_the_export(void **state)
{
    struct fixture fixture;
    struct export_view export;
    const struct command trim = {.type = COMMAND_RECORDS_TRIM, .body.records_trim.sequence = 100};
    (void)state;
    begin(&fixture);
    for (uint64_t i = 1; i <= 6; i++) {
        CHECK_U64(fixture_apply(&fixture, record_command(i)), REFUSAL_NONE);
    }
    check_row("delivered and later records stay as they are");
    CHECK_U64(fixture_apply(&fixture, advance_command(0, 2)), REFUSAL_NONE);
    CHECK_U64(discard(&fixture, 4), 2);
    CHECK_U64(discard(&fixture, 4), 0);
    CHECK_U64(discard(&fixture, 1), 0);
    CHECK_U64(fate_of(&fixture, "2"), RECORD_DELIVERED);
    CHECK_U64(fate_of(&fixture, "3"), RECORD_DISCARDED);
    CHECK_U64(fate_of(&fixture, "4"), RECORD_DISCARDED);
    CHECK_U64(fate_of(&fixture, "5"), RECORD_PENDING);

    check_row("the answer to a bundle that was in flight counts nothing twice");
    CHECK_U64(fixture_apply(&fixture, advance_command(2, 5)), REFUSAL_MARK_MOVED);
    CHECK_U64(fixture_apply(&fixture, advance_command(4, 5)), REFUSAL_NONE);

    check_row("a discarded record that is submitted again does not wait again");
    CHECK_U64(fixture_apply(&fixture, record_command(3)), REFUSAL_NONE);
    CHECK_U64(discard(&fixture, UINT64_MAX), 1);

    check_row("discarded records can be deleted");
    CHECK_U64(fixture_apply(&fixture, trim), REFUSAL_NONE);
    CHECK_OK(store_export(fixture.store, &fixture.arena, &export));
    CHECK_U64(export.delivered, 3);
    CHECK_U64(export.discarded, 3);
    CHECK_U64(export.retained, 0);
    fixture_close(&fixture);
}

static void test_steps_are_bounded(void **state)
{
    static const uint8_t body[65536];
    static const struct {
        const char *name;
        size_t body_size;
        uint64_t step;
    } rows[] = {
        {"by count", 1, STORE_DISCARD_MAX},
        {"by size", sizeof body, STORE_DISCARD_SIZE_MAX / sizeof body},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct fixture fixture;
        check_row(rows[i].name);
        begin(&fixture);
        for (uint64_t number = 1; number <= rows[i].step + 1; number++) {
            struct command command = record_command(number);
            struct record_put *put = command.body.records_put.records.items;
            put->body = (struct slice){.data = body, .size = rows[i].body_size};
            CHECK_U64(fixture_apply(&fixture, command), REFUSAL_NONE);
        }
        CHECK_U64(discard(&fixture, UINT64_MAX), rows[i].step);
        CHECK_U64(discard(&fixture, UINT64_MAX), 1);
        fixture_close(&fixture);
    }
}

/* Each of the last two commands was worked out before the first two were applied. */
static void test_a_late_command_widens_nothing(void **state)
{
    const struct command commands[] = {
        {.type = COMMAND_EXPORT_SELECT, .body.export_select.only_threats = true},
        {.type = COMMAND_EXPORT_OMIT, .body.export_omit = {.omitted = 1, .adds = true}},
        {.type = COMMAND_EXPORT_CONSENT,
         .body.export_consent = {.consent = CONSENT_GIVEN, .keeps_selection = true}},
        {.type = COMMAND_EXPORT_OMIT, .body.export_omit = {.omitted = 2, .adds = true}},
    };
    struct fixture fixture;
    struct export_view export;
    (void)state;
    begin(&fixture);
    for (size_t i = 0; i < sizeof commands / sizeof commands[0]; i++) {
        CHECK_U64(fixture_apply(&fixture, commands[i]), REFUSAL_NONE);
    }
    CHECK_OK(store_export(fixture.store, &fixture.arena, &export));
    CHECK(export.only_threats);
    CHECK_U64(export.omitted, 3);
    fixture_close(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_beside_the_export),
        cmocka_unit_test(test_steps_are_bounded),
        cmocka_unit_test(test_a_late_command_widens_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
