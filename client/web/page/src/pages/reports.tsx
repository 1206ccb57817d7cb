/*
 * Reports. Every number is the count of the search that it opens.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { useState } from 'preact/hooks';
import { Obs, PivotButton, VerdictMark } from '../casebook/observable';
import { quotaUntil } from '../casebook/verdicts';
import { applianceName, appliances, byName, cluster, has } from '../live/cluster';
import { type Reply, read, useAnswer, useReply, useSideReply } from '../live/reply';
import { Button, Menu, onRowClick } from '../show/controls';
import { Foreign } from '../show/foreign';
import { nextHour, type Range, rangeOf } from '../show/range';
import { address, go, type Query, refine, route } from '../show/route';
import { clock, Moment, moment, period, stepName, zone } from '../show/time';
import { CallError } from '../wire/call';
import { reportFile } from '../wire/files';
import { exists } from '../wire/session';
import { code, type Flow, type FlowStep, type Observable, type Params, type TopValue } from '../wire/types';
import type { MailClass } from '../wire/unions';
import { storedText } from '../words/stored';
import { valueName } from '../words/values';
import { number, t, word } from '../words/words';
import { classes, FlowChart, sumOf } from './charts';
import { dayRuns, joinDays, joinParts } from './flow_days';
import { Failed, Freshness, feedCommand } from './freshness';
import { Chip, GroupMenu, useHasWeb } from './messages';
import { SearchForm } from './search_box';
import { addressKey, criteriaOf, groupKeys, type Key, narrowed, searchOf } from './search_key';
import { TimeMenu } from './time_menu';

const HOUR_MS = 3_600_000;
const DAILY_FROM_MS = 3 * 24 * HOUR_MS;
const TOP_MAX = 50;
const BRIEF = 8;
const GAP_MS = 30_000; /* Mail comes all the time; a report need not follow each message. */

interface View extends Range {
  serial?: string;
  direction?: string;
  /* The search whose messages are counted, as an address has it. Empty: all. */
  criteria: Query;
}

const isSearched = (view: View) => Object.keys(view.criteria).length > 0;

/* What the node is asked about. */
function scopeOf(view: View) {
  const { last: _, criteria, ...scope } = view;
  /* A web request has its class only together with its direction. */
  const direction = criteria.class && view.direction === 'web' ? 'web' : '';
  return isSearched(view) ? { ...scope, search: searchOf({ ...criteria, direction }, undefined) } : scope;
}

/* An older node ignores the search, and so answers another question. */
function checked<T extends { searched?: boolean }>(view: View, answer: T): T {
  if (isSearched(view) && !answer.searched) {
    throw new CallError(code.invalid, t('report_needs_upgrade'));
  }
  return answer;
}

const tabs = ['', 'senders', 'recipients', 'threats', 'urls', 'files', 'web', 'groups'] as const;

/* The search that a number of the report opens. */
function messages(view: View, more: Query): string {
  const { from, until, serial, direction = 'mail' } = view;
  return address('messages', '', { from, until, serial, direction, ...narrowed(view.criteria, more) });
}

/* null for what has no pivot menu. */
function observableOf(kind: Key, value: string): Observable | null {
  const type = /^(sender|from|parent)_domain$/.test(kind) ? 'domain' : kind;
  return ['domain', 'ip', 'url', 'sha256'].includes(type) ? { type, value } : null;
}

function Count({ count, to }: { count: number; to: string }) {
  return count > 0 ? <a href={to}>{number(count)}</a> : <span class="dim">{number(count)}</span>;
}

/* Threats that were delivered are the only number in colour. */
function Delivered({ count, view }: { count: number; view: View }) {
  return count > 0 ? (
    <a class="tag bad" href={messages(view, { class: 'threat', disposition: 'delivered' })}>
      {number(count)}
    </a>
  ) : (
    <span class="dim">0</span>
  );
}

/* muster's own words are translated, and an appliance has a name. */
function textOf(kind: Key, { value, label }: TopValue, view: View): string {
  if (kind === 'disposition') {
    return word(view.direction === 'web' ? 'web' : 'outcome', value);
  }
  if (kind === 'category' && label) {
    return storedText(kind, label);
  }
  return kind === 'serial' ? applianceName(value) : label || valueName(kind, value);
}

