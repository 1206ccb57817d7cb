/*
 * Fuzzing lists of indicators: what is found can be sent, and does not depend on where the list is cut into parts.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "fuzz_input.h"
#include "protocol/indicators.h"

static void read_part(struct indicator_list *list, struct buffer *out)
{
    struct arena arena = {0};
    struct indicator_entry entry;
    while (!failed(indicator_list_next(list, &arena, &entry))) {
        const struct record_observable *found = entry.indicators.items;
        fuzz_must(slice_is_text(entry.unread) && slice_is_text(list->text), "a cut leaves text");
        for (size_t i = 0; i < entry.indicators.count; i++) {
            fuzz_ok(codec_encode(&record_observable_codec, CODEC_NAMES, &found[i], out));
        }
    }
    arena_release(&arena);
}

static void read_document(struct slice text)
{
    struct buffer table = {0};
    struct buffer found = {0};
    if (!failed(indicator_format_convert(text, false, 0, &table)) && table.size > 0) {
        struct indicator_list list = {.text = buffer_slice(&table)};
        struct indicator_list titles = {.text = slice_of("type\tvalue\tto_ids\n")};
        fuzz_must(slice_is_text(list.text), "a document's table can be sent");
        read_part(&list, &found);
        read_part(&titles, &found);
        fuzz_must(list.layout == titles.layout, "no value poses as the titles of another table");
    }
    buffer_release(&table);
    buffer_release(&found);
}

/* Chance seldom writes an envelope, so the input is also tried inside each. */
static void read_documents(struct slice text)
{
    static const char *const envelopes[][2] = {
        {"", ""},
        {"{\"type\":\"indicator\",\"id\":\"indicator--1\",\"pattern\":\"[url:value", "\"}"},
        {"{\"Attribute\":[{\"type\":\"domain|ip\",\"value\":\"", "\"}]}"},
    };
    for (size_t i = 0; i < sizeof envelopes / sizeof envelopes[0]; i++) {
        struct buffer document = {0};
        buffer_print(&document, "%s%.*s%s", envelopes[i][0], SLICE_ARG(text), envelopes[i][1]);
        read_document(buffer_slice(&document));
        buffer_release(&document);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct slice text = {.data = data, .size = size};
    struct buffer whole = {0};
    struct buffer parts = {0};
    if (size == 0 || size > INDICATOR_TEXT_SIZE_MAX || !slice_is_text(text)) {
        return 0; /* Nothing else comes by the RPC. */
    }
    read_documents(text);
    struct indicator_list list = {.text = text};
    read_part(&list, &whole);
    fuzz_must(list.text.size == 0, "the last part is read to its end");

    list = (struct indicator_list){.text = slice_cut(text, size / 2), .more = true};
    read_part(&list, &parts);
    list.text.size = size - (size_t)((const uint8_t *)list.text.data - data);
    list.more = false;
    read_part(&list, &parts);
    fuzz_must(slice_equal(buffer_slice(&whole), buffer_slice(&parts)), "parts give the same");
    buffer_release(&whole);
    buffer_release(&parts);
    return 0;
}
