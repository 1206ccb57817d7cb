/*
 * The search index: what happens to its runs as sequences are given out and trimmed
 * (docs/developers/adr/0011-search-index.md).
 *
 * The rule knows only how far the index is. When 256 more sequences are full:
 *
 *     always                      their records make a run of level 0, and their times a row
 *     at a multiple of 4,096      the last 16 runs of level 0 become one of level 1
 *     1,280 sequences after it    one of 16 steps that merge 16 runs of level 1
 *     2,560 sequences after it    one of 256 steps that merge 16 runs of level 2
 *
 * So no step grows with what is stored, and all replicas have the same rows.
 *
 * A store of 0.1.0 has no runs until index_convert begins them at the oldest record. They then follow
 * the records until they have caught up. A search uses runs below `unindexed`, and reads the records
 * above it. The index of 0.1.0, a *block* for every 4,096 sequences, is never read or written, and a
 * block is deleted when the runs or the trimming pass it.
 *
 * Records of an earlier level lack some keys, and before level 3 have others in an older form. A run
 * cannot be changed, so a pass of index_rekey replaces the keys in the records, oldest first, and
 * builds the next generation of runs behind them, by the same rule and with the same seed:
 *
 *     1 ........ rebuilt ........ keyed ........ outdated_last ........ unindexed
 *     |  new runs  |                     old runs                          |
 *     |   records have new keys     |   old keys   |   stored with new keys
 *
 * The old runs go on growing, and are deleted as the new ones pass them. When the new runs reach
 * `unindexed`, they take over. The next pass can begin once the old ones are gone.
 *
 * Retention and compression wait for the first pass only. A later one must therefore leave the keys
 * alone that give a record its retention class. Purging (search_purge.h) and a pass take turns.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_SEARCH_INDEX_H
#define STORE_SEARCH_INDEX_H

#include "rows/record_store.h"
#include "search_run.h"

#define INDEX_STEP ((uint64_t)256) /* Sequences. */

/* Stored: never renumbered. */
enum rekey_phase {
    REKEY_NOT_BEGUN = 0,
    REKEY_UNDER_WAY = 1,
    /* The new runs have taken over; rows of the old ones are left. */
    REKEY_CLEARING = 2,
    REKEY_DONE = 3,
};

/* How far the runs are. */
struct search_state {
    uint64_t
        unindexed; /* The first sequence that they do not hold; 1 more than a multiple of 256. */
    uint64_t seed; /* Of the hashes: who sends mail cannot choose keys that collide. */

    /* Of index_rekey, see above. `rebuilt` is a multiple of 256. */
    enum rekey_phase phase;
    uint64_t rebuilt;
    uint64_t keyed;
    uint64_t outdated_last;
    /* The passes that have begun, the level of keys that the last one gives, and the level that all
     * records had before it. 0 stands for none. */
    uint64_t generation;
    uint64_t level;
    uint64_t level_before;
};

/* The level of keys that all records and all runs in use have; 0 until the first pass has ended. */
static inline uint64_t search_state_key_level(const struct search_state *state)
{
    return state->phase >= REKEY_CLEARING ? state->level : state->level_before;
}

static inline bool search_state_is_in_pass(const struct search_state *state)
{
    return state->phase == REKEY_UNDER_WAY || state->phase == REKEY_CLEARING;
}

/* What is added to the word of each run that holds the newest sequences. */
static inline uint64_t search_run_mark(const struct search_state *state)
{
    return (state->generation - (state->phase == REKEY_UNDER_WAY ? 1 : 0)) * RUN_REKEYED;
}

/* False when there are no runs. */
bool search_state_get(struct txn *txn, struct search_state *out);

/* 40 bits. Each key has a second hash: under it stand the records that came to replace one with this key,
 * so that a count finds the replaced records without reading the others. */
uint64_t search_hash(const struct search_state *state, const struct index_key *key, bool replaced);

/* After the record of this sequence was appended. */
void search_index_add(struct txn *txn, uint64_t sequence);

/* After all up to this sequence was trimmed. */
void search_index_trim(struct txn *txn, uint64_t sequence);

/* A dead letter at or below `trimmed` stays when its run goes: it is kept by rows of its own, until it is
 * retried or discarded. Both need the record in its place. */
void search_letter_keep(struct txn *txn, uint64_t sequence);
void search_letter_forget(struct txn *txn, uint64_t sequence);

/* Was this sequence taken into the runs? */
bool search_index_has(struct txn *txn, uint64_t sequence);

/* Go some steps of 256 sequences through the records, beginning the runs if there are none. Returns how many
 * sequences are left. */
uint64_t search_index_convert(struct txn *txn, uint64_t seed, uint64_t steps);

/* Of the stored state. */
enum rekey_phase search_rekey_phase(struct txn *txn);
uint64_t search_generation(struct txn *txn);
uint64_t search_key_level(struct txn *txn);

/* Up to this sequence the records are in the runs, and have the keys of their retention class. */
uint64_t search_final_last(struct txn *txn);

/* False if the pass of this level is done, or must wait for another, for a purge or for index_convert.
 * Otherwise `*out` is the state, as it is once the pass has begun. */
bool search_rekey_due(struct txn *txn, uint64_t level, struct search_state *out);

/* After the records up to `keyed` got their new keys: go some steps of 256 sequences with the new
 * runs. `state` is of search_rekey_due(). True if the work is done now. */
bool search_index_rebuild(struct txn *txn, struct search_state *state, uint64_t keyed,
                          uint64_t steps);

/* The record that stopped being current when this one arrived, and its sequence: itself if it never was
 * current, or had another sequence before. 0 if it is the message's first. */
uint64_t search_replaced(struct txn *txn, uint64_t sequence, const struct record_row *row,
                         struct record_row *out);

/* The index lists bare records under this key. No record has a key of kind 0. */
#define SEARCH_KEY_BARE ((struct index_key){.value = {"bare", 4}})

/* And under this one each record whose id is a hash (identity_pages.h), from level 3 on. */
static inline struct index_key search_key_of_id(struct slice id)
{
    return (struct index_key){.value = id};
}

/* Runs of a level when `indexed` sequences are: those that are begun, and of them those that are whole. */
struct run_extent {
    uint64_t begun;
    uint64_t whole;
};

struct run_extent search_extent(unsigned level, uint64_t indexed);

#endif
