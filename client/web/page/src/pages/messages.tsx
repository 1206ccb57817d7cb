/*
 * Messages: what was searched for, and the chosen message beside the list.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { useEffect, useState } from 'preact/hooks';
import { applianceName } from '../live/cluster';
import { type Reply, useReply, useSideReply } from '../live/reply';
import { Button, Menu } from '../show/controls';
import { Foreign } from '../show/foreign';
import { periodOf, type Range, rangeOf } from '../show/range';
import { address, go, type Query, refine, route } from '../show/route';
import { arrivalOf } from '../show/time';
import { messagesFile } from '../wire/files';
import { exists } from '../wire/session';
import { keyTable, type StoredRecord, type Term } from '../wire/types';
import { valueName } from '../words/values';
import { number, t, word } from '../words/words';
import { Affected } from './affected';
import { Failed, Freshness, feedCommand } from './freshness';
import { Message } from './message_detail';
import { isWeb, outcomeOf } from './message_facts';
import { MailRows, WebRows } from './message_rows';
import { type Found, useCount, useFound, useSideCount, useStory } from './message_search';
import { Reach } from './retention';
import { Offers, SearchForm, TermChip } from './search_box';
import {
  addressKey,
  commonGroups,
  criteriaOf,
  groupKeys,
  type Key,
  searchKeys as keys,
  periodWithin,
  searchOf,
} from './search_key';
import { TimeMenu } from './time_menu';

const STEP = 100;
const SHOWN_MAX = 1000;

export const useHasWeb = () => Boolean(useSideReply('report.count', { key: 'class', value: 'web' }).value?.requests);

export function Chip({ name, value }: { name: string; value: string }) {
  const shown =
    name === 'class' ? word(name, value) : name === 'serial' ? applianceName(value) : valueName(name, value);
  return (
    <span class="chip">
      <span class="dim">{word('key', name)}</span>
      <b>
        <Foreign text={shown} max={100} short />
      </b>
      <Button
        kind="quiet"
        icon="x"
        label={t('remove_filter', { name: word('key', name) })}
        onPress={() => refine({ [name]: undefined })}
      />
    </span>
  );
}

const outcomes = ['delivered', 'pending', 'quarantined', 'dropped', 'bounced', 'rejected'];
const webOutcomes = ['delivered', 'dropped', 'rejected'];

interface FiltersProps {
  tab: Found['tab'];
  query: Query;
  terms: Term[] | undefined;
  range: Range | undefined;
  count: preact.ComponentChildren;
}

function Filters({ tab, query, terms, range, count }: FiltersProps) {
  const [adding, setAdding] = useState(false);
  const shown = [...keys, 'class', 'serial'].filter(name => query[name]);
  const directions = ['', 'incoming', 'outgoing'];
  const direction = directions.find(one => one === query.direction) ?? '';
  const nameOf = (one: string) => word('direction', one || 'both');
  /* "Any outcome" would contradict a chip that names one. */
  const hasOutcome =
    query.result || terms?.some(term => term.values.some(({ key }) => /^(result|disposition)$/.test(key)));
  return (
    <div class="bar">
      {terms?.map(term => (
        <TermChip term={term} />
      ))}
      {shown.map(name => (
        <Chip key={name} name={name} value={query[name] ?? ''} />
      ))}
      <TimeMenu range={range} any />
      {tab === 'mail' && (
        <Menu
          label={t('direction')}
          choices={directions.map(one => ({
            name: nameOf(one),
            chosen: one === direction,
            act: () => refine({ direction: one || undefined, open: undefined }),
          }))}
        >
          {nameOf(direction)}
        </Menu>
      )}
      {(query.disposition || !hasOutcome) && (
        <Menu
          label={t('outcome')}
          choices={[
            {
              name: t('any'),
              chosen: !query.disposition,
              act: () => refine({ disposition: undefined, open: undefined }),
            },
            ...(tab === 'web' ? webOutcomes : outcomes).map(one => ({
              name: outcomeOf({ direction: tab }, one),
              chosen: query.disposition === one,
              act: () => refine({ disposition: one, open: undefined }),
            })),
          ]}
        >
          {query.disposition ? outcomeOf({ direction: tab }, query.disposition) : t('any_outcome')}
        </Menu>
      )}
      <Button kind="quiet" icon="plus" onPress={() => setAdding(true)}>
        {t('filter')}
      </Button>
      {count}
      {adding && <SearchForm web={tab === 'web'} onClose={() => setAdding(false)} />}
    </div>
  );
}

