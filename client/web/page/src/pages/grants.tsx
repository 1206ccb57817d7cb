/*
 * What a user has created that outlasts their role, for the dialogs that demote or remove the user.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { useSideReply } from '../live/reply';
import type { Words } from '../wire/types';
import { asSentence, codedWords, type Said } from '../words/coded';
import { t } from '../words/words';
import { Failed } from './freshness';

function Line({ said }: { said: Said }) {
  const { text, helps } = asSentence(codedWords(said), said);
  return (
    <div>
      {text}
      {helps && <div class="dim">{helps}</div>}
    </div>
  );
}

/* `role` is the one that the user is to get, or empty for a removal. With null, nothing is asked. */
export function useGrants(name: string, role: Words['user_role'] | '' | null) {
  const reply = useSideReply('operator.grants', role === null ? null : { name, role });
  const { grants = [], warnings = [] } = (role !== null && !reply.isAwaited && reply.value) || {};
  return {
    off: reply.isAwaited && t('looking_at', { name }),
    shown: (
      <>
        <Failed reply={reply} />
        {grants.length > 0 && (
          <>
            <p>{t('grants_about')}</p>
            <ul class="grants">
              {grants.map(one => (
                <li>
                  <Line said={one.coded} />
                </li>
              ))}
            </ul>
          </>
        )}
        {warnings.map(said => (
          <div class="note" role="status">
            <Line said={said} />
          </div>
        ))}
      </>
    ),
  };
}
