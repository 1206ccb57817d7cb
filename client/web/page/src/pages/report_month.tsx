/*
 * The monthly report, and the button that prints it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { Button, Menu } from '../show/controls';
import { minute, type Range, rangeOf } from '../show/range';
import { address, go, route } from '../show/route';
import { monthName } from '../show/time';
import { exists } from '../wire/session';
import type { Time } from '../wire/types';
import { t } from '../words/words';
import { MailFlow } from './mail_flow';
import { endsOf, monthOf, type Period } from './periods';
import { ClosedCases, OpenCases } from './report_cases';
import { ReportedCount } from './report_reported';
import type { FlowReply } from './report_view';
import { nameOf } from './time_menu';
import { PartnerLists, type Report, TopList } from './top_list';

const MONTHS_OFFERED = 13;

const wantsPrint = signal(false);

/* The month in which the chosen dates end. Without dates it is the last whole month, unless the logs begin after it. */
export function chosenMonth(oldest?: Time): Period {
  const range = rangeOf();
  if (range && !range.last) {
    return monthOf(Math.min(Date.parse(range.until) - 1, minute.value));
  }
  const last = monthOf(minute.value, -1);
  return oldest && Date.parse(oldest) >= Date.parse(last.until) ? monthOf(minute.value) : last;
}

export const isWholeMonth = (period: Period) => `${endsOf(period)}` === `${endsOf(monthOf(Date.parse(period.from)))}`;

/* Without a month, the report keeps the period that is chosen. */
export function monthAddress(month?: Period): string {
  const { query } = route.value;
  const kept = query.direction === 'web' ? {} : query;
  return address('reports', 'month', month ? { ...kept, last: undefined, ...month } : kept);
}

export function MonthMenu({ range }: { range: Range }) {
  const months = Array.from({ length: MONTHS_OFFERED }, (_, back) => monthOf(minute.value, -back));
  return (
    <Menu
      label={t('time')}
      choices={months.map(one => ({
        name: monthName(one.from),
        chosen: `${endsOf(one)}` === `${endsOf(range)}`,
        act: () => go(monthAddress(one)),
      }))}
    >
      {isWholeMonth(range) ? monthName(range.from) : nameOf(range)}
    </Menu>
  );
}

/* It prints the chosen period, or else the month. */
export function PrintButton({ month }: { month: Period }) {
  const chosen = rangeOf();
  const press = () => {
    go(monthAddress(chosen ? undefined : month), { replace: route.value.id === 'month' });
    wantsPrint.value = true;
  };
  return (
    <Button icon="print" aria-disabled={wantsPrint.value} onPress={press}>
      {chosen && !isWholeMonth(chosen) ? t('case_report_print') : t('print_month', { month: monthName(month.from) })}
    </Button>
  );
}

/* Prints once no part of the report is waiting for its figures. Leaving the report calls that off. */
function usePrinting(): void {
  useEffect(() => {
    if (!wantsPrint.value) {
      return;
    }
    const printIfReady = () => {
      if (wantsPrint.value && !document.querySelector('main [aria-busy=true]')) {
        wantsPrint.value = false;
        print();
      }
    };
    const observer = new MutationObserver(() => requestAnimationFrame(printIfReady));
    observer.observe(document.body, { subtree: true, childList: true, attributeFilter: ['aria-busy'] });
    printIfReady();
    return () => {
      observer.disconnect();
      wantsPrint.value = false;
    };
  }, [wantsPrint.value]);
}

export function MonthReport({ flow, ...report }: Report & { flow: FlowReply }) {
  usePrinting();
  return (
    <MailFlow reply={flow} comparison={report.comparison}>
      <ReportedCount {...report} />
      {exists('case.list') && <ClosedCases {...report} />}
      {exists('case.list') && <OpenCases />}
      <TopList {...report} kind="sender_domain" title={t('top_senders')} brief />
      <TopList {...report} kind="recipient" title={t('top_recipients')} brief />
      <PartnerLists {...report} />
    </MailFlow>
  );
}
