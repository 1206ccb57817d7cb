/*
 * Staging. Members are copied in the order in which they come; a list of pieces gives the order of the text.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "log_stage.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "log_ends.h"
#include "log_files.h"
#include "parse/text_scan.h"
#include "siem_sort.h"

struct piece {
    char *path; /* NULL: the lines of the exports. */
    uint64_t order_ms;
    struct log_head head;
    uint64_t offset; /* In the temporary file. */
    uint64_t size;
    uint64_t begin; /* In the text. */
};

struct log_stage {
    struct log_stage_options options;
    struct log_scratch scratch;
    struct piece *pieces;
    size_t piece_count;
    uint64_t size;

    struct siem_sort *sort;
    uint64_t other_counts[LOG_KIND_COUNT]; /* Lines of the export being read. */
    struct buffer head;                    /* Its first lines of a mail log. */
    bool has_wrapped_export;
};

static void skip(void *context, const char *path, enum log_skip kind, const char *why)
{
    const struct log_stage *stage = context;
    stage->options.on_skip(stage->options.context, path, kind, why);
}

static struct status add_piece(struct log_stage *stage, struct piece piece, const char *path)
{
    struct piece *pieces =
        alloc_try_resize(stage->pieces, (stage->piece_count + 1) * sizeof(*pieces));
    if (pieces == NULL) {
        return fail(STATUS_NO_MEMORY, "unpack a log");
    }
    stage->pieces = pieces;
    piece.path = path == NULL ? NULL : alloc_text(path);
    pieces[stage->piece_count++] = piece;
    return log_scratch_flush(&stage->scratch);
}

/* ------------------------------------------------------------------------------------- collecting */

static struct status on_log(void *context, const struct log_member *member, enum log_kind kind,
                            struct log_layers *layers)
{
    struct log_stage *stage = context;
    const volatile sig_atomic_t *stop = stage->options.stop;
    char why[STATUS_MESSAGE_SIZE];
    if (kind == LOG_KIND_UNKNOWN && stage->options.kind != LOG_KIND_MAIL) {
        skip(stage, member->path, LOG_SKIP_NO_LOG,
             "it has a header, but its first lines are not of this format");
        return OK;
    }
    if (kind != LOG_KIND_UNKNOWN && kind != stage->options.kind) {
        (void)snprintf(why, sizeof(why), "it is %s; see --format", log_kind_name(kind));
        skip(stage, member->path, LOG_SKIP_OTHER_FORMAT, why);
        return OK;
    }
    struct piece piece = {.order_ms = log_files_order_ms(member->path, member->mtime_ms),
                          .head = log_ends_read_head(member->head),
                          .offset = stage->scratch.size};
    for (struct slice chunk = log_layers_read(layers);
         chunk.size > 0 && !failed(stage->scratch.status) && (stop == NULL || *stop == 0);
         chunk = log_layers_read(layers)) {
        const char *end = memrchr(chunk.data, '\n', chunk.size);
        if (end != NULL) {
            piece.size =
                stage->scratch.size - piece.offset + (size_t)(end + 1 - (const char *)chunk.data);
        }
        log_scratch_append(&stage->scratch, chunk);
    }
    bool is_truncated = false;
    if (failed(log_layers_problem(layers, &is_truncated))) {
        return is_truncated ? add_piece(stage, piece, member->path) : OK;
    }
    if (piece.offset + piece.size < stage->scratch.size) {
        log_scratch_append(&stage->scratch, slice_of("\n"));
        piece.size = stage->scratch.size - piece.offset;
    }
    return add_piece(stage, piece, member->path);
}

/* A line that no parser knows may be of any log, so each reader gets it, and counts it. */
static bool is_wanted(enum log_kind wanted, const struct siem_line *line)
{
    const bool wants_mail = wanted == LOG_KIND_MAIL || wanted == LOG_KIND_SCANNER;
    if (line->what.kind == LOG_KIND_UNKNOWN) {
        return wants_mail || line->what.event.kind == MAIL_UNKNOWN;
    }
    return line->what.kind == wanted ||
           (line->what.kind == LOG_KIND_SCANNER && wanted == LOG_KIND_MAIL);
}

static struct status on_line(void *context, const struct siem_line *line)
{
    struct log_stage *stage = context;
    if (!is_wanted(stage->options.kind, line)) {
        stage->other_counts[line->what.kind]++;
        return OK;
    }
    if (line->what.has_frame && stage->head.size < LOG_ENDS_SIZE) {
        buffer_append(&stage->head, line->text.data, line->text.size);
        buffer_append(&stage->head, "\n", 1);
    }
    if (stage->sort == NULL) {
        stage->sort = siem_sort_create(SIEM_SORT_RUN_SIZE);
    }
    return siem_sort_add(stage->sort, line);
}

