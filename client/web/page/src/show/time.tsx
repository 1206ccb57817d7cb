/*
 * Times in the browser's zone, as short as they are clear; the whole time and the zone are in the tooltip.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { computed } from '@preact/signals';
import { now } from '../live/now';
import type { Time as At, MessageRecord } from '../wire/types';
import { t } from '../words/words';
import { language } from './settings';

type Style = Intl.DateTimeFormatOptions;

/* A view that reads this instead of the time is redrawn once a day, not each second. */
const today = computed(() => new Date(now.value).setHours(0, 0, 0, 0));

export const zone = Intl.DateTimeFormat().resolvedOptions().timeZone;

const made = new Map<string, Intl.DateTimeFormat>();

function formatOf(style: Style): Intl.DateTimeFormat {
  const locale = language.value === 'ja' ? 'ja-JP' : 'en-GB';
  const key = locale + JSON.stringify(style);
  const format = made.get(key) ?? new Intl.DateTimeFormat(locale, style);
  made.set(key, format);
  return format;
}

const formatted = (at: Date, style: Style) => formatOf(style).format(at);

/* "New York". In Japanese it is "JST" or "ドイツ時間". */
export function zoneName(): string {
  const parts = language.value === 'ja' ? formatOf({ timeZoneName: 'shortGeneric' }).formatToParts() : [];
  return parts.find(part => part.type === 'timeZoneName')?.value ?? zone.replace(/.*\//, '').replaceAll('_', ' ');
}

const clockStyle: Style = { hour: '2-digit', minute: '2-digit', hourCycle: 'h23' };
const dayStyle: Style = { day: 'numeric', month: 'short' };

export const clock = (at: Date | string, seconds = false) =>
  formatted(new Date(at), seconds ? { ...clockStyle, second: '2-digit' } : clockStyle);

export function day(at: Date | string): string {
  const date = new Date(at);
  const sameYear = date.getFullYear() === new Date(today.value).getFullYear();
  return formatted(date, { ...dayStyle, month: 'long', ...(sameYear ? {} : { year: 'numeric' }) });
}

export const fullDay = (at: Date | string) =>
  formatted(new Date(at), { day: 'numeric', month: 'long', year: 'numeric' });

export const monthName = (at: string) => formatted(new Date(at), { month: 'long', year: 'numeric' });

/* A day on the axis of a chart of so many days: "Sat 20", "20 Jul" or "20 Jul 2024". */
export function axisDay(at: string, days: number): string {
  if (days <= 14) {
    return formatted(new Date(at), { weekday: 'short', day: 'numeric' });
  }
  return formatted(new Date(at), days <= 180 ? dayStyle : { ...dayStyle, year: 'numeric' });
}

/* The time that lists and periods go by. A web request has no email. */
export const arrivalOf = (record: MessageRecord | undefined) => record?.email?.at ?? record?.start;

export function isToday(at: Date | string): boolean {
  return new Date(at).setHours(0, 0, 0, 0) === today.value;
}

/* 09:42 today, 3 Dec 09:42 before; with briefly the day alone stands for another day. */
export function moment(at: Date | string, briefly = false): string {
  const date = new Date(at);
  if (isToday(date)) {
    return clock(date);
  }
  const sameYear = date.getFullYear() === new Date(today.value).getFullYear();
  /* 2026/12/31 fits a column that 2026年12月31日 does not. */
  const month = briefly && language.value === 'ja' ? 'numeric' : 'short';
  const style: Style = sameYear ? dayStyle : { ...dayStyle, month, year: 'numeric' };
  return formatted(date, briefly ? style : { ...style, ...clockStyle });
}

/* As moment(), with the day or the seconds if it needs them beside the other end of its period. */
export function momentBeside(at: string, other: At | undefined): string {
  const text = moment(at);
  if (other && isToday(at) && !isToday(other)) {
    return formatted(new Date(at), { ...dayStyle, ...clockStyle });
  }
  return other && other !== at && moment(other) === text ? text.replace(clock(at), clock(at, true)) : text;
}

/* A step of a report: its day, with the time if it is an hour or only a part of the day. */
export function stepName(at: string, daily: boolean): string {
  if (!daily) {
    return moment(at);
  }
  return clock(at) === '00:00' ? day(at) : `${day(at)} ${clock(at)}`;
}

/* A period from time 0 has no beginning. */
export function period(from: string, until: string): string {
  const format = formatOf({ ...dayStyle, ...clockStyle, year: 'numeric' });
  return Date.parse(from) ? format.formatRange(new Date(from), new Date(until)) : `– ${format.format(new Date(until))}`;
}

/* Whole days are named without times: "1 – 30 Nov 2026". */
export function periodName({ from, until }: { from: string; until: string }): string {
  if (!Date.parse(from) || clock(from) !== '00:00' || clock(until) !== '00:00') {
    return period(from, until);
  }
  return formatOf({ ...dayStyle, year: 'numeric' }).formatRange(Date.parse(from), Date.parse(until) - 1);
}

export function whole(at: Date | string): string {
  return formatted(new Date(at), { dateStyle: 'full', timeStyle: 'long' });
}

export function span(ms: number): string {
  const minutes = Math.floor(ms / 60_000);
  return minutes < 1
    ? t('span_s', { n: Math.round(ms / 1000) })
    : minutes < 120
      ? t('span_min', { n: minutes })
      : t('span_h', { n: Math.floor(minutes / 60) });
}

/* A time that a wrong clock has put into the future has no age, and is shown as a time. */
export function ago(at: Date | string | number): string {
  if (new Date(at).getTime() > now.value + 3600_000) {
    return moment(new Date(at));
  }
  const seconds = Math.max(0, Math.round((now.value - new Date(at).getTime()) / 1000));
  if (seconds < 60) {
    return t('ago_s', { n: seconds });
  }
  if (seconds < 3600) {
    return t('ago_min', { n: Math.floor(seconds / 60) });
  }
  return seconds < 48 * 3600
    ? t('ago_h', { n: Math.floor(seconds / 3600) })
    : t('ago_d', { n: Math.floor(seconds / 86400) });
}

interface MomentProps {
  at: At | undefined;
  briefly?: boolean;
  seconds?: boolean;
  /* Today is named too, beside other days. */
  dated?: boolean;
}

export function Moment({ at, briefly, seconds, dated }: MomentProps) {
  if (!at) {
    return <>–</>;
  }
  const ofToday = () => (dated ? formatted(new Date(at), { ...dayStyle, ...clockStyle }) : clock(at, seconds));
  return (
    <time dateTime={at} title={whole(at)}>
      {isToday(at) ? ofToday() : moment(at, briefly)}
    </time>
  );
}
