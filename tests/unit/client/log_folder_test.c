/*
 * Reading folders that appliances push files into: order, restarts, compressed files, files of other kinds.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include <zlib.h>

#include "log_files.h"
#include "log_follow.h"
#include "log_unpack.h"
#include "scratch.h"

#define FIRST "mail.@20200302T100000.s"
#define SECOND "mail.@20200302T160000.s"
#define THIRD "mail.@20200302T220000.s"
#define LINE(text) "Mon Mar  2 10:00:00 2020 Info: " text "\n"

struct place {
    char folder[SCRATCH_PATH_SIZE];
    char checkpoint[PATH_MAX];
};

static void place_make(struct place *place)
{
    scratch_make(place->folder);
    (void)snprintf(place->checkpoint, sizeof(place->checkpoint), "%s/state", place->folder);
}

/* Changed at `at_s`; 0: now. */
static void write_file(const struct place *place, const char *name, struct slice text, time_t at_s)
{
    char path[PATH_MAX];
    (void)snprintf(path, sizeof(path), "%s/%s", place->folder, name);
    int file = open(path, O_WRONLY | O_CREAT | O_APPEND, 0600);
    CHECK(file >= 0 && fchmod(file, 0644) == 0);
    CHECK(write(file, text.data, text.size) == (ssize_t)text.size);
    struct timespec times[2] = {{.tv_sec = at_s}, {.tv_sec = at_s}};
    CHECK(at_s == 0 || futimens(file, times) == 0);
    close(file);
}

static bool exists(const struct place *place, const char *name)
{
    char path[PATH_MAX];
    (void)snprintf(path, sizeof(path), "%s/%s", place->folder, name);
    return access(path, F_OK) == 0;
}

static void write_packed(const struct place *place, const char *name, struct slice text)
{
    char path[PATH_MAX];
    (void)snprintf(path, sizeof(path), "%s/%s", place->folder, name);
    gzFile file = gzopen(path, "wb");
    CHECK(file != NULL && gzwrite(file, text.data, (unsigned)text.size) == (int)text.size);
    CHECK(gzclose(file) == Z_OK);
    CHECK(utimensat(AT_FDCWD, path, (struct timespec[2]){{.tv_sec = 100}, {.tv_sec = 100}}, 0) ==
          0);
}

static struct log_follow *open_with(const struct place *place,
                                    const struct log_folder_options *options)
{
    struct log_follow *follow = NULL;
    struct buffer context = {0};
    CHECK_OK(log_follow_open(place->folder, place->checkpoint, &context, &follow));
    CHECK_OK(log_follow_choose(follow, options));
    buffer_release(&context);
    return follow;
}

static struct log_follow *open_folder(const struct place *place, bool removes)
{
    return open_with(place,
                     &(struct log_folder_options){.kind = LOG_KIND_MAIL, .removes = removes});
}

/* Everything there is now, as one text. */
static void check_reads(struct log_follow *follow, const char *expected)
{
    struct buffer all = {0};
    struct slice chunk;
    do {
        CHECK_OK(log_follow_read(follow, &chunk));
        CHECK(chunk.size == 0 || buffer_try_append(&all, chunk.data, chunk.size));
    } while (chunk.size > 0);
    CHECK_SLICE(buffer_slice(&all), slice_of(expected));
    buffer_release(&all);
}

static void save_all(struct log_follow *follow)
{
    CHECK_OK(log_follow_save(follow, log_follow_position(follow), slice_of("context")));
}

