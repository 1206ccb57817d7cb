/*
 * Following files: growth, each kind of rotation, restarts, damaged checkpoints.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "log_follow.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zlib.h>

#include "base/crc32c.h"
#include "base/file.h"
#include "log_rotation.h"
#include "scratch.h"

/* Long enough to tell a file from another. */
#define LINE(text) "Mon Mar  2 10:00:00 2020 Info: " text ", as one of the lines of this file\n"

struct place {
    char folder[SCRATCH_PATH_SIZE];
    char log[PATH_MAX];
    char old[PATH_MAX];
    char older[PATH_MAX];
    char checkpoint[PATH_MAX];
};

static void place_make(struct place *place)
{
    scratch_make(place->folder);
    (void)snprintf(place->log, sizeof(place->log), "%s/mail.log", place->folder);
    (void)snprintf(place->old, sizeof(place->old), "%s/mail.log.1", place->folder);
    (void)snprintf(place->older, sizeof(place->older), "%s/mail.log.2", place->folder);
    (void)snprintf(place->checkpoint, sizeof(place->checkpoint), "%s/mail.log.0-state",
                   place->folder);
}

/* Times are set, not taken: files made within one tick of the clock still have an order. */
static void write_file(const char *path, const char *text, int flags, time_t at_s)
{
    int file = open(path, O_WRONLY | O_CREAT | flags, 0600);
    CHECK(file >= 0);
    CHECK(write(file, text, strlen(text)) == (ssize_t)strlen(text));
    struct timespec times[2] = {{.tv_sec = at_s}, {.tv_sec = at_s}};
    CHECK(futimens(file, times) == 0);
    close(file);
}

static struct log_follow *open_follow(const struct place *place, const char *expected_context)
{
    struct log_follow *follow = NULL;
    struct buffer context = {0};
    CHECK_OK(log_follow_open(place->log, place->checkpoint, &context, &follow));
    CHECK_SLICE(buffer_slice(&context), slice_of(expected_context));
    buffer_release(&context);
    return follow;
}

/* Everything there is now, as one text. */
static void check_reads(struct log_follow *follow, const char *expected)
{
    struct buffer all = {0};
    struct slice chunk;
    do {
        uint64_t before = log_follow_position(follow);
        CHECK_OK(log_follow_read(follow, &chunk));
        CHECK_U64(log_follow_position(follow), before + chunk.size);
        CHECK(chunk.size == 0 || buffer_try_append(&all, chunk.data, chunk.size));
    } while (chunk.size > 0);
    CHECK_SLICE(buffer_slice(&all), slice_of(expected));
    buffer_release(&all);
}

static void test_growth_and_rotation(void **state)
{
    (void)state;
    struct place place;
    place_make(&place);
    write_file(place.log, "one\n", 0, 100);
    struct log_follow *follow = open_follow(&place, NULL);
    check_reads(follow, "one\n");
    check_reads(follow, "");
    write_file(place.log, "two\n", O_APPEND, 110);
    check_reads(follow, "two\n");

    /* Written after our last read, before the new file: not lost. The open line is ended. */
    write_file(place.log, "three", O_APPEND, 120);
    CHECK(rename(place.log, place.old) == 0);
    CHECK(!log_follow_line_waits(follow, 121));
    check_reads(follow, "three");
    CHECK(log_follow_line_waits(follow, 121) && !log_follow_line_waits(follow, 180));
    write_file(place.log, "", O_EXCL, 125);
    check_reads(follow, "");
    write_file(place.log, "four\n", O_APPEND, 130);
    check_reads(follow, "\nfour\n");
    CHECK_U64(log_follow_counts(follow)->rotations, 1);
    CHECK_U64(log_follow_counts(follow)->gaps, 0);
    log_follow_close(follow);
    scratch_remove(place.folder);
}