/* Links to the results with one outcome. Mail is delivered, and web requests are allowed or blocked. */
function OutcomeCounts({ query, tab }: { query: Query; tab: Found['tab'] }) {
  const passed = useCount(searchOf({ ...query, disposition: 'delivered' }, rangeOf()));
  const blocked = useCount(tab === 'web' ? searchOf({ ...query, disposition: 'dropped' }, rangeOf()) : null);
  const link = (says: 'n_delivered' | 'n_web_allowed' | 'n_web_blocked', n: number | undefined, disposition: string) =>
    n ? (
      <a
        class="counted"
        aria-busy={Boolean(passed?.isAwaited || blocked?.isAwaited)}
        href={address('messages', '', { direction: tab, ...query, disposition, open: undefined })}
      >
        {t(says, { n })}
      </a>
    ) : null;
  return (
    <>
      {link(tab === 'web' ? 'n_web_allowed' : 'n_delivered', passed?.[tab], 'delivered')}
      {link('n_web_blocked', blocked?.web, 'dropped')}
    </>
  );
}

/* For each tab: null if the node cannot tell, and undefined until it has answered. */
type Totals = Record<Found['tab'], number | null | undefined> & { isAwaited: boolean };

const isCopy = ({ record }: StoredRecord) =>
  record.email?.has_copies ||
  record.relations?.some(one => one.relation === 'split_from' || one.reason === 'released from the spam quarantine');

/* If the list is whole, its length is the total. But only the node can tell which copies are of one email. The other
 * tab's notes do not belong on this one. */
function useTotals(query: Query, range: Range | undefined, reply: Reply<Found>, hasWeb: boolean): Totals {
  const found = reply.value;
  const own = useCount(searchOf(query, range));
  const isOnWeb = isWeb(query);
  const other = useSideCount(hasWeb || isOnWeb ? searchOf({ ...query, direction: isOnWeb ? '' : 'web' }, range) : null);
  const [mail, web] = isOnWeb ? [other, own] : [own, other];
  const isTotal = found && !found.more && !(own && found.records.some(isCopy));
  return {
    isAwaited: [reply, own, other].some(one => one?.isAwaited),
    mail: mail === null ? null : mail?.mail,
    web: web === null ? null : web?.web,
    ...(isTotal ? { [found.tab]: found.records.length } : {}),
  };
}

function totalText({ records, tab }: Found, { [tab]: n }: Totals): string {
  if (n === null) {
    return t('n_of_unknown', { n: records.length });
  }
  return n === undefined ? t('newest_first') : t('n_found', { n });
}

function Tabs({ tab, totals }: { tab: Found['tab']; totals: Totals }) {
  const { query } = route.value;
  /* Without a direction, a search that finds no mail would come back to the web requests. */
  const toMail = totals.mail ? undefined : 'mail';
  const directions = { mail: tab === 'mail' ? query.direction : toMail, web: 'web' };
  return (
    <nav class="tabs" aria-label={t('list_tabs')}>
      {(['mail', 'web'] as const).map(one => (
        <a
          href={address('messages', '', { ...query, direction: directions[one], open: undefined })}
          aria-current={one === tab ? 'page' : undefined}
        >
          {t(`list_${one}`)}{' '}
          {totals[one] !== undefined && (
            <span
              class={one !== tab && totals[one] !== 0 ? 'counted tag a' : 'counted tag'}
              aria-busy={totals.isAwaited}
            >
              {totals[one] === null ? '?' : number(totals[one])}
            </span>
          )}
        </a>
      ))}
    </nav>
  );
}

export function GroupMenu({
  chosen,
  choose,
  web = isWeb(route.value.query),
}: {
  chosen?: Key;
  choose: (key: Key) => void;
  web?: boolean;
}) {
  const name = (key: Key) => word('key', addressKey(key));
  const common = commonGroups[web ? 'web' : 'mail'];
  const rare = groupKeys
    .filter(key => !common.includes(key) && !(web && keyTable[key].isMail))
    .sort((a, b) => name(a).localeCompare(name(b)));
  return (
    <Menu
      label={chosen ? t('group_by') : ''}
      choices={[...common, ...rare].map(key => ({
        name: name(key),
        rare: rare.includes(key),
        ...(chosen ? { chosen: key === chosen } : {}),
        act: () => choose(key),
      }))}
    >
      {chosen ? t('grouped_by', { key: name(chosen) }) : t('group_by')}
    </Menu>
  );
}

/* A report needs a period. The newest record may be ahead of our clock. Only web requests have a category. */
function showGroups(query: Query, key: Key, records: StoredRecord[], tab: Found['tab']): void {
  const newest = Date.parse(records[0]?.record.start ?? '') || 0;
  const period = periodOf(rangeOf() ? query : periodWithin({}, Math.max(newest, Date.now())));
  const direction =
    tab === 'web' || key === 'category' ? 'web' : query.direction === 'mail' ? undefined : query.direction;
  go(address('reports', 'groups', { ...criteriaOf(query), serial: query.serial, direction, ...period, key }));
}

