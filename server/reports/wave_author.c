/*
 * Comparing the From and Reply-To headers of two messages.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "wave_author.h"

#include <strings.h>

#include "affected_links.h"

static struct slice unquote(struct slice text)
{
    const char *bytes = text.data;
    size_t size = text.size;
    while (size > 0 && (bytes[0] == ' ' || bytes[0] == '"')) {
        bytes++;
        size--;
    }
    while (size > 0 && (bytes[size - 1] == ' ' || bytes[size - 1] == '"')) {
        size--;
    }
    return (struct slice){bytes, size};
}

/* False if one of them is empty. A wave keeps only the beginning of a long text. */
static bool differs(struct slice one, struct slice other)
{
    one = unquote(slice_cut(one, WAVE_TEXT_SIZE_MAX));
    other = unquote(slice_cut(other, WAVE_TEXT_SIZE_MAX));
    return one.size > 0 && other.size > 0 &&
           (one.size != other.size || strncasecmp(one.data, other.data, one.size) != 0);
}

static bool address_differs(struct slice one, struct slice other)
{
    const struct slice domain = record_address_domain(one);
    const struct slice other_domain = record_address_domain(other);
    if (domain.size > 0 && other_domain.size > 0) {
        return differs(one, other);
    }
    return differs(domain.size > 0 ? domain : one, other_domain.size > 0 ? other_domain : other);
}

bool wave_author_differs(const struct wave_member *member, const struct rpc_triage_member *reported)
{
    /* A gateway that logs the Reply-To of one would have logged that of the other. */
    if ((member->reply_to.size > 0) != (reported->reply_to.size > 0) &&
        slice_equal(member->message.serial, reported->serial)) {
        return true;
    }
    return address_differs(member->from, affected_address_in(reported->from)) ||
           differs(record_display_name(member->message.from),
                   record_display_name(reported->from)) ||
           address_differs(affected_address_in(member->reply_to),
                           affected_address_in(reported->reply_to));
}
