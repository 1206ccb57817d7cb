/*
 * Reports: their tabs and choices. Every number is the count of the search that it opens.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { useState } from 'preact/hooks';
import { applianceName, byName, cluster } from '../live/cluster';
import { useReply } from '../live/reply';
import { Button, Menu } from '../show/controls';
import { minute, type Range, rangeOf } from '../show/range';
import { address, refine, route } from '../show/route';
import { periodName, zone } from '../show/time';
import type { Flow, Words } from '../wire/types';
import { t, word } from '../words/words';
import { useComparison } from './comparison';
import { Freshness } from './freshness';
import { MailFlow } from './mail_flow';
import { Chip, GroupMenu, useHasWeb } from './messages';
import { periodBefore } from './periods';
import { chosenMonth, isWholeMonth, MonthMenu, MonthReport, monthAddress, PrintButton } from './report_month';
import { type FlowReply, isSearched, useFlow, type View } from './report_view';
import { SearchForm } from './search_box';
import { addressKey, criteriaOf, groupKeys, type Key } from './search_key';
import { TimeMenu } from './time_menu';
import { PartnerLists, type Report, TopList } from './top_list';

const tabs = ['', 'senders', 'recipients', 'threats', 'urls', 'files', 'partners', 'web', 'groups', 'month'] as const;

const senderKinds: Key[] = ['sender_domain', 'ip', 'sender'];
const senderKind = () => senderKinds.find(one => one === route.value.query.by) ?? 'sender_domain';
const senderOrder = () => (route.value.query.order === 'messages' ? 'messages' : 'threats');

function SenderChoices() {
  return (
    <div class="bar">
      {senderKinds.map(one => (
        <button type="button" aria-pressed={one === senderKind()} onClick={() => refine({ by: one })}>
          <span class="capital">{word('key', one)}</span>
        </button>
      ))}
      <span class="sp" />
      <Menu
        kind="quiet"
        label={t('sort_order')}
        choices={(['threats', 'messages'] as const).map(order => ({
          name: t(`by_${order}`),
          chosen: order === senderOrder(),
          act: () => refine({ order }),
        }))}
      >
        {t(`by_${senderOrder()}`)}
      </Menu>
    </div>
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

function Tab({ flow, ...report }: Report & { flow: FlowReply }) {
  const { id, query } = route.value;
  switch (id) {
    case 'senders': {
      const by = senderOrder();
      return (
        <TopList {...report} kind={senderKind()} by={by} title={t(by === 'messages' ? 'tab_senders' : 'top_senders')} />
      );
    }
    case 'recipients':
      return <TopList {...report} kind="recipient" title={t('top_recipients')} />;
    case 'threats':
      return (
        <>
          <TopList {...report} kind="threat" title={t('top_threat_names')} />
          <TopList {...report} kind="verdict" title={t('top_threats')} />
        </>
      );
    case 'urls':
      return <TopList {...report} kind="url" title={t('top_urls')} />;
    case 'files':
      return <TopList {...report} kind="sha256" title={t('top_files')} />;
    case 'partners':
      return <PartnerLists {...report} />;
    case 'web':
      return (
        <>
          <TopList {...report} kind="domain" by="messages" brief title={t('top_hosts')} />
          <TopList {...report} kind="user" by="messages" brief title={t('top_users')} />
          <TopList {...report} kind="category" by="blocked" brief title={t('top_categories')} />
          <TopList {...report} kind="domain" by="bytes" brief title={t('top_hosts_by_bytes')} />
          <TopList {...report} kind="user" by="bytes" brief title={t('top_users_by_bytes')} />
        </>
      );
    case 'groups': {
      const kind = groupKey();
      const title = t('grouped_by', { key: word('key', addressKey(kind)) });
      return <TopList {...report} kind={kind} by="messages" title={title} />;
    }
    case 'month':
      return <MonthReport {...report} flow={flow} />;
    default:
      return (
        <MailFlow reply={flow} comparison={report.comparison}>
          <TopList
            {...report}
            kind="sender_domain"
            title={t('top_senders')}
            all={{ name: t('all_senders'), to: address('reports', 'senders', query) }}
          />
          <TopList
            {...report}
            kind="url"
            title={t('top_urls')}
            all={{ name: t('all_urls'), to: address('reports', 'urls', query) }}
          />
        </MailFlow>
      );
  }
}

function Compared({ view, flow }: { view: View; flow: FlowReply }) {
  const comparison = useComparison(view, periodBefore(view, minute.value));
  const { period: earlier, lack } = comparison;
  return (
    <div class={route.value.id === 'month' ? 'rep month' : 'rep'} aria-busy={flow.isAwaited || comparison.isAwaited}>
      <p class="dim compared">{earlier ? t('compared_with', { period: periodName(earlier) }) : lack}</p>
      <Tab view={view} comparison={comparison} flow={flow} />
    </div>
  );
}

function Choices({ view, flow }: { view: View; flow: Flow | undefined }) {
  const { serial, direction = 'both', ...rest } = view;
  /* The flow of one appliance does not list the others. */
  const ofAll = useFlow(
    'of all',
    serial ? { ...rest, ...(direction === 'web' ? { direction } : {}) } : undefined,
  ).value;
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
    </>
  );
}

