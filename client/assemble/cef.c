/*
 * From CEF lines to records.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cef.h"

#include <stdio.h>
#include <string.h>

#include "mail_facts.h"
#include "parse/cef_line.h"
#include "parse/mail_logs_parse.h"
#include "parse/text_scan.h"

/* Added to a revision, so that it is never that of a record made of mail_logs, whose times are whole
 * seconds: both are kept, and fold. */
#define REVISION_OFFSET 500

struct cef {
    struct cef_line line;
    struct mail_facts facts;
    struct buffer texts; /* Room for an unescaped value. */
    uint64_t at_ms;      /* Of the facts being added. */
    bool no_memory;
    struct mail_draft draft;
};

/* ---------------------------------------------------------------------------------------- events */

static void add(struct cef *cef, struct mail_event event)
{
    cef->no_memory = cef->no_memory || !mail_facts_add(&cef->facts, &event, cef->at_ms);
}

/* Equals signs are escaped, by some releases twice. Valid until the next call. */
static struct slice plain(struct cef *cef, struct slice value)
{
    const char *bytes = value.data;
    if (!scan_contains(value, "\\=")) {
        return value;
    }
    buffer_clear(&cef->texts);
    for (size_t i = 0; i < value.size; i++) {
        size_t slashes = 0;
        while (i + slashes < value.size && bytes[i + slashes] == '\\' && slashes < 2) {
            slashes++;
        }
        i += slashes > 0 && i + slashes < value.size && bytes[i + slashes] == '=' ? slashes : 0;
        cef->no_memory = cef->no_memory || !buffer_append(&cef->texts, bytes + i, 1);
    }
    return buffer_slice(&cef->texts);
}

static struct slice known(struct slice value)
{
    static const char *const nothing[] = {"unknown", "None", "N/A", "NOT_EVALUATED"};
    for (size_t i = 0; i < sizeof(nothing) / sizeof(nothing[0]); i++) {
        if (scan_is(value, nothing[i])) {
            return (struct slice){0};
        }
    }
    return value;
}

static uint64_t number_of(const struct cef *cef, const char *key)
{
    struct slice value = cef_value(&cef->line, key, NULL);
    uint64_t number = 0;
    return scan_number(&value, RECORD_NUMBER_MAX, &number) ? number : 0;
}

static void add_origin(struct cef *cef)
{
    const struct cef_line *line = &cef->line;
    struct slice score = cef_labelled(line, "SBRSScore");
    struct slice direction = cef_value(line, "deviceDirection", NULL);
    add(cef, (struct mail_event){.kind = MAIL_ICID_NEW,
                                 .icid = number_of(cef, "ESAICID"),
                                 .text = cef_value(line, "sourceAddress", "src"),
                                 .more = known(cef_value(line, "sourceHostName", "shost"))});
    add(cef, (struct mail_event){.kind = MAIL_ICID_GROUP,
                                 .text = slice_cut(cef_value(line, "ESAMailFlowPolicy", NULL),
                                                   RECORD_WORD_SIZE_MAX),
                                 .more = cef_value(line, "ESASenderGroup", NULL),
                                 .third = score});
    add(cef,
        (struct mail_event){.kind = MAIL_POLICY,
                            .text = cef_labelled(line, "MailPolicy"),
                            .more = slice_equal(direction, slice_of("0"))   ? slice_of("inbound")
                                    : slice_equal(direction, slice_of("1")) ? slice_of("outbound")
                                                                            : direction});
    add(cef, (struct mail_event){.kind = MAIL_READY,
                                 .number = number_of(cef, "ESAMsgSize"),
                                 .text = plain(cef, cef_value(line, "suser", NULL))});
}

/* How many there are. */
static size_t add_recipients(struct cef *cef)
{
    struct slice rest = plain(cef, cef_value(&cef->line, "duser", NULL));
    size_t count = 0;
    while (rest.size > 0) {
        struct slice address = rest;
        if (!scan_until(&rest, ";", &address)) {
            rest.size = 0;
        }
        address = scan_trim(address);
        if (address.size > 0) {
            add(cef, (struct mail_event){.kind = MAIL_TO, .text = address, .number = count});
            count++;
        }
    }
    return count;
}

