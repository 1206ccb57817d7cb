/*
 * A problem's code and values become its English sentences, and the values that are sent with them.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "problem_list.h"

#include <string.h>

#include "base/array.h"
#include "base/text.h"

/* "problem.disk_full" is sent as "disk_full". */
static const char *without_family(const char *code)
{
    return code == NULL ? "" : code + strcspn(code, ".") + 1;
}

#define TEXT(name) coded_argument_slice(#name, values->name),
#define NUMBER(name) coded_argument_count(#name, values->name),
#define TIME(name) coded_argument_time(#name, values->name),
#define PHRASE(name) coded_argument_string(#name, without_family(values->name)),

static struct coded coded_of(struct arena *arena, const char *code,
                             const struct problem_values *values)
{
    struct coded_argument all[] = {HOLES(TEXT, NUMBER, TIME, PHRASE)};
    size_t count = 0;
    for (size_t i = 0; i < COUNT(all); i++) {
        const struct coded_value value = all[i].value;
        if (values->cause.text.size > 0 && slice_is(value.name, "reason")) {
            all[count++] = coded_argument_coded("reason", &values->cause);
        } else if (value.text.size > 0 || value.count > 0 || value.at_ms > 0) {
            all[count++].value = value;
        }
    }
    return coded_make(arena, &(struct coded_draft){code, all, count});
}

void problem_list_add(struct problem_list *list, const char *code,
                      const struct problem_values *values)
{
    static const struct problem_values none;
    list->last = list->count < RPC_PROBLEMS_MAX ? &list->items[list->count++] : NULL;
    if (list->last != NULL) {
        const struct coded coded = coded_of(list->arena, code, values == NULL ? &none : values);
        const struct coded_words words = coded_word(list->arena, &coded, &(struct coded_style){0});
        *list->last = (struct rpc_problem){
            .what = arena_copy(list->arena, slice_cut(words.what, RPC_TEXT_SIZE_MAX - 1)),
            .remedy = arena_copy(list->arena, slice_cut(words.help, RPC_TEXT_SIZE_MAX - 1)),
            .about = slice_of(list->about),
            .topic = list->topic,
            .code = slice_of(without_family(code)),
            .values = coded.values,
        };
    }
    list->topic = (struct slice){0};
}
