/*
 * Calls to a relay.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "sim_relay.h"

#include <curl/curl.h>
#include <stdio.h>
#include <string.h>

#define LOOPBACK "https://127.0.0.1:"

/* NOLINTNEXTLINE(readability-non-const-parameter): libcurl's type. */
static size_t on_bytes(char *bytes, size_t size, size_t count, void *out)
{
    return buffer_try_append(out, bytes, size * count) ? size * count : 0;
}

static CURLcode post(const char *url, const char *authorization, struct slice body,
                     struct buffer *out)
{
    CURL *easy = curl_easy_init();
    struct curl_slist *headers =
        curl_slist_append(curl_slist_append(NULL, "Content-Type: application/json"), authorization);
    (void)curl_easy_setopt(easy, CURLOPT_URL, url);
    (void)curl_easy_setopt(easy, CURLOPT_PROXY, "");
    (void)curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    (void)curl_easy_setopt(easy, CURLOPT_TIMEOUT, 5L);
    (void)curl_easy_setopt(easy, CURLOPT_SSL_VERIFYPEER, 0L);
    (void)curl_easy_setopt(easy, CURLOPT_SSL_VERIFYHOST, 0L);
    (void)curl_easy_setopt(easy, CURLOPT_FAILONERROR, 1L);
    (void)curl_easy_setopt(easy, CURLOPT_HTTPHEADER, headers);
    (void)curl_easy_setopt(easy, CURLOPT_POSTFIELDSIZE, (long)body.size);
    (void)curl_easy_setopt(easy, CURLOPT_POSTFIELDS, body.size > 0 ? body.data : "");
    (void)curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, on_bytes);
    (void)curl_easy_setopt(easy, CURLOPT_WRITEDATA, out);
    CURLcode code = curl_easy_perform(easy);
    curl_easy_cleanup(easy);
    curl_slist_free_all(headers);
    return code;
}

static json_t *error_of(const char *message)
{
    return json_pack("{s[{ss ss ss}]}", "errors", "type", "fatal", "code", "connection error",
                     "message", message);
}

json_t *sim_relay_call(const json_t *instance, const char *route, struct slice body)
{
    const json_t *settings = json_object_get(instance, "settings");
    const char *base = json_string_value(json_object_get(settings, "url"));
    const char *secret = json_string_value(json_object_get(settings, "authorization-header"));
    char url[512];
    char header[512];
    struct buffer received = {0};
    if (base == NULL || strncmp(base, LOOPBACK, strlen(LOOPBACK)) != 0 ||
        strchr(base, '@') != NULL) {
        return error_of("the simulated cloud calls 127.0.0.1 only");
    }
    (void)snprintf(url, sizeof url, "%s%s", base, route);
    (void)snprintf(header, sizeof header, "Authorization: %s", secret != NULL ? secret : "");
    CURLcode code = post(url, header, body, &received);
    json_t *answer = code == CURLE_OK ? json_loadb(received.data, received.size, 0, NULL)
                                      : error_of(curl_easy_strerror(code));
    buffer_release(&received);
    return answer != NULL ? answer : error_of("the answer is not JSON");
}
