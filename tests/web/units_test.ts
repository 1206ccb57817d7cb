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
import { dayRuns, joinDays } from '../../client/web/page/src/pages/flow_days';
import { anyOfLines, criterion, narrowed, queryOfText } from '../../client/web/page/src/pages/search_key';
import { decodeHost } from '../../client/web/page/src/show/punycode';
import type { Flow } from '../../client/web/page/src/wire/types';
import { shortActor } from '../../client/web/page/src/words/short_actor';
import { dist } from './harness';
import { sketch } from './mock/sketch';

const page = join(dist, '..');

/* What a node answers if one message comes every half hour. */
function flowOf([from, until]: [number, number]): Flow {
  const steps = [];
  for (let at = from; at < until; at += 86_400_000) {
    const clean = Math.min(until - at, 86_400_000) / 1_800_000;
    steps.push({
      at: new Date(at).toISOString(),
      clean,
      graymail: 0,
      unclear: 0,
      stopped: 0,
      generated: 0,
      spam: 0,
      threat: 0,
      refused: 0,
      threat_delivered: 0,
      threat_disarmed: 0,
    });
  }
  return sketch({ steps, appliances: [], freshness: {} as Flow['freshness'] });
}

test('days are those of the calendar, in every zone', () => {
  const rows: [string, string, string, string, number[]][] = [
    ['Asia/Kolkata', '2026-01-01T12:30Z', '2026-01-04T12:30Z', '2026-01-01T18:30:00.000Z', [12, 48, 48, 36]],
    ['Europe/Berlin', '2026-03-27T23:00Z', '2026-03-31T22:00Z', '2026-03-28T23:00:00.000Z', [48, 46, 48, 48]],
    ['Europe/Berlin', '2026-10-23T22:00Z', '2026-10-27T23:00Z', '2026-10-24T22:00:00.000Z', [48, 50, 48, 48]],
    ['Australia/Lord_Howe', '2026-04-03T13:00Z', '2026-04-06T13:30Z', '2026-04-04T13:00:00.000Z', [48, 49, 48]],
  ];
  const before = process.env.TZ;
  for (const [zone, from, until, second, counts] of rows) {
    process.env.TZ = zone;
    const { steps } = joinDays(dayRuns(Date.parse(from), Date.parse(until)).map(flowOf));
    assert.deepEqual([steps[1]?.at, steps.map(step => step.clean)], [second, counts], `${zone} ${from}`);
  }
  process.env.TZ = before ?? 'UTC';
});

test('the form writes a value in quotes where it needs them', () => {
  assert.equal(criterion('user', 'CORP\\ann'), 'user:CORP\\ann');
  assert.equal(criterion('file', 'a "b".pdf'), 'file:"a ""b"".pdf"');
  assert.equal(criterion('file', '(1).pdf'), 'file:"(1).pdf"');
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

test('a user named root or muster is told apart', () => {
  const actors = ['uid 0', 'uid 1000', 'operator admin', 'operator root', 'operator muster', 'muster'];
  assert.deepEqual(actors.map(shortActor), ['root', 'uid 1000', 'admin', 'operator root', 'operator muster', 'muster']);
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

test('a missing sentence, a missing translation and a strange hole fail the build', () => {
  assert.match(checked(/ {2}undo: .*\n/, ''), /frame\.tsx/);
  assert.match(checked("['Undo', '元に戻す']", "['Undo']"), /undo/);
  assert.match(checked("'{node} に接続中'", "'{machine} に接続中'"), /connected_to/);
});

test('since: and until: become the period, in days of the browser', () => {
  const now = new Date(2026, 2, 31, 12).getTime();
  const day = (date: number) => new Date(2026, 2, date).toISOString();
  const period = { from: day(30), until: day(31) };
  assert.deepEqual(queryOfText('since:yesterday to:ann until:yesterday', now), { q: 'to:ann', ...period });
  assert.deepEqual(queryOfText('from：ben since：7d', now), queryOfText('from：ben since:7d', now));
  assert.deepEqual(queryOfText('since:today until:yesterday', now), { q: 'since:today until:yesterday' });
  assert.deepEqual(queryOfText('until:2026-03-30 since:2026-03-30', now), { q: '', ...period });
  assert.equal(queryOfText('until:2026-03-30T08:00:00Z', now).until, '2026-03-30T08:00:00.000Z');
  assert.equal(queryOfText('since:2h', now).from, new Date(now - 7_200_000).toISOString());
  for (const q of ['subject:"a since:2h b"', '"since:2h"', 'not since:2h', '-since:2h', 'since:2026-02-30']) {
    assert.deepEqual(queryOfText(q, now), { q });
  }
});

test('a pasted list asks for any of its values', () => {
  assert.equal(anyOfLines('to:a@x.test\nb@x.test\nsince:7d'), 'to:a@x.test or b@x.test since:7d');
  assert.equal(
    anyOfLines('a[.]example\r\n\n 192.0.2.7\nhttps://b.example/\n'),
    'a[.]example or 192.0.2.7 or https://b.example/',
  );
  assert.equal(
    anyOfLines('Ann Lee <a@x.test>\n"new invoice"\nsince:7d\n-to:bob'),
    'a@x.test or "new invoice" since:7d -to:bob',
  );
  for (const text of ['a.example', 'your new\ninvoice', 'from:ann\nto:bob', 'a.pdf\nnot Ann <a@x.test>']) {
    assert.equal(anyOfLines(text), undefined);
  }
});

test('a row of a report keeps a search by the same key', () => {
  assert.deepEqual(narrowed({ recipient: 'ann', q: 'a.pdf' }, { recipient: 'bob', class: 'spam' }), {
    recipient: 'ann',
    class: 'spam',
    q: 'to:bob a.pdf',
  });
});
