/*
 * As much of the node's search text as the page's tests type: key:value, a dash before it, one "or" after it,
 * and bare values.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import type { Offer, Term } from '../../../client/web/page/src/wire/types';
import { sketch } from './sketch';

/* The kinds that a key of a text stands for, if not only its own. */
export const kindsOf: Record<string, string[]> = {
  from: ['sender', 'from'],
  to: ['recipient'],
  address: ['sender', 'recipient', 'from'],
  subject: ['word'],
  result: ['disposition'],
};

function guess(value: string): string {
  const looks: [RegExp, string][] = [
    [/:\/\//, 'url'],
    [/@/, 'address'],
    [/^\d+$/, 'mid'],
    [/\./, 'domain'],
  ];
  return looks.find(([look]) => look.test(value))?.[1] ?? 'subject';
}

export function termsOf(text: string): Term[] {
  const tokens = [...text.matchAll(/(-?)(?:([a-z_0-9]+):(?!\/))?(?:"([^"]*)"|(\S+))(?: or (\S+))?/g)];
  return tokens.map(token => {
    const value = (token[3] ?? token[4] ?? '').replace('hxxp', 'http').replaceAll('[.]', '.');
    return {
      values: [value, token[5]].flatMap(one => (one ? [{ key: token[2] ?? guess(one), value: one }] : [])),
      excludes: token[1] === '-',
      without: tokens.flatMap(other => (other === token ? [] : [other[0]])).join(' '),
    };
  });
}

/* What a node offers for mail that did not arrive, for two texts. */
export function similarTo(text: string): Offer[] {
  const offer = (change: Offer['change'], value: string, query: string): Offer =>
    sketch({
      change,
      key: 'from',
      value,
      query,
      count: 1,
    });
  const offers: Record<string, Offer[]> = {
    'Hanna Roth': [
      offer('person', 'hr@example.com', 'address:hr@example.com'),
      { ...offer('browsing', text, 'user:ann'), count: 3, requests: 3 },
    ],
    'from:bulk': [
      offer('near_miss', 'bulk.example.net', 'from:office@bulk.example.net'),
      offer('connections', 'bulk.example.net', 'result:rejected'),
    ],
  };
  return offers[text] ?? [];
}
