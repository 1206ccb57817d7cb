/*
 * API tokens, and the question before more data leaves.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hands } from '../hands';
import { site } from './site';

for (const { name: by, press, write } of hands) {
  test(`an API token is created, shown once, and revoked, by ${by}`, async () => {
    await site.willChange();
    await site.visit({ at: 'people' }, async page => {
      const dialog = page.locator('dialog');
      await press(page.getByRole('button', { name: 'Create a token' }));
      await write(dialog.getByLabel('Name'), 'soar');
      await press(dialog.getByRole('button', { name: 'Create a token' }));
      await dialog.getByText(/^muster_api_/).waitFor();
      assert.deepEqual(site.calls('api.token.create'), [{ name: 'soar', role: 'viewer', days: 365 }]);
      await press(dialog.getByRole('button', { name: 'Close' }));
      await dialog.waitFor({ state: 'detached' });
      assert.doesNotMatch(await page.content(), /muster_api_/);
      const row = page.getByRole('row', { name: /^soar/ });
      await press(row.getByRole('button', { name: 'Revoke' }));
      await press(dialog.getByRole('button', { name: 'Revoke' }));
      await row.waitFor({ state: 'detached' });
    });
  });
}

test('the export withholds less only after a question', async () => {
  await site.willChange();
  await site.call('export.select', { only: 'threats' });
  await site.call('export.omit', { omitted: 'subjects,web-urls' });
  await site.visit({ at: 'system/export' }, async page => {
    const dialog = page.getByRole('dialog');
    await page.getByRole('button', { name: 'What is sent' }).click();
    await dialog.getByLabel('Withhold the URLs').uncheck();
    await dialog.getByText('This also sends to Cisco XDR: URLs of web requests.').waitFor();
    await dialog.getByRole('button', { name: 'Save' }).click();
    assert.deepEqual(site.calls('export.omit'), []);
    await dialog.getByLabel('Yes, make this change').check();
    await dialog.getByRole('button', { name: 'Save' }).click();
    await dialog.waitFor({ state: 'detached' });
    assert.equal((await site.call('export.status')).omitted, 'subjects');
  });
});