function TopRow({ kind, one, view, verdicts }: { kind: Key; one: TopValue; view: View; verdicts: boolean }) {
  const observable = observableOf(kind, one.value);
  const own = { ...view, criteria: narrowed(view.criteria, { [addressKey(kind)]: one.value }) };
  const to = (more: Query) => messages(own, more);
  const share = one.total ? t('share_of', { n: one.messages, total: one.total, percent: one.percent ?? '' }) : '';
  return (
    <tr onClick={onRowClick(() => go(to({})))}>
      <td>
        {observable ? (
          <Obs of={observable} label={one.label ? `${one.label} (${one.value.slice(0, 12)}…)` : undefined} />
        ) : (
          <span class="obs">
            <span class="val">
              <Foreign text={textOf(kind, one, view)} />
            </span>
            {(kind === 'sender' || kind === 'recipient') && one.value.includes('@') && (
              <PivotButton of={{ type: kind === 'sender' ? 'email' : kind, value: one.value }} />
            )}
          </span>
        )}
        {share && <div class="share-below dim">{share}</div>}
      </td>
      {verdicts && <td class="wide">{observable && <VerdictMark of={observable} />}</td>}
      {view.direction === 'web' ? (
        <td class="num">
          <Count count={one.blocked} to={to({ disposition: 'dropped' })} />
        </td>
      ) : (
        <>
          <td class="num">
            <Count count={one.threats} to={to({ class: 'threat' })} />
          </td>
          <td class="num wide">
            <Delivered count={one.delivered} view={own} />
          </td>
        </>
      )}
      <td class="num matches">
        <Count count={one.messages} to={to({})} />
      </td>
      {share && <td class="num w-share">{share}</td>}
      <td class="num dim wide">
        <Moment at={one.last_seen} briefly />
      </td>
    </tr>
  );
}

interface TopProps {
  view: View;
  kind: Key;
  title: string;
  about?: string;
  all?: { name: string; to: string };
  by?: Params<'report.top'>['by'];
  brief?: boolean;
}

function TopTable({ view, kind, title, about, all, brief, by = 'threats' }: TopProps) {
  const web = view.direction === 'web';
  const params: Params<'report.top'> = { kind, by, ...scopeOf(view), limit: all || brief ? BRIEF : TOP_MAX };
  const key = exists('report.top') ? `report.top ${JSON.stringify(params)}` : null;
  const reply = useAnswer(key, async () => checked(view, await read('report.top', params)), ['export'], GAP_MS);
  const values = reply.value?.values ?? [];
  const hasShares = values.some(one => one.total);
  const verdicts = observableOf(kind, '') !== null && has('pivot_menu');
  return (
    <section class={isSearched(view) ? 'panel ranking searched' : 'panel ranking'} aria-label={title}>
      <header>
        <h2>{title}</h2>
        {about && <span class="dim">{about}</span>}
        <span class="sp" />
        {verdicts && quotaUntil.value !== null && (
          <span class="tag warn">
            {quotaUntil.value ? t('verdict_quota', { time: clock(quotaUntil.value) }) : t('verdict_quota_used')}
          </span>
        )}
        {all ? (
          <a class="screen" href={all.to}>
            {all.name}
          </a>
        ) : (
          values.length > 0 && (
            <a class="wide" href={reportFile({ ...params, limit: TOP_MAX })} download="report.csv">
              {t('export_csv')}
            </a>
          )
        )}
      </header>
      <Failed reply={reply} />
      {values.length > 0 ? (
        <table class={verdicts ? 'fixed judged' : 'fixed'}>
          <thead>
            <tr>
              <th>{word('key', addressKey(kind))}</th>
              {verdicts && <th class="wide w-verdict">{t('verdict')}</th>}
              <th class="num w-m">{t(web ? 'blocked' : 'threat_count')}</th>
              {!web && <th class="num wide w-delivered">{t('threats_delivered')}</th>}
              <th class="num w-m">{t(web ? 'requests' : 'messages')}</th>
              {hasShares && <th class="num w-share">{t('share')}</th>}
              <th class="num wide w-l">{t('last_seen')}</th>
            </tr>
          </thead>
          <tbody>
            {values.map(one => (
              <TopRow key={one.value} kind={kind} one={one} view={view} verdicts={verdicts} />
            ))}
          </tbody>
        </table>
      ) : (
        reply.value && <p class="none">{t('none_stands_out', { period: period(view.from, view.until) })}</p>
      )}
      {hasShares && <p class="help foot">{t(web ? 'share_about_web' : 'share_about')}</p>}
      {!all && values.length === params.limit && <p class="help foot">{t('top_cut', { n: values.length })}</p>}
    </section>
  );
}

