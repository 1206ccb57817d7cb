/*
 * The calls of the probe. Bodies come from the code that writes them in service, where there is such code.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "probe_steps.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/units.h"
#include "https/json_read.h"
#include "protocol/ctim_casebook.h"
#include "protocol/sighting.h"

#define TITLE "muster cloud check: test data"
#define EDITED_TITLE TITLE ", edited"
#define RECIPIENT "recipient@" PROBE_DOMAIN
#define ADDRESS "192.0.2.25" /* RFC 5737. */
#define OBSERVABLES "[{\"type\":\"domain\",\"value\":\"" PROBE_DOMAIN "\"}]"
#define ADDED "[{\"type\":\"ip\",\"value\":\"" ADDRESS "\"}]"
#define NOTE "[{\"type\":\"note\",\"text\":\"" TITLE "\"}]"
#define IMPORT "/ctia/bundle/import?external-key-prefixes=" SIGHTING_PREFIX

/* ---- Reading ---- */

static bool is_text(const json_t *object, const char *key, const char *text)
{
    return slice_equal(json_text(object, key), slice_of(text));
}

static bool lists(const json_t *list, const char *text)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        const char *item = json_string_value(json_array_get(list, i));
        if (item != NULL && strcmp(item, text) == 0) {
            return true;
        }
    }
    return false;
}

static bool has_item(const json_t *list, const char *key, const char *text)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (is_text(json_array_get(list, i), key, text)) {
            return true;
        }
    }
    return false;
}

bool probe_read_id(const json_t *entity, char out[INSTANCE_ID_SIZE])
{
    const char *id = json_string_value(json_object_get(entity, "id"));
    const char *slash = id != NULL ? strrchr(id, '/') : NULL;
    return id != NULL && instance_copy_id(slice_of(slash != NULL ? slash + 1 : id), out);
}

const json_t *probe_find_marked(const struct probe *probe, const json_t *list)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *entity = json_array_get(list, i);
        if (lists(json_object_get(entity, "external_ids"), probe->mark)) {
            return entity;
        }
    }
    return NULL;
}

/* ---- The pivot menu ---- */

static bool write_text(const struct probe *probe, struct buffer *out)
{
    (void)probe;
    buffer_print(out, "{\"content\":\"mail from " ADDRESS " for " PROBE_DOMAIN "\"}");
    return true;
}

static const char *judge_inspect(struct probe *probe, const json_t *body)
{
    (void)probe;
    return has_item(body, "value", ADDRESS) && has_item(body, "value", PROBE_DOMAIN)
               ? NULL
               : "the answer is no list with the address and the domain of the text";
}

static bool write_observables(const struct probe *probe, struct buffer *out)
{
    (void)probe;
    buffer_print(out, OBSERVABLES);
    return true;
}

/* Each item of `data` has these keys, of which NULL is the last. */
static const char *judge_envelope(struct probe *probe, const json_t *body, const char *const *keys)
{
    const json_t *data = json_object_get(body, "data");
    char *note = probe->rows[probe->row_count].note;
    if (!json_is_object(body) || (data != NULL && !json_is_array(data))) {
        return "the answer is no object with a list in `data`";
    }
    for (size_t i = 0; i < json_array_size(data); i++) {
        const char *const *key = keys;
        while (*key != NULL && json_object_get(json_array_get(data, i), *key) != NULL) {
            key++;
        }
        if (*key != NULL) {
            (void)snprintf(note, PROBE_TEXT_SIZE, "an item of `data` lacks `%s`", *key);
            return note;
        }
    }
    (void)snprintf(note, PROBE_TEXT_SIZE, "items: %zu; errors of modules: %zu",
                   json_array_size(data), json_array_size(json_object_get(body, "errors")));
    return NULL;
}

static const char *judge_modules(struct probe *probe, const json_t *body)
{
    static const char *const keys[] = {"module", "module_instance_id", "data", NULL};
    return judge_envelope(probe, body, keys);
}

static const char *judge_links(struct probe *probe, const json_t *body)
{
    static const char *const keys[] = {"module", "module_instance_id", "id", "title", "url", NULL};
    return judge_envelope(probe, body, keys);
}

/* ---- The export ---- */

static const char *judge_oldest(struct probe *probe, const json_t *body)
{
    const json_t *oldest = json_array_get(body, 0);
    struct slice created = json_text(oldest, "created");
    uint64_t at_ms = 0;
    if (clock_parse(created.size > 0 ? created : json_text(oldest, "timestamp"), &at_ms) &&
        at_ms < probe->facts.now_ms) {
        probe->oldest_days = (probe->facts.now_ms - at_ms) / DAY_MS;
    }
    return NULL;
}

