/*
 * One line at the bottom that tells what was done, with Undo for 10 s, or what went wrong and what helps.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { signal } from '@preact/signals';
import { CallError } from '../wire/call';
import { Cancelled } from '../wire/password';
import { code } from '../wire/types';
import { t } from '../words/words';

export interface Notice {
  text: string;
  helps?: string;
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

/* The daemon's messages have no full stop. One is added where advice follows on the same line. */
export function beforeAdvice(text: string | undefined, advice: string | undefined): string | undefined {
  return text && advice && !/[.!?…。]$/.test(text) ? `${text}.` : text;
}

export function reasonOf(error: CallError): string {
  if (error.code === code.unknown) {
    return t('outcome_unknown');
  }
  if (error.refusal === 'unreachable') {
    return t('gateway_silent');
  }
  return error.refusal === 'directory' ? t('directory_down') : error.message;
}

/* What is told of a failure; null if the person cancelled. Anything else is a mistake of ours. */
export function failure(error: unknown): Notice | null {
  if (error instanceof CallError) {
    return { text: reasonOf(error), helps: error.helps, bad: true };
  }
  if (error instanceof Cancelled) {
    return null;
  }
  throw error;
}

/* Do it, and tell what fails. True if it was done. */
export async function attempt(work: () => Promise<unknown>): Promise<boolean> {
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
