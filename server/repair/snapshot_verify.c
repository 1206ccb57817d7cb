/*
 * Verifying a snapshot with its key.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "snapshot_verify.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/temp_file.h"
#include "node/suspension.h"
#include "node/view_text.h"
#include "piece_unpacker.h"
#include "restore_pause.h"
#include "sealed_snapshot.h"
#include "store/store.h"

#define MIB (UINT64_C(1) << 20U)
#define SPARE_SIZE (64 * MIB) /* Left free on the disk: a node's data may be there, too. */
#define INPUT_SIZE 262144U

struct verification {
    int file; /* -1: the backup comes on standard input. */
    struct arena arena;
    struct snapshot_header header;
    struct secret key;
    struct secret keys;
    char folder[PATH_MAX];
    struct buffer *settings;
};

/* Fewer than `size` bytes come only at the end of the input. */
static struct status read_input(void *out, size_t size, size_t *count)
{
    for (*count = 0; *count < size;) {
        const ssize_t got = read(STDIN_FILENO, (char *)out + *count, size - *count);
        if (got <= 0) {
            return got == 0 ? OK : fail_errno(errno, "read the input");
        }
        *count += (size_t)got;
    }
    return OK;
}

static struct status read_key(struct verification *verification)
{
    char text[RECOVERY_KEY_TEXT_SIZE_MAX];
    size_t size = 0;
    struct status status = read_input(text, sizeof text, &size);
    if (!failed(status)) {
        status = recovery_key_parse((struct slice){text, strnlen(text, size)}, &verification->key);
    }
    secret_wipe(text, sizeof text);
    return status.code == STATUS_INVALID ? fail(STATUS_REFUSED, "%s", status.message) : status;
}

static struct status open_keys(struct verification *verification)
{
    const struct status status = snapshot_open_key(
        &verification->header, secret_slice(&verification->key), &verification->keys);
    return status.code == STATUS_INVALID ? fail(STATUS_REFUSED, "%s", status.message) : status;
}

/* Pages may be filled differently than in the store that was saved. */
static size_t map_size_of(const struct snapshot_header *header)
{
    return 2 * (header->image_size / MIB) * MIB + SPARE_SIZE;
}

static struct status unpack_input(struct verification *verification, int image)
{
    static uint8_t bytes[INPUT_SIZE];
    char path[32];
    (void)snprintf(path, sizeof path, "/proc/self/fd/%d", image);
    const struct piece_builder_options file = {
        .path = path, .map_size = map_size_of(&verification->header), .is_scratch = true};
    struct piece_unpacker *unpacker = NULL;
    struct status status = piece_unpacker_open(&verification->header,
                                               secret_slice(&verification->keys), &file, &unpacker);
    for (size_t size = sizeof bytes; !failed(status) && size == sizeof bytes;) {
        status = read_input(bytes, sizeof bytes, &size);
        if (!failed(status)) {
            status = piece_unpacker_add(unpacker, (struct slice){bytes, size});
        }
    }
    if (!failed(status)) {
        status = piece_unpacker_check_end(unpacker);
    }
    piece_unpacker_close(unpacker);
    return status;
}

static struct status check_secrets(struct verification *verification, struct store *store)
{
    struct codec_list all = {0};
    uint8_t hash[STORE_HASH_SIZE];
    const struct slice key = snapshot_cluster_key(&verification->keys);
    struct status status = store_sealed(store, &verification->arena, &all, hash);
    const struct sealed_view *secrets = all.items;
    for (size_t i = 0; i < all.count && !failed(status); i++) {
        struct secret plain = {0};
        status = seal_open(key, &secrets[i].purpose, secrets[i].sealed, &plain);
        secret_release(&plain);
    }
    return failed(status) ? wrap(status, "open the backup's secrets") : OK;
}

static struct status read_settings(struct verification *verification, struct store *store)
{
    struct rpc_resumed view = {0};
    const struct status status =
        restore_pause_settings(store, &verification->arena, &view.settings);
    if (failed(status)) {
        return status;
    }
    return codec_encode(&rpc_resumed_codec, CODEC_NAMES, &view, verification->settings);
}

