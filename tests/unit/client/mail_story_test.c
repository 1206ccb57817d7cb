/*
 * One message, one story: what lines mean together, over days, releases, copies and appliances.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdlib.h>
#include <string.h>

#include "encoded_words.h"
#include "log_kind.h"
#include "mail_context.h"
#include "mail_logs.h"
#include "mail_logs_harness.h"
#include "merge_harness.h"
#include "time_zone.h"
#include "utf16.h"

#define HEADER                                                                                     \
    "Mon Mar  2 10:00:00 2020 Info: Version: 12.5.0-633 SN: 0A1B\n"                                \
    "Mon Mar  2 10:00:00 2020 Info: Time offset from UTC: 0 seconds\n"
#define DAY(n) "Mon Mar  " #n " 10:00:01 2020 Info: "
/* clang-format off */
#define BEGINS                                                                                     \
    HEADER                                                                                         \
    DAY(2) "New SMTP ICID 7 interface D (192.0.2.1) address 203.0.113.7 reverse dns host mx.example.com verified yes\n" \
    DAY(2) "Start MID 5 ICID 7\n"                                                                  \
    DAY(2) "MID 5 ICID 7 From: <ann@example.com>\n"                                                \
    DAY(2) "MID 5 ICID 7 RID 0 To: <bob@corp.test>\n"                                              \
    DAY(2) "MID 5 ICID 7 RID 1 To: <eve@corp.test>\n"                                              \
    DAY(2) "MID 5 Subject 'Offer'\n"                                                               \
    DAY(2) "MID 5 attachment 'a.pdf'\n"
/* clang-format on */

static const struct mail_logs_options defaults = {.serial = NULL};

static struct harness *read_log(const struct mail_logs_options *options, const char *text)
{
    struct harness *harness = harness_create();
    harness_read(harness, options, slice_of(text), 61);
    return harness;
}

/* What was told last of a MID. */
static const struct message_record *last_of(const struct harness *harness, uint64_t mid)
{
    for (size_t i = harness->count; i > 0; i--) {
        if (harness->records[i - 1].record.mid == mid) {
            return &harness->records[i - 1].record;
        }
    }
    CHECK(false && "a record of the MID");
    return NULL;
}

struct story_row {
    const char *name;
    const char *lines; /* After BEGINS. */
    uint64_t mid;
    const char *disposition;
    const char *outcomes; /* Of its recipients, by number. */
    const char *response;
};

