/*
 * The report of a case, to read and to print: what happened, to whom, what was done, and the notes. It shows only what
 * the case keeps, so retention does not change it. Nothing in it is a link.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import type { ComponentChildren } from 'preact';
import { Guesses } from '../casebook/guesses';
import { actionName, Outcomes, StateTag } from '../casebook/remedy';
import { WaveFacts } from '../casebook/wave_facts';
import { read } from '../live/reply';
import { Button } from '../show/controls';
import { Foreign, plain } from '../show/foreign';
import { address } from '../show/route';
import { language } from '../show/settings';
import { clock, fullDay, period, whole } from '../show/time';
import { saveFile } from '../wire/files';
import type { Case, PivotAnswer, Result, Wave, WaveList } from '../wire/types';
import { actorName } from '../words/audit_text';
import { number, t, word } from '../words/words';
import { Summary } from './cases';

const TEXT_MAX = 5000;

/* Paper knows no "today". */
const dated = (at: string | null | undefined) => (at ? `${fullDay(at)} ${clock(at)}` : '');

export const arrival = ({ message_count, first, last }: Wave) =>
  t('wave_arrived', { n: message_count, period: first && last ? period(first, last) : '' });

function Section({ title, count, children }: { title: string; count?: number; children: ComponentChildren }) {
  return (
    <section class="panel" aria-label={title}>
      <header>
        <h2>{title}</h2>
        {count !== undefined && <span class="dim">{number(count)}</span>}
      </header>
      {children}
    </section>
  );
}