/* Files that an appliance pushes, each complete, the next one after some hours. */
static void test_pushed_files(void **state)
{
    (void)state;
    struct place place;
    char next[PATH_MAX];
    place_make(&place);
    (void)snprintf(place.log, sizeof(place.log), "%.4000s/mail.@20200302T100000.s", place.folder);
    (void)snprintf(next, sizeof(next), "%.4000s/mail.@20200302T160000.s", place.folder);
    write_file(place.log, "one\n", 0, 100);
    struct log_follow *follow = open_follow(&place, NULL);
    check_reads(follow, "one\n");
    write_file(next, "two\n", 0, 110);
    check_reads(follow, ""); /* Read alone, a file is all there is. */
    CHECK_OK(log_follow_choose(follow, &(struct log_folder_options){.is_followed = true}));
    check_reads(follow, "two\n");
    CHECK_OK(log_follow_save(follow, 8, slice_of("context")));
    log_follow_close(follow);

    /* The first one was removed, and there is a third. */
    CHECK(unlink(place.log) == 0);
    (void)snprintf(next, sizeof(next), "%.4000s/mail.@20200302T220000.s", place.folder);
    write_file(next, "three\n", 0, 120);
    follow = open_follow(&place, "context");
    CHECK_OK(log_follow_choose(follow, &(struct log_folder_options){.is_followed = true}));
    check_reads(follow, "three\n");
    log_follow_close(follow);
    scratch_remove(place.folder);
}

static void test_truncation(void **state)
{
    (void)state;
    struct place place;
    place_make(&place);
    write_file(place.log, "one\ntwo\n", 0, 100);
    struct log_follow *follow = open_follow(&place, NULL);
    check_reads(follow, "one\ntwo\n");
    write_file(place.log, "uno\n", O_TRUNC, 110);
    check_reads(follow, "uno\n");
    /* Longer than before at once: only its first bytes tell. */
    write_file(place.log, "a longer text than what stood there\n", O_TRUNC, 120);
    check_reads(follow, "a longer text than what stood there\n");
    CHECK_U64(log_follow_counts(follow)->truncations, 2);
    CHECK_U64(log_follow_counts(follow)->holes, 2);
    log_follow_close(follow);
    scratch_remove(place.folder);
}

static void test_restart(void **state)
{
    (void)state;
    struct place place;
    place_make(&place);
    write_file(place.log, "one\ntwo\n", 0, 100);
    struct log_follow *follow = open_follow(&place, NULL);
    check_reads(follow, "one\ntwo\n");
    CHECK_OK(log_follow_save(follow, 4, slice_of("context")));
    log_follow_close(follow);

    follow = open_follow(&place, "context");
    CHECK_U64(log_follow_position(follow), 4);
    check_reads(follow, "two\n");
    log_follow_close(follow);

    /* Rotated twice while we were away, and a neighbour in a compression that is not read. */
    char compressed[PATH_MAX];
    (void)snprintf(compressed, sizeof(compressed), "%.4000s/mail.log.3.lz4", place.folder);
    write_file(compressed, "\x04\x22\x4d\x18", 0, 105);
    CHECK(rename(place.log, place.older) == 0);
    write_file(place.old, "three\n", 0, 110);
    write_file(place.log, "four\n", 0, 120);
    follow = open_follow(&place, "context");
    check_reads(follow, "two\nthree\nfour\n");
    CHECK_U64(log_follow_counts(follow)->gaps, 0);

    /* A checkpoint in the middle file, whose successor is known by then. */
    CHECK_OK(log_follow_save(follow, 8 + 2, slice_of("more")));
    log_follow_close(follow);
    follow = open_follow(&place, "more");
    check_reads(follow, "ree\nfour\n");
    log_follow_close(follow);

    /* Its file is gone: on with the next, and say so. */
    CHECK(unlink(place.old) == 0);
    follow = open_follow(&place, "more");
    check_reads(follow, "four\n");
    CHECK_U64(log_follow_counts(follow)->gaps, 1);
    log_follow_close(follow);
    scratch_remove(place.folder);
}

/* The log was rotated on while nobody read it, and the checkpoint's file was deleted. */
static void test_files_after_a_gap(void **state)
{
    (void)state;
    struct place place;
    place_make(&place);
    write_file(place.older, "zero\n", 0, 90);
    write_file(place.log, "one\n", 0, 100);
    struct log_follow *follow = open_follow(&place, NULL);
    check_reads(follow, "one\n");
    CHECK_OK(log_follow_save(follow, 4, slice_of("context")));
    log_follow_close(follow);
    write_file(place.checkpoint, "", 0, 105);
    write_file(place.old, "two\n", 0, 110);
    write_file(place.log, "three\n", O_TRUNC, 120);
    follow = open_follow(&place, "context");
    check_reads(follow, "two\nthree\n");
    CHECK_U64(log_follow_counts(follow)->gaps, 1);
    log_follow_close(follow);
    scratch_remove(place.folder);
}

