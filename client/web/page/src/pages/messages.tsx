/*
 * Messages: what was searched for, and the chosen message beside the list.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { useEffect, useState } from 'preact/hooks';
import { tryAdd } from '../casebook/current';
import { messageName } from '../casebook/held_act';
import { hasLeftQuarantine, holdsOf } from '../casebook/holds';
import { MessageButton } from '../casebook/message_menu';
import { MailAddress, Obs } from '../casebook/observable';
import { useOwnDomains } from '../casebook/own_domains';
import { applianceName } from '../live/cluster';
import { type Reply, read, useAnswer, useReply } from '../live/reply';
import { Button, Menu, moveByKeys, onRowClick } from '../show/controls';
import { Foreign, plain } from '../show/foreign';
import { periodOf, type Range, rangeOf } from '../show/range';
import { address, go, type Query, refine, route } from '../show/route';
import { Moment, zone, zoneName } from '../show/time';
import { call } from '../wire/call';
import { messagesFile } from '../wire/files';
import { exists } from '../wire/session';
import type { MessageRecord, Records, Search, StoredRecord, Term } from '../wire/types';
import { messagesIn } from '../words/counts';
import { storedText } from '../words/stored';
import { valueName } from '../words/values';
import { number, t, word } from '../words/words';
import { Affected } from './affected';
import { Failed, Freshness, feedCommand } from './freshness';
import { actedWord, actionText, Findings, Results } from './result_text';
import { Reach } from './retention';
import { Offers, SearchForm, TermChip } from './search_box';
import { addressKey, criteriaOf, groupKeys, type Key, searchKeys as keys, periodWithin, searchOf } from './search_key';
import { TimeMenu } from './time_menu';

const STEP = 100;
const SHOWN_MAX = 1000;
const PAGES_MAX = 20;

const related = (record: Partial<Pick<MessageRecord, 'relations'>>, name: string) =>
  record.relations?.find(one => one.relation === name)?.mid;

/* A rewritten or split original is shown as its copies, unless a scanner found something in it that they lack. */
function folded(records: StoredRecord[]): StoredRecord[] {
  const byNumber = new Map(records.map(one => [`${one.record.mid} ${one.record.serial}`, one]));
  return records.filter(({ record, findings = [] }) => {
    const copies = (record.relations ?? [])
      .filter(one => one.relation === 'rewritten_as' || one.relation === 'split_into')
      .flatMap(one => byNumber.get(`${one.mid} ${record.serial}`) ?? [])
      .filter(copy => copy.record.relations?.some(one => one.relation?.endsWith('_from') && one.mid === record.mid));
    return (
      copies.length === 0 ||
      record.disposition !== 'split' ||
      findings.some(one => !copies.some(copy => copy.findings?.includes(one)))
    );
  });
}

/* The node answers with a short page, even an empty one, when it has looked at much. */
async function readOn(search: Search): Promise<Records> {
  let page = await read('records.search', search);
  const records = page.records ?? [];
  const missing = () => (search.limit ?? STEP) - records.length;
  for (let i = 1; i < PAGES_MAX && page.next && missing() > 0; i++) {
    const after = { before_sequence: page.next, before_time: page.next_time ?? null };
    page = await read('records.search', { ...search, ...after, limit: missing() });
    records.push(...(page.records ?? []));
  }
  return { ...page, records: folded(records) };
}

/* null if the node cannot tell; undefined until it has answered. */
type Counted = { mail: number; web: number } | null | undefined;

function useCount(search: Search | null): Counted {
  const { value, error } = useReply('report.count', search);
  if (!search || !value || error) {
    return error && null;
  }
  const web = value.requests ?? 0;
  return typeof value.count === 'number' ? { mail: messagesIn(value.count, web, value.uncounted), web } : null;
}

function useSearch(search: Search): Reply<Records> {
  return useAnswer(`messages ${JSON.stringify(search)}`, () => readOn(search));
}

export const useHasWeb = () => Boolean(useCount({ key: 'class', value: 'web' })?.web);

const isWeb = (of: { direction?: string | undefined }) => of.direction === 'web';

/* `split` is stored for every message that went on as others. */
function outcomeOf(of: Partial<Pick<MessageRecord, 'direction' | 'relations'>>, disposition: string): string {
  const rewritten = disposition === 'split' && related(of, 'rewritten_as') && !related(of, 'split_into');
  return word(isWeb(of) ? 'web' : 'outcome', rewritten ? 'rewritten' : disposition);
}

/* A recipient that was delayed, and whose end the log does not name, was pending at the time of the delay. */
const stepOf = (of: MessageRecord, disposition: string, response?: string) =>
  outcomeOf(of, disposition === 'finished' && response ? 'pending' : disposition);

