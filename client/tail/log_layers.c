/*
 * A stack of layers. Each has one chunk, which it fills from the chunks of the layer below.
 *
 * libarchive reads zip and tar, one of them in each layer. Compression is left to log_codec.h.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "log_layers.h"

#include <archive.h>
#include <archive_entry.h>
#include <errno.h>
#include <locale.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/alloc.h"
#include "log_codec.h"
#include "member_name.h"
#include "parse/line_reader.h"
#include "parse/text_scan.h"
#include "parse/utf16.h"
#include "zip_end.h"

#define TAR_BLOCK_SIZE 512

struct layer {
    struct log_layers *all;
    struct layer *source; /* NULL: it is the file. */
    enum log_kind kind;
    /* Writes up to `size` bytes; 0 at the end, or with a problem. */
    size_t (*produce)(struct layer *layer, char *out, size_t size);
    size_t path_size; /* Of the member that it unpacks. */

    char *chunk;
    size_t size;
    bool is_held; /* The chunk was looked at, and is given again. */
    bool is_over;
    struct status problem;
    bool is_reported;

    struct slice input; /* What is left of the source's chunk. */
    bool is_input_over;
    uint64_t offset; /* In the file; of any other layer, the bytes that libarchive was given. */
    struct archive *archive;
    struct buffer tail; /* The last bytes of a zip file. */
    bool has_entry;
    bool is_fatal;           /* The archive has no further member. */
    struct log_codec *codec; /* NULL: between streams. */
    struct utf16_reader utf16;
};

struct log_layers {
    int file;
    uint64_t file_size;
    bool enters_archives;
    const char *charset;
    bool is_begun;
    bool is_exhausted; /* A limit was reached: nothing more is read. */
    struct layer stack[1 + LOG_LAYERS_DEPTH_MAX];
    uint64_t totals[1 + LOG_LAYERS_DEPTH_MAX]; /* Bytes that all layers at a place gave. */
    size_t depth;                              /* The place of the top one. */
    size_t member_count;
    locale_t utf8; /* libarchive converts names to the locale's code page, or drops them. */
    char path[LOG_LAYERS_PATH_SIZE];
    uint64_t mtime_ms;
    char chunks[1 + LOG_LAYERS_DEPTH_MAX][LOG_LAYERS_CHUNK_SIZE];
};

static struct layer *top(struct log_layers *layers)
{
    return &layers->stack[layers->depth];
}

static void count_bytes(struct layer *layer)
{
    struct log_layers *all = layer->all;
    uint64_t *total = &all->totals[layer - all->stack];
    if (layer->source != NULL && *total > LOG_LAYERS_FREE_SIZE &&
        *total / LOG_LAYERS_RATIO_MAX > all->file_size) {
        layer->problem =
            fail(STATUS_CORRUPT, "it unpacks to more than %u times its size", LOG_LAYERS_RATIO_MAX);
        layer->size = 0;
        layer->is_over = true;
        all->is_exhausted = true;
    }
    *total += layer->size;
}

static struct slice read_layer(struct layer *layer)
{
    if (layer->is_held) {
        layer->is_held = false;
        return (struct slice){layer->chunk, layer->size};
    }
    layer->size = 0;
    while (!layer->is_over && LOG_LAYERS_CHUNK_SIZE - layer->size >= UTF16_UNIT_TEXT_SIZE_MAX) {
        size_t got =
            layer->produce(layer, layer->chunk + layer->size, LOG_LAYERS_CHUNK_SIZE - layer->size);
        layer->size += got;
        layer->is_over = got == 0 || failed(layer->problem);
    }
    if (failed(layer->problem) && !layer->is_input_over) {
        layer->size = 0; /* The damage may lie anywhere in it. */
    }
    if (layer->size > 0) {
        count_bytes(layer);
    }
    return (struct slice){layer->chunk, layer->size};
}

/* False at the end of the source. */
static bool has_input(struct layer *layer)
{
    if (layer->input.size == 0) {
        layer->input = read_layer(layer->source);
    }
    layer->is_input_over = layer->input.size == 0;
    return !layer->is_input_over;
}

/* ------------------------------------------------------------------------ file, UTF-16, compression */

static size_t produce_file(struct layer *layer, char *out, size_t size)
{
    ssize_t got = pread(layer->all->file, out, size, (off_t)layer->offset);
    if (got < 0) {
        layer->problem = fail_errno(errno, "read a log");
        return 0;
    }
    layer->offset += (uint64_t)got;
    return (size_t)got;
}

