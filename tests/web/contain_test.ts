/*
 * Containing a wave, the report of its case, and lists of indicators.
 *
 * SPDX-License-Identifier: Apache-2.0
 */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { test } from 'node:test';
import type { Page } from 'playwright-core';
import { until } from './browser';
import { dropFile } from './dropping';
import { atRest, hands, stage } from './harness';
import { note } from './mock/notes';
import { sketch } from './mock/sketch';
import { reportedMail } from './mock/triage';

const HELD = { who: 'analyst', at: 'cases', state: 'held mail' };
const axe = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');

async function assertAccessible(page: Page): Promise<void> {
  await atRest(page);
  await page.evaluate(axe);
  const run =
    "axe.run(document, { runOnly: ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa'] }).then(all => all.violations)";
  assert.deepEqual(await page.evaluate(run), []);
}

async function openPlan(page: Page, name = 'Contain the wave') {
  await dropFile(page, reportedMail(stage.mock.world));
  await page.getByRole('button', { name }).click();
  await page.locator('dialog fieldset').first().waitFor();
  return page.locator('dialog').first();
}

const sent = (method: string) => stage.calls(method).map(one => one.id ?? (one.observable as { value: string }).value);

for (const [when, gap, code, said] of [
  ['an upgrade is indexing', { reindexing: true }, 'records_reindexing', /has not indexed all older records/],
  [
    'the archive is away',
    { missing: { until: '2026-01-01T00:00:00Z', reason: 'down' } },
    'archive_missing_all',
    /archive's records/,
  ],
] as const) {
  test(`contain: it is not offered for a triage made while ${when}`, async () => {
    await stage.visit(HELD, async page => {
      const { status } = stage.mock.world;
      status.freshness = sketch({ ...status.freshness, ...gap, notes: [note(code)] });
      await dropFile(page, reportedMail(stage.mock.world));
      await page.getByText(/^Found by its Message-ID/).waitFor();
      await page.getByText(said).waitFor();
      assert.equal(await page.getByRole('button', { name: 'Contain the wave' }).count(), 0);
    });
  });
}

for (const { name: by, press } of hands) {
  test(`contain: one confirmation makes the case and acts, and the report tells of it, by ${by}`, async () => {
    await stage.visit(HELD, async page => {
      const dialog = page.locator('dialog');
      await dropFile(page, reportedMail(stage.mock.world));
      await press(page.getByRole('button', { name: 'Contain the wave' }));
      await dialog.getByLabel('Delete 2 held copies').waitFor();
      assert.match(await dialog.innerText(), /From header\s+Payroll <payroll@corp.test>\s+Envelope sender\s+billing@/);
      assert.ok(await dialog.getByLabel('From header: payroll@corp.test').isDisabled());
      assert.deepEqual(stage.calls('case.contain'), []);

      await press(dialog.getByRole('button', { name: 'Contain', exact: true }));
      await dialog.getByText('2 of 3 actions completed. 1 completed on some gateways only.').waitFor();
      assert.match(await dialog.innerText(), /billing@evil.example\s+failed\s+down\s+failed\s+it does not answer/);
      await dialog.getByText(/^\d other cop\w+ \w+ left alone/).waitFor();
      assert.deepEqual([sent('dictionary.add'), sent('quarantine.delete')], [['billing@evil.example'], [11, 13]]);
      assert.equal(stage.calls('case.plan').length, 1);
      const id = stage.mock.world.current.get('analyst');
      assert.deepEqual(new Set(stage.calls('quarantine.delete').map(one => one.case)), new Set([id]));

      await press(dialog.getByRole('link', { name: 'Report' }));
      await page.getByRole('region', { name: 'Clicked, and reached the site' }).getByText('CORP\\bob').waitFor();
      await page.getByRole('region', { name: 'What happened' }).getByText('<b>Confirm</b> your details').waitFor();
      await page.getByText(/^At least \d held messages? w\w+ not deleted or released/).waitFor();
      assert.match(
        await page.getByRole('region', { name: 'What happened' }).innerText(),
        /Threats found\s+Troj\/Doc-A.*The logs begin only 5 days earlier/s,
      );
      const download = page.waitForEvent('download');
      await press(page.getByRole('button', { name: 'Download as Markdown' }));
      assert.equal(readFileSync(await (await download).path(), 'utf8'), `# Case ${id}\n`);
    });
  });
}

test('contain: it says what one step leaves, and deletes a message from one quarantine only', async () => {
  await stage.visit(HELD, async page => {
    await page.route(
      /case.plan/,
      async route => {
        const response = await route.fetch();
        const json = await response.json();
        json.copies.push({ ...json.copies[0], quarantine: 'Virus', further: true, also_in: 'Outbreak' });
        json.more_blocks = ['url'];
        const at = '2026-01-15T12:00:00Z';
        json.wave.gaps = { deleted: { mail_before: at }, notes: [note('mail_deleted', { name: 'before', at })] };
        await route.fulfill({ response, json });
      },
      { times: 1 },
    );
    const dialog = await openPlan(page);
    await dialog.getByLabel('Release 3 held copies').check();
    await dialog.getByText('the quarantine Outbreak has it too').waitFor();
    await dialog.getByText(/deleted.*before|before.*deleted/).waitFor();
    await dialog.getByLabel('Delete 2 held copies').check();
    await dialog.getByRole('button', { name: 'Contain', exact: true }).click();
    await dialog.getByText('2 of 2 actions completed.').waitFor();
    await dialog.getByText('more than one step lists').waitFor();
  });
});

