/*
 * Rules of the page that need no browser, by rows; and the checks of the build, made to fail.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { keyFor, refanged } from '../../client/web/page/src/pages/search_key';
import { decodeHost } from '../../client/web/page/src/show/punycode';
import { actorName, auditSentence } from '../../client/web/page/src/words/audit_text';
import { sentences } from '../../client/web/page/src/words/sentences';
import { dist, quick } from './harness';

const page = join(dist, '..');

test('what was pasted is known by its looks', () => {
  const rows: [string, string, string][] = [
    ['invoice-portal[.]example', 'domain', 'invoice-portal.example'],
    ['hxxps://a[.]example/x?y=1', 'url', 'https://a.example/x?y=1'],
    ['203.0.113[.]61', 'ip', '203.0.113.61'],
    ['2001:db8::1', 'ip', '2001:db8::1'],
    [
      '9F2C61D07A4B3E85C1A0F97D24BE6D1183C5A7E0F4D29B68A3C7F50DE1B85C6E',
      'sha256',
      '9F2C61D07A4B3E85C1A0F97D24BE6D1183C5A7E0F4D29B68A3C7F50DE1B85C6E',
    ],
    ['billing[@]a.example ', 'address', 'billing@a.example'],
    ['<1.2@a.example>', 'message_id', '<1.2@a.example>'],
    ['203.0.113.0/24', 'network', '203.0.113.0/24'],
    ['Invoice 7.PDF', 'file', 'Invoice 7.PDF'],
    ['CORP\\user1@AD', 'user', 'CORP\\user1@AD'],
    ['24611528', 'mid', '24611528'],
    ['Overdue: invoice 4711', 'subject', 'Overdue: invoice 4711'],
    ['請求書', 'subject', '請求書'],
  ];
  for (const [pasted, key, value] of rows) {
    assert.deepEqual([keyFor(refanged(pasted)), refanged(pasted)], [key, value], pasted);
  }
});

test('punycode is decoded for tooltips, and what is none stays', () => {
  const rows: [string, string][] = [
    ['xn--bcher-kva.example', 'bücher.example'],
    ['http://xn--r8jz45g.xn--zckzah/', 'http://例え.テスト/'],
    ['xn--mnchen-3ya.example', 'münchen.example'],
    ['xn--99999999999999.example', 'xn--99999999999999.example'],
    ['example.com', 'example.com'],
  ];
  for (const [host, decoded] of rows) {
    assert.equal(decodeHost(host), decoded);
  }
});

test('entries of the audit log read as sentences', () => {
  const rows: [string, string, string][] = [
    ['export_consent', 'enable', 'enabled the export'],
    ['export_consent', 'disable', 'disabled the export'],
    ['export_pause', 'resume', 'resumed the export'],
    ['export_omit', 'omitted 9', 'set the export to omit subjects,web-urls'],
    ['export_omit', 'omitted 0', 'set the export to omit nothing'],
    ['action_settle', 'action 1: done', 'Response action 1 completed'],
    ['action_settle', 'action 2: failed', 'Response action 2 failed'],
    ['action_settle', 'action 3: outcome unknown', 'Response action 3 has an unknown outcome'],
    ['case_add', 'casebook 7', 'added observables to case 7'],
    ['case_new', 'wave 2', 'created the case “wave 2”'],
    ['pending_discard', 'up to 40', 'discarded the pending records up to 40'],
    ['member_quarantine', 'mx2 (back)', 'returned the member mx2 to service'],
  ];
  for (const [command, target, expected] of rows) {
    const [name, text] = auditSentence(command, target);
    assert.equal(sentences[`did_${name}` as 'did_case_add'][0].replace('{target}', text), expected);
  }
  const actors = ['uid 0', 'uid 1000', 'operator admin', 'operator root', 'operator muster', 'muster'];
  assert.deepEqual(actors.map(actorName), ['root', 'uid 1000', 'admin', 'operator root', 'operator muster', 'muster']);
});

test('lock files name no registry', () => {
  for (const file of [join(page, 'package-lock.json'), join(page, '../../../tests/web/package-lock.json')]) {
    const packages = JSON.parse(readFileSync(file, 'utf8')).packages as Record<string, { resolved?: string }>;
    assert.deepEqual(
      Object.values(packages).filter(one => one.resolved),
      [],
      file,
    );
  }
});

/* The type checker's word on a copy of the page with one text replaced. */
function checked(from: string | RegExp, to: string): string {
  const copy = mkdtempSync(join(tmpdir(), 'muster-page-'));
  try {
    for (const name of ['src', 'tsconfig.json']) {
      cpSync(join(page, name), join(copy, name), { recursive: true });
    }
    symlinkSync(join(page, 'node_modules'), join(copy, 'node_modules'));
    const file = join(copy, 'src/words/sentences.ts');
    const text = readFileSync(file, 'utf8');
    const changed = text.replace(from, to);
    assert.notEqual(changed, text, 'the sentence is there');
    writeFileSync(file, changed);
    const { status, stdout } = spawnSync(process.execPath, [
      join(page, 'node_modules/typescript/bin/tsc'),
      '--noEmit',
      '-p',
      copy,
    ]);
    return status === 0 ? '' : String(stdout);
  } finally {
    rmSync(copy, { recursive: true, force: true });
  }
}

test('a missing sentence, a missing translation and a strange hole fail the build', { skip: quick }, () => {
  assert.match(checked(/ {2}undo: .*\n/, ''), /frame\.tsx/);
  assert.match(checked("['Undo', '元に戻す']", "['Undo']"), /undo/);
  assert.match(checked("'{node} に接続中'", "'{machine} に接続中'"), /connected_to/);
});
