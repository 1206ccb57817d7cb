/*
 * What kind of thing was typed or pasted into the search.
 *
 * SPDX-License-Identifier: Apache-2.0
 */

/* What a message can be looked for by; an address is looked for as sender and as recipient. */
export const searchKeys = [
  'domain',
  'ip',
  'url',
  'sha256',
  'address',
  'sender',
  'recipient',
  'subject',
  'message_id',
  'mid',
  'verdict',
  'user',
  'category',
] as const;
export type SearchKey = (typeof searchKeys)[number];

/* The kind of what was pasted, by its looks. */
export function keyFor(text: string): SearchKey {
  const looks: [RegExp, SearchKey][] = [
    [/^[0-9a-f]{64}$/i, 'sha256'],
    [/^\d{1,3}(\.\d{1,3}){3}$/, 'ip'],
    [/^[0-9a-f:]*:[0-9a-f:.]+$/i, 'ip'],
    [/^https?:\/\//i, 'url'],
    [/^<.*@.*>$/, 'message_id'],
    [/^[^\s@]+@[^\s@]+$/, 'address'],
    [/^\d+$/, 'mid'],
    [/^[^\s.]+(\.[^\s.]+)+$/, 'domain'],
  ];
  return looks.find(([look]) => look.test(text))?.[1] ?? 'subject';
}

/* hxxp and [.] are how people write what shall not be clicked. */
export const refanged = (text: string) =>
  text
    .trim()
    .replace(/^hxxp/i, 'http')
    .replaceAll(/\[(\.|:|@|:\/\/)\]/g, '$1');
