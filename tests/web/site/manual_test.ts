/*
 * The manual in the browser: the ways to it, its search, and its looks.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Locator, Page } from 'playwright-core';
import { findings } from '../axe';
import { site } from './site';

/* Where the tab is that the link opens. The manual must have that page and heading. */
async function follow(link: Locator): Promise<string> {
  const [tab] = await Promise.all([link.page().context().waitForEvent('page'), link.click()]);
  await tab.getByRole('searchbox').waitFor();
  const url = tab.url();
  await tab.locator(url.includes('#') ? ':target' : 'h1').waitFor();
  await tab.close();
  return url.replace(`${site.address}/manual/`, '');
}

async function search(page: Page, query: string): Promise<string[]> {
  await page.getByRole('searchbox').fill(query);
  await page
    .getByRole('status')
    .getByText(/Best matches|Nothing found/)
    .waitFor();
  return await page.locator('.results a').evaluateAll(links => links.map(link => link.getAttribute('href') ?? ''));
}

test('manual: Help leads every role to the guide of its view', async () => {
  for (const [visit, guide] of [
    [{ who: '' }, 'index.html'],
    [{ who: 'helpdesk' }, 'guides/helpdesk.html'],
    [{ who: 'viewer', width: 390 }, 'guides/trace-message.html'],
    [{ who: 'analyst', at: 'triage' }, 'guides/investigate-phishing.html'],
    [{ at: 'system/backups' }, 'guides/backup.html'],
    [{ at: 'cloud', language: 'ja' }, 'guides/connect-xdr.ja.html'],
    [{ at: 'people', language: 'ja' }, 'guides/users.html'],
  ] as const) {
    await site.visit(visit, async page => {
      assert.equal(await follow(page.getByRole('link', { name: /^(Help|ヘルプ)$/ })), guide);
    });
  }
});

test('manual: a problem and a refusal lead to their entries', async () => {
  await site.willChange();
  await site.call('export.pause', { reason: 'maintenance' });
  await site.visit({ at: 'overview' }, async page => {
    const link = page.getByRole('link', { name: 'Manual' });
    assert.equal(await follow(link), 'reference/problems.html#export_paused');
    await page.locator('.note').getByRole('link', { name: 'Export' }).click();
    const json = { code: 1000, message: '[paused] the cluster is paused since a restore' };
    await page.route('**/export.resume', route => route.fulfill({ status: 409, json }));
    await page.getByRole('button', { name: 'Resume export' }).click();
    assert.equal(await follow(link), 'reference/refusals.html#paused');
  });
});

test('manual: the answer to a question is among the first three results', async () => {
  await site.visit({ who: '' }, async page => {
    await page.goto(`${site.address}/help`);
    for (const [query, answer] of [
      ['How do I block a sender?', 'guides/block-sender.html'],
      ['How do I restore a backup?', 'guides/backup.html'],
      ['How much RAM and CPU?', 'start/requirements.html'],
      ['retention', 'guides/retention.html'],
      ['quarant', 'guides/quarantines.html'],
      ['phising', 'guides/investigate-phishing.html'],
      ['muster case contain', 'reference/commands.html#muster-case-contain'],
      ['export.resume', 'reference/rpc.html#'],
      ['[token_used]', 'reference/refusals.html#token_used'],
      ['登録を解除するには', 'guides/connect-xdr.ja.html#'],
    ] as const) {
      const first = (await search(page, query)).slice(0, 3).join(' ');
      assert.ok(first.includes(answer), `${query}: ${first}`);
    }
    assert.deepEqual(await search(page, '<zzqx> (*'), []);
  });
});

test('manual: the search works by keyboard, and says when it cannot', async () => {
  await site.visit({ who: '' }, async page => {
    await page.goto(`${site.address}/help`);
    await page.keyboard.press('/');
    await page.locator('input:focus').waitFor();
    const [, second] = await search(page, 'upgrade');
    for (const key of ['ArrowDown', 'ArrowDown', 'Enter']) {
      await page.keyboard.press(key);
    }
    await page.waitForURL(`${site.address}${second}`);
    await page.route('**/assets/sections-*', route => route.abort());
    await page.getByRole('searchbox').fill('upgrade');
    await page.getByText('The search could not be loaded.').waitFor();
    await page.keyboard.press('Escape');
    await page.locator('.results').waitFor({ state: 'hidden' });
  });
});

test('manual: it fits a laptop and a phone, in both themes', async () => {
  for (const look of [
    { width: 1280, theme: 'light' },
    { width: 390, theme: 'dark' },
  ] as const) {
    await site.visit({ who: '', ...look }, async page => {
      await page.goto(`${site.address}/manual/guides/alerts.html`);
      for (const name of ['Cisco XDR 統合ガイド', 'Investigate phishing']) {
        if (look.width === 390) {
          await page.getByRole('button', { name: 'Menu' }).click();
        }
        const link = page.getByRole('navigation', { name: 'Manual' }).getByRole('link', { name });
        await Promise.all([page.waitForEvent('load'), link.click()]);
        assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), look.width);
        assert.deepEqual(await findings(page), [], name);
      }
      await search(page, 'release a message');
      assert.deepEqual(await findings(page), []);
    });
  }
});
