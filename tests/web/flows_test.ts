/*
 * What each kind of user comes for, in the fewest steps: once with the mouse, once with the keyboard alone.
 *
 * SPDX-License-Identifier: Apache-2.0
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { atRest, hands } from './hands';
import { stage } from './harness';
import { wave } from './mock/mail';
import { note } from './mock/notes';

for (const { name: by, press, write } of hands) {
  test(`an administrator registers the cluster, by ${by}`, async () => {
    await stage.visit({ state: 'not registered' }, async page => {
      await press(page.getByRole('link', { name: 'Cloud service' }));
      await page.getByText('This also enables the export').waitFor();
      await write(page.getByLabel('Registration token'), 'a1b2c3d4e5f6a7b8c9d0a1b2c3d4e5f6');
      await press(page.getByRole('button', { name: 'Register', exact: true }));
      await page
        .getByText('mx1, serial 0123456789ABCDEF0123-1, on behalf of the whole cluster (machine mode)')
        .waitFor();
      assert.deepEqual(stage.calls('registration.register'), [
        { token: 'a1b2c3d4e5f6a7b8c9d0a1b2c3d4e5f6', mode: 'machine' },
      ]);
    });
  });

  test(`an administrator registers a relay, by ${by}`, async () => {
    await stage.visit({ at: 'cloud', state: 'fresh cluster' }, async page => {
      const url = 'https://relay.example';
      await page.getByLabel('Registration method').selectOption('relay');
      await write(page.getByLabel('Public URL of the relay'), url);
      await press(page.getByRole('button', { name: 'Enable' }));
      await page.getByText('4 checks passed on mx1').waitFor();
      await press(page.getByRole('button', { name: 'Register', exact: true }));
      await page.getByRole('button', { name: 'Deregister' }).waitFor();
      assert.match(await page.locator('main').innerText(), /, visibility\.amp\.cisco\.com/);
      assert.deepEqual(stage.calls('registration.enable'), [{ region: 'AMERICAS', through: 'relay', url }]);
      assert.deepEqual(stage.calls('registration.register'), [{ mode: 'machine', deadline_ms: 30_000 }]);
    });
  });

  test(`an administrator enables the cloud service and adds the API client, by ${by}`, async () => {
    await stage.visit({ at: 'cloud', state: 'fresh cluster' }, async page => {
      await page.getByLabel('Cisco XDR (Threat Response) server').selectOption('APJC');
      await page.getByText('Only a relay can be registered there.').waitFor();
      await page.getByLabel('Cisco XDR (Threat Response) server').selectOption('EUROPE');
      await press(page.getByRole('button', { name: 'Enable' }));
      await page.getByText('4 checks passed on mx1').waitFor();
      await press(page.getByRole('button', { name: 'Add an API client' }));
      await write(page.getByLabel('Client ID'), 'client-1');
      await write(page.getByLabel('Client password'), 'wrong');
      await press(page.getByRole('button', { name: 'Authenticate' }));
      await page.getByRole('alert').getByText('invalid_client. Check the client ID').waitFor();
      assert.equal(await page.getByLabel('Client ID').inputValue(), 'client-1', 'what was typed stays');
      await page.getByLabel('Client password').fill('');
      await write(page.getByLabel('Client password'), 'right');
      await press(page.getByRole('button', { name: 'Authenticate' }));
      await page.getByRole('cell', { name: 'main in use' }).waitFor();
      assert.equal(stage.calls('credentials.add').at(-1)?.region, 'EUROPE');
      assert.deepEqual(stage.calls('registration.enable'), [{ region: 'EUROPE', through: 'appliance' }]);
    });
  });

  test(`an administrator sees what is wrong and what helps, by ${by}`, async () => {
    await stage.visit({}, async page => {
      const problem = page.locator('.note summary');
      await page.getByText('mx3 has 9 % of its disk left').waitFor();
      await press(problem);
      await page.getByText('Make room on the disk').waitFor();
    });
  });

  test(`an administrator adds a machine, by ${by}`, async () => {
    await stage.visit({ at: 'system' }, async page => {
      await press(page.getByRole('button', { name: 'Add a node' }));
      await write(page.getByLabel('Node name'), 'mx4');
      await press(page.getByRole('button', { name: 'Create join command' }));
      await page.getByText('muster cluster join --yes --token-file -').waitFor();
      await page.getByText('muster setup --join -').waitFor();
      await page.getByText('muster registration deregister').waitFor();
      assert.equal(stage.calls('cluster.token.create')[0]?.for_name, 'mx4');
      const members = stage.mock.world.status.members;
      members.push({ ...(members[2] as (typeof members)[0]), name: 'mx4', node_id: '4' });
      stage.mock.moved('cluster');
      await page.getByText('mx4 has joined the cluster.').waitFor();
    });
  });
}

test('did we get this? Slash, paste, Enter; a defanged address will do', async () => {
  await stage.visit({ who: 'analyst' }, async page => {
    await page.keyboard.press('/');
    await page.keyboard.insertText('hxxp://invoice-portal[.]example/pay/4711');
    await page.keyboard.press('Enter');
    await page.getByText(/\d+ found, newest first/).waitFor();
    await atRest(page);
    await page.locator('.chip', { hasText: 'http://invoice-portal.example/pay/4711' }).waitFor();
  });
});

test('help desk: where a message went, with its timeline beside the list', async () => {
  await stage.visit({ who: 'helpdesk' }, async page => {
    await page.getByRole('heading', { name: 'Messages' }).waitFor();
    await page.keyboard.press('/');
    await page.keyboard.insertText('hr@example.com');
    await page.keyboard.press('Enter');
    await page.locator('.chip').waitFor();
    await atRest(page);
    await page.getByText(/\d+ found/).waitFor();
    await page.locator('a.row-link').first().focus();
    await page.keyboard.press('ArrowDown');
    await page.keyboard.press('Enter');
    await page.getByRole('heading', { name: 'Timeline' }).waitFor();
    await page.getByText(/^Connection from/).waitFor();
    assert.match(page.url(), /q=hr%40example\.com&open=\d+/);
  });
});

test('a casebook that is too large is listed, and cannot be chosen', async () => {
  await stage.visit({ who: 'analyst', state: 'an old case' }, async page => {
    const menu = page.getByRole('button', { name: `Pivot menu for ${wave.domain}` });
    await menu.first().click();
    await page.getByRole('button', { name: 'Other case' }).click();
    await page.getByRole('dialog', { name: 'Add to another case' }).getByRole('searchbox').fill('e');
    await page.getByRole('button', { name: 'Search all cases in your organisation' }).click();
    assert.ok(await page.getByRole('radio', { name: /Everything of last year.*too large/ }).isDisabled());
    assert.ok(await page.getByRole('radio', { name: /Branch office/ }).isEnabled());
  });
});

test('a number is the count of the search that it opens', async () => {
  await stage.visit({ who: 'analyst' }, async page => {
    assert.equal(await page.getByRole('link', { name: 'Web', exact: true }).count(), 0, 'there are no web requests');
    const row = page.getByRole('row', { name: /^Spam/ });
    const count = (await row.getByRole('link').textContent()) ?? '';
    await row.getByRole('link').click();
    await page.getByText(`${count} found, newest first`).waitFor();
    assert.match(page.url(), /from=.+&until=.+&direction=mail&class=spam/);
  });
});

test('web requests have a report of their own, and are not shown as mail', async () => {
  await stage.visit({ who: 'analyst', state: 'web requests' }, async page => {
    await page.getByRole('link', { name: 'Web', exact: true }).click();
    await page
      .getByRole('region', { name: 'Top blocked categories' })
      .getByRole('link', { name: '2', exact: true })
      .click();
    await page.getByText('2 found, newest first').waitFor();
    await page
      .getByRole('row', { name: /ann .*games.example.* blocked/ })
      .first()
      .getByRole('link')
      .click();
    await page.getByRole('heading', { name: 'Web request on mx1' }).waitFor();
  });
});

test('a ranking that is not proven says so', async () => {
  await stage.visit({ who: 'analyst', at: 'reports/senders' }, async page => {
    await page.getByRole('columnheader', { name: 'sender domain' }).waitFor();
    assert.equal(await page.getByText('This ranking is approximate').count(), 0);
    await page.getByRole('button', { name: 'IP address' }).click();
    await page.getByText('This ranking is approximate').waitFor();
  });
});

test('a case names the scopes that it waits for, and its observables can be copied', async () => {
  const at = 'cases/b7a4f6d9-1f0c-4c1e-9d5e-8e0b7a529031';
  await stage.visit({ who: 'analyst', at, state: 'inspect scope only' }, async page => {
    await page.getByText('not saved to Cisco XDR. Missing scope: casebook').waitFor();
    await page.getByRole('button', { name: 'Copy the observables' }).first().click();
    await page.getByText('Copied').waitFor();
    const copied = (await page.evaluate(() => navigator.clipboard.readText())).split('\n');
    assert.ok(copied.length > 1);
    for (const value of copied) {
      const name = value.slice(0, 8);
      await page.getByRole('cell', { name }).first().waitFor();
    }
    await page.locator('main .obs button').first().click();
    await page.getByRole('dialog').getByTitle('no verdicts. Missing scope: Enrich:Read').waitFor();
  });
});

test('people: a protected change asks for the password once', async () => {
  await stage.visit({ at: 'people' }, async page => {
    stage.mock.world.faults.confirm = true;
    await page.getByRole('button', { name: 'Add a user' }).click();
    await page.getByLabel('Name').fill('night shift');
    await page.getByLabel('Password').fill('a long enough one');
    await page.getByRole('button', { name: 'Add', exact: true }).click();
    await page.getByLabel('Password for admin').fill('correct horse');
    await page.getByRole('button', { name: 'Continue' }).click();
    await page.getByText('night shift can now sign in.').waitFor();
    await page.getByRole('cell', { name: 'night shift', exact: true }).waitFor();
  });
});

test('a report says that an upgrade is still indexing, until it has ended', async () => {
  await stage.visit({ at: 'reports' }, async page => {
    const { status } = stage.mock.world;
    status.freshness = { ...status.freshness, notes: [note('records_reindexing')] };
    await page.reload();
    await page.getByText(/has not indexed all older records/).waitFor();
    status.freshness = { ...status.freshness, notes: [] };
    await page.getByRole('link', { name: 'Recipients' }).click();
    await page.getByText(/has not indexed all older records/).waitFor({ state: 'detached' });
  });
});

test('a report says what is not stored, and how many messages may count twice', async () => {
  await stage.visit({ at: 'reports' }, async page => {
    const { status } = stage.mock.world;
    const before = status.freshness;
    status.freshness = {
      ...before,
      notes: [note('lacks_tls_out'), note('lone_scans', { name: 'messages', count: 12 })],
    };
    await page.reload();
    await page.getByText(/TLS of some deliveries is not stored/).waitFor();
    await page.getByText(/12 messages are known only from a scanner's log/).waitFor();
    status.freshness = before;
    await page.getByRole('link', { name: 'Recipients' }).click();
    await page.getByText(/not_stored/).waitFor({ state: 'detached' });
  });
});

test('who is affected says that older clicks have been deleted', async () => {
  await stage.visit({ at: 'messages?q=invoice-portal.example&view=affected' }, async page => {
    const { status } = stage.mock.world;
    status.freshness = {
      ...status.freshness,
      notes: [note('web_deleted', { name: 'before', at: '2026-01-02T03:04:05.000Z' })],
    };
    await page.reload();
    await page.getByText(/^muster has deleted web requests from before .*\d/).waitFor();
    await page.getByRole('link', { name: 'Cases' }).click();
    await page.getByText(/has deleted/).waitFor({ state: 'detached' });
  });
});

test('anybody changes their own password', async () => {
  await stage.visit({ who: 'helpdesk' }, async page => {
    await page.getByRole('button', { name: /account and settings for helpdesk/ }).click();
    await page.getByRole('menuitem', { name: 'Change password …' }).click();
    await page.getByLabel('Password', { exact: true }).fill('another long one');
    await page.keyboard.press('Enter');
    await page.getByText('The password for helpdesk was changed.').waitFor();
  });
});
