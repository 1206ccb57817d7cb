/*
 * The stored errors of cases and actions, as the daemon writes them, in both languages.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { stage } from './harness';

const rows = [
  ['the cloud refused it (400): title too long', 'Cisco XDR が拒否しました (400)。 (title too long)'],
  ['Cisco XDR refused it (409): stale version', 'Cisco XDR が拒否しました (409)。 (stale version)'],
  ["Cisco XDR's answer is incomplete", 'Cisco XDR の応答が不完全です。'],
  [
    'turn off "Match whole words" in its dictionary muster_urls',
    'ディクショナリ muster_urls の [Match whole words] をオフにしてください。',
  ],
  ['its answer was lost: connection reset', 'アプライアンスの応答が失われました。 (connection reset)'],
  [
    'done on 1 of 3 gateways; mx2: it has no such message in this quarantine',
    '3 台中 1 台のゲートウェイで完了しました。mx2: この隔離にそのメッセージはありません。',
  ],
  ["the organisation's quota of API calls is used up", '組織の API 呼び出しの割り当てを使い切りました。'],
  ['mx2: its message with this MID has another subject', 'mx2:この MID のメッセージは、件名が異なります。'],
  [
    'listed, but its filter Hold does not quarantine, drop or bounce',
    'フィルタを確認してください。フィルタ Hold:隔離、ドロップ、バウンスのいずれも行いません。',
  ],
  ['it was not compared: a management appliance shows none', '管理アプライアンスはシリアル番号を示しません。'],
  ...[
    ['Could not resolve host: api.example', 'ホスト名を解決できません。'],
    ['Could not resolve proxy: gate.example', 'プロキシの名前を解決できません。'],
    ['CONNECT tunnel failed, response 407', 'プロキシが接続を拒否しました。'],
    [
      "Failed to connect to a.example port 443 after 0 ms: Couldn't connect to server",
      '接続が拒否されたか、経路がありません。',
    ],
    ['Failed to connect to b.example port 443 after 5001 ms: Timeout was reached', '時間内に応答がありませんでした。'],
    [
      'SSL certificate problem: certificate has expired',
      '証明書を検証できません。CA、ホスト名、有効期間を確認してください。',
    ],
    ['OpenSSL/3.0.17: error:0A00010B:SSL routines::wrong version number', 'TLS の通信に失敗しました。'],
  ].map(([words, cause]) => [`Cisco XDR: not reachable: ${words}`, `接続先に到達できません。${cause} (${words})`]),
  ['log in to the console first', 'log in to the console first'],
  ['Blocklist is full', 'Blocklist is full'],
];

for (const language of ['en', 'ja'] as const) {
  test(`outcomes: stored errors in ${language}; the words of others stay`, async () => {
    await stage.visit({ at: 'system/actions', language }, async page => {
      const { world } = stage.mock;
      const action = { at: '2026-01-05T08:00:00Z', by: 'anna', type: 'domain', value: 'evil.example', reason: '' };
      const outcomes = rows.map(([error], i) => ({ appliance: `mx${i}`, state: 'failed', error }));
      Object.assign(world, {
        actions: [{ ...action, id: '1', module: 'mx', action: 'list', state: 'failed', outcomes }],
      });
      await page.reload();
      for (const [stored = '', japanese = ''] of rows) {
        await page.getByText(language === 'ja' ? japanese : stored).waitFor();
      }
      const [failed] = world.cases;
      assert.ok(failed);
      Object.assign(failed, { cloud: 'failed', error: 'the cloud refused it (400)' });
      await page.goto(page.url().replace('system/actions', `cases/${failed.id}`));
      await page
        .getByText(language === 'ja' ? 'Cisco XDR が拒否しました (400)。' : ': the cloud refused it (400)')
        .waitFor();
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
