/*
 * As much of the node's search text as the page's tests type: key:value, a dash before it, one "or" after it,
 * and bare values.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import type { Term } from '../../../client/web/page/src/wire/types';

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
