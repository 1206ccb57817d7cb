/*
 * What stands beside an answer: shares, notes and refusals.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { stage } from './harness';
import { note } from './mock/notes';

test('answers: the notes of a list of indicators leave with it, and keep a name as it is written', async () => {
  await stage.visit({ at: 'cases?view=indicators', who: 'analyst' }, async page => {
    const { status } = stage.mock.world;
    const unread = (text: string) => note('mail_parts_unread', { name: 'names', text }, { name: 'count', count: 1 });
    for (const [list, notes, expected] of [
      ['seen-1.example', [unread('winmail.dat')], /^winmail\.dat was/],
      ['seen-2.example', [unread('my notes')], /^my notes was/],
      ['seen-3.example', [note('mail_mbox_unread')], /^The mbox/],
      ['seen-4.example', [], /^$/],
    ] as const) {
      status.freshness = { ...status.freshness, notes: [...notes] };
      await page.getByRole('textbox', { name: 'Look up indicators' }).fill(list);
      await page.getByRole('button', { name: 'Look up', exact: true }).click();
      await page.getByRole('cell', { name: list }).waitFor();
      assert.match((await page.locator('main .note').allInnerTexts()).join(), expected);
    }
  });
});

test('answers: no verdict is asked for on a mail address in the casebook', async () => {
  await stage.visit({ at: 'reports', who: 'analyst' }, async page => {
    for (const { observables } of stage.mock.world.cases) {
      Object.assign(observables.at(-1) ?? {}, { type: 'email', value: 'eve@free.example' });
    }
    await page.reload();
    await page.locator('.casebook').getByText('eve@free.example').waitFor();
    await page.locator('.casebook .v.malicious').first().waitFor();
    assert.doesNotMatch(JSON.stringify(stage.calls('pivot.verdicts')), /eve@/);
  });
});
