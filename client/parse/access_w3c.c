/*
 * Reading fields by their names.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "access_w3c.h"

#include <stdio.h>
#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "text_scan.h"

/* Checkpoints hold these letters: never changed. */
enum column {
    COLUMN_OTHER = '-',
    COLUMN_EPOCH = 'e',
    COLUMN_DATE = 'd',
    COLUMN_TIME = 't',
    COLUMN_CLIENT = 'c',
    COLUMN_USER = 'n',
    COLUMN_METHOD = 'm',
    COLUMN_URL = 'u',
    COLUMN_URI = 'i',
    COLUMN_RESULT_STATUS = 'b',
    COLUMN_RESULT = 'r',
    COLUMN_STATUS = 's',
    COLUMN_SIZE = 'z',
    COLUMN_TAG = 'a',
    COLUMN_VERDICTS = 'v',
    COLUMN_CATEGORY = 'g',
    COLUMN_REPUTATION = 'p',
    COLUMN_THREAT = 'x',
    COLUMN_FILE = 'f',
    COLUMN_SHA256 = 'h',
    COLUMN_MALWARE = 'w',
    COLUMN_THREAT_TYPE = 'k',
    COLUMN_HIERARCHY = 'y',
    COLUMN_SERVER = 'o',
    COLUMN_TYPE = 'j',
    COLUMN_USER_AGENT = 'q',
};

static const struct {
    const char *name;
    enum column column;
} fields[] = {
    {"timestamp", COLUMN_EPOCH},
    {"date", COLUMN_DATE},
    {"time", COLUMN_TIME},
    {"c-ip", COLUMN_CLIENT},
    {"cs-username", COLUMN_USER},
    {"cs-method", COLUMN_METHOD},
    {"cs-url", COLUMN_URL},
    {"cs-uri", COLUMN_URI},
    {"x-resultcode-httpstatus", COLUMN_RESULT_STATUS},
    {"sc-result-code", COLUMN_RESULT},
    {"sc-http-status", COLUMN_STATUS},
    {"sc-status", COLUMN_STATUS},
    {"sc-bytes", COLUMN_SIZE},
    {"x-acltag", COLUMN_TAG},
    {"x-result-code", COLUMN_VERDICTS},
    {"x-webcat-code-abbr", COLUMN_CATEGORY},
    {"x-wbrs-score", COLUMN_REPUTATION},
    {"x-amp-malware-name", COLUMN_THREAT},
    {"x-amp-filename", COLUMN_FILE},
    {"x-amp-sha", COLUMN_SHA256},
    {"x-webroot-threat-name", COLUMN_MALWARE},
    {"x-mcafee-virus-name", COLUMN_MALWARE},
    {"x-sophos-virus-name", COLUMN_MALWARE},
    {"x-req-dvs-threat-name", COLUMN_MALWARE},
    {"x-resp-dvs-threat-name", COLUMN_MALWARE},
    {"x-wbrs-threat-type", COLUMN_THREAT_TYPE},
    {"x-hierarchy-origin", COLUMN_HIERARCHY},
    {"s-hostname", COLUMN_SERVER},
    {"cs-mime-type", COLUMN_TYPE},
    {"cs(User-Agent)", COLUMN_USER_AGENT},
    {"x-suspect-user-agent", COLUMN_USER_AGENT},
};

struct row {
    struct access_line *line;
    struct slice date;
    struct slice time;
};

static enum column column_of(struct slice name)
{
    for (size_t i = 0; i < COUNT(fields); i++) {
        if (slice_is_caseless(name, fields[i].name)) {
            return fields[i].column;
        }
    }
    return COLUMN_OTHER;
}

static bool has(const char *columns, enum column column)
{
    return strchr(columns, (int)column) != NULL;
}