/* By the time in the name, whatever order they came in, and each once. */
static void test_order_and_restart(void **state)
{
    (void)state;
    struct place place;
    place_make(&place);
    struct log_follow *follow = open_folder(&place, false);
    check_reads(follow, "");
    save_all(follow); /* Nothing was read yet. */
    log_follow_close(follow);

    write_file(&place, SECOND, slice_of("two"), 100); /* Its last line has no end. */
    write_file(&place, FIRST, slice_of("one\n"), 200);
    write_file(&place, ".hidden", slice_of("no\n"), 50);
    write_file(&place, "mail.part", slice_of("no\n"), 50);
    follow = open_folder(&place, false);
    check_reads(follow, "one\ntwo");
    CHECK_U64(log_follow_counts(follow)->gaps, 0);
    write_file(&place, THIRD, slice_of("three\n"), 300);
    check_reads(follow, "\nthree\n");
    save_all(follow);
    log_follow_close(follow);

    follow = open_folder(&place, false);
    check_reads(follow, "");
    write_file(&place, "mail.@20200302T110000.s", slice_of("late\n"), 400);
    check_reads(follow, "late\n");
    log_follow_close(follow); /* Without a checkpoint: it comes again. */
    follow = open_folder(&place, false);
    check_reads(follow, "late\n");
    CHECK_U64(log_follow_counts(follow)->gaps, 0);
    log_follow_close(follow);
    scratch_remove(place.folder);
}

/* A file is read when it is whole; what comes to it after that is not lost. */
static void test_files_being_written(void **state)
{
    (void)state;
    struct place place;
    place_make(&place);
    write_file(&place, FIRST, slice_of("o"), 0);
    write_file(&place, SECOND, slice_of("two\n"), 100);
    struct log_follow *follow = open_folder(&place, false);
    check_reads(follow, "");
    CHECK(log_follow_waits(follow));
    write_file(&place, FIRST, slice_of("ne\n"), 100);
    check_reads(follow, "one\ntwo\n");
    CHECK(!log_follow_waits(follow));

    write_file(&place, FIRST, slice_of("more\n"), 110);
    check_reads(follow, "more\n");
    save_all(follow);
    write_file(&place, SECOND, slice_of("again\n"), 120);
    log_follow_close(follow);
    follow = open_folder(&place, false);
    check_reads(follow, "again\n");
    log_follow_close(follow);
    scratch_remove(place.folder);
}

/* Without its header, the rest would be taken for the other appliance's. */
static void test_grown_file_brings_its_header(void **state)
{
    (void)state;
    struct place place;
    place_make(&place);
    write_file(&place, FIRST, slice_of(LINE("Version: 14.2.0-620 SN: A")), 100);
    write_file(&place, SECOND, slice_of(LINE("Version: 14.2.0-620 SN: B")), 100);
    struct log_follow *follow = open_folder(&place, false);
    check_reads(follow, LINE("Version: 14.2.0-620 SN: A") LINE("Version: 14.2.0-620 SN: B"));
    write_file(&place, FIRST, slice_of(LINE("Start MID 2 ICID 2")), 110);
    check_reads(follow, LINE("Version: 14.2.0-620 SN: A") LINE("Start MID 2 ICID 2"));
    log_follow_close(follow);
    scratch_remove(place.folder);
}

static void test_compressed(void **state)
{
    (void)state;
    struct place place;
    char path[PATH_MAX];
    place_make(&place);
    write_packed(&place, FIRST ".gz", slice_of("one\ntwo\n"));
    write_file(&place, SECOND, slice_of("three\n"), 100);
    struct log_follow *follow = open_folder(&place, false);
    check_reads(follow, "one\ntwo\nthree\n");
    CHECK_OK(log_follow_save(follow, 4, slice_of("context"))); /* Within the packed one. */
    log_follow_close(follow);
    follow = open_folder(&place, false);
    check_reads(follow, "two\nthree\n");
    CHECK_U64(log_follow_counts(follow)->gaps, 0);
    CHECK_U64(log_follow_counts(follow)->cuts, 0);

    /* Cut within its last bytes: what is there is read, and it is said. */
    write_packed(&place, THIRD ".gz", slice_of("four\n"));
    (void)snprintf(path, sizeof(path), "%s/" THIRD ".gz", place.folder);
    struct stat info;
    CHECK(stat(path, &info) == 0 && truncate(path, info.st_size - 6) == 0);
    CHECK(utimensat(AT_FDCWD, path, (struct timespec[2]){{.tv_sec = 99}, {.tv_sec = 99}}, 0) == 0);
    check_reads(follow, "four\n");
    write_file(&place, "mail.@20200303T000000.s", slice_of("five\n"), 100);
    check_reads(follow, "five\n");
    CHECK_U64(log_follow_counts(follow)->cuts, 1);
    log_follow_close(follow);
    scratch_remove(place.folder);
}

