/*
 * Handlers of case.*: cases of observables. Input is normalised and checked against the limits
 * here; the state keeps it (store/apply/apply_casebook.c).
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/random.h"
#include "case_view.h"
#include "catalogue/actions.h"
#include "catalogue/cases.h"
#include "catalogue/requests.h"
#include "handlers.h"
#include "node/call.h"
#include "node/daemon.h"
#include "node/view_text.h"
#include "protocol/observable_table.h"
#include "protocol/record.h"
#include "reports/case_trend.h"
#include "store/command.h"

#define LIST_LIMIT_DEFAULT 100
#define TITLE_UNITS_MAX 1024U /* UTF-16, as the cloud counts. */
#define MARKDOWN_UNITS_MAX 5000U

/* What a change tells when it was applied. */
struct change {
    uint64_t id;    /* Of the case; 0: the outcome's value. */
    uint64_t asked; /* Observables. */
    struct rpc_case_change answer;
};

/* ---- What people give ---- */

static size_t utf16_units(struct slice text)
{
    const unsigned char *bytes = text.data;
    size_t units = 0;
    for (size_t i = 0; i < text.size; i++) {
        units += (bytes[i] & 0xC0U) != 0x80U; /* A character begins. */
        units += bytes[i] >= 0xF0U;           /* It takes two units. */
    }
    return units;
}

static struct status check_text(const char *what, struct slice text, size_t units_max)
{
    size_t units = utf16_units(text);
    return units <= units_max
               ? OK
               : fail_as(STATUS_INVALID, CODED_TEXT_TOO_LONG(what, units, units_max));
}

/* False if the value is not of its kind. `*out` borrows from the value or from `buffer`. */
static bool unify(const struct observable_row *kind, struct slice value,
                  char buffer[RECORD_KEY_SIZE_MAX + 1], struct slice *out)
{
    if (kind->form != 0 && record_key_normalise(kind->form, value, buffer, out)) {
        return true;
    }
    /* Mail programs write Message-IDs that no standard allows. */
    *out = value;
    return value.size > 0 && (kind->form == 0 || kind->form == RECORD_KEY_MESSAGE_ID);
}

static struct status take_observable(struct arena *arena, const struct record_observable *given,
                                     struct observable *out)
{
    const struct observable_row *kind = observable_row_find(given->type);
    char room[RECORD_KEY_SIZE_MAX + 1];
    struct slice value = given->value;
    if (kind == NULL || kind->is_search_only) {
        return fail_as(STATUS_INVALID, CODED_CASE_TYPE_UNKNOWN(given->type));
    }
    if (!unify(kind, given->value, room, &value)) {
        return fail_as(STATUS_INVALID, CODED_CASE_TYPE_MISMATCH(kind->type));
    }
    *out = (struct observable){
        .type =
            slice_of(kind->form == RECORD_KEY_IP ? observable_type_of_value(value) : kind->type),
        .value = arena_copy(arena, value),
    };
    return OK;
}

static struct status take_observables(struct call *call,
                                      const union list_of_record_observable *given,
                                      union list_of_observable *out)
{
    struct observable *taken = arena_alloc(&call->arena, given->count, sizeof *taken);
    struct status status = OK;
    for (size_t i = 0; i < given->count && !failed(status); i++) {
        status = take_observable(&call->arena, &given->items[i], &taken[i]);
    }
    *out = (union list_of_observable){.items = taken, .count = given->count};
    return status;
}

/* ---- Reads ---- */

static struct status reply_case(struct call *call, struct rpc_case *casebook)
{
    return call_reply(call, casebook);
}

struct status handle_case_show(struct call *call, const struct rpc_case_id *in)
{
    uint64_t id;
    struct rpc_case *casebook = arena_alloc(&call->arena, 1, sizeof *casebook);
    struct status status = case_find(call, in->casebook, &id);
    if (!failed(status)) {
        status = case_view(call, id, casebook);
    }
    if (failed(status)) {
        return status;
    }
    return case_trend_begin(call, casebook, reply_case);
}

