/*
 * A new cluster: what is left to do, and the ways to register it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hands } from '../hands';
import { submitMail } from './desk';
import { site } from './site';

const SCOPES = 'private-intel casebook inspect:read enrich:read response integration';

const makeClient = () => site.cloud('/clients', { id: 'client-1', password: 'right', region: 'nam', scopes: SCOPES });

test('first steps: a fresh cluster lists what is left to do', async () => {
  await site.beginEmpty();
  await site.visit({}, async page => {
    for (const name of ['Add nodes', 'Register with Cisco XDR', 'Add an API client']) {
      await page.getByRole('link', { name }).waitFor();
    }
  });
});

test('first steps: without mail records the pages name the command that sends some', async () => {
  await site.beginEmpty();
  await site.visit({ at: 'reports' }, async page => {
    await page.getByText('No logs have been received yet.').waitFor();
    await page.getByText('muster-feed --format mail_logs').waitFor();
    await page.getByRole('link', { name: 'Messages' }).click();
    await page.getByText('muster-feed --format mail_logs').waitFor();
  });
  await submitMail(1, {}, site.now() - 60_000);
  await site.visit({ at: 'reports' }, async page => {
    await page.getByRole('row', { name: /^Clean/ }).waitFor();
    assert.equal(await page.getByRole('link', { name: 'Web', exact: true }).count(), 0, 'there are no web requests');
  });
});

test('first steps: without an API client reports work, verdicts are left out, and others are told whom to ask', async () => {
  await site.willChange({ connected: false });
  await site.visit({ who: 'analyst', at: 'reports' }, async page => {
    await page.getByRole('columnheader', { name: 'Last seen' }).first().waitFor();
    assert.equal(await page.getByRole('columnheader', { name: 'Verdict' }).count(), 0);
    await page.getByRole('button', { name: 'Casebook' }).click();
    await page.getByText('Ask an administrator').waitFor();
  });
});

for (const { name: by, press, write } of hands) {
  test(`first steps: an administrator registers the cluster, by ${by}`, async () => {
    await site.willChange({ connected: false });
    await site.call('registration.enable', { region: 'AMERICAS', through: 'connector' });
    const token = crypto.randomUUID().replaceAll('-', '');
    await site.visit({}, async page => {
      await press(page.getByRole('link', { name: 'Cloud service' }));
      await write(page.getByLabel('Registration token'), token);
      await press(page.getByRole('button', { name: 'Register', exact: true }));
      await page.getByText('mx1, serial 564D0A1B2C3D-MX1, on behalf of the whole cluster (machine mode)').waitFor();
      assert.deepEqual(site.calls('registration.register'), [{ token, mode: 'machine', deadline_ms: 30_000 }]);
    });
  });

  test(`first steps: an administrator registers a relay, by ${by}`, async () => {
    await site.willChange({ connected: false });
    await makeClient();
    await site.visit({ at: 'cloud' }, async page => {
      const url = site.address;
      await page.getByLabel('Registration method').selectOption('relay');
      await write(page.getByLabel('Public URL of the relay'), url);
      await press(page.getByRole('button', { name: 'Enable' }));
      await page.getByText(/\d checks passed on mx1/).waitFor();
      await page.getByText('First add an API client').waitFor();
      await site.call('credentials.add', {
        name: 'main',
        client_id: 'client-1',
        password: 'right',
        region: 'AMERICAS',
      });
      await page.getByRole('cell', { name: 'main in use' }).waitFor();
      await page.getByText('First add an API client').waitFor({ state: 'detached' });
      await press(page.getByRole('button', { name: 'Register', exact: true }));
      await page.getByRole('button', { name: 'Deregister' }).waitFor();
      assert.match(await page.locator('main').innerText(), /, visibility\.amp\.cisco\.com/);
      assert.deepEqual(site.calls('registration.enable'), [{ region: 'AMERICAS', through: 'relay', url }]);
      assert.deepEqual(site.calls('registration.register'), [{ mode: 'machine', deadline_ms: 30_000 }]);
    });
  });

  test(`first steps: an administrator enables the cloud service and adds the API client, by ${by}`, async () => {
    await site.willChange({ connected: false });
    await makeClient();
    await site.visit({ at: 'cloud' }, async page => {
      await page.getByLabel('Cisco XDR (Threat Response) server').selectOption('APJC');
      await page.getByText('Only a relay can be registered there.').waitFor();
      await page.getByLabel('Cisco XDR (Threat Response) server').selectOption('EUROPE');
      await press(page.getByRole('button', { name: 'Enable' }));
      await page.getByText(/\d checks passed on mx1/).waitFor();
      await press(page.getByRole('button', { name: 'Add an API client' }));
      await write(page.getByLabel('Client ID'), 'client-1');
      await write(page.getByLabel('Client password'), 'wrong');
      await press(page.getByRole('button', { name: 'Authenticate' }));
      await page
        .getByRole('alert')
        .getByText(/wrong client password/i)
        .waitFor();
      assert.equal(await page.getByLabel('Client ID').inputValue(), 'client-1', 'what was typed stays');
      await page.getByLabel('Client password').fill('');
      await write(page.getByLabel('Client password'), 'right');
      await press(page.getByRole('button', { name: 'Authenticate' }));
      await page.getByRole('cell', { name: 'main in use' }).waitFor();
      assert.equal(site.calls('credentials.add').at(-1)?.region, 'EUROPE');
      assert.deepEqual(site.calls('registration.enable'), [{ region: 'EUROPE', through: 'appliance' }]);
    });
  });

  test(`first steps: an administrator adds a machine, by ${by}`, async () => {
    await site.willChange();
    const name = `by-${by}`;
    await site.visit({ at: 'system' }, async page => {
      await press(page.getByRole('button', { name: 'Add a node' }));
      await write(page.getByLabel('Node name'), name);
      await press(page.getByRole('button', { name: 'Create join command' }));
      await page.getByText('muster cluster join --yes --token-file -').waitFor();
      await page.getByText('muster setup --join -').waitFor();
      await page.getByText('muster registration deregister').waitFor();
      assert.equal(site.calls('cluster.token.create')[0]?.for_name, name);
      await site.join(name, /muster\d\.\S+/.exec(await page.getByRole('dialog').innerText())?.[0] ?? '');
      await page.getByText(`${name} has joined the cluster.`).waitFor();
    });
  });
}