const sumsOf = (steps: FlowStep[]) =>
  Object.fromEntries(classes.map(name => [name, steps.reduce((sum, step) => sum + step[name], 0)])) as Record<
    MailClass,
    number
  >;

const stepView = (view: View, steps: FlowStep[], i: number): View => ({
  ...view,
  from: steps[i]?.at ?? '',
  until: steps[i + 1]?.at ?? view.until,
});

function FlowTable({ steps, view, daily }: { steps: FlowStep[]; view: View; daily: boolean }) {
  return (
    <div class="scroll">
      <table>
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
                <td class="num">
                  <Count count={step[name]} to={messages(stepView(view, steps, i), { class: name })} />
                </td>
              ))}
              <td class="num">
                <Delivered count={step.threat_delivered} view={stepView(view, steps, i)} />
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

/* A node beside the appliances has no mail of its own. */
const sendsLogs = (serial: string) => appliances.value.some(one => one.serial === serial);

function Sums({ flow, view }: { flow: Flow; view: View }) {
  const sums = sumsOf(flow.steps);
  const total = classes.reduce((sum, name) => sum + sums[name], 0);
  const shares = flow.appliances.filter(one => one.messages > 0 || sendsLogs(one.serial));
  const share = (count: number) => t('percent', { n: ((100 * count) / Math.max(total, 1)).toFixed(1) });
  return (
    <section class="panel sums" aria-label={t('n_messages', { n: total })}>
      <header>
        <h2>{t('n_messages', { n: total })}</h2>
      </header>
      <table>
        <tbody>
          {classes.map(name => (
            <tr>
              <td>
                <span class={`sw f-${name}`} />
                {word('class', name)}
              </td>
              <td class="num">
                <Count count={sums[name]} to={messages(view, { class: name })} />
              </td>
              <td class="num dim">{share(sums[name])}</td>
            </tr>
          ))}
          <tr>
            <td>
              <b>{t('threats_delivered')}</b>
            </td>
            <td class="num">
              <Delivered count={flow.steps.reduce((sum, step) => sum + step.threat_delivered, 0)} view={view} />
            </td>
            <td />
          </tr>
          {!view.serial &&
            shares.length > 1 &&
            byName(shares).map(one => (
              <tr>
                <td class="dim">{t('on_machine', { name: applianceName(one.serial) })}</td>
                <td class="num">
                  <Count count={one.messages} to={messages(view, { serial: one.serial })} />
                </td>
                <td class="num dim">{share(one.messages)}</td>
              </tr>
            ))}
          {Boolean(flow.other_appliances) && (
            <tr>
              <td class="dim">{t('other_appliances')}</td>
              <td class="num">{number(flow.other_appliances ?? 0)}</td>
              <td class="num dim">{share(flow.other_appliances ?? 0)}</td>
            </tr>
          )}
          <tr class="screen">
            <td colSpan={3} class="dim">
              {t('number_opens')}
            </td>
          </tr>
        </tbody>
      </table>
    </section>
  );
}

const isDaily = (view: View) => Date.parse(view.until) - Date.parse(view.from) > DAILY_FROM_MS;

/* The last hours begin at any minute. Their first step is cut, so that the others are hours of the clock. */
function hourRuns(view: View, from: number, until: number): [number, number][] {
  const starts = view.last && nextHour(from) < until ? [from, nextHour(from)] : [from];
  return starts.map((start, i) => [start, starts[i + 1] ?? until]);
}

async function readFlow(view: View): Promise<Flow> {
  const daily = isDaily(view);
  const span = [Date.parse(view.from), Date.parse(view.until)] as const;
  const time = (at: number) => new Date(at).toISOString();
  const parts = await Promise.all(
    (daily ? dayRuns(...span) : hourRuns(view, ...span)).map(([from, until]) =>
      read('report.flow', { ...scopeOf(view), from: time(from), until: time(until), step: daily ? 'day' : 'hour' }),
    ),
  );
  return checked(view, daily ? joinDays(parts) : joinParts(parts));
}

function useFlow(view: View | null): Reply<Flow> {
  const key = view && exists('report.flow') ? `flow ${JSON.stringify(view)}` : null;
  return useAnswer(key, () => readFlow(view as View), ['export'], GAP_MS);
}

