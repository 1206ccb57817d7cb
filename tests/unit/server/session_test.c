/*
 * The table of sessions: how long they live, whose room is taken, what in the state ends them; and who
 * waits after wrong passwords.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "session.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "call.h"
#include "scratch.h"

#define NOW UINT64_C(100000000)

static struct sessions sessions;

static struct operator_view person(const char *name)
{
    return (struct operator_view){
        .name = slice_of(name), .role = ROLE_VIEWER, .password = slice_of("$y$hash")};
}

static struct session *begin(const char *name, uint64_t now_ms)
{
    uint8_t bytes[RPC_SECRET_SIZE];
    const struct operator_view found = person(name);
    return session_begin(&sessions, &found, slice_of("192.0.2.1"), now_ms, bytes);
}

static size_t count_open(const char *name, uint64_t now_ms)
{
    size_t count = 0;
    for (size_t i = 0; i < RPC_SESSIONS_MAX; i++) {
        count += session_lives(&sessions.all[i], now_ms) &&
                 (name == NULL || strcmp(sessions.all[i].name, name) == 0);
    }
    return count;
}

static void test_life(void **state)
{
    (void)state;
    sessions = (struct sessions){0};
    struct session *session = begin("eve", NOW);
    CHECK(session_lives(session, NOW + SESSION_IDLE_MS - 1));
    CHECK(!session_lives(session, NOW + SESSION_IDLE_MS));
    session->used_at_ms = NOW + SESSION_LIFE_MS - 1;
    CHECK(session_lives(session, NOW + SESSION_LIFE_MS - 1));
    CHECK(!session_lives(session, NOW + SESSION_LIFE_MS));
    session_end(session);
    CHECK(!session_lives(session, NOW));
}

/* Nobody takes all places, and a full table lets the one go that was not used for longest. */
static void test_limits(void **state)
{
    char name[16];
    (void)state;
    sessions = (struct sessions){0};
    for (unsigned i = 0; i < 2 * SESSION_PER_NAME_MAX; i++) {
        (void)begin("eve", NOW + i);
    }
    CHECK_U64(count_open("eve", NOW + 100), SESSION_PER_NAME_MAX);
    for (uint64_t i = 0; i < RPC_SESSIONS_MAX; i++) {
        (void)snprintf(name, sizeof name, "p%u", (unsigned)i);
        (void)begin(name, NOW + 1000 + i);
    }
    CHECK_U64(count_open(NULL, NOW + 2000), RPC_SESSIONS_MAX);
    CHECK_U64(count_open("eve", NOW + 2000), 0);
    CHECK_U64(count_open("p0", NOW + 2000), 1);
    (void)begin("last", NOW + 2000);
    CHECK_U64(count_open("p0", NOW + 2000), 0);
    CHECK_U64(count_open("last", NOW + 2000), 1);
}

static uint64_t try_s(const char *name, const char *origin, uint64_t now_ms)
{
    return session_try(&sessions, slice_of(name), slice_of(origin), now_ms) / 1000;
}

static void test_waits(void **state)
{
    static const uint64_t waits_s[] = {1, 2, 4, 8, 16, 32, 60, 60};
    uint64_t now_ms = NOW;
    (void)state;
    sessions = (struct sessions){0};
    CHECK_U64(try_s("eve", "192.0.2.1", now_ms), 0);
    for (size_t i = 0; i < sizeof waits_s / sizeof waits_s[0]; i++) {
        CHECK_U64(try_s("eve", "192.0.2.1", now_ms), waits_s[i]);
        CHECK_U64(try_s("eve", "192.0.2.1", now_ms), waits_s[i]); /* Asking adds nothing. */
        now_ms += waits_s[i] * 1000;
        CHECK_U64(try_s("eve", "192.0.2.1", now_ms), 0);
    }
}

/* A caller who was never answered because the machine was busy has not been wrong. */
static void test_not_judged(void **state)
{
    const struct slice name = slice_of("eve");
    const struct slice origin = slice_of("192.0.2.1");
    (void)state;
    sessions = (struct sessions){0};
    for (unsigned i = 0; i < 2 * SESSION_FREE_TRIES; i++) {
        CHECK_U64(session_try(&sessions, name, origin, clock_monotonic_ms()), 0);
        session_untry(&sessions, name, origin);
    }
}

