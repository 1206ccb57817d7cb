/*
 * What the page says when something is missing: every row of the design's table.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Page } from 'playwright-core';
import type { Credential, Registration } from '../../client/web/page/src/wire/types';
import { until } from './browser';
import { atRest } from './hands';
import { stage } from './harness';
import { wave } from './mock/mail';
import type { Sketch } from './mock/sketch';
import { client } from './mock/world';
import { isAtRest } from './still';

/* Change the mock's world, and open the page of the cloud service in it. */
async function openCloud(page: Page, registration: Sketch<Registration>, clients?: Credential[]): Promise<void> {
  Object.assign(stage.mock.world.status.registration, registration);
  stage.mock.world.clients = clients ?? stage.mock.world.clients;
  await page.reload();
  await page.getByRole('link', { name: 'Cloud service' }).click();
}

const inDialog = (page: Page, name: string) => page.getByRole('dialog').getByRole('button', { name, exact: true });

test('the refusal of a server goes when another is chosen, and a host that was skipped is named', async () => {
  await stage.visit({ state: 'fresh cluster', at: 'cloud' }, async page => {
    const server = page.getByLabel('Cisco XDR (Threat Response) server');
    const refusal = { status: 400, json: { code: 3, message: 'APJC takes no appliances' } };
    const findings = [
      { group: 'cloud', subject: 'visibility', verdict: 'ok', code: 'ok' },
      { group: 'cloud', subject: 'SSE host', verdict: 'ok', code: 'skipped' },
    ];
    await page.route('**/registration.enable', route => route.fulfill(refusal), { times: 1 });
    await page.route('**/node.check', route => route.fulfill({ json: { name: 'mx1', findings } }));
    try {
      await server.selectOption('APJC');
      await page.getByRole('button', { name: 'Enable' }).click();
      await page.getByText('APJC takes no appliances').waitFor();
      await server.selectOption('EUROPE');
      await page.getByText('APJC takes no appliances').waitFor({ state: 'detached' });
      await page.getByRole('button', { name: 'Enable' }).click();
      await page.getByText('Not checked: SSE host').waitFor();
      await page.getByText(/^1 checks? passed/).waitFor();
    } finally {
      await page.unrouteAll();
    }
  });
});

test('a registration whose machine is lost, or that is stuck, can be forgotten', async () => {
  for (const change of [{ lost: true }, { state: 'deregistering' }, { state: 'registering' }] as const) {
    await stage.visit({}, async page => {
      await openCloud(page, { through: 'connector', ...change });
      await page.getByRole('button', { name: 'Abandon the registration' }).click();
      await inDialog(page, 'Abandon').click();
      await until('it is forgotten', async () => stage.calls('registration.deregister').length > 0);
      assert.deepEqual(stage.calls('registration.deregister')[0], { mode: 'machine', forget: true });
    });
  }
});

test('a registration that is recorded for a server is corrected with one button', async () => {
  await stage.visit({}, async page => {
    const appliances = [{ name: 'esa1', serial: 'GW-1', suggested: true }];
    await openCloud(page, { through: 'appliance', misplaced: true, appliances });
    await page.getByRole('button', { name: 'Correct the record' }).click();
    await until('it is corrected', async () => stage.calls('registration.register').length > 0);
    assert.deepEqual(stage.calls('registration.register')[0], {
      appliance: 'GW-1',
      mode: 'machine',
      deadline_ms: 30_000,
    });
  });
});

test('the steps are whole sentences before an appliance is chosen by its serial number', async () => {
  await stage.visit({ state: 'not registered' }, async page => {
    await openCloud(page, { state: 'enabled', region: 'EUROPE', through: 'appliance', appliances: [] });
    await page.getByLabel('The appliance shows that it is registered').check();
    assert.equal(
      await page.getByRole('button', { name: 'Register', exact: true }).getAttribute('aria-disabled'),
      'true',
    );
    await page.getByText('must let the appliance reach').waitFor();
    await page.getByText('Register the appliance in its web interface').waitFor();

    await page.getByLabel('Serial number', { exact: true }).fill(' 564D-NEW ');
    await page.getByRole('button', { name: 'Register', exact: true }).click();
    await until('it is sent', async () => stage.calls('registration.register').length > 0);
    assert.deepEqual(stage.calls('registration.register'), [
      { appliance: '564D-NEW', mode: 'machine', deadline_ms: 30_000 },
    ]);
  });
});

