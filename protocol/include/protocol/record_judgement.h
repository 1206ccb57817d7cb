/*
 * What an analyst has made of a message that the gateways let pass as harmless.
 *
 * Containing a campaign, or closing its alert as phishing, makes each of its messages a threat. The judgement is a fact
 * of the record, so reports, the archive and the export need know nothing of cases. Unlike a gateway's verdict it can be
 * withdrawn, and the newest one holds. server/campaign/judgement_recorder.h adds them.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_RECORD_JUDGEMENT_H
#define PROTOCOL_RECORD_JUDGEMENT_H

#include "protocol/record.h"

/* The value of the key `verdict` that such a message has, beside "phishing". */
#define JUDGEMENT_TERM "analyst"

/* The judgement that calls the message phishing; NULL if there is none, or if it was withdrawn. */
static inline const struct message_judgement *record_judgement(const struct message_record *record)
{
    const struct message_judgement *newest = record->judgements.items;
    return record->judgements.count > 0 && (newest->casebook != 0 || newest->alert != 0) ? newest
                                                                                         : NULL;
}

#endif
