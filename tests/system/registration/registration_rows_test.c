/*
 * A relay's registration over the real workers, a real store, real HTTPS and the simulated cloud:
 * what the cloud may answer at each step, and a leader that is killed at each step of its end.
 * Whatever happens, the cloud has one module for one registration.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cloud_world.h"

#include <stdio.h>
#include <string.h>

#include "store/command.h"

#define MODULES "\"path\":\"/iroh/iroh-int/module-instance\","

static int set_up(void **state)
{
    static struct world world;

    world_open(&world);
    world_enrol(&world);
    *state = &world;
    return 0;
}

static int tear_down(void **state)
{
    world_close(*state);
    return 0;
}

/* Changes the cluster's module as an administrator would. An empty object deletes it. */
static void in_portal(struct world *world, const char *change)
{
    struct arena arena = {0};
    struct registration_view view;
    char path[128];

    CHECK_OK(store_registration(world->store, &arena, &view));
    (void)snprintf(path, sizeof path, "/instances/%.*s", SLICE_ARG(view.device_id));
    json_decref(world_admin(world, "POST", path, change));
    arena_release(&arena);
}

/* ---- What the store says ---- */

static bool code_is(struct world *world, const char *code)
{
    struct arena arena = {0};
    struct registration_view view;

    CHECK_OK(store_registration(world->store, &arena, &view));
    bool is = slice_equal(view.error_code, slice_of(code));
    arena_release(&arena);
    return is;
}

static bool says(struct world *world, const char *words)
{
    struct arena arena = {0};
    struct registration_view view;

    CHECK_OK(store_registration(world->store, &arena, &view));
    bool found = view.error.size > 0 &&
                 memmem(view.error.data, view.error.size, words, strlen(words)) != NULL;
    arena_release(&arena);
    return found;
}

static bool has_failed(struct world *world)
{
    return world_registration_state(world) == REGISTRATION_FAILED;
}

static bool is_enabled(struct world *world)
{
    return world_registration_state(world) == REGISTRATION_ENABLED;
}

static bool is_taken(struct world *world)
{
    return world_registered(world) && code_is(world, "");
}

static bool is_held(struct world *world)
{
    return world_registered(world) && !code_is(world, "");
}

static enum refusal change(struct world *world, enum command_type type)
{
    struct command command = {.type = type};
    /* All of these begin with the epoch. */
    command.body.registration_forget.epoch = world->epoch;
    return world_apply(world, command);
}

static void register_now(struct world *world)
{
    world_register(world, "");
    world_until(world, is_taken, "registered");
}

static void deregister_now(struct world *world)
{
    CHECK_U64(change(world, COMMAND_DEREGISTRATION_BEGIN), REFUSAL_NONE);
    world_until(world, is_enabled, "deregistered");
}

/* ---- Answers that are final ---- */

/* The second attempt is the one without tiles. */
static void test_refused(void **state)
{
    struct world *world = *state;

    world_fault(world, "{" MODULES
                       "\"method\":\"POST\",\"action\":\"status\",\"status\":400,\"count\":2}");
    world_register(world, "");
    world_until(world, has_failed, "refused");
    CHECK(code_is(world, "module_refused"));
    CHECK_U64(world_module_count(world), 0);
    register_now(world); /* Nothing of that is in the way. */
    CHECK_U64(world_module_count(world), 1);
}

/* ---- Answers that may pass ---- */

static void fail_once(struct world *world, const char *method, const char *action)
{
    char script[256];

    (void)snprintf(script, sizeof script, "{" MODULES "\"method\":\"%s\",%s", method, action);
    world_fault(world, script);
}

