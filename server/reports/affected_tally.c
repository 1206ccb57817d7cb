/*
 * Sorting meetings into rows.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "affected_tally.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/number.h"
#include "base/text.h"

/* Stands between a person and a host in `next`. No name has it, and it sorts before all they have. */
#define PLACE_SEPARATOR "\t"
#define PLACE_SIZE (MESSAGE_ADDRESS_SIZE_MAX + MESSAGE_TEXT_SIZE_MAX + 2)

/* A wrapper redirects the browser at once, or after somebody has read its warning. Two proxies may
 * log the two requests in either order. */
#define REDIRECT_MS UINT64_C(300000)

static size_t count_of(const struct affected_tally *tally)
{
    return tally->meetings.size / sizeof(struct meeting);
}

static struct meeting *meetings_of(const struct affected_tally *tally)
{
    return (struct meeting *)(void *)tally->meetings.data;
}

/* A text that is cut ends with an ellipsis: half a URL must not pass for another one. */
static struct slice keep(struct arena *arena, struct slice text, size_t size_max)
{
    char cut[RPC_AFFECTED_DETAIL_SIZE_MAX + 1];
    if (text.size > size_max) {
        (void)snprintf(cut, sizeof cut, "%.*s…",
                       SLICE_ARG(slice_cut(text, size_max - strlen("…"))));
        text = slice_of(cut);
    }
    return arena_try_copy(arena, text);
}

void affected_tally_add(struct affected_tally *tally, struct meeting meeting)
{
    const size_t count = count_of(tally);
    if (count == AFFECTED_MEETINGS_MAX) {
        tally->is_full = true;
        return;
    }
    const struct meeting *last = count > 0 ? &meetings_of(tally)[count - 1] : NULL;
    meeting.person = keep(&tally->texts, meeting.person, MESSAGE_ADDRESS_SIZE_MAX);
    meeting.host = keep(&tally->texts, meeting.host, MESSAGE_TEXT_SIZE_MAX);
    meeting.detail = last != NULL && last->sequence == meeting.sequence
                         ? last->detail
                         : keep(&tally->texts, meeting.detail, RPC_AFFECTED_DETAIL_SIZE_MAX);
    meeting.message_id = arena_try_copy(&tally->texts, meeting.message_id);
    meeting.sender = arena_try_copy(&tally->texts, meeting.sender);
    if (meeting.message_id.data == NULL || meeting.sender.data == NULL ||
        meeting.person.data == NULL || meeting.host.data == NULL || meeting.detail.data == NULL ||
        !buffer_try_append(&tally->meetings, &meeting, sizeof meeting)) {
        tally->is_full = true;
    }
}

bool affected_tally_has_subject(const struct affected_tally *tally, struct slice person,
                                struct slice subject)
{
    const struct meeting *meetings = meetings_of(tally);
    bool found = false;
    for (size_t i = 0; i < count_of(tally) && !found; i++) {
        const struct slice own = meetings[i].detail;
        found = meetings[i].list < AFFECTED_CLICKED && slice_equal(meetings[i].person, person) &&
                own.size > 0 && subject.size >= own.size &&
                memmem(subject.data, subject.size, own.data, own.size) != NULL;
    }
    return found;
}

/* ---- Wrappers ---- */

static int compare_visits(const void *left, const void *right)
{
    const struct meeting *l = left;
    const struct meeting *r = right;
    int order = slice_compare(l->person, r->person);
    order = order != 0 ? order : slice_compare(l->host, r->host);
    return order != 0 ? order : number_compare(l->at_ms, r->at_ms);
}

/* Take a wrapped request off its list if `*direct`, the nearest other one, shows where it led. */
static void fold_wrapper(struct meeting *meeting, const struct meeting **direct)
{
    const struct meeting *other = *direct;
    if (!meeting->is_wrapped) {
        const bool shows_page =
            meeting->list != AFFECTED_SAME_HOST && meeting->list != AFFECTED_PICTURES;
        *direct = shows_page ? meeting : other;
    } else if (other != NULL && slice_equal(other->person, meeting->person) &&
               slice_equal(other->host, meeting->host) &&
               other->at_ms <= meeting->at_ms + REDIRECT_MS &&
               meeting->at_ms <= other->at_ms + REDIRECT_MS) {
        meeting->list = AFFECTED_LIST_COUNT;
    }
}

/* One click is two requests, and only the second says whether it reached the site. Returns the
 * number of meetings that remain: those of the lists up to `last`, and the pictures. */
static size_t fold_wrappers(struct meeting *meetings, size_t count, enum affected_list last)
{
    const struct meeting *earlier = NULL;
    const struct meeting *later = NULL;
    size_t kept = 0;
    qsort(meetings, count, sizeof *meetings, compare_visits);
    for (size_t i = 0; i < count; i++) {
        fold_wrapper(&meetings[i], &earlier);
        fold_wrapper(&meetings[count - 1 - i], &later);
    }
    for (size_t i = 0; i < count; i++) {
        if (meetings[i].list <= last || meetings[i].list == AFFECTED_PICTURES) {
            meetings[kept++] = meetings[i];
        }
    }
    return kept;
}

