/*
 * The queue of submissions. A script has one letter for each event: a small letter is a small
 * submission that comes, a capital a large one, and a dot the return of the thread. What the queue
 * does is written as the letter of a submission that begins, or as "+" and that of one that is drafted.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "draft_queue.h"

#include <ctype.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "scratch.h"

struct submission {
    struct draft_ticket ticket;
    char letter;
};

static struct buffer done;

static void work(void *context)
{
    const struct submission *submission = context;
    buffer_print(&done, "+%c", submission->letter);
}

static void begin(void *context)
{
    struct submission *submission = context;
    buffer_print(&done, "%c", submission->letter);
    free(submission);
}

static struct status submit(struct draft_queue *queue, char letter, size_t record_count)
{
    static const struct draft_ops ops = {.work = work, .begin = begin};
    struct submission *submission = alloc_zeroed(1, sizeof *submission);
    *submission = (struct submission){{record_count, &ops, submission, NULL}, letter};
    if (!draft_queue_is_needed(queue, record_count)) {
        begin(submission);
        return OK;
    }
    const struct status status = draft_queue_add(queue, &submission->ticket);
    if (failed(status)) {
        free(submission);
    }
    return status;
}

static void play(const char *script)
{
    struct draft_queue queue = {0};
    for (const char *event = script; *event != '\0'; event++) {
        if (*event == '.') {
            draft_queue_on_made(&queue);
        } else {
            CHECK_OK(
                submit(&queue, *event, isupper(*event) ? DRAFT_COUNT_MIN : DRAFT_COUNT_MIN - 1));
        }
    }
}

static void test_order(void **state)
{
    static const struct {
        const char *name;
        const char *script;
        const char *expected;
    } rows[] = {
        {"small ones need no thread", "ab", "ab"},
        {"a small one does not pass a large one", "Ab.c", "+AAbc"},
        {"the example in draft_queue.h", "AbCd..", "+A+CAbCd"},
        {"one thread at a time", "ABC...", "+A+BA+CBC"},
        {"the queue is used again", "A.Bc.", "+AA+BBc"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        check_row(rows[i].name);
        play(rows[i].script);
        CHECK_SLICE(buffer_slice(&done), slice_of(rows[i].expected));
        buffer_release(&done);
    }
}

static void test_limit(void **state)
{
    struct draft_queue queue = {0};
    (void)state;
    CHECK_OK(submit(&queue, 'A', DRAFT_WAITING_MAX - 1));
    CHECK_OK(submit(&queue, 'b', 1));
    CHECK_CODE(submit(&queue, 'c', 1), STATUS_BUSY);
    draft_queue_on_made(&queue);
    CHECK_OK(submit(&queue, 'D', DRAFT_WAITING_MAX));
    draft_queue_on_made(&queue);
    CHECK_SLICE(buffer_slice(&done), slice_of("+AAb+DD"));
    buffer_release(&done);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_order), cmocka_unit_test(test_limit)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
