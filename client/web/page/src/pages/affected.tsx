/*
 * Who is affected by a search or a case: the recipients of its mail, and beside them the users of the proxy.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { useState } from 'preact/hooks';
import { MailAddress } from '../casebook/observable';
import { useReply } from '../live/reply';
import { Button } from '../show/controls';
import { Foreign } from '../show/foreign';
import { Moment } from '../show/time';
import { affectedFile } from '../wire/files';
import type { AffectedList, AffectedQuery, Affected as Answer } from '../wire/types';
import { number, t } from '../words/words';
import { Failed } from './freshness';

const LINKS_SHOWN = 5;

type Name = AffectedList['list'];
type Row = NonNullable<AffectedList['rows']>[number];
const isWeb = (name: Name) => ['clicked', 'blocked', 'same_host', 'familiar'].includes(name);

/* Where the rest of a long list comes from: the file of a query, or further answers. */
interface Source {
  query?: AffectedQuery;
  readOn?: (list: Name, after: string) => Promise<AffectedList[] | undefined>;
}

function Person({ of, web }: { of: Row; web: boolean }) {
  return (
    <tr>
      <td>
        {web ? <Foreign text={of.person} /> : <MailAddress type="recipient" value={of.person} />}{' '}
        {of.wrapped && <span class="tag warn">{t('affected_wrapped')}</span>}
        <div class="dim">
          <Foreign text={of.detail} max={160} />
        </div>
      </td>
      <td class="num">{number(of.count)}</td>
      <td class="num dim">
        <Moment at={of.last} />
      </td>
    </tr>
  );
}

/* Without mail there are no recipients, and a node before 0.4.0 does not tell them. */
const tellsRecipients = (all: Answer, of: AffectedList) =>
  isWeb(of.list) && all.messages > 0 && of.recipients !== undefined;

function People({ of, all, query, readOn }: { of: AffectedList; all: Answer } & Source) {
  const [longer, setLonger] = useState<AffectedList>();
  const { rows = [], next } = longer ?? of;
  const title = t(`affected_${of.list}`);
  const web = isWeb(of.list);
  const groups: [string, Row[]][] = tellsRecipients(all, of)
    ? [
        [t('affected_recipients'), rows.filter(row => row.recipient)],
        [t('affected_others'), rows.filter(row => !row.recipient)],
      ]
    : [[t(web ? 'key_user' : of.list === 'replied' ? 'key_sender' : 'key_recipient'), rows]];
  const showMore = async () => {
    const page = (await readOn?.(of.list, next ?? ''))?.find(one => one.list === of.list);
    setLonger({ ...of, next: page?.next ?? '', rows: [...rows, ...(page?.rows ?? [])] });
  };
  return (
    <section class="panel" aria-label={title}>
      <header>
        <h2>{title}</h2>
        <span class="dim">{number(of.people)}</span>
        <span class="sp" />
        {query && (
          <a class="nowrap" href={affectedFile({ ...query, list: of.list })} download={`${of.list}.csv`}>
            {t('export_csv')}
          </a>
        )}
      </header>
      {groups.map(
        ([name, members]) =>
          members.length > 0 && (
            <table class="fixed slim">
              <thead>
                <tr>
                  <th class="zone">{name}</th>
                  <th class="num w-m">{web ? t('requests') : t('messages')}</th>
                  <th class="num w-l">{t('last_seen')}</th>
                </tr>
              </thead>
              <tbody>
                {members.map(row => (
                  <Person of={row} web={web} />
                ))}
              </tbody>
            </table>
          ),
      )}
      {of.list === 'same_host' && <p class="help foot">{t('affected_same_host_help')}</p>}
      {next && (
        <p class="help foot">
          {readOn ? <Button onPress={showMore}>{t('show_more')}</Button> : t('affected_more', { n: rows.length })}
        </p>
      )}
    </section>
  );
}

function Links({ of, familiar }: { of: Answer; familiar: boolean }) {
  const links = of.links?.filter(one => Boolean(one.familiar) === familiar) ?? [];
  return links.length > 0 ? (
    <p class="help">
      {t(familiar ? 'affected_familiar_help' : 'affected_links')}{' '}
      {links.slice(0, LINKS_SHOWN).map(({ link }, at) => [at > 0 && ', ', <Foreign text={link} max={80} />])}
      {links.length > LINKS_SHOWN && ` ${t('and_more', { n: links.length - LINKS_SHOWN })}`}
    </p>
  ) : null;
}

export function AffectedLists({ of, hasWeb, ...source }: { of: Answer; hasWeb: boolean } & Source) {
  const lists = of.lists ?? [];
  const listOf = (name: Name) => lists.find(one => one.list === name);
  const headline: Name[] = ['received', 'held', 'clicked', listOf('replied') && source.readOn ? 'replied' : 'blocked'];
  const familiar = listOf('familiar');
  /* On the left what happened to people, on the right what they did. */
  const column = (did: boolean) =>
    lists.map(
      one =>
        one.people > 0 &&
        (isWeb(one.list) || one.list === 'replied') === did &&
        one !== familiar && <People of={one} all={of} {...source} />,
    );
  const limited = of.freshness?.notes?.some(note => note.code === 'search_limited');
  return (
    <>
      <dl class="facts">
        {headline.map(name => {
          const list = listOf(name) ?? { list: name, people: 0, recipients: 0, rows: [], next: '' };
          const n = list.recipients;
          return (
            <div>
              <dt>{t(`affected_${name}`)}</dt>
              <dd class="big">
                {isWeb(name) && !hasWeb ? '–' : number(list.people)}
                {(limited || (of.unnamed > 0 && !isWeb(name))) && '+'}
              </dd>
              {list.people > 0 && tellsRecipients(of, list) && (
                <dd class="dim">{t('affected_who', { n, others: list.people - n })}</dd>
              )}
            </div>
          );
        })}
      </dl>
      <div class="halves">
        <div class="grid">
          {column(false)}
          <p class="help">{t('affected_messages', { n: of.messages })}</p>
        </div>
        <div class="grid">
          {column(true)}
          <div>
            <p class="help">{hasWeb ? t('affected_requests', { n: of.requests }) : t('affected_no_web')}</p>
            {hasWeb && <Links of={of} familiar={false} />}
            {hasWeb && <Links of={of} familiar />}
          </div>
          {familiar && familiar.people > 0 && (
            <details>
              <summary class="under">
                {t('affected_familiar')}: {number(familiar.people)}
              </summary>
              <People of={familiar} all={of} {...source} />
            </details>
          )}
        </div>
      </div>
    </>
  );
}

export function Affected({ query: asked, hasWeb }: { query: AffectedQuery; hasWeb: boolean }) {
  const query = { ...asked, familiar: true };
  const reply = useReply('report.affected', query);
  return (
    <>
      <Failed reply={reply} />
      {reply.value && <AffectedLists of={reply.value} hasWeb={hasWeb} query={query} />}
    </>
  );
}
