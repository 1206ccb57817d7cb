/*
 * Which message in a mailbox is a logged copy of a campaign. A pure function.
 *
 * The sender chooses the Message-ID, and can copy that of an honest mail. From and subject can be forged too, but the
 * time of arrival cannot. So a message *fits* a copy only if the ID is the same byte for byte, it arrived within ten
 * minutes of the logged delivery, and it has the logged sender and subject. The subject may have gained tags such as
 * [EXTERNAL]. What the log lacks agrees with nothing: a copy without a sender fits no message, and one without a subject
 * fits only a message that has none. Drafts and sent mail are skipped.
 *
 * Nothing moves in a mailbox if a message with that ID fits no copy of the campaign, or if more messages fit than were
 * delivered. For example, Ann has an invoice <7@shop> of Monday, and the phishing of Friday has the same ID. The
 * invoice fits no copy, so both stay, and a person decides.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_MOVE_MATCH_H
#define SERVER_MOVE_MATCH_H

#include "graph.h"
#include "store/moves.h"

#define MOVE_NEAR_MS UINT64_C(600000)

CODEC_LIST_OF(graph_messages, struct graph_message);

/* What the searches for one Message-ID have found in one mailbox. */
struct move_findings {
    union graph_messages present;
    /* In Recoverable Items. */
    union graph_messages deleted;
    struct slice sent_folder_id;
};

struct move_match {
    /* MOVE_MOVING, MOVE_ALREADY_DELETED, MOVE_NOT_FOUND or MOVE_IN_DOUBT. MOVE_REMOVED if an earlier move of this row,
     * whose outcome was unknown, has happened. */
    enum move_state state;
    /* Of MOVE_MOVING. */
    const struct graph_message *message;
    /* Of MOVE_IN_DOUBT: a code of the catalogue. */
    const char *why;
};

/* `alike` has the rows with the same mailbox and Message-ID, this one among them. */
struct move_match move_match(const struct move_view *row, union list_of_move_view alike,
                             const struct move_findings *findings);

#endif
