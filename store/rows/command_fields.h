/*
 * The field tables of commands, and of the structs that commands and stored rows share.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_COMMAND_FIELDS_H
#define STORE_COMMAND_FIELDS_H

#include "base/codec.h"
#include "store/command.h"

#define STORE_ACTOR_SIZE_MAX 128 /* Bytes. */
#define STORE_ENUM_MAX 255       /* Of any number that names a value of an enumeration. */

/* The fields of a command's body; NULL if there is no such type. */
const struct codec *command_codec(enum command_type type);

extern const struct codec stamp_codec;
extern const struct codec member_codec;

extern const struct codec key_holder_codec;
extern const struct codec observable_codec;
extern const struct codec case_text_codec;
extern const struct codec case_content_codec;

/* Define NAME_codec, the body of a command, from NAME_fields. Both stand above apply_NAME(), which relies
 * on their limits. Tags are on disk and on the wire for ever: never renumbered, never reused. */
#define COMMAND_CODEC(name)                                                                        \
    const struct codec name##_codec = CODEC(struct name, #name, name##_fields)

/* The field `audit_seen` of a command: see PRECONDITION_LEVEL. */
#define COMMAND_AUDIT_SEEN(type, tag)                                                              \
    CODEC_SINCE(type, tag, audit_seen, CODEC_U64, UINT64_MAX, PRECONDITION_LEVEL)

/* As CODEC_SINCE, for a list of messages. */
#define COMMAND_LIST_SINCE(type, tag_, member, limit_, of_, level_)                                \
    {                                                                                              \
        .tag = (tag_), .level = (level_), .kind = CODEC_LIST, .optional = true,                    \
        .offset = CODEC_OFFSET(type, member, CODEC_LIST), .limit = (limit_), .of = (of_),          \
        .name = #member                                                                            \
    }

#define ROW(type, number, name, level, read, target, field) extern const struct codec name##_codec;
COMMANDS(ROW)
#undef ROW

#endif
