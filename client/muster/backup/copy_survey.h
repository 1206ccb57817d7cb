/*
 * What one node has at a destination: its copies, the pieces that its nights list, and its packs. night_copy.h has the
 * overview.
 *
 * The files of other nodes and programs are left out. A file belongs to the node if its header says so. If the header is
 * damaged, the ledger or a file of needs still tells.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef COPY_SURVEY_H
#define COPY_SURVEY_H

#include "backup_file.h"
#include "copy_ledger_file.h"
#include "sftp_copy.h"

#define COPY_NEEDS_SUFFIX ".needs"
/* A week of nights for each of several lineages, and what people have kept. */
#define COPIES_MAX 1000U

/* A pack that is at the destination, in the local folder, or in both. */
struct copy_pack {
    /* The reading's id is always set, and its size and damage are those at the destination. */
    struct pack_reading reading;
    bool is_there;
    /* NULL if the local folder lacks the pack. */
    const struct pack *local;
    /* The names of its intact pieces at the destination, one after the other. */
    struct slice names;
    /* What this run has done with the pack. */
    bool was_read;
    bool was_checked_locally;
    bool was_sent;
};

enum copy_kind {
    /* A whole file, or a night whose packs lie in another subfolder. */
    COPY_APART,
    COPY_NIGHT,
    /* The file is damaged, or the server does not give it. */
    COPY_UNREADABLE,
};

struct copy_file {
    enum copy_kind kind;
    /* The name is also a C string. */
    struct kept_copy kept;
    /* The index of the last entry in its state. */
    uint64_t index;
    /* The backup of this run, until it is in place. */
    bool is_new;

    /* The names of a night's pieces, one after the other. */
    struct slice names;
    /* The same night in the local folder, if the file at the destination is damaged. */
    const char *mending_path;
    /* For each pack: a file of needs of this copy names it. */
    bool *is_named;
    bool has_damaged_needs;
    /* The checksum in the name of an intact file of needs; UINT64_MAX if the copy has none. */
    uint64_t needs_checksum;
    /* The file of `needs_checksum` agrees with the plan, so the copy's other files of needs can go. */
    bool has_current_needs;
};

struct copy_survey {
    struct sftp_link *link;
    /* The local folder, and the backup that is to be copied. The pieces of a night must have been found. */
    const char *folder;
    struct backup_file *backup;
    struct copy_ledger ledger;

    /* The caller zeroes the rest. */
    struct arena arena;
    /* The node's subfolder of packs; empty if the destination has none. */
    char subfolder[sizeof SNAPSHOT_PIECES_FOLDER + SNAPSHOT_PIECE_FOLDER_SIZE + 1];
    struct sftp_listing files;
    struct sftp_listing subfolder_files;
    /* In the order of their ids. */
    struct copy_pack *packs;
    size_t pack_count;
    /* There is room for one more. */
    struct copy_file *copies;
    size_t copy_count;
    /* copy_plan.c keeps its table of pieces here. Clear it after a change of `names` or of local damage. */
    struct buffer offers;
    bool has_ledger_failed;
};

/* List the destination, and read the node's nights and files of needs. No pack is read. */
MUST_USE struct status copy_survey_take(struct copy_survey *survey);
void copy_survey_release(struct copy_survey *survey);

/* Renew only `files` and `subfolder_files`. */
MUST_USE struct status copy_survey_list(struct copy_survey *survey);

/* Add the backup of this run, which will get this name. */
struct copy_file *copy_survey_add_new(struct copy_survey *survey, const char *name);

/* Both give NULL if there is none. The new copy is found only once it is in place. */
struct copy_pack *copy_survey_find_pack(const struct copy_survey *survey, uint64_t id);
struct copy_file *copy_survey_find_copy(const struct copy_survey *survey, struct slice name);

/* Whether the node of this run has saved the backup with this header. */
bool copy_survey_is_own(const struct copy_survey *survey, const struct snapshot_header *header);

/* The path of a file in the node's subfolder. */
void copy_survey_path(const struct copy_survey *survey, const char *name, char out[SFTP_PATH_SIZE]);
void copy_survey_pack_path(const struct copy_survey *survey, const struct copy_pack *pack,
                           char out[SFTP_PATH_SIZE]);

/* Take a name NIGHT.CHECKSUM.needs apart; false if it is no such name. */
bool copy_needs_name_parse(struct slice name, struct slice *night, uint64_t *checksum);

/* Write the ledger with the readings of the packs. A failure is only a warning. */
void copy_survey_save_ledger(struct copy_survey *survey);

#endif
