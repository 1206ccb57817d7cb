/*
 * Logins by HTTP's Basic scheme (RFC 7617), at a server or at the proxy.
 *
 * muster writes the header itself, in memory for secrets. libcurl would keep copies of the password, and some of its
 * versions decode a '%' in a proxy's password while others do not (parse_proxy_auth() in its url.c).
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_HTTP_LOGIN_H
#define SERVER_HTTP_LOGIN_H

#include <curl/curl.h>

#include "base/secret.h"

struct http_proxy {
    const char *url;          /* "http://host:port" */
    struct secret login;      /* The header line; empty without a login. The owner releases it. */
    struct curl_slist header; /* The same line, as libcurl takes it. */
};

/* `prefix`, then "user:password" in Base64, then a zero byte. `out` must be empty. */
MUST_USE struct status http_login_line(const char *prefix, struct slice user, struct slice password,
                                       struct secret *out);

/* Read a file with the user in its first line and the password in its second. No failure quotes either. */
MUST_USE struct status http_login_read(const char *path, struct http_proxy *proxy);

#endif
