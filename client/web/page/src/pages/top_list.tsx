/*
 * A top list: each row with a bar, its figures, and the ranked figure of the period before.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import type { ComponentChildren } from 'preact';
import { FieldValue, observableOf, VerdictMark } from '../casebook/observable';
import { quotaUntil, verdictOf } from '../casebook/verdicts';
import { applianceName, has } from '../live/cluster';
import { noteTaker } from '../live/notes';
import { readAnywhere } from '../live/reply';
import { onRowClick } from '../show/controls';
import { address, go, type Query, route } from '../show/route';
import { clock, Moment, periodName } from '../show/time';
import { reportFile } from '../wire/files';
import { keyTable, type Observable, type Top, type TopValue } from '../wire/types';
import { storedText } from '../words/stored';
import { valueName } from '../words/values';
import { parts, t, word } from '../words/words';
import { type Comparison, useEarlier } from './comparison';
import { Failed } from './freshness';
import { sizeText } from './message_facts';
import { Count, deliveredThreats } from './report_figures';
import { type Counted, messages, scopeOf, useCounted, type View } from './report_view';
import { addressKey, criterion, type Key, narrowed } from './search_key';

const BRIEF = 8;
const ROWS_MAX = 50;
const EARLIER_ROWS_MAX = 100;

/* The limits of a node: the rows of a list, and the values that a search joins with "or". */
const FILE_ROWS_MAX = 5000;
const ALTERNATIVES_MAX = 16;

/* What narrows a row's messages to each of its figures. */
const queries = {
  messages: {},
  threats: { class: 'threat' },
  delivered: deliveredThreats,
  blocked: { disposition: 'dropped' },
  bytes: {},
};
type Figure = keyof typeof queries;
type Ranked = Exclude<Figure, 'delivered'>;

export interface Report {
  view: View;
  comparison: Comparison;
}

interface TopProps extends Report {
  kind: Key;
  title: string;
  by?: Ranked;
  brief?: boolean;
  /* Leads to the longer list. */
  all?: { name: string; to: string };
  /* Makes it a list of rates alone, and says of which mail they are. */
  ratesOf?: string;
}

/* These lists ask the cloud for verdicts by themselves. Links and recipients are looked up only in the pivot menu. */
const judged: Key[] = ['sender_domain', 'from_domain', 'parent_domain', 'domain', 'ip', 'sha256'];

/* muster's own words are translated, and an appliance has a name. */
function textOf(kind: Key, { value, label }: TopValue, view: View): string {
  if (kind === 'disposition') {
    return word(view.direction === 'web' ? 'web' : 'outcome', value);
  }
  if (kind === 'sha256' && label) {
    return `${label} (${value.slice(0, 12)}…)`;
  }
  if (kind === 'category' && label) {
    return storedText(kind, label);
  }
  return kind === 'serial' ? applianceName(value) : label || valueName(kind, value);
}

const rowMessages = (view: View, kind: Key, { value }: TopValue, more: Query) =>
  messages({ ...view, criteria: narrowed(view.criteria, { [addressKey(kind)]: value }) }, more);

function figureOf(view: View, kind: Key, one: TopValue, figure: Figure): ComponentChildren {
  if (figure === 'bytes') {
    return <a href={rowMessages(view, kind, one, {})}>{sizeText(one.bytes ?? 0)}</a>;
  }
  const n = (
    <Count count={one[figure]} to={rowMessages(view, kind, one, queries[figure])} bad={figure === 'delivered'} />
  );
  return figure === 'messages' && one.total ? parts('share_of', { n, total: one.total, percent: one.percent }) : n;
}

/* The page calls the key `word` the subject, and under that name the node ranks whole subjects. */
const paramsOf = (view: View, kind: Key, by: Ranked, limit: number) => ({
  kind: kind === 'word' ? 'subject' : kind,
  by,
  ...scopeOf(view),
  limit,
});

const readTop = (...question: Parameters<typeof paramsOf>) => readAnywhere('report.top', paramsOf(...question));

/* A value that the list lacks had no more than `bound`, or nothing if it is among `absent`. */
type EarlierTop = Top & { bound: number; absent: string[] };

