/*
 * Merging the parts that a feed makes of one message, in any order.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>

#include "mail_logs_harness.h"
#include "merge_harness.h"
#include "protocol/record.h"

#define HEADER "Mon Mar  2 10:00:00 2020 Info: Version: 12.5.0-633 SN: 0A1B\n"
#define DAY(n) "Mon Mar  " #n " 10:00:01 2020 Info: "

/* One after the other, each read alone, as by a reader that forgot what was before. */
/* clang-format off */
static const char *const chapters[] = {
    HEADER
    DAY(2) "New SMTP ICID 7 interface D (192.0.2.1) address 203.0.113.7 reverse dns host mx.example.com verified yes\n"
    DAY(2) "Start MID 5 ICID 7\n"
    DAY(2) "MID 5 ICID 7 From: <ann@example.com>\n"
    DAY(2) "MID 5 ICID 7 RID 0 To: <bob@corp.test>\n"
    DAY(2) "MID 5 ICID 7 RID 1 To: <eve@corp.test>\n"
    DAY(2) "MID 5 Subject 'Offer'\n",
    HEADER DAY(3) "MID 5 quarantined to \"Policy\" (x)\n",
    HEADER DAY(4) "MID 5 released from all quarantines\n",
    HEADER
    DAY(5) "Message done DCID 9 MID 5 to RID [0]\n"
    DAY(5) "MID 5 RID [0] Response 'ok'\n",
    HEADER DAY(6) "Bounced: DCID 9 MID 5 to RID 1 - 5.1.0 - no such user\n",
    HEADER DAY(7) "Message finished MID 5 done\n",
};
/* clang-format on */
#define CHAPTERS (sizeof(chapters) / sizeof(chapters[0]))

struct story {
    struct harness *parts[CHAPTERS];
    struct arena arena;
};

static const struct message_record *chapter(const struct story *story, size_t i)
{
    return harness_get(story->parts[i], 5);
}

static void read_story(struct story *story)
{
    static const struct mail_logs_options options = {.serial = NULL};
    *story = (struct story){.arena = {0}};
    for (size_t i = 0; i < CHAPTERS; i++) {
        story->parts[i] = harness_create();
        harness_read(story->parts[i], &options, slice_of(chapters[i]), 64);
    }
}

static void forget_story(struct story *story)
{
    for (size_t i = 0; i < CHAPTERS; i++) {
        harness_destroy(story->parts[i]);
    }
    arena_release(&story->arena);
}

static void check_whole(const struct message_record *record)
{
    const struct message_outcome *outcomes = record->outcomes.items;
    CHECK_SLICE(record->disposition, slice_of("partial"));
    CHECK_SLICE(record->response, slice_of("5.1.0 - no such user"));
    CHECK_SLICE(record->subject, slice_of("Offer"));
    CHECK_SLICE(record->sender_ip, slice_of("203.0.113.7"));
    CHECK(record->complete && record->started && record->finished);
    CHECK_U64(record->quarantine_events.count, 2);
    CHECK_SLICE(record->quarantine_events.items[0].text, slice_of("quarantined to \"Policy\" (x)"));
    CHECK_U64(record->outcomes.count, 2);
    CHECK_SLICE(outcomes[0].recipient, slice_of("bob@corp.test"));
    CHECK_SLICE(outcomes[0].disposition, slice_of("delivered"));
    CHECK_SLICE(outcomes[0].response, slice_of("ok"));
    CHECK_SLICE(outcomes[1].recipient, slice_of("eve@corp.test"));
    CHECK_SLICE(outcomes[1].disposition, slice_of("bounced"));
}

static void encode(const struct message_record *record, struct buffer *out)
{
    buffer_clear(out);
    CHECK_OK(message_record_check(record));
    CHECK_OK(codec_encode(&message_record_codec, CODEC_TAGS, record, out));
}

