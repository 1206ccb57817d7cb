/*
 * Counts in words. The node counts web requests among the messages; people are told each by itself.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { t } from './words';

/* The messages that reports count, or else whatever mail was found. */
export const messagesIn = (count: number, requests = 0, uncounted = 0) =>
  count - requests - uncounted || count - requests;

/* "9 messages and 3 web requests", of which `count` is the sum. */
export function mailAndWeb(count: number, requests = 0, uncounted = 0): string {
  const mail = t('n_messages', { n: messagesIn(count, requests, uncounted) });
  const web = t('n_web_requests', { n: requests });
  if (requests === 0) {
    return mail;
  }
  return count === requests ? web : t('mail_and_web', { mail, web });
}

export function sizeOf(bytes: number): string {
  return bytes < 2 ** 30 ? `${(bytes / 2 ** 20).toFixed(1)} MiB` : `${(bytes / 2 ** 30).toFixed(1)} GiB`;
}
