/*
 * rpc_doc: prints the page of the admin RPC from the tables that both sides are compiled from. With --fields, the
 * page is that of the served manual, and has a table for each message. Without, it is docs/reference/rpc.md.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <assert.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "protocol/methods.h"
#include "protocol/protocol.h"
#include "protocol/schema/cases.h"

#define CODECS_MAX 1024

/* Every message, in the order in which it is met. */
struct codecs {
    const struct codec *items[CODECS_MAX];
    size_t count;
};

static void add_codec(struct codecs *codecs, const struct codec *codec)
{
    for (size_t i = 0; codec != NULL && i < codecs->count; i++) {
        if (strcmp(codecs->items[i]->name, codec->name) == 0) {
            return;
        }
    }
    if (codec != NULL && codecs->count < CODECS_MAX) {
        codecs->items[codecs->count++] = codec;
    }
}

/* The list grows while it is walked, until every message within a message was met. */
static void collect(struct codecs *codecs)
{
    add_codec(codecs, &rpc_options_codec);
    /* A record's observables have the same name, but not the limit that a request has. */
    add_codec(codecs, &rpc_observable_codec);
    for (size_t i = 0; i < RPC_METHOD_COUNT; i++) {
        add_codec(codecs, rpc_methods[i].params);
        add_codec(codecs, rpc_methods[i].result);
    }
    for (size_t i = 0; i < codecs->count; i++) {
        for (size_t k = 0; k < codecs->items[i]->field_count; k++) {
            add_codec(codecs, codecs->items[i]->fields[k].of);
        }
    }
}

static void print_type(const struct codec_field *field)
{
    unsigned long long limit = field->limit;
    switch (field->kind) {
    case CODEC_U64:
        (void)printf(field->limit == UINT64_MAX ? "number" : "number up to %llu", limit);
        break;
    case CODEC_BOOL: (void)printf("true or false"); break;
    case CODEC_TEXT:
        (void)printf(field->words != NULL ? "word" : "text of up to %llu bytes", limit);
        break;
    case CODEC_BYTES: (void)printf("up to %llu bytes", limit); break;
    case CODEC_MESSAGE: (void)printf("[%s](#%s)", field->of->name, field->of->name); break;
    case CODEC_LIST:
        (void)printf("list of up to %llu [%s](#%s)", limit, field->of->name, field->of->name);
        break;
    case CODEC_TEXTS:
        (void)printf("list of up to %llu %s", limit, field->words != NULL ? "words" : "texts");
        break;
    }
    (void)printf("%s", field->optional ? ", optional" : "");
}

/* Outside of `code`, a bar would end the table's cell, and an angle bracket would begin HTML. */
static void print_meaning(const char *meaning)
{
    bool is_code = false;
    for (const char *at = meaning; at != NULL && *at != '\0'; at++) {
        is_code ^= *at == '`';
        if (!is_code && (*at == '|' || *at == '<')) {
            (void)printf("&#%d;", *at);
        } else {
            (void)putchar(*at);
        }
    }
}

static void print_values(const struct codec_field *field)
{
    if (field->words == NULL) {
        (void)printf("%s", field->may_be_none ? " It may be unknown." : "");
        return;
    }
    for (size_t i = 0; i < field->words->count; i++) {
        (void)printf("%s`%s`", i == 0 ? " Words: " : ", ", field->words->items[i]);
    }
    (void)printf("%s.", field->may_be_none ? ", or empty" : "");
}

static void print_message(const struct codec *codec)
{
    (void)printf("\n### %s\n\n", codec->name);
    print_meaning(codec->meaning);
    (void)printf("%s| field | type | meaning |\n| --- | --- | --- |\n",
                 codec->meaning != NULL ? "\n\n" : "");
    for (size_t i = 0; i < codec->field_count; i++) {
        const struct codec_field *field = &codec->fields[i];
        (void)printf("| `%s` | ", field->name);
        print_type(field);
        (void)printf(" | ");
        assert(field->meaning != NULL); /* Also of a table that is written by hand. */
        print_meaning(field->meaning);
        print_values(field);
        (void)printf(" |\n");
    }
}

