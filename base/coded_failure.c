/*
 * A code with values as a failure: as the RPC's list of texts, and packed into a status.
 *
 * Nearly every function returns a status by value, so it has no room for copies of its values. Most
 * of them stand in its message anyway. `packed` holds each text in one of three forms:
 *
 *     AT SIZE                  a part of the message, counted from the end of what wrap() added
 *     PACKED_ROW HIGH LOW      the code of this row of the catalogue
 *     PACKED_TEXT SIZE BYTES   a short text that the message lacks, such as a time in milliseconds
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/coded.h"

#define PACKED_ROW 0xFE
#define PACKED_TEXT 0xFF
#define PACKED_REFERENCE_SIZE 3 /* Bytes of the first two forms, at most. */

_Static_assert(STATUS_MESSAGE_SIZE < PACKED_ROW, "a byte tells a place in the message");
_Static_assert(STATUS_PACKED_SIZE >= STATUS_VALUES_MAX * PACKED_REFERENCE_SIZE, "every value fits");
_Static_assert(STATUS_VALUES_MAX >= CODED_VALUES_MAX, "the holes of any row fit");

static struct slice text_of(struct arena *arena, const struct coded *coded,
                            const struct catalogue_hole *hole)
{
    const struct coded_value value = coded_value_get(coded, hole->name);
    char digits[sizeof "18446744073709551615"] = "";
    switch (hole->kind) {
    case CATALOGUE_TEXT:
    case CATALOGUE_CAUSE: return value.text.size > 0 ? value.text : slice_of("");
    case CATALOGUE_COUNT:
    case CATALOGUE_NUMBER: (void)decimal_write(value.count, digits); break;
    case CATALOGUE_TIME:
    case CATALOGUE_CLOCK:
    case CATALOGUE_DAY: (void)decimal_write(value.at_ms, digits); break;
    }
    return arena_copy(arena, slice_of(digits));
}

/* The row's own values fit. `*next` runs ahead of value_count by the causes that have no code. */
/* NOLINTNEXTLINE(misc-no-recursion) */
static void list_values(struct arena *arena, const struct catalogue_row *row,
                        const struct coded *coded, struct coded_failure *out, size_t *next)
{
    for (size_t i = 0; i < row->hole_count; i++) {
        out->values[(*next)++] = text_of(arena, coded, &row->holes[i]);
    }
    out->value_count = *next;
    for (size_t i = 0; i < row->hole_count && *next < STATUS_VALUES_MAX; i++) {
        if (row->holes[i].kind != CATALOGUE_CAUSE) {
            continue;
        }
        struct coded_value room[CODED_VALUES_MAX];
        const struct coded cause = coded_cause_get(coded, row->holes[i].name, room);
        const struct catalogue_row *inner = catalogue_find(cause.code);
        if (inner != NULL && *next + inner->hole_count < STATUS_VALUES_MAX) {
            out->values[(*next)++] = cause.code;
            list_values(arena, inner, &cause, out, next);
        } else {
            out->values[(*next)++] = slice_of("");
        }
    }
}

struct coded_failure coded_failure_of(struct arena *arena, const struct coded *coded)
{
    const struct catalogue_row *row = catalogue_find(coded->code);
    struct coded_failure failure = {0};
    size_t next = 0;
    if (row != NULL) {
        failure.name = slice_of(row->code);
        list_values(arena, row, coded, &failure, &next);
    }
    return failure;
}

/* The size of the longest beginning of `text` with which the message ends. */
static size_t overlap_size(const char *message, struct slice text)
{
    const size_t end = strlen(message);
    size_t size = text.size < end ? text.size : end;
    while (size > 0 && memcmp(message + end - size, text.data, size) != 0) {
        size--;
    }
    return size;
}

/* Returns the bytes written, at most `room`, which is at least PACKED_REFERENCE_SIZE. */
static size_t pack(const char *message, struct slice text, uint8_t *out, size_t room)
{
    const struct catalogue_row *row = catalogue_find(text);
    if (row != NULL) {
        const size_t index = (size_t)(row - catalogue_rows);
        out[0] = PACKED_ROW;
        out[1] = (uint8_t)(index >> 8U);
        out[2] = (uint8_t)index;
        return 3;
    }
    const char *found = memmem(message, strlen(message), text.data, text.size);
    if (found == NULL && 2 + text.size <= room) {
        out[0] = PACKED_TEXT;
        out[1] = (uint8_t)text.size;
        memcpy(out + 2, text.data, text.size);
        return 2 + text.size;
    }
    if (found == NULL) {
        text.size = overlap_size(message, text);
        found = message + strlen(message) - text.size;
    }
    out[0] = (uint8_t)(found - message);
    out[1] = (uint8_t)text.size;
    return 2;
}

static struct slice unpack(const struct status *status, size_t *used)
{
    const uint8_t *bytes = status->packed + *used;
    if (bytes[0] == PACKED_ROW) {
        *used += 3;
        return slice_of(catalogue_rows[(size_t)bytes[1] << 8U | bytes[2]].code);
    }
    *used += 2;
    if (bytes[0] == PACKED_TEXT) {
        *used += bytes[1];
        return (struct slice){bytes + 2, bytes[1]};
    }
    const size_t at = (size_t)status->wrapped_size + bytes[0];
    return slice_cut(slice_of(at < strlen(status->message) ? status->message + at : ""), bytes[1]);
}

struct coded_failure coded_failure_of_status(const struct status *status)
{
    struct coded_failure failure = {.name = slice_of(status->name == NULL ? "" : status->name),
                                    .value_count = status->value_count};
    size_t used = 0;
    for (size_t i = 0; i < failure.value_count; i++) {
        failure.values[i] = unpack(status, &used);
    }
    return failure;
}

struct status fail_coded(enum status_code code, const struct coded *coded)
{
    struct arena arena = {0};
    const struct coded_failure failure = coded_failure_of(&arena, coded);
    struct status status = {
        .code = code, .name = failure.name.data, .value_count = (uint8_t)failure.value_count};
    (void)slice_to_text(slice_cut(coded->text, sizeof status.message - 1), status.message,
                        sizeof status.message);
    size_t used = 0;
    for (size_t i = 0; i < failure.value_count; i++) {
        const size_t reserved = (failure.value_count - i - 1) * PACKED_REFERENCE_SIZE;
        used += pack(status.message, failure.values[i], status.packed + used,
                     sizeof status.packed - used - reserved);
    }
    arena_release(&arena);
    return status;
}

struct status fail_as(enum status_code code, const struct coded_draft *draft)
{
    struct arena arena = {0};
    const struct coded coded = coded_make(&arena, draft);
    const struct status status = fail_coded(code, &coded);
    arena_release(&arena);
    return status;
}
