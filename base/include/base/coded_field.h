/*
 * The code of a text that earlier releases store or send in English only.
 *
 * The released field, such as `error`, stays. Beside it stands `struct coded error_coded`, which is
 * encoded without a second copy of the text. It is empty if the text has no code, or was stored
 * below feature level 5.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef BASE_CODED_FIELD_H
#define BASE_CODED_FIELD_H

#include "base/coded.h"

#define CODED_FIELD_LEVEL 5

extern const struct codec coded_field_codec;

/* Its row in a table of fields. */
#define CODED_FIELD(type, tag_, member)                                                            \
    {                                                                                              \
        .tag = (tag_), .level = CODED_FIELD_LEVEL, .kind = CODEC_MESSAGE, .optional = true,        \
        .offset = offsetof(type, member), .of = &coded_field_codec, .name = #member                \
    }

/* The two fields as one. Borrows from both. */
static inline struct coded coded_field_join(struct slice text, struct coded field)
{
    field.text = text;
    return field;
}

#endif
