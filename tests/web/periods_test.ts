/*
 * The period that a report is compared with.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { between, periodBefore, weekBefore } from '../../client/web/page/src/pages/periods';

/* In the zone of this process, as the page counts in the browser's. */
const at = (text = '') => new Date(`2026-${text}${text.includes('T') ? '' : 'T00:00'}`).getTime();
const period = (text: string) => between(at(text.split(' ')[0]), at(text.split(' ')[1]));

test('periods: like is compared with like, also when the clocks change', () => {
  const zone = process.env.TZ ?? Intl.DateTimeFormat().resolvedOptions().timeZone;
  process.env.TZ = 'Europe/Berlin';
  try {
    for (const [name, shown, now, expected] of [
      ['a month', '03-01 04-01', '12-01', '02-01 03-01'],
      ['a quarter', '04-01 07-01', '12-01', '01-01 04-01'],
      ['a month that runs', '05-01 06-01', '05-10T09:30', '04-01 04-10T09:30'],
      ['a month that has outrun the last', '03-01 04-01', '03-30T12:00', '02-01 03-01'],
      ['the day after one of 23 hours', '03-30 03-31', '12-01', '03-29 03-30'],
      ['a day that runs', '06-02 06-03', '06-02T08:00', '06-01 06-01T08:00'],
      ['hours', '06-02T08:00 06-02T11:00', '12-01', '06-02T05:00 06-02T08:00'],
      ['the future', '06-02 06-03', '06-01', undefined],
    ] as const) {
      assert.deepEqual(periodBefore(period(shown), at(now)), expected && period(expected), name);
    }
    const moving = { ...period('06-02T08:20 06-03T09:00'), last: 24 };
    assert.deepEqual(periodBefore(moving, at('06-03T08:20')), period('06-01T08:20 06-02T08:20'));
    assert.equal(periodBefore(between(0, at('06-01')), at('12-01')), undefined);
    assert.deepEqual(weekBefore(period('03-31 03-31T09:00')), period('03-24 03-24T09:00'));
  } finally {
    process.env.TZ = zone;
  }
});