test('contain: a release blocks nothing, and a guess is taken only if it is ticked', async () => {
  await stage.visit(HELD, async page => {
    const dialog = await openPlan(page);
    await dialog.getByLabel('Include 1 that only looks the same').check();
    await dialog.getByLabel('Release 3 held copies').check();
    await dialog.getByRole('button', { name: 'Contain', exact: true }).click();
    await dialog.getByText('3 of 3 actions completed.').waitFor();
    assert.deepEqual([sent('dictionary.add'), sent('quarantine.release')], [[], [11, 13, 22]]);
  });
});

test('contain: the plan names sender and subject, and a copy with others is a choice of its own', async () => {
  await stage.visit(HELD, async page => {
    const dialog = await openPlan(page);
    const text = await dialog.innerText();
    assert.match(text, /2 × billing@evil.example: <b>Confirm<\/b> your details/);
    assert.match(text, /sender, subject or content differs \(a guess\)\s+1 × books@partner.example: Invoice 7/);
    assert.match(text, /Invoice 7 · From: shop.example/);
    await dialog.getByLabel('Include 1 whose sender, subject or content differs').check();
    await dialog.getByRole('button', { name: 'Contain', exact: true }).click();
    await dialog.getByText(/of 4 actions completed/).waitFor();
    await dialog.locator('li .tag.warn').waitFor({ state: 'detached' });
    assert.deepEqual(sent('quarantine.delete'), [11, 13, 12]);
    assert.ok(stage.calls('case.contain').every(one => (one.message as { mid?: number }).mid && !one.title));
  });
});

test('contain: without the password no copy is deleted, and the dialog says so', async () => {
  await stage.visit(HELD, async page => {
    const dialog = await openPlan(page);
    const held = stage.mock.world.held?.length;
    stage.mock.world.faults.confirm = true;
    await dialog.getByRole('button', { name: 'Contain', exact: true }).click();
    await page.getByLabel('Password for').press('Escape');
    await dialog.getByText('not sent').nth(1).waitFor();
    assert.equal(stage.mock.world.held?.length, held);
  });
});

/* The first requests to delete a copy get these answers, and reach no gateway. */
async function answerDeletions(page: Page, times: number, answer: () => { status?: number; json: object }) {
  const ids: string[] = [];
  await page.route(
    '**/call/quarantine.delete',
    async route => {
      ids.push(route.request().postDataJSON().request_id);
      await route.fulfill(answer());
    },
    { times },
  );
  return ids;
}

const passTime = (page: Page, ms: number) => page.evaluate(by => (still.at += by), ms);

test('contain: a change of leader is waited out, under the same request id', async () => {
  await stage.visit(HELD, async page => {
    const dialog = await openPlan(page);
    const answers = [
      { status: 503, json: { code: 7, message: 'the leader changed' } },
      { status: 503, json: { code: 5, message: 'too few voters are reachable' } },
      { json: { id: '1', state: 'asked' } },
    ];
    const ids = await answerDeletions(page, answers.length, () => answers.shift() ?? { json: {} });
    await dialog.getByRole('button', { name: 'Contain', exact: true }).click();
    await dialog.getByText('2 of 3 actions completed.').waitFor();
    assert.deepEqual(sent('quarantine.delete'), [11, 13]);
    assert.deepEqual(ids, Array(3).fill(stage.calls('quarantine.delete')[0]?.request_id));
  });
});

test('contain: after a minute without a leader it stops, and goes on when asked', async () => {
  await stage.visit(HELD, async page => {
    const dialog = await openPlan(page);
    const ids = await answerDeletions(page, 1000, () => ({ status: 503, json: { code: 6, message: 'no leader' } }));
    await dialog.getByRole('button', { name: 'Contain', exact: true }).click();
    await until('it has asked twice', () => ids.length > 1);
    await passTime(page, 70_000);
    await dialog.getByText('outcome unknown').waitFor();
    await dialog.getByText('not sent').waitFor();
    await page.unroute('**/call/quarantine.delete');
    await dialog.getByRole('button', { name: 'Try again' }).click();
    await dialog.getByText('2 of 3 actions completed.').waitFor();
    assert.deepEqual(sent('quarantine.delete'), [11, 13]);
    assert.deepEqual(new Set(ids), new Set([stage.calls('quarantine.delete')[0]?.request_id]));
    assert.equal(stage.calls('case.contain').length, 1);
  });
});

