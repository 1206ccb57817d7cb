/*
 * Builds the page into dist/: index.html, and under assets/ what it names, with the hash of their content in their names.
 * Fails when it all weighs more than 150 KB in gzip.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, extname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { gzip } from './gzip.mjs';
import { packSentences } from './pack_sentences.mjs';

const GZIP_MAX = 150_000;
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
  'main.js': await bundled('src/main.tsx', {
    format: 'esm',
    legalComments: 'none',
    /* Frequent properties of our own components, which no browser or library reads. So <dialog> gets `onclose`. */
    mangleProps:
      /^(on(Press|Value|Ok|Done|Close|Forget)|is(Used|Current|Done|Sure|Final|Unseen|Tagged|OnlyHeader)|hasWeb|readOn|showKeys|goBack|setChoices|unreadCount|maySend|patienceMs|areNone|askedAt|does|briefly|choices|chosen|choose|danger|anchor|criteria|requestId|notFound|no(Quorum|Leader))$/,
    jsxFactory: 'h',
    jsxFragment: 'Fragment',
    inject: [join(here, 'src/show/jsx.ts')],
    tsconfigRaw: '{}',
    plugins: [await packSentences(join(here, 'src'))],
  }),
};

rmSync(dist, { recursive: true, force: true });
mkdirSync(join(dist, 'assets'), { recursive: true });

let page = readFileSync(join(here, 'index.html'), 'utf8');
let weight = 0;
for (const [name, content] of Object.entries(assets)) {
  const kind = extname(name);
  const hash = createHash('sha256').update(content).digest('hex').slice(0, 12);
  const path = `assets/${name.slice(0, -kind.length)}-${hash}${kind}`;
  writeFileSync(join(dist, path), content);
  page = page.replace(`"${name}"`, `"/${path}"`);
  const size = gzip(content).length;
  weight += size;
  console.log(`${path}  ${content.length} bytes, ${size} in gzip`);
}
writeFileSync(join(dist, 'index.html'), page);
weight += gzip(page).length;
console.log(`in all ${weight} bytes in gzip, of at most ${GZIP_MAX}`);
if (weight > GZIP_MAX) {
  process.exit(1);
}
