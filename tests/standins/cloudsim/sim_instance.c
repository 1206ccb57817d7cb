/*
 * Module instances and module types: the handlers of the cloud and of the admin listener.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "sim_instance.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "sim_json.h"
#include "sim_relay.h"
#include "sim_route.h"

#define GENERIC_TYPE "a14ae422-01b6-5013-9876-695ff1b0ebe0"
#define USER "user-1"
#define RECORD "relay-module.module/RelayModule" /* INFERRED; that there is one is KNOWN. */

/* KNOWN. The required ones come first. */
static const char *const instance_keys[] = {"visibility", "name",     "module_type_id",
                                            "enabled",    "settings", "external_references",
                                            "parent_id",  NULL};
static const char *const type_keys[] = {"title",
                                        "default_name",
                                        "short_description",
                                        "capabilities",
                                        "configuration_spec",
                                        "properties",
                                        NULL};

void sim_instances_release(struct sim_instances *instances)
{
    json_decref(instances->all);
    json_decref(instances->types);
}

static json_t *table(json_t **slot)
{
    *slot = *slot != NULL ? *slot : json_object();
    return *slot;
}

/* Takes the value over. */
static void say(struct sim_reply *reply, int status, json_t *value)
{
    char *text = json_dumps(value, JSON_COMPACT);
    sim_print(sim_reply_begin(reply, status), "%s", text);
    free(text);
    json_decref(value);
}

static json_t *shown(const struct sim *sim, const json_t *object)
{
    json_t *copy = json_deep_copy(object);
    (void)json_object_del(copy, "unlisted");
    if (sim->instances.masked) {
        (void)json_object_set_new(json_object_get(copy, "settings"), "authorization-header",
                                  json_string("********"));
    }
    return copy;
}

/* The admin listener sees those of all organisations. */
static bool is_visible(const struct sim_request *request, const json_t *object)
{
    const char *org = json_string_value(json_object_get(object, "org_id"));
    return org != NULL && (request->token == NULL || strcmp(org, request->token->org) == 0);
}

/* NULL, here and below: the reply is made. */
static json_t *find(struct sim *sim, const struct sim_request *request, struct sim_reply *reply)
{
    json_t *instance = json_object_get(sim->instances.all, request->capture);
    if (!is_visible(request, instance)) {
        say(reply, 404, json_pack("{ss}", "error", "module_instance_not_found"));
        return NULL;
    }
    return instance;
}

static json_t *read_body(const struct sim_request *request, const char *const *keys,
                         size_t required, struct sim_reply *reply)
{
    json_t *body = sim_json_object(request->http->body);
    json_t *errors = json_object();
    for (void *at = json_object_iter(body); at != NULL; at = json_object_iter_next(body, at)) {
        (void)json_object_set_new(errors, json_object_iter_key(at), json_string("disallowed-key"));
    }
    for (size_t i = 0; keys[i] != NULL; i++) {
        if (json_object_del(errors, keys[i]) != 0 && i < required) {
            (void)json_object_set_new(errors, keys[i], json_string("missing-required-key"));
        }
    }
    if (body == NULL || json_object_size(errors) > 0) {
        say(reply, 400, json_pack("{so}", "errors", errors));
        json_decref(body);
        return NULL;
    }
    json_decref(errors);
    return body;
}

static void add(struct sim *sim, json_t **slot, const struct sim_request *request, json_t *object,
                struct sim_reply *reply)
{
    char id[SIM_UUID_SIZE];
    char now[CLOCK_TEXT_SIZE];
    (void)json_object_update_new(
        object, json_pack("{ss ss ss ss sb}", "id", sim_uuid(id), "org_id", request->token->org,
                          "client_id", request->token->client_id, "created_at",
                          clock_format(sim_now_ms(sim), now), "unlisted",
                          slot == &sim->instances.all && sim->instances.listed_late));
    (void)json_object_update_missing_new(
        object, json_pack("{ss ss sb}", "user_id", USER, "visibility", "org", "enabled", true));
    if (slot == &sim->instances.types) {
        (void)json_object_set_new(object, "record", json_string(RECORD));
    }
    (void)json_object_set(table(slot), id, object);
    say(reply, sim->instances.created_201 ? 201 : 200, shown(sim, object));
}

