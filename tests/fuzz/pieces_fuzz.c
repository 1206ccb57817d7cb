/*
 * Fuzzing backups of format 4: a front, the index of a pack, and the list and pieces on their way into a builder.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "fuzz_input.h"
#include "piece_seal.h"
#include "piece_unpacker.h"
#include "sealed_snapshot.h"
#include "store/seal.h"

#define PIECE_COUNT 2

static const enum status_code refused[] = {STATUS_CORRUPT, STATUS_OK};

/* The input says whether the checksum is made to fit. */
static void patch(struct fuzz_input *input, struct buffer *bytes)
{
    const bool is_forged = fuzz_u8(input) != 0;
    buffer_reserve(bytes, 256);
    fuzz_patches(input, (uint8_t *)bytes->data, &bytes->size, bytes->capacity);
    if (is_forged && bytes->size >= SNAPSHOT_CHECKSUM_SIZE) {
        bytes->size -= SNAPSHOT_CHECKSUM_SIZE;
        snapshot_checksum_append(bytes, 0);
    }
}

static void try_front(struct fuzz_input *input)
{
    const struct snapshot_header header = {.pieces = fuzz_u64(input) % SNAPSHOT_PIECES_MAX + 1};
    uint64_t pack_size = fuzz_u64(input);
    const uint64_t file_size = SNAPSHOT_FRONT_SIZE + pack_size + snapshot_list_size(&header);
    struct buffer front = {0};
    snapshot_front_encode(slice_of("lead"), pack_size, &front);
    patch(input, &front);
    const struct status status =
        snapshot_front_decode(buffer_slice(&front), &header, file_size, &pack_size);
    if (failed(status)) {
        fuzz_fails_as(status, refused);
    } else {
        fuzz_must(pack_size < file_size && snapshot_list_size(&header) < file_size,
                  "its parts lie within the file");
    }
    buffer_release(&front);
}

static void try_index(struct fuzz_input *input)
{
    uint8_t piece[100] = {0};
    struct buffer index = {0};
    stored_piece_finish(piece, sizeof piece, (const uint8_t[STORED_NAME_SIZE]){1});
    buffer_append(&index, piece, STORED_HEAD_SIZE);
    buffer_append(&index, piece, STORED_HEAD_SIZE);
    pack_index_finish(&index);
    const uint64_t pack_size = 2 * sizeof piece + index.size;
    patch(input, &index);
    (void)stored_piece_is_whole(buffer_slice(&index));
    if (pack_index_is_whole(buffer_slice(&index), pack_size)) {
        uint64_t size = index.size;
        for (size_t at = 0; at + PACK_INDEX_END_SIZE < index.size; at += STORED_HEAD_SIZE) {
            size += stored_piece_size(index.data + at);
        }
        fuzz_must(size == pack_size, "its pieces fill the pack");
    }
    buffer_release(&index);
}

/* The pieces are empty tables. */
static void make_upload(const struct snapshot_header *header, const struct secret *keys,
                        struct buffer *out)
{
    static const uint8_t pieces[PIECE_COUNT][4] = {{0, 1}, {1, 1}};
    static const struct piece_name names[PIECE_COUNT] = {{{1}}, {{2}}};
    fuzz_ok(piece_seal_close_list(header, keys, keys, names, out));
    for (size_t i = 0; i < PIECE_COUNT; i++) {
        struct piece_label label;
        fuzz_ok(piece_seal_label(keys, &names[i], &label));
        fuzz_ok(piece_seal_close(&label, (struct slice){pieces[i], sizeof pieces[i]}, out));
    }
}

static struct status unpack(const struct snapshot_header *header, const struct secret *keys,
                            struct slice upload, size_t part_size)
{
    struct piece_unpacker *unpacker = NULL;
    (void)fuzz_file(0, slice_of(""));
    const struct piece_builder_options file = {fuzz_file_path(0), (size_t)4 << 20U, true};
    fuzz_ok(piece_unpacker_open(header, secret_slice(keys), &file, &unpacker));
    struct status status = OK;
    for (size_t at = 0; at < upload.size && !failed(status); at += part_size) {
        const size_t size = upload.size - at < part_size ? upload.size - at : part_size;
        status = piece_unpacker_add(unpacker, (struct slice){(const char *)upload.data + at, size});
    }
    if (!failed(status)) {
        status = piece_unpacker_check_end(unpacker);
    }
    piece_unpacker_close(unpacker);
    return status;
}

static void try_upload(struct fuzz_input *input)
{
    static const uint8_t cluster_key[SEAL_KEY_SIZE] = {4};
    const struct snapshot_sealing sealing = {.cluster_key = {cluster_key, sizeof cluster_key}};
    struct snapshot_header header = {.key_epoch = 1, .pieces = PIECE_COUNT};
    const size_t part_size = (size_t)fuzz_u8(input) + 1;
    struct arena arena = {0};
    struct secret keys = {0};
    struct buffer upload = {0};
    fuzz_ok(snapshot_make_keys(&sealing, &arena, &header, &keys));
    make_upload(&header, &keys, &upload);
    const size_t whole_size = upload.size;
    patch(input, &upload);
    const struct status status = unpack(&header, &keys, buffer_slice(&upload), part_size);
    if (failed(status)) {
        fuzz_fails_as(status, (const enum status_code[]){STATUS_CORRUPT, STATUS_FULL, STATUS_OK});
    } else {
        fuzz_must(upload.size == whole_size, "nothing is missing or added");
    }
    buffer_release(&upload);
    secret_release(&keys);
    arena_release(&arena);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct fuzz_input input = {.at = data, .left = size};
    switch (fuzz_u8(&input) % 4U) {
    case 0: try_front(&input); break;
    case 1: try_index(&input); break;
    default: try_upload(&input); break;
    }
    return 0;
}