test('the refusal of a second registration names the first', async () => {
  await stage.visit({ state: 'not registered' }, async page => {
    const appliances: Sketch<Registration['appliances']> = [
      { name: 'esa1', serial: 'GW-1', registration: 'registered', suggested: true },
      { name: 'esa2', serial: 'GW-2', registration: 'registered' },
    ];
    const json = { code: 159, refusal: 'second_registration', message: '[second_registration] Refused.' };
    await page.route('**/registration.register', route => route.fulfill({ status: 409, json }), { times: 1 });
    await openCloud(page, { through: 'appliance', appliances });
    await page.getByRole('checkbox').check();
    await page.getByRole('button', { name: 'Register', exact: true }).click();
    await page.getByText('Already registered: esa2.').waitFor();
  });
});

test('an appliance that was deregistered is not shown as registered', async () => {
  await stage.visit({}, async page => {
    await openCloud(page, { state: 'enabled', through: 'appliance', appliance: 'esa1', verified: 'gone' });
    await page.getByRole('button', { name: 'Record the deregistration' }).waitFor();
    await page.getByRole('link', { name: 'Overview' }).click();
    await page.getByRole('link', { name: 'Cisco XDR Not registered' }).click();
    await page.getByText('esa1 was deregistered in its own interface.').waitFor();
  });
});

test('what may be left in the cloud is shown until the registration is compared with the portal', async () => {
  await stage.visit({}, async page => {
    const leftovers: Sketch<Registration['leftovers']> = [
      { through: 'connector', region: 'EUROPE', machine: 'mx3', serial: 'S-3' },
    ];
    await openCloud(page, { epoch: 7, outdated: true, leftovers });
    await page.getByText('registration of mx3 (serial S-3, Europe) may still be').waitFor();
    await page.getByText('may have missed a registration').waitFor();
    await page.getByRole('button', { name: 'Mark as compared' }).click();
    await inDialog(page, 'Mark as compared').click();
    await page.getByText('may have missed a registration').waitFor({ state: 'detached' });
    assert.deepEqual(stage.calls('registration.confirm'), [{ epoch: 7 }]);
  });
});

test('an API client of another organisation is used only after a question, and what differs is named', async () => {
  await stage.visit({}, async page => {
    const features: Credential['features'] = [{ feature: 'pivot_menu', available: true, missing: '' }];
    await openCloud(page, { region: 'EUROPE' }, [
      client('main', { organisation: 'org-1' }),
      client('other', { organisation: 'org-2', region: 'AMERICAS', selected: false, features }),
    ]);
    await page.getByRole('cell', { name: 'Americas org-2' }).waitFor();
    await page
      .getByRole('row', { name: /^other/ })
      .getByRole('button')
      .click();
    await page.getByRole('menuitem', { name: 'Use' }).click();
    await inDialog(page, 'Change the organisation').click();
    await page.getByText('No longer available: casebook, export').waitFor();
    await page.getByText('set to Europe, but this API client sends the export and cases to Americas').waitFor();
    assert.deepEqual(stage.calls('credentials.select'), [
      { name: 'other' },
      { name: 'other', other_organisation: true },
    ]);
  });
});

test('while an answer is awaited what stood there stays, under a thin line', async () => {
  await stage.visit({ at: 'messages' }, async page => {
    const release = stage.mock.hold(/^records\./);
    await page.getByRole('button', { name: 'Show more' }).click();
    await page.locator('.slow').waitFor({ state: 'attached' });
    assert.equal(await page.locator('a.row-link').count(), 100);
    release();
    await page.locator('a.row-link').nth(100).waitFor();
    await page.locator('.slow').waitFor({ state: 'detached' });
  });
});

test('with a slow cloud the pivot menu opens at once, and a module that failed is named', async () => {
  await stage.visit({ state: 'a module fails', who: 'analyst', at: 'reports' }, async page => {
    const release = stage.mock.hold(/^pivot\./);
    await page
      .getByRole('button', { name: `Pivot menu for ${wave.domain}` })
      .first()
      .click();
    await page.getByRole('button', { name: 'Add to current case' }).waitFor();
    await page.getByText('Querying modules …').waitFor();
    const before = await page.getByRole('button', { name: 'Add to current case' }).boundingBox();
    release();
    await page.getByText('VirusTotal did not respond').waitFor();
    const after = await page.getByRole('button', { name: 'Add to current case' }).boundingBox();
    assert.equal(after?.y, before?.y, 'nothing moves under the pointer');
    await page.getByRole('link', { name: /Talos Intelligence/ }).waitFor();
  });
});

