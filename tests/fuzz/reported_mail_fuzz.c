/*
 * Fuzzing the reading of reported mail: whatever is read can be sent to a node.
 *
 * The first byte chooses the headers in front, so that the rest also reaches the readers of HTML, of quoted
 * mail and of its date.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "fuzz_input.h"
#include "mime_mail.h"

static const char *const beginnings[] = {
    "",
    "Message-ID: <1@a.example>\n",
    "Content-Type: text/html\n\n<a href=\"https://a.example/",
    "Content-Type: text/html\n\n<p>From: a@b.example<br>Subject: x<br>",
    "Content-Type: text/plain\n\nVon: a@b.example\nBetreff: x\nGesendet: ",
    "Content-Type: text/plain\n\n--- x --- De: A <a@b.example>Fecha: 3/6/2025 10:00",
    "Content-Type: text/plain\n\nEl 3/6/2025 10:00, <a@b.example>",
    "Content-Transfer-Encoding: base64\nContent-Type: a/b; name*0*=shift_jis''",
    "From a@b.example Tue Jun  3 10:00:00 2025\nSubject: \x1B$B",
    "Content-Type: multipart/mixed; boundary=b\n\n--b\nContent-Type: message/rfc822\n\n",
};

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static bool is_ready;
    struct arena arena = {0};
    struct buffer file = {0};
    struct buffer encoded = {0};
    struct rpc_triage_query query = {0};
    if (!is_ready) {
        mime_mail_init();
        is_ready = true;
    }
    if (size == 0) {
        return 0;
    }
    const char *beginning = beginnings[data[0] % (sizeof beginnings / sizeof beginnings[0])];
    fuzz_must(buffer_try_print(&file, "%s", beginning) &&
                  buffer_try_append(&file, data + 1, size - 1),
              "there is memory");
    const struct status status =
        mime_mail_read(buffer_slice(&file), file.size % 4, &arena, &query.mails);
    if (failed(status)) {
        fuzz_must(status.code == STATUS_INVALID, "a file is read or refused");
    } else {
        fuzz_must(query.mails.count > 0, "what is read holds a mail");
        fuzz_ok(codec_encode(&rpc_triage_query_codec, CODEC_NAMES, &query, &encoded));
    }
    buffer_release(&encoded);
    buffer_release(&file);
    arena_release(&arena);
    return 0;
}