/* clang-format off */
static const struct story_row story_rows[] = {
    {"delivered after four days",
     DAY(2) "Delayed: DCID 9 MID 5 to RID 0 - 4.3.2 - later\n"
     DAY(2) "Delayed: DCID 9 MID 5 to RID 1 - 4.3.2 - later\n"
     DAY(6) "Message done DCID 10 MID 5 to RID [0, 1]\n"
     DAY(6) "Message finished MID 5 done\n",
     5, "delivered", "delivered delivered", NULL},
    {"to one, and not yet to the other",
     DAY(2) "Message done DCID 9 MID 5 to RID [0]\n"
     DAY(2) "Delayed: DCID 10 MID 5 to RID 1 - 4.3.2 - later\n",
     5, "partial", "delivered pending", "4.3.2 - later"},
    {"one dropped by LDAP",
     DAY(2) "LDAP: Drop query C.accept MID 5 RID 1 address eve@corp.test\n"
     DAY(2) "Message done DCID 9 MID 5 to RID [0]\n"
     DAY(2) "Message finished MID 5 done\n",
     5, "partial", "delivered dropped", "LDAP: Drop query C.accept"},
    {"released after a week",
     DAY(2) "MID 5 quarantined to \"Policy\" (x)\n"
     DAY(9) "MID 5 released from quarantine \"Policy\" (manual) t=604800\n"
     DAY(9) "MID 5 released from all quarantines\n"
     DAY(9) "Message done DCID 9 MID 5 to RID [0, 1]\n"
     DAY(9) "Message finished MID 5 done\n",
     5, "delivered", "delivered delivered", NULL},
    {"in two quarantines, and out of one",
     DAY(2) "MID 5 quarantined to \"Policy\" (x)\n"
     DAY(2) "MID 5 quarantined to \"Virus\" (y)\n"
     DAY(3) "MID 5 released from quarantine \"Virus\" (expired)\n",
     5, "quarantined", "quarantined quarantined", "quarantined to \"Policy\" (x)"},
    {"deleted from quarantine",
     DAY(2) "MID 5 quarantined to \"Policy\" (x)\n"
     DAY(9) "MID 5 deleted from quarantine \"Policy\" (expired)\n"
     DAY(9) "MID 5 deleted from all quarantines\n",
     5, "dropped", "dropped dropped", "deleted from all quarantines"},
    {"released as a new message",
     DAY(2) "ISQ: Quarantined MID 5\n"
     DAY(2) "Message finished MID 5 done\n"
     DAY(9) "ISQ: Reinjected MID 5 as MID 6\n"
     DAY(9) "MID 6 ICID 0 RID 0 To: <bob@corp.test>\n"
     DAY(9) "Message done DCID 9 MID 6 to RID [0]\n"
     DAY(9) "Message finished MID 6 done\n",
     6, "delivered", "delivered", NULL},
    {"and the old one knows it",
     DAY(2) "ISQ: Quarantined MID 5\n"
     DAY(2) "Message finished MID 5 done\n"
     DAY(9) "ISQ: Reinjected MID 5 as MID 6\n",
     5, "split", "split split", NULL},
    {"split in two",
     DAY(2) "MID 5 was split creating MID 6 due to a policy for following recipients: eve@corp.test\n"
     DAY(2) "Message done DCID 9 MID 5 to RID [0]\n"
     DAY(2) "Message finished MID 5 done\n",
     5, "delivered", "delivered split", NULL},
    {"one rejected at the door",
     DAY(2) "MID 5 ICID 7 To: <gone@corp.test> Rejected by RAT\n"
     DAY(2) "Message done DCID 9 MID 5 to RID [0, 1]\n"
     DAY(2) "Message finished MID 5 done\n",
     5, "partial", "delivered delivered rejected", "Rejected by RAT"},
    {"bounced by a filter, after its finish",
     DAY(2) "Message finished MID 5 done\n"
     DAY(2) "Message aborted MID 5 Bounced by filter 'f'\n",
     5, "bounced", "bounced bounced", "Bounced by filter 'f'"},
};
/* clang-format on */

static void test_stories(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof(story_rows) / sizeof(story_rows[0]); i++) {
        const struct story_row *row = &story_rows[i];
        struct buffer text = {0};
        struct buffer outcomes = {0};
        check_row(row->name);
        CHECK(buffer_try_print(&text, "%s%s", BEGINS, row->lines) &&
              buffer_try_append(&text, "", 1));
        struct harness *harness = read_log(&defaults, text.data);
        const struct message_record *record = last_of(harness, row->mid);
        for (size_t j = 0; j < record->outcomes.count; j++) {
            CHECK(buffer_try_print(&outcomes, "%s%.*s", j > 0 ? " " : "",
                                   SLICE_ARG(record->outcomes.items[j].disposition)));
        }
        CHECK_SLICE(record->disposition, slice_of(row->disposition));
        CHECK_SLICE(buffer_slice(&outcomes), slice_of(row->outcomes));
        CHECK_SLICE(record->response, slice_of(row->response));
        CHECK_SLICE(record->subject, slice_of("Offer"));
        CHECK_SLICE(record->sender_ip, slice_of("203.0.113.7"));
        CHECK_U64(record->attachments.count, 1);
        buffer_release(&text);
        buffer_release(&outcomes);
        harness_destroy(harness);
    }
}

/* A copy is the same mail; a letter about it is not. */
static void test_copies_and_letters(void **state)
{
    (void)state;
    /* clang-format off */
    struct harness *harness = read_log(&defaults,
        BEGINS
        DAY(2) "MID 6 was generated based on MID 5 by bcc filter 'f'\n"
        DAY(2) "Message finished MID 6 done\n"
        DAY(2) "MID 7 was generated for bounce of MID 5\n"
        DAY(2) "Message finished MID 7 done\n"
        DAY(2) "MID 8 was generated based on MID 5 by notify filter 'f'\n"
        DAY(2) "Message finished MID 8 done\n");
    /* clang-format on */
    for (uint64_t mid = 6; mid <= 8; mid++) {
        const struct message_record *record = harness_get(harness, mid);
        const struct message_relation *relations = record->relations.items;
        CHECK_U64(record->relations.count, 1);
        CHECK_SLICE(relations[0].relation, slice_of("generated_from"));
        CHECK_U64(relations[0].mid, 5);
        CHECK_SLICE(record->subject, slice_of(mid == 6 ? "Offer" : NULL));
        CHECK_SLICE(record->sender_ip, slice_of(mid == 6 ? "203.0.113.7" : NULL));
    }
    harness_destroy(harness);
}

