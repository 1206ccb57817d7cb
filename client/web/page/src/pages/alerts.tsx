/*
 * Alerts, as a queue: the list in the node's order, the chosen alert beside it, and closing by mouse or by keys.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { useRef, useState } from 'preact/hooks';
import { ActOnRecord, type RecordAct } from '../casebook/held_act';
import { useReply } from '../live/reply';
import { Button } from '../show/controls';
import { attempt } from '../show/notice';
import { address, type Query, refine, route } from '../show/route';
import type { Alert, Params, Result } from '../wire/types';
import { number, t } from '../words/words';
import { AlertDetail } from './alert_detail';
import { DoneButtons, type Finish, markDone } from './alert_done';
import { isReport } from './alert_facts';
import { RaisedRows, ReportedRows } from './alert_rows';
import { isSelectable, type Selection, useSelection } from './alert_selection';
import { Failed, Freshness } from './freshness';
import { Chip } from './messages';

const questionOf = ({ state, before, sort = '', reverse, sender = '' }: Query): Params<'alert.list'> => ({
  done: state === 'done',
  before: Number(before) || 0,
  sort,
  reverse: Boolean(reverse),
  sender,
});

const focusRow = (list: Element | null, alert: Alert | undefined) =>
  list?.querySelector<HTMLElement>(`[data-alert="${alert?.number}"] .row-link`)?.focus();

interface QueueProps {
  list: Result<'alert.list'>;
  selection: Selection;
  finish: Finish;
}

function Bar({ list: { next, open, dropped }, selection, finish }: QueueProps) {
  const { state, sender, before } = route.value.query;
  const selected = selection.alerts;
  return (
    <div class="bar">
      {[false, true].map(isDone => (
        <Button
          aria-pressed={(state === 'done') === isDone}
          onPress={() => refine({ state: isDone ? 'done' : undefined, before: undefined, open: undefined })}
        >
          {isDone ? t('alerts_done') : `${t('alerts_open')} ${number(open)}`}
        </Button>
      ))}
      {sender && <Chip name="sender" value={sender} />}
      {dropped ? <span class="dim">{t('alerts_dropped', { n: dropped })}</span> : null}
      <span class="sp" />
      {selected.length > 0 ? (
        <DoneButtons alerts={selected} finish={finish} name={t('alerts_mark', { n: selected.length })} />
      ) : (
        <>
          {before && <Button onPress={() => refine({ before: undefined })}>{t('alerts_first')}</Button>}
          {next ? <Button onPress={() => refine({ before: `${next}` })}>{t('alerts_next')}</Button> : null}
        </>
      )}
    </div>
  );
}

function explainEmpty(open: number): string {
  const { state, sender } = route.value.query;
  if (sender) {
    return t('alerts_none_of_sender');
  }
  if (state === 'done') {
    return t('alerts_none_done');
  }
  return open > 0 ? t('alerts_are_open', { n: open }) : t('alerts_none_open');
}

/* The arrow keys move, and with Shift they select. X and the space bar select, and D closes. */
function pressKey(event: KeyboardEvent, { list: { alerts }, selection, finish }: QueueProps): void {
  const target = event.target as Element;
  if (event.ctrlKey || event.metaKey || event.altKey || target.closest('dialog')) {
    return;
  }
  const at = alerts.findIndex(one => `${one.number}` === target.closest('tr')?.dataset.alert);
  const current = alerts.slice(Math.max(at, 0), at + 1);
  const places: Record<string, number> = { ArrowDown: at + 1, ArrowUp: at - 1, Home: 0, End: alerts.length - 1 };
  const place = places[event.key];
  const closing = selection.alerts.length > 0 ? selection.alerts : current.filter(isSelectable);
  if (place !== undefined) {
    focusRow(event.currentTarget as Element, alerts[place]);
    if (event.shiftKey && at >= 0) {
      selection.set(alerts.slice(Math.max(Math.min(at, place), 0), Math.max(at, place) + 1), true);
    }
  } else if (current[0] && (event.key === 'x' || (event.key === ' ' && target.matches('a')))) {
    selection.toggle(current[0]);
  } else if (event.key === 'd' && !event.repeat && closing.length > 0) {
    void attempt(() => finish(closing));
  } else {
    return;
  }
  event.preventDefault();
}

function Queue({ list, view }: { list: QueueProps['list']; view: string }) {
  const { alerts } = list;
  const open = Number(route.value.query.open) || 0;
  const box = useRef<HTMLDivElement>(null);
  const selection = useSelection(alerts, view);
  const [act, confirm] = useState<RecordAct | null>(null);
  /* The alert after the closed ones gets the focus, and is opened if one of them was. */
  const finish: Finish = async (closing, note) => {
    await markDone(closing, note);
    const isClosed = (alert: Alert) => closing.some(one => one.number === alert.number);
    const next = alerts.slice(Math.max(alerts.findIndex(isClosed), 0)).find(one => !isClosed(one));
    selection.set(closing, false);
    focusRow(box.current, next ?? alerts.filter(one => !isClosed(one)).at(-1));
    if (route.peek().page === 'alerts' && closing.some(one => `${one.number}` === route.peek().query.open)) {
      refine({ open: next && `${next.number}` }, { replace: true });
    }
  };
  const queue = { list, selection, finish };
  return (
    <div class={`split queue ${open ? '' : 'only'}`}>
      {/* biome-ignore lint/a11y/noStaticElementInteractions: the keys come from the links and tick boxes within. */}
      <div ref={box} class="list" onKeyDown={event => pressKey(event, queue)}>
        <Bar {...queue} />
        <RaisedRows alerts={alerts.filter(one => !isReport(one))} selection={selection} />
        <ReportedRows alerts={alerts.filter(isReport)} selection={selection} />
        {alerts.length === 0 && <p class="panel none">{explainEmpty(list.open)}</p>}
      </div>
      {open > 0 && (
        <AlertDetail
          key={open}
          number={open}
          row={alerts.find(one => one.number === open)}
          finish={finish}
          confirm={confirm}
        />
      )}
      {act && <ActOnRecord of={act} onClose={() => confirm(null)} />}
    </div>
  );
}

export function Alerts() {
  const question = questionOf(route.value.query);
  const reply = useReply('alert.list', question, ['cases']);
  return (
    <>
      <div class="head">
        <h1>{t('page_alerts')}</h1>
        <Freshness reply={reply} />
        <span class="sp" />
        <a class="btn quiet wide" href={address('system', 'mailbox')}>
          {t('mailbox_tab')}
        </a>
        <a class="btn quiet wide" href={address('system', 'watches')}>
          {t('watches')}
        </a>
      </div>
      <Failed reply={reply} />
      {reply.value && <Queue list={reply.value} view={JSON.stringify(question)} />}
    </>
  );
}
