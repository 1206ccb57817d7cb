/*
 * Alerts: one row for each thing that happened. Below them, the mailbox and the watches that raise some of them.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { Fragment } from 'preact';
import { useId, useState } from 'preact/hooks';
import { ActOnRecord, type RecordAct } from '../casebook/held_act';
import { takeNotes } from '../live/notes';
import { useReply } from '../live/reply';
import { Button, Dialog, Field, Select } from '../show/controls';
import { DangerLine } from '../show/danger';
import { Foreign } from '../show/foreign';
import { tell } from '../show/notice';
import { address, refine, route } from '../show/route';
import { Moment } from '../show/time';
import { call } from '../wire/call';
import { mayCall } from '../wire/session';
import type { Alert, AlertReports, Watch, WatchOffer } from '../wire/types';
import { actorName } from '../words/audit_text';
import { codedText } from '../words/coded';
import { number, parts, sentenceFor, t } from '../words/words';
import { Failed, Freshness } from './freshness';
import { MailboxPanel } from './mailbox';
import { NOTE_LENGTH_MAX, ReleaseButton, RequestState, RequestStep } from './release_request';
import { queryOfText } from './search_key';

const PEOPLE_SHOWN = 3;
const MINUTE_MS = 60_000;

/* The end of a period is not part of it. */
function messagesOf({ search, since, until }: Alert, view?: string, page: 'messages' | 'triage' = 'messages'): string {
  const minute = (at: string | null, after: number) =>
    new Date((Math.floor(Date.parse(at ?? '1970') / MINUTE_MS) + after) * MINUTE_MS).toISOString();
  return address(page, '', { q: search, from: minute(since, 0), until: minute(until, 1), view });
}

const affectedOf = (alert: Alert) =>
  alert.indicator_search
    ? address('messages', '', { ...queryOfText(alert.indicator_search, Date.now()), view: 'affected' })
    : messagesOf(alert, 'affected');

const triageOf = (alert: Alert) => messagesOf(alert, undefined, 'triage');

/* The watches that the node offers, by their names: what each finds, which is also the title of its alerts. */
const offered = new Map([
  ['delivered-phishing', 'watch_phishing'],
  ['harmful-sites', 'watch_sites'],
  ['outgoing-threats', 'watch_outgoing'],
] as const);
const offeredTitle = (name = '') => offered.get(name as 'delivered-phishing');

const isReport = ({ kind }: Alert) => kind === 'reported' || kind === 'set_aside';

const reportOf = (alert: Alert, plan?: '1') => address('triage', '', { alert: `${alert.number}`, plan });

/* No click may also mean that there are no web logs, so it is not mentioned. */
function reportedTitle({ reporters = 0, delivered = 0, clicked, at_least }: Partial<AlertReports>): string {
  const figure = (n: number) => ({ n: number(n) + (at_least ? '+' : '') });
  const clicks = clicked ? t('reported_clicked', figure(clicked)) : '';
  return t('reported_by', { n: reporters }) + t('reported_delivered', figure(delivered)) + clicks;
}

function WhatReported({ alert }: { alert: Alert }) {
  const { detail, value } = alert;
  const reports: Partial<AlertReports> = alert.reports ?? {};
  const cause = alert.kind === 'set_aside' && reports.cause;
  const title = cause ? t('alert_set_aside') : reportedTitle(reports);
  const facts = [
    cause && codedText(cause),
    cause && t('reported_times', { n: reports.count ?? 0 }),
    detail && <Foreign text={detail} />,
    value && <Foreign text={value} />,
  ].filter(Boolean);
  return (
    <td class="lead alert-what">
      {reports.has_mail ? <a href={reportOf(alert)}>{title}</a> : <span>{title}</span>}
      <div class="dim request">{facts.map((fact, at) => [at > 0 && ' · ', fact])}</div>
    </td>
  );
}

export const What = ({ alert }: { alert: Alert }) =>
  isReport(alert) ? <WhatReported alert={alert} /> : <WhatFound alert={alert} />;