/* What unpacks without end is given up, and the next file is read. */
static void test_bomb(void **state)
{
    (void)state;
    struct place place;
    struct buffer zeros = {0};
    struct slice chunk;
    uint64_t total = 0;
    place_make(&place);
    CHECK(buffer_try_reserve(&zeros, 4 * LOG_LAYERS_FREE_SIZE));
    memset(zeros.data, ' ', 4 * LOG_LAYERS_FREE_SIZE);
    write_packed(&place, FIRST, (struct slice){zeros.data, 4 * LOG_LAYERS_FREE_SIZE});
    write_file(&place, SECOND, slice_of("two\n"), 100);
    struct log_follow *follow = open_folder(&place, false);
    do {
        CHECK_OK(log_follow_read(follow, &chunk));
        total += chunk.size;
    } while (chunk.size > 0);
    CHECK(total > LOG_LAYERS_FREE_SIZE && total < 2 * LOG_LAYERS_FREE_SIZE);
    CHECK_U64(log_follow_counts(follow)->cuts, 1);
    CHECK_U64(log_follow_counts(follow)->rotations, 1);
    log_follow_close(follow);
    buffer_release(&zeros);
    scratch_remove(place.folder);
}

/* The checkpoint lies beyond the size from which the ratio of packing is checked. */
static void test_restart_in_large_packed_file(void **state)
{
    (void)state;
    struct place place;
    struct buffer text = {0};
    struct slice chunk;
    place_make(&place);
    for (unsigned i = 0; text.size < LOG_LAYERS_FREE_SIZE + 4 * LOG_FOLLOW_CHUNK_SIZE; i++) {
        CHECK(buffer_try_print(&text, "%0100u\n", i));
    }
    write_packed(&place, FIRST, buffer_slice(&text));
    struct log_follow *follow = open_folder(&place, false);
    while (log_follow_position(follow) <= LOG_LAYERS_FREE_SIZE) {
        CHECK_OK(log_follow_read(follow, &chunk));
        CHECK(chunk.size > 0);
    }
    uint64_t position = log_follow_position(follow);
    save_all(follow);
    log_follow_close(follow);

    CHECK(buffer_try_append(&text, "", 1));
    follow = open_folder(&place, false);
    check_reads(follow, text.data + position);
    CHECK_U64(log_follow_counts(follow)->cuts, 0);
    log_follow_close(follow);
    buffer_release(&text);
    scratch_remove(place.folder);
}

/* Only files that were read and are no longer needed are removed. */
static void test_other_kinds_and_removal(void **state)
{
    (void)state;
    struct place place;
    place_make(&place);
    write_file(&place, "cef.@20200302T100000.s", slice_of("CEF:0|Cisco|C390|14|X|Y|5|a=b\n"), 100);
    write_file(&place, FIRST, slice_of(LINE("Begin Logfile")), 100);
    write_file(&place, SECOND, slice_of(LINE("Begin Logfile")), 100);
    struct log_follow *follow = open_folder(&place, true);
    check_reads(follow, LINE("Begin Logfile") LINE("Begin Logfile"));
    CHECK_U64(log_follow_counts(follow)->others, 1);
    CHECK(exists(&place, FIRST));
    save_all(follow);
    check_reads(follow, "");
    CHECK(!exists(&place, FIRST) && exists(&place, SECOND));
    CHECK(exists(&place, "cef.@20200302T100000.s"));
    log_follow_close(follow);
    scratch_remove(place.folder);
}

