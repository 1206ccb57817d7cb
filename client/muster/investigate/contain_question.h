/*
 * The question before a containment, at which the analyst can change ticks, open groups and read headers.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef CONTAIN_QUESTION_H
#define CONTAIN_QUESTION_H

#include "contain_choice.h"

/* As cli_confirm(). */
bool contain_question_ask(struct cli *cli, struct contain_choice *choice, int *exit_code);

#endif
