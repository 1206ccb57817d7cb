/*
 * Module instances as JSON, and the secret of ours.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "instance.h"

#include <stdio.h>
#include <string.h>

#include "base/array.h"
#include "base/hex.h"
#include "catalogue/cloud_calls.h"
#include "https/json_read.h"
#include "https/reason.h"
#include "protocol/json_write.h"
#include "protocol/schema/relay.h"

#define CLASS_CLUSTER "muster-cluster"
#define CLASS_SERIAL "muster-serial"
#define OWN_TYPE_ABOUT "Sightings of a muster cluster"
#define PLAIN "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_"
#define SCHEME "Bearer "
#define BODY_SIZE_MAX 4096 /* With the longest name, serial and URL, all of them escaped. */

_Static_assert(RELAY_AUTHORIZATION_SIZE == sizeof SCHEME - 1 + (size_t)2 * SEAL_KEY_SIZE,
               "a key in hexadecimal");

/* KNOWN: the names. INFERRED: that the generic type takes those of tiles in an instance's settings. */
static const char *const apis[] = {"health", "observe/observables", "refer/observables",
                                   "tiles",  "tiles/tile",          "tiles/tile-data"};
#define API_COUNT COUNT(apis)
#define TILE_API_COUNT 3U /* The last ones. */

/* ---- Writing ---- */

struct status instance_secret(const struct keyring *keys,
                              const struct registration_view *registration, struct secret *out)
{
    const struct seal_purpose salt = seal_purpose_of(slice_of("relay"), registration->epoch);
    struct secret derived = {0};
    char text[RELAY_AUTHORIZATION_SIZE + 1] = SCHEME;

    struct status status = seal_derive(keyring_find(keys, registration->key_epoch),
                                       slice_of(salt.text), "muster relay secret", &derived);
    if (failed(status)) {
        return wrap(status, "derive the relay's secret");
    }
    hex_encode(secret_slice(&derived), text + strlen(SCHEME));
    status = secret_copy(out, slice_of(text));
    secret_wipe(text, sizeof text);
    secret_release(&derived);
    return status;
}

static void put_reference(struct json_writer *json, const char *label, const char *class,
                          struct slice id)
{
    json_open(json, '{');
    json_member(json, "label", slice_of(label));
    json_member(json, "class", slice_of(class));
    json_member(json, "external_id", id);
    json_close(json, '}');
}

/* Always whole: whether the cloud would merge a part is not published. */
static void put_settings(struct json_writer *json, struct slice url, struct slice secret,
                         size_t api_count)
{
    json_key(json, "settings");
    json_open(json, '{');
    json_member(json, "url", url);
    json_member(json, "auth-type", slice_of("authorization-header"));
    json_member(json, "authorization-header", secret);
    json_key(json, "supported-apis");
    json_open(json, '[');
    for (size_t i = 0; i < api_count; i++) {
        json_put(json, slice_of(apis[i]));
    }
    json_close(json, ']');
    json_close(json, '}');
}

struct status instance_write(const struct keyring *keys, const struct cluster_view *cluster,
                             const struct registration_view *registration, const char *type_id,
                             bool omits_tiles, struct buffer *out)
{
    struct secret secret = {0};
    struct status status = instance_secret(keys, registration, &secret);
    if (failed(status)) {
        return status;
    }
    /* A buffer that grew would leave a copy of the secret behind. */
    buffer_reserve(out, BODY_SIZE_MAX);
    struct json_writer json = {.out = out};
    json_open(&json, '{');
    if (type_id != NULL) {
        char name[STORE_NAME_SIZE_MAX + sizeof "muster "];
        struct slice called = cluster->name.size > 0 ? cluster->name : registration->serial;
        (void)snprintf(name, sizeof name, "muster %.*s", SLICE_ARG(called));
        json_member(&json, "name", slice_of(name));
        json_member(&json, "module_type_id", slice_of(type_id));
        json_member(&json, "visibility", slice_of("org"));
        json_key(&json, "enabled");
        json_put_bool(&json, true);
    }
    put_settings(&json, registration->url, secret_slice(&secret),
                 omits_tiles ? API_COUNT - TILE_API_COUNT : API_COUNT);
    json_key(&json, "external_references");
    json_open(&json, '[');
    put_reference(&json, "muster cluster", CLASS_CLUSTER, cluster->cluster_id);
    put_reference(&json, "registered appliance", CLASS_SERIAL, registration->serial);
    json_close(&json, ']');
    json_close(&json, '}');
    secret_release(&secret);
    return json.failed ? fail(STATUS_NO_MEMORY, "describe the relay") : OK;
}

bool instance_write_test(struct slice mark, struct slice url, bool is_new, struct buffer *out)
{
    struct json_writer json = {.out = out};
    json_open(&json, '{');
    if (is_new) {
        json_member(&json, "name", slice_of("muster cloud check: test data"));
        json_member(&json, "module_type_id", slice_of(INSTANCE_GENERIC_TYPE));
        json_member(&json, "visibility", slice_of("org"));
        json_key(&json, "enabled");
        json_put_bool(&json, false);
    }
    put_settings(&json, url, slice_of(SCHEME "none"), API_COUNT);
    json_key(&json, "external_references");
    json_open(&json, '[');
    put_reference(&json, "muster cloud check", CLASS_CLUSTER, mark);
    json_close(&json, ']');
    json_close(&json, '}');
    return !json.failed;
}

