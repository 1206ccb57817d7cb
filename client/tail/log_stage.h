/*
 * The logs of one kind in an archive or an export, as one plain text in a temporary file.
 *
 * The text begins with the lines of all exports, sorted together. The plain logs follow, folder by folder, each
 * folder in the order of log_folder.h. Of a member that is truncated, the whole lines are kept; of one whose data
 * is damaged, nothing.
 *
 * A mail log without a header would be taken for the appliance of the one before it. It is skipped unless it
 * continues that one, in the same folder.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef LOG_STAGE_H
#define LOG_STAGE_H

#include "log_contents.h"

struct log_stage_options {
    enum log_kind kind;
    const char *subfolder;             /* NULL: all. */
    bool has_one_serial;               /* It is given for all files, whatever their headers say. */
    bool follows_serial;               /* The reader knows a serial number from an earlier file. */
    const volatile sig_atomic_t *stop; /* May be NULL. */
    const char *charset;               /* Of names in archives; NULL: it is guessed. */
    enum siem_date_order date_order;
    log_skip_fn on_skip;
    void *context;
};

struct log_stage;

/* The file stays the caller's. Fails as log_contents_walk() or siem_sort_add(). */
MUST_USE struct status log_stage_create(int file, const struct log_stage_options *options,
                                        struct log_stage **out);
void log_stage_destroy(struct log_stage *stage); /* Takes NULL. */

uint64_t log_stage_size(const struct log_stage *stage);

bool log_stage_begins_file(const struct log_stage *stage, uint64_t offset);

/* Up to `size` bytes of the text from `offset` on; 0 at its end. */
MUST_USE struct status log_stage_read(const struct log_stage *stage, uint64_t offset, char *out,
                                      size_t size, size_t *got);

#endif
