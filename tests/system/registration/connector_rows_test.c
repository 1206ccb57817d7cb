/*
 * Registration through the connector program: what its local interface may answer at each step, over the real
 * workers, a real store, real HTTP and a simulated connector. Whatever happens, there is one registration.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cloud_world.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "store/command.h"

#define TOKEN "0123456789abcdef"

static pid_t connector;

/* Its port stays the same from the second start on. */
static void start_connector(struct world *world)
{
    char path[SCRATCH_PATH_SIZE + 8];
    struct timespec moment = {.tv_nsec = 10000000};
    const char *colon = strrchr(world->connector_url, ':');
    const char *port = colon != NULL ? colon + 1 : "0";
    size_t size = 0;

    (void)snprintf(path, sizeof path, "%s/url", world->directory);
    (void)unlink(path);
    connector = fork();
    if (connector == 0) {
        (void)execl(PYTHON_PATH, PYTHON_PATH, CONNECTOR_PATH, "--directory", world->directory,
                    "--port", port, (char *)NULL);
        _exit(127);
    }
    for (unsigned i = 0; i < PATIENCE_MS / 10 && size == 0; i++) {
        FILE *file = fopen(path, "r");
        if (file != NULL) {
            size = fread(world->connector_url, 1, sizeof world->connector_url - 1, file);
            world->connector_url[size] = '\0';
            (void)fclose(file);
        }
        (void)nanosleep(&moment, NULL);
    }
    CHECK(size > 0);
}

static void stop_connector(void)
{
    CHECK(kill(connector, SIGKILL) == 0);
    CHECK(waitpid(connector, NULL, 0) == connector);
}

static int set_up(void **state)
{
    static struct world world;
    struct command choose = {
        .type = COMMAND_REGISTRATION_CHOOSE,
        .body.registration_choose = {.region = slice_of("EUROPE"),
                                     .through = slice_of("connector")},
    };

    world_open(&world);
    start_connector(&world);
    CHECK_U64(world_apply(&world, choose), REFUSAL_NONE);
    world_lead(&world);
    *state = &world;
    return 0;
}

static int tear_down(void **state)
{
    stop_connector();
    world_close(*state);
    return 0;
}

/* ---- What there is to see ---- */

static json_t *ask(struct world *world, const char *method, const char *path, const char *body)
{
    char url[256];
    (void)snprintf(url, sizeof url, "%s%s", world->connector_url, path);
    return world_http(method, url, body);
}

static uint64_t count_of(struct world *world, const char *key)
{
    json_t *state = ask(world, "GET", "/sim/state", NULL);
    uint64_t count = (uint64_t)json_integer_value(json_object_get(state, key));
    json_decref(state);
    return count;
}

static bool is_registered_there(struct world *world)
{
    json_t *state = ask(world, "GET", "/sim/state", NULL);
    bool registered = json_is_true(json_object_get(state, "registered"));
    json_decref(state);
    return registered;
}

static bool has_context(struct world *world)
{
    json_t *state = ask(world, "GET", "/sim/state", NULL);
    bool exists = json_is_object(json_object_get(state, "context"));
    json_decref(state);
    return exists;
}

struct seen {
    uint64_t state;
    bool unconfirmed;
    bool token_kept;
    char code[64];
    char error[512];
    char device_id[64];
};

static struct seen look(struct world *world)
{
    struct arena arena = {0};
    struct registration_view view;
    struct seen seen = {0};

    CHECK_OK(store_registration(world->store, &arena, &view));
    seen.state = view.state;
    seen.unconfirmed = view.unconfirmed;
    seen.token_kept = view.sealed_token.size > 0;
    CHECK(slice_to_text(view.error_code, seen.code, sizeof seen.code));
    CHECK(slice_to_text(view.error, seen.error, sizeof seen.error));
    CHECK(slice_to_text(view.device_id, seen.device_id, sizeof seen.device_id));
    CHECK(strstr(seen.error, TOKEN) == NULL);
    arena_release(&arena);
    return seen;
}

static bool is_enabled(struct world *world)
{
    return look(world).state == REGISTRATION_ENABLED;
}

static bool has_failed(struct world *world)
{
    return look(world).state == REGISTRATION_FAILED;
}

