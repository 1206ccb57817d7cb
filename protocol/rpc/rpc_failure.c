/*
 * Codes for errors that have none.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/rpc_failure.h"

#include "catalogue/errors.h"
#include "protocol/protocol.h"

/* "refusal.level" for a message that begins with "[level]". No name if there is no such refusal. */
static struct coded_failure failure_of_refusal(struct slice message)
{
    const char *text = message.data;
    const char *end = message.size > 0 && text[0] == '[' ? memchr(text, ']', message.size) : NULL;
    if (end == NULL) {
        return (struct coded_failure){0};
    }
    const struct slice name = {text + 1, (size_t)(end - text) - 1};
    const struct catalogue_row *row = catalogue_find_member(slice_of("refusal"), name);
    return (struct coded_failure){.name = slice_of(row == NULL ? NULL : row->code)};
}

struct coded_failure rpc_failure_complete(const struct coded_failure *sent, struct slice message)
{
    return sent->name.size > 0 ? *sent : failure_of_refusal(message);
}

struct coded_failure rpc_failure_named(uint64_t error, const struct coded_failure *sent,
                                       struct slice message)
{
    const struct coded_failure failure = rpc_failure_complete(sent, message);
    if (failure.name.size > 0) {
        return failure;
    }
    char digits[sizeof "18446744073709551615"] = "";
    (void)decimal_write(error > RPC_REFUSED ? RPC_REFUSED : error, digits);
    const struct catalogue_row *row = catalogue_find_member(slice_of("error"), slice_of(digits));
    return (struct coded_failure){.name = slice_of(row == NULL ? CODE_ERROR_11 : row->code),
                                  .value_count = 1,
                                  .values = {message}};
}

struct status rpc_failure_status(enum status_code code, const struct coded_failure *sent,
                                 struct slice message)
{
    struct arena arena = {0};
    const struct coded_failure failure = rpc_failure_complete(sent, message);
    const struct coded coded = coded_of_failure(&arena, &failure, message);
    const struct status status = fail_coded(code, &coded);
    arena_release(&arena);
    return status;
}
