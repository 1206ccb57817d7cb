/*
 * The whole page of the role helpdesk: what happened to each message, and to the requests for a release.
 *
 * SPDX-License-Identifier: Apache-2.0
 */

import { useEffect, useState } from 'preact/hooks';
import { isSame } from '../casebook/holds';
import { useReply } from '../live/reply';
import { Button } from '../show/controls';
import { Danger, DangerLine } from '../show/danger';
import { Foreign, plain } from '../show/foreign';
import { HelpLink } from '../show/help';
import { Brand } from '../show/icon';
import { LookalikeNotes } from '../show/lookalike';
import { NoteList } from '../show/note_list';
import { Moment } from '../show/time';
import type { Deliveries, DeliveryResult, DeliverySearch, MailDelivery, Release } from '../wire/types';
import { t, word } from '../words/words';
import { NoticeLine, Person } from './frame';
import { Failed } from './freshness';
import { Addresses, noQuestion, type Question, QuestionForm, searchOf } from './helpdesk_form';
import { AskButton, RequestState, RequestStep } from './release_request';
import { ResultTime, sentenceOf, whyOf } from './result_text';
import { EnrolmentDialog } from './second_factor';
import { PasswordDialog } from './sign_in';

/* The help desk gets no events, so the page asks again while a request waits. It stops when nobody uses it, so that
 * the session can end. */
const POLL_MS = 5000;
const POLL_COUNT = 120;
const DONE_SHOWN = 10;

/* With the status code, which the other side's postmaster will ask for. */
function reasonOf({ cause, reason, why: said, code }: DeliveryResult): string {
  const why = cause || reason ? whyOf(said) : '';
  if (!code) {
    return why;
  }
  return why ? t('why_named', { why, name: code }) : t('desk_code', { code });
}

/* A node of an earlier release gives no state. */
const mayBeReleased = ({ state, disposition }: DeliveryResult) =>
  ['held', 'maybe_held', 'quarantined'].includes(state || disposition);

/* The page says these in their places. */
const toldNotes = ['person_unsure', 'person_unknown', 'holds_maybe_expired', 'holds_unsure'];

function Reason({ of: { reason } }: { of: Release }) {
  return reason ? (
    <>
      <br />
      <q>
        <Foreign text={reason} max={256} />
      </q>
    </>
  ) : null;
}

function Message({ message, requests, wanted }: { message: MailDelivery; requests: Release[]; wanted: string }) {
  const held = message.results.flatMap(one => (mayBeReleased(one) ? one.recipients : []));
  const standing = requests.filter(
    ({ serial, mid, at, state = '' }) =>
      serial === message.serial && mid === message.mid && at === message.at && ['waiting', 'declined'].includes(state),
  );
  const name = message.mid ? `${message.serial}:${message.mid}` : message.serial;
  const unasked = held.filter(to => !standing.some(one => isSame(one.recipient, to)));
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
      <Danger of={message.danger} />
      <LookalikeNotes of={message.lookalikes} />
      <div class="answer">
        {message.results.map(result => (
          <p>
            {sentenceOf(result, reasonOf(result), result.recipients.length)}
            <ResultTime at={result.at} arrival={message.at} />
          </p>
        ))}
        {standing.map(one => (
          <p role="status">
            <RequestState of={one} /> {held.length > 1 && <Foreign text={one.recipient} />} <RequestStep of={one} />
            <Reason of={one} />
          </p>
        ))}
      </div>
      {!message.barred && <AskButton message={message} recipients={unasked} wanted={wanted} />}
      <p class="dim">
        <Foreign text={[message.from, message.message_id, name].filter(Boolean).join(' · ')} max={600} />
      </p>
    </li>
  );
}

interface FoundProps {
  found: Deliveries;
  asked: DeliverySearch;
  requests: Release[];
  ask: (search: DeliverySearch) => void;
  choose: (field: 'from' | 'to', address: string) => void;
}