static bool is_in_trouble(struct world *world)
{
    return look(world).error[0] != '\0';
}

static bool is_well(struct world *world)
{
    return world_registered(world) && !is_in_trouble(world);
}

static void fault(struct world *world, const char *script)
{
    json_decref(ask(world, "POST", "/sim/faults", script));
}

static void end_faults(struct world *world)
{
    CHECK(count_of(world, "fired") > 0);
    json_decref(ask(world, "DELETE", "/sim/faults", NULL));
}

static void change(struct world *world, enum command_type type)
{
    struct command command = {.type = type};
    command.body.registration_forget.epoch = world->epoch; /* All of these begin with it. */
    CHECK_U64(world_apply(world, command), REFUSAL_NONE);
}

static void register_anew(struct world *world)
{
    char token[33]; /* Good once: another one each time. */
    (void)snprintf(token, sizeof token, "%s%llu", TOKEN, (unsigned long long)world->epoch);
    world_register(world, token);
}

static void deregister(struct world *world)
{
    change(world, COMMAND_DEREGISTRATION_BEGIN);
    world_until(world, is_enabled, "deregistered");
    CHECK(!is_registered_there(world));
}

/* ---- Rows ---- */

static void test_registers_and_deregisters(void **state)
{
    struct world *world = *state;

    register_anew(world);
    world_until(world, world_registered, "registered");
    struct seen seen = look(world);
    CHECK(!seen.unconfirmed && !seen.token_kept);
    CHECK_U64(strlen(seen.device_id), 36);
    json_t *there = ask(world, "GET", "/sim/state", NULL);
    const json_t *context = json_object_get(there, "context");
    const json_t *client = json_object_get(context, "clientInfo");
    const json_t *exchange = json_object_get(json_object_get(context, "settings"), "exchange");
    assert_string_equal(json_string_value(json_object_get(client, "guid")), seen.device_id);
    assert_string_equal(json_string_value(json_object_get(client, "name")), "esa1");
    assert_string_equal(json_string_value(json_object_get(exchange, "fqdn")),
                        "api.eu.sse.itd.cisco.com");
    json_decref(there);
    deregister(world);
    CHECK_U64(count_of(world, "resets"), 1);
}

/* The token, kept, does it in the end; where the answer was lost, nobody can say whose registration it is. */
static void test_what_may_pass(void **state)
{
    static const struct {
        const char *script;
        bool unconfirmed;
    } rows[] = {
        {"{\"call\":\"look\",\"status\":503,\"text\":\"<html>\"}", false},
        {"{\"call\":\"look\",\"action\":\"close\"}", false},
        {"{\"call\":\"create\",\"action\":\"close_after\"}", true},
        {"{\"call\":\"activate\",\"status\":404,\"text\":\"404 page not found\"}", false},
        {"{\"call\":\"activate\",\"status\":500}", false},
        {"{\"call\":\"activate\",\"status\":302}", false},
        {"{\"call\":\"activate\",\"action\":\"close\"}", false},
        {"{\"call\":\"activate\",\"action\":\"close_after\"}", true},
        {"{\"call\":\"activate\",\"action\":\"none\",\"text\":\"{\\\"state\\\":\"}", false},
    };
    struct world *world = *state;

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        check_row(rows[i].script);
        fault(world, rows[i].script);
        register_anew(world);
        world_until(world, world_registered, rows[i].script);
        CHECK_U64(look(world).unconfirmed, rows[i].unconfirmed);
        CHECK_U64(count_of(world, "registrations"), i + 1);
        end_faults(world);
        deregister(world);
    }
}

static void test_what_is_final(void **state)
{
    static const struct {
        const char *script;
        const char *code;
        const char *words;
    } rows[] = {
        {"{\"call\":\"create\",\"status\":400,\"text\":\"bad type\"}", "connector_context",
         "(400): bad type"},
        {"{\"call\":\"activate\",\"status\":401,\"text\":\"{\\\"message\\\":\\\"expired\\\"}\"}",
         "connector_token", "(401): expired"},
        {"{\"call\":\"activate\",\"status\":400,\"text\":\"what is " TOKEN "?\"}",
         "connector_token", "the registration token (400)"},
    };
    struct world *world = *state;

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        check_row(rows[i].script);
        fault(world, rows[i].script);
        register_anew(world);
        world_until(world, has_failed, rows[i].script);
        struct seen seen = look(world);
        assert_string_equal(seen.code, rows[i].code);
        CHECK(strstr(seen.error, rows[i].words) != NULL);
        CHECK(!seen.token_kept);
        CHECK(!has_context(world)); /* It would keep its region for the next registration. */
        end_faults(world);
    }
    CHECK_U64(count_of(world, "registrations"), 0);
}