static struct status on_export_end(void *context, const struct log_member *member)
{
    struct log_stage *stage = context;
    char why[STATUS_MESSAGE_SIZE];
    if (stage->sort != NULL) {
        siem_sort_end_export(stage->sort);
    }
    if (stage->head.size > 0 && log_kind_of(buffer_slice(&stage->head)) == LOG_KIND_WRAPPED) {
        stage->has_wrapped_export = true;
        skip(stage, member->path, LOG_SKIP_UNREADABLE,
             "its column has escapes or further values beside each log line, so no export in this "
             "file is read; export the lines as they were logged");
    }
    buffer_clear(&stage->head);
    for (unsigned kind = 0; kind < LOG_KIND_COUNT; kind++) {
        if (kind != LOG_KIND_UNKNOWN && stage->other_counts[kind] > 0) {
            (void)snprintf(why, sizeof(why), "lines of %s: %llu; see --format",
                           log_kind_name((enum log_kind)kind),
                           (unsigned long long)stage->other_counts[kind]);
            skip(stage, member->path, LOG_SKIP_OTHER_FORMAT, why);
        }
        stage->other_counts[kind] = 0;
    }
    return OK;
}

static void tell_findings(struct log_stage *stage)
{
    const struct siem_sort_findings findings = siem_sort_findings(stage->sort);
    char why[STATUS_MESSAGE_SIZE];
    if (findings.is_shuffled) {
        skip(stage, "", LOG_SKIP_ASIDE,
             "lines of one second are shuffled, and were put into their usual order; where one "
             "second has several results for a recipient, check the last");
    }
    if (findings.adopted_count > 0) {
        (void)snprintf(why, sizeof(why),
                       "rows without a host, which got the one that all other rows have: %llu",
                       (unsigned long long)findings.adopted_count);
        skip(stage, "", LOG_SKIP_ASIDE, why);
    }
    if (findings.repeated_count > 0) {
        (void)snprintf(why, sizeof(why), "lines that are repeated, and were read once: %llu",
                       (unsigned long long)findings.repeated_count);
        skip(stage, "", LOG_SKIP_ASIDE, why);
    }
}

static struct status add_exports(struct log_stage *stage)
{
    struct piece piece = {.offset = stage->scratch.size, .head.names_appliance = true};
    if (siem_sort_mixes_appliances(stage->sort) && !stage->options.has_one_serial) {
        skip(stage, "", LOG_SKIP_UNREADABLE,
             "the export has lines of several appliances, and no host that tells them apart; "
             "export each by itself");
        return OK;
    }
    if (siem_sort_lacks_hosts(stage->sort)) {
        skip(stage, "", LOG_SKIP_UNREADABLE,
             "the export has lines of several appliances, and some rows have no host; fill in "
             "the column, or export each appliance by itself");
        return OK;
    }
    struct status status = siem_sort_write(stage->sort, &stage->scratch);
    if (failed(status)) {
        return status;
    }
    tell_findings(stage);
    piece.size = stage->scratch.size - piece.offset;
    return add_piece(stage, piece, NULL);
}

/* --------------------------------------------------------------------------------------- ordering */

static int compare_subfolders(const struct piece *left, const struct piece *right)
{
    if (left->path == NULL || right->path == NULL) {
        return (left->path != NULL) - (right->path != NULL);
    }
    return slice_compare(log_contents_subfolder(left->path), log_contents_subfolder(right->path));
}

static int compare_pieces(const void *one, const void *other)
{
    const struct piece *left = one;
    const struct piece *right = other;
    const int order = compare_subfolders(left, right);
    if (order != 0 || left->path == NULL) {
        return order;
    }
    if (left->order_ms != right->order_ms) {
        return left->order_ms < right->order_ms ? -1 : 1;
    }
    const int64_t left_ms = log_ends_begin_ms(&left->head, left->order_ms);
    const int64_t right_ms = log_ends_begin_ms(&right->head, right->order_ms);
    if (left_ms != right_ms) {
        return left_ms < right_ms ? -1 : 1;
    }
    return strcmp(left->path, right->path);
}

static bool continues(const struct log_stage *stage, const struct piece *before,
                      const struct piece *next)
{
    const size_t tail_size = before->size < LOG_ENDS_SIZE ? (size_t)before->size : LOG_ENDS_SIZE;
    const size_t head_size = next->size < LOG_ENDS_SIZE ? (size_t)next->size : LOG_ENDS_SIZE;
    char *text = alloc_bytes(2 * LOG_ENDS_SIZE);
    const bool does =
        compare_subfolders(before, next) == 0 &&
        !failed(log_scratch_read(&stage->scratch, before->offset + before->size - tail_size, text,
                                 tail_size)) &&
        !failed(log_scratch_read(&stage->scratch, next->offset, text + tail_size, head_size)) &&
        !log_ends_texts_differ((struct slice){text, tail_size},
                               (struct slice){text + tail_size, head_size});
    free(text);
    return does;
}