static void test_reused_inode_is_another_file(void **state)
{
    (void)state;
    struct place place;
    place_make(&place);
    write_file(place.log, "one\ntwo\n", 0, 100);
    struct log_follow *follow = open_follow(&place, NULL);
    check_reads(follow, "one\ntwo\n");
    CHECK_OK(log_follow_save(follow, 8, slice_of("context")));
    log_follow_close(follow);
    write_file(place.log, "other bytes\n", O_TRUNC, 110);
    follow = open_follow(&place, "context");
    check_reads(follow, "other bytes\n");
    CHECK_U64(log_follow_counts(follow)->gaps, 1);
    log_follow_close(follow);
    scratch_remove(place.folder);
}

/* ---- As logrotate does it ---- */

enum style { RENAME, COPY_TRUNCATE };

struct rotation {
    enum style style;
    unsigned packed_age; /* From which number on files are compressed; 0: never. */
    unsigned age_max;
};

static const char *aged(const struct place *place, unsigned age, bool is_packed, char out[PATH_MAX])
{
    (void)snprintf(out, PATH_MAX, "%.4000s.%u%s", place->log, age, is_packed ? ".gz" : "");
    return out;
}

static void compress_file(const char *path, const char *packed_path)
{
    struct stat info;
    CHECK(stat(path, &info) == 0);
    struct buffer text = {0};
    CHECK_OK(file_read(path, 1 << 20, &text));
    gzFile file = gzopen(packed_path, "wb");
    CHECK(file != NULL && gzwrite(file, text.data, (unsigned)text.size) == (int)text.size);
    CHECK(gzclose(file) == Z_OK && unlink(path) == 0);
    write_file(packed_path, "", 0, info.st_mtime);
    buffer_release(&text);
}

static void rotate(const struct place *place, const struct rotation *rotation, time_t at_s)
{
    char from[PATH_MAX];
    char to[PATH_MAX];
    for (unsigned i = 2 * rotation->age_max + 1; i >= 2; i--) {
        (void)rename(aged(place, i / 2, i % 2, from), aged(place, i / 2 + 1, i % 2, to));
    }
    if (rotation->style == RENAME) {
        CHECK(rename(place->log, place->old) == 0);
    } else {
        struct buffer text = {0};
        CHECK_OK(file_read(place->log, 1 << 20, &text));
        buffer_append(&text, "", 1);
        write_file(place->old, text.data, O_EXCL, at_s);
        buffer_release(&text);
    }
    write_file(place->log, "", O_TRUNC, at_s);
    if (access(aged(place, rotation->packed_age, false, from), F_OK) == 0) {
        compress_file(from, aged(place, rotation->packed_age, true, to));
    }
    (void)unlink(aged(place, rotation->age_max + 1, false, from));
    (void)unlink(aged(place, rotation->age_max + 1, true, from));
}

static void save_all(struct log_follow *follow)
{
    CHECK_OK(log_follow_save(follow, log_follow_position(follow), slice_of("context")));
}

static struct log_follow *restart(const struct place *place, struct log_follow *follow)
{
    log_follow_close(follow);
    return open_follow(place, "context");
}

/* As releases before 0.7.0 wrote it: without the files that were read. */
static void make_checkpoint_old(const struct place *place)
{
    struct arena arena = {0};
    struct log_checkpoint checkpoint;
    CHECK_OK(log_checkpoint_load(place->checkpoint, &arena, &checkpoint));
    checkpoint.read = (struct codec_list){0};
    CHECK_OK(log_checkpoint_save(place->checkpoint, &checkpoint));
    arena_release(&arena);
}

enum pause { PAUSE_WAITING, PAUSE_STOPPED, PAUSE_UPGRADED };

static void check_three_rotations(const struct rotation *rotation, enum pause pause)
{
    struct place place;
    place_make(&place);
    write_file(place.log, LINE("before the first run"), 0, 80);
    rotate(&place, rotation, 90);
    write_file(place.log, LINE("one"), O_APPEND, 100);
    struct log_follow *follow = open_follow(&place, NULL);
    check_reads(follow, LINE("one"));
    save_all(follow);
    if (pause == PAUSE_UPGRADED) {
        make_checkpoint_old(&place);
    }

    const char *const lines[] = {LINE("two"), LINE("three"), LINE("four")};
    for (time_t i = 0; i < 3; i++) {
        write_file(place.log, lines[i], O_APPEND, 110 + 20 * i);
        rotate(&place, rotation, 120 + 20 * i);
    }
    write_file(place.log, LINE("five"), O_APPEND, 170);
    follow = pause == PAUSE_WAITING ? follow : restart(&place, follow);
    check_reads(follow, LINE("two") LINE("three") LINE("four") LINE("five"));

    /* Nothing comes again when the files that were read are compressed. */
    rotate(&place, rotation, 180);
    check_reads(follow, "");
    save_all(follow);
    rotate(&place, rotation, 190);
    write_file(place.log, LINE("six"), O_APPEND, 200);
    follow = pause == PAUSE_WAITING ? follow : restart(&place, follow);
    check_reads(follow, LINE("six"));
    CHECK_U64(log_follow_counts(follow)->holes, 0);
    log_follow_close(follow);
    scratch_remove(place.folder);
}

