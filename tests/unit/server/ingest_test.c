/*
 * Ingest, driven through its ops over a real store. What a submission asks for is written down as
 * letters: P for a proposal, Y for yielding, D for done, F for done with a failure.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "ingest.h"

#include <stdio.h>
#include <string.h>

#include "actions/email_danger.h"
#include "base/text.h"
#include "consensus/consensus.h"
#include "message_merge.h"
#include "message_story.h"
#include "protocol/record_removals.h"
#include "protocol/roster.h"
#include "record_revision.h"
#include "revision_walk.h"
#include "second_copy.h"
#include "store/command.h"
#include "store/selection.h"
#include "store_fixture.h"

#define LETTERS_MAX 64

static struct fixture fixture;
static struct ingest_list list;
static struct arena arena;

struct submission {
    struct ingest ingest;
    char letters[LETTERS_MAX + 1];
    /* The command in flight, encoded. */
    struct slice command;
    /* The op with this letter fails. */
    char failing;
    size_t addition_count;
    struct record_drafts *drafts;
    bool shifts_zones;
    size_t accepted;
};

static char last_letter(const struct submission *submission)
{
    size_t count = strlen(submission->letters);
    return submission->letters[count > 0 ? count - 1 : 0];
}

static struct status write_letter(struct submission *submission, char letter)
{
    CHECK(strlen(submission->letters) < LETTERS_MAX && strpbrk(submission->letters, "DF") == NULL);
    submission->letters[strlen(submission->letters)] = letter;
    return letter == submission->failing ? fail(STATUS_NOT_LEADER, "not the leader") : OK;
}

static struct status propose(void *context, struct command *command)
{
    struct submission *submission = context;
    struct buffer bytes = {0};
    command->stamp = (struct stamp){
        .at_ms = fixture.at_ms++, .actor = slice_of("uid 0"), .origin = slice_of("local")};
    CHECK_OK(store_encode_command(fixture.store, command, &bytes));
    submission->command = arena_copy(&arena, buffer_slice(&bytes));
    buffer_release(&bytes);
    CHECK(submission->command.size <= CONSENSUS_COMMAND_SIZE_MAX);
    return write_letter(submission, 'P');
}

static struct status yield(void *context)
{
    return write_letter(context, 'Y');
}

static void done(void *context, struct status status, size_t accepted)
{
    struct submission *submission = context;
    submission->accepted = accepted;
    CHECK_OK(write_letter(submission, failed(status) ? 'F' : 'D'));
}

static struct status start(struct submission *submission, struct message_record *records,
                           size_t count)
{
    static const struct ingest_ops ops = {.propose = propose, .yield = yield, .done = done};
    const struct ingest_request request = {.store = fixture.store,
                                           .list = &list,
                                           .feed = slice_of("test"),
                                           .records = {.items = records, .count = count},
                                           .addition_count = submission->addition_count,
                                           .drafts = submission->drafts,
                                           .shifts_zones = submission->shifts_zones,
                                           .ops = &ops,
                                           .context = submission};
    return ingest_start(&submission->ingest, &request);
}

/* Apply the command in flight; returns how many of its records were new. */
static size_t apply(const struct submission *submission)
{
    struct command command;
    CHECK_OK(command_decode(submission->command, &arena, &command));
    CHECK_U64(fixture_apply(&fixture, command), REFUSAL_NONE);
    return fixture.outcome.value;
}

/* Apply the command in flight, and tell the submission whatever has come of it. */
static void answer(struct submission *submission)
{
    struct command command;
    CHECK_OK(command_decode(submission->command, &arena, &command));
    (void)fixture_apply(&fixture, command);
    ingest_on_answer(&submission->ingest, OK, fixture.outcome);
}

static void run_to_end(struct submission *submission)
{
    while (last_letter(submission) == 'P' || last_letter(submission) == 'Y') {
        if (last_letter(submission) == 'P') {
            ingest_on_applied(&submission->ingest, apply(submission));
        } else {
            ingest_on_resumed(&submission->ingest);
        }
    }
}

static void check_end(const struct submission *submission, const char *letters, size_t accepted)
{
    CHECK_SLICE(slice_of(submission->letters), slice_of(letters));
    CHECK_U64(submission->accepted, accepted);
}

static void submit(struct message_record *records, size_t count, const char *letters,
                   size_t accepted)
{
    struct submission submission = {0};
    CHECK_OK(start(&submission, records, count));
    run_to_end(&submission);
    check_end(&submission, letters, accepted);
}

static void open_at_level(uint64_t level)
{
    struct command init = cluster_init_command();
    init.body.cluster_init.member.level = level;
    fixture_open(&fixture);
    CHECK_U64(fixture_apply(&fixture, init), REFUSAL_NONE);
}

static void close_store(void)
{
    CHECK(list.in_flight == NULL);
    fixture_close(&fixture);
    arena_release(&arena);
}

/* ---- The parts of the example in ingest.h ---- */

static struct message_record part(uint64_t at_ms, struct message_outcome *outcomes, size_t count)
{
    return (struct message_record){.serial = slice_of("S"),
                                   .mid = 5,
                                   .revision = at_ms,
                                   .start_ms = at_ms,
                                   .last_ms = at_ms,
                                   .disposition = slice_of("pending"),
                                   .outcomes = {.items = outcomes, .count = count}};
}

static struct message_record arrival(uint64_t at_ms)
{
    static struct message_outcome outcomes[] = {
        {.rid = 0, .recipient = {"bob@corp.test", 13}, .disposition = {"pending", 7}},
        {.rid = 1, .recipient = {"eve@corp.test", 13}, .disposition = {"pending", 7}},
    };
    struct message_record record = part(at_ms, outcomes, 2);
    record.started = true;
    record.sender = slice_of("ann@example.com");
    return record;
}

static struct message_record result(uint64_t at_ms, uint64_t rid, const char *disposition)
{
    struct message_outcome *outcome = arena_alloc(&arena, 1, sizeof *outcome);
    *outcome =
        (struct message_outcome){.rid = rid, .disposition = slice_of(disposition), .at_ms = at_ms};
    struct message_record record = part(at_ms, outcome, 1);
    record.disposition = outcome->disposition;
    return record;
}

static struct message_record delivery(uint64_t at_ms)
{
    return result(at_ms, 0, "delivered");
}

static struct message_record bounce_and_end(uint64_t at_ms)
{
    struct message_record record = result(at_ms, 1, "bounced");
    record.finished = true;
    return record;
}

