/*
 * The browser's part of tests/benchmarks/triage_bench.py.
 *
 * A time runs, by the browser's clock, from the drop to the frame after the one that shows the lists. Each round has a
 * new profile, and 10 ms of latency. Wrong or incomplete numbers of people fail it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { openBrowser, visit } from './browser';
import { dropFile } from './dropping';

const [address = '', tasks = '[]'] = process.argv.slice(2);
const ROUNDS = 5;

interface Task {
  name: string;
  mail: string;
  people: number[] /* Received, held, clicked, replied. */;
}

/* Runs in the page; leaves the milliseconds in an attribute. */
function watch(): void {
  const look = (since: number) => {
    const tell = () => document.body.setAttribute('data-took', String(performance.now() - since));
    requestAnimationFrame(document.querySelector('.facts .big, main [role=alert]') ? tell : () => look(since));
  };
  addEventListener('drop', event => look(event.timeStamp), true);
}

async function timed({ name, mail, people }: Task): Promise<number> {
  const page = await visit(browser, `${address}/#/cases`, 'admin');
  const session = await page.context().newCDPSession(page);
  await session.send('Network.enable');
  await session.send('Network.emulateNetworkConditions', {
    offline: false,
    latency: 10,
    downloadThroughput: -1,
    uploadThroughput: -1,
  });
  await page.locator('main .none').waitFor();
  await page.evaluate(watch);
  await dropFile(page, mail);
  const took = await page.locator('body[data-took]').getAttribute('data-took');
  const shown = await page.locator('.facts .big').allInnerTexts();
  const said = `${name}: ${await page.locator('main').innerText()}`.slice(0, 2000);
  assert.deepEqual(
    shown.map(text => text.replaceAll(',', '')),
    people.map(String),
    said,
  );
  await page.context().close();
  return Math.round(Number(took));
}

const browser = await openBrowser();
try {
  console.log(`| from the drop to the lists, ms | first | median of ${ROUNDS} | slowest |`);
  console.log('|---|---:|---:|---:|');
  for (const task of JSON.parse(tasks) as Task[]) {
    const times: number[] = [];
    for (let round = 0; round < ROUNDS; round++) {
      times.push(await timed(task));
    }
    const sorted = [...times].sort((a, b) => a - b);
    console.log(`| ${task.name} | ${times[0]} | ${sorted[ROUNDS >> 1]} | ${sorted.at(-1)} |`);
  }
} finally {
  await browser.close();
}
