/*
 * Snapshot files: who can open their keys; that files of formats 1 to 3 open; and that a change
 * anywhere in those is found, by the checksum or, if that was made to fit, by the key.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "sealed_snapshot.h"

#include <fcntl.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zstd.h>

#include "base/hex.h"
#include "base/random.h"
#include "base/text.h"
#include "image_compression.h"
#include "lasting_key.h"
#include "old_backup.h"
#include "scratch.h"
#include "store/seal.h"

static const uint8_t key_bytes[SEAL_KEY_SIZE] = {1, 2, 3};
static const uint8_t other_bytes[SEAL_KEY_SIZE] = {9};

static struct slice cluster_key(void)
{
    return (struct slice){.data = key_bytes, .size = sizeof key_bytes};
}

static int make_file(const char *folder, const char *name)
{
    char path[SCRATCH_PATH_SIZE + 32];
    (void)snprintf(path, sizeof path, "%s/%s", folder, name);
    int fd = open(path, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    CHECK(fd >= 0);
    return fd;
}

/* Bytes that differ from piece to piece. */
static int make_image(const char *folder, size_t size)
{
    int fd = make_file(folder, "image");
    uint8_t *bytes = malloc(size);
    if (bytes == NULL) {
        abort();
    }
    for (size_t i = 0; i < size; i++) {
        bytes[i] = (uint8_t)(i * 31 + i / 4096);
    }
    CHECK(pwrite(fd, bytes, size, 0) == (ssize_t)size);
    free(bytes);
    return fd;
}

static struct snapshot_header make_header(void)
{
    return (struct snapshot_header){
        .cluster_id = slice_of("0123456789abcdef0123456789abcdef"),
        .cluster = slice_of("office"),
        .lineage = 1,
        .index = 7,
        .term = 2,
        .taken_at_ms = 5,
        .node = slice_of("a"),
        .version = slice_of("0.1"),
        .digest = slice_of("7:ab"),
        .members = 3,
        .produced = 10,
        .pending = 4,
        .image_size = 100,
        .key_epoch = 1,
        .pieces = 1,
        .piece_folder = slice_of("0123456789abcdef"),
    };
}

/* A copy of an old backup, which the test may change. */
static int copy_backup(const char *folder, const char *path, struct secret *keys)
{
    struct buffer bytes = {0};
    int fd = make_file(folder, "snapshot");
    CHECK_OK(old_backup_read(path, &bytes, keys));
    CHECK_OK(file_write_all(fd, buffer_slice(&bytes)));
    buffer_release(&bytes);
    return fd;
}

static size_t size_of(int fd)
{
    struct stat file;
    CHECK(fstat(fd, &file) == 0);
    return (size_t)file.st_size;
}

static uint8_t *content_of(int fd)
{
    size_t size = size_of(fd);
    uint8_t *bytes = malloc(size + 1);
    if (bytes == NULL || pread(fd, bytes, size, 0) != (ssize_t)size) {
        abort();
    }
    return bytes;
}

/* As a forger would leave it: the checksum fits. */
static void write_checked(int fd, uint8_t *bytes, size_t size)
{
    unsigned hash_size = 0;
    CHECK(EVP_Digest(bytes, size - SNAPSHOT_HASH_SIZE, bytes + size - SNAPSHOT_HASH_SIZE,
                     &hash_size, EVP_sha256(), NULL) == 1);
    CHECK(pwrite(fd, bytes, size, 0) == (ssize_t)size);
}

/* Decompress as a file's pieces do it, with `due` as the size that the header says. */
static struct status decompress(struct slice frame, size_t due, int out)
{
    struct image_decompressor decompressor = {.out = out, .left = due};
    struct status status = OK;
    while (frame.size > 0 && !failed(status)) {
        const size_t size = frame.size < SNAPSHOT_PIECE_SIZE ? frame.size : SNAPSHOT_PIECE_SIZE;
        status = image_decompress(&decompressor, (struct slice){frame.data, size});
        frame = slice_after(frame, size);
    }
    const struct status ended = image_decompress_end(&decompressor);
    return failed(status) ? status : ended;
}

