/*
 * The fields of a code that stands beside its text.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/coded_field.h"

static const struct codec_field fields[] = {
    CODEC_OPTIONAL(struct coded, 1, code, CODEC_TEXT, CODED_CODE_SIZE_MAX),
    CODEC_NESTED_OPTIONAL(struct coded, 2, values, CODEC_LIST, CODED_VALUES_MAX,
                          &coded_value_codec),
};
const struct codec coded_field_codec = CODEC(struct coded, "coded_field", fields);