/* As the export writes it, with the mark, the observable of the hourly report, and Markdown to look at. */
static json_t *make_sighting(const struct probe *probe)
{
    struct slice recipient = slice_of(RECIPIENT);
    struct record_observable domain = {.type = slice_of("domain"), .value = slice_of(PROBE_DOMAIN)};
    const struct message_record record = {.serial = slice_of("MUSTER-CHECK"),
                                          .mid = 1,
                                          .start_ms = probe->facts.now_ms,
                                          .last_ms = probe->facts.now_ms,
                                          .disposition = slice_of("delivered"),
                                          .direction = slice_of("incoming"),
                                          .sender = slice_of("sender@" PROBE_DOMAIN),
                                          .recipients = {.items = &recipient, .count = 1},
                                          .recipient_count = 1,
                                          .subject = slice_of(TITLE),
                                          .message_id = slice_of("<1@" PROBE_DOMAIN ">"),
                                          .observables = {.items = &domain, .count = 1}};
    const struct sighting_key key = {.cluster_id = probe->facts.cluster_id,
                                     .kind = RECORD_MESSAGE,
                                     .serial = record.serial,
                                     .id = slice_of("1")};
    struct buffer text = {0};
    json_t *sighting =
        failed(sighting_write_message(&key, &(struct sighting_options){0}, &record, &text))
            ? NULL
            : json_read(buffer_slice(&text));
    buffer_release(&text);
    json_t *changes =
        json_pack("{s[s] ss ss}", "external_ids", probe->mark, "title", TITLE, "description",
                  "Test data. [Is this a link?](https://" PROBE_DOMAIN "/) "
                  "![Is this an image?](https://" PROBE_DOMAIN "/image.png)");
    if (json_object_update_new(sighting, changes) != 0 ||
        json_array_append_new(
            json_object_get(sighting, "observables"),
            json_pack("{ss ss}", "type", "serial_number", "value", "MUSTER-CHECK")) != 0) {
        json_decref(sighting);
        return NULL;
    }
    return sighting;
}

static bool write_bundle(const struct probe *probe, struct buffer *out)
{
    json_t *bundle = json_pack("{ss s[o]}", "source", "muster", "sightings", make_sighting(probe));
    char *text = json_dumps(bundle, JSON_COMPACT);
    const bool written = text != NULL;
    if (written) {
        buffer_print(out, "%s", text);
    }
    free(text);
    json_decref(bundle);
    return written;
}

static const char *judge_import(struct probe *probe, const json_t *body)
{
    const json_t *result = probe_find_marked(probe, json_object_get(body, "results"));
    if (result == NULL) {
        return "no result names the external id";
    }
    if (is_text(result, "result", "error")) {
        probe->items[PROBE_SIGHTING].unsure = false;
        json_quote(json_text(result, "msg"), probe->rows[probe->row_count].detail);
        return "the sighting is refused";
    }
    if (!probe_read_id(result, probe->items[PROBE_SIGHTING].id)) {
        return "the result has no id";
    }
    return is_text(result, "result", "created") ? NULL : "the result is not `created`";
}

static const char *judge_repeated(struct probe *probe, const json_t *body)
{
    const json_t *result = probe_find_marked(probe, json_object_get(body, "results"));
    if (is_text(result, "result", "exists")) {
        return NULL;
    }
    probe->items[PROBE_SIGHTING].unsure = true;
    return "the result is not `exists`: a bundle that is sent again would count twice";
}

static const char *judge_found(struct probe *probe, const json_t *body)
{
    return probe_find_marked(probe, body) != NULL ? NULL : "the test data is not in the answer";
}

/* ---- The casebook ---- */

static bool write_casebook(const struct probe *probe, struct buffer *out)
{
    const struct ctim_pair domain = {slice_of("domain"), slice_of(PROBE_DOMAIN)};
    const struct ctim_casebook casebook = {.title = slice_of(TITLE),
                                           .tlp = slice_of("amber"),
                                           .external_id = slice_of(probe->mark),
                                           .observables = &domain,
                                           .observable_count = 1};
    struct json_writer json = {.out = out};
    ctim_casebook_write(&json, &casebook);
    return !json.failed;
}

static const char *judge_new_casebook(struct probe *probe, const json_t *body)
{
    return probe_read_id(body, probe->items[PROBE_CASEBOOK].id) ? NULL : "the answer has no id";
}

static bool write_addition(const struct probe *probe, struct buffer *out)
{
    (void)probe;
    buffer_print(out, "{\"operation\":\"add\",\"observables\":" ADDED "}");
    return true;
}

