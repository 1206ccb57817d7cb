/*
 * Containing a campaign in one step: a case, the block list, and the held copies. The plan is asked for once, so what
 * is done is what was shown. The ticked items are sent once, and the leader carries them out.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { has } from '../live/cluster';
import { Button, Dialog, Field, Problem } from '../show/controls';
import { Foreign, plain } from '../show/foreign';
import { NoteList } from '../show/note_list';
import { failure, type Notice } from '../show/notice';
import { address } from '../show/route';
import { CallError, call, randomId } from '../wire/call';
import { exists } from '../wire/session';
import {
  type Case,
  code,
  type Observable,
  type PivotAnswer,
  type RemedyProgress,
  type TriageGuess,
  type TriageMember,
  type WaveBlock,
  type WavePlan,
} from '../wire/types';
import { codedText } from '../words/coded';
import { errorWords, outcomeText } from '../words/trouble';
import { number, t } from '../words/words';
import {
  type Choice,
  type ChoiceProps,
  chosenBlocks,
  chosenCopies,
  daysOf,
  firstChoice,
  type Item,
  itemsOf,
  leftCopies,
  leftKeys,
} from './contain_choice';
import { Groups } from './contain_groups';
import { isTrouble, Progress, useProgress } from './contain_progress';
import { took } from './current';
import { kindName, ReasonField } from './remedy';
import { examplesOf } from './wave_facts';

const EXPIRY_DAYS = [30, 90, 365, 0];

interface ContainProps {
  /* The text of the search that finds the wave. */
  search: string;
  since?: string | null | undefined;
  until?: string | null | undefined;
  /* The reported mail, with which the others are compared. */
  message: TriageMember;
  /* What tells the wave from other mail: of the types email, domain, url, sha256 and ip. */
  observables: Observable[];
  guesses?: TriageGuess[];
  /* The dialog was closed after a confirmation, so the triage behind it is out of date. */
  onContained: () => void;
}

/* ---- The plan ---- */

interface Filing {
  /* Otherwise it is added to the case of an earlier report. */
  isNew: boolean;
  title: string;
  reason: string;
}

interface FilingProps {
  choice: Choice;
  filing: Filing;
  file: (change: Partial<Filing>) => void;
}

function CaseFields({ choice, filing: { isNew, title }, file }: FilingProps) {
  const { contained } = choice.plan;
  return (
    <div class="grid tighter">
      {contained?.case &&
        [false, true].map(one => (
          <label class="tick">
            <input type="radio" name="case" checked={isNew === one} onChange={() => file({ isNew: one })} />
            <span class="foreign">
              {one
                ? t('new_case')
                : t('contain_add_to', { id: contained.case ?? '', title: plain(contained.title ?? '') })}
            </span>
          </label>
        ))}
      {isNew && (
        <Field
          name={t('contain_case_title')}
          value={title}
          onValue={text => file({ title: text })}
          help={!title.includes(choice.plan.title) && has('casebook') && t('contain_title_leaves')}
          maxLength={1024}
          required
        />
      )}
    </div>
  );
}

function Reason({ choice, filing, file }: FilingProps) {
  const usual = choice.held === 'release' ? (['harmless'] as const) : (['phishing', 'malware', 'fraud'] as const);
  return (
    <div>
      <ReasonField value={filing.reason} onValue={reason => file({ reason })} />
      <div class="row help">
        {usual
          .map(one => t(`contain_reason_${one}`))
          .map(reason => (
            <Button kind="chip" aria-pressed={filing.reason === reason} onPress={() => file({ reason })}>
              {reason}
            </Button>
          ))}
      </div>
    </div>
  );
}

function Held({ choice, choose }: ChoiceProps) {
  return (
    <fieldset class="choice">
      <legend>{t('contain_copies')}</legend>
      <div class="alternatives">
        {(['delete', 'release', 'keep'] as const).map(held => (
          <label class="tick">
            <input
              type="radio"
              name="held"
              checked={choice.held === held}
              onChange={() => choose({ ...choice, held })}
            />
            {t(`contain_${held}`, { n: chosenCopies({ ...choice, held }).length })}
          </label>
        ))}
      </div>
    </fieldset>
  );
}

