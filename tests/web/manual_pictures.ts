/*
 * The browser's part of tests/manual/pictures.py. Times are in UTC, as in the manual's examples.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { readFileSync } from 'node:fs';
import { openBrowser } from './browser';
import { dropFile } from './dropping';
import { atRest } from './hands';
import { watchWork } from './still';

const WIDTH = 1280;
const HEIGHT = 800;
const HEIGHT_MIN = 540;
const HEIGHT_MAX = 1100;

const [demo = '', now = '', folder = ''] = process.argv.slice(2);
const read = (name: string) => readFileSync(`${demo}/${name}`, 'utf8').trim();
const browser = await openBrowser();
const page = await browser.newPage({
  viewport: { width: WIDTH, height: HEIGHT },
  locale: 'en-GB',
  timezoneId: 'UTC',
  reducedMotion: 'reduce',
  ignoreHTTPSErrors: true,
});

async function open(route: string): Promise<void> {
  await page.goto('about:blank');
  await page.goto(`${read('web.url')}/#/${route}`);
  await page.locator('main *').first().waitFor();
  await atRest(page);
}

async function signIn(name: string): Promise<void> {
  const origin = read('web.url');
  const data = { name, password: read('admin.password') };
  await page.request.post(`${origin}/api/v1/session`, { headers: { origin }, data, failOnStatusCode: true });
}

/* A picture ends where the content does. With a dialog or a menu, it shows the window. */
async function save(name: string): Promise<void> {
  await page.mouse.move(0, 0);
  await atRest(page);
  const path = `${folder}/${name}.png`;
  const bottom = await page
    .locator('main *')
    .evaluateAll(all => Math.max(...all.map(one => one.getBoundingClientRect().bottom)));
  if (!(await page.locator('dialog[open], :popover-open').count())) {
    const height = Math.min(Math.max(Math.ceil(bottom) + 72, HEIGHT_MIN), HEIGHT_MAX);
    await page.setViewportSize({ width: WIDTH, height });
  }
  await page.screenshot({ path });
  await page.setViewportSize({ width: WIDTH, height: HEIGHT });
}

const routes = {
  overview: 'overview',
  report: 'reports?last=168',
  partners: 'reports/partners?last=168',
  month: 'reports/month?from=2026-10-01T00:00:00Z&until=2026-11-01T00:00:00Z',
  messages: 'messages?q=pay-roll.example',
  requests: 'messages?direction=web&q=pay-roll.example',
  quarantines: 'quarantines',
  members: 'system/members',
  appliances: 'system/appliances',
  retention: 'system/retention',
  backups: 'system/backups',
  export: 'system/export',
  people: 'people',
};

async function investigate(): Promise<void> {
  await open('triage');
  await dropFile(page, read('reported.eml'));
  await page.getByRole('region', { name: 'Campaign of 12 messages' }).waitFor();
  await save('triage');

  const dialog = page.locator('dialog').first();
  await page.getByRole('button', { name: 'Contain the campaign' }).click();
  await dialog.getByLabel('Delete 4 held copies').waitFor();
  await dialog.getByRole('button', { name: 'Phishing' }).click();
  await save('containment');
  await dialog.getByRole('button', { name: 'Contain', exact: true }).click();
  await dialog.getByText(/(\d+) of \1 actions completed/).waitFor();

  await open('cases/1');
  await save('case');
  await page.setViewportSize({ width: WIDTH, height: HEIGHT_MAX });
  await page.getByRole('main').getByRole('button', { name: 'Pivot menu for invoice-portal-1.example' }).first().click();
  await page.getByRole('button', { name: /Block this domain/ }).waitFor();
  await save('pivot-menu');
  await open('cases/1?view=report');
  await save('case-report');
}

try {
  await page.addInitScript(watchWork);
  await page.addInitScript(shift => {
    const realNow = Date.now;
    Date.now = () => realNow() + shift;
  }, Number(now) - Date.now());
  await signIn('desk');
  await open('');
  await page.locator('#desk-from input').fill('invoice-portal-1.example');
  await page.locator('#desk-to input').fill('ida.jansen@larkfield.example');
  await page.keyboard.press('Enter');
  await page.locator('.desk-message').first().waitFor();
  await save('helpdesk');

  await signIn('admin');
  for (const [name, route] of Object.entries(routes)) {
    await open(route);
    await save(name);
  }
  await open('messages?q=pay-roll.example result:quarantined');
  await page.locator('main tbody a').first().click();
  await save('message');
  await signIn('admin'); /* Soon after that, containing does not ask for the password. */
  await investigate();
} finally {
  await browser.close();
}
