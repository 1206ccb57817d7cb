/*
 * How the page is compressed, to weigh it and to embed it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { execFileSync } from 'node:child_process';

/* The program packs tighter than the zlib of Node.js. */
export const gzip = content => execFileSync('gzip', ['-9n'], { input: content });
