/*
 * What happened to a message or a web request, and why, in a form that a sentence can be made of.
 *
 * A cause is given only where the appliance's own words name it. Only for the spam quarantine, which also takes
 * other mail and logs no cause, and for mail that a scanner could not scan, do the verdicts tell.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_RECORD_RESULT_H
#define PROTOCOL_RECORD_RESULT_H

#include "base/coded.h"
#include "protocol/delivery.h"
#include "protocol/schema/record_parts.h"
#include "protocol/web_category.h"

#define RECORD_REMARKS_MAX 8

/* One delivery in words, without its addresses. Texts borrow from the record. */
struct record_result delivery_result(const struct delivery *delivery);

/* An appliance logs any answer as "4.1.0 - Unknown address error ('451', ['4.7.1 Greylisted']) []". This gives its text
 * and its code. If it is not one plain line, it gives all from the bracket on, and no code. */
struct slice record_remote_answer(struct slice logged, struct slice *code);

/* Whether one time may stand for two like results. Ann gets a message at 9:00, and Bob's server takes it at 14:00, so
 * they do not share a result. 0 is an unknown time, and fits any. */
bool record_result_times_agree(uint64_t one_ms, uint64_t other_ms);

/* A list of struct record_result, with at most one for each delivery. */
union list_of_record_result delivery_results(union delivery_list deliveries, struct arena *arena);

/* The same for the deliveries of one record, as they are now. It is never empty. */
void record_results(const struct message_record *record, struct arena *arena,
                    union list_of_record_result *out);

/* A list of texts: each record_verdict_class() of the record, once. */
#define RECORD_FINDINGS_MAX MESSAGE_VERDICTS_MAX
void record_findings(const struct message_record *record, struct arena *arena,
                     union codec_texts *out);

#endif
