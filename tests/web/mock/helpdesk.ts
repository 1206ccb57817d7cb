/*
 * What the mock tells the help desk: one message, for whoever asks about its recipient.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import type { Deliveries } from '../../../client/web/page/src/wire/types';
import { sketch } from './sketch';
import { ago } from './world';

const RECIPIENT = 'ann@example.com';

export function deliveries(text: string): Deliveries {
  const at = ago(60_000);
  const recipients = [RECIPIENT];
  const result = { disposition: 'bounced', recipients, at, quarantine: '', cause: '', name: '', code: '5.2.2' };
  const message = { at, sender: 'bob@example.org', from: '', recipients, message_id: '', serial: 'ESA1', mid: 7 };
  const action = { at, action: 'deleted', quarantine: 'Policy', by: 'operator carla', case: '7' };
  const results = [
    result,
    { ...result, disposition: 'split', code: '' },
    { ...result, disposition: 'finished', code: '' },
    { ...result, disposition: 'dropped', cause: 'expired', quarantine: 'Policy', code: '' },
    { ...result, disposition: 'dropped', cause: 'deleted', code: '', action },
  ].map(one => ({ ...one, unlisted: 0 }));
  return sketch({
    messages: text === RECIPIENT ? [{ ...message, results, findings: [] }] : [],
    more: false,
    incomplete: false,
    deleted_before: null,
  });
}
