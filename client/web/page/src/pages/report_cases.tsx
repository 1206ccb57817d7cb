/*
 * The cases that were closed in a report's period, and those that are open, each with its people and its time to containment.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { readAnywhere, useAnswer, useSideReply } from '../live/reply';
import { Foreign } from '../show/foreign';
import { address } from '../show/route';
import { day, span } from '../show/time';
import type { CaseBrief, CaseWave } from '../wire/types';
import { number, t } from '../words/words';
import { Failed } from './freshness';
import { endsOf, type Period } from './periods';
import type { Report } from './top_list';

const CASES_MAX = 1000;
const CASES_SHOWN = 50;
const UNKNOWN = '–';

const columns = ['affected_received', 'cases_clicked', 'cases_contained'] as const;

/* From the campaign's first message to the first block or deletion that succeeded. */
function timeToContain({ wave, actions = [], more_actions }: CaseWave): string {
  const spans = actions
    .filter(one => one.state === 'done' && ['list', 'delete'].includes(one.action))
    .map(one => Date.parse(one.at ?? '') - Date.parse(wave.first ?? ''))
    .filter(ms => ms >= 0);
  return spans.length > 0 && !more_actions ? span(Math.min(...spans)) : UNKNOWN;
}

/* The logs have the clicks since the containment, and the case has the people whose records were deleted since. */
async function readFigures({ id, count, closed: until }: CaseBrief): Promise<string[]> {
  const kept = await readAnywhere('case.wave', { case: id });
  /* The observables of a contained campaign would also find an abused partner's genuine mail. */
  const { search: value, first: since = null } = kept.wave;
  const asked = value ? { search: { key: 'query', value, since, until } } : { case_id: id };
  const logged = value || count > 0 ? await readAnywhere('report.affected', { ...asked, familiar: true }) : undefined;
  const lists = [...(kept.wave.lists ?? []), ...(logged?.lists ?? [])];
  const isCut = logged ? !logged.complete || logged.limited : !kept.wave.complete;
  const people = (list: string) =>
    number(Math.max(0, ...lists.filter(one => one.list === list).map(one => one.people))) + (isCut ? '+' : '');
  return [
    kept.wave.at || logged?.messages ? people('received') : UNKNOWN,
    kept.wave.has_web || logged?.requests ? people('clicked') : UNKNOWN,
    timeToContain(kept),
  ];
}

function CaseRows({ cases }: { cases: CaseBrief[] }) {
  /* One case at a time leaves the node's readers to the rest of the report. */
  const reply = useAnswer(`figures of ${cases.map(one => one.id)}`, async () => {
    const figures = new Map<string, string[]>();
    for (const one of cases) {
      figures.set(one.id, await readFigures(one).catch(() => columns.map(() => '?')));
    }
    return figures;
  });
  return (
    <table class="slim" aria-busy={reply.isAwaited}>
      <thead>
        <tr>
          <th>{t('case')}</th>
          {columns.map(column => (
            <th class="num">{t(column)}</th>
          ))}
          {cases[0]?.closed && <th class="num">{t('cases_closed')}</th>}
        </tr>
      </thead>
      <tbody>
        {cases.map(one => (
          <tr key={one.id}>
            <td>
              <a href={address('cases', one.id)}>
                <Foreign text={one.title} />
              </a>
            </td>
            {columns.map((column, at) => (
              <td class="num" data-label={t(column)}>
                {reply.value?.get(one.id)?.[at]}
              </td>
            ))}
            {one.closed && <td class="num dim nowrap trail">{day(one.closed)}</td>}
          </tr>
        ))}
      </tbody>
    </table>
  );
}

export function ClosedCases({ view, comparison }: Report) {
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
      {cases.length > 0 && <CaseRows cases={cases.slice(0, CASES_SHOWN)} />}
      {cases.length > CASES_SHOWN && <p class="help foot">{t('top_cut', { n: CASES_SHOWN })}</p>}
    </section>
  );
}

/* A case does not tell whether it was open at an earlier time, so this list does not depend on the period. */
export function OpenCases() {
  const reply = useSideReply('case.list', { limit: CASES_MAX }, ['cases']);
  const cases = reply.value?.cases.filter(one => !one.closed) ?? [];
  return (
    <section class="panel" aria-label={t('cases_open_now')} aria-busy={!reply.value && !reply.error}>
      <header>
        <h2>{t('cases_open_now')}</h2>
        {reply.value && <b>{number(cases.length) + (reply.value.more ? '+' : '')}</b>}
      </header>
      <Failed reply={reply} />
      {cases.length > 0 && <CaseRows cases={cases.slice(0, CASES_SHOWN)} />}
      {cases.length > CASES_SHOWN && <p class="help foot">{t('top_cut', { n: CASES_SHOWN })}</p>}
    </section>
  );
}
