/*
 * Containing a campaign, the report of its case, and lists of indicators.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import type { Page } from 'playwright-core';
import type { Params, RemedyProgress } from '../../../client/web/page/src/wire/types';
import { findings } from '../axe';
import { dropFile } from '../dropping';
import { hands } from '../hands';
import {
  blocklists,
  DOMAIN,
  HOST,
  heldCopies,
  openPlan,
  peopleOn,
  reportedMail,
  SENDER,
  SUBJECT,
  truePeople,
} from './campaign';
import { site } from './site';

const ANALYST = { who: 'analyst', at: 'cases' };

/* A deletion needs the password, unless the user has just signed in. */
async function completed(page: Page, n: number): Promise<void> {
  const done = page.locator('dialog').getByText(`${n} of ${n} actions completed.`);
  const password = page.getByLabel('Password for');
  await done.or(password).waitFor();
  if (await password.isVisible()) {
    await password.fill('correct horse');
    await password.press('Enter');
  }
  await done.waitFor();
}

for (const { name: by, press } of hands) {
  test(`contain: four presses lead from the drop to deleted copies and the report, by ${by}`, async () => {
    await site.willChange();
    await site.visit(ANALYST, async page => {
      const dialog = page.locator('dialog').first();
      await dropFile(page, reportedMail());
      await press(page.getByRole('button', { name: 'Contain the campaign' }));
      await dialog.getByLabel('Delete 3 held copies').waitFor();
      assert.equal(await dialog.getByLabel('Title of the case').inputValue(), SUBJECT);
      assert.equal(await dialog.getByLabel('Reason').inputValue(), '');
      assert.deepEqual(site.calls('case.confirm'), []);

      await press(dialog.getByRole('button', { name: 'Phishing' }));
      await press(dialog.getByRole('button', { name: 'Contain', exact: true }));
      await completed(page, 5);
      assert.deepEqual(await heldCopies(), []);
      assert.equal((await blocklists('muster_senders')).length, 3);
      assert.equal((await blocklists('muster_urls')).length, 3);
      assert.equal(site.calls('case.plan').length, 1);
      const queries = site.calls('case.confirm').map(one => one.query as Params<'case.plan'>);
      assert.ok(queries.length === 1 && queries.every(one => one.message?.mid && !one.title));

      await press(dialog.getByRole('link', { name: 'Report' }));
      await page.getByRole('region', { name: 'What was done' }).getByText('Deleted 3 held copies').waitFor();
      await page.getByRole('row', { name: /Delete from quarantine.*MID \d+, \d+, \d+ analyst – Phishing/ }).waitFor();
      for (const value of [SENDER, HOST]) {
        await page.getByRole('region', { name: 'Observables' }).getByText(value, { exact: true }).waitFor();
      }
      const people = await truePeople();
      assert.deepEqual(await peopleOn(page), people);
      const download = page.waitForEvent('download');
      await press(page.getByRole('button', { name: 'Download as Markdown' }));
      const markdown = readFileSync(await (await download).path(), 'utf8');
      assert.deepEqual(
        [...markdown.matchAll(/^\| `(\S+)` \| (.+?) \|/gm)].map(row => row.slice(1)),
        await truePeople('file'),
      );
      assert.doesNotMatch(markdown, /serial number/);
    });
  });
}

test('contain: a second report adds to the first case, and a link is blocked for 90 days', async () => {
  await site.willChange();
  await site.muster(['case', 'contain', DOMAIN, '--block', 'none', '--reason', 'Phishing', '--yes']);
  await site.visit(ANALYST, async page => {
    assert.doesNotMatch(await page.getByRole('row', { name: SUBJECT }).innerText(), /uid 0/);
    const dialog = await openPlan(page);
    assert.ok(await dialog.getByLabel(`Add to case 1: ${SUBJECT}`).isChecked());
    await dialog.getByRole('checkbox', { name: `Envelope sender: ${SENDER}` }).check();
    await dialog.getByRole('checkbox', { name: /^URL: / }).check();
    await dialog.getByRole('button', { name: 'Phishing' }).click();
    await dialog.getByRole('button', { name: 'Contain', exact: true }).click();
    await completed(page, 2);
    await dialog.getByText('Saved in case 1').waitFor();
    const { actions = [] }: RemedyProgress = JSON.parse(await site.muster(['case', 'progress', '1', '-o', 'json']));
    const days = (at?: string | null) => (at ? Math.round((Date.parse(at) - site.now()) / 86_400_000) : undefined);
    assert.deepEqual(
      actions.map(one => [one.type, days(one.expires)]),
      [
        ['email', undefined],
        ['url', 90],
      ],
    );
  });
});

