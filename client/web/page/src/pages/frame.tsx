/*
 * What stands around every page: search, health, the list of pages, keys, notices, the casebook, dialogues.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { effect } from '@preact/signals';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { current, openWidget, widgetOpen } from '../casebook/current';
import { PivotMenu } from '../casebook/pivot';
import { Casebook, openCasebook, useCurrentCase } from '../casebook/widget';
import { apiClients, appliances, cluster, portalUrl } from '../live/cluster';
import { silent } from '../live/events';
import { useReply } from '../live/reply';
import { AskedFirst, Dialog, Menu } from '../show/controls';
import { HelpLink } from '../show/help';
import { Brand, Icon, type IconName } from '../show/icon';
import { notice, undo } from '../show/notice';
import { Reason } from '../show/reason';
import { address, go, type Page, refine, route } from '../show/route';
import { choose, language, type Theme, theme } from '../show/settings';
import { looking, slow } from '../wire/call';
import { enrolment } from '../wire/password';
import { atLeast, exists, here, mayCall, role, session, signOut } from '../wire/session';
import type { Method } from '../wire/types';
import { number, t, word } from '../words/words';
import { Alerts } from './alerts';
import { NotStoring } from './appliances';
import { AuditPage } from './audit';
import { BlocklistPage } from './blocklist';
import { CasePage } from './case';
import { CasesPage } from './cases';
import { CloudPage } from './cloud';
import { Incomplete } from './freshness';
import { TroubleSign } from './health';
import { MessagesPage } from './messages';
import { OverviewPage } from './overview';
import { NewPassword, PeoplePage } from './people';
import { QuarantinesPage } from './quarantines';
import { MailCatcher } from './reported_mail';
import { ReportsPage } from './reports';
import { SearchBox } from './search_box';
import { EnrolmentDialog } from './second_factor';
import { PasswordDialog } from './sign_in';
import { SystemPage } from './system';
import { TriagePage } from './triage';

interface PageView {
  icon: IconName;
  show: () => preact.ComponentChild;
  asks: Method /* Without it there is no such page. */;
  admin?: boolean;
  casebook?: boolean;
}

const pages: Record<Page, PageView> = {
  overview: { icon: 'home', show: () => <OverviewPage />, asks: 'cluster.status' },
  alerts: { icon: 'bell', show: () => <Alerts />, asks: 'alert.list' },
  reports: { icon: 'chart', show: () => <ReportsPage />, asks: 'report.flow', casebook: true },
  messages: { icon: 'mail', show: () => <MessagesPage />, asks: 'records.search', casebook: true },
  triage: { icon: 'tray', show: () => <TriagePage />, asks: 'report.triage', casebook: true },
  quarantines: { icon: 'stop', show: () => <QuarantinesPage />, asks: 'report.held' },
  blocklist: { icon: 'shield', show: () => <BlocklistPage />, asks: 'dictionary.show' },
  cases: {
    icon: 'book',
    show: () => (route.value.id ? <CasePage key={route.value.id} id={route.value.id} /> : <CasesPage />),
    asks: 'case.list',
    casebook: true,
  },
  system: { icon: 'nodes', show: () => <SystemPage />, asks: 'cluster.status' },
  cloud: { icon: 'cloud', show: () => <CloudPage />, asks: 'registration.status', admin: true },
  people: { icon: 'user', show: () => <PeoplePage />, asks: 'operator.list', admin: true },
  audit: { icon: 'list', show: () => <AuditPage />, asks: 'audit.list', admin: true },
};

const startPages = { helpdesk: 'messages', viewer: 'messages', operator: 'reports', admin: 'overview' } as const;

/* The page that the URL names, or else the start page of the person's role. */
function pageNow(): Page {
  const wanted = route.value.page || startPages[role.value];
  return mayCall(pages[wanted].asks) ? wanted : 'messages';
}

/* The URL always names the page that is shown. */
effect(() => {
  if (session.value && route.value.page !== pageNow()) {
    go(address(pageNow()), { replace: true });
  }
});

const themes: Theme[] = ['auto', 'light', 'dark'];

const enrol = () => enrolment.ask('wanted').catch(() => null);

