/*
 * Fuzzing what muster reads in an IMAP server's responses, and the names of folders.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "fuzz_input.h"
#include "mailbox/imap_text.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char *const starts[] = {
        "", "* ", "* SEARCH ", "* CAPABILITY ", "INTERNALDATE \"", "* NAMESPACE ((\""};
    const struct slice input = {data, size};
    const struct slice name = imap_text_is_plain(input) ? input : slice_of("Done");
    struct arena arena = {0};
    struct buffer text = {0};
    uint64_t uids[4];
    for (size_t i = 0; i < sizeof starts / sizeof starts[0]; i++) {
        buffer_clear(&text);
        buffer_print(&text, "%s", starts[i]);
        buffer_append(&text, data, size);
        const struct slice responses = buffer_slice(&text);
        (void)imap_text_number(responses, "* ");
        (void)imap_text_is_busy(responses, &uids[0]);
        (void)imap_text_exists(responses);
        (void)imap_text_arrival_ms(responses);
        (void)imap_text_has_capability(responses, "MOVE");
        (void)imap_text_uids(responses, uids, sizeof uids / sizeof uids[0]);
        fuzz_must(strpbrk(imap_text_folder(&arena, responses, name), "\"\\\r\n") == NULL,
                  "the name of a folder cannot end its command");
    }
    buffer_release(&text);
    arena_release(&arena);
    return 0;
}
