/*
 * The browser's part of deploy/demo-phishing --page: an analyst pastes a reported mail and blocks its domain
 * and lists its sender.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { complaints, openBrowser, visit } from './browser';

const PATIENCE_MS = 120_000;

const [address = '', name = '', domain = '', folder = ''] = process.argv.slice(2);
const browser = await openBrowser();
try {
  const page = await visit(browser, address, '');
  const casebook = page.getByRole('complementary', { name: 'Casebook' });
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

  await page.getByRole('button', { name: 'Casebook' }).click();
  await casebook.getByRole('textbox').fill(readFileSync(`${folder}/mail.txt`, 'utf8'));
  const add = casebook.getByRole('button', { name: 'Add 3 observables' });
  await add.waitFor();
  await shown('the email is pasted into the casebook');

  await add.click();
  await casebook.getByRole('link', { name: 'Investigate this case' }).waitFor();
  await page.getByRole('button', { name: 'Undo' }).locator('+ button').click();
  await page.keyboard.press('/');
  await page.keyboard.insertText(domain);
  await page.keyboard.press('Enter');
  await page.getByText('12 found, newest first').waitFor();
  await shown('a search shows who else received it');

  const menu = casebook.getByRole('button', { name: `Pivot menu for ${domain}` });
  const block = page.getByRole('button', { name: /Block this domain/ });
  await menu.click();
  await block.waitFor();
  /* A menu does not grow when the cloud's answers come. Opened again, it fits without scrolling. */
  await page.keyboard.press('Escape');
  await menu.click();
  await block.waitFor();
  await shown('the pivot menu has verdicts, links and actions');

  await block.click();
  await page.getByText(/Seen in 12 messages/).waitFor();
  await shown('the page asks before it blocks');

  await page.getByRole('button', { name: 'Block this domain', exact: true }).click();
  await page.getByText('Umbrella: “Block this domain” completed.').waitFor();
  await shown('the domain is blocked');

  await page.locator('a.row-link').first().click();
  await page.getByRole('button', { name: `Pivot menu for billing@${domain}` }).click();
  await page.getByRole('button', { name: 'List this sender …', exact: true }).click();
  await page.getByRole('button', { name: 'List this sender', exact: true }).click();
  await page.getByText('Listed on these gateways:').waitFor();
  await shown('the sender is listed on all gateways');
  assert.deepEqual(complaints.get(page), []);
} finally {
  await browser.close();
}
