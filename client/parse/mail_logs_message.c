/*
 * What a mail_logs line says about one message: all that follows "MID n ".
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <string.h>

#include "base/array.h"
#include "base/hex.h"
#include "line_reader.h"
#include "mail_logs_parse.h"
#include "protocol/record.h"
#include "text_scan.h"

static bool parse_note(struct slice rest, struct mail_event *out)
{
    (void)rest;
    out->kind = MAIL_NOTE;
    return true;
}

/* "invalid bounce, rcpt address <b> rejected by bounce verification." */
static bool parse_invalid_bounce(struct slice rest, struct mail_event *out)
{
    struct slice before;
    struct slice whole = rest;
    out->kind = MAIL_NOTE;
    if (scan_until(&rest, "rcpt address <", &before) &&
        scan_until(&rest, "> rejected", &out->text)) {
        out->kind = MAIL_TO_REJECTED;
        out->more = whole;
    }
    return true;
}

/* "<b>", or "<b> Rejected by RAT", behind "To:" */
static bool parse_recipient(struct slice rest, struct mail_event *out)
{
    if (rest.size == 0) {
        return false;
    }
    out->text = mail_scan_address(&rest);
    out->more = scan_trim(rest);
    bool is_rejected = out->more.size > 0 && mail_failure_kind(out->more) == MAIL_REFUSED;
    out->kind = is_rejected ? MAIL_TO_REJECTED : MAIL_TO;
    return !slice_begins(out->more, "<");
}

/* Behind a "To:" without a RID. The reason may quote a server, with brackets of its own. */
static bool parse_unnumbered(struct slice rest, struct mail_event *out)
{
    struct slice at = scan_trim(rest);
    if (!slice_skip(&at, "<") || !scan_until(&at, "> Rejected by ", &out->text)) {
        const bool is_whole = parse_recipient(rest, out);
        out->is_unclear = out->kind == MAIL_TO && slice_has(out->more, " by ");
        return is_whole;
    }
    out->kind = MAIL_TO_REJECTED;
    out->more = (struct slice){(const char *)at.data - strlen("Rejected by "),
                               at.size + strlen("Rejected by ")};
    return true;
}

/* "m From: <a>", "m RID 0 To: <b>", "m To: <b> Rejected by RAT", behind "ICID ". */
static bool parse_envelope(struct slice rest, struct mail_event *out)
{
    if (!mail_scan_id(&rest, "", &out->icid)) {
        return false;
    }
    if (slice_skip(&rest, "invalid bounce, ")) {
        return parse_invalid_bounce(rest, out);
    }
    bool has_rid = mail_scan_id(&rest, "RID ", &out->number);
    if (slice_skip(&rest, "From:") && rest.size > 0) {
        out->kind = MAIL_FROM;
        out->text = mail_scan_address(&rest);
        return !slice_begins(rest, "<");
    }
    if (slice_skip(&rest, "To:")) {
        return has_rid ? parse_recipient(rest, out) : parse_unnumbered(rest, out);
    }
    return !slice_begins(rest, "ICID ") && mail_message_parse(rest, out);
}

static bool parse_rejected(struct slice rest, struct mail_event *out)
{
    bool is_whole = parse_unnumbered(rest, out);
    out->is_unclear = false;
    out->kind = MAIL_TO_REJECTED;
    return is_whole;
}

static bool parse_invalid_recipient(struct slice rest, struct mail_event *out)
{
    (void)slice_skip(&rest, ":");
    out->kind = MAIL_TO_REJECTED;
    out->text = mail_scan_address(&rest);
    out->more = slice_of("Invalid recipient address");
    return true;
}

/* "Message size exceeds limit", behind "Receiving Failed: " */
static bool parse_not_received(struct slice rest, struct mail_event *out)
{
    out->kind = mail_failure_kind(rest);
    out->text = rest;
    return true;
}

/* "<a> To: <b>, ... 1 total recipients", behind "From: ": mail of the appliance's own. */
static bool parse_own_mail(struct slice rest, struct mail_event *out)
{
    struct slice before;
    out->kind = MAIL_FROM;
    return slice_skip(&rest, "<") && scan_until(&rest, "> To: <", &out->text) &&
           scan_until(&rest, ">", &out->fourth) && scan_until(&rest, "total recipients", &before);
}