/* Each stored revision of MID 5: its number, the sender's name, and the recipients' results. */
static void check_revisions(const char *expected)
{
    const struct story_query query = {
        .kind = RECORD_MESSAGE, .serial = slice_of("S"), .id = slice_of("5")};
    struct codec_list revisions;
    struct buffer text = {0};
    CHECK_OK(store_flush(fixture.store));
    CHECK_OK(store_story(fixture.store, &arena, &query, STORY_REVISIONS_MAX, &revisions));
    for (size_t i = 0; i < revisions.count; i++) {
        const struct record_view *view = (struct record_view *)revisions.items + i;
        struct message_record record;
        CHECK_OK(codec_decode(&message_record_codec, CODEC_SHORT, view->body, &arena, &record));
        CHECK(buffer_try_print(&text, "%s%llu%s", i > 0 ? ", " : "",
                               (unsigned long long)view->revision,
                               record.sender.size > 0 ? " ann" : ""));
        const struct message_outcome *outcomes = record.outcomes.items;
        for (size_t j = 0; j < record.outcomes.count; j++) {
            CHECK(buffer_try_print(&text, " %.*s", SLICE_ARG(outcomes[j].disposition)));
        }
    }
    CHECK_SLICE(buffer_slice(&text), slice_of(expected));
    buffer_release(&text);
}

/* ---- Rounds ---- */

static void test_example(void **state)
{
    (void)state;
    open_at_level(STORE_LEVEL);
    struct message_record parts[] = {arrival(1000), bounce_and_end(9000), delivery(5000)};
    submit(&parts[0], 1, "PD", 1);
    submit(&parts[1], 1, "PD", 1);
    submit(&parts[2], 1, "PPD", 1);
    submit(&parts[2], 1, "PD", 0);
    check_revisions("1000 ann pending pending, 5000 delivered, 9000 ann finished bounced, "
                    "9016 ann delivered bounced");
    close_store();
}

static void test_same_second_in_flight(void **state)
{
    (void)state;
    open_at_level(STORE_LEVEL);
    struct message_record parts[] = {arrival(1000), delivery(1000), delivery(1000)};
    struct submission submissions[3] = {0};
    for (size_t i = 0; i < 3; i++) {
        CHECK_OK(start(&submissions[i], &parts[i], 1));
    }
    for (size_t i = 0; i < 3; i++) {
        ingest_on_applied(&submissions[i].ingest, apply(&submissions[i]));
    }
    run_to_end(&submissions[1]);
    run_to_end(&submissions[2]);
    check_end(&submissions[0], "PD", 1);
    check_end(&submissions[1], "PPD", 1);
    check_end(&submissions[2], "PPD", 0);
    check_revisions("1000 ann pending pending, 1016 ann delivered pending");
    close_store();
}

/* The middle batch fails and is freed; the last still sees the first. */
static void test_merged_with_batches_in_flight(void **state)
{
    (void)state;
    open_at_level(STORE_LEVEL);
    struct message_record parts[] = {arrival(1000), delivery(2000), bounce_and_end(3000)};
    struct submission submissions[3] = {0};
    CHECK_OK(start(&submissions[0], &parts[0], 1));
    CHECK_OK(start(&submissions[1], &parts[1], 1));
    ingest_on_failed(&submissions[1].ingest, fail(STATUS_REFUSED, "the outbox is full"));
    check_end(&submissions[1], "PF", 0);
    CHECK_OK(start(&submissions[2], &parts[2], 1));
    run_to_end(&submissions[0]);
    run_to_end(&submissions[2]);
    check_revisions("1000 ann pending pending, 3000 ann finished bounced");
    close_store();
}

/* The first command is applied, but the leader does not learn that. */
static void test_change_of_leader(void **state)
{
    (void)state;
    open_at_level(STORE_LEVEL);
    struct message_record parts[] = {arrival(1000), delivery(1000)};
    struct submission submission = {0};
    CHECK_OK(start(&submission, parts, 2));
    CHECK_U64(apply(&submission), 1);
    ingest_on_failed(&submission.ingest, fail(STATUS_UNKNOWN, "leadership was lost"));
    check_end(&submission, "PF", 0);
    submit(parts, 2, "PPD", 1);
    check_revisions("1000 ann pending pending, 1016 ann delivered pending");
    close_store();
}

/* The message looks settled before the result of the same second arrives. */
static void test_result_after_end(void **state)
{
    (void)state;
    open_at_level(STORE_LEVEL);
    struct message_record parts[] = {arrival(1000), bounce_and_end(2000), delivery(2000)};
    submit(parts, 2, "PD", 2);
    submit(&parts[2], 1, "PPD", 1);
    check_revisions(
        "1000 ann pending pending, 2000 ann finished bounced, 2016 ann delivered bounced");
    close_store();
}

/* A second feed has read only the head of a message that the first has submitted whole. */
static void test_head_after_whole(void **state)
{
    (void)state;
    open_at_level(STORE_LEVEL);
    struct message_record whole;
    struct message_record head = arrival(1000);
    struct message_record parts[] = {arrival(1000), delivery(2000)};
    message_merge(&parts[0], &parts[1], &arena, &whole);
    submit(&whole, 1, "PD", 1);
    submit(&head, 1, "PD", 0);
    check_revisions("2000 ann delivered pending");
    head.subject = slice_of("Something new");
    submit(&head, 1, "PPD", 1);
    close_store();
}

/* The late part adds nothing, but the cloud would get it last. */
static void test_final_state_is_last(void **state)
{
    (void)state;
    open_at_level(STORE_LEVEL);
    struct message_record whole;
    struct message_record parts[] = {arrival(1000), delivery(2000), delivery(2000)};
    parts[2].revision = parts[2].last_ms = 3000;
    message_merge(&parts[0], &parts[2], &arena, &whole);
    submit(&whole, 1, "PD", 1);
    submit(&parts[1], 1, "PPD", 1);
    submit(&parts[1], 1, "PD", 0);
    check_revisions("2000 delivered, 3000 ann delivered pending, 3016 ann delivered pending");
    close_store();
}

/* How many messages a count by this sender sees. */
static size_t count_current(const char *sender)
{
    struct record_query page = {
        .keys = {{RECORD_KEY_SENDER, slice_of(sender)}}, .key_count = 1, .newest_only = true};
    struct codec_list found;
    size_t count = 0;
    CHECK_OK(store_flush(fixture.store));
    do {
        CHECK_OK(store_find(fixture.store, &arena, &page, 100, &found, &page.before_sequence));
        count += found.count;
    } while (page.before_sequence != 0);
    return count;
}

static struct message_record complete_delivery(uint64_t at_ms)
{
    struct message_record record = delivery(at_ms);
    record.start_ms = 1000;
    record.started = record.finished = record.complete = true;
    return record;
}