/* A burst fills a spool file within a second. The next one, which is still written, begins with a line of a
 * gateway further west. */
static void test_spool_files_of_one_second(void **state)
{
    (void)state;
    const char *const full = "syslog.@20200302T100000.123";
    const char *const written = "syslog.@20200302T100000.987";
    struct place place;
    place_make(&place);
    write_file(&place, full, slice_of("Mar  2 19:00:00 tokyo mail_logs: Info: one\n"), 0);
    write_file(&place, written, slice_of("Mar  2 11:00:00 berlin mail_logs: Info: two\n"), 0);
    struct log_follow *follow = open_with(
        &place,
        &(struct log_folder_options){.kind = LOG_KIND_UNKNOWN, .removes = true, .is_live = true});
    check_reads(follow, "Mar  2 19:00:00 tokyo mail_logs: Info: one\n"
                        "Mar  2 11:00:00 berlin mail_logs: Info: two\n");
    save_all(follow);
    check_reads(follow, "");
    CHECK(!exists(&place, full) && exists(&place, written));
    log_follow_close(follow);
    scratch_remove(place.folder);
}

/* A new file with the inode and the first bytes of one that was just removed. A second link stands in for the
 * file system's choice of the inode. */
static void test_inode_used_again(void **state)
{
    (void)state;
    struct place place;
    place_make(&place);
    int folder = open(place.folder, O_RDONLY | O_DIRECTORY);
    write_file(&place, FIRST, slice_of("one\n"), 100);
    write_file(&place, SECOND, slice_of("two\n"), 100);
    CHECK(linkat(folder, FIRST, folder, ".kept", 0) == 0);
    struct log_follow *follow = open_folder(&place, true);
    check_reads(follow, "one\ntwo\n");
    save_all(follow);
    check_reads(follow, "");
    CHECK(!exists(&place, FIRST));

    CHECK(renameat(folder, ".kept", folder, THIRD) == 0);
    write_file(&place, THIRD, slice_of("three\n"), 200);
    check_reads(follow, "one\nthree\n");
    log_follow_close(follow);
    close(folder);
    scratch_remove(place.folder);
}

static void test_upload_stalls_at_line_end(void **state)
{
    (void)state;
    struct place place;
    place_make(&place);
    write_file(&place, FIRST, slice_of("one\n"), 100);
    write_file(&place, SECOND, slice_of("two\n"), 100);
    int folder = open(place.folder, O_RDONLY | O_DIRECTORY);
    int upload = openat(folder, FIRST, O_WRONLY | O_APPEND);
    struct log_follow *follow = open_folder(&place, true);
    check_reads(follow, "one\ntwo\n");
    save_all(follow);
    check_reads(follow, "");
    CHECK(exists(&place, FIRST));

    CHECK(write(upload, "more\n", 5) == 5);
    CHECK(futimens(upload, (struct timespec[2]){{.tv_sec = 110}, {.tv_sec = 110}}) == 0);
    close(upload);
    write_file(&place, THIRD, slice_of("three\n"), 100);
    check_reads(follow, "more\nthree\n");
    save_all(follow);
    check_reads(follow, "");
    CHECK(!exists(&place, FIRST));
    log_follow_close(follow);
    close(folder);
    scratch_remove(place.folder);
}

/* Of another user's file, the system does not say whether it is open. */
static void test_upload_of_another_user(void **state)
{
    (void)state;
    struct place place;
    if (geteuid() != 0) {
        skip();
    }
    place_make(&place);
    write_file(&place, FIRST, slice_of("one\n"), time(NULL) - 4 * (time_t)3600);
    write_file(&place, SECOND, slice_of("two\n"), time(NULL) - 2 * (time_t)3600);
    write_file(&place, THIRD, slice_of("three\n"), 100);
    CHECK(chmod(place.folder, 0777) == 0 && seteuid(65534) == 0);
    struct log_follow *follow = open_folder(&place, true);
    check_reads(follow, "one\ntwo\nthree\n");
    save_all(follow);
    check_reads(follow, "");
    CHECK(seteuid(0) == 0);
    CHECK(!exists(&place, FIRST) && exists(&place, SECOND));
    log_follow_close(follow);
    scratch_remove(place.folder);
}

