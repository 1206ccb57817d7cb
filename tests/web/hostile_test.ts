/*
 * Text that a sender, a module or an operator controls, everywhere it is shown: it stays text, and what would be
 * invisible can be seen.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Page } from 'playwright-core';
import { complaints, until } from './browser';
import { atRest } from './hands';
import { stage } from './harness';

async function isHarmless(page: Page, at: string): Promise<void> {
  await atRest(page);
  const found = await page.evaluate(() => {
    const all = Array.from(document.body.querySelectorAll('*'));
    return {
      strange: all.filter(one => one.matches('img, script, iframe, object, [onerror], [onmouseover]')).length,
      links: Array.from(document.links)
        .map(link => link.href)
        .filter(href => !/^https?:/.test(href)),
      turned: /[\u202a-\u202e\u2066-\u2069\u200b]/.test(document.body.textContent ?? ''),
      width: document.documentElement.scrollWidth - innerWidth,
    };
  });
  assert.deepEqual(found, { strange: 0, links: [], turned: false, width: 0 }, at);
}

const places: [string, string][] = [
  ['overview', '.note'],
  ['messages', 'a.row-link'],
  ['messages?direction=mail&view=affected', '.facts + .panel table'],
  ['quarantines', 'table'],
  ['reports/threats', 'table'],
  ['reports/recipients', 'table'],
  ['reports/files', 'table'],
  ['reports/web', 'table'],
  ['cases', 'table a'],
  ['cases/b7a4f6d9-1f0c-4c1e-9d5e-8e0b7a529031', 'table'],
  ['audit', 'table'],
];

for (const [at, waits] of places) {
  test(`hostile text is text: ${at}`, async () => {
    await stage.visit({ at, state: 'hostile text' }, async page => {
      await page.locator(waits).first().waitFor();
      await isHarmless(page, at);
    });
  });
}

test('a message with a subject of 10 KB, marks in place of what cannot be seen', async () => {
  await stage.visit({ at: 'messages', state: 'hostile text', who: 'analyst' }, async page => {
    await page.locator('a.row-link').first().click();
    const message = page.locator('section.one');
    await message.locator('.mark', { hasText: '202E' }).first().waitFor();
    await isHarmless(page, 'message');
    const title = await message.getByText('xn--bcher-kva.example').getAttribute('title');
    assert.equal(title, 'bücher.example', 'the decoded name is in the tooltip, the name itself is as it was');
    await message.getByRole('button', { name: /^Pivot menu for javascript:/ }).click();
    await page.getByRole('button', { name: 'Add to current case' }).waitFor();
    await isHarmless(page, 'pivot menu');
  });
});

test('a link of a module is followed only over https', async () => {
  await stage.visit({ at: 'reports', who: 'analyst' }, async page => {
    await page.locator('button.pivot').first().click();
    await page.getByRole('link', { name: /Talos Intelligence/ }).waitFor();
    assert.equal(await page.getByText('Bad module').count(), 0);
  });
});

test('the policy forbids what the page does not need, and the page lives with it', async () => {
  await stage.visit({ who: '' }, async page => {
    const refused = await page.evaluate(() => {
      try {
        document.body.innerHTML = '<b>no</b>';
        return false;
      } catch {
        return true;
      }
    });
    assert.ok(refused, 'trusted types are required');
    await until('the browser complains', () => Boolean(complaints.get(page)?.length));
    assert.match(complaints.get(page)?.pop() ?? '', /TrustedHTML/);
  });
});
