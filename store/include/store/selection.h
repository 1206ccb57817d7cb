/*
 * Sets of messages in a window of time, for lists, counts and reports (docs/developers/adr/0011-search-index.md).
 *
 * A set is an array of `word_count` words, with one bit for each sequence in the selection's
 * segments. Sets are filled from the search index and combined word by word, so few records are
 * read. A set of messages has one record of each: its current one.
 *
 * A selection reads what was flushed when it began, from any thread, in many short transactions.
 * It remembers its first failure and ignores all calls after it. Check `status` once, at the end.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_SELECTION_H
#define STORE_SELECTION_H

#include "store/store.h"

/* Both included. Zero is none. */
struct sequence_range {
    uint64_t first;
    uint64_t last;
};

/* So many numbers are saved for each record, beside its keys. They take the highest kinds of SAVED_KIND_END. */
#define SELECTION_NUMBER_COUNT 2U

struct selection {
    /* The caller sets these, zeroes the rest, and calls selection_begin(). */
    struct store *store;
    /* Holds the sets and all results. */
    struct arena *arena;
    /* On observed_at_ms, both included; 0 is no bound. */
    uint64_t since_ms;
    uint64_t until_ms;
    /* If set, only the segments that overlap it. */
    struct sequence_range segments_within;
    /* Of the records with one serial and id (struct record_view with only a body, in the order of their
     * revisions), set `begins[i]` for each that begins another message. Asked only if their times
     * differ. NULL: they are always one message. */
    struct status (*find_beginnings)(const struct codec_list *revisions, struct arena *arena,
                                     bool *begins);
    /* Whether a record may yet turn out to be of another message than the one whose time it has. What it
     * replaces is then not cached. NULL: none may. */
    bool (*may_be_misfiled)(const struct record_view *record);
    /* Set the first `count` numbers of a record (struct record_view with only a kind and a body), which begin as 0. It
     * runs inside a transaction. Saved numbers outlast a restart: see FORMAT in summary_file.c. NULL: there are none. */
    void (*measure)(const struct record_view *record, size_t count, uint64_t *out);
    /* Asked between steps that read many records. NULL: there is no time limit. */
    bool (*has_time)(void *context);
    void *context;

    /* STATUS_BUSY if the time ran out. What was read is cached, so another try gets further. */
    struct status status;
    size_t word_count;

    /* Private. */
    struct segment *segments;
    size_t segment_count;
    uint64_t last;
    uint64_t trimmed;
    uint64_t expired;
    uint64_t unindexed;
    uint64_t seed;
};

void selection_begin(struct selection *selection);

/* These three leave segments out, before any set is made. The first keeps the last `count`, and returns their first
 * sequence. The second moves the window's beginning up until at most `count` segments end within the window, and returns
 * that beginning. Both return 0 if they keep all. */
uint64_t selection_keep_last(struct selection *selection, size_t count);
uint64_t selection_keep_newest(struct selection *selection, size_t count);

/* Keep the segments that may have a record for one of the queries. The others cost nearly nothing. */
void selection_keep_fitting(struct selection *selection, const struct record_query *queries,
                            size_t count);

/* False only if no stored record fits the query. It asks the filters and a few entries of the index, and needs no
 * selection. After a failure it is true, so that the search which follows meets that failure. */
bool selection_may_fit(struct store *store, const struct record_query *query);

/* An empty set; NULL after a failure. All functions below accept that NULL. */
uint64_t *selection_new_set(struct selection *selection);

/* Each changes `set`, which is another set than `other`. */
void selection_clear(const struct selection *selection, uint64_t *set);
void selection_copy(const struct selection *selection, uint64_t *set, const uint64_t *other);
void selection_unite(const struct selection *selection, uint64_t *set, const uint64_t *other);
void selection_intersect(const struct selection *selection, uint64_t *set, const uint64_t *other);
void selection_subtract(const struct selection *selection, uint64_t *set, const uint64_t *other);

bool selection_has(const struct selection *selection, const uint64_t *set, uint64_t sequence);

