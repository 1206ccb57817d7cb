/*
 * What the gateways hold now, as they tell it when asked, and releasing or deleting one of those messages.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { useRef, useState } from 'preact/hooks';
import { type Act, acts, ConfirmHeld, senderName } from '../casebook/held_act';
import { FieldValue } from '../casebook/observable';
import { useRestEntries } from '../casebook/remedy';
import { Button, Field } from '../show/controls';
import { DangerLine } from '../show/danger';
import { Foreign, plain } from '../show/foreign';
import { attempt } from '../show/notice';
import { rangeOf } from '../show/range';
import { route } from '../show/route';
import { Moment } from '../show/time';
import { call } from '../wire/call';
import type { QuarantineMessage, QuarantineMessages, QuarantineSearch } from '../wire/types';
import { outcomeText } from '../words/trouble';
import { number, t, word } from '../words/words';

interface Picked {
  act: Act;
  message: QuarantineMessage;
}

function Recipients({ of }: { of: QuarantineMessage }) {
  const others = (of.recipient_count ?? 0) - 1;
  return (
    <>
      <Foreign text={of.recipients?.[0]} />
      {others > 0 && <span class="dim"> +{number(others)}</span>}
    </>
  );
}

function Messages({ messages, pick }: { messages: QuarantineMessage[]; pick: (picked: Picked) => void }) {
  return (
    <table class="fixed slim">
      <thead>
        <tr>
          <th class="w-l">{t('time')}</th>
          <th>{t('subject')}</th>
          <th>{senderName(messages[0])}</th>
          <th>{t('to')}</th>
          <th class="w-l">{t('appliance')}</th>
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
            <td class="cut lead">
              <Foreign text={message.subject} />
              <DangerLine of={message.danger} />
            </td>
            <td class="cut">
              <FieldValue field="sender" value={message.sender} />
            </td>
            <td class="cut" data-label="→">
              <Recipients of={message} />
            </td>
            <td class="cut">
              {plain(message.appliance)}
              {message.gateway && <span class="dim"> ({plain(message.gateway)})</span>}
            </td>
            <td class="num trail">
              {acts.map(act => (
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

function Found({ found, pick }: { found: QuarantineMessages; pick: (picked: Picked) => void }) {
  const { messages = [], faults = [] } = found;
  return (
    <>
      {faults.map(fault => (
        <p class="foot danger" role="alert">
          {t('held_unread', { appliance: plain(fault.module), what: outcomeText(fault.what, fault.what_coded) })}
        </p>
      ))}
      {messages.length > 0 && <Messages messages={messages} pick={pick} />}
      {messages.length + faults.length === 0 && <p class="none">{t('held_nothing_found')}</p>}
      {found.more && <p class="foot dim">{t('held_more')}</p>}
    </>
  );
}

/* Each search logs in to all gateways, so none is made until somebody asks. */
export function HeldNow({ known }: { known: string[] }) {
  const gateways = useRestEntries().map(entry => entry.name);
  const { quarantine = 'Policy', recipient = '' } = route.value.query;
  const [form, setForm] = useState({ quarantine, sender: '', recipient });
  const [shown, setShown] = useState<{ search: QuarantineSearch; found: QuarantineMessages } | null>(null);
  const [picked, pick] = useState<Picked | null>(null);
  const [isAsking, setAsking] = useState(false);
  const heading = useRef<HTMLHeadingElement>(null);
  const turn = useRef(0); /* Answers can overtake each other. */
  const ask = async (search: QuarantineSearch) => {
    const own = ++turn.current;
    setShown(null);
    setAsking(true);
    await attempt(async () => {
      const found = await call('quarantine.search', search, { reads: true });
      setShown(before => (own === turn.current ? { search, found } : before));
    });
    setAsking(before => before && own !== turn.current);
  };
  const names = [...new Set(['Policy', 'Virus', 'Outbreak', 'Spam', ...known])];
  const field = (key: keyof typeof form, name: string) => (
    <Field
      name={name}
      value={form[key]}
      onValue={value => setForm({ ...form, [key]: value })}
      {...(key === 'quarantine' ? { required: true, offers: names } : {})}
    />
  );
  if (gateways.length === 0) {
    return null;
  }
  return (
    <section class="panel" aria-label={t('held_now')}>
      <header>
        <h2 ref={heading} tabIndex={-1}>
          {t('held_now')}
        </h2>
        <span class="dim" role="status">
          {isAsking && t('held_asking', { appliance: plain(gateways.join(', ')) })}
        </span>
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
      {shown && !shown.search.since && !shown.found.more && <p class="foot dim">{t('held_30_days')}</p>}
      {shown && picked && (
        <ConfirmHeld
          act={picked.act}
          message={picked.message}
          isSure
          search={shown.search}
          done={() => {
            pick(null);
            void ask(shown.search);
            setTimeout(() => heading.current?.focus()); /* The button that had the focus goes with its row. */
          }}
          onClose={() => pick(null)}
        />
      )}
    </section>
  );
}
