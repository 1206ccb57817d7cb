/*
 * The pivot menu's questions against the simulated cloud: verdicts in batches, kept and spared; partial and hostile
 * answers; response actions that happen once at most, whatever is lost.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cloud_world.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "cloud_pivot.h"
#include "cloud_state.h"
#include "store/command.h"

#define DELIBERATE                                                                                 \
    "\"family\":\"visibility\",\"path\":\"/iroh/iroh-enrich/deliberate/observables\","
#define TRIGGER "\"family\":\"visibility\",\"path\":\"/iroh/iroh-response/respond/trigger/\","

static void set_modules(struct world *world, const char *script)
{
    json_decref(world_admin(world, "POST", "/modules", script));
}

static int set_up(void **state)
{
    static struct world world;
    world_open(&world);
    world_put_credentials(&world, WORLD_CLIENT, WORLD_PASSWORD, "AMERICAS");
    world_lead(&world);
    world_until(&world, world_verified, "credentials verified");
    *state = &world;
    return 0;
}

static int tear_down(void **state)
{
    world_close(*state);
    return 0;
}

/* How many requests of this path the cloud has seen. */
static size_t requests(struct world *world, const char *path)
{
    char query[160];
    (void)snprintf(query, sizeof query, "/requests?path=%s&limit=10000", path);
    json_t *answer = world_admin(world, "GET", query, NULL);
    size_t count = json_array_size(json_object_get(answer, "requests"));
    json_decref(answer);
    return count;
}

#define DELIBERATED(world) requests(world, "/iroh/iroh-enrich/deliberate/observables")

/* ---- Verdicts ---- */

#define ASKED_MAX 100

static struct asked {
    bool done;
    struct status status;
    struct arena arena;
    struct verdict_question question;
    struct verdict_want wants[ASKED_MAX];
    char values[ASKED_MAX][64];
} asked;

static void on_verdicts(struct verdict_question *question, struct status status)
{
    struct asked *out = question->argument;
    CHECK(!out->done);
    out->done = true;
    out->status = status;
}

static bool is_done(struct world *world)
{
    (void)world;
    return asked.done;
}

/* One value; or several, "host0.example" and so on. */
static void begin(struct world *world, size_t count, const char *value, enum verdict_wish wish,
                  uint64_t patience_ms)
{
    arena_release(&asked.arena);
    asked = (struct asked){0};
    for (size_t i = 0; i < count; i++) {
        if (count > 1) {
            (void)snprintf(asked.values[i], sizeof asked.values[i], "host%zu.example", i);
        } else {
            (void)snprintf(asked.values[i], sizeof asked.values[i], "%s", value);
        }
        CHECK_OK(pivot_normalise(slice_of(strchr(value, '/') != NULL           ? "url"
                                          : value[0] >= '0' && value[0] <= '9' ? "ip"
                                                                               : "domain"),
                                 slice_of(asked.values[i]), &asked.arena,
                                 &asked.wants[i].observable));
    }
    asked.question = (struct verdict_question){
        .wants = asked.wants,
        .count = count,
        .wish = wish,
        .answer_by_ms = clock_monotonic_ms() + patience_ms,
        .arena = &asked.arena,
        .done = on_verdicts,
        .argument = &asked,
    };
    cloud_verdicts(world->cloud, &asked.question);
    CHECK(!asked.done);
}

static const struct rpc_verdict *ask(struct world *world, size_t count, const char *value,
                                     enum verdict_wish wish)
{
    begin(world, count, value, wish, PATIENCE_MS);
    world_until(world, is_done, value);
    CHECK_OK(asked.status);
    return &asked.wants[0].verdict;
}

static void test_verdicts_in_batches(void **state)
{
    struct world *world = *state;

    set_modules(world, "{\"verdicts\":{\"host7.example\":[2,1,5],\"host99.example\":[0,4]}}");
    (void)ask(world, 100, "hosts", WISH_ROW);
    CHECK_U64(DELIBERATED(world), 4); /* 25 each: the cloud refuses more. */
    CHECK_SLICE(asked.wants[7].verdict.disposition, slice_of("malicious"));
    CHECK_U64(asked.wants[7].verdict.say, 1);
    CHECK_U64(asked.wants[7].verdict.sources, 3);
    CHECK(asked.wants[7].verdict.at_ms > 0);
    CHECK_SLICE(asked.wants[99].verdict.disposition, slice_of("common"));
    CHECK_SLICE(asked.wants[8].verdict.disposition, slice_of("unknown"));

    (void)ask(world, 100, "hosts", WISH_ROW);
    CHECK_U64(DELIBERATED(world), 4); /* Kept. */
    CHECK_SLICE(asked.wants[7].verdict.disposition, slice_of("malicious"));
    set_modules(world, "{\"verdicts\":{\"host7.example\":[1]}}");
    CHECK_SLICE(ask(world, 1, "host7.example", WISH_OPERATOR)->disposition, slice_of("clean"));
    CHECK_U64(DELIBERATED(world), 5);
    CHECK_SLICE(ask(world, 1, "host7.example", WISH_ROW)->disposition, slice_of("clean"));

    CHECK_SLICE(ask(world, 1, "10.1.2.3", WISH_ROW)->why, slice_of("internal"));
    CHECK_SLICE(ask(world, 1, "http://192.168.0.1/a", WISH_OPERATOR)->why, slice_of("internal"));
    CHECK_U64(DELIBERATED(world), 5);
}

