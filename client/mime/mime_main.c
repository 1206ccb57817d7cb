/*
 * muster-mime reads a reported mail on its standard input. `muster` and `muster-web` start it
 * (client/mail_reader.h), so that a hostile mail can hurt only this process.
 *
 * It exits with 0 after writing a struct rpc_triage_query with the mails, in CODEC_NAMES, or with
 * MAIL_READER_EXIT_REFUSED after writing why not: the name of the failure on one line, then its message.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <errno.h>
#include <fcntl.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "client/mail_reader.h"
#include "mime_mail.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))
#define BLOCK_SIZE 65536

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

/* Files may still be opened for reading: glibc loads a character set when it is first needed. */
static void restrict_calls(void)
{
    /* clang-format off */
    struct sock_filter filter[] = {
        LOAD(arch), BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ARCHITECTURE, 1, 0), DENY,
        LOAD(nr),
        ALLOW_CALL(read), ALLOW_CALL(pread64), ALLOW_CALL(write), ALLOW_CALL(lseek),
        ALLOW_CALL(close), ALLOW_CALL(fstat), ALLOW_CALL(newfstatat), ALLOW_CALL(statx),
        ALLOW_CALL(brk), ALLOW_CALL(mmap), ALLOW_CALL(mremap), ALLOW_CALL(munmap),
        ALLOW_CALL(mprotect), ALLOW_CALL(madvise), ALLOW_CALL(futex), ALLOW_CALL(getrandom),
        ALLOW_CALL(clock_gettime), ALLOW_CALL(getpid), ALLOW_CALL(gettid), ALLOW_CALL(sysinfo),
        ALLOW_CALL(rt_sigprocmask), ALLOW_CALL(rt_sigreturn), ALLOW_CALL(sigaltstack),
        ALLOW_CALL(exit_group),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_openat, 1, 0), DENY,
        LOAD(args[2]), BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, O_ACCMODE | O_CREAT | O_TRUNC, 0, 1), DENY,
        ALLOW,
    };
    /* clang-format on */
    const struct sock_fprog program = {.len = COUNT(filter), .filter = filter};
    (void)prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
    (void)prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program);
}
#else
static void restrict_calls(void)
{
}
#endif

/* A system may refuse any of these. The caller's own time limit remains. */
static void restrict_process(void)
{
    (void)setrlimit(RLIMIT_AS, &(struct rlimit){MEMORY_SIZE_MAX, MEMORY_SIZE_MAX});
    (void)setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
    (void)alarm(MAIL_READER_S_MAX);
    restrict_calls();
}

static struct status read_input(struct buffer *out)
{
    for (size_t size = 1; size > 0; out->size += size) {
        if (out->size > TRIAGE_FILE_SIZE_MAX) {
            return mail_reader_refuse_size();
        }
        if (!buffer_try_reserve(out, BLOCK_SIZE)) {
            return fail(STATUS_NO_MEMORY, "read the mail");
        }
        size = fread(out->data + out->size, 1, BLOCK_SIZE, stdin);
    }
    return ferror(stdin) != 0 ? fail(STATUS_IO, "read the mail") : OK;
}

int main(void)
{
    struct buffer file = {0};
    struct buffer answer = {0};
    struct arena arena = {0};
    struct rpc_triage_query query = {0};
    mime_mail_init();
    restrict_process();
    struct status status = read_input(&file);
    if (!failed(status)) {
        status = mime_mail_read(buffer_slice(&file), &arena, &query.mails);
    }
    if (!failed(status)) {
        status = codec_encode(&rpc_triage_query_codec, CODEC_NAMES, &query, &answer);
    }
    if (failed(status)) {
        (void)printf("%s\n", status.name != NULL ? status.name : "");
    }
    const struct slice text = failed(status) ? slice_of(status.message) : buffer_slice(&answer);
    if (fwrite(text.data, 1, text.size, stdout) != text.size || fflush(stdout) != 0) {
        _exit(1);
    }
    /* The libraries' own endings need calls that are no longer allowed. */
    _exit(failed(status) ? MAIL_READER_EXIT_REFUSED : 0);
}
