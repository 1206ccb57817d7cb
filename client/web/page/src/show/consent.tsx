/*
 * The question before a change that lets more data leave. Its dialog cannot be sent until it is ticked.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { t } from '../words/words';
import { Icon } from './icon';

export function Consent({ what }: { what: string }) {
  return (
    <>
      <div class="note" role="status">
        <Icon name="warn" />
        <span>{what}</span>
      </div>
      <label class="tick">
        <input key={what} type="checkbox" required />
        {t('consent')}
      </label>
    </>
  );
}
