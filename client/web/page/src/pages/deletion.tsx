/*
 * Deleting records: the plans that are due, their confirmation by an administrator, and the log of what was deleted.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { useState } from 'preact/hooks';
import { read, useReply } from '../live/reply';
import { Button, Dialog } from '../show/controls';
import { Foreign } from '../show/foreign';
import { Icon } from '../show/icon';
import { tell } from '../show/notice';
import { Moment, moment, period } from '../show/time';
import { call } from '../wire/call';
import type { DeletionLine, DeletionLog, DeletionPlan, Retention } from '../wire/types';
import { actorName } from '../words/audit_text';
import { number, t, word } from '../words/words';
import { Failed } from './freshness';

export const DAY_MS = 86_400_000;
const LOG_PAGE_LINES = 20;

const daysOf = ({ kind }: DeletionPlan, { kinds }: Retention) => kinds.find(one => one.kind === kind)?.days ?? 0;

const countOf = ({ records, is_estimate }: DeletionPlan) =>
  is_estimate ? t('about_n', { n: records }) : number(records);

const periodOf = ({ from, before }: DeletionPlan) =>
  before ? period(from ?? new Date(0).toISOString(), new Date(Date.parse(before) - 1).toISOString()) : '–';

const reasonOf = (plan: DeletionPlan, retention: Retention) =>
  plan.reason === 'age' ? t('older_than_days', { n: daysOf(plan, retention) }) : word('deleted_for', plan.reason);

/* The leader judges ages by its clock, and the browser has a second opinion. An hour allows for the browser's. */
const seemsYounger = (plan: DeletionPlan, retention: Retention) =>
  plan.reason === 'age' && Date.parse(plan.before ?? '') > Date.now() - daysOf(plan, retention) * DAY_MS + DAY_MS / 24;

const seemsPast = (plan: DeletionPlan) => plan.reason === 'future' && Date.parse(plan.from ?? '') < Date.now();

/* What an administrator is asked to agree to. */
export function Figures({ plans, retention }: { plans: DeletionPlan[]; retention: Retention }) {
  return (
    <>
      {plans.map(plan => (
        <p key={plan.kind} class="figures">
          <b>
            {t(plan.is_estimate ? 'plan_about_records' : 'plan_records', {
              kind: t(`retained_${plan.kind}`),
              n: plan.records,
            })}
          </b>
          <span>{periodOf(plan)}</span>
          <span class="dim">{reasonOf(plan, retention)}</span>
        </p>
      ))}
      {plans.some(plan => seemsYounger(plan, retention) || seemsPast(plan)) && (
        <div class="note bad">
          <Icon name="warn" />
          <span>{t('plan_seems_younger')}</span>
        </div>
      )}
    </>
  );
}

export function consequenceOf({ has_archive, archive_from }: Retention, plans: { from?: string | null }[]): string {
  if (archive_from && plans.some(({ from }) => !from || Date.parse(from) < Date.parse(archive_from))) {
    return t('deletion_last_copy', { time: moment(archive_from) });
  }
  return t(has_archive ? 'deletion_archived' : 'deletion_final');
}

/* A plan, with the answer that showed it: later answers must not change what is being confirmed. */
interface Chosen {
  id: string;
  retention: Retention;
}

/* The plans of one limit share their id, and are confirmed together. */
function ConfirmPlan({ id, retention, onClose }: Chosen & { onClose: () => void }) {
  const plans = retention.plans?.filter(plan => plan.id === id) ?? [];
  /* Searches ask the archive only about the past. */
  const isFinal = plans.some(plan => plan.reason === 'future');
  const confirm = async () => {
    await call('retention.confirm', { id });
    tell({ text: t('deletion_confirmed') });
  };
  return (
    <Dialog
      title={t('delete_records_title')}
      about={isFinal ? t('deletion_final') : consequenceOf(retention, plans)}
      ok={t('delete_records')}
      danger
      does="retention.confirm"
      onOk={confirm}
      onClose={onClose}
    >
      <Figures plans={plans} retention={retention} />
    </Dialog>
  );
}

