/*
 * Noting outcomes, and folding them into the record.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "mail_roster.h"

#include <string.h>

#include "protocol/roster.h"

void mail_roster_note(struct mail_draft *draft, uint64_t rid, const struct message_outcome *outcome)
{
    if (!draft->is_large) {
        return;
    }
    struct message_outcome noted = *outcome;
    noted.rid = rid;
    buffer_append(&draft->noted, &noted, sizeof noted);
}

void mail_roster_finish(struct mail_draft *draft)
{
    struct message_record *record = &draft->record;
    const union list_of_message_outcome noted = {.items = (void *)draft->noted.data,
                                                 .count = draft->noted.size /
                                                          sizeof(struct message_outcome)};
    if (!draft->is_large) {
        return;
    }
    roster_fold(record, (struct slice){0}, &noted, &draft->arena);
    memmove(draft->outcomes, record->outcomes.items,
            record->outcomes.count * sizeof draft->outcomes[0]);
    record->outcomes.items = draft->outcomes;
}