/* The address behind a relay is where it came from. */
static void test_relay(void **state)
{
    (void)state;
    /* clang-format off */
    struct harness *harness = read_log(&defaults,
        BEGINS
        DAY(2) "MID 5 IncomingRelay(edge): Header Received found, IP 198.51.100.9 being used, SBRS -3.1\n");
    /* clang-format on */
    const struct message_record *record = harness_get(harness, 5);
    CHECK_SLICE(record->sender_ip, slice_of("198.51.100.9"));
    CHECK_SLICE(record->relay_ip, slice_of("203.0.113.7"));
    CHECK_SLICE(record->sbrs, slice_of("-3.1"));
    CHECK_SLICE(record->sender_host, slice_of(NULL));
    CHECK_SLICE(record->observables.items[0].value, slice_of("198.51.100.9"));
    harness_destroy(harness);
}

/* Who was refused before there was a message. */
static void test_refused_connections(void **state)
{
    (void)state;
    /* One log line to a line: the formatter would cut them into syllables. */
    /* clang-format off */
    static const char text[] =
        HEADER
        DAY(2) "New SMTP ICID 7 interface D (192.0.2.1) address 203.0.113.7 reverse dns host unknown verified no\n"
        DAY(2) "ICID 7 REJECT SG BLACKLIST match sbrs[-10.0:-3.0] SBRS -9.5\n"
        DAY(2) "ICID 7 Delayed HAT REJECT Message from: ann@example.com (203.0.113.7)\n"
        DAY(2) "ICID 7 Delayed HAT REJECT Message recipient: <bob@corp.test> (203.0.113.7)\n"
        DAY(2) "ICID 7 close\n"
        DAY(2) "New SMTP ICID 8 interface D (192.0.2.1) address 203.0.113.8 reverse dns host unknown verified no\n"
        DAY(2) "ICID 8 ACCEPT SG G match ALL SBRS None\n"
        DAY(2) "ICID 8 Address: <x@no.test> sender rejected, envelope sender domain does not exist\n"
        DAY(2) "ICID 8 close\n";
    /* clang-format on */
    struct harness *harness = read_log(&defaults, text);
    char id[RECORD_ID_SIZE];
    CHECK_U64(harness->count, 2);
    CHECK_U64(harness->counts.refused, 2);
    const struct message_record *first = &harness->records[0].record;
    const struct message_record *second = &harness->records[1].record;
    const struct message_outcome *outcomes = first->outcomes.items;
    CHECK_SLICE(slice_of(message_record_id(first, id)), slice_of("icid 7"));
    CHECK_SLICE(first->disposition, slice_of("rejected"));
    CHECK_SLICE(first->sender, slice_of("ann@example.com"));
    CHECK_SLICE(first->sender_ip, slice_of("203.0.113.7"));
    CHECK_SLICE(outcomes[0].recipient, slice_of("bob@corp.test"));
    CHECK_SLICE(outcomes[0].response,
                slice_of("REJECT SG BLACKLIST match sbrs[-10.0:-3.0] SBRS -9.5"));
    CHECK(first->complete && second->complete);
    CHECK_SLICE(second->sender, slice_of("x@no.test"));
    CHECK_SLICE(second->response,
                slice_of("sender rejected, envelope sender domain does not exist"));
    CHECK(first->revision != second->revision); /* Nodes of 0.1.0 have nothing else. */
    harness_destroy(harness);

    struct mail_logs_options options = {.skip_refused = true};
    harness = read_log(&options, text);
    CHECK_U64(harness->count, 0);
    harness_destroy(harness);
}

#define ESA(n) "<22>Mar 10 09:46:40 esa" #n " mail_logs: Info: "
/* clang-format off */
#define TWO_HOSTS                                                                                  \
    ESA(1) "Start MID 5 ICID 7\n"                                                                  \
    ESA(2) "Start MID 5 ICID 7\n"                                                                  \
    ESA(1) "MID 5 ICID 7 From: <ann@example.com>\n"                                                \
    ESA(2) "MID 5 ICID 7 From: <zoe@example.com>\n"                                                \
    ESA(1) "Message finished MID 5 done\n"                                                         \
    ESA(2) "Message finished MID 5 done\n"
