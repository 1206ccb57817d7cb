/*
 * Pictures of every page, to be looked at beside the design: tests/web/run --pictures FOLDER [NAME].
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { type Look, openBrowser, visit } from './browser';
import { dropFile } from './dropping';
import { Mock } from './mock/server';
import { reportedMail } from './mock/triage';

const [dist = '', folder = '.', only = ''] = process.argv.slice(2);

interface Picture extends Look {
  at: string;
  who?: string;
  state?: string;
  act?: (page: Page) => Promise<unknown>;
}

const openPivot = (page: Page) =>
  page.getByRole('button', { name: 'Pivot menu for invoice-portal.example' }).first().click();

const reviewPlan = (page: Page) => page.locator('.waits button').first().click();
const openDeletionLog = (page: Page) => page.click('.retention > header button');

const dropMail = (page: Page) => dropFile(page, reportedMail(mock.world));

const pictures: Record<string, Picture> = {
  'sign-in': { at: '', who: '' },
  overview: { at: 'overview' },
  'held-now': { at: 'quarantines', state: 'gateways', act: page => page.locator('main form button').click() },
  'silent-appliances': { at: 'system/appliances', state: 'silent appliances' },
  'overview-dark': { at: 'overview', theme: 'dark' },
  'overview-fresh': { at: 'overview', state: 'fresh cluster' },
  'overview-no-quorum': { at: 'overview', state: 'no quorum' },
  plans: { at: 'system/retention', state: 'deleting waits', height: 1400 },
  'plans-ja': { at: 'system/retention', state: 'deleting waits', height: 1400, language: 'ja' },
  'plans-small': { at: 'system/retention', state: 'deleting waits', width: 390, height: 800, theme: 'dark' },
  'plans-confirm': { at: 'system/retention', state: 'deleting waits', act: reviewPlan },
  'plans-confirm-ja': { at: 'system/retention', state: 'deleting waits', language: 'ja', act: reviewPlan },
  'plans-log': { at: 'system/retention', state: 'deleting waits', act: openDeletionLog },
  'plans-log-ja': { at: 'system/retention', state: 'deleting waits', language: 'ja', act: openDeletionLog },
  cloud: { at: 'cloud', state: 'not registered' },
  'cloud-ja': { at: 'cloud', state: 'not registered', language: 'ja' },
  'cloud-registered': { at: 'cloud' },
  members: { at: 'members' },
  people: { at: 'people' },
  audit: { at: 'audit' },
  access: { at: 'audit/access' },
  reports: { at: 'reports', who: 'analyst', act: openPivot },
  'reports-dark': { at: 'reports', who: 'analyst', theme: 'dark' },
  'reports-ja': { at: 'reports/senders', who: 'analyst', language: 'ja' },
  messages: {
    at: 'messages?domain=invoice-portal.example',
    who: 'analyst',
    act: page => page.locator('a.row-link').first().click(),
  },
  'messages-casebook': {
    at: 'messages?domain=invoice-portal.example',
    who: 'analyst',
    width: 1366,
    height: 768,
    act: async page => {
      await page.locator('a.row-link').first().click();
      await page.click('.launch');
      await openPivot(page);
    },
  },
  'reports-printed': {
    at: 'reports',
    theme: 'dark',
    width: 720,
    height: 1300,
    act: page => page.emulateMedia({ media: 'print' }),
  },
  'case-1366': { at: 'cases/b7a4f6d9-1f0c-4c1e-9d5e-8e0b7a529031', who: 'analyst', width: 1366 },
  'messages-hostile': {
    at: 'messages',
    who: 'analyst',
    state: 'hostile text',
    act: page => page.locator('a.row-link').first().click(),
  },
  alerts: { at: 'alerts', who: 'analyst' },
  offers: { at: 'messages?q=4002', who: 'analyst' },
  'triage-empty': { at: 'triage', who: 'analyst' },
  triage: { at: 'triage', who: 'analyst', width: 1366, height: 1400, act: dropMail },
  'triage-ja': { at: 'triage', who: 'analyst', language: 'ja', theme: 'dark', act: dropMail },
  'triage-small': { at: 'triage', who: 'analyst', width: 390, height: 1400, act: dropMail },
  cases: { at: 'cases', who: 'analyst' },
  case: {
    at: 'cases/b7a4f6d9-1f0c-4c1e-9d5e-8e0b7a529031',
    who: 'analyst',
    act: page =>
      page
        .getByLabel('Add from text')
        .fill(
          'Users were sent to hxxp://pay.cdn-files[.]example[.]org/i.php from 203.0.113[.]61, see also example.com',
        ),
  },
  respond: {
    at: 'reports',
    who: 'analyst',
    act: async page => {
      await openPivot(page);
      await page.getByRole('button', { name: /Block this domain/ }).click();
    },
  },
  login: {
    at: 'reports',
    state: 'no API client',
    act: page => page.getByRole('button', { name: 'Casebook' }).click(),
  },
  'small-reports': { at: 'reports', who: 'analyst', width: 500 },
  'small-messages': { at: 'messages', who: 'analyst', width: 390, height: 800, theme: 'dark' },
};

mkdirSync(folder, { recursive: true });
const mock = new Mock(dist);
const address = await mock.listen();
const browser = await openBrowser();
for (const [name, { at, who = 'admin', state = 'full', act, ...look }] of Object.entries(pictures)) {
  if (only && !new RegExp(only).test(name)) {
    continue;
  }
  mock.reset(state, 40_000);
  const page = await visit(browser, `${address}/#/${at}`, who, look);
  /* The stream of live updates may keep the network busy for ever. */
  await page.waitForLoadState('networkidle', { timeout: 3000 }).catch(() => undefined);
  await act?.(page);
  await page.waitForTimeout(700); /* For the eye alone: menus fill, charts take their width. */
  await page.screenshot({ path: join(folder, `${name}.png`) });
  console.log(`${name}.png`);
  await page.context().close();
}
await browser.close();
await mock.close();
