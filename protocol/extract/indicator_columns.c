/*
 * Judging the columns of a table by a sample of its rows.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "indicator_columns.h"

#include "indicator_cell.h"
#include "protocol/csv_reader.h"
#include "protocol/record.h"
#include "text_span.h"

#define SAMPLE_ROWS_MAX 32
#define SEPARATORS "\t;,|"

/* Among several columns with indicators, one with such a title alone counts. */
static const char value_titles[] =
    " indicator indicators ioc iocs iocvalue indicatorvalue value observable observablevalue"
    " artifact ";

static const char type_titles[] = " type ioctype indicatortype ";

static const char remark_titles[] =
    " reference references ref link urlhauslink source reporter comment comments note notes"
    " referenceurl referenceurls referencelink refurl reporturl advisoryurl detailurl"
    " phishdetailurl description context tags file filename name kommentar bemerkung beschreibung"
    " quelle to cc recipient recipients reportedby empfänger 宛先 受信者 報告者"
    " recipientemail recipientaddress recipientemailaddress victim an"
    " dateiname 備考 コメント 説明 出典 参考 参考url ファイル名 ";

struct row {
    struct slice cells[INDICATOR_COLUMNS_MAX];
    unsigned count;
};

struct sample {
    struct row titles;
    struct row rows[SAMPLE_ROWS_MAX];
    unsigned count;
};

static struct row split_row(struct slice line, char separator)
{
    struct row row = {0};
    while (line.data != NULL && row.count < INDICATOR_COLUMNS_MAX) {
        row.cells[row.count++] = csv_take_cell(&line, separator);
    }
    return row;
}

/* ---- Cells ---- */

static bool is_named(struct slice cell, const char *names)
{
    char buffer[INDICATOR_NAME_SIZE];
    return slice_before_any(cell, "./").size == cell.size &&
           is_listed(indicator_name(cell, buffer), names);
}

static uint64_t columns_named(const struct row *row, const char *names)
{
    uint64_t columns = 0;
    for (unsigned i = 0; i < row->count; i++) {
        columns |= (uint64_t)is_named(row->cells[i], names) << i;
    }
    return columns;
}

static bool is_type(struct slice cell)
{
    cell = slice_before_any(cell, "|");
    return is_named(cell, " md5 sha1 ") ||
           (!slice_has(cell, ".") && indicator_type_kinds(cell) != INDICATOR_KINDS_ANY);
}

bool indicator_columns_is_title(struct slice word)
{
    return is_named(word, value_titles) ||
           (slice_before_any(word, "./").size == word.size && !indicator_type_is_remark(word) &&
            (indicator_type_is_searchable(word) ||
             indicator_type_is_searchable(slice_strip(word, "", "sS:\r\n"))));
}

/* Whether a title states the type of its column, as "Domain" and "final_url" do. */
static bool states_type(struct slice title)
{
    const struct slice front = slice_strip(title, "", TEXT_LETTERS TEXT_DIGITS);
    return indicator_type_is_searchable(title) ||
           indicator_type_is_searchable(slice_after(title, front.size));
}

static bool has_value(struct slice text)
{
    struct arena arena = {0};
    struct indicator_cells cells = {.arena = &arena};
    indicator_cell_add(&cells, (struct typed_value){.value = text});
    const bool found = cells.found.size > 0 || cells.has_other_hash;
    buffer_release(&cells.found);
    arena_release(&arena);
    return found;
}

static bool has_cell(const struct row *row, bool (*is_wanted)(struct slice))
{
    bool found = false;
    for (unsigned i = 0; i < row->count && !found; i++) {
        found = is_wanted(row->cells[i]);
    }
    return found;
}

/* ---- Columns ---- */