/* clang-format on */

static void test_several_appliances(void **state)
{
    (void)state;
    static const struct mail_serial serials[] = {{{"esa1", 4}, {"S1", 2}},
                                                 {{"esa2", 4}, {"S2", 2}}};
    static const char *const senders[] = {"ann@example.com", "zoe@example.com"};
    struct mail_logs_options options = {.serials = serials, .serial_count = 2, .year = 2025};
    struct mail_logs *logs = NULL;
    struct harness *harness = read_log(&options, TWO_HOSTS);
    CHECK_U64(harness->count, 2);
    for (size_t i = 0; i < 2; i++) {
        CHECK_SLICE(harness->records[i].record.serial, serials[i].serial);
        CHECK_SLICE(harness->records[i].record.sender, slice_of(senders[i]));
    }
    harness_destroy(harness);

    /* Each host's own header says the same. */
    struct mail_logs_options by_header = {.year = 2025};
    /* clang-format off */
    harness = read_log(&by_header,
        ESA(1) "Version: 14.2.0-620 SN: S1\n"
        ESA(2) "Version: 14.2.0-620 SN: S2\n"
        TWO_HOSTS);
    /* clang-format on */
    CHECK_U64(harness->count, 2);
    CHECK_SLICE(harness->records[1].record.serial, slice_of("S2"));
    harness_destroy(harness);

    /* One serial for both would make one message of two. */
    struct mail_logs_options one = {.serial = "S", .year = 2025};
    harness = harness_create();
    CHECK_OK(mail_logs_create(&one, 0, harness, harness_on_record, &logs));
    struct status status = mail_logs_read(logs, slice_of(TWO_HOSTS));
    CHECK_CODE(status, STATUS_INVALID);
    CHECK(strstr(status.message, "esa1") != NULL && strstr(status.message, "esa2") != NULL);
    mail_logs_destroy(logs);
    harness_destroy(harness);
}

/* Contexts survive their encoding, and go on where they were. */
static void test_contexts(void **state)
{
    (void)state;
    static struct mail_logs_contexts contexts;
    struct mail_logs_options options = {.year = 2025};
    struct mail_logs *logs = NULL;
    struct buffer bytes = {0};
    struct harness *harness = harness_create();
    CHECK_OK(mail_logs_create(&options, 0, harness, harness_on_record, &logs));
    /* clang-format off */
    CHECK_OK(mail_logs_read(logs, slice_of(
        ESA(1) "Version: 14.2.0-620 SN: S1\n"
        ESA(2) "Version: 14.2.0-620 SN: S2\n"
        ESA(2) "Time offset from UTC: -3600 seconds\n")));
    /* clang-format on */
    (void)mail_logs_checkpoint(logs, UINT64_MAX, &contexts);
    mail_logs_destroy(logs);
    CHECK_U64(contexts.count, 2);
    CHECK_OK(mail_context_encode(&contexts, &bytes));
    CHECK_OK(mail_context_decode(buffer_slice(&bytes), &options.contexts));
    CHECK_U64(options.contexts.count, 2);
    CHECK(options.contexts.items[1].utc_offset_s == -3600);
    harness_read(harness, &options, slice_of(TWO_HOSTS), 50);
    CHECK_U64(harness->count, 2);
    CHECK_SLICE(harness->records[1].record.serial, slice_of("S2"));
    buffer_release(&bytes);
    harness_destroy(harness);
}

/* Two subscriptions in one file: every line comes twice. */
static void test_lines_told_twice(void **state)
{
    (void)state;
    /* clang-format off */
    struct harness *harness = read_log(&defaults,
        BEGINS
        BEGINS
        DAY(2) "Message done DCID 9 MID 5 to RID [0, 1]\n"
        DAY(2) "Message done DCID 9 MID 5 to RID [0, 1]\n"
        DAY(2) "Message finished MID 5 done\n"
        DAY(2) "Message finished MID 5 done\n");
    /* clang-format on */
    const struct message_record *record = last_of(harness, 5);
    CHECK_SLICE(record->disposition, slice_of("delivered"));
    CHECK_U64(record->recipients.count, 2);
    CHECK_U64(record->recipient_count, 2);
    CHECK_U64(record->attachments.count, 1);
    CHECK_U64(record->deliveries.count, 1);
    harness_destroy(harness);
}

