/*
 * A list of indicators, pasted or from a file, and those of them that the logs have. The node reads the list, a part
 * at a time: each begins with what it left of the one before. JSON cannot be cut, so each call has all of it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { useEffect, useRef, useState } from 'preact/hooks';
import { dropNotes, takeNotes } from '../live/notes';
import { readAnywhere } from '../live/reply';
import { TimeMenu } from '../pages/time_menu';
import { AddWatch } from '../pages/watches';
import { Button, Problem } from '../show/controls';
import { Foreign } from '../show/foreign';
import { failure, type Notice } from '../show/notice';
import { type Range, rangeOf } from '../show/range';
import { address } from '../show/route';
import { Moment } from '../show/time';
import { CallError } from '../wire/call';
import { mayCall } from '../wire/session';
import { code, type IndicatorRow } from '../wire/types';
import { number, t } from '../words/words';
import { add } from './current';

/* UTF-16 units, of up to three bytes each. The node may need 32 KiB to see the end of one row. */
const PART = 32_768;
const ROWS_MAX = 20_000;
const SHOWN_MAX = 500;
const UNREAD_MAX = 10;
const FILE_SIZE_MAX = 64 << 20;
const DOCUMENT_SIZE_MAX = 900 << 10;

/* The bulky properties of STIX and MISP that say nothing about what is looked up. */
const PROSE =
  /^(description|comment|data|payload_bin|external_references|kill_chain_phases|extensions|object_marking_refs|created|created_by_ref|modified|valid_from|uuid|timestamp|category|distribution|\w+_id|x_\w+|Tag|Galaxy|RelatedEvent|Sighting|EventReport)$/;

/* An unread line with such a value has lost an indicator, and is shown first. */
const DEFANGED = /\[\.|\.]|\(\.\)|hxxp/i;

interface Lookup {
  list: string;
  rows: IndicatorRow[];
  unreadCount: number;
  unread: string[];
  isDone: boolean;
}

/* As in the tool, the byte-order mark decides. A file without one must be UTF-8. */
async function textOf(file: File): Promise<string> {
  if (file.size > FILE_SIZE_MAX) {
    throw new CallError(code.invalid, t('indicators_too_many'));
  }
  const bytes = new Uint8Array(await file.arrayBuffer());
  if (new TextDecoder().decode(bytes.subarray(0, 5)) === '%PDF-') {
    /* The node names the format by its beginning. */
    return '%PDF-';
  }
  const encoding = { '255,254': 'utf-16le', '254,255': 'utf-16be' }[bytes.subarray(0, 2).join()] ?? 'utf-8';
  const text = new TextDecoder(encoding).decode(bytes);
  if (text.includes('\0')) {
    throw new CallError(code.invalid, t('indicators_no_text'));
  }
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    throw new CallError(code.invalid, t('indicators_not_utf8'));
  }
}

const fits = (document: string) => new Blob([JSON.stringify(document)]).size <= DOCUMENT_SIZE_MAX;

function withoutProse(document: string): string {
  try {
    return JSON.stringify(JSON.parse(document), (key, value) => (PROSE.test(key) ? undefined : value));
  } catch {
    return document;
  }
}

