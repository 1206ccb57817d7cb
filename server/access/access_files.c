/*
 * Writing and reading the files of the access log.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "access_files.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "access_cover.h"
#include "base/clock.h"
#include "base/file.h"
#include "protocol/protocol.h"

#define FILE_SIZE (1U << 20U) /* After so many bytes the next file begins. */
#define FILE_SIZE_MAX (2U << 20U)
#define FILES_MIN 8U /* So that no deletion takes more than an eighth. */
#define PATH_SIZE (ACCESS_FOLDER_SIZE + 32)
#define POSITIONS_PER_MS 1000U
#define ENTRY_OVERHEAD 256U /* Bytes of keys, numbers and words. */
#define LOST "lost"
#define DELETED "deleted"

/* ---- Lines ---- */

/* Each field of the table becomes a member, unless it is zero. */
static bool print_line(struct buffer *out, const struct rpc_access *entry)
{
    json_t *line = json_object();
    bool good = line != NULL;
    for (size_t i = 0; good && i < rpc_access_codec.field_count; i++) {
        const struct codec_field *field = &rpc_access_codec.fields[i];
        const void *member = (const char *)entry + field->offset;
        const uint64_t *number = member;
        const struct slice *text = member;
        if (field->kind == CODEC_U64 && *number != 0) {
            good = json_object_set_new(line, field->name, json_integer((json_int_t)*number)) == 0;
        } else if (field->kind == CODEC_TEXT && text->size > 0) {
            good =
                json_object_set_new(line, field->name, json_stringn(text->data, text->size)) == 0;
        }
    }
    const size_t size = good ? json_dumpb(line, NULL, 0, JSON_COMPACT) : 0;
    buffer_reserve(out, size + 1);
    good = size > 0 && json_dumpb(line, out->data + out->size, size, JSON_COMPACT) == size;
    if (good) {
        out->data[out->size + size] = '\n';
        out->size += size + 1;
    }
    json_decref(line);
    return good;
}

/* The texts borrow from `line`, and each has a zero byte after it. False if it is no entry. */
static bool parse_line(const json_t *line, struct rpc_access *out)
{
    *out = (struct rpc_access){0};
    for (size_t i = 0; i < rpc_access_codec.field_count; i++) {
        const struct codec_field *field = &rpc_access_codec.fields[i];
        const json_t *value = json_object_get(line, field->name);
        void *member = (char *)out + field->offset;
        const uint64_t number = (uint64_t)json_integer_value(value);
        const struct slice text = slice_of(json_is_string(value) ? json_string_value(value) : "");
        if ((field->kind == CODEC_U64 ? number : text.size) > field->limit) {
            return false;
        }
        if (field->kind == CODEC_U64) {
            *(uint64_t *)member = number;
        } else {
            *(struct slice *)member = text;
        }
    }
    return out->position > 0 && out->action.size > 0;
}

/* Take the last line off `*rest`, which is not empty. NULL if it is no entry. */
static json_t *take_last_line(struct slice *rest, struct rpc_access *out)
{
    const char *text = rest->data;
    const char *before = memrchr(text, '\n', rest->size - 1);
    const size_t start = before == NULL ? 0 : (size_t)(before - text) + 1;
    json_t *line = json_loadb(text + start, rest->size - start, 0, NULL);
    rest->size = start;
    if (!parse_line(line, out)) {
        json_decref(line);
        return NULL;
    }
    return line;
}

size_t access_entry_size(const struct rpc_access *entry)
{
    return ENTRY_OVERHEAD + entry->node.size + entry->actor.size + entry->origin.size +
           entry->target.size;
}

/* ---- The folder ---- */

/* The files, oldest first. */
struct listing {
    struct dirent **names;
    size_t count;
};

static int is_log_file(const struct dirent *entry)
{
    return strspn(entry->d_name, "0123456789") == 19 &&
           fnmatch("*[0-9].jsonl", entry->d_name, 0) == 0;
}

static struct status listing_open(const struct access_files *files, struct listing *out)
{
    *out = (struct listing){0};
    const int count = scandir(files->folder, &out->names, is_log_file, alphasort);
    out->count = count < 0 ? 0 : (size_t)count;
    return count >= 0 || errno == ENOENT ? OK : fail_errno(errno, "read %s", files->folder);
}

