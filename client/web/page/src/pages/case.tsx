/*
 * One case: its observables with verdicts and what the mail has of them, notes, activity, cases with the same ones.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import type { ComponentChildren } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { CaseProgress } from '../casebook/contain_progress';
import { choosingCase, current, drop, took } from '../casebook/current';
import { FoundInText } from '../casebook/found';
import { draftOf, keepDraft, saveDraft } from '../casebook/note_draft';
import { drag, Obs, VerdictMark } from '../casebook/observable';
import { keyOf } from '../casebook/pivot';
import { actionName, isDoneToValue } from '../casebook/remedy';
import { CaseRemoval } from '../casebook/removal';
import { quotaUntil, verdictOf } from '../casebook/verdicts';
import { WaveFacts } from '../casebook/wave_facts';
import { Investigate, makeCurrent } from '../casebook/widget';
import { has, lacks } from '../live/cluster';
import { forgetReplies, type Reply, useReply, useSideReply } from '../live/reply';
import { Button, Dialog, Menu } from '../show/controls';
import { Foreign, plain } from '../show/foreign';
import { attempt, copy, tell } from '../show/notice';
import { address, go, refine, route } from '../show/route';
import { clock, Moment, moment } from '../show/time';
import { call } from '../wire/call';
import { caseFile, download } from '../wire/files';
import { exists, mayCall } from '../wire/session';
import { type Case, type CaseObservable, code, type PivotAnswer, type Wave } from '../wire/types';
import { actorName } from '../words/audit_text';
import { messagesIn } from '../words/counts';
import { entryText } from '../words/journal';
import { outcomeText } from '../words/trouble';
import { number, t } from '../words/words';
import { Affected } from './affected';
import { Handling } from './case_handling';
import { WhatIsLeft } from './case_left';
import { arrival, CaseReport } from './case_report';
import { ActionLog } from './cases';
import { Trend } from './charts';
import { Failed } from './freshness';
import { useHasWeb } from './messages';
import { criterion } from './search_key';

const TITLE_MAX = 1024;
const TEXT_MAX = 5000;
const OLD_AFTER_MS = 60_000;

const focusOnce = (input: HTMLInputElement | null) => {
  input?.focus();
};

/*
 * A text that turns into a field when its pen is pressed; Enter saves, Esc leaves it as it was. If a colleague changes
 * the text meanwhile, theirs is shown beside the draft, and only a button of its own replaces it.
 */
function Editable(props: {
  value: string;
  max: number;
  label: string;
  save: (value: string) => Promise<unknown>;
  children: ComponentChildren;
}) {
  const [draft, setDraft] = useState<string | null>(null);
  const [original, setOriginal] = useState('');
  const over = (draft?.length ?? 0) - props.max;
  const tooLong = over > 0 && t('too_long', { n: over });
  const isOvertaken = props.value !== original && props.value !== draft;
  const save = async () => {
    if (draft !== null && !tooLong && (draft === props.value || (await attempt(() => props.save(draft))))) {
      setDraft(null);
    }
  };
  const begin = () => {
    setOriginal(props.value);
    setDraft(props.value);
  };
  if (draft === null) {
    return (
      <>
        {props.children}
        <Button kind="quiet" icon="pen" does="case.edit" label={props.label} onPress={begin} />
      </>
    );
  }
  return (
    <>
      <input
        class="edit"
        aria-label={props.label}
        value={draft}
        ref={focusOnce}
        onInput={event => setDraft(event.currentTarget.value)}
        onKeyDown={event => {
          if (event.key === 'Enter' && !isOvertaken) {
            void save();
          } else if (event.key === 'Escape') {
            setDraft(null);
          }
        }}
      />
      {!isOvertaken && <Button kind="quiet" icon="check" label={t('save')} off={tooLong} onPress={save} />}
      {tooLong && <span class="danger light">{tooLong}</span>}
      {isOvertaken && (
        <span class="note overtaken" role="alert">
          <span class="sp">
            {t('edit_overtaken')} <b>{props.children}</b>
          </span>
          <Button onPress={() => setDraft(null)}>{t('edit_keep_theirs')}</Button>
          <Button off={tooLong} onPress={save}>
            {t('edit_save_mine')}
          </Button>
        </span>
      )}
    </>
  );
}

