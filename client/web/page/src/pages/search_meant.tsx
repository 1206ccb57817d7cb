/*
 * Links to the searches that the node has suggested in place of one that it refused.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { Foreign } from '../show/foreign';
import { address, route } from '../show/route';
import type { CallError } from '../wire/call';
import { takeValues } from '../words/coded';
import { corrected } from './search_key';

export function MeantLinks({ error: { failure } }: { error: CallError }) {
  const { page, id, query } = route.value;
  const values = failure ? takeValues(failure.name, [...failure.values]) : [];
  const field = values.find(one => one.name === 'field')?.text ?? '';
  const guesses = values.filter(one => one.name?.startsWith('guess.'));
  return (
    <>
      {guesses.map(({ text = '' }) => {
        const q = corrected(query.q ?? '', field, text);
        return (
          q && (
            <a href={address(page || 'messages', id, { ...query, q })}>
              <Foreign text={q} max={80} />
            </a>
          )
        );
      })}
    </>
  );
}
