/*
 * What a mail_logs line says about a connection: "New SMTP ICID n ...", "ICID n ...", "DCID n ...".
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/array.h"
#include "mail_logs_parse.h"
#include "protocol/record.h"
#include "text_scan.h"

/* "60140291 interface Data 1 (192.0.2.1) address 198.51.100.7 reverse dns host h.test verified no"
 * The interface's name is free text, so the address is looked for behind it. */
bool mail_new_icid_parse(struct slice rest, struct mail_event *out)
{
    struct slice interface;
    out->kind = MAIL_ICID_NEW;
    if (!mail_scan_id(&rest, "", &out->icid) || !scan_until(&rest, "address ", &interface) ||
        !scan_word(&rest, &out->text)) {
        return false;
    }
    if ((!slice_skip(&rest, "reverse dns host ") && !slice_skip(&rest, "reverse DNS host ")) ||
        !scan_word(&rest, &out->more)) {
        return true;
    }
    out->flag = slice_begins(rest, "verified yes");
    return true;
}

bool mail_new_dcid_parse(struct slice rest, struct mail_event *out)
{
    struct slice interface;
    out->kind = MAIL_DCID_NEW;
    return mail_scan_id(&rest, "", &out->dcid) && scan_until(&rest, "address ", &interface) &&
           scan_word(&rest, &out->text);
}

struct slice mail_scan_score(struct slice rest)
{
    struct slice score = rest;
    struct slice at = rest;
    if (scan_until(&at, " country ", &score) || scan_until(&at, ", ", &score)) {
        rest = score;
    }
    rest = scan_trim(rest);
    return rest.size <= RECORD_WORD_SIZE_MAX ? rest : slice_of("unavailable");
}

/* Cisco's technote 214631 shows "SBRS 5.2 country United States". */
struct slice mail_logged_country(struct slice line)
{
    struct slice before;
    return scan_until(&line, "SBRS ", &before) && scan_until(&line, " country ", &before)
               ? scan_trim(line)
               : (struct slice){0};
}

/* "ACCEPT SG UNKNOWNLIST match sbrs[-2.0:10.0] SBRS -0.9 country Japan" */
static bool parse_group(struct slice whole, struct mail_event *out)
{
    struct slice rest = whole;
    struct slice group;
    if (!scan_word(&rest, &out->text) || out->text.size > RECORD_WORD_SIZE_MAX ||
        !slice_skip(&rest, "SG ")) {
        return false;
    }
    out->kind = MAIL_ICID_GROUP;
    out->fourth = whole;
    struct slice at = rest;
    out->more =
        scan_until(&at, " match ", &group) || scan_until(&at, " SBRS ", &group) ? group : rest;
    if (scan_until(&rest, "SBRS ", &group)) {
        out->third = mail_scan_score(rest);
    }
    return true;
}

/* "TLSv1 cipher AES128-SHA for example.com": protocol and cipher stand together in the result. */
static bool parse_icid_tls(struct slice rest, struct mail_event *out)
{
    out->kind = MAIL_ICID_TLS;
    return scan_word(&rest, &out->text) && slice_skip(&rest, "cipher ") &&
           scan_word(&rest, &out->more);
}

/* "Delayed HAT REJECT Message from: a@example.com (192.0.2.1)": the conversation went on so that
 * these can be logged. */
static bool parse_delayed_reject(struct slice rest, struct mail_event *out)
{
    bool is_sender = slice_skip(&rest, "Message from: ");
    if (!is_sender && !slice_skip(&rest, "Message recipient: ")) {
        return false;
    }
    out->kind = is_sender ? MAIL_ICID_SENDER : MAIL_ICID_RECIPIENT;
    if (!scan_word(&rest, &out->text)) {
        return false;
    }
    struct slice word = out->text;
    (void)scan_brackets(&word, &out->text);
    return true;
}

/* "<a@example.com> sender rejected, envelope sender domain does not exist", behind "Address: ", and
 * "<a@example.com> rejected. ...", behind "Sender ". */
static bool parse_sender_check(struct slice rest, struct mail_event *out)
{
    struct slice after = rest;
    struct slice address;
    if (!scan_until(&after, "> ", &address) && !scan_until(&after, " ", &address)) {
        return false;
    }
    address.size = rest.size - after.size;
    out->kind = MAIL_ICID_SENDER;
    out->text = mail_scan_address(&address);
    out->more = after;
    return slice_begins(after, "sender rejected") || slice_begins(after, "rejected");
}

static bool parse_invalid_sender(struct slice rest, struct mail_event *out)
{
    (void)slice_skip(&rest, ":");
    out->kind = MAIL_ICID_SENDER;
    out->text = mail_scan_address(&rest);
    out->more = slice_of("Invalid sender address");
    return true;
}

static bool parse_close(struct slice rest, struct mail_event *out)
{
    (void)rest;
    out->kind = MAIL_ICID_CLOSE;
    return true;
}

