/*
 * The filter's context is a regex_t, which is anchored at both ends as Lucene's expressions are.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "ranked_values.h"

#include <regex.h>
#include <stdlib.h>

#include "base/alloc.h"

static bool matches(void *expression, struct slice value)
{
    char text[STORE_KEY_SIZE_MAX + 1];
    return slice_to_text(value, text, sizeof text) && regexec(expression, text, 0, NULL, 0) == 0;
}

struct status ranked_values_compile(const struct key_row *key, struct value_filter *out)
{
    *out = (struct value_filter){0};
    if (key->ranked == NULL) {
        return OK;
    }
    struct buffer anchored = {0};
    regex_t *expression = alloc_try_bytes(sizeof *expression);
    const bool is_compiled = expression != NULL &&
                             buffer_try_print(&anchored, "^(%s)$", key->ranked) &&
                             buffer_try_append(&anchored, "", 1) &&
                             regcomp(expression, anchored.data, REG_EXTENDED | REG_NOSUB) == 0;
    buffer_release(&anchored);
    if (!is_compiled) {
        free(expression);
        return fail(STATUS_NO_MEMORY, "make a report");
    }
    *out = (struct value_filter){matches, expression};
    return OK;
}

void ranked_values_release(struct value_filter filter)
{
    if (filter.context != NULL) {
        regfree(filter.context);
        free(filter.context);
    }
}
