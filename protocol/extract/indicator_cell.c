/*
 * From words to indicators. plain_text.h and finding.h say where a value ends and what it is; a stated type can only
 * narrow that.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "indicator_cell.h"

#include "plain_text.h"
#include "protocol/observable_table.h"
#include "protocol/pivot.h"
#include "stix_pattern.h"
#include "text_span.h"

/* ---- One value ---- */

static void append(struct indicator_cells *cells, const char *type, struct slice value)
{
    const struct record_observable found = {.type = slice_of(type),
                                            .value = arena_copy(cells->arena, value)};
    buffer_append(&cells->found, &found, sizeof found);
}

static bool add_normalised(struct indicator_cells *cells, struct slice value)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    const char *type = value.size > 0 ? observable_type_of_value(value) : NULL;
    if (type == NULL ||
        !record_key_normalise(observable_row_find(slice_of(type))->form, value, buffer, &value)) {
        return false;
    }
    append(cells, type, value);
    return true;
}

static bool add_link(struct indicator_cells *cells, const char *scheme, struct slice rest)
{
    struct buffer link = {0};
    buffer_print(&link, "%s://%.*s", scheme, SLICE_ARG(rest));
    const bool is_added = finding_of(buffer_slice(&link)).kind == FINDING_URL &&
                          add_normalised(cells, buffer_slice(&link));
    buffer_release(&link);
    return is_added;
}

static bool add_network(struct indicator_cells *cells, struct slice range)
{
    struct record_key_list keys = {0};
    record_question(RECORD_KEY_NETWORK, range, cells->arena, &keys);
    if (keys.count > 0) {
        append(cells, "network", range);
    }
    return keys.count > 0;
}

/* Nothing leaves the cluster here, so a doubtful value is looked up, in each of its readings. */
static bool add_value(struct indicator_cells *cells, struct slice word, unsigned kinds)
{
    const struct finding found = finding_of(word);
    if (found.kind == FINDING_NONE || (kinds >> (unsigned)found.kind & 1U) == 0) {
        return false;
    }
    if (found.kind == FINDING_NETWORK) {
        return add_network(cells, found.value);
    }
    if (found.kind == FINDING_BARE_LINK) {
        return add_link(cells, "https", found.value) && add_link(cells, "http", found.value);
    }
    if (kinds == INDICATOR_KINDS_ANY) {
        (void)add_normalised(cells, found.shorter);
    }
    return add_normalised(cells, found.value);
}

/* ---- Words ---- */

/* The value in "C2:evil.example" or "tcp://192.0.2.1:4444". Empty if the label names a type that is not looked up. */
static struct slice after_label(struct slice word)
{
    const struct slice label = slice_before_any(word, ":=");
    const struct slice rest = slice_after(word, label.size + 1);
    if (slice_begins_caseless(rest, "//")) {
        const bool is_connection = is_listed(slice_strip(label, "([", ")]"), " tcp udp tls ssl ");
        return is_connection ? slice_after(rest, 2) : (struct slice){0};
    }
    return label.size == 0 || indicator_type_kinds(label) != 0 ? finding_trim(rest)
                                                               : (struct slice){0};
}

/* Behind an unknown label, a name is seldom a domain: "HEUR:Trojan.Script.Generic". */
static bool is_doubtful_name(struct slice word, struct slice value)
{
    const struct slice label = slice_before_any(word, ":=");
    return label.size > 0 && !indicator_type_is_searchable(label) && !slice_has(word, "://") &&
           finding_of(value).kind == FINDING_DOMAIN;
}

static void add_word(struct indicator_cells *cells, struct slice word, unsigned kinds)
{
    word = finding_trim(word);
    if (add_value(cells, word, kinds)) {
        return;
    }
    const struct slice value = after_label(word);
    if (value.size > 0 && !is_doubtful_name(word, value)) {
        word = value;
        if (add_value(cells, word, kinds)) {
            return;
        }
    }
    const bool is_hash =
        word.size >= 32 && slice_strip(word, TEXT_DIGITS "abcdefABCDEF", "").size == 0;
    if (is_hash || finding_of(word).kind != FINDING_NONE) {
        cells->unread = word;
        cells->has_other_hash |= is_hash;
    }
}