static bool parse_message_id(struct slice rest, struct mail_event *out)
{
    out->kind = MAIL_MESSAGE_ID;
    out->text = mail_scan_said(rest);
    return true;
}

/* Some releases do not quote subjects, so a quote without a partner at the end belongs to the subject. */
static bool parse_subject(struct slice rest, struct mail_event *out)
{
    struct slice after = rest;
    out->kind = MAIL_SUBJECT;
    if (!scan_quoted(&after, &out->text) || after.size > 0) {
        out->text = scan_trim(rest);
    }
    return true;
}

static bool parse_ready(struct slice rest, struct mail_event *out)
{
    out->kind = MAIL_READY;
    if (!scan_number(&rest, RECORD_NUMBER_MAX, &out->number) || !slice_skip(&rest, " bytes from")) {
        return false;
    }
    out->text = mail_scan_address(&rest);
    return true;
}

/* "DEFAULT in the inbound table". A policy's name may have blanks. */
static bool parse_policy(struct slice rest, struct mail_event *out)
{
    out->kind = MAIL_POLICY;
    return scan_until(&rest, " in the ", &out->text) && scan_word(&rest, &out->more);
}

/* Behind "using engine: ". A cached verdict is said again on the line that names it. */
static bool parse_engine(struct slice rest, struct mail_event *out)
{
    out->kind = slice_has(rest, "using cached verdict") ? MAIL_NOTE : MAIL_VERDICT;
    out->text = rest;
    struct slice engine;
    struct slice result = rest;
    out->is_unclear = out->kind == MAIL_VERDICT && scan_word(&result, &engine) &&
                      mail_verdict_is_unclear(rest, result);
    return rest.size > 0;
}

static bool parse_antivirus(struct slice rest, struct mail_event *out)
{
    out->kind = MAIL_VERDICT;
    out->text = (struct slice){.data = (const char *)rest.data - strlen("antivirus "),
                               .size = rest.size + strlen("antivirus ")};
    const bool is_unclear = mail_verdict_is_unclear(out->text, rest);
    if (is_unclear && slice_has(slice_before_any(rest, "'"), " error")) {
        out->more = slice_of("not scanned:");
    } else {
        out->is_unclear = is_unclear;
    }
    return rest.size > 0;
}

/* The verdict of an engine whose lines are kept as they are: `begins` belongs to the text. */
static bool parse_whole(struct slice whole, struct mail_event *out)
{
    out->kind = MAIL_VERDICT;
    out->text = whole;
    return true;
}

/* "Outbreak Filters: verdict negative", "AMP file reputation verdict : CLEAN" */
static bool parse_scan(struct slice whole, struct mail_event *out)
{
    struct slice engine;
    struct slice result = whole;
    (void)scan_until(&result, ":", &engine);
    out->is_unclear = mail_verdict_is_unclear(whole, scan_trim(result));
    return parse_whole(whole, out);
}

/* "DKIM: cannot sign - no profile matches a@x". Other lines tell of a signature that was made or checked. */
static bool parse_signature(struct slice whole, struct mail_event *out)
{
    if (!slice_begins(whole, "DKIM: cannot sign")) {
        return parse_whole(whole, out);
    }
    out->kind = MAIL_UNSIGNED;
    return true;
}

static bool parse_attachment(struct slice rest, struct mail_event *out)
{
    struct slice whole = {(const char *)rest.data - 1, rest.size + 1};
    struct slice at = rest;
    bool is_only_name = scan_quoted(&at, &out->text) && at.size == 0;
    if (!is_only_name && mail_link_in_file_parse(whole, out)) {
        return true;
    }
    out->kind = slice_begins(rest, "types ") ? MAIL_NOTE : MAIL_ATTACHMENT;
    out->text = mail_scan_said(rest);
    return true;
}

/* "0123... filename a b.docx queued for possible file analysis upload", behind "SHA " */
static bool parse_queued_file(struct slice rest, struct mail_event *out)
{
    out->kind = MAIL_FILE;
    if (!scan_word(&rest, &out->more) || !slice_skip(&rest, "filename ")) {
        return false;
    }
    struct slice name = rest;
    out->text = scan_until(&rest, " queued for ", &name) ? name : rest;
    return true;
}