/* A link to the week that ends with the newest mail. */
function WhereMailIs({ view }: { view: View }) {
  const search = searchOf(
    { ...view.criteria, direction: view.direction ?? 'mail', serial: view.serial ?? '' },
    undefined,
  );
  const newest = useSideReply('records.search', { ...search, limit: 1 }).value?.records?.[0]?.record.start;
  if (!newest) {
    return null;
  }
  const midnight = (days: number) => new Date(new Date(newest).setHours(24 * days, 0, 0, 0)).toISOString();
  return (
    <p>
      <a href={address('reports', '', { ...route.value.query, from: midnight(-6), until: midnight(1) })}>
        {t('data_then', { time: moment(newest) })}
      </a>
    </p>
  );
}

function MailFlow({ view, reply }: { view: View; reply: Reply<Flow> }) {
  const [asTable, setAsTable] = useState(false);
  const daily = isDaily(view);
  const flow = reply.value;
  const steps = flow?.steps ?? [];
  const direction = view.direction ? word('mail', view.direction) : t('all_mail');
  const title = daily ? t('flow_day', { direction }) : t('flow_hour', { direction });
  const open = (i: number, name?: string) => go(messages(stepView(view, steps, i), name ? { class: name } : {}));
  const tab = (name: string) => address('reports', name, { ...route.value.query });
  if (flow && steps.reduce((sum, step) => sum + sumOf(step), 0) === 0) {
    return (
      <div class="panel none">
        <p>{t(isSearched(view) ? 'nothing_found' : cluster.value?.export.produced ? 'no_mail_then' : 'no_feed')}</p>
        {cluster.value?.export.produced ? <WhereMailIs view={view} /> : <p class="mono">{feedCommand}</p>}
      </div>
    );
  }
  return (
    <>
      <Failed reply={reply} />
      <div class="rep">
        <section class="panel" aria-label={title}>
          <header>
            <h2>{title}</h2>
            <span class="sp" />
            <button type="button" class="quiet" onClick={() => setAsTable(!asTable)}>
              {asTable ? t('as_chart') : t('as_table')}
            </button>
          </header>
          {flow && asTable && <FlowTable steps={steps} view={view} daily={daily} />}
          {!asTable && (
            <div class="body flow">
              {flow && <FlowChart steps={steps} daily={daily} label={t('flow_label', { title })} open={open} />}
            </div>
          )}
          {flow?.oldest && Date.parse(flow.oldest) > Date.parse(view.from) && (
            <p class="help foot">{t('begins', { time: moment(flow.oldest) })}</p>
          )}
        </section>
        {flow && <Sums flow={flow} view={view} />}
        <TopTable
          view={view}
          kind="sender_domain"
          title={t('top_senders')}
          about={t('by_domain')}
          all={{ name: t('all_senders'), to: tab('senders') }}
        />
        <TopTable view={view} kind="url" title={t('top_urls')} all={{ name: t('all_urls'), to: tab('urls') }} />
      </div>
    </>
  );
}

const senderKinds: Key[] = ['sender_domain', 'ip', 'sender'];
const senderKind = () => senderKinds.find(one => one === route.value.query.by) ?? 'sender_domain';

function SenderChoices() {
  const all = route.value.query.order === 'messages';
  return (
    <div class="bar">
      {senderKinds.map(one => (
        <button type="button" aria-pressed={one === senderKind()} onClick={() => refine({ by: one })}>
          {word('key', one)}
        </button>
      ))}
      <button type="button" aria-pressed={all} onClick={() => refine({ order: all ? undefined : 'messages' })}>
        {t('by_messages')}
      </button>
    </div>
  );
}

function Senders({ view }: { view: View }) {
  const all = route.value.query.order === 'messages';
  const kind = senderKind();
  return (
    <TopTable
      key={kind}
      view={view}
      kind={kind}
      by={all ? 'messages' : 'threats'}
      title={t(all ? 'tab_senders' : 'top_senders')}
    />
  );
}

function Web({ view }: { view: View }) {
  return (
    <>
      <TopTable view={view} kind="domain" by="messages" brief title={t('top_hosts')} />
      <TopTable view={view} kind="user" by="messages" brief title={t('top_users')} />
      <TopTable view={view} kind="category" by="blocked" brief title={t('top_categories')} />
    </>
  );
}

const groupKey = () => groupKeys.find(one => one === route.value.query.key) ?? 'sender_domain';

