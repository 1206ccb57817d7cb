/*
 * The casebook at the bottom right of the pages that show observables: the current case, to drop and paste into.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import type { RefObject } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { apiClients, has, lacks } from '../live/cluster';
import { useReply, useSideReply } from '../live/reply';
import { Button, Dialog, Field, Menu } from '../show/controls';
import { Foreign, plain } from '../show/foreign';
import { Icon } from '../show/icon';
import { attempt, copy, tell } from '../show/notice';
import { address, go, route } from '../show/route';
import { Moment } from '../show/time';
import { CallError, call } from '../wire/call';
import { exists, mayCall } from '../wire/session';
import { type Case, type CaseBrief, type CloudCases, code, type Observable } from '../wire/types';
import { number, t } from '../words/words';
import { ClientDialog } from './client';
import {
  askingForClient,
  choosingCase,
  current,
  follow,
  newCase,
  openWidget,
  took,
  tryAdd,
  widgetOpen,
} from './current';
import { FoundInText } from './found';
import { DRAGGED, PivotButton, VerdictMark } from './observable';
import { safeLink } from './pivot';

const SHOWN_MAX = 6;
const NEW_CASE = 'new';

/* Keeps the current case up to date for all who show it. */
export function useCurrentCase(): void {
  const { value, error, at } = useSideReply('case.show', {}, ['cases']);
  useEffect(() => {
    if (error && (error.code === code.notFound || error.code >= code.refused)) {
      current.value = null;
    } else if (value) {
      follow(value);
    }
  }, [at, error]);
}

export async function makeCurrent(id: string): Promise<void> {
  await call('case.current', { case: id });
  follow(await call('case.show', { case: id }));
}

export function openCasebook(): void {
  if (!mayCall('case.add')) {
    return;
  }
  if (apiClients.value && apiClients.value.length === 0 && !current.value) {
    if (mayCall('credentials.add')) {
      askingForClient.value = true;
    } else {
      tell({ text: t('no_client_ask'), helps: t('no_client_ask_helps') });
    }
    return;
  }
  openWidget(true);
}

export function dropped(event: DragEvent): Observable[] {
  try {
    return JSON.parse(event.dataTransfer?.getData(DRAGGED) || '[]') as Observable[];
  } catch {
    return [];
  }
}

function allowDrop(event: DragEvent): boolean {
  const ours = event.dataTransfer?.types.includes(DRAGGED) ?? false;
  if (ours) {
    event.preventDefault();
  }
  return ours;
}

function addDropped(event: DragEvent): void {
  const observables = dropped(event);
  if (observables.length > 0) {
    event.preventDefault();
    openWidget(true);
    void tryAdd(observables);
  }
}

/* That the portal takes the observables from a link is not confirmed, so they can be pasted there, too. */
export function Investigate({ of }: { of: Case }) {
  const safe = safeLink(of.investigate_url ?? '');
  return (
    <>
      {safe && (
        <a
          class="btn primary"
          href={safe.href}
          target="_blank"
          rel="noopener noreferrer"
          title={t('investigate_tip', { host: safe.host })}
        >
          {t('investigate_case')} <Icon name="out" />
        </a>
      )}
      {of.observables.length > 0 && (
        <button
          type="button"
          class="quiet"
          aria-label={t('investigate_copy')}
          title={t('investigate_copy')}
          onClick={() => copy(of.observables.map(one => one.value).join('\n'))}
        >
          <Icon name="copy" />
        </button>
      )}
    </>
  );
}

function CaseMenu() {
  const cases = useReply('case.list', { limit: 100 }, ['cases']).value?.cases ?? [];
  const list = cases.filter(one => !one.closed).slice(0, 8);
  const title = current.value?.title ?? t('no_case');
  return (
    <Menu
      label={t('choose_case')}
      kind="quiet title"
      choices={[
        ...list.map(one => ({
          name: <Foreign text={one.title} max={60} />,
          chosen: one.id === current.value?.id,
          act: () => attempt(() => makeCurrent(one.id)),
        })),
        { name: t('new_case'), act: () => attempt(() => newCase([])) },
        ...(mayCall('credentials.add')
          ? [
              {
                name: t('api_client_menu'),

                act: () => {
                  askingForClient.value = true;
                },
              },
            ]
          : []),
      ]}
    >
      <span title={plain(title, 1024)}>{plain(title, 60)}</span>
    </Menu>
  );
}

/* What is pasted while no field has the focus is meant for the open casebook. */
function useStrayPaste(field: RefObject<HTMLTextAreaElement | null>, take: (text: string) => void): void {
  useLayoutEffect(() => {
    const redirect = (event: ClipboardEvent) => {
      if (field.current && !(event.target instanceof Element && event.target.closest('input, textarea, dialog'))) {
        event.preventDefault();
        take(event.clipboardData?.getData('text/plain') ?? '');
        field.current.focus();
      }
    };
    addEventListener('paste', redirect);
    return () => removeEventListener('paste', redirect);
  }, []);
}

