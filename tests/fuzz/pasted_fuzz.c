/*
 * Fuzzing the search for observables in pasted texts: what is found can be sent, and is found again by itself.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "fuzz_input.h"
#include "protocol/pasted_document.h"
#include "protocol/pivot.h"
#include "protocol/text_links.h"

static void check_found(const struct rpc_found *found)
{
    struct arena arena = {0};
    struct record_observable again;
    fuzz_ok(pivot_normalise(found->type, found->value, &arena, &again));
    fuzz_must(slice_equal(again.value, found->value), "what is found stands in its one form");
    fuzz_must(again.internal == found->internal, "it is internal or not, however it was found");
    arena_release(&arena);
}

static void check_link(void *context, struct slice link)
{
    (void)context;
    fuzz_must(link.size > 0, "a link is not empty");
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct slice text = {.data = data, .size = size};
    struct arena arena = {0};
    struct buffer out = {0};
    struct rpc_pivot_found found;
    text_links_find(text, NULL, check_link);
    if (size == 0 || size > PIVOT_TEXT_SIZE_MAX || !slice_is_text(text)) {
        return 0; /* Nothing else comes by the RPC. */
    }
    pivot_find(text, &arena, &found);
    for (size_t i = 0; i < found.found.count; i++) {
        check_found(found.found.items + i);
    }
    fuzz_ok(codec_encode(&rpc_pivot_found_codec, CODEC_NAMES, &found, &out));
    struct pasted_document document;
    if (!failed(pasted_document_read(text, &arena, &document))) {
        fuzz_ok(codec_encode(&rpc_pivot_found_codec, CODEC_NAMES, &document.found, &out));
    }
    buffer_release(&out);
    arena_release(&arena);
    return 0;
}
