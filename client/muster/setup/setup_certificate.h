/*
 * The certificate of the page, for `muster setup`: a copy of the one that is given, or else a self-signed one.
 *
 * The self-signed one is made again when it expires within 60 days, or when the host has another address.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SETUP_CERTIFICATE_H
#define SETUP_CERTIFICATE_H

#include "setup.h"

#define SETUP_CERTIFICATE_PATH SETUP_FOLDER "/web.crt"
#define SETUP_KEY_PATH SETUP_FOLDER "/web.key"

/* Can the files of the options be read, and do they belong together? */
MUST_USE struct status setup_certificate_check(struct setup *setup);

/* Bring both files up to date, unless somebody else wrote one. `unit` is stopped for that, and `*is_changed` set. */
MUST_USE struct status setup_certificate_provide(struct setup *setup, const char *unit,
                                                 bool *is_changed);

/* The host name of a certificate that somebody supplied; NULL if there is none. */
const char *setup_certificate_name(struct setup *setup);

/* If the certificate is self-signed, say so, with its fingerprint. */
void setup_certificate_explain(struct setup *setup);

#endif
