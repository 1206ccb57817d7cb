/*
 * Sentences for struct record_result.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "result_text.h"

#include "base/text.h"
#include "catalogue/message_actions.h"
#include "catalogue/undelivered.h"
#include "cli/cli_notes.h"
#include "cli/cli_terms.h"
#include "cmd_records_search.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))
#define RECIPIENTS_SHOWN 3

struct slice result_cause_text(struct cli *cli, struct slice cause, struct slice name)
{
    static const char *const rows[][2] = {
        {"spam", "it was found to be spam"},
        {"virus", "a virus was found"},
        {"malware", "malware was found"},
        {"outbreak", "an outbreak filter matched"},
        {"dlp", "it violates a data loss policy"},
        {"analysis", "a file is being analysed"},
        {"sender_group", "the sending host is in a blocked group"},
        {"sender", "the sender's domain has a bad reputation"},
        {"recipient", "the appliance accepts no mail for this address"},
        {"released", "it was released from a quarantine"},
        {"deleted", "it was deleted from a quarantine"},
        {"expired", "it was held in a quarantine, and expired there"},
        {"removed", "it was then removed from the mailbox"},
        {"maybe_removed", "it may have been removed since, as further removals are not listed"},
        {"category", "the site's category is not allowed"},
        {"reputation", "the site has a bad reputation"},
        {"application", "the application is not allowed"},
        {"warning", "the user was shown a warning first"},
        {"rule", "a setting of the policy forbids it"},
        {"login", "the user had to sign in first"},
        {"unopened", "the proxy did not decrypt it"},
        {"unreachable", "the site could not be reached"},
    };
    if (slice_equal(cause, slice_of("filter"))) {
        return record_text(cli, "the filter %.*s matched", SLICE_ARG(name));
    }
    for (size_t i = 0; i < COUNT(rows); i++) {
        if (slice_equal(cause, slice_of(rows[i][0]))) {
            return name.size == 0 ? slice_of(rows[i][1])
                                  : record_text(cli, "%s (%.*s)", rows[i][1], SLICE_ARG(name));
        }
    }
    return name;
}

/* With `word` before them; empty if there are none. */
static struct slice recipients_text(struct cli *cli, const char *word,
                                    const struct record_result *result)
{
    const struct codec_list *list = &result->recipients;
    const size_t shown = list->count < RECIPIENTS_SHOWN ? list->count : RECIPIENTS_SHOWN;
    const uint64_t more = list->count - shown + result->unlisted;
    const struct slice *recipients = list->items;
    struct slice text = slice_of("");
    for (size_t i = 0; i < shown; i++) {
        text = record_text(cli, "%.*s%s %.*s", SLICE_ARG(text), i == 0 ? word : ",",
                           SLICE_ARG(recipients[i]));
    }
    return more == 0
               ? text
               : record_text(cli, "%.*s and %llu more", SLICE_ARG(text), (unsigned long long)more);
}

/* The sentence about muster's own action then gives the cause. */
static bool is_told_by_action(const struct record_result *result)
{
    return result->action.at_ms != 0 && slice_equal(result->cause, result->action.action);
}

/* The words of a state that the disposition would misname; otherwise empty. */
static struct slice state_text(struct cli *cli, const struct record_result *result)
{
    static const struct {
        enum delivery_state state;
        const char *before;
        const char *after;
    } rows[] = {
        {DELIVERY_MAYBE_HELD, "Possibly still held", ""},
        {DELIVERY_MAYBE_EXPIRED, "Was held", ", and has probably expired"},
        {DELIVERY_HANDED_ON, "Passed to your next gateway", ""},
    };
    for (size_t i = 0; i < COUNT(rows); i++) {
        if (slice_is(result->state, delivery_state_name(rows[i].state))) {
            const struct slice whom = recipients_text(cli, " for", result);
            return record_text(cli, "%s%.*s%s.", rows[i].before, SLICE_ARG(whom), rows[i].after);
        }
    }
    return (struct slice){0};
}

/* For the help desk, a message whose copy is not stored has no known end. */
static enum message_disposition disposition_of(const struct record_result *result)
{
    enum message_disposition disposition = MESSAGE_FINISHED;
    (void)message_disposition_parse(result->disposition, &disposition);
    const bool is_unknown = slice_is(result->state, delivery_state_name(DELIVERY_UNKNOWN));
    return is_unknown && disposition == MESSAGE_SPLIT ? MESSAGE_FINISHED : disposition;
}

