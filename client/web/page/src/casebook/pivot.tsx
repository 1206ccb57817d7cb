/*
 * The pivot menu of an observable. What is known here stands there at once; links and actions of the cloud's modules
 * fill their places when they come, and a module that failed is named.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { useState } from 'preact/hooks';
import { has, lacks } from '../live/cluster';
import { useReply } from '../live/reply';
import { closePopup, Dialog, Popup } from '../show/controls';
import { defanged, Foreign, plain } from '../show/foreign';
import { Icon } from '../show/icon';
import { copy, tell } from '../show/notice';
import { Reason } from '../show/reason';
import { address, go, type Query } from '../show/route';
import { ago, Moment, moment } from '../show/time';
import { call } from '../wire/call';
import { exists, mayCall } from '../wire/session';
import type { Observable, PivotAction, PivotAnswer, PivotLink } from '../wire/types';
import { actorName } from '../words/audit_text';
import { mailAndWeb } from '../words/counts';
import { errorWords, outcomeText } from '../words/trouble';
import { valueName } from '../words/values';
import { number, t, word } from '../words/words';
import { add, choosingCase, current, newCase } from './current';
import { ActOnRecord, type RecordAct } from './held_act';
import { Item } from './menu_item';
import { MessageMenu } from './message_menu';
import { canLookUp, isAddress, pivot, VerdictMark } from './observable';
import {
  actionName,
  isDoneToValue,
  isListable,
  type Listing,
  ListOnGateways,
  listingTitle,
  ReasonField,
  RecentMail,
  useGateways,
} from './remedy';
import { askAgain, verdictOf } from './verdicts';

/* As in the search box, a domain includes those below it. */
const keys: Record<string, string> = {
  ipv6: 'ip',
  domain: 'parent_domain',
  email: 'address',
  email_messageid: 'message_id',
  file_name: 'file',
};
export const keyOf = (type: string) => keys[type] ?? type;

interface Sought {
  key: string;
  value: string;
}

const messagesOf = ({ key, value }: Sought, more: Query = {}) => address('messages', '', { [key]: value, ...more });

/* Others' text is no address before it was looked at. */
export function safeLink(url: string): URL | null {
  try {
    const parsed = new URL(url);
    return url.length <= 2048 && parsed.protocol === 'https:' && !parsed.username ? parsed : null;
  } catch {
    return null;
  }
}

export function LinkItem({ url, title, about }: { url: string; title: string; about?: string | undefined }) {
  const safe = safeLink(url);
  return (
    safe && (
      <a
        class="it"
        data-item
        href={safe.href}
        target="_blank"
        rel="noopener noreferrer"
        title={safe.host}
        onClick={event => closePopup(event.currentTarget)}
      >
        <Icon name="out" />
        <Foreign text={title} max={80} />
        {about && (
          <span class="end">
            <Foreign text={about} max={40} />
          </span>
        )}
      </a>
    )
  );
}

/* The last action that each module has completed: a later one may have undone an earlier one. */
function Done({ of }: { of: Observable }) {
  const done = useReply('pivot.history', { value: of.value }, ['actions']).value?.actions?.filter(isDoneToValue);
  return (
    <>
      {done?.map(
        one =>
          one === done.find(other => other.module === one.module) && (
            <div class="done-already">
              {t('done_already', {
                action: actionName(one),
                time: one.at ? moment(one.at) : '',
                by: plain(actorName(one.by), 64),
              })}
            </div>
          ),
      )}
    </>
  );
}

function Says({ of }: { of: Observable }) {
  const verdict = verdictOf(of).value;
  return (
    <div class="row wrap">
      <VerdictMark of={of} chosen />
      {verdict?.disposition && (
        <span class="dim">
          {verdict.sources ? `${t('say', { n: verdict.say ?? 1, of: verdict.sources })}, ` : ''}
          {verdict.at && ago(verdict.at)}
        </span>
      )}
    </div>
  );
}

