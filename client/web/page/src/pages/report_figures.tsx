/*
 * The totals of a period beside those of an earlier one. Each figure is a link to its messages.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { applianceName, byName } from '../live/cluster';
import type { Query } from '../show/route';
import { periodName } from '../show/time';
import type { Flow } from '../wire/types';
import { number, t, word } from '../words/words';
import { classesIn } from './charts';
import { type Comparison, useEarlier } from './comparison';
import { type Counted, deliveredOf, messages, readFlow, totalOf } from './report_view';

/* The searches of protocol/delivery.h. */
export const deliveredThreats = { class: 'threat', disposition: 'delivered', q: 'not delivery:disarmed' };
const disarmedThreats = { delivery: 'disarmed', disposition: 'delivered' };

/* Threats that were delivered are the only figure that is `bad`. */
export function Count({ count, to, bad }: { count: number; to: string; bad?: boolean }) {
  return count > 0 ? (
    <a class={bad ? 'tag bad' : undefined} href={to}>
      {number(count)}
    </a>
  ) : (
    <span class="dim">0</span>
  );
}

/* A few among many never look like none, nor nearly all like all. */
export function rateText(count: number, total: number): string {
  if (total === 0) {
    return '';
  }
  const rate = (100 * count) / total;
  if (rate > 0 && rate < 0.1) {
    return t('percent', { n: '<0.1' });
  }
  return t('percent', { n: rate > 99.9 && rate < 100 ? '>99.9' : rate.toFixed(1) });
}

function changeText(count: number, before: number): string {
  if (before === 0) {
    return count > 0 ? `+${number(count)}` : '';
  }
  const percent = Math.round((100 * (count - before)) / before);
  return ['−', '±', '+'][Math.sign(percent) + 1] + t('percent', { n: Math.abs(percent) });
}

interface Figure {
  name: string;
  count: (flow: Flow) => number;
  /* What narrows the report to these messages; absent if no search does. */
  query?: Query;
  swatch?: string;
  isTotal?: boolean;
}

const disarmedOf = ({ steps }: Pick<Flow, 'steps'>) =>
  steps.reduce((sum, step) => sum + (step.threat_disarmed ?? 0), 0);

const mailFigures = ({ steps }: Flow): Figure[] => [
  { name: t('messages'), count: totalOf, query: {}, isTotal: true },
  ...classesIn(steps).map(name => ({
    name: word('class', name),
    count: (flow: Flow) => flow.steps.reduce((sum, step) => sum + step[name], 0),
    query: { class: name },
    swatch: name,
  })),
  { name: t('threats_delivered'), count: deliveredOf, query: deliveredThreats },
  ...(disarmedOf({ steps }) > 0 ? [{ name: t('threats_disarmed'), count: disarmedOf, query: disarmedThreats }] : []),
];

function applianceFigures(flows: Flow[]): Figure[] {
  const busy = flows.flatMap(flow => flow.appliances).filter(one => one.messages > 0);
  const figures: Figure[] = byName(
    [...new Set(busy.map(one => one.serial))].map(serial => ({
      name: t('on_machine', { name: applianceName(serial) }),
      count: (flow: Flow) => flow.appliances.find(one => one.serial === serial)?.messages ?? 0,
      query: { serial },
    })),
  );
  if (flows.some(flow => flow.other_appliances)) {
    figures.push({ name: t('other_appliances'), count: flow => flow.other_appliances });
  }
  return figures.length > 1 ? figures : [];
}

function Amount({ figure, flow, bad = false }: { figure: Figure; flow: Counted<Flow>; bad?: boolean }) {
  const count = figure.count(flow);
  return (
    <>
      {figure.query ? <Count count={count} to={messages(flow.view, figure.query)} bad={bad} /> : number(count)}{' '}
      <span class="rate">{!figure.isTotal && rateText(count, totalOf(flow))}</span>
    </>
  );
}

interface TotalsProps {
  title: string;
  flow: Counted<Flow>;
  comparison: Comparison;
  /* The heading of the earlier period's column. */
  earlierName: string;
  byAppliance?: boolean;
  foot?: string | undefined;
}

export function Totals({ title, flow, comparison, earlierName, byAppliance, foot }: TotalsProps) {
  const { value: before, lack = foot, isAwaited } = useEarlier('flow', flow.view, comparison, readFlow);
  const figures = [...mailFigures(flow), ...(byAppliance ? applianceFigures(before ? [flow, before] : [flow]) : [])];
  return (
    <section class="panel sums" aria-label={title} aria-busy={isAwaited}>
      <header>
        <h2>{title}</h2>
      </header>
      <table class="slim">
        <thead>
          <tr>
            <th>
              <span class="unseen">{t('key_class')}</span>
            </th>
            <th class="num">{t('count_and_rate')}</th>
            {before && (
              <th class="num" title={periodName(before.view)}>
                {earlierName}
              </th>
            )}
            {before && <th class="num">{t('difference')}</th>}
          </tr>
        </thead>
        <tbody>
          {figures.map(figure => (
            <tr class={figure.isTotal ? 'total' : undefined}>
              <td>
                {figure.swatch && <span class={`sw f-${figure.swatch}`} />}
                {figure.name}
              </td>
              <td class="num trail">
                <Amount figure={figure} flow={flow} bad={figure.query === deliveredThreats} />
              </td>
              {before && (
                <td class="num earlier" data-label={earlierName}>
                  <Amount figure={figure} flow={before} />
                </td>
              )}
              {before && (
                <td class="num" data-label={t('difference')}>
                  {changeText(figure.count(flow), figure.count(before))}
                </td>
              )}
            </tr>
          ))}
        </tbody>
      </table>
      {lack && <p class="help foot">{lack}</p>}
    </section>
  );
}