function whyWaiting(): string {
  if (lacks('casebook')) {
    return t('cloud_lacks', { scopes: lacks('casebook') });
  }
  return quotaUntil.value ? t('saved_at_quota', { time: clock(quotaUntil.value) }) : t('cloud_waiting');
}

/* Where the case stands with the cloud. */
function Saved({ of, mayHaveWave, put }: { of: Case; mayHaveWave: boolean; put: (value: Case) => void }) {
  const texts: Record<Case['cloud'], string> = {
    '': t('kept_here'),
    waiting: whyWaiting(),
    saved: of.saved ? t('saved_at', { time: moment(of.saved) }) : '',
    deleted: t('cloud_deleted'),
    foreign: t('cloud_foreign'),
    failed: t('cloud_failed', { error: outcomeText(of.error, of.error_coded) }),
  };
  const again = async () => {
    const change = await call('case.new', {
      /* The title of a wave may be its subject, and that of the copy goes to the cloud. */
      ...(mayHaveWave ? {} : { title: of.title }),
      observables: of.observables.slice(0, 100),
      current: of.current,
    });
    took(change);
    go(address('cases', change.case.id));
  };
  return (
    <div class="dim row wrap">
      {exists('case.close') && <Handling of={of} put={put} />}
      <span>
        {t('opened_by', { time: of.created ? moment(of.created) : '', by: plain(actorName(of.created_by), 64) })} ·{' '}
        {texts[of.cloud]}
      </span>
      {has('casebook') && of.cloud === 'saved' && (
        <Button kind="link" does="case.new" onPress={async () => put(await call('case.refresh', { case: of.id }))}>
          {t('look_again')}
        </Button>
      )}
      {['deleted', 'foreign'].includes(of.cloud) && (
        <Button kind="link" does="case.new" onPress={again}>
          {t('as_new_case')}
        </Button>
      )}
    </div>
  );
}

/* Mail and web requests are never added up. */
function Matches({ of: { type, value, messages, requests = 0, uncounted } }: { of: CaseObservable }) {
  const q = `${criterion('from', value)} or ${criterion('reply_to', value)}`;
  const search = type === 'email' ? { q } : { [keyOf(type)]: value };
  const link = (direction: string) => address('messages', '', { ...search, direction });
  if (typeof messages !== 'number') {
    return <>–</>;
  }
  return (
    <>
      <a href={link(uncounted === messages - requests ? '' : 'mail')}>
        {number(messagesIn(messages, requests, uncounted))}
      </a>
      {type === 'email' && <div class="dim">{t('key_sender')}</div>}
      {requests > 0 && (
        <div class="nowrap">
          <a href={link('web')}>
            {t('tab_web')} {number(requests)}
          </a>
        </div>
      )}
    </>
  );
}

function Trends({ of }: { of: CaseObservable }) {
  const { days = [] } = of;
  const bad = verdictOf(of).value?.disposition === 'malicious';
  return days.length > 0 ? (
    <>
      <Trend days={days.map(day => messagesIn(day.messages, day.requests, day.uncounted))} says="trend" bad={bad} />
      {Boolean(of.requests) && (
        <div>
          <Trend days={days.map(day => day.requests ?? 0)} says="trend_web" bad={bad} />
        </div>
      )}
    </>
  ) : null;
}

interface RowProps {
  of: CaseObservable;
  /* The last response action that was completed on it. */
  done: PivotAnswer | undefined;
  /* Of the case: only others are named. */
  creator: string;
  ticked: boolean;
  tick: (on: boolean) => void;
}