/* A full list of quarantine events keeps the latest. */
static void test_quarantine_events(void **state)
{
    (void)state;
    struct buffer text = {0};
    CHECK(buffer_try_print(&text, "%s", BEGINS BEGINS));
    for (unsigned i = 0; i < MESSAGE_QUARANTINE_EVENTS_MAX; i++) {
        CHECK(buffer_try_print(&text, DAY(2) "MID 5 quarantined to \"Q%u\" (x)\n", i));
    }
    CHECK(buffer_try_print(
        &text, DAY(8) "ICID 1 close\n" DAY(8) "ICID 2 close\n" DAY(8) "ICID 3 close\n"));
    CHECK(buffer_try_print(&text, DAY(9) "MID 5 released from all quarantines\n"));
    CHECK(buffer_try_append(&text, "", 1));
    struct harness *harness = read_log(&defaults, text.data);
    const struct message_record *record = last_of(harness, 5);
    CHECK_U64(harness->records[0].record.quarantine_events.count, MESSAGE_QUARANTINE_EVENTS_MAX);
    CHECK_U64(record->quarantine_events.count, MESSAGE_QUARANTINE_EVENTS_MAX);
    CHECK_SLICE(record->quarantine_events.items[MESSAGE_QUARANTINE_EVENTS_MAX - 1].action,
                slice_of("released"));
    CHECK(record->cut);
    CHECK_U64(record->recipient_count, 2); /* Each was logged twice. */
    buffer_release(&text);
    harness_destroy(harness);
}

/* After a reset the appliance counts from the beginning. */
static void test_numbers_given_anew(void **state)
{
    (void)state;
    /* clang-format off */
    struct harness *harness = read_log(&defaults,
        BEGINS
        DAY(2) "MID 5 quarantined to \"Policy\" (x)\n"
        DAY(8) "Start MID 5 ICID 0\n"
        DAY(8) "Message finished MID 5 done\n");
    /* clang-format on */
    const struct message_record *record = last_of(harness, 5);
    CHECK_SLICE(record->disposition, slice_of("finished"));
    CHECK_SLICE(record->subject, slice_of(NULL));
    CHECK(!message_continues(&harness->records[0].record, record));
    harness_destroy(harness);
}

/* For display: each message once, when it is done with. */
static void test_once(void **state)
{
    (void)state;
    struct mail_logs_options options = {.once = true};
    /* clang-format off */
    struct harness *harness = read_log(&options,
        BEGINS
        DAY(2) "MID 5 quarantined to \"Policy\" (x)\n"
        DAY(3) "Start MID 6 ICID 0\n"
        DAY(3) "Message finished MID 6 done\n"
        DAY(4) "MID 5 deleted from all quarantines\n");
    /* clang-format on */
    CHECK_SLICE(harness_get(harness, 5)->disposition, slice_of("dropped"));
    CHECK_SLICE(harness_get(harness, 6)->disposition, slice_of("finished"));
    harness_destroy(harness);
}

/* Shapes are shown once, whatever comes every minute. */
static void test_samples(void **state)
{
    (void)state;
    struct buffer text = {0};
    CHECK(buffer_try_print(&text, "%s", HEADER));
    for (unsigned i = 0; i < 500; i++) {
        CHECK(buffer_try_print(&text, DAY(2) "Engine %u hums at 192.0.2.%u\n", i, i % 200));
    }
    CHECK(buffer_try_print(&text, "%s", DAY(2) "A wheel came off\n") &&
          buffer_try_append(&text, "", 1));
    struct harness *harness = read_log(&defaults, text.data);
    CHECK_U64(harness->counts.samples.count, 2);
    CHECK_U64(harness->counts.samples.items[0].count, 500);
    CHECK_SLICE(slice_of(harness->counts.samples.items[1].text), slice_of("A xxxxx xxxx off"));
    harness_destroy(harness);
    buffer_release(&text);
}

struct zone_row {
    const char *name;
    const char *zone;
    uint64_t local_ms;
    uint64_t last_ms; /* 0: none. */
    int64_t offset_s;
};

#define AT_2021(day_of_year, hour)                                                                 \
    ((UINT64_C(18628) + (day_of_year)) * 86400000 + UINT64_C(3600000) * (hour))

