/*
 * Containing a campaign when a gateway fails, an answer is lost, or copies are in doubt.
 *
 * SPDX-License-Identifier: Apache-2.0
 */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { test } from 'node:test';
import type { Page } from 'playwright-core';
import type { Params } from '../../client/web/page/src/wire/types';
import choices from './contain_choices.json';
import { dropFile } from './dropping';
import { atRest } from './hands';
import { stage } from './harness';
import { note } from './mock/notes';
import { sketch } from './mock/sketch';
import { reportedMail } from './mock/triage';
import { decide } from './mock/wave';

const HELD = { who: 'analyst', at: 'cases', state: 'held mail' };
const axe = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');

async function assertAccessible(page: Page): Promise<void> {
  await atRest(page);
  await page.evaluate(axe);
  const run =
    "axe.run(document, { runOnly: ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa'] }).then(all => all.violations)";
  assert.deepEqual(await page.evaluate(run), []);
}

async function openPlan(page: Page, name = 'Contain the campaign') {
  await dropFile(page, reportedMail(stage.mock.world));
  await page.getByRole('button', { name }).click();
  await page.locator('dialog fieldset').first().waitFor();
  return page.locator('dialog').first();
}

type Items = NonNullable<Params<'remedy.start'>['items']>;
const namesOf = (items: Items = []) => items.map(one => `${one.what} ${one.id || one.value}`);
const decisions = () => stage.calls('case.confirm').map(one => decide(one as unknown as Params<'case.decide'>));
const confirmed = () => decisions().map(one => namesOf(one.items));

async function confirm(page: Page): Promise<void> {
  await page.locator('dialog .filing .chip').first().click();
  await page.locator('dialog [type=submit]').click();
}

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
      assert.equal(await page.getByRole('button', { name: 'Contain the campaign' }).count(), 0);
    });
  });
}

/* The plan that tests/system/response/contain_choice_test.py gets for its campaign. */
async function routeCampaign(page: Page): Promise<void> {
  await page.route(/case.plan/, async route => {
    const response = await route.fetch();
    const json = await response.json();
    const [found, other] = [json.copies[0], json.copies.at(-1)];
    json.copies = [22, 21, 13, 12, 11].map(mid => ({ ...(mid > 20 ? other : found), mid, id: mid }));
    json.blocks = [{ type: 'url', value: 'link', messages: 4, earlier: 0, suggested: true }];
    await route.fulfill({ response, json });
  });
}

test('contain: the page decides as the tool and the RPC do', async () => {
  const labels: Record<string, string> = { own: 'like the reported email', other: 'another sender', link: ': link' };
  for (const { name, held, ticks, items } of choices) {
    await stage.visit(HELD, async page => {
      await routeCampaign(page);
      await page.route('**/call/case.confirm', route =>
        route.fulfill({ json: { case: { id: '1', title: '' }, progress: {} } }),
      );
      const dialog = await openPlan(page);
      for (const group of await dialog.getByRole('button', { name: /copies ticked/ }).all()) {
        await group.click();
      }
      await dialog.getByRole('radio', { name: new RegExp(`^${held === 'keep' ? 'leave' : held}`, 'i') }).check();
      for (const [, row, on] of ticks) {
        await atRest(page);
        await dialog.getByRole('checkbox', { name: labels[`${row}`] ?? `MID ${row}` }).setChecked(Boolean(on));
      }
      await atRest(page);
      const request = page.waitForRequest('**/call/case.confirm');
      await (items.length > 0 ? confirm(page) : dialog.locator('[type=submit]').click());
      assert.deepEqual(namesOf(decide((await request).postDataJSON()).items).sort(), items, name);
    });
  }
});

