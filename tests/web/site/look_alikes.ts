/*
 * Held messages that are easily confused: what the logs say of them, and what mx1 holds. All have one Message-ID.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { submitMail } from './desk';
import { site } from './site';

const mail = { sender: 'billing@evil.example', recipients: ['ann@corp.test'] };
const heldIn = (name: string) => ({ response: `quarantined to "${name}" (content filter:Hold)` });

export async function holdLookAlikes(): Promise<void> {
  await site.willChange();
  await site.call('appliance.remove', { name: 'sma' });
  const at = site.now() - 1_800_000;
  const logged = {
    ...mail,
    serial: '564D0A1B2C3D-MX1',
    message_id: '<same@evil.example>',
    disposition: 'quarantined',
    ...heldIn('Policy'),
  };
  const released = { action: 'released', at_ms: at, text: 'released from quarantine "Policy" (manual) t=9' };
  for (const [mid, subject, more] of [
    [501, 'Wanted', {}],
    [501, 'Without REST', { serial: 'OTHER' }],
    [502, 'Expired', {}],
    [503, 'Released', { disposition: 'delivered', response: '', quarantine_events: [released] }],
    [504, 'From CEF, in another zone', heldIn('POLICY')],
    [505, 'Lottery', { response: 'spam quarantine' }],
    [506, 'Nowhere', { response: '' }],
  ] as const) {
    await submitMail(mid, { ...logged, subject, ...more }, at);
  }
  const received = Math.floor(at / 1000);
  const held = (mid: number, esa_mid: number, subject: string, more = {}) => ({
    ...mail,
    quarantine: 'Policy',
    mid,
    esa_mid,
    subject,
    received,
    ...more,
  });
  await site.appliance('mx1', {
    quarantined: [
      /* Its number is the MID of the next one. */
      held(501, 777, 'Wanted'),
      held(11, 501, 'Wanted', { recipients: ['ann@corp.test', 'bob@corp.test'] }),
      held(13, 504, 'From CEF, in another zone', { received: received - 9 * 3600 }),
      held(22, 0, 'Lottery', { quarantine: '' }),
      held(23, 0, 'Unrelated', { quarantine: '', sender: 'other@else.example' }),
    ],
  });
}
