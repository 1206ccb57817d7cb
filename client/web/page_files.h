/*
 * The files of the web page and the manual, as built by npm and MkDocs and turned into C by embed.mjs.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PAGE_FILES_H
#define PAGE_FILES_H

#include <stddef.h>

struct page_file {
    const char *path; /* As in the request: "/" and "/assets/main-0a1b2c3d4e5f.js". */
    const char *type; /* For Content-Type. */
    const char *
        hash; /* SHA-256 of the content in hex, for ETag. Paths under /assets/ never change content. */
    const unsigned char
        *gzip; /* For Content-Encoding: gzip; every browser that the page is for takes it. */
    size_t gzip_size;
};

extern const struct page_file page_files[];
extern const size_t page_file_count;

#endif
