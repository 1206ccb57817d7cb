/*
 * Where received syslog waits until the cluster has stored it: files in a folder, which is then read as any
 * folder that appliances push into.
 *
 *     syslog.@20260302T100000.123    up to SYSLOG_FILE_SIZE; then the next one is begun
 *
 * Between the lines stand marks of what is missing (syslog_losses.h).
 *
 * The reader goes by the names. It removes the files that it is done with, but never the one that it
 * has read last, nor the one that is being written, which is locked with flock(). That is all both
 * sides know of each other. Belongs to one thread.
 *
 * The spool is full at its maximum size, and while its disk has less than the reserve free. What was
 * received by then is still written, if the disk can take it.
 *
 * When the program stops, its sockets hold messages that senders regard as received. These are written
 * even into the reserve, up to SYSLOG_DRAIN_SIZE_MAX. For a disk without any free space, the file
 * ".spare" keeps that much aside, or a 32nd of a small disk.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SYSLOG_SPOOL_H
#define SYSLOG_SPOOL_H

#include <stdbool.h>
#include <stdint.h>

#include "base/slice.h"
#include "base/status.h"

#define SYSLOG_FILE_SIZE (UINT64_C(8) << 20U) /* Bytes. */
#define SYSLOG_DRAIN_SIZE_MAX (UINT64_C(16) << 20U)
#define SYSLOG_RESERVE_OF_NODE UINT64_MAX
#define SYSLOG_NODE_CONFIG "/etc/muster/musterd.conf"

struct syslog_spool {
    const char *folder;
    uint64_t size_max;  /* Bytes of all files. */
    uint64_t reserve;   /* Bytes of the disk that stay free. */
    uint64_t size;      /* At most so many are there. */
    uint64_t size_free; /* Up to this size, neither the maximum nor the reserve counts. */
    bool has_spare;
    int file; /* -1: none. */
    uint64_t file_size;
    bool is_in_line;       /* The file ends within a line. */
    bool is_unsynced;      /* Written to since syslog_spool_take_unsynced(). */
    uint64_t failed_syncs; /* Also the caller's: see syslog_spool_take_unsynced(). */
    struct status last_failed_sync;
    uint64_t last_ms;    /* In the last file's name. */
    struct buffer lines; /* Not yet written. */
};

/*
 * Make the folder if it is not there. `reserve` may be SYSLOG_RESERVE_OF_NODE: twice the
 * disk_reserve_mib of SYSLOG_NODE_CONFIG, where the node begins to warn, but at most half of the
 * disk. Fails as fail_errno() says.
 */
MUST_USE struct status syslog_spool_open(const char *folder, uint64_t size_max, uint64_t reserve,
                                         struct syslog_spool *out);

/*
 * Take over from an earlier run, before the first write. New files get later names than its files,
 * whatever the clock says, so that lines are read in their order. Half a line that a power cut left
 * is removed, because it would be read as another message. Returns how many of those there were.
 */
uint64_t syslog_spool_recover(struct syslog_spool *spool);

/* Syncs what was written. May be called twice. */
void syslog_spool_close(struct syslog_spool *spool);

/* Write `lines`. STATUS_FULL: no more must be taken until it succeeds. What the disk had no space for stays in
 * `lines`. Else as fail_errno() says. */
MUST_USE struct status syslog_spool_write(struct syslog_spool *spool);

/* For the last messages before the program stops: no maximum size, half the reserve, and
 * SYSLOG_DRAIN_SIZE_MAX in any case. */
void syslog_spool_relax(struct syslog_spool *spool);

/* A descriptor for the caller to sync and close, in any thread; -1 if there is nothing to sync. */
int syslog_spool_take_unsynced(struct syslog_spool *spool);

#endif