static void test_complete_record_is_merged(void **state)
{
    (void)state;
    check_row("after a later part");
    open_at_level(STORE_LEVEL);
    struct message_record parts[] = {part(9000, NULL, 0), complete_delivery(2000)};
    parts[1].sender = slice_of("ann@example.com");
    submit(&parts[0], 1, "PD", 1);
    submit(&parts[1], 1, "PPD", 1);
    check_revisions("2000 ann delivered, 9000, 9016 ann delivered");
    CHECK_U64(count_current("ann@example.com"), 1);
    close_store();

    check_row("after a complete record from another log");
    parts[0] = complete_delivery(2000);
    parts[0].sender = slice_of("ann@example.com");
    parts[1] = complete_delivery(3000);
    open_at_level(STORE_LEVEL);
    submit(&parts[0], 1, "PD", 1);
    submit(&parts[1], 1, "PD", 1);
    CHECK_U64(count_current("ann@example.com"), 1);
    close_store();
}

/* Start and end have met, and make the message look settled. */
static void test_middle_comes_last(void **state)
{
    (void)state;
    open_at_level(STORE_LEVEL);
    struct message_record parts[] = {part(1000, NULL, 0), part(2000, NULL, 0), delivery(2000)};
    parts[0].started = parts[1].finished = true;
    submit(parts, 2, "PD", 2);
    submit(&parts[2], 1, "PPD", 1);
    check_revisions("1000, 2000, 2016 delivered");
    close_store();
}

static void test_more_facts_win(void **state)
{
    (void)state;
    struct slice recipient = slice_of("bob@corp.test");
    struct record_observable link = {.type = slice_of("url"), .value = slice_of("http://a.test/")};
    struct message_attachment file = {.name = slice_of("a.pdf")};
    for (size_t i = 0; i < 8; i++) {
        open_at_level(STORE_LEVEL);
        struct message_record poor = complete_delivery(2000);
        poor.cut = i >= 4;
        struct message_record rich = poor;
        rich.recipients = (union codec_texts){{&recipient, i % 4 == 0}};
        rich.recipient_count = rich.recipients.count;
        rich.observables = (union list_of_record_observable){{&link, i % 4 == 1}};
        rich.attachments = (union list_of_message_attachment){{&file, i % 4 == 2}};
        rich.message_id = slice_of(i % 4 == 3 ? "<1@a.test>" : "");
        submit(&poor, 1, "PD", 1);
        submit(&rich, 1, "PPD", 1);
        submit(&rich, 1, "PD", 0);
        submit(&poor, 1, "PD", 0);
        check_revisions("2000 delivered, 2016 delivered");
        close_store();
    }
}

static void test_copy_without_news(void **state)
{
    (void)state;
    check_row("its lines were stamped at other times");
    open_at_level(STORE_LEVEL);
    struct message_record copies[] = {complete_delivery(5000), complete_delivery(5000)};
    copies[0].outcomes.items[0].at_ms = 4000;
    copies[1].start_ms = 500;
    submit(&copies[0], 1, "PD", 1);
    submit(&copies[1], 1, "PD", 0);
    close_store();
}

static void test_accepted(void **state)
{
    (void)state;
    check_row("a late part, which is stored twice, and two duplicates");
    open_at_level(STORE_LEVEL);
    struct message_record late[] = {arrival(1000), bounce_and_end(9000), delivery(5000)};
    submit(late, 2, "PD", 2);
    submit(late, 3, "PPD", 1);
    close_store();

    check_row("a part of the same second, twice");
    open_at_level(STORE_LEVEL);
    struct message_record twice[] = {arrival(1000), delivery(1000), delivery(1000)};
    submit(twice, 3, "PPD", 2);
    close_store();

    check_row("three parts of one second, a round for each");
    open_at_level(STORE_LEVEL);
    struct message_record three[] = {arrival(1000), delivery(1000), bounce_and_end(1000)};
    submit(three, 3, "PPPD", 3);
    check_revisions(
        "1000 ann pending pending, 1016 ann delivered pending, 1032 ann delivered bounced");
    close_store();
}

/* ---- Failures ---- */

static void test_failures(void **state)
{
    (void)state;
    open_at_level(STORE_LEVEL);
    struct message_record parts[] = {arrival(1000), delivery(1000)};

    check_row("the first proposal");
    struct submission submission = {.failing = 'P'};
    CHECK_CODE(start(&submission, parts, 2), STATUS_NOT_LEADER);
    check_end(&submission, "P", 0);

    check_row("the second proposal");
    submission = (struct submission){0};
    CHECK_OK(start(&submission, parts, 2));
    submission.failing = 'P';
    run_to_end(&submission);
    check_end(&submission, "PPF", 1);

    check_row("a record that is not valid");
    submission = (struct submission){0};
    parts[1].serial = slice_of("");
    struct status status = start(&submission, parts, 2);
    CHECK_CODE(status, STATUS_INVALID);
    CHECK(strstr(status.message, "record 2 of 2") != NULL);
    check_end(&submission, "", 0);
    close_store();
}

/* ---- Limits ---- */

/* Arrivals of MIDs 1 to `count`. Each has 25 KB of addresses, and as much again in keys, because
 * those are in lower case. */
static struct message_record *large_arrivals(size_t count)
{
    struct message_record *records = arena_alloc(&arena, count, sizeof *records);
    struct slice *recipients = arena_alloc(&arena, 100, sizeof *recipients);
    for (size_t i = 0; i < 100; i++) {
        char address[256];
        (void)snprintf(address, sizeof address, "R%060zu@%060d.%060d.%060d.test", i, 0, 0, 0);
        recipients[i] = arena_copy(&arena, slice_of(address));
    }
    for (size_t i = 0; i < count; i++) {
        records[i] = arrival(1000);
        records[i].mid = i + 1;
        records[i].recipients = (union codec_texts){.items = recipients, .count = 100};
        records[i].recipient_count = 100;
    }
    return records;
}

static void test_comparing_yields(void **state)
{
    (void)state;
    open_at_level(STORE_LEVEL);
    struct message_record *records = large_arrivals(15);
    submit(records, 15, "PD", 15);
    submit(records, 15, "PYD", 0);

    check_row("yielding fails at once");
    struct submission submission = {.failing = 'Y'};
    CHECK_OK(start(&submission, records, 15));
    run_to_end(&submission);
    check_end(&submission, "PYF", 0);

    check_row("yielding fails later");
    submission = (struct submission){0};
    CHECK_OK(start(&submission, records, 15));
    ingest_on_applied(&submission.ingest, apply(&submission));
    ingest_on_failed(&submission.ingest, fail(STATUS_UNKNOWN, "leadership was lost"));
    check_end(&submission, "PYF", 0);
    close_store();
}

