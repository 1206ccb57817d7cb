/*
 * STIX 2 and MISP documents, turned into a table that indicator_list.c reads like any other.
 *
 *     type     value          to_ids   comment
 *     domain   evil.example   1
 *                                      md5 d41d8cd98f00b204e9800998ecf8427e
 *
 * What must not or cannot be looked up has only a comment. The reader names such a row as unread, and so does a node
 * of release 0.4.0, which knows no types.
 *
 * The document is walked twice, because an object may revoke one that stands before it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "indicator_json.h"

#include <ctype.h>
#include <jansson.h>

#include "base/array.h"
#include "base/clock.h"
#include "catalogue/indicators.h"
#include "indicator_list.h"
#include "stix_pattern.h"
#include "text_span.h"

/* Envelopes, their arrays, an event, its objects and their attributes need ten. */
#define DEPTH_MAX 16

/* STIX's observable objects that have no property "value". */
static const char valueless_objects[] =
    " artifact autonomous-system directory email-message file mutex network-traffic process"
    " software user-account windows-registry-key x509-certificate ";

/* These two reasons only mark a value. Any other keeps it from being looked up. */
#define UNFLAGGED "to_ids: false"
#define EXPIRED "expired"

struct document {
    struct buffer *table;
    uint64_t now_ms;
    /* By a STIX id, the property that makes the object no indicator. */
    json_t *excluded;
    /* The same by a value in the pattern of such an object. OpenCTI repeats those as observable objects. */
    json_t *withdrawn;
    /* It has an object of STIX or MISP. */
    bool is_known;
    bool lacks_memory;
};

static struct slice string_of(const json_t *value)
{
    return json_is_string(value) ? slice_of(json_string_value(value)) : slice_of("");
}

static struct slice text_at(const json_t *object, const char *key)
{
    return string_of(json_object_get(object, key));
}

/* Older versions of MISP write "0" and "1". */
static bool is_set(const json_t *object, const char *key)
{
    const json_t *flag = json_object_get(object, key);
    return json_is_true(flag) || json_number_value(flag) > 0 ||
           is_listed(string_of(flag), " 1 true ");
}

static bool has_string(const json_t *object, const char *key, const char *start)
{
    const json_t *array = json_object_get(object, key);
    bool found = false;
    for (size_t i = 0; i < json_array_size(array) && !found; i++) {
        found = slice_begins_caseless(string_of(json_array_get(array, i)), start);
    }
    return found;
}

/* ---- Rows ---- */

/* `reason` is the document's own word for why this is no indicator, or NULL. */
static void write_unread(struct buffer *table, struct typed_value stated, const char *reason)
{
    buffer_print(table, "\t\t\t");
    const size_t start = table->size;
    if (reason != NULL) {
        buffer_print(table, "(%s) ", reason);
    }
    buffer_print(table, "%.*s%s%.*s", SLICE_ARG(slice_cut(stated.type, INDICATOR_NAME_SIZE)),
                 stated.type.size > 0 ? " " : "",
                 SLICE_ARG(slice_cut(stated.value, INDICATOR_UNREAD_SIZE_MAX)));
    /* A separator or a quote would let the text pose as the titles of another table. */
    for (size_t at = start; at < table->size; at++) {
        if (byte_is_among(table->data[at], TEXT_BLANKS "\",;|")) {
            table->data[at] = ' ';
        }
    }
    buffer_print(table, "\n");
}

/* The address in "Eve <eve@evil.example>", or else the value. */
static struct slice without_display_name(struct slice value)
{
    const struct slice address =
        slice_strip(slice_after(value, slice_before_any(value, "<").size), "<", ">");
    return slice_ends_caseless(value, ">") && slice_has(address, "@") && !slice_has(value, "://")
               ? address
               : value;
}

/* The cell `to_ids`; NULL if the reason leaves the value out. */
static const char *flag_of(const char *reason)
{
    if (reason == NULL) {
        return "1";
    }
    if (strcmp(reason, UNFLAGGED) == 0) {
        return "0";
    }
    return strcmp(reason, EXPIRED) == 0 ? INDICATOR_TO_IDS_EXPIRED : NULL;
}

struct judgement {
    struct document *document;
    const char *reason;
};

