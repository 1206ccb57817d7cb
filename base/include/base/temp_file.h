/*
 * Temporary files without a name, which vanish when they are closed or the process ends.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef BASE_TEMP_FILE_H
#define BASE_TEMP_FILE_H

/* The folder for large temporary files: TMPDIR, or else /var/tmp if it can be written to, or else /tmp. */
const char *temp_file_folder(void);

/* Make a file on the disk of `folder`, for reading and writing. As open(2): a descriptor, or -1 and errno. */
int temp_file_open(const char *folder);

#endif