/* Somebody registered this machine before: nothing is doubled, and it is said. */
static void test_registered_already(void **state)
{
    struct world *world = *state;

    register_anew(world);
    world_until(world, world_registered, "registered");
    change(world, COMMAND_REGISTRATION_FORGET);
    register_anew(world);
    world_until(world, world_registered, "found registered");
    CHECK(look(world).unconfirmed);
    CHECK_U64(count_of(world, "registrations"), 1);
}

/* Its region and its id are unknown, and it may be another program's. */
static void test_earlier_context(void **state)
{
    struct world *world = *state;

    fault(world, "{\"call\":\"activate\",\"status\":500,\"count\":1000}");
    register_anew(world);
    world_until(world, is_in_trouble, "the context is made, but not activated");
    change(world, COMMAND_REGISTRATION_FORGET);
    end_faults(world);
    fault(world, "{\"call\":\"activate\",\"status\":401,\"count\":1000}");
    register_anew(world);
    world_until(world, has_failed, "the token is refused");
    const struct seen seen = look(world);
    assert_string_equal(seen.code, "connector_earlier");
    CHECK(has_context(world));
    end_faults(world);
    fault(world, "{\"call\":\"create\",\"status\":503}"); /* Asking does not make it ours. */
    register_anew(world);
    world_until(world, world_registered, "registered");
    CHECK(look(world).unconfirmed);
}

static void test_deregistration_fails(void **state)
{
    static const char *const rows[] = {
        "{\"call\":\"delete\",\"status\":500}",
        "{\"call\":\"delete\",\"action\":\"close_after\"}",
        "{\"call\":\"delete\",\"status\":409}", /* Not there, so it was. */
        "{\"call\":\"reset\",\"action\":\"close_after\"}",
        "{\"call\":\"reset\",\"status\":500}",
    };
    struct world *world = *state;

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        check_row(rows[i]);
        register_anew(world);
        world_until(world, world_registered, "registered");
        fault(world, rows[i]);
        change(world, COMMAND_DEREGISTRATION_BEGIN);
        world_until(world, is_enabled, rows[i]);
        end_faults(world);
    }
}

/* The program is restarted, and so is the leadership, while a registration is under way. */
static void test_restarts(void **state)
{
    struct world *world = *state;

    stop_connector();
    register_anew(world);
    world_until(world, is_in_trouble, "the connector does not run");
    CHECK(look(world).token_kept);
    cloud_on_follower(world->cloud);
    start_connector(world);
    world_lead(world);
    world_until(world, is_well, "registered by the next leader");
    stop_connector();
    world_until(world, is_in_trouble, "it does not run any more");
    CHECK(world_registered(world));
    start_connector(world);
    world_until(world, is_well, "it runs again");
    CHECK(is_registered_there(world));
    CHECK_U64(count_of(world, "registrations"), 1);
}

/* ---- A leader that is killed at each step ---- */

#ifdef FAULTS
static void prepare_registration(struct world *world)
{
    if (world_registered(world)) {
        deregister(world);
    }
    cloud_on_follower(world->cloud);
    register_anew(world);
}

/* Each epoch is one registration. */
static void check_registered_once(struct world *world)
{
    CHECK(is_registered_there(world));
    CHECK_U64(count_of(world, "registrations"), world->epoch);
}

static void test_killed_while_registering(void **state)
{
    world_kill_registrar(*state, prepare_registration, world_registered, check_registered_once);
}
#endif

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_registers_and_deregisters, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_what_may_pass, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_what_is_final, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_registered_already, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_earlier_context, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_deregistration_fails, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_restarts, set_up, tear_down),
#ifdef FAULTS
        cmocka_unit_test_setup_teardown(test_killed_while_registering, set_up, tear_down),
#endif
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
