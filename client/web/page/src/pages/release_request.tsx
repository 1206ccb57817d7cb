/*
 * Requests for a release: the help desk asks, an operator releases, and both see what became of it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { useState } from 'preact/hooks';
import type { RecordAct } from '../casebook/held_act';
import { holdersOf, holdsOf, isSame } from '../casebook/holds';
import { applianceName } from '../live/cluster';
import { readAnywhere, refreshReplies } from '../live/reply';
import { Button, Dialog, Field, Select } from '../show/controls';
import { Foreign, plain } from '../show/foreign';
import { tell } from '../show/notice';
import { Moment } from '../show/time';
import { call } from '../wire/call';
import type { Alert, MailDelivery, Release } from '../wire/types';
import { actorName } from '../words/audit_text';
import { t, word } from '../words/words';

/* The node takes 256 bytes, and a Japanese letter has three. */
export const NOTE_LENGTH_MAX = 85;

export function RequestState({ of: { state = '' } }: { of: Release }) {
  return <span class={state === 'waiting' ? 'tag a' : 'tag'}>{word('request', state)}</span>;
}

/* Who did the last step, and when. */
export function RequestStep({ of }: { of: Release }) {
  const by = of.done ? of.done_by : of.asked_by;
  return (
    <span class="dim">
      {by && [<Foreign text={actorName(by)} />, ', ']}
      <Moment at={of.done ?? of.asked ?? null} />
    </span>
  );
}

interface AskProps {
  message: MailDelivery;
  /* Those for whom it is held, and nobody has asked. */
  recipients: string[];
  /* As searched for. */
  wanted: string;
}

function AskDialog({ message, recipients, wanted, onClose }: AskProps & { onClose: () => void }) {
  const first = recipients.length === 1 ? recipients[0] : recipients.find(one => isSame(one, wanted));
  const [recipient, choose] = useState(first ?? '');
  const [note, setNote] = useState('');
  const choices = recipients.map((one): [string, string] => [one, plain(one, 330)]);
  const ask = async () => {
    await call('release.ask', { serial: message.serial, mid: message.mid, at: message.at, recipient, note });
    refreshReplies();
  };
  return (
    <Dialog
      title={t('request_ask')}
      about={t('request_about')}
      ok={t('request_send')}
      off={!recipient && t('request_choose')}
      onOk={ask}
      onClose={onClose}
    >
      <Select
        name={t('request_for')}
        value={recipient}
        onValue={choose}
        choices={first ? choices : [['', t('request_choose')], ...choices]}
      />
      <Field
        name={t('request_note')}
        value={note}
        onValue={setNote}
        maxLength={NOTE_LENGTH_MAX}
        autofocus={Boolean(first)}
      />
    </Dialog>
  );
}

export function AskButton(props: AskProps) {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      {props.recipients.length > 0 && <Button onPress={() => setOpen(true)}>{t('request_ask')}</Button>}
      {isOpen && <AskDialog {...props} onClose={() => setOpen(false)} />}
    </>
  );
}

/* Or the reason why the message cannot be released from here. */
async function prepareRelease({ search, since, until, release, number, note }: Alert): Promise<RecordAct | string> {
  const { recipient = '', serial = '' } = release ?? {};
  const [{ records }, { entries }] = await Promise.all([
    readAnywhere('records.search', { key: 'query', value: search, since, until }),
    readAnywhere('appliance.access', {}),
  ]);
  const [stored] = records;
  if (!stored) {
    return t('request_not_stored');
  }
  const results = stored.results?.filter(one => one.recipients?.some(to => isSame(to, recipient))) ?? [];
  const [hold] = holdsOf({ ...stored, results });
  const appliances = holdersOf(stored.record, entries);
  if (!hold || appliances.length === 0) {
    return hold ? t('held_no_rest', { appliance: applianceName(serial) }) : t('held_no_longer');
  }
  const reason = [t('request_reason', { n: `${number}` }), note].filter(Boolean).join(': ');
  const { record, findings } = stored;
  return { act: 'release', record, findings, hold: { ...hold, recipient }, appliances, recipient, reason };
}

export function ReleaseButton({ alert, confirm }: { alert: Alert; confirm: (act: RecordAct) => void }) {
  const prepare = async () => {
    const prepared = await prepareRelease(alert);
    if (typeof prepared === 'string') {
      tell({ text: prepared, bad: true });
    } else {
      confirm(prepared);
    }
  };
  return (
    <Button does="quarantine.release" onPress={prepare}>
      {t('held_release')}
    </Button>
  );
}
