/*
 * The module instances of the simulated cloud, as which relays are registered, and what its
 * administrators do in the portal. As the real cloud does, it makes another instance for each POST.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "json_read.h"
#include "whole.h"

#define HEALTH_PATH "/iroh/iroh-enrich/health/"

static bool begins(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

static json_t *describe(const struct module *module)
{
    return json_pack("{s:s,s:s,s:b,s:[{s:s,s:s},{s:s,s:s}]}", "id", module->id, "module_type_id",
                     INSTANCE_GENERIC_TYPE, "enabled", !module->is_disabled, "external_references",
                     "class", "muster-cluster", "external_id", module->cluster_id, "class",
                     "muster-serial", "external_id", module->serial);
}

static void take_references(struct module *module, const char *body)
{
    json_t *request = json_loads(body, 0, NULL);
    const json_t *references = json_object_get(request, "external_references");
    if (!slice_to_text(json_text(json_array_get(references, 0), "external_id"), module->cluster_id,
                       sizeof module->cluster_id) ||
        !slice_to_text(json_text(json_array_get(references, 1), "external_id"), module->serial,
                       sizeof module->serial)) {
        abort();
    }
    json_decref(request);
}

static void serve_new(struct world *world, struct errand *errand)
{
    struct vendor *vendor = &world->whole->vendor;
    if (vendor->module_count == WHOLE_MODULES_MAX) {
        vendor_reply(errand, 503, NULL);
        return;
    }
    struct module *module = &vendor->modules[vendor->module_count];
    *module = (struct module){.is_present = true, .maker = errand->site, .term = errand->term};
    (void)snprintf(module->id, sizeof module->id, "module-%zu", vendor->module_count++);
    take_references(module, errand->body);
    world->whole->counts[WHOLE_REGISTRATIONS]++;
    world_say(world, "    cloud: %s of %s is made", module->id, module->serial);
    whole_check_new_module(world, module);
    vendor_reply(errand, 200, describe(module));
}

/* The first page has all. */
static void serve_list(const struct vendor *vendor, struct errand *errand)
{
    const bool is_first = strcmp(strrchr(errand->path, '='), "=0") == 0;
    json_t *list = json_array();
    for (size_t i = 0; is_first && i < vendor->module_count; i++) {
        if (vendor->modules[i].is_present) {
            (void)json_array_append_new(list, describe(&vendor->modules[i]));
        }
    }
    vendor_reply(errand, 200, list);
}

static void serve_one(struct vendor *vendor, struct errand *errand)
{
    size_t number = 0;
    if (sscanf(strrchr(errand->path, '/'), "/module-%zu", &number) != 1 ||
        number >= vendor->module_count || !vendor->modules[number].is_present) {
        vendor_reply(errand, 404, json_pack("{s:s}", "error", "module_instance_not_found"));
        return;
    }
    struct module *module = &vendor->modules[number];
    if (begins(errand->path, HEALTH_PATH)) {
        vendor_reply(errand, 200, json_pack("{s:{s:{s:s}}}", "data", "data", "status", "ok"));
    } else if (strcmp(errand->method, "DELETE") == 0) {
        module->is_present = false;
        vendor_reply(errand, 204, NULL);
    } else {
        if (strcmp(errand->method, "PATCH") == 0) {
            take_references(module, errand->body);
        }
        vendor_reply(errand, 200, describe(module));
    }
}

bool module_serve(struct world *world, struct errand *errand)
{
    if (!begins(errand->path, "/iroh/iroh-int/") && !begins(errand->path, HEALTH_PATH)) {
        return false;
    }
    if (!vendor_lets_in(world, errand)) {
        return true;
    }
    if (begins(errand->path, INSTANCE_TYPE_PATH)) {
        vendor_reply(errand, 200, json_pack("{s:s}", "id", INSTANCE_GENERIC_TYPE));
    } else if (strcmp(errand->path, INSTANCE_PATH) == 0) {
        serve_new(world, errand);
    } else if (begins(errand->path, INSTANCE_PATH "?")) {
        serve_list(&world->whole->vendor, errand);
    } else {
        serve_one(&world->whole->vendor, errand);
    }
    return true;
}

void module_portal(struct world *world)
{
    struct vendor *vendor = &world->whole->vendor;
    world->whole->counts[WHOLE_PORTAL]++;
    unsigned what = whole_draw(world, 0, 2);
    if (what == 0) {
        vendor->bearers_revoked = vendor->bearer_count;
        world_say(world, "portal: all access tokens are revoked");
        return;
    }
    for (size_t i = 0; i < vendor->module_count; i++) {
        struct module *module = &vendor->modules[i];
        if (module->is_present && what == 1) {
            module->is_present = false;
            world_say(world, "portal: %s is deleted", module->id);
        } else if (module->is_present) {
            module->is_disabled = true;
            world_say(world, "portal: %s is disabled", module->id);
        }
    }
}
