/*
 * Comparing the messages in a mailbox with the logs.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "move_match.h"

#include "base/array.h"
#include "base/number.h"
#include "base/text.h"
#include "catalogue/removal.h"
#include "protocol/record.h"
#include "response/held_likeness.h"

static uint64_t distance_ms(const struct move_copy *copy, const struct graph_message *message)
{
    const uint64_t late_ms = number_distance(copy->delivered_ms, message->received_ms);
    return copy->is_time_rough
               ? number_min(late_ms, number_distance(copy->start_ms, message->received_ms))
               : late_ms;
}

static bool has_from(const struct move_copy *copy, const struct graph_message *message)
{
    struct slice domain = copy->from;
    if (slice_skip(&domain, "@")) {
        return record_is_in_domain(record_address_domain(message->from), domain);
    }
    return copy->from.size > 0 && slice_equal_caseless(copy->from, message->from);
}

/* Skips the first of the texts that `rest` begins with. */
static bool skip_any(struct slice *rest, const char *const *texts)
{
    while (*texts != NULL && !slice_skip_caseless(rest, *texts)) {
        texts++;
    }
    return *texts != NULL;
}

static bool skip_sign(struct slice *rest)
{
    static const char *const signs[] = {":", "*", "|", "-", "：", NULL};
    return skip_any(rest, signs);
}

/* Without brackets, only its words tell a tag from a person's "Re:" or "Contract -". A word stands before those that
 * it begins with. */
static bool skip_tag_word(struct slice *rest)
{
    static const char *const words[] = {
        "external", "externe", "externo", "extern",    "ext",  "esterno", "outside", "sender",
        "email",    "mail",    "caution", "suspected", "spam", "warning", "secure",  "外部",
        "社外",     "メール",  "注意",    "警告",      "迷惑", NULL};
    return skip_any(rest, words);
}

static bool skip_brackets(struct slice *rest)
{
    static const char *const pairs[][2] = {{"[", "]"},   {"(", ")"},   {"<", ">"},   {"{", "}"},
                                           {"【", "】"}, {"［", "］"}, {"（", "）"}, {"＜", "＞"}};
    for (size_t i = 0; i < COUNT(pairs); i++) {
        if (slice_begins(*rest, pairs[i][0]) && slice_has(*rest, pairs[i][1])) {
            (void)slice_take_until(rest, pairs[i][1]);
            return true;
        }
    }
    return false;
}

/* A gateway or a transport rule may put "EXTERNAL: ", "[Partner] - " or "*** SPAM *** " in front. */
static bool skip_tag(struct slice *rest)
{
    static const char *const blanks[] = {" ", "\t", "\u00A0", "\u3000", NULL};
    while (skip_any(rest, blanks) || skip_tag_word(rest)) {
    }
    return skip_brackets(rest) || skip_sign(rest);
}

static bool has_subject(const struct move_copy *copy, const struct graph_message *message)
{
    struct slice rest = message->subject;
    /* Any subject in brackets would pass as a tag before an empty one. */
    if (slice_strip(copy->subject, " \t", "").size == 0) {
        return slice_strip(rest, " \t", "").size == 0;
    }
    while (!held_likeness_of_subjects(rest, copy->subject)) {
        if (!skip_tag(&rest)) {
            return false;
        }
    }
    return true;
}

/* The code of the first difference; NULL if the message fits. */
static const char *find_difference(const struct move_copy *copy,
                                   const struct graph_message *message)
{
    if (!slice_equal(copy->message_id, message->message_id)) {
        return CODE_MOVE_OTHER_ID;
    }
    if (distance_ms(copy, message) > MOVE_NEAR_MS) {
        return CODE_MOVE_OTHER_TIME;
    }
    if (!has_from(copy, message)) {
        return CODE_MOVE_OTHER_FROM;
    }
    return has_subject(copy, message) ? NULL : CODE_MOVE_OTHER_SUBJECT;
}

static bool fits_any(union list_of_move_view alike, const struct graph_message *message)
{
    for (size_t i = 0; i < alike.count; i++) {
        if (find_difference(&alike.items[i].copy, message) == NULL) {
            return true;
        }
    }
    return false;
}

static bool is_taken(const struct move_view *row, union list_of_move_view alike,
                     const struct graph_message *message)
{
    for (size_t i = 0; i < alike.count; i++) {
        if (!slice_equal(alike.items[i].key, row->key) &&
            slice_equal(alike.items[i].progress.id, message->id)) {
            return true;
        }
    }
    return false;
}

static bool is_received(const struct move_findings *findings, const struct graph_message *message)
{
    return !message->is_draft && !slice_equal(message->folder_id, findings->sent_folder_id);
}

/* Of the messages that fit and that no other row has, the one that arrived nearest to the delivery; or NULL. */
static const struct graph_message *pick(const struct move_view *row, union list_of_move_view alike,
                                        const struct move_findings *findings,
                                        union graph_messages messages)
{
    const struct graph_message *best = NULL;
    for (size_t i = 0; i < messages.count; i++) {
        const struct graph_message *one = &messages.items[i];
        if (is_received(findings, one) && find_difference(&row->copy, one) == NULL &&
            !is_taken(row, alike, one) &&
            (best == NULL || distance_ms(&row->copy, one) < distance_ms(&row->copy, best))) {
            best = one;
        }
    }
    return best;
}

struct move_match move_match(const struct move_view *row, union list_of_move_view alike,
                             const struct move_findings *findings)
{
    size_t fitting_count = 0;
    for (size_t i = 0; i < findings->deleted.count; i++) {
        if (slice_equal(findings->deleted.items[i].id, row->progress.id)) {
            return (struct move_match){.state = MOVE_REMOVED};
        }
        fitting_count += is_received(findings, &findings->deleted.items[i]) &&
                         fits_any(alike, &findings->deleted.items[i]);
    }
    for (size_t i = 0; i < findings->present.count; i++) {
        const struct graph_message *one = &findings->present.items[i];
        if (is_received(findings, one) && !fits_any(alike, one)) {
            return (struct move_match){MOVE_IN_DOUBT, .why = find_difference(&row->copy, one)};
        }
        fitting_count += is_received(findings, one);
    }
    const struct graph_message *message = pick(row, alike, findings, findings->present);
    if (message != NULL) {
        return fitting_count > alike.count
                   ? (struct move_match){MOVE_IN_DOUBT, .why = CODE_MOVE_TOO_MANY_FIT}
                   : (struct move_match){MOVE_MOVING, .message = message};
    }
    return (struct move_match){.state = pick(row, alike, findings, findings->deleted) != NULL
                                            ? MOVE_ALREADY_DELETED
                                            : MOVE_NOT_FOUND};
}
