/*
 * Pictures of pages that show a failure: tests/web/run --pictures FOLDER [NAME]. site/views_test.ts has the others.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { type Look, openBrowser, visit } from './browser';
import { Mock } from './mock/server';

const [dist = '', folder = '.', only = ''] = process.argv.slice(2);

interface Picture extends Look {
  at: string;
  who?: string;
  state?: string;
  act?: (page: Page) => Promise<unknown>;
}

const reviewPlan = (page: Page) => page.locator('.waits button').first().click();
const openDeletionLog = (page: Page) => page.click('.retention > header button');

const pictures: Record<string, Picture> = {
  'held-now': { at: 'quarantines', state: 'gateways', act: page => page.locator('main form button').click() },
  'silent-appliances': { at: 'system/appliances', state: 'silent appliances' },
  'overview-no-quorum': { at: 'overview', state: 'no quorum' },
  plans: { at: 'system/retention', state: 'deleting waits', height: 1400 },
  'plans-ja': { at: 'system/retention', state: 'deleting waits', height: 1400, language: 'ja' },
  'plans-small': { at: 'system/retention', state: 'deleting waits', width: 390, height: 800, theme: 'dark' },
  'plans-confirm': { at: 'system/retention', state: 'deleting waits', act: reviewPlan },
  'plans-confirm-ja': { at: 'system/retention', state: 'deleting waits', language: 'ja', act: reviewPlan },
  'plans-log': { at: 'system/retention', state: 'deleting waits', act: openDeletionLog },
  'plans-log-ja': { at: 'system/retention', state: 'deleting waits', language: 'ja', act: openDeletionLog },
  'messages-hostile': {
    at: 'messages',
    who: 'analyst',
    state: 'hostile text',
    act: page => page.locator('a.row-link').first().click(),
  },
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