static struct status check_state(struct verification *verification)
{
    const struct snapshot_header *header = &verification->header;
    const struct store_options options = {
        .directory = verification->folder,
        .map_size_max = map_size_of(header),
        .read_only = true,
    };
    struct store_report report;
    struct store_digest digest;
    struct store *store = NULL;
    struct status status = store_verify(&options, &report);
    if (!failed(status)) {
        status = store_open(&options, &store);
    }
    if (!failed(status) && header->pieces > 0) {
        store_digest(store, &digest);
    } else if (!failed(status)) {
        status = store_digest_deep(store, &digest);
    }
    if (!failed(status) &&
        (store_applied_index(store) != header->index ||
         !slice_equal(view_digest(&digest, &verification->arena), header->digest))) {
        status = fail(STATUS_CORRUPT, "the state is not the one that the header describes");
    }
    if (!failed(status)) {
        status = check_secrets(verification, store);
    }
    if (!failed(status)) {
        status = read_settings(verification, store);
    }
    store_close(store);
    return status;
}

/* LMDB wants a folder. It gets a link to the open file, so that even a kill leaves no data behind. */
static struct status check_image(struct verification *verification, const char *parent, int image)
{
    char link[PATH_MAX + 16];
    char target[32];
    (void)snprintf(verification->folder, PATH_MAX, "%.4000s/muster-verify-XXXXXX", parent);
    if (mkdtemp(verification->folder) == NULL) {
        return fail_errno(errno, "make a folder in %s", parent);
    }
    (void)snprintf(link, sizeof link, "%s/data.mdb", verification->folder);
    (void)snprintf(target, sizeof target, "/proc/self/fd/%d", image);
    struct status status =
        symlink(target, link) == 0 ? check_state(verification) : fail_errno(errno, "make %s", link);
    (void)unlink(link);
    (void)snprintf(link, sizeof link, "%s/lock.mdb", verification->folder);
    (void)unlink(link);
    (void)rmdir(verification->folder);
    return status;
}

static struct status check_body(struct verification *verification)
{
    struct disk_space space;
    const char *parent = temp_file_folder();
    const uint64_t needed = verification->header.image_size + SPARE_SIZE;
    if (!failed(disk_space_of(parent, &space)) && space.free < needed) {
        return fail(STATUS_FULL,
                    "%.100s has %llu MiB free, %llu are needed\nName another folder in TMPDIR.",
                    parent, (unsigned long long)(space.free / MIB),
                    (unsigned long long)(needed / MIB));
    }
    const int image = temp_file_open(parent);
    if (image < 0) {
        return fail_errno(errno, "make a file in %s", parent);
    }
    struct status status =
        verification->file < 0
            ? unpack_input(verification, image)
            : snapshot_unpack(verification->file, secret_slice(&verification->keys), image);
    if (!failed(status)) {
        status = check_image(verification, parent, image);
    }
    (void)close(image);
    return status;
}

static struct status read_front(struct verification *verification)
{
    size_t size = 0;
    uint8_t *front = arena_alloc(&verification->arena, SNAPSHOT_FRONT_SIZE, 1);
    const struct status status = read_input(front, SNAPSHOT_FRONT_SIZE, &size);
    if (failed(status)) {
        return status;
    }
    return snapshot_header_decode((struct slice){front, size}, &verification->arena,
                                  &verification->header, &size);
}

static struct status verify(struct verification *verification, bool is_key_only)
{
    size_t lead_size = 0;
    struct status status = read_key(verification);
    if (!failed(status)) {
        status = verification->file < 0
                     ? read_front(verification)
                     : snapshot_read_header(verification->file, &verification->arena,
                                            &verification->header, &lead_size);
    }
    if (!failed(status)) {
        status = open_keys(verification);
    }
    if (!failed(status) && !is_key_only) {
        status = check_body(verification);
    }
    secret_release(&verification->key);
    secret_release(&verification->keys);
    arena_release(&verification->arena);
    return status;
}

static int tell(struct status status, struct buffer *settings)
{
    const struct slice output = failed(status) ? slice_of(status.message) : buffer_slice(settings);
    if (output.size > 0) {
        (void)fwrite(output.data, 1, output.size, stdout);
    }
    buffer_release(settings);
    return (int)status.code;
}

int snapshot_verify_main(const char *path)
{
    struct buffer settings = {0};
    struct verification verification = {.file = open(path, O_RDONLY | O_CLOEXEC),
                                        .settings = &settings};
    if (verification.file < 0) {
        return tell(fail_errno(errno, "open %s", path), &settings);
    }
    const struct status status = verify(&verification, false);
    (void)close(verification.file);
    return tell(status, &settings);
}

int snapshot_verify_input_main(bool is_key_only)
{
    struct buffer settings = {0};
    struct verification verification = {.file = -1, .settings = &settings};
    return tell(verify(&verification, is_key_only), &settings);
}
