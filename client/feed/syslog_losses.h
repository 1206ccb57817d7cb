/*
 * How a syslog receiver tells the reader of its spool where lines are missing.
 *
 * The receiver writes a mark between the lines, wherever a connection has ended or lines were lost. So the reader learns
 * of a loss at its place in the log, however late it reads. No sender can write a mark, because each received line begins
 * with a time.
 *
 * Losses without a mark yet are kept in the spool's file ".losses", together with whether the receiver is running. The
 * next run makes a mark of what it finds there. The file's space is taken at the start, so it can be written on a full
 * disk. An orderly end also leaves its time there, and the hosts that have sent datagrams. Those do not wait for the
 * receiver, so the next run marks a loss for each of them, unless it begins within SYSLOG_RESTART_MAX_MS.
 *
 * The break of a connection may show only after its host has gone on in a new one:
 *
 *     1. Connection A brings its last line, and dies unnoticed.
 *     2. Connection B brings its first line. A mark before that line says that there is a handover.
 *     3. The keep-alive ends A. The mark of that loss names the handover, because the lines are missing there.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SYSLOG_LOSSES_H
#define SYSLOG_LOSSES_H

#include <stdbool.h>
#include <stdint.h>

#include "base/slice.h"

#define SYSLOG_MARK_HOST_SIZE_MAX 128
#define SYSLOG_RESTART_MAX_MS 10000
#define SYSLOG_UDP_HOSTS_SIZE_MAX 3900

struct syslog_loss {
    uint64_t messages;
    /* Cut after they had brought a message; how many messages that cost is not known. */
    uint64_t connections;
    /* Of the spool. What they should have written may be lost. */
    uint64_t failed_syncs;
    /* Runs that were killed, or lost their power. */
    uint64_t unclean_ends;
};

void syslog_loss_add(struct syslog_loss *sum, const struct syslog_loss *loss);
bool syslog_loss_is_none(const struct syslog_loss *loss);

struct syslog_mark {
    /* Rises from mark to mark, also across runs. */
    uint64_t number;
    /* All zero: a connection or a run has ended in order, or there is a handover. */
    struct syslog_loss loss;
    bool is_handover;
    /* The number of the handover at which the loss begins; 0 if it begins here. */
    uint64_t since;
    /* Datagrams may be missing anywhere up to the next mark. */
    bool is_dropping;
    /* The host in the lines that the mark is about; empty for all lines. */
    struct slice host;
};

/* False if a line of the spool, without its end, is no mark. `out->host` borrows from the line. */
bool syslog_mark_parse(struct slice line, struct syslog_mark *out);

/* Belongs to the receiver's thread. */
struct syslog_losses {
    int file;        /* -1: none. */
    uint64_t number; /* The number of the last mark. */
    struct syslog_loss unmarked;
    /* The hosts of this run's datagrams, each with a blank behind it. */
    char udp_hosts[SYSLOG_UDP_HOSTS_SIZE_MAX];
    size_t udp_hosts_size;
    bool has_more_udp_hosts;
};

/* Returns whether the spool has had an earlier run. The marks for datagrams that were missed since are appended to `lines`.
 * Without a file, losses are remembered by this run only. */
bool syslog_losses_open(struct syslog_losses *losses, const char *folder, struct buffer *lines);

/* A datagram has come with this host in its line. */
void syslog_losses_note_udp_host(struct syslog_losses *losses, struct slice host);

/* The run has ended in order, and its spool is synced. */
void syslog_losses_close(struct syslog_losses *losses);

/* Remember a loss until syslog_losses_take(). */
void syslog_losses_add(struct syslog_losses *losses, const struct syslog_loss *loss);
struct syslog_loss syslog_losses_take(struct syslog_losses *losses);

/* Append the mark as a line, with the next number. */
void syslog_losses_mark(struct syslog_losses *losses, const struct syslog_mark *mark,
                        struct buffer *lines);

#endif
