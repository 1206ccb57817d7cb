/*
 * Reading the store whole at the start: a small one before it is opened, a large one behind it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "inspector.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "node/daemon.h"
#include "node/machine.h"
#include "store/refusal.h"
#include "store_fixture.h"
#include "store_state.h"

#define RECORDS 400
#define LARGE ((off_t)5 << 28U) /* A file may be larger than what is in it. */
#define WAIT_MS 60000

struct scene {
    struct fixture fixture;
    struct inspector inspector;
    struct daemon daemon;
    char data[SCRATCH_PATH_SIZE + 16];
    char mark[SCRATCH_PATH_SIZE + 16];
};

static struct status failure; /* What the daemon was told. */

static void on_fail(struct daemon *daemon, struct status reason)
{
    (void)daemon;
    failure = reason;
}

static const struct daemon_ops ops = {.fail = on_fail};

static bool child_stalls;

/* The child lowers its priority when the store may be opened: a slow one is held there. */
/* NOLINTBEGIN(*-reserved-identifier,readability-identifier-naming): the linker's name. */
__typeof__(setpriority) __wrap_setpriority;

int __wrap_setpriority(__priority_which_t which, id_t who, int priority)
{
    (void)which;
    (void)who;
    (void)priority;
    return child_stalls ? pause() : 0;
}
/* NOLINTEND(*-reserved-identifier,readability-identifier-naming) */

static void close_store(struct scene *scene)
{
    CHECK_OK(store_sync(scene->fixture.store));
    store_close(scene->fixture.store);
    scene->fixture.store = NULL;
}

static void scene_open(struct scene *scene, bool large)
{
    *scene = (struct scene){.daemon = {.ops = &ops, .inspector = &scene->inspector}};
    failure = OK;
    fixture_open(&scene->fixture);
    fixture_form(&scene->fixture);
    for (uint64_t i = 1; i <= RECORDS; i++) {
        CHECK_U64(fixture_apply(&scene->fixture, record_command(i)), REFUSAL_NONE);
    }
    close_store(scene);
    (void)snprintf(scene->data, sizeof scene->data, "%s/data.mdb", scene->fixture.directory);
    (void)snprintf(scene->mark, sizeof scene->mark, "%s/unread", scene->fixture.directory);
    CHECK(!large || truncate(scene->data, LARGE) == 0);
}

static void scene_close(struct scene *scene)
{
    (void)unlink(scene->data);
    CHECK_OK(store_open(&scene->fixture.options, &scene->fixture.store));
    fixture_close(&scene->fixture);
}

static struct status begin(struct scene *scene)
{
    return inspector_begin(&scene->inspector, scene->fixture.directory, &scene->fixture.options);
}

/* Step until it has read everything. */
static void await_end(struct scene *scene)
{
    struct pollfd result = {.fd = scene->inspector.verification.fd, .events = POLLIN};
    CHECK(poll(&result, 1, WAIT_MS) == 1);
    inspector_step(&scene->inspector, &scene->daemon);
    CHECK(scene->inspector.verification.child == 0);
}

/* Change a byte of a record, wherever it stands in the file. */
static void spoil(struct scene *scene, const char *needle)
{
    static char bytes[8 << 20U];
    int fd = open(scene->data, O_RDWR);
    ssize_t size = pread(fd, bytes, sizeof bytes, 0);
    CHECK(fd >= 0 && size > 0);
    char *at = bytes;
    while ((at = memmem(at, (size_t)(bytes + size - at), needle, strlen(needle))) != NULL) {
        *at = 'x';
        CHECK(pwrite(fd, at, 1, at - bytes) == 1);
    }
    CHECK(close(fd) == 0);
}

static void test_small(void **state)
{
    struct scene scene;
    (void)state;
    scene_open(&scene, false);
    CHECK_OK(begin(&scene));
    CHECK(scene.inspector.verification.child == 0);
    CHECK(access(scene.mark, F_OK) != 0);
    spoil(&scene, "body of 77");
    CHECK_CODE(begin(&scene), STATUS_CORRUPT);
    scene_close(&scene);
}

