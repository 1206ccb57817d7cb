/*
 * Handlers that read sightings back, and delete them.
 *
 * The lookup by observable compares "type:value" with each entry of a sighting's `observables`, whole
 * and ignoring case. It looks at neither relations nor targets (KNOWN: ctia, entity/sighting/es_store.clj).
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/hex.h"
#include "sim_json.h"
#include "sim_route.h"

#define LIMIT_DEFAULT 100 /* KNOWN */
#define ID_SIZE 64
#define VALUE_SIZE 8192

static void short_id(const struct sim_stored *stored, char out[ID_SIZE])
{
    char hex[2 * SIM_UUID_BYTES + 1];
    hex_encode((struct slice){stored->id, SIM_UUID_BYTES}, hex);
    (void)snprintf(out, ID_SIZE, "sighting-%.8s-%.4s-%.4s-%.4s-%.12s", hex, hex + 8, hex + 12,
                   hex + 16, hex + 20);
}

static bool is_own(const struct sim_request *request, const struct sim_stored *stored)
{
    char place[sizeof stored->place];
    (void)snprintf(place, sizeof place, "%s|%s|", request->token->org,
                   sim_region_name(request->region));
    return !stored->deleted && strcmp(place, stored->place) == 0;
}

static json_t *read_stored(const struct sim_request *request, const struct sim_stored *stored)
{
    char id[ID_SIZE];
    json_t *sighting = sim_json_object((struct slice){stored->text, stored->size});
    short_id(stored, id);
    (void)json_object_set_new(sighting, "id",
                              json_sprintf("https://%s:443/ctia/sighting/%s",
                                           sim_family_host(SIM_PRIVATE_INTEL, request->region),
                                           id));
    return sighting;
}

static void reply_json(struct sim_reply *reply, json_t *value)
{
    char *text = json_dumps(value, JSON_COMPACT);
    sim_need(text != NULL);
    sim_reply_text(reply, 200, NULL, text);
    free(text);
    json_decref(value);
}

/* `type` NULL: `value` is an external id. */
static bool has(const json_t *sighting, const char *type, const char *value)
{
    const json_t *items = json_object_get(sighting, type != NULL ? "observables" : "external_ids");
    for (size_t i = 0; i < json_array_size(items); i++) {
        const json_t *item = json_array_get(items, i);
        const char *its_type = json_string_value(json_object_get(item, "type"));
        const char *its_value =
            json_string_value(type != NULL ? json_object_get(item, "value") : item);
        if (its_value != NULL && strcasecmp(its_value, value) == 0 &&
            (type == NULL || (its_type != NULL && strcmp(its_type, type) == 0))) {
            return true;
        }
    }
    return false;
}

static void reply_found(const struct sim *sim, const struct sim_request *request, const char *type,
                        const char *value, struct sim_reply *reply)
{
    char text[16];
    size_t limit = sim_http_parameter(request->http->query, "limit", text, sizeof text)
                       ? strtoul(text, NULL, 10)
                       : LIMIT_DEFAULT;
    json_t *found = json_array();
    for (const struct sim_stored *stored = sim->sightings.oldest;
         stored != NULL && json_array_size(found) < limit; stored = stored->next) {
        json_t *sighting = is_own(request, stored) && stored->found_ms <= sim_now_ms(sim)
                               ? read_stored(request, stored)
                               : NULL;
        if (sighting != NULL && (value == NULL || has(sighting, type, value))) {
            (void)json_array_append(found, sighting);
        }
        json_decref(sighting);
    }
    reply_json(reply, found);
}

/* The capture is "TYPE/VALUE". A "+" in a path is itself, unlike in a query. */
void sim_answer_sightings_of(struct sim *sim, struct sim_request *request, struct sim_reply *reply)
{
    char value[VALUE_SIZE];
    struct buffer query = {0};
    char *slash = strchr(request->capture, '/');
    bool is_sound = slash != NULL && strchr(slash + 1, '/') == NULL;
    sim_print(&query, "v=");
    for (const char *at = is_sound ? slash + 1 : ""; *at != '\0'; at++) {
        sim_print(&query, *at == '+' || *at == '&' ? "%%%02X" : "%c", *at);
    }
    if (is_sound && sim_http_parameter(buffer_slice(&query), "v", value, sizeof value)) {
        *slash = '\0';
        reply_found(sim, request, request->capture, value, reply);
    } else {
        sim_reply_html(reply, 404);
    }
    buffer_release(&query);
}

void sim_answer_sighting_external(struct sim *sim, struct sim_request *request,
                                  struct sim_reply *reply)
{
    reply_found(sim, request, NULL, request->capture, reply);
}

/* Knows no filter, and no order but the oldest first. */
void sim_answer_sighting_search(struct sim *sim, struct sim_request *request,
                                struct sim_reply *reply)
{
    reply_found(sim, request, NULL, NULL, reply);
}

/* NULL, and answered, if there is none. */
static struct sim_stored *find(struct sim *sim, const struct sim_request *request,
                               struct sim_reply *reply)
{
    char id[ID_SIZE];
    for (struct sim_stored *stored = sim->sightings.oldest; stored != NULL; stored = stored->next) {
        short_id(stored, id);
        if (strcmp(id, request->capture) == 0 && is_own(request, stored)) {
            return stored;
        }
    }
    (void)sim_reply_begin(reply, 404);
    return NULL;
}

void sim_answer_sighting(struct sim *sim, struct sim_request *request, struct sim_reply *reply)
{
    const struct sim_stored *stored = find(sim, request, reply);
    if (stored != NULL) {
        reply_json(reply, read_stored(request, stored));
    }
}

void sim_answer_sighting_delete(struct sim *sim, struct sim_request *request,
                                struct sim_reply *reply)
{
    struct sim_stored *stored = find(sim, request, reply);
    if (stored != NULL) {
        sim_sightings_delete(&sim->sightings, stored);
        (void)sim_reply_begin(reply, 204);
    }
}
