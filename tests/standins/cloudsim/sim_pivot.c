/*
 * Handlers of inspect, enrich and response: strict about what is asked, as published; what the modules answer is
 * scripted.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "sim_pivot.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "sim_entity.h"
#include "sim_json.h"
#include "sim_map.h"
#include "sim_route.h"

#define OBSERVABLES_MAX 25 /* INFERRED: the vendor's own page never sends more. */
#define TEXT_SIZE_MAX 2048

void sim_pivot_release(struct sim_pivot *pivot)
{
    json_decref(pivot->script);
    json_decref(pivot->executions);
}

/* The reply takes the value. */
static void reply_json(struct sim_reply *reply, int status, json_t *value)
{
    char *text = json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY);
    sim_need(text != NULL);
    sim_print(sim_reply_begin(reply, status), "%s", text);
    free(text);
    json_decref(value);
}

static json_t *script_of(const struct sim *sim, const char *key)
{
    return json_object_get(sim->pivot.script, key);
}

/* ---- What is asked ---- */

/* {"type","value"} and nothing else; what is wrong with it otherwise. */
static const char *check_observable(const json_t *item)
{
    const json_t *type = json_object_get(item, "type");
    const json_t *value = json_object_get(item, "value");
    if (!json_is_string(type) || !json_is_string(value)) {
        return "missing-required-key";
    }
    if (json_object_size(item) != 2) {
        return "disallowed-key";
    }
    return sim_observable_type(slice_of(json_string_value(type))) ? NULL : "unknown type";
}

/* The list of observables; NULL after refusing it. */
static json_t *read_observables(const struct sim_request *request, struct sim_reply *reply)
{
    struct slice body = request->http->body;
    json_t *list =
        json_loadb(body.size == 0 ? "" : body.data, body.size, JSON_REJECT_DUPLICATES, NULL);
    const char *wrong = json_is_array(list) ? NULL : "a bare list of observables is wanted";
    size_t index;
    json_t *item;
    if (wrong == NULL && json_array_size(list) > OBSERVABLES_MAX) {
        wrong = "too many observables";
    }
    json_array_foreach(list, index, item)
    {
        wrong = wrong == NULL ? check_observable(item) : wrong;
    }
    if (wrong != NULL) {
        reply_json(reply, 400, json_pack("{s:s}", "errors", wrong));
        json_decref(list);
        return NULL;
    }
    return list;
}

/* A URL with the value of the first observable in it. */
static json_t *url_about(const json_t *observables, const char *before, const char *after)
{
    struct buffer url = {0};
    const char *value = json_string_value(json_object_get(json_array_get(observables, 0), "value"));
    sim_print(&url, "%s", before);
    for (; value != NULL && *value != '\0'; value++) {
        unsigned char byte = (unsigned char)*value;
        sim_print(&url, isalnum(byte) != 0 || byte == '.' || byte == '-' ? "%c" : "%%%02X", byte);
    }
    json_t *text = json_sprintf("%.*s%s", SLICE_ARG(buffer_slice(&url)), after);
    buffer_release(&url);
    return text;
}

/* ---- Enrich ---- */

static json_t *module_of(size_t number, json_t *data)
{
    static const char *const names[] = {"Private Intelligence", "Talos Intelligence", "Umbrella"};
    char id[32];
    (void)snprintf(id, sizeof id, "instance-%zu", number);
    return json_pack("{s:s, s:s, s:s, s:o}", "module", names[number % 3], "module_instance_id", id,
                     "module_type_id", "type-1", "data", data);
}

static json_t *verdict_of(const json_t *observable, json_int_t disposition)
{
    return json_pack("{s:s, s:I, s:O, s:{s:s, s:s}}", "type", "verdict", "disposition", disposition,
                     "observable", observable, "valid_time", "start_time",
                     "2026-01-01T00:00:00.000Z", "end_time", "2525-01-01T00:00:00.000Z");
}

/* "verdicts": {"sender.example": [2, 5]}: what each module says; 0: nothing. */
static json_t *verdicts_of(const struct sim *sim, const json_t *observables, size_t module)
{
    json_t *documents = json_array();
    size_t index;
    json_t *item;
    json_array_foreach((json_t *)(uintptr_t)observables, index, item)
    {
        const char *value = json_string_value(json_object_get(item, "value"));
        const json_t *said = json_object_get(script_of(sim, "verdicts"), value);
        json_int_t disposition = json_integer_value(json_array_get(said, module));
        if (disposition != 0) {
            (void)json_array_append_new(documents, verdict_of(item, disposition));
        }
    }
    return documents;
}

