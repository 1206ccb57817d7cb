/*
 * Containing a wave in one step: a case, the block list, and the held copies. The plan is asked for once, so what is
 * done is what was shown. Each item is then a response action of its own.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { useEffect, useRef, useState } from 'preact/hooks';
import { Button, Dialog, Problem } from '../show/controls';
import { Foreign, plain } from '../show/foreign';
import { failure, type Notice, tell } from '../show/notice';
import { address } from '../show/route';
import { call, randomId } from '../wire/call';
import { exists } from '../wire/session';
import type { HeldCopy, Observable, TriageGuess, TriageMember, WaveBlock, WavePlan } from '../wire/types';
import { outcomeText } from '../words/trouble';
import { number, t, word } from '../words/words';
import { carryOut, type Item, persist } from './contain_items';
import { took } from './current';
import { actionSummary, kindName, Outcomes, ReasonField } from './remedy';
import { WaveFacts } from './wave_facts';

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
}

type Held = 'delete' | 'release' | 'keep';

interface Choices {
  held: Held;
  /* Copies that only look the same, and those that may be unrelated. */
  guessed: boolean;
  unlike: boolean;
  blocks: WaveBlock[];
}

const copyName = ({ mid, appliance, quarantine = '', recipient = '' }: HeldCopy) =>
  plain(`${recipient} (${appliance}, ${quarantine}, MID ${mid})`, 200);

const guessOf = ({ state, unlike }: HeldCopy) => state === 'guessed' && (unlike ? 'unlike' : 'guessed');

function isTaken(copy: HeldCopy, choices: Choices): boolean {
  const guess = guessOf(copy);
  return guess ? choices[guess] : copy.state === 'found';
}

/* Every quarantine must release a message, but one is enough to delete it. */
const copiesFor = (act: Held, copies: HeldCopy[], choices: Choices) =>
  copies.filter(one => isTaken(one, choices) && (act === 'release' || !one.further));

/* What the step cannot do. It stays in view beside the outcomes. */
function Remainder({ plan, choices }: { plan: WavePlan; choices: Choices }) {
  const { copies = [], more_copies, more_blocks = [] } = plan;
  const staying = choices.held === 'release' ? copies.filter(one => one.also_in && isTaken(one, choices)) : [];
  return (
    <>
      {staying.map(one => (
        <p class="danger">{t('contain_also_in', { name: copyName(one), quarantine: plain(one.also_in ?? '') })}</p>
      ))}
      {more_copies && <p class="danger">{t('contain_more')}</p>}
      {more_blocks.length > 0 && (
        <p class="danger">{t('contain_more_blocks', { kinds: more_blocks.map(type => kindName(type)).join(', ') })}</p>
      )}
    </>
  );
}

/* The block list comes first: it stops what is still arriving. */
function itemsOf({ copies = [] }: WavePlan, choices: Choices): Item[] {
  const { held, blocks } = choices;
  const listings = blocks.map<Item>(({ type, value }) => ({
    name: `${t('remedy_list')}: ${plain(value, 200)}`,
    state: 'unsent',
    send: (to, options) => call('dictionary.add', { ...to, observable: { type, value } }, options),
  }));
  if (held === 'keep') {
    return listings;
  }
  const acts = copiesFor(held, copies, choices).map<Item>(one => ({
    name: `${word('remedy', held)}: ${copyName(one)}`,
    copy: one,
    state: 'unsent',
    send: (to, options) =>
      call(`quarantine.${held}`, { ...to, search: one.search, id: one.id, generation: one.generation }, options),
  }));
  return [...listings, ...acts];
}

const summaryOf = (items: Item[]) => actionSummary(items.map(({ answer, state }) => ({ ...answer, state })));

function Results({ id, items, again }: { id: string; items: Item[]; again: () => Promise<void> }) {
  const isOpen = items.some(one => one.state !== 'done') && items.every(one => one.state !== 'asked');
  return (
    <>
      <p role="status">
        {t('contain_made')} {items.length > 0 && summaryOf(items)}
      </p>
      <p class="row">
        <a href={address('cases', id)}>{t('contain_open')}</a>
        <a href={address('cases', id, { view: 'report' })}>{t('case_report')}</a>
        {isOpen && <Button onPress={again}>{t('try_again')}</Button>}
      </p>
      <ul class="grid tighter">
        {items.map(({ name, state, answer, note }) => (
          <li>
            <div class="row">
              <span class="foreign sp">{name}</span>
              <span class={`tag ${state === 'done' ? '' : state === 'asked' ? 'warn' : 'bad'}`}>
                {word('action', state)}
              </span>
            </div>
            {answer && <Outcomes of={answer} />}
            {note && <span class="dim">{note}</span>}
          </li>
        ))}
      </ul>
    </>
  );
}