static struct rpc_case_brief view_brief(struct call *call, const struct case_brief *brief,
                                        const struct codec_list *holders)
{
    const struct case_holder *items = holders->items;
    struct slice *names = arena_alloc(&call->arena, holders->count, sizeof *names);
    size_t count = 0;
    for (size_t i = 0; i < holders->count; i++) {
        if (items[i].casebook == brief->id && brief->closed_ms == 0) {
            names[count++] = view_actor_name(items[i].actor);
        }
    }
    return (struct rpc_case_brief){
        .id = view_text(&call->arena, "%llu", (unsigned long long)brief->id),
        .title = brief->title,
        .count = brief->count,
        .changed_ms = brief->changed_ms,
        .saved_ms = brief->saved_ms,
        .closed_ms = brief->closed_ms,
        .owner = brief->owner,
        .current_of = {.items = names, .count = count},
    };
}

/* An observable has one form, however it was typed; other texts stay as they are. */
static struct slice wanted_text(struct slice text, char room[RECORD_KEY_SIZE_MAX + 1])
{
    static const enum record_key_kind tries[] = {RECORD_KEY_IP, RECORD_KEY_SHA256, RECORD_KEY_URL,
                                                 RECORD_KEY_DOMAIN};
    struct slice value;
    for (size_t i = 0; i < COUNT(tries); i++) {
        if (record_key_normalise(tries[i], text, room, &value)) {
            return value;
        }
    }
    return text;
}

/* Cases of earlier releases hold a link with its default port if it was given so. */
static struct slice older_link(struct arena *arena, struct slice text)
{
    struct record_key_list keys = {0};
    record_question(RECORD_KEY_URL, text, arena, &keys);
    bool is_link = keys.count > 0;
    return is_link ? keys.items[0].older : (struct slice){0};
}

/* The forms that a case may hold the text in. */
static void add_other_forms(struct arena *arena, struct slice text, struct case_filter *filter)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    struct slice value;
    bool is_known = record_key_as_logged(RECORD_KEY_URL, text, buffer, &value) ||
                    record_key_as_logged(RECORD_KEY_DOMAIN, text, buffer, &value) ||
                    record_key_normalise(RECORD_KEY_SENDER, text, buffer, &value);
    filter->values[0] = is_known ? arena_copy(arena, value) : (struct slice){0};
    filter->values[1] = record_domain_decode(text, buffer, &value) ? arena_copy(arena, value)
                                                                   : older_link(arena, text);
    if (record_key_normalise(RECORD_KEY_MESSAGE_ID, text, buffer, &value)) {
        filter->values[2] = arena_copy(arena, value);
    }
}

static struct status list_cases(struct call *call, const struct rpc_case_query *query,
                                struct rpc_cases *out)
{
    union list_of_case_brief found;
    struct codec_list holders;
    char room[RECORD_KEY_SIZE_MAX + 1];
    uint64_t after = 0;
    size_t limit = query->limit == 0 ? LIST_LIMIT_DEFAULT : (size_t)query->limit;
    struct status status = query->after.size == 0 ? OK : case_parse_id(query->after, &after);
    if (!failed(status)) {
        struct case_filter filter = {
            .text = wanted_text(query->text, room), .after = after, .count_max = limit};
        add_other_forms(&call->arena, query->text, &filter);
        status = store_cases(call->daemon->store, &call->arena, &filter, &found, &out->more);
    }
    if (!failed(status)) {
        status = store_case_holders(call->daemon->store, &call->arena, &holders);
    }
    if (failed(status)) {
        return status;
    }
    struct rpc_case_brief *rows = arena_alloc(&call->arena, found.count, sizeof *rows);
    for (size_t i = 0; i < found.count; i++) {
        rows[i] = view_brief(call, found.items + i, &holders);
    }
    out->cases = (union list_of_rpc_case_brief){.items = rows, .count = found.count};
    return status;
}

struct status handle_case_list(struct call *call, const struct rpc_case_query *in)
{
    struct rpc_cases view = {0};
    struct status status = list_cases(call, in, &view);
    if (failed(status)) {
        return status;
    }
    view.freshness = daemon_freshness(call->daemon, call->options.stale);
    return call_reply(call, &view);
}

/* ---- Changes ---- */

static struct status reply_change(struct call *call, struct rpc_case *casebook)
{
    struct change *change = call->state;
    change->answer.casebook = *casebook;
    return call_reply(call, &change->answer);
}

