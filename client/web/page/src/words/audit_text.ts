/*
 * The names of those who act, and why a join was refused, in the language chosen.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { codedText, codedWords, type Said } from './coded';
import { shortActor } from './short_actor';
import { storedText } from './stored';

export const actorName = (actor: string) => storedText('actor', shortActor(actor));

/* Of the node's "[name_exists] [seen_registered] the appliance esa1 is registered". */
export function joinRefusal(comment: string, coded: Said | undefined) {
  const [, names = '', rest = ''] = /^((?:\[\w+\] ?)*)(.*)$/s.exec(comment) ?? [];
  const reasons = (names.match(/\w+/g) ?? []).map(refusal => ({
    ...codedWords({ code: `refusal.${refusal}`, text: refusal }),
    refusal,
  }));
  return { reasons, detail: coded?.code ? codedText(coded) : rest };
}
