/*
 * What happened to a message or a web request, and why: one sentence for the recipients who share an outcome.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { Foreign, plain } from '../show/foreign';
import { address } from '../show/route';
import type { MessageRecord, RecordResult, StoredRecord } from '../wire/types';
import { parts, sentenceFor, t, word } from '../words/words';

const RECIPIENTS_SHOWN = 3;

/* The cause in words, else the log's own; empty if there are none. */
export function whyOf({ cause = '', name = '', quarantine = '', response = '' }: Partial<RecordResult>): string {
  if (cause === 'filter') {
    return t('why_filter', { name: plain(name, 80) });
  }
  if (!sentenceFor('cause', cause)) {
    return response && t('why_logged', { text: plain(response, 300) });
  }
  const about = ['released', 'deleted', 'expired'].includes(cause) ? quarantine : name;
  return about ? t('why_named', { why: word('cause', cause), name: plain(about, 80) }) : word('cause', cause);
}

function Who({ recipients, unlisted }: { recipients: string[]; unlisted: number }) {
  const more = Math.max(recipients.length - RECIPIENTS_SHOWN, 0) + unlisted;
  return (
    <b title={more > 0 ? plain(recipients.join(', '), 4000) : undefined}>
      <Foreign text={recipients.slice(0, RECIPIENTS_SHOWN).join(', ')} max={1000} />
      {more > 0 && ` ${t('and_more', { n: more })}`}
    </b>
  );
}

const told = [
  'delivered',
  'quarantined',
  'pending',
  'dropped',
  'bounced',
  'rejected',
  'aborted',
  'split',
  'finished',
] as const;

function whatOf(record: MessageRecord, { disposition, recipients = [], unlisted = 0, quarantine }: RecordResult) {
  const known = told.find(one => one === disposition);
  if (!known || recipients.length === 0) {
    return word(record.direction === 'web' ? 'web' : 'outcome', disposition);
  }
  const who = <Who recipients={recipients} unlisted={unlisted} />;
  return known === 'quarantined' && quarantine
    ? parts('result_held_in', { who, quarantine: plain(quarantine, 80) })
    : parts(`result_${known}`, { who });
}

/* What happened later belongs into the sentence itself. */
function sequelOf({ cause, recipients = [], unlisted = 0, quarantine }: RecordResult) {
  const who = recipients.length > 0 && <Who recipients={recipients} unlisted={unlisted} />;
  if (who && cause === 'removed') {
    return parts('result_removed', { who });
  }
  return who && cause === 'expired' && quarantine
    ? parts('result_expired', { who, quarantine: plain(quarantine, 80) })
    : null;
}

function Copies({ record }: { record: MessageRecord }) {
  const copies = record.relations?.filter(one => ['split_into', 'rewritten_as'].includes(one.relation ?? '')) ?? [];
  return (
    <>
      {copies.map(({ mid }) => [
        ' ',
        <a href={address('messages', '', { mid: String(mid), serial: record.serial })}>MID {mid}</a>,
      ])}
    </>
  );
}

export function Results({ of: { record, results = [] } }: { of: StoredRecord }) {
  if (record.direction === 'file' || results.length === 0) {
    return null;
  }
  return (
    <div class="answer">
      {results.map(result => {
        const sequel = sequelOf(result);
        if (sequel) {
          return <p>{parts('result_alone', { what: sequel })}</p>;
        }
        const what = whatOf(record, result);
        const needsReason = record.direction !== 'web' && ['quarantined', 'dropped'].includes(result.disposition);
        const why =
          whyOf(record.direction === 'web' ? { ...result, response: '' } : result) ||
          (needsReason && t('held_no_reason'));
        return (
          <p>
            {why ? parts('result_why', { what, why }) : parts('result_alone', { what })}
            {result.disposition === 'split' && <Copies record={record} />}
          </p>
        );
      })}
    </div>
  );
}

const threats = ['virus', 'malware', 'phishing', 'outbreak', 'link'];

/* What the scanners found, threats first. */
export function Findings({ of: { findings = [] } }: { of: StoredRecord }) {
  const sorted = [...findings].sort((a, b) => Number(threats.includes(b)) - Number(threats.includes(a)));
  return (
    <span title={sorted.map(one => word('finding', one)).join(', ')}>
      {sorted.map(one => [
        <span class={`tag ${threats.includes(one) ? 'warn' : ''}`}>{word('finding', one)}</span>,
        ' ',
      ])}
    </span>
  );
}
