/*
 * Scratch folders and checks.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "scratch.h"

#include <ftw.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define MEMORY "/dev/shm"
#define MEMORY_PREFIX MEMORY "/muster-test-"
#define MEMORY_FREE_MIN (UINT64_C(4) << 30U)

static const char *row = "";
static bool has_failed;

void scratch_make(char path[SCRATCH_PATH_SIZE])
{
    const char *parent = getenv("TMPDIR");
    int size = snprintf(path, SCRATCH_PATH_SIZE, "%s/muster-test-XXXXXX",
                        parent == NULL ? "/tmp" : parent);
    if (size >= SCRATCH_PATH_SIZE || mkdtemp(path) == NULL) {
        abort();
    }
}

void scratch_make_in_memory(char path[SCRATCH_PATH_SIZE])
{
    char target[] = MEMORY_PREFIX "XXXXXX";
    struct statvfs room;
    scratch_make(path);
    if (statvfs(MEMORY, &room) != 0 || (uint64_t)room.f_bavail * room.f_frsize < MEMORY_FREE_MIN ||
        mkdtemp(target) == NULL) {
        return;
    }
    if (rmdir(path) != 0 || symlink(target, path) != 0) {
        abort();
    }
}

static int remove_one(const char *path, const struct stat *info, int kind, struct FTW *walk)
{
    (void)info;
    (void)kind;
    (void)walk;
    return remove(path);
}

void scratch_remove(const char *path)
{
    char target[SCRATCH_PATH_SIZE] = "";
    if (readlink(path, target, sizeof target - 1) > 0 && strstr(target, MEMORY_PREFIX) == target) {
        (void)nftw(target, remove_one, 16, FTW_DEPTH | FTW_PHYS);
    }
    (void)nftw(path, remove_one, 16, FTW_DEPTH | FTW_PHYS);
}

uint16_t scratch_port(void)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof address;
    int yes = 1;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0); /* Stays open to keep the port. */
    if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes) != 0 ||
        bind(fd, (struct sockaddr *)&address, size) != 0 ||
        getsockname(fd, (struct sockaddr *)&address, &size) != 0) {
        abort();
    }
    return ntohs(address.sin_port);
}

void check_row(const char *name)
{
    row = name;
}

bool check_has_failed(void)
{
    return has_failed;
}

static void give_up(const char *file, int line)
{
    has_failed = true;
    _fail(file, line);
}

void check_code(struct status status, enum status_code code, const char *text, const char *file,
                int line)
{
    if (status.code == code) {
        return;
    }
    print_error("%s: %s is %s (%s), not %s\n", row, text, status_name(status.code), status.message,
                status_name(code));
    give_up(file, line);
}

void check_slice(struct slice actual, struct slice expected, const char *text, const char *file,
                 int line)
{
    if (slice_equal(actual, expected)) {
        return;
    }
    print_error("%s: %s is \"%.*s\", not \"%.*s\"\n", row, text, SLICE_ARG(actual),
                SLICE_ARG(expected));
    give_up(file, line);
}

void check_u64(uint64_t actual, uint64_t expected, const char *text, const char *file, int line)
{
    if (actual == expected) {
        return;
    }
    print_error("%s: %s is %llu, not %llu\n", row, text, (unsigned long long)actual,
                (unsigned long long)expected);
    give_up(file, line);
}

void check_true(int condition, const char *text, const char *file, int line)
{
    if (condition) {
        return;
    }
    print_error("%s: %s does not hold\n", row, text);
    give_up(file, line);
}