/* A web request is from a user or an address, and to a host. */
const senderOf = (record: MessageRecord) => (isWeb(record) ? record.from : record.sender) || record.sender_ip;
/* Those who were rejected on arrival are in neither `recipients` nor `recipient_count`. */
const rejectedOf = ({ outcomes = [], recipients }: MessageRecord) =>
  outcomes.flatMap(({ disposition, recipient }) =>
    disposition === 'rejected' && recipient && !recipients?.includes(recipient) ? recipient : [],
  );
const recipientsOf = (record: MessageRecord) =>
  isWeb(record)
    ? record.observables?.filter(one => one.type === 'domain').map(one => one.value)
    : [...(record.recipients ?? []), ...rejectedOf(record)];
/* A row's outcome is not that of a recipient who moved to a copy. */
const firstRecipient = (record: MessageRecord) =>
  (record.outcomes?.[0]?.disposition === 'split' &&
    record.outcomes.find(one => one.disposition === record.disposition)?.recipient) ||
  recipientsOf(record)?.[0];

/* A threat that was delivered is the only outcome in colour. */
function Outcome({ of }: { of: StoredRecord }) {
  const reached = of.results?.filter(one => one.disposition === 'delivered') ?? [];
  if (reached.length > 0 && reached.every(one => one.cause === 'removed')) {
    return <span>{t('outcome_removed')}</span>;
  }
  const acted = of.results?.filter(one => one.disposition === of.record.disposition).map(actedWord)[0];
  const name = outcomeOf(of.record, acted ?? of.record.disposition);
  return of.class === 'threat' && of.record.disposition === 'delivered' ? (
    <span class="tag bad" title={t('delivered_threat')}>
      {name}
    </span>
  ) : (
    <span>{name}</span>
  );
}

const to = (record: MessageRecord) =>
  Math.max(record.recipients?.length ?? 0, record.recipient_count ?? 0) + rejectedOf(record).length - 1;

/* muster's own action takes the place of the log's line about it. */
function quarantineSteps({ quarantine_events = [], actions = [] }: MessageRecord): [string | null, string][] {
  const logged = quarantine_events.filter(
    ({ at, action }) => !actions.some(own => own.logged === at && own.action === action),
  );
  const steps = [
    ...logged.map(({ at, text }): [string | null, string] => [at, plain(text, 300)]),
    ...actions.map((own): [string | null, string] => [own.logged ?? own.at, actionText(own)]),
  ];
  return steps.sort(([one], [other]) => Date.parse(one ?? '') - Date.parse(other ?? ''));
}

function Happened({ of }: { of: StoredRecord }) {
  const record = of.record;
  const from = [record.sender_ip, record.sender_host && `(${record.sender_host})`].filter(Boolean).join(' ');
  const rest = [
    of.tls_in === 'none' || of.tls_in === 'not_logged' ? t(`tls_${of.tls_in}`) : record.tls,
    !isWeb(record) && record.request?.user && t('logged_in_as', { user: record.request.user }),
    record.sender_group && t('in_group', { group: record.sender_group }),
    record.sbrs && t('reputation', { score: record.sbrs }),
  ];
  /* A copy may be made days after the connection, as at a release. */
  const connected = related(record, 'rewritten_from') ? null : record.start;
  const end = [outcomeOf(record, record.disposition), record.response];
  const acted = of.results?.filter(actedWord).flatMap(one => one.recipients) ?? [];
  const outcomes = record.outcomes?.filter(one => !acted.includes(one.recipient)) ?? [];
  const lines: [string | null, preact.ComponentChildren][] = [
    [connected, t('connection_from', { from: plain([from || '?', ...rest.filter(Boolean)].join(', '), 400) })],
    ...(record.verdicts ?? []).map(
      verdict => [null, <Foreign text={storedText('verdict', verdict)} />] as [null, preact.ComponentChildren],
    ),
    ...quarantineSteps(record),
    ...(record.deliveries ?? []).map(
      delivery =>
        [null, plain([delivery.address, delivery.response].filter(Boolean).join(': '), 300)] as [null, string],
    ),
    ...outcomes.map(
      ({ at, recipient, disposition = '', response }) =>
        [at, plain([recipient, stepOf(record, disposition, response), response].filter(Boolean).join(': '), 600)] as [
          string,
          string,
        ],
    ),
    ...(record.outcomes?.length ? [] : [[record.last, plain(end.filter(Boolean).join(': '), 400)] as [string, string]]),
    ...(of.fate === 'delivered' ? [[null, t('is_sighting')] as [string | null, string]] : []),
  ];
  return (
    <ul class="tl">
      {lines.map(([at, what]) => (
        <li>
          <span class="dim">{at ? <Moment at={at} seconds /> : ''}</span>
          <span>{what}</span>
        </li>
      ))}
    </ul>
  );
}