static size_t produce_utf16(struct layer *layer, char *out, size_t size)
{
    size_t done = 0;
    while (size - done >= UTF16_UNIT_TEXT_SIZE_MAX && has_input(layer)) {
        const unsigned char *bytes = layer->input.data;
        done += utf16_take_byte(&layer->utf16, bytes[0], out + done);
        layer->input = (struct slice){bytes + 1, layer->input.size - 1};
    }
    return done;
}

/* What was unpacked is sound, as it is in a truncated file. */
static void refuse_rest(struct layer *layer)
{
    layer->problem = fail(STATUS_CORRUPT, "it is %s, but other data follows, which is not read",
                          log_kind_name(layer->kind));
    layer->is_input_over = true;
}

/* Behind a stream: whether another one follows. Zeros are padding. */
static bool has_next_stream(struct layer *layer)
{
    while (has_input(layer) && *(const char *)layer->input.data == '\0') {
        layer->input = (struct slice){(const char *)layer->input.data + 1, layer->input.size - 1};
    }
    if (layer->input.size > 0 &&
        !log_codec_may_begin(layer->kind, *(const unsigned char *)layer->input.data)) {
        refuse_rest(layer);
    }
    return !layer->is_input_over;
}

/* Like gzip itself, this reads streams that were joined. */
static size_t produce_decoded(struct layer *layer, char *out, size_t size)
{
    size_t got = 0;
    while (got == 0 && !failed(layer->problem) &&
           (layer->codec != NULL || has_next_stream(layer))) {
        enum log_codec_outcome outcome = LOG_CODEC_NO_MEMORY;
        const bool has_more = has_input(layer);
        if (layer->codec == NULL) {
            layer->codec = log_codec_create(layer->kind);
        }
        if (layer->codec != NULL) {
            got = size;
            outcome = log_codec_run(layer->codec, &layer->input, out, &got);
        }
        const char *name = log_kind_name(layer->kind);
        if (outcome == LOG_CODEC_END) {
            log_codec_destroy(layer->codec);
            layer->codec = NULL;
        } else if (outcome == LOG_CODEC_NO_MEMORY) {
            layer->problem = fail(STATUS_NO_MEMORY, "unpack a log");
        } else if (outcome == LOG_CODEC_DAMAGED) {
            layer->problem = fail(STATUS_CORRUPT, "it is %s, and damaged", name);
            layer->is_input_over = false;
        } else if (got == 0 && !has_more) {
            layer->problem = fail(STATUS_CORRUPT, "it is %s, and truncated", name);
        }
    }
    return got;
}

/* -------------------------------------------------------------------------------------- libarchive */

static struct status problem_of(struct layer *layer)
{
    const char *text = archive_error_string(layer->archive);
    if (layer->is_input_over || text == NULL || !text_is_clean(slice_of(text))) {
        text = layer->is_input_over ? "it is truncated" : "it is damaged";
    }
    return fail(STATUS_CORRUPT, "it is %s, and cannot be unpacked: %s", log_kind_name(layer->kind),
                text);
}

/* A zip file's directory stands at its end. Within another layer, its members are read as they come. */
static bool can_seek(const struct layer *layer)
{
    return layer->kind == LOG_KIND_ZIP && layer->source->source == NULL;
}

static la_ssize_t on_read(struct archive *archive, void *context, const void **out)
{
    struct layer *layer = context;
    struct slice chunk = read_layer(layer->source);
    (void)archive;
    layer->is_input_over = chunk.size == 0;
    layer->offset += chunk.size;
    *out = chunk.data;
    if (layer->kind == LOG_KIND_ZIP && !can_seek(layer)) {
        if (layer->tail.size > ZIP_END_TAIL_SIZE) {
            buffer_consume(&layer->tail, layer->tail.size - ZIP_END_TAIL_SIZE);
        }
        buffer_append(&layer->tail, chunk.data, chunk.size);
    }
    return (la_ssize_t)chunk.size;
}

static la_int64_t on_seek(struct archive *archive, void *context, la_int64_t offset, int whence)
{
    struct layer *layer = context;
    struct layer *file = layer->source;
    int64_t base = whence == SEEK_END ? (int64_t)layer->all->file_size : 0;
    (void)archive;
    if (whence == SEEK_CUR) {
        base = (int64_t)file->offset;
    }
    if (offset < -base || offset > INT64_MAX / 2) {
        return ARCHIVE_FATAL;
    }
    file->offset = (uint64_t)(base + offset);
    file->is_held = false;
    file->is_over = false;
    layer->is_input_over = false;
    return base + offset;
}

