/*
 * Writing the report of a case.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "case_markdown.h"

#include <ctype.h>
#include <stdio.h>

#include "base/clock.h"
#include "case_view.h"
#include "protocol/answer_gaps.h"
#include "protocol/markdown.h"

/* No row begins after so many bytes of a section. The rest of its share is for its last row. */
#define SECTION_COUNT 6
#define SECTION_SIZE_MAX (CASE_REPORT_SIZE_MAX / SECTION_COUNT - (50U << 10))

/* Different subjects and senders that the summary names. */
#define EXAMPLES_MAX 3
/* Gateways whose errors one row names, and as many that have done their part. */
#define OUTCOMES_MAX 12

#define MINUTE_MS 60000U

struct writer {
    struct buffer *out;
    size_t section_start;
    bool is_section_cut;
};

static void put(struct writer *writer, const char *words)
{
    buffer_append(writer->out, words, strlen(words));
}

static void put_text(struct writer *writer, struct slice text)
{
    markdown_append(writer->out, text);
}

static void put_cell(struct writer *writer, const char *before, struct slice text)
{
    put(writer, before);
    markdown_append_cell(writer->out, text);
}

static void put_number(struct writer *writer, const char *before, uint64_t number)
{
    buffer_print(writer->out, "%s%llu", before, (unsigned long long)number);
}

static void put_count(struct writer *writer, uint64_t count, const char *one, const char *many)
{
    put_number(writer, "", count);
    put(writer, " ");
    put(writer, count == 1 ? one : many);
}

static void put_time(struct writer *writer, const char *before, uint64_t at_ms)
{
    char text[CLOCK_TEXT_SIZE];
    (void)clock_format(at_ms, text);
    buffer_print(writer->out, "%s%.10s %.5s", before, text, text + 11);
}

static void begin_section(struct writer *writer, const char *title)
{
    put(writer, "\n## ");
    put(writer, title);
    put(writer, "\n");
    writer->section_start = writer->out->size;
    writer->is_section_cut = false;
}

static bool has_room(struct writer *writer)
{
    if (!writer->is_section_cut && writer->out->size - writer->section_start > SECTION_SIZE_MAX) {
        put(writer, "\nThe rest of this section does not fit. The web page has it.\n");
        writer->is_section_cut = true;
    }
    return !writer->is_section_cut;
}

/* Each line is a paragraph. At its beginning, a digit or a sign could begin a list or a heading. */
static void put_quotation(struct writer *writer, struct slice text)
{
    const char *bytes = text.data;
    const char *before = "\n> ";
    for (size_t from = 0; from < text.size && has_room(writer);) {
        const char *end = memchr(bytes + from, '\n', text.size - from);
        const size_t size = end != NULL ? (size_t)(end - bytes) - from : text.size - from;
        if (size > 0) {
            put(writer, before);
            put(writer, isalpha((unsigned char)bytes[from]) || bytes[from] & 0x80 ? "" : "&nbsp;");
            put_text(writer, (struct slice){bytes + from, size});
            put(writer, "\n");
            before = ">\n> ";
        }
        from += size + 1;
    }
}

static bool is(struct slice text, const char *word)
{
    return slice_equal(text, slice_of(word));
}

static struct slice actor_words(struct slice actor)
{
    return is(actor, "uid 0") ? slice_of("root") : actor;
}

static void put_head(struct writer *writer, const struct rpc_case *casebook, uint64_t now_ms)
{
    put(writer, "# Case ");
    put_text(writer, casebook->id);
    put(writer, ": ");
    put_text(writer, casebook->title);
    put(writer, "\n\n- TLP:");
    for (size_t i = 0; i < casebook->tlp.size; i++) {
        put(writer, (char[]){(char)toupper(((const unsigned char *)casebook->tlp.data)[i]), '\0'});
    }
    put_time(writer, "\n- Created ", casebook->created_ms);
    put(writer, " by ");
    put_text(writer, actor_words(casebook->created_by));
    if (casebook->owner.size > 0) {
        put(writer, "\n- Owner: ");
        put_text(writer, actor_words(casebook->owner));
    }
    if (casebook->closed_ms != 0) {
        put_time(writer, "\n- Closed ", casebook->closed_ms);
    } else {
        put(writer, "\n- Still open");
    }
    put_time(writer, "\n- This report was written ", now_ms);
    put(writer, ". All times are in UTC.\n");
}

