/*
 * Verdicts that come after delivery, over a real store: which messages change, and what the alert
 * says.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "file_verdicts.h"

#include <string.h>

#include "base/clock.h"
#include "base/text.h"
#include "file_sweep.h"
#include "message_story.h"
#include "node/daemon.h"
#include "store/command.h"
#include "store_fixture.h"
#include "verdict_wait.h"

#define AT_MS UINT64_C(1700000000000)
#define VERDICT "MALICIOUS W32.Test-1 (retrospective verdict)"
#define STEPS_MAX 10000

/* One node that leads. */
static struct {
    struct fixture fixture;
    struct arena arena;
    struct ingest_list list;
    struct file_verdicts *worker;
    uint64_t term;
    uint64_t now_ms;
    /* The worker's proposal in flight. */
    struct slice command;
    file_verdicts_proposed done;
    void *argument;
} node;

/* ---- The node ---- */

static struct apply_outcome apply(struct slice bytes)
{
    struct command command;
    CHECK_OK(command_decode(bytes, &node.arena, &command));
    CHECK_U64(fixture_apply(&node.fixture, command), REFUSAL_NONE);
    return node.fixture.outcome;
}

static struct status worker_propose(void *context, const struct command *command,
                                    file_verdicts_proposed done, void *argument)
{
    (void)context;
    CHECK(node.done == NULL && command->body.records_put.records.count <= FILE_PARTS_MAX);
    node.command = arena_copy(&node.arena, fixture_encode(&node.fixture, *command));
    node.done = done;
    node.argument = argument;
    return OK;
}

static void answer(struct status status, struct apply_outcome outcome)
{
    file_verdicts_proposed done = node.done;
    node.done = NULL;
    done(node.argument, status, outcome);
}

static void step(void)
{
    node.now_ms += 100;
    file_verdicts_step(node.worker, node.fixture.store, node.term, node.now_ms);
}

/* Returns the number of steps until the worker is idle. */
static size_t settle(void)
{
    size_t count = 0;
    do {
        while (node.done != NULL) {
            answer(OK, apply(node.command));
        }
        step();
        CHECK(++count < STEPS_MAX);
    } while (!file_verdicts_are_idle(node.worker));
    return count;
}

static int open_node(void **state)
{
    const struct file_verdicts_options options = {.list = &node.list, .propose = worker_propose};
    struct command init = cluster_init_command();
    (void)state;
    memset(&node, 0, sizeof node);
    node.term = 1;
    init.body.cluster_init.member.level = STORE_LEVEL;
    fixture_open(&node.fixture);
    CHECK_U64(fixture_apply(&node.fixture, init), REFUSAL_NONE);
    const struct command convert = {.type = COMMAND_INDEX_CONVERT,
                                    .body.index_convert = {.seed = 1, .steps = 1}};
    CHECK_U64(fixture_apply(&node.fixture, convert), REFUSAL_NONE);
    file_verdicts_create(&options, &node.worker);
    (void)settle();
    return 0;
}

static int close_node(void **state)
{
    (void)state;
    file_verdicts_destroy(node.worker);
    fixture_close(&node.fixture);
    arena_release(&node.arena);
    return 0;
}

/* ---- A feed ---- */

static struct status feed_propose(void *context, struct command *command)
{
    *(struct slice *)context = arena_copy(&node.arena, fixture_encode(&node.fixture, *command));
    return OK;
}

static void feed_done(void *context, struct status status, size_t accepted)
{
    (void)accepted;
    CHECK_OK(status);
    *(struct slice *)context = (struct slice){0};
}

static struct status feed_yield(void *context)
{
    (void)context;
    return OK;
}

static void submit_all(struct message_record *records, size_t count)
{
    static const struct ingest_ops ops = {
        .propose = feed_propose, .yield = feed_yield, .done = feed_done};
    struct ingest ingest;
    struct slice command = {0};
    const struct ingest_request request = {.store = node.fixture.store,
                                           .list = &node.list,
                                           .feed = slice_of("test"),
                                           .records = {.items = records, .count = count},
                                           .ops = &ops,
                                           .context = &command};
    CHECK_OK(ingest_start(&ingest, &request));
    while (command.size > 0) {
        if (ingest.state == INGEST_YIELDING) {
            ingest_on_resumed(&ingest);
        } else {
            ingest_on_applied(&ingest, apply(command).value);
        }
    }
}

