/*
 * The values of an audit entry in the language chosen: actor, target, outcome and comment.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import type { AuditLine } from '../wire/types';
import { isRefusal, shortActor } from './audit_sentence';
import { codedText, isJapanese, rowOf } from './coded';
import { storedText } from './stored';
import { valueName } from './values';
import { t } from './words';

export const actorName = (actor: string) => storedText('actor', shortActor(actor));

export const targetText = (command: string, target: string) =>
  command === 'export_omit' ? valueName('omitted', target) : storedText(command, target);

/* Empty for what was done. */
export function failureText(outcome: string): string {
  if (!isRefusal(outcome)) {
    return outcome === 'failed' ? t('was_failed') : '';
  }
  const code = `refusal.${outcome}`;
  return t('was_refused', { name: isJapanese() && rowOf(code) ? codedText({ code }) : outcome });
}

/* muster writes the comment of a join. Any other is a user's. */
export function commentText({ command, comment = '' }: AuditLine): string {
  if (command !== 'member_admit' && command !== 'join_refuse') {
    return comment;
  }
  return comment
    .split(/; (?=knows of a registration)/)
    .map(part => storedText('admission', part))
    .join('; ');
}
