/*
 * A node that does not answer on its UNIX socket, from outside: is there a socket, does anybody listen,
 * may we, is the program there, and does it take its configuration.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/array.h"
#include "base/program.h"
#include "catalogue/stream.h"
#include "doctor.h"

#define OUTPUT_SIZE_MAX 400 /* Bytes of what `musterd --check-config` says. */
#define NO_PROGRAM 127      /* As shells say it. */

/* ---- The socket ---- */

static int connect_errno(const char *path)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    if (!slice_to_text(slice_of(path), address.sun_path, sizeof(address.sun_path))) {
        return ENAMETOOLONG;
    }
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    int error =
        fd < 0 || connect(fd, (const struct sockaddr *)&address, sizeof(address)) != 0 ? errno : 0;
    if (fd >= 0) {
        (void)close(fd);
    }
    return error;
}

struct socket_words {
    int error;
    const char *code;
    const char *what; /* Before the path. */
    const char *remedy;
};

static const struct socket_words socket_words[] = {
    {ENOENT, "no-socket", "there is no socket at",
     "Start musterd (`systemctl start musterd`); if its option `socket` names another path, give "
     "it "
     "with --socket."},
    {ECONNREFUSED, "not-listening", "nothing is listening at",
     "musterd has stopped: `systemctl status musterd` and `journalctl -u musterd` say why."},
    {EACCES, "not-allowed", "you may not open",
     "Run it as root, or become a member of the group that may open it (muster)."},
    {ENOTDIR, "no-socket", "part of the path is not a folder:", "Correct --socket."},
    {EAGAIN, "no-room", "musterd is running but accepts no connections at",
     "It is hung or very busy: check `journalctl -u musterd` and the system load."},
    {0, "no-answer", "a process is listening, but is not musterd or does not answer, at",
     "See which process has it: `ss -xlp`."},
};

static void look_at_socket(struct doctor *doctor)
{
    const char *path = doctor->cli->connect.socket_path;
    path = path != NULL ? path : CONNECTION_SOCKET_DEFAULT;
    int error = connect_errno(path);
    for (size_t i = 0; i < COUNT(socket_words); i++) {
        const struct socket_words *words = &socket_words[i];
        if (words->error == error) {
            doctor_add(doctor, "socket", DOCTOR_FAILURE, words->code,
                       doctor_text(doctor, "%s %.200s", words->what, path),
                       slice_of(words->remedy));
            return;
        }
    }
    doctor_add(doctor, "socket", DOCTOR_FAILURE, "not-connected",
               doctor_text(doctor, "connect to %.200s: %s", path, strerror(error)),
               slice_of("Check what is at that path, and whether musterd is running."));
}

/* ---- The configuration ---- */

static void look_at_config(struct doctor *doctor)
{
    char said[OUTPUT_SIZE_MAX];
    const char *file = cli_text(doctor->cli, "--config");
    const char *const argv[] = {"musterd", "--check-config", file != NULL ? "--config" : NULL, file,
                                NULL};
    const int code = program_capture(argv, said, sizeof(said));
    said[strcspn(said, "\n")] = '\0';
    if (code == -1 || code == NO_PROGRAM) {
        doctor_add(doctor, "program", DOCTOR_FAILURE, "no-program",
                   slice_of("musterd cannot be run: it is not in $PATH"),
                   slice_of("Install the package muster, or add the folder of musterd to $PATH."));
        return;
    }
    if (code == 0 && strstr(said, "[" CODE_ADDRESS_NOT_LOCAL "]") != NULL) {
        doctor_add(
            doctor, "configuration", DOCTOR_FAILURE, "configuration",
            doctor_text(doctor, "%s", said),
            slice_of("Correct rpc_listen and peer_listen, or run `muster setup --host ADDRESS`."));
        return;
    }
    doctor_add(doctor, "configuration", code == 0 ? DOCTOR_OK : DOCTOR_FAILURE,
               code == 0 ? "ok" : "configuration", doctor_text(doctor, "%s", said),
               slice_of(code == 0 ? ""
                                  : "Correct it; `musterd --print-example` shows every option, and "
                                    "`musterd --check-config` checks the result."));
}

void doctor_look_from_outside(struct doctor *doctor)
{
    doctor->group = "musterd";
    look_at_socket(doctor);
    look_at_config(doctor);
}