static void submit(struct message_record record)
{
    submit_all(&record, 1);
}

static struct codec_list list_of(const void *item, size_t size)
{
    return (struct codec_list){memcpy(arena_alloc(&node.arena, 1, size), item, size), 1};
}

static struct slice digest(unsigned file)
{
    char text[FILE_DIGEST_SIZE + 1];
    (void)snprintf(text, sizeof text, "%064x", file);
    return arena_copy(&node.arena, slice_of(text));
}

static struct message_record with_file(struct message_record record, unsigned file)
{
    const struct message_attachment attachment = {slice_of("terms.doc"), digest(file), {0}};
    const struct record_observable observable = {slice_of("sha256"), digest(file), false};
    record.attachments.any = list_of(&attachment, sizeof attachment);
    record.observables.any = list_of(&observable, sizeof observable);
    return record;
}

static struct message_record mail(const char *serial, uint64_t mid, const char *recipient,
                                  const char *disposition)
{
    const struct message_outcome outcome = {
        .recipient = arena_copy(&node.arena, slice_of(recipient)),
        .disposition = slice_of(disposition),
        .at_ms = AT_MS,
    };
    return (struct message_record){.serial = slice_of(serial),
                                   .mid = mid,
                                   .revision = AT_MS,
                                   .start_ms = AT_MS,
                                   .last_ms = AT_MS,
                                   .started = true,
                                   .finished = true,
                                   .complete = true,
                                   .sender = slice_of("mia@example.org"),
                                   .sender_ip = slice_of("203.0.113.7"),
                                   .disposition = outcome.disposition,
                                   .recipients.any =
                                       list_of(&outcome.recipient, sizeof(struct slice)),
                                   .recipient_count = 1,
                                   .outcomes.any = list_of(&outcome, sizeof outcome)};
}

static struct message_record delivered(const char *serial, uint64_t mid, const char *recipient)
{
    return with_file(mail(serial, mid, recipient, "delivered"), 1);
}

static struct message_record verdict(unsigned file)
{
    const struct slice text = slice_of(VERDICT);
    return with_file((struct message_record){.serial = slice_of("A"),
                                             .icid = file,
                                             .direction = slice_of(RECORD_DIRECTION_FILE),
                                             .revision = AT_MS + 60000,
                                             .start_ms = AT_MS + 60000,
                                             .last_ms = AT_MS + 60000,
                                             .complete = true,
                                             .disposition = slice_of("finished"),
                                             .verdicts.any = list_of(&text, sizeof text)},
                     file);
}

/* ---- What is stored ---- */

/* The highest revision, which the cloud gets last. */
static struct message_record highest(const char *serial, uint64_t mid, size_t revision_count)
{
    char id[RECORD_ID_SIZE];
    const struct story_query query = {
        .kind = RECORD_MESSAGE,
        .serial = slice_of(serial),
        .id = slice_of(message_record_id(&(struct message_record){.mid = mid}, id))};
    struct codec_list list;
    struct message_record record;
    CHECK_OK(store_flush(node.fixture.store));
    CHECK_OK(message_stories(node.fixture.store, &node.arena, &query, &list));
    const struct message_story *story = (struct message_story *)list.items + list.count - 1;
    CHECK_U64(story->revision_count, revision_count);
    CHECK_OK(
        codec_decode(&message_record_codec, CODEC_SHORT, story->newest.body, &node.arena, &record));
    return record;
}

static void check_threat(const char *serial, uint64_t mid, size_t revision_count)
{
    struct message_record record = highest(serial, mid, revision_count);
    CHECK_SLICE(slice_of(record_class(&record)), slice_of("threat"));
    CHECK_U64(record.verdicts.count, 1);
    CHECK_SLICE(*record.verdicts.items, slice_of(VERDICT));
    CHECK_SLICE(record.sender, slice_of("mia@example.org"));
    CHECK(record.complete && record.start_ms == AT_MS && record.last_ms == AT_MS);
}

