/*
 * The calls of the probe, and what muster assumes of each answer. Private to probe.c.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_PROBE_STEPS_H
#define SERVER_PROBE_STEPS_H

#include "probe.h"

#define PROBE_DOMAIN "muster-check.example.com"
#define PROBE_TILES_SHOWN "The dashboard lists tiles of muster. Please tell us your licence."

enum probe_use {
    PROBE_PLAIN,
    PROBE_MAKES,   /* The item of its kind. */
    PROBE_USES,    /* That item, which must have been made. */
    PROBE_FINDS,   /* The same by a search, which may lag behind. */
    PROBE_RELAY,   /* The cluster's own module. */
    PROBE_INQUIRY, /* The same, but muster does not rely on it: a refusal is no fault. */
    PROBE_CURIOUS, /* Nothing, and muster does not rely on it either. */
};

struct probe_step {
    const char *name;
    const char *scope; /* NULL: that of its kind, or none is known. */
    enum probe_kind kind;
    enum probe_use use;
    const char *method;
    const char *path; /* {id} is that of the item or the relay, {mark} the mark. */
    /* May be NULL. False: memory ran out. */
    bool (*write)(const struct probe *probe, struct buffer *out);
    /* How the answer differs from what muster assumes; NULL if it does not. May be NULL. */
    const char *(*judge)(struct probe *probe, const json_t *body);
};

extern const struct probe_step probe_steps[];
extern const size_t probe_step_count;

/* The short id of an entity of private intelligence. False, and `out` stays, if it cannot stand in a path. */
bool probe_read_id(const json_t *entity, char out[INSTANCE_ID_SIZE]);

/* The first entity of the list that has the mark as an external id, or NULL. */
const json_t *probe_find_marked(const struct probe *probe, const json_t *list);

#endif