static void print_reference(const struct codec *codec, bool has_fields)
{
    if (codec == NULL) {
        (void)printf("the called method's");
    } else if (has_fields) {
        (void)printf("[%s](#%s)", codec->name, codec->name);
    } else {
        (void)printf("`%s`", codec->name);
    }
}

static void print_method(const struct rpc_method_row *row, bool has_fields)
{
    const char *secret = row->secret_params || row->secret_result ? "yes" : "";
    (void)printf("| `%s` | %s | %s | ", row->name, rpc_role_name(row->role),
                 rpc_routing_name(row->routing));
    print_reference(row->params, has_fields);
    (void)printf(" | ");
    print_reference(row->result, has_fields);
    (void)printf(" | %s | %s | %s |\n", secret, row->needs_password ? "yes" : "", row->summary);
}

static void print_error(unsigned code, const char *what)
{
    int exit_code = rpc_exit_code((enum rpc_error)code);
    (void)printf("| %u%s | %s | %d |\n", code, code == RPC_REFUSED ? " and above" : "", what,
                 exit_code);
}

static void print_errors(void)
{
    (void)printf(
        "\n## Errors\n\n| code | meaning | exit code of `muster` |\n| --- | --- | --- |\n");
    print_error(RPC_INVALID, "The request is wrong. Do not repeat it unchanged.");
    print_error(RPC_UNKNOWN_METHOD, "There is no such method.");
    print_error(RPC_NOT_FOUND, "The thing that the request names does not exist.");
    print_error(RPC_UNAUTHORIZED, "The caller's role does not allow this.");
    print_error(RPC_NO_QUORUM, "Too few voters are reachable; nothing was changed.");
    print_error(RPC_UNREACHABLE,
                "The leader, or the cluster to join, cannot be reached; nothing was changed.");
    print_error(RPC_OUTCOME_UNKNOWN, "It may have taken effect. Check before you repeat it.");
    print_error(RPC_BUSY, "A limit was reached. Repeat the request later.");
    print_error(RPC_TIMEOUT, "The deadline passed; nothing was changed.");
    print_error(RPC_FULL, "The disk or the state is full.");
    print_error(RPC_INTERNAL, "An internal error; see the node's log.");
    print_error(RPC_SUSPENDED, "The node is suspended; nothing was changed. The message begins "
                               "with the kind in brackets.");
    print_error(RPC_REFUSED, "Refused by the state; nothing was changed. The message begins with "
                             "the refusal's name in brackets, and its second line is the remedy.");
    (void)printf("\nWith the option `named_errors`, every error of the call carries `[name, "
                 "value, ...]`, all texts, in place of the nil result. "
                 "[Codes and values](api.md#codes-and-values) explains them.\n");
}

static void print_example(void)
{
    (void)printf(
        "## From another language\n\n"
        "Any MessagePack library will do. In Ruby:\n\n"
        "    socket = UNIXSocket.new(\"/run/muster/rpc.sock\")\n"
        "    socket.write([0, 1, \"cluster.status\", [{\"stale\" => true}]].to_msgpack)\n"
        "    _, id, error, result = MessagePack::Unpacker.new(socket).read\n\n"
        "In Python:\n\n"
        "    stream = socket.socket(socket.AF_UNIX)\n"
        "    stream.connect(\"/run/muster/rpc.sock\")\n"
        "    stream.sendall(msgpack.packb([0, 1, \"cluster.status\", [{\"stale\": True}]]))\n"
        "    unpacker = msgpack.Unpacker(stream.makefile(\"rb\", 0), raw=False)\n"
        "    _, message_id, error, result = next(unpacker)\n\n"
        "`system.foreign` runs both (`tests/system/foreign/`).\n");
}

/* "cluster" of "cluster.status". */
static int group_size(const struct rpc_method_row *row)
{
    return (int)strcspn(row->name, ".");
}

