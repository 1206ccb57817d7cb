/*
 * Turns dist/ into one C source: the table of page_files.h.
 *
 *   node embed.mjs OUT.c
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, extname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';

const types = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.json': 'application/json',
  '.png': 'image/png',
  '.svg': 'image/svg+xml',
};

const out = process.argv[2];
if (!out) {
  console.error('usage: node embed.mjs OUT.c');
  process.exit(2);
}

const dist = join(dirname(fileURLToPath(import.meta.url)), 'dist');
const names = readdirSync(dist, { recursive: true })
  .map(String)
  .filter(name => statSync(join(dist, name)).isFile())
  .sort();

const files = names.map((name, at) => {
  const content = readFileSync(join(dist, name));
  const bytes = gzipSync(content);
  const hash = createHash('sha256').update(content).digest('hex');
  /* A compiler reads strings many times faster than lists of numbers. */
  const lines = bytes
    .toString('hex')
    .match(/.{1,2048}/g)
    .map(line => `"${line.replaceAll(/../g, '\\x$&')}"`);
  return {
    bytes: `static const unsigned char file_${at}[] =\n${lines.join('\n')};\n`,
    row: `    {"/${name === 'index.html' ? '' : name}", "${types[extname(name)] ?? 'application/octet-stream'}", "${hash}", file_${at}, ${bytes.length}},`,
  };
});

writeFileSync(
  out,
  `/* Made by client/web/page/embed.mjs; do not edit. */
#include "page_files.h"

#pragma GCC diagnostic ignored "-Woverlength-strings"

${files.map(file => file.bytes).join('\n')}
const struct page_file page_files[] = {
${files.map(file => file.row).join('\n')}
};

const size_t page_file_count = sizeof page_files / sizeof page_files[0];
`,
);
