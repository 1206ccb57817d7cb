/*
 * Outlook's .msg files (MS-OXMSG), read with libgsf. For one thread.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef MIME_OUTLOOK_H
#define MIME_OUTLOOK_H

#include <gmime/gmime.h>

#include "base/slice.h"

/* Call this once, before the sandbox is entered. */
void mime_outlook_init(void);

/* As mime_parse(). NULL if the file is damaged, or is another compound file, such as a Word document. */
GMimeMessage *mime_outlook_parse(struct slice bytes, bool *is_cut);

#endif