static size_t parameter(const struct sim_request *request, const char *name, size_t otherwise)
{
    char text[16];
    return sim_http_parameter(request->http->query, name, text, sizeof text)
               ? strtoul(text, NULL, 10)
               : otherwise;
}

static void list(const struct sim *sim, json_t *all, const struct sim_request *request,
                 struct sim_reply *reply)
{
    size_t offset = parameter(request, "offset", 0);
    size_t limit = parameter(request, "limit", SIZE_MAX);
    size_t seen = 0;
    json_t *page = json_array();
    if (sim->instances.page_size != 0 && sim->instances.page_size < limit) {
        limit = sim->instances.page_size;
    }
    for (void *at = json_object_iter(all); at != NULL; at = json_object_iter_next(all, at)) {
        const json_t *object = json_object_iter_value(at);
        bool late = sim->instances.listed_late && json_is_true(json_object_get(object, "unlisted"));
        if (is_visible(request, object) && !late && seen++ >= offset &&
            json_array_size(page) < limit) {
            (void)json_array_append_new(page, shown(sim, object));
        }
    }
    say(reply, 200, page);
}

/* ---- Types ---- */

static bool has_type(const struct sim *sim, const struct sim_request *request, const char *id,
                     struct sim_reply *reply)
{
    bool generic = id != NULL && strcmp(id, GENERIC_TYPE) == 0 && !sim->instances.no_generic_type;
    if (!generic && !is_visible(request, json_object_get(sim->instances.types, id))) {
        say(reply, 404, json_pack("{ss}", "error", "module_type_not_found"));
        return false;
    }
    return true;
}

void sim_answer_types(struct sim *sim, struct sim_request *request, struct sim_reply *reply)
{
    list(sim, sim->instances.types, request, reply);
}

void sim_answer_type(struct sim *sim, struct sim_request *request, struct sim_reply *reply)
{
    const json_t *own = json_object_get(sim->instances.types, request->capture);
    if (has_type(sim, request, request->capture, reply)) {
        say(reply, 200,
            own != NULL ? shown(sim, own)
                        : json_pack("{ss ss ss ss ss ss ss ss sb ss}", "id", GENERIC_TYPE, "title",
                                    "Generic relay", "default_name", "Generic relay", "record",
                                    RECORD, "org_id", "vendor", "user_id", "vendor", "client_id",
                                    "vendor", "visibility", "global", "enabled", true, "created_at",
                                    "2020-01-01T00:00:00.000Z"));
    }
}

void sim_answer_type_new(struct sim *sim, struct sim_request *request, struct sim_reply *reply)
{
    json_t *body = read_body(request, type_keys, 2, reply);
    if (body != NULL) {
        add(sim, &sim->instances.types, request, body, reply);
    }
    json_decref(body);
}

void sim_answer_type_patch(struct sim *sim, struct sim_request *request, struct sim_reply *reply)
{
    json_t *type = json_object_get(sim->instances.types, request->capture);
    if (!is_visible(request, type)) {
        say(reply, 404, json_pack("{ss}", "error", "module_type_not_found"));
        return;
    }
    json_t *body = read_body(request, type_keys, 0, reply);
    if (body != NULL) {
        (void)json_object_update_new(type, body);
        say(reply, 200, shown(sim, type));
    }
}

/* ---- Instances ---- */

void sim_answer_instances(struct sim *sim, struct sim_request *request, struct sim_reply *reply)
{
    list(sim, sim->instances.all, request, reply);
}

/* INFERRED from the vendor's tool for the generic type, which allows no route for tiles (KNOWN). */
static bool refuses_tiles(const struct sim *sim, const json_t *body, struct sim_reply *reply)
{
    const json_t *routes = json_object_get(json_object_get(body, "settings"), "supported-apis");
    for (size_t i = 0; sim->instances.refuse_tiles && i < json_array_size(routes); i++) {
        const char *route = json_string_value(json_array_get(routes, i));
        if (route != NULL && strcmp(route, "tiles") == 0) {
            say(reply, 400, json_pack("{ss}", "errors", "unknown value in supported-apis"));
            return true;
        }
    }
    return false;
}

