/*
 * The registrar by letters.
 *
 *     in   L F  leader, follower     T  the timer is due    y N  proposal applied, or not
 *          b d  the store: registering, deregistering       C  something was applied
 *          i    in progress     r  registered     x  refused    g  gone     e  failed    o  done
 *          u    refused: the module is disabled   m  the registration is that of a relay
 *     out  R H D  register, heartbeat, delete     c  cancelled
 *          n C F G    note, complete, fail, deregistration complete
 *          h    note with a code: the cloud refuses the registration
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "registrar.h"

#include <stdio.h>
#include <string.h>

#include "scratch.h"
#include "store/command.h"

struct world {
    struct registrar registrar;
    struct registration_view view;
    char error[STATUS_MESSAGE_SIZE]; /* Of the view. */
    char code[EXCHANGE_CODE_SIZE];
    uint64_t now_ms;
    uint64_t timer_ms;
    struct command proposed;
    char proposed_error[STATUS_MESSAGE_SIZE];
    char proposed_code[EXCHANGE_CODE_SIZE];
    struct buffer log;
};

static void note(struct world *world, char letter)
{
    CHECK(buffer_try_append(&world->log, &letter, 1));
}

static uint64_t now_ms(void *context)
{
    const struct world *world = context;
    return world->now_ms;
}

static uint64_t no_random(void *context)
{
    (void)context;
    return 0;
}

static struct status view(void *context, struct arena *arena, struct registration_view *out)
{
    const struct world *world = context;
    (void)arena;
    *out = world->view;
    return OK;
}

static struct status call(void *context, const struct registration_view *intent)
{
    static const char letters[] = {
        [EXCHANGE_REGISTER] = 'R', [EXCHANGE_HEARTBEAT] = 'H', [EXCHANGE_DELETE] = 'D'};
    struct world *world = context;
    (void)intent;
    note(world, letters[world->registrar.calling]);
    return OK;
}

static void cancel(void *context)
{
    note(context, 'c');
}

static struct status propose(void *context, const struct command *command)
{
    struct world *world = context;

    world->proposed = *command;
    if (command->type == COMMAND_REGISTRATION_NOTE) {
        CHECK(slice_to_text(command->body.registration_note.error, world->proposed_error,
                            sizeof world->proposed_error));
        CHECK(slice_to_text(command->body.registration_note.code, world->proposed_code,
                            sizeof world->proposed_code));
        note(world, world->proposed_code[0] != '\0' ? 'h' : 'n');
    } else if (command->type == COMMAND_REGISTRATION_COMPLETE) {
        note(world, 'C');
    } else if (command->type == COMMAND_REGISTRATION_FAIL) {
        note(world, 'F');
    } else {
        note(world, 'G');
    }
    return OK;
}

static void start_timer(void *context, uint64_t delay_ms)
{
    struct world *world = context;
    world->timer_ms = world->now_ms + delay_ms;
}

static void stop_timer(void *context)
{
    struct world *world = context;
    world->timer_ms = 0;
}

static const struct registrar_ops ops = {
    .now_ms = now_ms,
    .monotonic_ms = now_ms,
    .random = no_random,
    .view = view,
    .call = call,
    .cancel = cancel,
    .propose = propose,
    .start_timer = start_timer,
    .stop_timer = stop_timer,
};

/* What the store does with it. */
static void apply(struct world *world)
{
    switch ((int)world->proposed.type) {
    case COMMAND_REGISTRATION_NOTE:
        (void)memcpy(world->error, world->proposed_error, sizeof world->error);
        world->view.error = slice_of(world->error);
        (void)memcpy(world->code, world->proposed_code, sizeof world->code);
        world->view.error_code = slice_of(world->code);
        break;
    case COMMAND_REGISTRATION_COMPLETE:
        world->view.state = REGISTRATION_REGISTERED;
        world->view.error = (struct slice){0};
        world->view.error_code = (struct slice){0};
        world->view.device_id = slice_of("dev-1");
        break;
    case COMMAND_REGISTRATION_FAIL: world->view.state = REGISTRATION_FAILED; break;
    default: world->view.state = REGISTRATION_ENABLED; break;
    }
    registrar_on_proposed(&world->registrar, true);
}

