/*
 * Reading what modules say.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "pivot_answer.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/clock.h"
#include "catalogue/cloud_calls.h"
#include "catalogue/link.h"
#include "https/investigate.h"
#include "https/json_read.h"

static const char *const names[DISPOSITION_END] = {
    [DISPOSITION_CLEAN] = "clean",           [DISPOSITION_MALICIOUS] = "malicious",
    [DISPOSITION_SUSPICIOUS] = "suspicious", [DISPOSITION_COMMON] = "common",
    [DISPOSITION_UNKNOWN] = "unknown",
};

const char *disposition_name(enum disposition disposition)
{
    return names[disposition];
}

static enum disposition disposition_of(const json_t *document)
{
    uint64_t number = json_number(document, "disposition", DISPOSITION_UNKNOWN);
    return number >= DISPOSITION_CLEAN && number < DISPOSITION_END ? (enum disposition)number
                                                                   : DISPOSITION_UNKNOWN;
}

/* ---- Others' texts ---- */

/* Cut at a character, without controls and changes of direction, without blanks around it. */
static struct slice tidy(struct arena *arena, struct slice text, size_t size_max)
{
    struct slice copy = arena_copy(arena, text);
    char *bytes = (char *)(uintptr_t)copy.data;
    size_t kept = 0;

    if (bytes == NULL) {
        return copy;
    }
    for (size_t at = 0; at < copy.size;) {
        unsigned code;
        size_t control = slice_control_at(copy, at, &code);
        size_t size = control > 0 ? control : 1;
        while (control == 0 && at + size < copy.size &&
               ((unsigned char)bytes[at + size] & 0xC0U) == 0x80U) {
            size++;
        }
        if (kept + size > size_max) {
            break;
        }
        if (control > 0) {
            bytes[kept++] = ' ';
        } else {
            memmove(bytes + kept, bytes + at, size);
            kept += size;
        }
        at += size;
    }
    while (kept > 0 && bytes[kept - 1] == ' ') {
        kept--;
    }
    return (struct slice){bytes, kept};
}

static struct slice text_of(struct arena *arena, const json_t *object, const char *key,
                            size_t size_max)
{
    return tidy(arena, json_text(object, key), size_max);
}

/* Older answers lack the name; then the instance's id stands for it. */
static struct slice module_of(struct arena *arena, const json_t *item)
{
    struct slice name = text_of(arena, item, "module", PIVOT_MODULE_SIZE_MAX);
    if (name.size == 0) {
        name = text_of(arena, item, "module_instance_id", PIVOT_MODULE_SIZE_MAX);
    }
    return name.size > 0 ? name : slice_of("a module without a name");
}

/* ---- Lists that grow up to PIVOT_ROWS_MAX ---- */

/* The next row of the list, or NULL when it is full. */
static void *add_row(struct codec_list *list, size_t size)
{
    return list->count < PIVOT_ROWS_MAX ? (char *)list->items + list->count++ * size : NULL;
}

static void make_list(struct arena *arena, struct codec_list *list, size_t size)
{
    *list = (struct codec_list){.items = arena_alloc(arena, PIVOT_ROWS_MAX, size)};
}

static void add_fault(struct arena *arena, union list_of_rpc_pivot_fault *faults,
                      struct slice module, const struct coded_draft *what)
{
    struct rpc_pivot_fault *row = add_row(&faults->any, sizeof *row);
    if (row != NULL) {
        const struct coded shown = coded_make(arena, what);
        *row = (struct rpc_pivot_fault){module, shown.text, shown};
    }
}

void pivot_read_faults(const json_t *answer, struct arena *arena,
                       union list_of_rpc_pivot_fault *out)
{
    const json_t *errors = json_object_get(answer, "errors");

    make_list(arena, &out->any, sizeof(struct rpc_pivot_fault));
    for (size_t i = 0; i < json_array_size(errors) && out->count < PIVOT_ROWS_MAX; i++) {
        const json_t *item = json_array_get(errors, i);
        struct slice what = text_of(arena, item, "message", PIVOT_ABOUT_SIZE_MAX);
        if (what.size == 0) {
            what = text_of(arena, item, "code", PIVOT_ABOUT_SIZE_MAX);
        }
        add_fault(arena, out, module_of(arena, item),
                  what.size > 0 ? CODED_FOREIGN_WORDS(what) : CODED_MODULE_FAILED());
    }
}

