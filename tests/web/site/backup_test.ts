/*
 * System says when the last backup was saved. The Overview ends the pause after a restore.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { site } from './site';

const isPaused = async () => (await site.call('cluster.resume', { trial: true })).was_paused;

async function restore(): Promise<void> {
  await site.willChange();
  await site.call('export.omit', { omitted: 'subjects,web-urls' });
  await site.muster(['retention', 'set', 'mail', '90', '--yes']);
  await site.call('api.token.create', { name: 'enabled', role: 'monitor', days: 1 });
  await site.restore(await site.backUp());
}

test('backup: the last one and the key are shown, and so is their lack', async () => {
  await site.willChange();
  await site.visit({ at: 'system/backups' }, async page => {
    await page.getByText('No backup yet').waitFor();
    await page.getByText('No recovery key is saved').waitFor();
    await site.backUp();
    await page.getByText(/^Last backup .* \(mx1\)$/).waitFor();
    await page.getByText('A recovery key is saved').waitFor();
  });
});

test('backup: the kept ones are listed with what their last reading found', async () => {
  await site.willChange();
  await site.visit({ at: 'system/backups' }, async page => {
    await page.getByText('No backup yet').waitFor();
    const [older, newer] = await site.saveNights();
    const rows = page.getByRole('region', { name: 'Kept backups and copies' }).getByRole('row');
    await rows.nth(2).waitFor();
    assert.match(await rows.nth(1).innerText(), new RegExp(`good.*\\d:\\d\\d.*mx1.*${newer}`, 's'));
    assert.match(await rows.nth(2).innerText(), new RegExp(`damaged.*${older}`, 's'));
  });
});

test('backup: after a restore, the settings are shown before the cluster resumes', async () => {
  await restore();
  await site.visit({ at: 'overview' }, async page => {
    await page.getByRole('button', { name: 'Review and resume…' }).click();
    await page.getByRole('row', { name: 'Withheld subjects, URLs of web requests' }).waitFor();
    await page.getByRole('row', { name: 'Days of mail 90' }).waitFor();
    await page.getByRole('button', { name: 'Resume', exact: true }).click();
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    assert.ok(!(await isPaused()));
  });
});

test('backup: the dialog that resumes is Japanese throughout', async () => {
  await restore();
  await site.visit({ at: 'overview', language: 'ja' }, async page => {
    await page.getByRole('button', { name: '確認して再開…' }).click();
    const dialog = page.getByRole('dialog', { name: '復元後の再開' });
    await dialog.getByRole('row', { name: '送信しない項目 件名, Web リクエストの URL' }).waitFor();
    /* A name stays, even if it is one of muster’s words. */
    await dialog.getByRole('row', { name: 'トークン enabled' }).waitFor();
    const latin =
      (await dialog.innerText())
        .replace(/admin|analyst|viewer|helpdesk|main|mx\d|sma|[\da-f]{8}/g, '')
        .toLowerCase()
        .match(/[a-z_]+/g) ?? [];
    assert.deepEqual([...new Set(latin)].sort(), ['api', 'enabled', 'muster', 'url', 'web']);
    await dialog.getByRole('button', { name: '再開', exact: true }).click();
    await dialog.waitFor({ state: 'detached' });
    assert.ok(!(await isPaused()));
  });
});
