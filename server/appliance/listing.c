/*
 * The calls of one listing.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "listing.h"

#include <string.h>

#include "gateway.h"

/* A gateway may keep a term twice, and delete one at a time. */
#define DELETES_MAX 3

struct change {
    struct visit *visit;
    struct dictionary_place place;
    struct slice term;
    bool is_wanted;
};

/* STATUS_INVALID. */
static struct status check_settings(const struct change *change, const struct dictionary *found)
{
    const bool is_of_urls = strcmp(change->place.name, TERM_URLS) == 0;
    if (found->matches_whole_words) {
        return fail(STATUS_INVALID, "turn off \"Match whole words\" in its dictionary %s",
                    change->place.name);
    }
    /* Paths that differ in case are different URLs: think of a link shortener. */
    if (found->ignores_case && is_of_urls) {
        return fail(STATUS_INVALID, "turn on \"Case sensitive\" in its dictionary " TERM_URLS);
    }
    /* A sender's term is in lower case, however the mail spelt it. */
    if (found->is_case_sensitive && !is_of_urls) {
        return fail(STATUS_INVALID, "turn off \"Case sensitive\" in its dictionary " TERM_SENDERS);
    }
    return OK;
}

/* `*is_right`: the dictionary has the term, or lacks it, as is wanted. */
static struct status look(const struct change *change, bool *is_right)
{
    struct arena arena = {0};
    struct dictionary found;
    struct status status = dictionary_read(change->visit, change->place, &arena, &found);
    if (!failed(status) && change->is_wanted) {
        status = check_settings(change, &found);
    }
    *is_right = !failed(status) && dictionary_has(&found, change->term) == change->is_wanted;
    arena_release(&arena);
    return status;
}

static struct status change_once(const struct change *change, bool *is_right)
{
    const struct status sent = change->is_wanted
                                   ? dictionary_add(change->visit, change->place, change->term)
                                   : dictionary_delete(change->visit, change->place, change->term);
    const struct status read = look(change, is_right);
    if (failed(read) && (!failed(sent) || sent.code == STATUS_UNKNOWN)) {
        return fail(STATUS_UNKNOWN, "the change was sent, but not read back: %s", read.message);
    }
    return *is_right ? OK : sent;
}

/* The machine's own dictionary is left alone: writing to an inherited one might create it. */
static struct status check_machine(struct change change)
{
    bool is_right = false;
    change.place.level = DICTIONARY_OF_MACHINE;
    const struct status status = look(&change, &is_right);
    if (is_right || status.code == STATUS_NOT_FOUND) {
        return OK;
    }
    if (failed(status) && status.code != STATUS_INVALID) {
        return fail(STATUS_UNKNOWN, "done in the cluster, but not read at the machine %.*s: %s",
                    SLICE_ARG(change.visit->entry.access.machine), status.message);
    }
    return fail(STATUS_REFUSED, "a dictionary %s of the machine hides that of the cluster",
                change.place.name);
}

static struct change change_of(struct visit *visit, const struct term *term, bool is_wanted)
{
    return (struct change){
        visit, {term->dictionary, DICTIONARY_OF_CLUSTER}, slice_of(term->text), is_wanted};
}

static struct status look_first(const struct change *change, bool *is_right)
{
    const struct status status = look(change, is_right);
    return status.code != STATUS_NOT_FOUND
               ? status
               : fail(STATUS_NOT_FOUND,
                      "it has no dictionary %s: create it and its filter (needs AsyncOS 15.0)",
                      change->place.name);
}

struct status listing_check(struct visit *visit, const struct term *term, bool is_wanted)
{
    const struct change change = change_of(visit, term, is_wanted);
    bool is_right = false;
    return look_first(&change, &is_right);
}

struct status listing_change(struct visit *visit, const struct term *term, bool is_wanted)
{
    const struct change change = change_of(visit, term, is_wanted);
    bool is_right = false;
    struct status status = look_first(&change, &is_right);
    for (int left = is_wanted ? 1 : DELETES_MAX; !failed(status) && !is_right && left > 0; left--) {
        status = change_once(&change, &is_right);
    }
    if (!failed(status) && !is_right) {
        return fail(STATUS_IO, "it accepted the change, but its dictionary does not show it");
    }
    return failed(status) || visit->entry.access.cluster.size == 0 ? status : check_machine(change);
}
