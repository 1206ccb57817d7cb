/*
 * The recovery key as people keep it: text with a checksum, so that a mistyped one is told from a
 * wrong one.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <endian.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/hex.h"
#include "catalogue/maintenance.h"
#include "protocol/snapshot.h"

#define PREFIX "muster-recovery"
#define PREFIX_SIZE (sizeof(PREFIX "1.") - 1)
#define CRC_SIZE 4U

/* NULL for a size that no key has. */
static const char *prefix_of(size_t key_size)
{
    if (key_size == RECOVERY_KEY_SIZE) {
        return PREFIX "1.";
    }
    return key_size == RECOVERY_KEY_LASTING_SIZE ? PREFIX "2." : NULL;
}

struct status recovery_key_format(struct slice key, struct buffer *out)
{
    uint8_t bytes[RECOVERY_KEY_LASTING_SIZE + CRC_SIZE];
    const char *prefix = prefix_of(key.size);
    if (prefix == NULL) {
        return fail(STATUS_INVALID, "a recovery key of %zu bytes", key.size);
    }
    memcpy(bytes, key.data, key.size);
    uint32_t sum = htobe32(crc32c(0, key));
    memcpy(bytes + key.size, &sum, CRC_SIZE);
    struct slice all = {.data = bytes, .size = key.size + CRC_SIZE};
    /* A buffer that grows leaves copies behind. */
    buffer_reserve(out, RECOVERY_KEY_TEXT_SIZE_MAX);
    buffer_append(out, prefix, PREFIX_SIZE);
    bool good = base64url_encode(all, out);
    secret_wipe(bytes, sizeof bytes);
    return good ? OK : fail(STATUS_NO_MEMORY, "write the recovery key");
}

/* Whether `bytes` are a key of the kind that `text` begins with, and its checksum. */
static bool is_whole(struct slice text, const struct buffer *bytes)
{
    uint32_t sum = 0;
    const struct slice key = {.data = bytes->data, .size = bytes->size - CRC_SIZE};
    const char *prefix = bytes->size > CRC_SIZE ? prefix_of(key.size) : NULL;
    if (prefix == NULL || memcmp(text.data, prefix, PREFIX_SIZE) != 0) {
        return false;
    }
    memcpy(&sum, bytes->data + key.size, CRC_SIZE);
    return be32toh(sum) == crc32c(0, key);
}

struct status recovery_key_parse(struct slice text, struct secret *out)
{
    struct buffer bytes = {0};
    if (text.size <= PREFIX_SIZE || text.size > RECOVERY_KEY_TEXT_SIZE_MAX ||
        memcmp(text.data, PREFIX, sizeof PREFIX - 1) != 0) {
        return fail_as(STATUS_INVALID, CODED_RECOVERY_KEY_PREFIX(PREFIX));
    }
    struct slice rest = {.data = (const char *)text.data + PREFIX_SIZE,
                         .size = text.size - PREFIX_SIZE};
    struct status status = base64url_decode(rest, &bytes);
    if (failed(status) || !is_whole(text, &bytes)) {
        status = fail_as(STATUS_INVALID, CODED_RECOVERY_KEY_MISTYPED());
    } else {
        status = secret_copy(out, (struct slice){bytes.data, bytes.size - CRC_SIZE});
    }
    secret_wipe_buffer(&bytes);
    return status;
}