static void on_kept(void *context, const char *name, enum log_keep reason)
{
    CHECK(buffer_try_print(context, "%s:%d ", name, (int)reason));
}

/* The lost line lies before the checkpoint, in a file that was not read to its end. */
static void test_kept_across_restart(void **state)
{
    (void)state;
    struct place place;
    struct buffer named = {0};
    const struct log_folder_options options = {
        .kind = LOG_KIND_MAIL, .removes = true, .on_kept = on_kept, .context = &named};
    place_make(&place);
    write_file(&place, FIRST, slice_of("?\n" LINE("Start MID 1 ICID 1")), 100);
    struct log_follow *follow = open_with(&place, &options);
    check_reads(follow, "?\n" LINE("Start MID 1 ICID 1"));
    CHECK_OK(log_follow_keep(follow, 0, 0, LOG_KEEP_UNKNOWN_LINES));
    save_all(follow);
    log_follow_close(follow);

    write_file(&place, SECOND, slice_of("two\n"), 100);
    write_file(&place, THIRD, slice_of("three\n"), 100);
    follow = open_with(&place, &options);
    check_reads(follow, "two\nthree\n");
    save_all(follow);
    check_reads(follow, "");
    CHECK(exists(&place, FIRST) && !exists(&place, SECOND));
    CHECK_SLICE(buffer_slice(&named), slice_of(FIRST ":1 "));
    log_follow_close(follow);
    buffer_release(&named);
    scratch_remove(place.folder);
}

/* The second run saves a checkpoint and is killed before it has come to the second file again. */
static void test_two_crashes(void **state)
{
    (void)state;
    struct place place;
    struct slice chunk;
    place_make(&place);
    write_file(&place, FIRST, slice_of("one\n"), 100);
    write_file(&place, SECOND, slice_of("two\n"), 100);
    write_file(&place, THIRD, slice_of("three\n"), 100);
    struct log_follow *follow = open_folder(&place, true);
    check_reads(follow, "one\ntwo\nthree\n");
    CHECK_OK(log_follow_save(follow, 0, slice_of("context")));
    log_follow_close(follow);

    follow = open_folder(&place, true);
    CHECK_OK(log_follow_read(follow, &chunk));
    save_all(follow);
    log_follow_close(follow);

    follow = open_folder(&place, true);
    check_reads(follow, "two\nthree\n");
    log_follow_close(follow);
    scratch_remove(place.folder);
}

static int compare_inodes(const void *left, const void *right)
{
    uint64_t one = ((const struct log_read_file *)left)->identity.inode;
    uint64_t other = ((const struct log_read_file *)right)->identity.inode;
    return (one > other) - (one < other);
}

/* Only file 8 is wholly stored. */
static void check_too_many_kept(bool is_old)
{
    struct place place;
    struct log_follow *follow = NULL;
    struct arena arena = {0};
    struct log_file_identity none = {0};
    struct log_read_file *files = arena_alloc(&arena, LOG_FOLDER_KEPT_MAX + 1, sizeof(*files));
    place_make(&place);
    int folder = open(place.folder, O_RDONLY | O_DIRECTORY);
    for (size_t i = 0; i <= LOG_FOLDER_KEPT_MAX; i++) {
        char name[16];
        struct stat info;
        (void)snprintf(name, sizeof(name), "%zu", i);
        write_file(&place, name, slice_of("?"), 100);
        CHECK(fstatat(folder, name, &info, 0) == 0);
        files[i] = (struct log_read_file){.identity = {.device = info.st_dev, .inode = info.st_ino},
                                          .size = 1,
                                          .mtime_ns = UINT64_C(100000000000),
                                          .offset = 1,
                                          .stays = i != 8,
                                          .is_old = is_old};
    }
    qsort(files, LOG_FOLDER_KEPT_MAX + 1, sizeof(*files), compare_inodes);
    const struct log_checkpoint checkpoint = {.files = {&none, 1},
                                              .read = {files, LOG_FOLDER_KEPT_MAX + 1}};
    CHECK_OK(log_checkpoint_save(place.checkpoint, &checkpoint));
    follow = open_folder(&place, true);
    check_reads(follow, "");
    CHECK(!exists(&place, "7") && exists(&place, LOG_FOLDER_KEPT_NAME "/7"));
    CHECK(!exists(&place, "8"));
    CHECK(exists(&place, LOG_FOLDER_KEPT_NAME "/8") == is_old);
    log_follow_close(follow);
    close(folder);
    arena_release(&arena);
    scratch_remove(place.folder);
}

