/*
 * The requests and answers of SFTP. A packet is its size, a type, an id and the type's fields. Numbers are big-endian,
 * and a string is its size and its bytes.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "sftp_link.h"

#include <endian.h>
#include <errno.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include "base/number.h"
#include "base/text.h"

#define VERSION 3U
/* Every server must accept reads and writes of this size. */
#define BLOCK_SIZE 32768U
#define BLOCKS_MAX (SFTP_WINDOW_SIZE / BLOCK_SIZE)
/* OpenSSH has the same limit. */
#define PACKET_SIZE_MAX ((size_t)256 << 10U)
#define HANDLE_SIZE_MAX 256U
#define LISTING_SIZE_MAX ((size_t)64 << 20U)
#define REASON_SIZE_MAX 80U
/* ssh notices a dead line. This limit is for a server that hangs, and allows for the sync of a whole store. */
#define SILENCE_MAX_MIN 30
#define NAME_BYTES "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-."

#define FSYNC "fsync@openssh.com"
#define POSIX_RENAME "posix-rename@openssh.com"

enum packet_type {
    PACKET_INIT = 1,
    PACKET_VERSION = 2,
    PACKET_OPEN = 3,
    PACKET_CLOSE = 4,
    PACKET_READ = 5,
    PACKET_WRITE = 6,
    PACKET_OPENDIR = 11,
    PACKET_READDIR = 12,
    PACKET_REMOVE = 13,
    PACKET_MKDIR = 14,
    PACKET_RENAME = 18,
    PACKET_STATUS = 101,
    PACKET_HANDLE = 102,
    PACKET_DATA = 103,
    PACKET_NAME = 104,
    PACKET_EXTENDED = 200,
};

enum result {
    RESULT_OK = 0,
    RESULT_EOF = 1,
    RESULT_NO_SUCH_FILE = 2,
    RESULT_UNSUPPORTED = 8,
};

#define OPEN_READ 0x01U
#define OPEN_WRITE 0x02U
#define OPEN_CREATE 0x08U
#define OPEN_TRUNCATE 0x10U

#define HAS_SIZE 0x01U
#define HAS_OWNER 0x02U
#define HAS_MODE 0x04U
#define HAS_TIMES 0x08U
#define HAS_EXTENSIONS 0x80000000U

struct answer {
    uint8_t type;
    uint32_t id;
    /* Only PACKET_STATUS has a result. */
    uint32_t result;
    /* The fields that have not been taken. They are valid until the next answer. */
    struct slice rest;
    /* A field was missing, and has been taken as zero. */
    bool is_cut;
};

struct handle {
    char bytes[HANDLE_SIZE_MAX];
    size_t size;
};

static struct status break_link(struct sftp_link *link, const char *why)
{
    if (!failed(link->broken)) {
        link->broken = fail(STATUS_UNREACHABLE, "%s", why);
    }
    return link->broken;
}

static struct status reject_answer(struct sftp_link *link)
{
    return break_link(link, "the server's answer is not valid SFTP");
}

/* ---- Encoding ---- */

/* The request's size always includes what has been appended. */
static void put(struct sftp_link *link, const void *bytes, size_t size)
{
    buffer_append(&link->requests, bytes, size);
    const uint32_t total = htobe32((uint32_t)(link->requests.size - link->request_at - 4));
    memcpy(link->requests.data + link->request_at, &total, sizeof total);
}

static void put_u32(struct sftp_link *link, uint32_t number)
{
    number = htobe32(number);
    put(link, &number, sizeof number);
}

static void put_string(struct sftp_link *link, struct slice text)
{
    put_u32(link, (uint32_t)text.size);
    put(link, text.data, text.size);
}

static void put_path(struct sftp_link *link, const char *path)
{
    struct buffer whole = {0};
    const bool needs_slash = path[0] != '\0' && !slice_ends(slice_of(link->folder), "/");
    buffer_print(&whole, "%s%s%s", link->folder, needs_slash ? "/" : "", path);
    put_string(link, buffer_slice(&whole));
    buffer_release(&whole);
}

static void put_handle(struct sftp_link *link, const struct handle *handle)
{
    put_string(link, (struct slice){handle->bytes, handle->size});
}

static void begin_request(struct sftp_link *link, enum packet_type type)
{
    link->request_at = link->requests.size;
    put(link, (const uint8_t[]){0, 0, 0, 0, (uint8_t)type}, 5);
    put_u32(link, ++link->last_id);
}