function ObservableRow({ of, done, creator, ticked, tick }: RowProps) {
  return (
    <tr>
      <td class="w-tick">
        <input
          type="checkbox"
          checked={ticked}
          aria-label={t('select_one', { value: plain(of.value) })}
          onChange={event => tick(event.currentTarget.checked)}
        />
      </td>
      <td class="lead">
        <Obs of={of} />
        {done && (
          <div class="done-already">
            {actionName(done)} – {t('action_done')}
          </div>
        )}
        {of.by !== creator && (
          <div class="dim" title={of.at ? moment(of.at) : undefined}>
            {t('added_by')}: {of.by === 'cloud' ? t('the_cloud') : plain(actorName(of.by), 64)}
          </div>
        )}
        {of.withheld && <span class="dim"> {t('verdict_withheld')}</span>}
      </td>
      <td>{has('pivot_menu') || verdictOf(of).value ? <VerdictMark of={of} chosen /> : <span class="dim">–</span>}</td>
      <td class="num" data-label={t('messages')}>
        <Matches of={of} />
      </td>
      <td class="wide">
        <Trends of={of} />
      </td>
      <td class="num dim" data-label={t('last_seen')}>
        <Moment at={of.last_seen} briefly />
      </td>
    </tr>
  );
}

const showsPeople = () => route.value.query.view === 'affected';

function Observables({ of, actions, put }: { of: Case; actions: PivotAnswer[]; put: (value: Case) => void }) {
  const [ticked, setTicked] = useState<ReadonlySet<string>>(new Set());
  const chosen = of.observables.filter(one => ticked.has(one.value));
  const all = chosen.length > 0 && chosen.length === of.observables.length;
  const tick = (value: string, on: boolean) => {
    const next = new Set(ticked);
    on ? next.add(value) : next.delete(value);
    setTicked(next);
  };
  return (
    // biome-ignore lint/a11y/noStaticElementInteractions: the buttons of the chosen rows do the same for keys.
    <div class="panel" onDragStart={event => chosen.length > 1 && drag(event, chosen)}>
      <header class="wrap">
        <h2>{t('observables')}</h2>
        <span class="dim">{number(of.observables.length)}</span>
        <span class="sp" />
        {chosen.length > 0 && (
          <>
            <Button
              does="case.add"
              onPress={() => {
                choosingCase.value = chosen;
              }}
            >
              {t('add_to_other')}
            </Button>
            <Button
              does="case.drop"
              kind="danger"
              onPress={async () => {
                put(await drop(of, chosen));
                setTicked(new Set());
              }}
            >
              {t('take_out', { n: chosen.length })}
            </Button>
          </>
        )}
        {of.observables.length > 0 && exists('report.affected') && (
          <Button
            icon="user"
            aria-pressed={showsPeople()}
            onPress={() => refine({ view: showsPeople() ? undefined : 'affected' })}
          >
            {t('who_affected')}
          </Button>
        )}
        {quotaUntil.value !== null && <span class="tag warn">{t('verdict_quota_used')}</span>}
      </header>
      {of.observables.length > 0 ? (
        <table class="fixed slim">
          <thead>
            <tr>
              <th class="w-tick">
                <input
                  type="checkbox"
                  checked={all}
                  aria-label={t('select_all')}
                  onChange={() => setTicked(new Set(all ? [] : of.observables.map(one => one.value)))}
                />
              </th>
              <th>{t('observable')}</th>
              <th class="hide w-l">{t('verdict')}</th>
              <th class="num hide w-m">{t('messages')}</th>
              <th class="wide w-time">{t('seven_days')}</th>
              <th class="num hide w-m">{t('last_seen')}</th>
            </tr>
          </thead>
          <tbody>
            {of.observables.map(one => (
              <ObservableRow
                key={`${one.type} ${one.value}`}
                of={one}
                done={actions.find(action => isDoneToValue(action) && action.value === one.value)}
                creator={of.created_by}
                ticked={ticked.has(one.value)}
                tick={on => tick(one.value, on)}
              />
            ))}
          </tbody>
        </table>
      ) : (
        <p class="none">{t('case_empty')}</p>
      )}
    </div>
  );
}

