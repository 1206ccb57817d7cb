/*
 * The name of who acted, without the prefix that is stored.
 *
 * SPDX-License-Identifier: Apache-2.0
 */

/* "root" for "uid 0", "anna" for "operator anna". A user named root or muster keeps the prefix, to be told apart. */
export function shortActor(actor: string): string {
  if (actor === 'no certificate') {
    return 'joining node';
  }
  return actor === 'uid 0' ? 'root' : actor.replace(/^operator (?!(root|muster)$)/, '');
}