function explainBlock({ refusal, refusal_coded, messages, earlier, reason }: WaveBlock): string {
  if (refusal) {
    return outcomeText(refusal, refusal_coded);
  }
  const counts = t('contain_block', { n: messages, earlier: earlier === null ? '?' : number(earlier) });
  return reason?.code ? `${counts} · ${codedText(reason)}` : counts;
}

function Blocks({ choice, choose }: ChoiceProps) {
  const { blocks = [], gateways = [] } = choice.plan;
  const chosen = chosenBlocks(choice);
  return (
    <fieldset class="choice blocks">
      <legend>{t('remedy_list')}</legend>
      {blocks.map(one => (
        <div class="row wrap">
          <label class="tick">
            <input
              type="checkbox"
              disabled={Boolean(one.refusal)}
              checked={chosen.includes(one)}
              onChange={() => choose({ ...choice, blocks: new Map(choice.blocks).set(one, !chosen.includes(one)) })}
            />
            <span>
              {kindName(one.type)}: <Foreign text={one.value} max={200} />
              <div class={chosen.includes(one) && !one.suggested ? 'done-already' : 'dim'}>{explainBlock(one)}</div>
            </span>
          </label>
          {chosen.includes(one) && (
            <select
              aria-label={t('contain_expiry', { value: plain(one.value) })}
              value={daysOf(choice, one)}
              onChange={event =>
                choose({ ...choice, days: new Map(choice.days).set(one, Number(event.currentTarget.value)) })
              }
            >
              {EXPIRY_DAYS.map(n => (
                <option value={n}>{n > 0 ? t('contain_days', { n }) : t('contain_no_expiry')}</option>
              ))}
            </select>
          )}
        </div>
      ))}
      <p class="dim">{t('remedy_where', { gateways: plain(gateways.join(', '), 400) })}</p>
    </fieldset>
  );
}

function Plan(props: ChoiceProps) {
  const { wave, blocks = [], no_actions, no_actions_coded } = props.choice.plan;
  return (
    <>
      {no_actions && (
        <p class="note">
          {t('contain_no_actions')} {outcomeText(no_actions.split('\n')[0]?.replace(/^\[\w+\] /, ''), no_actions_coded)}
        </p>
      )}
      <NoteList notes={wave.gaps?.notes} />
      {Boolean(wave.malware?.length) && <dl class="kv mid">{examplesOf(t('wave_malware'), wave.malware)}</dl>}
      <Groups {...props} />
      {props.choice.copies.size > 0 && <Held {...props} />}
      {blocks.length > 0 && <Blocks {...props} />}
    </>
  );
}

/* What the step cannot do. It stays in view beside the outcomes. */
function Remainder({ choice }: { choice: Choice }) {
  const { wave, more_copies, more_blocks = [] } = choice.plan;
  const staying = choice.held === 'release' ? chosenCopies(choice).filter(one => one.also_in) : [];
  return (
    <>
      {staying.map(({ recipient, mid, also_in = '' }) => (
        <p class="danger">
          {t('contain_also_in', { name: plain(`MID ${mid} (${recipient})`), quarantine: plain(also_in) })}
        </p>
      ))}
      {!wave.complete && <p class="danger">{t('affected_incomplete')}</p>}
      {more_copies && <p class="danger">{t('contain_more')}</p>}
      {more_blocks.length > 0 && (
        <p class="danger">{t('contain_more_blocks', { kinds: more_blocks.map(type => kindName(type)).join(', ') })}</p>
      )}
    </>
  );
}