function AddFromText({ to, again }: { to: Case; again: () => void }) {
  const [text, setText] = useState('');
  return (
    <div class="panel">
      <header>
        <h2>{t('add_from_text')}</h2>
        <span class="dim">{t('add_from_text_about')}</span>
      </header>
      <div class="body">
        <textarea
          rows={2}
          aria-label={t('add_from_text')}
          value={text}
          onInput={event => setText(event.currentTarget.value)}
        />
        {text.trim() && (
          <FoundInText
            text={text}
            to={to}
            onDone={() => {
              setText('');
              again();
            }}
          />
        )}
      </div>
    </div>
  );
}

function Notes({ of, put }: { of: Case; put: (value: Case) => void }) {
  const text = draftOf(of);
  const over = text.length - TEXT_MAX;
  return (
    <div class="panel">
      <header>
        <h2>{t('notes')}</h2>
        <span class="dim">{t('notes_about')}</span>
      </header>
      <div class="body grid tighter">
        {of.notes.map(note => (
          <div key={note.id}>
            <div class="row dim">
              <span>
                {note.by === 'cloud' ? t('the_cloud') : plain(actorName(note.by), 64)}, <Moment at={note.at} />
              </span>
              <span class="sp" />
              <Button
                kind="quiet"
                icon="x"
                does="case.note"
                label={t('remove_note')}
                onPress={async () => {
                  put(took(await call('case.note', { case: of.id, remove: note.id })));
                  tell({
                    text: t('note_removed'),
                    undo: async () => put(took(await call('case.note', { case: of.id, text: note.text }))),
                  });
                }}
              />
            </div>
            <p class="said">
              <Foreign text={note.text} max={TEXT_MAX} />
            </p>
          </div>
        ))}
        {mayCall('case.note') && (
          <form
            class="row"
            onSubmit={async event => {
              event.preventDefault();
              if (over <= 0) {
                await attempt(() => saveDraft(of, put));
              }
            }}
          >
            <input
              placeholder={t('write_note')}
              aria-label={t('write_note')}
              value={text}
              onInput={event => keepDraft(of, event.currentTarget.value)}
            />
            {text && (
              <Button submit does="case.note" off={over > 0 && t('too_long', { n: over })}>
                {t('save')}
              </Button>
            )}
          </form>
        )}
        {over > 0 && <p class="danger">{t('too_long', { n: over })}</p>}
      </div>
    </div>
  );
}

const deeds = [
  'opened',
  'added',
  'dropped',
  'edited',
  'noted',
  'cloud_added',
  'cloud_dropped',
  'cloud_edited',
  'closed',
  'reopened',
  'assigned',
  'unassigned',
  'ticked',
  'unticked',
] as const;

function ActivityList({ of }: { of: Case }) {
  return (
    <div class="panel">
      <header>
        <h2>{t('activity')}</h2>
      </header>
      <ul class="tl body">
        {of.activity.map(one => {
          const what = deeds.find(deed => deed === (one.what === 'assigned' && !one.detail ? 'unassigned' : one.what));
          const values = { by: plain(actorName(one.by), 64), n: one.count ?? 0, detail: plain(one.detail ?? '', 200) };
          return (
            <li>
              <Moment at={one.at} />
              <span>{what ? t(`case_did_${what}`, values) : entryText(one)}</span>
            </li>
          );
        })}
      </ul>
    </div>
  );
}

function Related({ of }: { of: Case }) {
  return of.related.length > 0 ? (
    <div class="panel">
      <header>
        <h2>{t('related')}</h2>
      </header>
      <ul class="body">
        {of.related.map(one => (
          <li>
            <a href={address('cases', one.id)}>
              <Foreign text={one.title} />
            </a>{' '}
            <span class="dim">
              <Foreign text={one.value} short />
            </span>
          </li>
        ))}
      </ul>
    </div>
  ) : null;
}

