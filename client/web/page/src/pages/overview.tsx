/*
 * What needs action, and what happened to our mail? Before any log has arrived: what is left to set up.
 *
 * SPDX-License-Identifier: Apache-2.0
 */

import type { ComponentChildren } from 'preact';
import { FieldValue } from '../casebook/observable';
import { apiClient, apiClients, cluster } from '../live/cluster';
import { silent } from '../live/events';
import { readAnywhere, useAnswer, useReply, useSideReply } from '../live/reply';
import { Foreign } from '../show/foreign';
import { minute, wholeHours } from '../show/range';
import { address } from '../show/route';
import { clock, Moment } from '../show/time';
import { atLeast, exists } from '../wire/session';
import type { ClusterStatus, Flow } from '../wire/types';
import { number, t } from '../words/words';
import { AlertBrief } from './alert_facts';
import { useComparison } from './comparison';
import { Failed, Freshness } from './freshness';
import { Health } from './health';
import { NoMail, Steps } from './mail_flow';
import { between, midnight, weekBefore } from './periods';
import { Count, deliveredThreats, Totals } from './report_figures';
import { type Counted, deliveredOf, messages, scopeOf, totalOf, useFlow, type View } from './report_view';
import { searchOf } from './search_key';

const MINUTE_MS = 60_000;

/* By default a gateway gives up after three days, so older mail waits only in a log that lacks its end. */
const QUEUE_HOURS = 72;
/* Each count is a line of the access log. */
const QUEUE_GAP_MS = 10 * MINUTE_MS;

/* What fits into one screen. An alert takes two lines. */
const ROWS_SHOWN = 5;
const ALERTS_SHOWN = 3;

