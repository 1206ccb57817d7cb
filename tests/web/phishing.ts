/*
 * The browser's part of deploy/demo-phishing --page: an analyst drops a reported mail on the page, contains its campaign,
 * blocks its domain in the cloud, closes the case, and saves the report.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { complaints, openBrowser, visit } from './browser';
import { dropFile } from './dropping';

const PATIENCE_MS = 120_000;

const [address = '', name = '', domain = '', folder = ''] = process.argv.slice(2);
const browser = await openBrowser();
try {
  const page = await visit(browser, address, '');
  const dialog = page.locator('dialog').first();
  let steps = 0;
  const shown = async (what: string) => {
    steps += 1;
    const path = `${folder}/${steps}.png`;
    await page.mouse.move(0, 0);
    await page.screenshot({ path });
    process.stdout.write(`${path}  ${what}\n`);
  };
  page.setDefaultTimeout(PATIENCE_MS);
  await page.getByLabel('Name').fill(name);
  await page.getByLabel('Password').fill(process.env.MUSTER_PASSWORD ?? '');
  await page.keyboard.press('Enter');

  await page.locator('.pages').getByRole('link', { name: 'Reports' }).click();
  await page.getByRole('main').locator('table').first().waitFor();
  await shown('the reports show the mail flow');

  await dropFile(page, readFileSync(`${folder}/reported.eml`, 'utf8'));
  await page.getByRole('region', { name: 'Campaign of 12 messages' }).waitFor();
  await shown('the mail is dropped: its campaign, who received it, and who clicked');

  await page.getByRole('button', { name: 'Contain the campaign' }).click();
  await dialog.getByLabel('Delete 4 held copies').waitFor();
  await dialog.getByRole('button', { name: 'Phishing' }).click();
  await shown('the page shows what it would do');

  await dialog.getByRole('button', { name: 'Contain', exact: true }).click();
  /* The password is not asked for again soon after signing in. */
  const done = dialog.getByText(/(\d+) of \1 actions completed/);
  await done.or(page.getByLabel('Password for')).waitFor();
  if (!(await done.isVisible())) {
    await page.getByLabel('Password for').fill(process.env.MUSTER_PASSWORD ?? '');
    await page.keyboard.press('Enter');
    await done.waitFor();
  }
  await shown('the sender and the link are on the blocklist, and the held copies are deleted');

  await dialog.getByRole('link', { name: 'Open the case' }).click();
  await page
    .getByRole('main')
    .getByRole('button', { name: `Pivot menu for ${domain}` })
    .first()
    .click();
  await page.getByRole('button', { name: /Block this domain/ }).waitFor();
  await shown('the pivot menu has the verdict and the actions');

  await page.getByRole('button', { name: /Block this domain/ }).click();
  await dialog.getByLabel('Reason').fill('Phishing');
  await page.getByRole('button', { name: 'Block this domain', exact: true }).click();
  await page.getByText('Umbrella: “Block this domain” completed.').waitFor();
  await shown('from the case, the domain is blocked in the cloud, too');

  await page
    .getByRole('main')
    .getByRole('button', { name: /^Close/ })
    .click();
  await page.getByRole('button', { name: /^Reopen/ }).waitFor();
  await page.getByRole('link', { name: 'Report', exact: true }).click();
  const download = page.waitForEvent('download');
  await page.getByRole('button', { name: 'Download as Markdown' }).click();
  await (await download).saveAs(`${folder}/report.md`);
  await shown('the report');
  assert.deepEqual(complaints.get(page), []);
} finally {
  await browser.close();
}
