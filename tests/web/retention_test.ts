/*
 * Deleting from the page: nothing goes before its figures were shown, agreed to, and the password given.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Page } from 'playwright-core';
import { hands } from './hands';
import { stage } from './harness';

const waiting = { at: 'system/retention', state: 'deleting waits' };

const settingsSaved = () => stage.calls('retention.set').filter(params => !params.trial).length;

async function keepMailFor(page: Page, days: string): Promise<void> {
  await page.getByRole('button', { name: 'Change Retention: Mail' }).click();
  await page.getByLabel('Days').fill(days);
  await page.keyboard.press('Enter');
}

async function givePassword(page: Page): Promise<void> {
  await page.getByLabel('Password for admin').fill('correct horse');
  await page.getByRole('button', { name: 'Continue' }).click();
}

for (const { name: by, press } of hands) {
  test(`retention: a waiting problem leads to its plan, which is confirmed with the password, by ${by}`, async () => {
    await stage.visit({ ...waiting, at: 'overview' }, async page => {
      stage.mock.world.faults.confirm = true;
      const links = page.getByRole('link', { name: 'Show what is due' });
      assert.equal(await links.count(), 2);
      await press(links.first());
      const row = page.getByRole('row', { name: /^Mail waits for confirmation 2,440,000 .* Older than 90 days/ });
      await press(row.getByRole('button', { name: 'Review' }));
      await page.getByText('Mail: 2,440,000 records').waitFor();
      await page.getByText('Check the leader’s clock before you delete them.').waitFor();
      await press(page.getByRole('button', { name: 'Delete the records' }));
      await page.getByLabel('Password for admin').waitFor();
      assert.equal(stage.mock.world.plans?.length, 4);
      await givePassword(page);
      await row.waitFor({ state: 'detached' });
      await page.getByRole('button', { name: 'Deletion log' }).click();
      await page.getByRole('row', { name: /Mail Older than the retention .* admin 2,440,000 2,440,000$/ }).waitFor();
    });
  });
}

test('retention: the plans of a limit are estimates, and are shown and confirmed together', async () => {
  await stage.visit(waiting, async page => {
    await page.getByRole('row', { name: 'about 42,000' }).getByRole('button').click();
    await page.getByText('Blocked or harmful requests: about 42,000 records').waitFor();
    await page.getByText('Other web requests: about 1,500,000 records').waitFor();
    assert.equal(
      await page
        .getByRole('dialog')
        .getByText(/Mail:|clock/)
        .count(),
      0,
    );
    await page.getByRole('button', { name: 'Delete the records' }).click();
    await page.getByText('Confirmed. The records are being deleted.').waitFor();
    assert.deepEqual(stage.calls('retention.confirm'), [{ id: 'space' }]);
  });
});

test('retention: what is confirmed is what was shown, even if the plan has changed since', async () => {
  await stage.visit(waiting, async page => {
    await page.getByRole('button', { name: 'Review … Mail' }).click();
    const { world } = stage.mock;
    world.plans = world.plans?.map(plan => ({ ...plan, id: `later ${plan.id}`, records: 7 })) ?? [];
    await page.getByRole('button', { name: 'Delete the records' }).click();
    await page.getByText(/this request for a deletion is out of date/i).waitFor();
    await page.getByRole('button', { name: 'Cancel' }).click();
    await page.getByRole('row', { name: /^Mail waits for confirmation 7 / }).waitFor();
    assert.deepEqual(stage.calls('retention.confirm'), [{ id: 'mail' }]);
  });
});

test('retention: a viewer reads the plans and the whole log, and confirms nothing', async () => {
  await stage.visit({ ...waiting, who: 'helpdesk' }, async page => {
    await page.getByRole('row', { name: /^Other web requests 310 .* Older than 3 days/ }).waitFor();
    assert.equal(await page.locator('.plans button').count(), 0);
    await page.getByRole('button', { name: 'Deletion log' }).click();
    await page.getByRole('row', { name: /store’s size .* automatic 500,024 500,024 1,200 not exported/ }).waitFor();
    await page.getByRole('button', { name: 'Show more' }).click();
    await page.getByRole('row', { name: '500,001' }).waitFor();
    assert.equal(await page.locator('.deletion-log tbody tr').count(), 25);
    assert.equal(await page.getByRole('button', { name: 'Show more' }).count(), 0);
  });
});

test('retention: a shorter one is saved only once a password that has lapsed is given again', async () => {
  await stage.visit({ at: 'system/retention' }, async page => {
    stage.mock.world.faults.confirm = true;
    await keepMailFor(page, '30');
    await page.getByText('Mail: 1,240,000 records').waitFor();
    await page.getByText('Blocked or harmful requests: 93,000 records').waitFor();
    await page.getByText('This cannot be undone.').waitFor();
    assert.equal(settingsSaved(), 0);
    await page.getByRole('button', { name: 'Save and delete' }).click();
    await givePassword(page);
    await page.getByRole('row', { name: /^Mail 30 days/ }).waitFor();
  });
  await stage.visit({ at: 'messages?mid=1' }, page => page.getByText(/^In the cluster: Mail since/).waitFor());
});

test('retention: a longer one asks too, if it lets records go', async () => {
  await stage.visit(waiting, async page => {
    const { world } = stage.mock;
    world.plans = world.plans?.map(plan => ({ ...plan, waits: false })) ?? [];
    await keepMailFor(page, '365');
    await page.getByText('Mail: 2,440,000 records').waitFor();
    assert.equal(settingsSaved(), 0);
  });
});

test('retention: one that deletes nothing is saved at once, and a plan goes on waiting', async () => {
  await stage.visit(waiting, async page => {
    await keepMailFor(page, '365');
    await page.getByRole('row', { name: /^Mail 365 days/ }).waitFor();
    await page.getByRole('row', { name: /^Mail waits for confirmation/ }).waitFor();
  });
});

test('retention: without plans the days tell what goes, and an archive keeps it', async () => {
  await stage.visit({ at: 'system/retention' }, async page => {
    Object.assign(stage.mock.world, { hasArchive: true, makesNoPlans: true });
    await page.reload();
    await page.getByText('Searches continue in the archive.').waitFor();
    await keepMailFor(page, '30');
    await page.getByText('Mail: all records older than 30 days').waitFor();
    await page.getByText('The archive gets them first, and keeps them.').waitFor();
    assert.equal(settingsSaved(), 0);
  });
});

test('retention: what the archive will not take is not said to be kept there', async () => {
  await stage.visit(waiting, async page => {
    await page.route('**/call/retention.status', async route => {
      const status = await (await route.fetch()).json();
      await route.fulfill({ json: { ...status, has_archive: true, archive_from: status.plans[0].from } });
    });
    await page.reload();
    await page.getByRole('button', { name: 'Review … Mail' }).click();
    await page.getByText('Mail: 2,440,000 records').waitFor();
    assert.doesNotMatch(await page.getByRole('dialog').innerText(), /gets them first/);
  });
});
