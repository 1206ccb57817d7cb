/*
 * Who is affected by a search or a case: the recipients of its mail, and the users of the proxy.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { useState } from 'preact/hooks';
import { FieldValue } from '../casebook/observable';
import { useReply } from '../live/reply';
import { Button, Menu } from '../show/controls';
import { affectedFile, download } from '../wire/files';
import type { AffectedList, AffectedQuery, Affected as Answer } from '../wire/types';
import { number, t } from '../words/words';
import { Failed } from './freshness';
import { clickSummary, isApart, isWeb, PeopleTable } from './people_table';

const LINKS_SHOWN = 5;

type Name = AffectedList['list'];

/* Where the rest of a long list comes from: the file of a query, or further answers. */
interface Source {
  query?: AffectedQuery;
  saveCopies?: () => Promise<void>;
  readOn?: (list: Name, after: string) => Promise<AffectedList[] | undefined>;
}

/* Without mail there are no recipients, and a node before 0.4.0 does not tell them. */
const knowsRecipients = ({ messages, lists = [] }: Answer) =>
  messages > 0 && lists.some(one => one.recipients !== undefined);

function PagedTable({ lists, all, readOn }: { lists: AffectedList[]; all: Answer } & Source) {
  const [longer, setLonger] = useState<Partial<Record<Name, AffectedList>>>({});
  const showMore = async (of: AffectedList) => {
    const page = (await readOn?.(of.list, of.next ?? ''))?.find(one => one.list === of.list);
    const rows = [...(of.rows ?? []), ...(page?.rows ?? [])];
    setLonger(before => ({ ...before, [of.list]: { ...of, next: page?.next ?? '', rows } }));
  };
  const rest = (of: AffectedList) =>
    readOn ? (
      <Button onPress={() => showMore(of)}>{t('show_more')}</Button>
    ) : (
      t('affected_more', { n: of.rows?.length ?? 0 })
    );
  return (
    <PeopleTable
      lists={lists.map(one => longer[one.list] ?? one)}
      knowsRecipients={knowsRecipients(all)}
      rest={one => one.next && rest(one)}
    />
  );
}

function Export({ lists, query }: { lists: AffectedList[]; query: AffectedQuery }) {
  const choices = lists.map(({ list, people }) => ({
    name: `${t(`affected_${list}`)}: ${number(people)}`,
    act: () => download(affectedFile({ ...query, list }), `${list}.csv`),
  }));
  return (
    <Menu label={t('affected_people')} kind="quiet" choices={choices}>
      {t('export_csv')}
    </Menu>
  );
}

function Links({ of, familiar }: { of: Answer; familiar: boolean }) {
  const links = of.links?.filter(one => Boolean(one.familiar) === familiar) ?? [];
  return links.length > 0 ? (
    <div class="help">
      {t(familiar ? 'affected_familiar_help' : 'affected_links')}{' '}
      {links.slice(0, LINKS_SHOWN).map(({ link }) => (
        <FieldValue field={link.includes('/') ? 'url' : /^[\d.]+$|:/.test(link) ? 'ip' : 'domain'} value={link} />
      ))}
      {links.length > LINKS_SHOWN && t('and_more', { n: links.length - LINKS_SHOWN })}
    </div>
  ) : null;
}

export function AffectedLists({ of, hasWeb, ...source }: { of: Answer; hasWeb: boolean } & Source) {
  const lists = of.lists ?? [];
  const listOf = (name: Name) => lists.find(one => one.list === name);
  const headline: Name[] = ['received', 'held', 'clicked', listOf('replied') && source.readOn ? 'replied' : 'blocked'];
  const filled = lists.filter(one => one.people > 0);
  const { query, saveCopies = query && (() => download(affectedFile({ ...query, list: 'copies' }), 'copies.csv')) } =
    source;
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
              {isWeb(name) && knowsRecipients(of) && list.people > n && (
                <dd class="dim">{t('affected_who', { n, others: list.people - n })}</dd>
              )}
            </div>
          );
        })}
      </dl>
      <section class="panel" aria-label={t('affected_people')}>
        <header class="wrap">
          <h2>{t('affected_people')}</h2>
          <span class="dim">{clickSummary(lists, hasWeb)}</span>
          <span class="sp" />
          {saveCopies &&
            !query?.case_id &&
            filled.some(one => ['received', 'waiting', 'unknown'].includes(one.list)) && (
              <Button kind="quiet" onPress={saveCopies}>
                {t('affected_copies')} (CSV)
              </Button>
            )}
          {query && filled.length > 0 && <Export lists={filled} query={query} />}
        </header>
        <PagedTable lists={filled.filter(one => !isApart(one.list))} all={of} {...source} />
      </section>
      {hasWeb && <Links of={of} familiar={false} />}
      {hasWeb && <Links of={of} familiar />}
      {filled
        .filter(one => isApart(one.list))
        .map(one => (
          <details class="gap" key={one.list}>
            <summary class="under">
              {t(`affected_${one.list}`)}: {number(one.people)}
            </summary>
            <div class="panel">
              <PagedTable lists={[one]} all={of} {...source} />
            </div>
          </details>
        ))}
    </>
  );
}

export function Affected({ query: asked, hasWeb }: { query: AffectedQuery; hasWeb: boolean }) {
  const query = { ...asked, familiar: true, pictures: true };
  const reply = useReply('report.affected', query);
  return (
    <>
      <Failed reply={reply} />
      {reply.value && <AffectedLists of={reply.value} hasWeb={hasWeb} query={query} />}
    </>
  );
}