function WhatFound({ alert }: { alert: Alert }) {
  const { kind, count: n, watch, release, note } = alert;
  const mayBeHeld = kind === 'mail' && alert.reached && n > 1 && !alert.indicator_search;
  const known = alert.reached || watch === 'outgoing-threats' ? offeredTitle(watch) : undefined;
  const reached = kind === 'web' && alert.guess ? 'connection' : kind;
  const title = known ?? sentenceFor('alert', watch && !alert.reached ? `${kind}_stopped` : reached);
  const value = kind === 'account' || alert.value === alert.detail ? '' : alert.value;
  const facts = [
    kind !== 'release' && t(kind === 'web' ? 'n_web_requests' : mayBeHeld ? 'n_matching' : 'n_messages', { n }),
    alert.guess && t(kind === 'account' ? 'alert_short_history' : 'alert_possible'),
    value && <Foreign text={value} short />,
    alert.detail && <Foreign text={alert.detail} />,
    watch && !known && parts('watch_named', { name: <Foreign text={watch} /> }),
    release?.quarantine && parts('request_held_in', { name: <Foreign text={release.quarantine} /> }),
    release?.asked_by && parts('request_by', { name: <Foreign text={actorName(release.asked_by)} /> }),
    note && (
      <q>
        <Foreign text={note} max={256} />
      </q>
    ),
  ].filter(Boolean);
  return (
    <td class="lead alert-what">
      <a href={messagesOf(alert)}>{title ? t(title as 'alert_malware') : <Foreign text={alert.what} max={512} />}</a>
      <div class={kind === 'release' ? 'dim request' : 'dim'}>{facts.map((fact, at) => [at > 0 && ' · ', fact])}</div>
      <DangerLine of={release?.danger} />
    </td>
  );
}

function Links({ alert }: { alert: Alert }) {
  return (
    <>
      {alert.kind === 'reported' && mayCall('case.plan') && <a href={reportOf(alert, '1')}>{t('contain')}</a>}
      {alert.kind !== 'release' && !isReport(alert) && <a href={affectedOf(alert)}>{t('who_affected')}</a>}{' '}
      {alert.kind !== 'web' && alert.kind !== 'account' && !isReport(alert) && (
        <a href={triageOf(alert)}>{t('triage_this')}</a>
      )}{' '}
      {alert.case_id ? <a href={address('cases', `${alert.case_id}`)}>{`${t('case')} ${alert.case_id}`}</a> : null}
    </>
  );
}

function Done({ alert }: { alert: Alert }) {
  return alert.release?.state ? (
    <>
      <RequestState of={alert.release} /> <RequestStep of={alert.release} />
    </>
  ) : (
    <span class="dim">
      <Foreign text={actorName(alert.done_by ?? '')} />, <Moment at={alert.done ?? null} />
    </span>
  );
}

async function reopen({ number }: Alert): Promise<void> {
  await call('alert.reopen', { number });
  tell({ text: t('alert_reopened') });
}

function Close({ alert, onClose }: { alert: Alert; onClose: () => void }) {
  const [note, setNote] = useState(alert.done_note ?? '');
  const [title, about, ok, done] =
    alert.kind === 'release'
      ? (['alert_decline_title', 'alert_decline_about', 'request_decline', 'request_declined'] as const)
      : (['alert_close_title', 'alert_note_about', 'alert_mark', 'alert_marked'] as const);
  const close = async () => {
    await call('alert.done', { number: alert.number, note: note.trim() });
    tell({ text: t(done), undo: () => reopen(alert) });
  };
  return (
    <Dialog title={t(title)} about={t(about)} ok={t(ok)} does="alert.done" onOk={close} onClose={onClose}>
      <Field name={t('alert_note')} value={note} onValue={setNote} maxLength={NOTE_LENGTH_MAX} autofocus />
    </Dialog>
  );
}