/* The report's search, which the other tabs share. */
function Criteria({ view }: { view: View }) {
  const [adding, setAdding] = useState(false);
  return (
    <div class="bar">
      {route.value.id === 'groups' && <GroupMenu chosen={groupKey()} choose={key => refine({ key })} />}
      {Object.entries(view.criteria).map(([name, value]) => (
        <Chip key={name} name={name} value={value} />
      ))}
      <Button kind="quiet" icon="plus" onPress={() => setAdding(true)}>
        {t('filter')}
      </Button>
      {adding && <SearchForm onClose={() => setAdding(false)} />}
    </div>
  );
}

function Tab({ name, view, flow }: { name: string; view: View; flow: Reply<Flow> }) {
  switch (name) {
    case 'senders':
      return <Senders view={view} />;
    case 'recipients':
      return <TopTable view={view} kind="recipient" title={t('top_recipients')} />;
    case 'threats':
      return (
        <>
          <TopTable view={view} kind="threat" title={t('top_threat_names')} />
          <TopTable view={view} kind="verdict" title={t('top_threats')} />
        </>
      );
    case 'urls':
      return <TopTable view={view} kind="url" title={t('top_urls')} />;
    case 'files':
      return <TopTable view={view} kind="sha256" title={t('top_files')} />;
    case 'web':
      return <Web view={view} />;
    case 'groups': {
      const kind = groupKey();
      const title = t('grouped_by', { key: word('key', addressKey(kind)) });
      return <TopTable key={kind} view={view} kind={kind} by="messages" title={title} />;
    }
    default:
      return <MailFlow view={view} reply={flow} />;
  }
}

function Choices({ range, view, flow }: { range: Range; view: View; flow: Flow | undefined }) {
  const { serial, direction = 'both', ...rest } = view;
  /* The flow of one appliance does not list the others. */
  const ofAll = useFlow(serial ? { ...rest, ...(direction === 'web' ? { direction } : {}) } : null).value;
  const all = [...byName(cluster.value?.members), ...((serial ? ofAll : flow)?.appliances ?? [])];
  const serials = [...new Set(all.map(one => one.serial))];
  return (
    <>
      <Menu
        label={t('appliance')}
        choices={[
          { name: t('all_appliances'), chosen: !serial, act: () => refine({ serial: undefined }) },
          ...serials.map(one => ({
            name: applianceName(one),
            chosen: one === serial,
            act: () => refine({ serial: one }),
          })),
        ]}
      >
        {serial ? applianceName(serial) : t('all_appliances')}
      </Menu>
      {route.value.id !== 'web' && (
        <Menu
          label={t('direction')}
          choices={['both', 'incoming', 'outgoing'].map(one => ({
            name: word('direction', one),
            chosen: one === direction,
            act: () => refine({ direction: one === 'both' ? undefined : one }),
          }))}
        >
          {word('direction', direction)}
        </Menu>
      )}
      <TimeMenu range={range} />
    </>
  );
}

export function ReportsPage() {
  const { id, query } = route.value;
  const range = rangeOf(24) as Range;
  const direction = id === 'web' ? 'web' : (query.direction ?? 'both');
  const view: View = {
    ...range,
    criteria: criteriaOf(query),
    ...(query.serial ? { serial: query.serial } : {}),
    ...(direction === 'both' ? {} : { direction }),
  };
  const flow = useFlow(view);
  const hidden = view.direction ? flow.value?.unknown_direction : 0;
  const status = useReply('cluster.status', {});
  const hasWeb = useHasWeb() || id === 'web';
  return (
    <>
      <div class="head less">
        <h1>{t('page_reports')}</h1>
        {cluster.value?.quorum === false && <Freshness reply={status} age={cluster.value.freshness.age_ms} />}
        <span class="sp" />
        <Choices range={range} view={view} flow={flow.value} />
      </div>
      <p class="paper under">
        {period(range.from, range.until)} ({zone})
      </p>
      <nav class="tabs" aria-label={t('page_reports')}>
        {tabs
          .filter(tab => tab !== 'web' || hasWeb)
          .map(tab => (
            <a href={address('reports', tab, query)} aria-current={tab === id ? 'page' : undefined}>
              {word('tab', tab || 'flow')}
            </a>
          ))}
      </nav>
      {Boolean(hidden) && (
        <p class="help">
          {t('unknown_direction', { n: hidden ?? 0 })}{' '}
          <a href={address('reports', id, { ...query, direction: undefined })}>{t('show_all_mail')}</a>
        </p>
      )}
      {(id === 'groups' || isSearched(view)) && <Criteria view={view} />}
      {id === 'senders' && <SenderChoices />}
      <div class={id && 'rep'}>
        <Tab key={id} name={id} view={view} flow={flow} />
      </div>
    </>
  );
}
