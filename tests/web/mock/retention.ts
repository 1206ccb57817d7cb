/*
 * The mock's retention: what is stored, the plans to delete it, and the deletion log.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import type { DeletionLog, DeletionPlan, Params, Retention } from '../../../client/web/page/src/wire/types';
import { sketch } from './sketch';
import { ago, type World } from './world';

const DAY_MS = 86_400_000;

/* Each kind has the same number of records on each day. */
const stored = [
  { kind: 'mail', reach: 61, daily: 40_000, size: 1.1e9 },
  { kind: 'blocked', reach: 61, daily: 3000, size: 5.2e7 },
  { kind: 'web', reach: 3, daily: 500_000, size: 4.3e8 },
] as const;

export function retentionOf(world: World, settings = world.retention): Retention {
  const daysOf = (kind: string) => settings[kind] ?? settings.mail ?? 0;
  const kinds = stored.map(({ kind, reach, daily, size }) => ({
    kind,
    days: daysOf(kind),
    is_set: kind in settings,
    records: reach * daily,
    size,
    oldest: ago(reach * DAY_MS - 3_600_000),
  }));
  const isPlanned = (kind: string) => world.plans?.some(plan => plan.kind === kind && plan.reason === 'age');
  const caused = stored
    .filter(({ kind, reach }) => daysOf(kind) > 0 && daysOf(kind) < reach && !isPlanned(kind))
    .map(
      ({ kind, reach, daily }): DeletionPlan =>
        sketch({
          id: kind,
          kind,
          reason: 'age',
          records: (reach - daysOf(kind)) * daily,
          from: ago(reach * DAY_MS),
          before: ago(daysOf(kind) * DAY_MS),
        }),
    );
  return sketch({
    kinds: kinds,
    outlook: 'fits',
    limit: 'store',
    days_held: 94,
    has_archive: world.hasArchive ?? false,
    ...(world.makesNoPlans ? {} : { plans: [...(world.plans ?? []), ...caused] }),
  });
}

/* False if no plan has this id. */
export function confirmPlans(world: World, id: string, name: string): boolean {
  const plans = world.plans?.filter(plan => plan.id === id) ?? [];
  world.plans = world.plans?.filter(plan => plan.id !== id) ?? [];
  world.deletions ??= [];
  for (const { kind, reason, records, from, before } of plans) {
    world.deletions.unshift(
      sketch({
        number: world.deletions.length + 1,
        began: ago(0),
        kind,
        reason,
        messages: records,
        records,
        oldest: from,
        newest: before,
        confirmed_by: `operator ${name}`,
      }),
    );
  }
  return plans.length > 0;
}

export function deletionLog(world: World, { before, limit = 100 }: Params<'retention.log'>): DeletionLog {
  const older = world.deletions?.filter(line => !before || line.number < before) ?? [];
  return sketch({ lines: older.slice(0, limit), next: older.length > limit ? (older[limit - 1]?.number ?? 0) : 0 });
}
