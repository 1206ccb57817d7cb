/*
 * libcurl, for the webhook and the relay. It is loaded only for them, because loading it and the libraries that it needs
 * would slow down the start of every other command.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef NOTICE_CURL_H
#define NOTICE_CURL_H

#include <curl/curl.h>

#include "base/status.h"

#define CURL_FUNCTIONS(ROW)                                                                        \
    ROW(easy_init)                                                                                 \
    ROW(easy_setopt)                                                                               \
    ROW(easy_perform)                                                                              \
    ROW(easy_getinfo)                                                                              \
    ROW(easy_strerror)                                                                             \
    ROW(easy_cleanup)

struct curl_library {
#define ROW(name) __typeof__(curl_##name) *name; /* NOLINT(bugprone-macro-parentheses) */
    CURL_FUNCTIONS(ROW)
#undef ROW
};

/* Whether the URL has this scheme and names this host, with nothing between the host and the path but a port. Only
 * such a URL may get a notice without verified TLS. No name is resolved, because DNS could be forged. */
bool notice_curl_is_local(const char *url, const char *scheme);

/* A transfer to `url` that trusts the CAs in $SSL_CERT_FILE, too. The caller cleans `*easy` up, unless this fails. */
MUST_USE struct status notice_curl_open(const char *url, uint64_t patience_ms,
                                        struct curl_library *curl, CURL **easy);

#endif
