/*
 * The help desk's question: From, To and When. While a name is typed, its addresses are suggested.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { useEffect, useId, useState } from 'preact/hooks';
import { useSideReply } from '../live/reply';
import { Button, Field, Select } from '../show/controls';
import { Foreign } from '../show/foreign';
import type { DeliverySearch, PersonName } from '../wire/types';
import { t } from '../words/words';
import { anyOfLines } from './search_key';

/* Each look-up is a line of the access log, so it waits for a pause in the typing. */
const PAUSE_MS = 400;
const SUGGESTED_MAX = 6;
const NAME_BEFORE_ADDRESS = /^[^:：@<\r\n]+(?=<\S+@\S+>)/gm;

const whens = ['any_time', 'desk_today', 'yesterday', 'last_168', 'last_720', 'desk_on_day'] as const;

export interface Question {
  from: string;
  to: string;
  id: string;
  when: (typeof whens)[number];
  day: string;
}

export const noQuestion: Question = { from: '', to: '', id: '', when: 'any_time', day: '' };

/* Days are those of the browser's calendar. */
function periodOf({ when, day }: Question): DeliverySearch {
  const base = when === 'desk_on_day' && day ? new Date(`${day}T12:00`) : new Date(Date.now());
  const midnight = (days: number, ms = 0) =>
    new Date(+new Date(base.getFullYear(), base.getMonth(), base.getDate() + days) + ms).toISOString();
  return {
    any_time: {},
    desk_today: { since: midnight(0) },
    yesterday: { since: midnight(-1), until: midnight(0, -1) },
    last_168: { since: midnight(-7) },
    last_720: { since: midnight(-30) },
    desk_on_day: { since: midnight(0), until: midnight(1, -1) },
  }[when];
}

export function searchOf(question: Question): DeliverySearch {
  const id = question.id.replace(/^\s*message[-_]id:/i, '').trim();
  return { from: question.from, to: question.to, text: id && `message_id:${id}`, ...periodOf(question) };
}

export function Addresses({ of, choose }: { of: string[]; choose: (address: string) => void }) {
  return of.length > 0 ? (
    <ul class="desk-addresses" aria-label={t('desk_suggested')}>
      {of.map(address => (
        <li key={address}>
          <Button onPress={() => choose(address)}>
            <Foreign text={address} max={330} />
          </Button>
        </li>
      ))}
    </ul>
  ) : null;
}

function Suggested({ person, choose }: { person: PersonName; choose: (address: string) => void }) {
  const [isDue, setDue] = useState(false);
  useEffect(() => {
    const timer = setTimeout(() => setDue(true), PAUSE_MS);
    return () => clearTimeout(timer);
  }, []);
  const { addresses = [] } = useSideReply('delivery.addresses', isDue ? person : null).value ?? {};
  return <Addresses of={addresses.slice(0, SUGGESTED_MAX)} choose={choose} />;
}

/* A field drops the line ends of a pasted list. */
function pasteList(event: ClipboardEvent): void {
  const input = event.target;
  const list = anyOfLines(event.clipboardData?.getData('text').replace(NAME_BEFORE_ADDRESS, '') ?? '');
  if (list && input instanceof HTMLInputElement) {
    event.preventDefault();
    input.setRangeText(list, input.selectionStart ?? 0, input.selectionEnd ?? 0, 'end');
    input.dispatchEvent(new Event('input'));
  }
}

interface FormProps {
  question: Question;
  /* The last search. Its answer offers the addresses itself. */
  asked: DeliverySearch | null;
  change: (part: Partial<Question>) => void;
  submit: () => void;
  choose: (field: 'from' | 'to', address: string) => void;
}

export function QuestionForm({ question, asked, change, submit, choose }: FormProps) {
  const dayId = useId();
  const isEmpty = !`${question.from}${question.to}${question.id}`.trim();
  const to = question.to.match(/[^\s<]+@[^\s>]+/)?.[0];
  const person = (field: 'from' | 'to') => {
    const name = question[field].trim();
    return (
      <div id={`desk-${field}`}>
        <Field
          name={t(field)}
          help={t(field === 'from' ? 'desk_from_help' : 'desk_help')}
          value={question[field]}
          onValue={value => change({ [field]: value })}
          required={isEmpty && field === 'to'}
          autofocus={field === 'from'}
          spellcheck={false}
        />
        {/^[^@*]{2,}$/.test(name) && asked?.[field] !== question[field] && (
          <Suggested
            key={`${name} ${to}`}
            person={{ name, recipients: field === 'to', to: field === 'from' ? (to ?? '') : '' }}
            choose={address => choose(field, address)}
          />
        )}
      </div>
    );
  };
  const send = (event: Event) => {
    event.preventDefault();
    submit();
  };
  return (
    <search>
      <form class="desk-form" onSubmit={send} onPaste={pasteList}>
        {person('from')}
        {person('to')}
        <div>
          <Select
            name={t('desk_when')}
            value={question.when}
            onValue={when => change({ when: when as Question['when'] })}
            choices={whens.map(when => [when, t(when)])}
          />
          {question.when === 'desk_on_day' && (
            <>
              <label class="unseen" for={dayId}>
                {t('desk_on_day')}
              </label>
              <input
                id={dayId}
                type="date"
                min="1971-01-01"
                max="2999-12-31"
                required
                value={question.day}
                onInput={event => change({ day: event.currentTarget.value })}
              />
            </>
          )}
        </div>
        <Button submit kind="primary">
          {t('desk_find')}
        </Button>
        <details onToggle={event => event.currentTarget.open || change({ id: '' })}>
          <summary class="dim">{t('desk_by_id')}</summary>
          <Field name={t('key_message_id')} value={question.id} onValue={id => change({ id })} spellcheck={false} />
        </details>
      </form>
    </search>
  );
}