bool access_w3c_columns(struct slice names, char out[MAIL_COLUMNS_MAX + 1])
{
    struct slice name;
    size_t count = 0;
    scan_blanks(&names);
    while (count < MAIL_COLUMNS_MAX && scan_word(&names, &name)) {
        out[count++] = (char)column_of(name);
    }
    out[count] = '\0';
    return (has(out, COLUMN_URL) || has(out, COLUMN_URI)) &&
           (has(out, COLUMN_EPOCH) || (has(out, COLUMN_DATE) && has(out, COLUMN_TIME)));
}

static bool take_number(struct slice value, uint64_t max, uint64_t *out)
{
    return scan_number(&value, max, out) && value.size == 0;
}

/* False if the value cannot be one of this column. */
static bool take_value(struct row *row, enum column column, struct slice value)
{
    struct access_line *line = row->line;
    switch (column) {
    case COLUMN_EPOCH: return access_take_epoch(value, line);
    case COLUMN_RESULT_STATUS: return access_take_result(value, line);
    case COLUMN_STATUS: return take_number(value, 999, &line->status);
    case COLUMN_SIZE: return take_number(value, RECORD_NUMBER_MAX, &line->size);
    case COLUMN_DATE: row->date = value; break;
    case COLUMN_TIME: row->time = value; break;
    case COLUMN_CLIENT: line->client = value; break;
    case COLUMN_USER: line->user = value; break;
    case COLUMN_METHOD: line->method = value; break;
    case COLUMN_URL: line->url = value; break;
    case COLUMN_RESULT: line->result = value; break;
    case COLUMN_CATEGORY: line->category = value; break;
    case COLUMN_REPUTATION: line->reputation = value; break;
    case COLUMN_THREAT: line->threat = value; break;
    case COLUMN_FILE: line->file = value; break;
    case COLUMN_SHA256: line->sha256 = value; break;
    case COLUMN_MALWARE: line->named_malware = value; break;
    case COLUMN_THREAT_TYPE: line->threat_type = value; break;
    case COLUMN_HIERARCHY: (void)access_take_server(value, line); break;
    case COLUMN_SERVER: line->server = value; break;
    case COLUMN_TYPE: line->type = value; break;
    case COLUMN_USER_AGENT: line->user_agent = value; break;
    case COLUMN_URI: line->url = line->url.size > 0 ? line->url : value; break;
    case COLUMN_TAG:
        line->decision = value; /* It may stand without its policies. */
        (void)access_take_tag(value, line);
        break;
    case COLUMN_VERDICTS: (void)access_scan_verdicts(&value, line); break;
    case COLUMN_OTHER: break;
    }
    return true;
}

/* The W3C form has dates and times in UTC. */
static bool take_date(const struct row *row)
{
    char text[64];
    struct mail_time time;
    if (row->date.size == 0 || row->time.size == 0) {
        return false;
    }
    (void)snprintf(text, sizeof(text), "%.*sT%.*sZ", SLICE_ARG(row->date), SLICE_ARG(row->time));
    struct slice rest = slice_of(text);
    if (!mail_time_scan(&rest, &time) || time.kind != MAIL_TIME_UTC ||
        time.ms > RECORD_TIME_MAX_MS) {
        return false;
    }
    row->line->at_ms = time.ms;
    return true;
}

bool access_w3c_parse(const char *columns, struct slice line, struct access_line *out)
{
    struct row row = {.line = out};
    struct slice value;
    size_t i = 0;
    *out = (struct access_line){.text = line};
    for (; columns[i] != '\0' && line.size > 0; i++) {
        if (columns[i] == COLUMN_VERDICTS && access_scan_verdicts(&line, out)) {
            continue;
        }
        if (!access_scan_field(&line, &value) ||
            (value.size > 0 && !take_value(&row, (enum column)columns[i], value))) {
            return false;
        }
    }
    out->lacks_fields = columns[i] != '\0';
    bool has_surplus = line.size > 0 && i < MAIL_COLUMNS_MAX;
    return !has_surplus && out->url.size > 0 && (out->at_ms > 0 || take_date(&row));
}