/* Opening the menu does not ask for a value that `export omit` withholds: the user must say so. */
function useMenu(of: Observable) {
  const [insists, insist] = useState(false);
  const question = insists ? { observable: of } : { observable: of, unless_withheld: true };
  const reply = useReply('pivot.menu', has('pivot_menu') && !of.internal && canLookUp(of) ? question : null);
  const withheld = insists ? undefined : reply.value?.withheld;
  const menu = reply.value?.withheld ? undefined : reply.value;
  return { menu, error: reply.error, withheld, maySend: insists || Boolean(menu), insist: () => insist(true) };
}

interface ModulesProps {
  of: Observable;
  reply: ReturnType<typeof useMenu>;
  act: (action: PivotAction) => void;
  more: () => void;
}

function Modules({ of, reply, act, more }: ModulesProps) {
  const { menu } = reply;
  const byModule = (links: PivotLink[]) => links.filter(link => safeLink(link.url));
  if (of.internal) {
    return <p>{t('verdict_internal')}</p>;
  }
  if (!has('pivot_menu') && !menu) {
    return <p>{lacks('pivot_menu') ? t('pivot_lacks', { scopes: lacks('pivot_menu') }) : t('pivot_no_client')}</p>;
  }
  if (reply.withheld) {
    const send = () => {
      reply.insist();
      void askAgain(of);
    };
    return (
      <div class="modules">
        <p>{t('pivot_withheld', { omitted: valueName('omitted', reply.withheld) })}</p>
        <button type="button" class="it" data-item onClick={send}>
          <Icon name="search" />
          <span>{t('send_anyway')}</span>
        </button>
      </div>
    );
  }
  return (
    <div class="modules">
      <h3>{t('look_up')}</h3>
      {menu?.investigate_url && <LinkItem url={menu.investigate_url} title={t('investigate_one')} />}
      {menu &&
        byModule(menu.links).map(link => (
          <LinkItem url={link.url} title={`${link.module}: ${link.title}`} about={link.about} />
        ))}
      {reply.maySend && (
        <Item icon="search" act={more}>
          {t('more_sources')}
        </Item>
      )}
      {!menu && !reply.error && <p>{t('asking_modules')}</p>}
      {reply.error && (
        <p class="danger">
          <Reason {...errorWords(reply.error)} />
        </p>
      )}
      {menu?.faults.map(fault => (
        <p>{t('module_failed', { module: plain(fault.module), what: outcomeText(fault.what, fault.what_coded) })}</p>
      ))}
      {mayCall('pivot.act') && menu && (menu.actions.length > 0 || menu.no_actions) && (
        <>
          <hr />
          <h3>{t('respond')}</h3>
          {menu.no_actions && <p>{outcomeText(menu.no_actions, menu.no_actions_coded)}</p>}
          {menu.actions.map(action => (
            <Item icon="stop" act={() => act(action)}>
              <Foreign text={`${action.module}: ${action.title}`} max={100} /> …
            </Item>
          ))}
        </>
      )}
    </div>
  );
}

/* `actions` has the newest first. A listing that failed at one gateway may have reached another. */
const mayBeListed = (actions: PivotAnswer[]) =>
  actions.some(
    (one, at) =>
      one.action === 'list' &&
      !actions
        .slice(0, at)
        .some(later => later.action === 'unlist' && later.type === one.type && later.state === 'done'),
  );

function OnGateways({ of, list }: { of: Observable; list: (listing: Listing) => void }) {
  const actions = useReply('pivot.history', { value: of.value }, ['actions']).value?.actions ?? [];
  const listings: Listing[] = mayBeListed(actions) ? ['list', 'unlist'] : ['list'];
  return useGateways().length === 0 ? null : (
    <>
      <hr />
      <h3>{t('gateways')}</h3>
      {listings.map(listing => (
        <Item icon={listing === 'list' ? 'stop' : 'none'} act={() => list(listing)}>
          {listingTitle(listing)} …
        </Item>
      ))}
    </>
  );
}