/* ---- Decoding ---- */

static struct slice take(struct answer *answer, size_t size)
{
    if (size > answer->rest.size) {
        answer->is_cut = true;
        answer->rest.size = 0;
        return slice_of("");
    }
    const struct slice taken = {answer->rest.data, size};
    answer->rest = slice_after(answer->rest, size);
    return taken;
}

static uint64_t take_number(struct answer *answer, size_t size)
{
    const struct slice bytes = take(answer, size);
    uint64_t number = 0;
    for (size_t i = 0; i < bytes.size; i++) {
        number = number << 8U | ((const uint8_t *)bytes.data)[i];
    }
    return number;
}

static uint32_t take_u32(struct answer *answer)
{
    return (uint32_t)take_number(answer, 4);
}

static struct slice take_string(struct answer *answer)
{
    return take(answer, take_u32(answer));
}

/* Whether the attributes can be those of a regular file. A server need not tell the type. */
static bool take_attributes(struct answer *answer, uint64_t *size)
{
    const uint32_t flags = take_u32(answer);
    *size = take_number(answer, (flags & HAS_SIZE) != 0 ? 8 : 0);
    (void)take(answer, (flags & HAS_OWNER) != 0 ? 8 : 0);
    const uint64_t type = take_number(answer, (flags & HAS_MODE) != 0 ? 4 : 0) & S_IFMT;
    (void)take(answer, (flags & HAS_TIMES) != 0 ? 8 : 0);
    for (uint32_t count = (flags & HAS_EXTENSIONS) != 0 ? take_u32(answer) : 0;
         count > 0 && !answer->is_cut; count--) {
        (void)take_string(answer);
        (void)take_string(answer);
    }
    return (type == S_IFREG || type == 0) && *size <= INT64_MAX;
}

static bool has_result(const struct answer *answer, enum result result)
{
    return answer->type == PACKET_STATUS && answer->result == result;
}

/* The failure for an answer that is not the one hoped for. */
static struct status explain(struct sftp_link *link, struct answer *answer, const char *verb,
                             const char *path)
{
    char reason[REASON_SIZE_MAX + 1] = "";
    if (answer->type != PACKET_STATUS || answer->result == RESULT_OK) {
        return reject_answer(link);
    }
    const struct slice words = take_string(answer);
    for (size_t i = 0; i < number_min(words.size, REASON_SIZE_MAX); i++) {
        const char byte = ((const char *)words.data)[i];
        reason[i] = (char)(byte >= ' ' && byte <= '~' ? byte : '?');
    }
    return fail(answer->result == RESULT_NO_SUCH_FILE ? STATUS_NOT_FOUND : STATUS_IO,
                "the server did not %s %.120s: %s", verb, path[0] != '\0' ? path : link->folder,
                reason[0] != '\0' ? reason : "it gives no reason");
}

/* ---- The socket ---- */

/* Send and receive what the socket allows. Doing only one of them could block both ends. */
static void exchange(struct sftp_link *link, struct slice *unsent)
{
    struct pollfd ready = {.fd = link->fd, .events = unsent->size > 0 ? POLLIN | POLLOUT : POLLIN};
    if (poll(&ready, 1, SILENCE_MAX_MIN * 60000) == 0) {
        (void)break_link(link, "the server has stopped answering");
        return;
    }
    if (unsent->size > 0) {
        const ssize_t size =
            send(link->fd, unsent->data, unsent->size, MSG_NOSIGNAL | MSG_DONTWAIT);
        *unsent = slice_after(*unsent, size > 0 ? (size_t)size : 0);
    }
    buffer_consume(&link->answers, link->taken_size);
    link->taken_size = 0;
    buffer_reserve(&link->answers, PACKET_SIZE_MAX);
    const ssize_t size =
        recv(link->fd, link->answers.data + link->answers.size, PACKET_SIZE_MAX, MSG_DONTWAIT);
    if (size > 0) {
        link->answers.size += (size_t)size;
    } else if (size == 0 || (errno != EAGAIN && errno != EINTR)) {
        (void)break_link(link, "the SSH connection has ended");
    }
    if (link->answers.size > 2 * SFTP_WINDOW_SIZE) {
        (void)reject_answer(link);
    }
}