static void test_why_there_is_none(void **state)
{
    static const struct {
        const char *name;
        const char *fault;
        const char *why;
    } rows[] = {
        {"500", "{" DELIBERATE "\"action\":\"status\",\"status\":500,\"count\":1}", "failed"},
        {"lost reply", "{" DELIBERATE "\"action\":\"close_after_apply\",\"count\":1}", ""},
        {"page", "{" DELIBERATE "\"action\":\"html_200\",\"count\":1}", "failed"},
        {"token refused once",
         "{" DELIBERATE "\"action\":\"unauthorized\",\"error\":\"jwt_revoked\","
         "\"count\":1}",
         ""},
        {"limited",
         "{" DELIBERATE "\"action\":\"rate_limit\",\"variant\":\"seconds\",\"seconds\":2,"
         "\"count\":1}",
         "quota"},
    };
    struct world *world = *state;

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        check_row(rows[i].name);
        world_fault(world, rows[i].fault);
        const struct rpc_verdict *verdict = ask(world, 1, "sender.example", WISH_OPERATOR);
        CHECK_SLICE(verdict->why, slice_of(rows[i].why));
        json_decref(world_admin(world, "DELETE", "/faults", NULL));
    }
    CHECK(asked.wants[0].verdict.until_ms > clock_now_ms() - 2000);
    size_t before = DELIBERATED(world);
    CHECK_SLICE(ask(world, 1, "sender.example", WISH_OPERATOR)->why, slice_of("quota"));
    CHECK_U64(DELIBERATED(world),
              before); /* The pause holds for all of the organisation's calls. */
    world_run_ms(world, 2500);

    /* All sources failed, and some did. */
    set_modules(world, "{\"errors\":[{\"module\":\"Umbrella\",\"message\":\"time-out\"}]}");
    CHECK_SLICE(ask(world, 1, "sender.example", WISH_OPERATOR)->why, slice_of("failed"));
    set_modules(world, "{\"errors\":[{\"module\":\"Umbrella\",\"message\":\"time-out\"}],"
                       "\"verdicts\":{\"sender.example\":[3]}}");
    CHECK_SLICE(ask(world, 1, "sender.example", WISH_OPERATOR)->disposition,
                slice_of("suspicious"));
    CHECK(asked.wants[0].verdict.what.size > 0);
}

/* The answer comes later than the caller waits: he is told so, and the next one has it. */
static void test_slow_sources(void **state)
{
    struct world *world = *state;

    set_modules(world, "{\"verdicts\":{\"slow.example\":[2]}}");
    world_fault(world, "{" DELIBERATE "\"action\":\"delay\",\"delay_ms\":1500,\"count\":1}");
    begin(world, 1, "slow.example", WISH_ROW, 200);
    world_until(world, is_done, "told to wait");
    CHECK_SLICE(asked.wants[0].verdict.why, slice_of("waiting"));
    CHECK_SLICE(ask(world, 1, "slow.example", WISH_ROW)->disposition, slice_of("malicious"));
    CHECK_U64(DELIBERATED(world), 1);

    /* A leader that goes answers all who wait. */
    world_fault(world, "{" DELIBERATE "\"action\":\"delay\",\"delay_ms\":60000,\"count\":1}");
    begin(world, 1, "other.example", WISH_ROW, PATIENCE_MS);
    world_run_ms(world, 100);
    cloud_on_follower(world->cloud);
    CHECK(asked.done);
    CHECK_CODE(asked.status, STATUS_UNREACHABLE);
}

