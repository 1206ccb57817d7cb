/*
 * Fuzzing the filter for what leaves: a recipient is masked wherever it stands, and text stays one line of text.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "fuzz_input.h"
#include "protocol/markdown.h"
#include "protocol/withheld.h"

#define ALL_OMISSIONS 15

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char *const types[] = {"url", "email", "email_messageid", "domain", "file_name"};
    const struct slice text = {.data = data, .size = size};
    if (size == 0 || size > RECORD_KEY_SIZE_MAX || !slice_is_text(text)) {
        return 0; /* Records hold nothing else. */
    }
    struct slice recipient = slice_of("bob@corp.test");
    const struct message_record record = {.subject = slice_of("Salary 2027"),
                                          .recipients = {{&recipient, 1}}};
    const struct withheld filters[] = {{ALL_OMISSIONS, &record}, {ALL_OMISSIONS, NULL}};
    struct buffer line = {0};
    struct buffer masked = {0};
    struct buffer cell = {0};
    fuzz_must(buffer_try_print(&line, "%.*s <bob@corp.test>", SLICE_ARG(text)), "memory");
    for (size_t i = 0; i < sizeof filters / sizeof filters[0]; i++) {
        for (size_t j = 0; j < sizeof types / sizeof types[0]; j++) {
            (void)withheld_by(&filters[i], slice_of(types[j]), text);
        }
        buffer_clear(&masked);
        withheld_append(&filters[i], buffer_slice(&line), &masked);
        fuzz_must(slice_is_text(buffer_slice(&masked)), "what is masked is still text");
        fuzz_must(memmem(masked.data, masked.size, "<bob@corp.test>", recipient.size + 2) == NULL,
                  "the recipient is masked");
    }
    markdown_append_cell(&cell, text);
    fuzz_must(slice_is_text(buffer_slice(&cell)) && memchr(cell.data, '\n', cell.size) == NULL,
              "a cell is one line of text");
    buffer_release(&cell);
    buffer_release(&masked);
    buffer_release(&line);
    return 0;
}
