/*
 * Carrying out the items of a containment, through a change of leader.
 *
 * An item keeps its request id until its outcome is known, so asking again does nothing twice. If the cluster itself
 * does not know whether a gateway took a deletion or a release, the quarantine is asked whether it still has the copy.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { failure } from '../show/notice';
import { CallError, call, randomId, wait } from '../wire/call';
import { code, type HeldCopy, type PivotAnswer } from '../wire/types';
import { earlierSaid } from '../words/earlier';
import { t } from '../words/words';

/* As in the terminal. */
const CLUSTER_PATIENCE_MS = 65_000;
/* The former leader's request may still be with the gateway. */
const GATEWAY_PATIENCE_MS = 10_000;
const PAUSE_MS = 500;

export interface Purpose {
  case: string;
  reason: string;
}

export interface Item {
  name: string;
  copy?: HeldCopy;
  send: (to: Purpose, options: { request_id: string }) => Promise<PivotAnswer>;
  state: PivotAnswer['state'] | 'unsent';
  requestId?: string | undefined;
  answer?: PivotAnswer | undefined;
  note?: string | undefined;
}

const passing: number[] = [code.noQuorum, code.noLeader, code.unknown, code.late, code.suspended];

const isOfAppliance = ({ failure, message }: CallError) =>
  (failure?.name ?? earlierSaid(message)?.code) === 'at_appliance';

const isOfCluster = (error: unknown) =>
  error instanceof CallError && passing.includes(error.code) && !isOfAppliance(error);

interface Persistence<T> {
  isFinal?: (answer: T) => boolean;
  patienceMs?: number;
}

/* Asks until the cluster gives a final answer, or the time is up. */
export async function persist<T>(
  ask: () => Promise<T>,
  { isFinal = () => true, patienceMs = CLUSTER_PATIENCE_MS }: Persistence<T> = {},
): Promise<T> {
  const end = performance.now() + patienceMs;
  for (;;) {
    try {
      const answer = await ask();
      if (isFinal(answer) || performance.now() > end) {
        return answer;
      }
    } catch (error) {
      if (!isOfCluster(error) || performance.now() > end) {
        throw error;
      }
    }
    await wait(PAUSE_MS);
  }
}

/* Undefined if the quarantine does not tell. */
async function isHeld({ search, id }: HeldCopy): Promise<boolean | undefined> {
  const { messages = [], more, faults = [] } = await call('quarantine.search', search, { reads: true });
  return messages.some(one => one.id === id) || (more || faults.length > 0 ? undefined : false);
}

async function lookFor(item: Item, copy: HeldCopy): Promise<void> {
  const persistence = { isFinal: (held?: boolean) => !held, patienceMs: GATEWAY_PATIENCE_MS };
  const held = await persist(() => isHeld(copy), persistence).catch(() => undefined);
  if (held !== undefined) {
    /* Somebody else may have released or deleted a copy that is gone. */
    item.state = held ? 'failed' : 'unknown';
    item.note = t(held ? 'contain_still_held' : 'contain_gone');
    item.answer = undefined;
  }
}

async function send(item: Item, to: Purpose): Promise<void> {
  const { copy } = item;
  item.requestId ??= randomId();
  const options = { request_id: item.requestId };
  item.answer = await persist(() => item.send(to, options), { isFinal: one => one.state !== 'asked' });
  item.state = item.answer.state === 'asked' ? 'unknown' : item.answer.state;
  if (copy && item.answer.state === 'unknown') {
    await lookFor(item, copy);
  }
}

/* What has failed is asked for as a new action. What is unknown is the same request. */
function begin(item: Item): Item['state'] {
  const before = item.state;
  Object.assign(item, { state: 'asked', answer: undefined, note: undefined });
  if (before === 'failed') {
    item.requestId = undefined;
  }
  return before;
}

/*
 * All items that are not done. A silent cluster ends it, and so does a password that is not given. An appliance that is
 * not reached gets no further copies.
 */
export async function carryOut(items: Item[], to: Purpose, redraw: () => void): Promise<void> {
  const silent = new Set<string | undefined>();
  for (const item of items) {
    const { copy } = item;
    if (item.state === 'done' || (copy && silent.has(copy.search.appliance))) {
      continue;
    }
    const before = begin(item);
    redraw();
    try {
      await send(item, to);
    } catch (error) {
      item.note = failure(error)?.text;
      if (!(error instanceof CallError) || isOfCluster(error)) {
        item.state = error instanceof CallError ? 'unknown' : before;
        return;
      }
      item.state = 'failed';
      if (isOfAppliance(error)) {
        silent.add(copy?.search.appliance);
      }
    }
  }
}