/* ---- Recipients among users ---- */

/* "ann" of "ann@example.com" and of "CORP\ann@AD". */
static struct slice name_of(struct slice person)
{
    const char *first = person.data;
    const char *at = memchr(first, '@', person.size);
    const char *end = at != NULL ? at : first + person.size;
    const char *slash = memrchr(first, '\\', (size_t)(end - first));
    first = slash != NULL ? slash + 1 : first;
    return (struct slice){first, (size_t)(end - first)};
}

static int compare_names(const void *left, const void *right)
{
    return slice_compare_caseless(name_of(*(const struct slice *)left),
                                  name_of(*(const struct slice *)right));
}

/* An address for each name among the recipients, sorted by compare_names(). If several have a name, it stands alone. */
static struct codec_list list_names(struct affected_tally *tally, size_t count)
{
    const struct meeting *meetings = meetings_of(tally);
    struct slice *names = arena_alloc(&tally->texts, count, sizeof *names);
    size_t name_count = 0;
    size_t kept = 0;
    for (size_t i = 0; i < count; i++) {
        if (meetings[i].list < AFFECTED_CLICKED) {
            names[name_count++] = meetings[i].person;
        }
    }
    qsort(names, name_count, sizeof *names, compare_names);
    for (size_t i = 0; i < name_count; i++) {
        if (kept == 0 || compare_names(&names[kept - 1], &names[i]) != 0) {
            names[kept++] = names[i];
        } else if (!slice_equal(names[kept - 1], names[i])) {
            names[kept - 1] = name_of(names[i]);
        }
    }
    return (struct codec_list){names, kept};
}

/* ---- Totals ---- */

static int compare_sequences(const void *left, const void *right)
{
    const struct meeting *l = left;
    const struct meeting *r = right;
    int order = number_compare(l->sequence, r->sequence);
    order = order != 0 ? order : number_compare(r->unnamed, l->unnamed);
    return order != 0 ? order : number_compare(l->list, r->list);
}

static void count_totals(struct meeting *meetings, size_t count, struct rpc_affected *out)
{
    qsort(meetings, count, sizeof *meetings, compare_sequences);
    for (size_t i = 0; i < count; i++) {
        if (i == 0 || meetings[i].sequence != meetings[i - 1].sequence) {
            out->requests +=
                meetings[i].list >= AFFECTED_CLICKED && meetings[i].list < AFFECTED_FAMILIAR;
            out->messages += meetings[i].list < AFFECTED_CLICKED;
            out->unnamed += meetings[i].unnamed;
        }
    }
}

/* ---- Rows ---- */

static int compare_rows(const struct meeting *l, const struct meeting *r)
{
    int order = number_compare(l->list, r->list);
    order = order != 0 ? order : slice_compare(l->person, r->person);
    return order != 0 ? order : slice_compare(l->host, r->host);
}

static int compare_meetings(const void *left, const void *right)
{
    const struct meeting *l = left;
    const struct meeting *r = right;
    int order = compare_rows(l, r);
    order = order != 0 ? order : number_compare(l->at_ms, r->at_ms);
    return order != 0 ? order : number_compare(l->sequence, r->sequence);
}

static struct slice place_of(const struct meeting *meeting, char out[PLACE_SIZE])
{
    (void)snprintf(out, PLACE_SIZE, "%.*s" PLACE_SEPARATOR "%.*s", SLICE_ARG(meeting->person),
                   SLICE_ARG(meeting->host));
    return slice_of(out);
}

static struct rpc_affected_row row_of(const struct meeting *meetings, size_t count,
                                      struct arena *arena)
{
    struct rpc_affected_row row = {.person = arena_copy(arena, meetings[0].person),
                                   .first_ms = meetings[0].at_ms,
                                   .last_ms = meetings[count - 1].at_ms,
                                   .message_id = arena_copy(arena, meetings[0].message_id),
                                   .sender = arena_copy(arena, meetings[0].sender),
                                   .wrapped = true};
    if (meetings->list != AFFECTED_COPIES) {
        row.detail = arena_copy(arena, meetings[count - 1].detail);
    }
    for (size_t i = 0; i < count; i++) {
        row.wrapped = row.wrapped && meetings[i].is_wrapped;
        if (i == 0 || meetings[i].sequence != meetings[i - 1].sequence) {
            row.count++;
            row.removed += meetings[i].is_removed;
            row.stripped += meetings[i].is_stripped;
            row.posts += meetings[i].is_post;
        }
    }
    return row;
}

/* The recipient whose name a user of the proxy has; NULL if there is none. */
static const struct slice *find_address(const struct affected_tally *tally,
                                        const struct meeting *meeting)
{
    return affected_list_is_web(meeting->list)
               ? bsearch(&meeting->person, tally->names.items, tally->names.count,
                         sizeof(struct slice), compare_names)
               : NULL;
}