static void test_rotated_files_are_found(void **state)
{
    (void)state;
    static const struct {
        const char *name;
        struct rotation rotation;
    } rows[] = {
        {"create", {RENAME, 0, 9}},
        {"compress", {RENAME, 1, 9}},
        {"delaycompress", {RENAME, 2, 9}},
        {"copytruncate", {COPY_TRUNCATE, 0, 9}},
        {"copytruncate and compress", {COPY_TRUNCATE, 1, 9}},
        {"copytruncate and delaycompress", {COPY_TRUNCATE, 2, 9}},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        check_row(rows[i].name);
        check_three_rotations(&rows[i].rotation, PAUSE_WAITING);
        check_three_rotations(&rows[i].rotation, PAUSE_STOPPED);
        check_three_rotations(&rows[i].rotation, PAUSE_UPGRADED);
    }
}

/* The open file is read to its end, but the one behind it is gone. */
static void test_rotated_too_often(void **state)
{
    (void)state;
    struct place place;
    const char *const lines[] = {LINE("two"), LINE("three"), LINE("four")};
    place_make(&place);
    write_file(place.log, LINE("one"), 0, 100);
    struct log_follow *follow = open_follow(&place, NULL);
    check_reads(follow, LINE("one"));
    for (time_t i = 0; i < 3; i++) {
        write_file(place.log, lines[i], O_APPEND, 110 + 20 * i);
        rotate(&place, &(struct rotation){RENAME, 1, 1}, 120 + 20 * i);
    }
    check_reads(follow, LINE("two") LINE("four"));
    CHECK_U64(log_follow_counts(follow)->holes, 1);
    log_follow_close(follow);
    scratch_remove(place.folder);
}

/* ---- Names and folders that are not read ---- */

struct naming {
    const char *front; /* Before the number, and behind it. */
    const char *back;
    enum style style;
    bool is_packed;
};

static void rotate_to(const struct place *place, const struct naming *naming, time_t at_s)
{
    char path[PATH_MAX];
    char packed[PATH_MAX];
    struct buffer text = {0};
    (void)snprintf(path, sizeof(path), "%s/%s%ld%s", place->folder, naming->front, (long)at_s,
                   naming->back);
    if (naming->style == RENAME) {
        CHECK(rename(place->log, path) == 0);
    } else {
        CHECK_OK(file_read(place->log, 1 << 20, &text));
        buffer_append(&text, "", 1);
        write_file(path, text.data, O_EXCL, at_s);
    }
    write_file(place->log, "", O_TRUNC, at_s);
    if (naming->is_packed) {
        (void)snprintf(packed, sizeof(packed), "%.4000s.gz", path);
        compress_file(path, packed);
    }
    buffer_release(&text);
}

/* The copy of a file with a strange name is known only by all of LOG_HEAD_SIZE_MAX. */
static const char *add_long_line(const struct place *place, time_t at_s)
{
    static char line[LOG_HEAD_SIZE_MAX + 2];
    (void)snprintf(line, sizeof(line), "%*ld\n", LOG_HEAD_SIZE_MAX, (long)at_s);
    write_file(place->log, line, O_APPEND, at_s);
    return line;
}

