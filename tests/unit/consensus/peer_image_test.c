/*
 * Transfers over the peer network: pieces are continued, and a backlog is verified or removed.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <fcntl.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/fault.h"
#include "image_file.h"
#include "peer_harness.h"
#include "toy_pieces.h"

#define BLOCK_SIZE 100000U /* Not a power of two, so that frames and blocks do not align. */

static const char head[TOY_HEAD_SIZE] = "the head of the state";

/* What the server has. A backlog has the same bytes as the state. */
static struct {
    uint64_t body_size;
    bool has_backlog;
    char backlog_folder[SCRATCH_PATH_SIZE];
    char backlog_path[SCRATCH_PATH_SIZE + 8];
    unsigned failure_count;
} image;

static struct status sender_open(void *context, struct buffer *held, void **sender)
{
    (void)context;
    return toy_sender_open(head, image.body_size, held, sender);
}

/* This comes before the loop runs, because 50 MB can take longer than a peer waits. */
static void write_backlog(void)
{
    scratch_make(image.backlog_folder);
    (void)snprintf(image.backlog_path, sizeof image.backlog_path, "%s/backlog",
                   image.backlog_folder);
    FILE *file = fopen(image.backlog_path, "w");
    CHECK(file != NULL && fwrite(head, sizeof head, 1, file) == 1);
    for (uint64_t i = 0; image.has_backlog && i < image.body_size; i++) {
        (void)putc_unlocked(toy_byte(i), file);
    }
    CHECK(fclose(file) == 0);
}

/* With toy_faults.fails, the file ends before its last byte. */
static int backlog_open(void *context, uint64_t node_id, uint64_t applied_index, uint64_t *size)
{
    (void)context;
    (void)node_id;
    CHECK_U64(applied_index, 7);
    if (!image.has_backlog) {
        return -1;
    }
    const int fd = open(image.backlog_path, O_RDONLY | O_CLOEXEC);
    CHECK(fd >= 0);
    *size = sizeof head + image.body_size + toy_faults.fails;
    return fd;
}

static void on_backlog_failed(void *context, uint64_t node_id, struct status reason)
{
    (void)context;
    (void)node_id;
    CHECK_CODE(reason, STATUS_IO);
    image.failure_count++;
}

struct fetched {
    struct peer_image image;
    unsigned answered;
    struct status status;
};

static void on_fetched(struct peer_image *request, struct status status)
{
    struct fetched *fetched = request->context;
    fetched->answered++;
    fetched->status = status;
}

struct scene {
    struct world world;
    struct node *a;
    struct node *b;
    struct machine machine;
    struct machine_pieces pieces;
    char folder[SCRATCH_PATH_SIZE];
    char path[SCRATCH_PATH_SIZE + 8];
};

static void scene_open(struct scene *scene, unsigned block_count)
{
    image.body_size = (uint64_t)block_count * BLOCK_SIZE;
    image.failure_count = 0;
    toy_faults.stalls = false;
    toy_faults.fails = false;
    toy_resumed_count = 0;
    scene->pieces = toy_pieces;
    scene->pieces.sender_open = sender_open;
    scene->machine = (struct machine){.pieces = &scene->pieces};
    write_backlog();
    scratch_make(scene->folder);
    (void)snprintf(scene->path, sizeof scene->path, "%s/image", scene->folder);
    world_open(&scene->world, 2);
    scene->a = &scene->world.nodes[0];
    scene->b = &scene->world.nodes[1];
    scene->world.options.machine = &scene->machine;
    scene->world.options.backlog_open = backlog_open;
    scene->world.options.on_backlog_failed = on_backlog_failed;
}

static void scene_close(struct scene *scene)
{
    world_close(&scene->world);
    scratch_remove(scene->folder);
    scratch_remove(image.backlog_folder);
}