/* As reports count. */
static void check_count(const char *class, size_t expected)
{
    struct record_query query = {
        .keys = {{RECORD_KEY_CLASS, slice_of(class)}}, .key_count = 1, .newest_only = true};
    size_t count = 0;
    CHECK_OK(store_flush(node.fixture.store));
    do {
        struct codec_list found;
        CHECK_OK(store_find(node.fixture.store, &node.arena, &query, 1000, &found,
                            &query.before_sequence));
        count += found.count;
    } while (query.before_sequence != 0);
    CHECK_U64(count, expected);
}

/* NULL: there is none. */
static void check_alert(const char *expected)
{
    struct file_alert alert = {0};
    CHECK_U64(file_verdicts_alerts(node.worker, node.fixture.at_ms, &alert, 1), expected != NULL);
    CHECK_SLICE(alert.text, slice_of(expected));
}

#define ALERT(rest) "malware W32.Test-1 in terms.doc was delivered to " rest

/* ---- Tests ---- */

static void test_verdict_after_mail(void **state)
{
    (void)state;
    submit(delivered("A", 1, "ann@corp.test"));
    submit(delivered("B", 1, "bob@corp.test"));
    submit(delivered("B", 2, "bob@corp.test"));
    submit(with_file(mail("B", 3, "eve@corp.test", "dropped"), 1));
    submit(with_file(mail("B", 4, "joe@corp.test", "delivered"), 2));
    submit(verdict(1));
    (void)settle();
    for (unsigned round = 0; round < 3; round++) {
        check_threat("A", 1, 2);
        check_threat("B", 1, 2);
        check_threat("B", 3, 2);
        CHECK_SLICE(highest("B", 3, 2).disposition, slice_of("dropped"));
        CHECK_U64(highest("B", 4, 1).verdicts.count, 0);
        check_count("threat", 4);
        check_count("clean", 1);
        check_alert(ALERT("bob@corp.test, ann@corp.test (3 messages)"));
        /* Nothing changes when the logs are fed again, or another leader takes over. */
        submit(verdict(1));
        submit(delivered("A", 1, "ann@corp.test"));
        node.term += round;
        (void)settle();
    }
    CHECK_U64(file_verdicts_alerts(node.worker, node.fixture.at_ms + FILE_ALERT_LIFE_MS, NULL, 0),
              0);
    node.term = 0;
    step();
    check_alert(NULL);
}

static void test_verdict_before_mail(void **state)
{
    (void)state;
    submit(verdict(1));
    (void)settle();
    check_alert(NULL);
    submit(delivered("B", 1, "bob@corp.test"));
    (void)settle();
    check_threat("B", 1, 2);
    check_alert(ALERT("bob@corp.test (1 message)"));
}

/* The later part does not name the file. */
static void test_released_after_verdict(void **state)
{
    (void)state;
    struct message_record held = with_file(mail("A", 1, "ann@corp.test", "quarantined"), 1);
    held.finished = held.complete = false;
    submit(held);
    submit(verdict(1));
    (void)settle();
    check_alert(NULL);
    struct message_record released = mail("A", 1, "ann@corp.test", "delivered");
    released.started = released.complete = false;
    submit(released);
    (void)settle();
    check_threat("A", 1, 3);
    check_alert(ALERT("ann@corp.test (1 message)"));
}

static struct message_record related(struct message_record record, const char *relation,
                                     uint64_t mid)
{
    const struct message_relation item = {.relation = slice_of(relation), .mid = mid};
    record.relations.any = list_of(&item, sizeof item);
    return record;
}

/* Returns their original, the message 1, which lists only the first of them. */
static struct message_record submit_copies(size_t count, size_t revision_count, const char *to,
                                           const char *from)
{
    enum { BATCH = 100 };
    struct message_relation *listed =
        arena_alloc(&node.arena, MESSAGE_RELATIONS_MAX, sizeof *listed);
    struct message_record *batch = arena_alloc(&node.arena, BATCH, sizeof *batch);
    struct message_record original = mail("A", 1, "ann@corp.test", "split");
    for (size_t i = 0; i < MESSAGE_RELATIONS_MAX; i++) {
        listed[i] = (struct message_relation){.relation = slice_of(to), .mid = 2 + i};
    }
    original.last_ms = original.revision = AT_MS + 1000;
    original.relations = (union list_of_message_relation){{listed, MESSAGE_RELATIONS_MAX}};
    for (size_t i = 0; i < count * revision_count; i++) {
        struct message_record *copy = &batch[i % BATCH];
        *copy = related(mail("A", 2 + i / revision_count, "ann@corp.test", "delivered"), from, 1);
        copy->start_ms = AT_MS + 1000;
        copy->last_ms = copy->revision = copy->start_ms + 1000 * (i % revision_count);
        if (i % BATCH == BATCH - 1 || i + 1 == count * revision_count) {
            submit_all(batch, i % BATCH + 1);
        }
    }
    return original;
}