static void listing_close(struct listing *listing)
{
    for (size_t i = 0; i < listing->count; i++) {
        free(listing->names[i]);
    }
    free((void *)listing->names);
}

static uint64_t listing_at(const struct listing *listing, size_t index)
{
    return strtoull(listing->names[index]->d_name, NULL, 10);
}

static const char *path_of(const struct access_files *files, uint64_t name, char out[PATH_SIZE])
{
    (void)snprintf(out, PATH_SIZE, "%s/%019llu.jsonl", files->folder, (unsigned long long)name);
    return out;
}

static uint64_t size_of(const struct access_files *files, uint64_t name)
{
    char path[PATH_SIZE];
    struct stat status;
    return stat(path_of(files, name, path), &status) == 0 ? (uint64_t)status.st_size : 0;
}

/* Entries below this position were deleted. */
static uint64_t read_deleted(const struct access_files *files)
{
    char path[PATH_SIZE];
    char text[32] = "";
    struct buffer bytes = {0};
    (void)snprintf(path, sizeof path, "%s/" DELETED, files->folder);
    if (!failed(file_read(path, sizeof text - 1, &bytes))) {
        (void)slice_to_text(buffer_slice(&bytes), text, sizeof text);
    }
    buffer_release(&bytes);
    return strtoull(text, NULL, 10);
}

/* ---- Writing ---- */

static uint64_t file_size_of(const struct access_files *files)
{
    return files->size_max / FILES_MIN < FILE_SIZE ? files->size_max / FILES_MIN : FILE_SIZE;
}

/* Find the last position, so that a clock that went back keeps the order. */
static struct status resume(struct access_files *files)
{
    struct listing listing;
    struct buffer text = {0};
    char path[PATH_SIZE];
    struct status status = listing_open(files, &listing);
    if (listing.count > 0) {
        const uint64_t name = listing_at(&listing, listing.count - 1);
        const bool is_read = !failed(file_read(path_of(files, name, path), FILE_SIZE_MAX, &text));
        struct slice rest = buffer_slice(&text);
        struct rpc_access last;
        json_t *line = NULL;
        while (line == NULL && rest.size > 0) {
            line = take_last_line(&rest, &last);
        }
        const bool is_plausible = line != NULL && last.position < INT64_MAX / 2;
        files->position = is_plausible && last.position > name ? last.position : name;
        /* Nothing is appended to half a line. */
        files->newest = is_read && text.size > 0 && text.data[text.size - 1] == '\n' ? name : 0;
        json_decref(line);
    }
    buffer_release(&text);
    listing_close(&listing);
    return status;
}

/* Delete the oldest files until a new one, which will have this name, fits. */
static struct status make_room(const struct access_files *files, uint64_t next)
{
    struct listing listing;
    char path[PATH_SIZE];
    char text[32];
    uint64_t size = file_size_of(files);
    struct status status = listing_open(files, &listing);
    size_t first = listing.count;
    while (first > 0) {
        size += size_of(files, listing_at(&listing, first - 1));
        if (size > files->size_max) {
            break;
        }
        first--;
    }
    if (first > 0) {
        (void)decimal_write(first < listing.count ? listing_at(&listing, first) : next, text);
        (void)snprintf(path, sizeof path, "%s/" DELETED, files->folder);
        status = file_write(path, slice_of(text));
    }
    for (size_t i = 0; i < first && !failed(status); i++) {
        if (unlink(path_of(files, listing_at(&listing, i), path)) != 0) {
            status = fail_errno(errno, "delete %s", path);
        }
    }
    listing_close(&listing);
    return status;
}

