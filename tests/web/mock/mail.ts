/*
 * Invented mail of the last seven days, in the shape of real records: a day's rhythm, newsletters, spam, and a wave of
 * fake invoices since two hours ago. The same seed makes the same mail.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import type { Observable, StoredRecord, Words } from '../../../client/web/page/src/wire/types';
import { sketch } from './sketch';

/* The classes that the invented mail has. */
export type MailClass = Exclude<Words['record_class'], 'stopped' | 'unclear' | 'generated'>;

const HOUR_MS = 3_600_000;

/* mulberry32 */
export function seeded(seed: number): () => number {
  let state = seed;
  return () => {
    state = (state + 0x6d2b79f5) | 0;
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state);
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 4294967296;
  };
}

interface Sender {
  domain: string;
  ip: string;
  subject: string;
  share: number;
}

const senders: Record<MailClass, Sender[]> = {
  clean: [
    { domain: 'partner.example.org', ip: '192.0.2.60', subject: 'Minutes of the meeting', share: 5 },
    { domain: 'mail.example.edu', ip: '192.0.2.71', subject: 'Re: timetable', share: 4 },
    { domain: 'supplier.example.net', ip: '192.0.2.85', subject: 'Order confirmation', share: 3 },
  ],
  graymail: [{ domain: 'newsletter.example.com', ip: '192.0.2.90', subject: 'This week in packaging', share: 1 }],
  spam: [
    { domain: 'survey.example.net', ip: '198.51.100.70', subject: 'You have been chosen', share: 3 },
    { domain: '198-51-100-23.example.net', ip: '198.51.100.23', subject: 'Cheap office chairs', share: 2 },
  ],
  refused: [{ domain: 'bulk.example.net', ip: '198.51.100.99', subject: '', share: 1 }],
  threat: [
    { domain: 'parcel-notice.example', ip: '203.0.113.12', subject: 'Your parcel is waiting', share: 2 },
    { domain: 'cdn-files.example.org', ip: '203.0.113.40', subject: 'Shared document', share: 1 },
  ],
};

export const wave: Sender = {
  domain: 'invoice-portal.example',
  ip: '203.0.113.61',
  subject: 'Overdue: invoice',
  share: 1,
};
export const pdf = '9f2c61d07a4b3e85c1a0f97d24be6d1183c5a7e0f4d29b68a3c7f50de1b85c6e';
export const payUrl = 'http://invoice-portal.example/pay/4711';

const people = ['accounts', 'finance', 'office', 'purchasing', 'info', 'hr'];

function pick<T>(all: T[], share: (one: T) => number, random: () => number): T {
  let at = random() * all.reduce((sum, one) => sum + share(one), 0);
  for (const one of all) {
    at -= share(one);
    if (at < 0) {
      return one;
    }
  }
  return all[0] as T;
}

const mix: [MailClass, number][] = [
  ['clean', 65],
  ['graymail', 10],
  ['spam', 19],
  ['refused', 5.6],
  ['threat', 0.4],
];

const verdictsOf: Record<MailClass, string[]> = {
  clean: ['CASE spam negative', 'Sophos CLEAN', 'antivirus negative'],
  graymail: ['CASE spam negative', 'Graymail: marketing', 'antivirus negative'],
  spam: ['CASE spam positive'],
  refused: [],
  threat: ['CASE spam negative', 'MALICIOUS', 'Outbreak Filters: verdict positive'],
};

function outcomeOf(kind: MailClass, random: () => number): string {
  switch (kind) {
    case 'spam':
      return random() < 0.8 ? 'dropped' : 'quarantined';
    case 'refused':
      return 'rejected';
    case 'threat':
      return random() < 0.02 ? 'delivered' : 'quarantined';
    default:
      return 'delivered';
  }
}

function observablesOf(kind: MailClass, sender: Sender): Observable[] {
  const all: Observable[] = [
    { type: 'domain', value: sender.domain, internal: false },
    { type: 'ip', value: sender.ip, internal: false },
  ];
  if (sender === wave) {
    all.push({ type: 'url', value: payUrl, internal: false }, { type: 'sha256', value: pdf, internal: false });
  } else if (kind === 'threat') {
    all.push({ type: 'url', value: `http://${sender.domain}/open`, internal: false });
  }
  return all;
}