interface ChoiceProps {
  plan: WavePlan;
  choices: Choices;
  choose: (change: Partial<Choices>) => void;
}

/* How many copies have each sender, subject and author. */
function Groups({ of }: { of: HeldCopy[] }) {
  const groups = new Map<string, [HeldCopy, number]>();
  for (const one of of) {
    const key = JSON.stringify([one.sender, one.subject, one.other_header]);
    groups.set(key, [one, (groups.get(key)?.[1] ?? 0) + 1]);
  }
  return (
    <>
      {[...groups.values()].map(([{ sender, subject, other_header }, n]) => (
        <p>
          {number(n)} × <Foreign text={sender || '<>'} max={320} />: <Foreign text={subject} max={320} />
          {other_header && [' · ', <Foreign text={other_header} max={320} />]}
        </p>
      ))}
    </>
  );
}

function Copies({ plan: { copies = [] }, choices, choose }: ChoiceProps) {
  const { held } = choices;
  const left = copies.filter(one => !isTaken(one, choices));
  const n = copies.length - left.length;
  const names = {
    delete: t('contain_delete', { n: copiesFor('delete', copies, choices).length }),
    release: t('contain_release', { n }),
    keep: t('contain_keep'),
  };
  return (
    <fieldset class="choice">
      <legend>{t('contain_copies')}</legend>
      <Groups of={copies.filter(one => one.state === 'found' && (held === 'release' || !one.further))} />
      {(n > 0 ? (['delete', 'release', 'keep'] as const) : []).map(one => (
        <label class="tick">
          <input
            type="radio"
            name="held"
            checked={held === one}
            onChange={() => choose(one === 'release' ? { held: one, blocks: [] } : { held: one })}
          />
          {names[one]}
        </label>
      ))}
      {(['guessed', 'unlike'] as const).map(guess => {
        const all = copies.filter(one => guessOf(one) === guess);
        return (
          all.length > 0 && (
            <>
              <label class="tick">
                <input type="checkbox" checked={choices[guess]} onChange={() => choose({ [guess]: !choices[guess] })} />
                {t(`contain_${guess}`, { n: all.length })}
              </label>
              <Groups of={all} />
            </>
          )
        );
      })}
      {n > 0 && held !== 'keep' && <p class="dim">{t('contain_final')}</p>}
      {left.length > 0 && (
        <details>
          <summary>{t('contain_left', { n: left.length })}</summary>
          {left.map(one => (
            <p class="dim foreign">
              {copyName(one)}: {guessOf(one) === 'unlike' ? t('triage_guess') : word('copy', one.state)}{' '}
              <Foreign text={outcomeText(one.error, one.error_coded)} max={256} />
            </p>
          ))}
        </details>
      )}
    </fieldset>
  );
}

function Blocks({ plan: { blocks = [], gateways = [] }, choices, choose }: ChoiceProps) {
  const isOn = (one: WaveBlock) => choices.blocks.includes(one);
  return (
    <fieldset class="choice">
      <legend>{t('remedy_list')}</legend>
      {blocks.map(one => (
        <label class="tick">
          <input
            type="checkbox"
            disabled={Boolean(one.refusal)}
            checked={isOn(one)}
            onChange={() => choose({ blocks: blocks.filter(other => isOn(other) !== (other === one)) })}
          />
          <span>
            {kindName(one.type)}: <Foreign text={one.value} max={200} />
            <div class={(one.earlier === 0 && !one.familiar_host && !one.unlike) || one.refusal ? 'dim' : 'danger'}>
              {one.refusal
                ? outcomeText(one.refusal, one.refusal_coded)
                : t('contain_block', { n: one.messages, earlier: one.earlier === null ? '?' : number(one.earlier) })}
              {one.outgoing && !one.refusal && <div class="danger">{t('contain_outgoing')}</div>}
              {one.type === 'email' && one.value.includes('=') && <div>{t('remedy_tagged')}</div>}
              {one.familiar_host && <div>{t('contain_familiar')}</div>}
              {one.unlike && <div>{t('contain_block_unlike')}</div>}
            </div>
          </span>
        </label>
      ))}
      <p class="dim">{t('remedy_where', { gateways: plain(gateways.join(', '), 400) })}</p>
    </fieldset>
  );
}

