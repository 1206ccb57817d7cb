/*
 * The page on a real cluster of one node, which tests/system/web/page_test.py has begun: every page, and the way of an
 * administrator from signing in to signing out. Nothing that the page asks for may be refused.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Browser, Page } from 'playwright-core';
import { complaints, openBrowser, until, visit } from './browser';

interface Cluster {
  at: string;
  name: string;
  password: string;
  sender: string;
  subject: string;
  domain: string;
  client: string;
  client_password: string;
}

const cluster = JSON.parse(process.env.MUSTER_CLUSTER ?? '{}') as Cluster;
let browser: Browser;
let page: Page;
const asked = new Set<object>();
const refused: string[] = [];

before(async () => {
  browser = await openBrowser();
  page = await visit(browser, cluster.at, '');
  page.on('request', request => request.url().includes('/call/') && asked.add(request));
  page.on('requestfinished', request => asked.delete(request));
  page.on('requestfailed', request => asked.delete(request));
  page.on('response', async response => {
    const noCaseYet = response.status() === 404 && response.url().endsWith('/case.show');
    if (response.status() >= 400 && response.url().includes('/call/') && !noCaseYet) {
      refused.push(`${response.status()} ${response.url()} ${response.request().postData()} ${await response.text()}`);
    }
  });
});

after(async () => {
  await browser?.close();
});

async function answered(): Promise<void> {
  await until('all is answered', () => asked.size === 0);
  assert.deepEqual([...refused, ...(complaints.get(page) ?? [])], []);
  assert.deepEqual(await page.getByRole('alert').filter({ hasText: /./ }).allTextContents(), []);
}

const open = (name: string) => page.getByRole('navigation', { name: 'Pages' }).getByRole('link', { name }).click();

test('an administrator signs in', async () => {
  await page.getByLabel('Name').fill(cluster.name);
  await page.getByLabel('Password').fill(cluster.password);
  await page.keyboard.press('Enter');
  await page.getByRole('heading', { name: 'Overview' }).waitFor();
  await answered();
});

test('every page is there, and all that it asks is answered', async () => {
  const names = await page.getByRole('navigation', { name: 'Pages' }).getByRole('link').allInnerTexts();
  assert.ok(names.length >= 6, names.join());
  for (const name of names) {
    await open(name);
    await page.locator('main h1').waitFor();
    await answered();
  }
});

test('a message is found by its sender, and tells what happened', async () => {
  await page.keyboard.press('/');
  await page.keyboard.insertText(cluster.sender);
  await page.keyboard.press('Enter');
  await page.getByRole('cell', { name: cluster.subject }).click();
  await page.getByRole('heading', { name: 'Timeline' }).waitFor();
  await answered();
  assert.equal(await page.getByRole('heading', { name: 'Message 4711' }).innerText(), 'Message 4711 on a');
});

test('a report names who sent it, and its number opens the message', async () => {
  await open('Reports');
  await page.getByRole('link', { name: 'Senders', exact: true }).click();
  const row = page.getByRole('row', { name: cluster.domain });
  await row.getByText(cluster.domain, { exact: true }).waitFor();
  await row.getByRole('link', { name: '1', exact: true }).last().click();
  await page.getByText('1 found, newest first').waitFor();
  await page.getByRole('cell', { name: cluster.subject }).waitFor();
  await answered();
});

test('a held message is released from its pivot menu, and leaves the list', async () => {
  await page.keyboard.press('/');
  await page.keyboard.press('ControlOrMeta+a');
  await page.keyboard.insertText('result:quarantined');
  await page.keyboard.press('Enter');
  await page.getByRole('button', { name: 'Pivot menu for Message 7 ' }).click();
  await page.getByRole('button', { name: 'Release from quarantine: Policy' }).click();
  await page.getByLabel('Reason').fill('asked for by Bob');
  await page.keyboard.press('Enter');
  await page
    .getByText(/^Released to /)
    .first()
    .waitFor();
  await page.getByRole('button', { name: 'Pivot menu for Message 7 ' }).waitFor({ state: 'detached' });
  await page.getByRole('button', { name: 'Pivot menu for Message 8 ' }).waitFor();
  await open('System');
  await page.getByRole('link', { name: 'Response actions' }).click();
  await page.getByText('Release message 8 (MID 7) in the quarantine Policy').waitFor();
  await answered();
});

test('the cluster is registered', async () => {
  await open('Cloud service');
  await page.getByRole('button', { name: 'Enable' }).click();
  await page.getByText('in the appliance’s web interface').waitFor();
  await page.getByLabel('The appliance shows that it is registered').check();
  await page.getByRole('button', { name: 'Register', exact: true }).click();
  await page.getByText('machine mode').waitFor();
  await answered();
});

test('an API client is added', async () => {
  await page.getByRole('button', { name: 'Add an API client' }).click();
  await page.getByLabel('Client ID').fill(cluster.client);
  await page.getByLabel('Client password').fill(cluster.client_password);
  await page.getByRole('button', { name: 'Authenticate' }).click();
  await page.getByRole('cell', { name: 'main in use' }).waitFor();
  await answered();
});

test('old mail waits until its figures are confirmed, and its deletion is logged', async () => {
  await open('Overview');
  await page.getByRole('link', { name: 'Show what is due' }).first().click();
  const plan = page.getByRole('row', { name: /^Mail waits for confirmation 600 .* Older than 365 days/ });
  await plan.getByRole('button', { name: 'Review' }).click();
  await page.getByText('Mail: 600 records').waitFor();
  await page.getByRole('button', { name: 'Delete the records' }).click();
  await plan.waitFor({ state: 'detached' });
  await page.getByRole('button', { name: 'Deletion log' }).click();
  await page.getByRole('row', { name: /Mail Older than the retention .* anna 600 600/ }).waitFor();
  await page.keyboard.press('Escape');
  await answered();
});

test('a shorter retention shows what it deletes, and asks', async () => {
  await page.getByRole('button', { name: 'Change Retention: Mail' }).click();
  await page.getByLabel('Days').fill('30');
  await page.keyboard.press('Enter');
  await page.getByText('Mail: 20 records').waitFor();
  await page.getByRole('button', { name: 'Save and delete' }).click();
  await page.getByRole('row', { name: /^Mail 30 days/ }).waitFor();
  await answered();
});

test('after signing out nobody is signed in', async () => {
  await page.getByRole('button', { name: /account and settings for/ }).click();
  await page.getByRole('menuitem', { name: 'Sign out' }).click();
  await page.getByLabel('Password').waitFor();
  const answer = await page.context().request.get(`${cluster.at}/api/v1/session`);
  assert.equal(answer.status(), 401);
});