/* Every order of six revisions, some told twice, gives the same bytes. */
static void test_any_order(void **state)
{
    (void)state;
    struct story story;
    struct buffer expected = {0};
    struct buffer found = {0};
    read_story(&story);
    for (unsigned order = 0; order < 720; order++) {
        size_t places[CHAPTERS] = {0, 1, 2, 3, 4, 5};
        unsigned rest = order;
        for (size_t i = CHAPTERS; i > 1; i--) {
            size_t other = rest % i;
            rest /= (unsigned)i;
            size_t place = places[i - 1];
            places[i - 1] = places[other];
            places[other] = place;
        }
        struct message_record whole = *chapter(&story, places[0]);
        for (size_t i = 1; i < CHAPTERS; i++) {
            struct message_record next;
            message_merge(&whole, chapter(&story, places[i]), &story.arena, &next);
            message_merge(&next, chapter(&story, places[i]), &story.arena, &whole);
        }
        check_whole(&whole);
        encode(&whole, order == 0 ? &expected : &found);
        CHECK(order == 0 || slice_equal(buffer_slice(&found), buffer_slice(&expected)));
    }
    buffer_release(&expected);
    buffer_release(&found);
    forget_story(&story);
}

/* What the message is, from day to day. */
static void test_day_by_day(void **state)
{
    (void)state;
    static const char *const days[CHAPTERS] = {"pending", "quarantined", "pending",
                                               "partial", "partial",     "partial"};
    struct message_record revisions[CHAPTERS];
    struct codec_list found;
    struct story story;
    read_story(&story);
    for (size_t i = 0; i < CHAPTERS; i++) {
        revisions[i] = *chapter(&story, i);
        found = harness_merge(revisions, i + 1, &story.arena);
        CHECK_U64(found.count, 1);
        check_row(days[i]);
        CHECK_SLICE(((struct message_record *)found.items)->disposition, slice_of(days[i]));
    }
    check_whole(found.items);
    forget_story(&story);
}

static void test_release_told_once(void **state)
{
    (void)state;
    struct story story;
    struct message_record both;
    read_story(&story);
    struct message_record named = *chapter(&story, 2);
    struct quarantine_event event = *named.quarantine_events.items;
    event.text = slice_of("released from quarantine \"Policy\" (manual)");
    named.quarantine_events.items = &event;
    message_merge(chapter(&story, 2), &named, &story.arena, &both);
    CHECK_U64(both.quarantine_events.count, 1);
    CHECK_SLICE(both.quarantine_events.items->text, event.text);
    forget_story(&story);
}

/* A number that is given out anew is another message; one that was only forgotten is not. */
static void test_numbers_given_anew(void **state)
{
    (void)state;
    static const struct {
        const char *name;
        struct message_record later;
        bool continues;
    } rows[] = {
        {"the next day", {.start_ms = 90000000, .last_ms = 90000000}, true},
        {"begins the next day",
         {.start_ms = 90000000, .last_ms = 90000000, .started = true},
         false},
        {"as 0.1.0 says it", {.start_ms = 90000000, .last_ms = 90000000, .complete = true}, false},
        {"told whole once more", {.start_ms = 500, .last_ms = 90000000, .started = true}, true},
        {"after a hundred days",
         {.start_ms = 100 * UINT64_C(86400000), .last_ms = 100 * UINT64_C(86400000)},
         false},
    };
    const struct message_record earlier = {.start_ms = 500, .last_ms = 1000, .started = true};
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        check_row(rows[i].name);
        CHECK(message_continues(&earlier, &rows[i].later) == rows[i].continues);
    }
}