/* No copy has the digest. One step can neither find nor change all of them. */
static void test_very_many_copies(void **state)
{
    enum { COUNT = 1500 };
    (void)state;
    submit(with_file(submit_copies(COUNT, 3, "rewritten_as", "rewritten_from"), 1));
    check_count("threat", 0);
    submit(verdict(1));
    (void)settle();
    check_count("threat", COUNT);
    check_count("clean", 0);
}

/* One copy of a split is scanned. Several steps find it, and several more tell the others. */
static void test_malware_of_a_very_large_split(void **state)
{
    enum { COUNT = 500 };
    struct slice virus = slice_of("antivirus positive 'Troj/Test'");
    struct message_record scanned =
        related(mail("A", 2, "ann@corp.test", "delivered"), "split_from", 1);
    (void)state;
    submit(submit_copies(COUNT, 1, "split_into", "split_from"));
    /* The oldest copy that is not listed is found last. */
    CHECK_U64(highest("A", 2 + MESSAGE_RELATIONS_MAX, 2).email.mid, 1);
    check_count("threat", 0);
    scanned.verdicts = (union codec_texts){{&virus, 1}};
    submit(scanned);
    check_count("threat", COUNT);
    check_count("clean", 0);
}

/* Only the scanner's log has the digest, under the MID of the original. */
static void test_copies(void **state)
{
    (void)state;
    struct message_record scan =
        with_file((struct message_record){.serial = slice_of("A"),
                                          .mid = 1,
                                          .revision = AT_MS - 5000,
                                          .start_ms = AT_MS,
                                          .last_ms = AT_MS,
                                          .supplement = true,
                                          .disposition = slice_of("pending")},
                  1);
    submit(scan);
    submit(verdict(1));
    (void)settle();
    CHECK(highest("A", 1, 2).supplement);
    submit(related(mail("A", 2, "ann@corp.test", "delivered"), "rewritten_from", 1));
    submit(related(mail("A", 1, "ann@corp.test", "split"), "rewritten_as", 2));
    (void)settle();
    check_threat("A", 1, 4);
    check_threat("A", 2, 4); /* With both supplements of the original. */
    check_count("threat", 1);
    check_count("clean", 0);
    check_alert(ALERT("ann@corp.test (1 message)"));
}

static void test_mid_used_again(void **state)
{
    (void)state;
    struct message_record other = mail("A", 1, "bob@corp.test", "delivered");
    other.start_ms = other.last_ms = other.revision = AT_MS + 5000;
    submit(delivered("A", 1, "ann@corp.test"));
    submit(other);
    submit(verdict(1));
    (void)settle();
    CHECK_U64(highest("A", 1, 1).verdicts.count, 0);
    check_alert(ALERT("ann@corp.test (1 message)"));
}

static void submit_campaign(size_t count)
{
    struct message_record *records = arena_alloc(&node.arena, count, sizeof *records);
    for (size_t i = 0; i < count; i++) {
        char recipient[32];
        (void)snprintf(recipient, sizeof recipient, "u%zu@corp.test", i);
        records[i] = delivered("A", i + 1, recipient);
    }
    submit_all(records, count);
    submit(verdict(1));
}

/* The leader changes with a command in flight, and most of the work still to do. */
static void test_campaign(void **state)
{
    struct file_alert alert;
    (void)state;
    submit_campaign(600);
    step();
    size_t first_count = apply(node.command).value;
    CHECK(first_count > 0 && first_count <= FILE_PARTS_MAX);
    node.term++;
    step();
    answer(fail(STATUS_UNKNOWN, "leadership was lost"), (struct apply_outcome){0});
    (void)settle();
    for (uint64_t mid = 1; mid <= 600; mid++) {
        check_threat("A", mid, 2);
    }
    check_count("threat", 600);
    CHECK_U64(file_verdicts_alerts(node.worker, node.fixture.at_ms, &alert, 1), 1);
    static const char end[] = "@corp.test and others (600 messages)";
    CHECK(alert.text.size <= RPC_TEXT_SIZE_MAX &&
          memmem(alert.text.data, alert.text.size, end, strlen(end)) != NULL);
}

