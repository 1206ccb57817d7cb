/*
 * Releasing and deleting from the pivot menu of a message, and the ways to held messages. The mail is mock/held.ts.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Page } from 'playwright-core';
import { holdsOf } from '../../client/web/page/src/casebook/holds';
import type { StoredRecord } from '../../client/web/page/src/wire/types';
import { atRest, hands } from './hands';
import { stage } from './harness';
import { heldMessage } from './mock/held';
import { sketch } from './mock/sketch';
import { changePlan } from './plans';

const HELD = { at: 'messages?message_id=<same@evil.example>', who: 'analyst', state: 'held mail' };

const rowOf = (page: Page, subject: string) =>
  page.getByRole('row').filter({ has: page.getByRole('cell', { name: subject, exact: true }) });
const buttonOf = (page: Page, subject: string) =>
  rowOf(page, subject).getByRole('button', { name: /^Pivot menu for Message/ });
const menuOf = (page: Page) => page.locator('[popover]');
const sent = (act: string) =>
  stage.calls(`quarantine.${act}`).map(({ search, id, generation, reason }) => {
    const { appliance, quarantine } = search as Record<string, string>;
    return [appliance, quarantine, id, generation, reason];
  });

async function begin(page: Page, subject: string, act = 'Release') {
  await buttonOf(page, subject).click();
  await menuOf(page)
    .getByRole('button', { name: `${act} from quarantine` })
    .click();
  return page.locator('dialog');
}

async function confirm(page: Page, act = 'Release') {
  await page.getByLabel('Reason').fill('why');
  await page.locator('dialog').getByRole('button', { name: act }).click();
}

for (const { name: by, press, write } of hands) {
  test(`of messages that look alike, the pivot menu releases the one of its row, by ${by}`, async () => {
    await stage.visit(HELD, async page => {
      const dialog = page.locator('dialog');
      await press(buttonOf(page, 'Wanted'));
      await atRest(page);
      assert.deepEqual([...stage.calls('case.plan'), ...stage.calls('quarantine.search')], []);
      await press(page.getByRole('button', { name: 'Release from quarantine: Policy …' }));
      await write(dialog.getByLabel('Reason'), 'asked for by Ann');
      assert.match(await dialog.innerText(), /ann@corp.test, bob@corp.test.*esa1: Policy \(number 11, MID 501/s);
      await press(dialog.getByRole('button', { name: 'Release' }));
      await page
        .getByText(/^Released to /)
        .first()
        .waitFor();
      await dialog.waitFor({ state: 'detached' });
      assert.deepEqual(sent('release'), [['esa1', 'Policy', 11, 3, 'asked for by Ann']]);
      assert.ok(await buttonOf(page, 'Wanted').evaluate(button => button === document.activeElement));

      /* The log does not know yet. */
      await press(buttonOf(page, 'Wanted'));
      await press(page.getByRole('button', { name: 'Delete from quarantine: Policy …' }));
      await dialog.getByText('esa1 does not show this message in the quarantine Policy').waitFor();
      await press(dialog.getByRole('link', { name: 'Search the gateways’ quarantines' }));
      assert.equal(await page.getByLabel('Recipient contains').inputValue(), 'ann@corp.test');
      assert.deepEqual(sent('delete'), []);
    });
  });
}

test('a held message in a policy quarantine called Spam is not sought in the spam quarantine', () => {
  const results = [{ disposition: 'quarantined', quarantine: 'Spam', cause: 'filter' }];
  const record = { quarantine_events: [{ action: 'quarantined', text: 'quarantined to "Spam" (content filter:A)' }] };
  assert.equal(holdsOf({ record, results } as StoredRecord)[0]?.quarantine, 'policy:Spam');
});

test('a held message is deleted from its details, and released from the list of quarantines', async () => {
  await stage.visit(HELD, async page => {
    await rowOf(page, 'From CEF, in another zone').getByRole('link').click();
    await page.getByRole('region').getByRole('button', { name: 'Pivot menu for Message 504' }).click();
    await page.getByRole('button', { name: 'Delete from quarantine: Policy' }).click();
    await confirm(page, 'Delete');
    await page
      .getByText(/^Deleted for /)
      .first()
      .waitFor();
    assert.deepEqual(sent('delete'), [['esa1', 'Policy', 13, 3, 'why']]);

    await page.getByRole('link', { name: 'Quarantines' }).click();
    await page.getByRole('region', { name: 'Newest' }).waitFor();
    await rowOf(page, 'Wanted').getByRole('link').press('Shift+F10');
    await page.getByRole('button', { name: 'Release from quarantine: Policy' }).click();
    await confirm(page);
    await page
      .getByText(/^Released to /)
      .first()
      .waitFor();
    assert.deepEqual(sent('release'), [['esa1', 'Policy', 11, 3, 'why']]);
  });
});

test('a held message that only looks the same must be ticked', async () => {
  await stage.visit(HELD, async page => {
    const dialog = await begin(page, 'Lottery');
    await confirm(page);
    await atRest(page);
    assert.deepEqual(sent('release'), []);
    await dialog.getByLabel('It is number 22').check();
    await confirm(page);
    await page
      .getByText(/^Released to /)
      .first()
      .waitFor();
    assert.deepEqual(sent('release'), [['esa1', 'spam', 22, 3, 'why']]);
  });
});

