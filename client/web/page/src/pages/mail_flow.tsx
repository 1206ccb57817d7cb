/*
 * The mail of a period by hour or day, as a chart or a table, and its totals.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { useState } from 'preact/hooks';
import { cluster } from '../live/cluster';
import { useSideReply } from '../live/reply';
import { address, go, route } from '../show/route';
import { arrivalOf, moment, stepName } from '../show/time';
import { offsetAt, saveFile } from '../wire/files';
import type { Flow, FlowStep } from '../wire/types';
import { t, word } from '../words/words';
import { classesIn, FlowChart } from './charts';
import type { Comparison } from './comparison';
import { Failed, feedCommand } from './freshness';
import { between, midnight } from './periods';
import { Count, deliveredThreats, Totals } from './report_figures';
import { type Counted, type FlowReply, isDaily, isSearched, messages, totalOf, type View } from './report_view';
import { searchOf } from './search_key';

const stepView = (view: View, steps: FlowStep[], i: number): View => ({
  ...view,
  from: steps[i]?.at ?? '',
  until: steps[i + 1]?.at ?? view.until,
});

function FlowTable({ steps, view, daily }: { steps: FlowStep[]; view: View; daily: boolean }) {
  const classes = classesIn(steps);
  return (
    <div class="scroll">
      <table class="slim">
        <thead>
          <tr>
            <th>{t('time')}</th>
            {classes.map(name => (
              <th class="num">{word('class', name)}</th>
            ))}
            <th class="num">{t('threats_delivered')}</th>
          </tr>
        </thead>
        <tbody>
          {steps.map((step, i) => (
            <tr key={step.at}>
              <td class="nowrap">{stepName(step.at ?? '', daily)}</td>
              {classes.map(name => (
                <td class="num" data-label={word('class', name)}>
                  <Count count={step[name]} to={messages(stepView(view, steps, i), { class: name })} />
                </td>
              ))}
              <td class="num trail" data-label={t('threats_delivered')}>
                <Count count={step.threat_delivered} to={messages(stepView(view, steps, i), deliveredThreats)} bad />
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

/* The file of `muster report flow -o csv`, whose `refused` includes `stopped`. The days are the browser's, which only
 * the page knows. */
function saveFlow(steps: FlowStep[]): void {
  const rare = (['unclear', 'threat_disarmed', 'stopped', 'generated'] as const).filter(name =>
    steps.some(step => step[name] > 0),
  );
  const names = ['clean', 'graymail', 'spam', 'refused', 'threat', 'threat_delivered', ...rare] as const;
  const titles = names.map(name => name.replace('threat_dis', 'dis').replace('threat', 'threats').replace('_', ' '));
  const rows = steps.map(step => [
    new Date(step.at ?? '').toLocaleString('sv'),
    ...names.map(name => step[name] + (name === 'refused' ? step.stopped : 0)),
    `UTC${offsetAt(step.at)}`,
  ]);
  const lines = [`\ufefffrom,${titles},time zone`.toUpperCase(), ...rows];
  saveFile('flow.csv', new Blob([`${lines.join('\r\n')}\r\n`], { type: 'text/csv' }));
}

/* A link to the week that ends with the newest mail. */
function WhereMailIs({ view }: { view: View }) {
  const search = searchOf(
    { ...view.criteria, direction: view.direction ?? 'mail', serial: view.serial ?? '' },
    undefined,
  );
  const newest = arrivalOf(useSideReply('records.search', { ...search, limit: 1 }).value?.records?.[0]?.record);
  if (!newest) {
    return null;
  }
  const week = between(midnight(Date.parse(newest), -6), midnight(Date.parse(newest), 1));
  return (
    <p>
      <a href={address('reports', '', { ...route.value.query, ...week })}>{t('data_then', { time: moment(newest) })}</a>
    </p>
  );
}

export function NoMail({ view, text }: { view: View; text: string }) {
  const hasLogs = cluster.value?.export.produced !== 0;
  return (
    <div class="panel none">
      <p>{hasLogs ? text : t('no_feed')}</p>
      {hasLogs ? <WhereMailIs view={view} /> : <p class="mono">{feedCommand}</p>}
    </div>
  );
}

export function Steps({ flow: { steps, view, oldest }, about }: { flow: Counted<Flow>; about?: string }) {
  const [asTable, setAsTable] = useState(false);
  const daily = isDaily(view);
  const direction = view.direction ? word('mail', view.direction) : t('all_mail');
  const title = daily ? t('flow_day', { direction }) : t('flow_hour', { direction });
  const open = (i: number, name?: string) => go(messages(stepView(view, steps, i), name ? { class: name } : {}));
  return (
    <section class="panel" aria-label={title}>
      <header>
        <h2>{title}</h2>
        {about && <span class="dim">{about}</span>}
        <span class="sp" />
        <button type="button" class="quiet" onClick={() => setAsTable(!asTable)}>
          {asTable ? t('as_chart') : t('as_table')}
        </button>
        <button type="button" class="quiet" onClick={() => saveFlow(steps)}>
          {t('export_csv')}
        </button>
      </header>
      {asTable && <FlowTable steps={steps} view={view} daily={daily} />}
      {!asTable && (
        <div class="body flow">
          <FlowChart steps={steps} daily={daily} label={t('flow_label', { title })} open={open} />
        </div>
      )}
      {oldest && Date.parse(oldest) > Date.parse(view.from) && (
        <p class="help foot">{t('begins', { time: moment(oldest) })}</p>
      )}
    </section>
  );
}

/* `children` are left out if the period has no mail. */
export function MailFlow({
  reply,
  comparison,
  children,
}: {
  reply: FlowReply;
  comparison: Comparison;
  children: preact.ComponentChildren;
}) {
  const flow = reply.value;
  if (flow && totalOf(flow) === 0) {
    return <NoMail view={flow.view} text={t(isSearched(flow.view) ? 'nothing_found' : 'no_mail_then')} />;
  }
  return (
    <>
      <Failed reply={reply} />
      <div class="flow-and-totals">
        {flow && <Steps flow={flow} />}
        {flow && (
          <Totals
            title={t('totals')}
            flow={flow}
            comparison={comparison}
            earlierName={t('period_before')}
            byAppliance
          />
        )}
      </div>
      {children}
    </>
  );
}