test('contain: a gateway that fails and copies that are left are told, also in the report', async () => {
  await stage.visit(HELD, async page => {
    const dialog = await openPlan(page);
    assert.equal(await dialog.getByLabel('Title of the case').inputValue(), '<b>Confirm</b> your details');
    assert.ok(await dialog.getByLabel('From header: payroll@corp.test').isDisabled());
    await confirm(page);
    await dialog.getByText('2 of 3 actions completed. 1 completed on some gateways only.').waitFor();
    assert.match(await dialog.innerText(), /billing@evil.example\s+failed\s+down\s+failed\s+it does not answer/);
    await dialog.getByText(/^\d other cop\w+ \w+ left alone/).waitFor();
    assert.deepEqual(confirmed(), [['block billing@evil.example', 'delete 11', 'delete 13']]);
    await dialog.getByRole('link', { name: 'Report' }).click();
    await page.getByText(/^At least \d held messages? w\w+ not deleted or released/).waitFor();
    await atRest(page);
    assert.match(
      await page.getByRole('region', { name: 'What happened' }).innerText(),
      /<b>Confirm<\/b> your details.*Threats found\s+Troj\/Doc-A.*The logs begin less than a week earlier/s,
    );
  });
});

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
    await confirm(page);
    await dialog.getByText('2 of 3 actions completed.').waitFor();
    await dialog.getByText('more links than one step lists').waitFor();
  });
});

test('contain: a release blocks nothing, and a copy that only looks the same needs its own tick', async () => {
  await stage.visit(HELD, async page => {
    const dialog = await openPlan(page);
    await dialog.getByLabel('like the reported email').uncheck();
    await dialog.getByText('Only the case is saved.').waitFor();
    await dialog.getByLabel('like the reported email').check();
    await dialog.getByLabel('Release 2 held copies').check();
    await dialog.getByLabel('MID 505').check();
    assert.ok(await dialog.getByLabel('MID 506').isDisabled());
    await confirm(page);
    await dialog.getByText('3 of 3 actions completed.').waitFor();
    assert.deepEqual(confirmed(), [['release 11', 'release 13', 'release 22']]);
  });
});

test('contain: malware is not released, and the case learns what was left', async () => {
  await stage.visit(HELD, async page => {
    await page.route(
      /case.plan/,
      async route => {
        const response = await route.fetch();
        const json = await response.json();
        for (const copy of json.copies) {
          Object.assign(copy, { key: `key ${copy.id}`, malware: copy.id === 13 });
        }
        Object.assign(json.groups[0], { quarantines: ['Policy', 'Virus'], findings: ['virus'] });
        await route.fulfill({ response, json });
      },
      { times: 1 },
    );
    const dialog = await openPlan(page);
    await dialog.getByLabel('Release 1 held copy').check();
    await dialog.getByText('1 copy: it may be dangerous, so it can only be released by itself').waitFor();
    assert.match(await dialog.innerText(), /Verdict: virus\s+Held in: Policy · Virus\s+A tick releases/);
    await confirm(page);
    await dialog.getByText(/^1 of 1 action/).waitFor();
    assert.deepEqual([confirmed(), decisions()[0]?.left?.filter(Boolean)], [[['release 11']], ['key 12']]);
  });
});

test('contain: a group opens to copies and headers, and mail that is left takes the tick off the blocks', async () => {
  await stage.visit(HELD, async page => {
    const dialog = await openPlan(page);
    assert.match(await dialog.innerText(), /another subject\s+0\s+1\s+Subject: Invoice 7.*its first copy is released/s);
    assert.equal(await dialog.getByText('can look the same in the logs').count(), 1);
    await dialog.getByRole('button', { name: '0 of 1 copy ticked' }).click();
    await dialog.getByText('invoice.pdf').waitFor();
    await dialog.getByRole('button', { name: 'Headers' }).click();
    await dialog.getByText('X-Number: 12').waitFor();
    await dialog.getByText('Reply-To: <b>@evil.example').waitFor();
    await assertAccessible(page);
    await dialog.getByLabel('another sender').check();
    await dialog.getByRole('button', { name: '2 of 4 copies ticked' }).click();
    await dialog.getByLabel('MID 504').uncheck();
    await dialog.getByLabel('Title of the case').fill('Payroll');
    await confirm(page);
    await dialog.getByText('2 of 2 actions completed.').waitFor();
    assert.deepEqual(confirmed(), [['delete 11', 'delete 12']]);
    assert.equal(stage.mock.world.cases.filter(one => one.title === 'Payroll').length, 1);
  });
});

