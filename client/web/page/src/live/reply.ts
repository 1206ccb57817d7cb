/*
 * A question that a page keeps asking: again when its params change and when a counter of its topics moves. What stood
 * there stays until the new answer is in. Without a quorum the node's own state is asked for, which says how old it is.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { signal } from '@preact/signals';
import { useEffect, useRef, useState } from 'preact/hooks';
import { CallError, call, changes } from '../wire/call';
import { Cancelled } from '../wire/password';
import { exists } from '../wire/session';
import { code, type Method, type Params, type Result } from '../wire/types';
import { blocked } from './cluster';
import { allVersions, type Topic, versionOf } from './events';
import { noteTaker } from './notes';

const GAP_MS = 2000; /* A busy cluster moves its counters all the time. */
const KEPT_MAX = 40;

export interface Reply<T> {
  value: T | undefined;
  error: CallError | undefined;
  /* The value, if any, answers an earlier question. */
  isAwaited: boolean;
  at: number;
  again: () => Promise<void>;
  put: (value: T) => void;
}

const kept = new Map<string, { value: unknown; at: number }>();

function keep(key: string, value: unknown): void {
  kept.delete(key);
  kept.set(key, { value, at: Date.now() });
  const oldest = kept.keys().next();
  if (kept.size > KEPT_MAX && !oldest.done) {
    kept.delete(oldest.value);
  }
}

export function forgetReplies(): void {
  shared.clear();
  kept.clear();
}

const refreshes = signal(0);

/* After a change of mail, which has no topic: ask every question on the page again. */
export function refreshReplies(): void {
  kept.clear();
  refreshes.value++;
}

async function askNode<M extends Method>(method: M, params: Params<M>): Promise<Result<M>> {
  if (blocked.value && method !== 'cluster.status') {
    return await call(method, params, { reads: true, stale: true });
  }
  try {
    return await call(method, params, { reads: true });
  } catch (error) {
    const leaderless = [code.noQuorum, code.noLeader, code.late, code.suspended] as number[];
    if (error instanceof CallError && leaderless.includes(error.code)) {
      return await call(method, params, { reads: true, stale: true });
    }
    throw error;
  }
}

const shared = new Map<string, Promise<unknown>>();

/* Parts of a page ask for these one after another, as they appear. */
const askedInTurn: Method[] = ['report.flow', 'appliance.access'];

/* Parts of a page that need the same answer share one call, unless something has changed since it began. */
export async function readAnywhere<M extends Method>(method: M, params: Params<M>): Promise<Result<M>> {
  const place = askedInTurn.includes(method) && location.href;
  const key = JSON.stringify([method, params, place, changes.peek(), refreshes.peek(), allVersions()]);
  const forget = () => shared.delete(key);
  if (!shared.has(key)) {
    const answer = askNode(method, params);
    shared.set(key, answer);
    answer.then(() => (place ? setTimeout(forget, GAP_MS) : forget()), forget);
  }
  return structuredClone(await shared.get(key)) as Result<M>;
}

export async function read<M extends Method>(method: M, params: Params<M>): Promise<Result<M>> {
  const takeNotes = noteTaker();
  const answer = await readAnywhere(method, params);
  /* A triage with other indicators replaces the one before, at the same address. */
  takeNotes(method === 'report.triage' ? method : `${method} ${JSON.stringify(params)}`, answer);
  return answer;
}

interface Held<T> {
  key: string | null;
  value?: T;
  answers?: string | null /* The key that the value belongs to. */;
  error?: CallError | undefined;
  at: number;
  asked: number;
  changes: number;
  turn: number /* Of the last question, */;
  shown: number /* and of the one whose answer is shown: answers can overtake each other. */;
}

/* The answer to any question that the key names; with null nothing is asked. */
export function useAnswer<T>(
  key: string | null,
  question: () => Promise<T>,
  topics: Topic[] = [],
  gapMs = GAP_MS,
): Reply<T> {
  const [, redraw] = useState({});
  const held = useRef<Held<T>>({ key: null, at: 0, asked: 0, changes: 0, turn: 0, shown: 0 }).current;

  if (key !== held.key) {
    const before = key ? kept.get(key) : undefined;
    Object.assign(held, { key, error: undefined, asked: 0 });
    if (before) {
      Object.assign(held, before, { answers: key });
    }
  }

  const put = (value: T, shown = held.turn) => {
    if (key) {
      keep(key, value);
    }
    Object.assign(held, { value, shown, answers: key, error: undefined, at: Date.now() });
    redraw({});
  };

  const ask = async () => {
    /* The timer of an earlier question can fire before its effect is cleaned up, and must not delay the new one. */
    if (!key || key !== held.key) {
      return;
    }
    held.asked = Date.now();
    const turn = ++held.turn;
    try {
      const value = await question();
      if (held.key === key && turn > held.shown) {
        put(value, turn);
      }
    } catch (error) {
      if (error instanceof CallError && held.key === key) {
        /* The answer to an earlier question must not pass for this one's, and what was deleted must not be shown. */
        const isGone = error.code === code.notFound;
        Object.assign(held, { error, value: held.answers === key && !isGone ? held.value : undefined });
        if (isGone) {
          kept.delete(key);
        }
        redraw({});
      } else if (!(error instanceof CallError) && !(error instanceof Cancelled)) {
        throw error;
      }
    }
  };

  const made = refreshes.value + (topics.length > 0 ? changes.value : 0);
  const moved = topics.map(versionOf).join();
  useEffect(() => {
    const gap = made === held.changes ? gapMs : 0;
    /* A change counts as seen only when the question is asked: a counter that moves first clears this timer. */
    const askNow = () => {
      held.changes = made;
      void ask();
    };
    const timer = setTimeout(askNow, Math.max(0, held.asked + gap - Date.now()));
    return () => clearTimeout(timer);
  }, [key, moved, made]);

  const isAwaited = key !== null && !held.error && held.answers !== key;
  return { value: held.value, error: held.error, isAwaited, at: held.at, again: ask, put };
}

/* The answer of one method; nothing is asked of a cluster that lacks it. */
export function useReply<M extends Method>(
  method: M,
  params: Params<M> | null,
  topics: Topic[] = [],
  gapMs = GAP_MS,
): Reply<Result<M>> {
  const key = params && exists(method) && `${method} ${JSON.stringify(params)}`;
  return useAnswer(key || null, () => read(method, params as Params<M>), topics, gapMs);
}

/* The same for a question beside the page's subject. Its notes are not shown above the page. */
export function useSideReply<M extends Method>(
  method: M,
  params: Params<M> | null,
  topics: Topic[] = [],
): Reply<Result<M>> {
  const key = params && exists(method) && `${method} ${JSON.stringify(params)}`;
  return useAnswer(key || null, () => readAnywhere(method, params as Params<M>), topics);
}
