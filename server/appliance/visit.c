/*
 * The queue of visits.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "visit.h"

#include <assert.h>
#include <stdio.h>

#include "base/clock.h"
#include "base/log.h"
#include "catalogue/appliance_calls.h"
#include "catalogue/cluster.h"
#include "https/reason.h"
#include "node/daemon.h"
#include "store/command.h"

/* With less time than this, silence would say nothing about the appliance. */
#define VISIT_MS_MIN 500U

bool visit_is_over(const struct visit *visit)
{
    return visit->cancellation != NULL || clock_monotonic_ms() >= visit->deadline_ms;
}

uint64_t visit_shorten(struct visit *visit, unsigned parts)
{
    const uint64_t deadline_ms = visit->deadline_ms;
    const uint64_t now_ms = clock_monotonic_ms();
    if (deadline_ms > now_ms) {
        visit->deadline_ms = now_ms + (deadline_ms - now_ms) / parts;
    }
    return deadline_ms;
}

/* That of the visit's entry; else an unused one, which is cleared; else NULL. */
static struct unstored_stop *find_stop(const struct visit *visit)
{
    struct unstored_stop *unused = NULL;
    for (size_t i = 0; i < STORE_ENTRIES_MAX; i++) {
        struct unstored_stop *stop = &visit->daemon->visits->stops[i];
        const bool is_named = strcmp(stop->name, visit->name) == 0;
        if (is_named && stop->term == visit->term && stop->generation == visit->entry.generation) {
            return stop;
        }
        if (is_named || stop->term < visit->term) {
            *stop = (struct unstored_stop){0};
            unused = stop;
        }
    }
    return unused;
}

static void remember_stop(const struct visit *visit)
{
    struct unstored_stop *stop = find_stop(visit);
    if (stop == NULL) {
        return;
    }
    *stop = (struct unstored_stop){0};
    if (!failed(visit->status) || !(visit->look.is_login_refused || visit->reply.is_stopped)) {
        return;
    }
    stop->term = visit->term;
    stop->generation = visit->entry.generation;
    memcpy(stop->name, visit->name, sizeof stop->name);
    if (visit->look.is_login_refused) {
        stop->of_ssh = reason_stored(visit->look.detail, visit->look.detail_coded);
    }
    if (visit->reply.is_stopped) {
        stop->of_rest = reason_stored(visit->reply.error, visit->reply.error_coded);
    }
}

/* As if this visit had been refused: it does not log in, and tries again to store that. */
static void recall_stop(struct visit *visit)
{
    const struct unstored_stop *found = visit->is_retry ? NULL : find_stop(visit);
    if (found == NULL || found->term == 0) {
        return;
    }
    if (failed(found->of_ssh)) {
        const struct coded shown = reason_show(&visit->arena, &found->of_ssh);
        visit->look = (struct entry_look){.sight = SIGHT_UNREACHABLE,
                                          .detail = shown.text,
                                          .detail_coded = shown,
                                          .is_login_refused = true};
    }
    if (failed(found->of_rest)) {
        const struct coded shown = reason_show(&visit->arena, &found->of_rest);
        visit->reply = (struct entry_reply){
            .is_tried = true, .error = shown.text, .error_coded = shown, .is_stopped = true};
    }
}

static void finish(struct visit *visit)
{
    struct daemon *daemon = visit->daemon;
    struct visit **link = &daemon->visits->first;
    if (visit->has_run && visit->name[0] != '\0') {
        remember_stop(visit);
    }
    while (*link != visit) {
        link = &(*link)->next;
    }
    *link = visit->next;
    secret_release(&visit->key);
    secret_release(&visit->password);
    arena_release(&visit->arena);
    visit->done(visit);
    visits_step(daemon);
}

static bool is_same_look(const struct entry_look *left, const struct entry_look *right)
{
    return left->sight == right->sight && slice_equal(left->detail, right->detail) &&
           slice_equal(left->release, right->release) &&
           left->is_clustered == right->is_clustered &&
           left->is_login_refused == right->is_login_refused;
}

static bool is_same_reply(const struct entry_reply *left, const struct entry_reply *right)
{
    return left->is_tried == right->is_tried && slice_equal(left->error, right->error) &&
           left->is_stopped == right->is_stopped;
}