/* A new set of the segments' records that have the key, or of all with NULL. It includes replaced records, those outside
 * the window, and a few that are gone. */
uint64_t *selection_records(struct selection *selection, const struct index_key *key);

/* A new set of the members that have no derived keys: see STORE_KEY_KIND_BARE_MAX. */
uint64_t *selection_bare(struct selection *selection, const uint64_t *set);

/* Take the records outside the window out of the set. */
void selection_keep_window(struct selection *selection, uint64_t *set);

/* Take the records that are not current, or gone, out of a set whose records all have these keys. */
void selection_keep_current(struct selection *selection, uint64_t *set,
                            const struct index_key *keys, size_t key_count);

/* Take out only those that the segments' summaries know to be replaced. This reads no record. */
void selection_drop_replaced(struct selection *selection, uint64_t *set);

/* A new set of the messages in the window that have all these keys. No keys: all messages. */
uint64_t *selection_messages(struct selection *selection, const struct index_key *keys,
                             size_t key_count);

/* Make `out`, another set than `set`, those of `set` that have the key. Returns how many. */
uint64_t selection_narrow(struct selection *selection, const uint64_t *set,
                          const struct index_key *key, uint64_t *out);

uint64_t selection_count(const struct selection *selection, const uint64_t *set);
uint64_t selection_count_both(const struct selection *selection, const uint64_t *one,
                              const uint64_t *other);

/* Called with some members of one word of the set that all lie in one step. It may run inside a
 * transaction, and must not call the store. */
typedef void (*selection_step_visit)(void *context, size_t word, uint64_t bits, uint64_t step);

/* Steps of `step_ms`, which is not 0. Step 0 begins at `from_ms`. */
struct selection_ruler {
    uint64_t from_ms;
    uint64_t step_ms;
};

/* Visit each member from step 0 on once, unless it is deleted meanwhile. */
void selection_steps(struct selection *selection, const uint64_t *set, struct selection_ruler ruler,
                     void *context, selection_step_visit visit);

/* Called with one member: its bit in a word of the set, and its record. It may call the store. */
typedef bool (*selection_member_visit)(void *context, size_t word, uint64_t bit, uint64_t sequence);

/* Visit the members, the last stored first, while that returns true. False if one was left. */
bool selection_each(const struct selection *selection, const uint64_t *set, void *context,
                    selection_member_visit visit);

/* The newest message of a set, by time and then by sequence. Zero if the set is empty. */
struct record_position selection_newest(struct selection *selection, const uint64_t *set);

/* The newest `count_max` records before a position, the newest first. */
struct position_page {
    struct record_position before;
    struct record_position *items;
    size_t count;
    size_t count_max;
    /* A record is added only if it has the time of an item, or that of `before`. */
    bool adds_only_ties;
};

/* Merge the members into the page, which has none of them yet. */
void selection_fill_page(struct selection *selection, const uint64_t *set,
                         struct position_page *page);

/* The time of the oldest record in the window that has the key; 0 if there is none. */
uint64_t selection_oldest_ms(struct selection *selection, const struct index_key *key);

/* The same for the members of a set. */
uint64_t selection_oldest_member_ms(struct selection *selection, const uint64_t *set);

struct top_value {
    struct slice value;
    uint64_t count;
    /* What `describe` returned. */
    const void *details;
};

struct top_values {
    /* The highest count first; equal counts in the order of their values' bytes. */
    struct top_value *items;
    size_t count;
    /* No other value belongs in the list. If false, the counts are still those of the set. */
    bool is_exact;
};

/* The values that a list may have. Zero admits all. */
struct value_filter {
    bool (*admits)(void *context, struct slice value);
    void *context;
};

static inline bool value_filter_admits(struct value_filter filter, struct slice value)
{
    return filter.admits == NULL || filter.admits(filter.context, value);
}

/* A record passes if the filter admits one of its values of this kind of key. */
struct value_test {
    uint64_t kind;
    struct value_filter filter;
    /* Columns have only what selection_save() was given. */
    bool reads_columns;
    bool reads_records;
};

