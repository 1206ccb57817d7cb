/*
 * The access log's files and pages: a clock that goes back, half a line, a disk that fails, and
 * entries of two nodes at one position.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "access_files.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "access_review.h"
#include "scratch.h"

static char scratch[SCRATCH_PATH_SIZE];
static struct arena arena;

static struct access_files open_files(const char *name)
{
    struct access_files files = {.size_max = 1U << 20U};
    (void)snprintf(files.folder, sizeof files.folder, "%.200s/%s", scratch, name);
    return files;
}

static enum status_code add(struct access_files *files, uint64_t at_ms, uint64_t *lost)
{
    struct buffer bytes = {0};
    const struct rpc_access entry = {
        .at_ms = at_ms, .action = slice_of("search"), .target = slice_of("a\n\"b")};
    CHECK(!failed(codec_encode(&rpc_access_codec, CODEC_TAGS, &entry, &bytes)));
    const struct status status = access_files_append(files, buffer_slice(&bytes), lost);
    buffer_release(&bytes);
    return status.code;
}

static struct rpc_accesses read_all(const struct access_files *files)
{
    struct rpc_accesses page;
    const struct access_reading reading = {.query.limit = 10, .end_at_ms = UINT64_MAX};
    CHECK(!failed(access_files_read(files, &reading, &arena, &page)));
    return page;
}

static void check_gap(const struct rpc_accesses *page, const char *cause, uint64_t count)
{
    const struct rpc_access_gap *gap = page->gaps.items;
    CHECK_U64(page->gaps.count, 1);
    CHECK(slice_equal(gap->cause, slice_of(cause)));
    CHECK_U64(gap->count, count);
}

static void test_crash_and_earlier_clock(void **state)
{
    struct access_files files = open_files("crash");
    char path[2 * ACCESS_FOLDER_SIZE];
    uint64_t lost = 0;
    (void)state;
    CHECK_U64(add(&files, 5000, &lost), STATUS_OK);
    CHECK_U64(add(&files, 9000, &lost), STATUS_OK);
    (void)snprintf(path, sizeof path, "%s/0000000000005000000.jsonl", files.folder);
    FILE *file = fopen(path, "ae");
    CHECK(file != NULL && fputs("{\"position\":95", file) > 0 && fclose(file) == 0);
    files = open_files("crash");
    CHECK_U64(add(&files, 7000, &lost), STATUS_OK);
    const struct rpc_accesses page = read_all(&files);
    const struct rpc_access *entries = page.entries.items;
    CHECK_U64(page.entries.count, 3);
    CHECK_U64(entries[0].at_ms, 7000);
    CHECK_U64(entries[0].position, 9000001);
    CHECK(slice_equal(entries[2].target, slice_of("a\n\"b")));
    check_gap(&page, "damaged", 1);
}

static void test_lost_entries_are_counted(void **state)
{
    struct access_files files = open_files("absent/access");
    uint64_t lost = 0;
    (void)state;
    CHECK(add(&files, 1000, &lost) != STATUS_OK);
    CHECK(add(&files, 2000, &lost) != STATUS_OK);
    CHECK_U64(lost, 2);
    CHECK(mkdir(open_files("absent").folder, 0700) == 0);
    CHECK_U64(add(&files, 3000, &lost), STATUS_OK);
    CHECK_U64(lost, 0);
    const struct rpc_accesses page = read_all(&files);
    CHECK_U64(page.entries.count, 1);
    check_gap(&page, "lost", 2);
}

static void test_merge(void **state)
{
    struct rpc_access a[] = {{.position = 9}, {.position = 7}, {.position = 1}};
    struct rpc_access b[] = {{.position = 7}, {.position = 5}};
    const struct rpc_accesses pages[] = {{.entries = {.items = a, .count = 3}},
                                         {.entries = {.items = b, .count = 2}, .next = 5}};
    struct rpc_accesses page;
    (void)state;
    check_row("entries of one position stay together");
    access_pages_merge(pages, 2, 2, &arena, &page);
    CHECK_U64(page.entries.count, 3);
    CHECK_U64(page.next, 7);
    check_row("the page ends where that of a node does");
    access_pages_merge(pages, 2, 10, &arena, &page);
    CHECK_U64(page.entries.count, 4);
    CHECK_U64(page.next, 5);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_crash_and_earlier_clock),
        cmocka_unit_test(test_lost_entries_are_counted),
        cmocka_unit_test(test_merge),
    };
    scratch_make_in_memory(scratch);
    const int failures = cmocka_run_group_tests(tests, NULL, NULL);
    arena_release(&arena);
    scratch_remove(scratch);
    return failures;
}