/* Leads to the messages, never to an action: several may share a sender, a file or a Message-ID. */
function HeldItem({ of }: { of: Sought }) {
  const also = [{ key: 'disposition', value: 'quarantined' }];
  const count = useReply('report.count', { ...of, also, newest: true }).value?.count;
  return (
    <Item act={() => go(messagesOf(of, { disposition: 'quarantined' }))}>
      {typeof count === 'number' ? t('show_n_held', { n: count }) : t('show_held')}
    </Item>
  );
}

type Next =
  | { kind: 'held'; of: RecordAct }
  | { kind: 'list'; observable: Observable; listing: Listing }
  | { kind: 'act'; observable: Observable; action: PivotAction }
  | { kind: 'more'; observable: Observable };

type OpenProps = { observable: Observable; field?: string | undefined; anchor: Element; next: (next: Next) => void };

function Open({ observable: of, field, anchor, next }: OpenProps) {
  /* A search for an address or a domain does not look at Reply-To. */
  const sought = { key: field === 'reply_to' ? field : keyOf(of.type), value: of.value };
  const { count, requests, uncounted } = useReply('report.count', sought).value ?? {};
  const change = mayCall('case.add') && !isAddress(of);
  const reply = useMenu(of);
  return (
    <Popup
      anchor={anchor}
      role="dialog"
      label={t('pivot_of', { value: plain(of.value) })}
      onClose={() => {
        pivot.value = null;
      }}
      onKeyDown={event => {
        const key = event.key.toUpperCase();
        if (!event.ctrlKey && !event.metaKey && !event.altKey && /^[A-Z]$/.test(key)) {
          event.currentTarget instanceof Element &&
            event.currentTarget.querySelector<HTMLElement>(`[data-key="${key}"]`)?.click();
        }
      }}
    >
      <div class="t">
        <div class="row">
          <b>
            <Foreign text={of.value} max={2048} />
          </b>
          <span class="sp" />
          {reply.maySend && (
            <button
              type="button"
              class="quiet"
              aria-label={t('ask_again')}
              title={t('ask_again')}
              onClick={() => askAgain(of)}
            >
              <Icon name="refresh" />
            </button>
          )}
          <button type="button" class="quiet" aria-label={t('copy')} title={t('copy')} onClick={() => copy(of.value)}>
            <Icon name="copy" />
          </button>
          <button
            type="button"
            class="quiet"
            title={t('copy_defanged')}
            aria-label={t('copy_defanged')}
            onClick={() => copy(defanged(of.value))}
          >
            [.]
          </button>
        </div>
        {canLookUp(of) && <Says of={of} />}
        <Done of={of} />
      </div>
      {change && current.value && (
        <Item icon="book" short="A" act={() => add([of])}>
          {t('add_to_current')}
        </Item>
      )}
      {change && (
        <div class="two">
          <Item icon="plus" {...(current.value ? {} : { short: 'A' })} act={() => newCase([of])}>
            {t('add_to_new')}
          </Item>
          <Item
            short="N"
            act={() => {
              choosingCase.value = [of];
            }}
          >
            {t('add_to_other')}
          </Item>
        </div>
      )}
      <Item icon="mail" short="M" act={() => go(messagesOf(sought))}>
        {typeof count === 'number'
          ? t('show_counted', { count: mailAndWeb(count, requests, uncounted) })
          : t('show_messages')}
      </Item>
      <HeldItem of={sought} />
      {exists('report.affected') && (
        <Item icon="user" act={() => go(messagesOf(sought, { view: 'affected' }))}>
          {t('who_affected')}
        </Item>
      )}
      {exists('pivot.menu') && canLookUp(of) && (
        <>
          <hr />
          <Modules
            of={of}
            reply={reply}
            act={action => next({ kind: 'act', observable: of, action })}
            more={() => next({ kind: 'more', observable: of })}
          />
        </>
      )}
      {isListable(of) && <OnGateways of={of} list={listing => next({ kind: 'list', observable: of, listing })} />}
    </Popup>
  );
}

