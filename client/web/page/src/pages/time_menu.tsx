/*
 * The choice of the time that a page shows: the last hours, yesterday, last month, or from one time until another.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { useState } from 'preact/hooks';
import { Dialog, Field, Menu } from '../show/controls';
import { calendarSpans, chooseLast, chooseSpan, lasts, type Range } from '../show/range';
import { period, zone } from '../show/time';
import { CallError } from '../wire/call';
import { code } from '../wire/types';
import { t } from '../words/words';

const names = { 1: 'last_1', 24: 'last_24', 168: 'last_168', 720: 'last_720' } as const;

const calendarName = (range: Range | undefined) =>
  calendarSpans().find(
    ({ from, until }) => range && !range.last && Date.parse(range.from) === +from && Date.parse(range.until) === +until,
  )?.name;

export function nameOf(range: Range | undefined): string {
  if (!range) {
    return t('any_time');
  }
  const named = calendarName(range);
  if (named) {
    return t(named);
  }
  return range.last ? t(names[range.last as 24]) : period(range.from, range.until);
}

/* What <input type=datetime-local> takes: the browser's own time, without a zone. */
function local(at: string | undefined): string {
  const date = at ? new Date(at) : new Date();
  return new Date(date.getTime() - date.getTimezoneOffset() * 60_000).toISOString().slice(0, 16);
}

function Span({ range, onClose }: { range: Range | undefined; onClose: () => void }) {
  const [from, setFrom] = useState(local(range?.from));
  const [until, setUntil] = useState(local(range?.until));
  return (
    <Dialog
      title={t('other_times')}
      about={t('zone', { zone })}
      ok={t('show')}
      onOk={async () => {
        if (!(new Date(from) < new Date(until))) {
          throw new CallError(code.invalid, t('times_turned'));
        }
        chooseSpan(new Date(from), new Date(until));
      }}
      onClose={onClose}
    >
      <Field name={t('from_time')} type="datetime-local" value={from} onValue={setFrom} required />
      <Field name={t('until_time')} type="datetime-local" value={until} onValue={setUntil} required />
    </Dialog>
  );
}

export function TimeMenu({ range, any }: { range: Range | undefined; any?: boolean }) {
  const [asked, setAsked] = useState(false);
  return (
    <>
      <Menu
        label={t('time')}
        choices={[
          ...(any ? [{ name: t('any_time'), chosen: !range, act: () => chooseLast(undefined) }] : []),
          ...lasts.map(hours => ({
            name: t(names[hours]),
            chosen: range?.last === hours,
            act: () => chooseLast(hours),
          })),
          ...calendarSpans().map(({ name, from, until }) => ({
            name: t(name),
            chosen: calendarName(range) === name,
            act: () => chooseSpan(from, until),
          })),
          {
            name: t('other_times_menu'),
            chosen: Boolean(range && !range.last && !calendarName(range)),
            act: () => setAsked(true),
          },
        ]}
      >
        {nameOf(range)}
      </Menu>
      {asked && <Span range={range} onClose={() => setAsked(false)} />}
    </>
  );
}
