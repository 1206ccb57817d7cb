/*
 * The open message or web request: what happened in plain words, its facts, and the log's own words as evidence.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { tryAdd } from '../casebook/current';
import { messageName } from '../casebook/held_act';
import { holdsOf } from '../casebook/holds';
import { HeldActions, MessageButton } from '../casebook/message_menu';
import { FieldValue, Obs } from '../casebook/observable';
import { useOwnDomains } from '../casebook/own_domains';
import { applianceName } from '../live/cluster';
import { Button } from '../show/controls';
import { Foreign, plain } from '../show/foreign';
import { LookalikeNotes } from '../show/lookalike';
import { address } from '../show/route';
import { Moment } from '../show/time';
import type { MessageRecord, MessageStep, StoredRecord } from '../wire/types';
import { actorName } from '../words/audit_text';
import { codedText } from '../words/coded';
import { storedText } from '../words/stored';
import { valueName } from '../words/values';
import { sentenceFor, t, word } from '../words/words';
import { Failed } from './freshness';
import { isWeb, messageLink, otherRecipients, recipientsOf, related, senderOf, sizeText } from './message_facts';
import type { Story } from './message_search';
import { Contained, Results } from './result_text';

/* The messages that this one came from. The reason tells a bcc copy from a bounce. */
function originRows(record: MessageRecord): Row[] {
  return (['rewritten_from', 'generated_from', 'handed_by'] as const).flatMap(name => {
    const origin = record.relations?.find(one => one.relation === name);
    if (!origin) {
      return [];
    }
    const link = messageLink(origin.mid, origin.serial || record.serial);
    const value = (
      <span>
        <a href={link}>MID {origin.mid}</a> {name === 'generated_from' && <Foreign text={origin.reason} max={400} />}
      </span>
    );
    return [[t(name), value] as Row];
  });
}

/* The log's words for other steps are under "Details from the log". */
const answeredSteps = ['pending', 'bounced', 'moved'];

function stepText(step: MessageStep, record: MessageRecord): string {
  const { what, by, peer, tls = [], response, note, mid, serial } = step;
  const who = step.who?.replace(/ and (\d+) more$/, (_, n) => ` ${t('and_more', { n: Number(n) })}`);
  const protocols = tls.map(one => (one === 'none' || one === 'not_logged' ? t(`tls_${one}`) : one)).join(' / ');
  const isCopy = related(record, 'rewritten_from') || related(record, 'split_from');
  if (what === 'began' || what === 'seen') {
    const user = !isWeb(record) && record.request?.user && t('logged_in_as', { user: record.request.user });
    const from = [peer, protocols, user].filter(Boolean).join(', ');
    return peer && !isCopy ? t('connection_from', { from }) : word('timeline', what);
  }
  const name = word(!who && sentenceFor('timeline', what) ? 'timeline' : 'outcome', what);
  const other = mid && `MID ${mid}${serial ? ` (${applianceName(serial)})` : ''}`;
  const noted = note?.code && codedText(note);
  const event = what === 'moved' ? noted : [[who, name].filter(Boolean).join(': '), other].filter(Boolean).join(' ');
  const reason = (mid || answeredSteps.includes(what)) && response;
  const origin = [what !== 'moved' && noted, by && actorName(by)].filter(Boolean).join(' · ');
  return [[event, origin].filter(Boolean).join(' · '), reason].filter(Boolean).join(' – ');
}

/* The steps of the message, and of its originals and copies. */
function Timeline({ of, family }: { of: StoredRecord; family: StoredRecord[] }) {
  const lines = family.flatMap(({ record, steps = [] }) => steps.map(step => ({ record, step })));
  /* A step that counts the recipients of a large mailing may have no time. */
  const placeOf = ({ at }: MessageStep) => (at ? Date.parse(at) : Number.MAX_SAFE_INTEGER);
  lines.sort((a, b) => placeOf(a.step) - placeOf(b.step));
  const days = new Set(lines.flatMap(({ step }) => (step.at ? [new Date(step.at).toDateString()] : [])));
  return (
    <ul class="tl">
      {lines.map(({ record, step }) => (
        <li>
          <span class="dim">{step.at && <Moment at={step.at} seconds dated={days.size > 1} />}</span>
          <span>
            {record.mid !== of.record.mid && <span class="dim">MID {record.mid}: </span>}
            {plain(stepText(step, record), 1000)}
          </span>
        </li>
      ))}
    </ul>
  );
}