/* Beside the button, because the ticks may be scrolled out of sight. */
function summaryOf(choice: Choice): string {
  const blocks = chosenBlocks(choice).length;
  const n = chosenCopies(choice).length;
  const parts = [
    blocks > 0 && t('contain_will_block', { n: blocks }),
    n > 0 && t(choice.held === 'delete' ? 'contain_will_delete' : 'contain_will_release', { n }),
  ];
  return parts.filter(Boolean).join(' ') || t('contain_only_case');
}

/* ---- After the confirmation ---- */

interface Batch {
  params: { items: Item[]; case: string; reason: string };
  first: RemedyProgress;
  /* Of the batches before "Try again". */
  settled: PivotAnswer[];
}

/* Only a deletion needs the password. */
async function start(params: Batch['params'], request_id: string, settled: PivotAnswer[] = []): Promise<Batch> {
  const method = params.items.some(one => one.what === 'delete') ? 'remedy.delete' : 'remedy.start';
  return { params, settled, first: await call(method, params, { request_id }) };
}

/* A cluster that is not upgraded refuses here, before a case is made in vain. */
async function checkUpgrade({ groups }: WavePlan): Promise<void> {
  if (!groups?.length) {
    throw new CallError(code.internal, codedText({ code: 'remedy_batch_needs_upgrade' }), '', '', 0, {
      name: 'remedy_batch_needs_upgrade',
      values: [],
    });
  }
  await call('remedy.progress', {});
}

const mayRetry = (one?: PivotAnswer) =>
  one && isTrouble(one) && !one.outcomes?.some(at => at.error_coded?.code === 'remedy_copy_gone');

function BatchProgress({ of: { params, first, settled }, next }: { of: Batch; next: (batch: Batch) => void }) {
  const { actions, isWaiting, error } = useProgress({ batch: first.batch }, first);
  const [request_id] = useState(randomId);
  const items = params.items.filter((_, at) => mayRetry(actions[at]));
  const all = [...settled, ...actions];
  const retry = async () =>
    next(
      await start(
        { ...params, items },
        request_id,
        all.filter(one => !mayRetry(one)),
      ),
    );
  return (
    <>
      <Progress actions={all} />
      {isWaiting && error && <Problem {...errorWords(error)} />}
      {!isWaiting && items.length > 0 && (
        <p>
          <Button onPress={retry}>{t('try_again')}</Button>
        </p>
      )}
    </>
  );
}

function Filed({ of: { id, title } }: { of: Case }) {
  return (
    <p class="row wrap">
      <span class="foreign">{t('contain_filed', { id, title: plain(title) })}</span>
      <a href={address('cases', id)}>{t('contain_open')}</a>
      <a href={address('cases', id, { view: 'report' })}>{t('case_report')}</a>
    </p>
  );
}

/* ---- The dialog ---- */

function useContainment({ search, since, until, message, guesses, observables }: ContainProps) {
  const [choice, choose] = useState<Choice>();
  const [problem, setProblem] = useState<Notice | null>(null);
  const [filing, setFiling] = useState<Filing>({ isNew: true, title: '', reason: '' });
  const [filed, setFiled] = useState<Case>();
  /* Null if only the case was asked for. */
  const [batch, setBatch] = useState<Batch | null>();
  const file = (change: Partial<Filing>) => setFiling(before => ({ ...before, ...change }));
  /* As it was when the dialog opened. */
  const [queryUntil] = useState(() => (end: string | null | undefined) => ({
    search: { key: 'query', value: search, ...(since ? { since } : {}), ...(end ? { until: end } : {}) },
    message,
    guesses,
    observables: observables.slice(0, 100).map(({ type, value }) => ({ type, value })),
  }));
  useEffect(() => {
    call('case.plan', queryUntil(until), { reads: true }).then(
      plan => {
        choose(firstChoice(plan));
        file({ isNew: !plan.contained?.case, title: plan.title });
      },
      error => setProblem(failure(error) ?? { text: t('held_not_asked') }),
    );
  }, []);
  /* One case, and one batch for the same ticks, however often they are confirmed. */
  const [caseRequest] = useState(randomId);
  const sentTicks = useRef('');
  const batchRequest = useMemo(randomId, [choice]);
  const items = useMemo(() => (choice ? itemsOf(choice) : []), [choice]);
  const confirm = async (chosen: Choice) => {
    const { plan } = chosen;
    if (items.length > 0) {
      await checkUpgrade(plan);
    }
    /* Only a title that the analyst wrote may go to the cloud. */
    const title = filing.title === plan.title ? {} : { title: filing.title };
    const groups = [...chosen.groups].map(one => one.id);
    const ticks = { left: leftKeys(chosen), has_left: true, groups, releases: chosen.held === 'release' };
    const query = { ...queryUntil(plan.until), ...ticks };
    const place = filing.isNew ? title : { case: plan.contained?.case };
    /* The ticks may have changed since a first try, and the case must know what is left now. */
    if (filed && JSON.stringify(ticks) !== sentTicks.current) {
      await call('case.contain', { ...query, case: filed.id });
    }
    const made = filed ?? took(await call('case.contain', { ...query, ...place }, { request_id: caseRequest }));
    sentTicks.current = JSON.stringify(ticks);
    setFiled(made);
    setBatch(items.length > 0 ? await start({ items, case: made.id, reason: filing.reason }, batchRequest) : null);
  };
  return { choice, choose, problem, filing, file, filed, items, batch, setBatch, confirm };
}

