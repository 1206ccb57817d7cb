/*
 * What stands beside an answer that is incomplete.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { stage } from './harness';
import { note } from './mock/notes';

test('a ranking that is not proven says so', async () => {
  await stage.visit({ who: 'analyst', at: 'reports/senders' }, async page => {
    await page.getByRole('columnheader', { name: 'sender domain' }).waitFor();
    assert.equal(await page.getByText('This ranking is approximate').count(), 0);
    await page.getByRole('button', { name: 'IP address' }).click();
    await page.getByText('This ranking is approximate').waitFor();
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

test('the access log names a node whose entries are missing', async () => {
  await stage.visit({ at: 'audit/access' }, page => page.getByText(/The entries of mx3 are missing/).waitFor());
});