function Plan(props: ChoiceProps) {
  const { wave, copies = [], blocks = [], no_actions, no_actions_coded } = props.plan;
  return (
    <>
      <p>{t('contain_case', { n: wave.message_count })}</p>
      <WaveFacts of={wave} />
      {no_actions && (
        <p class="note">
          {t('contain_no_actions')} {outcomeText(no_actions.split('\n')[0]?.replace(/^\[\w+\] /, ''), no_actions_coded)}
        </p>
      )}
      {copies.length > 0 && <Copies {...props} />}
      {blocks.length > 0 && <Blocks {...props} />}
    </>
  );
}

/* The node's default title, in the page's language. */
const titleOf = ({ wave }: WavePlan) => t('contain_title', { time: (wave.first ?? '').slice(0, 16).replace('T', ' ') });

function Containing(props: ContainProps & { onClose: () => void }) {
  const { search, since, until, message, guesses, observables, onClose } = props;
  const [plan, setPlan] = useState<WavePlan>();
  const [problem, setProblem] = useState<Notice | null>(null);
  const [choices, setChoices] = useState<Choices>({ held: 'delete', guessed: false, unlike: false, blocks: [] });
  const [reason, setReason] = useState('');
  const [made, setMade] = useState<{ id: string; items: Item[] }>();
  /* Also by a link: the outcome is then told as a notice. */
  const isClosed = useRef(false);
  /* As it was when the dialog opened. */
  const [queryUntil] = useState(() => (end: string | null | undefined) => ({
    search: { key: 'query', value: search, ...(since ? { since } : {}), ...(end ? { until: end } : {}) },
    message,
    guesses,
    observables: observables.slice(0, 100).map(({ type, value }) => ({ type, value })),
  }));
  useEffect(() => {
    call('case.plan', queryUntil(until), { reads: true }).then(
      given => {
        setPlan(given);
        setReason(
          titleOf(given)
            .slice(0, 128)
            .replace(/[\ud800-\udbff]$/, ''),
        );
        setChoices({ ...choices, blocks: given.blocks?.filter(one => one.suggested) ?? [] });
      },
      error => setProblem(failure(error) ?? { text: t('held_not_asked') }),
    );
    return () => {
      isClosed.current = true;
    };
  }, []);
  const items = plan ? itemsOf(plan, choices) : [];
  /* One case, however often it is confirmed. */
  const [request_id] = useState(randomId);
  const act = async (id: string, all: Item[]) => {
    const redraw = () => setMade({ id, items: [...all] });
    await carryOut(all, { case: id, reason }, redraw);
    redraw();
    if (isClosed.current) {
      tell({ text: `${t('contain_made')} ${summaryOf(all)}`, bad: all.some(one => one.state !== 'done') });
    }
  };
  const contain = async () => {
    const query = { ...queryUntil(plan?.until), ...(plan && titleOf(plan) !== plan.title && { title: titleOf(plan) }) };
    const { id } = took(await persist(() => call('case.contain', query, { request_id })));
    await act(id, items);
  };
  const left = plan?.copies?.filter(one => !isTaken(one, choices) && one.state !== 'gone') ?? [];
  const isAsking = Boolean(plan && !made);
  return (
    <Dialog
      title={t('contain')}
      about={<Foreign text={plan ? titleOf(plan) : message.subject} max={200} />}
      ok={isAsking ? t('contain_ok') : t('close')}
      danger={isAsking && choices.held === 'delete' && items.some(one => one.copy)}
      only={!isAsking}
      stays={isAsking}
      {...(isAsking ? { does: 'case.contain' } : {})}
      onOk={() => (isAsking ? contain() : undefined)}
      onClose={onClose}
    >
      {!plan && !problem && <p role="status">{t('contain_asking')}</p>}
      {problem && <Problem {...problem} />}
      {plan && !made && <Plan plan={plan} choices={choices} choose={change => setChoices({ ...choices, ...change })} />}
      {plan && <Remainder plan={plan} choices={choices} />}
      {!made && items.length > 0 && <ReasonField value={reason} onValue={setReason} />}
      {made && left.length > 0 && <p class="danger">{t('contain_left', { n: left.length })}</p>}
      {made && <Results {...made} again={() => act(made.id, made.items)} />}
    </Dialog>
  );
}

/* A button, and the dialog that it opens. Viewers see neither. */
export function Contain(props: ContainProps) {
  const [isOpen, setOpen] = useState(false);
  return exists('case.plan') ? (
    <>
      <Button kind="primary" icon="stop" does="case.plan" onPress={() => setOpen(true)}>
        {t('contain')} …
      </Button>
      {isOpen && <Containing {...props} onClose={() => setOpen(false)} />}
    </>
  ) : null;
}
