/*
 * The names of those who act, in the language chosen.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { storedText } from './stored';

/* "root" for "uid 0", "anna" for "operator anna". A user named root or muster keeps the prefix, to be told apart. */
export function shortActor(actor: string): string {
  if (actor === 'no certificate') {
    return 'joining node';
  }
  return actor === 'uid 0' ? 'root' : actor.replace(/^operator (?!(root|muster)$)/, '');
}

export const actorName = (actor: string) => storedText('actor', shortActor(actor));
