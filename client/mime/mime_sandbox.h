/*
 * The confinement of muster-mime.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef MIME_SANDBOX_H
#define MIME_SANDBOX_H

#include "base/status.h"

/* Afterwards the process can compute, and use the descriptors that it has. It is not root, can open no file and no
 * connection, and its time and memory are limited. After a failure it must not read a mail. */
MUST_USE struct status mime_sandbox_enter(void);

#endif
