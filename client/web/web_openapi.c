/*
 * Schemas of messages, in the forms of json_view.h for answers and of json_params.h for requests.
 *
 * An answer has every field, and later releases add more. A request may leave out any field, and has no
 * others. So a message that is used both ways has two schemas: NAME and NAME_params.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "web_openapi.h"

#include <stdio.h>

#include "client/json_view.h"
#include "protocol/methods.h"
#include "protocol/schema/access.h"
#include "protocol/schema/web.h"
#include "protocol/triage.h"
#include "web_file.h"
#include "web_server.h"

#define NAME_SIZE 96
#define SCHEMAS "#/components/schemas/"

struct description {
    json_t *schemas;
    bool is_incomplete;
};

/* Takes `value`. */
static void put(struct description *description, json_t *object, const char *name, json_t *value)
{
    description->is_incomplete |= json_object_set_new(object, name, value) != 0;
}

/* A request takes only the listed words. An answer has them as examples, because later releases add more. */
static json_t *text_schema(struct description *description, const struct codec_field *field,
                           bool is_request)
{
    json_t *schema = json_pack("{s:s}", "type", "string");
    if (field->kind == CODEC_TEXT) {
        put(description, schema, "maxLength", json_integer((json_int_t)field->limit));
    }
    if (field->words != NULL) {
        const bool may_be_empty =
            field->may_be_none || (is_request && field->optional && field->kind == CODEC_TEXT);
        json_t *words = json_array();
        for (size_t i = 0; i < field->words->count + may_be_empty; i++) {
            const char *word = i < field->words->count ? field->words->items[i] : "";
            description->is_incomplete |= json_array_append_new(words, json_string(word)) != 0;
        }
        put(description, schema, is_request ? "enum" : "examples", words);
    }
    return schema;
}

static json_t *number_schema(const struct codec_field *field, bool is_request)
{
    const enum json_view_number number = json_view_number_of(field->name);
    if (number == JSON_VIEW_TIME) {
        return json_pack("{s:[ss],s:s}", "type", "string", "null", "format", "date-time");
    }
    if (number == JSON_VIEW_NODE) {
        return json_pack("{s:s,s:s}", "type", "string", "pattern", "^[0-9]+$");
    }
    if (field->limit <= INT64_MAX) {
        return json_pack("{s:s,s:s,s:i,s:I}", "type", "integer", "format", "int64", "minimum", 0,
                         "maximum", (json_int_t)field->limit);
    }
    if (is_request) {
        return json_pack("{s:s,s:s,s:i}", "type", "integer", "format", "int64", "minimum", 0);
    }
    return json_pack("{s:[sss],s:s}", "type", "integer", "string", "null", "$comment",
                     "null: not known. Digits in a string only from 2^63 on.");
}

static json_t *message_reference(struct description *description, const struct codec *codec,
                                 bool is_request);

/* NOLINTNEXTLINE(misc-no-recursion): bounded by the tables. */
static json_t *field_schema(struct description *description, const struct codec_field *field,
                            bool is_request)
{
    switch (field->kind) {
    case CODEC_U64: return number_schema(field, is_request);
    case CODEC_BOOL: return json_pack("{s:s}", "type", "boolean");
    case CODEC_TEXT: return text_schema(description, field, is_request);
    case CODEC_BYTES:
        return json_pack("{s:s,s:s}", "type", "string", "contentEncoding", "base64url");
    case CODEC_MESSAGE: return message_reference(description, field->of, is_request);
    case CODEC_LIST:
    case CODEC_TEXTS: break;
    }
    return json_pack(
        "{s:s,s:I,s:o}", "type", "array", "maxItems", (json_int_t)field->limit, "items",
        field->kind == CODEC_TEXTS ? text_schema(description, field, is_request)
                                   : message_reference(description, field->of, is_request));
}

/* NOLINTNEXTLINE(misc-no-recursion): bounded by the tables. */
static void add_fields(struct description *description, const struct codec *codec, bool is_request,
                       json_t *schema)
{
    json_t *properties = json_object_get(schema, "properties");
    for (size_t i = 0; i < codec->field_count; i++) {
        const struct codec_field *field = &codec->fields[i];
        char room[JSON_VIEW_NAME_SIZE];
        const char *name = json_view_name(field, room);
        json_t *property = field_schema(description, field, is_request);
        if (field->meaning != NULL) {
            put(description, property, "description", json_string(field->meaning));
        }
        put(description, properties, name, property);
        if (!is_request) {
            description->is_incomplete |=
                json_array_append_new(json_object_get(schema, "required"), json_string(name)) != 0;
        } else if (strcmp(name, field->name) != 0) {
            put(description, properties, field->name,
                json_pack("{s:s,s:s,s:i,s:s+}", "type", "integer", "format", "int64", "minimum", 0,
                          "description", "Milliseconds since 1970, in place of ", name));
        }
    }
}

