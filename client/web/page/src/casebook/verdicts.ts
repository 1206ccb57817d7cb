/*
 * Verdicts of what is on the screen: gathered for 50 ms, 25 a call, two calls at once. The leader keeps them; the page
 * asks again for what it has had for five minutes.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { computed, effect, type Signal, signal } from '@preact/signals';
import { has } from '../live/cluster';
import { CallError, call } from '../wire/call';
import type { Observable, Verdict } from '../wire/types';

const GATHER_MS = 50;
const CALL_MAX = 25;
const CALLS_AT_ONCE = 2;
const GOOD_FOR_MS = 300_000;
const WAITING_MS = 5000; /* Sources that had not answered yet: then the node has it. */

interface Known {
  observable: Observable;
  verdict: Signal<Partial<Verdict> | undefined>;
  askedAt: number;
}

const known = new Map<string, Known>();
const queue: Known[] = [];
let timer = 0;
let calls = 0;

/* Stays the same when the API clients are read again, so that a page left open spends none of the quota. */
const mayAsk = computed(() => has('pivot_menu'));

/* When the organisation's quota lets verdicts through again. */
export const quotaUntil = signal<string | null>(null);

export const bare = ({ type, value }: Observable): Observable => ({ type, value });

function entryOf(observable: Observable): Known {
  const key = `${observable.type} ${observable.value}`;
  let entry = known.get(key);
  if (!entry) {
    entry = { observable: bare(observable), verdict: signal(undefined), askedAt: 0 };
    known.set(key, entry);
  }
  return entry;
}

export const verdictOf = (observable: Observable) => entryOf(observable).verdict;

function take(verdicts: Verdict[]): void {
  for (const verdict of verdicts) {
    const entry = entryOf(verdict);
    entry.verdict.value = verdict;
    if (verdict.why === 'waiting') {
      setTimeout(() => {
        entry.askedAt = 0;
        if (seen.has(entry)) {
          ask(entry);
        }
      }, WAITING_MS);
    }
  }
  const waits = verdicts.find(verdict => verdict.why === 'quota');
  quotaUntil.value = waits ? (waits.until ?? '') : null;
}

async function flush(): Promise<void> {
  timer = 0;
  while (queue.length > 0 && calls < CALLS_AT_ONCE) {
    const batch = queue.splice(0, CALL_MAX);
    calls++;
    const observables = batch.map(entry => entry.observable);
    /* VerdictMark watches a link only if a person has chosen it. */
    void call('pivot.verdicts', { observables, ...(observables.some(one => one.type === 'url') && { links: true }) })
      .then(answer => take(answer.verdicts))
      .catch(() => {
        for (const entry of batch) {
          entry.verdict.value ??= { ...entry.observable, why: 'failed' };
        }
      })
      .finally(() => {
        calls--;
        void flush();
      });
  }
}

function ask(entry: Known): void {
  if (entry.observable.internal || Date.now() - entry.askedAt < GOOD_FOR_MS || !mayAsk.value) {
    return;
  }
  entry.askedAt = Date.now();
  queue.push(entry);
  if (timer === 0) {
    timer = setTimeout(flush, GATHER_MS) as unknown as number;
  }
}

export async function askAgain(observable: Observable): Promise<void> {
  try {
    take((await call('pivot.verdicts', { observables: [bare(observable)], again: true })).verdicts);
  } catch (error) {
    if (!(error instanceof CallError)) {
      throw error;
    }
    verdictOf(observable).value = { ...observable, why: 'failed' };
  }
}

const watched = new WeakMap<Element, Known>();
const seen = new Set<Known>();
const onScreen = new IntersectionObserver(entries => {
  for (const { isIntersecting, target } of entries) {
    const entry = watched.get(target);
    if (isIntersecting && entry) {
      seen.add(entry);
      ask(entry);
    } else if (entry) {
      seen.delete(entry);
    }
  }
});

/* What was seen before the API client was known. */
effect(() => {
  if (mayAsk.value) {
    seen.forEach(ask);
  }
});

/* Ask for the verdict once the element can be seen. */
export function watch(element: Element, observable: Observable): () => void {
  watched.set(element, entryOf(observable));
  onScreen.observe(element);
  return () => {
    onScreen.unobserve(element);
    seen.delete(entryOf(observable));
  };
}
