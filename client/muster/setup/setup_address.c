/*
 * Finding this host's address, and looking at its ports.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "setup_address.h"

#include <errno.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <netinet/in.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/address_scope.h"

#define CONNECT_PATIENCE_S 2

/* A socket that is connected or bound; -1 with errno if not. */
static int open_socket(const char *host, const char *port, int type, bool is_bound)
{
    const struct addrinfo hints = {.ai_socktype = type, .ai_flags = is_bound ? AI_NUMERICHOST : 0};
    const struct timeval patience = {.tv_sec = CONNECT_PATIENCE_S};
    struct addrinfo *found = NULL;
    if (getaddrinfo(host, port, &hints, &found) != 0) {
        errno = EINVAL;
        return -1;
    }
    int fd = socket(found->ai_family, type | SOCK_CLOEXEC, 0);
    /* Closed connections do not hold a TCP port; for UDP the option would share it. */
    const int reuses = type == SOCK_STREAM;
    (void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &reuses, sizeof reuses);
    (void)setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience);
    const int result = is_bound ? bind(fd, found->ai_addr, found->ai_addrlen)
                                : connect(fd, found->ai_addr, found->ai_addrlen);
    const int error = errno;
    freeaddrinfo(found);
    if (fd >= 0 && result != 0) {
        (void)close(fd);
        fd = -1;
    }
    errno = error;
    return fd;
}

static bool can_open(const char *host, const char *port, int type, bool is_bound)
{
    const int fd = open_socket(host, port, type, is_bound);
    if (fd >= 0) {
        (void)close(fd);
    }
    return fd >= 0;
}

bool setup_address_is_taken(struct slice port)
{
    char text[16] = "";
    (void)slice_to_text(port, text, sizeof text);
    const int type = text[0] == 'u' ? SOCK_DGRAM : SOCK_STREAM;
    return !can_open("0.0.0.0", text + strlen("tcp:"), type, true) && errno == EADDRINUSE;
}

bool setup_address_answers(const char *host, const char *port)
{
    return can_open(host, port, SOCK_STREAM, false);
}

const char *setup_address_join(struct setup *setup, const char *host, const char *port)
{
    return setup_text(setup, strchr(host, ':') != NULL ? "[%s]:%s" : "%s:%s", host, port);
}

const char *setup_address_host(struct setup *setup, const char *address)
{
    const char *host = address + (address[0] == '[');
    return setup_text(setup, "%.*s", (int)strcspn(host, host == address ? ":" : "]"), host);
}

/* False unless it is an IP address that needs no zone. */
static bool print_address(const struct sockaddr *address, char out[NI_MAXHOST])
{
    const bool is_6 = address != NULL && address->sa_family == AF_INET6;
    return address != NULL && (is_6 || address->sa_family == AF_INET) &&
           getnameinfo(address, is_6 ? sizeof(struct sockaddr_in6) : sizeof(struct sockaddr_in),
                       out, NI_MAXHOST, NULL, 0, NI_NUMERICHOST) == 0 &&
           strchr(out, '%') == NULL;
}

bool setup_address_is_own(const char *host)
{
    struct ifaddrs *all = NULL;
    char text[NI_MAXHOST];
    bool is_found = false;
    if (getifaddrs(&all) != 0) {
        return false;
    }
    for (const struct ifaddrs *one = all; one != NULL && !is_found; one = one->ifa_next) {
        is_found = print_address(one->ifa_addr, text) && strcasecmp(text, host) == 0;
    }
    freeifaddrs(all);
    return is_found;
}

/* Connecting a UDP socket only chooses the route. */
static const char *address_towards(struct setup *setup, const char *peer)
{
    struct sockaddr_storage own = {0};
    socklen_t size = sizeof own;
    char text[NI_MAXHOST];
    const int fd = open_socket(setup_address_host(setup, peer), "9", SOCK_DGRAM, false);
    if (fd < 0) {
        return NULL;
    }
    const bool is_found = getsockname(fd, (struct sockaddr *)&own, &size) == 0 &&
                          print_address((struct sockaddr *)&own, text);
    (void)close(fd);
    return is_found ? setup_text(setup, "%s", text) : NULL;
}

/* Empty if there is no default route. */
static void find_default_interface(char out[IF_NAMESIZE])
{
    char line[256];
    char name[IF_NAMESIZE];
    char destination[9];
    FILE *routes = fopen("/proc/net/route", "re");
    out[0] = '\0';
    while (routes != NULL && out[0] == '\0' && fgets(line, sizeof line, routes) != NULL) {
        if (sscanf(line, "%15s %8s", name, destination) == 2 &&
            strcmp(destination, "00000000") == 0) {
            memcpy(out, name, IF_NAMESIZE);
        }
    }
    if (routes != NULL) {
        (void)fclose(routes);
    }
}

/* The first address of `preferred`, or else the only one of the family. */
static const char *choose(struct setup *setup, const struct ifaddrs *all, int family,
                          const char *preferred)
{
    const char *only = NULL;
    size_t count = 0;
    for (const struct ifaddrs *one = all; one != NULL; one = one->ifa_next) {
        char text[NI_MAXHOST];
        if ((one->ifa_flags & (IFF_UP | IFF_LOOPBACK)) != IFF_UP ||
            !print_address(one->ifa_addr, text) || one->ifa_addr->sa_family != family) {
            continue;
        }
        only = setup_text(setup, "%s", text);
        count++;
        if (strcmp(one->ifa_name, preferred) == 0) {
            return only;
        }
    }
    return count == 1 ? only : NULL;
}

const char *setup_address_find(struct setup *setup, const char *peer)
{
    char preferred[IF_NAMESIZE];
    struct ifaddrs *all = NULL;
    const bool is_elsewhere = peer[0] != '\0' && address_scope_of(peer) == ADDRESS_NETWORK;
    const char *host = is_elsewhere ? address_towards(setup, peer) : NULL;
    if (host != NULL || getifaddrs(&all) != 0) {
        return host;
    }
    find_default_interface(preferred);
    host = choose(setup, all, AF_INET, preferred);
    if (host == NULL) {
        host = choose(setup, all, AF_INET6, preferred);
    }
    freeifaddrs(all);
    return host;
}