/* What the reader will have seen when it comes to a piece. */
struct past {
    const struct piece *last; /* NULL: none. */
    bool has_serial;
    uint64_t serial_hash; /* Of the first header in the subfolder of `last`. */
    bool has_several_serials;
};

static bool is_ambiguous(const struct log_stage *stage, const struct past *past,
                         const struct piece *piece)
{
    const enum log_kind kind = piece->head.kind;
    if ((kind != LOG_KIND_MAIL && kind != LOG_KIND_SCANNER) || piece->head.names_appliance ||
        stage->options.has_one_serial || !past->has_serial) {
        return false;
    }
    return past->last == NULL || past->has_several_serials || !continues(stage, past->last, piece);
}

static void note_piece(struct past *past, const struct piece *piece)
{
    if (past->last != NULL && compare_subfolders(past->last, piece) != 0) {
        past->serial_hash = 0;
        past->has_several_serials = false;
    }
    past->last = piece;
    past->has_serial |= piece->head.names_appliance;
    if (past->serial_hash == 0) {
        past->serial_hash = piece->head.serial_hash;
    } else if (piece->head.serial_hash != 0 && piece->head.serial_hash != past->serial_hash) {
        past->has_several_serials = true;
    }
}

static void arrange(struct log_stage *stage)
{
    struct past past = {.has_serial = stage->options.follows_serial};
    if (stage->piece_count > 0) {
        qsort(stage->pieces, stage->piece_count, sizeof(*stage->pieces), compare_pieces);
    }
    for (size_t i = 0; i < stage->piece_count; i++) {
        struct piece *piece = &stage->pieces[i];
        if (is_ambiguous(stage, &past, piece)) {
            skip(stage, piece->path, LOG_SKIP_UNREADABLE,
                 "it has no serial number, and may be of another appliance than the file before "
                 "it; read it with --subfolder and --serial");
            piece->size = 0;
        } else {
            note_piece(&past, piece);
        }
        piece->begin = stage->size;
        stage->size += piece->size;
    }
}

struct status log_stage_create(int file, const struct log_stage_options *options,
                               struct log_stage **out)
{
    struct log_stage *stage = alloc_zeroed(1, sizeof(*stage));
    stage->options = *options;
    const struct log_contents_visitor visitor = {.subfolder = options->subfolder,
                                                 .stop = options->stop,
                                                 .charset = options->charset,
                                                 .date_order = options->date_order,
                                                 .context = stage,
                                                 .on_log = on_log,
                                                 .on_line = on_line,
                                                 .on_export_end = on_export_end,
                                                 .on_skip = skip};
    struct status status = log_contents_walk(file, &visitor);
    if (!failed(status) && stage->sort != NULL && !stage->has_wrapped_export) {
        status = add_exports(stage);
    }
    siem_sort_destroy(stage->sort);
    buffer_release(&stage->head);
    if (failed(status)) {
        log_stage_destroy(stage);
        return status;
    }
    arrange(stage);
    *out = stage;
    return OK;
}

void log_stage_destroy(struct log_stage *stage)
{
    if (stage == NULL) {
        return;
    }
    for (size_t i = 0; i < stage->piece_count; i++) {
        free(stage->pieces[i].path);
    }
    free(stage->pieces);
    log_scratch_release(&stage->scratch);
    free(stage);
}

uint64_t log_stage_size(const struct log_stage *stage)
{
    return stage->size;
}

static const struct piece *get_piece(const struct log_stage *stage, uint64_t offset)
{
    size_t low = 0;
    size_t high = stage->piece_count;
    while (high - low > 1) {
        const size_t middle = low + (high - low) / 2;
        if (stage->pieces[middle].begin <= offset) {
            low = middle;
        } else {
            high = middle;
        }
    }
    return &stage->pieces[low];
}

bool log_stage_begins_file(const struct log_stage *stage, uint64_t offset)
{
    return offset < stage->size && get_piece(stage, offset)->begin == offset;
}

struct status log_stage_read(const struct log_stage *stage, uint64_t offset, char *out, size_t size,
                             size_t *got)
{
    *got = 0;
    if (offset >= stage->size) {
        return OK;
    }
    const struct piece *piece = get_piece(stage, offset);
    const uint64_t left = piece->begin + piece->size - offset;
    *got = left < size ? (size_t)left : size;
    return log_scratch_read(&stage->scratch, piece->offset + offset - piece->begin, out, *got);
}
