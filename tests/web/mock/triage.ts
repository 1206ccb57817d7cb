/*
 * The mock's triage, as docs/guides/investigate-phishing.md describes it. Two users have clicked on the wave's link,
 * and one has replied.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import type {
  AffectedList,
  ReportedMail,
  StoredRecord,
  Triage,
  TriageMember,
  TriageQuery,
  Words,
} from '../../../client/web/page/src/wire/types';
import { affected } from './daily';
import { clock, payUrl, wave } from './mail';
import { Refusal } from './methods';
import { sketch } from './sketch';
import { ago, type World } from './world';

const DAY_MS = 86_400_000;
export const FOOTER_HOST = 'partner.example.org';

/* The newest message of the wave, as its recipient would report it. */
export function reportedMail(world: World): string {
  const record = world.mail.findLast(one => one.record.sender?.endsWith(wave.domain))?.record;
  return [
    'From: Billing <billing@example.com>',
    `To: ${record?.recipients?.[0]}`,
    `Subject: ${record?.subject}`,
    `Message-ID: ${record?.message_id}`,
    '',
    `Pay at ${payUrl}. https://${FOOTER_HOST}/`,
  ].join('\n');
}

export function readMail(text: string): ReportedMail {
  const header = (name: string) => new RegExp(`^${name}: (.*)`, 'm').exec(text)?.[1] ?? '';
  if (!header('From')) {
    throw new Refusal(400, 1, 'this is no mail', 'Save the mail as an .eml file.');
  }
  return {
    from: header('From').replace(/.*<(.*)>/, '$1'),
    subject: header('Subject'),
    message_id: header('Message-ID'),
  };
}

const candidates = [
  { kind: 'sender', key: 'sender', value: `billing@${wave.domain}`, why: 'new' },
  { kind: 'host', key: 'domain', value: wave.domain, why: 'new' },
  { kind: 'host', key: 'domain', value: FOOTER_HOST, why: 'familiar' },
  { kind: 'ip', key: 'ip', value: wave.ip, why: 'weak' },
] as const;

/* A record's disposition is any text. The invented mail has these. */
const results: Words['campaign_result'][] = ['delivered', 'dropped', 'quarantined', 'rejected'];

const has = ({ record }: StoredRecord, value: string) =>
  record.sender === value || Boolean(record.observables?.some(one => one.value === value));

/* One row a page, so that paging can be seen. */
function replies(after: string | undefined): AffectedList {
  const person = after ? 'office@example.com' : 'hr@example.com';
  const rows = [{ person, count: 1, last: ago(60_000), detail: 'RE: Overdue' }];
  return sketch({ list: 'replied', people: 2, rows, next: after ? '' : person });
}

function clicks(): AffectedList {
  const row = { count: 1, last: ago(120_000), detail: payUrl };
  const rows = [
    { ...row, person: 'CORP\\ann@AD', wrapped: true },
    { ...row, person: 'CORP\\hr@AD', recipient: true },
  ];
  return sketch({ list: 'clicked', people: 2, recipients: 1, rows });
}

export function triage(world: World, { mails = [], use = [], ignore = [], since, after }: TriageQuery): Triage {
  const [mail = {}] = mails;
  const own = world.mail.findLast(({ record }) =>
    mail.message_id ? record.message_id === mail.message_id : record.subject === mail.subject,
  );
  const from = since ?? new Date((own ? Date.parse(own.record.start ?? '') : clock.now()) - DAY_MS).toISOString();
  const period = world.mail.filter(({ record }) => (record.start ?? '') >= from);
  const features = candidates.map(({ key, ...one }) => {
    const query = `${key}:${one.value}`;
    const used = use.includes(query) || (one.why === 'new' && !ignore.includes(query));
    const messages = period.filter(other => has(other, one.value)).length;
    const earlier_messages = one.why === 'familiar' ? 290 : 0;
    const switched = used !== (one.why === 'new');
    return { ...one, query, used, switched, messages, requests: 0, earlier_messages, earlier_requests: 0 };
  });
  const answer = { mails, features, messages: 0, requests: 0, unnamed: 0, complete: true };
  if (!own) {
    return sketch({ ...answer, found: false });
  }
  const used = features.filter(one => one.used);
  const because = (one: StoredRecord) => used.filter(({ value }) => has(one, value)).map(({ kind }) => kind);
  const member = (one: StoredRecord): TriageMember => {
    const { serial, mid, start, sender = '', subject = '', disposition, recipients } = one.record;
    return {
      serial,
      mid,
      at: start,
      sender,
      subject,
      disposition: results.find(result => result === disposition) ?? '',
      recipient: recipients?.[0] ?? '',
      because: because(one),
    };
  };
  const members = period.filter(one => because(one).length > 0);
  return sketch({
    ...answer,
    found: true,
    freshness: world.status.freshness,
    limited: Boolean(world.status.freshness?.missing),
    identified_by: mail.message_id ? 'message_id' : 'subject',
    message: member(own),
    search: { key: 'query', value: used.map(one => one.query).join(' or '), since: from, until: null },
    members: members.slice(-100).reverse().map(member),
    guesses: [
      ...(mail.message_id ? [] : [{ code: 'by_subject' }, { code: 'subject_outside', count: 2 }]),
      { code: 'short_history', count: 5 },
    ],
    lists: [...(affected(members).lists ?? []).slice(0, 2), clicks(), replies(after)],
    links: [{ link: wave.domain, requests: 2 }],
    observables: used.map(({ kind, value }) => ({ type: kind === 'sender' ? 'email' : 'domain', value })),
    messages: members.length,
    requests: 2,
  });
}
