/*
 * Response actions at the gateways: failures and warnings.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { atRest } from './hands';
import { stage } from './harness';
import { heldMessage } from './mock/held';

const LIST = 'Block on the gateways';

test('a gateway that does not answer is named in a search and in a block', async () => {
  await stage.visit({ at: 'quarantines', who: 'analyst', state: 'gateways' }, async page => {
    await page.getByRole('button', { name: 'Ask the gateways' }).click();
    await page.getByText('down was not read: it does not answer').waitFor();
    await page.getByText('<b>Invoice</b> 7').waitFor();
    await page.getByRole('button', { name: 'Pivot menu for billing@evil.example' }).first().click();
    await page.getByRole('button', { name: `${LIST} …`, exact: true }).click();
    await page.getByLabel('Reason').fill('phishing');
    await atRest(page);
    await page.keyboard.press('Enter');
    await page.getByText('Not every gateway has confirmed the block').waitFor();
    assert.match(await page.locator('dialog').innerText(), /esa1\s+completed\s+down\s+failed\s+it does not answer/);
  });
});

test('the outcome of a listing or a release is told even if its dialog was closed meanwhile', async () => {
  await stage.visit({ at: 'quarantines', who: 'analyst', state: 'gateways' }, async page => {
    const confirmAndClose = async () => {
      const answer = stage.mock.hold(/dictionary.add|quarantine.release/);
      await page.getByLabel('Reason').fill('why');
      await atRest(page);
      await page.keyboard.press('Enter');
      await page.locator('dialog').getByRole('button', { name: 'Close' }).click();
      await page.locator('dialog').waitFor({ state: 'detached' });
      answer();
    };
    await page.getByRole('button', { name: 'Ask the gateways' }).click();
    await page.getByRole('button', { name: 'Pivot menu for billing@evil.example' }).first().click();
    await page.getByRole('button', { name: `${LIST} …`, exact: true }).click();
    await confirmAndClose();
    await page.getByText(`${LIST} (Envelope sender) – failed`).waitFor();

    await page.getByRole('button', { name: 'Release' }).first().click();
    stage.mock.world.held = [];
    await confirmAndClose();
    await page.getByText('the search no longer finds this message').waitFor();
  });
});

test('listing warns if no own domain is known', async () => {
  await stage.visit({ at: 'quarantines', who: 'analyst', state: 'gateways' }, async page => {
    stage.mock.world.knowsNoDomain = true;
    await page.reload();
    await page.getByRole('button', { name: 'Ask the gateways' }).click();
    await page.getByRole('button', { name: 'Pivot menu for billing@evil.example' }).first().click();
    await page.getByRole('button', { name: `${LIST} …`, exact: true }).click();
    await page.getByText('muster knows none of your own domains').waitFor();
  });
});

test('listing warns of a sender whose tag changes', async () => {
  await stage.visit({ at: 'quarantines', who: 'analyst', state: 'gateways' }, async page => {
    const { world } = stage.mock;
    const sender = 'prvs=0123abcdef=al@signed.example';
    Object.assign(world.mail[0]?.record ?? {}, { sender });
    world.held = [heldMessage(1, 5, { sender })];
    await page.getByRole('button', { name: 'Ask the gateways' }).click();
    await page.getByRole('button', { name: `Pivot menu for ${sender}` }).click();
    await page.getByRole('button', { name: `${LIST} …`, exact: true }).click();
    await page.locator('dialog').getByText('has a tag that changes').waitFor();
    assert.equal(await page.locator('dialog').getByRole('radio', { checked: true }).count(), 0);
  });
});

test('the address of a spam row is not listed as a sender unless the user chooses so', async () => {
  for (const [choice, observable] of [
    ['From header: boss@bank.example', { type: 'from', value: 'boss@bank.example' }],
    ['Envelope sender: b-17@bulk.example', { type: 'email', value: 'b-17@bulk.example' }],
  ] as const) {
    await stage.visit({ at: 'quarantines?quarantine=spam', who: 'analyst', state: 'gateways' }, async page => {
      const { world } = stage.mock;
      const dialog = page.locator('dialog');
      Object.assign(world.mail[0]?.record ?? {}, { sender: 'b-17@bulk.example', from: 'Boss <boss@bank.example>' });
      world.held = [heldMessage(1, 5, { quarantine: 'spam', sender: 'boss@bank.example', from_header: true })];
      await page.getByRole('button', { name: 'Ask the gateways' }).click();
      await page.getByRole('columnheader', { name: 'From header' }).waitFor();
      await page.getByRole('button', { name: 'Pivot menu for boss@bank.example' }).click();
      await page.getByRole('button', { name: `${LIST} …`, exact: true }).click();
      await dialog.getByText('only in its From header').waitFor();
      await dialog.getByLabel('Reason').fill('why');
      await page.keyboard.press('Enter');
      await atRest(page);
      assert.deepEqual(stage.calls('dictionary.add'), []);
      await dialog.getByLabel(choice).check();
      await dialog.getByRole('button', { name: LIST }).click();
      await dialog.getByText('Not every gateway has confirmed the block').waitFor();
      assert.deepEqual(stage.calls('dictionary.add')[0]?.observable, observable);
    });
  }
});
