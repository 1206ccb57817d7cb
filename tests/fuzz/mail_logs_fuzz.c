/*
 * Fuzzing logs: any bytes, cut anywhere, give sound records, and the same however they are cut. Two
 * revisions merge into a sound record.
 *
 * The first byte chooses the kind of log and the size of the chunks.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdlib.h>

#include "base/crc32c.h"
#include "input.h"
#include "merge/message_merge.h"

#define OPEN_MAX 8 /* Few, so that the limit is met. */

/* NOLINTNEXTLINE(readability-identifier-naming): libFuzzer chose the name. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

struct outcome {
    uint64_t records;
    uint32_t crc; /* Of all bodies, one after the other. */
    enum status_code code;
    struct buffer last; /* The body before. */
};

static bool is_sound(const struct message_record *record, struct buffer *body)
{
    return !failed(message_record_check(record)) &&
           !failed(codec_encode(&message_record_codec, CODEC_TAGS, record, body)) &&
           body->size <= RECORD_BODY_SIZE_MAX;
}

/* Whatever two records say: of one message or not. */
static void merge_with_last(const struct message_record *record, const struct buffer *last,
                            struct arena *arena)
{
    struct message_record before;
    struct message_record whole;
    struct buffer body = {0};
    if (last->size == 0) {
        return;
    }
    if (failed(
            codec_decode(&message_record_codec, CODEC_TAGS, buffer_slice(last), arena, &before))) {
        abort();
    }
    message_merge(&before, record, arena, &whole);
    if (failed(message_record_check(&whole)) ||
        failed(codec_encode(&message_record_codec, CODEC_TAGS, &whole, &body))) {
        abort();
    }
    buffer_release(&body);
}

static struct status on_record(void *context, const struct message_record *record,
                               uint64_t position)
{
    struct outcome *outcome = context;
    struct buffer body = {0};
    struct arena arena = {0};
    struct record_key_list keys;
    (void)position;
    if (!is_sound(record, &body)) {
        abort();
    }
    record_keys(record, &arena, &keys);
    if (keys.count > RECORD_KEYS_MAX) {
        abort();
    }
    merge_with_last(record, &outcome->last, &arena);
    outcome->records++;
    outcome->crc = crc32c(outcome->crc, buffer_slice(&body));
    buffer_release(&outcome->last);
    outcome->last = body;
    arena_release(&arena);
    return OK;
}

static struct outcome read_in_chunks(struct slice bytes, size_t chunk_size,
                                     enum input_format format)
{
    static struct mail_logs_options options = {.names_unknown = true,
                                               .open_max = OPEN_MAX,
                                               .year = 2020,
                                               .charset = "WINDOWS-1252",
                                               .charset_is_guess = true};
    struct outcome outcome = {0};
    struct buffer saved = {0};
    struct input *input = NULL;
    struct status status = OK;
    struct input_start start = {.format = format};
    if (failed(input_create(&start, &options, &outcome, on_record, &input))) {
        abort();
    }
    for (size_t at = 0; !failed(status) && at < bytes.size; at += chunk_size) {
        size_t size = bytes.size - at < chunk_size ? bytes.size - at : chunk_size;
        uint64_t position = 0;
        status =
            input_read(input, (struct slice){.data = (const char *)bytes.data + at, .size = size});
        bool saves = !failed(status) && at / chunk_size % 64 == 0;
        buffer_clear(&saved);
        if (saves && (failed(input_checkpoint(input, UINT64_MAX, &position, &saved)) ||
                      position > at + size)) {
            abort();
        }
    }
    status = failed(status) ? status : input_finish(input);
    if (failed(status) && status.code != STATUS_FULL) { /* More than 64 appliances. */
        abort();
    }
    outcome.code = status.code;
    input_destroy(input);
    buffer_release(&saved);
    buffer_release(&outcome.last);
    return outcome;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size < 2) {
        return 0;
    }
    struct slice bytes = {.data = data + 1, .size = size - 1};
    enum input_format format = data[0] % 4 == 0   ? INPUT_CEF
                               : data[0] % 4 == 1 ? INPUT_ACCESS
                               : data[0] % 8 == 2 ? INPUT_SCANNER
                                                  : INPUT_MAIL_LOGS;
    struct outcome whole = read_in_chunks(bytes, bytes.size, format);
    struct outcome parts = read_in_chunks(bytes, 1 + data[0], format);
    if (whole.records != parts.records || whole.crc != parts.crc || whole.code != parts.code) {
        abort();
    }
    return 0;
}