/* The place of the column with the most types; 0 if no column consists of them. */
static unsigned find_type(const struct sample *sample)
{
    unsigned place = 0;
    unsigned best = 0;
    for (unsigned i = 0; i < sample->titles.count && i < INDICATOR_PLACE_MAX; i++) {
        const bool is_titled = is_named(sample->titles.cells[i], type_titles);
        unsigned score = is_titled;
        for (unsigned k = 0; k < sample->count; k++) {
            score += 2U * is_type(sample->rows[k].cells[i]);
        }
        if (score > best && (is_titled || score >= sample->count) &&
            !is_named(sample->titles.cells[i], remark_titles)) {
            best = score;
            place = i + 1;
        }
    }
    return place;
}

struct tally {
    unsigned values;
    /* Sentences and names. A placeholder such as "n/a" repeats itself, and is not counted. */
    unsigned texts;
    struct slice last_text;
    unsigned links;
    /* The links that are not defanged, and lead to `host`. */
    unsigned site_links;
    struct slice host;
};

static void tally_cell(struct tally *tally, struct slice cell)
{
    const struct slice word = slice_before_any(cell, TEXT_BLANKS);
    if (!has_value(cell)) {
        tally->texts += tally->last_text.size > 0 && !slice_equal(cell, tally->last_text) &&
                        !slice_has(word, ".");
        tally->last_text = cell;
    } else if (slice_ends_among(cell, ">]") || has_value(word)) {
        tally->values++;
    } else {
        tally->texts++;
    }
    tally->links += slice_has(word, "//");
    if (slice_begins(word, "http") && slice_has(word, "://") && !slice_has(word, "[")) {
        if (tally->host.size == 0) {
            tally->host = record_url_host(word);
        }
        tally->site_links += slice_equal(tally->host, record_url_host(word));
    }
}

/* The row of a file name or a command says nothing about where indicators stand. */
static struct tally tally_column(const struct sample *sample, unsigned column, unsigned type)
{
    struct tally tally = {0};
    for (unsigned k = 0; k < sample->count; k++) {
        const struct slice *cells = sample->rows[k].cells;
        if (cells[column].size > 0 &&
            (type == 0 || indicator_type_is_searchable(cells[type - 1]))) {
            tally_cell(&tally, cells[column]);
        }
    }
    return tally;
}

/* Each member has a bit for each column. */
struct contents {
    uint64_t values;
    /* Notes, and links to one site behind the malicious ones. */
    uint64_t remarks;
    uint64_t typed_by_title;
};

static struct contents find_contents(const struct sample *sample, unsigned type)
{
    struct contents contents = {0};
    bool follows_links = false;
    for (unsigned i = 0; i < sample->titles.count; i++) {
        const struct tally tally = tally_column(sample, i, type);
        const bool is_typed = states_type(sample->titles.cells[i]);
        const bool is_reference =
            follows_links && tally.site_links > 1 && tally.site_links == tally.values;
        const uint64_t bit = UINT64_C(1) << i;
        contents.typed_by_title |= is_typed ? bit : 0;
        if (!is_typed && (tally.texts > tally.values || is_reference)) {
            contents.remarks |= bit;
        } else if (tally.values > 0) {
            contents.values |= bit;
            follows_links |=
                (type != 0 || tally.links > 0) && !is_named(sample->titles.cells[i], remark_titles);
        }
    }
    return contents;
}

static struct indicator_columns choose_columns(const struct sample *sample, char separator)
{
    const struct row *titles = &sample->titles;
    const uint64_t flags = columns_named(titles, " toids ") % (1U << INDICATOR_PLACE_MAX);
    struct indicator_columns out = {
        .separator = separator, .type = find_type(sample), .to_ids = (unsigned)ffs((int)flags)};
    const struct contents contents = find_contents(sample, out.type);
    const uint64_t all = ((UINT64_C(1) << titles->count) - 1) & ~(UINT64_C(1) << out.type >> 1U);
    const uint64_t open = all & ~columns_named(titles, remark_titles);
    const uint64_t named = open & columns_named(titles, value_titles);
    const uint64_t values = open & contents.values;
    const uint64_t stated = open & contents.typed_by_title;
    if (named != 0 && ((named & values) != 0 || values == 0)) {
        out.counted = named;
    } else if ((values | stated) == 0) {
        /* "date,link" has its indicators under the title of a remark. */
        out.counted = open | contents.values;
    } else if (out.type != 0 && stated == 0) {
        out.counted = values;
    } else {
        /* "Source" may be a sender or a publisher, and "Link" the malicious one or an article's. */
        const char *unsure = columns_named(titles, " url ") != 0 ? " source " : " link source ";
        const uint64_t either = columns_named(titles, unsure) & contents.values;
        out.type = 0;
        out.doubtful = titles->count <= INDICATOR_DOUBTFUL_MAX
                           ? (open & ~named & contents.remarks) | either
                           : 0;
        out.counted = open | out.doubtful;
    }
    return out;
}

