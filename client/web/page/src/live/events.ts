/*
 * Live updates: the gateway's server-sent events hold counters, no content; what a page shows it fetches again.
 * One tab of a browser holds the stream and tells the others: HTTP/1.1 allows six connections to a host in all.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { computed, signal } from '@preact/signals';
import { wait } from '../wire/call';
import { session } from '../wire/session';
import { now } from './now';

export type Topic = 'cluster' | 'registration' | 'export' | 'cases' | 'actions';

const SILENT_AFTER_MS = 35_000;
const AGAIN_AFTER_MS = 2000;

type Counters = Partial<Record<Topic, number>>;

/* The gateway's counters, and how often each has moved since this page began to ask. */
let told: Counters = {};
const counters = signal<Counters>({});
const heartbeats = signal(0);
const heardAt = signal(Date.now());

/* Changes when the answers of a topic may have changed. The gateway counts only what the cluster's status shows, which
 * leaves out cases, actions, users, API clients and settings: so each heartbeat is a change, too. The counter of the
 * export needs no such help, and its questions are costly. */
export const versionOf = (topic: Topic) => `${counters.value[topic] ?? 0}.${topic === 'export' ? 0 : heartbeats.value}`;

export const allVersions = () => JSON.stringify([counters.peek(), heartbeats.peek()]);

export const silent = computed(() => now.value - heardAt.value > SILENT_AFTER_MS);
/* Until then nothing had changed but what the page has asked for. */
export const knownUntil = computed(() => heardAt.value);

const others = new BroadcastChannel('muster');

/* The stream of a page that has just loaded begins with the state that the page is reading anyway. */
let isOpening = true;

function take(news: Counters | null): void {
  heardAt.value = Date.now();
  if (news) {
    const moved = (Object.keys(news) as Topic[]).filter(topic => !isOpening && news[topic] !== told[topic]);
    told = news;
    isOpening = false;
    counters.value = {
      ...counters.value,
      ...Object.fromEntries(moved.map(one => [one, (counters.value[one] ?? 0) + 1])),
    };
  } else {
    heartbeats.value++;
  }
}

/* A heartbeat may be a comment: whatever arrives is a sign of life. */
function tellAll(block: string): void {
  const data = block
    .split('\n')
    .filter(line => line.startsWith('data:'))
    .map(line => line.slice(5))
    .join('');
  let news = null;
  try {
    news = data ? JSON.parse(data) : null;
  } catch {
    return;
  }
  take(news);
  others.postMessage(news);
}

async function follow(stream: ReadableStream<Uint8Array>): Promise<void> {
  const reader = stream.pipeThrough(new TextDecoderStream() as ReadableWritablePair<string, Uint8Array>).getReader();
  let text = '';
  for (let part = await reader.read(); !part.done; part = await reader.read()) {
    const blocks = (text + part.value.replaceAll('\r', '')).split('\n\n');
    text = blocks.pop() ?? '';
    blocks.forEach(tellAll);
  }
}

async function holdStream(): Promise<void> {
  for (;;) {
    if (session.value) {
      await fetch('/api/v1/events', { headers: { accept: 'text/event-stream' } })
        .then(response => (response.ok && response.body ? follow(response.body) : undefined))
        .catch(() => undefined);
    }
    isOpening = false;
    await wait(AGAIN_AFTER_MS);
  }
}

export function beginEvents(): void {
  others.onmessage = event => {
    isOpening = false;
    take(event.data);
  };
  if (navigator.locks) {
    void navigator.locks.request('muster events', holdStream);
  } else {
    void holdStream();
  }
}