/* False if no whole packet has arrived. */
static bool take_packet(struct sftp_link *link, struct answer *out)
{
    struct answer all = {.rest = slice_after(buffer_slice(&link->answers), link->taken_size)};
    const size_t size = take_u32(&all);
    if (size > PACKET_SIZE_MAX) {
        (void)break_link(link,
                         "the server's answer is not SFTP; the account's shell may print text");
    }
    *out = (struct answer){.rest = take(&all, size)};
    if (all.is_cut) {
        return false;
    }
    link->taken_size += 4 + size;
    out->type = (uint8_t)take_number(out, 1);
    out->id = take_u32(out);
    out->result = out->type == PACKET_STATUS ? take_u32(out) : 0;
    if (out->is_cut) {
        (void)reject_answer(link);
    }
    return true;
}

/* Send all requests, and wait for one answer. */
static struct status receive(struct sftp_link *link, struct answer *out)
{
    struct slice unsent = buffer_slice(&link->requests);
    *out = (struct answer){0};
    while (!failed(link->broken) && (unsent.size > 0 || !take_packet(link, out))) {
        if (!failed(link->broken)) {
            exchange(link, &unsent);
        }
    }
    buffer_clear(&link->requests);
    return link->broken;
}

/* The same when one request is in flight. */
static struct status ask(struct sftp_link *link, struct answer *out)
{
    const struct status status = receive(link, out);
    return !failed(status) && out->id != link->last_id ? reject_answer(link) : status;
}

static struct status ask_for_ok(struct sftp_link *link, const char *verb, const char *path)
{
    struct answer answer;
    const struct status status = ask(link, &answer);
    if (failed(status) || has_result(&answer, RESULT_OK)) {
        return status;
    }
    return explain(link, &answer, verb, path);
}

static struct status ask_for_handle(struct sftp_link *link, const char *verb, const char *path,
                                    struct handle *out)
{
    struct answer answer;
    const struct status status = ask(link, &answer);
    out->size = 0;
    if (failed(status)) {
        return status;
    }
    if (answer.type != PACKET_HANDLE) {
        return explain(link, &answer, verb, path);
    }
    const struct slice bytes = take_string(&answer);
    if (answer.is_cut || bytes.size > sizeof out->bytes) {
        return reject_answer(link);
    }
    memcpy(out->bytes, bytes.data, bytes.size);
    out->size = bytes.size;
    return OK;
}

static struct status close_handle(struct sftp_link *link, const struct handle *handle,
                                  const char *path)
{
    begin_request(link, PACKET_CLOSE);
    put_handle(link, handle);
    return ask_for_ok(link, "close", path);
}

struct status sftp_link_init(struct sftp_link *link)
{
    struct answer answer;
    /* The first packets have the version in the place of the id. */
    link->last_id = VERSION - 1;
    begin_request(link, PACKET_INIT);
    const struct status status = receive(link, &answer);
    if (failed(status)) {
        return status;
    }
    if (answer.type != PACKET_VERSION || answer.id != VERSION) {
        return break_link(link, "the server does not speak version 3 of SFTP");
    }
    while (answer.rest.size > 0) {
        const struct slice name = take_string(&answer);
        const bool is_known = slice_is(take_string(&answer), "1");
        link->has_fsync |= is_known && slice_is(name, FSYNC);
        link->has_posix_rename |= is_known && slice_is(name, POSIX_RENAME);
    }
    return OK;
}

void sftp_link_release(struct sftp_link *link)
{
    buffer_release(&link->requests);
    buffer_release(&link->answers);
}

/* ---- Folders ---- */

static bool is_plain(struct slice name)
{
    return name.size > 0 && name.size <= SFTP_NAME_SIZE_MAX &&
           slice_strip(name, NAME_BYTES, "").size == 0;
}

/* `files` gets struct sftp_file. */
static void take_files(struct answer *answer, struct arena *arena, struct buffer *files)
{
    for (uint32_t count = take_u32(answer); count > 0 && !answer->is_cut; count--) {
        struct sftp_file file = {0};
        const struct slice name = take_string(answer);
        /* The name is followed by a line as of `ls -l`. */
        (void)take_string(answer);
        if (take_attributes(answer, &file.size) && is_plain(name)) {
            file.name = arena_copy(arena, name).data;
            buffer_append(files, &file, sizeof file);
        }
    }
}

