/*
 * The appliances that muster logs in to, and a registration that is only recorded.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from './browser';
import { stage } from './harness';

test('an appliance is added only after its host key was shown, and is then checked, accepted and removed', async () => {
  await stage.visit({ at: 'system/appliances' }, async page => {
    await page.getByRole('button', { name: 'Add an appliance' }).click();
    await page.getByLabel('Name', { exact: true }).fill('esa2');
    await page.getByLabel('Serial number').fill('S2');
    await page.getByLabel('SSH address').fill('esa2.corp.test');
    await page.getByRole('button', { name: 'Show its keys' }).click();
    await page.getByText('SHA256:shown').waitFor();
    assert.deepEqual(stage.calls('appliance.add'), []);
    await page.getByRole('button', { name: 'Trust and save' }).click();
    await page.getByText('Not checked yet').waitFor();
    await page.getByText('ssh-rsa AAAA muster').waitFor();
    assert.equal(stage.calls('appliance.add')[0]?.host_key, 'SHA256:shown');

    await page.getByRole('button', { name: 'Actions for esa2' }).click();
    await page.getByRole('menuitem', { name: 'Check' }).click();
    await page.getByRole('dialog').getByText('Probably registered').waitFor();
    await page.getByText('Transcript').click();
    await page.getByText('DEREGISTER - <b>End</b> it.').waitFor();
    await page.keyboard.press('Escape');

    await page.getByRole('button', { name: 'Actions for esa2' }).click();
    await page.getByRole('menuitem', { name: 'Accept' }).click();
    await page.getByRole('dialog').getByLabel('Reason').fill('smart licensing');
    await page.getByRole('dialog').getByRole('button', { name: 'Accept' }).click();
    await page
      .getByRole('row', { name: /smart licensing/ })
      .getByRole('button', { name: 'Actions for esa2' })
      .click();
    await page.getByRole('menuitem', { name: 'Remove' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Remove' }).click();
    await page.getByRole('button', { name: 'Actions for esa2' }).waitFor({ state: 'detached' });
  });
});

test('the password of a REST API is sent only after its certificate was shown', async () => {
  await stage.visit({ at: 'system/appliances' }, async page => {
    await page.getByRole('button', { name: 'Add an appliance' }).click();
    await page.getByLabel('Name', { exact: true }).fill('esa3');
    await page.getByLabel('Serial number').fill('S3');
    await page.getByLabel('URL of the REST API').fill('https://esa3.corp.test');
    await page.getByLabel('Password on the appliance').fill('a passphrase');
    await page.getByRole('button', { name: 'Show its keys' }).click();
    await page.getByText('sha256//shown').waitFor();
    assert.equal(stage.calls('appliance.identify').at(-1)?.password, undefined);
    await page.getByRole('button', { name: 'Trust and save' }).click();
    await page.getByText('Needs an SSH login').waitFor();
    const added = stage.calls('appliance.add').at(-1);
    assert.deepEqual([added?.certificate, added?.password], ['sha256//shown', 'a passphrase']);

    await page.getByRole('button', { name: 'Actions for esa3' }).click();
    await page.getByRole('menuitem', { name: 'Check' }).click();
    await page.getByRole('dialog').getByText('it refused the password').waitFor();
  });
});

test('a registration through the appliance needs a confirmation, and says that it is not verified', async () => {
  await stage.visit({ at: 'cloud', state: 'fresh cluster' }, async page => {
    await page.getByRole('button', { name: 'Enable' }).click();
    const register = page.getByRole('button', { name: 'Register', exact: true });
    assert.equal(await register.getAttribute('aria-disabled'), 'true');
    await page.getByLabel('The appliance shows that it is registered').check();
    assert.equal(await register.getAttribute('aria-disabled'), 'true');
    await page.getByLabel('Appliance to register').selectOption('GW-2');
    for (const text of ['let esa2 reach', 'Register esa2 in the appliance', 'Choose esa2 as the device']) {
      await page.getByText(text).waitFor();
    }
    await register.click();
    await page.getByText('recorded, not verified', { exact: true }).waitFor();
    assert.deepEqual(stage.calls('registration.register'), [
      { appliance: 'GW-2', mode: 'machine', deadline_ms: 30_000 },
    ]);
  });
});

test('changing an appliance warns of another host key, and going back keeps what was typed', async () => {
  await stage.visit({ at: 'system/appliances' }, async page => {
    await page.getByRole('button', { name: 'Actions for esa1' }).click();
    await page.getByRole('menuitem', { name: 'Change' }).click();
    await page.getByLabel('User on the appliance').fill('looker');
    await page.getByRole('button', { name: 'Show its keys' }).click();
    await page.getByText('not the key that muster has trusted until now (SHA256:first)').waitFor();
    await page.getByRole('button', { name: 'Back' }).click();
    assert.equal(await page.getByLabel('User on the appliance').inputValue(), 'looker');

    Object.assign(stage.mock.world.entries[0] ?? {}, { host_key: 'SHA256:shown' });
    await page.reload();
    await page.getByRole('button', { name: 'Actions for esa1' }).click();
    await page.getByRole('menuitem', { name: 'Change' }).click();
    await page.getByRole('button', { name: 'Show its keys' }).click();
    await page.getByText('unchanged', { exact: true }).waitFor();
    assert.equal(await page.getByText('not the key').count(), 0);
  });
});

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