/* ---- What happened ---- */

static void put_first(struct writer *writer, const char *name, const struct slice *texts,
                      size_t count)
{
    for (size_t i = 0; i < count && i < EXAMPLES_MAX; i++) {
        put(writer, i == 0 ? name : "; ");
        put_text(writer, texts[i]);
    }
    if (count > 0) {
        put(writer, count > EXAMPLES_MAX ? "; and others\n" : "\n");
    }
}

/* `offset` is that of a text in struct rpc_wave_message. */
static void put_examples(struct writer *writer, const struct rpc_wave *wave, const char *name,
                         size_t offset)
{
    const struct rpc_wave_message *messages = wave->messages.items;
    struct slice seen[EXAMPLES_MAX + 1];
    size_t count = 0;
    for (size_t i = 0; i < wave->messages.count && count <= EXAMPLES_MAX; i++) {
        size_t at = 0;
        memcpy(&seen[count], (const char *)&messages[i] + offset, sizeof seen[count]);
        while (!slice_equal(seen[at], seen[count])) {
            at++;
        }
        count += at == count && seen[count].size > 0;
    }
    put_first(writer, name, seen, count);
}

static void put_people(struct writer *writer, const struct rpc_wave *wave)
{
    put_count(writer, wave_people(wave, "received"), "person", "people");
    put(writer, " received the mail, and it was held in a quarantine for ");
    put_number(writer, "", wave_people(wave, "held"));
    put(writer, ". ");
    if (wave->has_web) {
        put_count(writer, wave_people(wave, "clicked"), "user", "users");
        put_number(writer, " clicked a link and reached the site, and ",
                   wave_people(wave, "blocked"));
        put(writer, " clicked and did not get through.");
        put(writer, " Links that are familiar here or were not logged may have had more visitors.");
    } else {
        put(writer, "No proxy log of that time is stored, so clicks are unknown.");
    }
    if (wave_people(wave, "same_host") > 0) {
        put(writer, " Encrypted connections to a link's host, which may be clicks, came from ");
        put_count(writer, wave_people(wave, "same_host"), "user", "users");
        put(writer, ".");
    }
    if (wave_people(wave, "replied") > 0) {
        put(writer, " ");
        put_count(writer, wave_people(wave, "replied"), "person", "people");
        put(writer, " replied.");
    }
}

static void put_gaps(struct writer *writer, const struct rpc_wave *wave)
{
    struct arena arena = {0};
    const struct codec_list notes = answer_gaps_notes(&wave->gaps, &arena);
    for (size_t i = 0; i < notes.count; i++) {
        put(writer, "**Messages or people may be missing:** ");
        put(writer, note_line((const struct rpc_note *)notes.items + i, &arena, NULL).data);
        put(writer, "\n\n");
    }
    arena_release(&arena);
}

static void put_guesses(struct writer *writer, const struct rpc_wave *wave)
{
    const struct rpc_triage_guess *guesses = wave->guesses.items;
    const char *front = "\n**What the triage could not be sure of:**\n\n- ";
    struct arena arena = {0};
    for (size_t i = 0; i < wave->guesses.count; i++) {
        struct coded guess;
        if (triage_guess_word(&arena, &guesses[i], &guess)) {
            put(writer, front);
            put(writer, coded_word(&arena, &guess, &(struct coded_style){0}).what.data);
            put(writer, "\n");
            front = "- ";
        }
    }
    arena_release(&arena);
}

