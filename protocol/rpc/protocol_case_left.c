/*
 * The names of the kinds of item that can be left in a case.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/case_left.h"

const char *left_kind_name(enum left_kind kind)
{
    return left_kind_words.items[kind];
}