function Table({ titles, rows }: { titles: string[]; rows: ComponentChildren[][] }) {
  return (
    <table>
      <thead>
        <tr>
          {titles.map(title => (
            <th>{title}</th>
          ))}
        </tr>
      </thead>
      <tbody>
        {rows.map(cells => (
          <tr>
            {cells.map(cell => (
              <td>{typeof cell === 'string' ? <Foreign text={cell} max={2048} /> : cell}</td>
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  );
}

function People({ of: { list, people, rows = [] } }: { of: WaveList }) {
  const isWeb = Boolean(rows[0]?.detail);
  return (
    <Section title={word('affected', list)} count={people}>
      <Table
        titles={
          isWeb
            ? [t('key_user'), t('requests'), t('last_seen'), t('key_url')]
            : [t('key_address'), t('messages'), t('last_seen')]
        }
        rows={rows.map(one => [
          <>
            <Foreign text={one.person} max={320} />
            {isWeb && !one.recipient && <div class="dim">{t('affected_others')}</div>}
          </>,
          number(one.count),
          dated(one.last),
          ...(isWeb ? [one.wrapped ? `${one.detail} (${t('affected_wrapped')})` : one.detail] : []),
        ])}
      />
      {new Set(rows.map(one => one.person)).size < people && (
        <p class="help foot">{t('wave_cut', { n: rows.length })}</p>
      )}
    </Section>
  );
}

function Done({
  of: { actions = [], summary = [], more_actions: more, left_count: left = 0, wave },
}: {
  of: Result<'case.wave'>;
}) {
  return (
    <Section title={t('case_report_done')}>
      <div class="body">
        {actions.length === 0 && <p>{t('case_report_no_action')}</p>}
        <Summary lines={summary} />
        {left > 0 && <p class="danger">{t('case_report_left', { n: left })}</p>}
        {wave.lists?.some(one => one.list === 'received') && <p class="dim">{t('case_report_mailboxes')}</p>}
        {more && <p class="danger">{t('case_report_older')}</p>}
      </div>
    </Section>
  );
}

function Actions({ actions }: { actions: PivotAnswer[] }) {
  return (
    <Section title={t('each_action')} count={actions.length}>
      <Table
        titles={[t('time'), t('action_log'), t('why'), t('outcome')]}
        rows={actions.map(one => [
          dated(one.at),
          <>
            {actionName(one)}: <Foreign text={one.value} max={2048} />
            {Boolean(one.mid) && <div class="dim">MID {one.mid}</div>}
            <Outcomes of={one} />
          </>,
          `${actorName(one.by)} – ${one.reason}`,
          <StateTag state={one.state} />,
        ])}
      />
    </Section>
  );
}

function Messages({ of: { messages = [], message_count } }: { of: Wave }) {
  return (
    <Section title={t('messages')} count={message_count}>
      <Table
        titles={[t('time'), 'MID', t('remedy_envelope'), t('to'), t('subject'), t('outcome')]}
        rows={messages.map(({ recipients = [], recipient_count = 0, ...one }) => [
          dated(one.at),
          `${one.mid} (${one.appliance})`,
          one.sender ?? '',
          recipients.join(', ') +
            (recipient_count > recipients.length
              ? ` ${t('and_more', { n: recipient_count - recipients.length })}`
              : ''),
          one.subject ?? '',
          <span class="whole-words">
            {[one.disposition, one.action].flatMap(name => (name ? word('outcome', name) : [])).join(' → ')}
          </span>,
        ])}
      />
      {messages.length < message_count && <p class="help foot">{t('wave_cut', { n: messages.length })}</p>}
    </Section>
  );
}

async function save(id: string): Promise<void> {
  const { markdown } = await read('case.report', { case: id, language: language.value });
  saveFile(`case-${id}.md`, new Blob([markdown], { type: 'text/markdown' }));
}

export function CaseReport({ of, kept }: { of: Case; kept: Result<'case.wave'> }) {
  const { wave, actions = [] } = kept;
  const facts = [
    `TLP:${of.tlp.toUpperCase()}`,
    of.closed ? `${t('cases_closed')} ${dated(of.closed)}` : t('cases_open'),
    t('opened_by', { time: dated(of.created), by: plain(actorName(of.created_by), 64) }),
    of.owner && `${t('owner')}: ${plain(of.owner, 64)}`,
    t('case_report_made', { time: whole(new Date()) }),
  ];
  return (
    <div class="middle">
      <div class="head less wrap">
        <h1>
          {t('case')} {of.id}: <Foreign text={of.title} max={1024} />
        </h1>
        <span class="sp" />
        <a class="btn" href={address('cases', of.id)}>
          {t('contain_open')}
        </a>
        <Button onPress={() => save(of.id)}>{t('case_report_file')}</Button>
        <Button kind="primary" onPress={() => print()}>
          {t('case_report_print')}
        </Button>
      </div>
      <p class="dim under">{facts.filter(Boolean).join(' · ')}</p>
      <Section title={t('case_report_happened')}>
        <div class="body grid tighter">
          {of.description && (
            <p class="said">
              <Foreign text={of.description} max={TEXT_MAX} />
            </p>
          )}
          <p>{wave.at ? arrival(wave) : t('case_report_no_wave')}</p>
          {wave.at && <WaveFacts of={wave} />}
          {wave.at && <p class="dim">{t('wave_as_of')}</p>}
          <Guesses of={wave} isDone />
        </div>
      </Section>
      {wave.lists?.map(one => (
        <People of={one} />
      ))}
      <Done of={kept} />
      {of.notes.length > 0 && (
        <Section title={t('notes')}>
          <div class="body grid tighter">
            {of.notes.map(note => (
              <div>
                <p class="dim">
                  {note.by === 'cloud' ? t('the_cloud') : plain(actorName(note.by), 64)}, {dated(note.at)}
                </p>
                <p class="said">
                  <Foreign text={note.text} max={TEXT_MAX} />
                </p>
              </div>
            ))}
          </div>
        </Section>
      )}
      {of.observables.length > 0 && (
        <Section title={t('observables')} count={of.observables.length}>
          <div class="body">
            {of.observables.map(one => (
              <p>
                <Foreign text={one.value} max={2048} />
              </p>
            ))}
          </div>
        </Section>
      )}
      {actions.length > 0 && <Actions actions={[...actions].reverse()} />}
      {wave.at && <Messages of={wave} />}
    </div>
  );
}