static void test_compressed(void **state)
{
    static uint8_t plain[32 * SNAPSHOT_PIECE_SIZE];
    static uint8_t packed[sizeof plain / 4];
    char folder[SCRATCH_PATH_SIZE];
    (void)state;
    scratch_make(folder);
    random_bytes(plain + 1000, (size_t)3 * SNAPSHOT_PIECE_SIZE);
    const struct slice frame = {packed,
                                ZSTD_compress(packed, sizeof packed, plain, sizeof plain, 1)};
    int out = make_file(folder, "out");
    CHECK(ZSTD_isError(frame.size) == 0);
    CHECK_OK(decompress(frame, sizeof plain, out));
    uint8_t *bytes = content_of(out);
    CHECK(size_of(out) == sizeof plain && memcmp(bytes, plain, sizeof plain) == 0);
    free(bytes);
    CHECK_CODE(decompress(frame, sizeof plain - 1, -1), STATUS_CORRUPT);
    CHECK_CODE(decompress(frame, sizeof plain + 1, -1), STATUS_CORRUPT);
    (void)close(out);
    scratch_remove(folder);
}

static void test_sizes(void **state)
{
    static const struct {
        uint64_t body_size;
        uint64_t count;
        size_t last_size;
    } rows[] = {{1, 1, 1}, {65535, 1, 65535}, {65536, 1, 65536}, {65537, 2, 1}, {196613, 4, 5}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct snapshot_header header = {.image_size = rows[i].body_size};
        CHECK_U64(snapshot_piece_count(&header), rows[i].count);
        CHECK_U64(snapshot_piece_size(&header, rows[i].count - 1),
                  rows[i].last_size + SEAL_OVERHEAD);
    }
}

static void test_formats(void **state)
{
    static const char *const paths[] = {OLD_BACKUP_PATH(1), OLD_BACKUP_PATH(2), OLD_BACKUP_PATH(3)};
    char folder[SCRATCH_PATH_SIZE];
    (void)state;
    scratch_make(folder);
    for (size_t i = 0; i < sizeof paths / sizeof paths[0]; i++) {
        struct arena arena = {0};
        struct secret keys = {0};
        struct snapshot_header header;
        int snapshot = copy_backup(folder, paths[i], &keys);
        int out = make_file(folder, "out");
        CHECK_OK(snapshot_check(snapshot, &arena, &header));
        CHECK_U64(header.format, i + 1);
        CHECK_SLICE(header.cluster, slice_of("office"));
        CHECK_OK(snapshot_unpack(snapshot, secret_slice(&keys), out));
        CHECK_U64(size_of(out), OLD_BACKUP_IMAGE_SIZE);
        if (keys.pages == NULL) {
            abort();
        }
        /* The body's key comes from the last key. In format 3, that is not the cluster key. */
        ((uint8_t *)keys.pages)[keys.size - 1] ^= 1U;
        CHECK_CODE(snapshot_unpack(snapshot, secret_slice(&keys), -1), STATUS_CORRUPT);
        (void)close(snapshot);
        (void)close(out);
        secret_release(&keys);
        arena_release(&arena);
    }
    scratch_remove(folder);
}

static void test_changed(void **state)
{
    char folder[SCRATCH_PATH_SIZE];
    (void)state;
    scratch_make(folder);
    struct secret keys = {0};
    int fd = copy_backup(folder, OLD_BACKUP_PATH(1), &keys);
    size_t size = size_of(fd);
    uint8_t *bytes = content_of(fd);
    for (size_t at = 0; at < size; at += at < 400 ? 1 : 997) {
        struct arena arena = {0};
        struct snapshot_header header;
        bytes[at] ^= 0x40;
        CHECK(pwrite(fd, bytes, size, 0) == (ssize_t)size);
        CHECK(failed(snapshot_check(fd, &arena, &header)));
        if (at < size - SNAPSHOT_HASH_SIZE) {
            write_checked(fd, bytes, size);
            CHECK(failed(snapshot_unpack(fd, secret_slice(&keys), -1)));
        }
        bytes[at] ^= 0x40;
        arena_release(&arena);
    }
    write_checked(fd, bytes, size);
    CHECK_OK(snapshot_unpack(fd, secret_slice(&keys), -1));
    free(bytes);
    secret_release(&keys);
    (void)close(fd);
    scratch_remove(folder);
}