test('the menu of a message says why it cannot be released as a held one', async () => {
  const rows = [
    { subject: 'Without REST', says: /no login for the quarantines of wsa1.corp.test/ },
    { subject: 'Released', says: /no longer held/ },
    { subject: 'Nowhere', says: /do not name its quarantine/ },
    { subject: 'Wanted', says: /needs the role Operator/, who: 'helpdesk' },
    { subject: 'Wanted', says: /too few voters/, quorum: false },
  ];
  for (const { subject, says, who = 'analyst', quorum = true } of rows) {
    await stage.visit({ ...HELD, who }, async page => {
      if (!quorum) {
        stage.mock.world.status.quorum = false;
        await page.reload();
      }
      await buttonOf(page, subject).click();
      await menuOf(page).getByText(says).waitFor();
      assert.equal(await page.getByRole('button', { name: /from quarantine/ }).count(), 0, subject);
    });
  }
});

test('nothing can be confirmed unless the gateway shows this very held message', async () => {
  await stage.visit(HELD, async page => {
    const { world } = stage.mock;
    const refuses = async (subject: string, says: RegExp) => {
      const dialog = await begin(page, subject);
      await dialog.getByText(says).waitFor();
      assert.deepEqual(await dialog.getByRole('button').allInnerTexts(), ['Close']);
      await page.keyboard.press('Escape');
    };
    await refuses('Expired', /does not show this message/);
    for (const [state, error] of [
      ['unread', 'it does not answer'],
      ['unsure', 'its subject differs'],
    ] as const) {
      await changePlan(page, ({ copies = [] }) => ({ copies: copies.map(one => ({ ...one, state, error })) }));
      await refuses('Wanted', new RegExp(error));
    }
    /* The name has come to stand for another gateway. */
    world.held = [heldMessage(11, 30, { mid: 501, generation: 4 })];
    await refuses('Wanted', /does not show this message/);
    world.held = Array.from({ length: 101 }, (_, i) => heldMessage(111 - i, 30, { mid: 601 - i }));
    await refuses('Wanted', /It may still be there/);
  });
});

test('a held message that has gone before the confirmation is not released', async () => {
  await stage.visit(HELD, async page => {
    const dialog = await begin(page, 'Wanted');
    await dialog.getByLabel('Reason').waitFor();
    stage.mock.world.held = [];
    await confirm(page);
    await dialog.getByText('the search no longer finds this message').waitFor();
  });
});

test('a lost answer about a held message is unknown, and cannot be sent again by one more press', async () => {
  await stage.visit(HELD, async page => {
    const dialog = await begin(page, 'Wanted');
    stage.mock.world.faults.loseAnswers = 1;
    await dialog.getByLabel('Reason').waitFor();
    const release = stage.mock.hold(/quarantine.release/);
    await confirm(page);
    await page.evaluate(() => {
      still.at += 6000; /* Beyond the time in which a call asks for its answer again. */
    });
    release();
    await page.getByText('esa1: Release from quarantine – outcome unknown. muster does not send it again').waitFor();
    await dialog.waitFor({ state: 'detached' });
    assert.equal(sent('release').length, 1);
  });
});

test('the menus of a sender and a recipient lead to their held messages', async () => {
  for (const [key, value] of [
    ['address', 'billing@evil.example'],
    ['recipient', 'ann@corp.test'],
  ] as const) {
    await stage.visit(HELD, async page => {
      await rowOf(page, 'Released').getByRole('link').click();
      await page.getByRole('button', { name: `Pivot menu for ${value}` }).click();
      const item = page.getByRole('button', { name: 'Show 7 held messages' });
      await item.waitFor();
      assert.equal(await page.getByRole('heading', { name: 'Gateways' }).count(), key === 'address' ? 1 : 0);
      await item.click();
      await page.getByText('7 found').waitFor();
      assert.ok(page.url().endsWith(`${key}=${encodeURIComponent(value)}&disposition=quarantined`), page.url());
      assert.deepEqual(stage.calls('pivot.menu'), []);
    });
  }
});

test('a held message of a gateway without REST access is released where the node finds it', async () => {
  await stage.visit(HELD, async page => {
    const { world } = stage.mock;
    world.entries.push(sketch({ name: 'sma', serial: 'SMA', rest: 'ok', management: true }));
    world.held = [heldMessage(31, 30, { appliance: 'sma', mid: 501, gateway: 'mx2' })];
    await page.reload();
    const search = { quarantine: 'Policy', appliance: 'sma' };
    await changePlan(page, ({ copies = [] }) => ({ copies: [{ ...copies[1], search, id: 31 }] }));
    const dialog = await begin(page, 'Without REST');
    await dialog.getByLabel('Reason').waitFor();
    assert.match(await dialog.innerText(), /sma: Policy \(number 31, MID 501.*gateway\s+mx2/s);
    assert.match(JSON.stringify(stage.calls('case.plan')), /"value":"501","serial":"564D0A1B2C3D-0002","since"/);
    await confirm(page);
    await dialog.waitFor({ state: 'detached' });
    assert.deepEqual(sent('release'), [['sma', 'Policy', 31, 3, 'why']]);
  });
});