static void write_stated(void *context, struct typed_value stated)
{
    const struct judgement *judgement = context;
    struct buffer *table = judgement->document->table;
    const char *flag = flag_of(judgement->reason);
    struct typed_value halves[2];
    if (flag == NULL) {
        write_unread(table, stated, judgement->reason);
        return;
    }
    const size_t count = indicator_type_split(stated, halves);
    if (count == 0) {
        write_unread(table, stated, NULL);
    }
    for (size_t i = 0; i < count; i++) {
        char buffer[INDICATOR_NAME_SIZE];
        const struct slice type = indicator_name(halves[i].type, buffer);
        const struct slice value =
            without_display_name(slice_strip(halves[i].value, TEXT_BLANKS, TEXT_BLANKS));
        if (value.size > RECORD_KEY_SIZE_MAX ||
            slice_before_any(value, TEXT_BLANKS "\"").size < value.size) {
            write_unread(table, halves[i], NULL);
        } else {
            buffer_print(table, "%.*s\t%.*s\t%s\n", SLICE_ARG(type), SLICE_ARG(value), flag);
        }
    }
}

/* ---- MISP ---- */

/* The category of the publisher's own article. */
#define ANALYSIS "External analysis"

static void write_attribute(struct document *document, const json_t *attribute, bool is_deleted)
{
    const struct typed_value stated = {text_at(attribute, "type"), text_at(attribute, "value")};
    const bool is_wanted = is_set(attribute, "to_ids");
    const bool is_article =
        slice_is(stated.type, "url") && slice_is(text_at(attribute, "category"), ANALYSIS);
    if ((indicator_type_is_remark(stated.type) || is_article) && !is_wanted) {
        return;
    }
    const char *reason =
        !is_wanted && json_object_get(attribute, "to_ids") != NULL ? UNFLAGGED : NULL;
    write_stated(&(struct judgement){document, is_deleted ? "deleted" : reason}, stated);
}

/* ---- STIX ---- */

/* A mark does not replace a reason to leave the value out. */
static void set_reason(struct document *document, json_t *reasons, const char *key,
                       const char *reason)
{
    if (key != NULL && flag_of(json_string_value(json_object_get(reasons, key))) != NULL &&
        json_object_set_new_nocheck(reasons, key, json_string(reason)) != 0) {
        document->lacks_memory = true;
    }
}

static void exclude(struct document *document, const json_t *id, const char *reason)
{
    set_reason(document, document->excluded, json_string_value(id), reason);
}

static void exclude_all(struct document *document, const json_t *ids, const char *reason)
{
    for (size_t i = 0; i < json_array_size(ids); i++) {
        exclude(document, json_array_get(ids, i), reason);
    }
}

/* Letter case matters only in a link. */
static const char *key_of(struct slice value, char out[RECORD_KEY_SIZE_MAX + 1])
{
    const bool is_link = slice_has(value, "/");
    const unsigned char *bytes = value.data;
    size_t size = 0;
    for (; size < value.size && size < RECORD_KEY_SIZE_MAX; size++) {
        out[size] = (char)(is_link ? bytes[size] : tolower(bytes[size]));
    }
    out[size] = '\0';
    return out;
}

static void withdraw(void *context, struct typed_value stated)
{
    const struct judgement *judgement = context;
    char key[RECORD_KEY_SIZE_MAX + 1];
    if (stated.type.size > 0) {
        set_reason(judgement->document, judgement->document->withdrawn, key_of(stated.value, key),
                   judgement->reason);
    }
}

static bool is_expired(const struct document *document, const json_t *object)
{
    uint64_t until_ms = 0;
    return clock_parse(text_at(object, "valid_until"), &until_ms) && until_ms < document->now_ms;
}

/* MISP exports an attribute without to_ids as observed data. */
static bool is_misp_context(const json_t *object)
{
    return is_listed(text_at(object, "type"), " observed-data ") &&
           has_string(object, "labels", "misp:") &&
           !has_string(object, "labels", "misp:to_ids=\"true");
}

static void note_exclusions(struct document *document, const json_t *object)
{
    static const char *const recipients[] = {"to_refs", "cc_refs", "bcc_refs"};
    const char *reason = NULL;
    if (is_set(object, "revoked")) {
        reason = "revoked";
    } else if (has_string(object, "indicator_types", "benign") ||
               has_string(object, "labels", "benign")) {
        reason = "benign";
    } else if (is_misp_context(object)) {
        /* A link to the analysis becomes a URL like any other, but for its label. */
        const bool is_link = has_string(object, "labels", "misp:type=\"link") ||
                             (has_string(object, "labels", "misp:type=\"url") &&
                              has_string(object, "labels", "misp:category=\"" ANALYSIS));
        reason = is_link ? "link" : UNFLAGGED;
    }
    if (reason != NULL) {
        exclude(document, json_object_get(object, "id"), reason);
    } else if (is_expired(document, object)) {
        /* The id is not excluded, because a later version may prolong the indicator. */
        reason = EXPIRED;
    }
    if (reason != NULL) {
        struct arena arena = {0};
        stix_pattern_read(text_at(object, "pattern"), &arena, &(struct judgement){document, reason},
                          withdraw);
        arena_release(&arena);
    }
    if (reason != NULL && is_listed(text_at(object, "type"), " observed-data ")) {
        exclude_all(document, json_object_get(object, "object_refs"), reason);
    }
    for (size_t i = 0; i < COUNT(recipients); i++) {
        exclude_all(document, json_object_get(object, recipients[i]), recipients[i]);
    }
}