/* A failed POST costs REGISTRAR_LISTED_AFTER_S, so only the rows in which it took effect use it. */
static void test_what_may_pass(void **state)
{
    static const struct {
        const char *method;
        const char *action;
    } rows[] = {
        {"GET", "\"action\":\"status\",\"status\":503,\"body\":\"html\"}"},
        {"GET", "\"action\":\"status\",\"status\":500}"},
        {"GET", "\"action\":\"rate_limit\",\"variant\":\"seconds\",\"seconds\":1}"},
        {"GET", "\"action\":\"reset\"}"},
        {"POST", "\"action\":\"close_after_apply\"}"},
        {"GET", "\"action\":\"reset_after_apply\"}"},
        {"POST", "\"action\":\"truncate_json\"}"},
        {"GET", "\"action\":\"html_200\"}"},
    };
    struct world *world = *state;

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        check_row(rows[i].action);
        fail_once(world, rows[i].method, rows[i].action);
        world_register(world, "");
        world_until(world, world_registered, "registered");
        CHECK_U64(world_module_count(world), 1);
        fail_once(world, "DELETE", rows[i].action);
        deregister_now(world);
        CHECK_U64(world_module_count(world), 0);
        json_decref(world_admin(world, "DELETE", "/faults", NULL));
    }
}

static bool is_pending(struct world *world)
{
    return says(world, "deregistration pending");
}

static void test_deregistration_pending(void **state)
{
    struct world *world = *state;

    register_now(world);
    world_fault(world, "{" MODULES "\"method\":\"DELETE\",\"count\":100,\"action\":\"reset\"}");
    CHECK_U64(change(world, COMMAND_DEREGISTRATION_BEGIN), REFUSAL_NONE);
    world_until(world, is_pending, "deregistration pending");
    CHECK_U64(world_registration_state(world), REGISTRATION_DEREGISTERING);
    cloud_on_follower(world->cloud);
    json_decref(world_admin(world, "DELETE", "/faults", NULL));
    world_run_ms(world, 100);
    world_lead(world);
    world_until(world, is_enabled, "the next leader ends it");
    CHECK_U64(world_module_count(world), 0);
}

/* ---- A module that the cloud refuses ---- */

/* The module's fate is reported, and the export, which needs none, continues. */
static void check_held(struct world *world, const char *code)
{
    world_until(world, is_held, code);
    CHECK(code_is(world, code));
    world_put_records(world, 20);
    world_until(world, world_exported, "the export continues without the module");
}

static void check_goes_on(struct world *world)
{
    world_until(world, is_taken, "taken again");
    world_until(world, world_exported, "the export goes on");
    CHECK_U64(world_export(world).delivered, world->record_count);
    CHECK_U64(world_summary(world, "doubled"), 0);
    CHECK_U64(world_module_count(world), 1);
}

static void test_disabled(void **state)
{
    struct world *world = *state;

    register_now(world);
    in_portal(world, "{\"enabled\":false}");
    check_held(world, "module_disabled");
    in_portal(world, "{\"enabled\":true}");
    check_goes_on(world);
}

static void test_deleted(void **state)
{
    struct world *world = *state;

    register_now(world);
    in_portal(world, "{}");
    check_held(world, "module_deleted");
    CHECK_U64(change(world, COMMAND_REGISTRATION_FORGET), REFUSAL_NONE);
    register_now(world);
    check_goes_on(world);
}

/* ---- A leader that is killed at each step ---- */

static void prepare_deregistration(struct world *world)
{
    register_now(world);
    cloud_on_follower(world->cloud);
    CHECK_U64(change(world, COMMAND_DEREGISTRATION_BEGIN), REFUSAL_NONE);
}

static void check_gone(struct world *world)
{
    CHECK_U64(world_module_count(world), 0);
}

/* A new leader waits REGISTRAR_LISTED_AFTER_S before it registers a relay. So connector_rows_test.c
 * has the kills at every step of that, and kill_points_test.py one at each point. */
static void test_killed_while_deregistering(void **state)
{
    world_kill_registrar(*state, prepare_deregistration, is_enabled, check_gone);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_refused),  TEST(test_what_may_pass), TEST(test_deregistration_pending),
        TEST(test_disabled), TEST(test_deleted),       TEST(test_killed_while_deregistering),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