static void test_cut(void **state)
{
    char folder[SCRATCH_PATH_SIZE];
    (void)state;
    scratch_make(folder);
    struct secret keys = {0};
    int fd = copy_backup(folder, OLD_BACKUP_PATH(2), &keys);
    size_t size = size_of(fd);
    for (size_t left = size; left > 0; left -= left > 600 ? 500 : 1) {
        struct arena arena = {0};
        struct snapshot_header header;
        CHECK(ftruncate(fd, (off_t)left - 1) == 0);
        CHECK(failed(snapshot_check(fd, &arena, &header)));
        arena_release(&arena);
    }
    secret_release(&keys);
    (void)close(fd);
    scratch_remove(folder);
}

/* Two pieces of one size change places; the checksum is made to fit. */
static void test_moved(void **state)
{
    char folder[SCRATCH_PATH_SIZE];
    uint8_t kept[SNAPSHOT_PIECE_SIZE + SNAPSHOT_PIECE_OVERHEAD];
    struct arena arena = {0};
    struct snapshot_header header;
    size_t lead_size = 0;
    (void)state;
    scratch_make(folder);
    struct secret keys = {0};
    int fd = copy_backup(folder, OLD_BACKUP_PATH(1), &keys);
    size_t size = size_of(fd);
    uint8_t *bytes = content_of(fd);
    struct slice all = {.data = bytes, .size = size};
    CHECK_OK(snapshot_header_decode(all, &arena, &header, &lead_size));
    memcpy(kept, bytes + lead_size, sizeof kept);
    memcpy(bytes + lead_size, bytes + lead_size + sizeof kept, sizeof kept);
    memcpy(bytes + lead_size + sizeof kept, kept, sizeof kept);
    write_checked(fd, bytes, size);
    CHECK_CODE(snapshot_unpack(fd, secret_slice(&keys), -1), STATUS_CORRUPT);
    free(bytes);
    arena_release(&arena);
    secret_release(&keys);
    (void)close(fd);
    scratch_remove(folder);
}

static void test_keys(void **state)
{
    struct arena arena = {0};
    struct snapshot_header header = make_header();
    struct secret keys = {0};
    struct secret recovery = {0};
    struct secret foreign = {0};
    struct secret opened = {0};
    struct secret parsed = {0};
    struct buffer text = {0};
    struct slice other = {.data = other_bytes, .size = sizeof other_bytes};
    (void)state;
    const struct snapshot_sealing sealing = {.cluster_key = cluster_key()};
    CHECK_OK(snapshot_make_keys(&sealing, &arena, &header, &keys));
    CHECK_OK(snapshot_recovery_key(cluster_key(), &recovery));
    CHECK_OK(snapshot_recovery_key(other, &foreign));
    CHECK(!secret_equal(secret_slice(&recovery), cluster_key()));
    CHECK_OK(recovery_key_format(secret_slice(&recovery), &text));
    CHECK_OK(recovery_key_parse(buffer_slice(&text), &parsed));
    CHECK_OK(snapshot_open_key(&header, secret_slice(&parsed), &opened));
    CHECK(secret_equal(snapshot_cluster_key(&opened), cluster_key()));
    secret_release(&opened);
    CHECK_CODE(snapshot_open_key(&header, secret_slice(&foreign), &opened), STATUS_INVALID);
    for (size_t i = 0; i < text.size; i++) { /* Every mistyped letter is found. */
        struct secret wrong = {0};
        char *letter = (char *)text.data + i;
        *letter = (char)(*letter == 'A' ? 'B' : 'A');
        CHECK_CODE(recovery_key_parse(buffer_slice(&text), &wrong), STATUS_INVALID);
        secret_release(&wrong);
        buffer_clear(&text);
        CHECK_OK(recovery_key_format(secret_slice(&recovery), &text));
    }
    secret_release(&keys);
    secret_release(&recovery);
    secret_release(&foreign);
    secret_release(&parsed);
    buffer_release(&text);
    arena_release(&arena);
}

