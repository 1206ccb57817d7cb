/*
 * The HTTPS server of the gateway: the only user of libmicrohttpd.
 *
 * A thread for each connection, and a bounded number of those. It checks what is the same for every
 * route, and hands on a whole request:
 *   - Host is a name of ours or the address that was connected to, else 421: no other site's name leads here.
 *     Only a health check may come without a Host;
 *   - what may change something (any verb but GET and HEAD) has the Origin of our own page and JSON, else 403,
 *     or 401 if it has neither an Origin nor any credentials.
 *     With an API token it needs neither, and its cookie is ignored: no other site can make a browser send one;
 *   - the body has at most WEB_BODY_SIZE_MAX bytes, the request is there within WEB_ARRIVE_MS, and its answer was
 *     taken within WEB_TAKE_MS.
 *
 * A mail for WEB_UPLOAD_PATH may be larger and slower. The handler is asked whether its sender may upload before
 * more than WEB_BODY_SIZE_MAX bytes are kept, so strangers cannot fill the memory.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef WEB_SERVER_H
#define WEB_SERVER_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/slice.h"
#include "base/status.h"
#include "web_hosts.h"

#define WEB_BODY_SIZE_MAX ((size_t)1 << 20U)
#define WEB_HEADERS_SIZE_MAX                                                                       \
    ((size_t)24 << 10U) /* The memory of a connection: 16 KiB of them, and our own. */
#define WEB_ARRIVE_MS 10000
#define WEB_UPLOAD_PATH "/api/v1/triage"
#define WEB_UPLOAD_TYPE "message/rfc822"
#define WEB_UPLOAD_MS 120000
#define WEB_UPLOADS_MAX 4  /* At once. */
#define WEB_TAKE_MS 300000 /* For taking an answer: a long file, by a slow line. */
#define WEB_CONNECTIONS_MAX 256
#define WEB_CONNECTIONS_PER_ADDRESS_MAX 32 /* IPv6: of one /64 network. */
#define WEB_NAMES_MAX 16
#define WEB_SESSION_TEXT_SIZE 44 /* 32 bytes as base64url, and a zero byte. */

#define WEB_SESSION_PATH "/api/v1/session"
#define WEB_FILES_PATH "/api/v1/file/"

/* As they came: see web_proxy.h. */
struct web_proxy_headers {
    struct slice secret;
    struct slice user;
    struct slice groups;
    struct slice forwarded_for; /* The last of its kind. */
    bool is_repeated;           /* One of the first three. */
};

struct web_request {
    const char *verb;
    const char *path;
    struct slice params; /* Of a download: the argument `params` of its address, JSON. */
    const char *zone;    /* Of a download: the argument `zone`, such as "+01:00", or NULL. */
    struct slice body;
    struct slice authorization;      /* The value of that header. */
    char address[64];                /* The browser's, without its port. */
    uint8_t source[WEB_SOURCE_SIZE]; /* web_host_source() of it. */
    struct slice session; /* The cookie or the token, decoded; empty: nothing that could be one. */
    bool has_token;
    bool asks_to_upload;   /* The body is still arriving. The status 200 lets it go on. */
    size_t argument_count; /* Of its address. */
    struct web_proxy_headers proxy;
};

#define WEB_STREAM_END (-1)
/* The connection is closed without the last chunk, so the client sees a failed transfer. */
#define WEB_STREAM_FAILED (-2)

/* An answer whose size is not known. */
struct web_stream {
    /* Wait, then write up to `size` bytes. Returns how many, or one of the two above. */
    ssize_t (*read)(struct web_stream *stream, char *out, size_t size);
    void (*close)(struct web_stream *stream);
};

struct web_answer {
    unsigned status;
    const char *type;                   /* Content-Type. */
    struct buffer body;                 /* Wiped and released by the server. */
    struct slice fixed;                 /* In place of it: bytes that stay; gzip. */
    const char *tag;                    /* ETag; NULL: not to be stored. */
    bool forever;                       /* The content of this path never changes. */
    char cookie[WEB_SESSION_TEXT_SIZE]; /* A new session. */
    bool forget;                        /* Take the cookie away. */
    struct web_stream *stream;          /* In place of a body. */
    const char *file_name;              /* To be saved, not shown. */
    const char *location;               /* Of a redirect. */
    char ignored[STATUS_MESSAGE_SIZE];  /* What of the request had no effect; ASCII. */
    bool is_for_proxy; /* The connection serves many clients: no limit for its address counts it. */
};

/* Called on the connection's thread; may block. */
typedef void (*web_handler)(void *context, const struct web_request *request,
                            struct web_answer *answer);

struct web_server_options {
    const char *listen; /* host:port or [address]:port */
    const char *names[WEB_NAMES_MAX];
    size_t name_count;
    struct slice certificate; /* PEM, with those that issued it. */
    struct slice key;         /* PEM */
    bool for_programs;        /* No cookie counts here, so any Host and any Origin will do. */
    web_handler handle;
    void *context;
};

struct web_server;

/* Options are borrowed until web_server_stop(). */
MUST_USE struct status web_server_start(const struct web_server_options *options,
                                        struct web_server **out);
void web_server_stop(struct web_server *server); /* Streams must end first, or be about to. */

#endif