static struct status on_changed(struct call *call)
{
    struct change *change = call->state;
    struct status status = case_view(call, change->id == 0 ? call->applied_value : change->id,
                                     &change->answer.casebook);
    if (failed(status)) {
        return status;
    }
    if (change->id != 0 && change->asked != 0) {
        change->answer.changed = call->applied_value;
        change->answer.known =
            change->asked > call->applied_value ? change->asked - call->applied_value : 0;
    }
    return case_trend_begin(call, &change->answer.casebook, reply_change);
}

/* Propose it, and answer with the case as it is then; or fail. */
static struct status propose_change(struct call *call, struct status status,
                                    struct command *command, uint64_t id, uint64_t asked)
{
    struct change *change = arena_alloc(&call->arena, 1, sizeof *change);
    if (failed(status)) {
        return status;
    }
    *change = (struct change){.id = id, .asked = asked};
    call->state = change;
    return call_propose(call, command, on_changed);
}

/* "Casebook 18 December 2026 09:12 UTC": the form that the cloud's own page uses. */
static struct slice default_title(struct arena *arena)
{
    char month_on[64];
    struct tm parts;
    time_t now = (time_t)(clock_now_ms() / 1000);
    if (gmtime_r(&now, &parts) == NULL ||
        strftime(month_on, sizeof month_on, "%B %Y %H:%M UTC", &parts) == 0) {
        return slice_of("Casebook");
    }
    return view_text(arena, "Casebook %d %s", parts.tm_mday, month_on);
}

struct status case_make_opening(struct call *call, struct rpc_case_new params, struct slice subject,
                                struct slice wave, struct command *out)
{
    uint8_t *key = arena_alloc(&call->arena, STORE_REQUEST_SIZE_MAX, 1);
    struct case_new *new = &out->body.case_new;
    *out = (struct command){.type = COMMAND_CASE_NEW};
    if (wave.size > 0) {
        *out = (struct command){.type = COMMAND_CASE_CONTAIN, .body.case_contain.wave = wave};
        new = &out->body.case_contain.opening;
    }
    random_bytes(key, STORE_REQUEST_SIZE_MAX);
    *new = (struct case_new){
        .request = params.request_id,
        .key = {.data = key, .size = STORE_REQUEST_SIZE_MAX},
        .title = params.title.size > 0 ? params.title : default_title(&call->arena),
        .tlp = TLP_AMBER,
        .current = params.current,
        .subject = subject,
    };
    return case_check(call, &params, &new->observables);
}

struct status case_propose(struct call *call, struct command *command)
{
    const struct case_add *add = &command->body.case_add;
    return command->type == COMMAND_CASE_ADD
               ? propose_change(call, OK, command, add->casebook, add->observables.count)
               : propose_change(call, OK, command, 0, 0);
}

struct status handle_case_new(struct call *call, const struct rpc_case_new *in)
{
    struct command command;
    const struct status status =
        case_make_opening(call, *in, (struct slice){0}, (struct slice){0}, &command);
    return failed(status) ? status : case_propose(call, &command);
}

struct status case_check(struct call *call, const struct rpc_case_new *params,
                         union list_of_observable *out)
{
    const struct status status = check_text("the title", params->title, TITLE_UNITS_MAX);
    return failed(status) ? status : take_observables(call, &params->observables, out);
}

static void use_form_of(const struct rpc_case_observable *stored,
                        union list_of_observable *observables)
{
    struct observable *taken = observables->items;
    const struct observable_row *kind = observable_row_find(stored->type);
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    struct slice value;
    bool differs = kind != NULL && unify(kind, stored->value, buffer, &value) &&
                   !slice_equal(value, stored->value);
    for (size_t i = 0; differs && i < observables->count; i++) {
        if (slice_equal(taken[i].type, stored->type) && slice_equal(taken[i].value, value)) {
            taken[i].value = stored->value;
        }
    }
}

/* Where the case holds a value in another form, of an earlier release or from the cloud, name it
 * by that form: otherwise it would be added twice, or not be dropped. */