test('a page at rest has asked for the verdicts of what has just come into sight', async () => {
  const at = 'reports/senders?from=2026-12-11T00:00Z&until=2026-12-18T08:00Z';
  await stage.visit({ who: 'analyst', at, height: 200 }, async page => {
    assert.deepEqual(stage.calls('pivot.verdicts'), []);
    const wasAtRest = await page.evaluate(`scrollTo(0, document.body.scrollHeight), (${isAtRest})()`);
    assert.equal(wasAtRest, false);
    await atRest(page);
    assert.notDeepEqual(stage.calls('pivot.verdicts'), []);
  });
});

test('a heartbeat shows what was changed in a terminal: users and API clients', async () => {
  await stage.visit({ at: 'people' }, async page => {
    const { operators, clients } = stage.mock.world;
    const [inUse] = clients;
    assert.ok(inUse);
    operators.push({ name: 'night shift', role: 'viewer', fingerprint: '', not_after: null, web: true, factor: false });
    inUse.name = 'renewed';
    await until('the page listens', () => stage.mock.beat());
    await page.getByRole('cell', { name: 'night shift', exact: true }).waitFor();
    await page.getByRole('link', { name: 'Cloud service' }).click();
    await page.getByRole('cell', { name: 'renewed in use' }).waitFor();
  });
});

test('a page that is left open asks for no verdicts and no reports again', async () => {
  const at = 'reports/senders?from=2026-12-11T00:00Z&until=2026-12-18T08:00Z';
  await stage.visit({ who: 'analyst', at }, async page => {
    assert.notDeepEqual(stage.calls('pivot.verdicts'), []);
    const costly = () => stage.mock.calls.filter(call => /^(pivot|report)\./.test(call.method)).length;
    const [before, listed] = [costly(), stage.calls('credentials.list').length];
    await page.evaluate(() => {
      still.at += 6 * 60_000;
    });
    await until('the page listens', () => stage.mock.beat());
    await until('the API clients are read again', () => stage.calls('credentials.list').length > listed);
    await atRest(page);
    assert.equal(costly(), before);
  });
});

test('with the quota used up the page says until when, and does not call anything unknown', async () => {
  await stage.visit({ state: 'quota used up', who: 'analyst', at: 'reports' }, async page => {
    await page
      .getByText(/no new verdicts until \d\d:\d\d/)
      .first()
      .waitFor();
    assert.equal(await page.getByText('Unknown', { exact: true }).count(), 0);
    await page.getByRole('link', { name: 'Cases' }).click();
    await page.getByRole('link', { name: 'Invoice phishing, 18 Dec' }).click();
    await page.getByText(/will be saved to Cisco XDR at \d\d:\d\d/).waitFor();
  });
});

test('a change of leader is waited out, without an error', async () => {
  await stage.visit({ at: 'system/export' }, async page => {
    await page.getByRole('button', { name: 'Pause export' }).click();
    await atRest(page);
    stage.mock.world.faults.leaderless = 3;
    await page.getByRole('dialog').getByRole('button', { name: 'Pause export' }).click();
    await page.getByRole('button', { name: 'Resume export' }).waitFor();
    assert.ok(stage.calls('export.pause').length > 1);
  });
});

test('when no leader is found within 5 s the page says so', async () => {
  await stage.visit({ at: 'system/export' }, async page => {
    await page.getByRole('button', { name: 'Pause export' }).click();
    await atRest(page);
    stage.mock.world.faults.leaderless = Number.POSITIVE_INFINITY;
    await page.getByRole('dialog').getByRole('button', { name: 'Pause export' }).click();
    await until('it was tried', () => stage.calls('export.pause').length > 0);
    await page.evaluate(() => {
      still.at += 6000;
    });
    await page
      .getByRole('dialog')
      .getByText(/The leader cannot be reached/)
      .waitFor();
  });
});