function Evidence({ of: { record, fate } }: { of: StoredRecord }) {
  const pair = (...texts: (string | undefined)[]) => texts.filter(Boolean).join(': ');
  const events = record.quarantine_events?.map(one => one.text) ?? [];
  const answered = record.outcomes?.filter(one => one.response) ?? [];
  const lines = [
    [
      record.sender_group && t('in_group', { group: record.sender_group }),
      record.sbrs && t('reputation', { score: record.sbrs }),
    ]
      .filter(Boolean)
      .join(', '),
    ...(record.verdicts ?? []).map(verdict => storedText('verdict', verdict)),
    ...events,
    ...(record.deliveries ?? []).map(one => pair(one.address, one.response)),
    ...answered.filter(one => !events.includes(one.response)).map(one => pair(one.recipient, one.response)),
    answered.length > 0 ? '' : record.response,
    record.request?.action,
    fate === 'delivered' ? t('is_sighting') : '',
  ].filter(Boolean);
  return lines.length > 0 ? (
    <details class="further evidence">
      <summary>{t('log_words')}</summary>
      <ul>
        {[...new Set(lines)].map(line => (
          <li>
            <Foreign text={line} max={600} />
          </li>
        ))}
      </ul>
    </details>
  ) : null;
}

/* Only a message has a MID. */
function titleOf(record: MessageRecord): string {
  const on = applianceName(record.serial);
  if (record.mid) {
    return messageName(record);
  }
  return t(isWeb(record) ? 'request_on' : record.direction === 'file' ? 'file_verdict_on' : 'connection_on', { on });
}

type Row = [string, preact.ComponentChildren];

export function Message({ of, story, onClose }: { of: StoredRecord; story: Story; onClose: () => void }) {
  const own = useOwnDomains();
  const { record } = of;
  const more = otherRecipients(record);
  const title = titleOf(record);
  const web = isWeb(record) ? of.results?.[0] : undefined;
  const facts: [string, string | undefined][] = [
    [t('key_category'), storedText('category', web?.category ?? '')],
    [t('key_policy'), record.policy],
    [t('key_message_id'), record.message_id],
    [t('message_size'), sizeText(record.size ?? 0)],
    ...(of.details ?? []).map(({ key, value }): [string, string] => [word('key', key), valueName(key, value)]),
  ];
  const header = !isWeb(record) && (record.from || record.from_domain);
  const rows: Row[] = [
    [
      t(isWeb(record) ? 'key_user' : header ? 'remedy_envelope' : 'from'),
      <FieldValue field={isWeb(record) ? 'user' : 'sender'} value={senderOf(record)} />,
    ],
    ...(header ? [[t('key_header_from'), <Foreign text={header} max={400} />] as Row] : []),
    [
      t(isWeb(record) ? 'web_site' : 'to'),
      <>
        {recipientsOf(record)
          ?.slice(0, 20)
          .map(one => (
            <FieldValue field={isWeb(record) ? '' : 'recipient'} value={one} />
          ))}
        {more > 19 && <span class="dim">{t('and_more', { n: more - 19 })}</span>}
      </>,
    ],
    [t(isWeb(record) ? 'request' : 'subject'), <Foreign text={record.subject} max={600} />],
    ...facts.flatMap(([name, text]) => (text ? [[name, <Foreign text={text} max={400} />] as Row] : [])),
    ...originRows(record),
  ];
  return (
    <section class="panel one" aria-label={title}>
      <header>
        <div class="obs">
          <h2>{title}</h2>
          <MessageButton of={of} />
        </div>
        <span class="sp" />
        <Button kind="quiet" icon="x" label={t('close')} onPress={onClose} />
      </header>
      <div class="body grid">
        <Contained id={of.case}>
          <a href={address('cases', of.case)}>{t('contained_see')}</a>
        </Contained>
        <LookalikeNotes of={of.lookalikes} />
        <Results of={of}>{holdsOf(of).length > 0 && <HeldActions of={of} />}</Results>
        <dl class="kv tight">
          {rows.map(([name, value]) => [<dt>{name}</dt>, <dd>{value}</dd>])}
          {record.attachments?.map(one => [
            <dt>{t('file')}</dt>,
            <dd>
              <Foreign text={one.name || one.sha256} max={256} />
            </dd>,
          ])}
        </dl>
        {record.cut && <p class="help">{t('record_cut')}</p>}
        <div>
          <h2>{t('happened')}</h2>
          <Failed reply={story.reply} />
          <Timeline of={of} family={story.family} />
        </div>
        {(record.observables?.length ?? 0) > 0 && (
          <div>
            <div class="row">
              <h2>{t('observables')}</h2>
              <span class="sp" />
              <Button
                kind="link"
                does="case.add"
                onPress={() => tryAdd(record.observables?.filter(one => !own.find(one)) ?? [])}
              >
                {t('add_all')}
              </Button>
            </div>
            {record.observables?.map(one => (
              <Obs key={one.value} of={one} mark />
            ))}
          </div>
        )}
        <Evidence of={of} />
      </div>
    </section>
  );
}