/* Alice's pair in RFC 7748, section 6.1. A point of small order is refused either way. */
static void test_x25519(void **state)
{
    uint8_t private_key[LASTING_KEY_SIZE];
    uint8_t expected[LASTING_KEY_SIZE];
    const uint8_t zeros[LASTING_KEY_SIZE + SEAL_OVERHEAD + 1] = {0};
    struct lasting_public public_half;
    struct buffer wrapped = {0};
    struct secret opened = {0};
    (void)state;
    CHECK(hex_decode(slice_of("77076d0a7318a57d3c16c17251b26645df4c2f87ebc0992ab177fba51db92c2a"),
                     private_key, sizeof private_key));
    CHECK(hex_decode(slice_of("8520f0098930a754748b7ddcb43ef75a0dbf3a0d26381af4eba4a98eaa9b4e6a"),
                     expected, sizeof expected));
    const struct slice key = {private_key, sizeof private_key};
    CHECK_OK(lasting_key_public(key, &public_half));
    CHECK(memcmp(public_half.key, expected, sizeof expected) == 0);
    CHECK_CODE(lasting_key_wrap((struct slice){zeros, LASTING_KEY_SIZE}, cluster_key(), &wrapped),
               STATUS_INVALID);
    for (size_t size = 0; size <= sizeof zeros; size++) {
        CHECK_CODE(lasting_key_unwrap(key, (struct slice){zeros, size}, &opened), STATUS_CORRUPT);
    }
    buffer_release(&wrapped);
}

/* What `recovery_key` finds in the header must be these keys. */
static bool opens(const struct snapshot_header *header, struct slice recovery_key,
                  const struct secret *made)
{
    struct secret keys = {0};
    const bool is_open = !failed(snapshot_open_key(header, recovery_key, &keys));
    CHECK(!is_open || secret_equal(secret_slice(&keys), secret_slice(made)));
    secret_release(&keys);
    return is_open;
}

/* As many keys as there can be, and one that is not among them. */
static void test_lasting(void **state)
{
    uint8_t kept[BACKUP_KEYS_MAX + 1][RECOVERY_KEY_LASTING_SIZE];
    struct lasting_public halves[BACKUP_KEYS_MAX];
    struct backup_key keys[BACKUP_KEYS_MAX];
    struct secret temporary = {0};
    (void)state;
    random_bytes(kept, sizeof kept);
    for (size_t i = 0; i < BACKUP_KEYS_MAX; i++) {
        CHECK_OK(lasting_key_public(snapshot_lasting_key((struct slice){kept[i], sizeof kept[i]}),
                                    &halves[i]));
        const struct recovery_key_add add = lasting_key_command(&halves[i]);
        keys[i] = (struct backup_key){.id = add.id, .public_key = add.public_key};
    }
    CHECK_OK(snapshot_recovery_key(cluster_key(), &temporary));
    for (int exposed = 0; exposed <= 1; exposed++) {
        struct arena arena = {0};
        struct snapshot_header header = make_header();
        const struct snapshot_sealing sealing = {
            cluster_key(), {.items = keys, .count = BACKUP_KEYS_MAX}, exposed};
        struct secret made = {0};
        struct buffer lead = {0};
        size_t lead_size = 0;
        CHECK_OK(snapshot_make_keys(&sealing, &arena, &header, &made));
        CHECK_OK(snapshot_header_encode(&header, &lead));
        CHECK_OK(snapshot_header_decode(buffer_slice(&lead), &arena, &header, &lead_size));
        CHECK(secret_equal(snapshot_cluster_key(&made), cluster_key()));
        for (size_t i = 0; i <= BACKUP_KEYS_MAX; i++) {
            CHECK(opens(&header, (struct slice){kept[i], sizeof kept[i]}, &made) ==
                  (i < BACKUP_KEYS_MAX));
        }
        CHECK(opens(&header, secret_slice(&temporary), &made) == !exposed);
        secret_release(&made);
        buffer_release(&lead);
        arena_release(&arena);
    }
    secret_release(&temporary);
}

/* Format 3, as a Python program wrote it from the description in snapshot.h and lasting_key.h. Like the
 * bytes of test_golden(), these are never renewed. */
static void test_lasting_golden(void **state)
{
    static const char held[] =
#include "sealed_snapshot_lasting.h"
        ;
    static const char kept_key[] = "muster-recovery2.AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwd"
                                   "Hh8gISIjJCUmJygpKissLS4vMDEyMzQ1Njc4OTo7PD0-P_ttNus";
    uint8_t bytes[sizeof held / 2];
    char folder[SCRATCH_PATH_SIZE];
    struct secret key = {0};
    struct buffer text = {0};
    (void)state;
    scratch_make(folder);
    int fd = make_file(folder, "snapshot");
    CHECK(hex_decode(slice_of(held), bytes, sizeof bytes));
    CHECK(write(fd, bytes, sizeof bytes) == (ssize_t)sizeof bytes);
    CHECK_OK(recovery_key_parse(slice_of(kept_key), &key));
    struct arena arena = {0};
    struct snapshot_header header;
    struct secret keys = {0};
    CHECK_OK(snapshot_check(fd, &arena, &header));
    CHECK_OK(snapshot_open_key(&header, secret_slice(&key), &keys));
    CHECK(secret_equal(snapshot_cluster_key(&keys), cluster_key()));
    CHECK_OK(snapshot_unpack(fd, secret_slice(&keys), -1));
    secret_release(&keys);
    arena_release(&arena);
    CHECK_OK(recovery_key_format(secret_slice(&key), &text));
    CHECK_SLICE(buffer_slice(&text), slice_of(kept_key));
    secret_release(&key);
    text.data[strlen("muster-recovery")] = '1';
    CHECK_CODE(recovery_key_parse(buffer_slice(&text), &key), STATUS_INVALID);
    buffer_release(&text);
    (void)close(fd);
    scratch_remove(folder);
}