static struct status match_stored(struct call *call, uint64_t id,
                                  union list_of_observable *observables)
{
    struct rpc_case casebook;
    struct status status = case_view(call, id, &casebook);
    for (size_t i = 0; !failed(status) && i < casebook.observables.count; i++) {
        use_form_of(casebook.observables.items + i, observables);
    }
    /* The state refuses a change of a case that is gone. */
    return status.code == STATUS_NO_MEMORY ? status : OK;
}

/* The case whose content is to change. A closed one is not current, so it must be named. */
static struct status find_to_change(struct call *call, struct slice name, uint64_t *out)
{
    struct case_view row;
    struct status status = case_find(call, name, out);
    if (failed(status) || name.size > 0) {
        return status;
    }
    status = store_case(call->daemon->store, &call->arena, *out, &row);
    if (!failed(status) && row.closed_ms != 0) {
        return fail_as(STATUS_NOT_FOUND, CODED_CASE_NOT_CHOSEN(call->caller.actor));
    }
    return status;
}

static bool case_has(const struct rpc_case *casebook, const struct record_observable *given)
{
    const struct rpc_case_observable *stored = casebook->observables.items;
    for (size_t i = 0; i < casebook->observables.count; i++) {
        if (slice_equal(stored[i].type, given->type) &&
            slice_equal(stored[i].value, given->value)) {
            return true;
        }
    }
    return false;
}

/* Whatever a case shows can be dropped as it is shown. Somebody may have added it in Cisco XDR with
 * a type that muster does not know, such as "amp_computer_guid", or with a malformed value. */
static struct status take_dropped(struct call *call, uint64_t id,
                                  const union list_of_record_observable *given,
                                  union list_of_observable *out)
{
    const struct record_observable *items = given->items;
    struct observable *taken = arena_alloc(&call->arena, given->count, sizeof *taken);
    *out = (union list_of_observable){.items = taken, .count = given->count};
    struct rpc_case casebook = {0};
    struct status status = case_view(call, id, &casebook);
    /* The state refuses a change of a case that is gone. */
    status = status.code == STATUS_NO_MEMORY ? status : OK;
    for (size_t i = 0; i < given->count && !failed(status); i++) {
        if (!case_has(&casebook, &items[i])) {
            status = take_observable(&call->arena, &items[i], &taken[i]);
        }
    }
    for (size_t i = 0; i < casebook.observables.count && !failed(status); i++) {
        use_form_of(casebook.observables.items + i, out);
    }
    for (size_t i = 0; i < given->count; i++) {
        if (taken[i].type.size == 0) {
            taken[i] = (struct observable){.type = items[i].type, .value = items[i].value};
        }
    }
    return status;
}

static struct status take_added(struct call *call, uint64_t id,
                                const union list_of_record_observable *given,
                                union list_of_observable *out)
{
    const struct status status = take_observables(call, given, out);
    return failed(status) ? status : match_stored(call, id, out);
}

/* case.add and case.drop: their commands are alike. */
static struct status change_observables(struct call *call, const struct rpc_case_observables *in,
                                        enum command_type type)
{
    union list_of_observable observables = {0};
    uint64_t id = 0;
    struct status status = find_to_change(call, in->casebook, &id);
    if (!failed(status) && in->observables.count == 0) {
        status = fail_as(STATUS_INVALID, CODED_CASE_OBSERVABLE_NEEDED());
    }
    if (!failed(status)) {
        status = type == COMMAND_CASE_ADD ? take_added(call, id, &in->observables, &observables)
                                          : take_dropped(call, id, &in->observables, &observables);
    }
    struct command command = {.type = type};
    if (type == COMMAND_CASE_ADD) {
        command.body.case_add = (struct case_add){
            .request = in->request_id, .casebook = id, .observables = observables};
    } else {
        command.body.case_drop = (struct case_drop){in->request_id, id, observables};
    }
    return propose_change(call, status, &command, id, observables.count);
}

struct status handle_case_add(struct call *call, const struct rpc_case_observables *in)
{
    return change_observables(call, in, COMMAND_CASE_ADD);
}

struct status case_make_addition(struct call *call, struct case_add add, struct command *out)
{
    const struct status status = match_stored(call, add.casebook, &add.observables);
    *out = (struct command){.type = COMMAND_CASE_ADD, .body.case_add = add};
    return status;
}