static size_t produce_archive(struct layer *layer, char *out, size_t size)
{
    la_ssize_t got = archive_read_data(layer->archive, out, size);
    if (got < 0) {
        layer->problem = problem_of(layer);
        layer->is_fatal = got == ARCHIVE_FATAL;
    }
    return got < 0 ? 0 : (size_t)got;
}

/* Of zip files that were joined, libarchive reads only the last if it can seek, and else only the first. */
static struct status check_zip_end(struct layer *layer, uint64_t size)
{
    switch (zip_end_judge(buffer_slice(&layer->tail), size)) {
    case ZIP_END_SOUND: break;
    case ZIP_END_JOINED:
        return fail(STATUS_CORRUPT,
                    "it is several zip files that were joined; give each by itself");
    case ZIP_END_MISSING:
        return fail(STATUS_CORRUPT, "it is a zip archive, but its end is missing, or other data "
                                    "follows, which is not read");
    }
    return OK;
}

static struct status read_zip_tail(struct layer *layer)
{
    const uint64_t file_size = layer->all->file_size;
    const size_t size = file_size < ZIP_END_TAIL_SIZE ? (size_t)file_size : ZIP_END_TAIL_SIZE;
    buffer_reserve(&layer->tail, size);
    const ssize_t got = pread(layer->all->file, layer->tail.data, size, (off_t)(file_size - size));
    if (got < 0) {
        return fail_errno(errno, "read a log");
    }
    layer->tail.size = (size_t)got;
    return OK;
}

/* Before its first member. One without an end is read as far as it goes. */
static struct status check_zip_file(struct layer *layer)
{
    const uint64_t size = layer->all->file_size;
    struct status status = read_zip_tail(layer);
    if (failed(status) || zip_end_judge(buffer_slice(&layer->tail), size) == ZIP_END_MISSING) {
        return status;
    }
    return check_zip_end(layer, size);
}

/* Behind its last member. */
static struct status finish_zip(struct layer *layer)
{
    const void *bytes = NULL;
    la_ssize_t got = 0;
    if (can_seek(layer)) {
        return check_zip_end(layer, layer->all->file_size);
    }
    do {
        got = on_read(layer->archive, layer, &bytes);
    } while (got > 0);
    return got < 0 ? fail(STATUS_NO_MEMORY, "unpack a log") : check_zip_end(layer, layer->offset);
}

static int choose_decoder(struct archive *archive, enum log_kind kind)
{
    if (kind == LOG_KIND_ZIP) {
        return archive_read_support_format_zip(archive);
    }
    (void)archive_read_support_format_tar(archive);
    return archive_read_set_format_option(archive, "tar", "read_concatenated_archives", "1");
}

/* A tar file ends with blocks of zeros. libarchive does not miss them. */
static struct status finish_tar(struct layer *layer)
{
    if ((uint64_t)archive_read_header_position(layer->archive) + TAR_BLOCK_SIZE > layer->offset) {
        return fail(
            STATUS_CORRUPT,
            "it is a tar archive, and truncated: it has no end mark, so files may be missing");
    }
    return OK;
}

/* NULL at the end of the archive, or with a problem. */
static struct archive_entry *next_entry(struct layer *layer)
{
    struct archive_entry *entry = NULL;
    if (layer->is_fatal) {
        return NULL;
    }
    int outcome = archive_read_next_header(layer->archive, &entry);
    layer->is_over = outcome != ARCHIVE_OK && outcome != ARCHIVE_WARN;
    layer->is_fatal = layer->is_over;
    layer->is_held = false;
    layer->is_reported = false;
    layer->problem = layer->is_over && outcome != ARCHIVE_EOF ? problem_of(layer) : OK;
    if (outcome == ARCHIVE_EOF) {
        layer->problem = layer->kind == LOG_KIND_ZIP ? finish_zip(layer) : finish_tar(layer);
    }
    return layer->is_over ? NULL : entry;
}

static void open_archive(struct layer *layer)
{
    layer->produce = produce_archive;
    layer->archive = archive_read_new();
    if (layer->archive == NULL) {
        layer->problem = fail(STATUS_NO_MEMORY, "unpack a log");
    } else if (can_seek(layer)) {
        layer->problem = check_zip_file(layer);
    }
    if (!failed(layer->problem) &&
        (choose_decoder(layer->archive, layer->kind) != ARCHIVE_OK ||
         (can_seek(layer) &&
          archive_read_set_seek_callback(layer->archive, on_seek) != ARCHIVE_OK) ||
         archive_read_open(layer->archive, layer, NULL, on_read, NULL) != ARCHIVE_OK)) {
        layer->problem = problem_of(layer);
    }
    layer->is_fatal = failed(layer->problem);
}

