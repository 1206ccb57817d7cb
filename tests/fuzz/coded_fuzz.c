/*
 * Fuzzing received failures: any code with any values can be worded, stored, wrapped and sent on.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/coded.h"
#include "fuzz_input.h"
#include "protocol/rpc_failure.h"

static struct slice code_or_bytes(struct fuzz_input *input)
{
    if (fuzz_u8(input) % 2 == 0) {
        return slice_of(catalogue_rows[fuzz_u16(input) % catalogue_row_count].code);
    }
    return fuzz_bytes(input, CODED_TEXT_SIZE_MAX);
}

static void try_coded(struct arena *arena, const struct coded *coded, int wrapped_size)
{
    struct buffer bytes = {0};
    fuzz_ok(codec_encode(&coded_codec, CODEC_TAGS, coded, &bytes));
    buffer_release(&bytes);
    for (enum language language = 0; language < LANGUAGE_COUNT; language++) {
        const struct coded_words words =
            coded_word(arena, coded, &(struct coded_style){.language = language});
        fuzz_must(slice_is_text(words.what) && slice_is_text(words.help), "sentences are text");
    }
    const struct status status = wrap(fail_coded(STATUS_IO, coded), "%*s", wrapped_size, "");
    const struct coded_failure failure = coded_failure_of_status(&status);
    for (size_t i = 0; i < failure.value_count; i++) {
        fuzz_must(slice_is_text(failure.values[i]), "the values of a status are text");
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct fuzz_input input = {data, size};
    struct arena arena = {0};
    const int wrapped_size = fuzz_u8(&input);
    struct coded coded;
    if (!failed(codec_decode(&coded_codec, CODEC_TAGS, (struct slice){input.at, input.left}, &arena,
                             &coded))) {
        try_coded(&arena, &coded, wrapped_size);
    }
    struct coded_failure failure = {.name = code_or_bytes(&input)};
    failure.value_count = fuzz_u8(&input) % (STATUS_VALUES_MAX + 1U);
    for (size_t i = 0; i < failure.value_count; i++) {
        failure.values[i] = code_or_bytes(&input);
    }
    const struct slice message = fuzz_rest(&input);
    failure = rpc_failure_complete(&failure, message);
    coded = coded_of_failure(&arena, &failure, message);
    try_coded(&arena, &coded, wrapped_size);
    arena_release(&arena);
    return 0;
}