static bool take_setup(struct visit *visit, struct command *out)
{
    struct appliance_entry *entry = &visit->entry;
    const struct coded shown = reason_show(&visit->arena, &visit->filter_fault);
    const struct entry_setup setup = {visit->is_serial_seen, shown.text, shown};
    if (setup.is_serial_seen == entry->is_serial_seen &&
        slice_equal(setup.filter_fault, entry->filter_fault)) {
        return false;
    }
    entry->is_serial_seen = setup.is_serial_seen;
    entry->filter_fault = setup.filter_fault;
    *out = (struct command){.type = COMMAND_ENTRY_REVIEW,
                            .body.entry_review = {entry->access.name, entry->generation, setup}};
    return true;
}

/* The next change to store, if there is one. */
static bool take_change(struct visit *visit, struct command *out)
{
    struct appliance_entry *entry = &visit->entry;
    if (visit->look.sight != SIGHT_NONE && !is_same_look(&visit->look, &entry->look)) {
        log_event(LOG_LEVEL_NOTICE, "looked at an appliance", log_text("name", visit->name),
                  log_text("registration", sight_name(visit->look.sight)),
                  log_slice("detail", visit->look.detail));
        entry->look = visit->look;
        *out = (struct command){
            .type = COMMAND_ENTRY_SEE,
            .body.entry_see = {entry->access.name, entry->generation, visit->look}};
        return true;
    }
    if (visit->reply.is_tried && !is_same_reply(&visit->reply, &entry->reply)) {
        log_event(LOG_LEVEL_NOTICE, "called an appliance", log_text("name", visit->name),
                  log_slice("error", visit->reply.error));
        entry->reply = visit->reply;
        *out = (struct command){
            .type = COMMAND_ENTRY_NOTE,
            .body.entry_note = {entry->access.name, entry->generation, visit->reply}};
        return true;
    }
    return take_setup(visit, out);
}

static struct status check_leading(const struct daemon *daemon)
{
    return !daemon->visits->is_stopping && daemon_leads(daemon)
               ? OK
               : fail_as(STATUS_UNREACHABLE, CODED_LEADER_STEPPED_DOWN());
}

static void store_next(void *argument, struct status status, struct apply_outcome outcome)
{
    struct visit *visit = argument;
    struct command command;
    if (!failed(status) && outcome.refusal != REFUSAL_NONE) {
        status = fail_as(STATUS_REFUSED, CODED_VISIT_LOGIN_CHANGED(visit->name));
    }
    visit->status = failed(status) ? status : check_leading(visit->daemon);
    if (!failed(visit->status) && take_change(visit, &command)) {
        visit->status = daemon_propose(visit->daemon, &command, store_next, visit);
        if (!failed(visit->status)) {
            return;
        }
    }
    finish(visit);
}

static void run_thread(void *argument)
{
    struct visit *visit = argument;
    visit->has_run = true;
    visit->run(visit);
    (void)uv_async_send(&visit->ended);
}

static void on_closed(uv_handle_t *handle)
{
    struct visit *visit = handle->data;
    const char *cancellation = visit->cancellation;
    /* What a cancelled visit has seen is not about the appliance. */
    if (cancellation != NULL) {
        const struct status reason = reason_named(cancellation);
        visit->status = fail_as(STATUS_UNREACHABLE, CODED_ASK_AGAIN(&reason));
    }
    store_next(visit, visit->status, (struct apply_outcome){0});
}

static void on_ended(uv_async_t *ended)
{
    struct visit *visit = ended->data;
    if (visit->has_thread) {
        (void)uv_thread_join(&visit->thread); /* It has only to return. */
    }
    uv_close((uv_handle_t *)ended, on_closed);
}

static void launch(struct visit *visit)
{
    const int code = uv_async_init(visit->daemon->loop, &visit->ended, on_ended);
    assert(code == 0); /* It needs only what the loop has had since its start. */
    visit->ended.data = visit;
    if (!failed(visit->status)) {
        visit->has_thread = uv_thread_create(&visit->thread, run_thread, visit) == 0;
        if (visit->has_thread) {
            return;
        }
        visit->status = fail_as(STATUS_BUSY, CODED_VISIT_NO_THREAD());
    }
    (void)uv_async_send(&visit->ended);
}