static void add_texts(struct cef *cef)
{
    const struct cef_line *line = &cef->line;
    add(cef, (struct mail_event){
                 .kind = MAIL_MESSAGE_ID,
                 .text = mail_scan_said(plain(cef, cef_labelled(line, "ExternalMsgID")))});
    add(cef, (struct mail_event){.kind = MAIL_SUBJECT,
                                 .text = mail_scan_said(plain(cef, cef_value(line, "msg", NULL)))});
    struct slice from = plain(cef, cef_value(line, "ESAFriendlyFrom", NULL));
    add(cef, (struct mail_event){.kind = MAIL_HEADER_FROM, .text = from});
    const char *at = from.size == 0 ? NULL : memrchr(from.data, '@', from.size);
    if (at != NULL) {
        size_t size = from.size - (size_t)(at + 1 - (const char *)from.data);
        size -= size > 0 && at[size] == '>';
        add(cef, (struct mail_event){.kind = MAIL_DOMAINS, .text = {.data = at + 1, .size = size}});
    }
}

static void add_files(struct cef *cef)
{
    struct slice rest = plain(cef, cef_value(&cef->line, "ESAAttachmentDetails", NULL));
    struct cef_entry entry;
    while (cef_entry_next(&rest, &entry)) {
        add(cef, (struct mail_event){.kind = MAIL_ATTACHMENT, .text = entry.name});
        struct slice digest = cef_entry_text(entry.value, "fileHash'");
        if (digest.size > 0) {
            struct buffer name = {0};
            cef->no_memory = cef->no_memory || !mail_unescape(entry.name, &name);
            add(cef, (struct mail_event){.kind = MAIL_FILE,
                                         .text = buffer_slice(&name),
                                         .more = digest,
                                         .third = cef_entry_text(entry.value, "Verdict'")});
            buffer_release(&name);
        }
    }
}

static void add_urls(struct cef *cef)
{
    struct slice rest = plain(cef, cef_value(&cef->line, "ESAURLDetails", NULL));
    struct cef_entry entry;
    while (cef_entry_next(&rest, &entry)) {
        struct slice urls[] = {entry.name, cef_entry_text(entry.value, "ExpandedUrl'")};
        for (size_t i = 0; i < 2; i++) {
            bool is_url = scan_contains(urls[i], "://");
            struct slice host = urls[i];
            struct slice at = urls[i];
            (void)scan_until(&at, "/", &host);
            add(cef, (struct mail_event){.kind = is_url ? MAIL_URL : MAIL_DOMAINS,
                                         .text = is_url ? urls[i] : host});
        }
    }
}

static void add_verdicts(struct cef *cef)
{
    static const struct {
        const char *key;
        const char *engine;
    } rows[] = {
        {"ESAASVerdict", "anti-spam"},
        {"ESAAVVerdict", "anti-virus"},
        {"ESAAMPVerdict", "AMP"},
        {"ESAGMVerdict", "graymail"},
        {"ESAOFVerdict", "outbreak filter"},
        {"ESACFVerdict", "content filter"},
        {"ESAMFVerdict", "message filter"},
        {"ESADLPVerdict", "DLP"},
        {"ESADKIMVerdict", "DKIM"},
        {"ESADMARCVerdict", "DMARC"},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        char text[MESSAGE_TEXT_SIZE_MAX + 1];
        struct slice verdict = slice_cut(known(cef_value(&cef->line, rows[i].key, NULL)), 128);
        if (verdict.size > 0) {
            char *end =
                mempcpy(stpcpy(stpcpy(text, rows[i].engine), ": "), verdict.data, verdict.size);
            add(cef,
                (struct mail_event){.kind = MAIL_VERDICT, .text = {text, (size_t)(end - text)}});
        }
    }
}

/* What became of it: for all alike, that is all that a line says. */
static void add_outcome(struct cef *cef, size_t recipients)
{
    static const struct {
        const char *act;
        enum mail_event_kind kind;
    } rows[] = {
        {"BOUNCED", MAIL_BOUNCED},         {"DROPPED", MAIL_DROPPED}, {"ABORTED", MAIL_ABORTED},
        {"QUARANTINED", MAIL_QUARANTINED}, {"DQ", MAIL_QUARANTINED},  {"REJECTED", MAIL_ABORTED},
    };
    struct slice act = cef_value(&cef->line, "act", NULL);
    struct slice why = plain(cef, cef_value(&cef->line, "ESAFinalActionDetails", NULL));
    char rids[MESSAGE_RECIPIENTS_MAX * 5];
    size_t size = 0;
    for (size_t i = 0; i < recipients && i < MESSAGE_RECIPIENTS_MAX; i++) {
        size += (size_t)snprintf(rids + size, sizeof(rids) - size, "%s%zu", i > 0 ? ", " : "", i);
    }
    if (slice_equal(act, slice_of("DELIVERED"))) {
        add(cef, (struct mail_event){.kind = MAIL_DELIVERED,
                                     .dcid = number_of(cef, "ESADCID"),
                                     .number = recipients,
                                     .more = {.data = rids, .size = size}});
    }
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        if (scan_is(act, rows[i].act)) {
            add(cef, (struct mail_event){.kind = rows[i].kind, .text = why});
        }
    }
    if (act.size > 0) { /* Without one it is still in the queue. */
        add(cef, (struct mail_event){.kind = MAIL_FINISHED});
    }
}

