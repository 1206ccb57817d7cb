/*
 * Changing a retention: the dialog tells what will hold, and nothing goes before its figures were agreed to.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Page } from 'playwright-core';
import { until } from '../browser';
import { atRest } from '../hands';
import { site } from './site';

const HOUR_MS = 3_600_000;
const panel = { at: 'system/retention' };

const settingsSaved = () => site.calls('retention.set').filter(params => !params.trial).length;

async function enterDays(page: Page, kind: string, days: number): Promise<void> {
  await page.getByRole('button', { name: `Change Retention: ${kind}` }).click();
  await page.getByLabel('Days').fill(String(days));
}

test('retention: the dialog says what each kind will be kept for', async () => {
  await site.visit(panel, async page => {
    await page.getByRole('row', { name: /^Mail forever/ }).waitFor();
    await enterDays(page, 'Mail', 5);
    const dialog = page.getByRole('dialog');
    await dialog.getByText('Mail: 5 days').waitFor();
    await dialog.getByText('Blocked or harmful requests: forever').waitFor();
  });
});

test('retention: Enter pressed twice deletes nothing', async () => {
  await site.visit(panel, async page => {
    await enterDays(page, 'Mail', 3);
    await page.keyboard.press('Enter');
    await page.getByText(/^Mail: [\d,]+ records$/).waitFor();
    await page.keyboard.press('Enter');
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    await atRest(page);
    assert.equal(settingsSaved(), 0);
  });
});

test('retention: a shorter one shows what it deletes, and the log names who agreed', async () => {
  await site.willChange({ connected: false });
  await site.muster(['retention', 'set', 'blocked', '30']);
  const cutoff = (Math.floor(site.now() / HOUR_MS) - 30 * 24) * HOUR_MS;
  const old = await site.truth("SELECT id FROM records WHERE kind = 'request' AND at_ms < ?", cutoff);
  await site.visit(panel, async page => {
    await enterDays(page, 'Other web requests', 30);
    await page.keyboard.press('Enter');
    await page.getByText('This cannot be undone.').waitFor();
    const figures = await page.getByText(/requests: [\d,]+ records$/).allTextContents();
    const [blocked = 0, other = 0] = figures.map(text => Number(text.replace(/\D/g, '')));
    assert.deepEqual([figures.length, blocked + other, settingsSaved()], [2, old.length, 0]);
    await page.getByRole('button', { name: 'Save and delete' }).click();
    await page.getByRole('row', { name: /^Other web requests 30 days/ }).waitFor();
    await until('they are deleted', async () => !/^due /m.test(await site.muster(['retention', 'status'])));
    await page.getByRole('button', { name: 'Deletion log' }).click();
    await page.getByRole('row', { name: new RegExp(`Other web requests .* admin ${other} ${other}$`) }).waitFor();
  });
});