/* ------------------------------------------------------------------------------------------- stack */

static void push(struct log_layers *layers, enum log_kind kind)
{
    struct layer *source = top(layers);
    layers->depth++;
    struct layer *layer = top(layers);
    *layer = (struct layer){.all = layers,
                            .source = source,
                            .kind = kind,
                            .path_size = strlen(layers->path),
                            .chunk = layers->chunks[layers->depth]};
    if (kind == LOG_KIND_UTF16_LE || kind == LOG_KIND_UTF16_BE) {
        layer->produce = produce_utf16;
        layer->utf16.is_big = kind == LOG_KIND_UTF16_BE;
    } else if (log_kind_class(kind) == LOG_CLASS_ARCHIVE) {
        open_archive(layer);
    } else {
        layer->produce = produce_decoded;
    }
    layer->is_over = layer->is_over || failed(layer->problem);
}

static void pop(struct log_layers *layers)
{
    struct layer *layer = top(layers);
    if (layer->archive != NULL) {
        (void)archive_read_free(layer->archive);
    }
    buffer_release(&layer->tail);
    log_codec_destroy(layer->codec);
    layers->depth--;
}

/* Take layers off the top one's text. False if it is an archive, whose members come next. */
static bool descend(struct log_layers *layers, struct log_member *out)
{
    for (;;) {
        struct layer *layer = top(layers);
        out->head = read_layer(layer);
        layer->is_held = true;
        const enum log_kind kind = log_kind_of_marks(out->head);
        const bool is_archive = log_kind_class(kind) == LOG_CLASS_ARCHIVE;
        if (kind == LOG_KIND_UNKNOWN || (is_archive && !layers->enters_archives)) {
            return true;
        }
        if (layers->depth == LOG_LAYERS_DEPTH_MAX) {
            layer->problem =
                fail(STATUS_CORRUPT, "it is packed more than %d times", LOG_LAYERS_DEPTH_MAX);
            layer->size = out->head.size = 0;
            layer->is_over = true;
            return true;
        }
        push(layers, kind);
        if (is_archive) {
            return false;
        }
    }
}

static void name_member(struct log_layers *layers, struct archive_entry *entry)
{
    const char *name = archive_entry_pathname(entry);
    struct slice rest = slice_of(name != NULL ? name : "?");
    struct buffer clean = {0};
    size_t size = top(layers)->path_size;
    while (slice_skip(&rest, "./") || slice_skip(&rest, "/")) {
    }
    buffer_append(&clean, "/", size > 0);
    member_name_append(&clean, slice_cut(rest, LOG_LAYERS_PATH_SIZE), layers->charset);
    (void)slice_to_text(slice_cut(buffer_slice(&clean), sizeof(layers->path) - size - 1),
                        layers->path + size, sizeof(layers->path) - size);
    buffer_release(&clean);
    const time_t mtime_s = archive_entry_mtime(entry);
    layers->mtime_ms = mtime_s < 0 ? 0 : (uint64_t)mtime_s * 1000;
}

/* Go to the next entry of the archive on top. False if there is none. */
static bool enter(struct log_layers *layers, struct archive_entry **out)
{
    struct layer *layer = top(layers);
    if (layers->utf8 == (locale_t)0) {
        layers->utf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0);
    }
    const locale_t usual = uselocale(layers->utf8);
    *out = next_entry(layer);
    if (*out != NULL) {
        name_member(layers, *out);
    }
    (void)uselocale(usual);
    if (*out != NULL && ++layers->member_count > LOG_LAYERS_MEMBERS_MAX) {
        layer->problem = fail(STATUS_CORRUPT, "it has more than %d files", LOG_LAYERS_MEMBERS_MAX);
        layers->is_exhausted = true;
        return false;
    }
    if (*out != NULL && archive_entry_is_encrypted(*out)) {
        layer->problem = fail(STATUS_CORRUPT, "it is encrypted; unpack it with its password");
        layer->is_over = true;
    }
    return *out != NULL;
}

/* What is skipped must count against the limit, and a checksum stands behind the data. */
static void drain(struct layer *layer)
{
    while (!layer->all->is_exhausted && read_layer(layer).size > 0) {
    }
}

