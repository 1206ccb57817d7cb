/*
 * Module instances and module types (iroh-int), and the ways in which the real service might answer.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SIM_INSTANCE_H
#define SIM_INSTANCE_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

/* Begins as zero. README.md, "Module instances", explains the switches. */
struct sim_instances {
    json_t *all;   /* By id. */
    json_t *types; /* By id; without the generic one. */
    uint64_t page_size;
    bool created_201;
    bool masked;
    bool no_generic_type;
    bool listed_late;
    bool refuse_settings;
    bool refuse_tiles;
    bool silent_health;
};

void sim_instances_release(struct sim_instances *instances);

#endif