static void test_newest_alerts_first(void **state)
{
    static const unsigned files[] = {2, 4, 1, 3};
    struct file_alert alerts[2];
    (void)state;
    for (size_t i = 0; i < 4; i++) {
        submit(with_file(mail("A", files[i], "ann@corp.test", "delivered"), files[i]));
        submit(verdict(files[i]));
        (void)settle();
    }
    CHECK_U64(file_verdicts_alerts(node.worker, node.fixture.at_ms, alerts, 2), 4);
    CHECK_SLICE(alerts[0].sha256, digest(3));
    CHECK_SLICE(alerts[1].sha256, digest(1));
}

static void test_refused_and_retried(void **state)
{
    (void)state;
    submit_campaign(1);
    step();
    answer(OK, (struct apply_outcome){.refusal = REFUSAL_OUTBOX_FULL});
    step();
    CHECK(node.done == NULL);
    (void)settle();
    check_threat("A", 1, 2);
}

/* The verdict cannot be added, and that must not be tried for ever. */
static void test_full_list_of_verdicts(void **state)
{
    (void)state;
    struct slice verdicts[MESSAGE_VERDICTS_MAX];
    for (size_t i = 0; i < MESSAGE_VERDICTS_MAX; i++) {
        char text[32];
        (void)snprintf(text, sizeof text, "MALICIOUS A.%zu", i);
        verdicts[i] = arena_copy(&node.arena, slice_of(text));
    }
    struct message_record record = delivered("A", 1, "ann@corp.test");
    record.verdicts = (union codec_texts){{verdicts, MESSAGE_VERDICTS_MAX}};
    submit(record);
    submit(verdict(1));
    (void)settle();
    (void)highest("A", 1, 1);
}

/* Every verdict is applied. Mail with the file of an old one waits for the hourly load. */
static void test_more_files_than_the_table_holds(void **state)
{
    enum { BATCH = 1000, COUNT = FILE_VERDICTS_FILES_MAX + BATCH };
    (void)state;
    struct message_record *records = arena_alloc(&node.arena, BATCH, sizeof *records);
    submit(with_file(mail("A", 1, "ann@corp.test", "delivered"), 500));
    for (unsigned file = 1; file <= COUNT; file++) {
        records[(file - 1) % BATCH] = verdict(file);
        if (file % BATCH == 0) {
            submit_all(records, BATCH);
        }
    }
    CHECK(settle() > COUNT * FILE_QUERY_SIZE / FILE_STEP_SIZE_MAX);
    check_threat("A", 1, 2);
    submit(with_file(mail("A", 2, "bob@corp.test", "delivered"), COUNT));
    submit(with_file(mail("A", 3, "eve@corp.test", "delivered"), 500));
    (void)settle();
    check_threat("A", 2, 2);
    CHECK_U64(highest("A", 3, 1).verdicts.count, 0);
    node.now_ms += 3600000;
    (void)settle();
    check_threat("A", 3, 2);
}

static struct message_record verdict_at(uint64_t minute, const char *words)
{
    const struct slice text = slice_of(words);
    struct message_record record = verdict(1);
    record.icid += text.size;
    record.revision = record.start_ms = record.last_ms = AT_MS + minute * 60000;
    record.verdicts.any = list_of(&text, sizeof text);
    return record;
}