/* Only a message has a MID. */
function titleOf(record: MessageRecord): string {
  const on = applianceName(record.serial);
  if (record.mid) {
    return messageName(record);
  }
  return t(isWeb(record) ? 'request_on' : record.direction === 'file' ? 'file_verdict_on' : 'connection_on', { on });
}

/* The list has brought all that is shown. Asking again is what puts the message into the access log. */
function useNoteOpened({ serial, mid, icid = 0 }: MessageRecord): void {
  useEffect(() => {
    if (exists('records.show')) {
      call('records.show', mid ? { serial, mid } : { serial, mid, icid }, { reads: true, stale: true }).catch(
        () => null,
      );
    }
  }, [serial, mid, icid]);
}

/* A proxy's user may look like a mail address. */
function Party({ of, ...party }: { of: MessageRecord } & Parameters<typeof MailAddress>[0]) {
  return isWeb(of) ? (
    <div>
      <Foreign text={party.value} max={400} />
    </div>
  ) : (
    <MailAddress {...party} />
  );
}

type Row = [string, preact.ComponentChildren];

function Message({ of, onClose }: { of: StoredRecord; onClose: () => void }) {
  const own = useOwnDomains();
  const { record } = of;
  useNoteOpened(record);
  const more = to(record);
  const title = titleOf(record);
  const web = isWeb(record) ? of.results?.[0] : undefined;
  const facts: [string, string | undefined][] = [
    [t('key_category'), storedText('category', web?.category ?? '')],
    [t('key_policy'), [record.policy, web?.response].filter(Boolean).join(', ')],
    [t('key_message_id'), record.message_id],
    [t('message_size'), record.size ? t('n_bytes', { n: record.size }) : ''],
  ];
  const original = related(record, 'rewritten_from');
  const header = !isWeb(record) && (record.from || record.from_domain);
  const rows: Row[] = [
    [
      t(header || record.sender ? 'remedy_envelope' : 'from'),
      <Party of={record} type="email" value={senderOf(record)} />,
    ],
    ...(header ? [[t('key_header_from'), <Foreign text={header} max={400} />] as Row] : []),
    [
      t('to'),
      <>
        {recipientsOf(record)
          ?.slice(0, 20)
          .map(one => (
            <Party of={record} type="recipient" value={one} />
          ))}
        {more > 19 && <span class="dim">{t('and_more', { n: more - 19 })}</span>}
      </>,
    ],
    [t(isWeb(record) ? 'request' : 'subject'), <Foreign text={record.subject} max={600} />],
    ...(of.findings?.length ? [[t('verdict'), <Findings of={of} />] as Row] : []),
    ...facts.flatMap(([name, text]) => (text ? [[name, <Foreign text={text} max={400} />] as Row] : [])),
    ...(original
      ? [
          [
            t('rewritten_from'),
            <a href={address('messages', '', { mid: String(original), serial: record.serial })}>MID {original}</a>,
          ] as Row,
        ]
      : []),
  ];
  return (
    <section class="panel one" aria-label={title}>
      <header>
        <div class="obs">
          <h2>{title}</h2>
          <MessageButton of={of} />
        </div>
        <span class="sp" />
        <Button kind="quiet" icon="x" label={t('close')} onPress={onClose} />
      </header>
      <div class="body grid">
        <Results of={of} />
        <dl class="kv tight">
          {rows.map(([name, value]) => [<dt>{name}</dt>, <dd>{value}</dd>])}
          {record.attachments?.map(one => [
            <dt>{t('file')}</dt>,
            <dd>
              <Foreign text={one.name || one.sha256} max={256} />
            </dd>,
          ])}
        </dl>
        {record.cut && <p class="help">{t('record_cut')}</p>}
        {(record.observables?.length ?? 0) > 0 && (
          <div>
            <div class="row">
              <h2>{t('observables')}</h2>
              <span class="sp" />
              <Button
                kind="link"
                does="case.add"
                onPress={() => tryAdd(record.observables?.filter(one => !own.find(one)) ?? [])}
              >
                {t('add_all')}
              </Button>
            </div>
            {record.observables?.map(one => (
              <Obs key={one.value} of={one} mark />
            ))}
          </div>
        )}
        <div>
          <h2>{t('happened')}</h2>
          <Happened of={of} />
        </div>
      </div>
    </section>
  );
}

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
  query: Query;
  terms: Term[] | undefined;
  range: Range | undefined;
  count: preact.ComponentChildren;
}