/* A client for the casebook only: nothing is asked, and the missing scope is named. */
static void test_scopes(void **state)
{
    struct world *world = *state;

    json_decref(world_admin(world, "POST", "/clients",
                            "{\"id\":\"client-casebook\",\"password\":\"p\",\"region\":\"nam\","
                            "\"scopes\":\"casebook private-intel inspect\"}"));
    world_put_credentials(world, "client-casebook", "p", "AMERICAS");
    world_until(world, world_verified, "the other client is verified");
    const struct rpc_verdict *verdict = ask(world, 1, "sender.example", WISH_OPERATOR);
    CHECK_SLICE(verdict->why, slice_of("scope"));
    CHECK(memmem(verdict->what.data, verdict->what.size, "enrich", 6) != NULL);
    CHECK_U64(DELIBERATED(world), 0);
}

/* ---- Single questions ---- */

static struct single {
    bool done;
    struct status status;
    struct arena arena;
    struct cloud_ask ask;
    struct rpc_pivot_menu menu;
    struct rpc_pivot_report report;
    struct rpc_pivot_found found;
} single;

static void on_single(struct cloud_ask *ask, struct status status)
{
    struct single *out = ask->argument;
    CHECK(!out->done);
    out->done = true;
    out->status = status;
}

static bool is_single_done(struct world *world)
{
    (void)world;
    return single.done;
}

static struct status ask_as(struct world *world, enum cloud_topic topic, const char *value,
                            bool viewer)
{
    arena_release(&single.arena);
    single = (struct single){0};
    void *const results[CLOUD_TOPIC_COUNT] = {&single.menu, &single.menu, &single.report,
                                              &single.found};
    single.ask = (struct cloud_ask){.topic = topic,
                                    .observable = {slice_of("domain"), slice_of(value), false},
                                    .text = slice_of(value),
                                    .viewer = viewer,
                                    .arena = &single.arena,
                                    .result = results[topic],
                                    .done = on_single,
                                    .argument = &single};
    cloud_ask(world->cloud, &single.ask);
    CHECK(!single.done);
    world_until(world, is_single_done, value);
    return single.status;
}

static struct status ask_one(struct world *world, enum cloud_topic topic, const char *value)
{
    return ask_as(world, topic, value, false);
}

/* Rows of a screen leave a quarter of the quota, and so do viewers; an operator's click does not. */
static void test_quota(void **state)
{
    struct world *world = *state;

    json_decref(world_admin(world, "POST", "/quota", "{\"limit\":20}"));
    for (unsigned i = 0; i < 20 && asked.wants[0].verdict.why.size == 0; i++) {
        char value[32];
        (void)snprintf(value, sizeof value, "quota%u.example", i);
        (void)ask(world, 1, value, WISH_ROW);
    }
    CHECK_SLICE(asked.wants[0].verdict.why, slice_of("quota"));
    CHECK(asked.wants[0].verdict.until_ms > clock_now_ms());
    size_t before = DELIBERATED(world);
    CHECK_SLICE(ask(world, 1, "clicked.example", WISH_VIEWER)->why, slice_of("quota"));
    CHECK(asked.wants[0].verdict.until_ms > clock_now_ms());
    CHECK_U64(DELIBERATED(world), before);
    CHECK_SLICE(ask(world, 1, "clicked.example", WISH_OPERATOR)->disposition, slice_of("unknown"));

    struct status refused = ask_as(world, CLOUD_LINKS, "menu.example", true);
    CHECK_CODE(refused, STATUS_BUSY);
    CHECK(strstr(refused.message, "quota") != NULL);
    CHECK_U64(requests(world, "/iroh/iroh-enrich/refer/observables"), 0);
    CHECK_OK(ask_one(world, CLOUD_LINKS, "menu.example"));
    CHECK_OK(ask_as(world, CLOUD_LINKS, "menu.example", true)); /* Kept: it costs nothing. */
}