/* A part of the same second waits for its comparison, and a later part is proposed without it. */
static void test_raised_part_is_late(void **state)
{
    (void)state;
    open_at_level(STORE_LEVEL);
    struct message_record *records = large_arrivals(16);
    records[4].mid = 16;
    records[15] = arrival(1000);
    submit(records, 16, "PD", 16);

    struct submission waiting = {0};
    struct submission later = {0};
    struct message_record end = bounce_and_end(5000);
    records[15] = delivery(1000);
    CHECK_OK(start(&waiting, records, 16));
    ingest_on_applied(&waiting.ingest, apply(&waiting));
    CHECK(last_letter(&waiting) == 'Y');
    CHECK_OK(start(&later, &end, 1));
    ingest_on_resumed(&waiting.ingest);
    run_to_end(&later);
    run_to_end(&waiting);
    check_end(&waiting, "PYPPD", 1);
    check_revisions("1000 ann pending pending, 1016 delivered, 5000 ann finished bounced, "
                    "5016 ann delivered bounced");
    close_store();
}

/* Small parts of large messages: merged, they do not fit one command. */
static void test_split(void **state)
{
    enum { COUNT = 90, BATCH = 30 };
    (void)state;
    open_at_level(STORE_LEVEL);
    struct message_record *records = large_arrivals(COUNT);
    for (size_t i = 0; i < COUNT; i += BATCH) {
        submit(&records[i], BATCH, "PD", BATCH);
    }
    for (size_t i = 0; i < COUNT; i++) {
        records[i] = delivery(2000);
        records[i].mid = COUNT - i;
    }
    submit(records, COUNT, "PPD", COUNT);
    check_revisions("1000 ann pending pending, 2000 ann delivered pending");
    close_store();
}

/* The scan is stored, and the leader is lost before the copy has it. The feed submits it again. */
static void test_scan_reaches_copy(void **state)
{
    (void)state;
    open_at_level(STORE_LEVEL);
    struct message_relation relations[] = {{.relation = slice_of("split_into"), .mid = 6},
                                           {.relation = slice_of("split_from"), .mid = 5}};
    struct message_record family[] = {delivery(2000), delivery(2000)};
    for (size_t i = 0; i < 2; i++) {
        family[i].mid = 5 + i;
        family[i].relations = (union list_of_message_relation){{&relations[i], 1}};
    }
    struct message_record scan = {.serial = family[0].serial,
                                  .mid = 5,
                                  .revision = 100,
                                  .start_ms = 2000,
                                  .last_ms = 2000,
                                  .supplement = true,
                                  .disposition = slice_of("pending")};
    submit(family, 2, "PD", 2);
    struct submission lost = {0};
    CHECK_OK(start(&lost, &scan, 1));
    lost.failing = 'P';
    run_to_end(&lost);
    check_end(&lost, "PPF", 1);
    submit(&scan, 1, "PPD", 0);
    submit(&scan, 1, "PYD", 0);
    close_store();
}

/* Together the two parts exceed a body. The sender is counted after them, and after a third. */
static void test_too_large_to_merge(void **state)
{
    (void)state;
    open_at_level(STORE_LEVEL);
    struct message_record parts[] = {*large_arrivals(1), delivery(2000), bounce_and_end(3000)};
    struct record_observable *links = arena_alloc(&arena, 24, sizeof *links);
    for (size_t i = 0; i < 24; i++) {
        char link[2000];
        (void)snprintf(link, sizeof link, "http://a.test/%01900zu", i);
        links[i] = (struct record_observable){.type = slice_of("url"),
                                              .value = arena_copy(&arena, slice_of(link))};
    }
    parts[0].mid = 5;
    parts[1].observables = (union list_of_record_observable){.items = links, .count = 24};
    for (size_t i = 0; i < 3; i++) {
        submit(&parts[i], 1, "PD", 1);
        CHECK_U64(count_current("ann@example.com"), 1);
    }
    check_revisions("1000 ann pending pending, 2000 delivered, 3000 bounced");
    close_store();
}

static void reject_and_retry(uint64_t sequence)
{
    struct export_reject reject = {.sequence = sequence, .reason = slice_of("bad")};
    struct command advance = advance_command(0, sequence);
    advance.body.export_advance.rejects =
        (union list_of_export_reject){.items = &reject, .count = 1};
    const struct command retry = {.type = COMMAND_DEAD_LETTER_RETRY,
                                  .body.dead_letter_retry.sequence = sequence};
    CHECK_U64(fixture_apply(&fixture, advance), REFUSAL_NONE);
    CHECK_U64(fixture_apply(&fixture, retry), REFUSAL_NONE);
}

/* The records are the end, the late delivery, the raised one, and the only one with the sender. */
static void test_retry_keeps_current_record(void **state)
{
    (void)state;
    for (uint64_t retried = 1; retried <= 4; retried++) {
        open_at_level(STORE_LEVEL);
        struct message_record parts[] = {bounce_and_end(9000), delivery(5000), part(2000, NULL, 0),
                                         delivery(20000)};
        parts[2].supplement = true;
        parts[2].sender = slice_of("ann@example.com");
        submit(&parts[0], 1, "PD", 1);
        submit(&parts[1], 1, "PPD", 1);
        submit(&parts[2], 1, "PD", 1);
        reject_and_retry(retried);
        CHECK_U64(count_current("ann@example.com"), 1);
        submit(&parts[3], 1, "PD", 1);
        CHECK_U64(count_current("ann@example.com"), 1);
        close_store();
    }
}

/* ---- Deletions that come first ---- */

/* Nothing is deleted from a store whose index is not in its present form. */
static void open_indexed(void)
{
    const struct command steps[] = {
        {.type = COMMAND_INDEX_CONVERT, .body.index_convert = {7, STORE_CONVERT_MAX}},
        {.type = COMMAND_INDEX_REKEY,
         .body.index_rekey = {.steps = 1, .level = STORE_KEY_LEVEL_MAX}},
    };
    open_at_level(STORE_LEVEL);
    CHECK_U64(fixture_apply(&fixture, steps[0]), REFUSAL_NONE);
    CHECK_U64(fixture_apply(&fixture, steps[1]), REFUSAL_NONE);
}

static void delete_record(uint64_t sequence)
{
    struct export_view export;
    struct deleted_record record = {sequence};
    CHECK_OK(store_export(fixture.store, &arena, &export));
    const struct records_undo undo = {
        .deletion = {.records = {.items = &record, .count = 1}, .seen = export.last_sequence}};
    CHECK_U64(fixture_apply(&fixture, (struct command){.type = COMMAND_RECORDS_UNDO,
                                                       .body.records_undo = undo}),
              REFUSAL_NONE);
    CHECK_U64(fixture.outcome.value, 1);
}

