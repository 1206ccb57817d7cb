/*
 * The browser's part of tests/benchmarks/page_bench.py: times of the page on a real node, or pictures of it.
 *
 * A time runs, by the browser's clock, from the start of the navigation (or from the click) to the frame after the one
 * that shows the result. Each round has a new profile with an empty cache, and 10 ms of latency. A report is timed twice:
 * when the browser is started at its address, and when it is chosen in a page that is open.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { openBrowser, openTab, signIn, visit } from './browser';

const [address = '', folder] = process.argv.slice(2);
const ROUNDS = 5;
const HOUR_MS = 3_600_000;
const hour = (back: number) => new Date((Math.ceil(Date.now() / HOUR_MS) - back) * HOUR_MS).toISOString();
const month = `from=${hour(720)}&until=${hour(0)}`;

interface Task {
  at: string;
  shows: string;
  count: number;
  click?: string;
}

const report = (tab: string, tables: number, choices = ''): Task => ({
  at: `reports/${tab}?${month}${choices}`,
  shows: 'main table',
  count: tables,
});

const tasks: Record<string, Task> = {
  'first view': { at: 'overview', shows: '.health-line', count: 1 },
  '1,000 messages': { at: 'messages', click: 'Show more', shows: 'a.row-link', count: 1000 },
  'a month: mail flow with top senders and URLs': { at: `reports?${month}`, shows: '.rep table', count: 3 },
  'a month: senders': report('senders', 1),
  'a month: senders by IP address': report('senders', 1, '&by=ip'),
  'a month: senders by address, of all mail': report('senders', 1, '&by=sender&order=messages'),
  'a month: senders of all outgoing mail': report('senders', 1, '&order=messages&direction=outgoing'),
  'a month: recipients': report('recipients', 1),
  'a month: recipients of incoming mail': report('recipients', 1, '&direction=incoming'),
  'a month: threats': report('threats', 2),
  'a month: URLs': report('urls', 1),
  'a month: files': report('files', 1),
  'a month: web': report('web', 3),
};

/* Runs in the page; leaves the milliseconds, or the error that the page shows, in an attribute. */
function watch({ at, shows, count, isOpen }: Task & { isOpen: boolean }): void {
  let begun = 0;
  if (isOpen) {
    begun = performance.now();
    location.hash = `#/${at}`;
  }
  addEventListener(
    'click',
    event => {
      begun = event.timeStamp;
    },
    true,
  );
  const look = () => {
    const error = document.querySelector('.note.bad[role=alert]')?.textContent;
    const tell = () => document.body.setAttribute('data-took', error ?? String(performance.now() - begun));
    requestAnimationFrame(error || document.querySelectorAll(shows).length >= count ? tell : look);
  };
  look();
}

async function timed(page: Page, task: Task, isOpen: boolean): Promise<[string, number]> {
  await signIn(page, address, 'admin');
  const session = await page.context().newCDPSession(page);
  await session.send('Network.enable');
  await session.send('Network.emulateNetworkConditions', {
    offline: false,
    latency: 10,
    downloadThroughput: -1,
    uploadThroughput: -1,
  });
  if (isOpen) {
    await page.goto(`${address}/#/cases`);
    await page.locator('main .none').waitFor();
    await page.locator('.health').waitFor();
    await page.evaluate(watch, { ...task, isOpen });
  } else {
    await page.addInitScript(watch, { ...task, isOpen });
    await page.goto(`${address}/#/${task.at}`);
  }
  if (task.click) {
    await page.getByText(task.click).click();
  }
  const took = await page.locator('body[data-took]').getAttribute('data-took');
  const rows = await page.locator('tbody tr').count();
  await page.context().close();
  return [took ?? '', rows];
}

/* The median and the slowest time, and the fewest rows: a top list ends early when its time is up. */
async function timeRounds(task: Task, isOpen: boolean): Promise<[string, number]> {
  const said: string[] = [];
  let fewest = Number.POSITIVE_INFINITY;
  for (let round = 0; round < ROUNDS; round++) {
    const [took, rows] = await timed(await openTab(browser), task, isOpen);
    said.push(took);
    fewest = Math.min(fewest, rows);
  }
  const error = said.find(one => Number.isNaN(Number(one)));
  const times = said.map(one => Math.round(Number(one))).sort((a, b) => a - b);
  process.exitCode ||= error ? 1 : 0;
  return [error ? `failed: ${error}` : `${times[ROUNDS >> 1]} (${times.at(-1)})`, fewest];
}

async function printTimes(): Promise<void> {
  console.log(`| median of ${ROUNDS} (slowest), ms | rows | in an open page | with loading the page |`);
  console.log('|---|---:|---:|---:|');
  for (const [name, task] of Object.entries(tasks)) {
    const [inOpenPage] = task.at.startsWith('reports') ? await timeRounds(task, true) : [''];
    const [withLoading, rows] = await timeRounds(task, false);
    console.log(`| ${name} | ${rows} | ${inOpenPage} | ${withLoading} |`);
  }
}

async function takePictures(into: string): Promise<void> {
  const page = await visit(browser, address, 'admin');
  const open = (at: string) => () => page.goto(`${address}/#/${at}`);
  const click = (selector: string) => () => page.locator(selector).first().click();
  const steps = {
    month: open(`reports?${month}`),
    pivot: click('button.pivot'),
    casebook: click('[data-key=A]'),
    ...Object.fromEntries(
      ['senders', 'recipients', 'threats', 'urls', 'files', 'web'].map(tab => [tab, open(`reports/${tab}?${month}`)]),
    ),
    reports: open('reports'),
    messages: open('messages'),
    request: click('tr:has(.tag:text("Web")) a'),
    search: open('messages?class=threat'),
    message: click('a.row-link'),
    cases: open('cases'),
    case: click('main table a'),
    ...Object.fromEntries(['overview', 'cloud', 'system', 'people', 'audit'].map(name => [name, open(name)])),
  };
  for (const [name, step] of Object.entries(steps)) {
    await step();
    await page.waitForTimeout(1500); /* For the eye alone: verdicts come, charts take their width. */
    await page.locator('.slow').waitFor({ state: 'detached' });
    await page.screenshot({ path: join(into, `${name}.png`) });
  }
}

const browser = await openBrowser();
try {
  await (folder ? takePictures(folder) : printTimes());
} finally {
  await browser.close();
}
