/*
 * The whole page of the role helpdesk: one search box, and what happened to each message.
 *
 * SPDX-License-Identifier: Apache-2.0
 */

import { useState } from 'preact/hooks';
import { useReply } from '../live/reply';
import { Button, Field } from '../show/controls';
import { Foreign } from '../show/foreign';
import { Brand } from '../show/icon';
import { NoteList } from '../show/note_list';
import { Moment } from '../show/time';
import type { Deliveries, DeliveryResult, MailDelivery, Time } from '../wire/types';
import { t, word } from '../words/words';
import { NoticeLine, Person } from './frame';
import { Failed } from './freshness';
import { sentenceOf, whyOf } from './result_text';
import { anyOfLines } from './search_key';
import { PasswordDialog } from './sign_in';

/* Status codes of RFC 3463 that a caller can do something about. */
const codes = [
  [/5\.1\.1$/, 'desk_code_unknown'],
  [/[45]\.2\.2$/, 'desk_code_full'],
  [/5\.(2\.3|3\.4)$/, 'desk_code_large'],
] as const;

function reasonOf({ cause, name, quarantine, code }: DeliveryResult): string {
  const sentence = codes.find(([pattern]) => pattern.test(code))?.[1] ?? 'desk_code';
  return whyOf({ cause, name, quarantine }) || (code && t(sentence, { code }));
}

function Message({ message }: { message: MailDelivery }) {
  return (
    <li class="desk-message">
      <p>
        <b>
          <Moment at={message.at} />
        </b>{' '}
        {message.sender ? <Foreign text={message.sender} /> : t('desk_no_sender')}
        {' → '}
        <Foreign text={message.recipients.join(', ')} />{' '}
        {message.findings.map(one => [<span class="tag">{word('finding', one)}</span>, ' '])}
      </p>
      <div class="answer">
        {message.results.map(result => (
          <p>{sentenceOf(result, reasonOf(result), result.recipients.length)}</p>
        ))}
      </div>
      <p class="dim">
        <Foreign
          text={[message.from, message.message_id, message.serial, message.mid && `MID ${message.mid}`]
            .filter(Boolean)
            .join(' · ')}
          max={600}
        />
      </p>
    </li>
  );
}

interface Position {
  before_sequence?: number;
  before_time?: Time;
}

function Found({ found, goBack }: { found: Deliveries; goBack: (position: Position) => void }) {
  const older = { before_sequence: found.next ?? 0, before_time: found.next_time ?? null };
  const mayLack = found.notes?.some(note => note.incomplete);
  return (
    <>
      <NoteList notes={found.notes} />
      <ul>
        {found.messages.map(message => (
          <Message message={message} />
        ))}
      </ul>
      {found.messages.length === 0 && !mayLack && <p class="none">{t('desk_none')}</p>}
      {found.more && <Button onPress={() => goBack(older)}>{t('desk_older')}</Button>}
    </>
  );
}

const NAME_BEFORE_ADDRESS = /^[^:：@<\r\n]+(?=<\S+@\S+>)/gm;

export function HelpdeskPage() {
  const [text, setText] = useState('');
  const [asked, ask] = useState<({ text: string } & Position) | null>(null);
  const reply = useReply('delivery.search', asked);
  const submit = (event: Event) => {
    event.preventDefault();
    if (asked?.text === text && !asked.before_sequence) {
      void reply.again();
    } else {
      ask({ text });
    }
  };
  const paste = (event: ClipboardEvent) => {
    const input = event.target;
    const list = anyOfLines(event.clipboardData?.getData('text').replace(NAME_BEFORE_ADDRESS, '') ?? '');
    if (list && input instanceof HTMLInputElement) {
      event.preventDefault();
      input.setRangeText(list, input.selectionStart ?? 0, input.selectionEnd ?? 0, 'end');
      setText(input.value);
    }
  };
  return (
    <>
      <header class="top">
        <span class="brand">
          <Brand />
          <b>muster</b>
        </span>
        <div class="sp" />
        <Person />
      </header>
      <main class="desk">
        <h1>{t('desk_title')}</h1>
        <search>
          <form onSubmit={submit} onPaste={paste}>
            <Field
              name={t('desk_box')}
              help={t('desk_help')}
              value={text}
              onValue={setText}
              required
              autofocus
              spellcheck={false}
            />
            <Button submit kind="primary">
              {t('desk_find')}
            </Button>
          </form>
        </search>
        <Failed reply={reply} />
        {asked && reply.value && <Found found={reply.value} goBack={older => ask({ text: asked.text, ...older })} />}
      </main>
      <NoticeLine />
      <PasswordDialog />
    </>
  );
}
