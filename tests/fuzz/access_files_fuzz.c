/*
 * Fuzzing a file of the access log. Whatever it holds, its page can be sent, and another entry can be
 * appended and found.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>

#include "access_files.h"
#include "base/file.h"
#include "fuzz_input.h"

#define LINE                                                                                       \
    "{\"position\":1000,\"at_ms\":1,\"actor\":\"uid 0\",\"action\":\"lost\",\"target\":\"3\"}\n"   \
    "{\"position\":2000,\"at_ms\":2,\"action\":\"search\",\"target\":\"a\",\"since_ms\":1}\n"

static void write_file(const struct access_files *files, struct fuzz_input *input)
{
    uint8_t bytes[4096] = LINE;
    size_t size = sizeof LINE - 1;
    char path[2 * ACCESS_FOLDER_SIZE];
    fuzz_patches(input, bytes, &size, sizeof bytes);
    (void)snprintf(path, sizeof path, "%s/0000000000000001000.jsonl", files->folder);
    fuzz_ok(file_make_folder(files->folder));
    fuzz_ok(file_write(path, (struct slice){bytes, size}));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct fuzz_input input = {data, size};
    struct access_files files = {.size_max = 1U << 20U};
    const struct access_reading reading = {
        .query.limit = 100, .node = slice_of("mx1"), .end_at_ms = UINT64_MAX};
    const struct rpc_access entry = {.at_ms = 3, .action = slice_of("open")};
    struct arena arena = {0};
    struct buffer bytes = {0};
    struct rpc_accesses page;
    uint64_t lost = 0;
    (void)snprintf(files.folder, sizeof files.folder, "%.200s/access", fuzz_folder());
    write_file(&files, &input);
    fuzz_ok(codec_encode(&rpc_access_codec, CODEC_TAGS, &entry, &bytes));
    fuzz_ok(access_files_append(&files, buffer_slice(&bytes), &lost));
    fuzz_ok(access_files_read(&files, &reading, &arena, &page));
    const struct rpc_access *newest = page.entries.items;
    fuzz_must(page.entries.count > 0 && slice_equal(newest->action, entry.action),
              "the appended entry comes first");
    fuzz_ok(codec_encode(&rpc_accesses_codec, CODEC_NAMES, &page, &bytes));
    fuzz_ok(file_remove_tree(files.folder));
    buffer_release(&bytes);
    arena_release(&arena);
    return 0;
}
