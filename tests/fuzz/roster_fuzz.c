/*
 * Fuzzing rosters: any two texts fold into a valid one, and in either order into the same.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "fuzz_input.h"
#include "protocol/roster.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0) {
        return 0;
    }
    const size_t half = 1 + data[0] % size;
    const struct slice texts[] = {{data + 1, half - 1}, {data + half, size - half}};
    struct message_record records[] = {{.roster = texts[0]}, {.roster = texts[1]}};
    struct arena arena = {0};
    for (size_t i = 0; i < 2; i++) {
        roster_fold(&records[i], texts[1 - i], NULL, &arena);
        fuzz_must(roster_is_valid(records[i].roster), "a roster that was written is valid");
        fuzz_must(records[i].outcomes.count <= MESSAGE_OUTCOMES_MAX, "its outcomes are cut");
    }
    fuzz_must(slice_equal(records[0].roster, records[1].roster), "the order does not matter");
    arena_release(&arena);
    return 0;
}
