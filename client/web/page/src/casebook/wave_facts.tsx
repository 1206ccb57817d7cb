/*
 * A wave in a few lines: who it says it is from, who sent it, and how many people met it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */

import { Foreign } from '../show/foreign';
import { NoteList } from '../show/note_list';
import type { Wave } from '../wire/types';
import { number, t, word } from '../words/words';

const EXAMPLES_MAX = 3;

/* A term of a description list, with the first of its values. */
export const examplesOf = (name: string, all: string[] = []) =>
  all.length > 0 && (
    <>
      <dt>{name}</dt>
      <dd>
        {all.slice(0, EXAMPLES_MAX).map((text, at) => [at > 0 && '; ', <Foreign text={text} max={200} />])}
        {all.length > EXAMPLES_MAX && ' …'}
      </dd>
    </>
  );

export function WaveFacts({ of: { messages = [], lists = [], malware, has_web, complete, gaps } }: { of: Wave }) {
  const examples = (name: string, field: 'subject' | 'from' | 'sender') =>
    examplesOf(name, [...new Set(messages.flatMap(one => one[field] || []))]);
  const names = new Set(['received', 'held', ...(has_web ? ['clicked'] : []), ...lists.map(one => one.list)]);
  return (
    <>
      <dl class="kv">
        {examples(t('subject'), 'subject')}
        {examples(t('key_header_from'), 'from')}
        {examples(t('remedy_envelope'), 'sender')}
        {examplesOf(t('wave_malware'), malware)}
        {[...names].map(name => (
          <>
            <dt>{word('affected', name)}</dt>
            <dd>
              {number(lists.find(one => one.list === name)?.people ?? 0)}
              {!complete && '+'}
            </dd>
          </>
        ))}
      </dl>
      {!has_web && <p class="dim">{t('affected_no_web')}</p>}
      <NoteList notes={gaps?.notes} />
      {!complete && <p class="danger">{t('affected_incomplete')}</p>}
    </>
  );
}
