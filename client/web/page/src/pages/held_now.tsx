/*
 * What the gateways hold now, as they tell it when asked, and releasing or deleting one of those messages.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { useState } from 'preact/hooks';
import { PivotButton } from '../casebook/observable';
import { actionName, ReasonField, useGateways } from '../casebook/remedy';
import { Button, Dialog, Field } from '../show/controls';
import { Foreign, plain } from '../show/foreign';
import { attempt, tell } from '../show/notice';
import { rangeOf } from '../show/range';
import { Moment } from '../show/time';
import { call } from '../wire/call';
import type { HeldMessage, HeldMessages, HeldSearch } from '../wire/types';
import { number, t, word } from '../words/words';

type Act = 'release' | 'delete';

interface Picked {
  act: Act;
  message: HeldMessage;
}

function Recipients({ of }: { of: HeldMessage }) {
  const others = (of.recipient_count ?? 0) - 1;
  return (
    <>
      <Foreign text={of.recipients?.[0]} />
      {others > 0 && <span class="dim"> +{number(others)}</span>}
    </>
  );
}

function Confirm(props: Picked & { search: HeldSearch; done: () => void; onClose: () => void }) {
  const { act, message, search } = props;
  const [reason, setReason] = useState('');
  const send = async () => {
    const { appliance, id, generation } = message;
    const answer = await call(`quarantine.${act}`, { search: { ...search, appliance }, id, generation, reason });
    const bad = answer.state !== 'done';
    tell({ text: `${actionName(answer)} – ${word('action', answer.state)}`, helps: answer.error ?? '', bad });
    props.done();
  };
  return (
    <Dialog
      title={word('remedy', act)}
      ok={word('held', act)}
      does={`quarantine.${act}`}
      danger={act === 'delete'}
      onOk={send}
      onClose={props.onClose}
    >
      <dl class="kv tight">
        <dt>{t('from')}</dt>
        <dd>
          <Foreign text={message.sender} max={255} />
        </dd>
        <dt>{t('to')}</dt>
        <dd>
          <Recipients of={message} />
        </dd>
        <dt>{t('subject')}</dt>
        <dd>
          <Foreign text={message.subject} max={255} />
        </dd>
        <dt>{t('appliance')}</dt>
        <dd>{plain(`${message.appliance}: ${message.quarantines || search.quarantine}`, 255)}</dd>
      </dl>
      <p>{word('held_warn', act)}</p>
      <ReasonField value={reason} onValue={setReason} />
    </Dialog>
  );
}

function Messages({ messages, pick }: { messages: HeldMessage[]; pick: (picked: Picked) => void }) {
  return (
    <table class="fixed slim">
      <thead>
        <tr>
          <th class="w-l">{t('time')}</th>
          <th class="w-l">{t('appliance')}</th>
          <th>{t('from')}</th>
          <th>{t('to')}</th>
          <th>{t('subject')}</th>
          <th class="w-20">
            <span class="unseen">{t('respond')}</span>
          </th>
        </tr>
      </thead>
      <tbody>
        {messages.map(message => (
          <tr key={`${message.appliance} ${message.id}`}>
            <td>
              <Moment at={message.at} />
            </td>
            <td class="cut">{plain(message.appliance)}</td>
            <td>
              <div class="obs">
                <span class="val">
                  <Foreign text={message.sender} />
                </span>
                {message.sender?.includes('@') && <PivotButton of={{ type: 'email', value: message.sender }} />}
              </div>
            </td>
            <td class="cut">
              <Recipients of={message} />
            </td>
            <td class="cut">
              <Foreign text={message.subject} />
            </td>
            <td class="num">
              {(['release', 'delete'] as const).map(act => (
                <Button kind="quiet" does={`quarantine.${act}`} onPress={() => pick({ act, message })}>
                  {word('held', act)} …
                </Button>
              ))}
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}

function Found({ found, pick }: { found: HeldMessages; pick: (picked: Picked) => void }) {
  const { messages = [], faults = [] } = found;
  return (
    <>
      {faults.map(fault => (
        <p class="foot danger" role="alert">
          {t('held_unread', { appliance: plain(fault.module), what: plain(fault.what, 255) })}
        </p>
      ))}
      {messages.length > 0 && <Messages messages={messages} pick={pick} />}
      {messages.length + faults.length === 0 && <p class="none">{t('held_nothing_found')}</p>}
      {found.more && <p class="foot dim">{t('held_more')}</p>}
    </>
  );
}

/* Each search logs in to all gateways, so none is made until somebody asks. */
export function HeldNow() {
  const gateways = useGateways();
  const [form, setForm] = useState({ quarantine: 'Policy', sender: '', recipient: '' });
  const [shown, setShown] = useState<{ search: HeldSearch; found: HeldMessages } | null>(null);
  const [picked, pick] = useState<Picked | null>(null);
  const ask = (search: HeldSearch) =>
    attempt(async () => {
      setShown(null);
      setShown({ search, found: await call('quarantine.search', search, { reads: true }) });
    });
  const field = (key: keyof typeof form, name: string) => (
    <Field
      name={name}
      value={form[key]}
      onValue={value => setForm({ ...form, [key]: value })}
      required={key === 'quarantine'}
    />
  );
  if (gateways.length === 0) {
    return null;
  }
  return (
    <section class="panel" aria-label={t('held_now')}>
      <header>
        <h2>{t('held_now')}</h2>
      </header>
      <form
        class="body row end wrap"
        onSubmit={event => {
          event.preventDefault();
          const range = rangeOf();
          void ask({ ...form, ...(range ? { since: range.from, until: range.until } : {}) });
        }}
      >
        {field('quarantine', t('held_which'))}
        {field('sender', t('held_sender'))}
        {field('recipient', t('held_recipient'))}
        <Button submit icon="search">
          {t('held_ask')}
        </Button>
      </form>
      {shown && <Found found={shown.found} pick={pick} />}
      {shown && !shown.search.since && <p class="foot dim">{t('held_30_days')}</p>}
      {shown && picked && (
        <Confirm
          {...picked}
          search={shown.search}
          done={() => {
            pick(null);
            void ask(shown.search);
          }}
          onClose={() => pick(null)}
        />
      )}
    </section>
  );
}
