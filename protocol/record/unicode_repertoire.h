/*
 * The characters that search keys are normalised in.
 *
 * Unicode never changes the case folding or the normal forms of a character once it is assigned,
 * but each version assigns more. muster leaves those after version 14.0 as they are, so a node with
 * a newer utf8proc makes the same keys, and asks for the same keys, as one with an older one.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef UNICODE_REPERTOIRE_H
#define UNICODE_REPERTOIRE_H

#include <stdbool.h>
#include <stdint.h>

bool unicode_in_repertoire(uint32_t code_point);

#endif
