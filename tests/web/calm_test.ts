/*
 * The page shows what the task needs, and keeps what was chosen: the frame, the list and its filters, paper, tokens.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { atRest } from './hands';
import { stage } from './harness';
import { wave } from './mock/mail';

test('only an administrator is told of a lesser problem on every page', async () => {
  for (const [who, state, count] of [
    ['admin', 'full', 1],
    ['analyst', 'full', 0],
    ['analyst', 'no quorum', 1],
  ] as const) {
    await stage.visit({ who, state, at: 'cases' }, async page => {
      assert.equal(await page.locator('.health').count(), count, `${who}, ${state}`);
    });
  }
});

test('only what was put on the block list can be taken off it', async () => {
  await stage.visit({ who: 'analyst', state: 'gateways' }, async page => {
    const open = async () => {
      await page
        .getByRole('button', { name: `Pivot menu for ${wave.domain}` })
        .first()
        .click();
      await page.getByRole('heading', { name: 'Gateways' }).waitFor();
      await atRest(page);
    };
    const listings = page.locator('.menu > h3:last-of-type ~ .it');
    await open();
    assert.equal(await listings.count(), 1);
    await listings.click();
    await page.getByLabel('Reason').fill('phishing');
    await page.keyboard.press('Enter');
    await page.getByText('It is safe to ask again.').waitFor();
    await page.keyboard.press('Escape');
    await open();
    assert.equal(await listings.count(), 2);
  });
});

test('an API token that has expired is marked', async () => {
  await stage.visit({ at: 'people' }, page => page.getByRole('cell', { name: 'prometheus expired' }).waitFor());
});
