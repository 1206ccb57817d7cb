/*
 * Loading what a mail may need, and then giving up all rights.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "mime_sandbox.h"

#include <dlfcn.h>
#include <errno.h>
#include <glob.h>
#include <grp.h>
#include <iconv.h>
#include <limits.h>
#include <link.h>
#include <linux/audit.h>
#include <linux/capability.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/array.h"
#include "catalogue/safeguards.h"
#include "protocol/mail_reader.h"

#define NOBODY 65534

#if defined(__has_feature)
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
#define IS_SANITIZED 1
#endif
#endif

/* A sanitizer reserves terabytes. */
#if defined(IS_SANITIZED) || defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define MEMORY_SIZE_MAX RLIM_INFINITY
#else
#define MEMORY_SIZE_MAX ((rlim_t)16 * TRIAGE_FILE_SIZE_MAX)
#endif

#if defined(__x86_64__)
#define ARCHITECTURE AUDIT_ARCH_X86_64
#elif defined(__aarch64__)
#define ARCHITECTURE AUDIT_ARCH_AARCH64
#endif

#ifdef ARCHITECTURE
#define LOAD(member) BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, member))
#define ALLOW BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)
#define DENY BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EPERM)
#define ALLOW_CALL(name) BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_##name, 0, 1), ALLOW

/* No call that takes a path is among them. */
static struct status restrict_calls(void)
{
    /* clang-format off */
    struct sock_filter filter[] = {
        LOAD(arch), BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ARCHITECTURE, 1, 0), DENY,
        LOAD(nr),
        ALLOW_CALL(read), ALLOW_CALL(pread64), ALLOW_CALL(write), ALLOW_CALL(lseek),
        ALLOW_CALL(close), ALLOW_CALL(fstat),
        ALLOW_CALL(brk), ALLOW_CALL(mmap), ALLOW_CALL(mremap), ALLOW_CALL(munmap),
        ALLOW_CALL(mprotect), ALLOW_CALL(madvise), ALLOW_CALL(futex), ALLOW_CALL(getrandom),
        ALLOW_CALL(clock_gettime), ALLOW_CALL(getpid), ALLOW_CALL(gettid), ALLOW_CALL(sysinfo),
        ALLOW_CALL(rt_sigprocmask), ALLOW_CALL(rt_sigreturn), ALLOW_CALL(sigaltstack),
        ALLOW_CALL(exit_group),
        DENY,
    };
    /* clang-format on */
    const struct sock_fprog program = {.len = COUNT(filter), .filter = filter};
    if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0 ||
        prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) != 0) {
        return fail_errno(errno, "install a seccomp filter");
    }
    return OK;
}
#else
static struct status restrict_calls(void)
{
    return fail(STATUS_IO, "it has a seccomp filter only for amd64 and arm64");
}
#endif

static int find_charset_folder(struct dl_phdr_info *library, size_t size, void *pattern)
{
    const char *name = strstr(library->dlpi_name, "/UTF-16.so");
    (void)size;
    return name != NULL &&
           snprintf(pattern, PATH_MAX, "%.*s/*.so", (int)(name - library->dlpi_name),
                    library->dlpi_name) < PATH_MAX;
}

/* glibc loads the module of a character set when it is first needed, but opens no file if it is loaded already. The
 * first conversion makes glibc read its table of modules, and shows where they are. All stay until the process ends. */
static void load_charsets(void)
{
    char pattern[PATH_MAX];
    glob_t modules;
    iconv_t first = iconv_open("UTF-8", "UTF-16");
    if ((intptr_t)first == -1) {
        return;
    }
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): the process has one thread. */
    if (dl_iterate_phdr(find_charset_folder, pattern) != 0 &&
        glob(pattern, 0, NULL, &modules) == 0) {
        for (size_t i = 0; i < modules.gl_pathc; i++) {
            (void)dlopen(modules.gl_pathv[i], RTLD_LAZY);
        }
        globfree(&modules);
    }
    (void)iconv_close(first);
}

static struct status restrict_resources(void)
{
    struct rlimit memory;
    (void)alarm(MAIL_READER_S_MAX);
    if (getrlimit(RLIMIT_AS, &memory) != 0) {
        return fail_errno(errno, "limit its memory");
    }
    const rlim_t size = memory.rlim_cur < MEMORY_SIZE_MAX ? memory.rlim_cur : MEMORY_SIZE_MAX;
    if (setrlimit(RLIMIT_AS, &(struct rlimit){size, size}) != 0 ||
        setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0}) != 0) {
        return fail_errno(errno, "limit its memory");
    }
    return OK;
}

static struct status drop_root(void)
{
    struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct none[_LINUX_CAPABILITY_U32S_3] = {{0}};
    if (geteuid() != 0) {
        return OK;
    }
    const bool is_nobody = setresgid(NOBODY, NOBODY, NOBODY) == 0 && setgroups(0, NULL) == 0 &&
                           setresuid(NOBODY, NOBODY, NOBODY) == 0;
    /* EINVAL: the user namespace has no other user, and its root can give up only the capabilities. */
    if ((!is_nobody && errno != EINVAL) || syscall(SYS_capset, &header, none) != 0) {
        return fail_errno(errno, "give up root");
    }
    return OK;
}

struct status mime_sandbox_enter(void)
{
    load_charsets();
    struct status status = restrict_resources();
    if (!failed(status)) {
        status = drop_root();
    }
    if (!failed(status)) {
        status = restrict_calls();
    }
    return failed(status) ? fail_as(STATUS_IO, CODED_MAIL_READER_UNCONFINED(&status)) : OK;
}
