/*
 * How much mail people reported in a report's period.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { readAnywhere } from '../live/reply';
import { day } from '../show/time';
import { number, t } from '../words/words';
import { useEarlier } from './comparison';
import { Failed } from './freshness';
import { useCounted, type View } from './report_view';
import type { Report } from './top_list';

async function readCount({ from: since, until }: View) {
  const answer = await readAnywhere('report.reported', { since, until });
  return { ...answer, exact: !answer.counted_since };
}

export function ReportedCount({ view, comparison }: Report) {
  const reply = useCounted('reported', view, readCount, ['cases']);
  const before = useEarlier('reported', view, comparison, readCount);
  const since = reply.value?.counted_since;
  const figure = since && reply.value?.reports === 0 ? '–' : number(reply.value?.reports ?? 0) + (since ? '+' : '');
  return (
    <section class="panel" aria-label={t('reported_count')} aria-busy={reply.isAwaited || before.isAwaited}>
      <header>
        <h2>{t('reported_count')}</h2>
        {reply.value && <b>{figure}</b>}
        <span class="sp" />
        <span class="dim">
          {since && t('reported_counted_since', { day: day(since) })}
          {before.value && `${t('period_before')} ${number(before.value.reports)}`}
        </span>
      </header>
      <Failed reply={reply} />
    </section>
  );
}