static void check_naming(const struct naming *naming)
{
    struct place place;
    char path[PATH_MAX];
    place_make(&place);
    (void)snprintf(path, sizeof(path), "%s/old", place.folder);
    CHECK(mkdir(path, 0700) == 0);
    const char *line = add_long_line(&place, 100);
    struct log_follow *follow = open_follow(&place, NULL);
    check_reads(follow, line);
    rotate_to(&place, naming, 110);
    check_reads(follow, add_long_line(&place, 120));
    CHECK_U64(log_follow_counts(follow)->holes, 0);

    /* Nothing is missing: the second file is empty, and the newer neighbour is of another log. */
    save_all(follow);
    write_file(place.log, LINE("rest"), O_APPEND, 125);
    rotate_to(&place, naming, 130);
    rotate_to(&place, naming, 140);
    (void)snprintf(path, sizeof(path), "%s/%s145%s", place.folder, naming->front, naming->back);
    strrchr(path, '/')[1] = 'n';
    write_file(path, LINE("neighbour"), 0, 145);
    follow = restart(&place, follow);
    check_reads(follow, LINE("rest"));
    check_reads(follow, add_long_line(&place, 150));
    CHECK_U64(log_follow_counts(follow)->holes, 0);

    /* Nor is it if the checkpoint knows the second file. */
    CHECK_OK(log_follow_save(follow, log_follow_position(follow) - strlen(line) - 1,
                             slice_of("context")));
    rotate_to(&place, naming, 160);
    follow = restart(&place, follow);
    line = add_long_line(&place, 170);
    char expected[3 * LOG_HEAD_SIZE_MAX];
    (void)snprintf(expected, sizeof(expected), "\n%*d\n%s", LOG_HEAD_SIZE_MAX, 150, line);
    check_reads(follow, expected);
    CHECK_U64(log_follow_counts(follow)->holes, 0);

    /* A whole file is passed over, and the log is still empty at the restart. */
    save_all(follow);
    rotate_to(&place, naming, 180);
    (void)add_long_line(&place, 190);
    rotate_to(&place, naming, 200);
    follow = restart(&place, follow);
    check_reads(follow, "");
    check_reads(follow, add_long_line(&place, 210));
    CHECK_U64(log_follow_counts(follow)->holes, 1);
    log_follow_close(follow);
    scratch_remove(place.folder);
}

static void test_other_names_and_folders(void **state)
{
    (void)state;
    static const struct {
        const char *name;
        struct naming naming;
    } rows[] = {
        {"olddir", {"old/mail.log.", "", RENAME, false}},
        {"olddir and compress", {"old/mail.log.", "", RENAME, true}},
        {"olddir and copytruncate", {"old/mail.log.", "", COPY_TRUNCATE, false}},
        {"dateformat and compress", {"mail.log_", "", RENAME, true}},
        {"extension", {"mail.", ".log", RENAME, false}},
        {"extension, olddir and compress", {"old/mail.", ".log", RENAME, true}},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        check_row(rows[i].name);
        check_naming(&rows[i].naming);
    }
}

static void test_siblings(void **state)
{
    (void)state;
    static const struct {
        const char *one;
        const char *other;
        bool are_siblings;
    } rows[] = {
        {"esa1.9.log", "esa1.10.log.gz", true},
        {"esa1.log_2026-03-02.xz", "esa1.log_2026-03-03", true},
        {"esa1.1.log", "esa2.1.log", false},
        {"esa1.1.log", "esa10.1.log", false},
        {"esa1.1.log", "esa1.log", false},
        {"esa1.log_1", "esa1.log_1.state", false},
        {"esa1.log_1", "e", false},
    };
    struct log_files files;
    CHECK_OK(log_files_init(&files, "esa1.log", NULL));
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        check_row(rows[i].other);
        CHECK(log_files_are_siblings(&files, rows[i].one, rows[i].other) == rows[i].are_siblings);
    }
}

/* An empty file has no first bytes. */
static void test_copy_of_a_file_that_was_empty(void **state)
{
    (void)state;
    struct place place;
    place_make(&place);
    write_file(place.log, "", 0, 100);
    struct log_follow *follow = open_follow(&place, NULL);
    save_all(follow);
    write_file(place.log, LINE("one"), O_APPEND, 110);
    rotate(&place, &(struct rotation){COPY_TRUNCATE, 0, 9}, 120);
    write_file(place.log, LINE("two"), O_APPEND, 130);
    follow = restart(&place, follow);
    check_reads(follow, LINE("one") LINE("two"));
    CHECK_U64(log_follow_counts(follow)->holes, 0);
    log_follow_close(follow);
    scratch_remove(place.folder);
}

/* A line was written and read between the copying and the truncation. */
static void test_copy_is_shorter(void **state)
{
    (void)state;
    struct place place;
    char first[LOG_HEAD_SIZE_MAX + 2] = "";
    memset(first, '\n', sizeof(first) - 1);
    place_make(&place);
    write_file(place.log, first, 0, 100);
    struct log_follow *follow = open_follow(&place, NULL);
    check_reads(follow, first);
    write_file(place.old, first, 0, 110);
    write_file(place.log, LINE("two"), O_APPEND, 111);
    check_reads(follow, LINE("two"));
    write_file(place.log, LINE("three"), O_TRUNC, 112);
    check_reads(follow, LINE("three"));
    CHECK_U64(log_follow_counts(follow)->holes, 0);
    log_follow_close(follow);
    scratch_remove(place.folder);
}