/* What the text says behind a key, up to the next comma. */
static struct slice value_of(struct slice text, const char *key)
{
    struct slice value = {0};
    if (!scan_until(&text, key, &value)) {
        return (struct slice){0};
    }
    return scan_trim(scan_until(&text, ",", &value) ? value : text);
}

/* Domains that the reader of the mail sees, and those that the appliance suspects. */
static bool parse_sender_domains(struct slice whole, struct mail_event *out)
{
    struct slice rest = whole;
    struct slice before;
    if (slice_has(whole, "header-from: ")) {
        out->kind = MAIL_DOMAINS;
        out->text = value_of(whole, "header-from: ");
        out->more = value_of(whole, "reply-to: ");
        return true;
    }
    out->kind = MAIL_VERDICT;
    out->text = whole;
    if (scan_until(&rest, "Suspected Domain(s) :", &before)) {
        out->kind = MAIL_SUSPECTED;
        out->more = scan_until(&rest, ". ", &before) ? scan_trim(before) : scan_trim(rest);
    }
    return true;
}

/* "name): Header Received found, IP 192.0.2.9 being used, SBRS 6.8", behind "IncomingRelay(" */
static bool parse_relayed(struct slice rest, struct mail_event *out)
{
    struct slice before;
    out->kind = MAIL_NOTE; /* The header was not found, or of no use. */
    if (!scan_until(&rest, " found, IP ", &before) && !scan_until(&rest, " found, ip ", &before)) {
        return true;
    }
    out->kind = MAIL_RELAYED;
    out->fourth = slice_has(rest, " country ") ? rest : out->fourth;
    if (!scan_word(&rest, &out->text)) {
        return false;
    }
    if (scan_until(&rest, "SBRS ", &before)) {
        out->third = mail_scan_score(rest);
    }
    return true;
}

/* "6 due to a per-recipient policy Sales in the inbound table", behind "was split creating MID ".
 * No other line names the policy of such a copy. */
static bool parse_split(struct slice rest, struct mail_event *out)
{
    out->kind = MAIL_SPLIT;
    if (!mail_scan_id(&rest, "", &out->other_mid)) {
        return false;
    }
    out->text = rest;
    if (slice_skip(&rest, "due to a per-recipient policy ")) {
        out->more = rest;
        (void)(scan_until(&rest, " in the ", &out->more) && scan_word(&rest, &out->third));
    }
    return true;
}

/* "192.0.2.9 (MID originally 5) on release from central quarantine", behind "received from the SMA ".
 * The event is the original's, as it is when a message is rewritten. */
static bool parse_returned(struct slice rest, struct mail_event *out)
{
    struct slice before;
    uint64_t original = 0;
    if (!scan_until(&rest, "(MID originally ", &before) ||
        !scan_number(&rest, RECORD_NUMBER_MAX, &original) || !slice_begins(rest, ") on release")) {
        return false;
    }
    *out = (struct mail_event){.kind = MAIL_REWRITTEN,
                               .mid = original,
                               .has_mid = true,
                               .other_mid = out->mid,
                               .text = slice_of(MAIL_CENTRAL_RELEASE)};
    return true;
}

/* "MID 3 by bcc filter 'copy'": a copy. By a notify filter, by antivirus or "for bounce of": a letter
 * about it. */
static bool parse_generated(struct slice rest, struct mail_event *out)
{
    out->kind = MAIL_GENERATED;
    slice_skip(&rest, "was ");
    out->flag = slice_skip(&rest, "generated for bounce of MID ");
    if (!out->flag && !slice_skip(&rest, "generated based on MID ")) {
        return false;
    }
    if (!mail_scan_id(&rest, "", &out->other_mid)) {
        return false;
    }
    if (!out->flag && slice_begins(rest, "by PXE encryption")) {
        /* The encrypted envelope takes the original's place, as a rewritten message does. */
        *out = (struct mail_event){.kind = MAIL_REWRITTEN,
                                   .mid = out->other_mid,
                                   .has_mid = true,
                                   .other_mid = out->mid,
                                   .text = rest};
        return true;
    }
    out->text = out->flag ? slice_of("for its bounce") : rest;
    out->flag = out->flag || slice_begins(rest, "by notify") || slice_begins(rest, "by antivirus");
    return true;
}