/* ----------------------------------------------------------------------------------------- times */

/* False if the text does not begin with a time. */
static bool read_time(struct line_log *log, struct slice text, uint64_t *out_ms)
{
    struct mail_time time = {0};
    return text.size > 0 && mail_time_scan(&text, &time) && line_log_time(log, &time, out_ms);
}

/* When the message began and ended. What the line does not say is when it was sent, or when the line
 * before it was. */
static bool line_times(struct line_log *log, const struct cef *cef, uint64_t *start_ms,
                       uint64_t *end_ms)
{
    struct slice before = cef->line.before;
    struct slice word;
    bool has_start = read_time(log, cef_value(&cef->line, "startTime", "start"), start_ms);
    bool has_end = read_time(log, cef_value(&cef->line, "endTime", "end"), end_ms);
    if (before.size > 0 && *(const char *)before.data == '<') {
        (void)scan_until(&before, ">", &word);
    }
    while (!has_start && !has_end && before.size > 0) {
        has_end = read_time(log, before, end_ms);
        if (!scan_word(&before, &word)) {
            break;
        }
    }
    if (!has_start && !has_end) {
        *end_ms = log->appliance->now_ms;
    }
    *end_ms = !has_end && has_start ? *start_ms : *end_ms;
    *start_ms = has_start && *start_ms <= *end_ms ? *start_ms : *end_ms;
    return *end_ms > 0;
}

/* ----------------------------------------------------------------------------------------- lines */

static struct status give_out(struct line_log *log, struct cef *cef, uint64_t start_ms,
                              uint64_t end_ms)
{
    struct message_record *record = &cef->draft.record;
    if (cef->no_memory || !mail_draft_build(&cef->draft, &cef->facts)) {
        return fail(STATUS_NO_MEMORY, "work out the record of a message");
    }
    if (log->options.serial == NULL) {
        record->serial = cef_value(&cef->line, "deviceExternalId", NULL);
    }
    record->mid = number_of(cef, "ESAMID");
    record->start_ms = start_ms;
    record->last_ms = end_ms;
    record->revision = end_ms + REVISION_OFFSET;
    return line_log_give(log, record);
}

static struct status read_line(struct line_log *log, void *state, struct slice line)
{
    struct cef *cef = state;
    uint64_t start_ms = 0;
    uint64_t end_ms = 0;
    struct status status = line_log_from(log, (struct slice){0}); /* Each line has its serial. */
    if (failed(status)) {
        return status;
    }
    if (!cef_line_parse(line, &cef->line) || number_of(cef, "ESAMID") == 0 ||
        !line_times(log, cef, &start_ms, &end_ms)) {
        return line_log_other(log, line);
    }
    buffer_clear(&cef->facts.bytes);
    cef->facts.recipient_count = 0;
    cef->facts.cut = false;
    cef->no_memory = false;
    cef->at_ms = start_ms;
    add_origin(cef);
    if (cef_value(&cef->line, "startTime", "start").size > 0) {
        add(cef, (struct mail_event){.kind = MAIL_START, .icid = number_of(cef, "ESAICID")});
    }
    add_texts(cef);
    size_t recipients = add_recipients(cef);
    add_files(cef);
    add_urls(cef);
    add_verdicts(cef);
    cef->at_ms = end_ms;
    add_outcome(cef, recipients);
    return give_out(log, cef, start_ms, end_ms);
}

static void release(void *state)
{
    struct cef *cef = state;
    buffer_release(&cef->facts.bytes);
    buffer_release(&cef->texts);
    mail_draft_release(&cef->draft);
}

const struct line_format cef_format = {sizeof(struct cef), read_line, release};
