/*
 * The periods that the answers on this page lack, because the archive did not answer.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { signal } from '@preact/signals';
import type { Freshness, Missing } from '../wire/types';

/* By question. Another address asks its own. */
export const missing = signal<Record<string, Missing>>({});

export function noteMissing(question: string, answer: unknown): void {
  const found = (answer as { freshness?: Freshness } | null)?.freshness?.missing;
  const { [question]: before, ...others } = missing.value;
  if (found || before) {
    missing.value = found ? { ...others, [question]: found } : others;
  }
}