const directions: Words['report_direction'][] = ['mail', 'incoming', 'outgoing', 'web'];

const DAY_MS = 86_400_000;

/* A grouped list may count web requests, and all time. The flow counts mail, and at most 400 days. */
function tabAddress(tab: string, range: Range): string {
  const { query } = route.value;
  const until = Date.parse(range.until);
  const isTooLong = !tab && until - Date.parse(range.from) > 400 * DAY_MS;
  return address('reports', tab, {
    ...query,
    ...(query.direction === 'web' && tab !== 'groups' && { direction: undefined }),
    ...(isTooLong && { from: new Date(until - 365 * DAY_MS).toISOString() }),
  });
}

export function ReportsPage() {
  const { id, query } = route.value;
  const isMonth = id === 'month';
  const range = isMonth ? (rangeOf() ?? { ...chosenMonth(), last: undefined }) : (rangeOf(24) as Range);
  const direction = id === 'web' ? 'web' : (directions.find(one => one === query.direction) ?? 'both');
  const view: View = {
    ...range,
    criteria: criteriaOf(query),
    ...(query.serial ? { serial: query.serial } : {}),
    ...(direction === 'both' ? {} : { direction }),
  };
  const flow = useFlow('shown', view);
  const month = chosenMonth(isMonth ? null : flow.value?.oldest);
  const hidden = view.direction ? flow.value?.unknown_direction : 0;
  const status = useReply('cluster.status', {});
  const hasWeb = useHasWeb() || id === 'web';
  return (
    <>
      <div class="head less wrap">
        <h1>{t(isMonth && isWholeMonth(range) ? 'tab_month' : 'page_reports')}</h1>
        {cluster.value?.quorum === false && <Freshness reply={status} age={cluster.value.freshness.age_ms} />}
        <span class="sp" />
        <Choices view={view} flow={flow.value} />
        {isMonth ? <MonthMenu range={range} /> : <TimeMenu range={range} />}
        <PrintButton month={month} />
      </div>
      <p class="paper under">
        {periodName(range)} ({zone})
      </p>
      <nav class={isMonth ? 'tabs screen' : 'tabs'} aria-label={t('page_reports')}>
        {tabs
          .filter(tab => tab !== 'web' || hasWeb)
          .map(tab => (
            <a
              href={tab === 'month' ? monthAddress(month) : tabAddress(tab, range)}
              aria-current={tab === id ? 'page' : undefined}
            >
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
      {/* A new key drops the earlier figures, which must not stand beside those of another question. */}
      <Compared key={address('reports', id, query)} view={view} flow={flow} />
    </>
  );
}