static void put_summary(struct writer *writer, const struct rpc_case *casebook,
                        const struct rpc_wave *wave)
{
    begin_section(writer, "What happened");
    put_quotation(writer, casebook->description);
    if (wave->at_ms == 0) {
        put(writer, "\nThe case keeps no messages and no people. `muster case affected` lists "
                    "those that the logs have now.\n");
        return;
    }
    put(writer, "\n");
    put_count(writer, wave->message_count, "message", "messages");
    const bool is_one_minute = wave->first_ms / MINUTE_MS == wave->last_ms / MINUTE_MS;
    put_time(writer, is_one_minute ? " arrived at " : " arrived between ", wave->first_ms);
    if (!is_one_minute) {
        put_time(writer, " and ", wave->last_ms);
    }
    put(writer, ". ");
    put_people(writer, wave);
    put(writer, wave->complete ? "\n\n"
                               : "\n\n**These numbers are too low:** not all messages, recipients "
                                 "or web requests could be read.\n\n");
    put_gaps(writer, wave);
    put_examples(writer, wave, "- Subject: ", offsetof(struct rpc_wave_message, subject));
    put_examples(writer, wave, "- From header: ", offsetof(struct rpc_wave_message, from));
    put_examples(writer, wave, "- Envelope sender: ", offsetof(struct rpc_wave_message, sender));
    put_first(writer, "- Threats found: ", wave->malware.items, wave->malware.count);
    put(writer, "- Found by the search: ");
    put_text(writer, slice_cut(wave->search, RPC_OBSERVABLE_SIZE_MAX));
    put_time(writer, "\n\nThis is what the logs said at ", wave->at_ms);
    put(writer,
        ", before the case's actions. Later clicks and verdicts are not in it. "
        "The numbers count all that the search found, including any mail that may be unrelated.\n");
    put_guesses(writer, wave);
}

/* ---- Who ---- */

static void put_list(struct writer *writer, const struct rpc_wave_list *list)
{
    const struct rpc_wave_person *rows = list->rows.items;
    const bool is_web = list->rows.count > 0 && rows[0].detail.size > 0;
    put(writer, "\n### ");
    put_text(writer, wave_list_title(list->list));
    put_number(writer, ": ", list->people);
    put(writer, is_web ? "\n\n| User | Requests | Last | URL | Has a recipient's name |\n"
                         "|---|---|---|---|---|\n"
                       : "\n\n| Person | Messages | Last |\n|---|---|---|\n");
    for (size_t i = 0; i < list->rows.count && has_room(writer); i++) {
        put_cell(writer, "| ", rows[i].person);
        put_number(writer, " | ", rows[i].count);
        put_time(writer, " | ", rows[i].last_ms);
        if (is_web) {
            put_cell(writer, " | ", rows[i].detail);
            put(writer, rows[i].wrapped ? " (only its wrapper, which may have warned)" : "");
            put(writer, rows[i].recipient ? " | yes" : " | no");
        }
        put(writer, " |\n");
    }
    if (list->cut) {
        put_number(writer, "\nThe case keeps only the first ", list->rows.count);
        put(writer, " rows.\n");
    }
}

static void put_lists(struct writer *writer, const struct rpc_wave *wave)
{
    if (wave->lists.count > 0) {
        begin_section(writer, "Who is affected");
    }
    /* Who clicked or replied comes first, so that long lists of recipients do not displace them. */
    for (size_t i = 0; i < 2 * wave->lists.count && has_room(writer); i++) {
        const struct rpc_wave_list *list =
            (const struct rpc_wave_list *)wave->lists.items + i % wave->lists.count;
        const bool is_urgent = is(list->list, "clicked") || is(list->list, "replied");
        if (is_urgent == (i < wave->lists.count)) {
            put_list(writer, list);
        }
    }
}

/* ---- What was done ---- */

static const struct deed {
    const char *action;
    const char *words;
    const char *one;
    const char *many;
} deeds[] = {
    {"delete", "Delete from quarantine", "held copy was deleted", "held copies were deleted"},
    {"release", "Release from quarantine", "held copy was released", "held copies were released"},
    {"list", "Add to the gateways' block list", "entry was added to the gateways' block list",
     "entries were added to the gateways' block list"},
    {"unlist", "Remove from the gateways' block list",
     "entry was removed from the gateways' block list",
     "entries were removed from the gateways' block list"},
    {NULL, NULL, "action was carried out by Cisco XDR", "actions were carried out by Cisco XDR"},
};
#define DEED_COUNT (sizeof deeds / sizeof deeds[0])

