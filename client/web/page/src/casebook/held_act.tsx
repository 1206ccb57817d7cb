/*
 * Releasing or deleting a held message. What is confirmed is always a message as its gateway has just shown it: one
 * that the user picked from a search, or the one that the node found for a record.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { useEffect, useState } from 'preact/hooks';
import { applianceName } from '../live/cluster';
import { refreshReplies } from '../live/reply';
import { HeldFindings } from '../pages/result_text';
import { Dialog, Problem } from '../show/controls';
import { Danger } from '../show/danger';
import { Foreign, plain } from '../show/foreign';
import { failure, type Notice, tell } from '../show/notice';
import { address } from '../show/route';
import { Moment } from '../show/time';
import { CallError, call } from '../wire/call';
import {
  code,
  type HeldCopy,
  type MessageRecord,
  type PivotAnswer,
  type QuarantineMessage,
  type QuarantineSearch,
  type WavePlan,
} from '../wire/types';
import { codedText, codedWords } from '../words/coded';
import { outcomeText } from '../words/trouble';
import { t, word } from '../words/words';
import { EarlierCase } from './earlier_case';
import { type Hold, isSame } from './holds';
import { ReasonField, useRestEntries } from './remedy';

export const acts = ['release', 'delete'] as const;
export type Act = (typeof acts)[number];

export const messageName = ({ mid, serial }: MessageRecord, on = applianceName(serial)) =>
  t('message_on', { mid: String(mid), on });

export const senderName = (of?: QuarantineMessage) => t(of?.from_header ? 'key_header_from' : 'remedy_envelope');

/* With all recipients that the gateway named: the action concerns each of them. */
function Facts({ of, search }: { of: QuarantineMessage; search: QuarantineSearch }) {
  const { recipients = [], recipient_count = 0 } = of;
  const more = recipient_count - recipients.length;
  const numbers = [t('held_number', { id: String(of.id) }), of.mid && `MID ${of.mid}`, of.size].filter(Boolean);
  return (
    <dl class="kv tight">
      <dt>{t('time')}</dt>
      <dd>
        <Moment at={of.at} />
      </dd>
      <dt>{senderName(of)}</dt>
      <dd>
        <Foreign text={of.sender} max={255} />
      </dd>
      <dt>{t('to')}</dt>
      <dd>
        {recipients.map((one, i) => [i > 0 && ', ', <Foreign text={one} max={255} />])}
        {more > 0 && ` ${t('and_more', { n: more })}`}
      </dd>
      <dt>{t('subject')}</dt>
      <dd>
        <Foreign text={of.subject} max={255} />
      </dd>
      <dt>{t('appliance')}</dt>
      <dd>
        {plain(`${of.appliance}: ${of.quarantines || search.quarantine}`, 255)}{' '}
        <span class="dim">({plain(numbers.join(', '))})</span>
      </dd>
      {of.gateway && (
        <>
          <dt>{t('held_gateway')}</dt>
          <dd>
            <Foreign text={of.gateway} max={255} />
          </dd>
        </>
      )}
    </dl>
  );
}

/* The dialog then requires a tick. */
const isOverruled = (act: Act, { barred }: QuarantineMessage) => act === 'release' && Boolean(barred);

/* A lost answer ends the dialog like any other, so that one more press cannot send it again. */
async function send(act: Act, search: QuarantineSearch, message: QuarantineMessage, reason: string): Promise<void> {
  const { appliance, id, generation } = message;
  const params = {
    search: { ...search, appliance },
    id,
    generation,
    reason,
    ...(isOverruled(act, message) && { false_positive: true }),
  };
  const { state, error, error_coded, danger }: Pick<PivotAnswer, 'state'> & Partial<PivotAnswer> = await call(
    `quarantine.${act}`,
    params,
  ).catch(lost => {
    if (lost instanceof CallError && lost.code === code.unknown) {
      return { state: 'unknown' };
    }
    throw lost;
  });
  const who = plain(message.recipients?.join(', ') ?? '', 200);
  /* Another quarantine may still hold a released message. */
  const hasLeft = state === 'done' && (act === 'delete' || !message.quarantines?.includes(','));
  const text =
    hasLeft && who
      ? t(`result_${act}d`, { who })
      : `${plain(appliance)}: ${word('remedy', act)} – ${word('action', state)}`;
  tell({
    text: error ? `${text}: ${outcomeText(error, error_coded)}` : text,
    helps: state === 'unknown' || state === 'asked' ? t('held_not_repeated') : codedText(danger ?? {}),
    bad: state !== 'done',
  });
  if (state === 'done') {
    refreshReplies();
  }
}

interface Found {
  message: QuarantineMessage;
  /* The one that showed the message. */
  search: QuarantineSearch;
  /* Otherwise it only looks like the record's message, and the user must compare. */
  isSure: boolean;
  contained?: WavePlan['contained'];
}

interface ConfirmProps extends Found {
  act: Act;
  about?: preact.ComponentChildren;
  children?: preact.ComponentChildren;
  suggestedReason?: string | undefined;
  done?: () => void;
  onClose: () => void;
}

export function ConfirmHeld(props: ConfirmProps) {
  const { act, search, message, isSure, contained, about, children, suggestedReason, done, onClose } = props;
  const [reason, setReason] = useState(suggestedReason ?? '');
  return (
    <Dialog
      title={word('remedy', act)}
      about={about}
      ok={word('held', act)}
      does={`quarantine.${act}`}
      danger={act === 'delete' || Boolean(message.danger?.code)}
      onOk={() => send(act, search, message, reason).then(done)}
      onClose={onClose}
    >
      {act === 'release' && !contained?.closed && <EarlierCase of={contained} onLeave={onClose} />}
      <Danger of={message.danger} />
      {children}
      {!isSure && <p class="note">{t('held_choose')}</p>}
      <Facts of={message} search={search} />
      {!isSure && (
        <label class="tick">
          <input type="checkbox" required />
          {t('held_this_one', { id: String(message.id) })}
        </label>
      )}
      {isOverruled(act, message) && (
        <label class="tick">
          <input type="checkbox" required />
          {t('held_false_positive')}
        </label>
      )}
      <p>{word('held_warn', act)}</p>
      <ReasonField value={reason} onValue={setReason} />
    </Dialog>
  );
}