/* The removed mail of a deleted case can still be put back at its address, so the page stays there if it has any. */
function Remove({ of, onClose }: { of: Case; onClose: () => void }) {
  const [inCloud, setInCloud] = useState(false);
  const n = useSideReply('removal.progress', { case: of.id }, ['actions']).value?.undoable ?? 0;
  return (
    <Dialog
      title={t('remove_case')}
      about={<Foreign text={of.title} />}
      ok={t('delete')}
      danger
      does="case.remove"
      onOk={async () => {
        await call('case.remove', { case: of.id, in_cloud: inCloud });
        keepDraft(of, '');
        if (of.current) {
          current.value = null;
        }
        forgetReplies();
        if (n === 0) {
          go(address('cases'));
        }
      }}
      onClose={onClose}
    >
      {n > 0 && <p>{t('remove_case_removed', { n, id: of.id })}</p>}
      {of.saved && (
        <label class="tick">
          <input type="checkbox" checked={inCloud} onChange={event => setInCloud(event.currentTarget.checked)} />
          {t('remove_in_cloud')}
        </label>
      )}
    </Dialog>
  );
}

function People({ of }: { of: Case }) {
  return (
    <div>
      <Affected key={of.revision} query={{ case_id: of.id }} hasWeb={useHasWeb()} />
    </div>
  );
}

function KeptWave({ of, reporters }: { of: Wave; reporters: number }) {
  return (
    <div class="panel">
      <header>
        <h2>{t('case_report_happened')}</h2>
        <span class="dim">{arrival(of)}</span>
      </header>
      <div class="body grid tighter">
        <WaveFacts of={of} />
        {reporters > 0 && <p>{t('reported_by', { n: reporters })}</p>}
        <p class="dim">{t('wave_as_of', { time: of.at ? moment(of.at) : '' })}</p>
      </div>
    </div>
  );
}

function Head({ of, reply: { put, again } }: { of: Case; reply: Reply<Case> }) {
  const [removing, setRemoving] = useState(false);
  const { id, revision, description } = of;
  /* The node refuses an edit of a version that this page has not shown yet. */
  const edit = async (change: Partial<Pick<Case, 'title' | 'description' | 'tlp' | 'revision'>>) => {
    try {
      const after = took(await call('case.edit', { case: id, revision, description, ...change }));
      put(after);
      return after;
    } catch (error) {
      void again();
      throw error;
    }
  };
  /* A colleague may have changed the marking while the menu was open. */
  const mark = async (tlp: Case['tlp']) => {
    const after = await edit({ tlp });
    tell({
      text: t('tlp_changed', { before: of.tlp.toUpperCase(), after: tlp.toUpperCase() }),
      undo: () => edit({ tlp: of.tlp, revision: after.revision }),
    });
  };
  return (
    <>
      <div class="head less wrap">
        <a href={address('cases')} class="dim">
          {t('page_cases')}
        </a>
        <span class="dim">/</span>
        <h1>
          <Editable value={of.title} max={TITLE_MAX} label={t('edit_title')} save={title => edit({ title })}>
            <Foreign text={of.title} max={TITLE_MAX} />
          </Editable>
        </h1>
        {of.current && <span class="tag a">{t('your_current')}</span>}
        {!of.current && !of.closed && (
          <Button
            kind="link"
            does="case.current"
            onPress={() => makeCurrent(of.id).then(() => put({ ...of, current: true }))}
          >
            {t('make_current')}
          </Button>
        )}
        <span class="sp" />
        <div class="row wrap">
          {mayCall('case.edit') && (
            <Menu
              label={t('tlp')}
              choices={(['white', 'green', 'amber', 'red'] as const).map(tlp => ({
                name: `TLP:${tlp.toUpperCase()}`,
                chosen: of.tlp === tlp,
                act: () => tlp !== of.tlp && attempt(() => mark(tlp)),
              }))}
            >
              TLP:{of.tlp.toUpperCase()}
            </Menu>
          )}
          <Menu
            label={t('more_of_case')}
            choices={[
              { name: t('export_json'), act: () => download(caseFile(of.id, 'json')) },
              { name: t('export_csv'), act: () => download(caseFile(of.id, 'csv')) },
              {
                name: t('copy_link'),
                act: () => copy(location.href),
              },
              ...(mayCall('case.remove')
                ? [{ name: <span class="danger">{t('delete_menu')}</span>, act: () => setRemoving(true) }]
                : []),
            ]}
          >
            {t('more')}
          </Menu>
          {exists('case.wave') && (
            <a class="btn" href={address('cases', of.id, { view: 'report' })}>
              {t('case_report')}
            </a>
          )}
          <Investigate of={of} />
        </div>
      </div>
      <p class="row description">
        <Editable
          value={of.description}
          max={TEXT_MAX}
          label={t('edit_description')}
          save={description => edit({ description })}
        >
          {of.description ? (
            <Foreign text={of.description} max={TEXT_MAX} />
          ) : (
            <span class="dim">{t('no_description')}</span>
          )}
        </Editable>
      </p>
      {removing && <Remove of={of} onClose={() => setRemoving(false)} />}
    </>
  );
}

