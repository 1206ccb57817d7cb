/*
 * Networks.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "network.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#include "base/number.h"

/* "192.0.2.7" or "192.0.2.0/24". */
bool network_parse(struct slice text, struct network *out)
{
    char copy[NETWORK_TEXT_SIZE];
    uint64_t bits = 0;
    *out = (struct network){.family = AF_INET};
    if (!slice_to_text(text, copy, sizeof(copy))) {
        return false;
    }
    out->family = strchr(copy, ':') != NULL ? AF_INET6 : AF_INET;
    out->bits = out->family == AF_INET ? 32 : 128;
    char *slash = strchr(copy, '/');
    if (slash != NULL) {
        *slash = '\0';
        if (strlen(slash + 1) > 3 || !number_parse(slice_of(slash + 1), out->bits, &bits)) {
            return false;
        }
        out->bits = (unsigned)bits;
    }
    return inet_pton(out->family, copy, out->address) == 1;
}

/* Each record has two of these; printf() would take a twentieth of the time to store it. */
static struct slice name_v4(const uint8_t address[4], unsigned bits, char out[NETWORK_TEXT_SIZE])
{
    char *at = out;
    for (size_t i = 0; i < 4; i++) {
        at = decimal_write(address[i], at);
        *at++ = i < 3 ? '.' : '/';
    }
    return (struct slice){.data = out, .size = (size_t)(decimal_write(bits, at) - out)};
}

/* The network of an address, as text; empty if what is known of the address is less. */
struct slice network_name(const struct network *of, unsigned bits, char out[NETWORK_TEXT_SIZE])
{
    char text[INET6_ADDRSTRLEN];
    struct network cut = *of;
    if (bits > of->bits) {
        return (struct slice){0};
    }
    for (unsigned byte = bits / 8; byte < sizeof(cut.address); byte++) {
        cut.address[byte] &= (uint8_t)(byte == bits / 8 ? 0xFF00U >> bits % 8 : 0);
    }
    if (cut.family == AF_INET) {
        return name_v4(cut.address, bits, out);
    }
    if (inet_ntop(cut.family, cut.address, text, sizeof(text)) == NULL) {
        return (struct slice){0};
    }
    (void)snprintf(out, NETWORK_TEXT_SIZE, "%s/%u", text, bits);
    return slice_of(out);
}

const unsigned *network_sizes(int family)
{
    static const unsigned v4[] = {24, 16};
    static const unsigned v6[] = {64, 48};
    return family == AF_INET ? v4 : v6;
}

bool network_has(struct slice ip, const struct network *network)
{
    char of_ip[NETWORK_TEXT_SIZE];
    char of_network[NETWORK_TEXT_SIZE];
    struct network address;
    return network_parse(ip, &address) && address.family == network->family &&
           slice_equal(network_name(&address, network->bits, of_ip),
                       network_name(network, network->bits, of_network));
}