export function Person({ showKeys }: { showKeys?: () => void }) {
  const { name = '', directory, proxy } = session.value ?? {};
  const [changing, setChanging] = useState(false);
  return (
    <>
      <Menu
        label={t('account_of', { role: word('role', role.value) })}
        kind="quiet"
        icon="user"
        choices={[
          ...themes.map(one => ({
            name: t(`theme_${one}`),
            chosen: theme.value === one,
            act: () => choose('theme', one),
          })),
          { name: 'English', chosen: language.value === 'en', act: () => choose('language', 'en') },
          { name: <span lang="ja">日本語</span>, chosen: language.value === 'ja', act: () => choose('language', 'ja') },
          ...(showKeys ? [{ name: t('keys'), act: showKeys }] : []),
          ...(directory || proxy ? [] : [{ name: t('new_password'), act: () => setChanging(true) }]),
          ...(proxy || !exists('factor.offer') ? [] : [{ name: t('factor_menu'), act: enrol }]),
          ...(proxy && !session.value?.sign_out ? [] : [{ name: t('sign_out'), act: signOut }]),
        ]}
      >
        {name}
      </Menu>
      {changing && <NewPassword name={name} onClose={() => setChanging(false)} />}
    </>
  );
}

/* The bar of a phone has room for these. A menu has the others. */
const phonePages: Page[] = ['overview', 'alerts', 'reports', 'messages', 'cases'];

function Pages() {
  const open: Partial<Record<Page, number>> = {
    alerts: cluster.value?.open_alerts ?? 0,
    cases: cluster.value?.open_cases ?? 0,
  };
  const link = (page: Page) => (
    <a
      href={address(page)}
      class={phonePages.includes(page) ? undefined : 'hide'}
      aria-current={route.value.page === page ? 'page' : undefined}
    >
      <Icon name={pages[page].icon} />
      <span>{t(`page_${page}`)}</span>
      {Boolean(open[page]) && <b>{number(open[page] ?? 0)}</b>}
    </a>
  );
  const names = (Object.keys(pages) as Page[]).filter(
    page => mayCall(pages[page].asks) && (!pages[page].admin || atLeast('admin')),
  );
  return (
    <nav class="pages" aria-label={t('pages')}>
      {names.map(page => [page === 'system' && <hr />, link(page)])}
      <Menu
        kind="quiet"
        icon="list"
        label={t('pages')}
        choices={names
          .filter(page => !phonePages.includes(page))
          .map(page => ({ name: t(`page_${page}`), act: () => go(address(page)) }))}
      >
        {t('more_pages')}
      </Menu>
      <small>
        {t('connected_to', { node: here.value })}
        <br />
        {cluster.value && `muster ${cluster.value.version}`}
      </small>
    </nav>
  );
}

function Keys({ onClose }: { onClose: () => void }) {
  const rows: [string, string][] = [
    ['/', t('key_search')],
    ...(mayCall('case.add') ? [['C', t('key_casebook')] as [string, string]] : []),
    ['↑ ↓ Enter', t('key_lists')],
    ['X, Shift+↑ ↓', t('key_select')],
    ['H S P', t('key_judge')],
    ['D', t('key_done')],
    ['Shift+F10', t('key_pivot')],
    ['A N M', t('key_in_pivot')],
    ['Esc', t('key_close')],
    ['?', t('key_keys')],
  ];
  return (
    <Dialog title={t('keys')} ok={t('close')} only onOk={async () => {}} onClose={onClose}>
      <dl class="kv tight">
        {rows.map(([key, what]) => [
          <dt>
            <kbd>{key}</kbd>
          </dt>,
          <dd>{what}</dd>,
        ])}
      </dl>
    </Dialog>
  );
}

export function NoticeLine() {
  const box = useRef<HTMLDivElement>(null);
  const news = notice.value;
  return (
    <div ref={box} role="status" aria-live="polite">
      {news && (
        <div class={`notice ${news.bad ? 'wrong' : ''}`}>
          <Reason {...news} even />
          {news.undo && (
            <button type="button" onClick={() => news.undo && undo(news.undo)}>
              {t('undo')}
            </button>
          )}
          <button
            type="button"
            aria-label={t('close')}
            onClick={() => {
              notice.value = null;
            }}
          >
            <Icon name="x" />
          </button>
        </div>
      )}
      {looking.value && <div class="notice">{t('looking')}</div>}
    </div>
  );
}

