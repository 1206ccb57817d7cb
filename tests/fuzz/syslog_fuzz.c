/*
 * Fuzzing syslog from the network: however a stream is cut into chunks, the same messages come of it, each is
 * written as one line with its true sender, and no more than one of them is kept.
 *
 * The first byte chooses the size of the chunks.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdlib.h>
#include <string.h>

#include "base/crc32c.h"
#include "feed/feed_clocks.h"
#include "fuzz_input.h"
#include "line_reader.h"
#include "syslog.h"

/* The bytes as a line of a spool, or of what a receiver has learnt. */
static void read_as_saved(struct slice line)
{
    static struct feed_senders senders;
    static struct feed_clocks clocks;
    senders.count = clocks.count = 0;
    (void)syslog_line_stamp(line);
    feed_senders_read(&senders, line);
    feed_clocks_read(&clocks, line);
}

static void on_message(void *context, struct slice message)
{
    uint32_t *crc = context;
    struct buffer line = {0};
    syslog_write_line(message, "192.0.2.1", UINT64_C(1583143200000), &line);
    if (memchr(line.data, '\n', line.size) != line.data + line.size - 1 ||
        line.size > LINE_SIZE_MAX ||
        strcmp(syslog_line_stamp(buffer_slice(&line)).address, "192.0.2.1") != 0) {
        abort();
    }
    read_as_saved(message);
    *crc = crc32c(*crc, buffer_slice(&line));
    buffer_release(&line);
}

static uint32_t read_in_chunks(const char *bytes, size_t size, size_t chunk_size)
{
    struct syslog_reader reader = {0};
    uint32_t crc = 0;
    for (size_t at = 0; at < size; at += chunk_size) {
        struct slice chunk = {.data = bytes + at,
                              .size = size - at < chunk_size ? size - at : chunk_size};
        syslog_read(&reader, chunk, &crc, on_message);
        if (reader.bytes.size > SYSLOG_MESSAGE_SIZE_MAX + 16) {
            abort();
        }
    }
    syslog_finish(&reader, &crc, on_message);
    return crc;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size >= 2 && read_in_chunks((const char *)data + 1, size - 1, size) !=
                         read_in_chunks((const char *)data + 1, size - 1, 1U + data[0] % 32U)) {
        abort();
    }
    return 0;
}
