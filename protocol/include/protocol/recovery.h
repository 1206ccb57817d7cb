/*
 * Messages of the admin RPC for the day when most members are lost: where a node stands, going on
 * without a quorum, and snapshots. The methods stand in the table of protocol.h.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_RECOVERY_H
#define PROTOCOL_RECOVERY_H

#include "protocol/protocol.h"

/* cluster.position: how far a node's log goes; asked by a member that wants to go on alone. */
struct rpc_position {
    uint64_t node_id;
    struct slice name;
    struct slice cluster_id;
    struct slice standing;
    uint64_t lineage; /* Of the cluster, as this node knows it. */
    uint64_t last_index;
    uint64_t last_term; /* Of that entry. */
    uint64_t commit_index;
    struct slice leader;          /* Name of the leader it hears, or itself; empty: none. */
    uint64_t leader_heard_ms_ago; /* UINT64_MAX: never, or it leads. */
};
extern const struct codec rpc_position_codec;

/* cluster.recover, to the node that shall go on. Without `proceed` nothing is changed. */
struct rpc_recover {
    bool proceed;
    struct slice cluster; /* With `proceed`: the cluster's name, so that no other is meant. */
};
extern const struct codec rpc_recover_codec;

/* A member as the node that would go on sees it. */
struct rpc_survivor {
    struct slice name;
    uint64_t node_id;
    struct slice role; /* voter, standby, spare, none */
    bool self;
    bool answered;
    uint64_t last_index;
    uint64_t last_term;
    struct slice says; /* What it answered, or why it did not, in words. */
};
extern const struct codec rpc_survivor_codec;

/* What would happen, or has begun: the node starts again and is then its cluster's only member. */
struct rpc_recovery {
    bool begun;
    struct slice cluster;
    struct slice cluster_id;
    struct slice node;
    uint64_t lineage; /* The one that begins. */
    struct slice source;
    uint64_t index;       /* Of the state's last entry. */
    uint64_t term;        /* Of that entry. */
    uint64_t taken_at_ms; /* Of a snapshot; otherwise 0. */
    uint64_t produced;
    uint64_t pending;
    struct codec_list members;  /* rpc_survivor */
    struct codec_list problems; /* rpc_problem: why it is refused, every reason. */
    struct codec_list losses;   /* texts: what may be lost, and what follows. */
    struct slice message;
};
extern const struct codec rpc_recovery_codec;

/* cluster.recovery_key: what opens this cluster's snapshots when all its members are lost. */
struct rpc_key_request {
    /* It is going to replace all other keys, so their number is no limit. Needs `pending`. */
    bool replace;
    /* A lasting key counts only after cluster.recovery_key_saved. */
    bool pending;
};
extern const struct codec rpc_key_request_codec;

/* cluster.recovery_key_saved: a pending key is on disk. Refused if the cluster key has changed since. */
struct rpc_key_saved {
    struct slice key; /* Text; a secret. */
    bool replace;     /* Revoke all other keys. */
};
extern const struct codec rpc_key_saved_codec;

struct rpc_recovery_key {
    struct slice key; /* Text (snapshot.h); a secret. */
    uint64_t key_epoch;
    /* Of a lasting key. Empty below level 4, and if there are too many: the key then opens only the
     * snapshots of `key_epoch`. */
    struct slice id;
    uint64_t key_count; /* Lasting keys that open new snapshots; a pending one is not counted. */
};
extern const struct codec rpc_recovery_key_codec;

/* ---- Saving: begin, then read from 0 until `size` ---- */

#define RPC_SNAPSHOT_PART_MAX 524288U /* Bytes of one part. */

/* snapshot.note: it stands in the state from entry `index` on. */
struct rpc_noted {
    struct slice message;
    uint64_t index; /* 0: the leader, of an older version, does not say. */
};
extern const struct codec rpc_noted_codec;

