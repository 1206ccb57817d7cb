/*
 * The last records of a zip file.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "zip_end.h"

#include <string.h>

/* The record that ends a zip file, and its fields. */
#define END_SIZE 22U
#define DIRECTORY_SIZE_AT 12U
#define DIRECTORY_AT 16U
#define COMMENT_SIZE_AT 20U

/* What precedes it in a large file: a second such record, and a locator that points to it. */
#define END64_SIZE 56U
#define LOCATOR_SIZE 20U
#define LOCATOR_TARGET_AT 8U

static uint64_t little_endian(const unsigned char *bytes, size_t size)
{
    uint64_t number = 0;
    for (size_t i = size; i > 0; i--) {
        number = number << 8U | bytes[i - 1];
    }
    return number;
}

/* Where the record at `bytes[at]` should stand in the file. */
static uint64_t stated_offset(const unsigned char *bytes, size_t at)
{
    const unsigned char *record = bytes + at;
    if (at >= LOCATOR_SIZE && memcmp(record - LOCATOR_SIZE, "PK\6\7", 4) == 0) {
        return little_endian(record - LOCATOR_SIZE + LOCATOR_TARGET_AT, 8) + END64_SIZE +
               LOCATOR_SIZE;
    }
    return little_endian(record + DIRECTORY_AT, 4) + little_endian(record + DIRECTORY_SIZE_AT, 4);
}

enum zip_end zip_end_judge(struct slice tail, uint64_t size)
{
    const unsigned char *bytes = tail.data;
    size_t unpadded = tail.size;
    while (unpadded > 0 && strchr("\r\n", bytes[unpadded - 1]) != NULL) { /* Or a zero. */
        unpadded--;
    }
    for (size_t end = tail.size; end >= END_SIZE; end--) {
        const size_t at = end - END_SIZE;
        if (memcmp(bytes + at, "PK\5\6", 4) == 0 &&
            end + little_endian(bytes + at + COMMENT_SIZE_AT, 2) >= unpadded) {
            return stated_offset(bytes, at) < size - tail.size + at ? ZIP_END_JOINED
                                                                    : ZIP_END_SOUND;
        }
    }
    return ZIP_END_MISSING;
}
