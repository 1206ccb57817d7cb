/*
 * Builds the page into dist/: index.html, and under assets/ what it names, with the hash of their content in their names.
 * Prints their sizes. MANUAL is a folder that MkDocs has built; it becomes dist/manual/.
 *
 *   node build.mjs [MANUAL]
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { createHash } from 'node:crypto';
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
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

cpSync(join(here, 'index.html'), join(dist, 'index.html'));

const manual = process.argv[2];
if (manual) {
  const sections = join(manual, 'sections.json');
  cpSync(manual, join(dist, 'manual'), { recursive: true, filter: path => path !== sections });
  assets['sections.json'] = readFileSync(sections);
  assets['manual.css'] = await bundled('src/manual/style.css');
  assets['manual.js'] = await bundled('src/manual/main.tsx', { format: 'iife', legalComments: 'none' });
}

const addresses = new Map();
for (const [name, content] of Object.entries(assets)) {
  const kind = extname(name);
  const hash = createHash('sha256').update(content).digest('hex').slice(0, 12);
  const path = `assets/${name.slice(0, -kind.length)}-${hash}${kind}`;
  writeFileSync(join(dist, path), content);
  addresses.set(`"${name}"`, `"/${path}"`);
  console.log(`${path}  ${content.length} bytes, ${gzipSync(content).length} in gzip`);
}

const withAddresses = head => head.replaceAll(/"[\w.]+"/g, name => addresses.get(name) ?? name);
for (const name of readdirSync(dist, { recursive: true }).filter(one => one.endsWith('.html'))) {
  const path = join(dist, name);
  writeFileSync(path, readFileSync(path, 'utf8').replace(/<head>.*?<\/head>/s, withAddresses));
}