/* ---- Verdicts ---- */

static unsigned rank(enum disposition disposition)
{
    static const unsigned ranks[DISPOSITION_END] = {
        [DISPOSITION_MALICIOUS] = 5, [DISPOSITION_SUSPICIOUS] = 4, [DISPOSITION_CLEAN] = 3,
        [DISPOSITION_COMMON] = 2,    [DISPOSITION_UNKNOWN] = 1,
    };
    return ranks[disposition];
}

static const json_t *documents_of(const json_t *module, const char *section)
{
    return json_object_get(json_object_get(json_object_get(module, "data"), section), "docs");
}

static bool is_about(const json_t *document, const struct record_observable *observable)
{
    const json_t *named = json_object_get(document, "observable");
    return slice_equal(json_text(named, "type"), observable->type) &&
           slice_equal(json_text(named, "value"), observable->value);
}

static void note_validity(const json_t *document, struct pivot_verdict *out)
{
    uint64_t end_ms;
    const json_t *valid = json_object_get(document, "valid_time");
    if (clock_parse(json_text(valid, "end_time"), &end_ms) && end_ms < out->valid_until_ms) {
        out->valid_until_ms = end_ms;
    }
}

/* What one module says, the worst of it; DISPOSITION_END: nothing. */
static enum disposition read_module(const json_t *module,
                                    const struct record_observable *observable,
                                    struct pivot_verdict *out)
{
    const json_t *documents = documents_of(module, "verdicts");
    enum disposition worst = DISPOSITION_END;

    for (size_t i = 0; i < json_array_size(documents); i++) {
        const json_t *document = json_array_get(documents, i);
        if (!is_about(document, observable)) {
            continue;
        }
        enum disposition said = disposition_of(document);
        worst = worst == DISPOSITION_END || rank(said) > rank(worst) ? said : worst;
        note_validity(document, out);
    }
    return worst;
}

void pivot_read_verdict(const json_t *answer, const struct record_observable *observable,
                        struct pivot_verdict *out)
{
    const json_t *modules = json_object_get(answer, "data");

    *out = (struct pivot_verdict){.disposition = DISPOSITION_UNKNOWN, .valid_until_ms = UINT64_MAX};
    for (size_t i = 0; i < json_array_size(modules); i++) {
        enum disposition said = read_module(json_array_get(modules, i), observable, out);
        if (said == DISPOSITION_END) {
            continue;
        }
        out->sources++;
        if (rank(said) > rank(out->disposition)) {
            out->disposition = said;
            out->say = 0;
        }
        out->say += said == out->disposition;
    }
}

/* ---- Links ---- */

/* https, a host, no user in front of it; nothing but printable ASCII that a URL may have. */
static bool is_plain_link(struct slice url)
{
    static const char scheme[] = "https://";
    const char *bytes = url.data;
    size_t host = sizeof scheme - 1;

    if (url.size <= host || url.size > PIVOT_URL_SIZE_MAX ||
        strncasecmp(bytes, scheme, host) != 0) {
        return false;
    }
    for (size_t i = 0; i < url.size; i++) {
        if (bytes[i] <= ' ' || bytes[i] > '~' || strchr("\"<>\\^`{|}", bytes[i]) != NULL) {
            return false;
        }
    }
    size_t end = host;
    while (end < url.size && strchr("/?#", bytes[end]) == NULL) {
        end++;
    }
    return end > host && bytes[host] != ':' && memchr(bytes + host, '@', end - host) == NULL;
}

struct status pivot_read_links(const json_t *answer, struct arena *arena, void *out)
{
    struct rpc_pivot_menu *menu = out;
    const json_t *items = json_object_get(answer, "data");

