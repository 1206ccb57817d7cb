/*
 * What an analyst has ticked in the plan of a containment, and the items that the leader gets for it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import type { HeldCopy, Params, WaveBlock, WaveGroup, WavePlan } from '../wire/types';

const DAY_MS = 86_400_000;
const LINK_DAYS = 90;

export type Item = NonNullable<Params<'remedy.start'>['items']>[number];

export interface Choice {
  plan: WavePlan;
  held: 'delete' | 'release' | 'keep';
  groups: ReadonlySet<WaveGroup>;
  copies: ReadonlySet<HeldCopy>;
  /* The analyst's own decisions. The other blocks follow the ticks of the mail. */
  blocks: ReadonlyMap<WaveBlock, boolean>;
  days: ReadonlyMap<WaveBlock, number>;
}

export interface ChoiceProps {
  choice: Choice;
  choose: (choice: Choice) => void;
}

/* An appliance shows it, so it can be acted on. */
export const isLocated = ({ state }: HeldCopy) => state === 'found' || state === 'guessed';

const allCopies = ({ copies = [], nearby_copies = [] }: WavePlan) => [...copies, ...nearby_copies];

export const copiesOf = (plan: WavePlan, { id }: WaveGroup) => allCopies(plan).filter(one => one.group === id);

export const firstChoice = (plan: WavePlan): Choice => ({
  plan,
  held: 'delete',
  groups: new Set(plan.groups?.filter(one => one.ticked)),
  copies: new Set(plan.copies?.filter(one => one.state === 'found')),
  blocks: new Map(),
  days: new Map(),
});

function ticked<T>(before: ReadonlySet<T>, changed: T[], isOn: boolean): Set<T> {
  return new Set(isOn ? [...before, ...changed] : [...before].filter(one => !changed.includes(one)));
}

/* A copy that only looks like the logged message needs a tick of its own. */
export function tickGroup(choice: Choice, group: WaveGroup, isOn: boolean): Choice {
  const copies = copiesOf(choice.plan, group).filter(one => one.sure || !isOn);
  return { ...choice, groups: ticked(choice.groups, [group], isOn), copies: ticked(choice.copies, copies, isOn) };
}

/* With the other copies of the same message. */
export function tickCopy(choice: Choice, { appliance, mid, at }: HeldCopy, isOn: boolean): Choice {
  const same = allCopies(choice.plan).filter(one => one.appliance === appliance && one.mid === mid && one.at === at);
  return { ...choice, copies: ticked(choice.copies, same.filter(isLocated), isOn) };
}

export const isBarred = ({ held }: Choice, { malware }: HeldCopy) => held === 'release' && Boolean(malware);

export const isTicked = (choice: Choice, copy: HeldCopy) => choice.copies.has(copy) && !isBarred(choice, copy);

/* Every quarantine must release a message, but one is enough to delete it. */
export const chosenCopies = (choice: Choice) =>
  allCopies(choice.plan).filter(
    one => choice.held !== 'keep' && isTicked(choice, one) && (choice.held === 'release' || !one.further),
  );

export const leftCopies = (choice: Choice) =>
  allCopies(choice.plan)
    .filter(one => !choice.plan.groups?.some(group => group.nearby && group.id === one.group))
    .filter(one => (choice.held === 'keep' || !isTicked(choice, one)) && one.state !== 'gone' && !one.further);

/* The node suggests a block because all mail with it is ticked. Released mail is wanted. */
export function chosenBlocks({ plan, held, groups, copies, blocks }: Choice): WaveBlock[] {
  const first = firstChoice(plan);
  const isWhole = [...first.groups].every(one => groups.has(one)) && [...first.copies].every(one => copies.has(one));
  return plan.blocks?.filter(one => blocks.get(one) ?? (one.suggested && isWhole && held !== 'release')) ?? [];
}

/* For the case: what the analyst has unticked, or has passed over while acting. No later plan ticks these. */
export function leftKeys(choice: Choice): string[] {
  const { groups = [], blocks = [] } = choice.plan;
  const chosen = chosenBlocks(choice);
  const takesCopies = chosenCopies(choice).length > 0;
  const isLeft = (group: WaveGroup, copy: HeldCopy) =>
    choice.groups.has(group) ? copy.sure : group.ticked || (takesCopies && !group.nearby);
  return [
    ...groups.flatMap(group =>
      copiesOf(choice.plan, group).filter(one => !choice.copies.has(one) && isLeft(group, one)),
    ),
    ...blocks.filter(one => (takesCopies || chosen.length > 0) && !chosen.includes(one) && !one.listed),
  ].flatMap(one => one.key ?? []);
}

/* 0: it never expires. */
export const daysOf = ({ days }: Choice, block: WaveBlock) => days.get(block) ?? (block.type === 'url' ? LINK_DAYS : 0);

/* The blocks come first: they stop what is still arriving. */
export function itemsOf(choice: Choice): Item[] {
  const blocks = chosenBlocks(choice).map(block => {
    const days = daysOf(choice, block);
    const expiry = days > 0 ? { expires: new Date(Date.now() + days * DAY_MS).toISOString() } : {};
    return { what: 'block', type: block.type, value: block.value, ...expiry };
  });
  const copies = chosenCopies(choice).map(({ search, id, generation, appliance, mid, sender }) => ({
    what: choice.held,
    search,
    id,
    generation,
    appliance,
    mid,
    sender,
  }));
  return [...blocks, ...copies];
}
