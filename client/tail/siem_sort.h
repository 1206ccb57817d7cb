/*
 * Putting the lines of an export back into the order in which they were logged.
 *
 * It is a merge sort: lines are sorted in runs that fit into memory, the runs go to a temporary file, and are merged.
 * The first run decides two questions for all:
 *
 * Which time? The column's is usually finer than the line's, and has no hour that comes twice in autumn. But it may be
 * the time of an import. So it comes first only if it keeps its distance to the line's, apart from changes of the zone.
 *
 * Which order within one time? A dozen lines of a message share a second. Splunk lists them in reverse;
 * Elasticsearch lists the seconds in reverse, but not the lines within one. Lines of a message or a connection
 * that have a fixed order show which is the case. If they show neither, lines are ordered by what they say.
 *
 * A line that comes twice within one time is written once.
 *
 * Where only some rows of an export have a host, and all of them the same, the other rows get it too.
 *
 * An export seldom begins where a log file does. So each host's earliest header lines are moved to the front.
 *
 * If the SIEM has shuffled the lines within one time, the feed warns, because their order is then a guess. A copy can
 * inherit a finding of that second, or the wrong one of two results can count.
 *
 * With --follow, an uncompressed file with one JSON object a line is read as it grows, and is not sorted. Other exports
 * and archives are read anew after each change or restart.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SIEM_SORT_H
#define SIEM_SORT_H

#include "log_scratch.h"
#include "parse/siem_line.h"

#define SIEM_SORT_RUN_SIZE ((size_t)16 << 20)
#define SIEM_SORT_RUNS_MAX 8192 /* Each takes 8 KiB of memory in the merge. */

struct siem_sort;

/* `run_size` is SIEM_SORT_RUN_SIZE but in tests. */
struct siem_sort *siem_sort_create(size_t run_size);
void siem_sort_destroy(struct siem_sort *sort); /* Takes NULL. */

/* Fails with STATUS_NO_MEMORY, STATUS_FULL beyond SIEM_SORT_RUNS_MAX, or as the temporary file did. */
MUST_USE struct status siem_sort_add(struct siem_sort *sort, const struct siem_line *line);

/* The lines of one export have been added. */
void siem_sort_end_export(struct siem_sort *sort);

/* Whether lines of messages lack a host, and may be of several. */
bool siem_sort_lacks_hosts(const struct siem_sort *sort);

/* Whether the headers of one host name two serial numbers. Then nothing says whose a line is. */
bool siem_sort_mixes_appliances(const struct siem_sort *sort);

/* Append all lines, each with a line end. To be called once. Fails as siem_sort_add(). */
MUST_USE struct status siem_sort_write(struct siem_sort *sort, struct log_scratch *out);

struct siem_sort_findings {
    bool is_shuffled;        /* Within one time, the lines were in no order. */
    uint64_t adopted_count;  /* Lines that got the host of the others. */
    uint64_t repeated_count; /* Lines that were left out. */
};

/* After siem_sort_write(). */
struct siem_sort_findings siem_sort_findings(const struct siem_sort *sort);

#endif
