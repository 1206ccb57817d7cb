/*
 * Asking the token endpoint about an API client before it is stored: one that works is not to be replaced by
 * one that does not.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "catalogue/cloud_calls.h"
#include "cloud_state.h"
#include "https/reason.h"

static void answer(struct cloud_trial *trial, struct status status, const char *organisation)
{
    cloud_tried done = trial->done;
    void *argument = trial->argument;
    *trial = (struct cloud_trial){0};
    done(argument, status, organisation);
}

static void on_granted(struct oauth_grant *grant, const struct oauth_answer *said)
{
    struct cloud *cloud = grant->context;
    for (size_t i = 0; i < CLOUD_TRIALS_MAX; i++) {
        struct cloud_trial *trial = &cloud->trials[i];
        if (&trial->grant != grant) {
            continue;
        }
        switch (said->result) {
        case OAUTH_GRANTED: answer(trial, OK, said->organisation); break;
        case OAUTH_REFUSED: answer(trial, reason_as(STATUS_REFUSED, said->reason), ""); break;
        case OAUTH_LIMITED:
        case OAUTH_FAILED: answer(trial, reason_as(STATUS_UNREACHABLE, said->reason), ""); break;
        }
    }
}

struct status cloud_try(struct cloud *cloud, const struct credential_view *credential,
                        cloud_tried done, void *argument)
{
    size_t i = 0;
    while (i < CLOUD_TRIALS_MAX && cloud->trials[i].done != NULL) {
        i++;
    }
    if (i == CLOUD_TRIALS_MAX) {
        return fail_as(STATUS_BUSY, CODED_CLOUD_TOO_MANY_TRIALS());
    }
    struct cloud_trial *trial = &cloud->trials[i];
    struct status status = cloud_grant(cloud, &trial->grant, credential, on_granted);
    if (!failed(status)) {
        trial->done = done;
        trial->argument = argument;
    }
    return status;
}

void cloud_end_trials(struct cloud *cloud, struct status reason)
{
    for (size_t i = 0; i < CLOUD_TRIALS_MAX; i++) {
        if (cloud->trials[i].done != NULL) {
            oauth_grant_cancel(&cloud->trials[i].grant);
            answer(&cloud->trials[i], reason_as(STATUS_UNREACHABLE, reason), "");
        }
    }
}