struct status handle_case_drop(struct call *call, const struct rpc_case_observables *in)
{
    return change_observables(call, in, COMMAND_CASE_DROP);
}

struct status handle_case_edit(struct call *call, const struct rpc_case_edit *in)
{
    struct command command = {.type = COMMAND_CASE_EDIT};
    struct case_edit *edit = &command.body.case_edit;
    *edit = (struct case_edit){
        .request = in->request_id,
        .revision = in->revision,
        .title = in->title,
        .description = in->description,
    };
    struct status status = find_to_change(call, in->casebook, &edit->casebook);
    if (!failed(status)) {
        status = check_text("the title", in->title, TITLE_UNITS_MAX);
    }
    if (!failed(status)) {
        status = check_text("the description", in->description, MARKDOWN_UNITS_MAX);
    }
    if (!failed(status) && in->tlp.size > 0 && !case_view_tlp_parse(in->tlp, &edit->tlp)) {
        status = fail_as(STATUS_INVALID, CODED_CASE_TLP_INVALID());
    }
    return propose_change(call, status, &command, edit->casebook, 0);
}

struct status handle_case_note(struct call *call, const struct rpc_case_note *in)
{
    struct command command = {.type = COMMAND_CASE_NOTE};
    struct case_note *note = &command.body.case_note;
    *note = (struct case_note){.request = in->request_id, .text = in->text};
    struct status status = find_to_change(call, in->casebook, &note->casebook);
    if (!failed(status)) {
        status = check_text("the note", in->text, MARKDOWN_UNITS_MAX);
    }
    if (!failed(status) && in->remove.size > 0 &&
        failed(case_parse_id(in->remove, &note->remove))) {
        status = fail_as(STATUS_INVALID, CODED_CASE_NOTE_ID_INVALID());
    }
    if (!failed(status) && in->text.size == 0 && note->remove == 0) {
        status = fail_as(STATUS_INVALID, CODED_CASE_NOTE_EMPTY());
    }
    return propose_change(call, status, &command, note->casebook, 0);
}

struct status handle_case_current(struct call *call, const struct rpc_case_id *in)
{
    uint64_t id;
    struct status status = case_parse_id(in->casebook, &id);
    if (failed(status)) {
        return status;
    }
    struct command command = {.type = COMMAND_CASE_CURRENT,
                              .body.case_current = {in->request_id, id}};
    struct case_view row;
    const bool is_closed =
        !failed(store_case(call->daemon->store, &call->arena, id, &row)) && row.closed_ms != 0;
    return call_change(call, &command,
                       is_closed ? "it is closed, and becomes the current case when it is reopened"
                                 : "it is now the current case");
}

struct status handle_case_close(struct call *call, const struct rpc_case_id *in)
{
    struct command command = {.type = COMMAND_CASE_CLOSE};
    struct status status = case_find(call, in->casebook, &command.body.case_close.casebook);
    return propose_change(call, status, &command, command.body.case_close.casebook, 0);
}

struct status handle_case_reopen(struct call *call, const struct rpc_case_id *in)
{
    struct command command = {.type = COMMAND_CASE_REOPEN};
    struct status status = case_find(call, in->casebook, &command.body.case_reopen.casebook);
    return propose_change(call, status, &command, command.body.case_reopen.casebook, 0);
}

struct status handle_case_assign(struct call *call, const struct rpc_case_assign *in)
{
    struct command command = {.type = COMMAND_CASE_ASSIGN};
    struct status status = case_find(call, in->casebook, &command.body.case_assign.casebook);
    command.body.case_assign.owner = in->owner;
    return propose_change(call, status, &command, command.body.case_assign.casebook, 0);
}

struct status handle_case_remove(struct call *call, const struct rpc_case_remove *in)
{
    uint64_t id;
    struct status status = case_parse_id(in->casebook, &id);
    if (!failed(status) && in->in_cloud) {
        status = check_case_removal_in_cloud(call, id);
    }
    if (failed(status)) {
        return status;
    }
    struct command command = {.type = COMMAND_CASE_REMOVE,
                              .body.case_remove = {in->request_id, id, in->in_cloud}};
    return call_change(call, &command, "removed");
}
