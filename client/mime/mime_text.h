/*
 * What the text of a mail says: its links and addresses. Also the lists of a
 * struct rpc_reported_mail, which keep their limits and hold each value once.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef MIME_TEXT_H
#define MIME_TEXT_H

#include "protocol/triage.h"

/* Begins as zero, but for the arena, in which everything lies. */
struct mime_reading {
    struct arena *arena;
    struct rpc_reported_mail mails[TRIAGE_MAILS_MAX];
    /* For each mail: what its reader sees (mime_prose.h). */
    struct slice texts[TRIAGE_MAILS_MAX];
    size_t count;
    /* The first failure. */
    struct status status;
};

/* Add a mail of this form. NULL if there are too many, or after a failure. */
struct rpc_reported_mail *mime_text_add_mail(struct mime_reading *reading, const char *form);

/* A copy that is UTF-8, without blanks around it and cut to `size_max`. */
struct slice mime_text_keep(struct mime_reading *reading, struct slice text, size_t size_max);

/* The last address in a text such as "Ann <ann@example.com>"; empty if it has none. */
struct slice mime_text_address(struct mime_reading *reading, struct slice text);

/* Add a copy to a list of texts that has space for `count_max`. False if it is full. */
bool mime_text_add(struct mime_reading *reading, union codec_texts *list, size_t count_max,
                   struct slice text);

/* Add a link, without its wrappers, if it is one. One that cannot be read sets `cut`. */
void mime_text_add_link(struct mime_reading *reading, struct rpc_reported_mail *mail,
                        struct slice link);

void mime_text_find_links(struct mime_reading *reading, struct rpc_reported_mail *mail,
                          const char *text);

/* Once, after the mail's last link: append the links that its links carry, and set `carried`. */
void mime_text_add_carried_links(struct mime_reading *reading, struct rpc_reported_mail *mail);

/* Add each address of the text. */
void mime_text_add_recipients(struct mime_reading *reading, struct rpc_reported_mail *mail,
                              struct slice text);

/* Whether the sender and a recipient have the same domain, as a colleague's report has. */
bool mime_text_is_internal(const struct rpc_reported_mail *mail);

#endif
