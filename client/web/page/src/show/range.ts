/*
 * The span of time that a view shows. The address has either
 * two times, and shows the same tomorrow, or `last` with a number of hours, and moves on.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { computed } from '@preact/signals';
import { now } from '../live/now';
import { type Query, type Route, refine, route } from './route';

const HOUR_MS = 3_600_000;

export const lasts = [1, 24, 168, 720] as const;

export interface Range {
  from: string;
  until: string;
  last: number | undefined /* Hours, if it moves with the time. */;
}

/* By the browser's clock, which in some zones is a part of an hour off UTC. */
export function nextHour(at: number): number {
  const local = at - new Date(at).getTimezoneOffset() * 60_000;
  return at - (local % HOUR_MS) + HOUR_MS;
}

const endOfHour = computed(() => nextHour(now.value));
export const minute = computed(() => now.value - (now.value % 60_000));
const view = computed(() => `${route.value.page} ${route.value.query.last}`);

/* The last hours are counted back from when they were chosen. A report then moves on each minute. A list does so each
 * hour, because it begins again at its first page. */
const present = computed(() =>
  view.value.startsWith('reports ') ? minute.value : Math.max(minute.peek(), endOfHour.value - HOUR_MS),
);
/* It must notice a visit to a page that has no period, too. */
present.subscribe(() => undefined);

/* Whole minutes are enough in an address. */
const text = (at: number) => new Date(at).toISOString().replace(/:00\.000Z$/, 'Z');

/* The rest of the present hour belongs to them, so that new mail appears. */
function lastHours(hours: number): Range {
  return { from: text(present.value - hours * HOUR_MS), until: text(endOfHour.value), last: hours };
}

/* A period that stays the same for an hour. */
export function wholeHours(hours: number): Pick<Range, 'from' | 'until'> {
  return { from: text(endOfHour.value - hours * HOUR_MS), until: text(endOfHour.value) };
}

/* The part of an address that names its span. */
export const periodOf = ({ from, until, last }: Query) => ({ from, until, last });

/* The two times that the user last chose, and on which page. Any others came with a link. */
let chosen = '';
const spanKey = ({ page, query }: Route) => `${page} ${query.from} ${query.until}`;

export function markChosen(): void {
  chosen = spanKey(route.value);
}

export const isFromLink = () => Boolean(route.value.query.from) && chosen !== spanKey(route.value);

export function chooseLast(hours: number | undefined): void {
  refine({ ...periodOf({}), last: hours?.toString() });
}

export function chooseSpan(from: Date, until: Date): void {
  refine(periodOf({ from: text(from.getTime()), until: text(until.getTime()) }));
  markChosen();
}

/* Whole days, weeks from Monday, and months of the browser's calendar. */
export function calendarSpans(): { name: 'yesterday' | 'last_week' | 'last_month'; from: Date; until: Date }[] {
  const today = new Date(now.value);
  const [year, month, day] = [today.getFullYear(), today.getMonth(), today.getDate()];
  const monday = day - ((today.getDay() + 6) % 7);
  return [
    { name: 'yesterday', from: new Date(year, month, day - 1), until: new Date(year, month, day) },
    { name: 'last_week', from: new Date(year, month, monday - 7), until: new Date(year, month, monday) },
    { name: 'last_month', from: new Date(year, month - 1, 1), until: new Date(year, month, 1) },
  ];
}

const isTime = (value: string | undefined): value is string => !Number.isNaN(Date.parse(value ?? ''));

/* What the address says; without times in it the last hours given, or all time. */
export function rangeOf(otherwise?: number): Range | undefined {
  const { query } = route.value;
  if (isTime(query.from) && isTime(query.until)) {
    return { from: query.from, until: query.until, last: undefined };
  }
  const last = lasts.find(hours => String(hours) === query.last) ?? otherwise;
  return last ? lastHours(last) : undefined;
}
