/*
 * An analyst removes a case's delivered mail and puts it back, on the node of tests/system/m365/m365_removal_page_test.py.
 * With MUSTER_PICTURES=FOLDER it also writes a picture of each step.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { findings } from './axe';
import { complaints, openBrowser, visit } from './browser';
import { watchWork } from './still';

const WORDS = {
  en: {
    offer: 'Remove from mailboxes',
    tick: 'Remove 13 delivered copies from their mailboxes',
    show: 'Show each mailbox',
    doubt: 'no whole Message-ID',
    reason: 'Reason',
    contain: 'Contain',
    removed: 'Removed: 12',
    undo: 'Put back',
    restored: 'Put back: 12',
    summary: 'Put 12 removed copies back',
  },
  ja: {
    offer: 'メールボックスから除去',
    tick: '配信済みのコピー 13 件をメールボックスから除去',
    show: 'メールボックスごとに表示',
    doubt: '完全な Message-ID',
    reason: '理由',
    contain: '封じ込める',
    removed: '除去済み: 12 件',
    undo: '元に戻す',
    restored: '元に戻し済み: 12 件',
    summary: '除去したメール 12 通を元に戻しました',
  },
};

const [at = '', name = '', password = ''] = process.argv.slice(2);
const browser = await openBrowser();
for (const language of ['en', 'ja'] as const) {
  const words = WORDS[language];
  const page = await visit(browser, `${at}/#/cases/1`, '', { language });
  await page.context().addInitScript(watchWork);
  await page.reload();
  const dialog = page.locator('dialog').first();
  const look = async (step: string) => {
    assert.deepEqual(await findings(page), []);
    if (process.env.MUSTER_PICTURES) {
      await page.screenshot({ path: `${process.env.MUSTER_PICTURES}/removal-${language}-${step}.png` });
    }
  };
  await page.locator('input').first().fill(name);
  await page.locator('input[type=password]').fill(password);
  await page.keyboard.press('Enter');

  await page.getByRole('button', { name: words.offer }).click();
  assert.equal(await dialog.getByLabel(words.tick).isChecked(), true);
  await dialog.getByText(words.show).click();
  await dialog.getByText(words.doubt).waitFor();
  await dialog.getByLabel(words.reason).fill('Phishing');
  await look('plan');
  await dialog.getByRole('button', { name: words.contain, exact: true }).click();
  const asked = page.locator('dialog input[type=password]');
  await dialog.getByText(words.removed).or(asked).waitFor();
  if (await asked.isVisible()) {
    await asked.fill(password);
    await asked.press('Enter');
  }
  await dialog.getByText(words.removed).waitFor();
  await dialog.getByText(words.doubt).waitFor();
  await look('result');
  await page.keyboard.press('Escape');
  await dialog.getByText(words.removed).waitFor({ state: 'detached' });

  await page.getByText(words.removed).waitFor();
  await page.getByText(words.doubt).waitFor();
  assert.equal(await page.locator('ul.tighter > li').count(), 10, 'a long list of results is cut');
  const mailboxes = page.locator('details.left', { hasText: 'cy@corp.example' });
  await mailboxes.locator('summary').click();
  await mailboxes.locator('li:first-child', { hasText: 'cy@corp.example' }).waitFor();
  await look('case');
  await page.getByRole('button', { name: words.undo }).click();
  await dialog.getByLabel(words.reason).fill('A mistake');
  await look('undo');
  await dialog.getByRole('button', { name: words.undo }).click();
  await page.getByText(words.restored).waitFor();
  await page.getByText(words.summary).waitFor();
  await page.getByText(words.doubt).waitFor();
  assert.deepEqual(complaints.get(page) ?? [], []);
}
await browser.close();
