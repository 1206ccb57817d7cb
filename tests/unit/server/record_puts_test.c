/*
 * Records on their way into the state: what is stored of them, and by what they are found.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/units.h"
#include "record_puts.h"

#include <string.h>

#include "protocol/record.h"
#include "protocol/sighting.h"
#include "store/command.h"
#include "store_fixture.h"

static struct message_outcome outcomes[] = {
    {.recipient = {"bob@corp.test", 13}, .disposition = {"delivered", 9}},
    {.recipient = {"eve@corp.test", 13}, .disposition = {"rejected", 8}},
};

static struct message_record sample(uint64_t mid)
{
    return (struct message_record){
        .serial = slice_of("SERIAL-a"),
        .mid = mid,
        .icid = 7,
        .revision = 1700000000000,
        .start_ms = 1700000000000,
        .last_ms = 1700000000000,
        .disposition = slice_of("delivered"),
        .outcomes = {.items = outcomes, .count = 2},
        .started = true,
        .complete = true,
        .from = slice_of("\"Lee, Ann\" <ann@example.com>"),
    };
}

static bool is_found_by(const struct record_put *put, enum record_key_kind kind, const char *value)
{
    const struct index_key *keys = put->keys.items;
    for (size_t i = 0; i < put->keys.count; i++) {
        if (keys[i].kind == kind && slice_equal(keys[i].value, slice_of(value))) {
            return true;
        }
    }
    struct buffer packed = {0};
    CHECK(record_put_pack_key(put, &(struct index_key){kind, slice_of(value)}, &packed));
    bool found = put->packed_keys.size > 0 && memmem(put->packed_keys.data, put->packed_keys.size,
                                                     packed.data, packed.size) != NULL;
    buffer_release(&packed);
    return found;
}

static void test_body_and_keys(void **state)
{
    struct fixture fixture;
    struct arena arena = {0};
    struct buffer bodies = {0};
    struct message_record records[] = {sample(4711), sample(4712)};
    struct record_batch batch;
    union list_of_record_put puts;
    struct message_record stored;
    (void)state;
    fixture_open(&fixture);
    const struct record_puts_options options = {.store = fixture.store,
                                                .level = STORE_LEVEL,
                                                .arena = &arena,
                                                .bodies = &bodies,
                                                .size_max = SIZE_MAX};
    CHECK_OK(record_puts_make(&options, &(struct codec_list){records, 2}, &batch, &puts));
    CHECK_U64(puts.count, 2);
    const struct record_put *last = puts.items + 1;
    CHECK_OK(codec_decode(&message_record_codec, CODEC_SHORT, last->body, &arena, &stored));
    CHECK_U64(stored.mid, 4712);
    CHECK(is_found_by(last, RECORD_KEY_RECIPIENT, "eve@corp.test"));
    struct record_put bodiless = *last; /* A value that many records share is spelled out. */
    bodiless.body = (struct slice){0};
    CHECK(is_found_by(&bodiless, RECORD_KEY_DISPOSITION, "rejected"));
    CHECK(is_found_by(last, RECORD_KEY_WORD, "lee"));
    arena_release(&arena);
    buffer_release(&bodies);
    fixture_close(&fixture);
}

/* Refused connections have no MID, and are not one message. */
static void test_identities(void **state)
{
    struct arena arena = {0};
    struct buffer bodies = {0};
    struct message_record records[] = {sample(4711), sample(0)};
    const struct codec_list list = {.items = records, .count = 2};
    struct record_batch batch;
    struct fixture fixture;
    fixture_open(&fixture);
    const struct record_puts_options options = {.store = fixture.store,
                                                .level = STORE_LEVEL,
                                                .arena = &arena,
                                                .bodies = &bodies,
                                                .size_max = SIZE_MAX};
    union list_of_record_put puts;
    (void)state;
    CHECK_OK(record_puts_make(&options, &list, &batch, &puts));
    const struct record_put *put = puts.items;
    CHECK_SLICE(put[0].id, slice_of("4711"));
    CHECK_SLICE(put[1].id, slice_of("icid 7"));
    records[1].serial = (struct slice){0};
    CHECK_CODE(record_puts_make(&options, &list, &batch, &puts), STATUS_INVALID);
    arena_release(&arena);
    buffer_release(&bodies);
    fixture_close(&fixture);
}

/* ---- What was known earlier ---- */

#define START_MS UINT64_C(1700000000000)

