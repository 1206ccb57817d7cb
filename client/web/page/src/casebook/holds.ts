/*
 * What a record says of the quarantines that hold its message. Finding it there is the node's job.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import type { Entry, MessageRecord, StoredRecord } from '../wire/types';

export const isSame = (one = '', other = '') => one.toLowerCase() === other.toLowerCase();

/* What a log says of a message and one quarantine. */
export interface Hold {
  quarantine: string /* Empty if the log names none. */;
  recipient: string /* One for whom it is held. */;
}

export function holdsOf({ results = [] }: StoredRecord): Hold[] {
  const holds = results
    .filter(one => one.held)
    .map(({ held_in = '', recipients = [] }) => ({ quarantine: held_in, recipient: recipients[0] ?? '' }));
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