static void test_single_questions(void **state)
{
    struct world *world = *state;

    set_modules(world, "{\"refs\":[{\"module\":\"Bad\",\"url\":\"javascript:alert(1)\"}],"
                       "\"errors\":[{\"module\":\"Umbrella\",\"message\":\"time-out\"}]}");
    for (unsigned i = 0; i < 2; i++) { /* The second time as it was kept. */
        CHECK_OK(ask_one(world, CLOUD_LINKS, "sender.example"));
        CHECK_U64(single.menu.links.count, 1);
        CHECK_U64(single.menu.faults.count, 2);
        CHECK_U64(requests(world, "/iroh/iroh-enrich/refer/observables"), 1);
    }
    CHECK_OK(ask_one(world, CLOUD_ACTIONS, "sender.example"));
    CHECK_U64(single.menu.actions.count, 1);
    CHECK_OK(ask_one(world, CLOUD_REPORT, "sender.example"));
    CHECK_U64(single.report.judgements.count, 1);
    CHECK_U64(single.report.sightings.count, 1);
    CHECK_OK(ask_one(world, CLOUD_INSPECT, "see http://Evil.example/a \"quoted\" 192.0.2.1"));
    CHECK_U64(single.found.found.count, 3);

    json_decref(world_admin(world, "POST", "/tokens/revoke", "{}"));
    CHECK_OK(ask_one(world, CLOUD_LINKS, "another.example")); /* With a fresh token. */
    world_fault(world,
                "{\"family\":\"visibility\",\"path\":\"/iroh/iroh-enrich/refer/observables\","
                "\"action\":\"status\",\"status\":500,\"count\":1}");
    CHECK_CODE(ask_one(world, CLOUD_LINKS, "third.example"), STATUS_IO);
    cloud_on_follower(world->cloud);
    CHECK_CODE(ask_one(world, CLOUD_LINKS, "fourth.example"), STATUS_UNREACHABLE);
}

/* ---- Response actions ---- */

static struct acted {
    bool done;
    struct status status;
    struct cloud_trigger trigger;
} acted;

static void on_acted(struct cloud_trigger *trigger, struct status status)
{
    struct acted *out = trigger->argument;
    CHECK(!out->done);
    out->done = true;
    out->status = status;
}

static bool is_acted(struct world *world)
{
    (void)world;
    return acted.done;
}

static uint64_t newest_state(struct world *world, uint64_t *number)
{
    struct arena arena = {0};
    union list_of_action_view actions;
    CHECK_OK(store_actions(world->store, &arena, 0, 1, &actions));
    CHECK_U64(actions.count, 1);
    const struct action_view *action = actions.items;
    uint64_t state = action->state;
    if (number != NULL) {
        *number = action->number;
    }
    arena_release(&arena);
    return state;
}

static void put_action(struct world *world, const char *request_id)
{
    const struct command command = {
        .type = COMMAND_ACTION_ASK,
        .body.action_ask = {.request_id = {request_id, STORE_REQUEST_SIZE},
                            .type = slice_of("domain"),
                            .value = slice_of("sender.example"),
                            .module = slice_of("Umbrella"),
                            .action = slice_of("instance-2/block%20domain?list=7"),
                            .title = slice_of("Block this domain"),
                            .reason = slice_of("phishing")},
    };
    CHECK_U64(world_apply(world, command), REFUSAL_NONE);
}

static void begin_action(struct world *world)
{
    uint64_t number = 0;
    CHECK_U64(newest_state(world, &number), ACTION_ASKED);
    acted = (struct acted){0};
    acted.trigger = (struct cloud_trigger){.number = number, .done = on_acted, .argument = &acted};
    cloud_trigger(world->cloud, &acted.trigger);
}

static size_t executions(struct world *world)
{
    json_t *answer = world_admin(world, "GET", "/executions", NULL);
    json_t *all = json_object_get(answer, "executions");
    size_t count = json_array_size(all);
    if (count > 0) {
        const json_t *last = json_array_get(all, count - 1);
        CHECK_SLICE(slice_of(json_string_value(json_object_get(last, "value"))),
                    slice_of("sender.example"));
        CHECK_SLICE(slice_of(json_string_value(json_object_get(last, "list"))), slice_of("7"));
    }
    json_decref(answer);
    return count;
}

