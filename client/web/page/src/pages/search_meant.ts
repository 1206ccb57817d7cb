/*
 * Links to the searches that a refusal or a note suggests.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { periodOf } from '../show/range';
import type { Links } from '../show/reason';
import { address, route } from '../show/route';
import type { CallError } from '../wire/call';
import type { AnswerNote } from '../wire/types';
import { codedWords, takeValues } from '../words/coded';
import { corrected, queryOfText } from './search_key';

/* The present search with one field corrected. */
function correction(field: string, meant: string): Links {
  const { page, id, query } = route.value;
  const q = meant && corrected(query.q ?? '', field, meant);
  return q ? [[meant, address(page || 'messages', id, { ...query, ...queryOfText(q, Date.now()) })]] : [];
}

export function refusalLinks({ failure }: CallError): Links {
  const values = failure ? takeValues(failure.name, [...failure.values]) : [];
  const field = values.find(one => one.name === 'field')?.text ?? '';
  return values.filter(one => one.name?.startsWith('guess.')).flatMap(({ text = '' }) => correction(field, text));
}

export function noteLinks(note: AnswerNote): Links {
  const search = note.values.find(one => one.name === 'search')?.text ?? '';
  if (note.code === 'name_unknown') {
    return correction(search.split(':')[0] ?? '', search);
  }
  const q = search || /not_stored:\w+|\w+:not_logged/.exec(codedWords(note).helps ?? '')?.[0];
  return q ? [[q, address('messages', '', { ...periodOf(route.value.query), q })]] : [];
}
