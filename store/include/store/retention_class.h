/*
 * Retention classes: the groups of records that are kept for different times.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_RETENTION_CLASS_H
#define STORE_RETENTION_CLASS_H

/* Stored: never renumbered. When space is short, the highest number goes first. */
enum retention_class {
    /* Messages, rejected connections and verdicts on files. */
    RETENTION_MAIL = 0,
    /* Web requests that were blocked, or found harmful. */
    RETENTION_BLOCKED = 1,
    /* All other web requests. */
    RETENTION_WEB = 2,
};

#define RETENTION_CLASS_COUNT 3U

/* What the store must know of a record's kind and keys to tell its class. The values are those of
 * protocol/record.h. */
#define RETENTION_KIND_WEB 2
#define RETENTION_KEY_DISPOSITION 13
#define RETENTION_KEY_CLASS 16

#endif
