/*
 * The message that the others of a wave are compared with, usually the reported one: what is new in it, and how
 * another message differs from it. On a worker thread.
 *
 * Every logged difference counts, except what a mailing changes from copy to copy:
 *
 *   - A link on a new host counts only as far as a copy for somebody else has it, as up to "?user=".
 *     A link that several recipients share has no personal end, and counts whole.
 *   - Beside a new link or file, an envelope sender outside the From domain counts by its domain.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_WAVE_MODEL_H
#define SERVER_WAVE_MODEL_H

#include "reports/affected_links.h"
#include "wave_reading.h"

enum wave_difference {
    WAVE_OTHER_DIRECTION = 1U << 0U,
    WAVE_OTHER_SENDER = 1U << 1U,
    WAVE_OTHER_HEADER = 1U << 2U,
    WAVE_OTHER_SUBJECT = 1U << 3U,
    WAVE_OTHER_LINKS = 1U << 4U,
    WAVE_OTHER_FILES = 1U << 5U,
};

struct wave_model {
    /* The caller sets these, and zeroes the rest. */
    const struct wave_member *member;
    bool is_reported;
    /* Nobody has reported a mail. */
    bool is_of_search;
    /* The plan is for the mail of a case (wave_case_mark_own()). `is_of_search` is set, too. */
    bool is_of_case;
    /* Of struct observable: what tells the wave. It is new if no mail had it before `since_ms`. */
    union list_of_observable observables;
    uint64_t since_ms;
    /* wave_model_take_guesses() sets these two. The mail may have links or files that its log lacks. */
    bool is_partly_logged;
    /* No recipient has reported the mail, so nothing is ticked. */
    bool is_unconfirmed;

    /* FAMILIARITY_NEW if its sender, its Reply-To, or any link or file is. */
    enum familiarity familiarity;
    /* The same without the links and files that no observable names. Each honest invoice is a new file, too. */
    enum familiarity named_familiarity;
    /* Of its links and files, those that are or may be new. */
    size_t new_count;

    /* Earlier mail is the past, even if it is in the wave. 0 if none of the wave is. */
    uint64_t recent_ms;

    /* Without a tag. */
    struct slice sender;

    /* Private. */
    bool has_telling_content;
    union codec_texts fixed_links;
    /* The fronts of its other links. Both are sets. */
    union codec_texts stems;
    /* A set: the links of all messages that more than one recipient got. */
    union codec_texts shared_links;
};

/* `guesses` is a list of struct rpc_triage_guess. */
void wave_model_take_guesses(struct wave_model *model, union list_of_rpc_triage_guess guesses);

/* Fill in the rest. A failure is the report's. */
void wave_model_study(struct report *report, const struct wave_reading *reading,
                      struct wave_model *model);

/* Bits of enum wave_difference, after wave_author_mark(). `*sender` gets the address or domain that the message
 * is grouped by. */
unsigned wave_model_compare(struct report *report, const struct wave_model *model,
                            const struct wave_member *member, struct search_choice *sender);

/*
 * Whether a verdict on the model holds for the message, too, after wave_author_mark(). It does if nothing differs, or
 * only the author of mail with the very same new link or file.
 *
 * "Renew" with a new link comes from three addresses, and all are copies. An advisory quotes that link under another
 * subject, and is none.
 */
bool wave_model_has_copy(struct report *report, const struct wave_model *model,
                         const struct wave_member *member);

#endif