/* ---- Where a table begins ---- */

/* What a line shows by itself. */
enum head { HEAD_NONE, HEAD_TYPED_ROW, HEAD_WORDS, HEAD_TITLES };

static bool is_data(struct slice cell)
{
    return slice_begins_among(cell, TEXT_DIGITS) || slice_before_any(cell, "=:").size < cell.size;
}

/* Such a line may be a sentence: "Block this IP, domain, and link". */
static bool is_spaced(struct slice line)
{
    return slice_has(line, ", ") || slice_has(line, "; ");
}

/* Within a table, "domain" is more likely a row's type than a new title, and a comment may say "value". */
static bool replaces_titles(const struct row *row, const struct indicator_columns *present)
{
    const bool names_type = columns_named(row, type_titles) != 0;
    if (present->type != 0) {
        const struct slice type = row->cells[present->type - 1];
        if (type.size == 0 || is_type(type) || (!names_type && present->to_ids != 0)) {
            return false;
        }
    }
    return (names_type || columns_named(row, value_titles) != 0) && !has_cell(row, has_value);
}

static enum head judge_line(struct slice line, char separator,
                            const struct indicator_columns *present)
{
    if (csv_count_delimiters(line, separator) == 0 ||
        (present->type != 0 && separator != present->separator &&
         memchr(line.data, present->separator, line.size) != NULL)) {
        return HEAD_NONE;
    }
    const bool is_comment = slice_begins_among(line, "#/");
    const struct row row = split_row(slice_strip(line, "#/", ""), separator);
    if (present->separator != '\0') {
        return replaces_titles(&row, present) ? HEAD_TITLES : HEAD_NONE;
    }
    if (has_cell(&row, has_value)) {
        return !is_comment && has_cell(&row, is_type) ? HEAD_TYPED_ROW : HEAD_NONE;
    }
    if (has_cell(&row, indicator_columns_is_title) || columns_named(&row, type_titles) != 0) {
        return HEAD_TITLES;
    }
    const bool has_two = row.cells[1].size > 0 && row.cells[0].size + row.cells[2].size > 0;
    return has_two && !is_spaced(line) && !has_cell(&row, is_data) ? HEAD_WORDS : HEAD_NONE;
}

/* A blank line, a comment, or a line that has no cells of the table. */
static bool is_break(struct slice line, char separator)
{
    return separator != '\0' &&
           (slice_begins(line, "#") || csv_count_delimiters(line, separator) == 0 ||
            slice_strip(line, TEXT_BLANKS SEPARATORS, "").size == 0);
}

static struct slice take_row(struct slice *text, char separator)
{
    const size_t size = csv_row_size(*text, separator);
    const struct slice line = {text->data, size > 0 ? size : text->size};
    *text = slice_after(*text, line.size);
    if (slice_ends(line, "\r")) {
        (void)slice_skip(text, "\n");
    }
    return line;
}

/* The rows of the next table say nothing about this one. */
static bool ends_sample(const struct sample *sample, struct slice previous, struct slice line,
                        char separator)
{
    return sample->count > 0 && previous.size > 0 && is_break(previous, separator) &&
           judge_line(line, separator, &(struct indicator_columns){0}) >= HEAD_WORDS;
}

