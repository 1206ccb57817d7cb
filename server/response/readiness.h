/*
 * Whether listing and releasing would work at an appliance, as far as reading can show it. The right
 * to change something is not tried.
 *
 * A gateway's filters may name a quarantine that a management appliance holds. So the check of either
 * also visits the other kind:
 *
 *     gateway:              readiness_check(), then readiness_try_central() at each management appliance
 *     management appliance: readiness_read_filters() at each gateway, then readiness_check()
 *
 * Calls with a visit are for its `run`.
 *
 * A row of the check fails or is unsure for these causes:
 *   - A dictionary fails if it is missing, unreadable or full, has a wrong setting, or is hidden by one at machine
 *     level. It is unsure if the gateway does not know the machine's name.
 *   - A filter fails if it is inactive or invalid, negates its condition, or has a threshold above 1. It is unsure if
 *     it has further logic, does not quarantine, drop or bounce, or follows a filter that may skip it. The row is also
 *     unsure if no readable message filter uses the dictionary, and then names the other filters that fill Policy.
 *   - A quarantine fails if a right is missing or the search fails, even if a management appliance has that quarantine
 *     too. A policy quarantine is unsure if it shows no message, and its settings cannot be read or lack muster's user.
 *     The spam quarantine is unsure if it refuses the search.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_READINESS_H
#define SERVER_READINESS_H

#include "appliance/visit.h"
#include "gateway.h"
#include "term.h"

/* With the spam quarantine. More are not tried, which is said. */
#define READINESS_QUARANTINES_MAX 8
/* Each dictionary and its filter; the quarantines; the serial number, or the quarantines that were not tried. */
#define READINESS_NEEDS_MAX (2 * TERM_DICTIONARY_COUNT + READINESS_QUARANTINES_MAX + 1)

enum need_state { NEED_OK, NEED_UNSURE, NEED_FAILED };

struct need {
    /* Both are reasons (https/reason.h). */
    struct status name;
    enum need_state state;
    /* Printable; may be OK. */
    struct status detail;
};

/* What an appliance answers for a quarantine, from the worst to the best. */
enum trial_result {
    TRIAL_NONE,
    TRIAL_REFUSED,
    TRIAL_FAILED,
    /* It shows no message, and its settings do not say that it would. */
    TRIAL_UNSURE,
    TRIAL_EMPTY,
    TRIAL_HOLDS,
};

struct trial {
    /* Empty: the spam quarantine. */
    char quarantine[sizeof QUARANTINE_POLICY_MARK + STORE_NAME_SIZE_MAX];
    enum trial_result result;
    /* The failure, or else what is said of the quarantine; may be OK. */
    struct status status;
};

struct trials {
    struct trial all[READINESS_QUARANTINES_MAX];
    size_t count;
    /* The filters of a gateway were not read, or name too many quarantines. */
    bool is_partial;
};

/* Begins as zero. */
struct readiness {
    struct need needs[READINESS_NEEDS_MAX];
    size_t count;
    /* At the appliance that is checked, and at the management appliances. They are the same quarantines. */
    struct trials own;
    struct trial central[READINESS_QUARANTINES_MAX];
    /* A management appliance is checked, and the gateways may keep a quarantine themselves. */
    bool may_be_local;
};

/* Set `*out` to the quarantines that a gateway's filters name, untried. */
void readiness_read_filters(struct visit *visit, struct trials *out);

/* Take those over, for the check of a management appliance. */
void readiness_add_quarantines(struct readiness *readiness, const struct trials *named);

/* Tries the login first, whose result is in `visit->reply`, and sets `visit->filter_fault`. Half of the
 * time stays for a look over SSH. If the login fails, nothing is added to `*out`. */
void readiness_check(struct visit *visit, struct readiness *out);

/* Try at a management appliance those of a gateway's `trials` that showed no message, and overwrite them. */
void readiness_try_central(struct visit *visit, struct trials *trials);

/* Take those over. Of several management appliances, the best answer counts. */
void readiness_add_central(struct readiness *readiness, const struct trials *tried);

/* Add the needs for the quarantines. */
void readiness_finish(struct readiness *readiness);

/* For the regular looks: only the login and the filters. */
void readiness_watch(struct visit *visit);

#endif
