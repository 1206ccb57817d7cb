/*
 * The directory that users sign in with, as the state knows it. From level 3 on.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_DIRECTORY_H
#define STORE_DIRECTORY_H

#include "store/schema/directory.h"
#include "store/seal.h"
#include "store/store.h"

/* STATUS_NOT_FOUND while no directory is enabled. */
MUST_USE struct status store_directory(struct store *store, struct arena *arena,
                                       struct directory_view *out);

/* Of directory_place.sealed_password. */
struct seal_purpose directory_seal_purpose(void);

#endif