/* "was dropped by policy p in the inbound table", "was bounced by content filter 'f' in ..." */
static bool parse_was(struct slice whole, struct mail_event *out)
{
    struct slice rest = whole;
    slice_skip(&rest, "was ");
    out->text = rest;
    out->kind = slice_begins(rest, "dropped by ")    ? MAIL_DROPPED
                : slice_begins(rest, "bounced by ")  ? MAIL_BOUNCED
                : slice_begins(rest, "rejected by ") ? MAIL_REFUSED
                                                     : MAIL_UNKNOWN;
    return out->kind != MAIL_UNKNOWN;
}

/* "entry RID 0 Address a@x Action bounced", behind "Global unsubscribe matched " */
static bool parse_unsubscribed(struct slice rest, struct mail_event *out)
{
    struct slice before;
    out->kind = slice_has(rest, "Action bounced") ? MAIL_BOUNCED : MAIL_DROPPED;
    out->text = slice_of("global unsubscribe");
    return scan_until(&rest, "RID ", &before) && mail_scan_rids(&rest, out);
}

static bool parse_rewritten(struct slice rest, struct mail_event *out)
{
    out->kind = MAIL_REWRITTEN;
    slice_skip(&rest, "MID "); /* Older releases say "rewritten to 3". */
    if (!mail_scan_id(&rest, "", &out->other_mid)) {
        return false;
    }
    out->text = rest;
    return true;
}

/* "RID [0] Response 'text'" */
static bool parse_response(struct slice rest, struct mail_event *out)
{
    out->kind = MAIL_RESPONSE;
    if (!mail_scan_rids(&rest, out) || !slice_skip(&rest, "Response ")) {
        return false;
    }
    out->text = mail_scan_said(rest);
    return true;
}

/* "to RID [0] pending till ..." */
static bool parse_waiting(struct slice rest, struct mail_event *out)
{
    out->kind = MAIL_DELAYED;
    if (!mail_scan_rids(&rest, out)) {
        return false;
    }
    out->text = rest;
    return slice_begins(rest, "pending ");
}

static bool parse_quarantined(struct slice whole, struct mail_event *out)
{
    out->kind = MAIL_QUARANTINED;
    out->flag = true;
    out->text = whole;
    return true;
}

/* "released from quarantine "Policy" (manual) t=13", "deleted from all quarantines" */
static bool parse_left(struct slice whole, struct mail_event *out)
{
    struct slice what;
    struct slice rest = whole;
    if (!scan_until(&rest, " from ", &what)) {
        return false;
    }
    out->kind = slice_begins(what, "released") ? MAIL_RELEASED : MAIL_DELETED;
    out->flag = !slice_begins(rest, "all ");
    out->text = whole;
    return true;
}

static bool parse_transfer(struct slice whole, struct mail_event *out)
{
    return slice_has_caseless(whole, "quarantine") ? parse_quarantined(whole, out)
                                                   : parse_note(whole, out);
}

static bool parse_unscanned(struct slice whole, struct mail_event *out)
{
    out->more = slice_of("not scanned:");
    return parse_whole(whole, out);
}

/* "'Delete' remedial action for recipient 'a@x' ...", behind "was processed with " */
static bool parse_remediated(struct slice rest, struct mail_event *out)
{
    out->more = slice_of(MAIL_REMEDIATION);
    return slice_has_caseless(rest, "remedia") && parse_whole(rest, out);
}

/* A line of no known shape that speaks of a finding. Its text is not kept, because it may hold anything. */
static bool parse_unclear(struct slice head, struct mail_event *out)
{
    static const char *const findings[] = {" positive", " infected", "viral", "virus ",
                                           "malware",   "malicious", " spam", "=phish",
                                           "verdict ",  "verdict:",  NULL};
    static const char *const denials[] = {"negative", "clean", "skip", "subject", NULL};
    /* These deny only their own clause: "infected, not repaired" is a finding. */
    static const char *const near_denials[] = {"no ", "not ", "cache", "quarantine", NULL};
    /* An address, a link or a quotation is the sender's. */
    head = slice_before_any(head, "\"<@/");
    bool has_finding = false;
    for (struct slice rest = head; rest.size > 0;) {
        const struct slice clause = slice_before_any(rest, ",(");
        has_finding |=
            scan_mentions_any(clause, findings) && !scan_mentions_any(clause, near_denials);
        rest = slice_after(rest, clause.size + 1);
    }
    out->kind = MAIL_VERDICT;
    out->is_unclear = has_finding && !scan_mentions_any(head, denials);
    return out->is_unclear;
}

