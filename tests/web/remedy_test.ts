/*
 * Response actions at the gateways: listing from the pivot menu, and releasing from a live search.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { atRest, hands } from './hands';
import { stage } from './harness';
import { heldMessage } from './mock/held';

const LIST = 'Add to the gateways’ block list';

for (const { name: by, press, write } of hands) {
  test(`a held message is released, and its sender is listed with each gateway's outcome, by ${by}`, async () => {
    await stage.visit({ at: 'quarantines', who: 'analyst', state: 'gateways' }, async page => {
      const now = page.getByRole('region', { name: 'On the gateways now' });
      const dialog = page.locator('dialog');
      assert.deepEqual(stage.calls('quarantine.search'), []);
      await press(now.getByRole('button', { name: 'Ask the gateways' }));
      await now.getByText('down was not read: it does not answer').waitFor();

      await press(now.getByRole('row', { name: /<b>Invoice<\/b> 8/ }).getByRole('button', { name: 'Release' }));
      await write(dialog.getByLabel('Reason'), 'asked for by Ann');
      await press(dialog.getByRole('button', { name: 'Release' }));
      await page
        .getByText(/^Released to /)
        .first()
        .waitFor();
      await now.getByText('<b>Invoice</b> 7').waitFor();
      assert.equal(await now.getByText('<b>Invoice</b> 8').count(), 0);
      assert.equal(await page.locator(':focus').innerText(), 'On the gateways now');
      const released = stage.calls('quarantine.release').map(one => [one.search, one.id, one.generation, one.reason]);
      const search = { quarantine: 'Policy', sender: '', recipient: '', appliance: 'esa1' };
      assert.deepEqual(released, [[search, 8, 3, 'asked for by Ann']]);

      await press(now.getByRole('button', { name: 'Pivot menu for billing@evil.example' }));
      await atRest(page);
      assert.equal(await page.getByText('Already done').count(), 0); /* That was done to one message. */
      await press(page.getByRole('button', { name: `${LIST} …`, exact: true }));
      await write(dialog.getByLabel('Reason'), 'phishing');
      assert.doesNotMatch(await dialog.innerText(), /none of your own domains/);
      await press(dialog.getByRole('button', { name: LIST }));
      await dialog.getByText('Not known to be listed on all gateways').waitFor();
      assert.match(await dialog.innerText(), /esa1\s+completed\s+down\s+failed\s+it does not answer/);
      const listed = stage.calls('dictionary.add').map(({ observable }) => observable);
      assert.deepEqual(listed, [{ type: 'email', value: 'billing@evil.example' }]);
      assert.deepEqual(stage.calls('pivot.menu'), []);
    });
  });
}

test('the outcome of a listing or a release is told even if its dialog was closed meanwhile', async () => {
  await stage.visit({ at: 'quarantines', who: 'analyst', state: 'gateways' }, async page => {
    const confirmAndClose = async () => {
      const answer = stage.mock.hold(/dictionary.add|quarantine.release/);
      await page.getByLabel('Reason').fill('why');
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

test('nothing is offered without REST access, or to a viewer', async () => {
  for (const where of [{ who: 'analyst' }, { who: 'helpdesk', state: 'gateways' }]) {
    await stage.visit({ at: 'quarantines', ...where }, async page => {
      await page.locator('table').first().waitFor();
      assert.equal(await page.getByRole('button', { name: 'Ask the gateways' }).count(), 0);
    });
  }
});

test('a sender is listed from the report of senders', async () => {
  await stage.visit({ at: 'reports/senders?by=sender', who: 'analyst', state: 'gateways' }, async page => {
    const row = page.locator('main tbody tr').first();
    const value = await row.locator('.val').innerText();
    await row.getByRole('button', { name: `Pivot menu for ${value}` }).click();
    await page.getByRole('button', { name: `${LIST} …`, exact: true }).click();
    await page.getByLabel('Reason').fill('the most threats');
    await page.keyboard.press('Enter');
    await page.getByText('Not known to be listed on all gateways').waitFor();
    const listed = stage.calls('dictionary.add').map(({ observable }) => observable);
    assert.deepEqual(listed, [{ type: 'email', value }]);
  });
});

test('a link is blocked for 90 days, and a sender for good', async () => {
  for (const [at, days] of [
    ['reports/urls?by=url', 90],
    ['reports/senders?by=sender', undefined],
  ] as const) {
    await stage.visit({ at, who: 'analyst', state: 'gateways' }, async page => {
      await page
        .locator('main tbody')
        .getByRole('button', { name: /^Pivot menu for/ })
        .first()
        .click();
      await page.getByRole('button', { name: `${LIST} …`, exact: true }).click();
      await page.getByLabel('Reason').fill('phishing');
      await page.keyboard.press('Enter');
      await page.getByText('Not known to be listed on all gateways').waitFor();
      const expires = stage.calls('dictionary.add')[0]?.expires;
      const now = await page.evaluate(() => Date.now());
      assert.equal(expires && Math.round((Date.parse(`${expires}`) - now) / 86_400_000), days);
      assert.equal(/Until /.test(await page.locator('dialog').innerText()), Boolean(days));
    });
  }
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
      await dialog.getByText('Not known to be listed on all gateways').waitFor();
      assert.deepEqual(stage.calls('dictionary.add')[0]?.observable, observable);
    });
  }
});