/* Of the mock's whole world; tests stop it. */
export const clock = { now: Date.now };

export function makeMail(count: number, serials: string[], until = clock.now()): StoredRecord[] {
  const random = seeded(7);
  const mail: StoredRecord[] = [];
  for (let i = 0; i < count; i++) {
    /* Some threats came within the last hour, whatever time it is. */
    const sure = i < 6;
    /* Four messages of five are of the last day; fewer come at night. */
    const back = sure ? (i + 1) * 500_000 : (random() < 0.8 ? 24 : 168) * HOUR_MS * random();
    const hour = new Date(until - back).getUTCHours();
    if (!sure && random() > 0.2 + 0.8 * Math.exp(-((hour - 12) ** 2) / 24)) {
      continue;
    }
    const waves = sure ? i % 2 === 0 : back < 2 * HOUR_MS && random() < 0.06;
    const kind = waves || sure ? 'threat' : pick(mix, ([, share]) => share, random)[0];
    const parcels = sure ? senders.threat[0] : undefined;
    const sender = waves ? wave : (parcels ?? pick(senders[kind], one => one.share, random));
    const start = until - back;
    const to = people[i % people.length] ?? 'info';
    mail.push(
      sketch({
        sequence: 0,
        fate: back > 60_000 ? 'delivered' : 'pending',
        external_id: '',
        stored_at: new Date(start + 5000).toISOString(),
        class: kind,
        record: {
          serial: serials[i % serials.length] ?? '',
          mid: 24_600_000 + i,
          revision: start,
          start: new Date(start).toISOString(),
          last: new Date(start + 3000).toISOString(),
          complete: true,
          disposition: outcomeOf(kind, random),
          response: kind === 'refused' ? 'sender rejected' : '2.0.0 Ok: queued',
          direction: 'incoming',
          sender: kind === 'refused' && i % 2 === 0 ? '' : `${waves ? 'billing' : 'office'}@${sender.domain}`,
          recipients: [`${to}@example.com`],
          recipient_count: random() < 0.1 ? 3 : 1,
          subject: waves ? `${sender.subject} ${4000 + (i % 900)}` : sender.subject,
          message_id: `<${i}.1@${sender.domain}>`,
          size: 20_000 + i,
          sender_ip: sender.ip,
          sender_host: `mx.${sender.domain}`,
          sbrs: kind === 'clean' ? '3.5' : '-3.1',
          sender_group: kind === 'clean' ? 'ACCEPTLIST' : 'UNKNOWNLIST',
          policy: 'DEFAULT',
          tls: 'TLSv1.2',
          verdicts: verdictsOf[kind],
          attachments: sender === wave ? [{ name: 'invoice_4711.pdf', sha256: pdf }] : [],
          quarantine_events:
            kind === 'spam'
              ? [
                  {
                    at: new Date(start + 2000).toISOString(),
                    action: 'released',
                    text: 'released from "Bulk" (manual)',
                  },
                ]
              : [],
          deliveries: [],
          relations: [],
          observables: observablesOf(kind, sender),
        },
      }),
    );
  }
  mail.sort((a, b) => (a.record.start ?? '').localeCompare(b.record.start ?? ''));
  mail.forEach((one, i) => {
    one.sequence = i + 1;
  });
  return mail;
}

/* Three requests of one user, of which two were blocked. */
export function addRequests(mail: StoredRecord[], serial: string, user: string): void {
  const at = new Date(clock.now() - 2 * HOUR_MS).toISOString();
  for (const disposition of ['dropped', 'dropped', 'delivered']) {
    mail.unshift(
      sketch({
        sequence: mail.length + 1,
        fate: 'pending',
        external_id: '',
        stored_at: at,
        record: {
          serial,
          mid: 0,
          revision: 1,
          start: at,
          last: at,
          disposition,
          direction: 'web',
          from: user,
          subject: 'GET http://games.example/',
          verdicts: ['category IW_game'],
          observables: [{ type: 'domain', value: 'games.example' }],
        },
      }),
    );
  }
}