/* Returns whether most rows have as many cells as the titles. Words above real titles are only a heading. */
static bool read_sample(struct slice text, char separator, enum head head, struct sample *sample)
{
    const struct indicator_columns present = {.separator =
                                                  (char)(head == HEAD_WORDS ? 0 : separator)};
    int balance = 0;
    struct slice previous = {0};
    while (text.size > 0 && sample->count < SAMPLE_ROWS_MAX) {
        const struct slice line = take_row(&text, separator);
        if (ends_sample(sample, previous, line, separator)) {
            break;
        }
        previous = line;
        if (slice_strip(line, TEXT_BLANKS SEPARATORS "-:\"", "").size == 0) {
            continue;
        }
        if (judge_line(line, separator, &present) == HEAD_TITLES) {
            return head != HEAD_WORDS && balance > 0;
        }
        if (!slice_begins(line, "#")) {
            sample->rows[sample->count] = split_row(line, separator);
            balance += sample->rows[sample->count++].count == sample->titles.count ? 1 : -1;
        }
    }
    return balance > 0;
}

/* By the separator that makes the most of the line. */
static enum head find_head(struct slice line, const struct indicator_columns *present,
                           char *separator)
{
    enum head best = HEAD_NONE;
    for (const char *at = SEPARATORS; *at != '\0'; at++) {
        const enum head head = judge_line(line, *at, present);
        if (head > best) {
            best = head;
            *separator = *at;
        }
    }
    return best;
}

bool indicator_columns_may_start(struct slice line, const struct indicator_columns *present)
{
    char separator = '\0';
    return is_break(line, present->separator) || find_head(line, present, &separator) != HEAD_NONE;
}

enum indicator_start indicator_columns_find(struct slice line, struct slice below,
                                            struct indicator_columns *columns)
{
    char separator = '\0';
    const enum head head = find_head(line, columns, &separator);
    if (head == HEAD_NONE) {
        return INDICATOR_START_NONE;
    }
    struct sample sample = {.titles = split_row(line, separator)};
    if (head == HEAD_TYPED_ROW) {
        sample.rows[sample.count++] = sample.titles;
        sample.titles = (struct row){.count = sample.rows[0].count};
    }
    if (!read_sample(below, separator, head, &sample) && (head != HEAD_TITLES || is_spaced(line))) {
        return INDICATOR_START_NONE;
    }
    *columns = choose_columns(&sample, separator);
    if (head != HEAD_TITLES && sample.titles.count < INDICATOR_DOUBTFUL_MAX) {
        /* Such a table may be a part of a text, in which a later line has more values. */
        columns->counted |= (1U << INDICATOR_DOUBTFUL_MAX) - (1U << sample.titles.count);
    }
    return head == HEAD_TYPED_ROW ? INDICATOR_START_ROW : INDICATOR_START_TITLES;
}

/* "filename,a.exe" has a title and no value, but is a row of a table with types. */
static bool is_typed_row(struct slice line, const struct indicator_columns *present)
{
    struct row row = split_row(line, present->separator);
    if (present->type == 0 || row.count < present->type || !is_type(row.cells[present->type - 1])) {
        return false;
    }
    row.cells[present->type - 1].size = 0;
    return !has_cell(&row, indicator_columns_is_title);
}

bool indicator_columns_end_at(struct slice line, struct slice below,
                              const struct indicator_columns *present)
{
    if (!is_break(line, present->separator)) {
        return false;
    }
    const struct slice next = take_row(&below, present->separator);
    struct indicator_columns fresh = {0};
    char separator = '\0';
    /* Below a table with types, unknown words may be a row of an unknown type. */
    const enum head needed = present->type != 0 ? HEAD_TITLES : HEAD_WORDS;
    return !slice_begins(next, "#") && find_head(next, &fresh, &separator) >= needed &&
           !is_typed_row(next, present) &&
           indicator_columns_find(next, below, &fresh) == INDICATOR_START_TITLES;
}
