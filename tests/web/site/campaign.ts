/*
 * The payroll phishing of tests/site/stories.py: nine messages, of which three are held; three people click.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import type { Page } from 'playwright-core';
import { dropFile } from '../dropping';
import { site } from './site';

export const DOMAIN = 'pay-roll.example';
export const HOST = `login.${DOMAIN}`;
export const LINK = `https://${HOST}/sso?u=1`;
export const SENDER = `bounce@mailer.${DOMAIN}`;
export const SUBJECT = 'Action required: confirm your payroll details';

export const reportedMail = (footer = '') =>
  `From: Larkfield Payroll <payroll@larkfield.example>\nSubject: ${SUBJECT}\nMessage-ID: <wave0@${DOMAIN}>\n\n${LINK}\n${footer}\n`;

export async function contain(): Promise<void> {
  await site.willChange();
  await site.muster(['case', 'contain', DOMAIN, '--reason', 'Payroll phishing', '--yes']);
}

export const containAndClose = () => contain().then(() => site.muster(['case', 'close', '1']));

export async function openPlan(page: Page) {
  await dropFile(page, reportedMail());
  await page.getByRole('button', { name: /Contain the campaign|封じ込め/ }).click();
  await page.locator('dialog .groups').waitFor();
  return page.locator('dialog').first();
}

export async function heldCopies() {
  const { quarantined } = await site.appliance<{ quarantined: { mid: number; sender: string }[] }>('sma');
  return quarantined.filter(one => one.sender === SENDER);
}

/* The patterns on all gateways. */
export async function blocklists(name: 'muster_senders' | 'muster_urls'): Promise<string[]> {
  const all: string[] = [];
  for (const gateway of ['mx1', 'mx2', 'mx3'] as const) {
    const { dictionaries } = await site.appliance<{ dictionaries: { machine: Record<string, string[]> } }>(gateway);
    all.push(...(dictionaries.machine[name] ?? []));
  }
  return all;
}

/* Person and outcome of each row in the table of people. */
export const peopleOn = (page: Page) =>
  page
    .getByRole('region', { name: 'People' })
    .locator('tbody tr')
    .evaluateAll(rows => rows.map(row => [...row.children].slice(0, 2).map(cell => cell.textContent?.trim())));

/* A file has each list in full. */
export async function truePeople(place: 'page' | 'file' = 'page'): Promise<string[][]> {
  const users = "SELECT user AS who FROM records WHERE url LIKE '%pay-roll.example%' AND result = ? ORDER BY 1";
  const recipients = `SELECT DISTINCT address AS who FROM records JOIN recipients ON record = id
    WHERE sender = '${SENDER}' AND recipients.result = ? ORDER BY 1`;
  const rows = async (query: string, result: string, said: string) =>
    (await site.truth<{ who: string }>(query, result)).map(({ who }) => [who, said]);
  const mail = [
    ...(await rows(recipients, 'delivered', 'Received it')),
    ...(await rows(recipients, 'quarantined', 'Held in quarantine')),
  ];
  /* A recipient who clicked stands once, by address. */
  const addressOf = (user: string) => mail.find(([to = '']) => user.includes(`\\${to.split('@')[0]}@`))?.[0] ?? user;
  const requests = [
    ...(await rows(users, 'delivered', 'Clicked, and reached the site')),
    ...(await rows(users, 'dropped', 'Clicked, and did not get through')),
  ];
  if (place === 'file') {
    return [...requests, ...mail];
  }
  const clicks = requests.map(([user = '', said = '']) => [addressOf(user), said]);
  return [...clicks, ...mail.filter(([to, said]) => said !== 'Received it' || !clicks.some(([who]) => who === to))];
}