static struct status read_folder(struct sftp_link *link, const struct handle *handle,
                                 const char *path, struct arena *arena, struct buffer *files)
{
    for (size_t size = 0; size <= LISTING_SIZE_MAX;) {
        struct answer answer;
        begin_request(link, PACKET_READDIR);
        put_handle(link, handle);
        const struct status status = ask(link, &answer);
        if (failed(status) || has_result(&answer, RESULT_EOF)) {
            return status;
        }
        if (answer.type != PACKET_NAME) {
            return explain(link, &answer, "list", path);
        }
        size += answer.rest.size;
        take_files(&answer, arena, files);
        if (answer.is_cut) {
            return reject_answer(link);
        }
    }
    return break_link(link, "the server's list of files is too long");
}

struct status sftp_list(struct sftp_link *link, const char *path, struct arena *arena,
                        struct sftp_listing *out)
{
    struct handle handle;
    struct buffer files = {0};
    *out = (struct sftp_listing){0};
    begin_request(link, PACKET_OPENDIR);
    put_path(link, path);
    struct status status = ask_for_handle(link, "list", path, &handle);
    if (failed(status)) {
        return status;
    }
    status = read_folder(link, &handle, path, arena, &files);
    (void)failed(close_handle(link, &handle, path));
    if (!failed(status) && files.size > 0) {
        out->count = files.size / sizeof *out->files;
        out->files = memcpy(arena_alloc(arena, files.size, 1), files.data, files.size);
    }
    buffer_release(&files);
    return status;
}

struct status sftp_make_folder(struct sftp_link *link, const char *path)
{
    begin_request(link, PACKET_MKDIR);
    put_path(link, path);
    put_u32(link, HAS_MODE);
    put_u32(link, 0777);
    return ask_for_ok(link, "make the folder", path);
}

struct status sftp_remove(struct sftp_link *link, const char *path)
{
    begin_request(link, PACKET_REMOVE);
    put_path(link, path);
    const struct status status = ask_for_ok(link, "remove", path);
    return status.code == STATUS_NOT_FOUND ? OK : status;
}

struct status sftp_rename(struct sftp_link *link, const char *from, const char *to)
{
    if (link->has_posix_rename) {
        begin_request(link, PACKET_EXTENDED);
        put_string(link, slice_of(POSIX_RENAME));
        put_path(link, from);
        put_path(link, to);
        if (!failed(ask_for_ok(link, "rename", from))) {
            return OK;
        }
    }
    /* Some servers offer the extension, and then refuse it. */
    begin_request(link, PACKET_RENAME);
    put_path(link, from);
    put_path(link, to);
    return ask_for_ok(link, "rename", from);
}

/* ---- Reading and writing ---- */

/* A read or write in flight. */
struct block {
    uint32_t id;
    uint64_t offset;
    size_t size;
};

struct flight {
    struct sftp_link *link;
    struct sftp_transfer transfer;
    /* PACKET_READ or PACKET_WRITE. */
    enum packet_type type;
    struct handle handle;
    struct block blocks[BLOCKS_MAX];
    size_t block_count;
    char bytes[BLOCK_SIZE];
};

static struct status request_block(struct flight *flight, uint64_t offset, size_t size)
{
    struct sftp_link *link = flight->link;
    if (flight->type == PACKET_WRITE) {
        const struct status status =
            flight->transfer.on_bytes(flight->transfer.context, offset, flight->bytes, size);
        if (failed(status)) {
            return status;
        }
    }
    begin_request(link, flight->type);
    put_handle(link, &flight->handle);
    put_u32(link, (uint32_t)(offset >> 32U));
    put_u32(link, (uint32_t)offset);
    put_u32(link, (uint32_t)size);
    put(link, flight->bytes, flight->type == PACKET_WRITE ? size : 0);
    flight->blocks[flight->block_count++] = (struct block){link->last_id, offset, size};
    return OK;
}

