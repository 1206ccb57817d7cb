/*
 * What a triage could not be sure of, beside its answer and in the report of its case.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import type { TriageGuess } from '../wire/types';
import { codedWords, rowOf } from '../words/coded';
import { t } from '../words/words';

/* These say what is missing; the others, what was assumed. */
const gaps = ['unconfirmed', 'holds_another', 'began_earlier', 'unlogged', 'carried', 'no_links', 'no_web', 'cut'];

/* A guess that the plan shows as a group has no sentence. What helps is of no use once the triage is done. */
export function Guesses({ of: { guesses = [] }, isDone }: { of: { guesses?: TriageGuess[] }; isDone?: boolean }) {
  const worded = guesses.filter(({ code }) => rowOf(`guess_${code}`));
  return (
    <>
      {worded.map(({ code, count = 0 }) => {
        const { text, helps } = codedWords({ code: `guess_${code}`, values: [{ name: 'count', count }] });
        return (
          <p>
            <span class="tag warn">{t(gaps.includes(code) ? 'triage_gap' : 'triage_guess')}</span> {text}{' '}
            {!isDone && helps}
          </p>
        );
      })}
    </>
  );
}
