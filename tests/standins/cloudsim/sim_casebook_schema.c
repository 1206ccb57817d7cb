/*
 * Checking what a request says of a casebook.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "sim_casebook_schema.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "sim_entity.h"
#include "sim_json.h"
#include "sim_map.h"

void sim_casebook_reply(struct sim_reply *reply, int status, const json_t *value)
{
    char *text = json_dumps(value, JSON_COMPACT);
    sim_need(text != NULL && buffer_try_append(sim_reply_begin(reply, status), text, strlen(text)));
    free(text);
}

static void reply_error(struct sim_reply *reply, const char *key, const char *problem)
{
    sim_print(sim_reply_begin(reply, 400), "{\"errors\":{\"%s\":\"%s\"}}", key, problem);
}

/* A length: checked after the schema, and the whole entity is echoed. */
static void reply_spec(struct sim_reply *reply, const char *key, const json_t *entity)
{
    char message[64];
    (void)snprintf(message, sizeof message, "too long in: [:%s]", key);
    json_t *value = json_pack("{s:s,s:s,s:s,s:O,s:s}", "error", "Spec Validation Client Error",
                              "type", "Invalid Entity Error", "message", message, "entity", entity,
                              "class", "clojure.lang.ExceptionInfo");
    sim_casebook_reply(reply, 400, value);
    json_decref(value);
}

static size_t utf16_units(const char *text)
{
    size_t units = 0;
    for (; *text != '\0'; text++) {
        unsigned char byte = (unsigned char)*text;
        units += (byte & 0xC0U) != 0x80U;
        units += byte >= 0xF0U;
    }
    return units;
}

static bool is_one_of(const char *const *names, size_t count, const char *name)
{
    for (size_t i = 0; i < count; i++) {
        if (strcmp(names[i], name) == 0) {
            return true;
        }
    }
    return false;
}

/* An array of {"type", VALUE_KEY}, nothing more. */
static bool check_pairs(const json_t *array, const char *value_key, bool typed)
{
    for (size_t i = 0; i < json_array_size(array); i++) {
        const json_t *item = json_array_get(array, i);
        const char *type = json_string_value(json_object_get(item, "type"));
        if (json_object_size(item) != 2 || type == NULL ||
            !json_is_string(json_object_get(item, value_key)) ||
            (typed && !sim_observable_type(slice_of(type)))) {
            return false;
        }
    }
    return json_is_array(array);
}

static const struct field {
    const char *key;
    json_type type;
    size_t units_max; /* 0: any length. */
} fields[] = {
    {"id", JSON_STRING, 0},
    {"type", JSON_STRING, 0},
    {"schema_version", JSON_STRING, 0},
    {"title", JSON_STRING, 1024},
    {"short_description", JSON_STRING, 2048},
    {"description", JSON_STRING, 5000},
    {"source", JSON_STRING, 2048},
    {"source_uri", JSON_STRING, 2048},
    {"tlp", JSON_STRING, 0},
    {"language", JSON_STRING, 1024},
    {"revision", JSON_INTEGER, 0},
    {"timestamp", JSON_STRING, 0},
    {"external_ids", JSON_ARRAY, 0},
    {"external_references", JSON_ARRAY, 0},
    {"observables", JSON_ARRAY, 0},
    {"texts", JSON_ARRAY, 0},
    {"bundle", JSON_OBJECT, 0},
    {"authorized_users", JSON_ARRAY, 0},
    {"authorized_groups", JSON_ARRAY, 0},
};
#define FIELD_COUNT (sizeof fields / sizeof fields[0])

static bool is_valid(const char *key, const json_t *value)
{
    static const char *const tlps[] = {"white", "green", "amber", "red"};
    if (strcmp(key, "observables") == 0) {
        return check_pairs(value, "value", true);
    }
    if (strcmp(key, "texts") == 0) {
        return check_pairs(value, "text", false);
    }
    if (strcmp(key, "tlp") == 0) {
        return is_one_of(tlps, 4, json_string_value(value));
    }
    return strcmp(key, "type") != 0 || strcmp(json_string_value(value), "casebook") == 0;
}

static bool check_member(const char *key, const json_t *value, struct sim_reply *reply)
{
    size_t at = 0;
    while (at < FIELD_COUNT && strcmp(fields[at].key, key) != 0) {
        at++;
    }
    bool good = at < FIELD_COUNT && json_typeof(value) == fields[at].type && is_valid(key, value);
    if (!good) {
        reply_error(reply, key, at < FIELD_COUNT ? "(not (valid? a-value))" : "disallowed-key");
    }
    return good;
}

bool sim_casebook_check(json_t *entity, struct sim_reply *reply)
{
    const char *key;
    json_t *value;
    json_object_foreach(entity, key, value)
    {
        if (!check_member(key, value, reply)) {
            return false;
        }
    }
    for (size_t i = 0; i < FIELD_COUNT; i++) {
        const char *text = json_string_value(json_object_get(entity, fields[i].key));
        if (text != NULL && fields[i].units_max > 0 && utf16_units(text) > fields[i].units_max) {
            reply_spec(reply, fields[i].key, entity);
            return false;
        }
    }
    return true;
}

bool sim_casebook_check_operation(const json_t *body, const char *key, struct sim_reply *reply)
{
    static const char *const operations[] = {"add", "remove", "replace"};
    const char *operation = json_string_value(json_object_get(body, "operation"));
    const json_t *given = json_object_get(body, key);
    if (operation == NULL || !is_one_of(operations, 3, operation)) {
        reply_error(reply, "operation",
                    operation == NULL ? "missing-required-key" : "(not (enum? a))");
        return false;
    }
    if (json_object_size(body) != (given == NULL ? 1U : 2U)) {
        reply_error(reply, "body", "disallowed-key");
        return false;
    }
    return given == NULL || check_member(key, given, reply);
}
