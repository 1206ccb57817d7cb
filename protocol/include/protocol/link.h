/*
 * Links that a security product has wrapped, and where they lead. Nothing is fetched.
 *
 *     Cisco        https://secure-web.cisco.com/TOKEN/https%3A%2F%2Fexample.com%2Fa
 *     Safe Links   https://eur01.safelinks.protection.outlook.com/?url=https%3A%2F%2Fexample.com%2Fa
 *     Google       https://www.google.com/url?q=https://example.com/a
 *     Proofpoint   https://urldefense.proofpoint.com/v2/url?u=https-3A__example.com_a
 *                  https://urldefense.com/v3/__https://example.com/a__;!!TOKEN$
 *
 * A wrapper is known by its host and path. Its signature is not checked, so the target is where the
 * link claims to lead.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_LINK_H
#define PROTOCOL_LINK_H

#include "protocol/record.h"

/* Wrappers around one link. Of a deeper nest, the target is the link inside so many. */
#define LINK_WRAPPERS_MAX 8

/* Bytes of a link inside a wrapper. Only the innermost must fit RECORD_KEY_SIZE_MAX. */
#define LINK_SIZE_MAX 8192

/*
 * The link inside all wrappers, as record_key_normalise() gives a URL. False, with `*out` empty, if
 * `link` is not wrapped, or holds no URL. `*out` points into `buffer`, where `link` may lie too.
 */
bool link_unwrap(struct slice link, char buffer[RECORD_KEY_SIZE_MAX + 1], struct slice *out);

/* A list of texts: link_unwrap() of each wrapped link among the record's observables. They lie in
 * `arena`. */
void record_link_targets(const struct message_record *record, struct arena *arena,
                         struct codec_list *out);

#endif
