/*
 * The leader's chores over a real store: they reach their goal, and then propose nothing more.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "upkeep.h"

#include "base/clock.h"
#include "node/daemon.h"
#include "retention.h"
#include "store_fixture.h"

#define RECORDS 3000U /* More than one command drops. */
#define STEPS_MAX 10U

static struct fixture fixture;
static unsigned proposed;

/* NOLINTBEGIN(*-reserved-identifier,readability-identifier-naming): the linker's name. */
__typeof__(daemon_propose) __wrap_daemon_propose;

struct status __wrap_daemon_propose(struct daemon *daemon, const struct command *command,
                                    cloud_proposed done, void *argument)
{
    (void)daemon;
    (void)done;
    (void)argument;
    CHECK_U64(fixture_apply(&fixture, *command), REFUSAL_NONE);
    proposed++;
    return OK;
}
/* NOLINTEND(*-reserved-identifier,readability-identifier-naming) */

/* Each step is that of a new leader, which does not rest first. */
static void keep_up(uint64_t records_max, uint64_t outbox_max)
{
    struct daemon daemon = {
        .store = fixture.store,
        .event = {.role = CONSENSUS_LEADER, .ready = true},
        .config = {.records_max = records_max, .outbox_max = outbox_max, .audit_max = UINT64_MAX},
    };
    unsigned steps = 0;
    do {
        CHECK(steps++ < STEPS_MAX);
        proposed = 0;
        upkeep_step(&(struct upkeep){0}, &daemon);
    } while (proposed > 0);
}

static void test_trim(void **state)
{
    static const struct {
        const char *name;
        uint64_t delivered;
        uint64_t dead_letter;
        uint64_t records_max;
        uint64_t retained;
    } rows[] = {
        {"no more than may be kept", RECORDS, 0, RECORDS, RECORDS},
        {"the surplus goes", RECORDS, 0, 100, 100},
        {"an old dead letter holds nothing up", RECORDS, 5, 100, 100},
        {"what waits for the export stays", 50, 0, 100, RECORDS - 50},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct export_reject reject = {.sequence = rows[i].dead_letter, .reason = slice_of("bad")};
        struct command advance = advance_command(0, rows[i].delivered);
        struct export_view view;
        check_row(rows[i].name);
        fixture_open(&fixture);
        CHECK_U64(fixture_apply(&fixture, cluster_init_command()), REFUSAL_NONE);
        for (uint64_t number = 1; number <= RECORDS; number++) {
            CHECK_U64(fixture_apply(&fixture, record_command(number)), REFUSAL_NONE);
        }
        advance.body.export_advance.rejects =
            (struct codec_list){.items = &reject, .count = reject.sequence != 0};
        CHECK_U64(fixture_apply(&fixture, advance), REFUSAL_NONE);
        keep_up(rows[i].records_max, 0);
        CHECK_OK(store_export(fixture.store, &fixture.arena, &view));
        CHECK_U64(view.retained, rows[i].retained);
        fixture_close(&fixture);
    }
}

static void set_consent(uint64_t consent)
{
    const struct command command = {.type = COMMAND_EXPORT_CONSENT,
                                    .body.export_consent = {consent}};
    CHECK_U64(fixture_apply(&fixture, command), REFUSAL_NONE);
}

static void open_with_pending(uint64_t consent, uint64_t count)
{
    struct command init = cluster_init_command();
    init.body.cluster_init.member.level = STORE_LEVEL;
    fixture_open(&fixture);
    CHECK_U64(fixture_apply(&fixture, init), REFUSAL_NONE);
    if (consent != CONSENT_UNSAID) {
        set_consent(consent);
    }
    for (uint64_t number = 1; number <= count; number++) {
        CHECK_U64(fixture_apply(&fixture, record_command(number)), REFUSAL_NONE);
    }
}