/* An envelope whose keys are both optional (KNOWN): without errors it has no such key. */
static void reply_envelope(const struct sim *sim, struct sim_reply *reply, json_t *data)
{
    json_t *envelope = json_pack("{s:o}", "data", data);
    json_t *errors = script_of(sim, "errors");
    if (errors != NULL) {
        (void)json_object_set(envelope, "errors", errors);
    }
    reply_json(reply, 200, envelope);
}

static json_t *sections_of(json_t *documents, const char *section)
{
    return json_pack("{s:{s:I, s:o}}", section, "count", (json_int_t)json_array_size(documents),
                     "docs", documents);
}

void sim_answer_deliberate(struct sim *sim, struct sim_request *request, struct sim_reply *reply)
{
    json_t *observables = read_observables(request, reply);
    json_t *data = json_array();
    if (observables == NULL) {
        json_decref(data);
        return;
    }
    for (size_t i = 0; i < 3; i++) {
        json_t *documents = verdicts_of(sim, observables, i);
        (void)json_array_append_new(data, module_of(i, sections_of(documents, "verdicts")));
    }
    reply_envelope(sim, reply, data);
    json_decref(observables);
}

void sim_answer_observe(struct sim *sim, struct sim_request *request, struct sim_reply *reply)
{
    json_t *observables = read_observables(request, reply);
    if (observables == NULL) {
        return;
    }
    json_t *judgement =
        json_pack("{s:i, s:s, s:{s:s}}", "disposition", 2, "reason", "seen in phishing",
                  "valid_time", "start_time", "2026-01-01T00:00:00.000Z");
    json_t *sighting =
        json_pack("{s:s, s:i, s:{s:s}}", "description", "asked for by 4 devices", "count", 4,
                  "observed_time", "start_time", "2026-01-02T00:00:00.000Z");
    /* What the service's description requires of each (KNOWN). */
    json_t *common = json_pack("{s:s, s:s}", "schema_version", "1.1.3", "confidence", "High");
    (void)json_object_update(judgement, common);
    (void)json_object_update_new(sighting, common);
    (void)json_object_update_new(
        judgement, json_pack("{s:s, s:s, s:s, s:s, s:s, s:i, s:O*}", "type", "judgement", "id",
                             "transient:judgement-1", "source", "Talos Intelligence",
                             "disposition_name", "Malicious", "severity", "High", "priority", 90,
                             "observable", json_array_get(observables, 0)));
    (void)json_object_update_new(
        sighting, json_pack("{s:s, s:s}", "type", "sighting", "id", "transient:sighting-1"));
    json_t *data = json_pack("{s:{s:i, s:[o]}, s:{s:i, s:[o]}}", "judgements", "count", 1, "docs",
                             judgement, "sightings", "count", 1, "docs", sighting);
    reply_envelope(sim, reply, json_pack("[o]", module_of(1, data)));
    json_decref(observables);
}

/* One default link, and those of the script as they are: hostile ones, too. */
void sim_answer_refer(struct sim *sim, struct sim_request *request, struct sim_reply *reply)
{
    json_t *observables = read_observables(request, reply);
    if (observables == NULL) {
        return;
    }
    json_t *data = json_pack(
        "[{s:s, s:s, s:s, s:s, s:s, s:s, s:o}]", "module", "Talos Intelligence",
        "module_instance_id", "instance-1", "module_type_id", "type-1", "id", "ref-1", "title",
        "Search for this domain", "description", "Look it up", "url",
        url_about(observables,
                  "https://www.talosintelligence.com/reputation_center/lookup?search=", ""));
    (void)json_array_extend(data, script_of(sim, "refs"));
    reply_envelope(sim, reply, data);
    json_decref(observables);
}

/* ---- Response ---- */

void sim_answer_respond(struct sim *sim, struct sim_request *request, struct sim_reply *reply)
{
    json_t *observables = read_observables(request, reply);
    json_t *data = json_array();
    if (observables == NULL) {
        json_decref(data);
        return;
    }
    const json_t *first = json_array_get(observables, 0);
    const char *type = json_string_value(json_object_get(first, "type"));
    if (type != NULL && strcmp(type, "domain") == 0) {
        (void)json_array_append_new(
            data,
            json_pack("{s:s, s:s, s:s, s:s, s:s, s:s, s:o}", "id", "block domain", "title",
                      "Block this domain", "description", "Nobody will reach it", "module",
                      "Umbrella", "module_instance_id", "instance-2", "module_type_id", "type-1",
                      "url",
                      url_about(observables,
                                "/respond/trigger/instance-2/block%20domain?observable_type=domain"
                                "&observable_value=",
                                "&list=7")));
    }
    (void)json_array_extend(data, script_of(sim, "actions"));
    reply_envelope(sim, reply, data);
    json_decref(observables);
}

