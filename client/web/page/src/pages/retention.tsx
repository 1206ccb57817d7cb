/*
 * Retention: how long each kind of record is kept, how far back it reaches, and how many days fit.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { useState } from 'preact/hooks';
import { useReply } from '../live/reply';
import { Button, Dialog, Field } from '../show/controls';
import { address } from '../show/route';
import { fullDay, moment, whole } from '../show/time';
import { call } from '../wire/call';
import type { Retention, RetentionKind } from '../wire/types';
import { number, t } from '../words/words';
import { Failed } from './freshness';

const DAY_MS = 86_400_000;
const DAYS_MAX = 36_500;

/* The answer changes slowly, and the counters of a busy cluster all the time. */
const GAP_MS = 15_000;

const useRetention = () => useReply('retention.status', {}, ['cluster', 'export'], GAP_MS);

/* From when on the kind's records are all there. A few may be older, such as dead letters. */
function reachOf({ oldest, complete_from }: RetentionKind): Date {
  return new Date(Math.max(Date.parse(oldest ?? '') || 0, Date.parse(complete_from ?? '') || 0));
}

function outlookOf({ outlook, limit, days_held, full_in_days }: Retention): string {
  if (outlook === 'converting' || outlook === 'unknown') {
    return t(`outlook_${outlook}`);
  }
  const holds = days_held ? `${t(`holds_${limit}`, { n: days_held })} ` : '';
  return holds + (outlook === 'fills' ? t('outlook_fills', { n: full_in_days ?? 0 }) : t(`outlook_${outlook}`));
}

function archiveOf({ has_archive }: Retention): string {
  return has_archive ? `${t('archive_continues')} ` : '';
}

function keptOf({ days, is_set }: RetentionKind): string {
  return days > 0 ? t('kept_days', { n: days }) : t(is_set ? 'kept_forever' : 'kept_unset');
}

function sizeOf(bytes: number): string {
  return bytes < 2 ** 30 ? `${(bytes / 2 ** 20).toFixed(1)} MiB` : `${(bytes / 2 ** 30).toFixed(1)} GiB`;
}

function SetRetention({ of, present, onClose }: { of: RetentionKind; present: Retention; onClose: () => void }) {
  const [text, setText] = useState(of.days > 0 ? String(of.days) : '');
  const days = /^\d+$/.test(text.trim()) ? Number(text) : Number.NaN;
  const forever = text.trim() === '';
  const isValid = forever || (days >= 1 && days <= DAYS_MAX);
  const setting = forever ? { kind: of.kind, forever } : { kind: of.kind, days: isValid ? days : 0 };
  const trial = useReply('retention.set', isValid ? { ...setting, trial: true } : null).value;
  const losses = (isValid && trial?.kinds.filter(one => losesRecords(one, present))) || [];
  const loss = present.has_archive ? 'retention_archives' : 'retention_deletes';
  return (
    <Dialog
      title={t('retention_of', { kind: t(`retained_${of.kind}`) })}
      about={t(`retained_${of.kind}_about`)}
      ok={t(losses.length > 0 ? 'save_and_delete' : 'save')}
      danger={losses.length > 0}
      does="retention.set"
      onOk={() => call('retention.set', setting)}
      onClose={onClose}
    >
      <Field name={t('days_to_keep')} value={text} onValue={setText} help={t('days_to_keep_help')} />
      <div role="status">
        {losses.map(one => (
          <p key={one.kind}>
            <b>{t(loss, { kind: t(`retained_${one.kind}`), n: one.days })}</b>
          </p>
        ))}
        {isValid && trial && <p class="dim">{outlookOf(trial)}</p>}
      </div>
    </Dialog>
  );
}

function losesRecords({ kind, days, oldest }: RetentionKind, { kinds, outlook }: Retention): boolean {
  const isShorter = days > 0 && days < (kinds.find(one => one.kind === kind)?.days || Number.POSITIVE_INFINITY);
  return isShorter && (outlook === 'converting' || Date.parse(oldest ?? '') < Date.now() - days * DAY_MS);
}

export function RetentionPanel() {
  const reply = useRetention();
  const [changed, setChanged] = useState<RetentionKind | null>(null);
  if (!reply.value) {
    return null;
  }
  return (
    <div class="panel retention">
      <header>
        <h2>{t('retention')}</h2>
        <span class="dim">{archiveOf(reply.value) + outlookOf(reply.value)}</span>
      </header>
      <Failed reply={reply} />
      <table>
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
          {reply.value.kinds.map(one => (
            <tr key={one.kind}>
              <td>{t(`retained_${one.kind}`)}</td>
              <td>{keptOf(one)}</td>
              <td title={one.records > 0 ? whole(reachOf(one)) : undefined}>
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
      {changed && <SetRetention of={changed} present={reply.value} onClose={() => setChanged(null)} />}
    </div>
  );
}

/* Below a search: what it could not have found in the cluster. */
export function Reach() {
  const retention = useRetention().value;
  const kinds = retention?.kinds.filter(one => one.records > 0) ?? [];
  if (!retention || kinds.length === 0) {
    return null;
  }
  const reaches = kinds.map(one => t('reach_of', { kind: t(`retained_${one.kind}`), time: moment(reachOf(one)) }));
  return (
    <p class="dim gap reach">
      {t('cluster_reaches', { kinds: reaches.join(' · ') })} {archiveOf(retention) + outlookOf(retention)}{' '}
      <a href={address('overview')}>{t('retention')}</a>
    </p>
  );
}
