/*
 * Where the terms on the screen differ from what programs get.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cli_terms.h"

#include <string.h>

#include "base/actor.h"
#include "base/array.h"
#include "base/text.h"

static const struct {
    const char *field;
    const char *value;
    const char *shown;
} values[] = {
    {"disposition", "partial", "partly delivered"},
    {"check", "part", "service"},
    {"heard", "never", "none since election"},
    {"state", "idle", "running (idle)"},
    {"state", "sending", "running (sending)"},
    {"state", "asked", "requested"},
    {"state", "done", "completed"},
    {"state", "left", "skipped"},
    {"state", "no credentials", "no API client"},
    {"state", "credentials not verified yet", "API client not verified yet"},
    {"state", "credentials refused by the cloud", "Cisco XDR refused the API client"},
    {"state", "waiting for the cloud's quota", "waiting for Cisco XDR's quota"},
    {"state", "the credentials lack the scope private-intel:write",
     "the API client lacks the scope private-intel:write"},
};

static const struct {
    const char *field;
    const char *title;
    const char *csv_title;
} titles[] = {
    {"heard", "LAST CONTACT", "HEARD"},  {"why", "NO VERDICT BECAUSE", "WHY NONE"},
    {"at_ms", "FETCHED", "ASKED"},       {"title", "DESCRIPTION", "DOES"},
    {"refused", "REJECTED", "REFUSED"},  {"undelivered", "UNEXPORTED", "UNDELIVERED"},
    {"given", "KEY SENT", "GIVEN"},      {"held", "KEY CONFIRMED", "HOLDS"},
    {"silent", "UNREACHABLE", "SILENT"}, {"says", "RESPONSE", "SAYS"},
};

struct slice terms_on_screen(const char *field, struct slice value)
{
    for (size_t i = 0; i < COUNT(values); i++) {
        if (strcmp(values[i].field, field) == 0 && slice_equal(value, slice_of(values[i].value))) {
            return slice_of(values[i].shown);
        }
    }
    bool is_actor = strcmp(field, "actor") == 0 || strcmp(field, "by") == 0 ||
                    strcmp(field, "created_by") == 0 || strcmp(field, "confirmed_by") == 0 ||
                    strcmp(field, "done_by") == 0;
    return is_actor ? actor_shown(value) : value;
}

const char *terms_csv_title(const char *title, const char *field)
{
    for (size_t i = 0; i < COUNT(titles); i++) {
        if (strcmp(titles[i].field, field) == 0 && strcmp(titles[i].title, title) == 0) {
            return titles[i].csv_title;
        }
    }
    return title;
}