/* The lists before this one have been counted. */
static void count_people(struct affected_tally *tally, size_t which, size_t count)
{
    const struct meeting *meetings = meetings_of(tally);
    struct rpc_affected_list *list = &tally->lists[which];
    size_t at = tally->starts[which];
    list->list = slice_of(affected_list_name((enum affected_list)which));
    for (struct slice previous = {0}; at < count && meetings[at].list == which; at++) {
        if (!slice_equal(meetings[at].person, previous)) {
            list->people++;
            list->recipients += find_address(tally, &meetings[at]) != NULL;
        }
        previous = meetings[at].person;
    }
    tally->starts[which + 1] = at;
}

void affected_tally_sort(struct affected_tally *tally, const struct rpc_affected_query *asked,
                         enum affected_list last, struct rpc_affected *out)
{
    struct meeting *meetings = meetings_of(tally);
    const size_t count = count_of(tally) > 0 ? fold_wrappers(meetings, count_of(tally), last) : 0;
    tally->names = list_names(tally, count);
    if (count > 0) {
        count_totals(meetings, count, out);
        qsort(meetings, count, sizeof *meetings, compare_meetings);
    }
    for (size_t which = 0; which < AFFECTED_LIST_COUNT; which++) {
        count_people(tally, which, count);
    }
    const struct rpc_affected_list *pictures = &tally->lists[AFFECTED_PICTURES];
    tally->list_count = (size_t)last + 1;
    tally->shows_pictures =
        pictures->people > 0 && (asked->pictures || slice_equal(asked->list, pictures->list));
}

/* ---- A page ---- */

/* The list's first meeting that has a person, and a place behind `after`. */
static size_t find_first(const struct affected_tally *tally, size_t which, struct slice after)
{
    char place[PLACE_SIZE];
    size_t low = tally->starts[which];
    for (size_t high = tally->starts[which + 1]; low < high;) {
        const size_t middle = low + (high - low) / 2;
        const struct meeting *meeting = &meetings_of(tally)[middle];
        if (meeting->person.size == 0 || slice_compare(place_of(meeting, place), after) <= 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

static size_t count_rows_max(const struct affected_tally *tally, size_t which, struct slice asked)
{
    if (tally->lists_all) {
        return tally->starts[which + 1] - tally->starts[which];
    }
    if (asked.size == 0) {
        return RPC_AFFECTED_ROWS_FIRST;
    }
    if (!slice_equal(asked, tally->lists[which].list)) {
        return 0;
    }
    return which == AFFECTED_COPIES ? RPC_AFFECTED_COPIES_MAX : RPC_AFFECTED_ROWS_MAX;
}

static struct rpc_affected_list make_list(const struct affected_tally *tally, size_t which,
                                          const struct rpc_affected_query *asked,
                                          struct arena *arena)
{
    const struct meeting *meetings = meetings_of(tally);
    const size_t row_max = count_rows_max(tally, which, asked->list);
    const size_t list_end = tally->starts[which + 1];
    struct rpc_affected_list list = tally->lists[which];
    char place[PLACE_SIZE];
    size_t end = find_first(tally, which, asked->after);
    list.rows.items = arena_alloc(arena, row_max, sizeof(struct rpc_affected_row));
    for (size_t first = end; first < list_end && list.rows.count < row_max; first = end) {
        while (end < list_end && compare_rows(&meetings[first], &meetings[end]) == 0) {
            end++;
        }
        const struct slice *address = find_address(tally, &meetings[first]);
        struct rpc_affected_row row = row_of(&meetings[first], end - first, arena);
        row.recipient = address != NULL;
        if (address != NULL && slice_has(*address, "@")) {
            row.address = arena_copy(arena, *address);
        }
        list.rows.items[list.rows.count++] = row;
    }
    if (list.rows.count > 0 && end < list_end) {
        list.next = arena_copy(arena, place_of(&meetings[end - 1], place));
    }
    return list;
}

static bool is_shown(const struct affected_tally *tally, size_t which)
{
    return which < tally->list_count || (which == AFFECTED_PICTURES && tally->shows_pictures);
}

bool affected_tally_has_list(const struct affected_tally *tally, struct slice name)
{
    bool found = false;
    for (size_t which = 0; which < AFFECTED_LIST_COUNT; which++) {
        found |= is_shown(tally, which) && slice_equal(tally->lists[which].list, name);
    }
    return found;
}

union list_of_rpc_affected_list affected_tally_lists(const struct affected_tally *tally,
                                                     const struct rpc_affected_query *asked,
                                                     struct arena *arena)
{
    union list_of_rpc_affected_list lists = {
        .items = arena_alloc(arena, AFFECTED_LIST_COUNT, sizeof(struct rpc_affected_list))};
    for (size_t which = 0; which < AFFECTED_LIST_COUNT; which++) {
        if (is_shown(tally, which)) {
            lists.items[lists.count++] = make_list(tally, which, asked, arena);
        }
    }
    return lists;
}

void affected_tally_release(struct affected_tally *tally)
{
    buffer_release(&tally->own_messages);
    buffer_release(&tally->meetings);
    arena_release(&tally->texts);
    *tally = (struct affected_tally){0};
}