/* The table of retention.h, with 3,000 pending records and records_max 100. */
static void test_pending_beyond_records_max(void **state)
{
    static const struct {
        const char *name;
        uint64_t consent;
        uint64_t outbox_max;
        uint64_t pending;
        enum refusal next_record;
        enum retention_outlook when_full;
    } rows[] = {
        {"never enabled", CONSENT_UNSAID, 0, 100, REFUSAL_NONE, RETENTION_DELETES_OLDEST},
        {"disabled", CONSENT_REFUSED, 0, 100, REFUSAL_NONE, RETENTION_DELETES_OLDEST},
        {"disabled, outbox_max keeps more", CONSENT_REFUSED, 500, 500, REFUSAL_NONE,
         RETENTION_DELETES_OLDEST},
        {"enabled", CONSENT_GIVEN, 0, RECORDS, REFUSAL_NONE, RETENTION_DELETES_UNEXPORTED},
        {"enabled, below outbox_max", CONSENT_GIVEN, RECORDS + 1, RECORDS, REFUSAL_NONE,
         RETENTION_DELETES_NOTHING},
        {"enabled, at outbox_max", CONSENT_GIVEN, RECORDS, RECORDS, REFUSAL_OUTBOX_FULL,
         RETENTION_DELETES_NOTHING},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct export_view view;
        struct codec_list oldest;
        check_row(rows[i].name);
        open_with_pending(rows[i].consent, RECORDS);
        keep_up(100, rows[i].outbox_max);
        CHECK_OK(store_export(fixture.store, &fixture.arena, &view));
        CHECK_U64(view.pending, rows[i].pending);
        CHECK_U64(view.retained, rows[i].pending);
        CHECK_U64(view.discarded, RECORDS - rows[i].pending);
        CHECK_U64(retention_outlook(fixture.store, &view), rows[i].when_full);
        CHECK_OK(store_outbox(fixture.store, &fixture.arena, 0, 1, SIZE_MAX, &oldest));
        CHECK_U64(((struct record_view *)oldest.items)->sequence, RECORDS - rows[i].pending + 1);
        CHECK_U64(fixture_apply(&fixture, record_command(RECORDS + 1)), rows[i].next_record);
        fixture_close(&fixture);
    }
}

static void test_enabled_after_the_decision(void **state)
{
    const struct config config = {.records_max = 1};
    struct command trim;
    struct export_view view;
    (void)state;
    open_with_pending(CONSENT_UNSAID, 10);
    keep_up(UINT64_MAX, 0);
    CHECK(retention_next(fixture.store, &config, fixture.at_ms, &fixture.arena, &trim));
    set_consent(CONSENT_GIVEN);
    CHECK_U64(fixture_apply(&fixture, trim), REFUSAL_NONE);
    CHECK_OK(store_export(fixture.store, &fixture.arena, &view));
    CHECK_U64(view.pending, 10);
    fixture_close(&fixture);
}

/* A cloud outage: twice as many records arrive as the store holds. */
static void test_store_never_fills(void **state)
{
    struct export_view view = {0};
    struct store_size size;
    uint64_t number = 0;
    uint64_t held = 0;
    (void)state;
    open_with_pending(CONSENT_GIVEN, 0);
    CHECK_OK(store_flush(fixture.store));
    fixture.options.map_size_max = (size_t)8 << 20U;
    fixture_reopen(&fixture);
    while (held == 0 || number < 2 * held) {
        for (unsigned i = 0; i < 200; i++) {
            CHECK_U64(fixture_apply(&fixture, record_command(++number)), REFUSAL_NONE);
        }
        CHECK_OK(store_flush(fixture.store));
        store_size(fixture.store, &size);
        keep_up(UINT64_MAX, 0);
        CHECK_OK(store_export(fixture.store, &fixture.arena, &view));
        if (held == 0 && view.discarded > 0) {
            CHECK(size.used > size.max / 100 * 89);
            held = number;
        }
        arena_release(&fixture.arena);
    }
    CHECK(view.pending > held / 2);
    fixture_close(&fixture);
}

/* The same outage, with an outbox_max that the store cannot hold. */
static void test_full_store_closes_the_queue(void **state)
{
    const uint64_t outbox_max = 100000000;
    struct export_view view;
    uint64_t number = 0;
    (void)state;
    open_with_pending(CONSENT_GIVEN, 0);
    CHECK_OK(store_flush(fixture.store));
    fixture.options.map_size_max = (size_t)4 << 20U;
    fixture_reopen(&fixture);
    while (fixture_apply(&fixture, record_command(number + 1)) == REFUSAL_NONE) {
        if (++number % 100 == 0) {
            CHECK_OK(store_flush(fixture.store));
            keep_up(UINT64_MAX, outbox_max);
        }
    }
    CHECK_U64(fixture.outcome.refusal, REFUSAL_OUTBOX_FULL);
    CHECK_OK(store_export(fixture.store, &fixture.arena, &view));
    CHECK_U64(view.pending, number);

    check_row("the cloud is back");
    CHECK_U64(fixture_apply(&fixture, advance_command(0, 2000)), REFUSAL_NONE);
    keep_up(UINT64_MAX, outbox_max);
    CHECK_U64(fixture_apply(&fixture, record_command(number + 1)), REFUSAL_NONE);
    CHECK_OK(store_export(fixture.store, &fixture.arena, &view));
    CHECK_U64(view.outbox_max, outbox_max);
    CHECK_U64(view.discarded, 0);
    fixture_close(&fixture);
}

