/*
 * Who changed what: the audit's lines as sentences, newest first, and the page that lists them.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { read, useAnswer } from '../live/reply';
import { Menu } from '../show/controls';
import { Foreign } from '../show/foreign';
import { periodOf, rangeOf } from '../show/range';
import { address, refine, route } from '../show/route';
import { TableHead } from '../show/table_head';
import { Moment } from '../show/time';
import { auditFile } from '../wire/files';
import { exists } from '../wire/session';
import type { AuditLine, Time, Words } from '../wire/types';
import { actorName, joinRefusal } from '../words/audit_text';
import { codedParts, codedText, isJapanese, rowOf } from '../words/coded';
import { storedName, storedText } from '../words/stored';
import { valueName } from '../words/values';
import { t, word } from '../words/words';
import { Accesses } from './accesses';
import { Failed, Freshness } from './freshness';
import { TimeMenu } from './time_menu';

const PAGE = 1000;

const actions: Words['audit_action'][] = [
  'response',
  'case',
  'alert',
  'access',
  'records',
  'backup',
  'xdr',
  'appliance',
  'cluster',
];
const actionName = (action: string) => (action ? word('audited', action) : t('access_any'));

interface Filter {
  since?: Time;
  until?: Time;
  actor?: string;
  action?: Words['audit_action'];
}

/* A response action has the line of its request. The page adds its outcome at a gateway only if that is no success. */
const isRoutine = ({ deed, outcome }: AuditLine) => outcome === 'done' && deed?.code === 'did_remedy_settle.done';

/* The node looks at only so many entries for one answer. */
async function newestFirst(filter: Filter): Promise<{ lines: AuditLine[]; more: boolean }> {
  const lines: AuditLine[] = [];
  let before = 0;
  do {
    const answer = await read('audit.list', { ...filter, newest_first: true, before, limit: PAGE });
    lines.push(...(answer.lines?.filter(line => !isRoutine(line)) ?? []));
    before = answer.next ?? 0;
  } while (before && lines.length < PAGE);
  return { lines, more: before > 0 };
}

/* Empty for what was done. Any other outcome is the name of a refusal. */
function failureText(outcome: string): string {
  if (['', 'done', 'failed'].includes(outcome)) {
    return outcome === 'failed' ? t('was_failed') : '';
  }
  const code = `refusal.${outcome}`;
  return t('was_refused', { name: isJapanese() && rowOf(code) ? codedText({ code }) : outcome });
}

function commentText({ command, comment, comment_coded }: AuditLine): string {
  if (command !== 'join_refuse') {
    return comment_coded?.code ? codedText(comment_coded) : comment;
  }
  const { reasons, detail } = joinRefusal(comment, comment_coded);
  /* The detail says the same, and names the appliance. */
  const others = reasons.filter(one => !detail || one.refusal !== 'seen_registered');
  return [...others.map(one => one.text), detail].join(' ').trim();
}

/* "saved the API client main", or "tried to save ..." if it was refused. A line without a code is shown as it is stored. */
function Deed({ line }: { line: AuditLine }) {
  const { command, target, deed, comment } = line;
  const show = (_: string, text = '') => (
    <Foreign text={command === 'export_omit' ? valueName('omitted', text) : text} max={200} />
  );
  const failure = failureText(line.outcome);
  return (
    <>
      {deed?.code ? codedParts(deed, show) : [`${command.replaceAll('_', ' ')} `, show('target', target)]}
      {failure && (
        <>
          {': '}
          <span class="tag prose">
            <Foreign text={failure} max={200} />
          </span>
        </>
      )}
      {comment && (
        <span class="dim">
          {' – '}
          <Foreign text={commentText(line)} max={512} />
        </span>
      )}
    </>
  );
}

function Deeds({ lines }: { lines: AuditLine[] }) {
  return (
    <table class="slim">
      <TableHead titles={[t('time'), t('who'), t('what'), t('from_where')]} />
      <tbody>
        {lines.map(line => (
          <tr key={line.sequence}>
            <td class="dim nowrap">
              <Moment at={line.at} />
            </td>
            <td class="nowrap">
              <Foreign text={actorName(line.actor)} max={64} />
            </td>
            <td class="lead">
              <Deed line={line} />
            </td>
            <td class="dim origin">
              <Foreign text={storedText('origin', line.origin ?? '')} max={64} />
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}

function Head({ children }: { children?: preact.ComponentChildren }) {
  const { id, query } = route.value;
  const kept = { ...periodOf(query), who: query.who };
  return (
    <>
      <div class="head">
        <h1>{t('page_audit')}</h1>
        {children}
      </div>
      {exists('access.list') && (
        <nav class="tabs" aria-label={t('page_audit')}>
          {['', 'access'].map(tab => (
            <a href={address('audit', tab, kept)} aria-current={tab === id ? 'page' : undefined}>
              {tab ? t('access_log') : t('audit_changes')}
            </a>
          ))}
        </nav>
      )}
    </>
  );
}

function Changes() {
  const range = rangeOf(7 * 24);
  const actor = route.value.query.who ?? '';
  const action = actions.find(one => one === route.value.query.action) ?? '';
  const filter: Filter = {
    ...(range ? { since: range.from, until: range.until } : {}),
    ...(actor ? { actor: storedName('actor', actor) } : {}),
    ...(action ? { action } : {}),
  };
  const reply = useAnswer(`audit ${JSON.stringify(filter)}`, () => newestFirst(filter), ['cluster', 'cases']);
  const lines = reply.value?.lines;
  return (
    <>
      <Head>
        <Freshness reply={reply} />
        <span class="sp" />
        <a href={auditFile({ ...filter, newest_first: true })} download="audit.csv">
          {t('export_csv')}
        </a>
      </Head>
      <div class="bar">
        <TimeMenu range={rangeOf(7 * 24)} />
        <Menu
          label={t('what')}
          choices={['', ...actions].map(one => ({
            name: actionName(one),
            chosen: one === action,
            act: () => refine({ action: one }),
          }))}
        >
          {actionName(action)}
        </Menu>
        <input
          class="by"
          type="search"
          aria-label={t('who')}
          placeholder={t('who')}
          value={actor}
          onChange={event => refine({ who: event.currentTarget.value })}
        />
      </div>
      <Failed reply={reply} />
      {lines && (
        <div class="panel">
          {lines.length > 0 ? <Deeds lines={lines.slice(0, PAGE)} /> : <p class="none">{t('audit_none')}</p>}
        </div>
      )}
      {(reply.value?.more || (lines?.length ?? 0) > PAGE) && <p class="help">{t('audit_more')}</p>}
    </>
  );
}

export function AuditPage() {
  return route.value.id === 'access' ? (
    <>
      <Head />
      <Accesses />
    </>
  ) : (
    <Changes />
  );
}
