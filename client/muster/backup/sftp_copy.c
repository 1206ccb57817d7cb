/*
 * Uploads that are read back, and downloads into memory.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "sftp_copy.h"

#include <stdio.h>

#include "base/number.h"
#include "protocol/snapshot.h"

#define PART_PATH_SIZE (SFTP_PATH_SIZE + sizeof SFTP_PART_SUFFIX)

static void advance(struct sftp_meter *meter, uint64_t halves)
{
    if (meter != NULL) {
        meter->done_halves += halves;
        progress_measure(&meter->progress, meter->what, meter->done_halves / 2, meter->total_size);
    }
}

/* ---- Uploads ---- */

struct sending {
    struct sftp_link *link;
    const struct sftp_upload *upload;
    char part[PART_PATH_SIZE];
    /* What a block that is read back must equal. */
    struct buffer expected;
};

static struct status give_bytes(void *context, uint64_t offset, void *bytes, size_t size)
{
    const struct sftp_upload *upload = ((const struct sending *)context)->upload;
    advance(upload->meter, size);
    if (upload->bytes != NULL) {
        memcpy(bytes, (const char *)upload->bytes + offset, size);
        return OK;
    }
    const struct status status = snapshot_read_at(upload->fd, bytes, size, offset);
    return failed(status) ? wrap(status, "read the backup on this host") : OK;
}

static struct status explain_difference(const struct sending *sending)
{
    return fail(STATUS_CORRUPT, "%.170s was read back, and differs from what was sent",
                sending->part);
}

static struct status compare_bytes(void *context, uint64_t offset, void *bytes, size_t size)
{
    struct sending *sending = context;
    if (offset + size > sending->upload->size) {
        return explain_difference(sending);
    }
    buffer_reserve(&sending->expected, size);
    const struct status status = give_bytes(sending, offset, sending->expected.data, size);
    if (!failed(status) && memcmp(sending->expected.data, bytes, size) != 0) {
        return explain_difference(sending);
    }
    return status;
}

static struct status write_and_compare(struct sending *sending, uint64_t from)
{
    const uint64_t size = sending->upload->size;
    /* The byte beyond the end shows a part that is too long. */
    struct sftp_transfer reading = {sending->part, 0, size + 1, compare_bytes, sending};
    advance(sending->upload->meter, from);
    struct status status = sftp_write(
        sending->link, &(struct sftp_transfer){sending->part, from, size, give_bytes, sending});
    if (!failed(status)) {
        status = sftp_read(sending->link, &reading);
    }
    return !failed(status) && reading.to != size ? explain_difference(sending) : status;
}

static struct status provide_part(struct sending *sending)
{
    const struct sftp_upload *upload = sending->upload;
    /* A refused write leaves a hole among those that were in flight, so they are repeated. */
    const uint64_t from = number_minus(upload->part_size, SFTP_WINDOW_SIZE);
    if (from > 0 && upload->part_size <= upload->size) {
        const uint64_t halves = upload->meter != NULL ? upload->meter->done_halves : 0;
        if (!failed(write_and_compare(sending, from))) {
            return OK;
        }
        if (upload->meter != NULL) {
            upload->meter->done_halves = halves;
        }
    }
    /* Some servers overwrite no file. */
    if (upload->part != NULL) {
        (void)failed(sftp_remove(sending->link, sending->part));
    }
    return write_and_compare(sending, 0);
}

/* The first rename may be refused because the path exists, or for any other reason. So the old file makes way only once
 * the part has been seen to move, and is removed last. */
static struct status put_in_place(struct sftp_link *link, const char *part, const char *path)
{
    char moved[PART_PATH_SIZE + sizeof SFTP_PART_SUFFIX];
    char old[sizeof moved + sizeof SFTP_PART_SUFFIX];
    (void)snprintf(moved, sizeof moved, "%s" SFTP_PART_SUFFIX, part);
    (void)snprintf(old, sizeof old, "%s" SFTP_PART_SUFFIX, moved);
    struct status status = sftp_rename(link, part, path);
    if (!failed(status) || failed(sftp_rename(link, part, moved))) {
        return status;
    }
    (void)failed(sftp_rename(link, path, old));
    status = sftp_rename(link, moved, path);
    (void)failed(failed(status) ? sftp_rename(link, old, path) : sftp_remove(link, old));
    return status;
}

struct status sftp_upload(struct sftp_link *link, const struct sftp_upload *upload)
{
    struct sending sending = {.link = link, .upload = upload};
    if (upload->part != NULL) {
        (void)snprintf(sending.part, sizeof sending.part, "%s", upload->part);
    } else {
        (void)snprintf(sending.part, sizeof sending.part, "%s" SFTP_PART_SUFFIX, upload->path);
    }
    const struct status status = provide_part(&sending);
    buffer_release(&sending.expected);
    if (!failed(status)) {
        return put_in_place(link, sending.part, upload->path);
    }
    /* After a failed sync, the server's cache may still give bytes that its disk lacks. */
    if (upload->part == NULL || status.code == STATUS_CORRUPT) {
        (void)failed(sftp_remove(link, sending.part));
    }
    return status;
}

/* ---- Downloads ---- */

struct fetching {
    const struct sftp_download *download;
    struct buffer *out;
};

static struct status keep_bytes(void *context, uint64_t offset, void *bytes, size_t size)
{
    const struct fetching *fetching = context;
    memcpy(fetching->out->data + (offset - fetching->download->from), bytes, size);
    advance(fetching->download->meter, 2 * (uint64_t)size);
    return OK;
}

struct status sftp_download(struct sftp_link *link, const struct sftp_download *download,
                            struct buffer *out)
{
    struct fetching fetching = {download, out};
    struct sftp_transfer transfer = {download->path, download->from,
                                     download->from + download->size, keep_bytes, &fetching};
    buffer_clear(out);
    if (!buffer_try_reserve(out, download->size)) {
        return fail(STATUS_NO_MEMORY, "read %.200s", download->path);
    }
    const struct status status = sftp_read(link, &transfer);
    if (!failed(status)) {
        out->size = transfer.to - download->from;
    }
    return status;
}

bool sftp_is_refusal(struct status status)
{
    return status.code == STATUS_IO || status.code == STATUS_NOT_FOUND;
}
