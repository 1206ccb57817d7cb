/*
 * Making reasons, and their stored form.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "reason.h"

#include <string.h>

struct status reason_of(const struct coded_draft *draft)
{
    return fail_as(STATUS_IO, draft);
}

struct status reason_named(const char *code)
{
    return reason_of(&(struct coded_draft){.code = code});
}

struct status reason_of_curl(CURLcode code, const char *words)
{
    switch ((int)code) { /* libcurl has a hundred. */
    case CURLE_COULDNT_RESOLVE_PROXY: return reason_of(CODED_LINK_PROXY_NAME(words));
    case CURLE_COULDNT_RESOLVE_HOST: return reason_of(CODED_LINK_NAME(words));
    case CURLE_OPERATION_TIMEDOUT: return reason_of(CODED_LINK_TIMEOUT(words));
    case CURLE_COULDNT_CONNECT: return reason_of(CODED_LINK_CONNECTION(words));
    case CURLE_PEER_FAILED_VERIFICATION: return reason_of(CODED_LINK_CERTIFICATE(words));
    case CURLE_SSL_CONNECT_ERROR: return reason_of(CODED_LINK_TLS(words));
    case CURLE_GOT_NOTHING:
    case CURLE_PARTIAL_FILE:
    case CURLE_RECV_ERROR:
    case CURLE_SEND_ERROR: return reason_of(CODED_LINK_CLOSED(words));
    default: return fail(STATUS_IO, "%s", words);
    }
}

struct status reason_as(enum status_code code, struct status reason)
{
    reason.code = code;
    return reason;
}

struct coded reason_show(struct arena *arena, const struct status *reason)
{
    struct coded shown = coded_of_status(arena, reason);
    shown.text = slice_cut(shown.text, strcspn(reason->message, "\n"));
    return shown;
}

struct status reason_stored(struct slice text, struct coded field)
{
    const struct coded whole = coded_field_join(text, field);
    return text.size > 0 ? fail_coded(STATUS_IO, &whole) : OK;
}