function Found({ found, asked, requests, ask, choose }: FoundProps) {
  const { names = [], notes = [], messages } = found;
  const older = { ...asked, before_sequence: found.next ?? 0, before_time: found.next_time ?? null };
  /* The pages before this one. */
  const [newer, setNewer] = useState<DeliverySearch[]>([]);
  const before = asked.before_sequence ? newer : [];
  const turn = (to: DeliverySearch, pages: DeliverySearch[]) => {
    setNewer(pages);
    ask(to);
    scrollTo(0, 0);
  };
  const back = before.at(-1);
  const wanted = asked.to?.trim() ?? '';
  /* Companies send from other addresses than the one that people know. */
  const domain = messages.length === 0 && asked.from?.match(/^[^@]+@([^@\s>]+)>?\s*$/)?.[1];
  /* A company's name is looked for only once the recipient is known. */
  const awaitsTo = names.some(one => one.field === 'to' && !one.sure);
  return (
    <>
      {names.map(({ field, addresses = [], sure }) => {
        const side = field === 'to' ? 'to' : 'from';
        return (
          !sure &&
          !(awaitsTo && side === 'from' && addresses.length === 0) && (
            <div role="status">
              <p>{t(addresses.length > 0 ? 'desk_which' : 'desk_unknown', { name: plain(asked[side] ?? '') })}</p>
              {!wanted && <p>{t('desk_company')}</p>}
              <Addresses of={addresses} choose={address => choose(side, address)} />
            </div>
          )
        );
      })}
      <NoteList notes={notes.filter(note => !toldNotes.includes(note.code))} />
      <ul>
        {messages.map(message => (
          <Message
            key={`${message.serial} ${message.mid} ${message.at}`}
            message={message}
            requests={requests}
            wanted={wanted}
          />
        ))}
      </ul>
      {messages.length === 0 && !notes.some(note => note.incomplete) && <p class="none">{t('desk_none')}</p>}
      {domain && <Button onPress={() => choose('from', domain)}>{t('desk_domain', { name: plain(domain) })}</Button>}
      {back && <Button onPress={() => turn(back, before.slice(0, -1))}>{t('desk_newer')}</Button>}{' '}
      {found.more && <Button onPress={() => turn(older, [...before, asked])}>{t('desk_older')}</Button>}
    </>
  );
}

function Requests({ of }: { of: Release[] }) {
  const shown = [...of.filter(one => !one.done), ...of.filter(one => one.done).slice(0, DONE_SHOWN)];
  return (
    <section class="panel" aria-label={t('request_list')}>
      <header>
        <h2>{t('request_list')}</h2>
      </header>
      <table class="slim">
        <tbody>
          {shown.map(one => (
            <tr key={one.alert}>
              <td class="lead">
                <Foreign text={one.recipient} />
                <br />
                <span class="dim">{t('from')}</span> {one.sender ? <Foreign text={one.sender} /> : t('desk_no_sender')}
                <DangerLine of={one.danger} />
                <Reason of={one} />
              </td>
              <td class="trail">
                <RequestState of={one} />
              </td>
              <td class="nowrap">
                <RequestStep of={one} />
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}

export function HelpdeskPage() {
  const [question, setQuestion] = useState(noQuestion);
  const [asked, ask] = useState<DeliverySearch | null>(null);
  const reply = useReply('delivery.search', asked);
  const list = useReply('release.list', {});
  const { requests = [] } = list.value ?? {};
  const waiting = requests.flatMap(one => (one.done ? [] : one.alert)).join();
  useEffect(() => {
    let count = 0;
    const timer = setInterval(() => waiting && count++ < POLL_COUNT && list.again(), POLL_MS);
    addEventListener('focus', list.again);
    return () => {
      clearInterval(timer);
      removeEventListener('focus', list.again);
    };
  }, [Boolean(waiting), asked]);
  useEffect(() => void reply.again(), [waiting]);
  const search = (next: Question) => {
    const params = searchOf(next);
    setQuestion(next);
    ask(params);
    void list.again();
    if (JSON.stringify(params) === JSON.stringify(asked)) {
      void reply.again();
    }
  };
  const choose = (field: 'from' | 'to', address: string) => {
    search({ ...question, [field]: address });
    document.querySelector<HTMLElement>(`#desk-${field} input`)?.focus();
  };
  return (
    <>
      <header class="top">
        <span class="brand">
          <Brand />
          <b>muster</b>
        </span>
        <div class="sp" />
        <HelpLink view="helpdesk" />
        <Person />
      </header>
      <main class="desk">
        <h1>{t('desk_title')}</h1>
        <QuestionForm
          question={question}
          asked={asked}
          change={part => setQuestion(before => ({ ...before, ...part }))}
          submit={() => search(question)}
          choose={choose}
        />
        <Failed reply={reply} />
        {asked && reply.value && (
          <Found found={reply.value} asked={asked} requests={requests} ask={ask} choose={choose} />
        )}
        {requests.length > 0 && <Requests of={requests} />}
      </main>
      <NoticeLine />
      <EnrolmentDialog />
      <PasswordDialog />
    </>
  );
}
