/*
 * Releasing or deleting a held message. What is confirmed is always a message as its gateway has just shown it: one
 * that the user picked from a search, or the one that was found for a record.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { useEffect, useState } from 'preact/hooks';
import { applianceName } from '../live/cluster';
import { Dialog, Problem } from '../show/controls';
import { Foreign, plain } from '../show/foreign';
import { failure, type Notice, tell } from '../show/notice';
import { address } from '../show/route';
import { Moment } from '../show/time';
import { CallError, call } from '../wire/call';
import {
  code,
  type MessageRecord,
  type PivotAnswer,
  type QuarantineMessage,
  type QuarantineSearch,
} from '../wire/types';
import { outcomeText } from '../words/trouble';
import { t, word } from '../words/words';
import { compareByMid, type Hold, isSame, type Match, matchOf, searchesFor } from './held_match';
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

/* A lost answer ends the dialog like any other, so that one more press cannot send it again. */
async function send(act: Act, search: QuarantineSearch, message: QuarantineMessage, reason: string): Promise<void> {
  const { appliance, id, generation } = message;
  const params = { search: { ...search, appliance }, id, generation, reason };
  const { state, error, error_coded }: Pick<PivotAnswer, 'state'> & Partial<PivotAnswer> = await call(
    `quarantine.${act}`,
    params,
  ).catch(lost => {
    if (lost instanceof CallError && lost.code === code.unknown) {
      return { state: 'unknown' };
    }
    throw lost;
  });
  const text = `${plain(appliance)}: ${word('remedy', act)} – ${word('action', state)}`;
  tell({
    text: error ? `${text}: ${outcomeText(error, error_coded)}` : text,
    helps: state === 'unknown' || state === 'asked' ? t('held_not_repeated') : '',
    bad: state !== 'done',
  });
}

interface ConfirmProps extends Match {
  act: Act;
  /* The one that showed the messages. */
  search: QuarantineSearch;
  about?: preact.ComponentChildren;
  done?: () => void;
  onClose: () => void;
}

export function ConfirmHeld({ act, search, messages, isSure, about, done, onClose }: ConfirmProps) {
  const [reason, setReason] = useState('');
  const [chosen, choose] = useState(isSure ? messages[0] : undefined);
  return (
    <Dialog
      title={word('remedy', act)}
      about={about}
      ok={word('held', act)}
      does={`quarantine.${act}`}
      danger={act === 'delete'}
      onOk={() => chosen && send(act, search, chosen, reason).then(done)}
      onClose={onClose}
    >
      {!isSure && <p class="note">{t('held_choose')}</p>}
      {messages.map(one =>
        isSure ? (
          <Facts of={one} search={search} />
        ) : (
          <div class="choice">
            <label class="tick">
              <input type="radio" name="held" required onChange={() => choose(one)} />
              {t('held_this_one', { id: String(one.id) })}
            </label>
            <Facts of={one} search={search} />
          </div>
        ),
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
  hold: Hold;
  /* Of holdersOf(). */
  appliances: string[];
}

type Found = Match & { search: QuarantineSearch };

type Absence = Notice | 'cut' | 'gone';

async function lookAt({ record, hold }: RecordAct, appliance: string): Promise<Found | Absence> {
  let isCut = false;
  let differs = false;
  for (const search of searchesFor(record, hold, appliance)) {
    const { messages = [], faults = [], more = false } = await call('quarantine.search', search, { reads: true });
    if (faults[0]) {
      return {
        text: t('held_unread', {
          appliance: plain(appliance),
          what: outcomeText(faults[0].what, faults[0].what_coded),
        }),
      };
    }
    const match = matchOf(record, messages);
    if (match.messages.length > 0) {
      return { ...match, search };
    }
    isCut ||= more;
    differs ||= messages.some(one => compareByMid(record, one) === 'unsure');
  }
  if (differs) {
    return { text: t('held_differs', { appliance: plain(appliance) }) };
  }
  return isCut ? 'cut' : 'gone';
}

/* A notice says why there is nothing to confirm. A gateway may refuse to search a quarantine that is central. */
async function lookUp(of: RecordAct): Promise<Found | Notice> {
  const said: string[] = [];
  let isGone = true;
  for (const appliance of of.appliances) {
    const found = await lookAt(of, appliance);
    if (typeof found === 'object' && 'search' in found) {
      return found;
    }
    const names = { appliance: plain(appliance), quarantine: plain(of.hold.quarantine) };
    said.push(typeof found === 'object' ? found.text : t(found === 'cut' ? 'held_too_many' : 'held_gone', names));
    isGone &&= found === 'gone';
  }
  return { text: said.join(' '), helps: isGone ? t('held_gone_why') : '' };
}

export function ActOnRecord({ of, onClose }: { of: RecordAct; onClose: () => void }) {
  const { act, record, hold, appliances } = of;
  const [found, setFound] = useState<Found | Notice | null>(null);
  useEffect(() => {
    lookUp(of).then(setFound, error => setFound(failure(error) ?? { text: t('held_not_asked') }));
  }, []);
  /* The rest of the dialog calls the gateway by the name of its entry, and a node on it may have another. */
  const entry = useRestEntries().find(one => isSame(one.serial, record.serial));
  const about = (
    <>
      {messageName(record, entry && plain(entry.name))}, <Moment at={record.start} />:{' '}
      <Foreign text={record.subject} max={255} />
      <br />
      {t('remedy_envelope')}: <Foreign text={record.sender || '<>'} />
      {record.from && [<br />, `${t('key_header_from')}: `, <Foreign text={record.from} />]}
    </>
  );
  if (found && 'search' in found) {
    return <ConfirmHeld act={act} {...found} about={about} onClose={onClose} />;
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
