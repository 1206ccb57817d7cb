/*
 * How old is what stands there, and what to say while there is nothing.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { useEffect } from 'preact/hooks';
import { knownUntil, silent } from '../live/events';
import { deleted, FLAGS, flagged, missing } from '../live/missing';
import type { Reply } from '../live/reply';
import { Foreign } from '../show/foreign';
import { Icon } from '../show/icon';
import { Reason } from '../show/reason';
import { route } from '../show/route';
import { ago, moment } from '../show/time';
import { code } from '../wire/types';
import { errorWords, outcomeText } from '../words/trouble';
import { t } from '../words/words';
import { MeantLinks } from './search_meant';

type Asked = Pick<Reply<unknown>, 'at' | 'error' | 'again'>;

/* What begins to fill an empty page. */
export const feedCommand = 'muster-feed --format mail_logs --follow /data/pub/mail_logs/mail.current';

/* "up to date" only while updates come; else the time of the data. */
export function Freshness({ reply, age = 0 }: { reply: Asked; age?: number | undefined }) {
  if (!reply.at) {
    return null;
  }
  const at = reply.at - age;
  const old = silent.value || age > 5000 || reply.error;
  return (
    <span class="dim" data-fresh={old ? 'no' : 'yes'}>
      {old ? t('as_of', { time: moment(new Date(at)) }) : t('up_to_date', { ago: ago(Math.max(at, knownUntil.value)) })}
    </span>
  );
}

export function Failed({ reply }: { reply: Asked }) {
  const error = reply.error;
  return error ? (
    <div class="note bad" role="alert">
      <Icon name="warn" />
      <Reason {...errorWords(error)} />
      <span class="sp" />
      {error.code === code.invalid ? (
        <MeantLinks error={error} />
      ) : (
        <button type="button" class="link" onClick={() => reply.again()}>
          {t('try_again')}
        </button>
      )}
    </div>
  ) : null;
}

function Notes() {
  const sentences = (['mail', 'web'] as const).flatMap(kind => {
    const times = Object.values(deleted.value).map(one => one[`${kind}_before`] ?? '');
    const time = times.sort().at(-1);
    return time ? [t(`deleted_${kind}`, { time: moment(time) })] : [];
  });
  if (Object.values(deleted.value).some(one => one.misdated)) {
    sentences.push(t('misdated'));
  }
  for (const flag of FLAGS) {
    const n = Math.max(...Object.values(flagged.value).map(one => Number(one?.[flag] ?? 0)));
    if (n > 0) {
      sentences.push(t(flag, { n }));
    }
  }
  return sentences.length > 0 ? (
    <div class="note" role="status">
      <Icon name="warn" />
      <span>{sentences.join(' ')}</span>
    </div>
  ) : null;
}

/* One notice for all answers of a page. */
export function Incomplete() {
  const { page, id, query } = route.value;
  /* Opening a row asks nothing again. */
  const asked = JSON.stringify([page, id, { ...query, open: undefined }]);
  useEffect(() => {
    missing.value = {};
    deleted.value = {};
    flagged.value = {};
  }, [asked]);
  const periods = Object.values(missing.value);
  const since = periods.map(one => one.since ?? '').sort()[0];
  const until = periods.map(one => one.until ?? '').sort()[periods.length - 1];
  return until ? (
    <div class="note bad" role="alert">
      <Icon name="warn" />
      <span>
        {since
          ? t('archive_missing', { since: moment(since), until: moment(until) })
          : t('archive_missing_all', { until: moment(until) })}{' '}
        <span class="dim">
          <Foreign text={outcomeText(periods[0]?.reason)} max={512} />
        </span>
      </span>
      <span class="sp" />
      <button type="button" class="link" onClick={() => location.reload()}>
        {t('try_again')}
      </button>
    </div>
  ) : (
    <Notes />
  );
}
