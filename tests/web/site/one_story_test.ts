/*
 * The page, its CSV files and the tool tell the same story: of members, timelines, lists and reports.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { test } from 'node:test';
import type { Locator, Page, Request } from 'playwright-core';
import { until } from '../browser';
import { atRest } from '../hands';
import { cellsOf, countOf, mailIn, start } from './figures';
import { site } from './site';

const PHONE = 390;
const WEEK = [new Date(start('12-10')).toISOString(), new Date(start('12-17')).toISOString()] as const;
const IN_WEEK = `from=${WEEK[0]}&until=${WEEK[1]}`;
const OF_WEEK = ['--since', '2026-12-10', '--until', '2026-12-16'];

/* The tool prints its notes beside the file. */
async function exported(page: Page, within: Page | Locator = page): Promise<string> {
  const [download] = await Promise.all([page.waitForEvent('download'), within.getByText('Export CSV').click()]);
  return (await readFile(await download.path(), 'utf8')).replace(/^"NOTE: .*\r\n/gm, '');
}

function column(file: string, title: string): string[] {
  const [titles = [], ...rows] = file
    .trim()
    .split('\r\n')
    .map(line => [...`${line},`.matchAll(/(?:"((?:[^"]|"")*)"|([^,]*)),/g)].map(cell => cell[1] ?? cell[2] ?? ''));
  assert.ok(titles.includes(title), `${title} in ${titles}`);
  return rows.map(row => row[titles.indexOf(title)] ?? '');
}

const asFile = (...words: string[]) => site.musterHere(...words, '-o', 'csv');

test('one story: a list and its files have the same words, in the same zone', async () => {
  await until('the column EXPORT is at rest', async () => {
    const { pending } = await site.call<{ pending: number }>('export.status');
    return !pending;
  });
  for (const [search, title] of [
    ['class:mail result:quarantined', 'SUBJECT'],
    ['class:web result:blocked', 'URL'],
  ] as const) {
    await site.visit({ at: `messages?q=${search}&${IN_WEEK}`, width: PHONE }, async page => {
      const file = await exported(page);
      assert.equal(file, await asFile('records', 'search', search, ...OF_WEEK));
      const shown = (await page.locator('tbody .trail').allInnerTexts()).map(text => text.trim());
      assert.ok(shown.length > 0 && column(file, title).length >= shown.length);
      assert.deepEqual(column(file, 'RESULT').slice(0, shown.length), shown);
      const first = await page.locator('tbody time').first().getAttribute('datetime');
      assert.equal(Date.parse(`${column(file, 'TIME')[0]}+01:00`), Date.parse(`${first?.slice(0, 19)}Z`));
      assert.deepEqual([...new Set(column(file, 'TIME ZONE'))], ['UTC+01:00']);
    });
  }
});

test('one story: a top list and the mail flow have the files of the tool', async () => {
  await site.visit({ at: `reports/senders?order=messages&${IN_WEEK}`, width: PHONE }, async page => {
    const file = await exported(page);
    assert.equal(file, await asFile('report', 'top', 'sender_domain', ...OF_WEEK));
    const shown = (await cellsOf(page.getByRole('table'))).map(([domain]) => domain);
    assert.deepEqual(column(file, 'VALUE').slice(0, shown.length), shown);
  });
  await site.visit({ at: `reports?${IN_WEEK}`, width: PHONE }, async page => {
    const file = await exported(page, page.locator('.flow-and-totals'));
    assert.equal(file, await asFile('report', 'flow', ...OF_WEEK));
    assert.equal(
      column(file, 'SPAM').reduce((sum, cell) => sum + Number(cell), 0),
      await countOf(`${mailIn(start('12-10'), start('12-17'))} AND class = 'spam'`),
    );
  });
});

const delayed = "Delayed: DCID 2 MID 2 to RID 0 - 4.1.0 - Unknown address error ('451', ['4.7.1 Greylisted']) []";
const LATE = {
  'Tue Dec 15 14:00:00': [
    'New SMTP ICID 1 interface Data (192.0.2.10) address 203.0.113.9 reverse dns host mx.partner.test verified yes',
    'Start MID 1 ICID 1',
    'MID 1 ICID 1 From: <mia@partner.test>',
    'MID 1 ICID 1 RID 0 To: <qroth@corp.test>',
    'MID 1 ready 5120 bytes from <mia@partner.test>',
    "MID 1 rewritten to MID 2 by add-heading filter 'External'",
    'Message finished MID 1 done',
  ],
  'Tue Dec 15 14:01:00': [delayed],
  'Wed Dec 16 09:00:00': [delayed.replace('Greylisted', 'Greylisted again')],
  'Thu Dec 17 02:00:00': ['Message done DCID 3 MID 2 to RID [0]', 'Message finished MID 2 done'],
};

test('one story: a link opens its message, whose timeline has the steps of the tool', async () => {
  const lines = Object.entries(LATE).map(([at, all]) => all.map(line => `${at} 2026 Info: ${line}\n`).join(''));
  let link = '';
  await site.willChange();
  await site.feed(lines.slice(0, 2).join(''), '--serial', 'T');
  await site.visit({ at: 'messages?mid=2&serial=T' }, async page => {
    await page.locator('a.row-link').click();
    link = /open=.*/.exec(page.url())?.[0] ?? '';
  });
  for (const count of [3, 4]) {
    await site.feed(lines.slice(0, count).join(''), '--serial', 'T');
  }
  const steps = await asFile('records', 'show', '2', '--serial', 'T');
  /* This link is to an earlier message with the same MID. */
  await site.visit({ at: `messages?q=class:spam&${link.replace(/-\d{13}-/, '-1700000000000-')}` }, async page => {
    await page.getByText('The message of this link is no longer stored.').waitFor();
    assert.equal(await page.locator('.tl').count(), 0);
  });
  /* The message has newer lines by now, and the list no longer has it. */
  for (const list of ['q=from:nobody@partner.test', 'q=class:spam']) {
    await site.visit({ at: `messages?${list}&${link}` }, async page => {
      await page.locator('.tl').getByText('qroth@corp.test: delivered').waitFor();
      const shown = await page.locator('.tl li').allInnerTexts();
      const times = await page.locator('.tl time').evaluateAll(all => all.map(one => one.getAttribute('datetime')));
      assert.deepEqual(
        times.map(at => Date.parse(at ?? '')),
        column(steps, 'TIME').map(at => Date.parse(`${at}+01:00`)),
      );
      for (const told of [shown, steps.split('\r\n')]) {
        assert.equal(told.filter(line => /pending.*451 4\.7\.1 Greylisted/.test(line)).length, 2);
        assert.equal(told.filter(line => /rewritten as (MID )?2/i.test(line)).length, 1);
      }
      assert.match(shown.at(-1) ?? '', /^17 Dec/);
    });
  }
});

test('one story: a removed node is no member', async () => {
  await site.willChange();
  const before = column(await asFile('cluster', 'members'), 'NAME').sort();
  await site.join('gone', (await site.call<{ token: string }>('cluster.token.create')).token);
  await site.muster(['cluster', 'remove', 'gone', '--yes']);
  assert.ok(column(await asFile('cluster', 'members', '--all'), 'NAME').includes('gone'));
  assert.deepEqual(column(await asFile('cluster', 'members'), 'NAME').sort(), before);
  await site.visit({ at: 'system' }, async page => {
    const table = page.getByRole('table').filter({ hasText: 'Behind' });
    await table.waitFor();
    assert.deepEqual(await table.locator('tbody b').allInnerTexts(), before);
    assert.doesNotMatch(await page.locator('body').innerText(), /unreachable|\d of \d (nodes|members)/i);
  });
});

test('one story: a refused join is shown where it is awaited, and in the audit log', async () => {
  await site.willChange();
  const reason = 'The appliance is registered with Cisco XDR on its own.';
  await site.visit({ at: 'system' }, async page => {
    await page.getByRole('button', { name: 'Add a node' }).click();
    await page.getByLabel('Node name').fill('mx4');
    await page.getByRole('button', { name: 'Create join command' }).click();
    const dialog = page.getByRole('dialog');
    await dialog.getByText('Waiting for mx4').waitFor();
    const [, token = '', end] = (await dialog.locator('code').first().innerText()).split('\n');
    assert.equal(end, 'END');
    assert.match(await site.joinRegistered('mx4', token), /\[registered\]/);
    await dialog.getByText('The join of mx4 was refused.').waitFor();
    await dialog.getByText(reason).waitFor();
    await dialog.getByText('On mx4, run: muster registration deregister.').waitFor();
  });
  await site.call('operator.add', { name: 'boss', role: 'admin', web: 'a long enough password' });
  await site.visit({ at: 'audit' }, async page => {
    const file = await exported(page);
    assert.equal(file, await asFile('audit', 'list', '--since', '7d'));
    assert.doesNotMatch(column(file, 'WHO').join(), /operator |uid 0/);
    assert.match(await page.locator('tbody tr').first().innerText(), /boss/);
    await page.getByText(/the user boss with the role admin/).waitFor();
    await page.getByText(/created the join token \w+ for mx4/).waitFor();
    await page.getByRole('row', { name: 'refused the join of mx4' }).getByText(reason).waitFor();
    await page.getByRole('searchbox', { name: 'User' }).fill('Admin ');
    await page.keyboard.press('Enter');
    await page.getByText('refused the join of').waitFor({ state: 'detached' });
    await page.getByText(/created the join token \w+ for mx4/).waitFor();
  });
});

test('one story: fewer voters need a confirmation, and a lost sign-out is told', async () => {
  await site.visit({ at: 'system' }, async page => {
    await page.getByRole('button', { name: /^Members that confirm/ }).click();
    await page.getByRole('menuitemradio', { name: '1' }).click();
    await page
      .getByRole('dialog', { name: 'Let only 1 member confirm changes?' })
      .getByRole('button', { name: 'Cancel' })
      .click();
    assert.deepEqual(site.calls('cluster.set'), []);
    await page.route('**/api/v1/session', route => route.fulfill({ status: 503, json: {} }));
    await page.locator('.top [aria-haspopup=menu]').last().click();
    await page.getByRole('menuitem', { name: 'Sign out' }).click();
    await page.getByText('You are still signed in').waitFor();
  });
});

test('one story: a page asks each question once', async () => {
  await site.visit({}, async page => {
    const asked: string[] = [];
    let streams = 0;
    /* Nothing changes. A page opens a stream again after as long as it waits between questions. */
    await page.route('**/api/v1/events', route => {
      streams++;
      return route.fulfill({ body: 'data: {"cluster":7,"registration":7,"export":7}\n\n' });
    });
    const note = (one: Request) => one.url().includes('/call/') && asked.push(`${one.url()} ${one.postData()}`);
    page.on('request', note);
    for (const at of ['alerts', `reports?${IN_WEEK}`, 'overview', `messages?${IN_WEEK}`]) {
      await page.goto('about:blank');
      [asked.length, streams] = [0, 0];
      await page.goto(`${site.address}/#/${at}`);
      await until('the page could have asked again', async () => streams > (at === 'alerts' ? 2 : 1));
      await atRest(page);
      assert.ok(asked.length > 0);
      assert.deepEqual(asked, [...new Set(asked)], `${at}: ${asked.filter((one, i) => asked.indexOf(one) < i)}`);
    }
  });
});
