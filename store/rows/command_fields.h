/*
 * The table of fields that belongs to a command's type.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_COMMAND_FIELDS_H
#define STORE_COMMAND_FIELDS_H

#include "base/codec.h"
#include "store/command.h"

/* The fields of a command's body; NULL if there is no such type. */
const struct codec *command_codec(enum command_type type);

#endif