static void test_newest_verdict_decides(void **state)
{
    struct file_question question;
    (void)state;
    submit(delivered("A", 1, "ann@example.com"));
    submit(verdict_at(1, VERDICT));
    (void)settle();
    check_count("threat", 1);

    check_row("withdrawn");
    submit(verdict_at(3, "NO THREAT (retrospective verdict)"));
    submit(delivered("A", 2, "bob@example.com"));
    (void)settle();
    check_count("threat", 0);
    check_count("clean", 2);
    check_alert(NULL);
    CHECK_U64(highest("A", 1, 3).verdicts.count, 2);

    check_row("an older verdict is read last, and the leader changes");
    for (uint64_t i = 0; i < 40; i++) { /* More than one query reads. */
        struct message_record older = verdict_at(2, VERDICT);
        older.icid += 100 + i;
        submit(older);
    }
    node.term++;
    (void)settle();
    CHECK_U64(highest("A", 2, 1).verdicts.count, 0);
    file_verdicts_ask(node.worker, &question);
    CHECK_U64(question.count, 0);

    check_row("malicious again");
    submit(verdict_at(4, VERDICT));
    (void)settle();
    check_count("threat", 2);
    CHECK_U64(highest("A", 1, 4).verdicts.count, 3);
    file_verdicts_ask(node.worker, &question);
    CHECK_U64(question.count, 1);
}

/* ---- Files that the scan of another record has convicted ---- */

static struct message_record with_verdict(struct message_record record, const char *words)
{
    struct slice *all = arena_alloc(&node.arena, record.verdicts.count + 1, sizeof *all);
    for (size_t i = 0; i < record.verdicts.count; i++) {
        all[i] = record.verdicts.items[i];
    }
    all[record.verdicts.count] = slice_of(words);
    record.verdicts = (union codec_texts){{all, record.verdicts.count + 1}};
    return record;
}

static struct message_record convicted(uint64_t mid, uint64_t minute)
{
    struct message_record record = with_file(mail("C", mid, "eve@corp.test", "dropped"), 1);
    record.revision = record.start_ms = record.last_ms = AT_MS + minute * 60000;
    return with_verdict(record, "MALICIOUS W32.Test-1");
}

#define DIGEST_1 "0000000000000000000000000000000000000000000000000000000000000001"

static void test_scan_holds_for_other_mail(void **state)
{
    (void)state;
    submit(delivered("A", 1, "ann@corp.test"));
    submit(convicted(1, 10));
    (void)settle();
    submit(delivered("A", 2, "bob@corp.test"));
    for (unsigned round = 0; round < 2; round++) {
        node.term += round;
        (void)settle();
        for (uint64_t mid = 1; mid <= 2; mid++) {
            CHECK_SLICE(highest("A", mid, 2).verdicts.items[0],
                        slice_of("MALICIOUS W32.Test-1 (file " DIGEST_1 ", found elsewhere)"));
        }
        CHECK_U64(highest("C", 1, 1).verdicts.count, 1);
        check_count("threat", 3);
        check_alert(ALERT("bob@corp.test, ann@corp.test (2 messages)"));
    }
}

/* The rest of a campaign is read once, and causes neither a sweep nor a write. */
static void test_recognised_campaign(void **state)
{
    enum { BATCH = 250 };
    static struct message_record records[BATCH];
    (void)state;
    for (uint64_t round = 0; round < 8; round++) {
        for (uint64_t i = 0; i < BATCH; i++) {
            records[i] = convicted(1 + round * BATCH + i, 1);
        }
        submit_all(records, BATCH);
        const size_t steps = settle();
        CHECK(round == 0 || steps == 1);
    }
    (void)highest("C", 1, 1);
    check_alert(NULL);
}

static void test_scan_of_several_files(void **state)
{
    const struct message_attachment files[] = {{slice_of("logo.png"), digest(2), {0}},
                                               {slice_of("terms.doc"), digest(1), {0}}};
    struct message_record both = convicted(1, 1);
    (void)state;
    both.attachments.any = list_of(files, sizeof files);
    both.attachments.count = 2;
    submit(delivered("A", 1, "ann@corp.test"));
    submit(with_file(mail("A", 2, "ann@corp.test", "delivered"), 2));
    submit(both);
    submit(with_verdict(with_file(mail("C", 2, "eve@corp.test", "dropped"), 2),
                        "antivirus positive 'Troj/Text-A'"));
    (void)settle();
    check_count("clean", 2);

    both.mid = 3;
    submit(with_verdict(both, "MALICIOUS (file " DIGEST_1 ")"));
    (void)settle();
    CHECK_U64(highest("A", 1, 2).verdicts.count, 1);
    CHECK_U64(highest("A", 2, 1).verdicts.count, 0);
}

