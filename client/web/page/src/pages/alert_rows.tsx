/*
 * The tables of Alerts, with one line for each alert: what muster has found, and below it the reported mail.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import type { ComponentChildren } from 'preact';
import { onRowClick } from '../show/controls';
import { Foreign } from '../show/foreign';
import { Icon } from '../show/icon';
import { address, go, refine, route } from '../show/route';
import { Moment } from '../show/time';
import type { Alert, Words } from '../wire/types';
import { codedText } from '../words/coded';
import { number, t } from '../words/words';
import { DoneBy } from './alert_detail';
import { Facts, figureOf, isUnconfirmed, reportsOf, Tags, Title } from './alert_facts';
import { isSelectable, type Selection } from './alert_selection';

interface RowsProps {
  alerts: Alert[];
  selection: Selection;
}

function TickAll({ alerts, selection, name }: RowsProps & { name: string }) {
  const selectable = alerts.filter(isSelectable);
  const count = selectable.filter(selection.has).length;
  const isAll = count === selectable.length;
  return (
    <th class="w-tick">
      <input
        type="checkbox"
        aria-label={name}
        checked={isAll}
        indeterminate={count > 0 && !isAll}
        onChange={() => selection.set(selectable, !isAll)}
      />
    </th>
  );
}

interface TableProps extends RowsProps {
  kind: 'raised' | 'reported';
  /* What follows the title in its cell, and the further cells. */
  beside: (alert: Alert) => ComponentChildren;
  cells: (alert: Alert) => ComponentChildren;
  children: ComponentChildren /* The headings. */;
}

function Table({ alerts, selection, kind, beside, cells, children }: TableProps) {
  const { query } = route.value;
  const hasTicks = alerts.some(isSelectable);
  const link = (alert: Alert) => address('alerts', '', { ...query, open: `${alert.number}` });
  const show = (alert: Alert) => go(link(alert), { replace: Boolean(query.open) });
  const row = (alert: Alert) => (
    <tr
      key={alert.number}
      data-alert={alert.number}
      aria-selected={selection.has(alert)}
      aria-current={query.open === `${alert.number}` ? 'true' : undefined}
      onClick={onRowClick(() => show(alert))}
    >
      {hasTicks && (
        <td class="w-tick">
          {isSelectable(alert) && (
            <input
              type="checkbox"
              aria-label={t('alert_select', { n: `${alert.number}` })}
              checked={selection.has(alert)}
              onClick={event => selection.toggle(alert, event.shiftKey)}
            />
          )}
        </td>
      )}
      <td class="cut lead">
        <div class="alert-line">
          <a
            class="row-link"
            href={link(alert)}
            onClick={event => {
              event.preventDefault();
              show(alert);
            }}
          >
            <Title alert={alert} />
          </a>
          {beside(alert)}
        </div>
      </td>
      {cells(alert)}
      <td class="cut dim roomy">{alert.done ? <DoneBy alert={alert} /> : <Moment at={alert.raised} />}</td>
    </tr>
  );
  return alerts.length > 0 ? (
    <section class="panel" aria-label={t(`alerts_${kind}`)}>
      <table class={`fixed ${kind}`}>
        <thead>
          <tr>
            {hasTicks && <TickAll alerts={alerts} selection={selection} name={t(`alerts_select_${kind}`)} />}
            {children}
          </tr>
        </thead>
        <tbody>{alerts.map(row)}</tbody>
      </table>
    </section>
  ) : null;
}

const orders: Words['alert_order'][] = ['clicks', 'reporters', 'recipients', 'sender', 'time'];

export const chosenOrder = () => orders.find(one => one === route.value.query.sort);

/* The node sorts, so that a column orders all pages. */
function SortHeading({ column, name, kind }: { column: Words['alert_order']; name: string; kind: string }) {
  const { reverse } = route.value.query;
  const isChosen = (chosenOrder() ?? 'clicks') === column;
  const isAscending = Boolean(reverse) !== (column === 'sender');
  const choose = () => refine({ sort: column, reverse: isChosen && !reverse ? '1' : undefined, before: undefined });
  return (
    <th class={kind} aria-sort={isChosen ? (isAscending ? 'ascending' : 'descending') : undefined}>
      <button type="button" class="sorts" onClick={choose}>
        {name}
        {isChosen && <Icon name="down" />}
      </button>
    </th>
  );
}

const DoneHeading = () => <th class="w-done roomy">{t('alerts_done')}</th>;

export function RaisedRows(props: RowsProps) {
  const beside = (alert: Alert) => (
    <>
      {alert.release?.danger?.code && <span class="tag bad">{codedText(alert.release.danger)}</span>}
      <span class="dim">
        <Facts alert={alert} />
      </span>
    </>
  );
  return (
    <Table {...props} kind="raised" beside={beside} cells={() => null}>
      <th>{t('alert_what')}</th>
      {props.alerts[0]?.done ? <DoneHeading /> : <th class="w-l roomy">{t('time')}</th>}
    </Table>
  );
}

function SenderAlerts({ alert: { sender_alerts: n = 0, value: sender } }: { alert: Alert }) {
  const { query } = route.value;
  const name = t('alerts_of_sender', { n });
  return n > 1 && !query.sender ? (
    <a
      class="tag a"
      href={address('alerts', '', { ...query, sender, before: undefined })}
      title={name}
      aria-label={name}
    >
      {number(n)}
    </a>
  ) : null;
}

/* No click may also mean that there are no web logs, so it is not a 0. */
function reportCells(alert: Alert) {
  const { reporters, delivered, clicked, quiet, sender_name } = reportsOf(alert);
  return (
    <>
      <td class="cut dim roomy">
        <div class="alert-line">
          <span>
            {sender_name && [<Foreign text={sender_name} max={40} />, ' · ']}
            <Foreign text={alert.value} />
          </span>
          <SenderAlerts alert={alert} />
        </div>
      </td>
      <td class="num" data-label={t('alert_reporters')}>
        {quiet ? '–' : number(reporters ?? 0)}
      </td>
      <td class="num" data-label={t('alert_recipients')}>
        {alert.kind === 'reported' ? figureOf(alert, delivered) : '–'}
      </td>
      <td class="num" data-label={t('alert_clicks')}>
        {clicked ? <b class="danger">{figureOf(alert, clicked)}</b> : '–'}
      </td>
    </>
  );
}

/* What the first reporter wrote, as far as there is room. */
function Comment({ alert }: { alert: Alert }) {
  const [first] = reportsOf(alert).comments ?? [];
  return first ? (
    <q class="dim roomy">
      <Foreign text={first.text} max={160} />
    </q>
  ) : null;
}

export function ReportedRows(props: RowsProps) {
  const beside = (alert: Alert) => (
    <>
      {isUnconfirmed(alert) && <span class="tag warn">{t('alert_unconfirmed')}</span>}
      <Tags alert={alert} />
      <Comment alert={alert} />
    </>
  );
  return (
    <Table {...props} kind="reported" beside={beside} cells={reportCells}>
      <th class="lead">{t('alerts_reported')}</th>
      <SortHeading column="sender" name={t('from')} kind="w-sender roomy" />
      <SortHeading column="reporters" name={t('alert_reporters')} kind="num w-figure" />
      <SortHeading column="recipients" name={t('alert_recipients')} kind="num w-figure" />
      <SortHeading column="clicks" name={t('alert_clicks')} kind="num w-figure short" />
      {props.alerts[0]?.done ? <DoneHeading /> : <SortHeading column="time" name={t('time')} kind="w-l roomy" />}
    </Table>
  );
}