/* Reports leave room for it. Other pages make room. */
function Widget() {
  const [text, setText] = useState('');
  const field = useRef<HTMLTextAreaElement>(null);
  useStrayPaste(field, setText);
  const [over, setOver] = useState(false);
  const one = current.value;
  const all = one?.observables ?? [];
  return (
    <aside
      class={`casebook ${over ? 'over' : ''} ${route.value.page === 'reports' ? '' : 'docked'}`}
      aria-label={t('casebook')}
      onDragOver={event => setOver(allowDrop(event))}
      onDragLeave={() => setOver(false)}
      onDrop={event => {
        setOver(false);
        addDropped(event);
      }}
      onKeyDown={event => {
        if (event.key === 'Escape') {
          event.stopPropagation();
          openWidget(false);
        }
      }}
    >
      <header>
        <Icon name="book" />
        <CaseMenu />
        <span class="sp" />
        {one && <Button kind="quiet" icon="pen" label={t('edit_case')} onPress={() => go(address('cases', one.id))} />}
        <Button
          kind="quiet"
          icon="x"
          label={t('close')}
          onPress={() => {
            openWidget(false);
          }}
        />
      </header>
      <ul>
        {all
          .slice(-SHOWN_MAX)
          .reverse()
          .map(observable => (
            <li key={observable.value}>
              <VerdictMark of={observable} brief chosen />
              <span class="val">
                <Foreign text={observable.value} short />
              </span>
              <PivotButton of={observable} />
            </li>
          ))}
        {all.length > SHOWN_MAX && <li class="dim">{t('and_more', { n: all.length - SHOWN_MAX })}</li>}
        {lacks('casebook') && one?.cloud !== 'saved' && (
          <li class="dim">
            <span class="capital">{t('cloud_lacks', { scopes: lacks('casebook') })}</span>
          </li>
        )}
      </ul>
      {exists('pivot.find') && (
        <div class="paste">
          <textarea
            ref={field}
            rows={text ? 3 : 1}
            placeholder={t('drop_here')}
            aria-label={t('drop_here')}
            value={text}
            onInput={event => setText(event.currentTarget.value)}
          />
          {text.trim() && <FoundInText text={text} to={one ?? null} onDone={() => setText('')} />}
        </div>
      )}
      {one && (
        <footer>
          <Investigate of={one} />
          <a class="btn" href={address('cases', one.id)}>
            {t('open')}
          </a>
        </footer>
      )}
    </aside>
  );
}

/* The text is the title of a new case, and finds existing ones: ours first, then, when asked for, the organisation's. */
function ChooseCase({ observables }: { observables: Observable[] }) {
  const [text, setText] = useState('');
  const [chosen, setChosen] = useState(NEW_CASE);
  const title = text.trim();
  const [found, setFound] = useState<CloudCases>();
  const theirs = found?.cases;
  const ours: CaseBrief[] = useReply('case.list', { text, limit: 20 }, ['cases']).value?.cases ?? [];
  /* The case that was chosen may leave the list. */
  const retitle = (typed: string) => {
    setText(typed);
    setChosen(NEW_CASE);
  };
  const put = async () => {
    if (chosen === NEW_CASE) {
      await newCase(observables, title || undefined);
      return;
    }
    const mirrored = theirs?.find(one => one.cloud_id === chosen);
    const to = mirrored
      ? (await call('case.mirror', { cloud_id: mirrored.cloud_id })).case
      : ours.find(one => one.id === chosen);
    if (!to) {
      throw new CallError(code.invalid, t('choose_first'));
    }
    await call('case.add', { case: to.id, observables }).then(took);
    tell({ text: t('added', { n: observables.length, title: to.title }) });
  };
  const row = (id: string, name: string, count: number, more: preact.ComponentChildren, off = false) => (
    <label class="tick">
      <input type="radio" name="case" disabled={off} checked={chosen === id} onChange={() => setChosen(id)} />
      <Foreign text={name} max={80} />
      <span class="dim">{t('n_observables', { n: count })}</span>
      <span class="sp" />
      <span class="dim">{more}</span>
    </label>
  );
  return (
    <Dialog
      title={t('add_to_other_title')}
      ok={t('add')}
      does="case.add"
      onOk={put}
      onClose={() => {
        choosingCase.value = null;
      }}
    >
      <Field name={t('case_name')} value={text} onValue={retitle} type="search" autofocus />
      <div class="found">
        <label class="tick">
          <input type="radio" name="case" checked={chosen === NEW_CASE} onChange={() => setChosen(NEW_CASE)} />
          {title ? t('new_case_titled', { title: plain(title, 80) }) : t('new_case')}
        </label>
        {ours.map(one =>
          row(one.id, one.title, one.count, one.closed ? t('cases_closed') : <Moment at={one.changed} briefly />),
        )}
        {theirs?.length === 0 && ours.length === 0 && <p class="none">{t('no_case_found')}</p>}
        {theirs?.map(one =>
          row(
            one.cloud_id,
            one.title,
            one.count,
            one.too_large ? t('case_too_large') : plain(one.by, 40),
            one.too_large,
          ),
        )}
      </div>
      {found?.more && <p class="dim">{t('more_cases_match')}</p>}
      {has('casebook') && (
        <p>
          <Button
            kind="link"
            off={!text.trim() && t('type_first')}
            onPress={async () => setFound(await call('case.find', { text }))}
          >
            {t('search_organisation')}
          </Button>
        </p>
      )}
    </Dialog>
  );
}

export function Casebook({ shown }: { shown: boolean }) {
  const count = current.value?.observables.length;
  return (
    <>
      {shown && widgetOpen.value && <Widget />}
      {shown && !widgetOpen.value && current.value !== undefined && (
        <button
          type="button"
          class="launch"
          title={t('casebook_tip')}
          onClick={openCasebook}
          onDragOver={allowDrop}
          onDrop={addDropped}
          onContextMenu={event => {
            if (mayCall('credentials.add')) {
              event.preventDefault();
              askingForClient.value = true;
            }
          }}
        >
          <Icon name="book" />
          {t('casebook')} {count ? <b>{number(count)}</b> : null}
        </button>
      )}
      {choosingCase.value && <ChooseCase observables={choosingCase.value} />}
      {askingForClient.value && (
        <ClientDialog
          onClose={() => {
            askingForClient.value = false;
          }}
        />
      )}
    </>
  );
}
