/*
 * The table of ways to register.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "way.h"

#include <stddef.h>

#include "base/array.h"

const struct way ways[WAY_COUNT] = {
    {"appliance", "the appliance's reports and tracking in Cisco XDR",
     "registering in the appliance's own interface, then confirming it here",
     "deregister in the appliance, then `muster registration deregister`",
     "the vendor's manual and a simulated appliance only",
     "its cloud menu, after `muster appliance login add`", .is_recorded = true,
     .needs_module = true},
    {"connector", "the machine in the organisation's list of devices",
     "the vendor's connector program on the machine, and a token from the portal",
     "`muster registration deregister`", "a simulated connector only",
     "that the connector program runs", .needs_module = true},
    {"relay", "investigations in Cisco XDR find the cluster's mail, without an export",
     "an API client with the scope Integration, and a public --url for muster-web's relay",
     "`muster registration deregister`", "the simulated cloud only",
     "that the module is enabled, and that Cisco XDR reaches it",
     .consent =
         "Investigations in Cisco XDR will see senders, recipients, subjects, links and attachment "
         "names of matching mail, and the full URL of every matching web request, even while the "
         "export is off. `muster export omit` leaves some of them out."},
    {"", "nothing: this test method was only for a simulator",
     "another method: `muster registration enable REGION`",
     "`muster registration deregister --forget`", "the simulated cloud only", "nothing",
     .consent = NULL},
};

const struct way *way_get(struct slice name)
{
    static const struct way unknown = {0};
    for (size_t i = 0; i < WAY_COUNT; i++) {
        if (slice_equal(name, slice_of(ways[i].name))) {
            return &ways[i];
        }
    }
    return &unknown;
}

const char *way_verification(struct slice verified)
{
    static const char *const words[][2] = {
        {"", ""},
        {"proven", "seen on the appliance"},
        {"unproven", "seen on the appliance, unproven"},
        {"gone", "the appliance no longer shows the registration"},
    };
    for (size_t i = 0; i < COUNT(words); i++) {
        if (slice_equal(verified, slice_of(words[i][0]))) {
            return words[i][1];
        }
    }
    return "recorded, not verified";
}