/* More files than are remembered: none of them is read, however often the log is rotated. */
static void test_many_old_files(void **state)
{
    (void)state;
    struct place place;
    char path[PATH_MAX];
    place_make(&place);
    for (unsigned age = 3; age < 2 * LOG_ROTATION_FILES_MAX; age++) {
        write_file(aged(&place, age, false, path), "old\n", 0, 1000 - (time_t)age);
    }
    write_file(place.log, LINE("one"), 0, 1000);
    struct log_follow *follow = open_follow(&place, NULL);
    check_reads(follow, LINE("one"));
    save_all(follow);
    CHECK(rename(place.log, place.older) == 0);
    write_file(place.old, LINE("two"), 0, 1010);
    write_file(place.log, LINE("three"), 0, 1020);
    follow = restart(&place, follow);
    check_reads(follow, LINE("two") LINE("three"));
    log_follow_close(follow);
    scratch_remove(place.folder);
}

static void check_open_fails(const struct place *place, const char *log, enum status_code code)
{
    struct log_follow *follow = NULL;
    struct buffer context = {0};
    CHECK_CODE(log_follow_open(log, place->checkpoint, &context, &follow), code);
    CHECK(follow == NULL);
    buffer_release(&context);
}

static void test_refusals(void **state)
{
    (void)state;
    struct place place;
    place_make(&place);
    check_row("no file");
    check_open_fails(&place, place.log, STATUS_NOT_FOUND);
    check_row("a device");
    check_open_fails(&place, "/dev/null", STATUS_INVALID);
    check_row("in use");
    write_file(place.log, "one\n", 0, 100);
    struct log_follow *follow = open_follow(&place, NULL);
    check_open_fails(&place, place.log, STATUS_BUSY);
    CHECK_OK(log_follow_save(follow, 0, slice_of("context")));
    log_follow_close(follow);
    scratch_remove(place.folder);
}

/* Any byte of a checkpoint that changes, or is missing, is noticed: never a silent fresh start. */
static void test_damaged_checkpoint(void **state)
{
    (void)state;
    struct place place;
    char bytes[512];
    place_make(&place);
    write_file(place.log, "one\n", 0, 100);
    struct log_follow *follow = open_follow(&place, NULL);
    CHECK_OK(log_follow_save(follow, 0, slice_of("context")));
    log_follow_close(follow);
    int file = open(place.checkpoint, O_RDWR);
    ssize_t size = pread(file, bytes, sizeof(bytes), 0);
    CHECK(size > 0 && size < (ssize_t)sizeof(bytes));
    for (ssize_t i = 0; i < size; i++) {
        char spoilt = (char)(bytes[i] ^ 1);
        CHECK(pwrite(file, &spoilt, 1, i) == 1);
        check_open_fails(&place, place.log, STATUS_CORRUPT);
        CHECK(pwrite(file, &bytes[i], 1, i) == 1);
    }
    for (ssize_t i = size - 1; i >= 0; i--) {
        CHECK(ftruncate(file, i) == 0);
        check_open_fails(&place, place.log, STATUS_CORRUPT);
    }
    /* Whole, by its checksum, and not of this kind. */
    int other = snprintf(bytes, sizeof(bytes), "muster-feed checkpoint 1\n%08xother",
                         crc32c(0, slice_of("other")));
    CHECK(pwrite(file, bytes, (size_t)other, 0) == other);
    check_open_fails(&place, place.log, STATUS_CORRUPT);
    close(file);
    scratch_remove(place.folder);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_growth_and_rotation),
        cmocka_unit_test(test_pushed_files),
        cmocka_unit_test(test_truncation),
        cmocka_unit_test(test_restart),
        cmocka_unit_test(test_files_after_a_gap),
        cmocka_unit_test(test_reused_inode_is_another_file),
        cmocka_unit_test(test_rotated_files_are_found),
        cmocka_unit_test(test_rotated_too_often),
        cmocka_unit_test(test_other_names_and_folders),
        cmocka_unit_test(test_siblings),
        cmocka_unit_test(test_copy_of_a_file_that_was_empty),
        cmocka_unit_test(test_copy_is_shorter),
        cmocka_unit_test(test_many_old_files),
        cmocka_unit_test(test_refusals),
        cmocka_unit_test(test_damaged_checkpoint),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