/* What is left to do on a fresh cluster, each a link. */
function LeftToDo({ status }: { status: ClusterStatus }) {
  const steps = [
    {
      done: status.members.length >= 3,
      name: t('todo_members'),
      about: t('todo_members_about'),
      to: address('system', 'members'),
    },
    { done: status.export.produced > 0, name: t('todo_feed'), about: t('todo_feed_about'), to: '' },
    {
      done: status.registration.state === 'registered',
      name: t('todo_register'),
      about: t('todo_register_about'),
      to: address('cloud'),
    },
    { done: Boolean(apiClient.value), name: t('todo_client'), about: t('todo_client_about'), to: address('cloud') },
  ];
  if (!atLeast('admin') || !apiClients.value) {
    return null;
  }
  return (
    <div class="panel gap">
      <header>
        <h2>{t('todo')}</h2>
      </header>
      <table class="slim">
        <tbody>
          {steps.map(step => (
            <tr>
              <td class="w-tick">
                <span class={`dot ${step.done ? '' : 'o'}`} />
              </td>
              <td class="nowrap lead">{step.done || !step.to ? step.name : <a href={step.to}>{step.name}</a>}</td>
              <td class="dim">{step.done ? t('is_done') : step.about}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

interface CardProps {
  title: string;
  count: number | undefined;
  to: string;
  /* What to say of a count of 0. */
  none: string;
  bad?: boolean;
  reply: Parameters<typeof Failed>[0]['reply'];
  /* The first rows of what is counted. */
  children: ComponentChildren;
}

function Card({ title, count, to, none, bad, reply, children }: CardProps) {
  return (
    <section class="panel card" aria-label={title}>
      <header>
        <h2>
          <a href={to}>
            {title} <b class={bad && count ? 'danger' : undefined}>{count === undefined ? '–' : number(count)}</b>
          </a>
        </h2>
      </header>
      <Failed reply={reply} />
      {count === 0 ? (
        <p class="none">{none}</p>
      ) : (
        <table>
          <tbody>{children}</tbody>
        </table>
      )}
    </section>
  );
}

function DeliveredThreats({ view, count }: { view: View; count: number }) {
  /* Each top list is a line of the access log, so it is asked for again only when the count changes. */
  const reply = useAnswer(count > 0 ? `delivered ${view.from} ${count}` : null, () =>
    readAnywhere('report.top', { kind: 'sender_domain', by: 'messages', ...scopeOf(view), limit: ROWS_SHOWN }),
  );
  return (
    <Card
      title={t('delivered_since_yesterday')}
      count={count}
      to={messages(view, {})}
      none={t('none_delivered')}
      reply={reply}
      bad
    >
      {reply.value?.values.map(one => (
        <tr key={one.value}>
          <td>
            <FieldValue field="sender_domain" value={one.value} />
          </td>
          <td class="num">
            <Count count={one.messages} to={messages(view, { sender_domain: one.value })} />
          </td>
        </tr>
      ))}
    </Card>
  );
}

function OpenAlerts() {
  const reply = useSideReply('alert.list', {}, ['cases']);
  return (
    <Card
      title={t('open_alerts')}
      count={reply.value?.open}
      to={address('alerts')}
      none={t('alerts_none_open')}
      reply={reply}
    >
      {reply.value?.alerts.slice(0, ALERTS_SHOWN).map(alert => (
        <tr key={alert.number}>
          <AlertBrief alert={alert} />
        </tr>
      ))}
    </Card>
  );
}

function OpenCases() {
  const reply = useSideReply('case.list', { limit: 1000 }, ['cases']);
  const open = reply.value?.cases.filter(one => !one.closed);
  return (
    <Card
      title={t('open_cases')}
      count={(reply.value?.more && cluster.value?.open_cases) || open?.length}
      to={address('cases')}
      none={t('cases_none_open')}
      reply={reply}
    >
      {open?.slice(0, ROWS_SHOWN).map(one => (
        <tr key={one.id}>
          <td>
            <a href={address('cases', one.id)}>
              <Foreign text={one.title} />
            </a>
          </td>
          <td class="num dim nowrap">
            <Moment at={one.changed} briefly />
          </td>
        </tr>
      ))}
    </Card>
  );
}

/* Mail follows the working week, so a day is compared with the same hours of the same weekday. */
function Day({ title, flow }: { title: string; flow: Counted<Flow> }) {
  const comparison = useComparison(flow.view, weekBefore(flow.view));
  return (
    <Totals title={title} flow={flow} comparison={comparison} earlierName={t('week_before')} foot={comparison.lack} />
  );
}

/* The chart shows the steps that the two tables add up. */
const bothDays = (yesterday: Counted<Flow>, today: Counted<Flow>): Counted<Flow> => ({
  ...yesterday,
  steps: [...yesterday.steps, ...today.steps],
  view: { ...yesterday.view, until: today.view.until },
});

function Mail() {
  const now = minute.value;
  const replies = [
    useFlow('today', { ...between(midnight(now), now + MINUTE_MS), criteria: {} }),
    useFlow('yesterday', { ...between(midnight(now, -1), midnight(now)), criteria: {} }),
  ] as const;
  const [today, yesterday] = replies.map(reply => reply.value);
  const hasMail = today && yesterday && totalOf(today) + totalOf(yesterday) > 0;
  return (
    <>
      <Failed reply={replies[replies[0].error ? 0 : 1]} />
      <div class="cards">
        {exists('alert.list') && <OpenAlerts />}
        {exists('case.list') && <OpenCases />}
        {hasMail && (
          <DeliveredThreats
            view={{ from: yesterday.view.from, until: today.view.until, criteria: deliveredThreats }}
            count={deliveredOf(today) + deliveredOf(yesterday)}
          />
        )}
      </div>
      {today && yesterday && !hasMail && <NoMail view={today.view} text={t('no_mail_since_yesterday')} />}
      {hasMail && <Steps flow={bothDays(yesterday, today)} about={t('both_days')} />}
      {hasMail && (
        <div class="days">
          <Day title={t('today_until', { time: clock(new Date(Date.parse(today.view.until) - 1)) })} flow={today} />
          <Day title={t('yesterday')} flow={yesterday} />
        </div>
      )}
    </>
  );
}

function Delayed() {
  const query = { q: 'result:pending', direction: 'mail', ...wholeHours(QUEUE_HOURS) };
  const count = () => readAnywhere('report.count', searchOf(query, { ...query, last: undefined }));
  const n = useAnswer(exists('report.count') ? `delayed ${query.from}` : null, count, ['export'], QUEUE_GAP_MS).value
    ?.count;
  return n ? <a href={address('messages', '', query)}>{t('n_delayed', { n })}</a> : null;
}

export function OverviewPage() {
  const reply = useReply('cluster.status', {}, ['cluster', 'registration', 'export']);
  const status = reply.value ?? cluster.value;
  if (!status) {
    return <Failed reply={reply} />;
  }
  return (
    <div class="overview">
      <div class="head wrap">
        <h1>{t('page_overview')}</h1>
        <Freshness reply={reply} age={status.freshness.stale ? status.freshness.age_ms : 0} />
        <span class="sp" />
        <Delayed />
      </div>
      <Failed reply={reply} />
      <Health status={status} isOld={Boolean(reply.error) || silent.value} />
      {status.export.produced === 0 && <LeftToDo status={status} />}
      <div class="mail">
        <Mail />
      </div>
    </div>
  );
}
