/*
 * Records in the Elastic Common Schema (ECS), for dashboards and rules. docs/guides/archive.md lists
 * the fields.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_ECS_H
#define PROTOCOL_ECS_H

#include "protocol/json_write.h"
#include "protocol/record.h"

/* Write a checked record as members of an open object. What the record lacks is left out. */
void ecs_write_record(struct json_writer *json, const struct message_record *record);

/* Write the mappings of all those fields, as members of an open `properties` object. */
void ecs_write_properties(struct json_writer *json);

#endif
