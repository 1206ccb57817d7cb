/*
 * Making a temporary file without a name.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/temp_file.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

const char *temp_file_folder(void)
{
    const char *path = getenv("TMPDIR");
    if (path != NULL && path[0] != '\0') {
        return path;
    }
    return access("/var/tmp", W_OK) == 0 ? "/var/tmp" : "/tmp";
}

/* NFS and some other file systems lack O_TMPFILE. There the file has a name for a moment. */
int temp_file_open(const char *folder)
{
    char path[PATH_MAX];
    int fd = open(folder, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
    if (fd >= 0) {
        return fd;
    }
    (void)snprintf(path, sizeof path, "%s/.muster-XXXXXX", folder);
    fd = mkostemp(path, O_CLOEXEC);
    if (fd >= 0) {
        (void)unlink(path);
    }
    return fd;
}
