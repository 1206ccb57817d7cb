/*
 * What happened to a message or a web request, and why, in a form that a sentence can be made of.
 *
 * A cause is given only where the appliance's own words name it. Only for the spam quarantine, which also takes
 * other mail and logs no cause, do the verdicts tell.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_RECORD_RESULT_H
#define PROTOCOL_RECORD_RESULT_H

#include "base/coded.h"
#include "protocol/delivery.h"
#include "protocol/schema/record_parts.h"

#define RECORD_REMARKS_MAX 8

/* One delivery in words, without its addresses. Texts borrow from the record. */
struct record_result delivery_result(const struct delivery *delivery);

/* A list of struct record_result, with at most one for each delivery. */
union list_of_record_result delivery_results(union delivery_list deliveries, struct arena *arena);

/* The same for the deliveries of one record, as they are now. It is never empty. */
void record_results(const struct message_record *record, struct arena *arena,
                    union list_of_record_result *out);

/* A list of texts: each record_verdict_class() of the record, once. */
#define RECORD_FINDINGS_MAX MESSAGE_VERDICTS_MAX
void record_findings(const struct message_record *record, struct arena *arena,
                     union codec_texts *out);

/* The proxy's URL categories, in any case: "Gambling" for "IW_gamb", and back. Empty if not known. */
struct slice web_category_name(struct slice code);
struct slice web_category_code(struct slice name);

#endif
