/*
 * Alerts: from the Overview to the table, to the people and to "done"; and the watches.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { stage } from './harness';

test('alerts: the Overview has one line for them, and shows malware as a problem only below their level', async () => {
  await stage.visit({ at: 'overview' }, async page => {
    const what = 'malware was delivered to ann';
    const problems = [{ what, remedy: '', code: 'malware', values: [{ name: 'detail', text: what }] }];
    Object.assign(stage.mock.world.status, { level: 3, problems });
    await page.reload();
    await page.getByText(what).waitFor();
    Object.assign(stage.mock.world.status, { level: 4, open_alerts: 4 });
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

test('alerts: a row leads to its people, and is marked as done with a name', async () => {
  await stage.visit({ at: 'alerts' }, async page => {
    await page
      .getByRole('row', { name: /not delivered so far 9 messages · 給与明細の確認 <b>now<\/b>.* and others/ })
      .waitFor();
    const click = page.getByRole('row', { name: /login.pay-roll/ }).getByRole('link', { name: 'Who is affected?' });
    assert.doesNotMatch((await click.getAttribute('href')) ?? '', /class|from=/);
    await page.getByRole('row', { name: /40 messages · Guess/ }).waitFor();
    const row = page.getByRole('row', { name: /Malware was delivered 2 messages · terms.docm/ });
    await row.getByRole('link', { name: 'Who is affected?' }).click();
    await page.waitForURL(/view=affected/);
    assert.equal(new URLSearchParams(page.url().split('?')[1]).get('q'), 'verdict:malware class:mail');
    await page.goBack();
    await row.getByRole('button', { name: 'Done' }).click();
    await row.waitFor({ state: 'detached' });
    await page.getByRole('button', { name: 'Open 3' }).waitFor();
    await page.getByRole('button', { name: 'Done', pressed: false }).first().click();
    await row.getByText('admin').waitFor();
  });
});

test('alerts: watches are added and removed, but not by a viewer', async () => {
  await stage.visit({ at: 'alerts' }, async page => {
    const dialog = page.getByRole('dialog');
    await page.getByRole('button', { name: 'Add a watch' }).click();
    await dialog.getByLabel('Name').fill('Feed');
    await dialog.getByLabel('What to watch').selectOption('list');
    await dialog.getByRole('textbox', { name: 'Indicators' }).fill('evil.example\n192.0.2.7');
    await dialog.getByRole('button', { name: 'Add', exact: true }).click();
    const row = page.getByRole('row', { name: /Feed 2 indicators/ });
    await row.getByRole('button', { name: 'Remove' }).click();
    await dialog.getByRole('button', { name: 'Remove', exact: true }).click();
    await row.waitFor({ state: 'detached' });
    assert.equal(stage.calls('watch.add')[0]?.indicators, 'evil.example\n192.0.2.7');
  });
  await stage.visit({ at: 'alerts', who: 'helpdesk', language: 'ja' }, async page => {
    await page.getByRole('row', { name: /マルウェアが配信されました/ }).waitFor();
    await page.getByRole('row', { name: /インジケーター 200 件/ }).waitFor();
    assert.equal(await page.getByRole('button', { name: /対応済みにする|ウォッチを追加|削除/ }).count(), 0);
  });
});
