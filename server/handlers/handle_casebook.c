/*
 * Handlers of case.*: cases of observables. Input is normalised and checked against the limits
 * here; the state keeps it (store/apply/apply_casebook.c).
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/random.h"
#include "case_view.h"
#include "handlers.h"
#include "node/call.h"
#include "node/daemon.h"
#include "node/view_text.h"
#include "protocol/record.h"
#include "reports/case_trend.h"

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
               : fail_as("text_too_long", STATUS_INVALID,
                         "%s has %zu characters, but only %zu are allowed\nShorten it.", what,
                         units, units_max);
}

/* The words of the cloud's data model that observables are of; those that mail is found by have one form. */
static const struct kind {
    const char *type;
    enum record_key_kind key; /* 0: any text. */
} kinds[] = {
    {"ip", RECORD_KEY_IP},
    {"ipv6", RECORD_KEY_IP},
    {"domain", RECORD_KEY_DOMAIN},
    {"url", RECORD_KEY_URL},
    {"sha256", RECORD_KEY_SHA256},
    {"email", RECORD_KEY_SENDER},
    {"sha1", (enum record_key_kind)0},
    {"md5", (enum record_key_kind)0},
    {"file_name", (enum record_key_kind)0},
    {"email_subject", (enum record_key_kind)0},
    {"email_messageid", RECORD_KEY_MESSAGE_ID},
    {"user", (enum record_key_kind)0},
    {"hostname", (enum record_key_kind)0},
};

static const struct kind *find_kind(struct slice type)
{
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        if (slice_equal(type, slice_of(kinds[i].type))) {
            return &kinds[i];
        }
    }
    return NULL;
}

/* False if the value is not of its kind. `*out` borrows from the value or from `buffer`. */
static bool unify(const struct kind *kind, struct slice value, char buffer[RECORD_KEY_SIZE_MAX + 1],
                  struct slice *out)
{
    if (kind->key != 0 && record_key_normalise(kind->key, value, buffer, out)) {
        return true;
    }
    /* Mail programs write Message-IDs that no standard allows. */
    *out = value;
    return value.size > 0 && (kind->key == 0 || kind->key == RECORD_KEY_MESSAGE_ID);
}

static struct status take_observable(struct arena *arena, const struct record_observable *given,
                                     struct observable *out)
{
    const struct kind *kind = find_kind(given->type);
    char room[RECORD_KEY_SIZE_MAX + 1];
    struct slice value = given->value;
    if (kind == NULL) {
        return fail(STATUS_INVALID,
                    "%.*s is not an observable type\n"
                    "Types include ip, domain, url, sha256 and email.",
                    SLICE_ARG(given->type));
    }
    if (!unify(kind, given->value, room, &value)) {
        return fail(STATUS_INVALID, "an observable is not of the type %s", kind->type);
    }
    bool is_v6 = kind->key == RECORD_KEY_IP && memchr(value.data, ':', value.size) != NULL;
    *out = (struct observable){
        .type = slice_of(kind->key == RECORD_KEY_IP ? (is_v6 ? "ipv6" : "ip") : kind->type),
        .value = arena_try_copy(arena, value),
    };
    return out->value.data == NULL ? fail(STATUS_NO_MEMORY, "take an observable") : OK;
}

static struct status take_observables(struct call *call, const struct codec_list *given,
                                      struct codec_list *out)
{
    const struct record_observable *items = given->items;
    struct observable *taken = arena_try_alloc(&call->arena, given->count, sizeof *taken);
    struct status status = taken == NULL ? fail(STATUS_NO_MEMORY, "take observables") : OK;
    for (size_t i = 0; i < given->count && !failed(status); i++) {
        status = take_observable(&call->arena, &items[i], &taken[i]);
    }
    *out = (struct codec_list){.items = taken, .count = given->count};
    return status;
}

/* ---- Reads ---- */

static void reply_case(struct call *call, struct rpc_case *casebook)
{
    call_reply(call, casebook);
}

