/*
 * The stored errors of cases and actions, as the daemon writes them, in both languages.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { stage } from './harness';

for (const language of ['en', 'ja'] as const) {
  test(`outcomes: an error without a code is shown as it is stored, in ${language}`, async () => {
    await stage.visit({ at: 'system/actions', language }, async page => {
      const { world } = stage.mock;
      const errors = ['its answer was lost: connection reset', 'Blocklist is full'];
      const action = { at: '2026-01-05T08:00:00Z', by: 'anna', type: 'domain', value: 'evil.example', reason: '' };
      const outcomes = errors.map((error, i) => ({ appliance: `mx${i}`, state: 'failed', error }));
      Object.assign(world, {
        actions: [{ ...action, id: '1', module: 'mx', action: 'list', state: 'failed', outcomes }],
      });
      await page.reload();
      for (const error of errors) {
        await page.getByText(error).waitFor();
      }
      const [failed] = world.cases;
      assert.ok(failed);
      Object.assign(failed, { cloud: 'failed', error: 'the cloud refused it (400)' });
      await page.goto(page.url().replace('system/actions', `cases/${failed.id}`));
      await page.getByText('the cloud refused it (400)').waitFor();
    });
  });
}

test('outcomes: the code decides, whatever the English says', async () => {
  await stage.visit({ at: 'system/actions', language: 'ja' }, async page => {
    const lost = [
      { name: 'why', code: 'link_closed', text: 'not reachable: gone' },
      { name: 'why.words', text: 'not reachable: gone' },
    ];
    const foreign = [{ name: 'words', text: 'the time ran out' }];
    const outcomes = [
      { code: 'rest_answer_lost', values: lost },
      { code: 'foreign_words', values: foreign },
    ].map((error_coded, i) => ({ appliance: `mx${i}`, state: 'failed', error: 'the time ran out', error_coded }));
    const action = { id: '1', at: '2026-01-05T08:00:00Z', by: 'anna', type: 'email', value: 'a@evil.example' };
    const message = { title: 'Other words', quarantine: 'Policy', number: 9001, mid: 7002, gateway: 'mx.example' };
    Object.assign(stage.mock.world, {
      actions: [{ ...action, ...message, reason: '', module: 'sma', action: 'delete', state: 'failed', outcomes }],
    });
    await page.reload();
    await page.getByText('アプライアンスの応答が失われました。接続が切断されました。 (not reachable: gone)').waitFor();
    await page.getByText('the time ran out').waitFor();
    await page.getByText('隔離 Policy のメッセージ 9001 (mx.example の MID 7002) を削除').waitFor();
  });
});
