/*
 * The index template, and the check that an index really has its mappings. On a worker thread.
 *
 * OpenSearch accepts a template even if another one takes precedence, and applies only one to a new index. A link of
 * 1,229 characters is then stored, and no search finds it if that template ignores keywords above 1,024. So muster
 * checks an index before it writes there, and before it deletes the cluster's copy of a record.
 *
 * The index template PREFIX has the mappings. The settings are in the component template PREFIX.settings, which
 * muster creates and then leaves to the administrator.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_ARCHIVE_TEMPLATE_H
#define SERVER_ARCHIVE_TEMPLATE_H

#include "archive_entry.h"

/* Install the index template, unless OpenSearch has this version of it or a later one. An earlier version keeps what
 * the administrator has changed in it, apart from the fields below `muster`. Its settings move to the component. */
MUST_USE struct status archive_template_install(struct archive_link *link);

/* STATUS_REFUSED if new indices of the present month would not get the mappings that muster's searches need. */
MUST_USE struct status archive_template_simulate(struct archive_link *link);

/* STATUS_REFUSED if an index for the entries' revisions lacks those mappings, or would be created without them. An
 * index of an earlier release may lack later keys: archive_query_unkeyed() tells a search about that. */
MUST_USE struct status archive_template_check(struct archive_link *link,
                                              const struct archive_entry *entries, size_t count);

#endif
