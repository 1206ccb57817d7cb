/*
 * Fuzzing the decoders of exports. However the bytes are cut into chunks, the same lines come of them, and none has a
 * line end. A document that jansson accepts has no damaged row, and both read the same "_raw".
 *
 * The first byte chooses the size of the chunks.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "base/crc32c.h"
#include "fuzz_input.h"
#include "siem_csv.h"
#include "siem_json.h"
#include "siem_line.h"
#include "siem_text.h"
#include "text_scan.h"

struct outcome {
    uint32_t crc;
    uint32_t last_row_crc;
    uint64_t rows;
    uint64_t damaged;
};

static struct status on_line(void *context, const struct siem_line *line)
{
    struct outcome *outcome = context;
    if (slice_has(line->text, "\n")) {
        abort();
    }
    outcome->crc = crc32c(outcome->crc, line->text);
    return OK;
}

static struct status on_row(void *context, const struct siem_row *row)
{
    struct outcome *outcome = context;
    struct buffer room = {0};
    outcome->last_row_crc = crc32c(0, row->line);
    struct status status = siem_line_split(row, &room, outcome, on_line);
    buffer_release(&room);
    return status;
}

static struct outcome decode(struct slice text, size_t chunk_size, bool is_json)
{
    struct outcome outcome = {0};
    struct siem_rows rows = {
        .on_row = on_row, .context = &outcome, .usual_hash = siem_column_of(slice_of("_raw")).hash};
    struct siem_json json = {.rows = &rows};
    struct siem_csv csv = {.rows = &rows};
    (void)(is_json || siem_csv_find_header(text, &csv));
    for (size_t at = 0; at < text.size; at += chunk_size) {
        const struct slice chunk = {(const char *)text.data + at,
                                    text.size - at < chunk_size ? text.size - at : chunk_size};
        if (is_json) {
            siem_json_read(&json, chunk);
        } else {
            siem_csv_read(&csv, chunk);
        }
    }
    siem_json_finish(&json);
    siem_csv_finish(&csv);
    siem_rows_release(&rows);
    outcome.rows = rows.count;
    outcome.damaged = rows.damaged;
    return outcome;
}

static void decode_lines(struct slice text)
{
    struct outcome outcome = {0};
    struct siem_rows rows = {.on_row = on_row, .context = &outcome};
    struct slice line;
    while (scan_line(&text, &line)) {
        siem_text_read_line(&rows, line);
    }
    siem_rows_release(&rows);
}

static size_t count_brackets(struct slice text)
{
    size_t count = 0;
    for (size_t i = 0; i < text.size; i++) {
        count += ((const char *)text.data)[i] == '[' || ((const char *)text.data)[i] == '{';
    }
    return count;
}

static void compare_with_jansson(struct slice text, struct outcome outcome)
{
    /* jansson skips a NUL behind a number. */
    json_t *document =
        memchr(text.data, 0, text.size) != NULL || count_brackets(text) > SIEM_JSON_DEPTH_MAX
            ? NULL
            : json_loadb(text.data, text.size, JSON_REJECT_DUPLICATES, NULL);
    const struct slice raw = slice_of(json_string_value(json_object_get(document, "_raw")));
    const bool is_comparable =
        json_object_size(document) == 1 && raw.size > 1 && !slice_has(raw, "\xEF\xBB\xBF");
    if ((document != NULL && outcome.damaged > 0) ||
        (is_comparable && outcome.last_row_crc != crc32c(0, raw))) {
        abort();
    }
    json_decref(document);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size < 2) {
        return 0;
    }
    const struct slice text = {data + 1, size - 1};
    (void)log_kind_within(text);
    decode_lines(text);
    for (int is_json = 0; is_json < 2; is_json++) {
        const struct outcome whole = decode(text, size, is_json);
        const struct outcome cut = decode(text, 1U + data[0] % 32U, is_json);
        if (whole.crc != cut.crc || whole.rows != cut.rows || whole.damaged != cut.damaged) {
            abort();
        }
        if (is_json) {
            compare_with_jansson(text, whole);
        }
    }
    return 0;
}
