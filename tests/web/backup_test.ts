/*
 * A backup that has failed, and the member whose removal ends the way back to an older release.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { atRest } from './hands';
import { stage } from './harness';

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

test('backup: removing the last member that keeps the level says that there is no way back', async () => {
  await stage.visit({ at: 'system/members' }, async page => {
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
