/*
 * Running sftp with this host's key.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "sftp_batch.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/number.h"
#include "base/program.h"
#include "base/text.h"
#include "catalogue/setup.h"

#define LISTING_SIZE_MAX ((size_t)64 << 20U)
#define NAME_BYTES "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-./"
/* A line of `ls -ln` has mode, links, user, group, size, three words of time, and the name. */
#define SIZE_WORD 4U
#define NAME_WORD 8U

static const char key_path[] = SFTP_KEYS "/key";
#define KNOWN_HOSTS SFTP_KEYS "/known_hosts"

/* Without `output`, all that the program says goes to stderr. */
static struct status run_program(const char *const argv[], struct slice input,
                                 const char *destination, struct buffer *output)
{
    const struct program program = {
        .argv = argv, .input = input, .output = output == NULL ? STDERR_FILENO : 0};
    int exit_code = 0;
    const struct status status = output == NULL
                                     ? program_run(&program, &exit_code)
                                     : program_ask(&program, LISTING_SIZE_MAX, output, &exit_code);
    if (failed(status)) {
        return wrap(status, "use the package openssh-client");
    }
    return exit_code == 0 ? OK : fail_as(STATUS_IO, CODED_BACKUP_COPY_FAILED(destination));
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

struct status sftp_provide_key(const char *destination)
{
    const char *const argv[] = {"ssh-keygen", "-q", "-t",     "ed25519", "-N",
                                "",           "-f", key_path, NULL};
    const char *const files[] = {key_path, SFTP_KEYS "/key.pub", KNOWN_HOSTS};
    struct status status =
        access(key_path, F_OK) == 0 ? OK : run_program(argv, slice_of(""), destination, NULL);
    for (size_t i = 0; geteuid() == 0 && !failed(status) && i < sizeof files / sizeof files[0];
         i++) {
        status = hand_over(files[i]);
    }
    return status;
}

struct status sftp_lock(int *out)
{
    *out = open(SFTP_KEYS, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (*out < 0) {
        return fail_errno(errno, "open " SFTP_KEYS);
    }
    if (flock(*out, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
        return fail(STATUS_BUSY, "this host is copying a backup already\n"
                                 "Wait for that copy; `journalctl -u muster-copy` shows it.");
    }
    return OK;
}

static struct status run_batch(const char *destination, struct slice commands,
                               struct buffer *output)
{
    static const char known_hosts[] = "-oUserKnownHostsFile=" KNOWN_HOSTS;
    const char *colon = strrchr(destination, ':');
    char login[PATH_MAX];
    (void)snprintf(login, sizeof login, "%.*s", (int)(colon - destination), destination);
    const char *const argv[] = {"sftp",
                                "-b",
                                "-",
                                "-i",
                                key_path,
                                known_hosts,
                                "-oStrictHostKeyChecking=accept-new",
                                "-oConnectTimeout=20",
                                "-oServerAliveInterval=60",
                                login,
                                NULL};
    struct buffer batch = {0};
    buffer_print(&batch, "@cd %s\n", colon + 1);
    buffer_append(&batch, commands.data, commands.size);
    const struct status status = run_program(argv, buffer_slice(&batch), destination, output);
    buffer_release(&batch);
    return status;
}

struct status sftp_run(const char *destination, struct slice commands)
{
    return run_batch(destination, commands, NULL);
}

struct status sftp_list(const char *destination, const char *subfolder, struct buffer *out)
{
    struct buffer commands = {0};
    buffer_print(&commands, "@ls -lan\n");
    if (subfolder != NULL) {
        buffer_print(&commands, "-@ls -lan %s\n", subfolder);
    }
    const struct status status = run_batch(destination, buffer_slice(&commands), out);
    buffer_release(&commands);
    return status;
}

static bool is_plain(struct slice name)
{
    for (size_t i = 0; i < name.size; i++) {
        if (!byte_is_among(((const char *)name.data)[i], NAME_BYTES)) {
            return false;
        }
    }
    return name.size > 0;
}

bool sftp_next_file(struct slice *listing, struct slice *name, uint64_t *size)
{
    while (listing->size > 0) {
        struct slice line = slice_take_until(listing, "\n");
        bool is_file = slice_begins(line, "-");
        for (unsigned i = 0; is_file && i < NAME_WORD; i++) {
            const struct slice word = slice_take_until(&line, " ");
            line = slice_strip(line, " ", "");
            is_file = i != SIZE_WORD || number_parse(word, INT64_MAX, size);
        }
        if (is_file && is_plain(line)) {
            *name = line;
            return true;
        }
    }
    return false;
}

uint64_t sftp_size_of(struct slice listing, const char *name)
{
    struct slice listed;
    uint64_t size = 0;
    while (sftp_next_file(&listing, &listed, &size)) {
        if (slice_is(listed, name)) {
            return size;
        }
    }
    return UINT64_MAX;
}

void sftp_append_upload(struct buffer *commands, struct slice listing, const char *path,
                        uint64_t size, const char *part)
{
    const uint64_t there = sftp_size_of(listing, part);
    if (there != size) {
        buffer_print(commands, "@%s -f \"%s\" %s\n", there > 0 && there < size ? "reput" : "put",
                     path, part);
    }
}