static json_t *empty_schema(bool is_request)
{
    return is_request ? json_pack("{s:s,s:{},s:b}", "type", "object", "properties",
                                  "additionalProperties", false)
                      : json_pack("{s:s,s:{},s:[]}", "type", "object", "properties", "required");
}

/* NOLINTNEXTLINE(misc-no-recursion): bounded by the tables. */
static json_t *message_reference(struct description *description, const struct codec *codec,
                                 bool is_request)
{
    char name[NAME_SIZE];
    (void)snprintf(name, sizeof name, "%s%s", codec->name, is_request ? "_params" : "");
    if (json_object_get(description->schemas, name) == NULL) {
        json_t *schema = empty_schema(is_request);
        add_fields(description, codec, is_request, schema);
        put(description, description->schemas, name, schema);
    }
    return json_pack("{s:s+}", "$ref", SCHEMAS, name);
}

/* The params and the options, in one object. */
static json_t *request_reference(struct description *description, const struct codec *codec,
                                 const struct codec *options)
{
    char name[NAME_SIZE];
    json_t *schema = empty_schema(true);
    (void)snprintf(name, sizeof name, "%s_request", codec->name);
    add_fields(description, codec, true, schema);
    add_fields(description, options, true, schema);
    put(description, description->schemas, name, schema);
    return json_pack("{s:s+}", "$ref", SCHEMAS, name);
}

/* Takes `schema`. */
static json_t *content_of(json_t *schema)
{
    return json_pack("{s:{s:o}}", "application/json", "schema", schema);
}

static json_t *operation_of(struct description *description, enum rpc_method method,
                            const struct codec *options)
{
    const struct rpc_method_row *row = &rpc_methods[method];
    const size_t group_size = strcspn(row->name, ".");
    char id[NAME_SIZE];
    (void)snprintf(id, sizeof id, "%s", row->name);
    for (char *dot = strchr(id, '.'); dot != NULL; dot = strchr(dot, '.')) {
        *dot = '_';
    }
    return json_pack("{s:s,s:[s%],s:s,s:s+++,s:{s:b,s:o},s:{s:{s:s,s:o},s:{s:s}}}", "operationId",
                     id, "tags", row->name, group_size, "summary", row->summary, "description",
                     "Role: ", rpc_role_name(row->role),
                     rpc_role_allows(RPC_ROLE_HELPDESK, method) ? " or helpdesk" : "",
                     row->needs_password ? ". It needs a password, so a token cannot call it."
                                         : ".",
                     "requestBody", "required", true, "content",
                     content_of(request_reference(description, row->params, options)), "responses",
                     "200", "description", "The result.", "content",
                     content_of(message_reference(description, row->result, false)), "default",
                     "$ref", "#/components/responses/error");
}

static json_t *triage_operation(struct description *description)
{
    return json_pack("{s:s,s:[s],s:s,s:s++,s:{s:b,s:{s:{}}},s:{s:{s:s,s:o},s:{s:s}}}",
                     "operationId", "triage", "tags", "report", "summary",
                     "Read a reported mail, and answer as `report.triage`.", "description",
                     "Role: ", rpc_role_name(rpc_methods[RPC_REPORT_TRIAGE].role),
                     ". The body is an .eml or .msg file, a mail's headers, or a forwarded text.",
                     "requestBody", "required", true, "content", WEB_UPLOAD_TYPE, "responses",
                     "200", "description", "The result.", "content",
                     content_of(message_reference(description, &rpc_triage_codec, false)),
                     "default", "$ref", "#/components/responses/error");
}

/* Takes `content`, which is that of the answer. */
static json_t *plain_operation(const char *id, const char *tag, const char *summary,
                               json_t *content)
{
    return json_pack("{s:s,s:[s],s:s,s:{s:{s:s,s:o},s:{s:s}}}", "operationId", id, "tags", tag,
                     "summary", summary, "responses", "200", "description", "The result.",
                     "content", content, "default", "$ref", "#/components/responses/error");
}

static void add_body(struct description *description, json_t *operation, const struct codec *codec)
{
    put(description, operation, "requestBody",
        json_pack("{s:b,s:o}", "required", true, "content",
                  content_of(message_reference(description, codec, true))));
}