/* The list of the earlier period. If it is full, a second one is narrowed to the `wanted` values that it lacks. */
async function readEarlier(view: View, kind: Key, by: Ranked, wanted: string[]): Promise<EarlierTop> {
  const top = await readTop(view, kind, by, EARLIER_ROWS_MAX);
  const bound = top.values[EARLIER_ROWS_MAX - 1]?.[by] ?? 0;
  const lacking = wanted.filter(value => !top.values.some(one => one.value === value)).slice(0, ALTERNATIVES_MAX);
  if (bound === 0 || lacking.length === 0) {
    return { ...top, bound, absent: [] };
  }
  const q = `${lacking.map(value => criterion(keyTable[kind].text, value)).join(' or ')} ${view.criteria.q ?? ''}`;
  /* Long values can exceed the size of a search. The bound still holds then. */
  const rest = await readTop({ ...view, criteria: { ...view.criteria, q } }, kind, by, EARLIER_ROWS_MAX).catch(
    () => undefined,
  );
  const found = rest?.values.filter(one => lacking.includes(one.value)) ?? [];
  const isWhole = rest?.exact && rest.values.length < EARLIER_ROWS_MAX;
  return isWhole
    ? { ...top, values: [...top.values, ...found], bound, absent: lacking }
    : { ...top, bound, absent: [] };
}

function earlierFigureOf(
  before: Counted<EarlierTop>,
  kind: Key,
  { value, total }: TopValue,
  by: Figure,
): ComponentChildren {
  const found = before.values.find(one => one.value === value);
  if (found) {
    return figureOf(before.view, kind, { ...found, total: total && found.total }, by);
  }
  return before.bound > 0 && !before.absent.includes(value) ? t('at_most', { n: before.bound }) : '0';
}

interface RowsProps extends TopProps {
  top: Counted<Top>;
  before: Counted<EarlierTop> | undefined;
  verdicts: boolean;
}

