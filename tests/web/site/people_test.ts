/*
 * Users, their passwords and tokens, the directory, and the access log.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../browser';
import { hands } from '../hands';
import { heldPhishing } from './desk';
import { site } from './site';

test('people: who has no password is told how to get one, and a wrong one is refused without a reason', async () => {
  await site.willChange();
  await site.visit({ who: '' }, async page => {
    await page.getByText('muster user password').waitFor();
    await page.getByLabel('Name').fill('nobody');
    await page.getByLabel('Password').fill('guess');
    await page.keyboard.press('Enter');
    await page.getByText('Incorrect name or password.').waitFor();
    await page.getByLabel('Name').fill('admin');
    await page.getByLabel('Password').fill('correct horse');
    await page.keyboard.press('Enter');
    await page.getByRole('heading', { name: 'Overview' }).waitFor();
  });
});

test('people: a user is added, gets another role, and can sign in', async () => {
  await site.willChange();
  await site.visit({ at: 'people' }, async page => {
    await page.getByRole('button', { name: 'Add a user' }).click();
    await page.getByLabel('Name').fill('night shift');
    await page.getByLabel('Password').fill('correct horse');
    await page.getByRole('button', { name: 'Add', exact: true }).click();
    await page.getByText('night shift can now sign in.').waitFor();
    await page.getByRole('cell', { name: 'night shift', exact: true }).waitFor();
    await page.getByRole('row', { name: 'night shift' }).getByRole('button').click();
    await page.getByRole('menuitem', { name: 'Change role' }).click();
    await page.locator('dialog select').selectOption('operator');
    await page.getByRole('button', { name: 'Save' }).click();
    await page.getByRole('row', { name: 'night shift Operator' }).waitFor();
  });
  await site.visit({ who: 'night shift' }, page =>
    page.getByRole('button', { name: /settings for night shift/ }).waitFor(),
  );
});

test('people: demoting an administrator names what they have created, and revokes their API tokens', async () => {
  await site.willChange();
  await site.call('operator.add', { name: 'eve', role: 'admin', web: 'correct horse' });
  await site.visit({ who: 'eve', at: 'people' }, async page => {
    const post = (method: string, data: object) =>
      page.request.post(`${site.address}/api/v1/call/${method}`, { headers: { origin: site.address }, data });
    assert.ok((await post('api.token.create', { name: 'from-eve', role: 'admin' })).ok());
    assert.ok((await post('operator.add', { name: 'bob', role: 'viewer', web: 'correct horse' })).ok());
  });
  await site.visit({ at: 'people' }, async page => {
    await page.getByRole('button', { name: 'Actions for eve' }).click();
    await page.getByRole('menuitem', { name: 'Change role' }).click();
    await page.locator('dialog select').selectOption('viewer');
    await page.getByText('The password of the user bob').waitFor();
    await page.getByText('revokes the API token from-eve').waitFor();
    await page.getByRole('button', { name: 'Save' }).click();
    await page.getByRole('row', { name: 'eve Viewer' }).waitFor();
    await page.getByRole('cell', { name: 'from-eve' }).waitFor({ state: 'detached' });
  });
  assert.ok(!JSON.stringify(await site.call('api.token.list', {})).includes('from-eve'));
});

test('people: anybody changes their own password', async () => {
  await site.willChange();
  await site.visit({ who: 'helpdesk' }, async page => {
    await page.getByRole('button', { name: /account and settings for helpdesk/ }).click();
    await page.getByRole('menuitem', { name: 'Change password …' }).click();
    await page.getByLabel('Password', { exact: true }).fill('another long one');
    await page.keyboard.press('Enter');
    await page.getByText('The password for helpdesk was changed.').waitFor();
  });
});

test('people: an API token that has expired is marked', async () => {
  await site.willChange();
  await site.call('api.token.create', { name: 'prometheus', role: 'monitor', days: 1 });
  await site.passTime(2 * 86_400);
  await site.visit({ at: 'people' }, page => page.getByRole('cell', { name: 'prometheus expired' }).waitFor());
});

test('people: the page Users shows the groups of the directory', async () => {
  await site.willChange();
  await site.enableDirectory('Help desk');
  await site.visit({ who: 'admin', at: 'people' }, async page => {
    await page.getByRole('row', { name: /cn=Help desk.* Viewer/ }).waitFor();
  });
});

for (const { name: by, press, write } of hands) {
  test(`people: the access log says who looked at whose mail, by ${by}`, async () => {
    await site.willChange();
    const [{ mid, serial, recipient }] = await heldPhishing();
    await site.visit({ who: 'viewer', at: `messages?mid=${mid}&serial=${serial}` }, async page => {
      const post = (path: string, data: object) =>
        page.request.post(`${site.address}/api/v1/${path}`, { headers: { origin: site.address }, data });
      await page.locator('a.row-link').click();
      await page.getByRole('heading', { name: 'Timeline' }).waitFor();
      await post('call/records.search', { key: 'query', value: `to:${recipient} "<img src=x>"` });
      await post('call/records.search', { key: 'query', value: 'mid:1' });
      for (let other = 2; other <= 201; other++) {
        await site.call('records.search', { key: 'query', value: `mid:${other}` });
      }
      await post('session', { name: 'nobody', password: 'a wrong guess' });
    });
    await until(
      'the last entry is stored',
      async () => 'entries' in (await site.call('access.list', { action: 'refused' })),
    );
    await site.visit({ at: 'audit' }, async page => {
      await press(page.getByRole('link', { name: 'Access log' }));
      await page.getByRole('row', { name: /Unknown name Sign-in refused/ }).waitFor();
      await press(page.getByRole('button', { name: 'Older entries' }));
      await page.getByRole('cell', { name: 'mid:1', exact: true }).waitFor();
      await write(page.getByLabel('Address, MID or search text'), recipient);
      await page.keyboard.press('Enter');
      await page.getByRole('cell', { name: 'mid:1', exact: true }).waitFor({ state: 'detached' });
      await page.getByRole('row', { name: `viewer Opened mid:${mid}` }).waitFor();
      await page.getByRole('cell', { name: '<img src=x>' }).waitFor();
      assert.equal(await page.locator('.accesses tbody tr', { hasText: 'viewer' }).count(), 2);
      assert.equal(await page.locator('.accesses img').count(), 0);
    });
  });
}