static void fetch(struct scene *scene, const char *path, struct fetched *out)
{
    *out = (struct fetched){.image = {.context = out,
                                      .pieces_path = path,
                                      .backlog_path = path,
                                      .applied_index = 7,
                                      .needed_index = 9}};
    CHECK_OK(peer_image_fetch(scene->a->peers, &out->image, scene->b->node_id, on_fetched));
    CHECK_U64(out->answered, 0);
}

static void check_file(const char *path, unsigned block_count)
{
    char found[sizeof head];
    bool is_same = true;
    FILE *file = fopen(path, "r");
    CHECK(file != NULL && fread(found, sizeof found, 1, file) == 1);
    assert_memory_equal(found, head, sizeof found);
    for (uint64_t i = 0; i < (uint64_t)block_count * BLOCK_SIZE && is_same; i++) {
        is_same = (char)getc_unlocked(file) == toy_byte(i);
    }
    CHECK(is_same);
    CHECK(fgetc(file) == EOF);
    CHECK(fclose(file) == 0);
}

static void test_whole(void **state)
{
    static const unsigned rows[] = {0, 1, 500}; /* 500: 50 MB. */
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct scene scene;
        struct fetched fetched;
        struct sent sent;
        scene_open(&scene, rows[i]);
        node_open(scene.a);
        node_open(scene.b);
        node_connect(scene.a, scene.b);
        fetch(&scene, scene.path, &fetched);
        node_send(scene.a, scene.b, heartbeat(), &sent); /* Messages go on meanwhile. */
        CHECK_OK(sent.status);
        WORLD_RUN_UNTIL(&scene.world, fetched.answered == 1 && sent.answered == 1);
        CHECK_OK(fetched.status);
        CHECK_U64(fetched.image.kind, image.has_backlog ? PEER_BACKLOG : PEER_PIECES);
        check_file(scene.path, rows[i]);
        scene_close(&scene);
    }
}

static void test_rate(void **state)
{
    struct scene scene;
    struct fetched fetched;
    (void)state;
    scene_open(&scene, 20);
    scene.world.options.image_rate_max = 8000000;
    node_open(scene.a);
    node_open(scene.b);
    uint64_t began_ms = uv_now(&scene.world.loop);
    fetch(&scene, scene.path, &fetched);
    WORLD_RUN_UNTIL(&scene.world, fetched.answered == 1);
    CHECK_OK(fetched.status);
    CHECK(uv_now(&scene.world.loop) - began_ms >= 200); /* 2 MB at 8 MB/s, less the first burst. */
    check_file(scene.path, 20);
    scene_close(&scene);
}

static void test_refusals(void **state)
{
    static const struct {
        const char *name;
        bool fails;
        bool none;
        bool banned;
        enum status_code code;
    } rows[] = {
        {"the bytes cannot be read", true, false, false, STATUS_IO},
        {"no state here", false, true, false, STATUS_NOT_FOUND},
        {"not a member", false, false, true, STATUS_UNAUTHORIZED},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct scene scene;
        struct fetched fetched;
        check_row(rows[i].name);
        scene_open(&scene, 3);
        toy_faults.fails = rows[i].fails;
        scene.world.options.machine = rows[i].none ? NULL : &scene.machine;
        node_open(scene.a);
        node_open(scene.b);
        scene.a->banned = rows[i].banned;
        fetch(&scene, scene.path, &fetched);
        WORLD_RUN_UNTIL(&scene.world, fetched.answered == 1);
        CHECK_CODE(fetched.status, rows[i].code);
        CHECK((access(scene.path, F_OK) == 0) == (rows[i].fails && !image.has_backlog));
        CHECK_U64(image.failure_count, rows[i].fails && image.has_backlog);
        scene_close(&scene);
    }
}

