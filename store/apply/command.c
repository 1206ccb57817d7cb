/*
 * Commands as bytes: [format version][type][stamp][body], the last two as codec CODEC_TAGS.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "store/command.h"

#include "rows/command_fields.h"

#define COMMAND_FORMAT 1
#define COMMAND_HEADER_SIZE 2

static const struct {
    const struct codec *codec;
    uint64_t level;
} rows[COMMAND_TYPE_COUNT] = {
#define ROW(type, number, name, level, read, target, field) [type] = {&name##_codec, (level)},
    COMMANDS(ROW)
#undef ROW
};

const struct codec *command_codec(enum command_type type)
{
    return (unsigned)type < COMMAND_TYPE_COUNT ? rows[type].codec : NULL;
}

bool command_exists(enum command_type type)
{
    return command_codec(type) != NULL;
}

const char *command_name(enum command_type type)
{
    return command_exists(type) ? rows[type].codec->name : "unknown";
}

uint64_t command_level(enum command_type type)
{
    return command_exists(type) ? rows[type].level : 1;
}

struct status command_encode_at(const struct command *command, uint64_t level, struct buffer *out)
{
    const struct codec *codec = command_codec(command->type);
    if (codec == NULL) {
        return fail(STATUS_INVALID, "command type %u is unknown", (unsigned)command->type);
    }
    size_t size_before = out->size;
    const uint8_t header[COMMAND_HEADER_SIZE] = {COMMAND_FORMAT, (uint8_t)command->type};
    if (!buffer_try_append(out, header, sizeof header)) {
        return fail(STATUS_NO_MEMORY, "encode %s", codec->name);
    }
    struct status status = codec_encode(&stamp_codec, CODEC_TAGS, &command->stamp, out);
    if (!failed(status)) {
        status = codec_encode_at(codec, level, &command->body, out);
    }
    if (failed(status)) {
        out->size = size_before;
        return wrap(status, "encode %s", codec->name);
    }
    return OK;
}

struct status command_encode(const struct command *command, struct buffer *out)
{
    return command_encode_at(command, STORE_LEVEL, out);
}

struct status command_decode(struct slice entry, struct arena *arena, struct command *out)
{
    const uint8_t *bytes = entry.data;
    if (entry.size < COMMAND_HEADER_SIZE) {
        return fail(STATUS_INVALID, "the command is cut short");
    }
    if (bytes[0] != COMMAND_FORMAT) {
        return fail(STATUS_INVALID, "the command has format %u, this muster reads %d: upgrade it",
                    bytes[0], COMMAND_FORMAT);
    }
    const struct codec *codec = command_codec((enum command_type)bytes[1]);
    if (codec == NULL) {
        return fail(STATUS_INVALID, "command type %u is unknown: upgrade this muster", bytes[1]);
    }
    out->type = (enum command_type)bytes[1];
    struct slice rest = {.data = bytes + COMMAND_HEADER_SIZE,
                         .size = entry.size - COMMAND_HEADER_SIZE};
    struct status status = codec_decode_next(&stamp_codec, CODEC_TAGS, &rest, arena, &out->stamp);
    if (!failed(status)) {
        status = codec_decode(codec, CODEC_TAGS, rest, arena, &out->body);
    }
    return failed(status) ? wrap(status, "decode %s", codec->name) : OK;
}