static const char *reason_of(const struct document *document, const char *id)
{
    return json_string_value(json_object_get(document->excluded, id));
}

/* `keys` ends with NULL. */
static struct slice first_text(const json_t *object, const char *const *keys)
{
    struct slice text = slice_of("");
    for (; *keys != NULL && text.size == 0; keys++) {
        text = text_at(object, *keys);
    }
    return text;
}

/* An object's value, a file's SHA-256, or else the property that a person knows it by. */
static struct typed_value stated_by(const json_t *object)
{
    static const char *const names[] = {"value", "name", "subject", "key", "path", "id", NULL};
    static const char *const spellings[] = {"SHA-256", "SHA256", "sha-256", "sha256", NULL};
    const struct slice type = text_at(object, "type");
    const struct slice hash = first_text(json_object_get(object, "hashes"), spellings);
    if (hash.size > 0 && is_listed(type, " file artifact ")) {
        return (struct typed_value){slice_of("sha256"), hash};
    }
    return (struct typed_value){is_listed(type, " file ") ? slice_of("filename") : type,
                                first_text(object, names)};
}

static void write_observable(struct document *document, const json_t *object, const char *reason)
{
    char key[RECORD_KEY_SIZE_MAX + 1];
    const struct typed_value stated = stated_by(object);
    if (reason == NULL) {
        reason = json_string_value(json_object_get(document->withdrawn, key_of(stated.value, key)));
    }
    write_stated(&(struct judgement){document, reason}, stated);
}

/* STIX 2.0 keeps observable objects inside observed data, under keys that hold only there. */
static void write_observed(struct document *document, json_t *objects, const char *reason)
{
    struct document inner = {
        .table = document->table, .excluded = json_object(), .withdrawn = document->withdrawn};
    for (void *at = json_object_iter(objects); at != NULL;
         at = json_object_iter_next(objects, at)) {
        note_exclusions(&inner, json_object_iter_value(at));
    }
    for (void *at = json_object_iter(objects); at != NULL;
         at = json_object_iter_next(objects, at)) {
        const char *own = reason_of(&inner, json_object_iter_key(at));
        write_observable(&inner, json_object_iter_value(at), own != NULL ? own : reason);
    }
    document->lacks_memory |= inner.lacks_memory;
    json_decref(inner.excluded);
}

static void write_indicator(struct document *document, const json_t *object, const char *reason)
{
    struct typed_value stated = {text_at(object, "pattern_type"), text_at(object, "pattern")};
    struct arena arena = {0};
    if (stated.value.size == 0) {
        stated = stated_by(object);
    } else if (is_listed(stated.type, " stix ")) {
        stated.type.size = 0;
    }
    if (reason != NULL || stated.type.size > 0) {
        write_unread(document->table, stated, reason);
    } else {
        struct judgement judgement = {document, is_expired(document, object) ? EXPIRED : NULL};
        stix_pattern_read(stated.value, &arena, &judgement, write_stated);
    }
    arena_release(&arena);
}

/* Reports, identities, relationships and the like describe the threat, and have no indicator. */
static void write_stix(struct document *document, const json_t *object)
{
    const struct slice type = text_at(object, "type");
    const char *reason =
        is_set(object, "revoked") ? "revoked" : reason_of(document, text_at(object, "id").data);
    if (is_listed(type, " indicator ") || text_at(object, "pattern").size > 0) {
        write_indicator(document, object, reason);
    } else if (is_listed(type, " observed-data ")) {
        write_observed(document, json_object_get(object, "objects"), reason);
    } else if (text_at(object, "value").size > 0 || is_listed(type, valueless_objects)) {
        write_observable(document, object, reason);
    }
}

/* ---- Envelopes ---- */

enum format { FORMAT_UNKNOWN, FORMAT_STIX, FORMAT_MISP };

/* A value, with what its envelopes say about it. */
struct item {
    const json_t *value;
    enum format format;
    bool is_deleted;
    /* The next element of an array, or the next of `envelopes`. */
    size_t next;
};

/* A MISP event's related events, proposals and galaxies are not among these. */
static const char *const envelopes[] = {"objects", "response", "Event", "Attribute", "Object"};

