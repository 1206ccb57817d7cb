/*
 * Asking a syslog receiver whether a line may be read, and how. All kinds of logs share this.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "mail_logs.h"

bool mail_logs_admit(const struct mail_logs_options *options, struct mail_claim claim,
                     struct mail_logs_context *context, struct slice *out_serial)
{
    struct mail_ruling ruling = {.serial = claim.serial};
    if (context->has_offset ||
        mail_zones_find(&options->zones, claim.host, claim.serial)->rank != MAIL_ZONE_GUESSED) {
        claim.time.kind = MAIL_TIME_NONE;
    }
    const bool is_admitted =
        claim.serial.size == 0 || options->admit(options->admit_context, &claim, &ruling);
    context->is_measured = is_admitted && ruling.is_measured;
    context->measured_s = ruling.offset_s;
    *out_serial = ruling.serial;
    return is_admitted;
}

struct status mail_logs_admit_appliance(const struct mail_logs_options *options,
                                        struct mail_claim claim, struct mail_appliances *all,
                                        uint64_t position, struct mail_appliance **appliance)
{
    struct mail_logs_context *claimed = &(*appliance)->context;
    struct slice serial;
    claim.is_given = (*appliance)->is_given;
    claim.serial = claim.is_given ? mail_appliances_given(all, slice_of(claimed->host))
                                  : slice_of(claimed->serial);
    if (!mail_logs_admit(options, claim, claimed, &serial)) {
        return (struct status){.code = STATUS_BUSY};
    }
    const struct status status = mail_appliances_replace(all, serial, position, appliance);
    (*appliance)->context.is_measured = claimed->is_measured;
    (*appliance)->context.measured_s = claimed->measured_s;
    return status;
}