static const struct zone_row zone_rows[] = {
    {"no summer time", "Asia/Tokyo", AT_2021(200, 9), 0, 32400},
    {"winter", "Europe/Berlin", AT_2021(10, 9), 0, 3600},
    {"summer", "Europe/Berlin", AT_2021(200, 9), 0, 7200},
    {"the hour that comes twice, first", "Europe/Berlin", AT_2021(303, 2) + 600000,
     AT_2021(302, 23), 7200},
    {"the hour that comes twice, again", "Europe/Berlin", AT_2021(303, 2), AT_2021(303, 1) - 1000,
     3600},
    {"the last second of winter", "Europe/Berlin", AT_2021(86, 2) - 1000, 0, 3600},
    {"the hour that is left out", "Europe/Berlin", AT_2021(86, 2) + 600000, 0, 3600},
    {"the first second of summer", "Europe/Berlin", AT_2021(86, 3), 0, 7200},
    {"the first second that comes once", "Europe/Berlin", AT_2021(303, 3), AT_2021(302, 23), 3600},
    {"summer in the south", "Australia/Lord_Howe", AT_2021(10, 9), 0, 39600},
    {"an offset", "-03:30", AT_2021(10, 9), 0, -12600},
    {"UTC", "UTC", AT_2021(10, 9), 0, 0},
};

static void test_time_zones(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof(zone_rows) / sizeof(zone_rows[0]); i++) {
        const struct zone_row *row = &zone_rows[i];
        check_row(row->name);
        const uint64_t *last_ms = row->last_ms > 0 ? &row->last_ms : NULL;
        struct time_zone *zone = NULL;
        CHECK_OK(time_zone_set("+05:45"));
        CHECK_OK(time_zone_load(row->zone, &zone));
        CHECK(time_zone_offset(zone, (int64_t)row->local_ms, last_ms, 0) == row->offset_s);
        CHECK(time_zone_offset(NULL, (int64_t)row->local_ms, last_ms, 0) == 20700);
        free(zone);
        CHECK_OK(time_zone_set(row->zone));
        CHECK(time_zone_offset(NULL, (int64_t)row->local_ms, last_ms, 0) == row->offset_s);
    }
    static const char *const unknown[] = {"Asia/Tokio", "../etc/passwd", "", "+25:00", ":x"};
    for (size_t i = 0; i < sizeof(unknown) / sizeof(unknown[0]); i++) {
        check_row(unknown[i]);
        CHECK_CODE(time_zone_set(unknown[i]), STATUS_INVALID);
    }
    CHECK_OK(time_zone_set("UTC"));
}

static void test_encoded_words(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        const char *seen;
    } rows[] = {
        {"plain", "plain"},
        {"=?UTF-8?B?6KuL5rGC5pu4?=  =?UTF-8?B?44Gu44GU6YCB5LuY?=",
         "\xE8\xAB\x8B\xE6\xB1\x82\xE6\x9B\xB8\xE3\x81\xAE\xE3\x81\x94\xE9\x80\x81\xE4\xBB\x98"},
        {"=?ISO-2022-JP?B?GyRCQEE1YT1xGyhC?=", "\xE8\xAB\x8B\xE6\xB1\x82\xE6\x9B\xB8"},
        {"Re: =?utf-8?q?Caf=C3=A9_men=C3=BC?= now", "Re: Caf\xC3\xA9 men\xC3\xBC now"},
        {"=?iso-8859-1*de?Q?M=FCnchen?=", "M\xC3\xBCnchen"},
        {"=?windows-1252?Q?5_=80?=", "5 \xE2\x82\xAC"},
        {"=?UTF-8?B?4oI=?= =?UTF-8?B?rA==?=", "\xE2\x82\xAC"}, /* One character in two words. */
        {"=?shift_jis?B?kL+LgY+R?=", "\xE8\xAB\x8B\xE6\xB1\x82\xE6\x9B\xB8"},
        {"=?iso-2022-jp?Q?=1B$B-j|b@A5a=1B(B_1?=", "㈱髙請求 1"}, /* As Windows writes it. */
        {"=?iso-2022-jp?Q?=1B(I1O=1B$B@A=1B(B?=", "ｱﾏ請"},
        {"=?no-such-set?Q?a?=", "=?no-such-set?Q?a?="},
        {"=?ISO-2022-CN-EXT?Q?a?=", "=?ISO-2022-CN-EXT?Q?a?="},
        {"=?utf-8?Q?a", "=?utf-8?Q?a"},
        {"=?utf-8?X?a?=", "=?utf-8?X?a?="},
        {"=?", "=?"},
        {"a =? b", "a =? b"},
    };
    struct text_decoder decoder = {0};
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct slice seen;
        check_row(rows[i].text);
        seen = text_decode_words(&decoder, slice_of(rows[i].text));
        CHECK_SLICE(seen, slice_of(rows[i].seen));
    }
    text_decoder_release(&decoder);

    /* clang-format off */
    struct harness *harness = read_log(&defaults,
        HEADER
        DAY(2) "MID 5 Subject '=?UTF-8?Q?Caf=C3=A9?='\n"
        DAY(2) "MID 5 attachment '=?UTF-8?Q?=C3=A9.pdf?='\n");
    /* clang-format on */
    const struct message_record *record = harness_get(harness, 5);
    CHECK_SLICE(record->subject, slice_of("Caf\xC3\xA9"));
    CHECK_SLICE(record->subject_raw, slice_of("=?UTF-8?Q?Caf=C3=A9?="));
    CHECK_SLICE(record->attachments.items->name, slice_of("\xC3\xA9.pdf"));
    CHECK_SLICE(record->names_raw.items[0], slice_of("=?UTF-8?Q?=C3=A9.pdf?="));
    harness_destroy(harness);
}

