/*
 * The observables of a pasted document, by the reader of lists of indicators.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/pasted_document.h"

#include "base/array.h"
#include "catalogue/indicators.h"
#include "finding.h"
#include "indicator_list.h"
#include "indicator_type.h"
#include "protocol/indicators.h"
#include "record/unicode_fold.h"
#include "text_span.h"

/* A mail, a web page and a log in JSON are refused as lists, but their words are what is meant here. */
static bool is_about_indicators(struct status refusal, struct slice text)
{
    static const char *const formats[] = {"STIX 1", "OpenIOC", "YARA", "Snort", "Sigma"};
    if (failed_as(refusal, CODE_INDICATORS_DAMAGED_JSON)) {
        return slice_has(text, "\"indicator--") || slice_has(text, "\"bundle--") ||
               slice_has(text, "\"to_ids\"");
    }
    for (size_t i = 0; i < COUNT(formats); i++) {
        if (strstr(refusal.message, formats[i]) != NULL) {
            return true;
        }
    }
    return false;
}

static void add_unread(struct pasted_document *document, struct slice text)
{
    if (document->unread_count++ == 0) {
        document->first_unread = text;
    }
}

static const struct rpc_found *find_value(const struct rpc_pivot_found *found, struct slice value)
{
    const struct rpc_found *rows = found->found.items;
    for (size_t i = 0; i < found->found.count; i++) {
        if (slice_equal(rows[i].value, value)) {
            return &rows[i];
        }
    }
    return NULL;
}

static void add(struct rpc_pivot_found *found, struct rpc_found one)
{
    if (find_value(found, one.value) != NULL) {
        return;
    }
    if (found->found.count == PIVOT_FOUND_MAX) {
        found->more = true;
        return;
    }
    found->found.items[found->found.count++] = one;
}

static void add_entry(struct pasted_document *document, const struct indicator_entry *entry,
                      struct arena *arena)
{
    for (size_t i = 0; i < entry->indicators.count; i++) {
        struct record_observable one = entry->indicators.items[i];
        if (!slice_equal(one.type, slice_of("email")) &&
            failed(pivot_normalise(one.type, one.value, arena, &one))) {
            add_unread(document, one.value);
        } else {
            add(&document->found,
                (struct rpc_found){one.type, one.value, one.internal, one.value, {0}});
        }
    }
    if (entry->unread.size > 0) {
        add_unread(document, entry->unread);
    }
}

static void read_table(struct slice table, struct arena *arena, struct pasted_document *out)
{
    struct indicator_list list = {.text = table};
    struct indicator_entry entry;
    out->is_known = true;
    while (!out->found.more && !failed(indicator_list_next(&list, arena, &entry))) {
        add_entry(out, &entry, arena);
    }
}

/* ---- CSV ---- */

/* A cell may hold a user's name or a sentence, so its value is as doubtful as among the words of the text. */
static void mark_doubts(struct rpc_pivot_found *found, struct slice text, struct arena *arena)
{
    struct rpc_found *rows = found->found.items;
    struct rpc_pivot_found words;
    pivot_find(text, arena, &words);
    for (size_t i = 0; i < found->found.count; i++) {
        const struct slice value = rows[i].value;
        const struct rpc_found *word = find_value(&words, value);
        if (word != NULL && word->doubt.size > 0) {
            rows[i] = *word;
        } else if (word == NULL && is_listed(rows[i].type, " url domain ")) {
            const struct slice host = slice_has(value, "://") ? record_url_host(value) : value;
            const bool has_words = slice_has(host, "xn--") || !unicode_is_ascii(value);
            rows[i].doubt = slice_of(has_words ? PIVOT_DOUBT_WORDS : finding_of(host).doubt);
        }
    }
}

/* Whether a blank follows each comma and semicolon. */
static bool is_spaced(struct slice line)
{
    bool found = !slice_has(line, "\t") && !slice_has(line, "|");
    for (; found && line.size > 0; line = slice_after(line, 1)) {
        found = !slice_begins_among(line, ",;") ||
                slice_begins_among(slice_after(line, 1), TEXT_BLANKS);
    }
    return found;
}

/* A sentence may have as many commas as a row. It is spaced, and begins with no value or type. */
static bool is_sentence(struct slice line, struct arena *arena)
{
    const struct slice first = slice_strip(slice_before_any(line, ",;"), " ", " ");
    return is_spaced(line) && !slice_begins_among(first, "\"" TEXT_DIGITS) &&
           finding_of(pivot_refang(first, arena)).kind == FINDING_NONE &&
           indicator_type_kinds(first) == INDICATOR_KINDS_ANY;
}

/* Takes the rows, which have as many cells as the titles above them. Other lines but comments go to `prose`. */
static void read_rows(struct slice text, struct arena *arena, struct pasted_document *out,
                      struct buffer *prose)
{
    struct indicator_list list = {.text = text};
    struct indicator_list before_entry = list;
    struct indicator_entry entry;
    size_t title_count = 0;
    bool follows_unspaced_row = false;
    for (; !out->found.more && !failed(indicator_list_next(&list, arena, &entry));
         before_entry = list) {
        const struct slice line = {before_entry.text.data, before_entry.text.size - list.text.size};
        const size_t count = indicator_list_cell_count(&list, line);
        if (list.layout != before_entry.layout && count > 0) {
            title_count = count;
            follows_unspaced_row = false;
            /* A table without titles begins with a row. */
            add_entry(out, &entry, arena);
        } else if (count > 0 && count == title_count &&
                   !(follows_unspaced_row && is_sentence(line, arena))) {
            follows_unspaced_row = !is_spaced(line);
            out->is_known = true;
            add_entry(out, &entry, arena);
        } else if (!slice_begins_caseless(line, "#")) {
            buffer_append(prose, line.data, line.size);
        }
    }
}

static void read_csv(struct slice text, struct arena *arena, struct pasted_document *out)
{
    struct buffer prose = {0};
    read_rows(text, arena, out, &prose);
    if (out->is_known) {
        struct rpc_pivot_found words;
        mark_doubts(&out->found, text, arena);
        pivot_find(arena_copy(arena, buffer_slice(&prose)), arena, &words);
        for (size_t i = 0; i < words.found.count; i++) {
            add(&out->found, words.found.items[i]);
        }
        out->found.more |= words.more;
    }
    buffer_release(&prose);
}

struct status pasted_document_read(struct slice text, struct arena *arena,
                                   struct pasted_document *out)
{
    struct buffer table = {0};
    /* A case is about the past, so nothing has expired. */
    const struct status status = indicator_format_convert(text, false, 0, &table);
    *out = (struct pasted_document){
        .found.found.items = arena_alloc(arena, PIVOT_FOUND_MAX, sizeof(struct rpc_found))};
    if (!failed(status) && table.size > 0) {
        read_table(arena_copy(arena, buffer_slice(&table)), arena, out);
    } else if (!failed(status)) {
        read_csv(text, arena, out);
    }
    buffer_release(&table);
    return status.code == STATUS_INVALID && !is_about_indicators(status, text) ? OK : status;
}
