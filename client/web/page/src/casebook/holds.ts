/*
 * What a record says of the quarantines that hold its message. Finding it there is the node's job.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import type { Entry, MessageRecord, StoredRecord } from '../wire/types';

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
    .filter(one => one.disposition === 'quarantined' || one.state === 'maybe_held')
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