/* Engines word their failures in many ways, and releases differ. Such a line is kept as it is. */
static bool parse_by_keywords(struct slice whole, struct mail_event *out)
{
    static const char *const failures[] = {"unscannable", "not ",    "unable",  "fail",
                                           "error",       "problem", "skipped", "timed out",
                                           "timeout",     NULL};
    struct slice head = whole;
    struct slice at = whole;
    /* What follows a quote may be the sender's. */
    (void)scan_until(&at, "'", &head);
    if (slice_has_caseless(head, "scan") && scan_mentions_any(head, failures)) {
        return parse_unscanned(whole, out);
    }
    if (slice_has_caseless(head, "remedia")) {
        return parse_remediated(whole, out);
    }
    return slice_has(head, "DANE ") || slice_has(head, "MTA-STS ") ? parse_whole(whole, out)
                                                                   : parse_unclear(head, out);
}

/* Rows whose function is given what follows; those below it are given the whole. */
static const struct mail_shape shapes[] = {
    MAIL_SHAPE("ICID ", parse_envelope),
    MAIL_SHAPE("To: ", parse_rejected),
    MAIL_SHAPE("From: ", parse_own_mail),
    MAIL_SHAPE("Invalid recipient address", parse_invalid_recipient),
    MAIL_SHAPE("Receiving Failed: ", parse_not_received),
    MAIL_SHAPE("Receiving failed: ", parse_not_received),
    MAIL_SHAPE("Message-ID ", parse_message_id),
    MAIL_SHAPE("Subject: ", parse_subject),
    MAIL_SHAPE("Subject ", parse_subject),
    MAIL_SHAPE("ready ", parse_ready),
    MAIL_SHAPE("matched all recipients for per-recipient policy ", parse_policy),
    MAIL_SHAPE("interim verdict using engine: ", parse_engine),
    MAIL_SHAPE("using engine: ", parse_engine),
    MAIL_SHAPE("interim AV verdict using ", parse_engine),
    MAIL_SHAPE("antivirus ", parse_antivirus),
    MAIL_SHAPE("attachment ", parse_attachment),
    MAIL_SHAPE("SHA ", parse_queued_file),
    MAIL_SHAPE("was split creating MID ", parse_split),
    MAIL_SHAPE("rewritten to ", parse_rewritten),
    MAIL_SHAPE("received from the SMA ", parse_returned),
    MAIL_SHAPE("rewritten URL", mail_link_rewritten_parse),
    MAIL_SHAPE("having URL: ", mail_link_expanded_parse),
    MAIL_SHAPE("was processed with ", parse_remediated),
    MAIL_SHAPE("RID ", parse_response),
    MAIL_SHAPE("to ", parse_waiting),
    MAIL_SHAPE("Global unsubscribe matched ", parse_unsubscribed),
    MAIL_SHAPE("IncomingRelay(", parse_relayed),
    MAIL_SHAPE("queued for delivery", parse_note),
    MAIL_SHAPE("enqueued for PXE encryption", parse_note),
    MAIL_SHAPE("could not be split", parse_note),
    MAIL_SHAPE("masquerading ", parse_note),
    MAIL_SHAPE("DomainKeys: ", parse_note),
    MAIL_SHAPE("Could not convert character set", parse_note),
    MAIL_SHAPE("SMTP Auth ", parse_note),
    MAIL_SHAPE("Delivery start ", parse_note),
};

