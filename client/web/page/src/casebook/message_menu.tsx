/*
 * A message's pivot menu and buttons: releasing or deleting it, or why that cannot be done. They ask no gateway.
 *
 * SPDX-License-Identifier: Apache-2.0
 */

import { useState } from 'preact/hooks';
import { applianceName, blocked } from '../live/cluster';
import { useReply } from '../live/reply';
import { Button, Popup } from '../show/controls';
import { Foreign, plain } from '../show/foreign';
import { address, go } from '../show/route';
import { exists, mayCall } from '../wire/session';
import type { MessageRecord, StoredRecord } from '../wire/types';
import { errorWords } from '../words/trouble';
import { t, word } from '../words/words';
import { ActOnRecord, acts, messageName, type RecordAct } from './held_act';
import { type Hold, hasLeftQuarantine, holdersOf, holdsOf } from './holds';
import { Item } from './menu_item';
import { MenuButton, pivot } from './observable';

export function MessageButton({ of }: { of: StoredRecord }) {
  return of.record.mid ? <MenuButton name={messageName(of.record)} about={{ message: of }} /> : null;
}

interface ActionsProps {
  of: StoredRecord;
  next: (chosen: RecordAct) => void;
}

/* `why` is empty if the user can act. */
function useHolds(of: StoredRecord) {
  const { record } = of;
  const access = useReply('appliance.access', {});
  const appliances = holdersOf(record, access.value?.entries);
  const holds = holdsOf(of);
  const why =
    (holds.length === 0 && t(hasLeftQuarantine(of) ? 'held_no_longer' : 'held_never')) ||
    (!mayCall('quarantine.release') && t('held_needs_role')) ||
    blocked.value ||
    (!access.value && (access.error ? errorWords(access.error).text : '…')) ||
    (appliances.length === 0 ? t('held_no_rest', { appliance: applianceName(record.serial) }) : '');
  return { holds, appliances, why };
}

/* For a message that is held. */
export function HeldActions({ of }: { of: StoredRecord }) {
  const { holds, appliances, why } = useHolds(of);
  const [chosen, choose] = useState<RecordAct | null>(null);
  const buttons = (hold: Hold) =>
    acts.map(act => (
      <Button
        kind={act === 'release' ? 'primary' : ''}
        onPress={() => choose({ act, record: of.record, findings: of.findings, hold, appliances })}
      >
        {word('held', act)}
        {holds.length > 1 && `: ${plain(hold.quarantine, 24)}`}
      </Button>
    ));
  const byHand = ({ recipient }: Hold) => (
    <a class="btn" href={address('quarantines', '', { recipient })}>
      {t('held_by_hand')}
    </a>
  );
  return (
    <>
      {why ? (
        <div class="dim">{why}</div>
      ) : (
        holds.map(hold => <div class="row wrap">{hold.quarantine ? buttons(hold) : byHand(hold)}</div>)
      )}
      {chosen && <ActOnRecord of={chosen} onClose={() => choose(null)} />}
    </>
  );
}

function Actions({ of, next }: ActionsProps) {
  const { record, findings } = of;
  const { holds, appliances, why } = useHolds(of);
  if (why) {
    return <p>{why}</p>;
  }
  const items = holds.map(hold =>
    hold.quarantine ? (
      acts.map(act => (
        <Item icon={act === 'release' ? 'check' : 'stop'} act={() => next({ act, record, findings, hold, appliances })}>
          {word('remedy', act)}: {plain(hold.quarantine, 64)} …
        </Item>
      ))
    ) : (
      <>
        <p>{t('held_where_unknown')}</p>
        <Item icon="search" act={() => go(address('quarantines', '', { recipient: hold.recipient }))}>
          {t('held_by_hand')}
        </Item>
      </>
    ),
  );
  return <>{items}</>;
}

/* With its period, because a gateway may give a MID again. */
function triageOf({ mid, serial, start, last }: MessageRecord): string {
  const period = start ? { from: start, until: new Date(Date.parse(last ?? start) + 1000).toISOString() } : {};
  return address('triage', '', { mid: String(mid), serial, ...period });
}

export function MessageMenu({ of, anchor, next }: ActionsProps & { anchor: Element }) {
  const { record } = of;
  const { message_id, sender, serial, mid } = record;
  const show = (query: Record<string, string>) => () => go(address('messages', '', query));
  return (
    <Popup
      anchor={anchor}
      role="dialog"
      label={t('pivot_of', { value: messageName(record) })}
      onClose={() => {
        pivot.value = null;
      }}
    >
      <div class="t">
        <b>{messageName(record)}</b>
        <div class="dim">
          <Foreign text={record.subject} max={120} />
        </div>
      </div>
      <Item icon="mail" act={show(message_id ? { message_id } : { mid: String(mid), serial })}>
        {t(message_id ? 'show_same_id' : 'show_messages')}
      </Item>
      {exists('report.triage') && record.direction !== 'outgoing' && (
        <Item icon="tray" act={() => go(triageOf(record))}>
          {t('triage_this')}
        </Item>
      )}
      {sender?.includes('@') && (
        <Item act={show({ sender, disposition: 'quarantined' })}>{t('show_held_of_sender')}</Item>
      )}
      <hr />
      <h3>{t('gateways')}</h3>
      <div class="acts">
        <Actions of={of} next={next} />
      </div>
    </Popup>
  );
}
