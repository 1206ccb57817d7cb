/*
 * Retention: how long each kind of record is kept, how far back it reaches, how many days fit, and what is due to be
 * deleted.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { useState } from 'preact/hooks';
import { read, useReply } from '../live/reply';
import { Button, Dialog, Field } from '../show/controls';
import { fullDay, moment, whole } from '../show/time';
import { call } from '../wire/call';
import type { DeletionPlan, Params, Retention, RetentionKind } from '../wire/types';
import { sizeOf } from '../words/counts';
import { number, t } from '../words/words';
import { consequenceOf, DAY_MS, DeletionLogDialog, Figures, Plans } from './deletion';
import { Failed } from './freshness';

const DAYS_MAX = 36_500;

/* The answer changes slowly, and the counters of a busy cluster all the time. */
const GAP_MS = 15_000;

const useRetention = () => useReply('retention.status', {}, ['cluster', 'export'], GAP_MS);

/* From when on the kind's records are all there. A few may be older, such as dead letters. */
function reachOf({ oldest, complete_from }: RetentionKind): Date {
  return new Date(Math.max(Date.parse(oldest ?? '') || 0, Date.parse(complete_from ?? '') || 0));
}

/* A forecast is no more exact than this. */
function roomFor(days: number): string {
  if (days >= 730) {
    return t('room_years', { n: Math.round(days / 365) });
  }
  return days >= 90 ? t('room_months', { n: Math.round(days / 30) }) : t('room_days', { n: days });
}

function outlookOf({ outlook, full_in_days }: Retention): string {
  return outlook === 'fills' ? roomFor(full_in_days ?? 0) : t(`outlook_${outlook}`);
}

function archiveOf({ has_archive }: Retention): string {
  return has_archive ? `${t('archive_continues')} ` : '';
}

function keptOf({ days }: RetentionKind, { records_max }: Retention): string {
  if (days > 0) {
    return t('kept_days', { n: days });
  }
  return records_max ? t('kept_to_limit', { n: records_max }) : t('kept_forever');
}

/* What a setting would delete. */
interface Losses {
  setting: Params<'retention.set'>;
  trial: Retention;
  plans: DeletionPlan[];
  /* Kinds that lose records although the trial has no plan for them, as during an upgrade. */
  uncounted: RetentionKind[];
}

function losesRecords({ kind, days, oldest }: RetentionKind, { kinds, outlook }: Retention): boolean {
  const isShorter = days > 0 && days < (kinds.find(one => one.kind === kind)?.days || Number.POSITIVE_INFINITY);
  return isShorter && (outlook === 'converting' || Date.parse(oldest ?? '') < Date.now() - days * DAY_MS);
}

/* Null if the setting deletes nothing. A plan that waits under the new setting needs a confirmation of its own. */
async function findLosses(setting: Params<'retention.set'>): Promise<Losses | null> {
  const trial = await call('retention.set', { ...setting, trial: true }, { reads: true });
  const present = await read('retention.status', {});
  const changed = trial.kinds.filter(one => one.days !== present.kinds.find(old => old.kind === one.kind)?.days);
  const byAge = trial.plans?.filter(plan => plan.reason === 'age') ?? [];
  const plans = byAge.filter(plan => !plan.waits && changed.some(one => one.kind === plan.kind));
  const uncounted = changed.filter(one => !byAge.some(plan => plan.kind === one.kind) && losesRecords(one, present));
  return plans.length + uncounted.length > 0 ? { setting, trial, plans, uncounted } : null;
}

function ConfirmSetting({ setting, trial, plans, uncounted, onClose }: Losses & { onClose: () => void }) {
  return (
    <Dialog
      title={t('setting_deletes_title')}
      about={consequenceOf(trial, plans)}
      ok={t('save_and_delete')}
      danger
      does="retention.set"
      onOk={() => call('retention.set', plans[0] ? { ...setting, shown: plans[0].id } : setting)}
      onClose={onClose}
    >
      <Figures plans={plans} retention={trial} />
      {uncounted.map(one => (
        <p key={one.kind}>
          <b>{t('uncounted_records', { kind: t(`retained_${one.kind}`), n: one.days })}</b>
        </p>
      ))}
    </Dialog>
  );
}

