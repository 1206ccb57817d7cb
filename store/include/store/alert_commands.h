/*
 * The commands on alerts and watches, from level 4 on. The overview is in server/alerts/alerter.h.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_ALERT_COMMANDS_H
#define STORE_ALERT_COMMANDS_H

#include <stdbool.h>

#include "base/codec.h"
#include "store/schema/alerts.h"

/* Beyond a limit the oldest alert that is done is deleted. Anybody can cause the two kinds that come from the mailbox,
 * so each has a limit of its own. */
#define STORE_ALERTS_MAX 1000
#define STORE_ALERTS_REPORTED_MAX 300
#define STORE_ALERTS_SET_ASIDE_MAX 100
/* With STORE_ALERTS_MAX open, each kind may still have so many, and then one of ALERT_SCOPE_KIND. So after a stranger's
 * 1,000 malware alerts, a click on a case's link raises its own alert, and further malware shares one. */
#define STORE_ALERTS_OF_KIND_MAX 100
/* Below this level, the oldest open alert is deleted if none is done, and a finding has no `sender` and no `scope`. */
#define ALERT_SCOPE_LEVEL 9
/* Of one alerts_raise. */
#define STORE_FINDINGS_MAX 200
#define STORE_ALERT_PEOPLE_MAX 20
/* A link of STORE_KEY_SIZE_MAX bytes with every letter escaped, and the terms that are added. */
#define STORE_ALERT_SEARCH_SIZE_MAX 4352
#define STORE_ALERT_TEXT_SIZE_MAX 256

/* An open alert takes in the same thing for so long after it was raised. */
#define ALERT_GROWS_MS UINT64_C(86400000)
/* An alert is deleted so long after it was done. */
#define ALERT_KEPT_MS (30 * UINT64_C(86400000))

/* Open requests for a release. */
#define STORE_RELEASES_MAX 100
/* RFC 5321: 64 + "@" + 255. */
#define STORE_RELEASE_ADDRESS_SIZE_MAX 320

#define STORE_WATCHES_MAX 50
#define STORE_WATCH_SEARCH_SIZE_MAX 2048
/* Of all watches together. */
#define STORE_INDICATORS_MAX 10000

/* Stored: never renumbered. */
enum alert_kind {
    ALERT_MALWARE = 1,
    /* Mail, or web requests, that match a watch. */
    ALERT_MAIL = 2,
    ALERT_WEB = 3,
    ALERT_ACCOUNT = 4,
    /* A request for a release, from level 5 on: server/alerts/release_request.h. */
    ALERT_RELEASE = 5,
    /* From level 6 on: reports of one campaign, and reports that need a person (server/mailbox/collector.h). */
    ALERT_REPORTED = 6,
    ALERT_SET_ASIDE = 7,
};

/* What an alert holds beyond the messages of its search. Stored: never renumbered. */
enum alert_scope {
    ALERT_SCOPE_SEARCH = 0,
    /* Other malware from its `sender`. */
    ALERT_SCOPE_SENDER = 1,
    /* The findings of its kind that had no room. It names the newest, so that the latest threat shows. */
    ALERT_SCOPE_KIND = 2,
};

/* What an analyst has made of an alert's mail. Stored: never renumbered. */
enum alert_verdict {
    ALERT_VERDICT_NONE = 0,
    ALERT_VERDICT_HARMLESS = 1,
    ALERT_VERDICT_SPAM = 2,
    ALERT_VERDICT_PHISHING = 3,
};

#define STORE_CLOSED_ALERTS_MAX 128

/* Stored: never renumbered. */
enum release_outcome {
    RELEASE_HELD = 0,
    RELEASE_RELEASED = 1,
    RELEASE_DELETED = 2,
    RELEASE_EXPIRED = 3,
};

#endif