void sim_answer_instance_new(struct sim *sim, struct sim_request *request, struct sim_reply *reply)
{
    json_t *body = read_body(request, instance_keys, 3, reply);
    const char *type = json_string_value(json_object_get(body, "module_type_id"));
    if (body != NULL && sim->instances.refuse_settings) {
        say(reply, 400, json_pack("{sO?}", "errors", json_object_get(body, "settings")));
    } else if (body != NULL && !refuses_tiles(sim, body, reply) &&
               has_type(sim, request, type, reply)) {
        add(sim, &sim->instances.all, request, body, reply);
    }
    json_decref(body);
}

void sim_answer_instance(struct sim *sim, struct sim_request *request, struct sim_reply *reply)
{
    const json_t *instance = find(sim, request, reply);
    if (instance != NULL) {
        say(reply, 200, shown(sim, instance));
    }
}

void sim_answer_instance_patch(struct sim *sim, struct sim_request *request,
                               struct sim_reply *reply)
{
    json_t *instance = find(sim, request, reply);
    json_t *body = instance != NULL ? read_body(request, instance_keys + 1, 0, reply) : NULL;
    if (body != NULL && !refuses_tiles(sim, body, reply)) {
        (void)json_object_update(instance, body);
        say(reply, 200, shown(sim, instance));
    }
    json_decref(body);
}

void sim_answer_instance_delete(struct sim *sim, struct sim_request *request,
                                struct sim_reply *reply)
{
    if (find(sim, request, reply) != NULL) {
        (void)json_object_del(sim->instances.all, request->capture);
        (void)sim_reply_begin(reply, 204);
    }
}

/* ---- Calls to relays ---- */

/* Adds the keys by which an item of an answer names its module (KNOWN). Takes the item over, and returns it. */
static json_t *attribute(const json_t *instance, json_t *item)
{
    (void)json_object_update_new(
        item, json_pack("{sO* sO* sO*}", "module", json_object_get(instance, "name"),
                        "module_instance_id", json_object_get(instance, "id"), "module_type_id",
                        json_object_get(instance, "module_type_id")));
    return item;
}

/* Appends the relay's errors, and returns its `data`, or NULL. */
static json_t *ask_relay(const json_t *instance, const char *route, struct slice body,
                         json_t *errors)
{
    json_t *said = sim_relay_call(instance, route, body);
    json_t *data = json_incref(json_object_get(said, "data"));
    const json_t *own = json_object_get(said, "errors");
    for (size_t i = 0; i < json_array_size(own); i++) {
        (void)json_array_append(errors, attribute(instance, json_array_get(own, i)));
    }
    json_decref(said);
    return data;
}

/* Takes both over. */
static void say_envelope(struct sim_reply *reply, json_t *data, json_t *errors)
{
    say(reply, 200,
        json_pack("{so* sO*}", "data", data, "errors",
                  json_array_size(errors) > 0 ? errors : NULL));
    json_decref(errors);
}

/* INFERRED: a type of one's own names the routes; with the generic type, the instance does. */
static bool offers(const struct sim *sim, const json_t *instance, const char *api)
{
    const json_t *type = json_object_get(
        sim->instances.types, json_string_value(json_object_get(instance, "module_type_id")));
    const json_t *apis = json_object_get(type != NULL ? json_object_get(type, "properties")
                                                      : json_object_get(instance, "settings"),
                                         "supported-apis");
    for (size_t i = 0; i < json_array_size(apis); i++) {
        if (slice_equal(slice_of(api),
                        (struct slice){json_string_value(json_array_get(apis, i)),
                                       json_string_length(json_array_get(apis, i))})) {
            return !json_is_false(json_object_get(instance, "enabled"));
        }
    }
    return false;
}

static json_t *health_of(const json_t *instance, json_t *errors)
{
    json_t *data = ask_relay(instance, "/health", (struct slice){0}, errors);
    return data == NULL ? NULL : attribute(instance, json_pack("{so}", "data", data));
}

void sim_answer_health(struct sim *sim, struct sim_request *request, struct sim_reply *reply)
{
    json_t *data = json_array();
    json_t *errors = json_array();
    json_t *all = sim->instances.all;
    for (void *at = json_object_iter(all); at != NULL; at = json_object_iter_next(all, at)) {
        const json_t *instance = json_object_iter_value(at);
        if (is_visible(request, instance) && offers(sim, instance, "health")) {
            (void)json_array_append_new(data, health_of(instance, errors));
        }
    }
    say_envelope(reply, data, errors);
}