/* The store fills while an archive takes nothing. */
static void test_archive_closes_the_queue(void **state)
{
    const struct command enable = {
        .type = COMMAND_ARCHIVE_ENABLE,
        .body.archive_enable = {{.urls = slice_of("https://archive.example"),
                                 .prefix = slice_of("muster"),
                                 .instance = slice_of("instance")},
                                1}};
    const struct command advance = {.type = COMMAND_ARCHIVE_ADVANCE,
                                    .body.archive_advance = {.generation = 1, .to = 3000}};
    struct export_view view;
    uint64_t number = 0;
    (void)state;
    open_with_pending(CONSENT_UNSAID, 0);
    CHECK_U64(fixture_apply(&fixture, enable), REFUSAL_NONE);
    CHECK_OK(store_flush(fixture.store));
    fixture.options.map_size_max = (size_t)4 << 20U;
    fixture_reopen(&fixture);
    while (fixture_apply(&fixture, record_command(number + 1)) == REFUSAL_NONE) {
        if (++number % 100 == 0) {
            CHECK_OK(store_flush(fixture.store));
            keep_up(1000, 0);
        }
    }
    CHECK_OK(store_export(fixture.store, &fixture.arena, &view));
    CHECK_U64(view.outbox_limit, OUTBOX_CLOSED);
    CHECK_U64(view.retained, number);

    check_row("the archive is back");
    CHECK_U64(fixture_apply(&fixture, advance), REFUSAL_NONE);
    keep_up(UINT64_MAX, 0);
    CHECK_U64(fixture_apply(&fixture, record_command(number + 1)), REFUSAL_NONE);
    fixture_close(&fixture);
}

/* Nine requests arrive for each message, until three times what the store holds has come. */
static void test_requests_never_displace_mail(void **state)
{
    const struct command rekey = {.type = COMMAND_INDEX_REKEY, .body.index_rekey.steps = 1};
    struct retention_view view = {0};
    uint64_t number = 0;
    (void)state;
    open_with_pending(CONSENT_UNSAID, 0);
    keep_up(0, 0);
    CHECK_U64(fixture_apply(&fixture, rekey), REFUSAL_NONE);
    CHECK_OK(store_flush(fixture.store));
    fixture.options.map_size_max = (size_t)12 << 20U;
    fixture_reopen(&fixture);
    fixture.at_ms = clock_now_ms();
    while (view.classes[RETENTION_BLOCKED].count >= number / 3) {
        for (unsigned i = 0; i < 200; i++) {
            struct command command = record_command(++number);
            struct record_put *put = command.body.records_put.records.items;
            put->kind = number % 10 == 0 ? RECORD_MESSAGE : RECORD_WEB;
            CHECK_U64(fixture_apply(&fixture, command), REFUSAL_NONE);
        }
        CHECK_OK(store_flush(fixture.store));
        keep_up(0, 0);
        CHECK_OK(store_retention(fixture.store, fixture.at_ms, &view));
        CHECK_U64(view.classes[RETENTION_MAIL].count, number / 10);
        arena_release(&fixture.arena);
    }
    fixture_close(&fixture);
}

/* More records arrive between two steps than a step converts on an idle node. */
static void test_conversion_catches_up(void **state)
{
    struct command init = cluster_init_command();
    struct upkeep upkeep = {0};
    uint64_t number = 0;
    (void)state;
    fixture_open(&fixture);
    fixture.options.outbox_max = UINT64_MAX;
    fixture_reopen(&fixture);
    init.body.cluster_init.member.level = STORE_LEVEL;
    CHECK_U64(fixture_apply(&fixture, init), REFUSAL_NONE);
    struct daemon daemon = {
        .store = fixture.store,
        .event = {.role = CONSENSUS_LEADER, .ready = true},
        .config = {.records_max = UINT64_MAX, .audit_max = UINT64_MAX},
    };
    for (uint64_t step = 1; step <= 2; step++) {
        while (number < step * 5000) {
            CHECK_U64(fixture_apply(&fixture, record_command(++number)), REFUSAL_NONE);
        }
        upkeep.convert = (struct chore){0};
        upkeep_step(&upkeep, &daemon);
        CHECK(store_convert_due(fixture.store) == (step == 1));
    }
    fixture_close(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_trim),
                                       cmocka_unit_test(test_pending_beyond_records_max),
                                       cmocka_unit_test(test_enabled_after_the_decision),
                                       cmocka_unit_test(test_store_never_fills),
                                       cmocka_unit_test(test_full_store_closes_the_queue),
                                       cmocka_unit_test(test_archive_closes_the_queue),
                                       cmocka_unit_test(test_requests_never_displace_mail),
                                       cmocka_unit_test(test_conversion_catches_up)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
