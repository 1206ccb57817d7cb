/*
 * The Certificate message of a stranger's handshake: nothing is read beyond its end.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "tls_chain.h"

#include "fuzz_input.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    (void)tls_chain_is_usual((struct slice){.data = data, .size = size});
    return 0;
}
