/*
 * Periods of the browser's calendar, and the earlier period that each is compared with.
 *
 * SPDX-License-Identifier: Apache-2.0
 */

export interface Period {
  from: string;
  until: string;
}

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

export const between = (from: number, until: number): Period => ({
  from: new Date(from).toISOString(),
  until: new Date(until).toISOString(),
});

export const endsOf = ({ from, until }: Period) => [Date.parse(from), Date.parse(until)] as const;

export const midnight = (at: number, daysLater = 0) => new Date(at).setHours(24 * daysLater, 0, 0, 0);

/* The same time of day, also across a change of the clocks. */
const daysBefore = (at: number, days: number) => new Date(at).setDate(new Date(at).getDate() - days);

function monthStart(at: number, monthsLater = 0): number {
  const date = new Date(at);
  return new Date(date.getFullYear(), date.getMonth() + monthsLater).getTime();
}

export const monthOf = (at: number, monthsLater = 0) =>
  between(monthStart(at, monthsLater), monthStart(at, monthsLater + 1));

export function weekBefore(period: Period): Period {
  const [from, until] = endsOf(period);
  return between(daysBefore(from, 7), daysBefore(until, 7));
}

/* Moves a time back by the length of a period, in the unit that the period is made of. */
function shifted(at: number, from: number, until: number): number {
  const days = Math.round((until - from) / DAY_MS);
  if (from === monthStart(from) && until === monthStart(until)) {
    return new Date(at).setMonth(new Date(at).getMonth() - Math.round(days / (365.25 / 12)));
  }
  return from === midnight(from) && until === midnight(until) ? daysBefore(at, days) : at - (until - from);
}

/* A period that has not ended is compared with as much of the one before: on 10 May, May with 1 to 10 April.
 * Undefined if the period has no beginning, or has not begun. */
export function periodBefore(period: Period & { last?: number | undefined }, now: number): Period | undefined {
  const [from, until] = endsOf(period);
  if (period.last) {
    return between(from - period.last * HOUR_MS, from);
  }
  const start = shifted(from, from, until);
  const end = Math.min(shifted(Math.min(until, now), from, until), from);
  return start > 0 && start < end ? between(start, end) : undefined;
}
