/*
 * The leader's chore that makes the mail and the alert of a look-alike domain agree with its row (domain_look.h).
 *
 * For each row that is due, it searches for earlier mail of the domain, because a sender that was there before the
 * partner imitates nobody. It then submits a part for each message that must get or lose its mark, and sums the mail
 * up for the alert. When the parts are stored, it proposes lookalikes_settle. Each of these steps can be repeated, so
 * a new leader just begins again.
 *
 * Each new message makes its domain due. So the sums of all but a domain's newest mail are kept, and that older mail is
 * read again only when it changes, records are deleted, the row changes, or another node has led.
 *
 * Mail that only the archive has keeps the marks that it had.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_LOOKALIKE_RECORDER_H
#define SERVER_LOOKALIKE_RECORDER_H

#include "node/chore.h"
#include "store/lookalikes.h"
#include "upkeep/part_submission.h"

/* The sums of so many domains are kept. Further ones take their places in turn. */
#define LOOKALIKE_SUMS_MAX 32U

/* The mail from a domain, and our mail to it. */
struct domain_sums {
    struct alert_finding received;
    struct alert_finding sent;
};

/* Of the mail before a time. All of it has the right marks. */
struct kept_sums {
    struct resemblance match;
    uint64_t before_ms;
    /* Records after this sequence may have changed that mail. */
    uint64_t through;
    struct domain_sums sums;
    struct arena arena;
};

struct lookalike_recorder {
    struct chore chore;
    uint64_t term;
    /* Monotonic. */
    uint64_t began_ms;
    /* The next turn begins with the row at this place, so that a busy domain holds up no other. */
    size_t next_row;

    struct kept_sums kept[LOOKALIKE_SUMS_MAX];
    size_t next_kept;
    /* When the turn began: the last sequence, and how many records had been deleted. */
    uint64_t through;
    uint64_t deleted;

    /* The results of a turn. `settled` waits for the next turn if there are parts. */
    struct arena arena;
    union list_of_message_record parts;
    union list_of_settled_domain settled;
    struct part_submission submission;
};

void lookalike_recorder_init(struct lookalike_recorder *recorder, struct chore_runner *runner);
void lookalike_recorder_release(struct lookalike_recorder *recorder);

#endif