const char instance_own_type[] =
    "{\"title\":\"muster\",\"default_name\":\"muster\","
    "\"short_description\":\"" OWN_TYPE_ABOUT "\","
    "\"capabilities\":[{\"id\":\"health\",\"description\":\"Health\"},"
    "{\"id\":\"observe\",\"description\":\"Sightings\"},"
    "{\"id\":\"refer\",\"description\":\"Links to searches\"},"
    "{\"id\":\"tiles\",\"description\":\"Reports\"}],"
    "\"configuration_spec\":"
    "[{\"key\":\"url\",\"type\":\"string\",\"label\":\"URL\",\"required\":true}],"
    "\"properties\":{\"supported-apis\":[\"health\",\"observe/observables\","
    "\"refer/observables\",\"tiles\",\"tiles/tile\",\"tiles/tile-data\"],"
    "\"auth-type\":\"authorization-header\"}}";

/* ---- Reading ---- */

bool instance_copy_id(struct slice id, char out[INSTANCE_ID_SIZE])
{
    return id.size > 0 && id.size < INSTANCE_ID_SIZE && strspn(id.data, PLAIN) == id.size &&
           slice_to_text(id, out, INSTANCE_ID_SIZE);
}

bool instance_read_id(const json_t *object, char out[INSTANCE_ID_SIZE])
{
    return instance_copy_id(json_text(object, "id"), out);
}

bool instance_read_other_type(const json_t *instance, char out[INSTANCE_ID_SIZE])
{
    struct slice id = json_text(instance, "module_type_id");

    return !slice_equal(id, slice_of(INSTANCE_GENERIC_TYPE)) && instance_copy_id(id, out);
}

bool instance_lacks_apis(const json_t *settings)
{
    const json_t *listed = json_object_get(settings, "supported-apis");
    size_t known = 0;

    for (size_t i = 0; i < json_array_size(listed); i++) {
        const char *name = json_string_value(json_array_get(listed, i));
        for (size_t k = 0; name != NULL && k < COUNT(apis); k++) {
            known += strcmp(name, apis[k]) == 0;
        }
    }
    return listed != NULL && known < COUNT(apis);
}

bool instance_is_own_type(const json_t *type)
{
    return slice_equal(json_text(type, "short_description"), slice_of(OWN_TYPE_ABOUT));
}

bool instance_find_own_type(const json_t *list, char id[INSTANCE_ID_SIZE])
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *type = json_array_get(list, i);
        if (instance_is_own_type(type) && instance_read_id(type, id)) {
            return true;
        }
    }
    return false;
}

bool instance_is_unwell(const json_t *answer, struct status *reason)
{
    const json_t *error = json_array_get(json_object_get(answer, "errors"), 0);
    struct slice status =
        json_text(json_object_get(json_object_get(answer, "data"), "data"), "status");
    char words[JSON_ERROR_SIZE];

    json_quote(json_text(error, "message"), words);
    *reason = reason_of(CODED_RELAY_UNUSABLE(SAID(words)));
    return !slice_equal(status, slice_of("ok")) &&
           (error != NULL || slice_equal(status, slice_of("error")));
}

static bool refers_to(const json_t *instance, const char *class, struct slice id)
{
    const json_t *references = json_object_get(instance, "external_references");

    for (size_t i = 0; i < json_array_size(references); i++) {
        const json_t *reference = json_array_get(references, i);
        if (slice_equal(json_text(reference, "class"), slice_of(class)) &&
            slice_equal(json_text(reference, "external_id"), id)) {
            return true;
        }
    }
    return false;
}

static void consider(struct instance_search *search, const struct instance_filter *filter,
                     const json_t *instance)
{
    bool ours = refers_to(instance, CLASS_CLUSTER, filter->cluster_id);
    bool fits = filter->serial.size == 0
                    ? ours
                    : !ours && refers_to(instance, CLASS_SERIAL, filter->serial);
    struct slice at = slice_cut(json_text(instance, "created_at"), sizeof search->found_at - 1);
    char id[INSTANCE_ID_SIZE] = "";

    if (!fits || !instance_read_id(instance, id) || slice_equal(slice_of(id), filter->except)) {
        return;
    }
    int order = slice_compare(at, slice_of(search->found_at));
    if (search->found[0] == '\0' || order < 0 || (order == 0 && strcmp(id, search->found) < 0)) {
        memcpy(search->found, id, sizeof id);
        (void)slice_to_text(at, search->found_at, sizeof search->found_at);
    }
}

void instance_search_path(const struct instance_search *search, char out[INSTANCE_PATH_SIZE])
{
    (void)snprintf(out, INSTANCE_PATH_SIZE, INSTANCE_PATH "?limit=100&offset=%zu", search->offset);
}

struct status instance_search_read(struct instance_search *search,
                                   const struct instance_filter *filter, const json_t *page)
{
    if (!json_is_array(page) || ++search->page_count > INSTANCE_PAGES_MAX) {
        return fail_as(STATUS_CORRUPT, json_is_array(page) ? CODED_RELAY_LIST_TOO_LONG()
                                                           : CODED_RELAY_LIST_UNREADABLE());
    }
    for (size_t i = 0; i < json_array_size(page); i++) {
        consider(search, filter, json_array_get(page, i));
    }
    search->offset += json_array_size(page);
    /* A short page is not the end: the cloud may have a lower limit than ours. */
    search->ended = json_array_size(page) == 0;
    return OK;
}
