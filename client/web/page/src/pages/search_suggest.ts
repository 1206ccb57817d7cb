/*
 * What the search box suggests for the word at the caret: fields, their fixed values, and values that are stored.
 *
 * Stored values come from a field's top list. It is fetched once and narrowed here, so typing costs the node one report
 * per field, and the access log one entry. An organisation has more addresses than a list has rows; for those, there is
 * one more list per pair of first letters.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { useEffect, useRef, useState } from 'preact/hooks';
import { appliances } from '../live/cluster';
import { readAnywhere } from '../live/reply';
import { rangeOf, wholeHours } from '../show/range';
import { route } from '../show/route';
import { keyTable, type TopQuery } from '../wire/types';
import { valueName } from '../words/values';
import { word } from '../words/words';
import { addressKeyOfText, commonFields, criterion, keyOfText, textKeys } from './search_key';

const SHOWN_MAX = 10;
const ROWS_MAX = 100; /* Of a top list. */
const STORED_HOURS = 7 * 24;
const PAUSE_MS = 250;

export interface Suggestion {
  text: string /* "to:" or "to:ann@example.com". */;
  about: string;
}

/* The word that ends at the caret, without a dash before it. */
export interface Typed {
  start: number;
  field: string | undefined;
  part: string;
}

/* A Japanese keyboard may type "ｔｏ：". */
const fold = (text: string) => text.normalize('NFKC').toLowerCase();

export function typedAt(text: string, caret: number): Typed | undefined {
  const before = text.slice(0, caret);
  const last = (before.split(/\s/).pop() ?? '').replace(/^-/, '');
  const isQuoted = before.split(/["“”]/).length % 2 === 0;
  if (isQuoted || /\S/.test(text.charAt(caret)) || (!last && text.trim())) {
    return undefined;
  }
  const [, field, part = ''] = /^(?:(\w+):)?(.*)$/.exec(fold(last)) ?? [];
  return { start: caret - last.length, field, part };
}

export const fieldName = (field: string) => word('key', addressKeyOfText(field));

const examples = new Map([
  ['size', ['>1MB', '>5MB', '>10MB', '<100KB']],
  ['since', ['today', 'yesterday', '2h', '7d', '30d']],
  ['until', ['yesterday', '2h', '7d']],
]);

/* Those for which the node need not be asked. */
export function knownValues(field: string): string[] {
  if (field === 'serial' || field === 'appliance') {
    return appliances.value.map(one => one.name || one.serial);
  }
  const key = keyOfText(field);
  return examples.get(field) ?? (key && keyTable[key].terms.match(/\S+/g)) ?? [];
}

function suggestValue(field: string, value: string): Suggestion {
  const name = valueName(addressKeyOfText(field), value);
  return { text: criterion(field, value), about: name === value ? '' : name };
}

/* By name or by meaning: "att" leads to the fields of attachments, and "phi" to verdict:phishing. */
function suggestFields(part: string): Suggestion[] {
  const common = commonFields[route.value.query.direction === 'web' ? 'web' : 'mail'];
  const all = [...new Set([...common, 'since', 'until', ...textKeys])];
  const named = all.filter(field => field.startsWith(part));
  const others = part.length > 1 ? all : [];
  const meant = others.filter(field => fold(` ${fieldName(field)}`).includes(/^\w/.test(part) ? ` ${part}` : part));
  return [
    ...[...new Set([...named, ...meant])].map(field => ({ text: `${field}:`, about: fieldName(field) })),
    ...others.flatMap(field =>
      knownValues(field)
        .map(value => suggestValue(field, value))
        .filter(({ text, about }) => text.startsWith(`${field}:${part}`) || about.startsWith(part)),
    ),
  ];
}

/* Values that begin with what was typed come first. */
function suggestValues(field: string, part: string, stored: string[]): Suggestion[] {
  const values = [...knownValues(field), ...stored].filter(value => fold(value).includes(part));
  const first = values.filter(value => fold(value).startsWith(part));
  return [...new Set([...first, ...values])].map(value => suggestValue(field, value));
}

/* These are pasted or freely worded, and have too many values for a list to help. */
const unlisted = ['subject', 'sha256', 'mid', 'message_id', 'origin', 'url'];

function listOf(field = ''): TopQuery | undefined {
  const kind = keyOfText(field === 'from' ? 'sender' : field === 'address' ? 'to' : field);
  if (!kind || !keyTable[kind].isRanked || unlisted.includes(field) || knownValues(field).length > 0) {
    return undefined;
  }
  const { from, until } = rangeOf() ?? wholeHours(STORED_HOURS);
  const isWeb =
    ['user', 'category'].includes(kind) || (route.value.query.direction === 'web' && !keyTable[kind].isMail);
  return { kind, from, until, by: 'messages', limit: ROWS_MAX, ...(isWeb ? { direction: 'web' } : {}) };
}

/* The lists go with the component, so the next user of this browser gets none. A list that fails stays empty. */
function useList(query: TopQuery | undefined): string[] {
  const lists = useRef(new Map<string, string[]>()).current;
  const [, redraw] = useState({});
  const key = JSON.stringify(query ?? null);
  useEffect(() => {
    if (!query || lists.has(key)) {
      return;
    }
    const timer = setTimeout(async () => {
      lists.set(key, []);
      const top = await readAnywhere('report.top', query).catch(() => undefined);
      lists.set(key, top?.values.map(({ value, label = '' }) => (fold(label) === value ? label : value)) ?? []);
      redraw({});
    }, PAUSE_MS);
    return () => clearTimeout(timer);
  }, [key]);
  return lists.get(key) ?? [];
}

export function useSuggestions(typed: Typed | undefined): Suggestion[] {
  const list = listOf(typed?.field);
  const frequent = useList(list);
  const [letters] = /^[\p{L}\d][\p{L}\d._]/u.exec(typed?.part ?? '') ?? [];
  const hasMore = list && frequent.length === ROWS_MAX && ['sender', 'recipient'].includes(list.kind);
  const more = useList(hasMore && letters ? { ...list, search: { key: 'mailbox', value: letters } } : undefined);
  if (!typed) {
    return [];
  }
  const { field, part } = typed;
  return (field ? suggestValues(field, part, [...frequent, ...more]) : suggestFields(part)).slice(0, SHOWN_MAX);
}