/* A link may have commas, so there only a quote or another link ends it. */
static size_t word_size(struct slice text)
{
    const char *bytes = text.data;
    bool is_link = false;
    size_t size = 0;
    for (; size < text.size && !byte_is_among(bytes[size], TEXT_BLANKS "\"<>"); size++) {
        is_link = is_link || slice_begins_caseless(slice_after(text, size), "://");
        if (slice_begins_caseless(slice_after(text, size), "](http")) {
            return size + 1;
        }
        if (byte_is_among(bytes[size], ",;|") &&
            (!is_link || slice_begins_caseless(slice_after(text, size + 1), "http"))) {
            break;
        }
    }
    return size;
}

/* Without titles, what follows a comma in a link may be a part of it or another cell. Both are looked up. */
static void add_readings(struct indicator_cells *cells, struct slice word, unsigned kinds)
{
    add_word(cells, word, kinds);
    if (slice_before_any(word, ",;|").size == word.size) {
        return;
    }
    while (word.size > 0) {
        const struct slice part = slice_before_any(word, ",;|");
        add_word(cells, part, kinds);
        word = slice_after(word, part.size + 1);
    }
}

/* Nobody defangs a word that is no indicator. So it counts behind any label, and is named if it gives no value. */
static void add_or_name(struct indicator_cells *cells, struct slice word, struct slice source,
                        unsigned kinds)
{
    const size_t found_size = cells->found.size;
    add_readings(cells, word, kinds);
    if (cells->found.size == found_size &&
        (slice_has(source, "[.]") || slice_has(source, "(.)") || slice_has(source, "xxp://") ||
         slice_has(source, "xxps://")) &&
        !add_value(cells, after_label(finding_trim(word)), kinds)) {
        cells->unread = source;
    }
}

/* A hosts file puts one of these before each name. */
static bool is_filler(struct slice word, struct slice behind)
{
    return is_listed(word, " 0.0.0.0 127.0.0.1 ") && slice_begins_among(behind, TEXT_BLANKS) &&
           slice_strip(behind, TEXT_BLANKS, "").size > 0;
}

/* A semicolon also separates values: "a.example ; b.example", or ";a.example" after an empty cell. */
static bool is_comment(struct slice line, struct slice rest)
{
    const struct slice left = {line.data, line.size - rest.size};
    if (!slice_begins_among(rest, ";!") ||
        (left.size > 0 && !slice_ends_among(left, TEXT_BLANKS))) {
        return slice_begins_caseless(rest, "#") || slice_begins_caseless(rest, "//");
    }
    if (left.size == 0 && (slice_begins_caseless(rest, "!") ||
                           slice_begins_among(slice_strip(rest, ";", ""), TEXT_BLANKS))) {
        return true;
    }
    const struct slice next = slice_strip(slice_after(rest, 1), TEXT_BLANKS, "");
    const enum finding_kind kind =
        finding_of(finding_trim(slice_before_any(next, TEXT_BLANKS ";"))).kind;
    const bool is_reference = kind == FINDING_URL && left.size > 0 && !slice_has(left, "://");
    return slice_begins_caseless(rest, ";") && !slice_has(slice_after(rest, 1), ";") &&
           (kind == FINDING_NONE || is_reference);
}

/* Nothing shows where the name in "詳細は日本語.jpです" begins. The blank after it is not in the source. */
static bool is_lost_in_sentence(const struct plain_text *plain, struct slice word,
                                struct slice behind)
{
    return behind.size > 0 && plain_text_source(plain, (struct slice){behind.data, 1}).size == 0 &&
           plain_text_dense_end(slice_cut(behind, sizeof " あ")) > 0 &&
           plain_text_dense_end(slice_before_any(word, ".")) > 0 &&
           finding_of(word).kind == FINDING_DOMAIN;
}

