/*
 * The appliances that muster logs in to, and a registration that is only recorded.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { stage } from './harness';

test('an appliance is added only after its host key was shown, and is then checked, accepted and removed', async () => {
  await stage.visit({ at: 'cloud' }, async page => {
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
    await page.getByRole('dialog').getByText('seen, unproven').waitFor();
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
  await stage.visit({ at: 'cloud' }, async page => {
    await page.getByRole('button', { name: 'Add an appliance' }).click();
    await page.getByLabel('Name', { exact: true }).fill('esa3');
    await page.getByLabel('Serial number').fill('S3');
    await page.getByLabel('URL of the REST API').fill('https://esa3.corp.test');
    await page.getByLabel('Password on the appliance').fill('a passphrase');
    await page.getByRole('button', { name: 'Show its keys' }).click();
    await page.getByText('sha256//shown').waitFor();
    assert.equal(stage.calls('appliance.identify').at(-1)?.password, undefined);
    await page.getByRole('button', { name: 'Trust and save' }).click();
    await page.getByText('Not seen: no SSH').waitFor();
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
    await register.click();
    await page.getByText('recorded, not verified', { exact: true }).waitFor();
  });
});
