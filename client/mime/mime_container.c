/*
 * The marks of each format.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "mime_container.h"

#include <strings.h>

#include "base/text.h"

/* The local file header of PKWARE's APPNOTE, 4.3.7. The file's name follows it. */
#define ZIP_MAGIC "PK\x03\x04"
#define ZIP_HEADER_SIZE 30
#define ZIP_NAME_SIZE_AT 26

/* MS-OXTNEF, MS-OXORMMS and MS-CFB. */
#define TNEF_MAGIC "\x78\x9F\x3E\x22"
#define RPMSG_MAGIC "\x76\xE8\x04\x60\xC4\x11\xE3\x86"
#define COMPOUND_MAGIC "\xD0\xCF\x11\xE0\xA1\xB1\x1A\xE1"

#define PGP_ARMOUR "-----BEGIN PGP MESSAGE-----"

bool mime_container_is_compound(struct slice bytes)
{
    return slice_begins(bytes, COMPOUND_MAGIC);
}

bool mime_container_is_outlook(struct slice bytes)
{
    /* How the names of a message's streams begin, in UTF-16 (MS-OXMSG). */
    static const char stream[] = "_\0_\0s\0u\0b\0s\0t\0g";
    return mime_container_is_compound(bytes) &&
           slice_contains(bytes, (struct slice){stream, sizeof stream});
}

bool mime_container_is_zip(struct slice bytes)
{
    return bytes.size >= ZIP_HEADER_SIZE && memcmp(bytes.data, ZIP_MAGIC, strlen(ZIP_MAGIC)) == 0;
}

/* By the names of its files. Nothing is unpacked. */
static bool is_zipped_mail(struct slice bytes)
{
    const size_t ending_size = strlen(".eml");
    if (!mime_container_is_zip(bytes)) {
        return false;
    }
    for (size_t at = 0; at < bytes.size; at++) {
        const uint8_t *header = (const uint8_t *)bytes.data + at;
        if (!mime_container_is_zip((struct slice){header, bytes.size - at})) {
            continue;
        }
        const size_t size = header[ZIP_NAME_SIZE_AT] | (size_t)header[ZIP_NAME_SIZE_AT + 1] << 8U;
        if (size < ending_size || size > bytes.size - at - ZIP_HEADER_SIZE) {
            continue;
        }
        const char *ending = (const char *)header + ZIP_HEADER_SIZE + size - ending_size;
        if (strncasecmp(ending, ".eml", ending_size) == 0 ||
            strncasecmp(ending, ".msg", ending_size) == 0) {
            return true;
        }
    }
    return false;
}

const char *mime_container_format(struct slice content, const char *type, const char *name)
{
    if (slice_begins(content, TNEF_MAGIC)) {
        return "tnef";
    }
    if (slice_begins(content, RPMSG_MAGIC)) {
        return "rpmsg";
    }
    if (mime_container_is_compound(content) &&
        (mime_container_is_outlook(content) || slice_ends_caseless(slice_of(name), ".msg") ||
         slice_ends_caseless(slice_of(type), "/vnd.ms-outlook"))) {
        return "msg";
    }
    /* The body of a .msg file, compressed or not, behind two sizes (MS-OXRTFCP). */
    if (slice_is(slice_of(type), "application/rtf") &&
        (slice_begins(slice_after(content, 8), "LZFu") ||
         slice_begins(slice_after(content, 8), "MELA"))) {
        return "rtf";
    }
    if (is_zipped_mail(content)) {
        return "zip";
    }
    /* A signature beside the content hides nothing, and has another type. */
    if (slice_ends_caseless(slice_of(type), "pkcs7-mime") ||
        slice_ends_caseless(slice_of(name), ".p7m")) {
        return "smime";
    }
    if (slice_begins(content, PGP_ARMOUR) || slice_contains(content, slice_of("\n" PGP_ARMOUR)) ||
        slice_ends_caseless(slice_of(name), ".pgp") ||
        slice_ends_caseless(slice_of(name), ".gpg")) {
        return "pgp";
    }
    return NULL;
}