/* An action that was chosen in the pivot menu of a record. */
export interface RecordAct {
  act: Act;
  record: MessageRecord;
  findings: string[] | undefined;
  hold: Hold;
  /* Of holdersOf(). */
  appliances: string[];
  /* Of a request for a release. Other recipients may have copies of their own. */
  recipient?: string;
  reason?: string;
}

function explainAbsence({ appliances, hold }: RecordAct, copy?: HeldCopy): Notice {
  if (copy && copy.state !== 'gone') {
    return { text: outcomeText(copy.error, copy.error_coded) || word('copy', copy.state) };
  }
  const names = { appliance: plain(appliances.join(', ')), quarantine: plain(hold.quarantine) };
  return { text: t('held_gone', names), helps: t('held_gone_why') };
}

/* The copy as its appliance shows it. */
async function readCopy({ search, id, generation, state, sure }: HeldCopy): Promise<Found | Notice | undefined> {
  const { messages = [], faults = [], more } = await call('quarantine.search', search, { reads: true });
  const message = messages.find(one => one.id === id && one.generation === generation);
  const appliance = plain(search.appliance ?? '');
  if (message) {
    return { message, search, isSure: sure || state === 'found' };
  }
  if (faults[0]) {
    return { text: t('held_unread', { appliance, what: outcomeText(faults[0].what, faults[0].what_coded) }) };
  }
  return more ? { text: t('held_too_many', { appliance, quarantine: plain(search.quarantine) }) } : undefined;
}

const isLocated = ({ state }: HeldCopy) => state === 'found' || state === 'guessed';

const lacksRecipient = ({ recipients = [], recipient_count = 0 }: QuarantineMessage, recipient?: string) =>
  Boolean(recipient) && recipient_count <= recipients.length && !recipients.some(one => isSame(one, recipient));

/* The plan for this one message names its held copies. A notice says why there is nothing to confirm. */
async function lookUp(of: RecordAct): Promise<Found | Notice> {
  const { mid, serial, start, last, sender = '', subject = '' } = of.record;
  /* A gateway may give a MID again. */
  const period = start ? { since: start, until: last ?? start } : {};
  const search = { key: 'mid', value: String(mid), serial, ...period };
  /* With the message, the plan names its case. That is refused during re-indexing, which must not stop a release. */
  const message = { mid, serial, sender, subject, ...(start && { at: start }) };
  const plan = await call('case.plan', { search, message }, { reads: true }).catch(error => {
    if (error instanceof CallError && error.refusal === 'reindexing') {
      return call('case.plan', { search }, { reads: true });
    }
    throw error;
  });
  const { copies = [], contained, no_actions, no_actions_coded } = plan;
  if (no_actions) {
    return codedWords({ ...no_actions_coded, text: no_actions });
  }
  const own = copies.filter(one => one.mid === mid && isSame(one.quarantine, of.hold.quarantine));
  for (const copy of own.filter(isLocated)) {
    const found = await readCopy(copy);
    if (found && !('search' in found && lacksRecipient(found.message, of.recipient))) {
      return 'search' in found ? { ...found, contained } : found;
    }
  }
  const open = own.find(one => !isLocated(one) && one.state !== 'gone');
  return explainAbsence(of, open);
}

export function ActOnRecord({ of, onClose }: { of: RecordAct; onClose: () => void }) {
  const { act, record, hold, appliances } = of;
  const [found, setFound] = useState<Found | Notice | null>(null);
  useEffect(() => {
    lookUp(of).then(setFound, error => setFound(failure(error) ?? { text: t('held_not_asked') }));
  }, []);
  /* The rest of the dialog calls the gateway by the name of its entry, and a node on it may have another. */
  const entry = useRestEntries().find(one => isSame(one.serial, record.serial));
  /* What a sure copy shows is not repeated. Any other must be compared with the record. */
  const sure = found && 'search' in found && found.isSure ? found.message : undefined;
  const sender = (name: string, text?: string) =>
    text && !isSame(text, sure?.sender) && [<br />, `${name}: `, <Foreign text={text} />];
  const about = (
    <>
      {messageName(record, entry && plain(entry.name))}
      {!sure && [', ', <Moment at={record.start} />, ': ', <Foreign text={record.subject} max={255} />]}
      {sender(t('remedy_envelope'), record.sender || '<>')}
      {sender(t('key_header_from'), record.from)}
    </>
  );
  if (found && 'search' in found) {
    return (
      <ConfirmHeld act={act} {...found} about={about} suggestedReason={of.reason} onClose={onClose}>
        <HeldFindings findings={of.findings} quarantine={hold.quarantine} />
      </ConfirmHeld>
    );
  }
  const byHand = address('quarantines', '', { quarantine: hold.quarantine, recipient: hold.recipient });
  return (
    <Dialog title={word('remedy', act)} about={about} ok={t('close')} only onOk={() => undefined} onClose={onClose}>
      {!found && <p role="status">{t('held_asking', { appliance: plain(appliances.join(', ')) })}</p>}
      <Problem {...found} />
      {found && (
        <p>
          <a href={byHand} onClick={onClose}>
            {t('held_by_hand')}
          </a>
        </p>
      )}
    </Dialog>
  );
}
