/*
 * What the name of a column says.
 *
 * Log lines and times are recognised by their content (siem_row.h), and a name only decides among several. A host is any
 * word, and a row has those of collectors and senders too, so it is known by its column's name.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SIEM_COLUMN_H
#define SIEM_COLUMN_H

#include "base/slice.h"

#define SIEM_NAME_SIZE 48

/* Of several times in a row, the highest wins. */
enum siem_time_rank {
    SIEM_TIME_PARTIAL = 1, /* It lacks the year or the time of day. */
    SIEM_TIME_UNNAMED,
    SIEM_TIME_OF_ARRIVAL,
    SIEM_TIME_NAMED,
    SIEM_TIME_FRONT, /* In front of the row. The products' own names follow. */
};

/* The value is a display name, such as "Cisco ESA 1". Any real host wins over it. */
#define SIEM_HOST_DISPLAYED 1
/* The name only suggests a host. The products' own names have higher ranks. */
#define SIEM_HOST_LIKELY 2

struct siem_column {
    char name[SIEM_NAME_SIZE]; /* Its beginning, without containers such as "_source.". */
    uint64_t hash;             /* Of the name; never 0. */
    unsigned time_rank;
    unsigned host_rank; /* 0: it is no host. */
    bool may_be_file; /* In some products the column has a host, and in others a file or a port. */
    bool is_sender;   /* Its host is never the collector. */
    bool is_original; /* As "_raw" and "event.original": what a product has not changed. */
};

/* `name` is a column's title, or the path of a JSON value with dots: "_source.host.name". It may be empty. */
struct siem_column siem_column_of(struct slice name);

/* What follows the last dot. */
struct slice siem_column_last_name(struct slice name);

#endif
