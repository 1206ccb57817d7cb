/*
 * Preparing the process: its libraries, limits and signals.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "process.h"

#include <curl/curl.h>
#include <jansson.h>
#include <openssl/crypto.h>
#include <signal.h>
#include <stddef.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/alloc.h"
#include "base/array.h"
#include "base/log.h"
#include "base/secret.h"
#include "node/inspector.h"

#define SECURE_HEAP_SIZE                                                                           \
    ((size_t)256 << 10U)   /* Bytes, a power of two: some hundred private keys. */
#define SECURE_HEAP_MIN 32 /* The smallest piece of it. */

static void *openssl_malloc(size_t size, const char *file, int line)
{
    (void)file;
    (void)line;
    return alloc_wiped_bytes(size);
}

static void *openssl_realloc(void *memory, size_t size, const char *file, int line)
{
    (void)file;
    (void)line;
    return alloc_wiped_resize(memory, size);
}

static void openssl_free(void *memory, const char *file, int line)
{
    (void)file;
    (void)line;
    alloc_wiped_free(memory);
}

static bool is_openssl_hardened;

/* OpenSSL keeps the numbers of private keys on its secure heap: locked and left out of dumps, as
 * secret.h has it. Where it cannot be had they are on the other heap. */
static void harden_openssl(void)
{
    is_openssl_hardened =
        CRYPTO_set_mem_functions(openssl_malloc, openssl_realloc, openssl_free) == 1;
    (void)CRYPTO_secure_malloc_init(SECURE_HEAP_SIZE, SECURE_HEAP_MIN);
}

/* libssh uses OpenSSL in its constructor, before main(). Only this section runs earlier. */
__attribute__((used, section(".preinit_array"))) static void (*const first)(void) = harden_openssl;

struct status process_start_libraries(void)
{
    if (!is_openssl_hardened) {
        return fail(STATUS_IO, "OpenSSL was used before its memory was hardened");
    }
    json_set_alloc_funcs(alloc_wiped_bytes, alloc_wiped_free); /* Answers may repeat secrets. */
    if (curl_global_init_mem(CURL_GLOBAL_DEFAULT, alloc_wiped_bytes, alloc_wiped_free,
                             alloc_wiped_resize, alloc_wiped_text,
                             alloc_wiped_zeroed) != CURLE_OK) {
        return fail(STATUS_IO, "start libcurl");
    }
    return OK;
}

static void look_at_locking(void)
{
    struct secret probe = {0};
    struct status status = secret_reserve(&probe, SECRET_SIZE_MAX);
    secret_release(&probe);
    if (failed(status) || !secret_all_locked()) {
        log_event(LOG_LEVEL_WARNING, "memory for secrets cannot be locked and may be swapped out",
                  log_text("remedy", "raise the limit of locked memory (LimitMEMLOCK, ulimit -l) "
                                     "to 16 MiB, or use no swap"));
    }
}

/* The kernel ends the process when a mapped file cannot be read; LMDB has no way to return an error for that.
 * A signal handler may only write(), so the line is a constant: the collector of the log adds the time. */
static const char last_words[] =
    "{\"level\":\"error\",\"program\":\"musterd\",\"event\":\"the state's file cannot be read\","
    "\"signal\":\"SIGBUS\",\"reason\":\"data.mdb was cut short, or its disk fails; "
    "this process ends\","
    "\"remedy\":\"check the disk; at its next start the node verifies its state; "
    "if that is damaged, run `muster cluster rebuild`\"}\n";

static const int crashes[] = {SIGSEGV, SIGBUS, SIGABRT, SIGFPE, SIGILL};
#define CRASH_COUNT COUNT(crashes)

/* The default actions, or a sanitizer's. */
static struct sigaction former_actions[CRASH_COUNT];
static bool handles_crashes;
/* Empty until a lineage is open. */
static char crash_mark[INSPECTOR_MARK_SIZE];

static void on_crash(int number)
{
    if (crash_mark[0] != '\0') {
        inspector_set_mark(crash_mark);
    }
    if (number == SIGBUS) {
        (void)!write(STDERR_FILENO, last_words, sizeof last_words - 1);
        (void)signal(SIGBUS, SIG_DFL);
    }
    for (size_t i = 0; i < CRASH_COUNT; i++) {
        if (crashes[i] != SIGBUS) {
            (void)sigaction(crashes[i], &former_actions[i], NULL);
        }
    }
    (void)raise(number); /* The former action takes it, once this handler returns. */
}

static void handle_crashes(void)
{
    struct sigaction action = {.sa_handler = on_crash, .sa_flags = SA_ONSTACK};
    (void)sigemptyset(&action.sa_mask);
    for (size_t i = 0; i < CRASH_COUNT; i++) {
        (void)sigaction(crashes[i], &action, &former_actions[i]);
    }
    handles_crashes = true;
}

void process_mark_crashes(const char *path)
{
    if (handles_crashes) {
        inspector_name_mark(path, crash_mark);
    }
}

void process_harden(void)
{
    const struct rlimit none = {0};
    (void)setrlimit(RLIMIT_CORE, &none);
#ifndef __SANITIZE_ADDRESS__ /* The leak check at exit must look into the process. */
    (void)prctl(PR_SET_DUMPABLE, 0);
#endif
    (void)umask(077);
    (void)signal(SIGPIPE, SIG_IGN);
    (void)signal(SIGCHLD, SIG_DFL); /* See base/program.h. */
    look_at_locking();
    handle_crashes();
}

/* The protocol of sd_notify(3): one datagram. A leading '@' stands for the zero byte of an abstract socket. */
void process_report_ready(void)
{
    static const char ready[] = "READY=1";
    const struct slice path = slice_of(getenv("NOTIFY_SOCKET"));
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    if (path.size == 0 || !slice_to_text(path, address.sun_path, sizeof address.sun_path)) {
        return;
    }
    if (address.sun_path[0] == '@') {
        address.sun_path[0] = '\0';
    }
    const socklen_t size = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + path.size);
    const int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0 ||
        sendto(fd, ready, sizeof ready - 1, 0, (const struct sockaddr *)&address, size) < 0) {
        log_event(LOG_LEVEL_WARNING, "systemd was not told that the node has started",
                  log_slice("socket", path));
    }
    if (fd >= 0) {
        (void)close(fd);
    }
}