/* Records of 0.1.0 say what became of all in one word. */
static void test_records_of_old(void **state)
{
    (void)state;
    struct arena arena = {0};
    struct message_record whole;
    const struct message_record old = {.serial = slice_of("S"),
                                       .mid = 5,
                                       .revision = 1000,
                                       .start_ms = 500,
                                       .last_ms = 1000,
                                       .complete = true,
                                       .disposition = slice_of("quarantined"),
                                       .sender = slice_of("ann@example.com")};
    struct message_outcome delivered = {.disposition = slice_of("delivered"), .at_ms = 9000};
    const struct message_record now = {.serial = slice_of("S"),
                                       .mid = 5,
                                       .revision = 9000,
                                       .start_ms = 9000,
                                       .last_ms = 9000,
                                       .disposition = slice_of("delivered"),
                                       .outcomes = {.items = &delivered, .count = 1}};
    message_merge(&now, &old, &arena, &whole);
    CHECK_SLICE(whole.disposition, slice_of("delivered"));
    CHECK_SLICE(whole.sender, slice_of("ann@example.com"));
    message_merge(&old, &old, &arena, &whole);
    CHECK_SLICE(whole.disposition, slice_of("quarantined"));
    arena_release(&arena);
}

/* ---- What a copy inherits ---- */

/* The original: a line of each kind that is_of_content() names, and some that it does not. */
/* clang-format off */
#define ORIGINAL \
    DAY(2) "New SMTP ICID 7 interface D (192.0.2.1) address 203.0.113.7 reverse dns host mx.example.com verified yes\n" \
    DAY(2) "ICID 7 ACCEPT SG UNKNOWNLIST match sbrs[-1.0:10.0] SBRS 2.1\n" \
    DAY(2) "ICID 7 TLS success protocol TLSv1.2 cipher AES128-SHA\n" \
    DAY(2) "Start MID 5 ICID 7\n" \
    DAY(2) "MID 5 ICID 7 From: <ann@example.com>\n" \
    DAY(2) "MID 5 ICID 7 RID 0 To: <bob@corp.test>\n" \
    DAY(2) "MID 5 ICID 7 RID 1 To: <eve@corp.test>\n" \
    DAY(2) "MID 5 ICID 7 To: <gone@corp.test> Rejected by RAT\n" \
    DAY(2) "MID 5 IncomingRelay(edge): Header Received found, IP 198.51.100.9 being used, SBRS -3.1\n" \
    DAY(2) "MID 5 Message-ID '<m5@example.com>'\n" \
    DAY(2) "MID 5 Subject '=?UTF-8?Q?Caf=C3=A9?='\n" \
    DAY(2) "MID 5 SDR: Domains for which SDR is requested: reverse DNS host: mx.example.com, helo: mx.example.com, env-from: example.com, header-from: example.net, reply-to: Not Present\n" \
    DAY(2) "MID 5 SDR: Consolidated Sender Threat Level: Poor, Suspected Domain(s) : a.test, b.test. Sender Maturity: 2 days\n" \
    DAY(2) "MID 5 ready 5120 bytes from <ann@example.com>\n" \
    DAY(2) "MID 5 matched all recipients for per-recipient policy DEFAULT in the inbound table\n" \
    DAY(2) "MID 5 using engine: CASE spam suspect\n" \
    DAY(2) "MID 5 attachment '=?UTF-8?Q?=C3=A9.pdf?='\n" \
    DAY(2) "Response received for file reputation query from Cloud. File Name = 'a.doc', MID = 5, Disposition = FILE UNKNOWN, Malware = None, Analysis Score = 0, sha256 = 00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff, upload_action = 2\n" \
    DAY(2) "MID 5 URL http://www.example.org/a has reputation -1.5 matched Condition: URL Reputation Rule\n" \
    DAY(2) "MID 5 quarantined to \"Policy\" (x)\n"

#define COPY_DELIVERED \
    DAY(3) "Message done DCID 9 MID 6 to RID [0]\n" \
    DAY(3) "Message finished MID 6 done\n"

