/*
 * Response actions, carried out once at most.
 *
 *     in the state, flushed ──► one POST ──► done, failed, unknown ──► into the state ──► told
 *
 * The cloud has no key by which it could tell a repeated POST from a new one (KNOWN). So a leader carries out only what
 * was asked for while it leads, and nothing that it finds: that becomes ACTION_UNKNOWN.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <string.h>

#include "base/fault.h"
#include "catalogue/cloud_calls.h"
#include "cloud_pivot.h"
#include "cloud_state.h"
#include "https/investigate.h"
#include "https/json_read.h"
#include "https/reason.h"
#include "store/command.h"

#define TRIGGER_PATH "/iroh/iroh-response/respond/trigger/"
#define TRIGGER_TIMEOUT_MS 60000
#define SETTLE_RETRY_MS 500

static void run(struct cloud *cloud);

/* ---- What became of it ---- */

static void settle(struct cloud_trigger *trigger, enum action_state state, struct status error)
{
    trigger->outcome = state;
    trigger->error = error;
    run(trigger->cloud);
}

/* {"data":{"status":"success"|"failure"},"errors":[...]} */
static void read_answer(struct cloud_trigger *trigger, const json_t *body)
{
    struct slice status = json_text(json_object_get(body, "data"), "status");
    char error[JSON_ERROR_SIZE] = "";

    if (slice_equal(status, slice_of("success"))) {
        settle(trigger, ACTION_DONE, OK);
        return;
    }
    const json_t *first = json_array_get(json_object_get(body, "errors"), 0);
    json_quote(json_text(first, "message"), error);
    if (slice_equal(status, slice_of("failure"))) {
        settle(trigger, ACTION_FAILED,
               error[0] != '\0' ? reason_of(CODED_FOREIGN_WORDS(error))
                                : reason_of(CODED_MODULE_ACTION_FAILED()));
    } else {
        settle(trigger, ACTION_UNKNOWN,
               error[0] != '\0' ? reason_of(CODED_FOREIGN_WORDS(error))
                                : reason_of(CODED_MODULE_ACTION_UNCLEAR()));
    }
}

static void on_answer(struct visibility_call *call, const struct visibility_answer *answer)
{
    struct cloud_trigger *trigger = call->context;

    fault_step(FAULT_ACTION_ANSWERED);
    cloud_note_answer(trigger->cloud, answer);
    if (answer->result == VISIBILITY_ANSWERED) {
        read_answer(trigger, answer->body);
    } else {
        settle(trigger, answer->result == VISIBILITY_UNKNOWN ? ACTION_UNKNOWN : ACTION_FAILED,
               answer->reason);
    }
}

/* ---- Sending ---- */

/* Our own host and path, the observable that a person chose, and the module's own parameters. */
static void write_path(const struct action_view *action, struct buffer *out)
{
    const char *bytes = action->action.data;
    const char *mark = memchr(bytes, '?', action->action.size);
    size_t size = mark != NULL ? (size_t)(mark - bytes) : action->action.size;
    struct slice more = {bytes + size, action->action.size - size};

    buffer_print(out, TRIGGER_PATH "%.*s?observable_type=", (int)size, bytes);
    url_escape(action->type, out);
    buffer_print(out, "&observable_value=");
    url_escape(action->value, out);
    if (more.size > 0) {
        buffer_print(out, "&%.*s", (int)more.size - 1, bytes + size + 1);
    }
    buffer_append(out, "", 1);
}

static struct status post(struct cloud_trigger *trigger, const struct action_view *action)
{
    struct buffer path = {0};

    write_path(action, &path);
    const struct visibility_request request = {
        .path = path.data, .timeout_ms = TRIGGER_TIMEOUT_MS, .once = true};
    trigger->call.context = trigger;
    struct status status = cloud_start_call(trigger->cloud, &trigger->call,
                                            "response/trigger:write", &request, on_answer);
    buffer_release(&path);
    return status;
}

void cloud_trigger(struct cloud *cloud, struct cloud_trigger *trigger)
{
    struct arena arena = {0};
    struct action_view action;

    trigger->cloud = cloud;
    if (!cloud->leading) {
        trigger->done(trigger, fail_as(STATUS_UNKNOWN, CODED_MODULE_ACTION_UNSENT()));
        return;
    }
    cloud_follow_account(cloud); /* Before anything is asked with it. */
    trigger->next = cloud->pivot.triggers;
    cloud->pivot.triggers = trigger;
    struct status status = cloud->context.ops->flush(cloud->context.context);
    if (!failed(status)) {
        status = store_action(cloud->context.store, &arena, trigger->number, &action);
    }
    fault_step(FAULT_ACTION_SEND);
    if (!failed(status)) {
        status = post(trigger, &action);
    }
    arena_release(&arena);
    if (failed(status)) {
        settle(trigger, ACTION_FAILED, status);
    }
}

