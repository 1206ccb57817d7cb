/*
 * Posting notices to a webhook. Its URL is a secret: it is read from a file for each message, and stands in no
 * error.
 *
 * A URL that contains /triggers/manual/paths/invoke is taken for a workflow of Microsoft Teams. That also gets the text
 * as an Adaptive Card, which is cut at about 10 KB.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef NOTICE_WEBHOOK_H
#define NOTICE_WEBHOOK_H

#include "base/slice.h"
#include "base/status.h"

/* Post `json` to the URL in the file, which must be https, or http to this machine. A workflow of Teams gets
 * `json_with_card` instead. Only an answer of 2xx is a success, and no redirection is followed. The CAs in
 * $SSL_CERT_FILE are trusted. */
MUST_USE struct status notice_webhook_post(const char *path, struct slice json,
                                           struct slice json_with_card, uint64_t patience_ms);

#endif
