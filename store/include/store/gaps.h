/*
 * Where the logs that the cluster has read are incomplete. From level 7 on.
 *
 * A feed reports a *gap* where it has lost lines, and a *cover* where it has read every line
 * (protocol/schema/gaps.schema). Another reader's cover of the same log *fills* a gap from either end:
 *   1. Receiver A is killed at 10:00 and back at 10:30. Its gap is open from 10:00 to 10:30.
 *   2. Receiver B has the cover 8:00 to 10:20, and was then killed itself. The gap is open from 10:20 to 10:30.
 *   3. An import has the cover 10:15 to 11:00. The gap is filled.
 *
 * Covers are stored too, since B's is usually reported before A's gap, and since a cover in the middle of a gap counts
 * only when others have reached it. Undoing an import takes back its covers.
 *
 * From level 8 on, the covers also show what no feed has noticed:
 *   - A *jump* is a gap between two covers of MIDs, and is filled by the missing MIDs (apply/mid_jump.h).
 *   - A *silence* is the gap from an appliance's last line until now, once that pause is unusually long
 *     (rows/log_end.h). It is worked out when it is read, and stored only when it is accepted.
 *   - An *interruption* stands for a jump in a log without unbroken MIDs (rows/log_end.h).
 *
 * A gap goes when the records of its period are deleted, with an archive when they expire there.
 *
 * If an accepted gap grows later, the new part is open. Beyond GAPS_MAX, gaps of different logs are joined last. No
 * import fills such a joined gap, or one whose appliance the feed did not know, so an administrator has to accept it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_GAPS_H
#define STORE_GAPS_H

#include "store/schema/gaps.h"
#include "store/store.h"

/* Beyond it, the oldest gap that is not open is forgotten. If all are open, the two that are closest become one. */
#define GAPS_MAX 128U

/* Beyond it, the cover that grew longest ago is forgotten. What that has filled stays filled. */
#define COVERS_MAX 512U

/* From this level on a gap knows all imports that have reported it, and goes with the last of them that is undone.
 * Beyond the limit it forgets the newest of the earlier ones: the oldest has stored the records. */
#define GAP_RUNS_LEVEL 8
#define GAP_EARLIER_RUNS_MAX 8U

/* A second receiver reports its cover every 10 seconds. A new gap waits so long for that. */
#define GAP_SETTLE_MS 20000U

#define GAP_SILENCES_LEVEL 8

/* A whole log may skip so many MIDs in a row. So many MIDs show that a log counts without holes. */
#define MID_SKIPS_MAX 2U
#define MID_COUNT_MIN 20U

/* The reasons that the store itself gives, and the one that means that no line is missing. */
#define GAP_REASON_MID_JUMP "mid_jump"
#define GAP_REASON_INTERRUPTED "interrupted"
#define GAP_REASON_SILENT "silent"
#define GAP_REASON_CUT_LINES "cut_lines"

/* Stored: never renumbered. */
enum gap_state {
    GAP_OPEN = 0,
    GAP_FILLED = 1,
    GAP_ACCEPTED = 2,
};

struct log_gap {
    uint64_t id;
    /* Both as reported. Where gaps have become one, a text that differed is empty. */
    struct log_reader reader;
    struct log_span span;
    bool is_web;
    /* enum gap_state */
    uint64_t state;
    /* The part of the span that is open, or was open last. */
    uint64_t open_from_ms;
    uint64_t open_until_ms;
    /* When it last grew or opened. */
    uint64_t noted_at_ms;
    /* When it opened, if the log has a second receiver; otherwise 0. */
    uint64_t settling_since_ms;
    /* Texts: the runs before `reader.run` that have reported it and are not undone, the oldest first. */
    struct codec_list earlier_runs;
    /* Of a jump: the MIDs that are missing, or were missing last. */
    struct mid_range open_mids;
    /* Not stored. Of an open silence: when the pause became unusual. Otherwise 0. */
    uint64_t silent_at_ms;
};

/* Whether people are told of the gap: it is open, and no longer waits for a second receiver. */
bool gap_is_told(const struct log_gap *gap, uint64_t now_ms);

/* For the thread that applies: a list of struct log_gap. The stored ones come by id, and then the silences. */
MUST_USE struct status store_gaps(struct store *store, struct arena *arena, uint64_t now_ms,
                                  struct codec_list *out);

/* The same from any thread, of what was flushed last. */
MUST_USE struct status store_gaps_flushed(struct store *store, struct arena *arena, uint64_t now_ms,
                                          struct codec_list *out);

#endif
