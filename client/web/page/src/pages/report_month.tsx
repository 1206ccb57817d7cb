/*
 * The monthly report, and the button that prints it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { useSideReply } from '../live/reply';
import { Button, Menu } from '../show/controls';
import { Foreign } from '../show/foreign';
import { minute, rangeOf } from '../show/range';
import { address, go, route } from '../show/route';
import { day, monthName } from '../show/time';
import { exists } from '../wire/session';
import type { Time } from '../wire/types';
import { number, t } from '../words/words';
import { Failed } from './freshness';
import { MailFlow } from './mail_flow';
import { endsOf, monthOf, type Period } from './periods';
import type { FlowReply } from './report_view';
import { PartnerLists, type Report, TopList } from './top_list';

const MONTHS_OFFERED = 13;
const CASES_MAX = 1000;
const CASES_SHOWN = 10;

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

export function monthAddress(month: Period): string {
  const { query } = route.value;
  const kept = query.direction === 'web' ? {} : query;
  return address('reports', 'month', { ...kept, last: undefined, ...month });
}

export function MonthMenu({ month }: { month: Period }) {
  const months = Array.from({ length: MONTHS_OFFERED }, (_, back) => monthOf(minute.value, -back));
  return (
    <Menu
      label={t('time')}
      choices={months.map(one => ({
        name: monthName(one.from),
        chosen: one.from === month.from,
        act: () => go(monthAddress(one)),
      }))}
    >
      {monthName(month.from)}
    </Menu>
  );
}

export function PrintButton({ month }: { month: Period }) {
  const press = () => {
    go(monthAddress(month), { replace: route.value.id === 'month' });
    wantsPrint.value = true;
  };
  return (
    <Button icon="print" aria-disabled={wantsPrint.value} onPress={press}>
      {t('print_month', { month: monthName(month.from) })}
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

function ClosedCases({ view, comparison }: Report) {
  const reply = useSideReply('case.list', { limit: CASES_MAX }, ['cases']);
  const closedIn = (period: Period) => {
    const [from, until] = endsOf(period);
    return (
      reply.value?.cases.filter(({ closed }) => closed && Date.parse(closed) >= from && Date.parse(closed) < until) ??
      []
    );
  };
  const countIn = (period: Period) => number(closedIn(period).length) + (reply.value?.more ? '+' : '');
  const cases = closedIn(view);
  return (
    <section class="panel" aria-label={t('closed_cases')} aria-busy={!reply.value && !reply.error}>
      <header>
        <h2>{t('closed_cases')}</h2>
        {reply.value && <b>{countIn(view)}</b>}
        <span class="sp" />
        {reply.value && comparison.period && (
          <span class="dim">
            {t('period_before')} {countIn(comparison.period)}
          </span>
        )}
      </header>
      <Failed reply={reply} />
      {cases.length > 0 && (
        <table class="slim">
          <tbody>
            {cases.slice(0, CASES_SHOWN).map(one => (
              <tr key={one.id}>
                <td>
                  <a href={address('cases', one.id)}>
                    <Foreign text={one.title} />
                  </a>
                </td>
                <td class="num dim nowrap">{day(one.closed ?? '')}</td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
      {cases.length > CASES_SHOWN && <p class="help foot">{t('top_cut', { n: CASES_SHOWN })}</p>}
    </section>
  );
}

export function MonthReport({ flow, ...report }: Report & { flow: FlowReply }) {
  usePrinting();
  return (
    <MailFlow reply={flow} comparison={report.comparison}>
      {exists('case.list') && <ClosedCases {...report} />}
      <TopList {...report} kind="sender_domain" title={t('top_senders')} brief />
      <TopList {...report} kind="recipient" title={t('top_recipients')} brief />
      <PartnerLists {...report} />
    </MailFlow>
  );
}