static void test_actions(void **state)
{
    static const struct {
        const char *name;
        const char *fault;
        const char *modules;
        enum action_state state;
        size_t executions; /* By then, in all. */
    } rows[] = {
        {"done", NULL, "{}", ACTION_DONE, 1},
        {"the module fails", NULL, "{\"trigger\":{\"data\":{\"status\":\"failure\"}}}",
         ACTION_FAILED, 2},
        {"it does not say", NULL, "{\"trigger\":{}}", ACTION_UNKNOWN, 3},
        {"lost reply, closed", "{" TRIGGER "\"action\":\"close_after_apply\"}", "{}",
         ACTION_UNKNOWN, 4},
        {"lost reply, reset", "{" TRIGGER "\"action\":\"reset_after_apply\"}", "{}", ACTION_UNKNOWN,
         5},
        {"closed before", "{" TRIGGER "\"action\":\"close\"}", "{}", ACTION_UNKNOWN, 5},
        {"502", "{" TRIGGER "\"action\":\"status\",\"status\":502,\"body\":\"html\"}", "{}",
         ACTION_UNKNOWN, 5},
        {"403", "{" TRIGGER "\"action\":\"status\",\"status\":403}", "{}", ACTION_FAILED, 5},
        {"404", "{" TRIGGER "\"action\":\"status\",\"status\":404}", "{}", ACTION_FAILED, 5},
        {"token refused once",
         "{" TRIGGER "\"action\":\"unauthorized\",\"error\":\"jwt_revoked\",\"count\":1}", "{}",
         ACTION_DONE, 6},
    };
    struct world *world = *state;

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char id[STORE_REQUEST_SIZE + 1];
        check_row(rows[i].name);
        (void)snprintf(id, sizeof id, "request %08u", (unsigned)i);
        set_modules(world, rows[i].modules);
        if (rows[i].fault != NULL) {
            world_fault(world, rows[i].fault);
        }
        put_action(world, id);
        put_action(world, id); /* The same request again asks for nothing. */
        begin_action(world);
        world_until(world, is_acted, rows[i].name);
        CHECK_OK(acted.status);
        uint64_t number = 0;
        CHECK_U64(newest_state(world, &number), rows[i].state);
        CHECK_U64(number, i + 1);
        CHECK_U64(executions(world), rows[i].executions);
        json_decref(world_admin(world, "DELETE", "/faults", NULL));
    }
}

static bool is_settled(struct world *world)
{
    return newest_state(world, NULL) != ACTION_ASKED;
}

/* A leader goes while the module works, or before it asked: nobody asks again, and the next leader says so. */
static void test_leader_goes(void **state)
{
    struct world *world = *state;

    world_fault(world, "{" TRIGGER "\"action\":\"delay\",\"delay_ms\":60000,\"count\":1}");
    put_action(world, "request 00000001");
    begin_action(world);
    world_run_ms(world, 300);
    cloud_on_follower(world->cloud);
    CHECK(acted.done);
    CHECK_CODE(acted.status, STATUS_UNKNOWN);
    CHECK_U64(newest_state(world, NULL), ACTION_ASKED);
    put_action(world, "request 00000002"); /* Another leader's, whose answer never came here. */
    world_lead(world);
    world_until(world, is_settled, "settled by the next leader");
    CHECK_U64(newest_state(world, NULL), ACTION_UNKNOWN);
    world_run_ms(world, 300);
    struct arena arena = {0};
    struct action_view first;
    CHECK_OK(store_action(world->store, &arena, 1, &first));
    CHECK_U64(first.state, ACTION_UNKNOWN);
    arena_release(&arena);
    CHECK(executions(world) <= 1);
}

/* The answer comes while the cluster takes no changes: it is written down as soon as it does. */
static void test_no_quorum(void **state)
{
    struct world *world = *state;

    put_action(world, "request 00000001");
    begin_action(world);
    world->proposals_fail = true;
    world_run_ms(world, 700);
    CHECK(!acted.done);
    world->proposals_fail = false;
    world_until(world, is_acted, "written down");
    CHECK_U64(newest_state(world, NULL), ACTION_DONE);
    CHECK_U64(executions(world), 1);
}

#ifdef FAULTS
/* Asks for the action when it is first looked at, in the process that dies. */
static bool acts(struct world *world)
{
    static bool begun;
    if (!begun) {
        begun = true;
        begin_action(world);
    }
    return acted.done;
}

/* A leader dies before the module is asked, and with the answer in its hands. */
static void test_leader_dies(void **state)
{
    static const struct {
        const char *fault;
        const char *request_id;
        size_t executions; /* By then, in all. */
    } rows[] = {
        {"action.send:0:kill", "request 00000001", 0},
        {"action.answered:0:kill", "request 00000002", 1},
    };
    struct world *world = *state;

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        check_row(rows[i].fault);
        put_action(world, rows[i].request_id);
        CHECK(world_dies_at(world, rows[i].fault, acts));
        CHECK_U64(newest_state(world, NULL), ACTION_ASKED);
        world_lead(world);
        world_until(world, is_settled, "settled by the next leader");
        CHECK_U64(newest_state(world, NULL), ACTION_UNKNOWN);
        CHECK_U64(executions(world), rows[i].executions);
    }
}
#endif

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_verdicts_in_batches, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_why_there_is_none, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_slow_sources, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_quota, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_scopes, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_single_questions, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_actions, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_leader_goes, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_no_quorum, set_up, tear_down),
#ifdef FAULTS
        cmocka_unit_test_setup_teardown(test_leader_dies, set_up, tear_down),
#endif
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
