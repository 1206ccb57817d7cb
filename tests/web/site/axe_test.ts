/*
 * Menus, dialogs and first steps by axe, in both themes and languages. views_test.ts has the views.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Page } from 'playwright-core';
import { findings } from '../axe';
import { variants } from '../variants';
import { contain, DOMAIN } from './campaign';
import { holdLookAlikes } from './look_alikes';
import { site } from './site';

async function check(at: string, waits: string, act?: (page: Page) => Promise<unknown>): Promise<void> {
  for (const language of variants(['en', 'ja'] as const)) {
    /* The page asks for the verdicts of what is in the window, and a case has its observables far down. */
    await site.visit({ at, language, height: 2000 }, async page => {
      await page.locator(waits).first().waitFor();
      await act?.(page);
      for (const colorScheme of variants(['light', 'dark'] as const)) {
        await page.emulateMedia({ colorScheme });
        assert.deepEqual(await findings(page), [], `${at} ${language} ${colorScheme}`);
      }
    });
  }
  await site.visit({ at, width: 390 }, async page => {
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 390, at);
  });
}

const openMenu = (page: Page) => page.locator('button.pivot').first().click();

async function release(page: Page): Promise<void> {
  await openMenu(page);
  await page.locator('.acts button').first().click();
  await page.locator('dialog :is(a, input)').first().waitFor();
}

test('axe: a new cluster', async () => {
  await site.beginEmpty();
  await check('overview', 'main a');
  await check('reports', '.launch', page => page.click('.launch'));
  await site.call('registration.enable', { region: 'AMERICAS', through: 'connector' });
  await check('cloud', 'input[type=password]');
});

test('axe: verdicts, and the pivot menu', async () => {
  await site.cloud('/modules', { verdicts: { [DOMAIN]: [2], [`mailer.${DOMAIN}`]: [2] } });
  await contain();
  await check(`reports/senders?q=${DOMAIN}`, '.v.malicious', openMenu);
  await check('cases/1', '.v.malicious');
});

test('axe: the menu and the dialogs of a held message', async () => {
  await holdLookAlikes();
  await check('messages?mid=505', 'button.pivot', openMenu);
  await check('messages?mid=505', 'button.pivot', release);
  await check('messages?mid=502', 'button.pivot', release);
});