function Filters({ query, terms, range, count }: FiltersProps) {
  const [adding, setAdding] = useState(false);
  const shown = [...keys, 'class', 'serial'].filter(name => query[name]);
  const hasWeb = useHasWeb();
  const directions = hasWeb ? ['', 'mail', 'incoming', 'outgoing', 'web'] : ['', 'incoming', 'outgoing'];
  const nameOf = (direction = '') => word('direction', direction || (hasWeb ? 'any' : 'both'));
  return (
    <div class="bar">
      {terms?.map(term => (
        <TermChip term={term} />
      ))}
      {shown.map(name => (
        <Chip key={name} name={name} value={query[name] ?? ''} />
      ))}
      <TimeMenu range={range} any />
      <Menu
        label={t('direction')}
        choices={directions.map(one => ({
          name: nameOf(one),
          chosen: one === (query.direction ?? ''),
          act: () => refine({ direction: one || undefined, open: undefined }),
        }))}
      >
        {nameOf(query.direction)}
      </Menu>
      <Menu
        label={t('outcome')}
        choices={[
          {
            name: t('any'),
            chosen: !query.disposition,
            act: () => refine({ disposition: undefined, open: undefined }),
          },
          ...(isWeb(query) ? webOutcomes : outcomes).map(one => ({
            name: outcomeOf(query, one),
            chosen: query.disposition === one,
            act: () => refine({ disposition: one, open: undefined }),
          })),
        ]}
      >
        {query.disposition ? outcomeOf(query, query.disposition) : t('any_outcome')}
      </Menu>
      <Button kind="quiet" icon="plus" onPress={() => setAdding(true)}>
        {t('filter')}
      </Button>
      {count}
      {adding && <SearchForm onClose={() => setAdding(false)} />}
    </div>
  );
}

/* Serial numbers differ at their end, and host names at their start. */
function ApplianceCell({ serial }: { serial: string }) {
  const name = applianceName(serial);
  const whole = plain(serial, 64);
  return (
    <td class={`cut dim ${name === whole ? 'cut-start' : ''}`} title={name === whole ? name : `${name} (${whole})`}>
      <bdi>{name}</bdi>
    </td>
  );
}

