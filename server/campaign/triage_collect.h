/*
 * Taking the features from a reported mail and its record (docs/guides/investigate-phishing.md).
 *
 * Most kinds of feature are one value of the mail. These kinds have a condition:
 *   - A "host" includes its subdomains. A "link" is a whole link on a host that was seen before, such as one document
 *     on a file-sharing service.
 *   - A new "sender_domain" is listed only if it finds more messages than the address does.
 *   - "sender_subject" is for a compromised account: a sender or domain that was seen before, or an own sender. It is
 *     used if it finds a message with the same subject that no other feature finds.
 *
 * A From or Reply-To address at an own domain or a recipient's is "own", and is not used. If the reported mail is
 * outgoing, this also covers its sender and other addresses at that domain. A new link is a "footer" if it leads to an
 * own domain, or if it leads to a known sender's domain while the mail also links to a new host.
 *
 * Forwarders and bulk mailers put a changing tag into the envelope sender, which would make every message look new. So
 * an address with "=" (SRS or VERP) is new only if its domain is. A BATV tag is ignored.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_TRIAGE_COLLECT_H
#define SERVER_TRIAGE_COLLECT_H

#include "triage_features.h"

/* Fill the empty list with the mail's features, judged and counted. A failure becomes the report's. */
void triage_collect(struct triage_features *features);

#endif