static void test_busy(void **state)
{
    struct scene scene;
    struct fetched fetched[PEER_IMAGES_MAX + 1];
    char paths[PEER_IMAGES_MAX + 1][sizeof scene.path + 2];
    (void)state;
    scene_open(&scene, 3);
    toy_faults.stalls = true;
    node_open(scene.a);
    node_open(scene.b);
    for (int i = 0; i <= PEER_IMAGES_MAX; i++) {
        (void)snprintf(paths[i], sizeof paths[i], "%s%d", scene.path, i);
        fetch(&scene, paths[i], &fetched[i]);
    }
    unsigned answered = 0;
    while (answered == 0) {
        CHECK(uv_run(&scene.world.loop, UV_RUN_ONCE) != 0);
        for (int i = 0; i <= PEER_IMAGES_MAX; i++) {
            answered += fetched[i].answered;
        }
    }
    CHECK_U64(answered, 1);
    toy_faults.stalls = false;
    unsigned good = 0;
    unsigned busy = 0;
    for (int i = 0; i <= PEER_IMAGES_MAX; i++) {
        WORLD_RUN_UNTIL(&scene.world, fetched[i].answered == 1);
        good += fetched[i].status.code == STATUS_OK;
        busy += fetched[i].status.code == STATUS_BUSY;
    }
    CHECK(good == PEER_IMAGES_MAX && busy == 1);
    scene_close(&scene);
}

/* Run until this much of the transfer has been received. */
static void run_until_received(struct scene *scene, uint64_t size)
{
    struct peer_transfer transfers[PEER_TRANSFERS_MAX];
    do {
        CHECK(uv_run(&scene->world.loop, UV_RUN_ONCE) != 0);
    } while (peers_transfers(scene->a->peers, transfers) != 1 || transfers[0].done_size < size);
    CHECK(!transfers[0].sending && transfers[0].node_id == scene->b->node_id);
    CHECK(transfers[0].total_size == image.body_size + (image.has_backlog ? sizeof head : 0));
    CHECK_U64(peers_transfers(scene->b->peers, transfers), 1);
    CHECK(transfers[0].sending && transfers[0].node_id == scene->a->node_id);
    CHECK(transfers[0].is_backlog == image.has_backlog);
}

static uint64_t size_of(const char *path)
{
    struct stat file;
    return stat(path, &file) == 0 ? (uint64_t)file.st_size : 0;
}

enum interruption {
    CANCELLED,
    SERVER_RESTARTS,
    FETCHER_RESTARTS,
    SERVER_STALLS,
    FETCHER_BANNED,
};

static void interrupt(struct scene *scene, struct fetched *fetched, enum interruption how)
{
    if (how == SERVER_RESTARTS) {
        node_close(scene->b);
    } else if (how == FETCHER_RESTARTS) {
        node_close(scene->a);
        CHECK_U64(fetched->answered, 1);
    } else if (how == SERVER_STALLS) {
        peers_set_image_rate(scene->b->peers, 1);
    } else if (how == FETCHER_BANNED) {
        scene->a->banned = true;
        peers_review(scene->b->peers);
    } else {
        peer_image_cancel(&fetched->image);
        CHECK_U64(fetched->answered, 0);
    }
}

static void prepare_second_try(struct scene *scene, enum interruption how)
{
    scene->a->banned = false;
    if (how == SERVER_RESTARTS) {
        node_open(scene->b);
    } else if (how == FETCHER_RESTARTS) {
        node_open(scene->a);
    } else if (how == SERVER_STALLS) {
        peers_set_image_rate(scene->b->peers, 0);
    }
}

