/*
 * Every page by axe (WCAG A and AA), in both themes and languages; and axe itself, on a page that is wrong.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Page } from 'playwright-core';
import { findings } from './axe';
import { stage, type Visit } from './harness';

async function release(page: Page): Promise<void> {
  await page.click('button.pivot');
  await page.locator('.acts button').first().click();
  await page.locator('dialog :is(a, input)').first().waitFor();
}

const pages: (Visit & { waits: string; act?: (page: Page) => Promise<unknown> })[] = [
  { at: '', who: '', waits: 'form' },
  { at: 'overview', state: 'fresh cluster', waits: 'table' },
  { at: 'overview', state: 'no quorum', waits: '.note.bad' },
  { at: 'system/appliances', state: 'silent appliances', waits: '.appliances' },
  { at: 'system/retention', state: 'deleting waits', waits: '.plans' },
  {
    at: 'system/retention',
    state: 'deleting waits',
    waits: '.plans',
    act: page => page.locator('.waits button').first().click(),
  },
  {
    at: 'system/retention',
    state: 'deleting waits',
    waits: '.plans',
    act: page => page.click('.retention > header button'),
  },
  { at: 'cases', state: 'silent appliances', waits: '.not-storing a' },
  { at: 'cloud', state: 'not registered', waits: 'input[type=password]' },
  { at: 'audit/access?text=board', waits: 'table' },
  { at: 'reports', who: 'analyst', waits: '.v.malicious', act: page => page.locator('button.pivot').first().click() },
  {
    at: 'messages?domain=invoice-portal.example',
    who: 'analyst',
    waits: 'a.row-link',
    act: page => page.locator('a.row-link').first().click(),
  },
  { at: 'quarantines', state: 'gateways', waits: 'main form', act: page => page.locator('main form button').click() },
  { at: 'messages?mid=505', state: 'held mail', waits: 'button.pivot', act: page => page.click('button.pivot') },
  ...[502, 505].map(mid => ({ at: `messages?mid=${mid}`, state: 'held mail', waits: 'button.pivot', act: release })),
  { at: 'cases/b7a4f6d9-1f0c-4c1e-9d5e-8e0b7a529031', who: 'analyst', waits: '.v.malicious' },
  { at: 'reports', state: 'no API client', waits: 'table', act: page => page.locator('.launch').click() },
];

const looks = (['light', 'dark'] as const).flatMap(theme =>
  (['en', 'ja'] as const).map(language => ({ theme, language })),
);

for (const look of looks) {
  test(`no finding in the ${look.theme} theme, language ${look.language}`, async () => {
    for (const { waits, act, ...where } of pages) {
      await stage.visit({ ...where, ...look }, async page => {
        await page.locator(waits).first().waitFor();
        await act?.(page);
        assert.deepEqual(await findings(page), [], `${where.at} ${where.state ?? ''}`);
      });
    }
  });
}

test('the time of an older message stays in its column', async () => {
  await stage.visit({ at: 'messages?from=2026-12-10T00:00Z&until=2026-12-17T00:00Z' }, async page => {
    const cell = page.locator('td:has(a.row-link)').first();
    assert.equal(await cell.evaluate(element => element.scrollWidth - element.clientWidth), 0);
  });
});

test('axe finds what is wrong', async () => {
  await stage.visit({ who: '' }, async page => {
    await page.evaluate(() => document.body.append(document.createElement('button')));
    assert.match((await findings(page)).join(), /button-name/);
  });
});

test('at phone width no page is wider than the window', async () => {
  for (const { waits: _, act: __, ...where } of pages) {
    await stage.visit({ ...where, width: 390, height: 800 }, async page => {
      await page.locator('main :is(table, form, dl, .offers)').first().waitFor();
      const width = await page.evaluate(() => document.documentElement.scrollWidth);
      assert.ok(width <= 390, `${where.at} ${where.state ?? ''} is ${width} wide`);
    });
  }
});
