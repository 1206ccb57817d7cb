/*
 * From the page's address to a search. The text of the search box, `q`, is read by the node alone.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import type { Range } from '../show/range';
import type { Query } from '../show/route';
import type { Search } from '../wire/types';

/* What an address may name beside `q`; an address is looked for as sender, recipient and From header. */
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

/* The node's names of keys. In the page's address, `from` is the start of the period. */
const nodeKeys: Record<string, string> = { q: 'query', subject: 'word', header_from: 'from' };

export function searchOf(query: Query, range: Range | undefined): Search {
  const direction = query.direction === 'mail' && query.class ? '' : query.direction; /* A bare class is mail's. */
  const all: Query = { ...query, class: [direction, query.class].filter(Boolean).join(' ') };
  const named = ['q', ...searchKeys, 'disposition', 'class', 'serial'].flatMap(key =>
    all[key] ? [{ key: nodeKeys[key] ?? key, value: all[key] }] : [],
  );
  const last = range && new Date(Date.parse(range.until) - 1).toISOString();
  return {
    ...named[0],
    ...(named.length > 1 ? { also: named.slice(1) } : {}),
    ...(range ? { since: range.from, until: last ?? null } : {}),
    newest: true,
  };
}

/* One criterion of a search text. */
export const criterion = (key: string, value: string) =>
  `${key}:${/^[("“”]|\s/.test(value) ? `"${value.replaceAll('"', '""')}"` : value}`;
