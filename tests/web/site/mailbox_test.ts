/*
 * Reported mail in a real Dovecot: from the form that connects it, through an accepted report, to a contained campaign.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Locator, Page } from 'playwright-core';
import { findings } from '../axe';
import { heldCopies, reportedMail, SUBJECT } from './campaign';
import { site } from './site';
import { reportOf } from './week';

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

test('mailbox: reports that the help desk has passed on are accepted, and their campaign is contained', async () => {
  await site.willChange();
  const box = await site.startMailbox([
    reportOf('desk1@larkfield.example', reportedMail()),
    reportOf('desk2@larkfield.example', reportedMail()),
    reportOf('ann@larkfield.example', 'From: a@b.example\nSubject: <b>請求書</b>\n\n'),
  ]);
  const row = (page: Page) => page.getByRole('row', { name: SUBJECT });
  await site.visit({ at: 'system/mailbox' }, async page => {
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
    await completed(page, page.getByRole('button', { name: 'Disconnect' }));
    await page.getByRole('link', { name: 'Alerts' }).click();
    await row(page).getByText('Not reported by a recipient').waitFor();
    await page.getByRole('row', { name: /<b>請求書<\/b> Check by hand/ }).waitFor();
    assert.deepEqual(await findings(page), []);
  });
  await site.visit({ at: 'alerts', language: 'ja', width: 390 }, async page => {
    await page.getByRole('link', { name: '請求書' }).click();
    await page.getByText(/保存されているログにこのメールはありません/).waitFor();
  });
  await site.visit({ at: 'alerts', who: 'analyst' }, async page => {
    const dialog = page.locator('dialog').first();
    await page.getByRole('link', { name: SUBJECT }).click();
    await page.getByText(/2 reports are not by a recipient: desk\d@larkfield.example, desk\d/).waitFor();
    await page.getByText(/nothing is preselected/).waitFor();
    await page.getByRole('button', { name: 'Accept the reports' }).click();
    await page.getByText(/^Reported by 2 people; delivered to/).waitFor();
    await page.getByText(/nothing is preselected/).waitFor({ state: 'detached' });

    await page.getByRole('button', { name: 'Contain the campaign' }).click();
    await dialog.getByRole('button', { name: 'Phishing' }).click();
    assert.deepEqual(site.calls('pivot.verdicts'), []);
    await dialog.getByRole('button', { name: 'Contain', exact: true }).click();
    await completed(page, dialog.getByText('5 of 5 actions completed.'));
    assert.deepEqual(await heldCopies(), []);
    await page.locator('table.reported').getByText(SUBJECT).waitFor({ state: 'detached' });
  });
  await site.muster(['mailbox', 'collect']);
  await site.visit({ at: 'cases/1', who: 'analyst' }, page => page.getByText('Reported by 2 people').waitFor());
});
