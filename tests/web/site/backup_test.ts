/*
 * System says when the last backup was saved.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { site } from './site';

test('backup: the last one and the key are shown, and so is their lack', async () => {
  await site.willChange();
  await site.visit({ at: 'system/backups' }, async page => {
    await page.getByText('No backup yet').waitFor();
    await page.getByText('No recovery key is saved').waitFor();
    await site.backUp();
    await page.getByText(/^Last backup .* \(mx1\)$/).waitFor();
    await page.getByText('A recovery key is saved').waitFor();
  });
});

test('backup: the kept ones are listed with what their last reading found', async () => {
  await site.willChange();
  await site.visit({ at: 'system/backups' }, async page => {
    await page.getByText('No backup yet').waitFor();
    const [older, newer] = await site.saveNights();
    const rows = page.getByRole('region', { name: 'Kept backups and copies' }).getByRole('row');
    await rows.nth(2).waitFor();
    assert.match(await rows.nth(1).innerText(), new RegExp(`good.*\\d:\\d\\d.*mx1.*${newer}`, 's'));
    assert.match(await rows.nth(2).innerText(), new RegExp(`damaged.*${older}`, 's'));
  });
});
