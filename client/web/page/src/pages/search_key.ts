/*
 * From the page's address to a search. The text of the search box, `q`, is read by the node alone.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import type { Range } from '../show/range';
import type { Query } from '../show/route';
import { keyTable, type Search } from '../wire/types';

export type Key = keyof typeof keyTable;
const keys = Object.keys(keyTable) as Key[];

/* What the page's address calls a key, and a node the address's. There, `from` is the start of the period. */
export const addressKey = (key: string) => ({ word: 'subject', from: 'header_from' })[key] ?? key;
const nodeKey = (name: string) => (name === 'q' ? 'query' : (keys.find(key => addressKey(key) === name) ?? name));

/* The keys of a text; and for one of them, its name in the address. */
export const textKeys: string[] = ['from', 'address', ...keys.map(key => keyTable[key].text)];
export const keyOfText = (name: string) => keys.find(key => keyTable[key].text === name);
export const addressKeyOfText = (name: string) => {
  const key = keyOfText(name);
  return key ? addressKey(key) : name;
};

/* These have menus of their own. */
const chosenKeys: string[] = ['disposition', 'class', 'serial'];

/* What an address may name beside `q`; an address is looked for as sender, recipient and From header. */
export const searchKeys = ['address', ...keys.filter(key => !chosenKeys.includes(key)).map(addressKey)];

/* The flow is by class already. */
export const groupKeys = keys.filter(key => keyTable[key].isRanked && key !== 'class');

/* What is offered first. The others are behind "More". */
export const commonFields = {
  mail: ['from', 'to', 'subject', 'verdict', 'file', 'extension', 'size', 'url', 'domain', 'ip'],
  web: ['user', 'ip', 'domain', 'url', 'category', 'verdict', 'size'],
};
export const commonGroups: Record<'mail' | 'web', Key[]> = {
  mail: [
    'sender',
    'sender_domain',
    'recipient',
    'recipient_domain',
    'disposition',
    'verdict',
    'extension',
    'url',
    'ip',
    'serial',
  ],
  web: ['user', 'domain', 'url', 'category', 'disposition', 'verdict', 'ip', 'serial'],
};

/* The part of an address that a report takes as its search. Appliance and direction are the report's own. */
export const criteriaOf = (query: Query): Query =>
  Object.fromEntries(
    ['q', ...searchKeys, 'disposition', 'class'].flatMap(name => (query[name] ? [[name, query[name]]] : [])),
  );

/* Both at once. An address has one value of a key, so a second one goes into the text. */
export function narrowed(query: Query, more: Query): Query {
  const both = { ...query };
  for (const [name, value] of Object.entries(more)) {
    if (both[name] && both[name] !== value) {
      const text = name === 'q' ? value : criterion(keyTable[nodeKey(name) as Key]?.text ?? name, value);
      both.q = [text, both.q].filter(Boolean).join(' ');
    } else {
      both[name] = value;
    }
  }
  return both;
}

export function searchOf(query: Query, range: Range | undefined): Search {
  /* A bare class is mail's, and the others are one value with their direction. A link may name that as its class. */
  const { direction, class: kind } = query;
  const isApart = direction === 'mail' || /^(mail|web|incoming|outgoing|file)/.test(kind ?? '');
  const classes = isApart ? [direction, kind] : [[direction, kind].filter(Boolean).join(' ')];
  const named = ['q', ...searchKeys, ...chosenKeys].flatMap(key =>
    (key === 'class' ? classes : [query[key]]).flatMap(value => (value ? [{ key: nodeKey(key), value }] : [])),
  );
  const last = range && new Date(Date.parse(range.until) - 1).toISOString();
  return {
    ...named[0],
    ...(named.length > 1 ? { also: named.slice(1) } : {}),
    ...(range ? { since: range.from, until: last ?? null } : {}),
    ...(query.q ? { hide_browsing: true } : {}),
    newest: true,
  };
}

/* One criterion of a search text. Quotes keep the value from being taken as a wildcard or an extension. */
export const criterion = (key: string, value: string) =>
  `${key}:${/^[("“”]|[\s,;、，*]/.test(value) || (key === 'file' && !value.includes('.')) ? `"${value.replaceAll('"', '""')}"` : value}`;

/* The text with what the node has suggested for a field: "tls_in:" or "result:delivered". Undefined unless the text
 * has that field exactly once. */
