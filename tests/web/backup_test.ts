/*
 * System says when the last backup was saved, and what is missing. The Overview ends the pause after a restore.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { atRest } from './hands';
import { stage } from './harness';
import { sketch } from './mock/sketch';

test('backup: the last snapshot and the key are shown, and so is their lack', async () => {
  await stage.visit({ at: 'system/backups' }, async page => {
    await page.getByText(/^Last backup 9 .* ago \(mx1\)$/).waitFor();
    await page.getByText('A recovery key is saved').waitFor();
    stage.mock.world.status.backup = sketch({ state: 'none', key: 'none' });
    await page.reload();
    await page.getByText('No backup yet').waitFor();
    await page.getByText('No recovery key is saved').waitFor();
  });
});

test('backup: a host names its failed backup and its stopped service', async () => {
  await stage.visit({ at: 'system' }, async page => {
    const services = [
      { unit: 'muster-web', state: 'running' },
      { unit: 'muster-notify', state: 'stopped' },
    ];
    const member = stage.mock.world.status.members.find(one => one.name === 'mx2');
    Object.assign(member ?? {}, { host: { state: 'reported', services, backup_failed: true } });
    await page.reload();
    await page.getByRole('row', { name: 'mx2 muster-notify stopped failed' }).waitFor();
  });
});

test('backup: after a restore, the settings are shown before the cluster resumes', async () => {
  await stage.visit({ at: 'overview' }, async page => {
    stage.mock.world.status.problems = sketch([{ what: 'paused since a restore', remedy: '', topic: 'restored' }]);
    await page.reload();
    await page.getByRole('button', { name: 'Review and resume…' }).click();
    await page.getByRole('row', { name: 'Withheld subjects, URLs of web requests' }).waitFor();
    await page.getByRole('row', { name: 'Days of mail 90' }).waitFor();
    await page.getByRole('button', { name: 'Resume', exact: true }).click();
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    assert.deepEqual(stage.mock.world.status.problems, []);
  });
});

test('backup: the dialog that resumes is Japanese throughout', async () => {
  await stage.visit({ at: 'overview', language: 'ja' }, async page => {
    stage.mock.world.status.problems = sketch([
      { code: 'restored', what: 'English', remedy: 'English', topic: 'restored' },
    ]);
    await page.reload();
    await page.getByRole('button', { name: '確認して再開…' }).click();
    const dialog = page.getByRole('dialog', { name: '復元後の再開' });
    await dialog.getByRole('row', { name: '送信しない項目 件名, Web リクエストの URL' }).waitFor();
    /* The mock has a user called "enabled". */
    await dialog.getByRole('row', { name: 'ユーザー enabled' }).waitFor();
    const latin = (await dialog.innerText()).toLowerCase().match(/[a-z_]+/g) ?? [];
    assert.deepEqual([...new Set(latin)].sort(), ['api', 'enabled', 'muster', 'url', 'web']);
    await dialog.getByRole('button', { name: '再開', exact: true }).click();
    await dialog.waitFor({ state: 'detached' });
    assert.deepEqual(stage.mock.world.status.problems, []);
  });
});

test('backup: removing the last member that keeps the level says that there is no way back', async () => {
  await stage.visit({ at: 'members' }, async page => {
    const { members } = stage.mock.world.status;
    const holder = members.find(one => !one.self && !one.leader);
    const warning = page.getByRole('dialog').getByText('no node can go back');
    for (const level of [4, 3]) {
      for (const member of members) {
        member.level = member === holder ? 3 : level;
      }
      await page.reload();
      await page
        .getByRole('row', { name: holder?.name ?? '' })
        .getByRole('button')
        .click();
      await page.getByRole('menuitem', { name: /^Remove/ }).click();
      await page.getByRole('dialog').waitFor();
      await atRest(page);
      assert.equal(await warning.count(), level === 4 ? 1 : 0);
    }
  });
});
