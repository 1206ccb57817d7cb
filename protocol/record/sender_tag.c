/*
 * Reading the tags of envelope senders.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/sender_tag.h"

#include <ctype.h>
#include <string.h>

#include "base/text.h"

static size_t end_of_run(struct slice address, size_t at, const char *marks)
{
    const unsigned char *text = address.data;
    while (at < address.size && text[at] != '\0' &&
           (isalnum(text[at]) || strchr(marks, text[at]) != NULL)) {
        at++;
    }
    return at;
}

/* The size of the tag at the start of the address, or 0. In `form`, "*" stands for a run of
 * letters, digits and `marks`. */
static size_t tag_size(struct slice address, const char *form, const char *marks)
{
    const unsigned char *text = address.data;
    size_t at = 0;
    for (; *form != '\0'; form++) {
        if (*form == '*') {
            at = end_of_run(address, at, marks);
        } else if (at < address.size && tolower(text[at]) == *form) {
            at++;
        } else {
            return 0;
        }
    }
    return at;
}

bool sender_is_tagged(struct slice address)
{
    return address.size > 0 && memchr(address.data, '=', address.size) != NULL;
}

static const char *const batv_forms[SENDER_BATV_FORM_COUNT] = {
    "prvs=*=", "msprvs1=*=", "btv1==*=="};

struct slice sender_batv_prefix(size_t form)
{
    return (struct slice){batv_forms[form], strcspn(batv_forms[form], "*")};
}

static size_t batv_size(struct slice address)
{
    size_t size = 0;
    for (size_t i = 0; i < SENDER_BATV_FORM_COUNT && size == 0; i++) {
        size = tag_size(address, batv_forms[i], "-_.");
    }
    return size;
}

/* Each gateway on a message's way may add a tag. */
struct slice sender_strip_batv(struct slice address)
{
    for (size_t size = batv_size(address); size > 0; size = batv_size(address)) {
        address = slice_after(address, size);
    }
    return address;
}

struct slice sender_strip_tag(struct slice address)
{
    return sender_strip_batv(slice_after(address, tag_size(address, "srs0=*=*=", "-_+/")));
}
