/*
 * One line at the bottom that tells what was done, with Undo for 10 s, or what went wrong and what helps.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { computed, signal } from '@preact/signals';
import { CallError } from '../wire/call';
import { Cancelled } from '../wire/password';
import { errorWords, type Words } from '../words/trouble';
import { t } from '../words/words';
import { route } from './route';

export interface Notice extends Words {
  bad?: boolean;
  undo?: () => Promise<unknown>;
}

const STANDS_MS = 10_000;

export const notice = signal<Notice | null>(null);
let timer = 0;

export function tell(news: Notice): void {
  notice.value = news;
  clearTimeout(timer);
  if (!news.bad) {
    timer = setTimeout(() => {
      notice.value = null;
    }, STANDS_MS) as unknown as number;
  }
}

/* A failure stands until the person does something else, or goes to another page. */
function dismissFailure(): void {
  if (notice.peek()?.bad) {
    notice.value = null;
  }
}

computed(() => `${route.value.page}/${route.value.id}`).subscribe(dismissFailure);

/* What is told of a failure; null if the person cancelled. Anything else is a mistake of ours. */
export function failure(error: unknown): Notice | null {
  if (error instanceof CallError) {
    return { ...errorWords(error), bad: true };
  }
  if (error instanceof Cancelled) {
    return null;
  }
  throw error;
}

/* No failure passes in silence, even where nobody waits for the outcome. */
addEventListener('unhandledrejection', event => {
  if (event.reason instanceof CallError || event.reason instanceof Cancelled) {
    event.preventDefault();
    void attempt(() => Promise.reject(event.reason));
  }
});

export async function copy(text: string): Promise<void> {
  try {
    await navigator.clipboard.writeText(text);
    tell({ text: t('copied') });
  } catch {
    tell({ text: t('copy_failed'), bad: true });
  }
}

/* If it fails, it can be tried again. */
export async function undo(work: () => Promise<unknown>): Promise<void> {
  notice.value = null;
  const news = (await attempt(work)) ? null : notice.peek();
  if (news) {
    tell({ ...news, undo: work });
  }
}

/* Do it, and tell what fails. True if it was done. */
export async function attempt(work: () => Promise<unknown>): Promise<boolean> {
  dismissFailure();
  try {
    await work();
    return true;
  } catch (error) {
    const news = failure(error);
    if (news) {
      tell(news);
    }
    return false;
  }
}
