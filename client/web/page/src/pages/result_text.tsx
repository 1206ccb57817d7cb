/*
 * What happened to a message or a web request, and why: one sentence for the recipients who share an outcome.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { Foreign, plain } from '../show/foreign';
import { Icon } from '../show/icon';
import { arrivalOf, moment, momentBeside, whole } from '../show/time';
import type { MessageRecord, RecordResult, StoredRecord, Time } from '../wire/types';
import { actorName } from '../words/audit_text';
import { codedParts, codedText, isJapanese, type Said } from '../words/coded';
import { parts, t, word } from '../words/words';
import { messageLink } from './message_facts';

const RECIPIENTS_SHOWN = 3;
const ADDRESS_SIZE_MAX = 330;

/* The help desk's results have these fields, too. */
type Told = Pick<RecordResult, 'what' | 'remarks' | 'recipients' | 'unlisted' | 'aliases'>;

/* Empty if the node gives no reason. */
export const whyOf = (why: Said | null | undefined) => (why?.code ? codedText(why) : '');

/* The word for a result that its disposition would misname. */
export const laterWord = ({ what }: Told) =>
  ['maybe_held', 'maybe_expired', 'handed_on', 'deleted', 'released'].find(one => what?.code === `result.${one}`);

function Who({ result: { recipients = [], unlisted = 0 }, max }: { result: Told; max: number }) {
  const more = Math.max(recipients.length - max, 0) + unlisted;
  return (
    <b title={more > 0 ? plain(recipients.join(', '), 4000) : undefined}>
      <Foreign text={recipients.slice(0, max).join(', ')} max={max * ADDRESS_SIZE_MAX} />
      {more > 0 && ` ${t('and_more', { n: more })}`}
    </b>
  );
}

/* It names up to `max` recipients. */
export function sentenceOf(result: Told, why: string, max: number) {
  const shown: Record<string, (text: string) => preact.ComponentChildren> = {
    who: () => <Who result={result} max={max} />,
    addresses: () => plain(result.aliases.join(', '), 600),
    by: text => plain(actorName(text)),
  };
  const worded = (said: Said) => codedParts(said, (name, text) => shown[name]?.(text));
  const what = worded(result.what ?? {});
  return (
    <>
      {why ? parts('result_why', { what, why }) : parts('result_alone', { what })}
      {result.remarks?.map(remark => [' ', worded(remark)])}
    </>
  );
}

/* When a result came about, if that reads otherwise than the email's arrival. */
export function ResultTime({ at, arrival }: { at: Time | undefined; arrival: Time | undefined }) {
  return at && arrival && moment(at) !== moment(arrival) ? (
    <>
      {' '}
      <time class="dim" dateTime={at} title={whole(at)}>
        {momentBeside(at, arrival)}
      </time>
    </>
  ) : null;
}

function Copies({ record }: { record: MessageRecord }) {
  const copies =
    record.relations?.filter(one => ['split_into', 'rewritten_as', 'handed_to'].includes(one.relation ?? '')) ?? [];
  return (
    <>{copies.map(({ mid, serial }) => [' ', <a href={messageLink(mid, serial || record.serial)}>MID {mid}</a>])}</>
  );
}

function scanText(said: Said, findings: string[]) {
  return codedParts(said, () => findings.map(one => word('finding', one)).join(isJapanese() ? '、' : ', '));
}

/* The warning about a message that this case has contained. */
export function Contained({ id, children }: { id: string | undefined; children?: preact.ComponentChildren }) {
  return id ? (
    <p class="note bad">
      <Icon name="warn" />
      <span>
        <b>{codedText({ code: 'message_contained', values: [{ name: 'case', text: id }] })}</b> {children}
      </span>
    </p>
  ) : null;
}

export function Results({ of, children }: { of: StoredRecord; children?: preact.ComponentChildren }) {
  const { record, results = [], findings = [], scan = [] } = of;
  const outcomes = record.direction === 'file' ? [] : results;
  if (scan.length === 0 && outcomes.length === 0) {
    return null;
  }
  return (
    <div class="answer">
      {scan.length > 0 && <p>{scan.map((one, at) => [at > 0 && ' ', scanText(one, findings)])}</p>}
      {outcomes.map(result => (
        <p>
          {sentenceOf(result, whyOf(result.why), RECIPIENTS_SHOWN)}
          {result.disposition === 'split' && <Copies record={record} />}
          <ResultTime at={result.at} arrival={arrivalOf(record)} />
        </p>
      ))}
      {children}
    </div>
  );
}

/* For whoever is about to release or delete a message. */
export function HeldFindings({ findings = [], quarantine }: { findings: string[] | undefined; quarantine: string }) {
  const found = findings.length > 0 && scanText({ code: 'scan_found' }, findings);
  return <p>{[t('held_in_quarantine', { name: plain(quarantine, 80) }), ' ', found]}</p>;
}

/* Its case, or the worst that the scanners found. More would leave no room for the subject beside it. */
export function Findings({ of }: { of: StoredRecord }) {
  const { findings = [], main_finding: worst, case: id } = of;
  if (id) {
    return (
      <>
        <span class="tag bad">{`${t('case')} ${id}`}</span>{' '}
      </>
    );
  }
  return worst ? (
    <>
      <span
        class={`tag ${of.class === 'threat' ? 'warn' : ''}`}
        title={findings.map(one => word('finding', one)).join(', ')}
      >
        {word('finding', worst)}
      </span>{' '}
    </>
  ) : null;
}