/* Take the members that can be tested in time out of `open`, and add those that pass to `passed`. */
void selection_test_values(struct selection *selection, struct value_test test, uint64_t *open,
                           uint64_t *passed);

/* A member, by its bit in a word of the set, and the hash of one of its keys. */
struct member_label {
    uint64_t label;
    size_t word;
    uint64_t bit;
};

struct member_labels {
    struct member_label *items;
    size_t count;
};

/* The members that have a key which begins like `prefix`, in no order. What is read is cached without the prefix, so
 * all callers need the same one. Running out of time is a failure, and another try gets further. */
struct member_labels selection_labels(struct selection *selection, const uint64_t *set,
                                      struct index_key prefix);

/* For the `limit` values of one kind of key that most messages of the set have; `limit` is not 0. */
struct top_question {
    const uint64_t *set;
    uint64_t kind;
    size_t limit;

    /* Optional, and spares the caller a second reading of the index. `within` includes the set.
     * `describe` is called for each value that enters the list, with the members of `within` that
     * have it and their number. It may call the selection. */
    const uint64_t *within;
    const void *(*describe)(void *context, struct top_value row, const uint64_t *members,
                            uint64_t member_count);
    /* Optional: take out of `members` those that have the value, but do not count for it. It may call the selection. */
    void (*narrow)(void *context, struct slice value, uint64_t *members);
    void *context;
    struct value_filter filter;
};

/* Running out of time is no failure here: the list is then not exact. */
struct top_values selection_top(struct selection *selection, struct top_question question);

/* Called with one member, and one of its numbers. It runs inside a transaction, and must not call the store. */
typedef void (*selection_number_visit)(void *context, size_t word, uint64_t bit, uint64_t number);

/* Visit the members with their number of this index, the last segment first. False if the time ran out. */
bool selection_numbers(struct selection *selection, const uint64_t *set, size_t index,
                       void *context, selection_number_visit visit);

/* For the sum of a number that each record has, by the values of one kind of key. */
struct sum_question {
    uint64_t kind;
    struct value_filter filter;
    /* The index of the number. */
    size_t number;
    /* The members of `first`, a part of the set, are read before the others. */
    const uint64_t *first;
    size_t limit;
};

/* The `limit` highest sums, as `count`. Each record that is added, from columns or by reading it, is taken out of `set`.
 * If the time runs out, the rest stays there, and the list is not exact. */
struct top_values selection_sum(struct selection *selection, uint64_t *set,
                                struct sum_question question);

#define SAVED_SETS_MAX 5U
#define SAVED_KIND_END 64U

/* The top lists of each of these kinds, for each of these sets. */
struct saved_lists {
    const uint64_t *sets[SAVED_SETS_MAX];
    size_t set_count;
    /* A bit for each. */
    uint64_t kinds;
    /* Up to three of those, which mostly have the same values in a record. Such a value is saved once. */
    uint64_t overlapping_kinds;
    /* Those for selection_test_values(), whose columns are never abridged. */
    uint64_t tested_kinds;
    /* By kind. Other values are not saved, so every question needs the same filter. Overlapping kinds keep all. */
    struct value_filter filters[SAVED_KIND_END];
    /* The bytes that the files may take for a thousand stored records. */
    uint64_t thousand_size_max;
};

/* Write what selection_top() would read for these lists to disk, for each segment that has no such file. It outlasts
 * a restart. Only one thread at a time may save, sweep or shrink. */
void selection_save(struct selection *selection, struct saved_lists lists);

/* With a selection of all times: remove the files that no longer hold, as after a deletion. Returns the newest
 * stretch of up to `segments_max` segments that lacks files. */
struct sequence_range selection_sweep(struct selection *selection, size_t segments_max);

/* After a sweep: while all files together have more than so many bytes for a thousand stored records, shrink
 * those that have more than their share. The room that they borrowed goes when records are deleted or compressed. */
void selection_shrink_files(struct selection *selection, uint64_t thousand_size_max);

/* The serial numbers that have records of any time, at most `count_max`: a list of struct slice. */
struct codec_list selection_serials(struct selection *selection, size_t count_max);

#endif