static bool is_of_group(const struct rpc_method_row *row, const struct rpc_method_row *other)
{
    int size = group_size(row);
    return size == group_size(other) && strncmp(row->name, other->name, (size_t)size) == 0;
}

static void print_group(size_t first, bool has_fields)
{
    (void)printf("\n**%.*s**\n\n"
                 "| method | role | routing | params | result | secret | password | what |\n"
                 "| --- | --- | --- | --- | --- | --- | --- | --- |\n",
                 group_size(&rpc_methods[first]), rpc_methods[first].name);
    for (size_t i = first; i < RPC_METHOD_COUNT; i++) {
        if (is_of_group(&rpc_methods[i], &rpc_methods[first])) {
            print_method(&rpc_methods[i], has_fields);
        }
    }
}

/* A table for each group, in the order in which its first method stands. */
static void print_methods(bool has_fields)
{
    for (size_t i = 0; i < RPC_METHOD_COUNT; i++) {
        size_t first = 0;
        while (!is_of_group(&rpc_methods[first], &rpc_methods[i])) {
            first++;
        }
        if (first == i) {
            print_group(first, has_fields);
        }
    }
}

static void print_messages(bool has_fields)
{
    static struct codecs codecs;
    (void)printf("\n## Messages\n\n`muster describe METHOD` prints the fields of a method.\n");
    if (!has_fields) {
        (void)printf(
            "In the web interface, this page also says what each field of each message means.\n");
        print_message(&rpc_options_codec);
        return;
    }
    collect(&codecs);
    for (size_t i = 0; i < codecs.count; i++) {
        print_message(codecs.items[i]);
    }
}

int main(int argc, char **argv)
{
    const bool has_fields = argc == 2 && strcmp(argv[1], "--fields") == 0;
    (void)printf("# The admin RPC\n\n"
                 "MessagePack-RPC over a UNIX socket or mutual TLS. Any node accepts any call.\n\n"
                 "Generated by `rpc_doc` from the files in `protocol/schema/`; do not edit.\n\n");
    print_example();
    (void)printf(
        "\n## Messages on the wire\n\n"
        "- A request is `[0, id, method, [params]]`. The response is `[1, id, error, result]`, "
        "with "
        "error nil or `[code, message]`.\n"
        "- Params and results are maps keyed by field names. Unknown fields are ignored. Absent "
        "ones are zero, false or empty.\n"
        "- Every params map may also contain the fields of [options](#options).\n"
        "- Times (`..._ms`) are milliseconds since 1970-01-01 UTC.\n"
        "- A field of the type *word* holds one of the listed words. A later release may add "
        "more.\n"
        "- Each text of a list has at most %d bytes. An unknown number is 2^64 - 1, or `null` in "
        "JSON.\n"
        "- Requests on one connection may be answered in any order.\n"
        "- One message has at most %u bytes, %d levels and %d values; a larger one ends the "
        "connection.\n"
        "- The protocol version is %d.\n\n"
        "## Methods\n\n"
        "- *Routing*: `here` is answered by the node that receives the call. `read` is answered by "
        "the leader, or with `stale` by the node itself. `leader` changes the state.\n"
        "- *Role*: an operator may do everything that a viewer may, and an admin everything. On "
        "the "
        "socket the role depends on the user, over TLS on the certificate.\n"
        "- *Secret*: params or result are never logged.\n"
        "- *Password*: through the web interface and its API, the method "
        "[needs a password](security.md#actions-that-need-a-password). A `trial` needs none, and "
        "`case.confirm` needs one only if it deletes mail.\n",
        CODEC_TEXTS_SIZE_MAX, RPC_FRAME_SIZE_MAX, RPC_DEPTH_MAX, RPC_VALUES_MAX,
        RPC_PROTOCOL_VERSION);
    print_methods(has_fields);
    print_errors();
    print_messages(has_fields);
    return fflush(stdout) == 0 ? 0 : 1;
}