static void test_large(void **state)
{
    struct scene scene;
    (void)state;
    scene_open(&scene, true);
    check_row("opened while it is read");
    CHECK_OK(begin(&scene));
    CHECK(scene.inspector.verification.child != 0);
    CHECK_OK(store_open(&scene.fixture.options, &scene.fixture.store));
    CHECK_U64(fixture_apply(&scene.fixture, record_command(RECORDS + 1)), REFUSAL_NONE);
    await_end(&scene);
    CHECK_OK(failure);
    CHECK(access(scene.mark, F_OK) != 0);
    close_store(&scene);

    check_row("a power cut during the reading does not delay the next start");
    for (int i = 0; i < 2; i++) {
        CHECK_OK(begin(&scene));
        CHECK(scene.inspector.verification.child != 0);
        store_verify_cancel(&scene.inspector.verification);
    }
    inspector_stop(&scene.inspector);

    check_row("after a crash, one start reads first");
    inspector_set_mark(scene.mark);
    CHECK_OK(begin(&scene));
    CHECK(scene.inspector.verification.child == 0);
    CHECK(access(scene.mark, F_OK) != 0);

    check_row("what is found behind the start is damage");
    spoil(&scene, "body of 77");
    CHECK_OK(begin(&scene));
    await_end(&scene);
    CHECK_CODE(failure, STATUS_CORRUPT);

    check_row("the mark stays while the store is damaged");
    inspector_set_mark(scene.mark);
    CHECK_CODE(begin(&scene), STATUS_CORRUPT);
    CHECK_CODE(begin(&scene), STATUS_CORRUPT);
    scene_close(&scene);
}

static void begin_slowly(struct scene *scene)
{
    scene_open(scene, true);
    child_stalls = true;
    CHECK_OK(begin(scene));
    child_stalls = false;
    CHECK_OK(store_open(&scene->fixture.options, &scene->fixture.store));
    scene->daemon.store = scene->fixture.store;
}

static int count_reader(const char *line, void *count)
{
    *(unsigned *)count += strpbrk(line, "0123456789") != NULL;
    return 0;
}

/* While there is one, LMDB uses no freed page again. */
static unsigned readers(const struct scene *scene)
{
    unsigned count = 0;
    CHECK(mdb_reader_list(scene->fixture.store->env, count_reader, &count) >= 0);
    return count;
}

static void test_slow(void **state)
{
    struct scene scene;
    (void)state;
    check_row("to be slow is no damage");
    begin_slowly(&scene);
    scene.inspector.begun_ms = 0;
    inspector_step(&scene.inspector, &scene.daemon);
    CHECK_U64(readers(&scene), 1);

    check_row("it is given up when the file grows");
    CHECK(truncate(scene.data, 2 * LARGE) == 0);
    inspector_step(&scene.inspector, &scene.daemon);
    CHECK_U64(readers(&scene), 0);
    CHECK_OK(failure);
    CHECK(access(scene.mark, F_OK) != 0);
    fixture_close(&scene.fixture);
}

static void test_ended_by_signal(void **state)
{
    static const struct {
        const char *name;
        int signal;
        enum status_code code;
    } rows[] = {
        {"memory is short", SIGKILL, STATUS_OK},
        {"it runs in circles", SIGXCPU, STATUS_CORRUPT},
    };
    (void)state;
    CHECK(setrlimit(RLIMIT_CORE, &(struct rlimit){0}) == 0);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct scene scene;
        check_row(rows[i].name);
        begin_slowly(&scene);
        CHECK(kill(scene.inspector.verification.child, rows[i].signal) == 0);
        await_end(&scene);
        CHECK_CODE(failure, rows[i].code);
        CHECK_U64(readers(&scene), 0);
        fixture_close(&scene.fixture);
    }
}

/* After an odd and an even number of commits: LMDB chooses its meta page by that. */
static void test_image_meanwhile(void **state)
{
    (void)state;
    for (uint64_t commits = 1; commits <= 2; commits++) {
        struct scene scene;
        struct buffer manifest = {0};
        char image[SCRATCH_PATH_SIZE + 16];
        begin_slowly(&scene);
        struct store *store = scene.fixture.store;
        for (uint64_t i = 1; i <= commits; i++) {
            CHECK_U64(fixture_apply(&scene.fixture, record_command(RECORDS + i)), REFUSAL_NONE);
            CHECK_OK(store_flush(store));
        }
        uint64_t index = store_applied_index(store);
        (void)snprintf(image, sizeof image, "%s/image", scene.fixture.directory);
        CHECK_OK(machine_manifest(store, index, &manifest));
        fixture_write_image(&scene.fixture, image);
        const struct machine machine = machine_of(&scene.daemon);
        CHECK_OK(machine.image_install(machine.context, image, buffer_slice(&manifest)));
        CHECK_U64(store_applied_index(store), index);
        buffer_release(&manifest);
        fixture_close(&scene.fixture);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_small),
        cmocka_unit_test(test_large),
        cmocka_unit_test(test_slow),
        cmocka_unit_test(test_ended_by_signal),
        cmocka_unit_test(test_image_meanwhile),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
