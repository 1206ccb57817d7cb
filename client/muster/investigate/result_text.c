/*
 * Sentences for struct record_result.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "result_text.h"

#include "base/text.h"
#include "catalogue/message_actions.h"
#include "cli/cli_notes.h"
#include "cli/cli_terms.h"
#include "cmd_records_search.h"
#include "protocol/answer_words.h"
#include "protocol/record_action.h"
#include "protocol/table_rows.h"

struct slice result_cause_text(struct cli *cli, struct slice cause, struct slice name)
{
    return cause.size > 0 ? result_words_cause(cause, name, &cli->arena).text : name;
}

static struct slice draft_text(struct cli *cli, const struct coded_draft *draft)
{
    const struct coded coded = coded_make(&cli->arena, draft);
    return coded_word(&cli->arena, &coded, &cli_notes_style).what;
}

struct slice result_word(const struct cli *cli, const struct rpc_record *row)
{
    /* Scripts may count on the words of a piped table. */
    return table_outcome_text(
        cli->terminal ? result_outcome(row)
                      : result_outcome_of(&row->record, message_shown_result(&row->record)));
}

struct slice result_contained_text(struct cli *cli, struct slice casebook)
{
    return draft_text(cli, CODED_MESSAGE_CONTAINED(casebook));
}

/* With the user's name and the time as the terminal shows them. */
static struct slice remark_text(struct cli *cli, const struct coded *remark)
{
    const struct coded shown = coded_copy(&cli->arena, remark);
    struct coded_value *values = shown.values.items;
    for (size_t i = 0; i < shown.values.count; i++) {
        if (slice_is(values[i].name, "by")) {
            values[i].text = terms_on_screen("by", values[i].text);
        }
    }
    return coded_word(&cli->arena, &shown, &cli_notes_style).what;
}

struct slice result_text(struct cli *cli, const struct coded *what, const struct coded *why,
                         union list_of_coded remarks)
{
    struct slice text = record_text(cli, "%.*s%s%.*s.", SLICE_ARG(what->text),
                                    why->text.size > 0 ? ": " : "", SLICE_ARG(why->text));
    for (size_t i = 0; i < remarks.count; i++) {
        const struct slice remark = remark_text(cli, &remarks.items[i]);
        text = record_text(cli, "%.*s %.*s", SLICE_ARG(text), SLICE_ARG(remark));
    }
    return text;
}

struct slice result_lookalike_text(struct cli *cli, const struct rpc_lookalike *lookalike)
{
    return record_text(cli, "%.*s: %.*s, %.*s", SLICE_ARG(lookalike->what.text),
                       SLICE_ARG(lookalike->marked), SLICE_ARG(lookalike->imitated_marked));
}