static void test_kinds_of_files(void **state)
{
    (void)state;
    static const struct {
        const char *head;
        enum log_kind kind;
    } rows[] = {
        {BEGINS, LOG_KIND_MAIL},
        {"\xEF\xBB\xBFnoise\n" DAY(2) "Start MID 5 ICID 7\n", LOG_KIND_MAIL},
        {"Mar  1 19:02:04 esa1 CEF:0|Cisco|C390|14|X|Y|5|ESAMID=1", LOG_KIND_CEF},
        {"1278096903.150 97 192.0.2.1 TCP_MISS/200 8187 GET http://x.test/ - DIRECT/x.test a/b",
         LOG_KIND_ACCESS},
        {"#Fields: timestamp c-ip\n", LOG_KIND_ACCESS},
        {"\x1f\x8b\x08 gz", LOG_KIND_GZIP},
        {"\xff\xfeM", LOG_KIND_UTF16_LE},
        {"name,value\na,1\n", LOG_KIND_UNKNOWN},
        {"", LOG_KIND_UNKNOWN},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        check_row(rows[i].head);
        CHECK_U64(log_kind_of(slice_of(rows[i].head)), rows[i].kind);
    }
}

/* Cut anywhere, and in either order of bytes. */
static void test_utf16(void **state)
{
    (void)state;
    static const unsigned char big[] = {0xFE, 0xFF, 0,    'a',  0,    0xE9, 0x30, 0x42,
                                        0xD8, 0x3D, 0xDE, 0x00, 0xDC, 0,    0,    '\n'};
    static const char expected[] = "a\xC3\xA9\xE3\x81\x82\xF0\x9F\x98\x80\xEF\xBF\xBD\n";
    for (unsigned is_big = 0; is_big < 2; is_big++) {
        unsigned char bytes[sizeof(big)];
        struct utf16_reader reader = {.is_big = is_big == 1};
        struct buffer out = {0};
        for (size_t i = 0; i < sizeof(big); i++) {
            bytes[i] = big[is_big == 1 ? i : i ^ 1U];
        }
        for (size_t i = 0; i < sizeof(bytes); i++) {
            char text[UTF16_UNIT_TEXT_SIZE_MAX];
            CHECK(buffer_try_append(&out, text, utf16_take_byte(&reader, bytes[i], text)));
        }
        CHECK_SLICE(buffer_slice(&out), slice_of(expected));
        buffer_release(&out);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_stories),
        cmocka_unit_test(test_copies_and_letters),
        cmocka_unit_test(test_relay),
        cmocka_unit_test(test_refused_connections),
        cmocka_unit_test(test_several_appliances),
        cmocka_unit_test(test_contexts),
        cmocka_unit_test(test_lines_told_twice),
        cmocka_unit_test(test_quarantine_events),
        cmocka_unit_test(test_numbers_given_anew),
        cmocka_unit_test(test_once),
        cmocka_unit_test(test_samples),
        cmocka_unit_test(test_time_zones),
        cmocka_unit_test(test_encoded_words),
        cmocka_unit_test(test_kinds_of_files),
        cmocka_unit_test(test_utf16),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