test('contain: without the password nothing is stored, and a second try makes one case', async () => {
  await stage.visit(HELD, async page => {
    const dialog = await openPlan(page);
    const held = stage.mock.world.held?.length;
    const cases = stage.mock.world.cases.length;
    stage.mock.world.faults.confirm = true;
    await confirm(page);
    await page.getByLabel('Password for').press('Escape');
    await atRest(page);
    assert.deepEqual([stage.mock.world.held?.length, stage.mock.world.cases.length], [held, cases]);
    stage.mock.world.faults.confirm = false;
    await confirm(page);
    await dialog.getByText('2 of 3 actions completed.').waitFor();
    assert.equal(stage.mock.world.cases.length, cases + 1);
  });
});

test('contain: a lost answer is asked for under the same request id', async () => {
  await stage.visit(HELD, async page => {
    const dialog = await openPlan(page);
    let lost = '';
    await page.route(
      '**/call/case.confirm',
      async route => {
        lost = route.request().postDataJSON().request_id;
        await route.fulfill({ status: 503, json: { code: 7, message: 'the leader changed' } });
      },
      { times: 1 },
    );
    await confirm(page);
    await dialog.getByText('2 of 3 actions completed.').waitFor();
    assert.deepEqual(
      stage.calls('case.confirm').map(one => one.request_id),
      [lost],
    );
  });
});

test('contain: it goes on watching without a quorum, and the case shows the outcomes later', async () => {
  await stage.visit(HELD, async page => {
    const dialog = await openPlan(page);
    await page.route('**/call/remedy.progress', route =>
      route.request().postDataJSON().batch
        ? route.fulfill({ status: 503, json: { code: 5, message: 'too few voters' } })
        : route.continue(),
    );
    await confirm(page);
    await dialog.getByText('even if you close the page').waitFor();
    await dialog.locator('.problem').waitFor();
    await page.unroute('**/call/remedy.progress');
    await dialog.getByText('2 of 3 actions completed.').waitFor();
    await dialog.getByRole('link', { name: 'Open the case' }).click();
    await page.reload();
    await page.getByRole('region', { name: 'Latest containment' }).getByText('it does not answer').waitFor();
    assert.equal(confirmed().length, 1);
  });
});

test('contain: another try sends only what has failed', async () => {
  await stage.visit(HELD, async page => {
    const dialog = await openPlan(page);
    await confirm(page);
    await dialog.getByText('2 of 3 actions completed.').waitFor();
    const { world } = stage.mock;
    world.entries = world.entries.filter(one => one.name !== 'down');
    await dialog.getByRole('button', { name: 'Try again' }).click();
    await dialog.getByText('3 of 3 actions completed.').waitFor();
    assert.deepEqual(
      stage.calls('remedy.start').map(one => namesOf(one.items as Items)),
      [['block billing@evil.example']],
    );
  });
});

for (const look of [{}, { theme: 'dark', language: 'ja' }] as const) {
  test(`contain: the plan, the outcomes and the report pass axe, and print without controls, ${look.language ?? 'en'}`, async () => {
    await stage.visit({ ...HELD, ...look }, async page => {
      const dialog = await openPlan(page, look.language ? '封じ込め' : 'Contain the campaign');
      await assertAccessible(page);
      await confirm(page);
      await dialog.locator('li .tag.bad').first().waitFor();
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

test('a contained case begins with what was done, and its copy does not take the subject to the cloud', async () => {
  await stage.visit({ ...HELD, width: 1280 }, async page => {
    const { world } = stage.mock;
    const dialog = await openPlan(page);
    await confirm(page);
    await dialog.getByText('2 of 3 actions completed.').waitFor();
    const made = world.cases.find(one => one.id === world.current.get('analyst'));
    assert.ok(made);
    made.cloud = 'deleted';
    made.observables.push(sketch({ type: 'email', value: 'billing@evil.example', by: 'analyst' }));
    await dialog.getByRole('link', { name: 'Open the case' }).click();
    await page.getByRole('heading', { name: 'What happened' }).waitFor();
    await atRest(page);
    assert.match((await page.locator('main h2').allInnerTexts()).join(), /Response actions,What happened/);
    const copied = page.waitForResponse('**/call/case.new');
    await page.getByRole('button', { name: 'Copy to a new case' }).click();
    assert.equal((await copied).request().postDataJSON().title, undefined);
  });
});
