/*
 * Which files of a message are malware. A message's verdicts do not name their file, but the records of
 * verdicts after delivery do.
 *
 * So the files of one message share an alert. The message joins a second one only when a verdict after delivery finds a
 * new threat in one of them.
 *
 * A message joins an alert if it has the SHA-256 of the alert's first file, or the same threat name. Otherwise it
 * joins one of the same envelope sender, because a campaign may vary its file, and a name may be made from the digest.
 * Messages for which the log gives neither digest nor name share one alert.
 *
 * A verdict that was already withdrawn raises none. If only the archive has the
 * record of released malware, the alert needs the archive to answer at that moment, and the gateway not to rewrite the
 * message.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_CONVICTED_FILES_H
#define SERVER_CONVICTED_FILES_H

#include "protocol/record.h"
#include "store/store.h"

struct convicted_file {
    /* Empty if it is not known which file is meant. */
    struct message_attachment file;
    /* Can be empty. */
    struct slice threat;
};

struct convicted_files {
    struct convicted_file items[MESSAGE_ATTACHMENTS_MAX];
    /* 0 if every verdict that found malware was withdrawn. */
    size_t count;
    /* The message has several files, and no verdict that tells which is meant. */
    bool is_guess;
    /* When the newest verdict on one of the message's files was logged; 0 if there is none. */
    uint64_t newest_ms;
};

/* Of an infected message: each file whose later verdict it has, one for each threat. If there is none,
 * the file that its own verdicts name, the file with the newest verdict, or else the only one. They borrow from the message and the arena. */
MUST_USE struct status convicted_files_find(struct store *store,
                                            const struct message_record *message,
                                            struct arena *arena, struct convicted_files *out);

/* False if it is certain that no file has got a verdict after delivery at or after this time. */
bool convicted_files_may_be_newer(struct store *store, uint64_t since_ms, struct arena *arena);

/* Whether what was found in an earlier revision includes this file. */
bool convicted_files_include(const struct convicted_files *earlier,
                             const struct convicted_file *one);

/* The search for mail with its digest or its threat, or without both for `finding`. */
void convicted_file_print(const struct convicted_file *one, const char *finding,
                          struct buffer *out);

#endif
