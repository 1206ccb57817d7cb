/*
 * Collecting what answers lack, and the sentences for it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/answer_gaps.h"

#include <stdio.h>

#include "base/clock.h"
#include "protocol/csv.h"

static struct rpc_missing join_missing(struct rpc_missing all, struct rpc_missing one)
{
    if (all.until_ms == 0 || one.until_ms == 0) {
        return all.until_ms == 0 ? one : all;
    }
    one.since_ms = all.since_ms < one.since_ms ? all.since_ms : one.since_ms;
    one.until_ms = all.until_ms > one.until_ms ? all.until_ms : one.until_ms;
    return one;
}

void rpc_freshness_merge(struct rpc_freshness *all, struct rpc_freshness one)
{
    one.missing = join_missing(all->missing, one.missing);
    one.reindexing = one.reindexing || all->reindexing;
    one.recipients_cut = one.recipients_cut || all->recipients_cut;
    one.lacks_tls_out = one.lacks_tls_out || all->lacks_tls_out;
    one.lacks_from_domain = one.lacks_from_domain || all->lacks_from_domain;
    one.lacks_reply_to = one.lacks_reply_to || all->lacks_reply_to;
    one.lacks_reply_address = one.lacks_reply_address || all->lacks_reply_address;
    one.lone_scans = one.lone_scans > all->lone_scans ? one.lone_scans : all->lone_scans;
    rpc_deleted_add(&one.deleted, all->deleted);
    *all = one;
}

/* Before 0.4.0 a node has no `limited`, and only a limit makes its lists incomplete. */
void answer_gaps_add_affected(struct answer_gaps *gaps, const struct rpc_affected *affected)
{
    rpc_freshness_merge(&gaps->freshness, affected->freshness);
    gaps->is_limited =
        gaps->is_limited || affected->limited || (!affected->complete && affected->unnamed == 0);
    if (affected->unnamed > gaps->unnamed) {
        gaps->unnamed = affected->unnamed;
    }
}

static bool say_missing(struct rpc_missing missing, answer_time_format format_time, char *out)
{
    char since[ANSWER_GAP_TIME_SIZE];
    char until[ANSWER_GAP_TIME_SIZE];
    (void)snprintf(out, ANSWER_GAP_TEXT_SIZE, "the archive's records from %s until %s are missing",
                   missing.since_ms == 0 ? "the beginning" : format_time(missing.since_ms, since),
                   format_time(missing.until_ms, until));
    return missing.until_ms != 0;
}

static bool say_deleted(struct rpc_deleted deleted, answer_time_format format_time, char *out)
{
    char mail[ANSWER_GAP_TIME_SIZE];
    char web[ANSWER_GAP_TIME_SIZE];
    const bool has_mail = deleted.mail_before_ms != 0;
    const bool has_web = deleted.web_before_ms != 0;
    (void)snprintf(out, ANSWER_GAP_TEXT_SIZE, "muster has deleted %s%s%s%s%s%s%s",
                   has_mail ? "mail from before " : "",
                   has_mail ? format_time(deleted.mail_before_ms, mail) : "",
                   has_mail && has_web ? " and " : "", has_web ? "web requests from before " : "",
                   has_web ? format_time(deleted.web_before_ms, web) : "",
                   deleted.misdated && (has_mail || has_web) ? ", and " : "",
                   deleted.misdated ? "records of this period whose dates were taken for wrong"
                                    : "");
    return has_mail || has_web || deleted.misdated;
}

static bool say(bool applies, const char *text, char *out)
{
    (void)snprintf(out, ANSWER_GAP_TEXT_SIZE, "%s", text);
    return applies;
}

static bool say_lacking(bool applies, const char *title, const char *fact, char *out)
{
    (void)snprintf(out, ANSWER_GAP_TEXT_SIZE,
                   "the %s of some mail is not stored, so this answer may be wrong about it; "
                   "search for not_stored:%s",
                   title, fact);
    return applies;
}