static size_t deed_of(const struct rpc_pivot_answer *action)
{
    size_t i = 0;
    while (deeds[i].action != NULL &&
           (action->outcomes.count == 0 || !is(action->action, deeds[i].action))) {
        i++;
    }
    return i;
}

/* A containment that is run again lists the same entries. */
static bool is_repeated_entry(const struct rpc_pivot_answer *actions, size_t index)
{
    const struct rpc_pivot_answer *one = &actions[index];
    bool found = false;
    for (size_t i = 0; i < index && is(one->action, "list") && !found; i++) {
        found = is(actions[i].action, "list") && is(actions[i].state, "done") &&
                slice_equal(actions[i].title, one->title) &&
                slice_equal(actions[i].value, one->value);
    }
    return found;
}

static void put_totals(struct writer *writer, const struct rpc_case_wave *kept)
{
    const struct rpc_pivot_answer *actions = kept->actions.items;
    uint64_t counts[DEED_COUNT] = {0};
    uint64_t open_count = 0;
    for (size_t i = 0; i < kept->actions.count; i++) {
        counts[deed_of(&actions[i])] +=
            is(actions[i].state, "done") && !is_repeated_entry(actions, i);
        open_count += !is(actions[i].state, "done");
    }
    put(writer, kept->actions.count == 0 ? "\nNo response action was requested.\n" : "\n");
    for (size_t i = 0; i < DEED_COUNT; i++) {
        if (counts[i] > 0) {
            put(writer, "- ");
            put_count(writer, counts[i], deeds[i].one, deeds[i].many);
            put(writer, ".\n");
        }
    }
    if (open_count > 0) {
        put(writer, "- **");
        put_count(writer, open_count, "action has failed or is", "actions have failed or are");
        put(writer, " not confirmed.**\n");
    }
    if (kept->wave.held_count > 0) {
        put(writer, "\nAt first the logs showed ");
        put_count(writer, kept->wave.held_count, "message", "messages");
        put(writer, " as held.\n");
    }
    if (kept->left_count > 0) {
        put(writer, "**At least ");
        put_count(writer, kept->left_count, "of them was", "of them were");
        put(writer, " not deleted or released in this case.**\n");
    }
    if (wave_people(&kept->wave, "received") > 0) {
        put(writer, "\nmuster does not remove delivered mail from mailboxes.\n");
    }
}

static struct slice state_words(struct slice state)
{
    if (is(state, "done")) {
        return slice_of("completed");
    }
    return is(state, "asked") ? slice_of("requested") : state;
}

static void put_action(struct writer *writer, const struct rpc_pivot_answer *action)
{
    const struct deed *deed = &deeds[deed_of(action)];
    const struct rpc_action_outcome *outcomes = action->outcomes.items;
    const bool is_message = is(action->action, "delete") || is(action->action, "release");
    put_time(writer, "| ", action->at_ms);
    if (deed->words == NULL || is_message) {
        put_cell(writer, " | ", action->module);
        put_cell(writer, ": ", action->title);
    } else {
        put(writer, " | ");
        put(writer, deed->words);
    }
    put_cell(writer, " | ", action->value);
    put_cell(writer, " | ", state_words(action->state));
    for (size_t i = 0, count = 0; i < action->outcomes.count && count < OUTCOMES_MAX; i++) {
        if (is(outcomes[i].state, "done") && !is(action->state, "done")) {
            count++;
            put_cell(writer, "; ", outcomes[i].appliance);
            put(writer, ": completed");
        }
    }
    for (size_t i = 0, count = 0; i < action->outcomes.count && count < OUTCOMES_MAX; i++) {
        if (outcomes[i].error.size > 0) {
            count++;
            put_cell(writer, "; ", outcomes[i].appliance);
            put_cell(writer, ": ", outcomes[i].error);
        }
    }
    if (action->outcomes.count == 0 && action->error.size > 0) {
        put_cell(writer, ": ", action->error);
    }
    put_cell(writer, " | ", actor_words(case_view_name(action->by)));
    put_cell(writer, " | ", action->reason);
    put(writer, " |\n");
}