static void answer(struct world *world, char letter)
{
    static const struct {
        char letter;
        enum exchange_result result;
        const char *code;
    } rows[] = {
        {'i', EXCHANGE_IN_PROGRESS, ""},
        {'r', EXCHANGE_REGISTERED, ""},
        {'x', EXCHANGE_REFUSED, "connector_token"},
        {'u', EXCHANGE_REFUSED, "module_disabled"},
        {'g', EXCHANGE_GONE, ""},
        {'e', EXCHANGE_FAILED, "http_503"},
        {'o', EXCHANGE_DONE, ""},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (rows[i].letter == letter) {
            struct exchange_answer answer_of = {
                .result = rows[i].result,
                .device_id = slice_of(letter == 'r' ? "dev-1" : ""),
                .reason = fail(STATUS_IO, "words"),
            };
            (void)snprintf(answer_of.code, sizeof answer_of.code, "%s", rows[i].code);
            registrar_on_answer(&world->registrar, &answer_of);
            return;
        }
    }
    assert_true(false); /* Not a letter. */
}

static void step(struct world *world, char letter)
{
    switch (letter) {
    case 'L': registrar_on_leader(&world->registrar); return;
    case 'F': registrar_on_follower(&world->registrar); return;
    case 'C': registrar_on_change(&world->registrar); return;
    case 'm': world->view.through = slice_of("relay"); return;
    case 'y': apply(world); return;
    case 'N': registrar_on_proposed(&world->registrar, false); return;
    case 'b':
        world->view = (struct registration_view){
            .state = REGISTRATION_REGISTERING, .epoch = 1, .through = slice_of("connector")};
        registrar_on_change(&world->registrar);
        return;
    case 'd':
        world->view.state = REGISTRATION_DEREGISTERING;
        world->view.error = (struct slice){0};
        world->view.error_code = (struct slice){0};
        registrar_on_change(&world->registrar);
        return;
    case 'T':
        CHECK(world->timer_ms > 0);
        if (world->now_ms < world->timer_ms) {
            world->now_ms = world->timer_ms;
        }
        world->timer_ms = 0;
        registrar_on_timer(&world->registrar);
        return;
    default: answer(world, letter); return;
    }
}

static const struct {
    const char *name;
    const char *in;
    const char *out;
} rows[] = {
    {"nothing to do", "L", ""},
    {"registers, then lives", "LbiTryoT", "RRCHH"},
    {"registered at once", "Lbry", "RCH"},
    {"not the leader", "b", ""},
    {"a new leader does not ask for a relay's module at once", "bmLC", ""},
    {"a new leader asks for it once it would be listed", "bmLTry", "RCH"},
    {"refused", "LbxyC", "RF"},
    {"refused while it was in progress", "LbiTxy", "RRF"},
    {"not reached, again", "LbeyTry", "RnRCH"},
    {"not reached twice: each attempt is told", "LbeyTeyTry", "RnRnRCH"},
    {"the reply was lost, the next leader resumes", "LbFLry", "RcRCH"},
    {"deposed while it was in progress", "LbiTFLry", "RRcRCH"},
    {"in progress, in progress", "LbiTiTiTry", "RRRRCH"},
    {"the completion was not applied", "LbrNTry", "RCRCH"},
    {"deposed while proposing", "LbrFN", "RC"},
    {"deposed while proposing, and applied", "LbrFyL", "RCH"},
    {"heartbeat fails and recovers", "LbryeyToyT", "RCHnHnH"},
    {"heartbeats fail: said once", "LbryeyTeTo", "RCHnHHn"},
    {"a heartbeat in progress ends no trouble", "LbryeyTiToy", "RCHnHHn"},
    {"disabled in the portal, and enabled", "LbryuyTuToyT", "RCHhHHnH"},
    {"disabled, not reached: it holds on", "LbryuyTeTeToy", "RCHhHHHn"},
    {"disabled, the next leader: it holds on", "LbryuyFLeToy", "RCHhHHn"},
    {"deregisters what was disabled", "Lbryuydgy", "RCHhDG"},
    {"deregisters", "LbryodiTgy", "RCHDDG"},
    {"deregistration not reached, again", "LbryodeyTgy", "RCHDnDG"},
    {"deregistration refused, again", "LbryodxyTgy", "RCHDnDG"},
    {"deregistration not reached, the next leader ends it", "LbryodeyFLiTgy", "RCHDnDDG"},
    {"the intent changes under way", "Lbrydogy", "RCHDG"},
};

static void test_scripts(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct world world = {.now_ms = 1000000, .view = {.state = REGISTRATION_ENABLED}};
        check_row(rows[i].name);
        registrar_init(&world.registrar, &ops, &world);
        for (const char *at = rows[i].in; *at != '\0'; at++) {
            step(&world, *at);
        }
        CHECK_SLICE(buffer_slice(&world.log), slice_of(rows[i].out));
        buffer_release(&world.log);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_scripts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
