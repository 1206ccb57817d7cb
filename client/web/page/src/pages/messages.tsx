/*
 * Messages: what was searched for, and the chosen message beside the list.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { useEffect, useState } from 'preact/hooks';
import { tryAdd } from '../casebook/current';
import { Obs } from '../casebook/observable';
import { cluster } from '../live/cluster';
import { type Reply, read, useAnswer, useReply } from '../live/reply';
import { Button, Dialog, Field, Menu, moveByKeys, Select } from '../show/controls';
import { Foreign, plain } from '../show/foreign';
import { type Range, rangeOf } from '../show/range';
import { address, go, type Query, refine, route } from '../show/route';
import { Moment } from '../show/time';
import { messagesFile } from '../wire/files';
import { exists, mayCall } from '../wire/session';
import type { MessageRecord, Observable, Records, Search, StoredRecord } from '../wire/types';
import { number, t, word } from '../words/words';
import { Failed, Freshness, feedCommand } from './freshness';
import { keyFor, searchKeys as keys, nodeKey, refanged } from './search_key';
import { TimeMenu, useRange } from './time_menu';

const STEP = 100;
const SHOWN_MAX = 1000;
const PAGES_MAX = 20;

export function searchFor(text: string): string {
  const value = refanged(text);
  return address('messages', '', { [keyFor(value)]: value });
}

/* The URL's filters, by the node's names for them; a mail address comes first. */
function searchOf(query: Query, range: Range | undefined): Search {
  const direction = query.direction === 'mail' && query.class ? '' : query.direction; /* A bare class is mail's. */
  const all: Query = { ...query, class: [direction, query.class].filter(Boolean).join(' ') };
  const named = ['address', ...keys.filter(key => key !== 'address'), 'disposition', 'class', 'serial'].flatMap(key =>
    all[key] ? [{ key: nodeKey(key), value: all[key] }] : [],
  );
  const last = range && new Date(Date.parse(range.until) - 1).toISOString();
  return {
    ...named[0],
    ...(named.length > 1 ? { also: named.slice(1) } : {}),
    ...(range ? { since: range.from, until: last ?? null } : {}),
    newest: true,
  };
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
  return { ...page, records };
}

const addressKeys = ['sender', 'recipient', 'from'];

/* An address is asked for in each role; a message that has it in several is listed once. */
async function find(search: Search): Promise<Records> {
  if (search.key !== 'address') {
    return readOn(search);
  }
  const pages = await Promise.all(addressKeys.map(key => readOn({ ...search, key })));
  const all = new Map(pages.flatMap(page => page.records ?? []).map(one => [one.external_id, one]));
  const began = (one: StoredRecord) => Date.parse(one.record.start ?? '');
  const records = [...all.values()].sort((a, b) => began(b) - began(a) || b.sequence - a.sequence);
  const limit = search.limit ?? STEP;
  return {
    records: records.slice(0, limit),
    more: pages.some(page => page.more) || records.length > limit,
    freshness: (pages[0] as Records).freshness,
  };
}

/* Messages with the address in one of `roles`: those of the first, and of the rest, less those of both. */
async function countAddress(search: Search, [key, ...rest]: string[]): Promise<number | null> {
  if (!key) {
    return 0;
  }
  const [first, others] = await Promise.all([
    read('report.count', { ...search, key }).then(reply => reply.count ?? null),
    countAddress(search, rest),
  ]);
  const also = [...(search.also ?? []), { key, value: search.value ?? '' }];
  const both = first && others ? await countAddress({ ...search, also }, rest) : 0;
  return first === null || others === null || both === null ? null : first + others - both;
}

/* null if the node cannot tell; undefined until it has answered. */
function useCount(search: Search | null): number | null | undefined {
  const isAddress = search?.key === 'address';
  const one = useReply('report.count', isAddress ? null : search);
  const key = isAddress && exists('report.count') ? `address ${JSON.stringify(search)}` : null;
  const any = useAnswer(key, async () => ({ count: await countAddress(search ?? {}, addressKeys) }));
  const { value, error } = isAddress ? any : one;
  return search && !error ? value && (value.count ?? null) : null;
}