static struct status load_entry(struct visit *visit)
{
    const struct keyring *keys = &visit->daemon->identity.keys;
    const struct seal_purpose of_key = entry_key_purpose();
    const struct seal_purpose of_password = entry_password_purpose(slice_of(visit->name));
    struct entries_view view;
    struct status status = store_entries(visit->daemon->store, &visit->arena, &view);
    const struct appliance_entry *entry =
        failed(status) ? NULL : entry_find(&view, slice_of(visit->name));
    if (entry == NULL) {
        return failed(status) ? status
                              : fail_as(STATUS_NOT_FOUND, CODED_VISIT_NO_LOGIN(visit->name));
    }
    visit->entry = *entry;
    visit->is_serial_seen = entry->is_serial_seen;
    visit->filter_fault = reason_stored(entry->filter_fault, entry->filter_fault_coded);
    if (entry_has_ssh(entry)) {
        status = keyring_open(keys, &of_key, view.key.sealed, &visit->key);
    }
    if (!failed(status) && entry_has_rest(entry)) {
        status = keyring_open(keys, &of_password, entry->access.sealed_password, &visit->password);
    }
    if (!failed(status)) {
        recall_stop(visit);
    }
    return status;
}

static bool is_late(const struct visit *visit, uint64_t now_ms)
{
    return visit->deadline_ms != 0 && now_ms + VISIT_MS_MIN > visit->deadline_ms;
}

static void start(struct visit *visit, uint64_t now_ms)
{
    visit->has_begun = true;
    visit->term = visit->daemon->event.term;
    visit->status = is_late(visit, now_ms) ? fail_as(STATUS_BUSY, CODED_VISIT_NO_TIME(visit->name))
                                           : check_leading(visit->daemon);
    if (!failed(visit->status) && visit->name[0] != '\0') {
        visit->status = load_entry(visit);
    }
    if (visit->deadline_ms == 0 ||
        (!visit->keeps_deadline && visit->deadline_ms > now_ms + VISIT_MS_MAX)) {
        visit->deadline_ms = now_ms + VISIT_MS_MAX;
    }
    launch(visit);
}

static bool has_turn(const struct visits *visits, const struct visit *visit)
{
    const bool is_named = visit->name[0] != '\0';
    size_t running = 0;
    for (const struct visit *other = visits->first; other != NULL; other = other->next) {
        if (other->has_begun && is_named && strcmp(other->name, visit->name) == 0) {
            return false;
        }
        running += other->has_begun && (other->name[0] != '\0') == is_named;
    }
    return running < (is_named ? STORE_ENTRIES_MAX : VISITS_UNNAMED_MAX);
}

void visits_step(struct daemon *daemon)
{
    const struct visits *visits = daemon->visits;
    const uint64_t now_ms = clock_monotonic_ms();
    const bool leads = !failed(check_leading(daemon));
    for (struct visit *visit = visits->first; visit != NULL; visit = visit->next) {
        if (visit->has_begun && (!leads || visit->term != daemon->event.term)) {
            visit->cancellation = CODE_LINK_LEADER_CHANGED;
        }
        if (!visit->has_begun &&
            (visits->is_stopping || is_late(visit, now_ms) || has_turn(visits, visit))) {
            start(visit, now_ms);
        }
    }
}

void visit_begin(struct daemon *daemon, struct visit *visit)
{
    struct visit **link = &daemon->visits->first;
    while (*link != NULL) {
        link = &(*link)->next;
    }
    *link = visit;
    visit->daemon = daemon;
    visit->write_gate = daemon->write_gate;
    visits_step(daemon);
}

void visits_cancel(struct daemon *daemon, struct slice name)
{
    for (struct visit *visit = daemon->visits->first; visit != NULL; visit = visit->next) {
        if (visit->has_begun && slice_equal(slice_of(visit->name), name)) {
            visit->cancellation = CODE_VISIT_REMOVED;
        }
    }
}

void visits_stop(struct daemon *daemon)
{
    daemon->visits->is_stopping = true;
    visits_step(daemon);
}