export function corrected(text: string, field: string, meant: string): string | undefined {
  const words = text.split(' ');
  const found = words.filter(word => word.replace(/^-/, '').startsWith(`${field}:`));
  const [typed] = found;
  const isField = meant.endsWith(':');
  if (!typed || found.length > 1 || (!isField && /[",;(]|:$/.test(typed)) || (!isField && /\sor\s/i.test(text))) {
    return undefined;
  }
  const right = (typed.startsWith('-') ? '-' : '') + meant + (isField ? typed.slice(typed.indexOf(':') + 1) : '');
  return words.map(word => (word === typed ? right : word)).join(' ');
}

/* A field of one line would join the values of a list with blanks, which asks for all of them. */
export function anyOfLines(text: string): string | undefined {
  const [key = ''] = /^\w+:(?=\S+@\S+\s*\n[^\s:-][^\s:]*@)/.exec(text) ?? [];
  const lines = text
    .slice(key.length)
    .split(/[\r\n]+/)
    .flatMap(line => line.trim().replace(/^(?!-|not |NOT )[^:：@<]+<(\S+@\S+)>$/, '$1') || []);
  const isValue = (line: string) => /^"[^"]+"$/.test(line) || !/\s|^-|^(or|not)$/i.test(line);
  const criteria = lines.filter(line => /^\S+[^\s:]$/.test(line) && hasKey(line.replace(/^-/, '')));
  const values = lines.filter(line => !criteria.includes(line));
  return values.length > 1 && values.every(line => isValue(line) && !hasKey(line))
    ? [key + values.join(' or '), ...criteria].join(' ')
    : undefined;
}

const HEADER =
  /^[>* ]*(from|von|差出人|to|an|宛先|subject|betreff|件名|date|datum|sent|gesendet|送信日時|received|message-id)(?:\*?:\*?\s|：)/gim;

/* The source of a mail, its headers, or the block above a forwarded one. A search has no blank after its keys. */
export function isMailSource(text: string): boolean {
  const names = new Set(Array.from(text.matchAll(HEADER), ([, name = '']) => name.toLowerCase()));
  return names.size > 2 && ['from', 'von', '差出人'].some(name => names.has(name));
}

const hasKey = (word: string) => [...textKeys, 'since', 'until'].some(key => word.toLowerCase().startsWith(`${key}:`));

const UNITS_MS: Record<string, number> = { m: 60_000, h: 3_600_000, d: 86_400_000 };

/* Where the day or the moment that a text names begins, and where it has ended. */
function timeOf(text: string, now: number): [number, number] | undefined {
  const day = (date: Date, days = 0): [number, number] => [
    new Date(date).setHours(24 * days, 0, 0, 0),
    new Date(date).setHours(24 * days + 24, 0, 0, 0),
  ];
  if (text === 'today' || text === 'yesterday') {
    return day(new Date(now), text === 'today' ? 0 : -1);
  }
  if (/^\d{4}-\d\d-\d\d$/.test(text)) {
    const noon = new Date(`${text}T12:00`);
    return noon.getDate() === Number(text.slice(8)) ? day(noon) : undefined;
  }
  const [, count, unit = ''] = /^(\d{1,4})([mhd])$/.exec(text) ?? [];
  const stamp = /^\d{4}-.*T.*(Z|[+-]\d\d:\d\d)$/.test(text) ? Date.parse(text) : Number.NaN;
  const at = count ? now - Number(count) * (UNITS_MS[unit] ?? 0) : stamp;
  return Number.isNaN(at) ? undefined : [at, at];
}

/* An address names both ends of a period, even if `times` lacks them. */
export function periodWithin(times: Record<string, number>, now: number): Query {
  const { since = 0, until = Math.max(since, now) + (UNITS_MS.h ?? 0) } = times;
  const stamp = (at: number) => new Date(Math.max(at, 0)).toISOString();
  return { from: stamp(since), until: stamp(until) };
}

/*
 * The address of a typed text. Only the browser knows its time zone, so since: and until: become the page's period.
 * What is not understood stays in the text, and the node says what is wrong with it.
 */
export function queryOfText(text: string, now: number): Query {
  const times: Record<string, number> = {};
  const words = /(?:\S*?"[^"]*(?:"|$))+\S*|(?:\b(?:not|or)\s+)?\S+/g;
  const q = text.replace(words, word => {
    const [, key = '', value = ''] = /^(since|until)[:：](.+)$/.exec(word) ?? [];
    const time = key in times ? undefined : timeOf(value, now);
    if (!time) {
      return word;
    }
    times[key] = time[key === 'since' ? 0 : 1];
    return '';
  });
  const { since = -Infinity, until = Infinity } = times;
  if (Object.keys(times).length === 0 || until <= since) {
    return { q: text };
  }
  return { q: q.trim(), ...periodWithin(times, now) };
}