/* The example in ingest.h. */
static void test_deleted_while_two_feeds_write(void **state)
{
    (void)state;
    open_indexed();
    struct message_record parts[] = {arrival(1000), delivery(2000), bounce_and_end(3000)};
    struct submission submissions[2] = {0};
    submit(&parts[0], 1, "PD", 1);
    CHECK_OK(start(&submissions[0], &parts[1], 1));
    CHECK_OK(start(&submissions[1], &parts[2], 1));
    delete_record(1);
    for (size_t i = 0; i < 4; i++) {
        answer(&submissions[i % 2]);
    }
    check_end(&submissions[0], "PPD", 1);
    check_end(&submissions[1], "PPD", 1);
    check_revisions("2000 delivered, 3000 delivered bounced");
    CHECK_U64(count_current("ann@example.com"), 0);
    close_store();
}

/* The second batch is applied although the first is refused: the record that it has merged is stored. */
static void test_duplicate_of_refused_batch_is_a_source(void **state)
{
    (void)state;
    open_indexed();
    struct message_record parts[] = {arrival(1000), delivery(2000), arrival(1000),
                                     bounce_and_end(3000), delivery(2000)};
    parts[0].mid = parts[1].mid = 6;
    struct submission submissions[3] = {0};
    submit(&parts[0], 1, "PD", 1);
    submit(&parts[2], 1, "PD", 1);
    CHECK_OK(start(&submissions[0], &parts[1], 2));
    CHECK_OK(start(&submissions[1], &parts[4], 1));
    delete_record(1);
    answer(&submissions[0]);
    CHECK(list.in_flight == &submissions[1].ingest.batch && !list.in_flight->is_doomed);
    CHECK_OK(start(&submissions[2], &parts[3], 1));
    run_to_end(&submissions[1]);
    run_to_end(&submissions[0]);
    run_to_end(&submissions[2]);
    check_revisions(
        "1000 ann pending pending, 2000 ann delivered pending, 3000 ann delivered bounced");
    close_store();
}

static void test_other_deletion_refuses_nothing(void **state)
{
    (void)state;
    open_indexed();
    struct message_record parts[] = {arrival(1000), arrival(1000), delivery(2000)};
    struct submission submission = {0};
    parts[0].mid = 6;
    submit(parts, 2, "PD", 2);
    CHECK_OK(start(&submission, &parts[2], 1));
    delete_record(1);
    answer(&submission);
    check_end(&submission, "PD", 1);
    close_store();
}

/* The delivery was late only because of the refused batch. */
static void test_source_in_refused_batch(void **state)
{
    (void)state;
    open_indexed();
    struct message_record parts[] = {arrival(1000), bounce_and_end(3000), delivery(2000)};
    struct submission submissions[2] = {0};
    submit(&parts[0], 1, "PD", 1);
    CHECK_OK(start(&submissions[0], &parts[1], 1));
    CHECK_OK(start(&submissions[1], &parts[2], 1));
    ingest_on_failed(&submissions[0].ingest, fail(STATUS_REFUSED, "the outbox is full"));
    answer(&submissions[1]);
    answer(&submissions[1]);
    check_end(&submissions[1], "PPD", 1);
    check_revisions("1000 ann pending pending, 2000 ann delivered pending");
    close_store();
}

static void test_raised_part_of_deleted_message(void **state)
{
    (void)state;
    open_indexed();
    struct message_record parts[] = {delivery(1000), arrival(1000)};
    struct submission submission = {0};
    submit(&parts[0], 1, "PD", 1);
    CHECK_OK(start(&submission, &parts[1], 1));
    answer(&submission);
    delete_record(1);
    answer(&submission);
    check_end(&submission, "PPD", 0);
    check_revisions("");
    close_store();
}

static void test_copy_of_deleted_original(void **state)
{
    (void)state;
    struct message_relation from = {.relation = slice_of("split_from"), .mid = 4};
    for (size_t is_deleted = 0; is_deleted < 2; is_deleted++) {
        open_indexed();
        struct message_record family[] = {arrival(1000), delivery(2000)};
        struct submission submission = {0};
        family[0].mid = 4;
        family[1].relations = (union list_of_message_relation){{&from, 1}};
        submit(&family[0], 1, "PD", 1);
        CHECK_OK(start(&submission, &family[1], 1));
        if (is_deleted) {
            delete_record(1);
            answer(&submission);
        }
        run_to_end(&submission);
        check_revisions(is_deleted ? "2000 delivered" : "2000 ann delivered");
        close_store();
    }
}

static void test_scan_for_deleted_copy(void **state)
{
    (void)state;
    open_indexed();
    struct message_relation relations[] = {{.relation = slice_of("split_into"), .mid = 5},
                                           {.relation = slice_of("split_from"), .mid = 4}};
    struct message_record family[] = {delivery(2000), delivery(2000)};
    struct message_record scan = part(2000, NULL, 0);
    struct submission submission = {0};
    for (size_t i = 0; i < 2; i++) {
        family[i].mid = 4 + i;
        family[i].relations = (union list_of_message_relation){{&relations[i], 1}};
    }
    scan.mid = 4;
    scan.revision = 100;
    scan.supplement = true;
    submit(family, 2, "PD", 2);
    CHECK_OK(start(&submission, &scan, 1));
    answer(&submission);
    delete_record(2);
    answer(&submission);
    check_end(&submission, "PPD", 1);
    check_revisions("");
    close_store();
}

/* MID 7 is gone before the submission begins, and MID 6 is deleted meanwhile. */
static void test_additions(void **state)
{
    (void)state;
    open_indexed();
    struct message_record messages[] = {arrival(1000), arrival(1000)};
    struct message_record additions[] = {part(1016, NULL, 0), part(1016, NULL, 0),
                                         part(1016, NULL, 0), part(1016, NULL, 0)};
    struct submission submission = {.addition_count = 4};
    struct store_size size;
    messages[0].mid = additions[0].mid = 6;
    additions[1].mid = additions[2].mid = 7;
    submit(messages, 2, "PD", 2);
    CHECK_CODE(start(&(struct submission){.addition_count = 2}, &additions[1], 2),
               STATUS_NOT_FOUND);
    CHECK_OK(start(&submission, additions, 4));
    delete_record(1);
    answer(&submission);
    answer(&submission);
    check_end(&submission, "PPD", 1);
    check_revisions("1000 ann pending pending, 1016 ann pending pending");
    store_size(fixture.store, &size);
    CHECK_U64(size.record_count, 2);
    close_store();
}

