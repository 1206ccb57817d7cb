/*
 * Running ssh with this host's key.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "sftp_login.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/array.h"
#include "base/program.h"
#include "base/text.h"

#define KNOWN_HOSTS SFTP_KEYS "/known_hosts"
#define LOGOUT_TIMEOUT_MS 5000U

static const char key_path[] = SFTP_KEYS "/key";

static struct status name_package(struct status status)
{
    return failed(status) ? wrap(status, "use the package openssh-client") : OK;
}

/* What root creates must serve the nightly copy, which runs as the folder's owner. That user could plant links. */
static struct status hand_over(const char *path)
{
    struct stat folder;
    struct stat file;
    const int fd = open(path, O_RDONLY | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0600);
    if (fd < 0) {
        return errno == ELOOP ? OK : fail_errno(errno, "open %s", path);
    }
    const bool is_done = stat(SFTP_KEYS, &folder) == 0 && fstat(fd, &file) == 0 &&
                         (file.st_nlink != 1 || fchown(fd, folder.st_uid, folder.st_gid) == 0);
    const struct status status = is_done ? OK : fail_errno(errno, "change the owner of %s", path);
    (void)close(fd);
    return status;
}

static struct status make_key(void)
{
    const char *const argv[] = {"ssh-keygen", "-q", "-t",     "ed25519", "-N",
                                "",           "-f", key_path, NULL};
    int exit_code = 0;
    const struct status status =
        program_run(&(struct program){.argv = argv, .output = STDERR_FILENO}, &exit_code);
    if (!failed(status) && exit_code != 0) {
        return fail(STATUS_IO, "ssh-keygen did not make %s", key_path);
    }
    return name_package(status);
}

static struct status provide_key(void)
{
    const char *const files[] = {key_path, SFTP_KEYS "/key.pub", KNOWN_HOSTS};
    struct status status = access(key_path, F_OK) == 0 ? OK : make_key();
    for (size_t i = 0; geteuid() == 0 && !failed(status) && i < COUNT(files); i++) {
        status = hand_over(files[i]);
    }
    return status;
}

/* As in sftp(1), the options switch off what a configuration may set for interactive logins. */
static struct status start_ssh(const char *destination, struct sftp_login *login)
{
    static const char known_hosts[] = "-oUserKnownHostsFile=" KNOWN_HOSTS;
    char account[PATH_MAX];
    struct slice host = slice_between(destination, strrchr(destination, ':'));
    const struct slice user = slice_take_until(&host, "@");
    host = slice_strip(host, "[", "]");
    (void)snprintf(account, sizeof account, "%.*s@%.*s", SLICE_ARG(user), SLICE_ARG(host));
    const char *const argv[] = {"ssh",
                                "-i",
                                key_path,
                                known_hosts,
                                "-oStrictHostKeyChecking=accept-new",
                                "-oConnectTimeout=20",
                                "-oServerAliveInterval=60",
                                "-oBatchMode=yes",
                                "-oClearAllForwardings=yes",
                                "-oForwardAgent=no",
                                "-oForwardX11=no",
                                "-oPermitLocalCommand=no",
                                "-oRequestTTY=no",
                                "-s",
                                "--",
                                account,
                                "sftp",
                                NULL};
    return name_package(program_open(argv, &login->fd, &login->ssh));
}

struct status sftp_login_open(const char *destination, struct sftp_login *out)
{
    struct status status = OK;
    out->lock = open(SFTP_KEYS, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (out->lock < 0) {
        return fail_errno(errno, "open " SFTP_KEYS);
    }
    if (flock(out->lock, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
        status = fail(STATUS_BUSY, "this host is copying a backup already\n"
                                   "Wait for that copy; `journalctl -u muster-copy` shows it.");
    }
    if (!failed(status)) {
        status = provide_key();
    }
    if (!failed(status)) {
        status = start_ssh(destination, out);
    }
    if (failed(status)) {
        (void)close(out->lock);
    }
    return status;
}

void sftp_login_close(struct sftp_login *login)
{
    program_close(login->fd, login->ssh, LOGOUT_TIMEOUT_MS);
    (void)close(login->lock);
}