test('without a quorum all can be read, as of when, and what changes things is off with the reason', async () => {
  await stage.visit({ state: 'no quorum' }, async page => {
    await page.getByText(/Unreachable: mx2, mx3. Showing data from mx1 as of \d\d:\d\d/).waitFor();
    await page.getByText(/^as of \d\d:\d\d$/).waitFor();
    await page.getByRole('link', { name: 'Export Waiting' }).click();
    const button = page.getByRole('button', { name: 'Pause export' });
    await until('it is off', async () => (await button.getAttribute('aria-disabled')) === 'true');
    assert.match((await button.getAttribute('title')) ?? '', /too few voters/);
    await page.getByRole('link', { name: 'Messages', exact: true }).click();
    await page.getByText(/\d+ found, newest first/).waitFor();
  });
});

test('a node that has never heard a leader does not show its data as current', async () => {
  await stage.visit({ state: 'no quorum' }, async page => {
    stage.mock.world.status.freshness.age_ms = null;
    await page.reload();
    await page.getByText(/Showing data from mx1 as of an unknown time/).waitFor();
    await page.getByText('as of an unknown time', { exact: true }).waitFor();
  });
});

test('while new mail is not being stored every page says so, and a retired appliance can be forgotten', async () => {
  await stage.visit({ at: 'system/appliances' }, async page => {
    await page.getByRole('row', { name: /wsa1.* Active .* Access .* 1,840 2\.5%/ }).waitFor();
    assert.equal(await page.getByText('New mail is not being stored.').count(), 0);
  });
  await stage.visit({ state: 'silent appliances' }, async page => {
    for (const name of ['Reports', 'Messages', 'Cases', 'Cloud service', 'System', 'Users', 'Audit log']) {
      await page.getByRole('navigation', { name: 'Pages' }).getByRole('link', { name }).click();
      await page.getByRole('alert').getByText('All appliances are silent.').waitFor();
    }
    await page.getByRole('link', { name: 'Show the problems' }).press('Enter');
    await page.getByRole('link', { name: 'System' }).click();
    await page.getByRole('navigation', { name: 'System' }).getByRole('link', { name: 'Appliances' }).click();
    await page.getByRole('row', { name: /esa1.* Silent .* 25 min/ }).waitFor();
    await page.getByRole('button', { name: 'Retire esa1.corp.test' }).press('Enter');
    await page.getByRole('dialog').getByRole('button', { name: 'Retire' }).press('Enter');
    await page.getByRole('row', { name: /esa1.* Silent/ }).waitFor({ state: 'detached' });
  });
});

test('when updates stop the time of the data takes the place of "up to date"', async () => {
  await stage.visit({ state: 'no updates' }, async page => {
    await page.getByText(/^up to date/).waitFor();
    await page.evaluate(() => {
      still.at += 40_000;
    });
    await page.getByText(/^as of \d\d:\d\d$/).waitFor();
  });
});

test('an answer that was lost is looked for under the same request id: one case, not two', async () => {
  await stage.visit({ who: 'analyst', at: 'cases' }, async page => {
    await page.getByRole('link', { name: 'Parcel notices, 11 Dec' }).waitFor();
    const before = stage.mock.world.cases.length;
    stage.mock.world.faults.loseAnswers = 1;
    await page.getByRole('button', { name: 'New case' }).click();
    await page.getByText(/^Created “Casebook /).waitFor();
    const ids = stage.calls('case.new').map(call => call.request_id);
    assert.equal(ids.length, 2);
    assert.equal(ids[0], ids[1]);
    assert.equal(stage.mock.world.cases.length, before + 1);
  });
});

test('an action whose outcome is unknown says so, and is not tried again', async () => {
  await stage.visit({ who: 'analyst', at: 'reports' }, async page => {
    stage.mock.world.faults.actions = 'unknown';
    await page
      .getByRole('button', { name: `Pivot menu for ${wave.domain}` })
      .first()
      .click();
    await page.getByRole('button', { name: /Block this domain/ }).click();
    await page.getByLabel('Reason').fill('Phishing');
    await page.getByRole('button', { name: 'Block this domain', exact: true }).click();
    await page.getByText('is unknown. Check in Umbrella').waitFor();
    assert.equal(stage.calls('pivot.act').length, 1);
  });
});