/* A server may give fewer bytes than were asked for, also within a file. */
static struct status on_read(struct flight *flight, struct block block, struct answer *answer)
{
    struct sftp_transfer *transfer = &flight->transfer;
    if (has_result(answer, RESULT_EOF)) {
        transfer->to = number_min(transfer->to, block.offset);
        return OK;
    }
    if (answer->type != PACKET_DATA) {
        return explain(flight->link, answer, "read", transfer->path);
    }
    const struct slice data = take_string(answer);
    if (data.size == 0 || data.size > block.size) {
        return reject_answer(flight->link);
    }
    memcpy(flight->bytes, data.data, data.size);
    const struct status status =
        transfer->on_bytes(transfer->context, block.offset, flight->bytes, data.size);
    if (failed(status) || data.size == block.size) {
        return status;
    }
    return request_block(flight, block.offset + data.size, block.size - data.size);
}

/* Answers may come in any order. */
static struct status await_block(struct flight *flight, struct answer *answer, struct block *out)
{
    const struct status status = receive(flight->link, answer);
    for (size_t i = 0; !failed(status) && i < flight->block_count; i++) {
        if (flight->blocks[i].id == answer->id) {
            *out = flight->blocks[i];
            flight->blocks[i] = flight->blocks[--flight->block_count];
            return OK;
        }
    }
    return reject_answer(flight->link);
}

/* After a failure, the answers to the blocks in flight are still awaited, so that the link remains usable. */
static struct status transfer_blocks(struct flight *flight)
{
    struct status status = OK;
    uint64_t offset = flight->transfer.from;
    for (;;) {
        struct answer answer;
        struct block block = {0};
        while (!failed(status) && offset < flight->transfer.to &&
               flight->block_count < BLOCKS_MAX) {
            const size_t size = number_min(flight->transfer.to - offset, BLOCK_SIZE);
            status = request_block(flight, offset, size);
            offset += size;
        }
        if (flight->block_count == 0) {
            return status;
        }
        if (failed(await_block(flight, &answer, &block))) {
            return flight->link->broken;
        }
        if (!failed(status) && flight->type == PACKET_READ) {
            status = on_read(flight, block, &answer);
        } else if (!failed(status) && !has_result(&answer, RESULT_OK)) {
            status = explain(flight->link, &answer, "write", flight->transfer.path);
        }
    }
}

static struct status open_file(struct flight *flight, uint32_t flags)
{
    struct sftp_link *link = flight->link;
    const bool creates = (flags & OPEN_CREATE) != 0;
    begin_request(link, PACKET_OPEN);
    put_path(link, flight->transfer.path);
    put_u32(link, flags);
    put_u32(link, creates ? HAS_MODE : 0);
    if (creates) {
        put_u32(link, 0600);
    }
    return ask_for_handle(link, creates ? "make" : "open", flight->transfer.path, &flight->handle);
}

struct status sftp_read(struct sftp_link *link, struct sftp_transfer *transfer)
{
    struct flight flight = {.link = link, .transfer = *transfer, .type = PACKET_READ};
    struct status status = open_file(&flight, OPEN_READ);
    if (failed(status)) {
        return status;
    }
    status = transfer_blocks(&flight);
    transfer->to = flight.transfer.to;
    (void)failed(close_handle(link, &flight.handle, transfer->path));
    return status;
}

static struct status sync_file(struct flight *flight)
{
    struct sftp_link *link = flight->link;
    struct answer answer;
    if (!link->has_fsync) {
        return OK;
    }
    begin_request(link, PACKET_EXTENDED);
    put_string(link, slice_of(FSYNC));
    put_handle(link, &flight->handle);
    const struct status status = ask(link, &answer);
    if (failed(status) || has_result(&answer, RESULT_OK) ||
        has_result(&answer, RESULT_UNSUPPORTED)) {
        return status;
    }
    return explain(link, &answer, "sync", flight->transfer.path);
}

struct status sftp_write(struct sftp_link *link, const struct sftp_transfer *transfer)
{
    struct flight flight = {.link = link, .transfer = *transfer, .type = PACKET_WRITE};
    struct status written = open_file(
        &flight, transfer->from == 0 ? OPEN_WRITE | OPEN_CREATE | OPEN_TRUNCATE : OPEN_WRITE);
    if (failed(written)) {
        return written;
    }
    written = transfer_blocks(&flight);
    const struct status synced = failed(written) ? OK : sync_file(&flight);
    const struct status closed = close_handle(link, &flight.handle, transfer->path);
    if (failed(link->broken)) {
        return link->broken;
    }
    if (failed(synced) || failed(closed)) {
        return fail(STATUS_CORRUPT, "%s", failed(synced) ? synced.message : closed.message);
    }
    return written;
}
