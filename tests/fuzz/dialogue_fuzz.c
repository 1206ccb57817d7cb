/*
 * Fuzzing the probe's dialogue, with an appliance that the input plays from familiar pieces and raw
 * bytes. Only the probe's own lines are typed, and a clear sight needs the right serial number.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <string.h>
#include <strings.h>

#include "appliance/dialogue.h"
#include "fuzz_input.h"

static const char *const pieces[] = {
    "\r\nesa> ",
    "\r\n(Cluster c)> ",
    "\r\n(Machine esa)> ",
    "\r\nVersion: 1\r\nSerial #: S1\r\n",
    "\r\nChoose the operation you want to perform:\r\n",
    "- REGISTER - r\r\n",
    "- DEREGISTER - d\r\n",
    "- ENABLE - e\r\n",
    "[]> ",
    "[Y]> ",
    "-Press Any Key For More-",
    "\r\nUnknown command\r\n",
};

static bool may_be_typed(struct slice typed)
{
    static const char *const lines[] = {"",
                                        " ",
                                        "\n",
                                        "version\n",
                                        "exit\n",
                                        "clustermode machine esa\n",
                                        "cloudserviceconfig\n",
                                        "threatresponseconfig\n"};
    for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++) {
        if (slice_equal(typed, slice_of(lines[i]))) {
            return true;
        }
    }
    return false;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct dialogue dialogue;
    struct fuzz_input input = {.at = data, .left = size};
    dialogue = (struct dialogue){.serial = slice_of("S1"), .machine = slice_of("esa")};
    while (input.left > 0) {
        const size_t choice = fuzz_u8(&input);
        struct slice output = slice_of(pieces[choice % (sizeof pieces / sizeof pieces[0])]);
        if (choice >= 192) {
            output =
                (struct slice){input.at, input.left < choice - 191 ? input.left : choice - 191};
            input.at += output.size;
            input.left -= output.size;
        }
        fuzz_must(may_be_typed(dialogue_read(&dialogue, output)),
                  "only the probe's lines are typed");
    }
    dialogue_break(&dialogue, fail(STATUS_IO, "closed"));
    fuzz_must(dialogue.sight != SIGHT_NONE, "there is a result");
    fuzz_must(!sight_is_clear(dialogue.sight) || strcasecmp(dialogue.serial_shown, "S1") == 0,
              "the serial number was compared");
    fuzz_must(!sight_is_unregistered(dialogue.sight) ||
                  strstr(dialogue.detail.message, " DEREGISTER ") == NULL,
              "DEREGISTER means registered");
    fuzz_must(slice_is_text(slice_of(dialogue.transcript)) &&
                  slice_is_text(slice_of(dialogue.detail.message)) &&
                  slice_is_text(slice_of(dialogue.release)),
              "all of it can be stored");
    return 0;
}