static void test_scan_and_withdrawal(void **state)
{
    (void)state;
    submit(delivered("A", 1, "ann@corp.test"));
    submit(convicted(1, 1));
    (void)settle();
    submit(verdict_at(3, "NO THREAT (retrospective verdict)"));
    submit(delivered("A", 2, "bob@corp.test"));
    submit(convicted(2, 2));
    for (unsigned round = 0; round < 2; round++) {
        node.term += round;
        (void)settle();
        CHECK_U64(highest("A", 1, 3).verdicts.count, 2);
        CHECK_U64(highest("A", 2, 1).verdicts.count, 0);
        check_alert(NULL);
        check_count("threat", 0);
    }
    submit(convicted(3, 4));
    (void)settle();
    check_count("threat", 5);
    CHECK_U64(highest("A", 2, 2).verdicts.count, 1);
}

static struct message_record with_both_files(struct message_record record)
{
    struct message_attachment *files = arena_alloc(&node.arena, 2, sizeof *files);
    struct record_observable *digests = arena_alloc(&node.arena, 2, sizeof *digests);
    for (unsigned i = 0; i < 2; i++) {
        files[i] =
            (struct message_attachment){slice_of(i == 0 ? "a.doc" : "b.doc"), digest(i + 1), {0}};
        digests[i] = (struct record_observable){slice_of("sha256"), digest(i + 1), false};
    }
    record.attachments = (union list_of_message_attachment){.items = files, .count = 2};
    record.observables = (union list_of_record_observable){.items = digests, .count = 2};
    return record;
}

static void test_withdrawal_leaves_other_threats(void **state)
{
    struct message_record second = with_file(verdict_at(5, "NO THREAT (retrospective verdict)"), 2);
    (void)state;
    submit(with_both_files(delivered("A", 1, "ann@corp.test")));
    submit(with_verdict(delivered("A", 2, "bob@corp.test"), "antivirus positive 'Troj/A'"));
    /* This scan does not tell which file it means. */
    submit(with_both_files(convicted(1, 0)));
    submit(verdict(1));
    submit(verdict(2));
    (void)settle();
    submit(verdict_at(3, "NO THREAT (retrospective verdict)"));
    for (step(); !file_verdicts_are_idle(node.worker); step()) {
        if (node.done != NULL) {
            answer(OK, apply(node.command));
        }
        check_count("threat", 3);
    }

    check_row("the second file is clean, too");
    second.icid++;
    submit(second);
    (void)settle();
    check_count("threat", 2);
    check_count("clean", 1);
}

/* A whole sweep of these messages takes several steps. */
static void test_new_mail_with_a_common_file(void **state)
{
    (void)state;
    submit_campaign(600);
    (void)settle();
    struct message_record held = with_file(mail("B", 1, "ann@corp.test", "quarantined"), 1);
    held.finished = held.complete = false;
    file_verdicts_mark(node.worker, node.fixture.store, &node.arena, &held);
    submit(held);
    check_count("threat", 601);
    CHECK_U64(settle(), 1);

    check_row("a record that was not marked");
    submit(delivered("B", 2, "bob@corp.test"));
    CHECK(settle() <= 3);
    check_threat("B", 2, 2);

    check_row("the recipients are counted later");
    struct file_alert alert;
    node.now_ms += 60000;
    (void)settle();
    CHECK_U64(file_verdicts_alerts(node.worker, node.fixture.at_ms, &alert, 1), 1);
    CHECK(slice_ends(alert.text, "(601 messages)"));
}

/* ---- Waiting for the effect, on a loop that has no tick ---- */

struct waiter {
    uv_loop_t loop;
    struct daemon daemon;
    struct verdict_wait wait;
    bool is_done;
};

static void on_waited(void *context)
{
    struct waiter *waiter = context;
    CHECK(!waiter->is_done);
    waiter->is_done = true;
}