test('when the session is over the password is asked above the page, and the note is sent after it', async () => {
  await stage.visit({ who: 'analyst', at: 'cases/b7a4f6d9-1f0c-4c1e-9d5e-8e0b7a529031' }, async page => {
    await page.getByRole('textbox', { name: 'Write a note' }).fill('An hour of thought.');
    await atRest(page);
    stage.mock.endSessions();
    await page.keyboard.press('Enter');
    await page.getByRole('heading', { name: 'Your session has expired' }).waitFor();
    await page.getByLabel('Password for analyst').fill('wrong');
    await page.keyboard.press('Enter');
    await page.getByText('Incorrect name or password.').waitFor();
    await page.getByLabel('Password for analyst').fill('correct horse');
    await page.keyboard.press('Enter');
    await page.getByRole('heading', { name: 'Your session has expired' }).waitFor({ state: 'detached' });
    await until('the note is in the case', () =>
      Boolean(stage.mock.world.cases[0]?.notes.some(note => note.text === 'An hour of thought.')),
    );
  });
});

test('the page names the machine that serves it, whoever leads', async () => {
  await stage.visit({ state: 'led by another', at: 'system/members' }, async page => {
    await page.getByText('Connected to mx1').waitFor();
    await page.getByRole('button', { name: 'Actions for mx1' }).click();
    await page.getByRole('menuitem', { name: 'Make leader' }).waitFor();
    assert.equal(await page.getByRole('menuitem').count(), 1, 'it is not removed from here');
  });
});

test('a member that catches up shows the share, rate and time left of its transfer', async () => {
  await stage.visit({ state: 'led by another', at: 'system/members' }, async page => {
    const mib = 2 ** 20;
    const member = stage.mock.world.status.members.at(-1) ?? {};
    Object.assign(member, { catching_up: true });
    await page.reload();
    await page.getByText('preparing the state transfer').waitFor();
    Object.assign(member, { image_done: 512 * mib, image_size: 16384 * mib, image_rate: 32 * mib });
    await page.reload();
    await page.getByText('512.0 MiB of 16.0 GiB (3%)').waitFor();
    await page.getByText('32.0 MiB/s, 8 min left').waitFor();
  });
});

test('a node has joined only when it is a member, also if a removed node had its name', async () => {
  await stage.visit({ state: 'led by another', at: 'system/members' }, async page => {
    const { members } = stage.mock.world.status;
    const node = members.at(-1) ?? {};
    const become = (change: object) => {
      Object.assign(node, change);
      stage.mock.moved('cluster');
    };
    Object.assign(node, { name: 'mx9', standing: 'removed' });
    await page.reload();
    await page.route('**/cluster.token.create', route => route.fulfill({ json: { token: 'muster2.x' } }), { times: 1 });
    await page.getByRole('button', { name: 'Add a node' }).click();
    await page.getByLabel('Node name').fill('mx9');
    await inDialog(page, 'Create join command').click();
    const dialog = page.getByRole('dialog');
    await dialog.getByText('Waiting for mx9').waitFor();
    become({ standing: 'joining', catching_up: true, image_done: 2 ** 20, image_size: 2 ** 22, image_rate: 2 ** 18 });
    await dialog.getByText('mx9 is joining').waitFor();
    await dialog.getByText('1.0 MiB of 4.0 MiB (25%)').waitFor();
    become({ standing: 'member', catching_up: false });
    await dialog.getByText('mx9 has joined the cluster.').waitFor();
    assert.doesNotMatch(await dialog.innerText(), /Run this|muster2/);
  });
});

test('what the cluster has no methods for is not shown, nor asked for', async () => {
  await stage.visit({ state: 'no casebook and reports', who: 'analyst' }, async page => {
    await page.getByRole('heading', { name: 'Messages' }).waitFor();
    await page.locator('a.row-link').first().click();
    await page.getByRole('heading', { name: 'Observables' }).waitFor();
    for (const name of ['Reports', 'Cases', 'Casebook', 'Add all', 'Add to current case']) {
      assert.equal(await page.getByText(name, { exact: true }).count(), 0, name);
    }
    await page
      .getByRole('button', { name: /^Pivot menu for .*@/ })
      .first()
      .click();
    await page.getByRole('button', { name: 'Show matching messages' }).waitFor();
    assert.deepEqual(
      stage.mock.calls.filter(call => stage.mock.world.faults.lacks.test(call.method)),
      [],
    );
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

test('a password that has lapsed is asked for once', async () => {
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

test('without a quorum an analyst is told on every page, too', async () => {
  await stage.visit({ who: 'analyst', state: 'no quorum', at: 'cases' }, page => page.locator('.health').waitFor());
});
