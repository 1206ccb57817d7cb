/*
 * Checking the relay's URL.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "relay_url.h"

#include <curl/curl.h>
#include <string.h>

#include "catalogue/cloud.h"
#include "protocol/schema/relay.h"

/* No user, query or fragment: the cloud appends its routes. */
#define ALLOWED "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.~%:/[]"

struct status relay_url_check(struct slice *url)
{
    static const char https[] = "https://";
    char text[RELAY_URL_SIZE_MAX + 1];
    CURLU *parsed = curl_url();

    if (parsed == NULL) {
        return fail(STATUS_NO_MEMORY, "read a URL");
    }
    bool good = slice_to_text(*url, text, sizeof text) &&
                strncmp(text, https, strlen(https)) == 0 && text[strlen(https)] != '/' &&
                strspn(text, ALLOWED) == url->size &&
                curl_url_set(parsed, CURLUPART_URL, text, 0) == CURLUE_OK;
    curl_url_cleanup(parsed);
    if (!good) {
        return fail_as(STATUS_INVALID, CODED_RELAY_URL_MISSING());
    }
    while (text[url->size - 1] == '/') {
        url->size--;
    }
    return OK;
}
