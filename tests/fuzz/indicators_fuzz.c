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

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct slice text = {.data = data, .size = size};
    struct buffer whole = {0};
    struct buffer parts = {0};
    if (size == 0 || size > INDICATOR_TEXT_SIZE_MAX || !slice_is_text(text)) {
        return 0; /* Nothing else comes by the RPC. */
    }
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