void handle_case_show(struct call *call)
{
    struct rpc_case_id params;
    uint64_t id;
    if (!call_params(call, &params)) {
        return;
    }
    struct rpc_case *casebook = arena_try_alloc(&call->arena, 1, sizeof *casebook);
    struct status status = casebook == NULL ? fail(STATUS_NO_MEMORY, "show a case")
                                            : case_find(call, params.casebook, &id);
    if (!failed(status)) {
        status = case_view(call, id, casebook);
    }
    if (failed(status)) {
        call_fail(call, status);
    } else {
        case_trend_begin(call, casebook, reply_case);
    }
}

static struct status view_brief(struct call *call, const struct case_brief *brief,
                                const struct codec_list *holders, struct rpc_case_brief *out)
{
    const struct case_holder *items = holders->items;
    struct slice *names = arena_try_alloc(&call->arena, holders->count, sizeof *names);
    size_t count = 0;
    for (size_t i = 0; names != NULL && i < holders->count; i++) {
        if (items[i].casebook == brief->id) {
            names[count++] = case_view_name(items[i].actor);
        }
    }
    *out = (struct rpc_case_brief){
        .id = view_text(&call->arena, "%llu", (unsigned long long)brief->id),
        .title = brief->title,
        .count = brief->count,
        .changed_ms = brief->changed_ms,
        .saved_ms = brief->saved_ms,
        .closed_ms = brief->closed_ms,
        .owner = brief->owner,
        .current_of = {.items = names, .count = count},
    };
    return names == NULL ? fail(STATUS_NO_MEMORY, "list cases") : OK;
}

