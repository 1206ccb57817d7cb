/*
 * Reading a stored line of the audit log as a code with values. catalogue/audit.txt has the forms.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/answer_words.h"

#include <stdio.h>

#include "base/array.h"
#include "base/number.h"
#include "base/text.h"
#include "catalogue/audit.h"
#include "protocol/withheld.h"

static const struct {
    const char *family;
    const char *code;
    const char *form;
} forms[] = {STORED_FORMS};

/* Whether the text has the form; `out` then has its values. A hole ends where the words after it first occur, and the
 * last hole takes all that the form's end leaves. */
static bool read_form(struct slice form, struct slice text, struct arena *arena,
                      struct coded_argument out[CODED_VALUES_MAX], size_t *count)
{
    *count = 0;
    if (!slice_skip(&text, arena_copy(arena, slice_take_until(&form, "{")).data)) {
        return false;
    }
    while (form.size > 0) {
        const char *name = arena_copy(arena, slice_take_until(&form, "}")).data;
        const struct slice words = arena_copy(arena, slice_take_until(&form, "{"));
        if (form.size == 0) {
            out[(*count)++] = coded_argument_slice(
                name, slice_part(text, 0, (size_t)number_minus(text.size, words.size)));
            return slice_ends(text, words.data);
        }
        if (!slice_contains(text, words)) {
            return false;
        }
        out[(*count)++] = coded_argument_slice(name, slice_take_until(&text, words.data));
    }
    return text.size == 0;
}

/* The first row of the family that fits; its code is NULL if none does. */
static struct coded_draft read_text(struct slice family, struct slice text, struct arena *arena,
                                    struct coded_argument values[CODED_VALUES_MAX])
{
    size_t count = 0;
    for (size_t i = 0; i < COUNT(forms); i++) {
        if (slice_is(family, forms[i].family) &&
            read_form(slice_of(forms[i].form), text, arena, values, &count)) {
            return (struct coded_draft){forms[i].code, values, count};
        }
    }
    return (struct coded_draft){0};
}

/* Commands by the beginnings of their names. The first row that fits counts, and the last fits all. */
static const struct {
    const char *action;
    const char *beginnings[8];
} actions[] = {
    {"response", {"remed", "action_", "release_", "move"}},
    {"case", {"case_"}},
    {"alert", {"alert", "watch_", "mailbox_", "lookalike_"}},
    {"access", {"operator_", "factor_", "directory_", "api_token_", "proxy_", "audit_"}},
    {"records", {"records_", "retention_", "deletion_", "archive_", "gap_"}},
    {"backup", {"snapshot_", "recovery_key_", "cluster_recover", "cluster_resume"}},
    {"xdr",
     {"registration_", "deregistration_", "credential_", "export_", "dead_letter_", "pending_",
      "cloud_"}},
    {"appliance", {"entry_", "appliance_", "own_domains_", "tenant_"}},
    {"cluster", {NULL}},
};

static bool begins_with_any(struct slice command, const char *const *beginnings)
{
    while (*beginnings != NULL && !slice_begins(command, *beginnings)) {
        beginnings++;
    }
    return *beginnings != NULL;
}

const char *audit_action_of(struct slice command)
{
    size_t row = 0;
    while (actions[row].beginnings[0] != NULL &&
           !begins_with_any(command, actions[row].beginnings)) {
        row++;
    }
    return actions[row].action;
}

bool audit_action_exists(struct slice action)
{
    for (size_t row = 0; row < COUNT(actions); row++) {
        if (slice_is(action, actions[row].action)) {
            return true;
        }
    }
    return false;
}

bool audit_line_is_refused(const struct rpc_audit_line *line)
{
    return line->outcome.size > 0 && !slice_is(line->outcome, ACTION_STATE_DONE) &&
           !slice_is(line->outcome, ACTION_STATE_FAILED);
}

static struct coded read_deed(const struct rpc_audit_line *line, struct arena *arena)
{
    char family[CODED_CODE_SIZE_MAX + 1];
    char omissions[SIGHTING_OMITTED_SIZE];
    struct coded_argument values[CODED_VALUES_MAX];
    uint64_t bits = 0;
    (void)snprintf(family, sizeof family, "did_%.*s", SLICE_ARG(line->command));
    char whole[RPC_TEXT_SIZE_MAX + sizeof ": " + RPC_NAME_SIZE_MAX];
    (void)snprintf(whole, sizeof whole, "%.*s%s%.*s", SLICE_ARG(line->target),
                   line->detail.size > 0 ? ": " : "", SLICE_ARG(line->detail));
    struct coded_draft deed =
        read_text(slice_of(family), arena_copy(arena, slice_of(whole)), arena, values);
    if (deed.code == NULL) {
        return (struct coded){0};
    }
    if (strcmp(deed.code, CODE_DID_EXPORT_OMIT) == 0 &&
        number_parse(values[0].value.text, UINT64_MAX, &bits)) {
        values[0].value.text = slice_of(sighting_omitted_words(bits, omissions));
    }
    values[deed.count++] = coded_argument_count("refused", audit_line_is_refused(line));
    return coded_make(arena, &deed);
}

struct coded audit_join_comment(struct slice text, struct arena *arena)
{
    while (slice_begins(text, "[")) {
        (void)slice_take_until(&text, " ");
    }
    const struct slice family = slice_of("join_comment");
    struct coded_argument values[CODED_VALUES_MAX];
    struct coded_argument first_values[CODED_VALUES_MAX];
    const struct coded_draft comment = read_text(family, text, arena, values);
    struct coded_draft first = {0};
    if (comment.code == NULL) {
        return (struct coded){0};
    }
    if (strcmp(comment.code, CODE_JOIN_COMMENT_AND_LEFTOVER) == 0) {
        first = read_text(family, values[0].value.text, arena, first_values);
        values[0].draft = first.code != NULL ? &first : NULL;
    }
    return coded_make(arena, &comment);
}

void audit_line_word(struct rpc_audit_line *line, struct arena *arena)
{
    line->deed = read_deed(line, arena);
    /* muster writes the comment of a join. Any other is a user's, and stays text. */
    if (slice_is(line->command, "member_admit") || slice_is(line->command, "join_refuse")) {
        line->comment_coded = audit_join_comment(line->comment, arena);
    }
}
