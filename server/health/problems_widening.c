/*
 * Changes that let more data leave, as events for the notifier.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/clock.h"
#include "base/text.h"
#include "base/units.h"
#include "catalogue/safeguards.h"
#include "problem_list.h"
#include "protocol/withheld.h"
#include "store/widening.h"

#define NEWS_MS DAY_MS

static const char *const codes[WIDENING_KIND_COUNT] = {
    [WIDENING_THREATS] = CODE_PROBLEM_WIDENED_THREATS,
    [WIDENING_ALL_RECORDS] = CODE_PROBLEM_WIDENED_ALL_RECORDS,
    [WIDENING_OMISSIONS] = CODE_PROBLEM_WIDENED_OMISSIONS,
    [WIDENING_OWN_DOMAIN] = CODE_PROBLEM_WIDENED_OWN_DOMAIN,
    [WIDENING_ORGANISATION] = CODE_PROBLEM_WIDENED_ORGANISATION,
    [WIDENING_RELAY] = CODE_PROBLEM_WIDENED_RELAY,
    [WIDENING_ARCHIVE] = CODE_PROBLEM_WIDENED_ARCHIVE,
};

void problems_widenings(struct daemon *daemon, struct problem_list *list)
{
    union list_of_widening widenings = {0};
    if (daemon->store == NULL || failed(store_widenings(daemon->store, list->arena, &widenings))) {
        return;
    }
    for (size_t i = 0; i < widenings.count; i++) {
        const struct widening *one = widenings.items + i;
        char words[SIGHTING_OMITTED_SIZE];
        if (clock_now_ms() > one->at_ms + NEWS_MS) {
            continue;
        }
        list->topic = view_text(list->arena, "widened:%llu", (unsigned long long)one->number);
        add(list, codes[one->kind],
            VALUES(.other = slice_is(one->actor, "uid 0") ? slice_of("root") : one->actor,
                   .name = one->omissions != 0
                               ? slice_of(sighting_omitted_words(one->omissions, words))
                               : one->name));
    }
}