static bool write_removal(const struct probe *probe, struct buffer *out)
{
    (void)probe;
    buffer_print(out, "{\"operation\":\"remove\",\"observables\":" ADDED "}");
    return true;
}

static const char *judge_added(struct probe *probe, const json_t *body)
{
    const json_t *observables = json_object_get(body, "observables");
    (void)probe;
    return has_item(observables, "value", ADDRESS) && has_item(observables, "value", PROBE_DOMAIN)
               ? NULL
               : "the answer is no casebook with the old and the new observable";
}

static bool write_note(const struct probe *probe, struct buffer *out)
{
    (void)probe;
    buffer_print(out, "{\"operation\":\"add\",\"texts\":" NOTE "}");
    return true;
}

static bool write_title(const struct probe *probe, struct buffer *out)
{
    (void)probe;
    buffer_print(out, "{\"title\":\"" EDITED_TITLE "\"}");
    return true;
}

static const char *judge_edited(struct probe *probe, const json_t *body)
{
    const json_t *observables = json_object_get(body, "observables");
    (void)probe;
    if (!is_text(body, "title", EDITED_TITLE)) {
        return "the title is not the new one";
    }
    if (!has_item(json_object_get(body, "texts"), "text", TITLE)) {
        return "the note is missing";
    }
    return has_item(observables, "value", PROBE_DOMAIN) && !has_item(observables, "value", ADDRESS)
               ? NULL
               : "the observables are not those that were left";
}

/* ---- The relay ---- */

static const char *judge_type(struct probe *probe, const json_t *body)
{
    const json_t *apis = json_object_get(json_object_get(body, "properties"), "supported-apis");
    probe->has_generic_type = true;
    probe->tiles =
        has_item(json_object_get(body, "capabilities"), "id", "tiles") || lists(apis, "tiles")
            ? "The generic type declares tiles. Register a relay and check again."
            : "The generic type declares no tiles. Register a relay and check again.";
    return is_text(body, "id", INSTANCE_GENERIC_TYPE) ? NULL : "the answer lacks the type's id";
}

static bool write_module(const struct probe *probe, struct buffer *out)
{
    return instance_write_test(slice_of(probe->mark), slice_of("https://" PROBE_DOMAIN), true, out);
}

static bool write_module_change(const struct probe *probe, struct buffer *out)
{
    return instance_write_test(slice_of(probe->mark), slice_of("https://" PROBE_DOMAIN "/edited"),
                               false, out);
}

static const char *judge_new_module(struct probe *probe, const json_t *body)
{
    return instance_read_id(body, probe->items[PROBE_MODULE].id) ? NULL : "the answer has no id";
}

static const char *judge_module(struct probe *probe, const json_t *body)
{
    const json_t *settings = json_object_get(body, "settings");
    if (!has_item(json_object_get(body, "external_references"), "external_id", probe->mark)) {
        return "the external reference is not kept: muster would not recognise its module";
    }
    if (!is_text(settings, "url", "https://" PROBE_DOMAIN "/edited")) {
        return "the URL is not the new one";
    }
    return lists(json_object_get(settings, "supported-apis"), "tiles")
               ? NULL
               : "`supported-apis` is not kept in the settings";
}

static const char *judge_health(struct probe *probe, const json_t *body)
{
    struct status reason;
    if (instance_is_unwell(body, &reason)) {
        (void)snprintf(probe->rows[probe->row_count].detail, PROBE_TEXT_SIZE, "%s", reason.message);
        return "Cisco XDR cannot use the relay";
    }
    return is_text(json_object_get(json_object_get(body, "data"), "data"), "status", "ok")
               ? NULL
               : "the answer has no `data.data.status`";
}

/* KNOWN from third parties' code: `data` lists tiles with `module` and `data_url`. */
static const char *judge_dashboard(struct probe *probe, const json_t *body)
{
    const json_t *tiles = json_object_get(body, "data");
    bool listed = false;
    for (size_t i = 0; i < json_array_size(tiles); i++) {
        const json_t *tile = json_array_get(tiles, i);
        const char *module = json_string_value(json_object_get(tile, "module"));
        listed = listed ||
                 slice_equal(json_text(tile, "module_instance_id"), probe->facts.relay_id) ||
                 (module != NULL && strncmp(module, "muster ", strlen("muster ")) == 0);
    }
    probe->tiles = listed ? PROBE_TILES_SHOWN : "The dashboard lists no tile of muster.";
    return listed ? NULL : "the dashboard lists no tile of muster";
}