static void test_too_many_kept(void **state)
{
    (void)state;
    check_too_many_kept(false);
    check_too_many_kept(true);
}

static size_t stat_count;

/* NOLINTBEGIN(*-reserved-identifier,readability-identifier-naming): the linker's names. */
__typeof__(log_files_stat) __real_log_files_stat, __wrap_log_files_stat;

bool __wrap_log_files_stat(const struct log_files *files, int folder, const char *name,
                           struct stat *info)
{
    stat_count++;
    return __real_log_files_stat(files, folder, name, info);
}
/* NOLINTEND(*-reserved-identifier,readability-identifier-naming) */

static void check_chunk(struct log_follow *follow, const char *expected)
{
    struct slice chunk;
    CHECK_OK(log_follow_read(follow, &chunk));
    CHECK_SLICE(chunk, slice_of(expected));
}

/* Its files are in order, a late file and late lines come at once, and a file costs a few dozen looks, not one at each
 * other file. */
static void test_large_folder(void **state)
{
    enum { FILES = 800, LATE_AT = 110, GROWN_AT = 410 };
    (void)state;
    struct place place;
    char name[32];
    char text[32];
    place_make(&place);
    for (unsigned i = 0; i < FILES; i++) {
        const unsigned number = i * 37 % FILES;
        (void)snprintf(name, sizeof(name), "%u", number);
        (void)snprintf(text, sizeof(text), "file %u\n", number);
        write_file(&place, name, slice_of(text), 1000 + number);
    }
    struct log_follow *follow = open_folder(&place, false);
    stat_count = 0;
    for (unsigned number = 0; number < FILES; number++) {
        (void)snprintf(name, sizeof(name), "%u", number);
        (void)snprintf(text, sizeof(text), "file %u\n", number);
        check_chunk(follow, text);
        if (number == LATE_AT) {
            write_file(&place, "late", slice_of("late\n"), 500);
            check_chunk(follow, "late\n");
        } else if (number == GROWN_AT) {
            write_file(&place, name, slice_of("more\n"), 1000 + number);
            check_chunk(follow, "more\n");
        }
    }
    check_reads(follow, "");
    CHECK(stat_count < (size_t)FILES * FILES / 10);
    log_follow_close(follow);
    scratch_remove(place.folder);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_order_and_restart),
        cmocka_unit_test(test_files_being_written),
        cmocka_unit_test(test_grown_file_brings_its_header),
        cmocka_unit_test(test_compressed),
        cmocka_unit_test(test_bomb),
        cmocka_unit_test(test_restart_in_large_packed_file),
        cmocka_unit_test(test_other_kinds_and_removal),
        cmocka_unit_test(test_spool_files_of_one_second),
        cmocka_unit_test(test_inode_used_again),
        cmocka_unit_test(test_upload_stalls_at_line_end),
        cmocka_unit_test(test_upload_of_another_user),
        cmocka_unit_test(test_kept_across_restart),
        cmocka_unit_test(test_two_crashes),
        cmocka_unit_test(test_too_many_kept),
        cmocka_unit_test(test_large_folder),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
