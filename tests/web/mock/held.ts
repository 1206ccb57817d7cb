/*
 * Mail in quarantines: what the logs say of it, and what the gateway esa1 holds. All records have one Message-ID.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import type { QuarantineMessage } from '../../../client/web/page/src/wire/types';
import { clock } from './mail';
import { coded } from './notes';
import { sketch } from './sketch';
import type { World } from './world';

export type Held = QuarantineMessage & { quarantine: string };

const ESA1 = '564D0A1B2C3D-0001';
const SENDER = 'billing@evil.example';
const ANN = 'ann@corp.test';

const minutesAgo = (minutes: number) => new Date(clock.now() - minutes * 60_000).toISOString();

export const heldMessage = (id: number, minutes: number, more: Partial<Held>): Held =>
  sketch({
    appliance: 'esa1',
    serial: ESA1,
    quarantine: 'Policy',
    id,
    generation: 3,
    at: minutesAgo(minutes),
    sender: SENDER,
    recipients: [ANN],
    recipient_count: 1,
    size: '1.50K',
    ...more,
  });

export function addHeldMail(world: World): void {
  const log = (subject: string, serial: string, mid: number, quarantine = 'Policy') => {
    const at = minutesAgo(30);
    const disposition = 'quarantined';
    const what = coded('result.held_in', { whom: 'named', quarantine });
    const mail = { sender: SENDER, recipients: [ANN], subject, message_id: '<same@evil.example>' };
    world.mail.push(
      sketch({
        sequence: world.mail.length + 1,
        fate: 'pending',
        external_id: '',
        stored_at: at,
        results: [{ disposition, recipients: [ANN], what, held: true, held_in: quarantine }],
        record: { serial, mid, revision: 1, start: at, last: at, disposition, direction: 'incoming', ...mail },
      }),
    );
  };
  log('Wanted', ESA1.toLowerCase(), 501);
  log('Expired', ESA1, 502);
  log('From CEF, in another zone', ESA1, 504);
  log('Lottery', ESA1, 505, 'spam');
  world.held = [
    /* Its number is the MID of the next one. */
    heldMessage(501, 29, { mid: 777, subject: 'Wanted' }),
    heldMessage(11, 30, { mid: 501, subject: 'Wanted', recipients: [ANN, 'bob@corp.test'], recipient_count: 2 }),
    /* After a reset the MID was given again. */
    heldMessage(12, 30, { mid: 502, subject: 'Expired', sender: `x${SENDER}` }),
    heldMessage(13, 30 + 9 * 60, { mid: 504, subject: 'From CEF, in another zone' }),
    heldMessage(21, 29, { quarantine: 'spam', subject: 'Lottery', sender: 'prize@evil.example' }),
    heldMessage(22, 30, { quarantine: 'spam', subject: 'Lottery', sender: 'win@evil.example' }),
    heldMessage(505, 30, { quarantine: 'spam', subject: 'Unrelated', sender: 'other@else.example' }),
  ];
}