function Rows({ top: { values, view }, before, kind, by = 'threats', ratesOf, verdicts }: RowsProps) {
  const web = view.direction === 'web';
  const names = {
    messages: t(web ? 'requests' : 'messages'),
    threats: t('threat_count'),
    delivered: t('threats_delivered'),
    blocked: t('blocked'),
    bytes: t('bytes'),
  };
  const figures: Figure[] = web ? ['blocked', 'messages'] : ['threats', 'delivered', 'messages'];
  const others = ratesOf ? [] : figures.filter(figure => figure !== by);
  const observable = (one: TopValue) => observableOf(kind, one.value) as Observable;
  const isJudged =
    verdicts && values.some(one => (verdictOf(observable(one)).value?.disposition || 'unknown') !== 'unknown');
  const most = Math.max(...values.map(one => one[by] ?? 0), 1);
  return (
    <table class="slim">
      <thead>
        <tr>
          <th>{word('key', addressKey(kind))}</th>
          {verdicts && (
            <th class="screen">
              <span class={isJudged ? undefined : 'unseen'}>{t('verdict')}</span>
            </th>
          )}
          <th class="num" colSpan={2}>
            {names[by]}
          </th>
          {before && <th class="num">{t('period_before')}</th>}
          {others.map(figure => (
            <th class="num">{names[figure]}</th>
          ))}
          <th class="num last-seen">{t('last_seen')}</th>
        </tr>
      </thead>
      <tbody>
        {values.map(one => (
          <tr key={one.value} onClick={onRowClick(() => go(rowMessages(view, kind, one, {})))}>
            <td>
              <FieldValue field={kind} value={one.value} label={textOf(kind, one, view)} />
            </td>
            {verdicts && (
              <td class="screen">
                <VerdictMark of={observable(one)} hidden={!isJudged} />
              </td>
            )}
            <td class="meter">
              <progress aria-hidden="true" value={one[by]} max={(by === 'messages' && one.total) || most} />
            </td>
            <td class={one.total ? 'num trail with-rate' : 'num trail'}>{figureOf(view, kind, one, by)}</td>
            {before && (
              <td class="num earlier" data-label={t('period_before')}>
                {earlierFigureOf(before, kind, one, by)}
              </td>
            )}
            {others.map(figure => (
              <td class={figure === 'delivered' && one[figure] > 0 ? 'num' : 'num lesser'} data-label={names[figure]}>
                {figureOf(view, kind, one, figure)}
              </td>
            ))}
            <td class="num dim last-seen">
              <Moment at={one.last_seen} briefly />
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}

export function TopList(props: TopProps) {
  const { view, comparison, kind, title, all, brief, ratesOf, by = 'threats' } = props;
  const name = `report.top ${kind} ${by}`;
  const limit = all || brief ? BRIEF : ROWS_MAX;
  const reply = useCounted(`${name} ${limit}`, view, async asked => {
    const takeNotes = noteTaker();
    const answer = await readTop(asked, kind, by, limit);
    /* The heading of a list of rates already says that only logged facts count. */
    takeNotes(name, answer, ratesOf ? ['not_logged'] : []);
    return answer;
  });
  const top = reply.value?.values?.length ? reply.value : undefined;
  const wanted = top?.values.map(one => one.value) ?? [];
  /* Bytes take a reading of every request, and may be too low on either side, so they are not compared. */
  const before = useEarlier(name, view, top && by !== 'bytes' ? comparison : { isAwaited: false }, asked =>
    readEarlier(asked, kind, by, wanted),
  );
  const none = reply.value?.freshness.notes?.some(note => note.code === 'not_logged')
    ? t('none_logged')
    : t('none_stands_out', { period: periodName(view) });
  const verdicts = !ratesOf && judged.includes(kind) && has('pivot_menu');
  return (
    <section class="panel ranking list" aria-label={title} aria-busy={reply.isAwaited || before.isAwaited}>
      <header>
        <h2>{title}</h2>
        {ratesOf && <span class="dim">{ratesOf}</span>}
        <span class="sp" />
        {verdicts && quotaUntil.value !== null && (
          <span class="tag warn">
            {quotaUntil.value ? t('verdict_quota', { time: clock(quotaUntil.value) }) : t('verdict_quota_used')}
          </span>
        )}
        {all && top && (
          <a class="screen" href={all.to}>
            {all.name}
          </a>
        )}
        {!all && top && (
          <a href={reportFile(paramsOf(view, kind, by, FILE_ROWS_MAX))} download="report.csv">
            {t('export_csv')}
          </a>
        )}
      </header>
      <Failed reply={reply} />
      {top && <Rows {...props} top={top} before={before.value} verdicts={verdicts} />}
      {reply.value && !top && <p class="none">{none}</p>}
      {before.lack && <p class="help foot">{before.lack}</p>}
      {top?.values.length === ROWS_MAX && <p class="help foot">{t('top_cut_in_file', { n: ROWS_MAX })}</p>}
      {top && limit === ROWS_MAX && view.direction !== 'web' && <p class="help foot screen">{t('top_opens_more')}</p>}
    </section>
  );
}

/* A sender of threats or spam is no partner whom one could ask for TLS. */
const OF_PARTNERS = 'not class:threat not class:spam';

/* Each partner's rate of mail without TLS, and of mail that fails DMARC. */
export function PartnerLists({ view, comparison }: Report) {
  const lists = [
    ['partners_tls_in', 'rates_of_tls', 'sender_domain', 'incoming', { tls_in: 'none', q: OF_PARTNERS }],
    ['partners_tls_out', 'rates_of_tls', 'recipient_domain', 'outgoing', { tls_out: 'none' }],
    ['partners_dmarc', 'rates_of_dmarc', 'from_domain', 'incoming', { verdict: 'dmarc' }],
  ] as const;
  return (
    <>
      {lists.map(
        ([title, ratesOf, kind, direction, query]) =>
          (view.direction ?? direction) === direction && (
            <TopList
              key={title}
              comparison={comparison}
              all={{
                name: t('all_partners'),
                to: address('reports', 'groups', {
                  ...route.value.query,
                  ...narrowed(view.criteria, query),
                  direction,
                  key: kind,
                }),
              }}
              view={{ ...view, direction, criteria: narrowed(view.criteria, query) }}
              kind={kind}
              by="messages"
              title={t(title)}
              ratesOf={t(ratesOf)}
            />
          ),
      )}
    </>
  );
}