static void test_overtaken_too_often(void **state)
{
    (void)state;
    open_indexed();
    struct message_record record = arrival(1000);
    struct submission submission = {0};
    CHECK_OK(start(&submission, &record, 1));
    while (last_letter(&submission) == 'P') {
        ingest_on_overtaken(&submission.ingest);
    }
    CHECK(last_letter(&submission) == 'F' && strlen(submission.letters) == 34);
    close_store();
}

/* ---- Drafts ---- */

enum { MIXED_COUNT = 7 };

static struct message_record whole_message(uint64_t mid, uint64_t start_ms)
{
    struct message_record record = delivery(start_ms + 1000);
    record.mid = mid;
    record.icid = 70 + mid;
    record.start_ms = start_ms;
    record.started = record.finished = record.complete = true;
    record.sender = slice_of("ann@example.com");
    record.message_id = slice_of("<1@example.com>");
    return record;
}

/* The first command for records of each sort, with drafts for `level` unless that is 0. */
static struct slice propose_mixed(uint64_t level, size_t *draft_count)
{
    const uint64_t start_ms = 1700000000000;
    struct message_record stored[] = {bounce_and_end(3000), whole_message(8, start_ms),
                                      whole_message(9, start_ms)};
    struct message_record records[MIXED_COUNT] = {
        /* Nothing is known of these. */
        whole_message(6, start_ms), whole_message(7, start_ms),
        /* A late part, and one that continues it. */
        arrival(1000), delivery(4000),
        /* Stored messages, in another time zone and from a second receiver. */
        whole_message(8, start_ms + 3600000), whole_message(9, start_ms + 1000),
        whole_message(10, start_ms)};
    const struct codec_list all = {records, MIXED_COUNT};
    struct record_drafts drafts = {.level = level};
    struct submission submission = {.drafts = &drafts, .shifts_zones = true};
    records[1].any_zone = true;
    open_at_level(STORE_LEVEL);
    submit(stored, 3, "PD", 3);
    if (level != 0) {
        record_drafts_make(&drafts, all);
    }
    CHECK_OK(second_copy_align(fixture.store, NULL, &arena, all, &drafts));
    CHECK_OK(start(&submission, records, MIXED_COUNT));
    CHECK(records[4].start_ms == start_ms && records[5].start_ms == start_ms);
    *draft_count = 0;
    for (size_t i = 0; level != 0 && i < MIXED_COUNT; i++) {
        *draft_count += drafts.puts[i].body.size > 0;
    }
    const struct slice command = submission.command;
    run_to_end(&submission);
    record_drafts_release(&drafts);
    fixture_close(&fixture);
    return command;
}

static void test_drafts_change_no_byte(void **state)
{
    size_t used_count = 0;
    (void)state;
    const struct slice expected = propose_mixed(0, &used_count);
    CHECK_SLICE(propose_mixed(STORE_LEVEL, &used_count), expected);
    CHECK_U64(used_count, 3);
    check_row("the level has risen meanwhile");
    CHECK_SLICE(propose_mixed(1, &used_count), expected);
    arena_release(&arena);
}

static void test_invalid_record_has_no_draft(void **state)
{
    (void)state;
    open_at_level(STORE_LEVEL);
    struct message_record records[] = {whole_message(5, 1000), whole_message(6, 1000)};
    struct record_drafts drafts = {.level = STORE_LEVEL};
    records[1].serial = (struct slice){0};
    record_drafts_make(&drafts, (struct codec_list){records, 2});
    CHECK_CODE(start(&(struct submission){.drafts = &drafts}, records, 2), STATUS_INVALID);
    record_drafts_release(&drafts);
    close_store();
}

/* ---- A large mailing ---- */

enum { PEOPLE = 1500, SLOW = 12, CHANGES = 130, MAILING_SEEDS = 4 };
#define MAILING_MS UINT64_C(1700000000000)

/* What has become of each recipient, and the records in which a feed has told that. */
struct mailing {
    struct message_outcome now[PEOPLE];
    struct message_record told[CHANGES];
    size_t count;
    bool is_spam;
    uint64_t seed;
};

static size_t pick(struct mailing *mailing, size_t count)
{
    mailing->seed = mailing->seed * UINT64_C(6364136223846793005) + 1;
    return (size_t)(mailing->seed >> 33U) % count;
}

/* Like a feed, this lists the recipients who have an answer. */
static void tell(struct mailing *mailing)
{
    struct message_record record = part(MAILING_MS + mailing->count * MINUTE_MS, NULL, 0);
    record.start_ms = MAILING_MS;
    record.started = true;
    record.sender = slice_of("ann@example.com");
    record.outcomes.items = arena_alloc(&arena, PEOPLE, sizeof *mailing->now);
    for (size_t i = 0; i < PEOPLE; i++) {
        if (mailing->now[i].response.size > 0) {
            record.outcomes.items[record.outcomes.count++] = mailing->now[i];
        }
    }
    roster_fold(&record, (struct slice){0},
                &(union list_of_message_outcome){{mailing->now, PEOPLE}}, &arena);
    mailing->told[mailing->count++] = record;
}

/* Spam is held for all. Other mail reaches all at once, but for the first few. */
static void begin_mailing(struct mailing *mailing, uint64_t seed)
{
    *mailing = (struct mailing){.is_spam = seed % 2 == 0, .seed = seed};
    for (size_t i = 0; i < PEOPLE; i++) {
        char address[32];
        (void)snprintf(address, sizeof address, "person%zu@corp.test", i);
        const char *state = i < SLOW ? "pending" : "delivered";
        mailing->now[i] = (struct message_outcome){
            .rid = i,
            .recipient = arena_copy(&arena, slice_of(address)),
            .disposition = slice_of(mailing->is_spam ? "quarantined" : state),
            .at_ms = MAILING_MS};
    }
    tell(mailing);
}

/* One recipient releases the spam, or is tried again. Returns that one's outcome. */
static const struct message_outcome *change_one(struct mailing *mailing)
{
    struct message_outcome *outcome =
        &mailing->now[pick(mailing, mailing->is_spam ? PEOPLE : SLOW)];
    if (mailing->is_spam) {
        outcome->disposition = slice_of("split");
    } else if (slice_is(outcome->disposition, "pending")) {
        const size_t luck = pick(mailing, 30);
        outcome->disposition = slice_of(luck == 0   ? "bounced"
                                        : luck == 1 ? "delivered"
                                                    : "pending");
        outcome->response = slice_of(luck == 1 ? "250 ok" : "4.2.2 Mailbox full");
        outcome->at_ms = MAILING_MS + mailing->count * MINUTE_MS;
    }
    tell(mailing);
    return outcome;
}

