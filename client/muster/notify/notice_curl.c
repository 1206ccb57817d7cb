/*
 * Loading libcurl, and the options that all its transfers share.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "notice_curl.h"

#include <dlfcn.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"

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
    for (size_t i = 0; good && i < COUNT(functions); i++) {
        void *function = dlsym(handle, functions[i].name);
        memcpy((char *)out + functions[i].offset, (const void *)&function, sizeof function);
        good = function != NULL;
    }
    return good ? OK : fail(STATUS_IO, "libcurl.so.4 cannot be loaded");
}

bool notice_curl_is_local(const char *url, const char *scheme)
{
    static const char *const hosts[] = {"127.0.0.1", "[::1]", "localhost"};
    if (strncmp(url, scheme, strlen(scheme)) != 0) {
        return false;
    }
    const char *host = url + strlen(scheme);
    for (size_t i = 0; i < COUNT(hosts); i++) {
        const size_t size = strlen(hosts[i]);
        if (strncmp(host, hosts[i], size) == 0) {
            const char *rest = host + size;
            rest += *rest == ':' ? 1 + strspn(rest + 1, "0123456789") : 0;
            return *rest == '/' || *rest == '\0';
        }
    }
    return false;
}

struct status notice_curl_open(const char *url, uint64_t patience_ms, struct curl_library *curl,
                               CURL **easy)
{
    const char *ca_file = getenv("SSL_CERT_FILE");
    const struct status status = load_curl(curl);
    if (failed(status)) {
        return status;
    }
    *easy = curl->easy_init();
    if (*easy != NULL && curl->easy_setopt(*easy, CURLOPT_URL, url) == CURLE_OK &&
        (ca_file == NULL || *ca_file == '\0' ||
         curl->easy_setopt(*easy, CURLOPT_CAINFO, ca_file) == CURLE_OK) &&
        curl->easy_setopt(*easy, CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2) == CURLE_OK &&
        curl->easy_setopt(*easy, CURLOPT_TIMEOUT_MS, (long)patience_ms) == CURLE_OK) {
        return OK;
    }
    curl->easy_cleanup(*easy);
    return fail(STATUS_IO, "%s", curl->easy_strerror(CURLE_FAILED_INIT));
}