type Containment = ReturnType<typeof useContainment>;

function Question({ of: { choose, filing, file, filed }, choice }: { of: Containment; choice: Choice }) {
  const fields = { choice, filing, file };
  return (
    <>
      <div class="filing">
        {filed ? (
          <div>
            <Filed of={filed} />
            <p class="dim">{t('contain_unsent')}</p>
          </div>
        ) : (
          <CaseFields {...fields} />
        )}
        {/* It keeps its place, so that a tick does not move the table. */}
        <fieldset disabled={itemsOf(choice).length === 0}>
          <Reason {...fields} />
        </fieldset>
      </div>
      <Plan choice={choice} choose={choose} />
    </>
  );
}

function Result({ of: { filed, batch, setBatch }, choice }: { of: Containment; choice: Choice }) {
  const n = leftCopies(choice).length;
  return (
    <>
      {filed && <Filed of={filed} />}
      {batch && <BatchProgress key={batch.first.batch} of={batch} next={setBatch} />}
      {n > 0 && <p>{t('contain_left', { n })}</p>}
    </>
  );
}

function Containing({ onClose, ...props }: ContainProps & { onClose: () => void }) {
  const containment = useContainment(props);
  const { choice, problem, items, batch, confirm } = containment;
  const isAsking = choice && batch === undefined;
  const buttons = isAsking
    ? {
        ok: t('contain_ok'),
        does: 'case.contain' as const,
        stays: true,
        danger: items.some(one => one.what === 'delete'),
        foot: summaryOf(choice),
        onOk: () => confirm(choice),
      }
    : { ok: t('close'), only: true, onOk: () => undefined };
  const close = () => {
    onClose();
    if (containment.filed) {
      props.onContained();
    }
  };
  const Body = isAsking ? Question : Result;
  return (
    <Dialog title={t('contain')} {...buttons} onClose={close}>
      <div class="containment">
        {!choice && (problem ? <Problem {...problem} /> : <p role="status">{t('contain_asking')}</p>)}
        {choice && <Body of={containment} choice={choice} />}
        {choice && <Remainder choice={choice} />}
      </div>
    </Dialog>
  );
}

/* A button, and the dialog that it opens. Viewers see neither. */
export function Contain({ opens = false, ...props }: ContainProps & { opens?: boolean }) {
  const [isOpen, setOpen] = useState(opens);
  return exists('case.plan') ? (
    <>
      <Button kind="primary" icon="stop" does="case.plan" onPress={() => setOpen(true)}>
        {t('contain')} …
      </Button>
      {isOpen && <Containing {...props} onClose={() => setOpen(false)} />}
    </>
  ) : null;
}
