/*
 * The cloud's casebooks, by the rules of tests/standins/cloudsim/README.md: every POST makes one, `add` does not dedupe, and
 * requests see only what the index has. A gateway may give up on a write that the cloud carries out later.
 *
 * A colleague writes there, too, but only while the index is up to date: of two writes within one refresh the cloud
 * itself loses one, and no client can prevent that.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "whole_cases.h"

#define ROUTE "/ctia/casebook"
#define REFRESH_MS_MAX 1000U
#define LATE_PERCENT 15U
#define LATE_MS_MAX 10000U /* With latency and refresh, less than CASEBOOK_QUIET_MS. */

static const struct {
    const char *key;
    const char *type;
    const char *value_key;
} lists[LIST_COUNT] = {{"observables", "domain", "value"}, {"texts", "text", "text"}};

/* ---- Lists ---- */

size_t casebook_length(const json_t *content, enum whole_list list)
{
    return json_array_size(json_object_get(content, lists[list].key));
}

static const char *text_at(const json_t *content, enum whole_list list, size_t index)
{
    const json_t *item = json_array_get(json_object_get(content, lists[list].key), index);
    return json_string_value(json_object_get(item, lists[list].value_key));
}

size_t casebook_count(const json_t *content, enum whole_list list, const char *text)
{
    size_t count = 0;
    for (size_t i = 0; i < casebook_length(content, list); i++) {
        count += strcmp(text_at(content, list, i), text) == 0;
    }
    return count;
}

static void change_list(json_t *content, enum whole_list list, const char *text, bool adds)
{
    json_t *items = json_object_get(content, lists[list].key);
    if (adds) {
        (void)json_array_append_new(
            items, json_pack("{s:s,s:s}", "type", lists[list].type, lists[list].value_key, text));
    }
    for (size_t i = json_array_size(items); !adds && i > 0; i--) {
        if (strcmp(text_at(content, list, i - 1), text) == 0) {
            (void)json_array_remove(items, i - 1);
        }
    }
}

/* ---- The index ---- */

static json_t *found(const struct world *world, const struct whole_case *at)
{
    if (at == NULL) {
        return NULL;
    }
    return world->now_ms >= at->indexed_ms ? at->content : at->indexed;
}

/* Takes the content; NULL deletes the casebook. */
static void put(struct world *world, struct errand *errand, struct whole_case *at, json_t *content)
{
    unsigned refresh_ms = whole_draw(world, 1, REFRESH_MS_MAX);
    json_t *before = json_incref(found(world, at));
    json_decref(at->indexed);
    json_decref(at->content);
    at->indexed = before;
    at->content = content;
    at->indexed_ms = world->now_ms + refresh_ms;
    errand->held_ms = strstr(errand->path, "wait_for=true") != NULL ? refresh_ms : 0;
    world->whole->counts[WHOLE_CASEBOOK_WRITES]++;
    world_say(world, "    cloud: case %llu: %s %s", (unsigned long long)at->id, errand->method,
              errand->body);
}

/* The case whose external id stands in the text. A casebook's own id ends in it, too. */
static struct whole_case *case_in(struct world *world, const char *text)
{
    struct whole_cases *cases = world->whole->cases;
    for (size_t i = 0; i < cases->count; i++) {
        if (strstr(text, strstr(cases->all[i].external_id, "casebook-")) != NULL) {
            return &cases->all[i];
        }
    }
    return NULL;
}

/* ---- Routes ---- */

static void create(struct world *world, struct errand *errand)
{
    struct whole_case *at = case_in(world, errand->body);
    json_t *content = json_loads(errand->body, 0, NULL);
    if (at == NULL || content == NULL) {
        abort();
    }
    if (at->made) {
        check_fail(world, VERDICT_RULE, "two casebooks: case %llu is made again",
                   (unsigned long long)at->id);
    }
    at->made = true;
    world->whole->counts[WHOLE_CASEBOOKS]++;
    (void)json_object_set_new(content, "id", json_string(strstr(at->external_id, "casebook-")));
    put(world, errand, at, content);
    vendor_reply(errand, 201, json_incref(content));
}

static void operate(struct world *world, json_t *content, enum whole_list list, const json_t *body)
{
    bool adds = strcmp(json_string_value(json_object_get(body, "operation")), "add") == 0;
    if (adds && world->options.sabotage == SABOTAGE_OVERWRITE) {
        (void)json_array_clear(json_object_get(content, lists[list].key));
    }
    for (size_t i = 0; i < casebook_length(body, list); i++) {
        const char *text = text_at(body, list, i);
        if (adds && casebook_count(content, list, text) > 0) {
            check_fail(world, VERDICT_RULE, "written twice: %s is in the casebook already", text);
        }
        change_list(content, list, text, adds);
    }
}

