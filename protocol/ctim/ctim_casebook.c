/*
 * Cases as JSON of the cloud's data model, and as CSV.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/ctim_casebook.h"

#include <string.h>

#include "base/arena.h"
#include "base/clock.h"
#include "protocol/csv.h"

static void write_pairs(struct json_writer *json, const char *key, const char *value_key,
                        const struct ctim_pair *pairs, size_t count)
{
    json_key(json, key);
    json_open(json, '[');
    for (size_t i = 0; i < count; i++) {
        json_open(json, '{');
        json_member(json, "type", pairs[i].type);
        json_member(json, value_key, pairs[i].value);
        json_close(json, '}');
    }
    json_close(json, ']');
}

void ctim_observables_write(struct json_writer *json, const struct ctim_pair *pairs, size_t count)
{
    write_pairs(json, "observables", "value", pairs, count);
}

void ctim_texts_write(struct json_writer *json, const struct ctim_pair *pairs, size_t count)
{
    write_pairs(json, "texts", "text", pairs, count);
}

void ctim_casebook_write(struct json_writer *json, const struct ctim_casebook *casebook)
{
    json_open(json, '{');
    json_member(json, "type", slice_of("casebook"));
    json_member(json, "title", casebook->title);
    if (casebook->description.size > 0) {
        json_member(json, "description", casebook->description);
    }
    json_member(json, "tlp", casebook->tlp);
    if (casebook->external_id.size > 0) {
        json_key(json, "external_ids");
        json_open(json, '[');
        json_put(json, casebook->external_id);
        json_close(json, ']');
    }
    ctim_observables_write(json, casebook->observables, casebook->observable_count);
    ctim_texts_write(json, casebook->texts, casebook->text_count);
    json_close(json, '}');
}

/* ---- Files ---- */

struct status case_file_json(const struct rpc_case *casebook, struct buffer *out)
{
    struct arena arena = {0};
    struct json_writer json = {.out = out};
    const struct rpc_case_observable *observables = casebook->observables.items;
    struct ctim_pair *pairs =
        arena_try_alloc(&arena, casebook->observables.count + casebook->notes.count, sizeof *pairs);
    if (pairs == NULL) {
        return fail(STATUS_NO_MEMORY, "write a case");
    }
    struct ctim_pair *texts = pairs + casebook->observables.count;
    for (size_t i = 0; i < casebook->observables.count; i++) {
        pairs[i] = (struct ctim_pair){observables[i].type, observables[i].value};
    }
    for (size_t i = 0; i < casebook->notes.count; i++) {
        texts[i] = (struct ctim_pair){slice_of("text"), casebook->notes.items[i].text};
    }
    const struct ctim_casebook file = {
        .title = casebook->title,
        .description = casebook->description,
        .tlp = casebook->tlp,
        .observables = pairs,
        .observable_count = casebook->observables.count,
        .texts = texts,
        .text_count = casebook->notes.count,
    };
    ctim_casebook_write(&json, &file);
    arena_release(&arena);
    return json.failed || !buffer_try_append(out, "\n", 1) ? fail(STATUS_NO_MEMORY, "write a case")
                                                           : OK;
}

static bool put_time(struct buffer *out, uint64_t at_ms, const char *end)
{
    char text[CLOCK_TEXT_SIZE];
    return csv_text(out, slice_of(at_ms == 0 ? "" : clock_format(at_ms, text)), end);
}

static bool put_count(struct buffer *out, bool is_counted, uint64_t count, const char *end)
{
    return is_counted ? buffer_try_print(out, "%llu%s", (unsigned long long)count, end)
                      : buffer_try_print(out, "%s", end);
}

static bool put_row(struct buffer *out, const struct rpc_case_observable *observable)
{
    const bool is_counted = observable->messages != UINT64_MAX;
    return csv_text(out, observable->type, ",") && csv_text(out, observable->value, ",") &&
           put_count(out, is_counted, observable->messages - observable->requests, ",") &&
           put_time(out, observable->last_seen_ms, ",") && csv_text(out, observable->by, ",") &&
           put_time(out, observable->at_ms, ",") &&
           put_count(out, is_counted, observable->requests, "\r\n");
}

struct status case_file_csv(const struct rpc_case *casebook, struct buffer *out)
{
    static const char head[] = CSV_MARK "type,value,messages,last seen,added by,added,requests\r\n";
    bool good = buffer_try_append(out, head, sizeof head - 1);
    for (size_t i = 0; i < casebook->observables.count && good; i++) {
        good = put_row(out, &casebook->observables.items[i]);
    }
    return good ? OK : fail(STATUS_NO_MEMORY, "write a case");
}