function useSearch(search: Search): Reply<Records> {
  return useAnswer(`messages ${JSON.stringify(search)}`, () => find(search));
}

/* The member that bears the serial number; the number itself if none does. */
export const machineOf = (serial: string) =>
  cluster.value?.members.find(member => member.serial === serial)?.name ?? plain(serial, 20);

export const useHasWeb = () => Boolean(useCount({ key: 'class', value: 'web' }));

const isWeb = (of: { direction?: string | undefined }) => of.direction === 'web';

/* `split` is stored for every message that went on as others. */
function outcomeOf(of: Pick<MessageRecord, 'direction' | 'relations'>, disposition: string): string {
  const has = (name: string) => of.relations?.some(one => one.relation === name);
  const rewritten = disposition === 'split' && has('rewritten_as') && !has('split_into');
  return word(isWeb(of) ? 'web' : 'outcome', rewritten ? 'rewritten' : disposition);
}

/* A recipient that was delayed, and whose end the log does not name, was pending at the time of the delay. */
const stepOf = (of: MessageRecord, disposition: string, response?: string) =>
  outcomeOf(of, disposition === 'finished' && response ? 'pending' : disposition);

/* A web request is from a user or an address, and to a host. */
const senderOf = (record: MessageRecord) => (isWeb(record) ? record.from : record.sender) || record.sender_ip;
const recipientsOf = (record: MessageRecord) =>
  isWeb(record) ? record.observables?.filter(one => one.type === 'domain').map(one => one.value) : record.recipients;

/* A threat that was delivered is the only outcome in colour. */
function Outcome({ of }: { of: StoredRecord }) {
  const name = outcomeOf(of.record, of.record.disposition);
  return of.class === 'threat' && of.record.disposition === 'delivered' ? (
    <span class="tag bad" title={t('delivered_threat')}>
      {name}
    </span>
  ) : (
    <span>{name}</span>
  );
}

const to = ({ recipients = [], recipient_count = 0 }: MessageRecord) =>
  Math.max(recipients.length, recipient_count) - 1;

