/*
 * What keeps secrets in this process: no core dump, nobody of the same user looks in, and what libcurl
 * and OpenSSL held of a secret is wiped when they free it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_PROCESS_H
#define SERVER_PROCESS_H

#include "base/status.h"

/* Before anything else of either library is used; once. Starts libcurl. STATUS_IO. */
MUST_USE struct status process_start_libraries(void);

/* RLIMIT_CORE, PR_SET_DUMPABLE, umask, SIGPIPE. Logs, once, if memory for secrets cannot be locked.
 * From now on a SIGBUS writes one line to the log before it ends the process. */
void process_harden(void);

/* From now on a crash leaves the inspector's mark in the lineage's folder `path`. Without process_harden(), as with
 * several nodes in one test, it does nothing. */
void process_mark_crashes(const char *path);

/* Tell systemd, if it waits, that the socket is open. */
void process_report_ready(void);

#endif