#define COPY_ROW(name, lines) {name, HEADER lines COPY_DELIVERED, HEADER ORIGINAL lines COPY_DELIVERED}
static const struct {
    const char *name;
    const char *copy_alone;
    const char *both;
} copy_rows[] = {
    COPY_ROW("split",
        DAY(3) "MID 5 was split creating MID 6 due to a policy for following recipients: eve@corp.test\n"
        DAY(3) "MID 6 ICID 0 RID 0 To: <eve@corp.test>\n"),
    COPY_ROW("rewritten",
        DAY(3) "MID 5 rewritten to MID 6 by add-footer filter 'f'\n"),
    COPY_ROW("redirected",
        DAY(3) "MID 5 rewritten to MID 6 by alt-rcpt-to-filter filter 'f'\n"),
    COPY_ROW("given back by a central quarantine",
        DAY(3) "New SMTP ICID 8 interface D (192.0.2.1) address 192.0.2.30\n"
        DAY(3) "MID 6 ICID 8 RID 0 To: <eve@corp.test>\n"
        DAY(3) "MID 6 received from the SMA 192.0.2.30 (MID originally 5) on release from central quarantine\n"),
};
/* clang-format on */

static struct harness *read_log(const char *text)
{
    static const struct mail_logs_options options = {.serial = NULL};
    struct harness *harness = harness_create();
    harness_read(harness, &options, slice_of(text), 64);
    return harness;
}

/* A feed that has read the original copies its lines; otherwise the leader copies its fields. */
static void test_feed_and_leader_inherit_alike(void **state)
{
    (void)state;
    struct harness *original = read_log(HEADER ORIGINAL);
    CHECK_U64(original->counts.samples.count, 0);
    for (size_t i = 0; i < sizeof copy_rows / sizeof copy_rows[0]; i++) {
        struct arena arena = {0};
        struct message_record by_leader;
        struct harness *alone = read_log(copy_rows[i].copy_alone);
        struct harness *both = read_log(copy_rows[i].both);
        check_row(copy_rows[i].name);
        CHECK_SLICE(harness_get(alone, 6)->sender, slice_of(""));
        message_inherit(harness_get(alone, 6), harness_get(original, 5), &arena, &by_leader);
        CHECK_SLICE(by_leader.sender, slice_of("ann@example.com"));
        check_same_story(&by_leader, harness_get(both, 6));
        arena_release(&arena);
        harness_destroy(alone);
        harness_destroy(both);
    }
    harness_destroy(original);
}

/* The copy's own lines have only the number of the recipient. */
static void test_rewritten_copy_inherits_recipients(void **state)
{
    (void)state;
    struct arena arena = {0};
    struct message_record copy;
    struct harness *original = read_log(HEADER ORIGINAL);
    struct harness *alone =
        read_log(HEADER DAY(3) "MID 5 rewritten to MID 6 by antivirus\n" COPY_DELIVERED);
    message_inherit(harness_get(alone, 6), harness_get(original, 5), &arena, &copy);
    const struct message_outcome *outcomes = copy.outcomes.items;
    CHECK_U64(copy.recipient_count, 2);
    CHECK_U64(copy.outcomes.count, 3);
    CHECK_SLICE(outcomes[2].recipient, slice_of("gone@corp.test"));
    CHECK_SLICE(outcomes[2].disposition, slice_of("rejected"));
    CHECK_SLICE(outcomes[0].recipient, slice_of("bob@corp.test"));
    CHECK_SLICE(outcomes[0].disposition, slice_of("delivered"));
    CHECK_SLICE(outcomes[1].recipient, slice_of("eve@corp.test"));
    CHECK_SLICE(outcomes[1].disposition, slice_of("finished"));
    arena_release(&arena);
    harness_destroy(alone);
    harness_destroy(original);
}

/* clang-format off */
#define REFUSED_HEAD \
    DAY(2) "New SMTP ICID 7 interface D (192.0.2.1) address 203.0.113.7 reverse dns host unknown verified no\n" \
    DAY(2) "Start MID 5 ICID 7\n" \
    DAY(2) "MID 5 ICID 7 From: <ann@example.com>\n"
#define REFUSED_RECIPIENTS \
    DAY(2) "MID 5 ICID 7 RID 0 To: <bob@corp.test>\n" \
    DAY(2) "MID 5 ICID 7 To: <gone@corp.test> Rejected by RAT\n"
#define REFUSED_END \
    DAY(2) "Message aborted MID 5 Receiving aborted\n" \
    DAY(2) "Message finished MID 5 aborted\n"