    *menu = (struct rpc_pivot_menu){0};
    make_list(arena, &menu->links.any, sizeof(struct rpc_pivot_link));
    pivot_read_faults(answer, arena, &menu->faults);
    for (size_t i = 0; i < json_array_size(items); i++) {
        const json_t *item = json_array_get(items, i);
        struct slice url = json_text(item, "url");
        struct slice module = module_of(arena, item);
        if (!is_plain_link(url)) {
            add_fault(arena, &menu->faults, module, CODED_MODULE_LINK_UNSAFE());
            continue;
        }
        struct rpc_pivot_link *row = add_row(&menu->links.any, sizeof *row);
        if (row == NULL) {
            break;
        }
        *row = (struct rpc_pivot_link){
            .module = module,
            .title = text_of(arena, item, "title", PIVOT_TITLE_SIZE_MAX),
            .about = text_of(arena, item, "description", PIVOT_ABOUT_SIZE_MAX),
            .url = arena_copy(arena, url),
        };
    }
    return OK;
}

/* ---- Actions ---- */

/* "name=value", escaped already as far as it must be; what else may not stand in a URL is escaped now. */
static void append_parameter(struct slice parameter, struct buffer *out)
{
    const char *bytes = parameter.data;
    buffer_append(out, memchr(out->data, '?', out->size) != NULL ? "&" : "?", 1);

    for (size_t i = 0; i < parameter.size; i++) {
        struct slice byte = {&bytes[i], 1};
        if (bytes[i] != '\0' && strchr("=%+", bytes[i]) != NULL) {
            buffer_append(out, byte.data, 1);
        } else {
            url_escape(byte, out);
        }
    }
}

/* A module's own parameters, from the address that it gave. What it says of the observable is not taken: the
 * one that a person chose counts. */
static void append_parameters(struct slice url, struct buffer *out)
{
    static const char ours[] = "observable_";
    const char *at = url.size == 0 ? NULL : memchr(url.data, '?', url.size);
    const char *end = (const char *)url.data + url.size;

    while (at != NULL) {
        const char *name = at + 1;
        at = memchr(name, '&', (size_t)(end - name));
        struct slice parameter = {name, (size_t)((at != NULL ? at : end) - name)};
        bool is_ours =
            parameter.size >= sizeof ours - 1 && memcmp(name, ours, sizeof ours - 1) == 0;
        if (parameter.size > 0 && !is_ours) {
            append_parameter(parameter, out);
        }
    }
}

/* Not empty, and no step to another folder. */
static bool is_id(struct slice id)
{
    return id.size > 0 && !slice_equal(id, slice_of(".")) && !slice_equal(id, slice_of(".."));
}

/* "<instance>/<action>[?parameters]": what follows /respond/trigger/ on our own host. Empty if it has no ids, or
 * is too long. */
static void name_action(const json_t *item, struct arena *arena, struct slice *out)
{
    struct slice instance = json_text(item, "module_instance_id");
    struct slice action = json_text(item, "id");
    struct buffer text = {0};

    *out = (struct slice){0};
    url_escape(instance, &text);
    buffer_append(&text, "/", 1);
    url_escape(action, &text);
    append_parameters(json_text(item, "url"), &text);
    if (is_id(instance) && is_id(action) && text.size <= PIVOT_ACTION_SIZE_MAX) {
        *out = arena_copy(arena, buffer_slice(&text));
    }
    buffer_release(&text);
}

struct status pivot_read_actions(const json_t *answer, struct arena *arena, void *out)
{
    struct rpc_pivot_menu *menu = out;
    const json_t *items = json_object_get(answer, "data");

    *menu = (struct rpc_pivot_menu){0};
    make_list(arena, &menu->actions.any, sizeof(struct rpc_pivot_action));
    pivot_read_faults(answer, arena, &menu->faults);
    for (size_t i = 0; i < json_array_size(items); i++) {
        const json_t *item = json_array_get(items, i);
        struct slice name;
        name_action(item, arena, &name);
        if (name.size == 0) {
            add_fault(arena, &menu->faults, module_of(arena, item), CODED_MODULE_ACTION_UNNAMED());
            continue;
        }
        struct rpc_pivot_action *row = add_row(&menu->actions.any, sizeof *row);
        if (row == NULL) {
            break;
        }
        *row = (struct rpc_pivot_action){
            .module = module_of(arena, item),
            .action = name,
            .title = text_of(arena, item, "title", PIVOT_TITLE_SIZE_MAX),
            .about = text_of(arena, item, "description", PIVOT_ABOUT_SIZE_MAX),
        };
    }
    return OK;
}

/* ---- What else sources know ---- */

static uint64_t time_of(const json_t *object, const char *key)
{
    uint64_t at_ms = 0;
    return clock_parse(json_text(object, key), &at_ms) ? at_ms : 0;
}