function AlertRow({ alert, confirm, close }: { alert: Alert; confirm: (act: RecordAct) => void; close: () => void }) {
  const people = alert.people ?? [];
  const isRequest = alert.kind === 'release';
  return (
    <tr>
      <td class="dim nowrap">
        <Moment at={alert.raised} />
      </td>
      <What alert={alert} />
      <td class="alert-people">
        {isReport(alert) && people.length > 0 && <span class="dim">{t('reported_from')} </span>}
        {people.slice(0, PEOPLE_SHOWN).map((person, at) => (
          <Fragment key={person}>
            {at > 0 && ', '}
            <Foreign text={person} />
          </Fragment>
        ))}{' '}
        {(people.length > PEOPLE_SHOWN || alert.more_people) && <span class="dim">{t('alert_others')}</span>}
      </td>
      <td class="alert-links">
        <Links alert={alert} />
      </td>
      <td class={alert.done ? 'num' : 'num nowrap trail'}>
        {alert.done && <Done alert={alert} />}{' '}
        {alert.done && alert.done_note && (
          <q>
            <Foreign text={alert.done_note} max={256} />
          </q>
        )}{' '}
        {['waiting', 'declined'].includes(alert.release?.state ?? '') && (
          <ReleaseButton alert={alert} confirm={confirm} />
        )}{' '}
        {alert.done && (!isRequest || alert.release?.state === 'declined') && (
          <Button does="alert.reopen" onPress={() => reopen(alert)}>
            {t('reopen_case')}
          </Button>
        )}
        {!alert.done && (
          <Button does="alert.done" onPress={close}>
            {t(isRequest ? 'request_decline' : 'alert_mark')}
          </Button>
        )}
      </td>
    </tr>
  );
}

export function AddWatch({ list = '', onClose }: { list?: string; onClose: () => void }) {
  const id = useId();
  const [name, setName] = useState('');
  const [kind, setKind] = useState(list ? 'list' : 'search');
  const [search, setSearch] = useState('');
  const [indicators, setIndicators] = useState(list);
  const [chosen, choose] = useState('');
  const cases = useReply('case.list', { limit: 1000 }).value?.cases.filter(one => !one.closed) ?? [];
  const caseId = chosen || (cases[0]?.id ?? '');
  const kinds: [string, string][] = [
    ['search', t('watch_search')],
    ['list', t('watch_list')],
  ];
  const add = async () => {
    const what = kind === 'search' ? { search } : kind === 'list' ? { indicators } : { case_id: Number(caseId) };
    const added = await call('watch.add', { name: name.trim(), ...what });
    takeNotes('watch.add', added);
    tell({ text: t('watch_added'), ...(kind === 'list' ? { detail: added.message } : {}) });
  };
  return (
    <Dialog
      title={t('watch_add')}
      about={t('watch_add_about')}
      ok={t('add')}
      does="watch.add"
      onOk={add}
      onClose={onClose}
    >
      <Field name={t('name')} value={name} onValue={setName} maxLength={64} required autofocus />
      <Select
        name={t('watch_kind')}
        value={kind}
        onValue={setKind}
        choices={cases.length > 0 ? [...kinds, ['case', t('case')]] : kinds}
      />
      {kind === 'search' && (
        <Field
          name={t('watch_search')}
          more="class:threat result:delivered"
          value={search}
          onValue={setSearch}
          spellcheck={false}
          required
        />
      )}
      {kind === 'list' && (
        <div>
          <label for={id}>{t('watch_list')}</label>
          <textarea
            id={id}
            rows={6}
            required
            spellcheck={false}
            value={indicators}
            onInput={event => setIndicators(event.currentTarget.value)}
          />
        </div>
      )}
      {kind === 'case' && (
        <Select name={t('case')} value={caseId} onValue={choose} choices={cases.map(one => [one.id, one.title])} />
      )}
    </Dialog>
  );
}

function Watched({ watch: { search, indicators = 0, case_id, idle } }: { watch: Watch }) {
  if (search) {
    return (
      <a href={address('messages', '', { q: search })}>
        <Foreign text={search} />
      </a>
    );
  }
  return case_id ? (
    <>
      <a href={address('cases', `${case_id}`)}>{`${t('case')} ${case_id}`}</a>{' '}
      {idle && <span class="tag">{t('watch_idle')}</span>}
    </>
  ) : (
    <span>{t('watch_indicators', { n: indicators })}</span>
  );
}

function Offer({ of }: { of: WatchOffer }) {
  const title = offeredTitle(of.name);
  const add = async () => {
    takeNotes('watch.add', await call('watch.add', of));
    tell({ text: t('watch_added') });
  };
  return (
    <tr>
      <td>{title ? t(title) : <Foreign text={of.name} />}</td>
      <td>
        <a href={address('messages', '', { q: of.search })}>
          <Foreign text={of.search} />
        </a>
      </td>
      <td>
        <span class="tag">{t('watch_suggested')}</span>
      </td>
      <td class="num nowrap trail">
        <Button does="watch.add" onPress={add}>
          {t('watch_take')}
        </Button>
      </td>
    </tr>
  );
}