/* Whether a layer has a problem that the caller has not heard of, and that no member accounts for. */
static bool find_damage(struct log_layers *layers, struct log_member *out)
{
    const struct layer *layer = layers->stack;
    while (layer != top(layers) && !failed(layer->problem)) {
        layer++;
    }
    if (!failed(layer->problem) || layer->is_reported) {
        return false;
    }
    layers->path[layer->path_size] = '\0';
    out->type = LOG_MEMBER_DAMAGE;
    return true;
}

/* Whether an entry of the archive on top is a member, and not a folder or another archive. */
static bool take_entry(struct log_layers *layers, struct archive_entry *entry,
                       struct log_member *out)
{
    if (archive_entry_filetype(entry) == AE_IFDIR) {
        return false;
    }
    if (archive_entry_filetype(entry) != AE_IFREG || archive_entry_hardlink(entry) != NULL) {
        out->type = LOG_MEMBER_SPECIAL;
        return true;
    }
    return descend(layers, out);
}

/* Leave the archive on top, and check the layers that it was packed in. True if one of them is damaged. */
static bool leave_archive(struct log_layers *layers, struct log_member *out)
{
    for (size_t i = layers->depth - 1; log_kind_class(layers->stack[i].kind) == LOG_CLASS_ENCODED;
         i--) {
        drain(&layers->stack[i]);
    }
    if (find_damage(layers, out)) {
        return true;
    }
    pop(layers);
    return false;
}

static bool advance(struct log_layers *layers, struct log_member *out)
{
    while (layers->depth > 0 && !layers->is_exhausted) {
        struct layer *layer = top(layers);
        struct archive_entry *entry = NULL;
        if (log_kind_class(layer->kind) != LOG_CLASS_ARCHIVE) {
            pop(layers);
            continue;
        }
        if (layer->has_entry && !can_seek(layer)) {
            drain(layer);
        }
        layer->has_entry = !layers->is_exhausted && enter(layers, &entry);
        if (layer->has_entry ? take_entry(layers, entry, out) : leave_archive(layers, out)) {
            return true;
        }
    }
    return false;
}

bool log_layers_next(struct log_layers *layers, struct log_member *out)
{
    const bool is_first = !layers->is_begun;
    *out = (struct log_member){.type = LOG_MEMBER_FILE, .path = layers->path};
    layers->is_begun = true;
    const bool is_found = (is_first && descend(layers, out)) || advance(layers, out) ||
                          (layers->is_exhausted && find_damage(layers, out));
    out->mtime_ms = layers->mtime_ms;
    if (out->type != LOG_MEMBER_FILE) {
        out->head.size = 0;
    }
    for (size_t i = 0; out->type == LOG_MEMBER_DAMAGE && i <= layers->depth; i++) {
        layers->stack[i].is_reported = failed(layers->stack[i].problem);
    }
    return is_found;
}

struct slice log_layers_read(struct log_layers *layers)
{
    return read_layer(top(layers));
}

/* The lowest problem is the cause of those above it. */
struct status log_layers_problem(struct log_layers *layers, bool *is_truncated)
{
    struct status status = OK;
    *is_truncated = false;
    for (size_t i = 0; i <= layers->depth; i++) {
        struct layer *layer = &layers->stack[i];
        if (!failed(status) && failed(layer->problem)) {
            status = layer->problem;
            *is_truncated = layer->is_input_over && !layers->is_exhausted;
        }
        layer->is_reported = failed(layer->problem);
    }
    return status;
}

struct status log_layers_open(int file, bool enters_archives, const char *charset,
                              struct log_layers **out)
{
    struct stat info;
    if (fstat(file, &info) != 0) {
        return fail_errno(errno, "stat the log");
    }
    struct log_layers *layers = alloc_bytes(sizeof(*layers));
    memset(layers, 0, offsetof(struct log_layers, chunks));
    layers->file = file;
    layers->charset = charset;
    layers->file_size = (uint64_t)info.st_size;
    layers->enters_archives = enters_archives;
    layers->stack[0] =
        (struct layer){.all = layers, .produce = produce_file, .chunk = layers->chunks[0]};
    *out = layers;
    return OK;
}

void log_layers_close(struct log_layers *layers)
{
    if (layers == NULL) {
        return;
    }
    while (layers->depth > 0) {
        pop(layers);
    }
    if (layers->utf8 != (locale_t)0) {
        freelocale(layers->utf8);
    }
    free(layers);
}
