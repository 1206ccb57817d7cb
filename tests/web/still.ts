/*
 * Time stands still in the page under test, so that neither a slow machine nor the time of day changes what it shows:
 * no notice goes away, no call runs out of patience, no hour ends. The test can also ask whether the page is at rest.
 *
 * SPDX-License-Identifier: Apache-2.0
 */

export const STILL_AT = Date.parse('2026-12-18T08:44:00Z');

export interface Still {
  at: number;
  pending: Set<unknown> /* Calls under way, and short timers. */;
}

declare global {
  var still: Still;
}

/* The functions of this file run in the page, and so can use nothing outside themselves.
 * watchWork and standStill run before the page's own script, in this order. */
export function watchWork(): void {
  const SHORT_MS = 1000;
  const NEVER_MS = 10_000;
  const pending = new Set<unknown>();
  const { setTimeout: set, clearTimeout: clear, fetch: send } = window;
  const { json } = Response.prototype;
  const watched = <T>(work: Promise<T>) => {
    pending.add(work);
    return work.finally(() => pending.delete(work));
  };
  Response.prototype.json = function () {
    return watched(json.call(this));
  };
  Object.assign(window, {
    still: { at: 0, pending },
    fetch: (...words: Parameters<typeof fetch>) => watched(send(...words)),
    setTimeout: (work: () => void, ms = 0) => {
      const timer = set(() => {
        pending.delete(timer);
        if (ms < NEVER_MS) {
          work();
        }
      }, ms);
      if (ms < SHORT_MS) {
        pending.add(timer);
      }
      return timer;
    },
    clearTimeout: (timer: number) => {
      pending.delete(timer);
      clear(timer);
    },
  });
}

export function standStill(at: number): void {
  still.at = at;
  Date.now = () => still.at;
  performance.now = () => still.at - at;
}

/* The page asks for the verdicts of what is in sight, and the browser reports what is in sight only after a frame.
 * So no work may be pending before that report, nor after it. */
export async function isAtRest(): Promise<boolean> {
  if (still.pending.size > 0) {
    return false;
  }
  await new Promise(resolve => {
    const observer = new IntersectionObserver(() => {
      observer.disconnect();
      /* The page's observers get their reports in the same task, in any order. */
      setTimeout(resolve);
    });
    observer.observe(document.documentElement);
  });
  return still.pending.size === 0;
}