#define REFUSED_WHOLE \
    REFUSED_HEAD REFUSED_RECIPIENTS \
    DAY(2) "ICID 7 Receiving Failed: Message size exceeds limit\n" \
    REFUSED_END
/* clang-format on */

/* Parts that do not know of the rejection add nothing to a record that does. */
static void test_rejected_message(void **state)
{
    static const char *const parts[] = {HEADER REFUSED_HEAD REFUSED_RECIPIENTS,
                                        HEADER REFUSED_RECIPIENTS REFUSED_END};
    (void)state;
    struct harness *whole = read_log(HEADER REFUSED_WHOLE);
    CHECK_SLICE(harness_get(whole, 5)->disposition, slice_of("rejected"));
    CHECK_U64(harness_get(whole, 5)->outcomes.count, 2);
    for (size_t i = 0; i < 2; i++) {
        struct arena arena = {0};
        struct message_record merged;
        struct harness *part = read_log(parts[i]);
        message_merge(harness_get(part, 5), harness_get(whole, 5), &arena, &merged);
        check_same_story(&merged, harness_get(whole, 5));
        message_merge(harness_get(whole, 5), harness_get(part, 5), &arena, &merged);
        check_same_story(&merged, harness_get(whole, 5));
        arena_release(&arena);
        harness_destroy(part);
    }
    harness_destroy(whole);
}

/* Two runs read the lines up to "Receiving Failed", divided anywhere. */
static void test_rejected_message_in_two_runs(void **state)
{
    static const char log[] = REFUSED_WHOLE;
    (void)state;
    const char *failure = strstr(log, "Receiving Failed");
    const char *cut = strchr(strstr(log, "Start MID"), '\n') + 1;
    for (; cut < failure; cut = strchr(cut, '\n') + 1) {
        char texts[2][sizeof(HEADER) + sizeof(log)];
        struct arena arena = {0};
        struct message_record merged;
        (void)snprintf(texts[0], sizeof(texts[0]), HEADER "%.*s", (int)(cut - log), log);
        (void)snprintf(texts[1], sizeof(texts[1]), HEADER "%s", cut);
        struct harness *head = read_log(texts[0]);
        struct harness *tail = read_log(texts[1]);
        CHECK_U64(tail->count, 1);
        message_merge(harness_get(head, 5), harness_get(tail, 5), &arena, &merged);
        CHECK_SLICE(merged.disposition, slice_of("rejected"));
        CHECK_SLICE(merged.response, slice_of("Message size exceeds limit"));
        CHECK_U64(merged.outcomes.count, 2);
        arena_release(&arena);
        harness_destroy(head);
        harness_destroy(tail);
    }
}

/* The message of another connection is aborted in the same second, or an unknown one later. */
static void test_rejected_connection_stays(void **state)
{
    /* clang-format off */
    static const char *const logs[] = {
        HEADER REFUSED_HEAD DAY(2) "ICID 8 Receiving Failed: Too many connections\n" REFUSED_END,
        HEADER DAY(1) "ICID 8 Receiving Failed: Too many connections\n" REFUSED_END};
    /* clang-format on */
    (void)state;
    for (size_t i = 0; i < 2; i++) {
        struct harness *harness = read_log(logs[i]);
        CHECK_U64(harness->count, 2);
        CHECK_SLICE(harness_get(harness, 5)->disposition, slice_of("aborted"));
        harness_destroy(harness);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_any_order),
        cmocka_unit_test(test_day_by_day),
        cmocka_unit_test(test_release_told_once),
        cmocka_unit_test(test_numbers_given_anew),
        cmocka_unit_test(test_records_of_old),
        cmocka_unit_test(test_rejected_message),
        cmocka_unit_test(test_rejected_message_in_two_runs),
        cmocka_unit_test(test_rejected_connection_stays),
        cmocka_unit_test(test_rewritten_copy_inherits_recipients),
        cmocka_unit_test(test_feed_and_leader_inherit_alike),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