/* Everything that came is kept: tests count it. */
void sim_answer_trigger(struct sim *sim, struct sim_request *request, struct sim_reply *reply)
{
    char type[TEXT_SIZE_MAX];
    char value[TEXT_SIZE_MAX];
    char list[TEXT_SIZE_MAX] = "";
    struct slice query = request->http->query;
    const json_t *answer = script_of(sim, "trigger");
    if (request->http->body.size > 0 ||
        !sim_http_parameter(query, "observable_type", type, sizeof type) ||
        !sim_http_parameter(query, "observable_value", value, sizeof value) ||
        !sim_observable_type(slice_of(type))) {
        reply_json(reply, 400, json_pack("{s:s}", "error", "invalid_request"));
        return;
    }
    (void)sim_http_parameter(query, "list", list, sizeof list);
    sim->pivot.executions = sim->pivot.executions == NULL ? json_array() : sim->pivot.executions;
    (void)json_array_append_new(sim->pivot.executions,
                                json_pack("{s:s, s:s, s:s, s:s}", "action", request->capture,
                                          "type", type, "value", value, "list", list));
    reply_json(reply, 200,
               answer != NULL
                   ? json_deep_copy(answer)
                   : json_pack("{s:{s:s}, s:[]}", "data", "status", "success", "errors"));
}

/* ---- Inspect ---- */

static void add_found(json_t *found, const char *type, const char *value)
{
    size_t index;
    json_t *item;
    json_array_foreach(found, index, item)
    {
        if (strcmp(json_string_value(json_object_get(item, "value")), value) == 0) {
            return;
        }
    }
    (void)json_array_append_new(found, json_pack("{s:s, s:s}", "value", value, "type", type));
}

/* A bare URL is found as such, and its host as a domain (KNOWN); values in lower case. */
static void inspect_word(json_t *found, char *word)
{
    uint8_t address[sizeof(struct in6_addr)];
    const char *mark = strstr(word, "://");
    if (mark != NULL) {
        char host[TEXT_SIZE_MAX];
        (void)snprintf(host, sizeof host, "%.*s", (int)strcspn(mark + 3, "/?#:"), mark + 3);
        add_found(found, "url", word);
        add_found(found, inet_pton(AF_INET, host, address) == 1 ? "ip" : "domain", host);
    } else if (inet_pton(AF_INET, word, address) == 1) {
        add_found(found, "ip", word);
    } else if (inet_pton(AF_INET6, word, address) == 1) {
        add_found(found, "ipv6", word);
    } else if (strspn(word, "0123456789abcdef") == 64 && word[64] == '\0') {
        add_found(found, "sha256", word);
    } else if (strchr(word, '@') != NULL) {
        add_found(found, "email", word);
    } else if (strchr(word, '.') != NULL) {
        add_found(found, "domain", word);
    }
}

void sim_answer_inspect(struct sim *sim, struct sim_request *request, struct sim_reply *reply)
{
    json_t *object = sim_json_object(request->http->body);
    const char *content = json_string_value(json_object_get(object, "content"));
    (void)sim;
    if (content == NULL || json_object_size(object) != 1) {
        reply_json(reply, 400,
                   json_pack("{s:{s:s}}", "errors", "content",
                             content == NULL ? "missing-required-key" : "disallowed-key"));
        json_decref(object);
        return;
    }
    json_t *found = json_array();
    for (const char *at = content + strspn(content, " \t\r\n,"); *at != '\0';) {
        char word[TEXT_SIZE_MAX];
        size_t size = strcspn(at, " \t\r\n,");
        (void)snprintf(word, sizeof word, "%.*s", (int)size, at);
        for (char *letter = word; *letter != '\0'; letter++) {
            *letter = (char)tolower((unsigned char)*letter);
        }
        inspect_word(found, word);
        at += size;
        at += strspn(at, " \t\r\n,");
    }
    reply_json(reply, 200, found);
    json_decref(object);
}

/* ---- Admin ---- */

void sim_admin_modules(struct sim *sim, struct sim_request *request, struct sim_reply *reply)
{
    json_t *script = sim_json_object(request->http->body);
    if (script == NULL) {
        sim_reply_code(reply, 400, "invalid_request", "the body is not a JSON object");
        return;
    }
    json_decref(sim->pivot.script);
    sim->pivot.script = script;
    sim_reply_text(reply, 200, NULL, "{}");
}

void sim_report_executions(struct sim *sim, struct sim_request *request, struct sim_reply *reply)
{
    (void)request;
    json_t *all = sim->pivot.executions == NULL ? json_array() : json_incref(sim->pivot.executions);
    reply_json(reply, 200, json_pack("{s:o}", "executions", all));
}
