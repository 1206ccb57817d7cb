/*
 * What the node works out of the mock's mail: results and findings, affected people, held mail.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import type { Affected, AffectedList, HeldPlace, StoredRecord, Words } from '../../../client/web/page/src/wire/types';
import { coded } from './notes';
import { sketch } from './sketch';

const isWeb = (one: StoredRecord) => one.record.direction === 'web';

const findingsOf: Partial<Record<StoredRecord['class'], Words['scan_finding'][]>> = {
  threat: ['malware'],
  spam: ['spam'],
  graymail: ['marketing'],
};

export function explained(one: StoredRecord): StoredRecord {
  const { disposition, recipients = [], response = '' } = one.record;
  const causes: Record<string, object> = {
    quarantined: { held: true, held_in: 'Policy', why: coded('cause.filter', { name: 'Hold_Files' }) },
    dropped: { why: coded('because', { cause: isWeb(one) ? 'category' : 'spam' }), category: 'games' },
    rejected: { why: coded('because_logged', { response }) },
  };
  const what = isWeb(one) ? coded('web_result', { disposition }) : coded(`result.${disposition}`, { whom: 'named' });
  const findings = findingsOf[one.class] ?? [];
  const results = one.results ?? [{ disposition, recipients, what, ...causes[disposition] }];
  return { ...one, findings, main_finding: findings[0] ?? '', scan: findings.map(() => coded('scan_found')), results };
}

export function affected(found: StoredRecord[]): Affected {
  const names = new Set(found.flatMap(one => one.record.recipients ?? []).map(one => one.split('@')[0]));
  const list = (name: AffectedList['list'], web: boolean, disposition: string): AffectedList => {
    const all = found.filter(one => isWeb(one) === web && one.record.disposition === disposition);
    const peopleOf = ({ record }: StoredRecord) => (web ? [record.from ?? ''] : (record.recipients ?? []));
    const rows = [...new Set(all.flatMap(peopleOf))].sort().map(person => {
      const own = all.filter(one => peopleOf(one).includes(person));
      const last = own.at(-1)?.record;
      return {
        person,
        count: own.length,
        last: last?.start ?? null,
        detail: last?.subject ?? '',
        recipient: web && names.has(person),
      };
    });
    return sketch({ list: name, people: rows.length, recipients: rows.filter(row => row.recipient).length, rows });
  };
  const requests = found.filter(isWeb).length;
  const lists = [
    list('received', false, 'delivered'),
    list('held', false, 'quarantined'),
    list('clicked', true, 'delivered'),
    list('blocked', true, 'dropped'),
  ];
  return sketch({ lists, messages: found.length - requests, requests, unnamed: 0, complete: true });
}

export function heldPlaces(found: StoredRecord[]): HeldPlace[] {
  const held = found.filter(one => one.record.disposition === 'quarantined');
  const messages = held.length;
  return held.slice(0, 1).map(oldest =>
    sketch({
      disposition: 'quarantined',
      place: 'Policy',
      messages,
      recipients: messages,
      oldest: oldest.record.start,
      reasons: [{ cause: 'filter', name: 'Hold_Files', messages }],
      query: 'result:quarantined',
    }),
  );
}
