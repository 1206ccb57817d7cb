/*
 * The admin RPC's tables about waves. How they are written: see protocol_common.c.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/wave.h"

static const struct codec_field message_fields[] = {
    CODEC_FIELD(struct rpc_wave_message, 1, appliance, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_FIELD(struct rpc_wave_message, 2, serial, CODEC_TEXT, RECORD_SERIAL_SIZE_MAX),
    CODEC_FIELD(struct rpc_wave_message, 3, mid, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_wave_message, 4, at_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_wave_message, 5, sender, CODEC_TEXT, WAVE_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_wave_message, 6, from, CODEC_TEXT, WAVE_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_wave_message, 7, subject, CODEC_TEXT, WAVE_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_wave_message, 8, recipients, CODEC_TEXTS, WAVE_RECIPIENTS_MAX),
    CODEC_OPTIONAL(struct rpc_wave_message, 9, recipient_count, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_wave_message, 10, disposition, CODEC_TEXT, RECORD_WORD_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_wave_message, 11, quarantine_count, CODEC_U64, UINT32_MAX),
    CODEC_OPTIONAL(struct rpc_wave_message, 12, action, CODEC_TEXT, RECORD_WORD_SIZE_MAX),
};
static const struct codec message_codec =
    CODEC(struct rpc_wave_message, "wave_message", message_fields);

static const struct codec_field person_fields[] = {
    CODEC_FIELD(struct rpc_wave_person, 1, person, CODEC_TEXT, WAVE_TEXT_SIZE_MAX),
    CODEC_FIELD(struct rpc_wave_person, 2, count, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_wave_person, 3, last_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_wave_person, 4, detail, CODEC_TEXT, WAVE_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_wave_person, 5, recipient, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_wave_person, 6, wrapped, CODEC_BOOL, 1),
    CODEC_SINCE(struct rpc_wave_person, 7, address, CODEC_TEXT, WAVE_TEXT_SIZE_MAX,
                WAVE_LEFT_LEVEL),
    CODEC_SINCE(struct rpc_wave_person, 8, removed, CODEC_U64, UINT64_MAX, WAVE_LEFT_LEVEL),
};
static const struct codec person_codec =
    CODEC(struct rpc_wave_person, "wave_person", person_fields);

static const struct codec_field list_fields[] = {
    CODEC_FIELD(struct rpc_wave_list, 1, list, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_FIELD(struct rpc_wave_list, 2, people, CODEC_U64, UINT64_MAX),
    CODEC_NESTED_OPTIONAL(struct rpc_wave_list, 3, rows, CODEC_LIST, WAVE_PEOPLE_MAX,
                          &person_codec),
    CODEC_OPTIONAL(struct rpc_wave_list, 4, cut, CODEC_BOOL, 1),
};
static const struct codec list_codec = CODEC(struct rpc_wave_list, "wave_list", list_fields);

static const struct codec_field wave_fields[] = {
    CODEC_OPTIONAL(struct rpc_wave, 1, search, CODEC_TEXT, WAVE_SEARCH_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_wave, 2, since_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_wave, 3, until_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_wave, 4, at_ms, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_wave, 5, message_count, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_wave, 6, held_count, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_wave, 7, first_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_wave, 8, last_ms, CODEC_U64, UINT64_MAX),
    CODEC_NESTED_OPTIONAL(struct rpc_wave, 9, messages, CODEC_LIST, WAVE_MESSAGES_MAX,
                          &message_codec),
    CODEC_NESTED_OPTIONAL(struct rpc_wave, 10, lists, CODEC_LIST, WAVE_LISTS_MAX, &list_codec),
    CODEC_OPTIONAL(struct rpc_wave, 11, has_web, CODEC_BOOL, 1),
    CODEC_FIELD(struct rpc_wave, 12, complete, CODEC_BOOL, 1),
    CODEC_NESTED_OPTIONAL(struct rpc_wave, 13, gaps, CODEC_MESSAGE, 0, &rpc_freshness_codec),
    CODEC_NESTED_OPTIONAL(struct rpc_wave, 14, guesses, CODEC_LIST, TRIAGE_GUESSES_MAX,
                          &rpc_triage_guess_codec),
    CODEC_OPTIONAL(struct rpc_wave, 15, malware, CODEC_TEXTS, TRIAGE_MALWARE_MAX),
    CODEC_SINCE(struct rpc_wave, 16, left, CODEC_TEXTS, WAVE_LEFT_MAX, WAVE_LEFT_LEVEL),
    CODEC_SINCE(struct rpc_wave, 17, has_left, CODEC_BOOL, 1, WAVE_LEFT_LEVEL),
    CODEC_SINCE(struct rpc_wave, 18, harmful, CODEC_TEXTS, WAVE_MARKS_MAX, WAVE_LEFT_LEVEL),
    CODEC_SINCE(struct rpc_wave, 19, harmless, CODEC_TEXTS, WAVE_MARKS_MAX, WAVE_LEFT_LEVEL),
    CODEC_SINCE(struct rpc_wave, 20, sequence, CODEC_U64, UINT64_MAX, WAVE_WATCH_LEVEL),
    CODEC_SINCE(struct rpc_wave, 21, more_searches, CODEC_TEXTS, WAVE_SEARCHES_MAX,
                WAVE_WATCH_LEVEL),
    CODEC_SINCE(struct rpc_wave, 22, sites, CODEC_TEXTS, RPC_AFFECTED_LINKS_MAX, WAVE_WATCH_LEVEL),
    CODEC_SINCE(struct rpc_wave, 23, is_of_search, CODEC_BOOL, 1, WAVE_WATCH_LEVEL),
};
const struct codec rpc_wave_codec = CODEC(struct rpc_wave, "wave", wave_fields);

uint64_t wave_people(const struct rpc_wave *wave, const char *list)
{
    const struct rpc_wave_list *lists = wave->lists.items;
    for (size_t i = 0; i < wave->lists.count; i++) {
        if (slice_equal(lists[i].list, slice_of(list))) {
            return lists[i].people;
        }
    }
    return 0;
}

struct slice wave_list_title(struct slice list)
{
    static const char *const titles[][2] = {
        {"received", "Received it"},
        {"held", "Held for"},
        {"waiting", "Released or queued for delivery to"},
        {"stopped", "Not delivered to"},
        {"unknown", "Outcome not logged for"},
        {"clicked", "Clicked, and reached the site"},
        {"blocked", "Clicked, and did not get through"},
        {"same_host", "Connected to the host, at an unknown page"},
        {"replied", "Replied"},
    };
    for (size_t i = 0; i < sizeof titles / sizeof titles[0]; i++) {
        if (slice_equal(list, slice_of(titles[i][0]))) {
            return slice_of(titles[i][1]);
        }
    }
    return list;
}

static const struct codec_field query_fields[] = {
    CODEC_NESTED(struct rpc_wave_query, 1, search, CODEC_MESSAGE, 0, &rpc_search_codec),
    CODEC_OPTIONAL(struct rpc_wave_query, 2, title, CODEC_TEXT, RPC_TITLE_SIZE_MAX),
    CODEC_NESTED_OPTIONAL(struct rpc_wave_query, 3, message, CODEC_MESSAGE, 0,
                          &rpc_triage_member_codec),
    CODEC_NESTED_OPTIONAL(struct rpc_wave_query, 4, observables, CODEC_LIST, RPC_CASE_CHANGE_MAX,
                          &record_observable_codec),
    CODEC_OPTIONAL(struct rpc_wave_query, 5, request_id, CODEC_BYTES, RPC_REQUEST_ID_SIZE_MAX),
    CODEC_NESTED_OPTIONAL(struct rpc_wave_query, 6, guesses, CODEC_LIST, TRIAGE_GUESSES_MAX,
                          &rpc_triage_guess_codec),
    CASE_OPTIONAL(struct rpc_wave_query, 7),
    CODEC_OPTIONAL(struct rpc_wave_query, 8, left, CODEC_TEXTS, WAVE_LEFT_MAX),
    CODEC_OPTIONAL(struct rpc_wave_query, 9, has_left, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_wave_query, 10, groups, CODEC_TEXTS, WAVE_GROUPS_MAX),
    CODEC_OPTIONAL(struct rpc_wave_query, 11, releases, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_wave_query, 12, of_case, CODEC_BOOL, 1),
};
const struct codec rpc_wave_query_codec = CODEC(struct rpc_wave_query, "wave_query", query_fields);

static const struct codec_field copy_fields[] = {
    CODEC_FIELD(struct rpc_held_copy, 1, state, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_FIELD(struct rpc_held_copy, 2, appliance, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_FIELD(struct rpc_held_copy, 3, mid, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_held_copy, 4, quarantine, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_held_copy, 5, recipient, CODEC_TEXT, WAVE_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_held_copy, 6, error, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_NESTED(struct rpc_held_copy, 7, search, CODEC_MESSAGE, 0, &rpc_quarantine_search_codec),
    CODEC_OPTIONAL(struct rpc_held_copy, 8, id, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_held_copy, 9, generation, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_held_copy, 10, sender, CODEC_TEXT, WAVE_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_held_copy, 11, subject, CODEC_TEXT, WAVE_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_held_copy, 12, unlike, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_held_copy, 13, further, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_held_copy, 14, also_in, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_held_copy, 15, other_header, CODEC_TEXT, WAVE_TEXT_SIZE_MAX),
    CODED_FIELD(struct rpc_held_copy, 16, error_coded),
    CODEC_OPTIONAL(struct rpc_held_copy, 17, group, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_held_copy, 18, sure, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_held_copy, 19, at_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_held_copy, 20, links, CODEC_TEXTS, WAVE_EXAMPLES_MAX),
    CODEC_OPTIONAL(struct rpc_held_copy, 21, files, CODEC_TEXTS, WAVE_EXAMPLES_MAX),
    CODEC_OPTIONAL(struct rpc_held_copy, 22, link_count, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_held_copy, 23, file_count, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_held_copy, 24, malware, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_held_copy, 25, key, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    DANGER_FIELD(struct rpc_held_copy, 26),
    CODEC_OPTIONAL(struct rpc_held_copy, 27, barred, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_held_copy, 30, exit_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_held_copy, 31, exit_action, CODEC_TEXT, RPC_WORD_SIZE_MAX),
};
const struct codec rpc_held_copy_codec = CODEC(struct rpc_held_copy, "held_copy", copy_fields);

static const struct codec_field group_fields[] = {
    CODEC_FIELD(struct rpc_wave_group, 1, id, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_FIELD(struct rpc_wave_group, 2, messages, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_wave_group, 3, delivered, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_wave_group, 4, held, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_wave_group, 5, ticked, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_wave_group, 6, reported, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_wave_group, 7, nearby, CODEC_BOOL, 1),
    CODEC_NESTED_OPTIONAL(struct rpc_wave_group, 8, differences, CODEC_LIST, WAVE_DIFFERENCES_MAX,
                          &coded_codec),
    CODEC_OPTIONAL(struct rpc_wave_group, 9, senders, CODEC_TEXTS, WAVE_EXAMPLES_MAX),
    CODEC_OPTIONAL(struct rpc_wave_group, 10, subjects, CODEC_TEXTS, WAVE_EXAMPLES_MAX),
    CODEC_OPTIONAL(struct rpc_wave_group, 11, exit_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_wave_group, 12, exit_action, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_NESTED_OPTIONAL(struct rpc_wave_group, 13, history, CODEC_MESSAGE, 0, &coded_codec),
    CODEC_OPTIONAL(struct rpc_wave_group, 14, quarantines, CODEC_TEXTS, WAVE_LABELS_MAX),
    CODEC_OPTIONAL(struct rpc_wave_group, 15, findings, CODEC_TEXTS, WAVE_LABELS_MAX),
    CODEC_OPTIONAL(struct rpc_wave_group, 16, ticked_for_release, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_wave_group, 17, needs_choice, CODEC_BOOL, 1),
};
static const struct codec group_codec = CODEC(struct rpc_wave_group, "wave_group", group_fields);

static const struct codec_field block_fields[] = {
    CODEC_FIELD(struct rpc_wave_block, 1, type, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_FIELD(struct rpc_wave_block, 2, value, CODEC_TEXT, RPC_OBSERVABLE_SIZE_MAX),
    CODEC_FIELD(struct rpc_wave_block, 3, messages, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_wave_block, 4, earlier, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_wave_block, 5, suggested, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_wave_block, 6, refusal, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_wave_block, 7, familiar_host, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_wave_block, 8, unlike, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_wave_block, 9, outgoing, CODEC_BOOL, 1),
    CODED_FIELD(struct rpc_wave_block, 10, refusal_coded),
    CODEC_OPTIONAL(struct rpc_wave_block, 11, listed_ms, CODEC_U64, UINT64_MAX),
    CODEC_NESTED_OPTIONAL(struct rpc_wave_block, 12, reason, CODEC_MESSAGE, 0, &coded_codec),
    CODEC_OPTIONAL(struct rpc_wave_block, 13, key, CODEC_TEXT, RPC_WORD_SIZE_MAX),
};
const struct codec rpc_wave_block_codec = CODEC(struct rpc_wave_block, "wave_block", block_fields);

static const struct codec_field plan_fields[] = {
    CODEC_NESTED(struct rpc_wave_plan, 1, wave, CODEC_MESSAGE, 0, &rpc_wave_codec),
    CODEC_FIELD(struct rpc_wave_plan, 2, until_ms, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_wave_plan, 3, title, CODEC_TEXT, RPC_TITLE_SIZE_MAX),
    CODEC_NESTED_OPTIONAL(struct rpc_wave_plan, 4, copies, CODEC_LIST, WAVE_COPIES_MAX,
                          &rpc_held_copy_codec),
    CODEC_OPTIONAL(struct rpc_wave_plan, 5, more_copies, CODEC_BOOL, 1),
    CODEC_NESTED_OPTIONAL(struct rpc_wave_plan, 6, blocks, CODEC_LIST, WAVE_BLOCKS_MAX,
                          &rpc_wave_block_codec),
    CODEC_OPTIONAL(struct rpc_wave_plan, 7, gateways, CODEC_TEXTS, PIVOT_ROWS_MAX),
    CODEC_OPTIONAL(struct rpc_wave_plan, 8, no_actions, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_NESTED(struct rpc_wave_plan, 9, freshness, CODEC_MESSAGE, 0, &rpc_freshness_codec),
    CODEC_OPTIONAL(struct rpc_wave_plan, 10, more_blocks, CODEC_TEXTS, WAVE_BLOCKS_MAX),
    CODEC_OPTIONAL(struct rpc_wave_plan, 11, more_telling, CODEC_BOOL, 1),
    CODED_FIELD(struct rpc_wave_plan, 12, no_actions_coded),
    CODEC_NESTED_OPTIONAL(struct rpc_wave_plan, 13, groups, CODEC_LIST, WAVE_GROUPS_MAX,
                          &group_codec),
    CODEC_NESTED_OPTIONAL(struct rpc_wave_plan, 14, nearby_copies, CODEC_LIST, WAVE_COPIES_MAX,
                          &rpc_held_copy_codec),
    CODEC_NESTED_OPTIONAL(struct rpc_wave_plan, 15, contained, CODEC_MESSAGE, 0,
                          &rpc_contained_codec),
    CODEC_NESTED_OPTIONAL(struct rpc_wave_plan, 16, caution, CODEC_MESSAGE, 0, &coded_codec),
    CODEC_NESTED_OPTIONAL(struct rpc_wave_plan, 20, mailboxes, CODEC_MESSAGE, 0,
                          &rpc_plan_mailboxes_codec),
};
const struct codec rpc_wave_plan_codec = CODEC(struct rpc_wave_plan, "wave_plan", plan_fields);

static const struct codec_field case_wave_fields[] = {
    CODEC_NESTED(struct rpc_case_wave, 1, wave, CODEC_MESSAGE, 0, &rpc_wave_codec),
    CODEC_NESTED_OPTIONAL(struct rpc_case_wave, 2, actions, CODEC_LIST, WAVE_ACTIONS_MAX,
                          &rpc_pivot_answer_codec),
    CODEC_OPTIONAL(struct rpc_case_wave, 3, more_actions, CODEC_BOOL, 1),
    CODEC_NESTED(struct rpc_case_wave, 4, freshness, CODEC_MESSAGE, 0, &rpc_freshness_codec),
    CODEC_OPTIONAL(struct rpc_case_wave, 5, left_count, CODEC_U64, UINT64_MAX),
    CODEC_NESTED_OPTIONAL(struct rpc_case_wave, 6, summary, CODEC_LIST, CASE_SUMMARY_MAX,
                          &coded_codec),
    CODEC_OPTIONAL(struct rpc_case_wave, 7, reporters, CODEC_U64, UINT64_MAX),
};
const struct codec rpc_case_wave_codec = CODEC(struct rpc_case_wave, "case_wave", case_wave_fields);

static const struct codec_field report_fields[] = {
    CODEC_FIELD(struct rpc_case_report, 1, markdown, CODEC_TEXT, CASE_REPORT_SIZE_MAX),
    CODEC_NESTED(struct rpc_case_report, 2, freshness, CODEC_MESSAGE, 0, &rpc_freshness_codec),
};
const struct codec rpc_case_report_codec =
    CODEC(struct rpc_case_report, "case_report", report_fields);
