/*
 * A held message that cannot be released, or whose answer is lost. The mail is mock/held.ts.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from './browser';
import { stage } from './harness';
import { begin, buttonOf, confirm, menuOf } from './held_menu';
import { heldMessage } from './mock/held';
import { changePlan } from './plans';

const HELD = { at: 'messages?message_id=<same@evil.example>', who: 'analyst', state: 'held mail' };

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
    await until('the release is sent', () => stage.calls('quarantine.release').length > 0);
    await page.evaluate(() => {
      still.at += 6000; /* Beyond the time in which a call asks for its answer again. */
    });
    release();
    await page.getByText('esa1: Release from quarantine – outcome unknown. muster does not send it again').waitFor();
    await dialog.waitFor({ state: 'detached' });
    assert.equal(stage.calls('quarantine.release').length, 1);
  });
});

test('without a quorum the menu of a held message offers no release', async () => {
  await stage.visit(HELD, async page => {
    stage.mock.world.status.quorum = false;
    await page.reload();
    await buttonOf(page, 'Wanted').click();
    await menuOf(page)
      .getByText(/too few voters/)
      .waitFor();
    assert.equal(await page.getByRole('button', { name: /from quarantine/ }).count(), 0);
  });
});

test('a held message can be released while records are re-indexed', async () => {
  await stage.visit(HELD, async page => {
    const json = { code: 1000, refusal: 'reindexing', message: '[reindexing] Refused.' };
    await page.route('**/call/case.plan', route =>
      route.request().postDataJSON().message ? route.fulfill({ status: 409, json }) : route.fallback(),
    );
    const dialog = await begin(page, 'Wanted');
    await dialog.getByLabel('Reason').waitFor();
  });
});
