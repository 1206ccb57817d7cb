/*
 * Fuzzing the reading of Outlook's .msg files: whatever is read can be sent to a node.
 *
 * Chance writes no compound file, so tests/system/campaign/outlook_file.py has written the seeds. Two of them have their
 * body only as RTF: one compressed, and one not, so that a changed byte stays where the reader of groups meets it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <sanitizer/lsan_interface.h>

#include "fuzz_input.h"
#include "mime_container.h"
#include "mime_mail.h"

void *real_open(void *input, void *error) __asm__("__real_gsf_infile_msole_new");
void *wrapped_open(void *input, void *error) __asm__("__wrap_gsf_infile_msole_new");

/* libgsf 1.14.50 loses entries of a damaged directory while it opens the file. Every other leak counts. */
void *wrapped_open(void *input, void *error)
{
    __lsan_disable();
    void *file = real_open(input, error);
    __lsan_enable();
    return file;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static bool is_ready;
    const struct slice file = {data, size};
    struct arena arena = {0};
    struct buffer encoded = {0};
    struct rpc_triage_query query = {0};
    if (!is_ready) {
        mime_mail_init();
        is_ready = true;
    }
    if (!mime_container_is_compound(file)) {
        return 0;
    }
    const struct status status = mime_mail_read(file, 0, &arena, &query.mails);
    if (failed(status)) {
        fuzz_must(status.code == STATUS_INVALID, "a file is read or refused");
    } else {
        fuzz_ok(codec_encode(&rpc_triage_query_codec, CODEC_NAMES, &query, &encoded));
    }
    buffer_release(&encoded);
    arena_release(&arena);
    return 0;
}