/* What the node would do with a setting. One kind's days can change or override another's. */
function Outcome({ trial }: { trial: Retention }) {
  return (
    <>
      <h3>{t('after_saving')}</h3>
      {trial.kinds.map(one => (
        <div key={one.kind}>
          {t(`retained_${one.kind}`)}: <b>{keptOf(one, trial)}</b>
        </div>
      ))}
      <p class="dim">{outlookOf(trial)}</p>
    </>
  );
}

/* Saving tries the setting first, so that no key is fast enough to delete what was not shown. */
function SetRetention({ of, onClose }: { of: RetentionKind; onClose: () => void }) {
  const [text, setText] = useState(of.days > 0 ? String(of.days) : '');
  const [losses, setLosses] = useState<Losses | null>(null);
  const days = /^\d+$/.test(text.trim()) ? Number(text) : Number.NaN;
  const forever = text.trim() === '';
  const isValid = forever || (days >= 1 && days <= DAYS_MAX);
  const setting = forever ? { kind: of.kind, forever } : { kind: of.kind, days: isValid ? days : 0 };
  const trial = useReply('retention.set', isValid ? { ...setting, trial: true } : null).value;
  const save = async () => {
    const found = await findLosses(setting);
    if (found) {
      setLosses(found);
    } else {
      await call('retention.set', setting);
      onClose();
    }
  };
  if (losses) {
    return <ConfirmSetting {...losses} onClose={onClose} />;
  }
  return (
    <Dialog
      title={t('retention_of', { kind: t(`retained_${of.kind}`) })}
      about={t(`retained_${of.kind}_about`)}
      ok={t('save')}
      stays
      does="retention.set"
      onOk={save}
      onClose={onClose}
    >
      <Field name={t('days_to_keep')} value={text} onValue={setText} help={t('days_to_keep_help')} />
      <div role="status">{isValid && trial && <Outcome trial={trial} />}</div>
    </Dialog>
  );
}

export function RetentionPanel() {
  const reply = useRetention();
  const [changed, setChanged] = useState<RetentionKind | null>(null);
  const [showsLog, setShowsLog] = useState(false);
  const retention = reply.value;
  if (!retention) {
    return null;
  }
  return (
    <div class="panel retention">
      <header>
        <h2>{t('retention')}</h2>
        <span class="dim">{archiveOf(retention) + outlookOf(retention)}</span>
        <span class="sp" />
        <Button kind="quiet" does="retention.log" onPress={() => setShowsLog(true)}>
          {t('deletion_log')}
        </Button>
      </header>
      <Failed reply={reply} />
      <table class="slim">
        <thead>
          <tr>
            <th>{t('retained_kind')}</th>
            <th>{t('kept_for')}</th>
            <th>{t('reaches_back_to')}</th>
            <th class="num hide">{t('retained_count')}</th>
            <th class="num hide">{t('retained_size')}</th>
            <th>
              <span class="unseen">{t('change')}</span>
            </th>
          </tr>
        </thead>
        <tbody>
          {retention.kinds.map(one => (
            <tr key={one.kind}>
              <td>{t(`retained_${one.kind}`)}</td>
              <td>{keptOf(one, retention)}</td>
              <td data-label={t('reaches_back_to')} title={one.records > 0 ? whole(reachOf(one)) : undefined}>
                {one.records > 0 ? fullDay(reachOf(one)) : '–'}
              </td>
              <td class="num hide">{number(one.records)}</td>
              <td class="num hide">{sizeOf(one.size)}</td>
              <td class="num">
                <Button kind="quiet" does="retention.set" onPress={() => setChanged(one)}>
                  {t('change')}
                  <span class="unseen"> {t('retention_of', { kind: t(`retained_${one.kind}`) })}</span>
                </Button>
              </td>
            </tr>
          ))}
        </tbody>
      </table>
      <Plans retention={retention} onDone={reply.again} />
      {changed && <SetRetention of={changed} onClose={() => setChanged(null)} />}
      {showsLog && <DeletionLogDialog onClose={() => setShowsLog(false)} />}
    </div>
  );
}

/* Below an empty search: what it could not have found in the cluster. */
export function Reach() {
  const retention = useRetention().value;
  const kinds = retention?.kinds.filter(one => one.records > 0) ?? [];
  if (!retention || kinds.length === 0) {
    return null;
  }
  const reaches = kinds.map(one => t('reach_of', { kind: t(`retained_${one.kind}`), time: moment(reachOf(one)) }));
  return (
    <p class="dim gap reach">
      {t('cluster_reaches', { kinds: reaches.join(' · ') })} {archiveOf(retention)}
    </p>
  );
}