function Watches() {
  const reply = useReply('watch.list', {}, ['cases']);
  const [adding, setAdding] = useState(false);
  const [removing, setRemoving] = useState('');
  const watches = reply.value?.watches ?? [];
  const offers = (mayCall('watch.add') && reply.value?.offers) || [];
  return (
    <div class="panel gap">
      <header>
        <h2>{t('watches')}</h2>
        <span class="sp" />
        <Button icon="plus" does="watch.add" onPress={() => setAdding(true)}>
          {t('watch_add')}
        </Button>
      </header>
      <Failed reply={reply} />
      {watches.length + offers.length > 0 && (
        <table class="slim">
          <tbody>
            {watches.map(watch => (
              <tr key={watch.name}>
                <td>
                  <Foreign text={watch.name} />
                </td>
                <td>
                  <Watched watch={watch} />
                </td>
                <td class="dim">
                  <Foreign text={actorName(watch.created_by)} />, <Moment at={watch.created} />
                </td>
                <td class="num nowrap trail">
                  <Button kind="quiet" does="watch.remove" onPress={() => setRemoving(watch.name)}>
                    {t('remove_menu')}
                  </Button>
                </td>
              </tr>
            ))}
            {offers.map(offer => (
              <Offer key={offer.name} of={offer} />
            ))}
          </tbody>
        </table>
      )}
      {reply.value && watches.length === 0 && <p class="foot dim">{t('watches_about')}</p>}
      {adding && <AddWatch onClose={() => setAdding(false)} />}
      {removing && (
        <Dialog
          title={parts('remove_title', { name: <Foreign text={removing} /> })}
          about={t('watch_remove_about')}
          ok={t('remove')}
          danger
          does="watch.remove"
          onOk={() => call('watch.remove', { name: removing })}
          onClose={() => setRemoving('')}
        />
      )}
    </div>
  );
}

export function Alerts() {
  const { query } = route.value;
  const done = query.state === 'done';
  const reply = useReply('alert.list', { done, before: Number(query.before) || 0 }, ['cases']);
  const [act, confirm] = useState<RecordAct | null>(null);
  const [closing, setClosing] = useState<Alert | null>(null);
  const { alerts = [], next, open = 0, dropped } = reply.value ?? {};
  return (
    <>
      <div class="head">
        <h1>{t('page_alerts')}</h1>
        <Freshness reply={reply} />
      </div>
      <Failed reply={reply} />
      {reply.value && (
        <>
          <div class="bar">
            {[false, true].map(isDone => (
              <Button
                aria-pressed={done === isDone}
                onPress={() => refine({ state: isDone ? 'done' : undefined, before: undefined })}
              >
                {isDone ? t('alerts_done') : `${t('alerts_open')} ${number(open)}`}
              </Button>
            ))}
            {dropped ? <span class="dim">{t('alerts_dropped', { n: dropped })}</span> : null}
            <span class="sp" />
            {next ? <Button onPress={() => refine({ before: `${next}` })}>{t('alerts_older')}</Button> : null}
          </div>
          <div class="panel">
            {alerts.length > 0 ? (
              <table class="slim">
                <thead>
                  <tr>
                    <th>{t('time')}</th>
                    <th>{t('alert_what')}</th>
                    <th colSpan={2}>{t('alert_people')}</th>
                    <th class="num">
                      <span class={done ? '' : 'unseen'}>{t('alerts_done')}</span>
                    </th>
                  </tr>
                </thead>
                <tbody>
                  {alerts.map(alert => (
                    <AlertRow key={alert.number} alert={alert} confirm={confirm} close={() => setClosing(alert)} />
                  ))}
                </tbody>
              </table>
            ) : (
              <p class="none">
                {done ? t('alerts_none_done') : open > 0 ? t('alerts_are_open', { n: open }) : t('alerts_none_open')}
              </p>
            )}
          </div>
          <MailboxPanel />
          <Watches />
          {closing && <Close alert={closing} onClose={() => setClosing(null)} />}
          {act && <ActOnRecord of={act} onClose={() => confirm(null)} />}
        </>
      )}
    </>
  );
}
