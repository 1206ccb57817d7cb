/*
 * How the page is compressed, to weigh it and to embed it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { gzipSync } from 'node:zlib';

/* Less memory makes shorter blocks, so that code, English and Japanese each get Huffman codes of their own. */
export const gzip = content => gzipSync(content, { level: 9, memLevel: 6 });
