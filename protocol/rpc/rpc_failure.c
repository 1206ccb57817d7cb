/*
 * Codes for the errors of earlier releases, and for a refusal's name in brackets.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/rpc_failure.h"

#include "catalogue/access.h"
#include "catalogue/actions.h"
#include "catalogue/calls.h"
#include "catalogue/cluster.h"
#include "catalogue/errors.h"
#include "catalogue/records.h"
#include "protocol/protocol.h"

/* What stands between the beginning and the end is the code's value, if it has one. */
static const struct {
    const char *beginning;
    const char *end;
    const char *code;
} earlier[] = {
    {"", "\nAsk again.", CODE_NOT_NOW},
    {"a member cannot pass this on", "", CODE_CALL_NOT_FORWARDABLE},
    {"it does not fit: ", "", CODE_RECORD_TOO_OLD},
    {"response actions need the role admin", "", CODE_RESPOND_ROLE},
    {"the name or the password is wrong", "", CODE_SIGN_IN_WRONG},
};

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
    if (catalogue_find(sent->name) != NULL) {
        return *sent;
    }
    const char *text = message.data;
    for (size_t i = 0; i < sizeof earlier / sizeof earlier[0]; i++) {
        const size_t before = strlen(earlier[i].beginning);
        const size_t after = strlen(earlier[i].end);
        if (message.size >= before + after && memcmp(text, earlier[i].beginning, before) == 0 &&
            memcmp(text + message.size - after, earlier[i].end, after) == 0) {
            const struct slice code = slice_of(earlier[i].code);
            return (struct coded_failure){
                .name = code,
                .value_count = catalogue_find(code)->hole_count,
                .values = {{text + before, message.size - before - after}}};
        }
    }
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
