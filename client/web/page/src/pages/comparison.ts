/*
 * Whether a report can be compared with an earlier period.
 *
 * Logs that begin in the middle of that period would make every figure seem to have grown. The oldest record does not
 * tell, because one old file may have been imported, or a gateway's logs added later. So the appliances that carry the
 * report's mail must have logged in the week before that period began, and no day of the period may be missing.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { applianceName } from '../live/cluster';
import { day } from '../show/time';
import type { Flow, Freshness } from '../wire/types';
import { t } from '../words/words';
import { sumOf } from './charts';
import { between, endsOf, midnight, type Period } from './periods';
import { choiceOf, isDaily, readFlow, totalOf, useCounted, type View } from './report_view';

/* So small a part of the period or of its mail may be missing: a month's first message comes after midnight. */
const NEGLIGIBLE = 0.01;

/* With this many messages on an average day, a day without any is a gap in the logs. */
const BUSY_DAY = 100;

export interface Comparison {
  /* The earlier period, if its logs are all there. */
  period?: Period | undefined;
  /* Otherwise, why there is no comparison. */
  lack?: string | undefined;
  isAwaited: boolean;
}

type Gap = { kind: 'none' | 'period' } | { kind: 'day'; at: string } | { kind: 'appliances'; serials: string[] };

const isWhole = ({ notes }: Freshness) =>
  !notes?.some(note => note.incomplete || /^(mail_deleted|web_deleted|records_reindexing)$/.test(note.code));

/* The first and the last step may be a small part of a day. */
function findEmptyDay(flow: Flow): string | null | undefined {
  const isBusy = totalOf(flow) >= BUSY_DAY * flow.steps.length;
  return flow.steps.slice(1, -1).find(step => isBusy && sumOf(step) === 0)?.at;
}

async function findGap(view: View, earlier: Period): Promise<Gap> {
  const [from, until] = endsOf(earlier);
  const [present, before, leadIn] = await Promise.all([
    readFlow(view),
    readFlow({ ...view, ...earlier }),
    readFlow({ ...view, ...between(midnight(from, -7), from + NEGLIGIBLE * (until - from)) }),
  ]);
  if (totalOf(leadIn) === 0 || totalOf(before) === 0 || !isWhole(before.freshness)) {
    return { kind: 'period' };
  }
  const late = present.appliances.filter(
    ({ serial, messages }) =>
      messages > NEGLIGIBLE * totalOf(present) &&
      !leadIn.appliances.some(one => one.serial === serial && one.messages > 0),
  );
  if (late.length > 0) {
    return { kind: 'appliances', serials: late.map(one => one.serial) };
  }
  const at = isDaily(view) && findEmptyDay(before);
  return at ? { kind: 'day', at } : { kind: 'none' };
}

function gapText(gap: Gap): string | undefined {
  switch (gap.kind) {
    case 'none':
      return undefined;
    case 'period':
      return t('uncompared_period');
    case 'day':
      return t('uncompared_day', { day: day(gap.at) });
    case 'appliances':
      return t('uncompared_appliances', { names: gap.serials.map(applianceName).join(', ') });
  }
}

export function useComparison(view: View, earlier: Period | undefined): Comparison {
  const { direction, ...rest } = view;
  const all = { ...rest, criteria: {}, ...(direction === 'web' ? { direction } : {}) };
  const question = async (asked: View) => ({ gap: await findGap(asked, earlier as Period), earlier });
  const { value, error, isAwaited } = useCounted(
    `gap ${JSON.stringify(earlier)}`,
    earlier && all,
    question,
    [],
    choiceOf(all),
  );
  const lack = error ? t('uncompared_failed') : value && gapText(value.gap);
  return { period: lack ? undefined : value?.earlier, lack, isAwaited };
}

/* The answer to the same question for the earlier period, or why there is none. */
export function useEarlier<T extends { freshness: Freshness; exact?: boolean }>(
  name: string,
  view: View,
  { period, isAwaited }: Comparison,
  question: (view: View) => Promise<T>,
) {
  const reply = useCounted(
    `earlier ${name}`,
    period && { ...view, ...period },
    question,
    [],
    `${name} ${choiceOf(view)}`,
  );
  const isPartial = reply.value && (!isWhole(reply.value.freshness) || reply.value.exact === false);
  const lack = reply.error || isPartial ? t('uncompared_failed') : undefined;
  return { value: lack ? undefined : reply.value, lack, isAwaited: isAwaited || reply.isAwaited };
}