static struct waiter *start_waiter(uint64_t end_at_ms)
{
    struct waiter *waiter = arena_alloc(&node.arena, 1, sizeof *waiter);
    CHECK(uv_loop_init(&waiter->loop) == 0);
    waiter->daemon.loop = &waiter->loop;
    waiter->daemon.phase = DAEMON_RUNNING;
    waiter->daemon.store = node.fixture.store;
    waiter->daemon.file_verdicts = node.worker;
    waiter->daemon.event =
        (struct consensus_event){.role = CONSENSUS_LEADER, .ready = true, .term = node.term};
    verdict_wait_start(&waiter->wait, &waiter->daemon, end_at_ms, on_waited, waiter);
    return waiter;
}

/* Run the loop until it would sleep. Nothing wakes it before the deadline. */
static void run_until_asleep(struct waiter *waiter)
{
    size_t count = 0;
    do {
        (void)uv_run(&waiter->loop, UV_RUN_NOWAIT);
        CHECK(++count < STEPS_MAX);
    } while (!waiter->is_done && uv_backend_timeout(&waiter->loop) == 0);
}

static void test_wait_needs_no_tick(void **state)
{
    enum { COUNT = 2 * FILE_PARTS_MAX };
    (void)state;
    for (uint64_t mid = 1; mid <= COUNT; mid++) {
        submit(delivered("A", mid, "ann@corp.test"));
    }
    const uint64_t flushed = store_flushed_index(node.fixture.store);
    submit(verdict(1));
    struct waiter *waiter = start_waiter(UINT64_MAX);
    for (run_until_asleep(waiter); !waiter->is_done; run_until_asleep(waiter)) {
        /* The loop sleeps only while a proposal is in flight. */
        CHECK(node.done != NULL);
        answer(OK, apply(node.command));
    }
    /* Nor does the worker wait for the disk. */
    CHECK_U64(store_flushed_index(node.fixture.store), flushed);
    check_count("threat", COUNT);
    CHECK(uv_loop_close(&waiter->loop) == 0);
}

static void test_wait_ends_without_effect(void **state)
{
    (void)state;
    submit(delivered("A", 1, "ann@corp.test"));
    submit(verdict(1));

    check_row("leadership is lost");
    struct waiter *waiter = start_waiter(UINT64_MAX);
    run_until_asleep(waiter);
    CHECK(!waiter->is_done && node.done != NULL);
    waiter->daemon.event.role = CONSENSUS_FOLLOWER;
    run_until_asleep(waiter);
    CHECK(waiter->is_done && uv_loop_close(&waiter->loop) == 0);

    check_row("the deadline passes");
    const uint64_t end_at_ms = clock_monotonic_ms() + 5;
    waiter = start_waiter(end_at_ms);
    (void)uv_run(&waiter->loop, UV_RUN_DEFAULT);
    CHECK(waiter->is_done && clock_monotonic_ms() >= end_at_ms);
    CHECK(uv_loop_close(&waiter->loop) == 0);

    check_row("the worker rests after a failure, and the node stops");
    node.now_ms = clock_monotonic_ms() + FILE_ALERT_LIFE_MS;
    step();
    answer(fail(STATUS_UNKNOWN, "no answer"), (struct apply_outcome){0});
    waiter = start_waiter(UINT64_MAX);
    run_until_asleep(waiter);
    CHECK(!waiter->is_done && node.done == NULL);
    waiter->daemon.phase = DAEMON_DRAINING;
    run_until_asleep(waiter);
    CHECK(waiter->is_done && uv_loop_close(&waiter->loop) == 0);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, open_node, close_node)
    const struct CMUnitTest tests[] = {
        TEST(test_verdict_after_mail),
        TEST(test_verdict_before_mail),
        TEST(test_released_after_verdict),
        TEST(test_copies),
        TEST(test_very_many_copies),
        TEST(test_malware_of_a_very_large_split),
        TEST(test_mid_used_again),
        TEST(test_campaign),
        TEST(test_newest_alerts_first),
        TEST(test_refused_and_retried),
        TEST(test_full_list_of_verdicts),
        TEST(test_more_files_than_the_table_holds),
        TEST(test_newest_verdict_decides),
        TEST(test_wait_needs_no_tick),
        TEST(test_wait_ends_without_effect),
        TEST(test_scan_holds_for_other_mail),
        TEST(test_recognised_campaign),
        TEST(test_scan_of_several_files),
        TEST(test_scan_and_withdrawal),
        TEST(test_withdrawal_leaves_other_threats),
        TEST(test_new_mail_with_a_common_file),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