/* Ended half way by each of those who can; then tried again. Pieces are gone on with. */
static void test_interrupted(void **state)
{
    static const struct {
        const char *name;
        enum status_code code;
    } rows[] = {
        [CANCELLED] = {"cancelled", STATUS_UNKNOWN},
        [SERVER_RESTARTS] = {"the server restarts", STATUS_IO},
        [FETCHER_RESTARTS] = {"the fetcher restarts", STATUS_UNKNOWN},
        [SERVER_STALLS] = {"the server stalls", STATUS_TIMEOUT},
        [FETCHER_BANNED] = {"the server bans the fetcher", STATUS_UNAUTHORIZED},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct scene scene;
        struct fetched fetched;
        if (i == SERVER_STALLS && !image.has_backlog) {
            continue; /* A sender of pieces may be silent while it answers pings: test_slow_disk. */
        }
        check_row(rows[i].name);
        scene_open(&scene, 50);
        scene.world.options.dead_ms = i == SERVER_STALLS ? 2000 : 20000;
        scene.world.options.image_rate_max = 20000000;
        node_open(scene.a);
        node_open(scene.b);
        fetch(&scene, scene.path, &fetched);
        run_until_received(&scene, 1000000);
        interrupt(&scene, &fetched, (enum interruption)i);
        WORLD_RUN_UNTIL(&scene.world, fetched.answered == 1);
        CHECK_CODE(fetched.status, rows[i].code);
        uint64_t part_size = size_of(scene.path);
        CHECK((part_size == 0) == image.has_backlog && part_size < UINT64_C(50) * BLOCK_SIZE);

        prepare_second_try(&scene, (enum interruption)i);
        fetch(&scene, scene.path, &fetched);
        WORLD_RUN_UNTIL(&scene.world, fetched.answered == 1);
        CHECK_OK(fetched.status);
        check_file(scene.path, 50);
        CHECK_U64(toy_resumed_count, !image.has_backlog);
        scene_close(&scene);
    }
}

/* While the sender reads its store, which may take long, the connection lives. */
static void test_slow_disk(void **state)
{
    struct scene scene;
    struct fetched fetched;
    (void)state;
    scene_open(&scene, 3);
    toy_faults.stalls = true;
    scene.world.options.dead_ms = 1000;
    node_open(scene.a);
    node_open(scene.b);
    fetch(&scene, scene.path, &fetched);
    uint64_t began_ms = uv_now(&scene.world.loop);
    WORLD_RUN_UNTIL(&scene.world, uv_now(&scene.world.loop) - began_ms > 2000);
    CHECK_U64(fetched.answered, 0);
    toy_faults.stalls = false;
    WORLD_RUN_UNTIL(&scene.world, fetched.answered == 1);
    CHECK_OK(fetched.status);
    scene_close(&scene);
}

static void test_disk_full(void **state)
{
    static const int visits[] = {0, 1, 3};
    (void)state;
    for (size_t i = 0; i < sizeof visits / sizeof visits[0]; i++) {
        struct scene scene;
        struct fetched fetched;
        scene_open(&scene, 50);
        node_open(scene.a);
        node_open(scene.b);
        fault_arm(FAULT_IMAGE_WRITE, visits[i], 1);
        fetch(&scene, scene.path, &fetched);
        WORLD_RUN_UNTIL(&scene.world, fetched.answered == 1);
        CHECK_U64((uint64_t)fault_reset(), 1);
        CHECK_CODE(fetched.status, STATUS_FULL);
        CHECK(access(scene.path, F_OK) != 0);
        scene_close(&scene);
    }
    struct scene scene;
    struct fetched fetched;
    scene_open(&scene, 1);
    node_open(scene.a);
    node_open(scene.b);
    fetch(&scene, "/no/such/folder/image", &fetched);
    WORLD_RUN_UNTIL(&scene.world, fetched.answered == 1);
    CHECK_CODE(fetched.status, STATUS_NOT_FOUND);
    scene_close(&scene);
}

/* Each step fails once, and the next attempt succeeds. */
static void test_failed_steps(void **state)
{
    static const enum fault_point points[] = {FAULT_IMAGE_SERVE, FAULT_IMAGE_SYNC};
    (void)state;
    for (size_t i = 0; i < sizeof points / sizeof points[0]; i++) {
        struct scene scene;
        struct fetched fetched;
        check_row(fault_name(points[i]));
        scene_open(&scene, 3);
        node_open(scene.a);
        node_open(scene.b);
        fault_arm(points[i], 0, 1);
        fetch(&scene, scene.path, &fetched);
        WORLD_RUN_UNTIL(&scene.world, fetched.answered == 1);
        CHECK_U64((uint64_t)fault_reset(), 1);
        CHECK_CODE(fetched.status, STATUS_IO);
        CHECK(access(scene.path, F_OK) != 0);
        fetch(&scene, scene.path, &fetched);
        WORLD_RUN_UNTIL(&scene.world, fetched.answered == 1);
        CHECK_OK(fetched.status);
        check_file(scene.path, 3);
        scene_close(&scene);
    }
}

