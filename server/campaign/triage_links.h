/*
 * The links of a reported mail, and which one counts where a link carries another (protocol/link.h).
 *
 * "https://a.example/?u=https://b.example/" is a redirect to the malicious b.example, or a malicious page that sends its
 * victims on to the honest b.example. A wrong choice would block an honest site, so the logs must show which it is:
 *
 * 1. The gateway logged b.example, and not a.example. So the link was wrapped after the gateway, and b.example counts.
 * 2. Before the campaign, most links to a.example carried links to other sites. It redirects, and b.example counts.
 * 3. The gateway logged a.example, and all that it carries was seen before. It hides nothing, and counts as any link.
 *
 * Otherwise only the whole link counts, and the analyst is asked about the two hosts.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_TRIAGE_LINKS_H
#define SERVER_TRIAGE_LINKS_H

#include "triage_features.h"

enum link_role {
    /* The link and its host count. */
    LINK_PLAIN,
    /* Only the host is known, from a wrapper that hides the rest. */
    LINK_HOST_ONLY,
    /* The link counts, but not its host. */
    LINK_CARRIER,
    /* Neither counts. */
    LINK_CARRIED,
};

struct triage_link {
    /* In its one form. */
    struct slice url;
    enum link_role role;
};

/* Those of the file and of the record: a list of struct triage_link in the report's arena. It is in the order of
 * the roles, so that what the mail also links to directly comes first, and is not set aside. */
struct codec_list triage_links_list(const struct triage_features *features);

/* Texts: the links of the file, without those that only stand inside another. */
union codec_texts triage_links_of_file(const struct rpc_reported_mail *mail);

/* Whether the index does not yet have the targets of links such as the record's, so that known ones look new. */
bool triage_links_await_index(const struct triage_features *features);

#endif
