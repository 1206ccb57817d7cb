/*
 * Builds the page into dist/: index.html, and under assets/ what it names, with the hash of their content in their names.
 * Prints their sizes.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, extname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';
import { build } from 'esbuild';

const here = dirname(fileURLToPath(import.meta.url));
const dist = join(here, 'dist');

const options = {
  bundle: true,
  minify: true,
  write: false,
  charset: 'utf8',
  target: ['es2022', 'chrome123', 'firefox128', 'safari17.5'],
};

async function bundled(entry, more) {
  const { outputFiles } = await build({ ...options, ...more, entryPoints: [join(here, entry)] });
  return Buffer.from(outputFiles[0].contents);
}

const assets = {
  'icon.svg': readFileSync(join(here, 'icon.svg')),
  'style.css': await bundled('src/show/style.css'),
  'main.js': await bundled('src/main.tsx', { format: 'esm', legalComments: 'none' }),
};

rmSync(dist, { recursive: true, force: true });
mkdirSync(join(dist, 'assets'), { recursive: true });

let page = readFileSync(join(here, 'index.html'), 'utf8');
for (const [name, content] of Object.entries(assets)) {
  const kind = extname(name);
  const hash = createHash('sha256').update(content).digest('hex').slice(0, 12);
  const path = `assets/${name.slice(0, -kind.length)}-${hash}${kind}`;
  writeFileSync(join(dist, path), content);
  page = page.replace(`"${name}"`, `"/${path}"`);
  console.log(`${path}  ${content.length} bytes, ${gzipSync(content).length} in gzip`);
}
writeFileSync(join(dist, 'index.html'), page);
