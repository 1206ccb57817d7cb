/*
 * Pages that show a failure, by axe (WCAG A and AA), in both themes and languages; and axe itself, on a page that is wrong.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Page } from 'playwright-core';
import { findings } from './axe';
import { stage, type Visit } from './harness';
import { variants } from './variants';

const pages: (Visit & { waits: string; act?: (page: Page) => Promise<unknown> })[] = [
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
  { at: 'audit/access', waits: '.note' },
  { at: 'quarantines', state: 'gateways', waits: 'main form', act: page => page.locator('main form button').click() },
];

const looks = (['light', 'dark'] as const).flatMap(theme =>
  (['en', 'ja'] as const).map(language => ({ theme, language })),
);

for (const look of variants(looks)) {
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

test('axe finds what is wrong', async () => {
  await stage.visit({ who: '' }, async page => {
    await page.evaluate(() => document.body.append(document.createElement('button')));
    assert.match((await findings(page)).join(), /button-name/);
  });
});

test('at phone width no page is wider than the window', async () => {
  for (const { waits: _, act: __, ...where } of pages) {
    await stage.visit({ ...where, width: 390, height: 800 }, async page => {
      await page.locator('main :is(table, form, dl, .note)').first().waitFor();
      const width = await page.evaluate(() => document.documentElement.scrollWidth);
      assert.ok(width <= 390, `${where.at} ${where.state ?? ''} is ${width} wide`);
    });
  }
});
