/*
 * What a triage could not be sure of, beside its answer and in the report of its case.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import type { TriageGuess } from '../wire/types';
import { sentenceFor, t, word } from '../words/words';

/* These say what is missing; the others, what was assumed. */
const gaps = [
  'holds_another',
  'began_earlier',
  'same_sender',
  'subject_outside',
  'malware_outside',
  'unlogged',
  'carried',
  'no_links',
  'no_web',
  'cut',
];

/* A sentence's second line is the remedy, which is of no use once the triage is done. */
export function Guesses({ of: { guesses = [] }, isDone }: { of: { guesses?: TriageGuess[] }; isDone?: boolean }) {
  return (
    <>
      {guesses.map(({ code, count = 0 }) => {
        const sentence = sentenceFor('guess', code) as 'guess_several' | undefined;
        const text = sentence ? t(sentence, { n: count }) : word('guess', code);
        return (
          <p>
            <span class="tag warn">{t(gaps.includes(code) ? 'triage_gap' : 'triage_guess')}</span>{' '}
            {isDone ? text.split('\n')[0] : text}
          </p>
        );
      })}
    </>
  );
}