/* Those of a whole office come from one address: right passwords must not keep the wrong ones alive. */
static void test_office(void **state)
{
    const struct slice origin = slice_of("192.0.2.1");
    const uint64_t now_ms = clock_monotonic_ms();
    char name[16];
    (void)state;
    sessions = (struct sessions){0};
    for (unsigned i = 0; i < SESSION_FREE_TRIES; i++) {
        (void)snprintf(name, sizeof name, "n%u", i);
        CHECK_U64(try_s(name, "192.0.2.1", now_ms), 0);
    }
    for (uint64_t minute = 10; minute < 60; minute += 10) {
        CHECK_U64(try_s("vera", "192.0.2.1", now_ms + minute * 60000), 0);
        session_forgive(&sessions, slice_of("vera"), origin);
    }
    /* The wrong ones are forgotten: bob's is the second, not the 12th. */
    CHECK_U64(try_s("eve", "192.0.2.1", now_ms + 3600000), 0);
    CHECK_U64(try_s("bob", "192.0.2.1", now_ms + 3600000), 0);
}

/* A caller who tries one name after the other waits, too; in a version 6 network from any address of it. */
static void test_many_names(void **state)
{
    char name[16];
    char origin[32];
    (void)state;
    sessions = (struct sessions){0};
    for (unsigned i = 0; i < SESSION_FREE_TRIES + 1; i++) {
        (void)snprintf(name, sizeof name, "n%u", i);
        (void)snprintf(origin, sizeof origin, "2001:db8::%x", i + 1);
        CHECK_U64(try_s(name, origin, NOW), 0);
    }
    CHECK_U64(try_s("another", "2001:db8::77", NOW), 1);
    CHECK_U64(try_s("another", "2001:db8:0:1::77", NOW), 0);
}

/* However much it is used, it ends ten minutes after the directory's last answer. */
static void test_directory_silent(void **state)
{
    (void)state;
    sessions = (struct sessions){0};
    struct session *session = begin("ada", NOW);
    session->generation = 1;
    session->verified_at_ms = NOW;
    session->used_at_ms = NOW + 599999;
    CHECK(session_lives(session, NOW + 599999));
    CHECK(!session_lives(session, NOW + 600000));
}

static void test_judge(void **state)
{
    static const struct {
        const char *password;
        bool good;
    } rows[] = {
        {"correct horse", true},
        {"eleven char", false},
        {"", false},
        {"Administrator1", false},                                   /* The name. */
        {"\xC3\xA4\xC3\xA4\xC3\xA4\xC3\xA4\xC3\xA4\xC3\xA4", false}, /* Six characters. */
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        check_row(rows[i].password);
        CHECK(failed(password_judge(slice_of(rows[i].password), slice_of("administrator1"))) !=
              rows[i].good);
    }
}

/* What is passed on to the leader still decodes, without the secret. */
static void test_strip(void **state)
{
    struct call call = {0};
    struct rpc_options found = {0};
    struct arena arena = {0};
    const struct slice secret = slice_of("0123456789abcdef0123456789abcdef");
    const struct rpc_options options = {.deadline_ms = 7, .stale = true, .session = secret};
    (void)state;
    CHECK_OK(codec_encode(&rpc_options_codec, CODEC_NAMES, &options, &call.params));
    struct slice params = buffer_slice(&call.params);
    CHECK_OK(codec_decode(&rpc_options_codec, CODEC_NAMES, params, &arena, &call.options));
    CHECK(memmem(params.data, params.size, secret.data, secret.size) != NULL);
    session_strip_call(&call);
    for (size_t i = 0; i < secret.size; i += 4) {
        CHECK(memmem(params.data, params.size, (const char *)secret.data + i, 4) == NULL);
    }
    CHECK_OK(codec_decode(&rpc_options_codec, CODEC_NAMES, params, &arena, &found));
    CHECK(found.stale && found.deadline_ms == 7);
    call.options = (struct rpc_options){0};
    session_strip_call(&call); /* Most calls have none. */
    buffer_release(&call.params);
    arena_release(&arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_life),
        cmocka_unit_test(test_limits),
        cmocka_unit_test(test_waits),
        cmocka_unit_test(test_many_names),
        cmocka_unit_test(test_directory_silent),
        cmocka_unit_test(test_judge),
        cmocka_unit_test(test_not_judged),
        cmocka_unit_test(test_office),
        cmocka_unit_test(test_strip),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