static uint64_t count_with_keys(const struct index_key *keys, size_t key_count)
{
    struct selection selection = {.store = fixture.store, .arena = &arena};
    selection_begin(&selection);
    const uint64_t count =
        selection_count(&selection, selection_messages(&selection, keys, key_count));
    CHECK_OK(selection.status);
    return count;
}

static void check_recipients(const struct mailing *mailing, struct codec_list stories)
{
    const struct message_story *story = stories.items;
    CHECK_U64(stories.count, 1);
    CHECK_U64(story->whole.outcomes.count, PEOPLE);
    for (size_t i = 0; i < PEOPLE; i++) {
        const struct message_outcome *outcome = &story->whole.outcomes.items[i];
        CHECK_SLICE(outcome->recipient, mailing->now[i].recipient);
        CHECK_SLICE(outcome->disposition, mailing->now[i].disposition);
    }
}

/* Both readers know each recipient's state, and counts see the message once, under each state that it has. */
static void check_mailing(struct mailing *mailing)
{
    static const char *const states[] = {"pending", "bounced", "quarantined", "split"};
    const struct story_query query = {
        .kind = RECORD_MESSAGE, .serial = slice_of("S"), .id = slice_of("5")};
    struct arena scratch = {0};
    struct codec_list stories;
    size_t size = 0;
    CHECK_OK(message_stories_applied(fixture.store, &scratch, &query, &size, &stories));
    check_recipients(mailing, stories);
    CHECK_OK(store_flush(fixture.store));
    CHECK_OK(message_stories(fixture.store, &scratch, &query, &stories));
    check_recipients(mailing, stories);
    arena_release(&scratch);
    CHECK_U64(count_with_keys(NULL, 0), 1);
    for (size_t k = 0; k < sizeof states / sizeof *states; k++) {
        const struct index_key keys[] = {
            {RECORD_KEY_DISPOSITION, slice_of(states[k])},
            {RECORD_KEY_RECIPIENT, mailing->now[pick(mailing, PEOPLE)].recipient}};
        bool has = false;
        for (size_t i = 0; i < PEOPLE; i++) {
            has |= slice_is(mailing->now[i].disposition, states[k]);
        }
        CHECK_U64(count_with_keys(keys, 1), has);
        CHECK_U64(count_with_keys(keys, 2), has);
    }
}

/* Returns the bytes of the bodies and keys that its first command stores. */
static size_t store_all(struct message_record *records, size_t count)
{
    struct submission submission = {0};
    CHECK_OK(start(&submission, records, count));
    const size_t size = submission.command.size;
    run_to_end(&submission);
    CHECK(last_letter(&submission) == 'D');
    return size;
}

/* Returns how many changes have cost more than a quarter of the first record. */
static size_t count_dear_changes(uint64_t level, uint64_t seed, size_t count)
{
    static struct mailing mailing;
    size_t dear_count = 0;
    open_at_level(level);
    begin_mailing(&mailing, seed);
    const size_t whole_size = store_all(mailing.told, 1);
    for (size_t i = 1; i <= count; i++) {
        (void)change_one(&mailing);
        dear_count += store_all(&mailing.told[i], 1) > whole_size / 4;
        if (pick(&mailing, 8) == 0 || i == count) {
            check_mailing(&mailing);
        }
    }
    close_store();
    return dear_count;
}

/* Whole are each 33rd revision, and those with the first answer, delivery, bounce or release. */
static void test_large_mailing_stores_what_has_changed(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 2; seed++) {
        const size_t count = count_dear_changes(STORE_LEVEL, seed, CHANGES - 1);
        CHECK(count <= CHANGES / STORE_INTERIM_MAX + 8);
    }
    CHECK_U64(count_dear_changes(STORE_INTERIM_LEVEL - 1, 1, 3), 3);
}

/* A few changes come in one of the ways in which they can. */
static void store_some_changes(struct mailing *mailing)
{
    struct message_record *told = &mailing->told[mailing->count];
    struct submission submissions[3] = {0};
    struct message_outcome first = *change_one(mailing);
    struct message_record fragment = part(told->revision, &first, 1);
    (void)change_one(mailing);
    (void)change_one(mailing);
    switch (pick(mailing, 6)) {
    case 0: /* In flight together. */
        for (size_t i = 0; i < 3; i++) {
            CHECK_OK(start(&submissions[i], &told[i], 1));
        }
        for (size_t i = 0; i < 3; i++) {
            answer(&submissions[i]);
        }
        for (size_t i = 0; i < 3; i++) {
            run_to_end(&submissions[i]);
        }
        break;
    case 1: /* The first is late. */
        (void)store_all(&told[1], 2);
        (void)store_all(told, 1);
        break;
    case 2: /* A feed reads its log again. */ (void)store_all(&told[-1], 4); break;
    case 3: /* A feed has forgotten the message, and another one has not. */
        (void)store_all(&fragment, 1);
        (void)store_all(told, 3);
        break;
    default: (void)store_all(told, 3);
    }
}

static void test_large_mailing_in_any_order(void **state)
{
    static struct mailing mailing;
    (void)state;
    for (uint64_t seed = 1; seed <= MAILING_SEEDS; seed++) {
        open_at_level(STORE_LEVEL);
        begin_mailing(&mailing, seed);
        (void)store_all(mailing.told, 1);
        while (mailing.count < CHANGES / 3) {
            store_some_changes(&mailing);
            check_mailing(&mailing);
        }
        submit(&mailing.told[mailing.count - 1], 1, "PD", 0);
        close_store();
    }
}

/* A fragment, some minutes after the mailing began, in which person 0 is tried again. */
static struct message_record retry_at(uint64_t minutes)
{
    struct message_outcome *outcome = arena_alloc(&arena, 1, sizeof *outcome);
    *outcome = (struct message_outcome){.disposition = slice_of("pending"),
                                        .response = slice_of("4.2.2 Mailbox full"),
                                        .at_ms = MAILING_MS + minutes * MINUTE_MS};
    return part(outcome->at_ms, outcome, 1);
}

/* Returns its revision, and whether that has the key of the address. */
static struct record_view store_part(struct message_record record, struct slice address)
{
    const struct record_query to = {.keys = {{RECORD_KEY_RECIPIENT, address}}, .key_count = 1};
    const struct story_query query = {.kind = RECORD_MESSAGE,
                                      .serial = slice_of("S"),
                                      .id = slice_of("5"),
                                      .below = record.revision + 1,
                                      .fits = &to};
    struct record_view view;
    (void)store_all(&record, 1);
    CHECK_OK(store_earlier(fixture.store, &arena, &query, &view));
    CHECK_U64(view.revision, record.revision);
    return view;
}