/* Append all of the lines, or none. `first` is the position of the first. */
static struct status write_lines(struct access_files *files, struct slice lines, uint64_t first)
{
    char path[PATH_SIZE];
    uint64_t size = files->newest == 0 ? 0 : size_of(files, files->newest);
    const bool is_new = size == 0 || size >= file_size_of(files);
    struct status status = is_new ? file_make_folder(files->folder) : OK;
    if (is_new && !failed(status)) {
        status = make_room(files, first);
        files->newest = first;
        size = 0;
    }
    if (failed(status)) {
        return status;
    }
    const int fd =
        open(path_of(files, files->newest, path), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    if (fd < 0) {
        return fail_errno(errno, "open %s", path);
    }
    status = file_write_all(fd, lines);
    if (!failed(status) && fdatasync(fd) != 0) {
        status = fail_errno(errno, "sync %s", path);
    }
    if (!failed(status) && is_new) {
        status = file_sync_folder(files->folder);
    }
    if (failed(status) && (is_new ? unlink(path) : ftruncate(fd, (off_t)size)) != 0) {
        files->newest = 0;
    }
    (void)close(fd);
    return status;
}

/* Lines that are written together. After a failure, entries are only counted. */
struct chunk {
    struct buffer lines;
    uint64_t first;
    /* Entries, with those that a line about lost ones stands for. */
    uint64_t count;
    uint64_t lost;
    struct status status;
};

static void add_line(struct access_files *files, struct chunk *chunk, struct rpc_access *entry,
                     uint64_t count)
{
    const uint64_t by_clock = entry->at_ms * POSITIONS_PER_MS;
    chunk->count += count;
    if (failed(chunk->status)) {
        return;
    }
    files->position = by_clock > files->position ? by_clock : files->position + 1;
    entry->position = files->position;
    chunk->first = chunk->lines.size == 0 ? entry->position : chunk->first;
    if (!print_line(&chunk->lines, entry)) {
        chunk->status = fail(STATUS_NO_MEMORY, "write a line");
    }
}

static void write_chunk(struct access_files *files, struct chunk *chunk)
{
    if (chunk->count > 0 && !failed(chunk->status)) {
        chunk->status = write_lines(files, buffer_slice(&chunk->lines), chunk->first);
    }
    chunk->lost += failed(chunk->status) ? chunk->count : 0;
    chunk->count = 0;
    buffer_clear(&chunk->lines);
}

struct status access_files_append(struct access_files *files, struct slice entries, uint64_t *lost)
{
    struct arena arena = {0};
    struct chunk chunk = {.status = files->position == 0 ? resume(files) : OK};
    char count[32];
    (void)decimal_write(*lost, count);
    struct rpc_access entry = {
        .at_ms = clock_now_ms(), .action = slice_of(LOST), .target = slice_of(count)};
    if (*lost > 0) {
        add_line(files, &chunk, &entry, *lost);
    }
    while (entries.size > 0 &&
           !failed(codec_decode_next(&rpc_access_codec, CODEC_TAGS, &entries, &arena, &entry))) {
        add_line(files, &chunk, &entry, 1);
        if (chunk.lines.size >= file_size_of(files) / 4) {
            write_chunk(files, &chunk);
        }
    }
    write_chunk(files, &chunk);
    buffer_release(&chunk.lines);
    arena_release(&arena);
    *lost = chunk.lost;
    return chunk.status;
}

/* ---- Reading ---- */

struct scan {
    const struct rpc_access_query *query;
    const struct access_reading *reading;
    struct arena *arena;
    struct rpc_accesses *page;
    /* Of the query, with a zero byte. */
    char actor[RPC_ACTOR_SIZE_MAX + 1];
    char text[RPC_TEXT_SIZE_MAX + 1];
    size_t size;
    uint64_t lost;
    uint64_t lost_at_ms;
    uint64_t damaged;
};

static bool matches(const struct scan *scan, const struct rpc_access *entry)
{
    const struct rpc_access_query *query = scan->query;
    return (query->until_ms == 0 || entry->at_ms < query->until_ms) &&
           (query->action.size == 0 || slice_equal(query->action, entry->action)) &&
           strcasestr(entry->actor.data, scan->actor) != NULL &&
           (strcasestr(entry->target.data, scan->text) != NULL ||
            access_covers(entry->target.data, scan->text));
}

static struct status take_entry(struct scan *scan, struct rpc_access *entry)
{
    struct rpc_accesses *page = scan->page;
    struct rpc_access *entries = page->entries.items;
    size_t size;
    if ((scan->query->before != 0 && entry->position >= scan->query->before) ||
        entry->at_ms < scan->query->since_ms) {
        return OK;
    }
    if (slice_equal(entry->action, slice_of(LOST))) {
        scan->lost += strtoull(entry->target.data, NULL, 10);
        scan->lost_at_ms = scan->lost_at_ms == 0 ? entry->at_ms : scan->lost_at_ms;
        return OK;
    }
    if (!matches(scan, entry)) {
        return OK;
    }
    if (page->entries.count == scan->query->limit || scan->size > ACCESS_PAGE_SIZE_MAX) {
        page->next = entries[page->entries.count - 1].position;
        return OK;
    }
    entry->node = scan->reading->node;
    scan->size += access_entry_size(entry);
    entries[page->entries.count] = *entry;
    return codec_keep(&rpc_access_codec, &entries[page->entries.count++], scan->arena, &size);
}

static struct status scan_file(struct scan *scan, const char *path)
{
    struct buffer text = {0};
    struct status status = file_read(path, FILE_SIZE_MAX, &text);
    struct slice rest = buffer_slice(&text);
    while (!failed(status) && rest.size > 0 && scan->page->next == 0) {
        struct rpc_access entry;
        json_t *line = take_last_line(&rest, &entry);
        scan->damaged += line == NULL;
        status = line == NULL ? OK : take_entry(scan, &entry);
        json_decref(line);
    }
    buffer_release(&text);
    return status;
}

static struct status scan_files(struct scan *scan, const struct access_files *files)
{
    const struct rpc_access_query *query = scan->query;
    struct listing listing;
    char path[PATH_SIZE];
    struct status status = listing_open(files, &listing);
    for (size_t i = listing.count; i-- > 0 && !failed(status) && scan->page->next == 0;) {
        const uint64_t name = listing_at(&listing, i);
        if (query->before != 0 && name >= query->before) {
            continue;
        }
        status = scan_file(scan, path_of(files, name, path));
        /* No entry's time is above its position, so the older files are before the period. */
        if (name / POSITIONS_PER_MS < query->since_ms) {
            break;
        }
        if (i > 0 && scan->page->next == 0 && clock_monotonic_ms() >= scan->reading->end_at_ms) {
            scan->page->next = name;
        }
    }
    listing_close(&listing);
    return status;
}

static void add_gap(struct scan *scan, const char *cause, uint64_t at_ms, uint64_t count)
{
    struct rpc_access_gap *gaps = scan->page->gaps.items;
    gaps[scan->page->gaps.count++] = (struct rpc_access_gap){
        .node = scan->reading->node, .cause = slice_of(cause), .at_ms = at_ms, .count = count};
}

struct status access_files_read(const struct access_files *files,
                                const struct access_reading *reading, struct arena *arena,
                                struct rpc_accesses *out)
{
    struct scan scan = {.query = &reading->query,
                        .reading = reading,
                        .arena = arena,
                        .page = out,
                        .lost = reading->lost,
                        .lost_at_ms = reading->lost > 0 ? clock_now_ms() : 0};
    *out = (struct rpc_accesses){
        .entries.items = arena_alloc(arena, reading->query.limit, sizeof(struct rpc_access)),
        .gaps.items = arena_alloc(arena, RPC_ACCESS_NODE_GAPS_MAX, sizeof(struct rpc_access_gap)),
    };
    (void)slice_to_text(reading->query.actor, scan.actor, sizeof scan.actor);
    (void)slice_to_text(reading->query.text, scan.text, sizeof scan.text);
    const struct status status = scan_files(&scan, files);
    const uint64_t deleted_ms = read_deleted(files) / POSITIONS_PER_MS;
    if (files->size_max == 0) {
        add_gap(&scan, "off", 0, 0);
    }
    if (out->next == 0 && deleted_ms > 0 && deleted_ms >= reading->query.since_ms) {
        add_gap(&scan, DELETED, deleted_ms, 0);
    }
    if (scan.lost > 0) {
        add_gap(&scan, LOST, scan.lost_at_ms, scan.lost);
    }
    if (scan.damaged > 0) {
        add_gap(&scan, "damaged", 0, scan.damaged);
    }
    return status;
}
