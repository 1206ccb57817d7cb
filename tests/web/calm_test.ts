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

test('only an administrator is told that all voters are up', async () => {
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

test('an observable goes into a new case by N and Enter', async () => {
  await stage.visit({ who: 'analyst' }, async page => {
    const before = stage.mock.world.cases.length;
    await page
      .getByRole('button', { name: `Pivot menu for ${wave.domain}` })
      .first()
      .click();
    await page.keyboard.press('n');
    await page.getByRole('radio', { name: 'New case', checked: true }).waitFor();
    await page.keyboard.press('Enter');
    await page.getByRole('button', { name: 'Undo' }).waitFor();
    assert.equal(stage.mock.world.cases.length, before + 1);
    assert.deepEqual(stage.calls('case.new')[0]?.observables, [{ type: 'domain', value: wave.domain }]);
  });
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

test('mail flow counts the threats that were delivered, and opens them', async () => {
  await stage.visit({ who: 'analyst', at: 'reports?last=168' }, async page => {
    const threats = stage.mock.world.mail.filter(one => one.class === 'threat');
    for (const [at, { record }] of threats.entries()) {
      record.disposition = at < threats.length - 3 ? 'quarantined' : 'delivered';
    }
    await page.reload();
    await page.getByRole('row', { name: 'Threats delivered 3' }).getByRole('link').click();
    await page.getByText('3 found, newest first', { exact: true }).waitFor();
  });
});

test('a printed report has its period, and nothing to press', async () => {
  await stage.visit({ who: 'analyst', at: 'reports', theme: 'dark' }, async page => {
    await page.emulateMedia({ media: 'print' });
    try {
      await page.getByText(/2026.*\(Europe\/Berlin\)$/).waitFor();
      const shown = page
        .locator('.top, .pages, .launch, .casebook, button:not([aria-haspopup=menu])')
        .filter({ visible: true });
      assert.equal(await shown.count(), 0);
      assert.equal(await page.evaluate(() => getComputedStyle(document.body).backgroundColor), 'rgb(255, 255, 255)');
    } finally {
      await page.emulateMedia({ media: null });
    }
  });
});

test('an API token that has expired is marked', async () => {
  await stage.visit({ at: 'people' }, page => page.getByRole('cell', { name: 'prometheus expired' }).waitFor());
});

test('only an administrator sees the figures of a cloud that is not set up', async () => {
  for (const [who, state, count] of [
    ['admin', 'fresh cluster', 2],
    ['analyst', 'full', 2],
    ['analyst', 'fresh cluster', 0],
  ] as const) {
    await stage.visit({ who, state, at: 'overview' }, async page => {
      await page.getByRole('heading', { name: 'Members' }).waitFor();
      assert.equal(await page.locator('.facts, .balance').count(), count, `${who}, ${state}`);
    });
  }
});