/* An observable has one form, however it was typed; other texts stay as they are. */
static struct slice wanted_text(struct slice text, char room[RECORD_KEY_SIZE_MAX + 1])
{
    static const enum record_key_kind tries[] = {RECORD_KEY_IP, RECORD_KEY_SHA256, RECORD_KEY_URL,
                                                 RECORD_KEY_DOMAIN};
    struct slice value;
    for (size_t i = 0; i < sizeof tries / sizeof tries[0]; i++) {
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
    bool is_link = !failed(record_question(RECORD_KEY_URL, text, arena, &keys)) && keys.count > 0;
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
    filter->values[0] = is_known ? arena_try_copy(arena, value) : (struct slice){0};
    filter->values[1] = record_domain_decode(text, buffer, &value) ? arena_try_copy(arena, value)
                                                                   : older_link(arena, text);
    if (record_key_normalise(RECORD_KEY_MESSAGE_ID, text, buffer, &value)) {
        filter->values[2] = arena_try_copy(arena, value);
    }
}

static struct status list_cases(struct call *call, const struct rpc_case_query *query,
                                struct rpc_cases *out)
{
    struct codec_list found;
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
    struct rpc_case_brief *rows = arena_try_alloc(&call->arena, found.count, sizeof *rows);
    if (rows == NULL) {
        return fail(STATUS_NO_MEMORY, "list cases");
    }
    for (size_t i = 0; i < found.count && !failed(status); i++) {
        status = view_brief(call, (const struct case_brief *)found.items + i, &holders, &rows[i]);
    }
    out->cases = (struct codec_list){.items = rows, .count = found.count};
    return status;
}

void handle_case_list(struct call *call)
{
    struct rpc_case_query query;
    struct rpc_cases view = {0};
    if (!call_params(call, &query)) {
        return;
    }
    struct status status = list_cases(call, &query, &view);
    if (failed(status)) {
        call_fail(call, status);
        return;
    }
    view.freshness = daemon_freshness(call->daemon, call->options.stale);
    call_reply(call, &view);
}

/* ---- Changes ---- */

static void reply_change(struct call *call, struct rpc_case *casebook)
{
    struct change *change = call->state;
    change->answer.casebook = *casebook;
    call_reply(call, &change->answer);
}

static void on_changed(struct call *call, struct apply_outcome outcome)
{
    struct change *change = call->state;
    struct status status =
        case_view(call, change->id == 0 ? outcome.value : change->id, &change->answer.casebook);
    if (failed(status)) {
        call_fail(call, status);
        return;
    }
    if (change->id != 0 && change->asked != 0) {
        change->answer.changed = outcome.value;
        change->answer.known = change->asked > outcome.value ? change->asked - outcome.value : 0;
    }
    case_trend_begin(call, &change->answer.casebook, reply_change);
}

/* Propose it, and answer with the case as it is then; or fail. */
static void propose_change(struct call *call, struct status status, struct command *command,
                           uint64_t id, uint64_t asked)
{
    struct change *change = arena_try_alloc(&call->arena, 1, sizeof *change);
    if (!failed(status) && change == NULL) {
        status = fail(STATUS_NO_MEMORY, "change a case");
    }
    if (failed(status)) {
        call_fail(call, status);
        return;
    }
    *change = (struct change){.id = id, .asked = asked};
    call->state = change;
    call_propose(call, command, on_changed);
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

void case_create(struct call *call, struct rpc_case_new params, struct slice wave)
{
    uint8_t key[STORE_REQUEST_SIZE_MAX];
    struct command command = {.type = COMMAND_CASE_NEW};
    struct case_new *new = &command.body.case_new;
    if (wave.size > 0) {
        command = (struct command){.type = COMMAND_CASE_CONTAIN, .body.case_contain.wave = wave};
        new = &command.body.case_contain.opening;
    }
    random_bytes(key, sizeof key);
    *new = (struct case_new){
        .request = params.request_id,
        .key = {.data = key, .size = sizeof key},
        .title = params.title.size > 0 ? params.title : default_title(&call->arena),
        .tlp = TLP_AMBER,
        .current = params.current,
    };
    propose_change(call, case_check(call, &params, &new->observables), &command, 0, 0);
}

void handle_case_new(struct call *call)
{
    struct rpc_case_new params;
    if (call_params(call, &params)) {
        case_create(call, params, (struct slice){0});
    }
}

struct status case_check(struct call *call, const struct rpc_case_new *params,
                         struct codec_list *out)
{
    const struct status status = check_text("the title", params->title, TITLE_UNITS_MAX);
    return failed(status) ? status : take_observables(call, &params->observables, out);
}

static void use_form_of(const struct rpc_case_observable *stored, struct codec_list *observables)
{
    struct observable *taken = observables->items;
    const struct kind *kind = find_kind(stored->type);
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
static struct status match_stored(struct call *call, uint64_t id, struct codec_list *observables)
{
    struct rpc_case casebook;
    struct status status = case_view(call, id, &casebook);
    for (size_t i = 0; !failed(status) && i < casebook.observables.count; i++) {
        use_form_of((const struct rpc_case_observable *)casebook.observables.items + i,
                    observables);
    }
    /* The state refuses a change of a case that is gone. */
    return status.code == STATUS_NO_MEMORY ? status : OK;
}

/* case.add and case.drop: their commands are alike. */
static void change_observables(struct call *call, enum command_type type)
{
    struct rpc_case_observables params;
    struct codec_list observables = {0};
    uint64_t id = 0;
    if (!call_params(call, &params)) {
        return;
    }
    struct status status = case_find(call, params.casebook, &id);
    if (!failed(status)) {
        status = params.observables.count == 0
                     ? fail(STATUS_INVALID, "observables: at least one is required")
                     : take_observables(call, &params.observables, &observables);
    }
    if (!failed(status)) {
        status = match_stored(call, id, &observables);
    }
    struct command command = {.type = type};
    if (type == COMMAND_CASE_ADD) {
        command.body.case_add = (struct case_add){params.request_id, id, observables};
    } else {
        command.body.case_drop = (struct case_drop){params.request_id, id, observables};
    }
    propose_change(call, status, &command, id, observables.count);
}

void handle_case_add(struct call *call)
{
    change_observables(call, COMMAND_CASE_ADD);
}

void handle_case_drop(struct call *call)
{
    change_observables(call, COMMAND_CASE_DROP);
}

void handle_case_edit(struct call *call)
{
    struct rpc_case_edit params;
    struct command command = {.type = COMMAND_CASE_EDIT};
    struct case_edit *edit = &command.body.case_edit;
    if (!call_params(call, &params)) {
        return;
    }
    *edit = (struct case_edit){
        .request = params.request_id,
        .revision = params.revision,
        .title = params.title,
        .description = params.description,
    };
    struct status status = case_find(call, params.casebook, &edit->casebook);
    if (!failed(status)) {
        status = check_text("the title", params.title, TITLE_UNITS_MAX);
    }
    if (!failed(status)) {
        status = check_text("the description", params.description, MARKDOWN_UNITS_MAX);
    }
    if (!failed(status) && params.tlp.size > 0 && !case_view_tlp_parse(params.tlp, &edit->tlp)) {
        status = fail(STATUS_INVALID, "the TLP must be white, green, amber or red");
    }
    propose_change(call, status, &command, edit->casebook, 0);
}

void handle_case_note(struct call *call)
{
    struct rpc_case_note params;
    struct command command = {.type = COMMAND_CASE_NOTE};
    struct case_note *note = &command.body.case_note;
    if (!call_params(call, &params)) {
        return;
    }
    *note = (struct case_note){.request = params.request_id, .text = params.text};
    struct status status = case_find(call, params.casebook, &note->casebook);
    if (!failed(status)) {
        status = check_text("the note", params.text, MARKDOWN_UNITS_MAX);
    }
    if (!failed(status) && params.remove.size > 0 &&
        failed(case_parse_id(params.remove, &note->remove))) {
        status = fail(STATUS_INVALID, "remove: the id of a note must be a number");
    }
    if (!failed(status) && params.text.size == 0 && note->remove == 0) {
        status = fail(STATUS_INVALID, "the note is empty");
    }
    propose_change(call, status, &command, note->casebook, 0);
}

static void on_current(struct call *call, struct apply_outcome outcome)
{
    (void)outcome;
    call_done(call, "it is now the current case");
}

void handle_case_current(struct call *call)
{
    struct rpc_case_id params;
    uint64_t id;
    if (!call_params(call, &params)) {
        return;
    }
    struct status status = case_parse_id(params.casebook, &id);
    if (failed(status)) {
        call_fail(call, status);
        return;
    }
    struct command command = {.type = COMMAND_CASE_CURRENT,
                              .body.case_current = {params.request_id, id}};
    call_propose(call, &command, on_current);
}

static void on_removed(struct call *call, struct apply_outcome outcome)
{
    (void)outcome;
    call_done(call, "removed");
}

void handle_case_close(struct call *call)
{
    struct rpc_case_id params;
    struct command command = {.type = COMMAND_CASE_CLOSE};
    if (call_params(call, &params)) {
        struct status status = case_find(call, params.casebook, &command.body.case_close.casebook);
        propose_change(call, status, &command, command.body.case_close.casebook, 0);
    }
}

void handle_case_reopen(struct call *call)
{
    struct rpc_case_id params;
    struct command command = {.type = COMMAND_CASE_REOPEN};
    if (call_params(call, &params)) {
        struct status status = case_find(call, params.casebook, &command.body.case_reopen.casebook);
        propose_change(call, status, &command, command.body.case_reopen.casebook, 0);
    }
}

void handle_case_assign(struct call *call)
{
    struct rpc_case_assign params;
    struct command command = {.type = COMMAND_CASE_ASSIGN};
    if (call_params(call, &params)) {
        struct status status = case_find(call, params.casebook, &command.body.case_assign.casebook);
        command.body.case_assign.owner = params.owner;
        propose_change(call, status, &command, command.body.case_assign.casebook, 0);
    }
}

void handle_case_remove(struct call *call)
{
    struct rpc_case_remove params;
    uint64_t id;
    if (!call_params(call, &params)) {
        return;
    }
    struct status status = case_parse_id(params.casebook, &id);
    if (!failed(status) && params.in_cloud) {
        status = check_case_removal_in_cloud(call, id);
    }
    if (failed(status)) {
        call_fail(call, status);
        return;
    }
    struct command command = {.type = COMMAND_CASE_REMOVE,
                              .body.case_remove = {params.request_id, id, params.in_cloud}};
    call_propose(call, &command, on_removed);
}
