/*
 * What the tests of alerts and of the help desk share.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import type { Page } from 'playwright-core';
import { site } from './site';

interface Held {
  serial: string;
  mid: number;
  recipient: string;
}

/* The three messages of the payroll campaign that the gateways hold. */
export async function heldPhishing(): Promise<[Held, Held, Held]> {
  const rows = await site.truth<Held>(`
    SELECT serial, number AS mid, address AS recipient FROM records JOIN recipients ON record = id
    WHERE sender LIKE '%pay-roll.example' AND recipients.result = 'quarantined' ORDER BY at_ms`);
  assert.equal(rows.length, 3);
  return rows as [Held, Held, Held];
}

/* One request is declined, and one waits. */
export async function askForReleases(): Promise<void> {
  await site.willChange();
  const [first, second] = await heldPhishing();
  const { alert } = await site.call('release.ask', { ...first });
  await site.call('alert.done', { number: alert });
  await site.call('release.ask', { ...second, note: 'Ticket 815' });
}

export function submitMail(mid: number, fields: Record<string, unknown>, at = site.now()): Promise<unknown> {
  const record = { serial: 'ESA1', mid, revision: 1, start_ms: at, last_ms: at, complete: true, direction: 'incoming' };
  const recipients = (fields.recipients ?? ['ann@example.com']) as string[];
  const usual = { disposition: 'delivered', sender: 'bob@example.org', recipients, recipient_count: recipients.length };
  return site.call('records.submit', { feed: 'test', records: [{ ...record, ...usual, ...fields }] });
}

/* Leaves an answer and suggestions on the page. */
export async function searchAtDesk(page: Page): Promise<void> {
  await page.locator('#desk-from input').fill('pay-roll.example');
  await page.keyboard.press('Enter');
  await page.locator('.desk-message').first().waitFor();
  await page.locator('#desk-to input').fill('Carla Rossi');
  await page.locator('#desk-to .desk-addresses').waitFor();
}
