/*
 * In place of the page's files in a build with WEB_PAGE=OFF.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "page_files.h"

const struct page_file page_files[1] = {{0}};
const size_t page_file_count = 0;
