/*
 * Fuzzing terms: a value of any bytes gives none, or one that is read back as that value. A gateway's
 * term of any bytes is read safely.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <string.h>

#include "fuzz_input.h"
#include "response/term.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    /* Type, and the valid value that the input stands in. */
    static const char *const forms[][3] = {
        {"email", "", ""},          {"email", "", "@a.example"},
        {"domain", "", ".example"}, {"url", "", ""},
        {"url", "http://", ""},     {"url", "http://a.example/", ""},
        {"from", "", "@a.example"},
    };
    struct arena arena = {0};
    struct buffer value = {0};
    struct term made;
    struct term read;
    (void)term_read((struct slice){data, size}, &arena, &read);
    for (size_t i = 0; i < sizeof forms / sizeof forms[0]; i++) {
        buffer_clear(&value);
        if (buffer_try_append(&value, forms[i][1], strlen(forms[i][1])) &&
            buffer_try_append(&value, data, size) &&
            buffer_try_append(&value, forms[i][2], strlen(forms[i][2])) &&
            !failed(term_make(slice_of(forms[i][0]), buffer_slice(&value), &arena, &made))) {
            fuzz_must(strpbrk(made.text, "*{}") == NULL, "a term repeats nothing");
            fuzz_must(term_read(slice_of(made.text), &arena, &read) &&
                          strcmp(read.text, made.text) == 0,
                      "a term is read back as a value that has it");
            fuzz_must(term_read(slice_of(made.previous), &arena, &read) &&
                          strcmp(read.text, made.text) == 0,
                      "so is its previous form");
            fuzz_must(term_read(slice_of(made.older), &arena, &read) &&
                          slice_equal(read.observable.value, made.observable.value),
                      "its older form is read back as its value");
            fuzz_must(term_matches(&made, made.observable.value), "a term matches its value");
            (void)term_matches(&made, buffer_slice(&value));
        }
    }
    buffer_release(&value);
    arena_release(&arena);
    return 0;
}
