/*
 * In an organisation: the access log and the directory.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hands } from './hands';
import { stage } from './harness';

for (const { name: by, press, write } of hands) {
  test(`the access log says who looked at whose mail, by ${by}`, async () => {
    await stage.visit({ who: 'admin', at: 'audit' }, async page => {
      await press(page.getByRole('link', { name: 'Access log' }));
      await page.getByText(/The entries of mx3 are missing/).waitFor();
      await page.getByRole('row', { name: /Unknown name Sign-in refused/ }).waitFor();
      await press(page.getByRole('button', { name: 'Older entries' }));
      await page.getByRole('cell', { name: 'mid:200', exact: true }).waitFor();
      await write(page.getByLabel('Address, MID or search text'), 'board@');
      await page.keyboard.press('Enter');
      await page.getByRole('row', { name: /helpdesk Opened mid:4711/ }).waitFor();
      assert.equal(await page.locator('.accesses tbody tr').count(), 2);
      assert.equal(await page.locator('.accesses img').count(), 0);
    });
  });
}

test('the page Users shows the groups of the directory', async () => {
  await stage.visit({ who: 'admin', at: 'people' }, async page => {
    await page.getByRole('row', { name: /CN=Help desk.* Viewer/ }).waitFor();
  });
});