static struct slice first_text(struct arena *arena, const json_t *document,
                               const char *const keys[static 3])
{
    struct slice text = {0};
    for (size_t i = 0; i < 3 && text.size == 0; i++) {
        text = text_of(arena, document, keys[i], PIVOT_ABOUT_SIZE_MAX);
    }
    return text;
}

static void read_judgements(const json_t *item, struct arena *arena, struct slice module,
                            union list_of_rpc_judgement *out)
{
    static const char *const keys[] = {"reason", "source", "title"};
    const json_t *documents = documents_of(item, "judgements");

    for (size_t i = 0; i < json_array_size(documents); i++) {
        const json_t *document = json_array_get(documents, i);
        struct rpc_judgement *row = add_row(&out->any, sizeof *row);
        if (row == NULL) {
            return;
        }
        *row = (struct rpc_judgement){
            .module = module,
            .disposition = slice_of(disposition_name(disposition_of(document))),
            .reason = first_text(arena, document, keys),
            .at_ms = time_of(json_object_get(document, "valid_time"), "start_time"),
        };
    }
}

static void read_sightings(const json_t *item, struct arena *arena, struct slice module,
                           union list_of_rpc_pivot_sighting *out)
{
    static const char *const keys[] = {"title", "short_description", "description"};
    const json_t *documents = documents_of(item, "sightings");

    for (size_t i = 0; i < json_array_size(documents); i++) {
        const json_t *document = json_array_get(documents, i);
        struct rpc_pivot_sighting *row = add_row(&out->any, sizeof *row);
        if (row == NULL) {
            return;
        }
        *row = (struct rpc_pivot_sighting){
            .module = module,
            .title = first_text(arena, document, keys),
            .count = json_number(document, "count", 1),
            .at_ms = time_of(json_object_get(document, "observed_time"), "start_time"),
        };
    }
}

static void read_indicators(const json_t *item, struct arena *arena, struct slice module,
                            union list_of_rpc_indicator *out)
{
    static const char *const keys[] = {"title", "short_description", "description"};
    const json_t *documents = documents_of(item, "indicators");

    for (size_t i = 0; i < json_array_size(documents); i++) {
        struct rpc_indicator *row = add_row(&out->any, sizeof *row);
        if (row == NULL) {
            return;
        }
        row->module = module;
        row->title = first_text(arena, json_array_get(documents, i), keys);
    }
}

struct status pivot_read_report(const json_t *answer, struct arena *arena, void *out)
{
    struct rpc_pivot_report *report = out;
    const json_t *modules = json_object_get(answer, "data");

    make_list(arena, &report->judgements.any, sizeof(struct rpc_judgement));
    make_list(arena, &report->sightings.any, sizeof(struct rpc_pivot_sighting));
    make_list(arena, &report->indicators.any, sizeof(struct rpc_indicator));
    for (size_t i = 0; i < json_array_size(modules); i++) {
        const json_t *item = json_array_get(modules, i);
        struct slice module = module_of(arena, item);
        read_judgements(item, arena, module, &report->judgements);
        read_sightings(item, arena, module, &report->sightings);
        read_indicators(item, arena, module, &report->indicators);
    }
    pivot_read_faults(answer, arena, &report->faults);
    return OK;
}

/* ---- Inspect ---- */

struct status pivot_read_found(const json_t *answer, struct arena *arena, void *out)
{
    struct rpc_pivot_found *found = out;
    size_t count = json_array_size(answer);
    count = count > PIVOT_FOUND_MAX ? PIVOT_FOUND_MAX : count;
    struct rpc_found *rows = arena_alloc(arena, count, sizeof *rows);

    *found = (struct rpc_pivot_found){.found.items = rows, .more = json_array_size(answer) > count};
    for (size_t i = 0; i < count; i++) {
        const json_t *item = json_array_get(answer, i);
        struct record_observable one;
        if (failed(
                pivot_normalise(json_text(item, "type"), json_text(item, "value"), arena, &one))) {
            continue; /* Of a kind that muster does not know. */
        }
        rows[found->found.count++] = (struct rpc_found){
            .type = one.type, .value = one.value, .internal = one.internal, .stood = one.value};
    }
    return OK;
}