/* clang-format off */
const struct probe_step probe_steps[] = {
    {"find observables in a text", "inspect:read", PROBE_NOTHING, PROBE_PLAIN,
     "POST", "/iroh/iroh-inspect/inspect", write_text, judge_inspect},
    {"ask for verdicts", "enrich/observables/deliberate:read", PROBE_NOTHING, PROBE_PLAIN,
     "POST", "/iroh/iroh-enrich/deliberate/observables", write_observables, judge_modules},
    {"ask all sources", "enrich/observables/observe:read", PROBE_NOTHING, PROBE_PLAIN,
     "POST", "/iroh/iroh-enrich/observe/observables", write_observables, judge_modules},
    {"ask for links", "enrich/observables/refer:read", PROBE_NOTHING, PROBE_PLAIN,
     "POST", "/iroh/iroh-enrich/refer/observables", write_observables, judge_links},
    {"list response actions", "response/observables:read", PROBE_NOTHING, PROBE_PLAIN,
     "POST", "/iroh/iroh-response/respond/observables", write_observables, judge_links},

    {"find the oldest sighting", NULL, PROBE_SIGHTING, PROBE_CURIOUS,
     "GET", "/ctia/sighting/search?sort_by=timestamp&sort_order=asc&limit=1", NULL, judge_oldest},
    {"export a sighting", NULL, PROBE_SIGHTING, PROBE_MAKES,
     "POST", IMPORT, write_bundle, judge_import},
    {"find it by its recipient", NULL, PROBE_SIGHTING, PROBE_FINDS,
     "GET", "/ctia/email/recipient%40" PROBE_DOMAIN "/sightings", NULL, judge_found},
    {"export it again", NULL, PROBE_SIGHTING, PROBE_USES,
     "POST", IMPORT, write_bundle, judge_repeated},

    {"create a casebook", NULL, PROBE_CASEBOOK, PROBE_MAKES,
     "POST", "/ctia/casebook?wait_for=true", write_casebook, judge_new_casebook},
    {"find it by its external id", NULL, PROBE_CASEBOOK, PROBE_FINDS,
     "GET", "/ctia/casebook/external_id/{mark}", NULL, judge_found},
    {"find it by its title", NULL, PROBE_CASEBOOK, PROBE_FINDS,
     "GET", "/ctia/casebook/search?limit=20&simple_query=muster%20cloud%20check", NULL, judge_found},
    {"add an observable", NULL, PROBE_CASEBOOK, PROBE_USES,
     "POST", "/ctia/casebook/{id}/observables?wait_for=true", write_addition, judge_added},
    {"remove the observable", NULL, PROBE_CASEBOOK, PROBE_USES,
     "POST", "/ctia/casebook/{id}/observables?wait_for=true", write_removal, NULL},
    {"add a note", NULL, PROBE_CASEBOOK, PROBE_USES,
     "POST", "/ctia/casebook/{id}/texts?wait_for=true", write_note, NULL},
    {"change the title", NULL, PROBE_CASEBOOK, PROBE_USES,
     "PATCH", "/ctia/casebook/{id}?wait_for=true", write_title, NULL},
    {"read the casebook", NULL, PROBE_CASEBOOK, PROBE_USES,
     "GET", "/ctia/casebook/{id}", NULL, judge_edited},

    {"read the generic relay type", "integration/module-type:read", PROBE_NOTHING, PROBE_PLAIN,
     "GET", INSTANCE_TYPE_PATH "/" INSTANCE_GENERIC_TYPE, NULL, judge_type},
    {"create a disabled module", NULL, PROBE_MODULE, PROBE_MAKES,
     "POST", INSTANCE_PATH, write_module, judge_new_module},
    {"change its settings", NULL, PROBE_MODULE, PROBE_USES,
     "PATCH", INSTANCE_PATH "/{id}", write_module_change, NULL},
    {"read the module", NULL, PROBE_MODULE, PROBE_USES,
     "GET", INSTANCE_PATH "/{id}", NULL, judge_module},
    {"have Cisco XDR call the relay", "integration/health:read", PROBE_NOTHING, PROBE_RELAY,
     "POST", "/iroh/iroh-enrich/health/{id}", NULL, judge_health},
    {"list the dashboard's tiles", NULL, PROBE_NOTHING, PROBE_INQUIRY,
     "GET", "/iroh/iroh-dashboard/tiles", NULL, judge_dashboard},
};
/* clang-format on */

const size_t probe_step_count = COUNT(probe_steps);

_Static_assert(COUNT(probe_steps) + (size_t)2 * PROBE_KIND_COUNT <= RPC_PROBE_ROWS_MAX,
               "a row for each step, and for each removal before and after them");
