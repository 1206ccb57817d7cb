/*
 * Finding a column that seems to tell gateways apart, in an export whose lines have no host, or all get the same one
 * from a column. That one may be the collector, so any other column casts doubt on it, except the SIEM's own.
 *
 * Each row that begins a message has a value in such a column. The values are few, look like hosts, and are no part of
 * the lines. The indexers of a SIEM look the same, so the column is only named to the user.
 *
 * Each gateway counts its own MIDs. So beside a host, a column casts no doubt if the MIDs run on where its value
 * changes, and neither its title nor its values suggest machines.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SIEM_HOSTS_H
#define SIEM_HOSTS_H

#include "parse/mail_appliances.h"
#include "parse/siem_row.h"

struct siem_hosts_column {
    struct siem_word first;
    char second[SIEM_NAME_SIZE]; /* Another value. */
    uint64_t hashes[MAIL_APPLIANCES_MAX];
    size_t value_count;
    bool has_start[2];       /* A message has begun with the first value; with another. */
    size_t last_start_index; /* Of the value with which the last message began. */
    /* Changes of that value at which the MID ran on, and at which it jumped. */
    uint64_t run_count;
    uint64_t jump_count;
    uint64_t row_count;
};

/* Zero-initialised is the beginning of an export. */
struct siem_hosts {
    struct siem_hosts_column columns[SIEM_WORDS_MAX];
    size_t column_count;
    uint64_t host_hash; /* Of the last row. */
    uint64_t last_mid;
    bool has_host;
    bool has_several_hosts;
    uint64_t row_count;
};

/* A row with the first line of a message or that of its sender. */
void siem_hosts_add(struct siem_hosts *hosts, const struct siem_row *row, bool is_start,
                    uint64_t mid);

/* NULL if there is no such column. */
const struct siem_hosts_column *siem_hosts_find(const struct siem_hosts *hosts);

#endif
