/*
 * Cells of CSV.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/csv.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/text.h"
#include "base/units.h"

/* Signs of full width count as the others in Japanese spreadsheets. */
static bool is_formula(struct slice text)
{
    static const char *const begins[] = {
        "=",
        "+",
        "-",
        "@",
        "\t",
        "\r",
        "\xEF\xBC\x9D",
        "\xEF\xBC\x8B",
        "\xEF\xBC\x8D",
        "\xEF\xBC\xA0",
    };
    for (size_t i = 0; i < COUNT(begins); i++) {
        if (slice_begins(text, begins[i])) {
            return true;
        }
    }
    return false;
}

/* How many bytes at the start of a text stay as they are, and begin no cell. */
static size_t count_plain(const char *bytes, size_t size)
{
    size_t count = 0;
    while (count < size && bytes[count] >= ' ' && bytes[count] <= '~' && bytes[count] != '"' &&
           bytes[count] != ';') {
        count++;
    }
    return count;
}

/* A spreadsheet that splits at semicolons or tabs does not see our quotes. For it a cell may also
 * begin after such a separator or a line break, and after the quotes that follow it. */
bool csv_text(struct buffer *out, struct slice text, const char *end)
{
    const char *bytes = text.data;
    bool may_begin_cell = true;
    bool done = buffer_try_append(out, "\"", 1);
    for (size_t i = 0; i < text.size && done; i++) {
        unsigned code;
        const size_t control_size = slice_control_at(text, i, &code);
        char c = bytes[i];
        if (control_size > 0 && c != '\t' && c != '\r' && c != '\n') {
            c = '?';
            i += control_size - 1;
        } else if (may_begin_cell &&
                   is_formula((struct slice){.data = &bytes[i], .size = text.size - i})) {
            done = buffer_try_append(out, "'", 1);
        }
        done = done && buffer_try_append(out, &c, 1) && (c != '"' || buffer_try_append(out, &c, 1));
        may_begin_cell =
            c == ';' || c == '\t' || c == '\r' || c == '\n' || (c == '"' && may_begin_cell);
        const size_t plain = may_begin_cell ? 0 : count_plain(&bytes[i + 1], text.size - i - 1);
        done = done && buffer_try_append(out, &bytes[i + 1], plain);
        i += plain;
    }
    return done && buffer_try_append(out, "\"", 1) && buffer_try_append(out, end, strlen(end));
}

bool csv_recipients(struct buffer *out, const struct message_record *record)
{
    const struct slice *accepted = record->recipients.items;
    const size_t count = record->recipients.count;
    uint64_t named = 0;
    bool done = true;
    for (size_t i = 0; i < count + record->outcomes.count && done; i++) {
        struct slice name = i < count ? accepted[i] : record->outcomes.items[i - count].recipient;
        if (name.size > 0 && (i < count || !slices_have_caseless(accepted, count, name))) {
            done = buffer_try_print(out, "%s%.*s", named > 0 ? ", " : "", SLICE_ARG(name));
            named++;
        }
    }
    if (done && record->recipient_count > named) {
        done =
            buffer_try_print(out, " +%llu", (unsigned long long)(record->recipient_count - named));
    }
    return done;
}

static int64_t offset_at(struct csv_zone zone, uint64_t at_ms)
{
    const time_t at_s = (time_t)(at_ms / SECOND_MS);
    struct tm local;
    return zone.is_local && localtime_r(&at_s, &local) != NULL ? local.tm_gmtoff : zone.offset_s;
}

const char *csv_zone_text(struct csv_zone zone, uint64_t at_ms, char out[CSV_ZONE_SIZE])
{
    const int minutes = (int)(offset_at(zone, at_ms) / 60);
    (void)snprintf(out, CSV_ZONE_SIZE, "UTC%c%02d:%02d", minutes < 0 ? '-' : '+', abs(minutes) / 60,
                   abs(minutes) % 60);
    return out;
}

static bool is_time(const struct codec_field *field)
{
    return slice_ends(slice_of(field->name), "_ms");
}

bool csv_titles(struct buffer *out, const struct codec *table)
{
    bool done = buffer_try_print(out, CSV_MARK);
    for (size_t i = 0; i < table->field_count; i++) {
        const char *name = table->fields[i].name;
        const size_t size = strlen(name) - (is_time(&table->fields[i]) ? strlen("_ms") : 0);
        for (size_t k = 0; k < size && done; k++) {
            done = buffer_try_print(out, "%c", name[k] == '_' ? ' ' : name[k] - 'a' + 'A');
        }
        done = done && buffer_try_append(out, ",", 1);
    }
    return done && buffer_try_print(out, "TIME ZONE\r\n");
}

/* In the form that spreadsheets take for a time. An unknown time leaves the cell empty. */
static bool add_time(struct buffer *out, uint64_t at_ms, int64_t offset_s)
{
    const time_t at_s = (time_t)(at_ms / SECOND_MS) + offset_s;
    char text[CLOCK_TEXT_SIZE];
    struct tm shown;
    const bool is_known =
        at_ms != 0 && at_ms <= RECORD_TIME_MAX_MS && gmtime_r(&at_s, &shown) != NULL;
    const size_t size = is_known ? strftime(text, sizeof text, "%Y-%m-%d %H:%M:%S", &shown) : 0;
    text[size] = ',';
    return buffer_try_append(out, text, size + 1);
}

bool csv_row(struct buffer *out, const struct codec *table, const void *row, struct csv_zone zone)
{
    char zone_text[CSV_ZONE_SIZE];
    bool done = true;
    for (size_t i = 0; i < table->field_count && done; i++) {
        const struct codec_field *field = &table->fields[i];
        const void *cell = (const char *)row + field->offset;
        if (field->kind == CODEC_TEXT) {
            done = csv_text(out, *(const struct slice *)cell, ",");
        } else if (field->kind == CODEC_BOOL) {
            done = buffer_try_print(out, "%s,", *(const bool *)cell ? "yes" : "");
        } else if (is_time(field)) {
            zone = (struct csv_zone){.offset_s = offset_at(zone, *(const uint64_t *)cell)};
            done = add_time(out, *(const uint64_t *)cell, zone.offset_s);
        } else {
            done = buffer_try_print(out, "%llu,", (unsigned long long)*(const uint64_t *)cell);
        }
    }
    return done && buffer_try_print(out, "%s\r\n", csv_zone_text(zone, 0, zone_text));
}
