/*
 * Cases and response actions among whole nodes: --cases.
 *
 *     whole_analyst.c    who works on a case here, and repeats each change until it is acknowledged
 *     whole_casebook.c   the cloud's casebooks, and a colleague who writes to them there
 *     whole_case_check.c both places must end up with what the two of them meant
 *     whole_response.c   who asks for response actions, the module that carries them out, their rules
 *
 * Each observable, note and title is changed by one side only, so exactly one outcome is right, whatever the order.
 * Both sides changing the same one is left to unit.store.case_test.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef WHOLE_CASES_H
#define WHOLE_CASES_H

#include "whole.h"

#define WHOLE_ANALYSTS 2U
#define WHOLE_CASES_MAX 64U
#define WHOLE_RESPONSES_MAX 512U
#define WHOLE_ITEMS 3U /* Of each side in each list: few, so that they are often taken back. */
#define WHOLE_WORD_SIZE 32U

enum whole_list { LIST_OBSERVABLES, LIST_NOTES, LIST_COUNT };
enum whole_side { SIDE_HERE, SIDE_THERE, SIDE_COUNT };

struct whole_case {
    /* What people were told has been done. */
    uint64_t id; /* 0: not opened yet. */
    bool has[LIST_COUNT][SIDE_COUNT][WHOLE_ITEMS];
    char title[WHOLE_WORD_SIZE];
    char description[WHOLE_WORD_SIZE];
    uint64_t tlp;
    enum whole_side titled_by;
    bool removed;
    bool deleted_there;

    /* Its casebook. */
    char external_id[128];
    bool made;
    json_t *content; /* NULL: there is none. */
    json_t *indexed; /* What requests find until `indexed_ms`. */
    uint64_t indexed_ms;
    bool refreshed; /* After healing. */
};

enum deed { DEED_NONE, DEED_OPEN, DEED_OBSERVABLE, DEED_NOTE, DEED_EDIT, DEED_REMOVE };

struct analyst {
    struct world *world;
    struct whole_case *at; /* NULL: between two cases. */
    enum deed deed;        /* Not acknowledged yet. */
    unsigned item;
    uint64_t request;
    char word[WHOLE_WORD_SIZE]; /* The text of an edit. */
};

struct whole_response {
    unsigned executions;
    bool acknowledged;
};

struct whole_cases {
    struct analyst analysts[WHOLE_ANALYSTS];
    struct whole_case all[WHOLE_CASES_MAX];
    size_t count;
    uint64_t request_count;
    struct whole_response responses[WHOLE_RESPONSES_MAX];
    unsigned response_count;
};

/* whole_analyst.c */
void analyst_start(struct world *world);
const char *whole_item(enum whole_side side, unsigned item);

/* whole_casebook.c */
void colleague_start(struct world *world);
bool casebook_serve(struct world *world, struct errand *errand); /* False: not its route. */
size_t casebook_length(const json_t *content, enum whole_list list);
size_t casebook_count(const json_t *content, enum whole_list list, const char *text);

/* whole_case_check.c */
bool case_is_settled(const struct site *leader);
void case_check_end(struct world *world);

/* whole_response.c */
void response_start(struct world *world);
bool response_serve(struct world *world, struct errand *errand); /* False: not its route. */
bool response_is_settled(const struct site *leader);
void response_check_end(struct world *world);

#endif