/* A later muster's file says so, whatever else its header holds. */
static void test_newer(void **state)
{
    struct arena arena = {0};
    struct snapshot_header header = make_header();
    size_t lead_size = 0;
    (void)state;
    header.format = SNAPSHOT_FORMAT + 1;
    struct buffer newer = {0};
    CHECK_OK(snapshot_header_encode(&header, &newer));
    struct status status =
        snapshot_header_decode(buffer_slice(&newer), &arena, &header, &lead_size);
    CHECK_CODE(status, STATUS_INVALID);
    CHECK(strstr(status.message, "upgrade") != NULL);
    newer.data[newer.size - 1] ^= 0x3F; /* And what this muster cannot read. */
    newer.data[SNAPSHOT_LEAD_SIZE + 10] ^= 0x3F;
    status = snapshot_header_decode(buffer_slice(&newer), &arena, &header, &lead_size);
    CHECK_CODE(status, STATUS_INVALID);
    buffer_release(&newer);
    arena_release(&arena);
}

/* What was saved with this version must be opened by every later one, with the key that people
 * have kept: a change of these bytes is a change of what can be read, and no reason to renew them. */
static void test_golden(void **state)
{
    static const char held[] =
#include "sealed_snapshot_golden.h"
        ;
    static const char kept_key[] =
        "muster-recovery1.FCw_yvCr5QshoS3cB4PaOG2W_pqSpqK1pHlEWgjjPS1io9RG";
    uint8_t bytes[sizeof held / 2];
    char folder[SCRATCH_PATH_SIZE];
    struct arena arena = {0};
    struct snapshot_header header;
    struct secret recovery = {0};
    struct secret opened = {0};
    (void)state;
    scratch_make(folder);
    int fd = make_file(folder, "snapshot");
    int image = make_image(folder, 100);
    int out = make_file(folder, "out");
    CHECK(hex_decode(slice_of(held), bytes, sizeof bytes));
    CHECK(write(fd, bytes, sizeof bytes) == (ssize_t)sizeof bytes);
    CHECK_OK(snapshot_check(fd, &arena, &header));
    CHECK_SLICE(header.cluster, slice_of("office"));
    CHECK_SLICE(header.digest, slice_of("7:ab"));
    CHECK_U64(header.index, 7);
    CHECK_U64(header.pending, 4);
    CHECK_OK(recovery_key_parse(slice_of(kept_key), &recovery));
    CHECK_OK(snapshot_open_key(&header, secret_slice(&recovery), &opened));
    CHECK(secret_equal(secret_slice(&opened), cluster_key()));
    CHECK_OK(snapshot_unpack(fd, secret_slice(&opened), out));
    uint8_t *left = content_of(out);
    uint8_t *right = content_of(image);
    CHECK(size_of(out) == 100 && memcmp(left, right, 100) == 0);
    free(left);
    free(right);
    secret_release(&recovery);
    secret_release(&opened);
    arena_release(&arena);
    (void)close(fd);
    (void)close(image);
    (void)close(out);
    scratch_remove(folder);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_sizes),          cmocka_unit_test(test_compressed),
        cmocka_unit_test(test_changed),        cmocka_unit_test(test_cut),
        cmocka_unit_test(test_moved),          cmocka_unit_test(test_keys),
        cmocka_unit_test(test_newer),          cmocka_unit_test(test_golden),
        cmocka_unit_test(test_x25519),         cmocka_unit_test(test_lasting),
        cmocka_unit_test(test_lasting_golden), cmocka_unit_test(test_formats),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