void sim_answer_dashboard(struct sim *sim, struct sim_request *request, struct sim_reply *reply)
{
    json_t *data = json_array();
    json_t *errors = json_array();
    json_t *all = sim->instances.all;
    for (void *at = json_object_iter(all); at != NULL; at = json_object_iter_next(all, at)) {
        const json_t *instance = json_object_iter_value(at);
        json_t *tiles = is_visible(request, instance) && offers(sim, instance, "tiles")
                            ? ask_relay(instance, "/tiles", (struct slice){0}, errors)
                            : NULL;
        for (size_t i = 0; i < json_array_size(tiles); i++) {
            (void)json_array_append(data, attribute(instance, json_array_get(tiles, i)));
        }
        json_decref(tiles);
    }
    say_envelope(reply, data, errors);
}

void sim_answer_instance_health(struct sim *sim, struct sim_request *request,
                                struct sim_reply *reply)
{
    const json_t *instance = find(sim, request, reply);
    if (instance != NULL) {
        json_t *errors = json_array();
        json_t *health = sim->instances.silent_health ? NULL : health_of(instance, errors);
        say_envelope(reply, health, errors);
    }
}

/* ---- Admin ---- */

void sim_admin_integration(struct sim *sim, struct sim_request *request, struct sim_reply *reply)
{
    struct sim_instances *instances = &sim->instances;
    const struct sim_field fields[] = {
        {"page_size", SIM_FIELD_U64, false, 1000, &instances->page_size},
        {"created_201", SIM_FIELD_BOOL, false, 0, &instances->created_201},
        {"masked", SIM_FIELD_BOOL, false, 0, &instances->masked},
        {"no_generic_type", SIM_FIELD_BOOL, false, 0, &instances->no_generic_type},
        {"listed_late", SIM_FIELD_BOOL, false, 0, &instances->listed_late},
        {"refuse_settings", SIM_FIELD_BOOL, false, 0, &instances->refuse_settings},
        {"refuse_tiles", SIM_FIELD_BOOL, false, 0, &instances->refuse_tiles},
        {"silent_health", SIM_FIELD_BOOL, false, 0, &instances->silent_health},
    };
    json_t *body = sim_json_object(request->http->body);
    struct status status =
        body != NULL ? SIM_FIELDS_READ(body, fields) : fail(STATUS_INVALID, "not a JSON object");
    if (failed(status)) {
        sim_reply_code(reply, 400, "invalid_request", status.message);
    } else {
        say(reply, 200, json_object());
    }
    json_decref(body);
}

void sim_admin_instances(struct sim *sim, struct sim_request *request, struct sim_reply *reply)
{
    (void)request;
    say(reply, 200,
        json_pack("{sO sO}", "instances", table(&sim->instances.all), "types",
                  table(&sim->instances.types)));
}

void sim_admin_instance_change(struct sim *sim, struct sim_request *request,
                               struct sim_reply *reply)
{
    const char *id = request->capture;
    bool is_type = json_object_get(sim->instances.types, id) != NULL;
    json_t *all = is_type ? sim->instances.types : table(&sim->instances.all);
    json_t *body = sim_json_object(request->http->body);
    if (body == NULL) {
        sim_reply_code(reply, 400, "invalid_request", "not a JSON object");
        return;
    }
    if (json_object_size(body) == 0) {
        (void)json_object_del(all, id);
    } else {
        (void)json_object_update_missing_new(
            all, json_pack("{s{ss ss}}", id, "id", id, "org_id", "org-1"));
        (void)json_object_update(json_object_get(all, id), body);
    }
    json_decref(body);
    say(reply, 200, json_object());
}

void sim_admin_instance_observe(struct sim *sim, struct sim_request *request,
                                struct sim_reply *reply)
{
    const json_t *instance = find(sim, request, reply);
    if (instance != NULL) {
        say(reply, 200, sim_relay_call(instance, "/observe/observables", request->http->body));
    }
}

void sim_admin_instance_ask(struct sim *sim, struct sim_request *request, struct sim_reply *reply)
{
    char route[64] = "/";
    const json_t *instance = find(sim, request, reply);
    (void)sim_http_parameter(request->http->query, "api", route + 1, sizeof route - 1);
    if (instance != NULL && !offers(sim, instance, route + 1)) {
        sim_reply_code(reply, 400, "invalid_request", "the module does not offer this");
    } else if (instance != NULL) {
        say(reply, 200, sim_relay_call(instance, route, request->http->body));
    }
}