/* ---- Writing it down ---- */

static void on_settled(struct cloud *cloud, bool applied)
{
    cloud->pivot.settling = false;
    if (applied) {
        run(cloud);
    } else {
        cloud_start_timer(cloud, CLOUD_TIMER_ACTIONS, SETTLE_RETRY_MS);
    }
}

static void propose(struct cloud *cloud, uint64_t number, uint64_t state, struct status error)
{
    struct arena arena = {0};
    const struct coded shown = reason_show(&arena, &error);
    const struct command command = {
        .type = COMMAND_ACTION_SETTLE,
        .body.action_settle = {.number = number,
                               .state = state,
                               .error = shown.text,
                               .error_coded = shown},
    };
    cloud->pivot.settling = !failed(cloud_propose(cloud, &command, on_settled));
    arena_release(&arena);
    if (!cloud->pivot.settling) {
        cloud_start_timer(cloud, CLOUD_TIMER_ACTIONS, SETTLE_RETRY_MS);
    }
}

static bool is_asked(struct cloud *cloud, uint64_t number)
{
    struct arena arena = {0};
    struct action_view action;
    bool asked = !failed(store_action(cloud->context.store, &arena, number, &action)) &&
                 action.state == ACTION_ASKED;
    arena_release(&arena);
    return asked;
}

/* The next one whose outcome is known: tell it if the state has it, else write it down. False: nothing more can be
 * done now. */
static bool settle_own(struct cloud *cloud)
{
    for (struct cloud_trigger **at = &cloud->pivot.triggers; *at != NULL; at = &(*at)->next) {
        struct cloud_trigger *trigger = *at;
        if (trigger->outcome == 0) {
            continue;
        }
        if (is_asked(cloud, trigger->number)) {
            propose(cloud, trigger->number, trigger->outcome, trigger->error);
            return false; /* Also if it cannot be proposed: then the timer tries again. */
        }
        *at = trigger->next;
        trigger->done(trigger, OK);
        return true;
    }
    return false;
}

/* What an earlier leader was asked for, and said nothing more of. */
static void settle_inherited(struct cloud *cloud)
{
    struct arena arena = {0};
    union list_of_action_view all;
    uint64_t found = 0;

    if (failed(store_actions(cloud->context.store, &arena, cloud->pivot.inherited + 1,
                             STORE_ACTIONS_MAX, &all))) {
        cloud_start_timer(cloud, CLOUD_TIMER_ACTIONS, SETTLE_RETRY_MS);
        return;
    }
    const struct action_view *actions = all.items;
    for (size_t i = 0; i < all.count && found == 0; i++) {
        const bool is_open = actions[i].state == ACTION_ASKED && actions[i].remedy == REMEDY_NONE;
        found = is_open ? actions[i].number : 0;
    }
    arena_release(&arena);
    cloud->pivot.inherited = found;
    if (found != 0) {
        propose(cloud, found, ACTION_UNKNOWN, reason_of(CODED_MODULE_ACTION_INHERITED()));
    }
}

static void run(struct cloud *cloud)
{
    while (cloud->leading && !cloud->pivot.settling && settle_own(cloud)) {
    }
    if (cloud->leading && !cloud->pivot.settling && cloud->pivot.inherited != 0) {
        settle_inherited(cloud);
    }
    cloud_tell_drained(cloud);
}

void cloud_on_actions_timer(struct cloud *cloud)
{
    run(cloud);
}

void cloud_inherit_actions(struct cloud *cloud)
{
    struct arena arena = {0};
    union list_of_action_view newest;
    struct status status = store_actions(cloud->context.store, &arena, 0, 1, &newest);

    /* A store that cannot be read suspends the node; the next leader looks again. */
    bool any = !failed(status) && newest.count > 0;
    cloud->pivot.inherited = any ? newest.items->number : 0;
    arena_release(&arena);
    run(cloud);
}

void cloud_end_actions(struct cloud *cloud)
{
    while (cloud->pivot.triggers != NULL) {
        struct cloud_trigger *trigger = cloud->pivot.triggers;
        cloud->pivot.triggers = trigger->next;
        visibility_cancel(&trigger->call);
        trigger->done(trigger, fail_as(STATUS_UNKNOWN, CODED_ACTION_LEADER_CHANGED()));
    }
    cloud->pivot.inherited = 0;
}