static const struct mail_shape whole_shapes[] = {
    MAIL_SHAPE("Outbreak Filters: ", parse_scan),
    MAIL_SHAPE("AMP file reputation verdict", parse_scan),
    MAIL_SHAPE("not completely scanned by ", parse_whole),
    MAIL_SHAPE("SDR: ", parse_sender_domains),
    MAIL_SHAPE("DLP ", parse_whole),
    MAIL_SHAPE("DMARC: ", parse_whole),
    MAIL_SHAPE("SPF: ", parse_whole),
    MAIL_SHAPE("Virus Threat Level", parse_whole),
    MAIL_SHAPE("Threat Level=", parse_whole),
    MAIL_SHAPE("Threat feeds source ", mail_threat_feed_parse),
    MAIL_SHAPE("Threat Feeds source ", mail_threat_feed_parse),
    MAIL_SHAPE("Forged Email Detection", parse_whole),
    MAIL_SHAPE("Forged email detection", parse_whole),
    MAIL_SHAPE("was too big ", parse_unscanned),
    MAIL_SHAPE("CASE sent a poorly formatted response", parse_unscanned),
    MAIL_SHAPE("rejected by ", parse_not_received),
    MAIL_SHAPE("Rejected by ", parse_not_received),
    MAIL_SHAPE("Custom Log Entry: ", parse_whole),
    MAIL_SHAPE("Brightmail ", parse_whole),
    MAIL_SHAPE("quarantine \"", parse_whole),
    MAIL_SHAPE("DKIM: ", parse_signature),
    MAIL_SHAPE("URL", mail_link_parse),
    MAIL_SHAPE("Attachment", mail_link_in_file_parse),
    MAIL_SHAPE(MAIL_QUARANTINE_TRANSFER, parse_transfer),
    MAIL_SHAPE("quarantined to ", parse_quarantined),
    MAIL_SHAPE("released ", parse_left),
    MAIL_SHAPE("deleted ", parse_left),
    MAIL_SHAPE("was generated ", parse_generated),
    MAIL_SHAPE("generated ", parse_generated),
    MAIL_SHAPE("was ", parse_was),
};

bool mail_message_parse(struct slice text, struct mail_event *out)
{
    const struct mail_shape *shape = mail_shape_find(shapes, COUNT(shapes), text);
    if (shape != NULL) {
        struct slice rest = {.data = (const char *)text.data + shape->size,
                             .size = text.size - shape->size};
        return shape->parse(rest, out);
    }
    shape = mail_shape_find(whole_shapes, COUNT(whole_shapes), text);
    const struct mail_event ids = *out;
    if (shape != NULL && shape->parse(text, out)) {
        return true;
    }
    *out = ids;
    return parse_by_keywords(text, out);
}

/* One escape at `bytes`, a backslash. How many bytes it took, at least one; its byte in `*out`. */
static size_t unescape_one(const char *bytes, size_t size, char *out)
{
    static const char plain[] = "\\'\"nrt";
    static const char meant[] = "\\'\"   "; /* Line ends and tabs become blanks. */
    *out = '\\';
    if (size >= 4 && bytes[1] == 'x' &&
        hex_decode((struct slice){bytes + 2, 2}, (uint8_t *)out, 1)) {
        return 4;
    }
    const char *found = size >= 2 && bytes[1] != '\0' ? strchr(plain, bytes[1]) : NULL;
    if (found == NULL) {
        return 1;
    }
    *out = meant[found - plain];
    return 2;
}

/* The size of the line end and the indent with which a folded header goes on; 0 if the text begins otherwise. */
static size_t fold_size(struct slice text)
{
    struct slice rest = text;
    if (slice_skip(&rest, "\\r\\n") || slice_skip(&rest, "\\n")) {
        while (slice_skip(&rest, " ") || slice_skip(&rest, "\\t")) {
        }
    }
    return text.size - rest.size;
}

void mail_unescape(struct slice text, struct buffer *out)
{
    if (text.size == 0) {
        return;
    }
    const char *bytes = text.data;
    if (memchr(bytes, '\\', text.size) == NULL) {
        buffer_append(out, bytes, text.size); /* A line is clean already. */
        return;
    }
    struct buffer raw = {0};
    buffer_reserve(&raw, text.size);
    for (size_t i = 0; i < text.size;) {
        const size_t fold = fold_size(slice_after(text, i));
        if (fold > 0) {
            i += fold;
            raw.size = slice_strip(buffer_slice(&raw), "", " ").size;
            buffer_append(&raw, " ", raw.size > 0 && i < text.size);
            continue;
        }
        char byte = bytes[i];
        i += byte == '\\' ? unescape_one(bytes + i, text.size - i, &byte) : 1;
        buffer_append(&raw, &byte, 1);
    }
    text_append_clean(out, buffer_slice(&raw));
    buffer_release(&raw);
}
