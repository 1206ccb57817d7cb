/*
 * Counting the values of the columns that the first row has.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "siem_hosts.h"

#include <ctype.h>

#include "base/array.h"
#include "parse/line_reader.h"
#include "parse/text_scan.h"

/* Copies, and mail that the export leaves out, take MIDs too. */
#define MID_STEP_MAX 100U

/* Elasticsearch begins a new index each day. A value with colons is a time. */
static bool may_be_host(const struct siem_word *word, struct slice line)
{
    return strcmp(word->column, "_index") != 0 && strstr(word->column, "date") == NULL &&
           text_is_clean(slice_of(word->column)) && word->value[0] != '\0' &&
           text_is_clean(slice_of(word->value)) && strchr(word->value, ':') == NULL &&
           (strlen(word->value) < 3 || !slice_has(line, word->value));
}

/* Whether the column tells where a SIEM has received or keeps the row. */
static bool is_bookkeeping(const struct siem_word *word)
{
    static const char *const parts[] = {"splunk_", "gl2_", "index", "shard", "stream",
                                        "agent.",  "file", "path",  "punct"};
    bool found = word->column[0] == '_' && !slice_begins(slice_of(word->column), "_source");
    for (size_t i = 0; i < COUNT(parts); i++) {
        found |= strcasestr(word->column, parts[i]) != NULL;
    }
    return found && !word->is_named;
}

static void add_value(struct siem_hosts_column *column, const struct siem_word *word, bool is_start,
                      bool runs_on)
{
    const uint64_t hash = scan_hash(slice_of(word->value));
    size_t at = 0;
    while (at < column->value_count && column->hashes[at] != hash) {
        at++;
    }
    if (at == MAIL_APPLIANCES_MAX) {
        return;
    }
    if (at == 1) {
        memcpy(column->second, word->value, sizeof(column->second));
    }
    column->hashes[at] = hash;
    column->value_count += at == column->value_count;
    column->row_count++;
    if (is_start && at != column->last_start_index) {
        column->last_start_index = at;
        column->run_count += runs_on;
        column->jump_count += !runs_on;
    }
    column->has_start[at > 0] |= is_start;
}

/* An export may have the newest row first. */
static bool is_step(uint64_t mid, uint64_t next)
{
    return mid != next && (mid > next ? mid - next : next - mid) <= MID_STEP_MAX;
}

void siem_hosts_add(struct siem_hosts *hosts, const struct siem_row *row, bool is_start,
                    uint64_t mid)
{
    const struct siem_word *words = row->words.data;
    const uint64_t host_hash = scan_hash(row->host);
    const bool runs_on = is_step(hosts->last_mid, mid);
    hosts->last_mid = is_start ? mid : hosts->last_mid;
    hosts->has_host = row->host.size > 0;
    hosts->has_several_hosts |= hosts->row_count > 0 && hosts->host_hash != host_hash;
    hosts->host_hash = host_hash;
    for (size_t i = 0; i < row->words.size / sizeof(*words); i++) {
        if ((row->host.size > 0 && is_bookkeeping(&words[i])) ||
            !may_be_host(&words[i], row->line)) {
            continue;
        }
        if (hosts->row_count == 0) {
            hosts->columns[hosts->column_count++].first = words[i];
        }
        size_t k = 0;
        while (k < hosts->column_count &&
               strcmp(hosts->columns[k].first.column, words[i].column) != 0) {
            k++;
        }
        if (k < hosts->column_count) {
            add_value(&hosts->columns[k], &words[i], is_start, runs_on);
        }
    }
    hosts->row_count++;
}

/* "mx2" and "mx.example.com", but neither "notice" nor an IP address. */
static bool is_machine_name(const char *value)
{
    return isalpha((unsigned char)value[0]) != 0 && strpbrk(value, "0123456789.") != NULL;
}

static bool is_of_one_gateway(const struct siem_hosts_column *column)
{
    return column->run_count > column->jump_count && !column->first.is_named &&
           !is_machine_name(column->first.value) && !is_machine_name(column->second);
}

const struct siem_hosts_column *siem_hosts_find(const struct siem_hosts *hosts)
{
    for (size_t i = 0; i < hosts->column_count && !hosts->has_several_hosts; i++) {
        const struct siem_hosts_column *column = &hosts->columns[i];
        /* A message has two such rows, so a value that comes only once is the number of a row. */
        if (column->row_count == hosts->row_count && column->has_start[0] && column->has_start[1] &&
            2 * column->value_count <= column->row_count &&
            !(hosts->has_host && is_of_one_gateway(column))) {
            return column;
        }
    }
    return NULL;
}