/* The message as it came, in a store. */
static void store_first(struct fixture *fixture)
{
    struct arena arena = {0};
    struct buffer bodies = {0};
    struct message_record first = sample(4711);
    const struct codec_list list = {.items = &first, .count = 1};
    struct record_batch batch;
    const struct record_puts_options options = {.store = fixture->store,
                                                .level = STORE_LEVEL,
                                                .arena = &arena,
                                                .bodies = &bodies,
                                                .size_max = SIZE_MAX};
    struct command command = {.type = COMMAND_RECORDS_PUT, .body.records_put.feed = slice_of("x")};
    first.sender = slice_of("ann@example.com");
    first.subject = slice_of("Offer");
    CHECK_OK(record_puts_make(&options, &list, &batch, &command.body.records_put.records));
    CHECK_U64(fixture_apply(fixture, command), REFUSAL_NONE);
    arena_release(&arena);
    buffer_release(&bodies);
}

/* Does what the cloud gets of a later record name who sent the message? */
static bool sighting_names_sender(const struct record_put *put)
{
    const struct sighting_key key = {.cluster_id = slice_of(CLUSTER_ID),
                                     .kind = put->kind,
                                     .serial = put->serial,
                                     .id = put->id,
                                     .revision = put->revision};
    struct buffer text = {0};
    CHECK_OK(sighting_write(&key, 0, put->body, &text));
    bool found = memmem(text.data, text.size, "ann@example.com", 15) != NULL;
    buffer_release(&text);
    return found;
}

/* Weeks later a reader that did not see the message begin sees one recipient get it. */
static void test_earlier(void **state)
{
    static const struct {
        const char *name;
        uint64_t days;
        bool is_whole;
    } rows[] = {
        {"three weeks later", 21, true},
        {"so late that the MID is another message's", 100, false},
    };
    struct fixture fixture;
    (void)state;
    fixture_open(&fixture);
    fixture_form(&fixture);
    store_first(&fixture);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct arena arena = {0};
        struct buffer bodies = {0};
        struct message_record later = sample(4711);
        const struct codec_list list = {.items = &later, .count = 1};
        struct record_batch batch;
        const struct record_puts_options options = {.store = fixture.store,
                                                    .level = STORE_LEVEL,
                                                    .size_max = SIZE_MAX,
                                                    .arena = &arena,
                                                    .bodies = &bodies};
        union list_of_record_put puts;
        check_row(rows[i].name);
        later.started = later.complete = false;
        later.outcomes = (union list_of_message_outcome){0};
        later.start_ms = later.last_ms = later.revision = START_MS + rows[i].days * DAY_MS;
        CHECK_OK(record_puts_make(&options, &list, &batch, &puts));
        const struct record_put *put = puts.items;
        CHECK(is_found_by(put, RECORD_KEY_SENDER, "ann@example.com") == rows[i].is_whole);
        CHECK(is_found_by(put, RECORD_KEY_WORD, "offer") == rows[i].is_whole);
        CHECK(sighting_names_sender(put) == rows[i].is_whole);
        CHECK_U64(put->observed_at_ms, rows[i].is_whole ? START_MS : later.start_ms);
        arena_release(&arena);
        buffer_release(&bodies);
    }
    fixture_close(&fixture);
}

/* Three batches of one message. The second is in flight with each of the others, but outlives the first. */
static void test_batch_gone(void **state)
{
    char sender[] = "ann@example.com";
    struct fixture fixture;
    struct message_record records[3];
    struct record_batch batches[3];
    (void)state;
    fixture_open(&fixture);
    for (size_t i = 0; i < 3; i++) {
        struct buffer bodies = {0};
        union list_of_record_put puts;
        const struct record_puts_options options = {.store = fixture.store,
                                                    .level = STORE_LEVEL,
                                                    .size_max = SIZE_MAX,
                                                    .arena = &fixture.arena,
                                                    .bodies = &bodies,
                                                    .in_flight = i == 0 ? NULL : &batches[i - 1]};
        records[i] = sample(4711);
        records[i].revision = records[i].last_ms += i;
        records[i].complete = false;
        records[i].started = i == 0;
        records[i].sender = slice_of(i == 0 ? sender : "");
        if (i == 2) {
            sender[0] = 'x'; /* The first one's memory is used for something else. */
        }
        CHECK_OK(
            record_puts_make(&options, &(struct codec_list){&records[i], 1}, &batches[i], &puts));
        CHECK(is_found_by(puts.items, RECORD_KEY_SENDER, "ann@example.com"));
        buffer_release(&bodies);
    }
    fixture_close(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_body_and_keys),
        cmocka_unit_test(test_identities),
        cmocka_unit_test(test_earlier),
        cmocka_unit_test(test_batch_gone),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