const asksForFiles = (query: Query, terms: Term[] = []) =>
  ['file', 'extension', 'size'].some(key => query[key] || terms.some(term => term.values.some(one => one.key === key)));

export function MessagesPage() {
  const { query } = route.value;
  const range = rangeOf();
  const search = searchOf(query, range);
  const [limit, setLimit] = useState(STEP);
  const reply = useFound(query, range, limit);
  const key = JSON.stringify(search);
  useEffect(() => setLimit(STEP), [key]);
  const narrowed = Object.keys(search).length > 1;
  const explained = useReply('records.explain', query.q ? search : null).value;
  const { terms, offers } = (query.q && explained) || {};
  const records = reply.value?.records ?? [];
  const story = useStory(query.open, records);
  const { open } = story;
  const people = query.view === 'affected';
  const hasWeb = useHasWeb();
  const tab = reply.value?.tab ?? (isWeb(query) ? 'web' : 'mail');
  const totals = useTotals(query, range, reply, hasWeb);
  const isMixed = tab === 'web' || (hasWeb && totals.web !== 0);
  const exported = isMixed ? searchOf({ direction: tab, ...query }, range) : search;
  return (
    <>
      <div class="head">
        <h1>{t('page_messages')}</h1>
        {reply.value && (
          <span class="counted dim" role="status" aria-busy={totals.isAwaited}>
            {totalText(reply.value, totals)}
          </span>
        )}
        <Button kind="quiet" icon="refresh" label={t('look_again')} onPress={() => reply.again()} />
        {reply.value?.freshness?.stale && <Freshness reply={reply} age={reply.value.freshness.age_ms} />}
        <span class="sp" />
        {narrowed && (records.length > 0 || people) && exists('report.affected') && (
          <Button
            icon="user"
            aria-pressed={people}
            onPress={() => refine({ view: people ? undefined : 'affected', open: undefined })}
          >
            {t('who_affected')}
          </Button>
        )}
        {records.length > 0 && !people && exists('report.top') && (
          <GroupMenu web={tab === 'web'} choose={by => showGroups(query, by, records, tab)} />
        )}
        {records.length > 0 && !people && (
          <a class="btn" href={messagesFile(exported, arrivalOf(records[0]?.record))} download="messages.csv">
            {t('export_csv')}
          </a>
        )}
      </div>
      {(hasWeb || tab === 'web') && !people && !reply.error && <Tabs tab={tab} totals={totals} />}
      <Filters
        tab={tab}
        query={query}
        terms={terms}
        range={range}
        count={narrowed && !query.disposition && <OutcomeCounts query={query} tab={tab} />}
      />
      <Failed reply={reply} />
      {query.open && !open && <Failed reply={story.reply} />}
      {story.isGone && !open && <p role="alert">{t('linked_gone')}</p>}
      {records.length > 0 && <Offers offers={offers?.filter(one => one.change !== 'browsing')} />}
      {reply.value && records.length === 0 && (
        <div class="panel none">
          {narrowed ? (
            <>
              <p>{t(reply.value.more ? 'narrow_it' : tab === 'web' ? 'no_requests_found' : 'nothing_found')}</p>
              <Offers offers={offers} instead />
            </>
          ) : (
            <>
              <p>{t('no_feed')}</p>
              <p class="mono">{feedCommand}</p>
            </>
          )}
        </div>
      )}
      {records.length > 0 && people && <Affected key={key} query={{ search }} hasWeb={hasWeb} />}
      {(records.length > 0 || open) && !people && (
        <div class={`split ${open ? '' : 'only'}`}>
          <div class="list">
            <div class="panel" hidden={records.length === 0}>
              {tab === 'web' ? (
                <WebRows records={records} open={open} />
              ) : (
                <MailRows records={records} open={open} showsFiles={asksForFiles(query, terms)} />
              )}
            </div>
            {reply.value?.more && (
              <p class="row gap">
                {limit < SHOWN_MAX ? (
                  <Button onPress={() => setLimit(SHOWN_MAX)}>{t('show_more')}</Button>
                ) : (
                  <span class="dim">{t('narrow_it')}</span>
                )}
              </p>
            )}
          </div>
          {open && <Message key={query.open} of={open} story={story} onClose={() => refine({ open: undefined })} />}
        </div>
      )}
      {reply.value && !reply.value.more && records.length === 0 && <Reach />}
    </>
  );
}
