/*
 * The appliances that muster logs in to: refusals and failed checks.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from './browser';
import { stage } from './harness';

test('a refusal comes into sight below a form that is longer than the window', async () => {
  await stage.visit({ at: 'system/appliances', height: 400 }, async page => {
    await page.getByRole('button', { name: 'Actions for esa1' }).click();
    await page.getByRole('menuitem', { name: 'Change' }).click();
    stage.mock.world.faults.lacks = /appliance.identify/;
    await page.getByLabel('Serial number').press('Enter');
    const refusal = page.getByText('there is no method');
    await until('it is in sight', async () => ((await refusal.boundingBox())?.y ?? 400) < 380);
  });
});

test('a check of the REST API names what listing or releasing lacks', async () => {
  await stage.visit({ at: 'system/appliances', state: 'gateways' }, async page => {
    const entry = stage.mock.world.entries[0];
    const needs = [
      { name: 'filter for muster_urls', state: 'failed', detail: 'its filter <b>urls</b> is inactive' },
      { name: 'quarantine spam', state: 'unsure' },
    ];
    await page.route(/appliance.check/, route => route.fulfill({ json: { entry, needs } }));
    await page.getByRole('button', { name: `Actions for ${entry?.name}` }).click();
    await page.getByRole('menuitem', { name: 'Check' }).click();
    await page.getByText('Blocking or releasing would fail').waitFor();
    assert.match(
      await page.locator('dialog').innerText(),
      /muster_urls fails\s+its filter <b>urls<\/b> is inactive\s+quarantine spam not confirmed/,
    );
  });
});

test('markup in the transcript of a check stays text', async () => {
  await stage.visit({ at: 'system/appliances' }, async page => {
    await page.getByRole('button', { name: 'Actions for esa1' }).click();
    await page.getByRole('menuitem', { name: 'Check' }).click();
    await page.getByText('Transcript').click();
    await page.getByText('DEREGISTER - <b>End</b> it.').waitFor();
  });
});
