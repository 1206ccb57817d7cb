/*
 * The recall: on the leader, brings archived mail back when one of its files turns out to be malware.
 *
 * It takes the files whose verdicts were loaded (merge/file_verdicts.h), and searches the archive, on a
 * worker thread, for mail before the cut that has one of them and is not known as malware. Each such
 * message, and each split or rewritten copy of it, is submitted whole, with the verdict. From there it is
 * like any other: the sweep names its recipients, the archiver updates its document, the cloud gets it,
 * and the deleter takes it again.
 *
 * While the archive has lost mail, the search is repeated: a restored index may have more.
 *
 * Documents that are restored from a snapshot lack later verdicts. So all verdicts are loaded and searched for again
 * when a census sees documents return, every hour, and on `muster archive verify`.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_ARCHIVE_RECALL_H
#define SERVER_ARCHIVE_RECALL_H

#include "archive_query.h"
#include "merge/file_verdicts.h"
#include "node/chore.h"

struct archive_recall {
    struct chore chore;

    /* The files that are being searched for, and how far. */
    struct file_question question;
    struct record_position position;
    struct archive_link *link;
    uint64_t cut_ms;
    /* Documents were absent at some page of this search. */
    bool has_loss;
    /* The last page of the search: the ledger before it, a list of struct message_story, and where
     * to go on; zero at the end. The lists are in the chore's arena. */
    union list_of_archive_month ledger;
    struct codec_list stories;
    struct record_position next;
    /* Of the last search that has ended. */
    struct status status;
};

void archive_recall_init(struct archive_recall *recall, struct chore_runner *runner);

#endif
