/*
 * Fuzzing the text of a search: each value that was understood can be written, and is read back.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "fuzz_input.h"
#include "protocol/delivery_query.h"
#include "protocol/search_terms.h"

static void check_value(const struct rpc_search_key *value)
{
    struct arena arena = {0};
    struct buffer text = {0};
    struct search_terms again = {0};
    /* These two keys take a value as it is; the others refang it. */
    const bool is_kept =
        slice_equal(value->key, slice_of("subject")) || slice_equal(value->key, slice_of("file"));
    fuzz_must(slice_is_text(value->value), "a value is text");
    search_value_print(&text, value->key, value->value);
    if (is_kept && text.size <= RECORD_KEY_SIZE_MAX) {
        fuzz_ok(search_terms_parse(buffer_slice(&text), &arena, &again));
        fuzz_must(again.count == 1 && again.items[0].value_count == 1 &&
                      slice_equal(again.items[0].values[0].value, value->value),
                  "it is read back as the same single value");
    }
    buffer_release(&text);
    arena_release(&arena);
}

static bool print_serial(void *context, struct slice value, struct buffer *out)
{
    (void)context;
    search_value_quote(out, value);
    return true;
}

static void read_as_help_desk(struct rpc_delivery_search search, struct arena *arena)
{
    struct delivery_query query;
    struct buffer text = {0};
    if (!failed(delivery_query_read(&search, arena, &query))) {
        delivery_query_print(&query, &text);
        fuzz_must(text.size > 0, "the help desk's question has a criterion");
    }
    buffer_release(&text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct arena arena = {0};
    struct search_terms terms = {0};
    const bool is_search = !failed(search_terms_parse((struct slice){data, size}, &arena, &terms));
    for (size_t i = 0; is_search && i < terms.count; i++) {
        fuzz_must(terms.items[i].count > 0, "a term has a choice");
        for (size_t k = 0; k < terms.items[i].value_count; k++) {
            check_value(&terms.items[i].values[k]);
        }
    }
    const struct slice replaced =
        search_text_replace((struct slice){data, size}, "serial", &arena, NULL, print_serial);
    fuzz_must(!is_search || slice_is_text(replaced), "a text with other values is text");
    if (size > 0 && size <= RECORD_KEY_SIZE_MAX) {
        read_as_help_desk((struct rpc_delivery_search){.text = {data, size}}, &arena);
        read_as_help_desk((struct rpc_delivery_search){.to = {data, size}}, &arena);
    }
    arena_release(&arena);
    return 0;
}
