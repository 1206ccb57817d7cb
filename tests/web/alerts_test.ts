/*
 * Alerts on the Overview, and without the archive. site/alerts_test.ts has the ordinary paths.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { stage } from './harness';

test('alerts: the Overview has one line for them, and does not show malware as a problem', async () => {
  await stage.visit({ at: 'overview' }, async page => {
    const what = 'malware was delivered to ann';
    const problems = [{ what, remedy: '', code: 'malware', values: [{ name: 'detail', text: what }] }];
    Object.assign(stage.mock.world.status, { problems, open_alerts: 4 });
    await page.reload();
    await page
      .getByRole('main')
      .getByRole('link', { name: /^Open alerts \d/ })
      .waitFor();
    assert.equal(await page.getByText(what).count(), 0);
    await page
      .getByRole('main')
      .getByRole('link', { name: /^Open alerts \d/ })
      .click();
    await page.getByRole('heading', { name: 'Alerts' }).waitFor();
  });
});

test('alerts: an account that was judged without its earlier mail says so', async () => {
  await stage.visit({ at: 'alerts' }, async page => {
    await page.getByRole('row', { name: /40 messages · little earlier mail/ }).waitFor();
  });
});
