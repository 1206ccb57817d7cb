/*
 * Replacing small files: modes, leftovers, links and long paths.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/file.h"

#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>

#include "scratch.h"

static void check_file(const char *path, const char *text, unsigned mode)
{
    struct buffer bytes = {0};
    struct stat facts;
    CHECK_CODE(file_read(path, strlen(text) - 1, &bytes), STATUS_INVALID);
    CHECK_OK(file_read(path, strlen(text), &bytes));
    CHECK_SLICE(buffer_slice(&bytes), slice_of(text));
    CHECK(lstat(path, &facts) == 0);
    CHECK_U64(facts.st_mode & 0777U, mode);
    buffer_release(&bytes);
}

static void enter(char folder[SCRATCH_PATH_SIZE])
{
    scratch_make(folder);
    CHECK(chdir(folder) == 0);
    (void)umask(022);
}

static void leave(const char *folder)
{
    CHECK(chdir("/") == 0);
    scratch_remove(folder);
}

static void test_replacing(void **state)
{
    const gid_t group = getegid();
    const struct {
        const char *name;
        struct file_options options;
        int (*plant)(const char *, const char *);
        const char *planted;
        unsigned mode;
    } rows[] = {
        {"link as the file", {0}, symlink, "file", 0600},
        {"link as a leftover", {0}, symlink, "file.new", 0600},
        {"readable leftover", {0}, link, "file.new", 0600},
        {"ordinary", {.is_ordinary = true}, symlink, "file.new", 0644},
        {"group and draft", {.readers = &group, .draft = ".draft"}, link, "file.new", 0640},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char folder[SCRATCH_PATH_SIZE];
        check_row(rows[i].name);
        enter(folder);
        CHECK_OK(file_write("other", slice_of("not ours")));
        CHECK(chmod("other", 0666) == 0 && rows[i].plant("other", rows[i].planted) == 0);
        CHECK_OK(file_replace("file", slice_of("new"), &rows[i].options));
        check_file("file", "new", rows[i].mode);
        check_file("other", "not ours", 0666);
        CHECK_U64(file_is_there(".", "file.new"), rows[i].options.draft != NULL);
        leave(folder);
    }
}

static void test_failures(void **state)
{
    char folder[SCRATCH_PATH_SIZE];
    (void)state;
    check_row("failures");
    enter(folder);
    CHECK_CODE(file_write("missing/file", slice_of("new")), STATUS_NOT_FOUND);
    CHECK_OK(file_write("file", slice_of("old")));
    CHECK_OK(file_make_folder("file.new"));
    CHECK_CODE(file_write("file", slice_of("new")), STATUS_IO);
    check_file("file", "old", 0600);
    CHECK_CODE(file_write("file.new", slice_of("new")), STATUS_IO);
    CHECK(!file_is_there(".", "file.new.new"));
    leave(folder);
}

static void test_long_paths(void **state)
{
    char folder[SCRATCH_PATH_SIZE];
    char path[PATH_MAX] = ".";
    (void)state;
    check_row("long paths");
    enter(folder);
    memset(path + 1, '/', 1000);
    CHECK(!file_is_there(path, "f"));
    path[1001] = 'f';
    CHECK_OK(file_write(path, slice_of("old")));
    memset(path + 1, '/', PATH_MAX - 3);
    path[PATH_MAX - 2] = 'f';
    CHECK_CODE(file_write(path, slice_of("new")), STATUS_IO);
    check_file("f", "old", 0600);
    leave(folder);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_replacing),
                                       cmocka_unit_test(test_failures),
                                       cmocka_unit_test(test_long_paths)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