/* A label holds up to the next, as in "Subject: Invoice, Sender: eve@evil.example". */
static unsigned kinds_from(struct slice rest, unsigned kinds)
{
    if (!slice_begins_among(rest, ",;|\t")) {
        return kinds;
    }
    const struct slice field = slice_cut(slice_after(rest, 1), INDICATOR_NAME_SIZE);
    const struct slice label = slice_before_any(field, ":,;|\t");
    const bool is_label = slice_begins_caseless(slice_after(field, label.size), ":") &&
                          indicator_type_kinds(label) != INDICATOR_KINDS_ANY;
    return is_label ? indicator_type_kinds_behind(label) : kinds;
}

static void add_words(struct indicator_cells *cells, struct slice source, unsigned kinds)
{
    const size_t found_size = cells->found.size;
    const struct plain_text plain = plain_text_of(source, cells->arena);
    const struct slice line = slice_strip(plain.text, TEXT_BLANKS, "");
    bool has_word = false;
    for (struct slice rest = line; rest.size > 0 && !is_comment(line, rest);) {
        const struct slice word = {rest.data, word_size(rest)};
        kinds = kinds_from(rest, kinds);
        if (is_lost_in_sentence(&plain, word, slice_after(rest, word.size))) {
            cells->unread = word;
        } else if (word.size > 0 && !is_filler(word, slice_after(rest, word.size))) {
            has_word = has_word || slice_strip(word, "-=*[]{}", "").size > 0;
            add_or_name(cells, word, plain_text_source(&plain, word), kinds);
        }
        rest = slice_after(rest, word.size > 0 ? word.size : 1);
    }
    if (has_word && cells->found.size == found_size) {
        cells->unread = slice_strip(source, TEXT_BLANKS, TEXT_BLANKS);
    }
}

/* ---- Stated types ---- */

static void add_cell(struct indicator_cells *cells, struct slice cell, unsigned kinds)
{
    const struct slice plain = pivot_refang(cell, cells->arena);
    const bool is_typed = kinds != INDICATOR_KINDS_ANY;
    const bool is_whole =
        slice_has(plain, "://") || (is_typed && slice_ends_among(plain, TEXT_LETTERS) &&
                                    slice_before_any(plain, ",;|<").size == plain.size);
    if (!is_whole || !add_value(cells, plain, kinds)) {
        add_words(cells, cell, kinds);
    }
}

static void add_stated(void *context, struct typed_value stated)
{
    struct indicator_cells *cells = context;
    struct typed_value halves[2];
    const size_t count = indicator_type_split(stated, halves);
    for (size_t i = 0; i < count; i++) {
        add_cell(cells, halves[i].value, indicator_type_kinds(halves[i].type));
    }
    if (count == 0) {
        cells->unread = stated.value;
    }
}

void indicator_cell_add(struct indicator_cells *cells, struct typed_value stated)
{
    if (stix_pattern_begins(stated.value)) {
        stix_pattern_read(stated.value, cells->arena, cells, add_stated);
    } else if (indicator_type_kinds(stated.type) != INDICATOR_KINDS_ANY ||
               slice_has(stated.type, "|")) {
        add_stated(cells, stated);
    } else {
        add_cell(cells, stated.value, INDICATOR_KINDS_ANY);
    }
}

static unsigned kinds_of_line(struct slice line, struct arena *arena)
{
    const struct slice start = plain_text_of(slice_cut(line, INDICATOR_NAME_SIZE), arena).text;
    const struct slice label = slice_strip(slice_before_any(start, ":,;|\t"), " \"-*", " \"");
    return indicator_type_kinds_behind(label);
}

void indicator_cell_add_line(struct indicator_cells *cells, struct slice line)
{
    if (stix_pattern_begins(line)) {
        stix_pattern_read(line, cells->arena, cells, add_stated);
    } else {
        add_words(cells, line, kinds_of_line(line, cells->arena));
    }
}
