/*
 * Response actions: somebody asks for one after another, as handle_pivot_act.c does, and often for the same again; a
 * module counts what it carries out. None is carried out twice, and what the state says of each is true.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cloud_pivot.h"
#include "store/command.h"
#include "whole_cases.h"

#define ROUTE                                                                                      \
    "/iroh/iroh-response/respond/trigger/module/block?observable_type=domain&observable_value="

struct question {
    struct site *site;
    struct whole_response *response;
    struct cloud_trigger trigger;
};

/* The domain that it blocks, which is its request id, too. */
static struct slice name_of(unsigned number, char room[WHOLE_WORD_SIZE])
{
    (void)snprintf(room, WHOLE_WORD_SIZE, "%08u.example", number);
    return (struct slice){room, STORE_REQUEST_SIZE};
}

/* ---- Who asks ---- */

static void on_triggered(struct cloud_trigger *trigger, struct status status)
{
    (void)status;
    free(trigger->argument);
}

static void on_asked(void *argument, struct status status, struct apply_outcome outcome)
{
    struct question *question = argument;
    bool taken = !failed(status) && outcome.refusal == REFUSAL_NONE;
    question->response->acknowledged = question->response->acknowledged || taken;
    if (!taken || outcome.value == 0) {
        free(question);
        return;
    }
    question->trigger =
        (struct cloud_trigger){.number = outcome.value, .done = on_triggered, .argument = question};
    cloud_trigger(question->site->cloud, &question->trigger);
}

static void ask(struct site *site, unsigned number)
{
    char room[WHOLE_WORD_SIZE];
    const struct slice name = name_of(number, room);
    const struct command command = {
        .type = COMMAND_ACTION_ASK,
        .body.action_ask = {.request_id = name,
                            .type = slice_of("domain"),
                            .value = name,
                            .module = slice_of("Umbrella"),
                            .action = slice_of("module/block"),
                            .title = slice_of("Block this domain"),
                            .reason = slice_of("phishing")},
    };
    struct question *question = calloc(1, sizeof *question);
    if (question == NULL) {
        abort();
    }
    question->site = site;
    question->response = &site->node->world->whole->cases->responses[number];
    if (failed(site_propose(site, &command, on_asked, question))) {
        free(question);
    }
}

static void wake(void *context, uint64_t argument)
{
    struct world *world = context;
    struct whole_cases *cases = world->whole->cases;
    struct site *site = whole_leader(world);
    (void)argument;
    if (world->whole->healed || cases->response_count == WHOLE_RESPONSES_MAX) {
        return;
    }
    if (site != NULL) {
        cases->response_count += cases->response_count == 0 || whole_chance(world, 60);
        ask(site, cases->response_count - 1);
    }
    whole_later(world, NULL, whole_draw(world, 1, 5000), wake, world, 0);
}

void response_start(struct world *world)
{
    wake(world, 0);
}

/* ---- The module ---- */

static void carry_out(struct world *world, unsigned long number)
{
    if (number >= world->whole->cases->response_count) {
        abort();
    }
    world->whole->counts[WHOLE_RESPONSES]++;
    if (++world->whole->cases->responses[number].executions > 1) {
        check_fail(world, VERDICT_RULE, "action %lu is carried out twice", number);
    }
}

bool response_serve(struct world *world, struct errand *errand)
{
    if (strncmp(errand->path, ROUTE, strlen(ROUTE)) != 0) {
        return false;
    }
    if (!vendor_lets_in(world, errand)) {
        return true;
    }
    bool succeeds = whole_chance(world, 80);
    if (succeeds) {
        carry_out(world, strtoul(errand->path + strlen(ROUTE), NULL, 10));
    }
    vendor_reply(errand, 200,
                 whole_chance(world, 10)
                     ? json_pack("{s:[{s:s}]}", "errors", "message", "the module timed out")
                     : json_pack("{s:{s:s}}", "data", "status", succeeds ? "success" : "failure"));
    return true;
}

/* ---- The end ---- */

/* An enum action_state; 0 if the store does not have it. */
static uint64_t state_of(struct store *store, unsigned number)
{
    char room[WHOLE_WORD_SIZE];
    struct arena arena = {0};
    struct action_view action;
    bool known = !failed(store_action_of_request(store, &arena, name_of(number, room), &action));
    arena_release(&arena);
    return known ? action.state : 0;
}

bool response_is_settled(const struct site *leader)
{
    for (unsigned i = 0; i < leader->node->world->whole->cases->response_count; i++) {
        if (state_of(leader->node->store, i) == ACTION_ASKED) {
            return false;
        }
    }
    return true;
}

void response_check_end(struct world *world)
{
    const struct whole_cases *cases = world->whole->cases;
    for (unsigned i = 0; i < cases->response_count; i++) {
        uint64_t state = state_of(whole_furthest(world), i);
        bool happened = cases->responses[i].executions > 0;
        bool is_lost = state == 0 && cases->responses[i].acknowledged;
        if (is_lost || (state != ACTION_UNKNOWN && happened != (state == ACTION_DONE))) {
            check_fail(world, VERDICT_RULE, "action %u is misreported: %s, and its state is %u", i,
                       happened ? "carried out" : "not carried out", (unsigned)state);
        }
    }
}