function Rows({ records, open }: { records: StoredRecord[]; open: StoredRecord | undefined }) {
  const link = (one: StoredRecord) => address('messages', '', { ...route.value.query, open: String(one.sequence) });
  const show = (one: StoredRecord) => go(link(one), { replace: Boolean(open) });
  return (
    <table class="fixed slim">
      <thead>
        <tr>
          <th class="w-l zone" title={t('zone', { zone })}>
            {t('time_in', { zone: zoneName() })}
          </th>
          <th>{t('from')}</th>
          <th>{t('to')}</th>
          <th>{t('subject')}</th>
          <th class="w-appliance">{t('on')}</th>
          <th class="w-l">{t('verdict')}</th>
          <th class="w-outcome">{t('outcome')}</th>
        </tr>
      </thead>
      <tbody onKeyDown={event => moveByKeys(event, event.currentTarget, 'a.row-link')}>
        {records.map(one => (
          <tr key={one.sequence} aria-selected={one === open} onClick={onRowClick(() => show(one))}>
            <td>
              <a
                class="row-link"
                href={link(one)}
                aria-current={one === open ? 'true' : undefined}
                onClick={event => {
                  event.preventDefault();
                  show(one);
                }}
              >
                <Moment at={one.record.start} />
              </a>
            </td>
            <td class="cut">
              <Foreign text={senderOf(one.record)} />
            </td>
            <td class="cut">
              <Foreign text={firstRecipient(one.record)} />
              {to(one.record) > 0 && <span class="dim"> +{number(to(one.record))}</span>}
            </td>
            <td class="cut lead">
              {isWeb(one.record) && <span class="tag">{t('tab_web')}</span>} <Foreign text={one.record.subject} />
            </td>
            <ApplianceCell serial={one.record.serial} />
            <td class="cut">
              <Findings of={one} />
            </td>
            <td class="trail">
              <div class="obs">
                <Outcome of={one} />
                {(holdsOf(one).length > 0 || hasLeftQuarantine(one)) && <MessageButton of={one} />}
              </div>
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}

/* Links to the results with one outcome. Mail is delivered, and web requests are allowed or blocked. */
function OutcomeCounts({ query, hasWeb }: { query: Query; hasWeb: boolean }) {
  const passed = useCount(searchOf({ ...query, disposition: 'delivered' }, rangeOf()));
  const blocked = useCount(hasWeb ? searchOf({ ...query, disposition: 'dropped' }, rangeOf()) : null);
  const link = (says: 'n_delivered' | 'n_web_allowed' | 'n_web_blocked', n: number | undefined, more: Query) =>
    n ? <a href={address('messages', '', { ...query, ...more, open: undefined })}>{t(says, { n })}</a> : null;
  return (
    <>
      {link('n_delivered', passed?.mail, { direction: query.direction || 'mail', disposition: 'delivered' })}
      {link('n_web_allowed', hasWeb ? passed?.web : 0, { direction: 'web', disposition: 'delivered' })}
      {link('n_web_blocked', blocked?.web, { direction: 'web', disposition: 'dropped' })}
    </>
  );
}

/* If the list is whole, its length is the total. Mail and web requests are never added up. */
function totalOf({ records = [], more }: Records, count: Counted): string {
  const listed = records.filter(one => isWeb(one.record)).length;
  const total = more ? count : { mail: records.length - listed, web: listed };
  if (!total) {
    return total === null ? t('n_of_unknown', { n: records.length }) : t('newest_first');
  }
  const { mail, web } = total;
  return mail > 0 && web > 0 ? t('n_found_both', { n: mail, web }) : t('n_found', { n: mail + web });
}

export function GroupMenu({ chosen, choose }: { chosen?: Key; choose: (key: Key) => void }) {
  const name = (key: Key) => word('key', addressKey(key));
  return (
    <Menu
      label={chosen ? t('group_by') : ''}
      choices={groupKeys.map(key => ({
        name: name(key),
        ...(chosen ? { chosen: key === chosen } : {}),
        act: () => choose(key),
      }))}
    >
      {chosen ? t('grouped_by', { key: name(chosen) }) : t('group_by')}
    </Menu>
  );
}

/* A report needs a period, and covers either mail or web requests. The newest record may be ahead of our clock. */
function showGroups(query: Query, key: Key, records: StoredRecord[], count: Counted): void {
  const newest = Date.parse(records[0]?.record.start ?? '') || 0;
  const period = periodOf(rangeOf() ? query : periodWithin({}, Math.max(newest, Date.now())));
  const isOfWeb = count?.mail ? count.web && /user|category/.test(key) : records.every(one => isWeb(one.record));
  const direction = isOfWeb ? 'web' : query.direction === 'mail' ? undefined : query.direction;
  go(address('reports', 'groups', { ...criteriaOf(query), serial: query.serial, direction, ...period, key }));
}

export function MessagesPage() {
  const { query } = route.value;
  const range = rangeOf();
  const search = searchOf(query, range);
  const [limit, setLimit] = useState(STEP);
  const reply = useSearch({ ...search, limit });
  const key = JSON.stringify(search);
  useEffect(() => setLimit(STEP), [key]);
  const narrowed = Object.keys(search).length > 1;
  const count = useCount(search);
  const explained = useReply('records.explain', query.q ? search : null).value;
  const { terms, offers } = (query.q && explained) || {};
  const records = reply.value?.records ?? [];
  const open = records.find(one => String(one.sequence) === query.open);
  const people = query.view === 'affected';
  const hasWeb = useHasWeb();
  return (
    <>
      <div class="head">
        <h1>{t('page_messages')}</h1>
        {reply.value && (
          <span class="dim" role="status">
            {totalOf(reply.value, count)}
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
        {narrowed && records.length > 0 && !people && exists('report.top') && (
          <GroupMenu choose={by => showGroups(query, by, records, count)} />
        )}
        {records.length > 0 && !people && (
          <a class="btn wide" href={messagesFile(search)} download="messages.csv">
            {t('export_csv')}
          </a>
        )}
      </div>
      <Filters
        query={query}
        terms={terms}
        range={range}
        count={
          narrowed &&
          !query.disposition && <OutcomeCounts query={query} hasWeb={count === null ? hasWeb : Boolean(count?.web)} />
        }
      />
      <Failed reply={reply} />
      {records.length > 0 && <Offers offers={offers} />}
      {reply.value && records.length === 0 && (
        <div class="panel none">
          {narrowed ? (
            <>
              <p>{t(reply.value.more ? 'narrow_it' : 'nothing_found')}</p>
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
      {records.length > 0 && !people && (
        <div class={`split ${open ? '' : 'only'}`}>
          <div class="list">
            <div class="panel">
              <Rows records={records} open={open} />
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
          {open && <Message key={query.open} of={open} onClose={() => refine({ open: undefined })} />}
        </div>
      )}
      {reply.value && <Reach />}
    </>
  );
}
