/*
 * The block of headers that a mail program writes above a forwarded text, in any language.
 *
 *     De: Payroll <eve@pay-roll.example>
 *     Enviado el: martes, 3 de junio de 2025 10:00
 *     Para: Ann Lee
 *     Asunto: Your payslip
 *
 * It is a few lines of "label: value". English, French, German and Japanese labels are known. Otherwise the values show what
 * each line is: a date, addresses, or the subject of the mail around it. The order decides the rest, since all programs name
 * the sender before the recipients. Signatures and invoices have such lines too, so such a block needs two signs of being a mail's.
 *
 * Reply-To is read only under a known label. In other languages it comes from the gateway's log.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef MIME_BLOCK_H
#define MIME_BLOCK_H

#include "protocol/triage.h"

#define MIME_BLOCK_LINES_MAX 10

/* The values lie in the text, and may run over several lines. A missing subject is the outer one without its prefix. */
struct mime_block {
    struct slice from;
    struct slice reply_to;
    struct slice date;
    struct slice subject;
    struct slice recipients[MIME_BLOCK_LINES_MAX];
    size_t recipient_count;
    /* Where the quoted mail's text begins. */
    const char *end;
};

/* False if no block begins at this line of a text in UTF-8. `outer` is the mail that has the text, or zero. */
bool mime_block_read(const char *line, const struct rpc_reported_mail *outer,
                     struct mime_block *out);

#endif
