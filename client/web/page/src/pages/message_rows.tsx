/*
 * The tables of Messages: one for mail, and one for web requests.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { useState } from 'preact/hooks';
import { ActOnRecord, type RecordAct } from '../casebook/held_act';
import { hasLeftQuarantine, holdersOf, holdsOf } from '../casebook/holds';
import { MessageButton } from '../casebook/message_menu';
import { useRestEntries } from '../casebook/remedy';
import { applianceName } from '../live/cluster';
import { Button, moveByKeys, onRowClick } from '../show/controls';
import { Foreign, plain } from '../show/foreign';
import { address, go, route } from '../show/route';
import { arrivalOf, Moment, zone, zoneName } from '../show/time';
import type { Entry, MessageRecord, StoredRecord } from '../wire/types';
import { storedText } from '../words/stored';
import { number, t, word } from '../words/words';
import { firstRecipient, otherRecipients, outcomeOf, senderOf, sizeText } from './message_facts';
import { openName } from './message_search';
import { Findings, laterWord } from './result_text';

/* A threat that was delivered is the only outcome in colour. */
function Outcome({ of }: { of: StoredRecord }) {
  const reached = of.results?.filter(one => one.disposition === 'delivered' && !laterWord(one)) ?? [];
  const name = of.outcome ? word('outcome', of.outcome) : outcomeOf(of.record, of.record.disposition);
  const isHarmful = (of.class === 'threat' && reached.some(one => !one.disarmed)) || (of.case && reached.length > 0);
  return isHarmful && of.outcome !== 'removed' ? (
    <span class="tag bad" title={t('delivered_threat')}>
      {name}
    </span>
  ) : (
    <span>{name}</span>
  );
}

/* Serial numbers differ at their end, and host names at their start. */
function ApplianceCell({ serial }: { serial: string }) {
  const name = applianceName(serial);
  const whole = plain(serial, 64);
  return (
    <td
      class={`cut dim spare ${name === whole ? 'cut-start' : ''}`}
      title={name === whole ? name : `${name} (${whole})`}
    >
      <bdi>{name}</bdi>
    </td>
  );
}

interface RowsProps {
  records: StoredRecord[];
  open: StoredRecord | undefined;
}

interface TableProps extends RowsProps {
  cells: (of: StoredRecord) => preact.ComponentChildren;
  children: preact.ComponentChildren /* The headings of those cells. */;
}

/* Each row begins with its time, which is the link that opens it. */
function Table({ records, open, cells, children }: TableProps) {
  const link = (one: StoredRecord) => address('messages', '', { ...route.value.query, open: openName(one) });
  const show = (one: StoredRecord) => go(link(one), { replace: Boolean(open) });
  return (
    <table class="fixed slim">
      <thead>
        <tr>
          <th class="w-l folds" title={t('zone', { zone })}>
            {t('time_in', { zone: zoneName() })}
          </th>
          {children}
        </tr>
      </thead>
      <tbody onKeyDown={event => moveByKeys(event, event.currentTarget, 'a.row-link')}>
        {records.map(one => (
          <tr key={one.sequence} aria-selected={one === open} onClick={onRowClick(() => show(one))}>
            <td>
              <a
                class="row-link"
                href={link(one)}
                aria-current={one === open ? 'true' : undefined}
                onClick={event => {
                  event.preventDefault();
                  show(one);
                }}
              >
                <Moment at={arrivalOf(one.record)} />
              </a>
            </td>
            {cells(one)}
          </tr>
        ))}
      </tbody>
    </table>
  );
}

/* A message in several quarantines is acted on once it is open, where each has its buttons. A row has room for one
 * button, and that of a dangerous message deletes it. Its menu still offers the release. */