bool answer_gap_text(const struct answer_gaps *gaps, enum answer_gap gap,
                     answer_time_format format_time, char out[ANSWER_GAP_TEXT_SIZE])
{
    switch (gap) {
    case GAP_LIMIT:
        return say(gaps->is_limited,
                   gaps->freshness.missing.until_ms != 0
                       ? "the search could not be finished"
                       : "the search finds too much; narrow it, or choose a shorter period",
                   out);
    case GAP_UNNAMED:
        (void)snprintf(out, ANSWER_GAP_TEXT_SIZE,
                       "the addresses of at least %llu %s are not stored, so no list has them",
                       (unsigned long long)gaps->unnamed,
                       gaps->unnamed == 1 ? "recipient" : "recipients");
        return gaps->unnamed > 0;
    case GAP_ARCHIVE: return say_missing(gaps->freshness.missing, format_time, out);
    case GAP_DELETED: return say_deleted(gaps->freshness.deleted, format_time, out);
    case GAP_UNPROVEN:
        return say(gaps->is_unproven,
                   gaps->freshness.recipients_cut || gaps->freshness.reindexing
                       ? "this ranking is not proven, and may lack entries"
                       : "this ranking is not proven, and may lack entries; try again, or choose a "
                         "shorter period",
                   out);
    case GAP_REINDEXING:
        return say(gaps->freshness.reindexing,
                   "the upgrade has not indexed all older records yet, so some may be missing",
                   out);
    case GAP_RECIPIENTS_CUT:
        return say(gaps->freshness.recipients_cut,
                   "a message of this period has more recipients than are stored, so this answer "
                   "may lack them",
                   out);
    case GAP_TLS_OUT:
        return say(gaps->freshness.lacks_tls_out,
                   "the TLS of some deliveries is not stored, so this answer may be wrong about "
                   "them; search for not_stored:tls_out",
                   out);
    case GAP_FROM_DOMAIN:
        return say_lacking(gaps->freshness.lacks_from_domain, "From domain", "from_domain", out);
    case GAP_REPLY_TO:
        return say_lacking(gaps->freshness.lacks_reply_to, "Reply-To", "reply_to", out);
    case GAP_REPLY_ADDRESS:
        return say(gaps->freshness.lacks_reply_address,
                   "of some mail only the domain of Reply-To is stored, so this answer may be "
                   "wrong about it; search for reply_to:DOMAIN",
                   out);
    case GAP_LONE_SCANS:
        (void)snprintf(out, ANSWER_GAP_TEXT_SIZE,
                       "%llu %s known only from a scanner's log, and may count twice or be missed; "
                       "search for not_stored:message",
                       (unsigned long long)gaps->freshness.lone_scans,
                       gaps->freshness.lone_scans == 1 ? "message is" : "messages are");
        return gaps->freshness.lone_scans > 0;
    case GAP_COUNT: break;
    }
    return false;
}

bool rpc_deleted_text(struct rpc_deleted deleted, char out[RPC_DELETED_TEXT_SIZE])
{
    char text[ANSWER_GAP_TEXT_SIZE];
    const bool has_any = say_deleted(deleted, clock_format, text);
    (void)snprintf(out, RPC_DELETED_TEXT_SIZE, "%.*s.", RPC_DELETED_TEXT_SIZE - 2, text);
    return has_any;
}

/* The errors come last, where a script looks for them. */
bool answer_gaps_csv(const struct answer_gaps *gaps, struct buffer *out)
{
    bool done = true;
    for (int gap = GAP_COUNT - 1; gap >= 0 && done; gap--) {
        char text[ANSWER_GAP_TEXT_SIZE];
        if (answer_gap_text(gaps, (enum answer_gap)gap, clock_format, text)) {
            done = buffer_try_print(
                out, "\"%s: %s\"\r\n",
                answer_gap_is_error((enum answer_gap)gap) ? CSV_INCOMPLETE : "NOTE", text);
        }
    }
    return done;
}
