/*
 * The webhook's request. libcurl is loaded only for it, because loading it and the libraries that it needs
 * would slow down the start of every other command.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "notice_webhook.h"

#include <curl/curl.h>
#include <dlfcn.h>
#include <stdlib.h>

#include "base/secret.h"
#include "base/typed_text.h"

#define URL_SIZE_MAX 4096U

/* In the URL of a workflow of Teams, whose hosts differ by cloud and by age. */
#define WORKFLOW_PATH "/triggers/manual/paths/invoke"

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

static const struct {
    const char *name;
    size_t offset;
} functions[] = {
#define ROW(name) {"curl_" #name, offsetof(struct curl_library, name)},
    CURL_FUNCTIONS(ROW)
#undef ROW
};

static struct status load_curl(struct curl_library *out)
{
    void *handle = dlopen("libcurl.so.4", RTLD_NOW);
    bool good = handle != NULL;
    for (size_t i = 0; good && i < sizeof functions / sizeof functions[0]; i++) {
        void *function = dlsym(handle, functions[i].name);
        memcpy((char *)out + functions[i].offset, (const void *)&function, sizeof function);
        good = function != NULL;
    }
    return good ? OK : fail(STATUS_IO, "libcurl.so.4 cannot be loaded");
}

/* Whether it is http to this machine, with nothing between the host and the path but a port. */
static bool is_local(const char *url)
{
    static const char *const beginnings[] = {"http://127.0.0.1", "http://[::1]",
                                             "http://localhost"};
    for (size_t i = 0; i < sizeof beginnings / sizeof beginnings[0]; i++) {
        const size_t size = strlen(beginnings[i]);
        if (strncmp(url, beginnings[i], size) == 0) {
            const char *rest = url + size;
            rest += *rest == ':' ? 1 + strspn(rest + 1, "0123456789") : 0;
            return *rest == '/' || *rest == '\0';
        }
    }
    return false;
}

/* As a C string. The path stands in no error either: somebody may have given the URL in its place. */
static struct status read_url(const char *path, struct buffer *url)
{
    if (!buffer_try_reserve(url, 2 * (size_t)URL_SIZE_MAX)) {
        return fail(STATUS_NO_MEMORY, "read the URL");
    }
    if (failed(typed_text_read(path, URL_SIZE_MAX, url))) {
        return fail(STATUS_IO,
                    "--webhook-file must name a small text file that this user can read");
    }
    while (url->size > 0 && strchr(" \t\n", url->data[url->size - 1]) != NULL) {
        url->size--;
    }
    if (!buffer_try_append(url, "", 1)) {
        return fail(STATUS_NO_MEMORY, "read the URL");
    }
    return strcspn(url->data, " \t\n") == url->size - 1 &&
                   (strncmp(url->data, "https://", 8) == 0 || is_local(url->data))
               ? OK
               : fail(STATUS_INVALID, "its file must hold one URL: https, or http to this machine");
}

/* NOLINTNEXTLINE(readability-non-const-parameter): the type is libcurl's. */
static size_t discard(char *bytes, size_t size, size_t count, void *context)
{
    (void)bytes;
    (void)context;
    return size * count;
}

/* The proxy and further CAs are those of the environment, as for curl.
 * libcurl's words for a code name no URL. */
static struct status post(const struct curl_library *curl, const char *url, struct slice json,
                          uint64_t patience_ms)
{
    char content_type[] = "Content-Type: application/json";
    struct curl_slist headers = {.data = content_type};
    const char *ca_file = getenv("SSL_CERT_FILE");
    long answer = 0;
    CURL *easy = curl->easy_init();
    const bool is_ready =
        easy != NULL && curl->easy_setopt(easy, CURLOPT_URL, url) == CURLE_OK &&
        (!is_local(url) || curl->easy_setopt(easy, CURLOPT_PROXY, "") == CURLE_OK) &&
        (ca_file == NULL || *ca_file == '\0' ||
         curl->easy_setopt(easy, CURLOPT_CAINFO, ca_file) == CURLE_OK) &&
        curl->easy_setopt(easy, CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2) == CURLE_OK &&
        curl->easy_setopt(easy, CURLOPT_HTTPHEADER, &headers) == CURLE_OK &&
        curl->easy_setopt(easy, CURLOPT_USERAGENT, "muster") == CURLE_OK &&
        curl->easy_setopt(easy, CURLOPT_POSTFIELDS, json.data) == CURLE_OK &&
        curl->easy_setopt(easy, CURLOPT_POSTFIELDSIZE, (long)json.size) == CURLE_OK &&
        curl->easy_setopt(easy, CURLOPT_TIMEOUT_MS, (long)patience_ms) == CURLE_OK &&
        curl->easy_setopt(easy, CURLOPT_WRITEFUNCTION, discard) == CURLE_OK;
    CURLcode code = is_ready ? curl->easy_perform(easy) : CURLE_FAILED_INIT;
    if (code == CURLE_OK) {
        code = curl->easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &answer);
    }
    curl->easy_cleanup(easy);
    if (code != CURLE_OK) {
        return fail(STATUS_IO, "%s", curl->easy_strerror(code));
    }
    return answer / 100 == 2 ? OK : fail(STATUS_IO, "it answered with HTTP status %ld", answer);
}

struct status notice_webhook_post(const char *path, struct slice json, struct slice json_with_card,
                                  uint64_t patience_ms)
{
    struct curl_library curl;
    struct buffer url = {0};
    struct status status = read_url(path, &url);
    if (!failed(status)) {
        status = load_curl(&curl);
    }
    if (!failed(status)) {
        const bool is_workflow = strstr(url.data, WORKFLOW_PATH) != NULL;
        status = post(&curl, url.data, is_workflow ? json_with_card : json, patience_ms);
    }
    secret_wipe_buffer(&url);
    return status;
}