static struct slice what_text(struct cli *cli, const struct message_record *record,
                              const struct record_result *result)
{
    static const struct {
        const char *mail;
        const char *before_recipients;
        const char *web;
    } rows[MESSAGE_DISPOSITION_COUNT] = {
        [MESSAGE_PENDING] = {"Not yet delivered", " to", "Pending"},
        [MESSAGE_DELIVERED] = {"Delivered", " to", "Allowed"},
        [MESSAGE_PARTIAL] = {"Partly delivered", " to", "Partly allowed"},
        [MESSAGE_DROPPED] = {"Dropped", " for", "Blocked"},
        [MESSAGE_QUARANTINED] = {"Held", " for", "Held"},
        [MESSAGE_BOUNCED] = {"Bounced", " for", "Bounced"},
        [MESSAGE_REJECTED] = {"Rejected", " for", "Denied"},
        [MESSAGE_ABORTED] = {"Aborted", " for", "Aborted"},
        [MESSAGE_SPLIT] = {"Continued as another message", " for", "Split"},
        [MESSAGE_FINISHED] = {"The log names no outcome", " for", "Finished"},
    };
    const enum message_disposition disposition = disposition_of(result);
    if (record_form_of(record)->kind == RECORD_WEB) {
        return slice_of(rows[disposition].web);
    }
    const struct slice whom = recipients_text(cli, rows[disposition].before_recipients, result);
    if (is_told_by_action(result) && disposition == MESSAGE_DROPPED) {
        return record_text(cli, "Deleted%.*s", SLICE_ARG(whom));
    }
    if (is_told_by_action(result) && disposition == MESSAGE_FINISHED) {
        const struct slice to = recipients_text(cli, " to", result);
        return record_text(cli, "Released%.*s", SLICE_ARG(to));
    }
    if (disposition == MESSAGE_PENDING && result->reason.size > 0) {
        const struct slice waiting = recipients_text(cli, " for", result);
        return record_text(cli, "Delayed%.*s", SLICE_ARG(waiting));
    }
    if (slice_equal(result->cause, slice_of("removed"))) {
        return record_text(cli, "Delivered%.*s, then removed from the mailbox", SLICE_ARG(whom));
    }
    if (slice_equal(result->cause, slice_of("expired"))) {
        return record_text(cli, "Held%.*s in %s%.*s, then expired", SLICE_ARG(whom),
                           result->quarantine.size > 0 ? "the quarantine " : "a quarantine",
                           SLICE_ARG(result->quarantine));
    }
    const bool is_in = disposition == MESSAGE_QUARANTINED && result->quarantine.size > 0;
    return record_text(cli, "%s%.*s%s%.*s", rows[disposition].mail, SLICE_ARG(whom),
                       is_in ? " in the quarantine " : "",
                       SLICE_ARG(is_in ? result->quarantine : slice_of("")));
}

static struct slice draft_text(struct cli *cli, const struct coded_draft *draft)
{
    const struct coded coded = coded_make(&cli->arena, draft);
    return coded_word(&cli->arena, &coded, &cli_notes_style).what;
}

struct slice result_word(const struct cli *cli, const struct rpc_record *row)
{
    static const char *const words[][2] = {{"removed", "removed later"},
                                           {"handed_on", "passed on"},
                                           {"maybe_held", "possibly held"},
                                           {"maybe_expired", "probably expired"}};
    const struct record_result *results = row->results.items;
    /* Scripts may count on the words of what is piped. */
    for (size_t i = 0; cli->terminal && !cli->csv && i < COUNT(words); i++) {
        size_t count = 0;
        while (count < row->results.count && slice_is(results[count].state, words[i][0])) {
            count++;
        }
        if (count > 0 && count == row->results.count) {
            return slice_of(words[i][1]);
        }
    }
    return terms_result(cli, &row->record);
}

struct slice result_contained_text(struct cli *cli, struct slice casebook)
{
    return draft_text(cli, CODED_MESSAGE_CONTAINED(casebook));
}

static struct slice outcome_text(struct cli *cli, const struct message_record *record,
                                 const struct record_result *result)
{
    const bool is_web = record_form_of(record)->kind == RECORD_WEB;
    const bool has_left = slice_equal(result->cause, slice_of("released")) ||
                          slice_equal(result->cause, slice_of("deleted"));
    const struct slice what = what_text(cli, record, result);
    if (is_told_by_action(result) || slice_equal(result->cause, slice_of("removed")) ||
        slice_equal(result->cause, slice_of("expired"))) {
        return record_text(cli, "%.*s.", SLICE_ARG(what));
    }
    struct slice why =
        result_cause_text(cli, result->cause, has_left ? result->quarantine : result->name);
    if (result->reason.size > 0) {
        why = draft_text(cli, CODED_UNDELIVERED_BECAUSE(result->reason));
        if (result->response.size > 0) {
            why = record_text(cli, "%.*s (\"%.*s\")", SLICE_ARG(why), SLICE_ARG(result->response));
        }
    } else if (why.size == 0 && result->response.size > 0 && !is_web) {
        why = record_text(cli, "\"%.*s\"", SLICE_ARG(result->response));
    }
    return why.size == 0 ? record_text(cli, "%.*s.", SLICE_ARG(what))
                         : record_text(cli, "%.*s: %.*s.", SLICE_ARG(what), SLICE_ARG(why));
}

static struct slice add_sentence(struct cli *cli, struct slice text,
                                 const struct coded_draft *draft)
{
    const struct slice more = draft_text(cli, draft);
    return record_text(cli, "%.*s %.*s", SLICE_ARG(text), SLICE_ARG(more));
}

struct slice result_text(struct cli *cli, const struct message_record *record,
                         const struct record_result *result)
{
    const struct message_action *action = &result->action;
    const struct slice by = terms_on_screen("by", action->by);
    struct slice text = state_text(cli, result);
    if (text.size == 0) {
        text = outcome_text(cli, record, result);
    }
    if (result->disarmed.size > 0) {
        text = add_sentence(cli, text, CODED_MESSAGE_DISARMED(result->disarmed));
    }
    if (result->aliases.count > 0) {
        const struct slice list =
            recipients_text(cli, "", &(struct record_result){.recipients = result->aliases.any});
        text = add_sentence(cli, text, CODED_MESSAGE_ALIASES(slice_after(list, 1)));
    }
    if (slice_is(result->state, delivery_state_name(DELIVERY_MAYBE_HELD))) {
        text = add_sentence(cli, text, CODED_MESSAGE_MAYBE_HELD());
    } else if (action->casebook.size > 0) {
        text = add_sentence(cli, text,
                            CODED_MESSAGE_ACTED_IN_CASE(action->action, action->quarantine, by,
                                                        action->at_ms, action->casebook));
    } else if (action->at_ms != 0) {
        text = add_sentence(
            cli, text, CODED_MESSAGE_ACTED(action->action, action->quarantine, by, action->at_ms));
    }
    return result->central ? add_sentence(cli, text, CODED_MESSAGE_HELD_CENTRALLY()) : text;
}
