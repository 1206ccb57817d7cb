/*
 * Judging a message by its verdicts and its case.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/record_danger.h"

#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "catalogue/containment.h"
#include "catalogue/message_actions.h"
#include "protocol/delivery.h"
#include "protocol/record_judgement.h"
#include "protocol/record_verdict.h"

static bool says(struct slice verdict, const char *words)
{
    char text[MESSAGE_TEXT_SIZE_MAX + 1];
    return slice_to_text(verdict, text, sizeof text) && strcasestr(text, words) != NULL;
}

const char *malware_finding_of(const struct message_record *message)
{
    const struct slice *verdicts = message->verdicts.items;
    bool has_virus = false;
    for (size_t i = 0; i < message->verdicts.count; i++) {
        if (slice_is(slice_of(record_finding(message, i)), "malware") &&
            !says(verdicts[i], "detected malicious URL") &&
            !says(verdicts[i], "detected malicious domain")) {
            return "malware";
        }
        has_virus |= record_verdicts_have(&verdicts[i], 1, "virus");
    }
    return has_virus && !record_is_repaired(message) ? "virus" : NULL;
}

enum danger_verdict danger_verdict_of(const struct message_record *message)
{
    if (malware_finding_of(message) != NULL) {
        return DANGER_MALWARE;
    }
    if (record_verdicts_have(message->verdicts.items, message->verdicts.count, "unclear")) {
        return DANGER_UNCLEAR;
    }
    return record_is_harmful(message) ? DANGER_THREAT : DANGER_NONE;
}

struct danger danger_of_record(const struct message_record *message, struct slice casebook)
{
    return (struct danger){.verdict = danger_verdict_of(message),
                           .casebook = casebook,
                           .is_judged = record_judgement(message) != NULL};
}

/* A quarantine such as Outbreak holds much honest mail, so a mere suspicion is left to the operator. */
bool danger_bars_request(struct danger danger)
{
    return danger.verdict == DANGER_MALWARE || danger_is_phishing(danger);
}

struct coded danger_warning(struct arena *arena, struct danger danger)
{
    const struct coded_draft *const drafts[] = {[DANGER_THREAT] = CODED_DANGER_THREAT(),
                                                [DANGER_UNCLEAR] = CODED_DANGER_UNCLEAR(),
                                                [DANGER_MALWARE] = CODED_DANGER_MALWARE()};
    /* "Known phishing" says more than "a threat". */
    const bool is_implied = danger.verdict == DANGER_THREAT && danger_is_phishing(danger);
    const struct coded_draft *verdict = is_implied ? NULL : drafts[danger.verdict];
    if (danger.casebook.size > 0) {
        return coded_make(arena, verdict != NULL ? CODED_DANGER_IN_CASE(verdict, danger.casebook)
                                                 : CODED_MESSAGE_CONTAINED(danger.casebook));
    }
    const struct {
        bool applies;
        const struct coded_draft *phrase;
    } more[] = {{danger.alert.is_phishing, CODED_DANGER_JUDGED(danger.alert.number)},
                {danger.is_judged, CODED_DANGER_PHISHING()},
                {danger.alert.number != 0, CODED_DANGER_REPORTED(danger.alert.number)},
                {danger.is_unchecked, CODED_DANGER_UNJUDGED()}};
    for (size_t i = 0; i < COUNT(more); i++) {
        if (more[i].applies) {
            return coded_make(arena, verdict != NULL
                                         ? CODED_DANGER_IN_ALERT(verdict, more[i].phrase)
                                         : more[i].phrase);
        }
    }
    return verdict != NULL ? coded_make(arena, verdict) : (struct coded){0};
}
