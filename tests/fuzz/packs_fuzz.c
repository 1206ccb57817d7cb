/*
 * Fuzzing what the tool reads of backups: a pack, also with a damaged index.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "backup/piece_index.h"
#include "fuzz_input.h"

#define PIECE_COUNT 3

static void make_pack(struct buffer *out)
{
    struct buffer heads = {0};
    for (uint8_t i = 0; i < PIECE_COUNT; i++) {
        uint8_t piece[60] = {0};
        stored_piece_finish(piece, sizeof piece, (const uint8_t[STORED_NAME_SIZE]){i % 2});
        buffer_append(out, piece, sizeof piece);
        buffer_append(&heads, piece, STORED_HEAD_SIZE);
    }
    pack_index_finish(&heads);
    buffer_append(out, heads.data, heads.size);
    buffer_release(&heads);
}

static void try_pack(struct fuzz_input *input)
{
    struct buffer pack = {0};
    struct buffer file = {0};
    struct piece_index *index = NULL;
    make_pack(&pack);
    buffer_reserve(&pack, 256);
    fuzz_patches(input, (uint8_t *)pack.data, &pack.size, pack.capacity);
    snapshot_front_encode(slice_of("lead"), pack.size, &file);
    buffer_append(&file, pack.data, pack.size);
    fuzz_ok(piece_index_open_file(fuzz_file(0, buffer_slice(&file)), pack.size, &index));
    for (size_t i = 0; i < index->copy_count; i++) {
        const struct piece_copy *copy = &index->copies[i];
        fuzz_must(copy->offset + copy->size <= file.size, "a piece lies within its pack");
        buffer_clear(&pack);
        if (!failed(piece_index_read(index, copy->name, &pack))) {
            fuzz_must(stored_piece_is_whole(buffer_slice(&pack)), "only a whole piece is given");
        }
    }
    piece_index_close(index);
    buffer_release(&file);
    buffer_release(&pack);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct fuzz_input input = {.at = data, .left = size};
    try_pack(&input);
    return 0;
}
