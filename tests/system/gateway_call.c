/*
 * Makes the calls of response/gateway.h without a daemon, for appliance_rest_test.py. Each line of
 * stdin is a JSON object with an entry's access and one call; each line of stdout is its result.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <curl/curl.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "https/json_read.h"
#include "response/gateway.h"

static json_t *text_of(struct slice text)
{
    return json_stringn(text.data, text.size);
}

static json_t *texts_of(const struct slice *texts, size_t count)
{
    json_t *list = json_array();
    for (size_t i = 0; i < count; i++) {
        (void)json_array_append_new(list, text_of(texts[i]));
    }
    return list;
}

static struct status search(struct visit *visit, const json_t *asked, json_t *result)
{
    const struct quarantine_query query = {.quarantine = json_text(asked, "quarantine"),
                                           .from_ms = json_number(asked, "from_ms", 0),
                                           .to_ms = json_number(asked, "to_ms", UINT64_MAX),
                                           .sender = json_text(asked, "sender"),
                                           .recipient = json_text(asked, "recipient")};
    struct quarantine_rows found;
    const struct status status = quarantine_search(visit, &query, &visit->arena, &found);
    json_t *rows = json_array();
    for (const struct quarantine_row *row = found.rows; json_array_size(rows) < found.count;
         row++) {
        (void)json_array_append_new(
            rows, json_pack("{sI,sI,so,so,so,sI,so,sI}", "mid", (json_int_t)row->mid, "esa_mid",
                            (json_int_t)row->esa_mid, "quarantine", text_of(row->quarantines),
                            "sender", text_of(row->sender), "recipients",
                            texts_of(row->recipients, row->recipient_count), "recipient_total",
                            (json_int_t)row->recipient_total, "subject", text_of(row->subject),
                            "received", (json_int_t)(row->received_ms / 1000)));
    }
    (void)json_object_set_new(result, "rows", rows);
    (void)json_object_set_new(result, "cut", json_boolean(found.is_cut));
    return status;
}

static bool is(const json_t *asked, const char *key, const char *word)
{
    return slice_equal(json_text(asked, key), slice_of(word));
}

static struct status call(struct visit *visit, const json_t *asked, json_t *result)
{
    const struct dictionary_place place = {json_text(asked, "dictionary").data,
                                           is(asked, "level", "machine") ? DICTIONARY_OF_MACHINE
                                                                         : DICTIONARY_OF_CLUSTER};
    if (is(asked, "call", "read")) {
        struct dictionary read;
        const struct status status = dictionary_read(visit, place, &visit->arena, &read);
        (void)json_object_set_new(result, "terms", texts_of(read.terms, read.term_count));
        (void)json_object_set_new(result, "settings",
                                  json_pack("[bb]", read.ignores_case, read.matches_whole_words));
        return status;
    }
    if (is(asked, "call", "add")) {
        return dictionary_add(visit, place, json_text(asked, "term"));
    }
    if (is(asked, "call", "remove")) {
        return dictionary_delete(visit, place, json_text(asked, "term"));
    }
    if (is(asked, "call", "search")) {
        return search(visit, asked, result);
    }
    return quarantine_act(visit,
                          is(asked, "call", "release") ? QUARANTINE_RELEASE : QUARANTINE_DELETE,
                          json_text(asked, "quarantine"), json_number(asked, "mid", 0));
}

/* This program is no node, so it may always write. */
/* NOLINTBEGIN(*-reserved-identifier,readability-identifier-naming): the linker's names. */
struct status __wrap_write_gate_wait(struct write_gate *gate);
struct status __wrap_write_gate_wait(struct write_gate *gate)
{
    (void)gate;
    return OK;
}
/* NOLINTEND(*-reserved-identifier,readability-identifier-naming) */

static void answer(const json_t *asked)
{
    struct visit visit = {
        .deadline_ms = clock_monotonic_ms() + json_number(asked, "timeout_ms", VISIT_MS_MAX),
        .entry.access = {.cluster = json_text(asked, "cluster"),
                         .machine = json_text(asked, "machine"),
                         .rest_url = json_text(asked, "url"),
                         .rest_user = slice_of("muster"),
                         .rest_pin = json_text(asked, "pin"),
                         .rest_ca = json_text(asked, "ca")},
    };
    json_t *result = json_object();
    struct status status = secret_copy(&visit.password, json_text(asked, "password"));
    status = failed(status) ? status : call(&visit, asked, result);
    (void)json_object_set_new(result, "status", json_string(status_name(status.code)));
    (void)json_object_set_new(result, "message", json_string(status.message));
    (void)json_dumpf(result, stdout, JSON_ENSURE_ASCII);
    (void)puts("");
    (void)fflush(stdout);
    json_decref(result);
    secret_release(&visit.password);
    arena_release(&visit.arena);
}

int main(void)
{
    char *line = NULL;
    size_t size = 0;
    (void)curl_global_init(CURL_GLOBAL_DEFAULT);
    while (getline(&line, &size, stdin) > 0) {
        json_t *asked = json_read(slice_of(line));
        answer(asked);
        json_decref(asked);
    }
    free(line);
    curl_global_cleanup();
    return 0;
}
