/*
 * What happened to a message or a web request, and why: one sentence for the recipients who share an outcome.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { Foreign, plain } from '../show/foreign';
import { Icon } from '../show/icon';
import { address } from '../show/route';
import type { DeliveryAction, MessageRecord, RecordResult, StoredRecord } from '../wire/types';
import { actorName } from '../words/audit_text';
import { codedText, isJapanese } from '../words/coded';
import { parts, sentenceFor, t, word } from '../words/words';

const RECIPIENTS_SHOWN = 3;
const ADDRESS_SIZE_MAX = 330;

/* The cause in words, else the log's own; empty if there are none. */
export function whyOf({
  cause = '',
  name = '',
  quarantine = '',
  reason = '',
  response = '',
}: Partial<RecordResult>): string {
  if (cause === 'filter') {
    return t('why_filter', { name: plain(name, 80) });
  }
  if (reason) {
    return codedText({ code: 'undelivered_because', values: [{ name: 'reason', text: reason }] });
  }
  if (!sentenceFor('cause', cause)) {
    return response && t('why_logged', { text: plain(response, 300) });
  }
  const about = ['released', 'deleted', 'expired'].includes(cause) ? quarantine : name;
  return about ? t('why_named', { why: word('cause', cause), name: plain(about, 80) }) : word('cause', cause);
}

/* The help desk's results have these fields, too. */
type Told = Pick<RecordResult, 'disposition' | 'recipients' | 'unlisted' | 'cause' | 'quarantine'> & {
  action?: DeliveryAction | null;
  central?: boolean;
  reason?: string;
  state?: string;
  aliases?: string[];
  disarmed?: string;
};

/* Who has released or deleted the message with muster, and when. */
export function actionText({ action, quarantine, by, at, case: id }: DeliveryAction): string {
  const texts = Object.entries({ action, quarantine, by: actorName(by), case: id });
  return codedText({
    code: id ? 'message_acted_in_case' : 'message_acted',
    values: [...texts.map(([name, text]) => ({ name, text })), { name: 'at', at }],
  });
}

const isCausedByAction = ({ action, cause }: Told) => Boolean(cause) && cause === action?.action;

/* The word for muster's own action, if that is the last thing known of these recipients. */
export function actedWord(result: Told): 'deleted' | 'released' | undefined {
  const words = { dropped: 'deleted', finished: 'released' } as const;
  return isCausedByAction(result) ? words[result.disposition as keyof typeof words] : undefined;
}