const typing = (target: EventTarget | null) =>
  target instanceof HTMLElement && target.matches('input:not([type=checkbox]):not([type=radio]), textarea, select');

/* The pivot menu of the row that has the focus, or of its first observable. */
function pivotOfFocus(event: KeyboardEvent): void {
  const row = (event.target as Element).closest?.('tr, li, .obs');
  const button = row?.querySelector<HTMLElement>('button.pivot');
  if (button) {
    event.preventDefault();
    button.focus();
    button.click();
  }
}

function useKeys(showKeys: () => void): void {
  useLayoutEffect(() => {
    const press = (event: KeyboardEvent) => {
      if ((event.key === 'F10' && event.shiftKey) || event.key === 'ContextMenu') {
        pivotOfFocus(event);
        return;
      }
      const held = event.ctrlKey || event.metaKey || event.altKey;
      if (held || typing(event.target) || document.querySelector('dialog[open], [popover]:popover-open')) {
        return;
      }
      const acts: Record<string, () => void> = {
        '/': () => document.getElementById('find')?.focus(),
        '?': showKeys,
        Escape: () => route.value.query.open && refine({ open: undefined }),
        c: () => {
          if (widgetOpen.value) {
            openWidget(false);
          } else {
            openCasebook();
          }
        },
      };
      const act = acts[event.key];
      if (act) {
        event.preventDefault();
        act();
      }
    };
    addEventListener('keydown', press);
    return () => removeEventListener('keydown', press);
  }, []);
}

export function Frame() {
  const [keys, setKeys] = useState(false);
  const main = useRef<HTMLElement>(null);
  useKeys(() => setKeys(true));
  const status = useReply('cluster.status', {}, ['cluster', 'registration', 'export', 'cases']);
  const clients = useReply('credentials.list', {}, ['registration', 'cluster']);
  const known = useReply('appliance.list', {}, ['cluster']).value;
  useCurrentCase();
  useEffect(() => {
    appliances.value = known?.appliances ?? [];
  }, [known]);
  useEffect(() => {
    cluster.value = status.value;
  }, [status.value]);
  useEffect(() => {
    apiClients.value = clients.value?.credentials;
    portalUrl.value = clients.value?.portal_url;
  }, [clients.value]);

  const page = pageNow();
  const { show, admin, casebook } = pages[page];
  useEffect(() => {
    document.title = `${t(`page_${page}`)} – muster`;
    scrollTo(0, 0);
  }, [page, route.value.id, language.value]);

  return (
    <>
      <button type="button" class="skip" onClick={() => main.current?.focus()}>
        {t('skip')}
      </button>
      {slow.value > 0 && <div class="slow" />}
      <header class="top">
        <a class="brand" href={address('overview')} aria-label={`muster ${cluster.value?.name ?? ''}`}>
          <Brand />
          <b>muster</b> <span>{cluster.value?.name}</span>
        </a>
        <SearchBox />
        <div class="sp" />
        <TroubleSign />
        <HelpLink view={page} />
        <Person showKeys={() => setKeys(true)} />
      </header>
      <Pages />
      <main ref={main} tabIndex={-1} id="main">
        <NotStoring />
        <Incomplete />
        {admin && !atLeast('admin') ? <div class="none">{t('needs_admin', { page: t(`page_${page}`) })}</div> : show()}
      </main>
      <Casebook shown={Boolean(casebook) && mayCall('case.add') && route.value.id !== current.value?.id} />
      <PivotMenu />
      {exists('report.triage') && <MailCatcher />}
      <NoticeLine />
      {keys && <Keys onClose={() => setKeys(false)} />}
      <AskedFirst />
      <EnrolmentDialog />
      <PasswordDialog />
      {silent.value && (
        <span class="unseen" role="status">
          {t('silent')}
        </span>
      )}
    </>
  );
}