/* A backlog that is not what its checksum says, through the file's own door. */
struct finished {
    unsigned count;
    unsigned closed;
    struct status status;
};

static void on_progress(void *context, struct status status)
{
    (void)context;
    CHECK_OK(status);
}

static void on_finished(void *context, struct status status)
{
    struct finished *finished = context;
    finished->count++;
    finished->status = status;
}

static void on_file_closed(void *context)
{
    struct finished *finished = context;
    finished->closed++;
}

static const struct image_file_handlers file_handlers = {
    .on_progress = on_progress,
    .on_finished = on_finished,
};

static void test_corrupt(void **state)
{
    /* SHA-256 of "abc" (FIPS 180-4). */
    static const uint8_t digest[32] = {0xba, 0x78, 0x16, 0xbf, 0x8f, 0x01, 0xcf, 0xea,
                                       0x41, 0x41, 0x40, 0xde, 0x5d, 0xae, 0x22, 0x23,
                                       0xb0, 0x03, 0x61, 0xa3, 0x96, 0x17, 0x7a, 0x9c,
                                       0xb4, 0x10, 0xff, 0x61, 0xf2, 0x00, 0x15, 0xad};
    static const struct {
        const char *name;
        const char *bytes;
        uint64_t size;
        enum status_code code;
    } rows[] = {
        {"good", "abc", 3, STATUS_OK},
        {"other bytes", "abd", 3, STATUS_CORRUPT},
        {"other size", "abc", 4, STATUS_CORRUPT},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct scene scene;
        struct image_file *file = NULL;
        struct finished finished = {0};
        bool full = false;
        check_row(rows[i].name);
        scene_open(&scene, 0);
        CHECK_OK(image_file_open(&scene.world.loop, scene.path, &file_handlers, &finished, &file));
        CHECK_OK(image_file_add(file, slice_of(rows[i].bytes), &full));
        CHECK(!full);
        image_file_finish(file, rows[i].size, digest);
        WORLD_RUN_UNTIL(&scene.world, finished.count == 1);
        CHECK_CODE(finished.status, rows[i].code);
        image_file_close(file, on_file_closed);
        WORLD_RUN_UNTIL(&scene.world, finished.closed == 1);
        CHECK((access(scene.path, F_OK) == 0) == (rows[i].code == STATUS_OK));
        scene_close(&scene);
    }
}

static int with_pieces(void **state)
{
    (void)state;
    image.has_backlog = false;
    return 0;
}

static int with_backlog(void **state)
{
    (void)state;
    image.has_backlog = true;
    return 0;
}

int main(void)
{
    (void)signal(SIGPIPE, SIG_IGN); /* As every program here must. */
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(test_whole, with_pieces),
        cmocka_unit_test_setup(test_whole, with_backlog),
        cmocka_unit_test_setup(test_rate, with_pieces),
        cmocka_unit_test_setup(test_rate, with_backlog),
        cmocka_unit_test_setup(test_refusals, with_pieces),
        cmocka_unit_test_setup(test_refusals, with_backlog),
        cmocka_unit_test_setup(test_interrupted, with_pieces),
        cmocka_unit_test_setup(test_interrupted, with_backlog),
        cmocka_unit_test_setup(test_busy, with_pieces),
        cmocka_unit_test_setup(test_slow_disk, with_pieces),
        cmocka_unit_test_setup(test_disk_full, with_backlog),
        cmocka_unit_test_setup(test_failed_steps, with_backlog),
        cmocka_unit_test(test_corrupt),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