function actOf(of: StoredRecord, entries: Entry[]): RecordAct | undefined {
  const [hold, second] = holdsOf(of);
  const appliances = holdersOf(of.record, entries);
  return hold?.quarantine && !second && appliances.length > 0
    ? { act: of.dangerous ? 'delete' : 'release', record: of.record, findings: of.findings, hold, appliances }
    : undefined;
}

function Title({ record, showsFiles }: { record: MessageRecord; showsFiles: boolean }) {
  const files = showsFiles && record.attachments?.flatMap(one => one.name || []).join(', ');
  return (
    <>
      {files && (
        <b>
          <Foreign text={files} />{' '}
        </b>
      )}
      {record.subject ? (
        <Foreign text={record.subject} />
      ) : (
        <span class="dim">{t(record.mid ? 'subject_none' : 'connection_only')}</span>
      )}
    </>
  );
}

/* `showsFiles`: the search is about attachments or sizes. */
export function MailRows({ records, open, showsFiles }: RowsProps & { showsFiles: boolean }) {
  const entries = useRestEntries();
  const [chosen, choose] = useState<RecordAct | null>(null);
  const hasButtons = !open && records.some(one => actOf(one, entries));
  const cells = (of: StoredRecord) => {
    const { record } = of;
    const offered = hasButtons && actOf(of, entries);
    const recipient = firstRecipient(record);
    return (
      <>
        <td class="cut keeps-end">
          <span dir="ltr">
            <Foreign text={senderOf(record)} />
          </span>
        </td>
        <td class="cut" data-label={recipient && '→'}>
          <Foreign text={recipient} />
          {otherRecipients(record) > 0 && <span class="dim"> +{number(otherRecipients(record))}</span>}
        </td>
        <td class="cut lead">
          <Findings of={of} />
          <Title record={record} showsFiles={showsFiles} />
        </td>
        {showsFiles ? (
          <td class="num nowrap">{sizeText(record.size ?? 0)}</td>
        ) : (
          <ApplianceCell serial={record.serial} />
        )}
        <td class="trail">
          <div class="row nowrap">
            <div class="obs">
              <Outcome of={of} />
              {(holdsOf(of).length > 0 || hasLeftQuarantine(of)) && <MessageButton of={of} />}
            </div>
            {offered && (
              <Button kind="compact wide" does={`quarantine.${offered.act}`} onPress={() => choose(offered)}>
                {word('held', offered.act)}
              </Button>
            )}
          </div>
        </td>
      </>
    );
  };
  return (
    <>
      <Table records={records} open={open} cells={cells}>
        <th>{t('from')}</th>
        <th>{t('to')}</th>
        <th class="w-30">{t(showsFiles ? 'files_and_subject' : 'subject')}</th>
        {showsFiles ? <th class="num w-m">{t('message_size')}</th> : <th class="w-appliance spare">{t('on')}</th>}
        <th class={hasButtons ? 'w-release' : 'w-outcome'}>{t('outcome')}</th>
      </Table>
      {chosen && <ActOnRecord of={chosen} onClose={() => choose(null)} />}
    </>
  );
}

export function WebRows(props: RowsProps) {
  const cells = (of: StoredRecord) => (
    <>
      <td class="cut">
        <Foreign text={senderOf(of.record)} />
      </td>
      <td class="cut lead">
        <Findings of={of} />
        <Foreign text={of.record.request?.url?.replace(/^tunnel:\/\//, '') || of.record.subject} />
      </td>
      <td class="cut">
        <Foreign text={storedText('category', of.results?.[0]?.category ?? '')} />
      </td>
      <ApplianceCell serial={of.record.serial} />
      <td class="trail">
        <Outcome of={of} />
      </td>
    </>
  );
  return (
    <Table {...props} cells={cells}>
      <th class="w-24">{t('key_user')}</th>
      <th>{t('key_url')}</th>
      <th class="w-outcome">{t('key_category')}</th>
      <th class="w-appliance spare">{t('on')}</th>
      <th class="w-m">{t('outcome')}</th>
    </Table>
  );
}
