/*
 * Ending GMime's input once it has made enough parts or headers.
 *
 * GMime builds the whole tree before it returns, at 2 KiB a part, and has no limit of its own. Counting boundaries
 * beforehand would take a second parser that agrees with it. So the objects are counted as GMime constructs them.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "mime_parse.h"

/* An attached mail is a part and a message. */
#define OBJECTS_MAX ((size_t)2 * MIME_PARTS_MAX)

struct budget {
    GMimeStream *stream;
    size_t object_count;
    size_t header_count;
    bool is_spent;
};

/* GObject gives a constructor no context. NULL between two parses. */
static struct budget *running;

/* The parser still finishes its buffer of 4 KiB. */
static void end_input(struct budget *budget)
{
    budget->is_spent = true;
    g_mime_stream_set_bounds(budget->stream, 0, g_mime_stream_tell(budget->stream));
}

static void on_constructed(GObject *object)
{
    const GObjectClass *parent = g_type_class_peek(G_TYPE_OBJECT);
    parent->constructed(object);
    if (running != NULL && ++running->object_count > OBJECTS_MAX) {
        end_input(running);
    }
}

static void on_header(GMimeParser *parser, const char *name, const char *value, gint64 offset,
                      void *context)
{
    struct budget *budget = context;
    (void)parser;
    (void)name;
    (void)value;
    (void)offset;
    if (++budget->header_count > MIME_HEADERS_MAX) {
        end_input(budget);
    }
}

void mime_parse_init(void)
{
    g_mime_init();
    /* Each class of parts inherits this when it is first used. */
    GObjectClass *base = g_type_class_ref(GMIME_TYPE_OBJECT);
    base->constructed = on_constructed;
}

GMimeMessage *mime_parse(struct slice bytes, bool *is_cut)
{
    GMimeStream *stream = g_mime_stream_mem_new();
    (void)g_mime_stream_write(stream, bytes.data, bytes.size);
    /* The last line may lack its end. GMime takes the line end before a boundary to be like the one after it. */
    if (bytes.size == 0 || ((const char *)bytes.data)[bytes.size - 1] != '\n') {
        const char *last = bytes.size > 0 ? memrchr(bytes.data, '\n', bytes.size) : NULL;
        const bool has_return = last != NULL && last != bytes.data && last[-1] == '\r';
        (void)g_mime_stream_write_string(stream, has_return ? "\r\n" : "\n");
    }
    (void)g_mime_stream_reset(stream);
    GMimeParser *parser = g_mime_parser_new_with_stream(stream);
    struct budget budget = {.stream = stream};
    g_mime_parser_set_header_regex(parser, "", on_header, &budget);
    running = &budget;
    GMimeMessage *message = g_mime_parser_construct_message(parser, NULL);
    running = NULL;
    *is_cut |= budget.is_spent;
    g_object_unref(parser);
    g_object_unref(stream);
    return message;
}
