/*
 * Which sections of the manual answer a query, which may be a word, a code or a whole question. MiniSearch ranks them
 * by BM25. A section needs only one of the words, and headings count more than text.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import MiniSearch from 'minisearch';
import { stemmer } from 'stemmer';

/* A heading and its text, from client/web/manual/hooks.py. The first section of a page has no anchor. */
export interface Section {
  path: string;
  anchor: string;
  kind: string;
  page: string;
  title: string;
  text: string;
}

export interface Hit extends Section {
  /* The terms of the section that matched. */
  terms: string[];
}

const HITS_MAX = 20;
const HITS_PER_PAGE_MAX = 3;

/* Generated lists and the developers' pages use the same words as the guides, and have many more headings. */
const weights: [RegExp, number][] = [
  [/^(start|guides)\//, 1.5],
  [/^reference\/(commands|problems|refusals|compatibility)\./, 0.5],
  [/^(developers\/|reference\/rpc\.)/, 0.25],
];

const fillers = new Set(
  `a about am an and are as at be by can could did do does for from has have how i if in is it its many me much muster
  my of on or our s should t that the their there this to us was we were what when where which who why will with would
  you your`.split(/\s+/),
);

/* What readers type, and what the manual calls it. */
const synonyms = new Map(
  Object.entries({
    blacklist: 'blocklist',
    cpu: 'processor',
    email: 'mail',
    notification: 'notice',
    organization: 'organisation',
    ram: 'memory',
  }).map(([typed, ours]) => [stemmer(typed), stemmer(ours)]),
);

/* Japanese has no spaces, so each pair of neighbouring characters counts as a word. */
const WORD = /(\w+(?:\.\w+)*)|(?=([\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}ー]{2}))./gu;

export const wordsOf = (text: string) =>
  [...text.matchAll(WORD)].map(match => ({ word: match[1] ?? match[2] ?? '', at: match.index }));

const knownTerms = new Map<string, string[]>();

/* A name such as token_used or records.search is found as a whole, and by its parts. */
export function termsOf(word: string): string[] {
  let terms = knownTerms.get(word);
  if (!terms) {
    const lower = word.toLowerCase();
    const parts = lower.split(/[._]/).filter(part => part && !fillers.has(part));
    const stems = parts.map(stemmer).map(stem => synonyms.get(stem) ?? stem);
    terms = /[._]/.test(lower) ? [lower, ...stems] : stems;
    knownTerms.set(word, terms);
  }
  return terms;
}

const nameOf = (text: string) => text.toLowerCase().replaceAll(/^\W+|\W+$/g, '');

export type Finder = (query: string) => Hit[];

export async function makeFinder(sections: Section[]): Promise<Finder> {
  const index = new MiniSearch({
    fields: ['page', 'title', 'text'],
    tokenize: text => wordsOf(text).map(({ word }) => word),
    processTerm: termsOf,
  });
  await index.addAllAsync(
    sections.map((section, id) => ({ id, ...section })),
    { chunkSize: 200 },
  );
  const boosts = sections.map(({ path }) => weights.find(([paths]) => paths.test(path))?.[1] ?? 1);
  const names = sections.map(({ title }) => nameOf(title)).map(name => (/[ ._]/.test(name) ? name : undefined));
  const isUnknown = (term: string) => index.search(term, { processTerm: same => same }).length === 0;

  return query => {
    const found = index.search(query.normalize('NFKC'), {
      boost: { title: 2 },
      boostDocument: id => boosts[id] ?? 1,
      processTerm: word => termsOf(word).slice(0, 1),
      /* A word that the manual lacks is unfinished or mistyped. */
      prefix: isUnknown,
      fuzzy: term => term.length > 4 && isUnknown(term) && 0.2,
    });
    /* A heading of several words that is typed in full comes first, such as a command or a code. */
    const name = nameOf(query);
    found.sort((a, b) => Number(names[b.id] === name) - Number(names[a.id] === name));
    const hits = found.map(({ id, terms }) => ({ ...(sections[id] as Section), terms }));
    const counts = new Map<string, number>();
    const hasRoom = ({ path }: Hit) => {
      const count = counts.get(path) ?? 0;
      counts.set(path, count + 1);
      return count < HITS_PER_PAGE_MAX;
    };
    return hits.filter(hasRoom).slice(0, HITS_MAX);
  };
}