/* What will happen, to whom, and that muster cannot take it back. */
function Respond({
  observable: of,
  action,
  onClose,
}: {
  observable: Observable;
  action: PivotAction;
  onClose: () => void;
}) {
  const [reason, setReason] = useState('');
  return (
    <Dialog
      title={
        <>
          {action.title}: <Foreign text={of.value} max={200} short />
        </>
      }
      ok={plain(action.title, 40)}
      does="pivot.act"
      onOk={async () => {
        const answer = await call('pivot.act', {
          observable: of,
          module: action.module,
          action: action.action,
          reason,
        });
        tell({
          text: t(`answer_${answer.state}`, { module: plain(action.module), action: plain(action.title) }),
          helps: outcomeText(answer.error, answer.error_coded),
          bad: answer.state === 'failed' || answer.state === 'unknown',
        });
      }}
      onClose={onClose}
    >
      <Done of={of} />
      {action.about && <p>{plain(action.about, 500)}</p>}
      <p>{t('act_for_all', { module: plain(action.module) })}</p>
      <RecentMail by={keyOf(of.type)} value={of.value} />
      <ReasonField value={reason} onValue={setReason} />
    </Dialog>
  );
}

function MoreSources({ observable: of, onClose }: { observable: Observable; onClose: () => void }) {
  const { value: report, error } = useReply('pivot.observe', { observable: of });
  const nothing = report && report.judgements.length + report.sightings.length + report.indicators.length === 0;
  return (
    <Dialog
      title={<Foreign text={of.value} max={200} short />}
      about={t('more_sources')}
      ok={t('close')}
      onOk={async () => {}}
      onClose={onClose}
      only
    >
      {!report && !error && <p class="dim">{t('asking_slowly')}</p>}
      {error && (
        <p class="problem">
          <Reason {...errorWords(error)} />
        </p>
      )}
      {nothing && <p class="dim">{t('sources_silent')}</p>}
      {report && report.judgements.length > 0 && (
        <table>
          <tbody>
            {report.judgements.map(one => (
              <tr>
                <td>{plain(one.module)}</td>
                <td>{word('verdict', one.disposition)}</td>
                <td>
                  <Foreign text={one.reason} max={200} />
                </td>
                <td class="num dim">
                  <Moment at={one.at} briefly />
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
      {report?.sightings.map(one => (
        <p>
          {plain(one.module)}: <Foreign text={one.title} max={200} /> <span class="dim">{number(one.count)}</span>
        </p>
      ))}
      {report?.indicators.map(one => (
        <p>
          {plain(one.module)}: <Foreign text={one.title} max={200} />
        </p>
      ))}
      {report?.faults.map(fault => (
        <p class="dim">
          {t('module_failed', { module: plain(fault.module), what: outcomeText(fault.what, fault.what_coded) })}
        </p>
      ))}
    </Dialog>
  );
}

export function PivotMenu() {
  const [next, setNext] = useState<Next | null>(null);
  const done = () => setNext(null);
  const open = pivot.value;
  useGateways(); /* So that a menu has its height when it is placed. */
  return (
    <>
      {open && 'observable' in open && <Open key={open.observable.value} {...open} next={setNext} />}
      {open && 'message' in open && (
        <MessageMenu of={open.message} anchor={open.anchor} next={of => setNext({ kind: 'held', of })} />
      )}
      {next?.kind === 'held' && <ActOnRecord of={next.of} onClose={done} />}
      {next?.kind === 'act' && <Respond observable={next.observable} action={next.action} onClose={done} />}
      {next?.kind === 'list' && <ListOnGateways observable={next.observable} listing={next.listing} onClose={done} />}
      {next?.kind === 'more' && <MoreSources observable={next.observable} onClose={done} />}
    </>
  );
}
