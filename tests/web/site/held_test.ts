/*
 * Releasing and deleting from the pivot menu of a message, and the ways to held messages.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { atRest, hands } from '../hands';
import { begin, buttonOf, confirm, menuOf, rowOf } from '../held_menu';
import { DOMAIN, SUBJECT } from './campaign';
import { heldPhishing } from './desk';
import { holdLookAlikes } from './look_alikes';
import { site } from './site';

const HELD = { at: 'messages?message_id=<same@evil.example>', who: 'analyst' };

/* The numbers in the gateway's quarantines. */
const gone = async (how: 'released' | 'deleted') => (await site.appliance('mx1'))[how];

for (const { name: by, press, write } of hands) {
  test(`held: of messages that look alike, the pivot menu releases the one of its row, by ${by}`, async () => {
    await holdLookAlikes();
    await site.visit(HELD, async page => {
      const dialog = page.locator('dialog');
      await press(buttonOf(page, 'Wanted'));
      await atRest(page);
      assert.deepEqual([...site.calls('case.plan'), ...site.calls('quarantine.search')], []);
      await press(page.getByRole('button', { name: 'Release from quarantine: Policy …' }));
      await write(dialog.getByLabel('Reason'), 'asked for by Ann');
      assert.match(await dialog.innerText(), /ann@corp.test, bob@corp.test.*mx1: Policy \(number 11, MID 501/s);
      await press(dialog.getByRole('button', { name: 'Release' }));
      await page
        .getByText(/^Released to /)
        .first()
        .waitFor();
      await dialog.waitFor({ state: 'detached' });
      assert.deepEqual(await gone('released'), [11]);
      assert.deepEqual(
        site.calls('quarantine.release').map(one => one.reason),
        ['asked for by Ann'],
      );
      assert.ok(await buttonOf(page, 'Wanted').evaluate(button => button === document.activeElement));

      /* The log does not know yet that this one has left. */
      await press(buttonOf(page, 'Expired'));
      await press(page.getByRole('button', { name: 'Delete from quarantine: Policy …' }));
      await dialog.getByText('mx1 does not show this message in the quarantine Policy').waitFor();
      await press(dialog.getByRole('link', { name: 'Search the gateways’ quarantines' }));
      assert.equal(await page.getByLabel('Recipient contains').inputValue(), 'ann@corp.test');
      assert.deepEqual(site.calls('quarantine.delete'), []);
    });
  });
}

test('held: a held message is deleted from its details, and released from the list of quarantines', async () => {
  await holdLookAlikes();
  await site.visit(HELD, async page => {
    await rowOf(page, 'From CEF, in another zone').getByRole('link').click();
    await page.getByRole('region').getByRole('button', { name: 'Pivot menu for Message 504' }).click();
    await page.getByRole('button', { name: 'Delete from quarantine: Policy' }).click();
    await confirm(page, 'Delete');
    await page
      .getByText(/^Deleted for /)
      .first()
      .waitFor();
    assert.deepEqual(await gone('deleted'), [13]);

    await page.getByRole('link', { name: 'Quarantines' }).click();
    await page.getByRole('link', { name: 'All held and waiting mail' }).click();
    await rowOf(page, 'Wanted').getByRole('link').press('Shift+F10');
    await page.getByRole('button', { name: 'Release from quarantine: Policy' }).click();
    await confirm(page);
    await page
      .getByText(/^Released to /)
      .first()
      .waitFor();
    assert.deepEqual(await gone('released'), [11]);
  });
});

test('held: a held message that only looks the same must be ticked', async () => {
  await holdLookAlikes();
  await site.visit(HELD, async page => {
    const dialog = await begin(page, 'Lottery');
    await confirm(page);
    await atRest(page);
    assert.deepEqual(site.calls('quarantine.release'), []);
    await dialog.getByLabel('It is number 22').check();
    await confirm(page);
    await page
      .getByText(/^Released to /)
      .first()
      .waitFor();
    assert.deepEqual(await gone('released'), [22]);
  });
});

test('held: the menu of a message says why it cannot be released', async () => {
  await holdLookAlikes();
  for (const [subject, says, who] of [
    ['Without REST', /no login for the quarantines of OTHER/, 'analyst'],
    ['Released', /no longer held/, 'analyst'],
    ['Nowhere', /do not name its quarantine/, 'analyst'],
    ['Wanted', /needs the role Operator/, 'viewer'],
  ] as const) {
    await site.visit({ ...HELD, who }, async page => {
      await buttonOf(page, subject).click();
      await menuOf(page).getByText(says).waitFor();
      assert.equal(await page.getByRole('button', { name: /from quarantine/ }).count(), 0, subject);
    });
  }
});

test('held: the menus of a sender and a recipient lead to their held messages', async () => {
  await holdLookAlikes();
  for (const [key, value] of [
    ['address', 'billing@evil.example'],
    ['recipient', 'ann@corp.test'],
  ] as const) {
    await site.visit(HELD, async page => {
      await rowOf(page, 'Released').getByRole('link').click();
      await page.getByRole('button', { name: `Pivot menu for ${value}` }).click();
      const item = page.getByRole('button', { name: 'Show 6 held messages' });
      await item.waitFor();
      assert.equal(await page.getByRole('heading', { name: 'Gateways' }).count(), key === 'address' ? 1 : 0);
      await item.click();
      await page.getByText('6 found').waitFor();
      assert.ok(page.url().endsWith(`${key}=${encodeURIComponent(value)}&disposition=quarantined`), page.url());
      assert.deepEqual(site.calls('pivot.menu'), []);
    });
  }
});

test('held: a message of a gateway without REST access is released where the node finds it', async () => {
  await site.willChange();
  await site.call('appliance.remove', { name: 'mx2' });
  const [{ mid, serial }] = await heldPhishing();
  const { quarantined } = await site.appliance<{ quarantined: { mid: number; esa_mid: number }[] }>('sma');
  const number = quarantined.find(one => one.esa_mid === mid)?.mid;
  await site.visit({ who: 'analyst', at: `messages?mid=${mid}&serial=${serial}` }, async page => {
    const dialog = await begin(page, SUBJECT);
    await dialog.getByLabel('Reason').waitFor();
    assert.match(
      await dialog.innerText(),
      new RegExp(`sma: Phishing \\(number ${number}, MID ${mid}.*gateway\\s+mx2`, 's'),
    );
    assert.ok(JSON.stringify(site.calls('case.plan')).includes(`"value":"${mid}","serial":"${serial}","since"`));
    await dialog.getByLabel(`It is number ${number}`).check();
    await dialog.getByLabel('it is a false positive').check();
    await confirm(page);
    await dialog.waitFor({ state: 'detached' });
    assert.deepEqual((await site.appliance('sma')).released, [number]);
  });
});

test('held: central quarantines are explained below their figures, without a warning', async () => {
  await site.visit({ at: 'quarantines' }, async page => {
    await page.locator('.panel .foot').getByText('passed to a management appliance').waitFor();
    assert.equal(await page.locator('main .note').count(), 0);
  });
});

test('held: before a release, the dialog names the open case of the message', async () => {
  await site.willChange();
  await site.muster(['case', 'contain', DOMAIN, '--held', 'keep', '--reason', 'Payroll phishing', '--yes']);
  const [{ mid, serial }] = await heldPhishing();
  await site.visit({ who: 'analyst', at: `messages?mid=${mid}&serial=${serial}` }, async page => {
    const dialog = await begin(page, SUBJECT);
    await dialog.getByText('matches the search in case 1').waitFor();
    await dialog.getByRole('link', { name: SUBJECT }).click();
    await dialog.waitFor({ state: 'detached' });
    await page.getByRole('button', { name: 'Close case' }).waitFor();
  });
});