struct rpc_snapshot_begin {
    bool compressed; /* The caller can read format 2. */
    /* It can read format 3, and calls snapshot.saved. For others the node does, at the last part. */
    bool lasting;
    /* It can read format 4, and calls snapshot.saved. */
    bool pieces;
    /* The caller can read format 5. */
    bool restored;
};
extern const struct codec rpc_snapshot_begin_codec;

struct rpc_snapshot_begun {
    uint64_t id;
    bool quorum; /* The node hears a leader: its state is of now. */
    /* The backup has format 4. Its bytes are the stored pieces, the lead and the list (snapshot_pieces.h). They must be
     * read in order, and the backup is given up when the connection of the last call ends. */
    bool pieces;
};
extern const struct codec rpc_snapshot_begun_codec;

/* snapshot.folder */
struct rpc_snapshot_folder {
    /* The `piece_folder` of this node's backups; empty while it makes none of format 4. */
    struct slice piece_folder;
    /* Only for a caller at the socket: the device number of the data folder's file system, and the bytes that a backup
     * must leave free there. */
    uint64_t device;
    uint64_t disk_kept;
};
extern const struct codec rpc_snapshot_folder_codec;

/* snapshot.known, before the first read: the caller has these pieces, so they are not sent. */
struct rpc_snapshot_known {
    uint64_t id;
    /* Public names, one after the other. */
    struct slice names;
};
extern const struct codec rpc_snapshot_known_codec;

struct rpc_snapshot_read {
    uint64_t id;
    uint64_t offset;
};
extern const struct codec rpc_snapshot_read_codec;

/* While it is being made `ready` is false, and only format 4 has bytes already: ask again. */
struct rpc_snapshot_part {
    bool ready;
    uint64_t size; /* Of the whole file, once it is ready. */
    struct slice bytes;
    uint64_t work_ms; /* Processor time spent on making it: grows while there is progress. */
    /* The rest is only for format 4. Where the stored pieces end, once it is ready. */
    uint64_t lead_offset;
    /* The bytes of the state that were read, and an estimate of all. */
    uint64_t walked_size;
    uint64_t state_size;
};
extern const struct codec rpc_snapshot_part_codec;

/* snapshot.saved: the file is complete and on disk. */
struct rpc_snapshot_saved {
    struct slice node; /* As in its header, like the next. */
    uint64_t key_epoch;
    bool lasting; /* Its header names recovery keys. */
};
extern const struct codec rpc_snapshot_saved_codec;

#define RPC_BACKUP_PLACE_SIZE_MAX 255

/* snapshot.copied. The first two are from the file's header. */
struct rpc_snapshot_copied {
    struct slice cluster_id;
    uint64_t taken_at_ms;
    /* Where the copy is, for people to read. */
    struct slice to;
};
extern const struct codec rpc_snapshot_copied_codec;

/* ---- Restoring: look, upload from 0, then proceed. Format 4 needs `unpack` before the upload ---- */

struct rpc_snapshot_upload {
    uint64_t offset; /* 0 begins anew; otherwise what is there already. */
    struct slice bytes;
    /* The bytes are of format 4: its list, and then the list's stored pieces in their order. */
    bool pieces;
};
extern const struct codec rpc_snapshot_upload_codec;

struct rpc_snapshot_stored {
    uint64_t size; /* Bytes that are there. */
};
extern const struct codec rpc_snapshot_stored_codec;

/* snapshot.restore, to the fresh node that shall go on with it. Answers struct rpc_recovery. */
struct rpc_restore {
    struct slice header;       /* The file's beginning: magic, size, header; more is ignored. */
    struct slice recovery_key; /* Text; a secret. Empty: the key is not looked at yet. */
    bool proceed;              /* With what was uploaded. */
    struct slice cluster;      /* With `proceed`: the name of the snapshot's cluster. */
    /* Unless there are problems, expect this backup of format 4, and unpack it while it is uploaded. */
    bool unpack;
};
extern const struct codec rpc_restore_codec;

#endif
