/*
 * The latest losses of a syslog receiver, kept in the file ".losses" of its spool.
 *
 * Most losses happen when the receiver stops, or while the cluster is away. The file lets the next run
 * report them. Its space is taken at the start, so it can be written on a full disk.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SYSLOG_LOSSES_H
#define SYSLOG_LOSSES_H

#include <stdatomic.h>
#include <stdint.h>

/* Losses add up, and are reported, until there has been none for so long. */
#define SYSLOG_LOSSES_LAST_MS UINT64_C(3600000)

struct syslog_loss {
    uint64_t messages;
    /* Cut after they had brought a message; how many messages that cost is not known. */
    uint64_t connections;
    /* Of the spool. What they should have written may be lost. */
    uint64_t failed_syncs;
};

/* One thread adds, any thread reads. */
struct syslog_losses {
    int file; /* -1: none. */
    _Atomic uint64_t last_ms;
    _Atomic uint64_t messages;
    _Atomic uint64_t connections;
    _Atomic uint64_t failed_syncs;
};

/* Without a file, losses are remembered by this run only. */
void syslog_losses_open(struct syslog_losses *losses, const char *folder);
void syslog_losses_close(struct syslog_losses *losses);

void syslog_losses_add(struct syslog_losses *losses, struct syslog_loss loss, uint64_t now_ms);

struct syslog_loss syslog_losses_latest(const struct syslog_losses *losses, uint64_t now_ms);

#endif
