/*
 * Fuzzing the unwrapper: a target is a URL in its one form, whatever follows a wrapper's beginning.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <string.h>

#include "fuzz_input.h"
#include "protocol/link.h"

static const char *const beginnings[] = {
    "",
    "https://a.test/",
    "https://a.test/?u=aHR0cDovL2EudGVzdC8",
    "https://a.mimecast.com/s/1?domain=",
    "https://secure-web.cisco.com/1a/http%3A%2F%2Fa.test%2F",
    "https://a.safelinks.protection.outlook.com/?url=http%3A%2F%2Fa.test%2F",
    "https://google.com/url?q=",
    "https://urldefense.com/v2/url?u=http-3A__a.test_",
    "https://urldefense.com/v3/__",
    "https://urldefense.com/v3/__http://a.test/**A*__;",
    "https://google.com/amp/s/",
    "https://protect.checkpoint.com/v2/___https:/",
};

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char buffers[2][RECORD_KEY_SIZE_MAX + 1];
    struct buffer link = {0};
    struct slice target;
    struct slice normal;
    if (size == 0) {
        return 0;
    }
    const char *beginning = beginnings[data[0] % (sizeof beginnings / sizeof beginnings[0])];
    if (buffer_try_append(&link, beginning, strlen(beginning)) &&
        buffer_try_append(&link, data + 1, size - 1) &&
        (link_unwrap(buffer_slice(&link), buffers[0], &target) ||
         link_find_carried(buffer_slice(&link), buffers[0], &target))) {
        fuzz_must(record_key_normalise(RECORD_KEY_URL, target, buffers[1], &normal),
                  "a target is a URL");
        fuzz_must(slice_equal(normal, target), "a target stands in its one form");
    }
    buffer_release(&link);
    return 0;
}
