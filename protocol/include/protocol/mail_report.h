/*
 * Helpers for the messages of reports.schema. Each number of a report is that of the search that
 * it opens.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_MAIL_REPORT_H
#define PROTOCOL_MAIL_REPORT_H

#include "protocol/protocol.h"
#include "protocol/schema/reports.h"

/* The messages that people are told of: those of reports, or else whatever mail was found. */
static inline uint64_t rpc_count_messages(uint64_t count, uint64_t requests, uint64_t uncounted)
{
    const uint64_t mail = count - requests;
    return uncounted < mail ? mail - uncounted : mail;
}

static inline uint64_t rpc_flow_step_total(const struct rpc_flow_step *step)
{
    return step->clean + step->graymail + step->spam + step->threat + step->refused +
           step->unclear + step->generated;
}

/* Whether the search of a flow or top list asks for anything. */
bool rpc_search_narrows(const struct rpc_search *search);

#endif
