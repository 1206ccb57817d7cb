/*
 * What a mail_logs line says about a connection: "New SMTP ICID n ...", "ICID n ...", "DCID n ...".
 *
 * SPDX-License-Identifier: Apache-2.0
 */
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
    if (!scan_literal(&rest, "reverse dns host ") || !scan_word(&rest, &out->more)) {
        return true;
    }
    out->flag = scan_begins(rest, "verified yes");
    return true;
}

bool mail_new_dcid_parse(struct slice rest, struct mail_event *out)
{
    struct slice interface;
    out->kind = MAIL_DCID_NEW;
    return mail_scan_id(&rest, "", &out->dcid) && scan_until(&rest, "address ", &interface) &&
           scan_word(&rest, &out->text);
}

/* A score, or words: "not enabled", "rfc1918", "unable to retrieve". The country comes after it. */
static struct slice parse_score(struct slice rest)
{
    struct slice score = rest;
    struct slice at = rest;
    if (scan_until(&at, " country ", &score) || scan_until(&at, ", ", &score)) {
        rest = score;
    }
    rest = scan_trim(rest);
    return rest.size <= RECORD_WORD_SIZE_MAX ? rest : slice_of("unavailable");
}

/* "ACCEPT SG UNKNOWNLIST match sbrs[-2.0:10.0] SBRS -0.9 country Japan" */
static bool parse_group(struct slice whole, struct mail_event *out)
{
    struct slice rest = whole;
    struct slice group;
    if (!scan_word(&rest, &out->text) || out->text.size > RECORD_WORD_SIZE_MAX ||
        !scan_literal(&rest, "SG ")) {
        return false;
    }
    out->kind = MAIL_ICID_GROUP;
    out->fourth = whole;
    struct slice at = rest;
    out->more =
        scan_until(&at, " match ", &group) || scan_until(&at, " SBRS ", &group) ? group : rest;
    if (scan_until(&rest, "SBRS ", &group)) {
        out->third = parse_score(rest);
    }
    return true;
}

/* "TLSv1 cipher AES128-SHA for example.com": protocol and cipher stand together in the result. */
static bool parse_icid_tls(struct slice rest, struct mail_event *out)
{
    out->kind = MAIL_ICID_TLS;
    return scan_word(&rest, &out->text) && scan_literal(&rest, "cipher ") &&
           scan_word(&rest, &out->more);
}

/* "Delayed HAT REJECT Message from: a@example.com (192.0.2.1)": the conversation went on so that
 * these can be logged. */
static bool parse_delayed_reject(struct slice rest, struct mail_event *out)
{
    bool is_sender = scan_literal(&rest, "Message from: ");
    if (!is_sender && !scan_literal(&rest, "Message recipient: ")) {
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

/* "<a@example.com> sender rejected, envelope sender domain does not exist", behind "Address: " */
static bool parse_sender_check(struct slice rest, struct mail_event *out)
{
    struct slice before;
    if (!scan_until(&rest, "> ", &before) || !scan_begins(rest, "sender rejected")) {
        return false;
    }
    out->kind = MAIL_ICID_SENDER;
    out->text = before;
    scan_literal(&out->text, "<");
    out->more = rest;
    return true;
}

bool mail_icid_parse(struct slice rest, struct mail_event *out)
{
    if (!mail_scan_id(&rest, "", &out->icid)) {
        return false;
    }
    if (parse_group(rest, out)) {
        return true;
    }
    out->text = (struct slice){0};
    struct slice at = rest;
    if (scan_literal(&at, "TLS success protocol ")) {
        return parse_icid_tls(at, out);
    }
    if (scan_literal(&at, "Delayed HAT REJECT ") && parse_delayed_reject(at, out)) {
        return true;
    }
    if (scan_literal(&at, "Address: ") && parse_sender_check(at, out)) {
        return true;
    }
    bool is_over =
        scan_begins(rest, "close") || scan_begins(rest, "Close") || scan_begins(rest, "lost");
    out->kind = is_over ? MAIL_ICID_CLOSE : MAIL_CONNECTION_NOTE;
    if (scan_literal(&at, "SBRS ")) { /* Before AsyncOS 3.8 this was all. */
        out->kind = MAIL_ICID_GROUP;
        out->third = parse_score(at);
    }
    return true;
}

bool mail_dcid_parse(struct slice rest, struct mail_event *out)
{
    if (!mail_scan_id(&rest, "", &out->dcid)) {
        return false;
    }
    out->kind = scan_begins(rest, "close") ? MAIL_DCID_CLOSE : MAIL_CONNECTION_NOTE;
    return true;
}