/* Undefined unless the list is JSON. */
function documentOf(list: string): string | undefined {
  if (!/^[\s[]*\{\s*["}]/.test(list)) {
    return undefined;
  }
  const document = fits(list) ? list : withoutProse(list);
  if (!fits(document)) {
    throw new CallError(code.invalid, t('indicators_too_large'));
  }
  return document;
}

/* `show` says whether the answer is still wanted. */
async function lookUp(list: string, range: Range | undefined, show: (found: Lookup) => boolean): Promise<void> {
  const period = range && { since: range.from, until: new Date(Date.parse(range.until) - 1).toISOString() };
  const rows = new Map<string, IndicatorRow>();
  const found: Lookup = { list, rows: [], unreadCount: 0, unread: [], isDone: false };
  const document = documentOf(list);
  for (let at = 0, layout = 0; show({ ...found }) && !found.isDone; ) {
    const text = list.slice(at, at + PART).replace(/[\ud800-\udbff]$/, '');
    const part = document ? { document } : { text, more: at + PART < list.length };
    const answer = await readAnywhere('report.indicators', { ...part, layout, ...period });
    if (!show({ ...found })) {
      return;
    }
    takeNotes(`report.indicators ${at} ${layout}`, answer);
    const size = text.length - (answer.rest?.length ?? 0);
    for (const row of answer.rows ?? []) {
      /* A value that the list also gives without a mark has none. */
      if (!row.mark || !rows.has(row.query)) {
        rows.set(row.query, row);
      }
    }
    if (rows.size > ROWS_MAX || (size === 0 && text)) {
      throw new CallError(code.invalid, t('indicators_too_many'));
    }
    at += size;
    layout = answer.layout ?? 0;
    found.rows = [...rows.values()];
    found.unreadCount += answer.unread_count ?? 0;
    found.unread = [...found.unread, ...(answer.unread ?? [])]
      .sort((a, b) => Number(DEFANGED.test(b)) - Number(DEFANGED.test(a)))
      .slice(0, UNREAD_MAX);
    found.isDone = document ? layout === 0 : at >= list.length || !text;
  }
}

const isHit = (row: IndicatorRow) => row.messages + row.requests > 0;

function Hits({ rows, range }: { rows: IndicatorRow[]; range: Range | undefined }) {
  const period = { from: range?.from, until: range?.until };
  const count = ({ query, at_least }: IndicatorRow, n: number, direction: string) => (
    <td class="num" data-label={t(direction === 'web' ? 'requests' : 'messages')}>
      <a href={address('messages', '', { q: query, direction, ...period })}>
        {number(n)}
        {at_least && '+'}
      </a>
    </td>
  );
  return (
    <table class="fixed slim">
      <thead>
        <tr>
          <th>{t('observable')}</th>
          <th class="num w-m">{t('messages')}</th>
          <th class="num w-m">{t('requests')}</th>
          <th class="num w-l">{t('last_seen')}</th>
        </tr>
      </thead>
      <tbody>
        {rows.map(row => (
          <tr key={row.query}>
            <td>
              {row.mark && (
                <div class="dim">{t(row.mark === 'expired' ? 'indicators_expired' : 'indicators_unflagged')}</div>
              )}
              <Foreign text={row.value} />
              {!!row.connections && (
                <div>
                  <a href={address('messages', '', { q: row.query, view: 'affected', ...period })}>
                    {t('indicators_connections', { n: row.connections })}
                  </a>
                </div>
              )}
            </td>
            {count(row, row.messages, 'mail')}
            {count(row, row.requests, 'web')}
            <td class="num dim">
              <Moment at={row.last_seen} />
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}

function Found({ of: { list, rows, unread, unreadCount, isDone }, range }: { of: Lookup; range: Range | undefined }) {
  const [shownCount, setShownCount] = useState(SHOWN_MAX);
  const [watching, setWatching] = useState(false);
  const listed = rows
    .filter(row => isHit(row) || row.at_least || row.connections)
    .sort((a, b) => (b.last_seen ?? '').localeCompare(a.last_seen ?? ''));
  const hits = listed.filter(isHit);
  const observables = hits.filter(one => one.type !== 'network' && one.mark !== 'unflagged');
  return (
    <>
      <div class="foot grid tighter">
        <p class="row wrap" role="status">
          {isDone
            ? t(rows.length > 0 ? 'indicators_seen' : 'indicators_none', { hits: hits.length, n: rows.length })
            : t('indicators_busy', { n: rows.length })}
          {isDone && observables.length > 0 && observables.length <= SHOWN_MAX && (
            <Button kind="link" does="case.add" onPress={() => add(observables)}>
              {t('add_n_to_case', { n: observables.length })}
            </Button>
          )}
          {isDone && rows.length > 0 && mayCall('watch.add') && (
            <Button kind="link" does="watch.add" onPress={() => setWatching(true)}>
              {t('watch_add')}
            </Button>
          )}
        </p>
        {watching && <AddWatch list={documentOf(list) ?? list} onClose={() => setWatching(false)} />}
        {unreadCount > 0 && (
          <details>
            <summary class="danger">{t('indicators_unread', { n: unreadCount })}</summary>
            {unread.map(text => (
              <p class="dim">
                <Foreign text={text} />
              </p>
            ))}
          </details>
        )}
      </div>
      {isDone && listed.length > 0 && <Hits rows={listed.slice(0, shownCount)} range={range} />}
      {isDone && listed.length > shownCount && (
        <p class="body">
          <Button onPress={() => setShownCount(shownCount + SHOWN_MAX)}>{t('show_more')}</Button>
        </p>
      )}
    </>
  );
}

export function Indicators() {
  const range = rangeOf();
  const [typed, setTyped] = useState('');
  const [list, setList] = useState<{ text: string | File }>();
  const [found, setFound] = useState<Lookup>();
  const [problem, setProblem] = useState<Notice | null>(null);
  const picker = useRef<HTMLInputElement>(null);
  useEffect(() => {
    let isWanted = true;
    const show = (next: Lookup | undefined) => {
      if (isWanted) {
        setFound(next);
      }
      return isWanted;
    };
    setProblem(null);
    if (list) {
      Promise.resolve(typeof list.text === 'string' ? list.text : textOf(list.text))
        .then(text => lookUp(text, range, show))
        .catch(error => {
          if (show(undefined)) {
            dropNotes('report.indicators');
            setProblem(failure(error));
          }
        });
    }
    return () => {
      isWanted = false;
      dropNotes('report.indicators');
    };
  }, [list, range?.from, range?.until]);
  return (
    <section class="panel gap" aria-label={t('indicators')}>
      <header>
        <h2>{t('indicators')}</h2>
        <span class="dim">{t('indicators_about')}</span>
      </header>
      <div class="body grid tighter">
        <textarea
          rows={4}
          aria-label={t('indicators')}
          spellcheck={false}
          value={typed}
          onInput={event => setTyped(event.currentTarget.value)}
        />
        <div class="row wrap">
          <Button
            kind="primary"
            onPress={() => setList({ text: typed.trim() ? typed : (picker.current?.files?.[0] ?? '') })}
          >
            {t('indicators_ask')}
          </Button>
          <TimeMenu range={range} any />
          <input
            ref={picker}
            class="by"
            type="file"
            aria-label={t('indicators_file')}
            onChange={({ currentTarget: { files } }) => {
              setTyped('');
              setList({ text: files?.[0] ?? '' });
            }}
          />
        </div>
        <Problem {...problem} />
      </div>
      {found && <Found of={found} range={range} />}
    </section>
  );
}
