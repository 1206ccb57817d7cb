/*
 * Fuzzing the readers of a gateway's replies. The input is read as a whole reply, and as a value at
 * each place of a familiar one. Whatever comes out is text within its limits.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "fuzz_input.h"
#include "response/filters.h"
#include "response/gateway_reply.h"

#define FILTER "{\"data\":[{\"active\":\"true\",\"valid\":\"false\",\"rules_and_actions\":\""
#define ROW "{\"data\":[{\"mid\":1,\"attributes\":{"

static const struct {
    const char *before;
    const char *after;
} frames[] = {
    {"", ""},
    {"{\"data\":", "}"},
    {"{\"data\":{\"words\":[", "]}}"},
    {"{\"data\":[{\"name\":\"d\",\"words\":[[\"", "\",1]]}]}"},
    {"{\"data\":{\"totalCount\":", "}}"},
    {ROW "\"recipient\":[", "]}}]}"},
    {ROW "\"subject\":\"", "\"}}]}"},
    {ROW "\"subject\":\"\\ud83d\\u", "\"}}]}"},
    {ROW "\"date\":\"20 Sep ", "\"}}]}"},
    {ROW "\"received\":\"20 Sep 2022 15:13 (GMT ", ")\"}}]}"},
    {ROW "\"serialNumber\":\"", "\"}}]}"},
    {"{\"data\":{\"mid\":1,\"attributes\":{\"messageBody\":\"", "\"}}}"},
    {"{\"data\":{\"mid\":1,\"attributes\":{\"messageBody\":\"Received: from a<br>X-IronPort-MID: ",
     "\"}}}"},
    {"{\"data\":{\"quarantine_users\":[\"u\"],\"quarantine_retention_units\":", "}}"},
    {"{\"data\":{\"quarantine_filters\":[{\"name\":", "}]}}"},
    {FILTER, "\"}]}"},
    {FILTER "dictionary-match('muster_urls') quarantine(", "\"}]}"},
    {FILTER "dictionary-match('muster_urls')\",\"invalid_reason\":\"", "\"}]}"},
};

static void check_text(struct slice text)
{
    fuzz_must(slice_is_text(text) && text.size <= GATEWAY_TEXT_SIZE_MAX, "a row has short texts");
}

static void check_row(const struct quarantine_row *row)
{
    const struct slice texts[] = {row->esa_host, row->quarantines, row->sender, row->subject,
                                  row->size};
    fuzz_must(row->mid > 0, "a row can be acted on");
    fuzz_must(row->recipient_count <= QUARANTINE_RECIPIENTS_MAX &&
                  row->recipient_count <= row->recipient_total,
              "recipients are bounded");
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        check_text(texts[i]);
    }
    for (size_t i = 0; i < row->recipient_count; i++) {
        check_text(row->recipients[i]);
    }
}

static void check_filters(struct slice body, struct arena *arena)
{
    struct filters filters;
    const bool is_read = !failed(gateway_reply_filters(body, arena, &filters));
    fuzz_must(is_read || filters.count == 0, "filters come from a reply that is understood");
    for (size_t i = 0; i < TERM_DICTIONARY_COUNT; i++) {
        const struct filter_verdict verdict = filters_judge(&filters, &term_dictionaries[i]);
        fuzz_must(slice_is_text(slice_of(verdict.words.message)) &&
                      slice_is_text(slice_of(verdict.quarantine)),
                  "a verdict can be stored");
    }
}

static void check_quarantine(struct slice body, struct arena *arena)
{
    struct held_headers read;
    unsigned code = 0;
    if (!failed(gateway_reply_headers(body, 1, true, arena, &read))) {
        const struct slice lines = read.shown.headers;
        fuzz_must(slice_is_text(lines) && lines.size <= REMEDY_HEADERS_SIZE_MAX,
                  "headers can be sent");
        for (size_t at = 0; at < lines.size; at++) {
            fuzz_must(slice_control_at(lines, at, &code) == 0 || code == '\n',
                      "headers are printable");
        }
    }
    check_text(gateway_reply_settings(body, slice_of("u")).unit);
    const struct codec_list names = gateway_reply_filter_names(body, arena);
    for (size_t i = 0; i < names.count; i++) {
        check_text(((const struct slice *)names.items)[i]);
    }
}

static void read_all(struct slice body)
{
    struct arena arena = {0};
    struct dictionary dictionary;
    struct quarantine_rows found;
    char serial[STORE_SERIAL_SIZE_MAX + 1];
    const bool has_data = gateway_reply_has_data(body);
    const bool is_dictionary = !failed(gateway_reply_dictionary(body, "d", &arena, &dictionary));
    fuzz_must(is_dictionary ? has_data : dictionary.term_count == 0, "terms come from `data`");
    for (size_t i = 0; i < dictionary.term_count; i++) {
        fuzz_must(dictionary.terms[i].size > 0 && slice_is_text(dictionary.terms[i]),
                  "a term is text");
    }
    const bool has_rows = !failed(gateway_reply_rows(body, 0, &arena, &found));
    fuzz_must(found.count <= (has_rows ? QUARANTINE_ROWS_MAX : 0), "rows are bounded");
    for (size_t i = 0; i < found.count; i++) {
        check_row(&found.rows[i]);
    }
    fuzz_must(has_data || gateway_reply_count(body) == UINT64_MAX, "a count comes from `data`");
    fuzz_must(!is_dictionary || !gateway_reply_lacks(body, "d"), "a dictionary is there or not");
    check_filters(body, &arena);
    check_quarantine(body, &arena);
    gateway_reply_serial(body, serial);
    fuzz_must(slice_is_text(slice_of(serial)), "a serial number can be stored");
    arena_release(&arena);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct fuzz_input input = {.at = data, .left = size};
    const size_t choice = fuzz_u8(&input) % (sizeof frames / sizeof frames[0]);
    struct buffer body = {0};
    if (buffer_try_print(&body, "%s", frames[choice].before) &&
        buffer_try_append(&body, input.at, input.left) &&
        buffer_try_print(&body, "%s", frames[choice].after)) {
        read_all(buffer_slice(&body));
    }
    buffer_release(&body);
    return 0;
}
