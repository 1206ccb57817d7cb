/*
 * The case that a message belongs to, and what that case has done.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { Foreign } from '../show/foreign';
import { address } from '../show/route';
import type { Triage } from '../wire/types';
import { codedText } from '../words/coded';
import { shortActor } from '../words/short_actor';

export function EarlierCase({ of, onLeave }: { of: Triage['contained'] | undefined; onLeave?: () => void }) {
  if (!of?.case) {
    return null;
  }
  const heading = codedText({
    code: of.closed ? 'contained_in_closed' : 'contained_in',
    values: [
      { name: 'casebook', text: of.case },
      { name: 'at', at: of.at ?? null },
      { name: 'by', text: shortActor(of.by ?? '') },
    ],
  });
  return (
    <section class="note calm" aria-label={heading}>
      <div>
        <b>{heading}</b>{' '}
        <a href={address('cases', of.case)} onClick={onLeave}>
          <Foreign text={of.title} max={200} />
        </a>
        {of.summary?.map(line => (
          <p>{codedText(line)}</p>
        ))}
      </div>
    </section>
  );
}
