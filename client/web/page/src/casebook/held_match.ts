/*
 * Finding the message of a record among those that its gateway or a management appliance holds now.
 *
 * A Message-ID is never used: the sender chooses it. A MID is unique only on one appliance, and begins again when that
 * is reset, so gateway, sender, recipient and subject must agree too, and the search is bounded in time. The rule is
 * that of server/appliance/held_copies.h, and tests/web/held_cases.json tests both. If something cannot be compared,
 * the user must choose. So it always is in the spam quarantine, which tells no MID.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import type { Entry, MessageRecord, QuarantineMessage, QuarantineSearch, StoredRecord } from '../wire/types';

const NEAR_MS = 10 * 60_000;
const FAR_MS = 24 * 3_600_000; /* A log may have been read in the wrong time zone. */

/* CEF logs write every name in capitals. */
const builtIn = ['Policy', 'Virus', 'Outbreak'];

export const isSame = (one = '', other = '') => one.toLowerCase() === other.toLowerCase();

/* What a log says of a message and one quarantine. */
export interface Hold {
  quarantine: string /* Empty if the log names none. */;
  recipient: string /* One for whom it is held. */;
}

/* Results call the spam quarantine "Spam", too. The log has only a policy quarantine's name in quotes. */
function nameOf(logged: string, { quarantine_events = [] }: MessageRecord): string {
  if (isSame(logged, 'spam')) {
    const last = quarantine_events.filter(one => one.text?.includes(`"${logged}"`)).pop();
    return last?.action === 'quarantined' ? `policy:${logged}` : 'spam';
  }
  return builtIn.find(name => name.toUpperCase() === logged) ?? logged;
}

export function holdsOf({ record, results = [] }: StoredRecord): Hold[] {
  const holds = results
    .filter(one => one.disposition === 'quarantined')
    .map(({ quarantine = '', recipients = [] }) => ({
      quarantine: nameOf(quarantine, record),
      recipient: recipients[0] ?? '',
    }));
  return holds.filter(one => one === holds.find(other => other.quarantine === one.quarantine));
}

export const hasLeftQuarantine = ({ record, results = [] }: StoredRecord) =>
  [...results.map(one => one.cause), ...(record.quarantine_events ?? []).map(one => one.action)].some(
    word => word === 'released' || word === 'deleted',
  );

/* The entries that may hold a record's message: its own gateway first. */
export function holdersOf({ serial }: MessageRecord, entries: Entry[] = []): string[] {
  const own = entries.filter(one => one.rest && !one.management && isSame(one.serial, serial));
  return [...own, ...entries.filter(one => one.management)].map(one => one.name);
}

/* To be tried in turn. A gateway gives only the newest 100 of each, so the narrow one comes first. */
export function searchesFor(
  record: MessageRecord,
  { quarantine, recipient }: Hold,
  appliance: string,
): QuarantineSearch[] {
  const around = (ms: number, name = quarantine) => ({
    quarantine: name,
    appliance,
    since: new Date(Date.parse(record.start ?? '') - ms).toISOString(),
    until: new Date(Date.parse(record.last ?? record.start ?? '') + ms).toISOString(),
  });
  const sender = record.sender ?? '';
  const likely = /[a-z]/.test(quarantine)
    ? quarantine
    : quarantine.replace(/(?<=[A-Z])[A-Z]/g, one => one.toLowerCase());
  return isSame(quarantine, 'spam')
    ? [{ ...around(NEAR_MS), recipient }]
    : [...new Set([likely, quarantine])].flatMap(name => [
        { ...around(NEAR_MS, name), sender, recipient },
        { ...around(FAR_MS, name), sender },
      ]);
}

export interface Match {
  messages: QuarantineMessage[];
  /* There is one, and it is the record's. */
  isSure: boolean;
}

/* The node cuts a quarantine's texts between characters, at 255 bytes. */
const CUT_SIZE_MIN = 252;

/* This and the next: undefined if they cannot be compared. */
function hasRecipient({ recipients = [], recipient_count = 0 }: QuarantineMessage, logged: string[] = []) {
  const isWhole = recipients.length > 0 && recipients.length >= recipient_count && logged.length > 0;
  return recipients.some(one => logged.some(other => isSame(one, other))) || (isWhole ? false : undefined);
}

const UNREADABLE = /[=?]\?|\ufffd|&(#|amp;|lt;|gt;|quot;)/;
const isTags = (text: string) => /^(\[[^\]]*\])*$/.test(text);

/* After logging a subject, a gateway may prepend or append any text. Only tags such as [SPAM] are surely its own. */
function hasSubject({ subject = '' }: QuarantineMessage, logged = '') {
  const isCut = new TextEncoder().encode(subject).length >= CUT_SIZE_MIN;
  const wanted = logged.replace(/[ \t\r\n]/g, '');
  const shown = subject.replace(/[ \t\r\n]/g, '');
  let mayAgree = UNREADABLE.test(shown) || UNREADABLE.test(wanted);
  for (let at = 0; at <= shown.length; at++) {
    const rest = shown.slice(at);
    const added = rest.slice(wanted.length);
    const fits = rest.startsWith(wanted) || (isCut && rest.length > at && wanted.startsWith(rest));
    if (fits && isTags(shown.slice(0, at)) && (isTags(added) || (isCut && isTags(`${added}]`)))) {
      return true;
    }
    mayAgree ||= fits && !/^\d/.test(added);
  }
  return mayAgree ? undefined : false;
}

export function compareByMid(record: MessageRecord, held: QuarantineMessage): 'found' | 'guessed' | 'unsure' | 'gone' {
  const hasSender = isSame(held.sender, record.sender);
  const hasGateway = held.serial ? isSame(held.serial, record.serial) : undefined;
  if (held.mid !== record.mid || hasGateway === false || (record.sender && !hasSender)) {
    return 'gone';
  }
  const all = [hasGateway, hasSender, hasRecipient(held, record.recipients), hasSubject(held, record.subject)];
  if (all.includes(false)) {
    return 'unsure';
  }
  return all.includes(undefined) ? 'guessed' : 'found';
}

export function matchOf(record: MessageRecord, held: QuarantineMessage[]): Match {
  for (const state of ['found', 'guessed']) {
    const messages = held.filter(one => compareByMid(record, one) === state);
    if (messages.length > 0) {
      return { messages, isSure: state === 'found' && messages.length === 1 };
    }
  }
  const own = held.filter(
    one => (!one.serial || isSame(one.serial, record.serial)) && hasRecipient(one, record.recipients) !== false,
  );
  const senders = [record.sender, record.from?.replace(/^.*<(.*)>$/s, '$1')];
  const resembles = (one: QuarantineMessage) =>
    (record.subject && hasSubject(one, record.subject) !== false) ||
    (one.sender && senders.some(sender => isSame(sender, one.sender)));
  const rank = (one: QuarantineMessage) => Number(!hasSubject(one, record.subject));
  return { messages: own.filter(one => !one.mid && resembles(one)).sort((a, b) => rank(a) - rank(b)), isSure: false };
}
