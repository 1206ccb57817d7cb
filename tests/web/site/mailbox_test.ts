/*
 * Reported mail in a real Dovecot: from the form that connects it to a contained campaign.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Locator, Page } from 'playwright-core';
import { findings } from '../axe';
import { heldCopies, reportedMail, truePeople } from './campaign';
import { site } from './site';

/* The page asks for the password, unless the user has just signed in. */
async function completed(page: Page, result: Locator): Promise<void> {
  const password = page.getByLabel('Password for');
  await result.or(password).waitFor();
  if (await password.isVisible()) {
    await password.fill('correct horse');
    await password.press('Enter');
  }
  await result.waitFor();
}

test('mailbox: three clicks lead from the alert to a contained campaign', async () => {
  await site.willChange();
  const box = await site.startMailbox([
    reportedMail(),
    reportedMail(),
    'From: a@b.example\nSubject: <b>請求書</b>\n\n',
  ]);
  const people = await truePeople('file');
  const count = (said: string) => people.filter(([, outcome]) => outcome === said).length;
  const title = `Reported by 2 people; delivered to ${count('Received it')}; ${count('Clicked, and reached the site')} clicked`;
  await site.visit({ at: 'alerts' }, async page => {
    const dialog = page.locator('dialog').first();
    await page.getByRole('button', { name: 'Connect a mailbox' }).click();
    await dialog.getByLabel('Server').fill(box.url);
    await dialog.getByLabel('User or address').fill(box.user);
    await dialog.getByLabel('Password', { exact: true }).fill(box.password);
    await dialog.getByText('Folders, CA and proxy').click();
    await dialog.getByLabel('Certificate of a private CA').fill(box.ca);
    await dialog.getByRole('button', { name: 'Test the login' }).click();
    const question = page.getByRole('dialog', { name: 'Collect this mailbox?' });
    await completed(page, question.getByText(`The folder INBOX of ${box.user} holds 3 messages.`));
    await question.getByRole('button', { name: 'Cancel' }).click();
    assert.deepEqual(site.calls('mailbox.enable'), []);
    await dialog.getByRole('button', { name: 'Test the login' }).click();
    await question.getByRole('button', { name: 'Start collecting' }).click();
    await completed(page, page.getByRole('link', { name: title }));
    await page.getByRole('row', { name: /check by hand.*logs do not have this email.*<b>請求書<\/b>/ }).waitFor();
    assert.deepEqual(await findings(page), []);
  });
  await site.visit({ at: 'alerts', language: 'ja', width: 390 }, async page => {
    await page.getByRole('row', { name: /保存されているログにこのメールはありません/ }).waitFor();
  });
  await site.visit({ at: 'alerts', who: 'analyst' }, async page => {
    const dialog = page.locator('dialog').first();
    await page.getByRole('link', { name: title }).click();
    await page.getByRole('region', { name: 'People' }).waitFor();
    await page.goBack();

    await page.getByRole('link', { name: 'Contain the campaign' }).click();
    await dialog.getByRole('button', { name: 'Phishing' }).click();
    assert.deepEqual(site.calls('pivot.verdicts'), []);
    await dialog.getByRole('button', { name: 'Contain', exact: true }).click();
    await completed(page, dialog.getByText('5 of 5 actions completed.'));
    assert.deepEqual(await heldCopies(), []);
  });
  await site.muster(['mailbox', 'collect']);
  await site.visit({ at: 'cases/1', who: 'analyst' }, page => page.getByText('Reported by 2 people').waitFor());
});
