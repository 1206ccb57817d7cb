/*
 * Looking for mail that has a searched address only as its Reply-To.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "search_reply_to.h"

#include "catalogue/notes.h"
#include "protocol/note_list.h"
#include "protocol/observable_table.h"
#include "search_count.h"

/* The answer waits for this. */
#define COUNTING_MS_MAX 500U

static bool has_choice(const struct search_term *term, enum record_key_kind kind, struct slice text)
{
    bool found = false;
    for (size_t i = 0; !found && i < term->count; i++) {
        found = term->choices[i].kind == kind && slice_equal(term->choices[i].text, text);
    }
    return found;
}

/* The whole addresses that the term asks for both as sender and as recipient. */
static struct search_term reply_term_of(const struct search_term *term, struct arena *arena)
{
    struct search_term reply = {.choices = arena_alloc(arena, term->count, sizeof *term->choices)};
    for (size_t i = 0; !term->excludes && i < term->count; i++) {
        const struct search_choice choice = term->choices[i];
        if (choice.kind == RECORD_KEY_SENDER && observable_type_of_choice(choice) != NULL &&
            has_choice(term, RECORD_KEY_RECIPIENT, choice.text)) {
            reply.choices[reply.count++] = (struct search_choice){RECORD_KEY_REPLY_TO, choice.text};
        }
    }
    return reply;
}

static void add_note(const struct search_term *reply, struct arena *arena,
                     union list_of_rpc_note *notes)
{
    struct buffer search = {0};
    for (size_t i = 0; i < reply->count; i++) {
        buffer_print(&search, "%s", i > 0 ? " or " : "");
        search_value_print(&search, slice_of("reply_to"), reply->choices[i].text);
    }
    note_list_add(notes, arena, CODED_ADDRESS_IS_REPLY_TO(buffer_slice(&search)));
    buffer_release(&search);
}

void search_reply_to_note(struct report *report, const struct search_answer *answer)
{
    const struct search_plan *plan = answer->plan;
    if (plan->terms.count == SEARCH_TERMS_MAX) {
        return;
    }
    for (size_t i = 0; i < plan->terms.count && !failed(report->status); i++) {
        const struct search_term reply = reply_term_of(&plan->terms.items[i], &report->arena);
        if (reply.count == 0 || store_key_level(report->store) < MESSAGE_ROUTE_LEVEL) {
            continue;
        }
        struct search_plan others = *plan;
        others.terms.items[i].excludes = true;
        search_plan_add(&others, reply);
        if (search_count(report, &others, COUNTING_MS_MAX).count > 0) {
            add_note(&reply, answer->arena, &answer->freshness->notes);
        }
    }
}