/* Before AsyncOS 3.8 the score was all. */
static bool parse_only_score(struct slice rest, struct mail_event *out)
{
    out->kind = MAIL_ICID_GROUP;
    out->third = mail_scan_score(rest);
    return true;
}

static bool parse_with_mid(struct slice rest, struct mail_event *out)
{
    out->has_mid = mail_scan_id(&rest, "", &out->mid);
    return out->has_mid && mail_message_parse(rest, out);
}

/* What follows "ICID n ". */
static const struct mail_shape shapes[] = {
    MAIL_SHAPE("close", parse_close),
    MAIL_SHAPE("Close", parse_close),
    MAIL_SHAPE("lost", parse_close),
    MAIL_SHAPE("TLS success protocol ", parse_icid_tls),
    MAIL_SHAPE("Delayed HAT REJECT ", parse_delayed_reject),
    MAIL_SHAPE("Address: ", parse_sender_check),
    MAIL_SHAPE("Sender ", parse_sender_check),
    MAIL_SHAPE("Invalid sender address", parse_invalid_sender),
    MAIL_SHAPE("SBRS ", parse_only_score),
    MAIL_SHAPE("MID ", parse_with_mid),
};

static bool is_tls_failure(struct slice text)
{
    static const char *const words[] = {"fail", "error", "required", NULL};
    return (slice_begins(text, "TLS ") || slice_begins(text, "STARTTLS ")) &&
           scan_mentions_any(text, words);
}

bool mail_icid_parse(struct slice rest, struct mail_event *out)
{
    if (!mail_scan_id(&rest, "", &out->icid)) {
        return false;
    }
    if (parse_group(rest, out)) {
        return true;
    }
    const struct mail_event note = {.kind = MAIL_CONNECTION_NOTE, .icid = out->icid};
    const struct mail_shape *shape = mail_shape_find(shapes, COUNT(shapes), rest);
    bool is_known = false;
    *out = note;
    if (shape != NULL) {
        is_known = shape->parse(
            (struct slice){(const char *)rest.data + shape->size, rest.size - shape->size}, out);
    } else if (slice_begins(rest, "Receiving ") || slice_begins(rest, "Invalid recipient ")) {
        is_known = mail_message_parse(rest, out);
    } else if (is_tls_failure(rest) || mail_failure_kind(rest) == MAIL_REFUSED) {
        out->kind = MAIL_ICID_FAILED;
        out->text = rest;
        out->flag = true;
        is_known = true;
    }
    *out = is_known ? *out : note;
    return true;
}

/* "(ICID 47) succeeded for user: ann using AUTH mechanism: LOGIN with profile: p" */
bool mail_login_parse(struct slice rest, struct mail_event *out)
{
    struct slice result;
    struct slice before;
    out->kind = MAIL_ASIDE;
    if (!scan_until(&rest, "ICID ", &before) ||
        !scan_number(&rest, RECORD_NUMBER_MAX, &out->icid) ||
        !scan_until(&rest, " for user", &result)) {
        return true;
    }
    (void)slice_skip(&rest, ":");
    struct slice user = scan_trim(scan_until(&rest, " using ", &before) ? before : rest);
    before = user;
    (void)scan_quoted(&before, &user);
    if (slice_has_caseless(result, "succe")) {
        out->kind = MAIL_ICID_USER;
        out->text = user;
    } else if (slice_has_caseless(result, "fail")) {
        out->kind = MAIL_ICID_FAILED;
        out->text = slice_of("SMTP authentication failed");
        out->more = user;
        out->flag = true;
    }
    return true;
}

/* IronPort's log reader spamtowho lists "TLS failed: STARTTLS unexpected response" and "IP 192.0.2.9 TLS was required
 * but could not be successfully negotiated". */
static bool parse_dcid_failure(struct slice rest, struct mail_event *out)
{
    struct slice address = {0};
    if ((slice_skip(&rest, "IP ") && !scan_word(&rest, &address)) || !is_tls_failure(rest)) {
        return false;
    }
    out->kind = MAIL_DCID_TLS_FAILED;
    out->more = address;
    out->flag = slice_begins(rest, "TLS was required");
    if (slice_skip(&rest, MAIL_TLS_FAILURE)) {
        rest = slice_strip(rest, ":. ", "");
        (void)slice_skip(&rest, "Reason: ");
    }
    out->text = rest.size > 0 ? rest : slice_of(MAIL_TLS_FAILURE);
    return true;
}

bool mail_dcid_parse(struct slice rest, struct mail_event *out)
{
    if (!mail_scan_id(&rest, "", &out->dcid)) {
        return false;
    }
    if (!slice_begins(rest, "TLS success") && parse_dcid_failure(rest, out)) {
        return true;
    }
    if (slice_skip(&rest, "TLS success protocol ") && scan_word(&rest, &out->text)) {
        out->kind = MAIL_DCID_TLS;
        return true;
    }
    out->kind = slice_begins(rest, "close") ? MAIL_DCID_CLOSE : MAIL_CONNECTION_NOTE;
    return true;
}