static void change(struct world *world, struct errand *errand, struct whole_case *at)
{
    json_t *body = json_loads(errand->body, 0, NULL);
    json_t *content = json_deep_copy(found(world, at));
    if (strcmp(errand->method, "PATCH") == 0) {
        (void)json_object_update(content, body);
    } else {
        bool notes = strstr(errand->path, "/texts") != NULL;
        operate(world, content, notes ? LIST_NOTES : LIST_OBSERVABLES, body);
    }
    json_decref(body);
    put(world, errand, at, content);
    vendor_reply(errand, 200, json_incref(content));
}

static void route(struct world *world, struct errand *errand)
{
    struct whole_case *at = case_in(world, errand->path);
    json_t *content = found(world, at);
    if (errand->path[strlen(ROUTE)] != '/') {
        create(world, errand);
    } else if (strstr(errand->path, "/external_id/") != NULL) {
        bool finds = content != NULL && world->options.sabotage != SABOTAGE_LOOKUP;
        vendor_reply(errand, 200, finds ? json_pack("[O]", content) : json_array());
    } else if (content == NULL) {
        vendor_reply(errand, 404, NULL);
    } else if (strcmp(errand->method, "GET") == 0) {
        vendor_reply(errand, 200, json_incref(content));
    } else if (strcmp(errand->method, "DELETE") == 0) {
        bool stays = world->options.sabotage == SABOTAGE_DELETE;
        put(world, errand, at, stays ? json_incref(content) : NULL);
        vendor_reply(errand, 204, NULL);
    } else {
        change(world, errand, at);
    }
}

static void on_late(void *context, uint64_t argument)
{
    struct errand *errand = context;
    struct errand unheard = *errand;
    (void)argument;
    route(errand->site->node->world, &unheard);
    free(unheard.reply);
    errand_release(errand);
}

bool casebook_serve(struct world *world, struct errand *errand)
{
    if (strncmp(errand->path, ROUTE, strlen(ROUTE)) != 0) {
        return false;
    }
    if (!vendor_lets_in(world, errand)) {
        return true;
    }
    if (errand->once && !world->whole->healed && whole_chance(world, LATE_PERCENT)) {
        errand->references++;
        whole_later(world, NULL, whole_draw(world, 1, LATE_MS_MAX), on_late, errand, 0);
        vendor_reply(errand, 504, NULL);
    } else if (whole_chance(world, world->whole->temper.error_percent / 4)) {
        vendor_reply(errand, 200, json_pack("{s:[{s:s}]}", "errors", "message", "try again"));
    } else {
        route(world, errand);
    }
    return true;
}

/* ---- The colleague ---- */

/* One that is deleted before the cluster has seen it cannot be told from one that was never made. */
static bool is_known_here(struct world *world, const struct whole_case *at)
{
    struct arena arena = {0};
    struct case_view view;
    struct store *store = whole_furthest(world);
    bool known = store != NULL && !failed(store_case(store, &arena, at->id, &view)) &&
                 view.cloud_id.size > 0;
    arena_release(&arena);
    return known;
}

static void write_there(struct world *world, struct whole_case *at)
{
    enum whole_list list = whole_chance(world, 50) ? LIST_NOTES : LIST_OBSERVABLES;
    unsigned item = whole_draw(world, 0, WHOLE_ITEMS - 1);
    bool *has = &at->has[list][SIDE_THERE][item];
    unsigned number = (unsigned)++world->whole->counts[WHOLE_COLLEAGUE];
    world_say(world, "colleague: changes case %llu", (unsigned long long)at->id);
    if (whole_chance(world, 1) && is_known_here(world, at)) {
        json_decref(at->content);
        at->content = NULL;
        at->deleted_there = true;
    } else if (at->titled_by == SIDE_THERE && whole_chance(world, 20)) {
        (void)snprintf(at->title, sizeof at->title, "their title %u", number);
        (void)json_object_set_new(at->content, "title", json_string(at->title));
    } else {
        *has = !*has;
        change_list(at->content, list, whole_item(SIDE_THERE, item), *has);
    }
}

static void wake(void *context, uint64_t argument)
{
    struct world *world = context;
    struct whole_cases *cases = world->whole->cases;
    struct whole_case *at = &cases->all[whole_draw(world, 0, (unsigned)cases->count - 1)];
    (void)argument;
    if (world->whole->healed) {
        return;
    }
    if (at->content != NULL && world->now_ms >= at->indexed_ms) {
        write_there(world, at);
    }
    whole_later(world, NULL, whole_draw(world, 100, 4000), wake, world, 0);
}

void colleague_start(struct world *world)
{
    wake(world, 0);
}
