/*
 * Format 4 of a backup: who gets which labels, and that a change anywhere in a piece, a list, a front or an index is found.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "piece_seal.h"

#include "base/text.h"
#include "scratch.h"
#include "sealed_snapshot.h"
#include "store/seal.h"

static const uint8_t cluster_key[SEAL_KEY_SIZE] = {1, 2, 3};
static const struct piece_name names[] = {{{1}}, {{2}}, {{3}}};

static struct piece_label label_of(const char *node_key, const char *cluster_id, size_t number,
                                   char folder[SNAPSHOT_PIECE_FOLDER_SIZE + 1])
{
    struct secret secret = {0};
    struct piece_label label;
    CHECK_OK(piece_seal_secret(slice_of(node_key), slice_of(cluster_id), &secret, folder));
    CHECK_OK(piece_seal_label(&secret, &names[number], &label));
    secret_release(&secret);
    return label;
}

static void test_labels(void **state)
{
    static const struct {
        const char *row;
        const char *node_key;
        const char *cluster_id;
        size_t number;
        bool is_same;
        bool is_same_folder;
    } rows[] = {
        {"another night", "a", "hq", 0, true, true},
        {"other rows", "a", "hq", 1, false, true},
        {"another member", "b", "hq", 0, false, false},
        {"another cluster", "a", "lab", 0, false, false},
    };
    char first_folder[SNAPSHOT_PIECE_FOLDER_SIZE + 1];
    char folder[SNAPSHOT_PIECE_FOLDER_SIZE + 1];
    const struct piece_label first = label_of("a", "hq", 0, first_folder);
    (void)state;
    CHECK(snapshot_is_piece_folder(slice_of(first_folder)));
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        check_row(rows[i].row);
        const struct piece_label label =
            label_of(rows[i].node_key, rows[i].cluster_id, rows[i].number, folder);
        CHECK((memcmp(label.key, first.key, sizeof label.key) == 0) == rows[i].is_same);
        CHECK((memcmp(label.name, first.name, sizeof label.name) == 0) == rows[i].is_same);
        CHECK((strcmp(folder, first_folder) == 0) == rows[i].is_same_folder);
    }
}

static void test_piece(void **state)
{
    char folder[SNAPSHOT_PIECE_FOLDER_SIZE + 1];
    const struct piece_label label = label_of("a", "hq", 0, folder);
    const struct piece_label other = label_of("a", "hq", 1, folder);
    struct buffer stored = {0};
    struct slice opened;
    uint8_t bytes[100];
    (void)state;
    CHECK_OK(piece_seal_close(&label, slice_of("some rows"), &stored));
    CHECK(stored_piece_is_whole(buffer_slice(&stored)));
    CHECK(!slice_has(buffer_slice(&stored), "some rows"));
    for (size_t at = 0; at < stored.size; at++) {
        memcpy(bytes, stored.data, stored.size);
        bytes[at] ^= 1;
        CHECK(!stored_piece_is_whole((struct slice){bytes, stored.size}));
        if (at >= STORED_HEAD_SIZE) {
            CHECK_CODE(piece_seal_open(&label, bytes, &opened), STATUS_CORRUPT);
        }
    }
    memcpy(bytes, stored.data, stored.size);
    CHECK_CODE(piece_seal_open(&other, bytes, &opened), STATUS_CORRUPT);
    CHECK_OK(piece_seal_open(&label, (uint8_t *)stored.data, &opened));
    CHECK(slice_is(opened, "some rows"));
    buffer_release(&stored);
}

static struct snapshot_header make_header(struct arena *arena, struct secret *keys)
{
    struct snapshot_header header = {
        .cluster_id = slice_of("hq"),
        .lineage = 1,
        .index = 7,
        .node = slice_of("a"),
        .version = slice_of("0.7.0"),
        .digest = slice_of("7:ab"),
        .image_size = 4096,
        .key_epoch = 1,
        .pieces = sizeof names / sizeof names[0],
        .rows = 9,
        .piece_folder = slice_of("0123456789abcdef"),
    };
    const struct snapshot_sealing sealing = {.cluster_key = {cluster_key, sizeof cluster_key}};
    CHECK_OK(snapshot_make_keys(&sealing, arena, &header, keys));
    CHECK_U64(header.format, SNAPSHOT_FORMAT_PIECES);
    return header;
}

static void test_list(void **state)
{
    char folder[SNAPSHOT_PIECE_FOLDER_SIZE + 1];
    uint8_t bytes[256];
    struct arena arena = {0};
    struct secret keys = {0};
    struct secret secret = {0};
    struct buffer list = {0};
    struct piece_label listed;
    struct snapshot_header header = make_header(&arena, &keys);
    (void)state;
    CHECK_OK(piece_seal_secret(slice_of("a"), slice_of("hq"), &secret, folder));
    CHECK_OK(piece_seal_close_list(&header, &keys, &secret, names, &list));
    CHECK_U64(list.size, snapshot_list_size(&header));
    CHECK(snapshot_checksum_matches(buffer_slice(&list)));
    for (size_t at = 0; at < list.size - SNAPSHOT_CHECKSUM_SIZE; at++) {
        memcpy(bytes, list.data, list.size);
        bytes[at] ^= 1;
        CHECK(!snapshot_checksum_matches((struct slice){bytes, list.size}));
        CHECK_CODE(piece_seal_open_list(&header, &keys, bytes), STATUS_CORRUPT);
    }
    memcpy(bytes, list.data, list.size);
    header.taken_at_ms++;
    CHECK_CODE(piece_seal_open_list(&header, &keys, bytes), STATUS_CORRUPT);
    header.taken_at_ms--;
    memcpy(bytes, list.data, list.size);
    CHECK_OK(piece_seal_open_list(&header, &keys, bytes));
    for (size_t i = 0; i < header.pieces; i++) {
        const struct piece_label label = label_of("a", "hq", i, folder);
        piece_seal_listed(&header, bytes, i, &listed);
        CHECK(memcmp(&listed, &label, sizeof label) == 0);
        CHECK(!slice_contains(buffer_slice(&list), (struct slice){label.key, sizeof label.key}));
    }
    buffer_release(&list);
    secret_release(&secret);
    secret_release(&keys);
    arena_release(&arena);
}

static void test_front(void **state)
{
    struct arena arena = {0};
    struct secret keys = {0};
    struct buffer lead = {0};
    struct buffer front = {0};
    struct snapshot_header header = make_header(&arena, &keys);
    const uint64_t size = SNAPSHOT_FRONT_SIZE + 500 + snapshot_list_size(&header);
    uint64_t pack_size = 0;
    size_t lead_size = 0;
    (void)state;
    CHECK_OK(snapshot_header_encode(&header, &lead));
    snapshot_front_encode(buffer_slice(&lead), 500, &front);
    CHECK_OK(snapshot_front_decode(buffer_slice(&front), &header, size, &pack_size));
    CHECK_U64(pack_size, 500);
    CHECK_CODE(snapshot_front_decode(buffer_slice(&front), &header, size - 1, &pack_size),
               STATUS_CORRUPT);
    CHECK_CODE(snapshot_front_decode(buffer_slice(&front), &header, size + 1, &pack_size),
               STATUS_CORRUPT);
    for (size_t at = 0; at < front.size; at++) {
        front.data[at] ^= 1;
        CHECK_CODE(snapshot_front_decode(buffer_slice(&front), &header, size, &pack_size),
                   STATUS_CORRUPT);
        front.data[at] ^= 1;
    }
    header.piece_folder = slice_of("../../../../root");
    buffer_clear(&lead);
    CHECK_OK(snapshot_header_encode(&header, &lead));
    CHECK_CODE(snapshot_header_decode(buffer_slice(&lead), &arena, &header, &lead_size),
               STATUS_CORRUPT);
    buffer_release(&front);
    buffer_release(&lead);
    secret_release(&keys);
    arena_release(&arena);
}

static void test_index(void **state)
{
    uint8_t piece[100] = {0};
    struct buffer index = {0};
    (void)state;
    stored_piece_finish(piece, sizeof piece, names[0].bytes);
    buffer_append(&index, piece, STORED_HEAD_SIZE);
    buffer_append(&index, piece, STORED_HEAD_SIZE);
    pack_index_finish(&index);
    const uint64_t pack_size = 2 * sizeof piece + index.size;
    CHECK(pack_index_is_whole(buffer_slice(&index), pack_size));
    CHECK(!pack_index_is_whole(buffer_slice(&index), pack_size + 1));
    for (size_t at = 0; at < index.size; at++) {
        index.data[at] ^= 1;
        CHECK(!pack_index_is_whole(buffer_slice(&index), pack_size));
        index.data[at] ^= 1;
    }
    CHECK_U64(pack_index_size((const uint8_t[PACK_INDEX_END_SIZE]){0xFF, 0xFF, 0xFF, 0xFF}), 0);
    CHECK_U64(stored_piece_size((const uint8_t[STORED_HEAD_SIZE]){[7] = 2}), 0);
    buffer_release(&index);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_labels), cmocka_unit_test(test_piece), cmocka_unit_test(test_list),
        cmocka_unit_test(test_front),  cmocka_unit_test(test_index),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
