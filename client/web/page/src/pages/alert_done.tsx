/*
 * Closing alerts, with or without a verdict and a note, and opening them again.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { useState } from 'preact/hooks';
import { Button, Dialog, Field, Select } from '../show/controls';
import { plain } from '../show/foreign';
import { tell } from '../show/notice';
import { call } from '../wire/call';
import type { Alert } from '../wire/types';
import { t } from '../words/words';
import { takeVerdict, type Verdict, verdicts } from './alert_facts';
import { NOTE_LENGTH_MAX } from './release_request';

export async function reopen(alerts: Alert[]): Promise<void> {
  for (const { number } of alerts) {
    await call('alert.reopen', { number });
  }
  tell({ text: t('alerts_reopened', { n: alerts.length }) });
}

/* The notice names a single alert, because the next one has taken its place by then. */
function describeClosing(alerts: Alert[], verdict: Verdict | undefined): string {
  const [first] = alerts;
  if (first?.kind === 'release') {
    return t('request_declined');
  }
  const name = first?.detail && alerts.length === 1 ? plain(first.detail, 60) : '';
  const done = name ? t('alert_marked', { name }) : t('alerts_marked', { n: alerts.length });
  return verdict ? t('alerts_judged', { done, verdict: t(`judged_as_${verdict}`) }) : done;
}

export interface Closing {
  verdict?: Verdict | undefined;
  note?: string;
}

export async function markDone(alerts: Alert[], { verdict, note = '' }: Closing = {}): Promise<void> {
  const numbers = alerts.map(({ number }) => ({ number }));
  await call('alert.done', { alerts: numbers, note, ...(verdict ? { verdict } : {}) });
  tell({ text: describeClosing(alerts, verdict), undo: () => reopen(alerts) });
}

/* As markDone(), for a caller that then moves on to the next alert. */
export type Finish = (alerts: Alert[], closing?: Closing) => Promise<void>;

interface DoneProps {
  alerts: Alert[];
  finish: Finish;
}

function NoteDialog({ alerts, finish, onClose }: DoneProps & { onClose: () => void }) {
  const [note, setNote] = useState('');
  const [chosen, choose] = useState('');
  const verdict = verdicts.find(one => one === chosen);
  const [title, about, ok] =
    alerts[0]?.kind === 'release'
      ? [t('alert_decline_title'), t('alert_decline_about'), t('request_decline')]
      : [t('alert_close_title', { n: alerts.length }), t('alert_note_about'), t('alert_mark')];
  return (
    <Dialog
      title={title}
      about={about}
      ok={ok}
      does="alert.done"
      onOk={() => finish(alerts, { verdict, note: note.trim() })}
      onClose={onClose}
    >
      <Field name={t('alert_note')} value={note} onValue={setNote} maxLength={NOTE_LENGTH_MAX} autofocus />
      {takeVerdict(alerts) && (
        <Select
          name={t('verdict')}
          value={chosen}
          onValue={choose}
          choices={[
            ['', t('alert_no_verdict')],
            ...verdicts.map((one): [string, string] => [one, t(`judged_as_${one}`)]),
          ]}
        />
      )}
    </Dialog>
  );
}

/* The help desk waits for an answer, so a request is declined only in the dialog. The next alert takes the place of one
 * that is done, so the second click of a double click must not count. */
export function DoneButtons({ alerts, finish, name }: DoneProps & { name: string }) {
  const [isAsking, setAsking] = useState(false);
  const isRequest = alerts[0]?.kind === 'release';
  return (
    <>
      <Button kind={isRequest ? '' : 'quiet'} does="alert.done" onPress={() => setAsking(true)}>
        {t(isRequest ? 'request_decline' : 'alert_with_note')}
      </Button>
      {takeVerdict(alerts) &&
        verdicts.map(verdict => (
          <Button
            does="alert.done"
            tip={t('alert_verdict_key', { key: verdict.charAt(0).toUpperCase() })}
            onPress={({ detail }) => detail < 2 && finish(alerts, { verdict })}
          >
            {t(`judged_as_${verdict}`)}
          </Button>
        ))}
      {!isRequest && !takeVerdict(alerts) && (
        <Button icon="check" does="alert.done" onPress={({ detail }) => detail < 2 && finish(alerts)}>
          {name}
        </Button>
      )}
      {isAsking && <NoteDialog alerts={alerts} finish={finish} onClose={() => setAsking(false)} />}
    </>
  );
}