/* Its last revision, of the second minute, is an interim record. */
static void store_retried_mailing(struct mailing *mailing)
{
    open_at_level(STORE_LEVEL);
    begin_mailing(mailing, 1);
    (void)store_all(mailing->told, 1);
    (void)store_part(retry_at(1), mailing->now[0].recipient);
    CHECK(store_part(retry_at(2), mailing->now[0].recipient).interim != 0);
}

static void test_interim_record_has_the_keys_of_its_news(void **state)
{
    static struct mailing mailing;
    (void)state;
    store_retried_mailing(&mailing);
    struct message_record record = retry_at(2);
    record.revision++;
    record.outcomes.items->rid = 1;
    struct record_view view = store_part(record, mailing.now[1].recipient);
    CHECK(view.interim != 0 && view.fits);

    char room[REMOVAL_SIZE + 1];
    for (size_t i = 1; i <= 2; i++) {
        record = part(MAILING_MS + (2 + i) * MINUTE_MS, NULL, 0);
        record.removals = removal_of(mailing.now[PEOPLE / 2 + i].recipient, room);
        view = store_part(record, mailing.now[PEOPLE / 2 + i].recipient);
        CHECK(view.fits && (i == 1 || view.interim != 0));
    }
    CHECK(!store_part(retry_at(5), mailing.now[PEOPLE / 2].recipient).fits);

    struct slice verdict = slice_of("a line that gives no key");
    record = part(MAILING_MS + 6 * MINUTE_MS, NULL, 0);
    record.verdicts = (union codec_texts){{&verdict, 1}};
    CHECK(store_part(record, mailing.now[PEOPLE / 2].recipient).fits);
    close_store();
}

static void test_mark_after_interim_record_is_not_exported(void **state)
{
    static struct mailing mailing;
    (void)state;
    store_retried_mailing(&mailing);
    struct message_lookalike mark = {.domain = slice_of("example.com"),
                                     .version = 1,
                                     .imitated = slice_of("exanple.com"),
                                     .how = slice_of("changed")};
    struct message_record record = part(MAILING_MS + 2 * MINUTE_MS, NULL, 0);
    record.revision++;
    record.lookalikes = (union list_of_message_lookalike){{&mark, 1}};
    struct record_view view = store_part(record, mailing.now[0].recipient);
    CHECK_OK(record_revision_screen(fixture.store, &(struct codec_list){&view, 1}));
    CHECK_U64(view.fate, RECORD_SCREENED);
    close_store();
}

static void test_other_message_between_base_and_interim_record(void **state)
{
    static struct mailing mailing;
    (void)state;
    store_retried_mailing(&mailing);
    struct message_record other = arrival(MAILING_MS + MINUTE_MS + 50000);
    other.sender = slice_of("other@example.net");
    other.complete = other.finished = true;
    (void)store_all(&other, 1);
    struct revision_reader reader = {
        .store = fixture.store, .arena = &arena, .read_size_max = SIZE_MAX};
    struct revision_walk walk;
    struct message_record read;
    revision_walk_init(&walk, &reader, mailing.told, MESSAGE_PARTS_MAX);
    walk.query.below = MAILING_MS + 2 * MINUTE_MS + 1;
    CHECK_OK(revision_walk_next(&walk, &read));
    CHECK(walk.interim != 0);
    CHECK_SLICE(read.roster, mailing.told->roster);
    CHECK_OK(revision_walk_next(&walk, &read));
    CHECK_SLICE(read.sender, other.sender);
    close_store();
}

/* The cluster has all mail from some day on. */
static void test_release_is_refused_if_the_archive_may_know_more(void **state)
{
    (void)state;
    open_at_level(STORE_LEVEL);
    struct message_record held = arrival(MAILING_MS);
    (void)store_all(&held, 1);
    CHECK_OK(store_flush(fixture.store));
    for (size_t is_old = 0; is_old <= 1; is_old++) {
        struct archive_reach reach = {.status = fail(STATUS_UNREACHABLE, "it is down")};
        struct danger danger;
        reach.complete_from_ms[ARCHIVE_MAIL] = is_old ? MAILING_MS + DAY_MS : MAILING_MS - DAY_MS;
        CHECK_OK(email_danger_read(fixture.store, &reach, &held, &danger));
        CHECK_U64(danger.is_unchecked, is_old);
        CHECK_U64(danger_bars_release(danger), is_old);
    }
    close_store();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_example),
        cmocka_unit_test(test_same_second_in_flight),
        cmocka_unit_test(test_merged_with_batches_in_flight),
        cmocka_unit_test(test_change_of_leader),
        cmocka_unit_test(test_result_after_end),
        cmocka_unit_test(test_head_after_whole),
        cmocka_unit_test(test_final_state_is_last),
        cmocka_unit_test(test_complete_record_is_merged),
        cmocka_unit_test(test_middle_comes_last),
        cmocka_unit_test(test_more_facts_win),
        cmocka_unit_test(test_copy_without_news),
        cmocka_unit_test(test_accepted),
        cmocka_unit_test(test_failures),
        cmocka_unit_test(test_comparing_yields),
        cmocka_unit_test(test_raised_part_is_late),
        cmocka_unit_test(test_too_large_to_merge),
        cmocka_unit_test(test_split),
        cmocka_unit_test(test_scan_reaches_copy),
        cmocka_unit_test(test_retry_keeps_current_record),
        cmocka_unit_test(test_deleted_while_two_feeds_write),
        cmocka_unit_test(test_duplicate_of_refused_batch_is_a_source),
        cmocka_unit_test(test_other_deletion_refuses_nothing),
        cmocka_unit_test(test_source_in_refused_batch),
        cmocka_unit_test(test_raised_part_of_deleted_message),
        cmocka_unit_test(test_copy_of_deleted_original),
        cmocka_unit_test(test_scan_for_deleted_copy),
        cmocka_unit_test(test_additions),
        cmocka_unit_test(test_overtaken_too_often),
        cmocka_unit_test(test_drafts_change_no_byte),
        cmocka_unit_test(test_invalid_record_has_no_draft),
        cmocka_unit_test(test_large_mailing_stores_what_has_changed),
        cmocka_unit_test(test_large_mailing_in_any_order),
        cmocka_unit_test(test_interim_record_has_the_keys_of_its_news),
        cmocka_unit_test(test_mark_after_interim_record_is_not_exported),
        cmocka_unit_test(test_other_message_between_base_and_interim_record),
        cmocka_unit_test(test_release_is_refused_if_the_archive_may_know_more),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