function Who({ result: { recipients = [], unlisted = 0 }, max }: { result: Told; max: number }) {
  const more = Math.max(recipients.length - max, 0) + unlisted;
  return (
    <b title={more > 0 ? plain(recipients.join(', '), 4000) : undefined}>
      <Foreign text={recipients.slice(0, max).join(', ')} max={max * ADDRESS_SIZE_MAX} />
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

/* The states that the disposition would misname. */
const ownStates = ['maybe_held', 'maybe_expired', 'handed_on'] as const;
export const ownState = ({ state }: Told) => ownStates.find(one => one === state);

const said = (code: string, name: string, text: string) => codedText({ code, values: [{ name, text }] });

/* It names up to `max` recipients. What happened later belongs into the sentence itself, in place of `why`. */
function outcomeSentence(result: Told, why: string, max: number, kind: 'web' | 'outcome') {
  const { cause, recipients = [] } = result;
  const disposition = result.state === 'unknown' && result.disposition === 'split' ? 'finished' : result.disposition;
  const state = ownState(result);
  const quarantine = plain(result.quarantine ?? '', 80);
  const who = recipients.length > 0 && <Who result={result} max={max} />;
  if (state) {
    return parts('result_alone', { what: who ? parts(`result_${state}`, { who }) : t(`outcome_${state}`) });
  }
  if (who && cause === 'removed') {
    return parts('result_alone', { what: parts('result_removed', { who }) });
  }
  if (who && cause === 'expired' && quarantine) {
    return parts('result_alone', { what: parts('result_expired', { who, quarantine }) });
  }
  const known = who && (actedWord(result) ?? told.find(one => one === disposition));
  let what: preact.ComponentChildren = known ? parts(`result_${known}`, { who }) : word(kind, disposition);
  if (known === 'quarantined' && quarantine) {
    what = parts('result_held_in', { who, quarantine });
  }
  if (known === 'pending' && result.reason) {
    what = parts('result_delayed', { who });
  }
  return why ? parts('result_why', { what, why }) : parts('result_alone', { what });
}

export function sentenceOf(result: Told, why: string, max: number, kind: 'web' | 'outcome' = 'outcome') {
  return (
    <>
      {outcomeSentence(result, isCausedByAction(result) ? '' : why, max, kind)}
      {result.disarmed && ` ${said('message_disarmed', 'what', result.disarmed)}`}
      {result.aliases?.[0] && ` ${said('message_aliases', 'addresses', plain(result.aliases.join(', '), 600))}`}
      {result.state === 'maybe_held'
        ? ` ${codedText({ code: 'message_maybe_held' })}`
        : result.action?.at && ` ${actionText(result.action)}`}
      {result.central && <span class="dim"> {codedText({ code: 'message_held_centrally' })}</span>}
    </>
  );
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

const threats = ['virus', 'malware', 'phishing', 'outbreak', 'link'];

/* Verdicts quote what a sender chooses, so these match a whole verdict or its beginning. */
const NO_SPAM = /^(\w+ spam|anti-spam:|Brightmail) negative\s*$/i;
const NO_VIRUS = /^(antivirus|anti-virus:) negative\s*$/i;
const UNKNOWN_FILE = /^(AMP: |AMP file reputation verdict ?: )?(FILE |VERDICT )?UNKNOWN\b/;

/* "None found" needs a scanner that has said so, and no finding that speaks against it. */
function scanText(verdicts: string[], findings: string[], files: number): string {
  const says = (pattern: RegExp) => verdicts.some(one => pattern.test(one));
  const isHarmless = !findings.some(one => [...threats, 'spam', 'suspect', 'unscanned', 'unclear'].includes(one));
  const absent = [says(NO_SPAM) && 'spam', says(NO_VIRUS) && 'virus'].filter(Boolean).join('_');
  return [
    isHarmless && absent && word('scan_no', absent),
    findings.length > 0 &&
      t('scan_found', { what: findings.map(one => word('finding', one)).join(isJapanese() ? '、' : ', ') }),
    isHarmless && says(UNKNOWN_FILE) && t('scan_unknown_file', { n: files }),
  ]
    .filter(Boolean)
    .join(' ');
}

/* The warning about a message that this case has contained. */
export function Contained({ id, children }: { id: string | undefined; children?: preact.ComponentChildren }) {
  return id ? (
    <p class="note bad">
      <Icon name="warn" />
      <span>
        <b>{said('message_contained', 'case', id)}</b> {children}
      </span>
    </p>
  ) : null;
}

export function Results({ of, children }: { of: StoredRecord; children?: preact.ComponentChildren }) {
  const { record, results = [], findings = [] } = of;
  const scanned = scanText(record.verdicts ?? [], findings, record.attachments?.length ?? 0);
  const outcomes = record.direction === 'file' ? [] : results;
  if (!scanned && outcomes.length === 0) {
    return null;
  }
  return (
    <div class="answer">
      {scanned && <p>{scanned}</p>}
      {outcomes.map(result => {
        /* The log's words for a hold or a proxy's decision only repeat the outcome. */
        const isRepeated = record.direction === 'web' || /^quarantined to "[^"]*"$/.test(result.response);
        const why = whyOf(isRepeated ? { ...result, response: '' } : result);
        return (
          <p>
            {sentenceOf(result, why, RECIPIENTS_SHOWN, record.direction === 'web' ? 'web' : 'outcome')}
            {result.disposition === 'split' && <Copies record={record} />}
          </p>
        );
      })}
      {children}
    </div>
  );
}

/* For whoever is about to release or delete a message. */
export function HeldFindings({ findings = [], quarantine }: { findings: string[] | undefined; quarantine: string }) {
  const text = `${t('held_in_quarantine', { name: plain(quarantine, 80) })} ${scanText([], findings, 0)}`;
  return findings.some(one => threats.includes(one)) ? (
    <p class="note bad" role="alert">
      <Icon name="warn" />
      <span>
        <b>{t('held_threat')}</b> {text}
      </span>
    </p>
  ) : (
    <p>{text}</p>
  );
}

/* Its case, or the worst that the scanners found. More would leave no room for the subject beside it. */
export function Findings({ of: { findings = [], case: id } }: { of: StoredRecord }) {
  if (id) {
    return (
      <>
        <span class="tag bad">{`${t('case')} ${id}`}</span>{' '}
      </>
    );
  }
  const worst = [...threats, 'spam', 'suspect', ...findings].find(one => findings.includes(one));
  return worst ? (
    <>
      <span
        class={`tag ${threats.includes(worst) ? 'warn' : ''}`}
        title={findings.map(one => word('finding', one)).join(', ')}
      >
        {word('finding', worst)}
      </span>{' '}
    </>
  ) : null;
}