static enum format format_of(const struct item *item)
{
    const struct slice type = text_at(item->value, "type");
    const struct slice id = text_at(item->value, "id");
    if (type.size > 0 && (is_listed(type, " bundle ") ||
                          (slice_begins_caseless(id, type.data) &&
                           slice_begins_caseless(slice_after(id, type.size), "--")))) {
        return FORMAT_STIX;
    }
    const bool is_misp = json_object_get(item->value, "to_ids") != NULL ||
                         json_object_get(item->value, "Attribute") != NULL;
    return is_misp ? FORMAT_MISP : item->format;
}

static bool is_envelope(const json_t *value)
{
    bool found = json_is_array(value);
    for (size_t i = 0; i < COUNT(envelopes); i++) {
        found = found || json_object_get(value, envelopes[i]) != NULL;
    }
    /* An attribute may carry its event, and observed data its objects. */
    const struct slice type = text_at(value, "type");
    return found && (type.size == 0 || is_listed(type, " bundle "));
}

/* NULL after the last. */
static const json_t *next_child(struct item *item)
{
    if (json_is_array(item->value)) {
        return json_array_get(item->value, item->next++);
    }
    const json_t *child = NULL;
    while (child == NULL && item->next < COUNT(envelopes)) {
        child = json_object_get(item->value, envelopes[item->next++]);
    }
    return child;
}

static void walk(struct document *document, const json_t *roots,
                 void (*visit)(struct document *, const struct item *))
{
    struct item path[DEPTH_MAX] = {{.value = roots}};
    for (size_t depth = 1; depth > 0;) {
        struct item *parent = &path[depth - 1];
        struct item item = {.value = next_child(parent), .format = parent->format};
        item.format = format_of(&item);
        item.is_deleted = parent->is_deleted || is_set(item.value, "deleted");
        document->is_known |= item.format != FORMAT_UNKNOWN;
        if (item.value == NULL) {
            depth--;
        } else if (is_envelope(item.value) && depth < DEPTH_MAX) {
            path[depth++] = item;
        } else {
            visit(document, &item);
        }
    }
}

static void note_item(struct document *document, const struct item *item)
{
    if (item->format == FORMAT_STIX) {
        note_exclusions(document, item->value);
    }
}

static void write_item(struct document *document, const struct item *item)
{
    if (item->format == FORMAT_UNKNOWN || text_at(item->value, "type").size == 0) {
        write_unread(document->table, stated_by(item->value), "JSON");
    } else if (item->format == FORMAT_STIX) {
        write_stix(document, item->value);
    } else {
        write_attribute(document, item->value, item->is_deleted);
    }
}

static uint64_t line_at(struct slice text, size_t offset)
{
    uint64_t line = 1;
    for (size_t at = 0; at < offset; at++) {
        line += ((const char *)text.data)[at] == '\n';
    }
    return line;
}

/* Documents may follow each other, as in JSON Lines or in joined files. */
static struct status parse(struct slice text, json_t *roots)
{
    for (struct slice rest = text; rest.size > 0;) {
        json_error_t error;
        json_t *root =
            json_loadb(rest.data, rest.size,
                       JSON_DISABLE_EOF_CHECK | JSON_DECODE_INT_AS_REAL | JSON_ALLOW_NUL, &error);
        rest = slice_after(rest, (size_t)error.position);
        if (root == NULL) {
            const uint64_t line = line_at(text, text.size - rest.size);
            return fail_as(STATUS_INVALID, CODED_INDICATORS_DAMAGED_JSON(line));
        }
        if (json_array_append_new(roots, root) != 0) {
            return fail(STATUS_NO_MEMORY, "read a list");
        }
        rest = slice_strip(rest, TEXT_BLANKS "\uFEFF", "");
    }
    return OK;
}

struct status indicator_json_to_table(struct slice text, uint64_t now_ms, struct buffer *out)
{
    struct document document = {
        .table = out, .now_ms = now_ms, .excluded = json_object(), .withdrawn = json_object()};
    json_t *roots = json_array();
    const struct status status = parse(text, roots);
    if (!failed(status)) {
        walk(&document, roots, note_item);
    }
    if (document.is_known) {
        buffer_print(out, "type\tvalue\tto_ids\tcomment\n");
        walk(&document, roots, write_item);
    }
    json_decref(roots);
    json_decref(document.excluded);
    json_decref(document.withdrawn);
    if (document.lacks_memory) {
        return fail(STATUS_NO_MEMORY, "read a list");
    }
    return failed(status) || document.is_known
               ? status
               : fail_as(STATUS_INVALID, CODED_INDICATORS_OTHER_JSON());
}
