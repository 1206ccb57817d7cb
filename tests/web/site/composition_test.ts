/*
 * Japanese input: the Enter that accepts a conversion submits nothing, and the Esc that drops one closes nothing.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Locator, Page } from 'playwright-core';
import { until } from '../browser';
import { atRest } from '../hands';
import { site } from './site';

/* The key is pressed while the field composes, and then the conversion is accepted. */
async function convert(page: Page, field: Locator, key: string): Promise<void> {
  await field.fill('');
  const browser = await page.context().newCDPSession(page);
  await browser.send('Input.imeSetComposition', { text: '給与', selectionStart: 2, selectionEnd: 2 });
  await page.keyboard.press(key);
  await browser.send('Input.insertText', { text: '給与' });
  await browser.detach();
  await atRest(page);
}

async function editTitle(page: Page): Promise<Locator> {
  await page.getByRole('button', { name: 'Edit the title' }).click();
  await atRest(page);
  return page.getByRole('textbox', { name: 'Edit the title' });
}

async function inCase(work: (page: Page) => Promise<void>): Promise<void> {
  await site.willChange();
  await site.call('case.new', { title: 'Payroll' });
  await site.visit({ at: 'cases/1', who: 'analyst' }, work);
}

test('composing: a title is saved whole, by the Enter after the conversion', async () => {
  await inCase(async page => {
    await convert(page, await editTitle(page), 'Enter');
    assert.deepEqual(site.calls('case.edit'), []);
    await page.keyboard.insertText('明細');
    await page.keyboard.press('Enter');
    await until('the title is saved', () => site.calls('case.edit').length > 0);
    assert.equal(site.calls('case.edit')[0]?.title, '給与明細');
  });
});

test('composing: Safari’s Enter, which comes after the composition has ended, saves nothing', async () => {
  await inCase(async page => {
    const field = await editTitle(page);
    await field.fill('給与');
    await field.dispatchEvent('keydown', { key: 'Enter', keyCode: 229 });
    await atRest(page);
    assert.deepEqual(site.calls('case.edit'), []);
  });
});

test('composing: a dialogue is neither submitted nor closed, and no search begins', async () => {
  await site.visit({ at: 'system/export' }, async page => {
    await convert(page, page.locator('header.top input'), 'Enter');
    assert.match(page.url(), /#\/system\/export$/);
    await page.getByRole('button', { name: /^Pause/ }).click();
    const field = page.getByRole('dialog').getByRole('textbox');
    for (const key of ['Enter', 'Escape']) {
      await convert(page, field, key);
      assert.equal(await field.inputValue(), '給与');
    }
    assert.deepEqual(site.calls('export.pause'), []);
  });
});
