/*
 * Later records of messages whose export was discarded. Each record tells of the whole message, so it must not be sent
 * either: Ann's mail of Monday is discarded on Tuesday and contained on Wednesday, and Cisco XDR gets nothing of it. The
 * same holds for the copies that a gateway makes of it after a release.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_DISCARDED_MESSAGES_H
#define SERVER_DISCARDED_MESSAGES_H

#include "store/store.h"

/* In a list of pending struct record_view, give each such record the fate RECORD_DISCARDED. Another message that has
 * reused the MID stays pending. */
MUST_USE struct status discarded_messages_mark(struct store *store, struct codec_list *records);

#endif