static void put_actions(struct writer *writer, const struct rpc_case_wave *kept)
{
    const struct rpc_pivot_answer *actions = kept->actions.items;
    begin_section(writer, "What was done");
    put_totals(writer, kept);
    if (kept->actions.count > 0) {
        put(writer, "\n| Time | Action | Sender or value | Outcome | By | Reason |\n"
                    "|---|---|---|---|---|---|\n");
    }
    for (size_t i = kept->actions.count; i > 0 && has_room(writer); i--) {
        put_action(writer, &actions[i - 1]);
    }
    if (kept->more_actions) {
        put(writer,
            "\nOlder actions are missing here and in the numbers. The audit log has them.\n");
    }
}

/* ---- Notes and evidence ---- */

static void put_notes(struct writer *writer, const struct rpc_case *casebook)
{
    const struct rpc_case_remark *notes = casebook->notes.items;
    if (casebook->notes.count > 0) {
        begin_section(writer, "Notes");
    }
    for (size_t i = 0; i < casebook->notes.count && has_room(writer); i++) {
        put_time(writer, "\nAt ", notes[i].at_ms);
        put(writer, ", by ");
        put_text(writer, actor_words(notes[i].by));
        put(writer, ":\n");
        put_quotation(writer, notes[i].text);
    }
}

static void put_observables(struct writer *writer, const struct rpc_case *casebook)
{
    const struct rpc_case_observable *all = casebook->observables.items;
    if (casebook->observables.count > 0) {
        begin_section(writer, "Observables");
        put(writer, "\n| Type | Value |\n|---|---|\n");
    }
    for (size_t i = 0; i < casebook->observables.count && has_room(writer); i++) {
        put_cell(writer, "| ", all[i].type);
        put_cell(writer, " | ", all[i].value);
        put(writer, " |\n");
    }
}

static void put_message(struct writer *writer, const struct rpc_wave_message *message)
{
    const struct slice *recipients = message->recipients.items;
    put_time(writer, "| ", message->at_ms);
    put_cell(writer, " | ", message->appliance);
    put_number(writer, " | ", message->mid);
    put_cell(writer, " | ", message->sender);
    put(writer, " | ");
    for (size_t i = 0; i < message->recipients.count; i++) {
        put_cell(writer, i > 0 ? ", " : "", recipients[i]);
    }
    if (message->recipient_count > message->recipients.count) {
        put_number(writer, " and ", message->recipient_count - message->recipients.count);
        put(writer, " more");
    }
    put_cell(writer, " | ", message->subject);
    put_cell(writer, " | ", message->disposition);
    put(writer, " |\n");
}

static void put_messages(struct writer *writer, const struct rpc_wave *wave)
{
    if (wave->messages.count > 0) {
        begin_section(writer, "Messages");
        put(writer, "\n| Time | Gateway | MID | Envelope sender | To | Subject | Outcome |\n"
                    "|---|---|---|---|---|---|---|\n");
    }
    for (size_t i = 0; i < wave->messages.count && has_room(writer); i++) {
        put_message(writer, (const struct rpc_wave_message *)wave->messages.items + i);
    }
    if (wave->message_count > wave->messages.count) {
        put_number(writer, "\nThe case keeps only the first ", wave->messages.count);
        put(writer, " messages.\n");
    }
}

void case_markdown(const struct rpc_case *casebook, const struct rpc_case_wave *kept,
                   uint64_t now_ms, struct buffer *out)
{
    struct writer writer = {.out = out};
    put_head(&writer, casebook, now_ms);
    put_summary(&writer, casebook, &kept->wave);
    put_lists(&writer, &kept->wave);
    put_actions(&writer, kept);
    put_notes(&writer, casebook);
    put_observables(&writer, casebook);
    put_messages(&writer, &kept->wave);
}