static json_t *session_path(struct description *description, const struct codec *session)
{
    json_t *show = plain_operation("session_show", "session", "The caller's name, role and expiry.",
                                   content_of(message_reference(description, session, false)));
    json_t *open =
        plain_operation("session_open", "session",
                        "Sign in and get a cookie. The header Origin must name this server.",
                        content_of(message_reference(description, session, false)));
    json_t *end = plain_operation("session_close", "session", "End the session of a cookie.",
                                  content_of(empty_schema(false)));
    add_body(description, open, &rpc_session_open_codec);
    put(description, open, "security", json_array());
    put(description, end, "security", json_array());
    return json_pack("{s:o,s:o,s:o}", "get", show, "post", open, "delete", end);
}

static json_t *file_operation(const struct web_file_row *row, const char *verb)
{
    char id[NAME_SIZE];
    char summary[NAME_SIZE];
    (void)snprintf(id, sizeof id, "%s_%s", verb, row->name);
    id[strcspn(id, ".")] = '_';
    (void)snprintf(summary, sizeof summary, "The answer of `%s` as a file.",
                   rpc_methods[row->method].name);
    return plain_operation(id, "file", summary,
                           json_pack("{s%:{}}", row->type, strcspn(row->type, ";")));
}

static json_t *file_path(struct description *description, const struct web_file_row *row)
{
    const struct codec *params = rpc_methods[row->method].params;
    json_t *get = file_operation(row, "get");
    put(description, get, "parameters",
        json_pack("[{s:s,s:s,s:o}]", "name", "params", "in", "query", "content",
                  content_of(message_reference(description, params, true))));
    if (row->method == RPC_RECORDS_SEARCH || row->method == RPC_REPORT_TOP ||
        row->method == RPC_AUDIT_LIST) {
        (void)json_array_append_new(json_object_get(get, "parameters"),
                                    json_pack("{s:s,s:s,s:{s:s}}", "name", "zone", "in", "query",
                                              "schema", "type", "string"));
    }
    json_t *path = json_pack("{s:o}", "get", get);
    if (row == &web_files[WEB_FILE_TRIAGE]) {
        json_t *post = file_operation(row, "post");
        add_body(description, post, params);
        put(description, path, "post", post);
    }
    return path;
}

static json_t *error_schema(void)
{
    return json_pack("{s:s,s:{s:{s:s},s:{s:s},s:{s:s},s:{s:s},s:{s:s,s:{s:s}}},s:[sss]}", "type",
                     "object", "properties", "code", "type", "integer", "message", "type", "string",
                     "helps", "type", "string", "name", "type", "string", "values", "type", "array",
                     "items", "type", "string", "required", "code", "message", "helps");
}

static json_t *components_of(struct description *description)
{
    return json_pack("{s:O,s:{s:{s:s,s:o}},s:{s:{s:s,s:s}}}", "schemas", description->schemas,
                     "responses", "error", "description", "What went wrong, and how to fix it.",
                     "content", content_of(json_pack("{s:s}", "$ref", SCHEMAS "error")),
                     "securitySchemes", "token", "type", "http", "scheme", "bearer");
}

json_t *web_openapi_make(const struct codec *options, const struct codec *session)
{
    struct description description = {.schemas = json_object()};
    json_t *paths = json_object();
    put(&description, description.schemas, "error", error_schema());
    for (size_t i = 0; i < RPC_METHOD_COUNT; i++) {
        char path[NAME_SIZE];
        (void)snprintf(path, sizeof path, "/api/v1/call/%s", rpc_methods[i].name);
        if (rpc_methods[i].web) {
            put(&description, paths, path,
                json_pack("{s:o}", "post",
                          operation_of(&description, (enum rpc_method)i, options)));
        }
    }
    put(&description, paths, WEB_UPLOAD_PATH,
        json_pack("{s:o}", "post", triage_operation(&description)));
    put(&description, paths, WEB_SESSION_PATH, session_path(&description, session));
    for (size_t i = 0; i < WEB_FILE_COUNT; i++) {
        put(&description, paths, web_files[i].path, file_path(&description, &web_files[i]));
    }
    /* The version is that of the routes: strangers get this document, and need not learn the release. */
    json_t *document = json_pack("{s:s,s:{s:s,s:s},s:[{s:[]}],s:o,s:o}", "openapi", "3.1.0", "info",
                                 "title", "muster", "version", "1", "security", "token", "paths",
                                 paths, "components", components_of(&description));
    put(&description, document, "servers", json_pack("[{s:s}]", "url", "/"));
    json_decref(description.schemas);
    if (description.is_incomplete) {
        json_decref(document);
        return NULL;
    }
    return document;
}
