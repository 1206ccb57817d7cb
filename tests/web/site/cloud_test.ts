/*
 * Connecting muster: logins of appliances, the registration and the API client.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hands } from '../hands';
import { site } from './site';

const SERIAL = '564D0A1B2C3E-MX2';
const SCOPES = 'private-intel casebook inspect:read enrich:read response';

test('cloud: an appliance is added only after its host key was shown, and is then checked, accepted and removed', async () => {
  await site.willChange();
  await site.call('appliance.remove', { name: 'mx2' });
  const hostKey = await site.endpoint('mx2', 'host_key');
  await site.visit({ at: 'system/appliances' }, async page => {
    await page.getByRole('button', { name: 'Add an appliance' }).click();
    await page.getByLabel('Name', { exact: true }).fill('esa2');
    await page.getByLabel('Serial number').fill(SERIAL);
    await page.getByLabel('SSH address').fill(await site.endpoint('mx2', 'ssh'));
    await page.getByLabel('Host name in a cluster').fill('esa.example');
    await page.getByRole('button', { name: 'Show its keys' }).click();
    await page.getByText(hostKey).waitFor();
    assert.deepEqual(site.calls('appliance.add'), []);
    await page.getByRole('button', { name: 'Trust and save' }).click();
    await page.getByText('Not checked yet').waitFor();
    const user_key = await page.locator('.command code').innerText();
    await site.appliance('mx2', { user_key, registration: 'registered' });
    assert.equal(site.calls('appliance.add')[0]?.host_key, hostKey);

    await page.getByRole('button', { name: 'Actions for esa2' }).click();
    await page.getByRole('menuitem', { name: 'Check' }).click();
    await page.getByRole('dialog').getByText('Probably registered').waitFor();
    await page.getByText('Transcript').click();
    await page.getByText(/DEREGISTER - /).waitFor();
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

test('cloud: the password of a REST API is sent only after its certificate was shown', async () => {
  await site.willChange();
  await site.call('appliance.remove', { name: 'mx2' });
  const certificate = await site.endpoint('mx2', 'certificate');
  await site.visit({ at: 'system/appliances' }, async page => {
    await page.getByRole('button', { name: 'Add an appliance' }).click();
    await page.getByLabel('Name', { exact: true }).fill('esa3');
    await page.getByLabel('Serial number').fill(SERIAL);
    await page.getByLabel('URL of the REST API').fill(await site.endpoint('mx2', 'rest'));
    await page.getByLabel('Password on the appliance').fill('simulated-passphrase');
    await page.getByRole('button', { name: 'Show its keys' }).click();
    await page.getByText(certificate).waitFor();
    assert.equal(site.calls('appliance.identify').at(-1)?.password, undefined);
    await page.getByRole('button', { name: 'Trust and save' }).click();
    await page.getByRole('row', { name: /^esa3/ }).getByText('Needs an SSH login').waitFor();
    const added = site.calls('appliance.add').at(-1);
    assert.deepEqual([added?.certificate, added?.password], [certificate, 'simulated-passphrase']);

    await site.appliance('mx2', { password: 'changed meanwhile' });
    await page.getByRole('button', { name: 'Actions for esa3' }).click();
    await page.getByRole('menuitem', { name: 'Check' }).click();
    await page
      .getByRole('dialog')
      .getByText(/refused.*password/)
      .first()
      .waitFor();
  });
});

test('cloud: a registration through the appliance needs a confirmation, and says that it is not verified', async () => {
  await site.willChange({ connected: false });
  await site.visit({ at: 'cloud' }, async page => {
    await page.getByRole('button', { name: 'Enable' }).click();
    const register = page.getByRole('button', { name: 'Register', exact: true });
    assert.equal(await register.getAttribute('aria-disabled'), 'true');
    await page.getByLabel('Appliance to register').selectOption(SERIAL);
    await page.getByLabel('The appliance shows that it is registered').check();
    for (const text of ['let mx2 reach', 'Register mx2 in the appliance', 'Choose mx2 as the device']) {
      await page.getByText(text).waitFor();
    }
    await register.click();
    await page.getByText('recorded, not verified', { exact: true }).waitFor();
    assert.deepEqual(site.calls('registration.register'), [
      { appliance: SERIAL, mode: 'machine', deadline_ms: 30_000 },
    ]);
  });
});

for (const { name: by, press, write } of hands) {
  test(`cloud: casebook and pivot menu are made to work from the Casebook button, by ${by}`, async () => {
    await site.willChange({ connected: false });
    await site.cloud('/clients', { id: 'client-1', password: 'right', region: 'nam', scopes: SCOPES });
    await site.cloud('/modules', { verdicts: { 'mailer.pay-roll.example': [2] } });
    await site.visit({ at: 'reports' }, async page => {
      await press(page.getByRole('button', { name: 'Casebook' }));
      await write(page.getByLabel('Client ID'), 'client-1');
      await write(page.getByLabel('Client password'), 'right');
      await press(page.getByRole('button', { name: 'Authenticate' }));
      await page.locator('.ranking .v svg').first().waitFor();
    });
  });
}

test('cloud: the Casebook button is at the bottom right of a report', async () => {
  await site.visit({ at: 'reports', width: 1400, height: 800 }, async page => {
    const box = await page.getByRole('button', { name: /^Casebook/ }).boundingBox();
    assert.ok(box);
    for (const gap of [1400 - box.x - box.width, 800 - box.y - box.height]) {
      assert.ok(gap >= 0 && gap < 50, `${gap} px from the edge`);
    }
  });
});

test('cloud: a right click on the Casebook button edits the API client in use', async () => {
  await site.willChange({ connected: false });
  await site.cloud('/clients', { id: 'client-1', password: 'right', region: 'nam', scopes: SCOPES });
  await site.call('registration.enable', { region: 'EUROPE', through: 'appliance' });
  await site.call('credentials.add', { name: 'us', client_id: 'client-1', password: 'right', region: 'AMERICAS' });
  await site.visit({}, async page => {
    await page.getByRole('link', { name: 'Reports' }).click();
    await page.getByRole('button', { name: /^Casebook/ }).click({ button: 'right' });
    await page.getByText('This replaces “us”, which is in use for: casebook, pivot menu, export').waitFor();
    assert.equal(await page.getByLabel('Client ID').inputValue(), 'client-1');
    assert.equal(await page.getByLabel('Cisco XDR (Threat Response) server').inputValue(), 'AMERICAS');
  });
});

test('cloud: changing an appliance warns of another host key, and going back keeps what was typed', async () => {
  await site.willChange();
  const ssh = await site.endpoint('mx2', 'ssh');
  const trust = async (key: string) => {
    await site.call('appliance.remove', { name: 'mx2' });
    await site.muster(['appliance', 'login', 'add', 'mx2', '--serial', SERIAL, '--host', ssh, '--host-key', key]);
  };
  const other = await site.endpoint('mx1', 'host_key');
  await trust(other);
  await site.visit({ at: 'system/appliances' }, async page => {
    await page.getByRole('button', { name: 'Actions for mx2' }).click();
    await page.getByRole('menuitem', { name: 'Change' }).click();
    await page.getByLabel('User on the appliance').fill('looker');
    await page.getByRole('button', { name: 'Show its keys' }).click();
    await page.getByText(`not the key that muster has trusted until now (${other})`).waitFor();
    await page.getByRole('button', { name: 'Back' }).click();
    assert.equal(await page.getByLabel('User on the appliance').inputValue(), 'looker');

    await trust(await site.endpoint('mx2', 'host_key'));
    await page.reload();
    await page.getByRole('button', { name: 'Actions for mx2' }).click();
    await page.getByRole('menuitem', { name: 'Change' }).click();
    await page.getByRole('button', { name: 'Show its keys' }).click();
    await page.getByText('unchanged', { exact: true }).waitFor();
    assert.equal(await page.getByText('not the key').count(), 0);
  });
});

for (const [through, register, module] of [
  ['appliance', 'submit and commit', 'press Add New Module'],
  ['connector', 'must be running on mx1', 'press Add New Module'],
  ['relay', 'First add an API client', 'adds the module of a relay itself'],
] as const) {
  test(`cloud: the steps of the method ${through} begin with the prerequisites, and end with the module`, async () => {
    await site.willChange({ connected: false });
    await site.call('registration.enable', {
      region: 'AMERICAS',
      through,
      ...(through === 'relay' && { url: site.address }),
    });
    await site.visit({ at: 'cloud' }, async page => {
      for (const text of ['with administrator rights', '(SSE) portal', 'HTTPS port 443', register, module]) {
        await page.getByText(text).waitFor();
      }
    });
  });
}

test('cloud: with a client for the pivot menu alone, the casebook names the scopes that it lacks', async () => {
  await site.willChange({ connected: false });
  await site.cloud('/clients', { id: 'client-1', password: 'right', region: 'nam', scopes: 'enrich:read response' });
  await site.call('credentials.add', { name: 'us', client_id: 'client-1', password: 'right', region: 'AMERICAS' });
  await site.visit({ at: 'messages', who: 'analyst' }, async page => {
    await page.locator('.launch').click();
    await page.locator('.casebook').getByText('not saved to Cisco XDR. Missing scope: Casebook').waitFor();
  });
});

test('cloud: a missing scope takes away only what needs it, and is named', async () => {
  await site.willChange({ connected: false });
  await site.cloud('/clients', {
    id: 'client-1',
    password: 'right',
    region: 'nam',
    scopes: SCOPES.replace(' response', ''),
  });
  await site.call('credentials.add', { name: 'us', client_id: 'client-1', password: 'right', region: 'AMERICAS' });
  await site.visit({ at: 'cloud' }, async page => {
    await page.getByText('missing scope: response').waitFor();
    await page.getByRole('cell', { name: 'available' }).first().waitFor();
  });
});
