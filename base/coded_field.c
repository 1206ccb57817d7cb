/*
 * The fields of a code that stands beside its text.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/coded_field.h"

static const struct codec_field fields[] = {
    CODEC_EXPLAINED(
        struct coded, 1, code, CODEC_TEXT, CODED_CODE_SIZE_MAX, true, NULL,
        "The stable name of the failure, problem or note. Empty if there is only a text."),
    CODEC_EXPLAINED(struct coded, 2, values, CODEC_LIST, CODED_VALUES_MAX, true, &coded_value_codec,
                    "What fills the gaps in the code's sentence."),
};
const struct codec coded_field_codec = CODEC(struct coded, "coded_field", fields);