function Gone({ id }: { id: string }) {
  return (
    <>
      <div class="head">
        <a href={address('cases')} class="dim">
          {t('page_cases')}
        </a>
        <span class="dim">/</span>
        <h1>{t('case_gone', { id: plain(id, 20) })}</h1>
      </div>
      <CaseRemoval id={id} />
    </>
  );
}

export function CasePage({ id }: { id: string }) {
  const reply: Reply<Case> = useReply('case.show', { case: id }, ['cases', 'actions']);
  const one = reply.value;
  const kept = useReply('case.wave', { case: id }, ['cases', 'actions']);
  const left = useReply('case.left', { case: id }, ['cases', 'actions']);
  /* An older leader does not know case.wave. */
  const history = useReply('pivot.history', !exists('case.wave') || kept.error ? { case: id } : null, ['actions']);
  const actions = (kept.value ?? history.value)?.actions ?? [];
  const old = one?.saved && Date.now() - Date.parse(one.saved) > OLD_AFTER_MS;
  useEffect(() => {
    if (old && has('casebook')) {
      call('case.refresh', { case: id }).then(reply.put, () => undefined);
    }
  }, [Boolean(one)]);
  if (!one) {
    return reply.error?.code === code.notFound ? <Gone id={id} /> : <Failed reply={reply} />;
  }
  if (route.value.query.view === 'report') {
    return kept.value ? <CaseReport of={one} kept={kept.value} left={left.value} /> : <Failed reply={kept} />;
  }
  return (
    <>
      <Head of={one} reply={reply} />
      <Saved of={one} mayHaveWave={kept.value ? Boolean(kept.value.wave.at) : exists('case.wave')} put={reply.put} />
      <div class="split gap">
        <div class="grid">
          {kept.value?.wave.at && <WhatIsLeft key={one.id} reply={left} isClosed={Boolean(one.closed)} />}
          <CaseProgress key={`progress ${one.id}`} id={one.id} />
          <CaseRemoval key={`removal ${one.id}`} id={one.id} />
          <ActionLog actions={actions} summary={kept.value?.summary} />
          {kept.value?.wave.at && <KeptWave of={kept.value.wave} reporters={kept.value.reporters ?? 0} />}
          <Observables of={one} actions={actions} put={reply.put} />
          {showsPeople() && one.observables.length > 0 && <People of={one} />}
          {mayCall('case.add') && <AddFromText to={one} again={reply.again} />}
        </div>
        <div class="grid">
          <Notes of={one} put={reply.put} />
          <ActivityList of={one} />
          <Related of={one} />
        </div>
      </div>
    </>
  );
}