function Happened({ of }: { of: StoredRecord }) {
  const record = of.record;
  const from = [record.sender_ip, record.sender_host && `(${record.sender_host})`].filter(Boolean).join(' ');
  const rest = [
    record.tls,
    !isWeb(record) && record.request?.user && t('logged_in_as', { user: record.request.user }),
    record.sender_group && t('in_group', { group: record.sender_group }),
    record.sbrs && t('reputation', { score: record.sbrs }),
  ];
  const lines: [string | null, preact.ComponentChildren][] = [
    [record.start, t('connection_from', { from: plain([from || '?', ...rest.filter(Boolean)].join(', '), 400) })],
    ...(record.verdicts ?? []).map(verdict => [null, <Foreign text={verdict} />] as [null, preact.ComponentChildren]),
    ...(record.quarantine_events ?? []).map(({ at, text }) => [at, plain(text, 300)] as [string, string]),
    ...(record.deliveries ?? []).map(
      delivery =>
        [null, plain([delivery.address, delivery.response].filter(Boolean).join(': '), 300)] as [null, string],
    ),
    ...(record.outcomes ?? []).map(
      ({ at, recipient, disposition = '', response }) =>
        [at, plain([recipient, stepOf(record, disposition, response), response].filter(Boolean).join(': '), 600)] as [
          string,
          string,
        ],
    ),
    [
      record.last,
      plain([outcomeOf(record, record.disposition), record.policy, record.response].filter(Boolean).join(', '), 400),
    ],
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
  const on = machineOf(record.serial);
  if (record.mid) {
    return t('message_on', { mid: String(record.mid), on });
  }
  return t(isWeb(record) ? 'request_on' : record.direction === 'file' ? 'file_verdict_on' : 'connection_on', { on });
}

type Row = [string, preact.ComponentChildren];

function Message({ of, onClose }: { of: StoredRecord; onClose: () => void }) {
  const { record } = of;
  const more = to(record);
  const title = titleOf(record);
  const rows: Row[] = [
    [t('from'), <Foreign text={senderOf(record)} max={400} />],
    ...(record.from && !isWeb(record) ? [[t('key_header_from'), <Foreign text={record.from} max={400} />] as Row] : []),
    [
      t('to'),
      <>
        <Foreign text={recipientsOf(record)?.slice(0, 20).join(', ')} max={2000} />{' '}
        {more > 19 && <span class="dim">{t('and_more', { n: more - 19 })}</span>}
      </>,
    ],
    [t(isWeb(record) ? 'request' : 'subject'), <Foreign text={record.subject} max={600} />],
    [t('outcome'), <Outcome of={of} />],
  ];
  return (
    <section class="panel one" aria-label={title}>
      <header>
        <h2>{title}</h2>
        <span class="sp" />
        <Button kind="quiet" icon="x" label={t('close')} onPress={onClose} />
      </header>
      <div class="body grid">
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
              <Button kind="link" does="case.add" onPress={() => tryAdd(record.observables ?? [])}>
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

function Chip({ name, value }: { name: string; value: string }) {
  const shown = name === 'class' ? word(name, value) : name === 'serial' ? machineOf(value) : value;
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

function AddFilter({ onClose }: { onClose: () => void }) {
  const [key, setKey] = useState<string>('sender');
  const [value, setValue] = useState('');
  return (
    <Dialog
      title={t('filter')}
      ok={t('show')}
      onOk={async () => refine({ [key]: refanged(value), open: undefined })}
      onClose={onClose}
    >
      <Select name={t('by')} value={key} onValue={setKey} choices={keys.map(one => [one, word('key', one)])} />
      <Field name={t('value')} value={value} onValue={setValue} required autofocus spellcheck={false} />
    </Dialog>
  );
}

const outcomes = ['delivered', 'quarantined', 'dropped', 'bounced', 'rejected'];
const webOutcomes = ['delivered', 'dropped', 'rejected'];

function Filters({ query, range, count }: { query: Query; range: Range | undefined; count: preact.ComponentChildren }) {
  const [adding, setAdding] = useState(false);
  const shown = [...keys, 'class', 'serial'].filter(name => query[name]);
  const hasWeb = useHasWeb();
  const directions = hasWeb ? ['', 'mail', 'incoming', 'outgoing', 'web'] : ['', 'incoming', 'outgoing'];
  const nameOf = (direction = '') => word('direction', direction || (hasWeb ? 'any' : 'both'));
  return (
    <div class="bar">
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
      {adding && <AddFilter onClose={() => setAdding(false)} />}
    </div>
  );
}

function observablesOf(records: StoredRecord[]): Observable[] {
  const all = records.flatMap(one => one.record.observables ?? []).filter(one => !one.internal);
  return [...new Map(all.map(one => [`${one.type} ${one.value}`, one])).values()];
}

function Rows({ records, open }: { records: StoredRecord[]; open: StoredRecord | undefined }) {
  const link = (one: StoredRecord) => address('messages', '', { ...route.value.query, open: String(one.sequence) });
  const show = (one: StoredRecord) => go(link(one), { replace: Boolean(open), state: route.value.state });
  return (
    <table class="fixed slim">
      <thead>
        <tr>
          <th class="w-l">{t('time')}</th>
          <th class="w-24">{t('from')}</th>
          <th class="w-20">{t('to')}</th>
          <th>{t('subject')}</th>
          <th class="w-m">{t('on')}</th>
          <th class="w-l">{t('outcome')}</th>
        </tr>
      </thead>
      <tbody onKeyDown={event => moveByKeys(event, event.currentTarget, 'a.row-link')}>
        {records.map(one => (
          <tr
            key={one.sequence}
            aria-selected={one === open}
            onClick={event => {
              if (!(event.target as Element).closest('a, button') && !getSelection()?.toString()) {
                show(one);
              }
            }}
          >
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
              <Foreign text={recipientsOf(one.record)?.[0]} />
              {to(one.record) > 0 && <span class="dim"> +{number(to(one.record))}</span>}
            </td>
            <td class="cut">
              {isWeb(one.record) && <span class="tag">{t('tab_web')}</span>} <Foreign text={one.record.subject} />
            </td>
            <td class="cut dim">{machineOf(one.record.serial)}</td>
            <td>
              <Outcome of={one} />
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}

/* A link to the results with one outcome, if there are any. */
function OutcomeCount({ query, says }: { query: Query; says: 'n_delivered' | 'n_web_allowed' | 'n_web_blocked' }) {
  const count = useCount(searchOf(query, rangeOf()));
  return count ? <a href={address('messages', '', { ...query, open: undefined })}>{t(says, { n: count })}</a> : null;
}

/* Mail is delivered, and web requests are allowed or blocked: they are never added up. */
function OutcomeCounts({ query }: { query: Query }) {
  const web = useHasWeb() && (isWeb(query) || (!query.direction && !query.class));
  const mail = { ...query, direction: query.direction || 'mail', disposition: 'delivered' };
  return (
    <>
      {!isWeb(query) && <OutcomeCount query={mail} says="n_delivered" />}
      {web && <OutcomeCount query={{ ...query, direction: 'web', disposition: 'delivered' }} says="n_web_allowed" />}
      {web && <OutcomeCount query={{ ...query, direction: 'web', disposition: 'dropped' }} says="n_web_blocked" />}
    </>
  );
}

/* If the list is whole, its length is the total. */
function totalOf({ records = [], more }: Records, count: number | null | undefined): string {
  const total = more ? count : records.length;
  if (total === null) {
    return t('n_of_unknown', { n: records.length });
  }
  return total === undefined ? t('newest_first') : t('n_found', { n: total });
}

export function MessagesPage() {
  const { query } = route.value;
  const range = useRange();
  const search = searchOf(query, rangeOf());
  const [limit, setLimit] = useState(STEP);
  const reply = useSearch({ ...search, limit });
  const key = JSON.stringify(search);
  useEffect(() => setLimit(STEP), [key]);
  const narrowed = Object.keys(search).length > 1;
  const count = useCount(search);
  const records = reply.value?.records ?? [];
  const open = records.find(one => String(one.sequence) === query.open);
  const observables = observablesOf(records);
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
        {records.length > 0 && (
          <a class="btn wide" href={messagesFile(search)} download="messages.csv">
            {t('export_csv')}
          </a>
        )}
      </div>
      <Filters
        query={query}
        range={range}
        count={
          <>
            {narrowed && !query.disposition && <OutcomeCounts query={query} />}
            <span class="sp" />
            {narrowed && observables.length > 0 && mayCall('case.add') && (
              <Button does="case.add" icon="book" onPress={() => tryAdd(observables)}>
                {t('add_n_to_case', { n: observables.length })}
              </Button>
            )}
          </>
        }
      />
      <Failed reply={reply} />
      {reply.value && records.length === 0 && (
        <div class="panel none">
          {narrowed ? (
            <p>{t(reply.value.more ? 'narrow_it' : 'nothing_found')}</p>
          ) : (
            <>
              <p>{t('no_feed')}</p>
              <p class="mono">{feedCommand}</p>
            </>
          )}
        </div>
      )}
      {records.length > 0 && (
        <div class={`split ${open ? '' : 'only'}`}>
          <div>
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
          {open && <Message of={open} onClose={() => refine({ open: undefined })} />}
        </div>
      )}
    </>
  );
}
