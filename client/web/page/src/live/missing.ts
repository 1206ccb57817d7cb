/*
 * The periods that the answers on this page lack, because the archive did not answer or the records were deleted.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { signal } from '@preact/signals';
import type { Deleted, Freshness, Missing } from '../wire/types';

/* By question. Another address asks its own. */
export const missing = signal<Record<string, Missing>>({});
export const deleted = signal<Record<string, Deleted>>({});
/* Flags of an answer that are said in the sentence of the same name. */
export const FLAGS = [
  'reindexing',
  'recipients_cut',
  'lacks_tls_out',
  'lacks_from_domain',
  'lacks_reply_to',
  'lacks_reply_address',
  'lone_scans',
] as const;
/* By question: its last answer that changed a flag. */
export const flagged = signal<Record<string, Freshness | undefined>>({});

/* A search without a period asks for what is kept, and the page says below it how far back that is. */
const WITH_PERIOD =
  /^(report\.(flow|top|affected|triage|held|indicators) |case\.show \{"case"|(records\.search|report\.count) .*"since":)/;

export function noteMissing(question: string, answer: unknown): void {
  const freshness = (answer as { freshness?: Freshness } | null)?.freshness;
  const gone = freshness?.deleted;
  if (WITH_PERIOD.test(question) && (gone?.mail_before || gone?.web_before || gone?.misdated)) {
    deleted.value = { ...deleted.value, [question]: gone };
  }
  if (FLAGS.some(flag => (freshness?.[flag] || 0) !== (flagged.value[question]?.[flag] || 0))) {
    flagged.value = { ...flagged.value, [question]: freshness };
  }
  const found = freshness?.missing;
  const { [question]: before, ...others } = missing.value;
  if (found || before) {
    missing.value = found ? { ...others, [question]: found } : others;
  }
}