function PlanRow({ plan, retention, onPress }: { plan: DeletionPlan; retention: Retention; onPress: () => void }) {
  return (
    <tr class={plan.waits ? 'waits' : ''}>
      <td>
        {t(`retained_${plan.kind}`)} {plan.waits && <span class="tag warn">{t('plan_waits')}</span>}
      </td>
      <td class="num">{countOf(plan)}</td>
      <td class="hide">{periodOf(plan)}</td>
      <td class="hide">{reasonOf(plan, retention)}</td>
      <td class="num">
        <Button kind={plan.waits ? '' : 'quiet'} does="retention.confirm" onPress={onPress}>
          {t(plan.waits ? 'review_plan' : 'delete_now')}
          <span class="unseen"> {t(`retained_${plan.kind}`)}</span>
        </Button>
      </td>
    </tr>
  );
}

export function Plans({ retention, onDone }: { retention: Retention; onDone: () => void }) {
  const [chosen, choose] = useState<Chosen | null>(null);
  const plans = [...(retention.plans ?? [])].sort((a, b) => Number(b.waits ?? false) - Number(a.waits ?? false));
  const close = () => {
    choose(null);
    onDone();
  };
  return (
    <>
      {plans.length > 0 && (
        <div class="plans">
          <header>
            <h3>{t('plans')}</h3>
            <span class="dim">{t(plans.some(plan => plan.waits) ? 'plans_wait_about' : 'plans_about')}</span>
          </header>
          <table>
            <thead>
              <tr>
                <th>{t('retained_kind')}</th>
                <th class="num">{t('retained_count')}</th>
                <th class="hide">{t('deleted_period')}</th>
                <th class="hide">{t('deleted_for')}</th>
                <th>
                  <span class="unseen">{t('delete')}</span>
                </th>
              </tr>
            </thead>
            <tbody>
              {plans.map(plan => (
                <PlanRow
                  key={`${plan.reason} ${plan.kind}`}
                  plan={plan}
                  retention={retention}
                  onPress={() => choose({ id: plan.id, retention })}
                />
              ))}
            </tbody>
          </table>
        </div>
      )}
      {chosen && <ConfirmPlan {...chosen} onClose={close} />}
    </>
  );
}

function LogRow({ line }: { line: DeletionLine }) {
  return (
    <tr>
      <td class="nowrap">
        <Moment at={line.began} />
      </td>
      <td>{t(`retained_${line.kind}`)}</td>
      <td class="hide">{word('deleted_for', line.reason)}</td>
      <td class="hide">{line.oldest && line.newest ? period(line.oldest, line.newest) : '–'}</td>
      <td class="hide">
        {line.confirmed_by ? <Foreign text={actorName(line.confirmed_by)} /> : t('deleted_by_itself')}
      </td>
      <td class="num hide">{number(line.messages)}</td>
      <td class="num">
        {number(line.records)}
        {Boolean(line.unexported) && <div class="danger">{t('deleted_unexported', { n: line.unexported ?? 0 })}</div>}
      </td>
    </tr>
  );
}

export function DeletionLogDialog({ onClose }: { onClose: () => void }) {
  const reply = useReply('retention.log', { limit: LOG_PAGE_LINES }, ['cluster', 'export']);
  /* Once older lines are added the log stands still, so that no line is skipped or doubled. */
  const [extended, extend] = useState<DeletionLog | null>(null);
  const log = extended ?? reply.value;
  const lines = log?.lines ?? [];
  const more = async (before: number) => {
    const older = await read('retention.log', { before, limit: LOG_PAGE_LINES });
    extend({ ...older, lines: [...lines, ...(older.lines ?? [])] });
  };
  return (
    <Dialog
      title={t('deletion_log')}
      about={t('deletion_log_about')}
      ok={t('close')}
      only
      onOk={async () => {}}
      onClose={onClose}
    >
      <Failed reply={reply} />
      {log && lines.length === 0 && <p class="none">{t('deletion_log_empty')}</p>}
      {lines.length > 0 && (
        <table class="deletion-log" tabIndex={-1} autofocus>
          <thead>
            <tr>
              <th>{t('deleted_at')}</th>
              <th>{t('retained_kind')}</th>
              <th class="hide">{t('deleted_for')}</th>
              <th class="hide">{t('deleted_period')}</th>
              <th class="hide">{t('deleted_confirmed_by')}</th>
              <th class="num hide">{t('deleted_messages')}</th>
              <th class="num">{t('retained_count')}</th>
            </tr>
          </thead>
          <tbody>
            {lines.map(line => (
              <LogRow key={line.number} line={line} />
            ))}
          </tbody>
        </table>
      )}
      {Boolean(log?.next) && (
        <div class="row">
          <Button onPress={() => more(log?.next ?? 0)}>{t('show_more')}</Button>
        </div>
      )}
    </Dialog>
  );
}
