/*
 * Completing the answers of nodes before 0.7.0.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/answer_words.h"

#include "protocol/methods.h"

static void add_to_audit(struct rpc_audit *audit, struct arena *arena)
{
    struct rpc_audit_line *lines = audit->lines.items;
    for (size_t i = 0; i < audit->lines.count; i++) {
        if (lines[i].deed.code.size == 0) {
            audit_line_word(&lines[i], arena);
        }
    }
}

static void add_to_records(struct rpc_records *found, struct arena *arena)
{
    struct rpc_record *rows = found->records.items;
    for (size_t i = 0; i < found->records.count; i++) {
        const struct record_result *results = rows[i].results.items;
        if (rows[i].results.count == 0 || results[0].what.code.size == 0) {
            result_words_add(&rows[i], arena);
        }
    }
}

static void add_to_delivery(struct rpc_delivery *message, struct arena *arena)
{
    struct rpc_delivery_result *results = message->results.items;
    if (message->danger.code.size == 0 && message->casebook.size > 0) {
        message->danger = danger_warning(arena, (struct danger){.casebook = message->casebook});
        message->barred = true;
    }
    for (size_t i = 0; i < message->results.count; i++) {
        if (results[i].what.code.size == 0) {
            result_words_add_for_helpdesk(&results[i], arena);
        }
    }
}

static void add_to_deliveries(struct rpc_deliveries *found, struct arena *arena)
{
    struct rpc_delivery *messages = found->messages.items;
    for (size_t i = 0; i < found->messages.count; i++) {
        add_to_delivery(&messages[i], arena);
    }
}

/* The methods of release 0.6.0. This table is frozen: a later node sends its own. */
static void add_to_registration(struct rpc_registration *registration, struct arena *arena)
{
    const struct rpc_registration_method released[] = {
        {slice_of("appliance"), .is_recorded = true},
        {slice_of("connector"), .needs_token = true},
        {slice_of("relay"), .is_module = true, .is_movable = true},
        {slice_of(""), .needs_token = true, .is_movable = true, .enables_export = true},
    };
    if (registration->methods.count == 0) {
        registration->methods.items =
            memcpy(arena_alloc(arena, 1, sizeof released), released, sizeof released);
        registration->methods.count = sizeof released / sizeof released[0];
    }
}

void answer_words_add(enum rpc_method method, void *result, struct arena *arena)
{
    const struct codec *codec = rpc_methods[method].result;
    if (codec == &rpc_audit_codec) {
        add_to_audit(result, arena);
    } else if (codec == &rpc_records_codec) {
        add_to_records(result, arena);
    } else if (codec == &rpc_deliveries_codec) {
        add_to_deliveries(result, arena);
    } else if (codec == &rpc_registration_codec) {
        add_to_registration(result, arena);
    } else if (codec == &rpc_cluster_status_codec) {
        add_to_registration(&((struct rpc_cluster_status *)result)->registration, arena);
    }
}