test('contain: without a tick only the case is saved, and a release spares threats and blocks nothing', async () => {
  await site.willChange();
  await site.visit(ANALYST, async page => {
    const dialog = await openPlan(page);
    await dialog.getByLabel('like the reported email').uncheck();
    await dialog.getByText('Only the case is saved.').waitFor();
    await dialog.getByLabel('like the reported email').check();
    await dialog.getByLabel('Release 0 held copies').check();
    await dialog.getByText('Only the case is saved.').waitFor();
    await dialog.getByLabel('Title of the case').fill('Our own drill');
    await dialog.locator('[type=submit]').click();
    await dialog.getByText('3 other copies are left alone.').waitFor();
    assert.deepEqual((await site.appliance('sma')).released, []);
    assert.deepEqual([await blocklists('muster_senders'), await blocklists('muster_urls')], [[], []]);
    await dialog.getByRole('link', { name: 'Open the case' }).click();
    await page.getByRole('heading', { name: 'Our own drill' }).waitFor();
  });
});

for (const width of [1366, 390]) {
  test(`contain: a low window shows title, reason and button, ${width} px wide`, async () => {
    await site.visit({ ...ANALYST, language: 'ja', width, height: 600 }, async page => {
      const dialog = await openPlan(page);
      for (const one of [
        dialog.getByLabel('ケースのタイトル'),
        dialog.getByLabel('理由'),
        dialog.locator('[type=submit]'),
      ]) {
        const box = await one.boundingBox();
        assert.ok(box && box.y >= 0 && box.y + box.height <= 600);
      }
      assert.ok(await dialog.locator('.panel').evaluate(one => one.scrollWidth <= one.clientWidth));
    });
  });
}

test('indicators: a long file in UTF-16 is sent whole, and its hits come first', async () => {
  await site.visit({ at: 'cases', who: 'viewer' }, async page => {
    const lines = Array.from({ length: 3000 }, (_, at) => `harmless-${at}.example`);
    lines.push('swift-cargo[.]example', 'no indicator', HOST, HOST);
    const buffer = Buffer.from(`\ufeff${lines.join('\r\n').replaceAll('\r', '')}`, 'utf16le');
    await page.getByRole('button', { name: 'Look up indicators' }).click();
    const panel = page.getByRole('region', { name: 'Look up indicators' });
    await panel.getByLabel('File of indicators').setInputFiles({ name: 'a.txt', mimeType: 'text/plain', buffer });
    await panel.getByText('Seen: 2 of 3,002 indicators.').waitFor();
    await panel.getByText('Not looked up: 1.').waitFor();
    assert.deepEqual(await panel.locator('td:first-child').allInnerTexts(), [HOST, 'swift-cargo.example']);
    assert.deepEqual(await findings(page), []);

    await panel.getByRole('textbox').fill(HOST);
    await panel.getByRole('button', { name: 'Time' }).click();
    await page.getByRole('menuitemradio', { name: 'Last 24 hours' }).click();
    await panel.getByRole('button', { name: 'Look up', exact: true }).click();
    await panel.getByText('Seen: 1 of 1 indicator.').waitFor();
    assert.ok(site.calls('report.indicators').at(-1)?.since);
  });
});

test('indicators: a file in Windows-1252 is refused', async () => {
  await site.visit({ at: 'cases', who: 'viewer' }, async page => {
    const buffer = Buffer.from('bücher-shop.example', 'latin1');
    await page.getByRole('button', { name: 'Look up indicators' }).click();
    const panel = page.getByRole('region', { name: 'Look up indicators' });
    await panel.getByLabel('File of indicators').setInputFiles({ name: 'a.txt', mimeType: 'text/plain', buffer });
    await page.getByText('This file is not in UTF-8.').waitFor();
  });
});

test('indicators: JSON is sent uncut, without a sample that would not fit', async () => {
  await site.visit({ at: 'cases', who: 'analyst' }, async page => {
    const attributes = [
      { type: 'domain', value: 'a.example', data: 'A'.repeat(2 << 20) },
      { type: 'domain', value: HOST },
    ];
    const buffer = Buffer.from(`{"Event": {"Attribute": ${JSON.stringify(attributes)}}}`);
    await page.getByRole('button', { name: 'Look up indicators' }).click();
    await page.getByLabel('File of indicators').setInputFiles({ name: 'a.json', mimeType: 'text/plain', buffer });
    await page.getByText('Seen: 1 of 2 indicators.').waitFor();
    await site.willChange();
    await page.getByRole('button', { name: 'Add a watch' }).click();
    await page.getByLabel('Name').fill('bulletin');
    await page.keyboard.press('Enter');
    await page.getByText('The watch was added.').waitFor();
    assert.equal((await site.call<{ watches: { indicators: number }[] }>('watch.list')).watches[0]?.indicators, 2);
  });
});
