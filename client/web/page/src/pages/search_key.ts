/*
 * What kind of thing was typed or pasted into the search.
 *
 * SPDX-License-Identifier: Apache-2.0
 */

/* What a message can be looked for by; an address is looked for as sender, recipient and From header. */
export const searchKeys = [
  'domain',
  'parent_domain',
  'sender_domain',
  'ip',
  'network',
  'url',
  'file',
  'sha256',
  'address',
  'sender',
  'header_from',
  'recipient',
  'subject',
  'message_id',
  'mid',
  'verdict',
  'threat',
  'policy',
  'filter',
  'quarantine',
  'user',
  'category',
] as const;
export type SearchKey = (typeof searchKeys)[number];

/* The node's name of a key. In the page's address, `from` is the start of the period. */
export const nodeKey = (key: string) => (key === 'subject' ? 'word' : key === 'header_from' ? 'from' : key);

/* Endings that no domain has; `zip` is one, too. */
const fileName =
  /^[^/\\@]+\.(7z|bat|csv|dll|doc[mx]?|eml|exe|gif|gz|html?|iso|jar|jpe?g|js|lnk|msg|msi|pdf|png|ppt[mx]?|ps1|rar|rtf|svg|txt|vbs|xls[mx]?)$/i;

/* The kind of what was pasted, by its looks. */
export function keyFor(text: string): SearchKey {
  const looks: [RegExp, SearchKey][] = [
    [/^[0-9a-f]{64}$/i, 'sha256'],
    [/^\d{1,3}(\.\d{1,3}){3}$/, 'ip'],
    [/^[0-9a-f:]*:[0-9a-f:.]+$/i, 'ip'],
    [/^([\d.]+|[0-9a-f]*:[0-9a-f:]+)\/\d{1,3}$/i, 'network'],
    [/^https?:\/\//i, 'url'],
    [/^<.*@.*>$/, 'message_id'],
    [/^[^\s\\]+\\[^\s\\]+$/, 'user'],
    [/^[^\s@]+@[^\s@]+$/, 'address'],
    [fileName, 'file'],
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