test('contain: what the cluster does not know, the quarantine tells, and nothing is sent twice', async () => {
  await stage.visit(HELD, async page => {
    const dialog = await openPlan(page);
    const { world } = stage.mock;
    world.held = world.held?.filter(one => one.id !== 11) ?? [];
    const lost = () => ({ json: { id: '1', state: 'unknown' } });
    const ids = await answerDeletions(page, 2, lost);
    await dialog.getByRole('button', { name: 'Contain', exact: true }).click();
    await until('it looks for the second copy', () => stage.calls('quarantine.search').length > 1);
    await passTime(page, 11_000);
    await dialog.getByText('the quarantine still has the message').waitFor();
    assert.match(await dialog.innerText(), /MID 501\)\s+outcome unknown\s+.*no longer has.*\s+.*MID 504\)\s+failed/);
    assert.deepEqual(sent('quarantine.delete'), []);
    const repeated = await answerDeletions(page, 1, lost);
    await dialog.getByRole('button', { name: 'Try again' }).click();
    await dialog.getByText('1 of 3 actions completed.').waitFor();
    assert.deepEqual(sent('quarantine.delete'), [13]);
    assert.deepEqual(repeated, ids.slice(0, 1));
  });
});

for (const look of [{}, { theme: 'dark', language: 'ja' }] as const) {
  test(`contain: the plan, the outcomes and the report pass axe, and print without controls, ${look.language ?? 'en'}`, async () => {
    await stage.visit({ ...HELD, ...look }, async page => {
      const dialog = await openPlan(page, look.language ? '封じ込め' : 'Contain the wave');
      await assertAccessible(page);
      await dialog.locator('[type=submit]').click();
      await dialog.locator('li .tag:not(.bad, .warn)').nth(1).waitFor();
      await assertAccessible(page);
      await dialog.locator('a[href$=report]').click();
      await page.locator('.middle table').first().waitFor();
      await assertAccessible(page);
      await page.emulateMedia({ media: 'print' });
      const controls = await page.locator(':is(button, a, input):visible').count();
      await page.emulateMedia({ media: null });
      assert.equal(controls, 0);
    });
  });
}

test('contain: a low window shows the button, and a Japanese case gets a Japanese title', async () => {
  await stage.visit({ ...HELD, language: 'ja', width: 1366, height: 600 }, async page => {
    const dialog = await openPlan(page, '封じ込め');
    const button = dialog.locator('[type=submit]');
    const box = await button.boundingBox();
    assert.ok(box && box.y + box.height <= 600);
    await button.click();
    await dialog.locator('a[href$=report]').waitFor();
    assert.equal(stage.calls('case.contain')[0]?.title, '一連のメール、2026-05-03 08:12 UTC');
  });
});

test('indicators: a long file in UTF-16 is sent whole, and its hits come first', async () => {
  await stage.visit({ at: 'cases', who: 'helpdesk' }, async page => {
    const lines = Array.from({ length: 3000 }, (_, at) => `harmless-${at}.example`);
    lines.push('seen-90[.]example', 'no indicator', 'seen-5.example', 'seen-5.example');
    const buffer = Buffer.from(`\ufeff${lines.join('\r\n').replaceAll('\r', '')}`, 'utf16le');
    await page.getByRole('button', { name: 'Look up indicators' }).click();
    const panel = page.getByRole('region', { name: 'Look up indicators' });
    await panel.getByLabel('File of indicators').setInputFiles({ name: 'a.txt', mimeType: 'text/plain', buffer });
    await panel.getByText('Seen: 2 of 3,002 indicators.').waitFor();
    await panel.getByText('Not looked up: 1.').waitFor();
    assert.deepEqual(await panel.locator('td:first-child').allInnerTexts(), ['seen-5.example', 'seen-90.example']);
    await assertAccessible(page);

    await panel.getByRole('textbox').fill('seen-7.example');
    await panel.getByRole('button', { name: 'Time' }).click();
    await page.getByRole('menuitemradio', { name: 'Last 24 hours' }).click();
    await panel.getByRole('button', { name: 'Look up', exact: true }).click();
    await panel.getByText('Seen: 1 of 1 indicator.').waitFor();
    assert.ok(stage.calls('report.indicators').at(-1)?.since);
  });
});

test('indicators: JSON is sent uncut, without a sample that would not fit', async () => {
  await stage.visit({ at: 'cases', who: 'analyst' }, async page => {
    const attributes = [{ value: 'a.example', data: 'A'.repeat(2 << 20) }, { value: 'seen-5.example' }];
    const buffer = Buffer.from(`{"Event": {"Attribute": ${JSON.stringify(attributes)}}}`);
    await page.getByRole('button', { name: 'Look up indicators' }).click();
    await page.getByLabel('File of indicators').setInputFiles({ name: 'a.json', mimeType: 'text/plain', buffer });
    await page.getByText('Seen: 1 of 2 indicators.').waitFor();
  });
});

test('at 1366 px no cell of a case runs into the next', async () => {
  const at = 'cases/b7a4f6d9-1f0c-4c1e-9d5e-8e0b7a529031';
  await stage.visit({ at, who: 'analyst', width: 1366, height: 768 }, async page => {
    await page.locator('.v.malicious').first().waitFor();
    const cells = page.locator('table.fixed :is(td, th)');
    assert.deepEqual(await cells.evaluateAll(all => all.filter(one => one.scrollWidth > one.clientWidth).length), 0);
  });
});
