/*
 * What an analyst has ticked in the plan of a containment. The node says what that comes to, after each change.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { useRef, useState } from 'preact/hooks';
import { call } from '../wire/call';
import type { Decision, HeldCopy, Params, WavePlan, Words } from '../wire/types';

export type Choice = NonNullable<Params<'case.decide'>['choice']>;
type Tick = NonNullable<Choice['ticks']>[number];

export interface Decided {
  plan: WavePlan;
  choice: Choice;
  decision: Decision;
}

export interface ChoiceProps {
  decided: Decided;
  /* The choice with what the node has not answered yet, so that a control does not spring back meanwhile. */
  wanted: Choice;
  tick: (tick: Tick) => void;
  hold: (held: Words['held_choice']) => void;
  remove: (isOn: boolean) => void;
}

/* The plan as it goes back to the node. A sender's long texts could exceed the size of a request. */
export function shortPlan(plan: WavePlan): WavePlan {
  const shorten = (copies: HeldCopy[] = []) => copies.map(one => ({ ...one, subject: '', links: [], files: [] }));
  const mailboxes = { ...plan.mailboxes, groups: plan.mailboxes?.groups?.map(one => ({ ...one, copies: [] })) ?? [] };
  return { ...plan, copies: shorten(plan.copies), nearby_copies: shorten(plan.nearby_copies), mailboxes };
}

/* The row's tick that still waits for the node's answer, if there is one. */
export const awaited = ({ decided, wanted }: ChoiceProps, what: string, index: number) =>
  wanted.ticks
    ?.slice(decided.choice.ticks?.length)
    .filter(one => one.what === what && one.index === index)
    .pop();

export function useChoice(onError: (error: unknown) => void) {
  const [decided, show] = useState<Decided>();
  const [wanted, want] = useState<Choice>({});
  /* The same, for answers, which can overtake each other. */
  const asked = useRef<Choice>({});
  const answer = useRef<Promise<Decided> | undefined>(undefined);
  const ask = (plan: WavePlan, choice: Choice) => {
    asked.current = choice;
    want(choice);
    answer.current = call('case.decide', { plan: shortPlan(plan), choice }, { reads: true }).then(decision => ({
      plan,
      choice,
      decision,
    }));
    answer.current.then(
      next => asked.current === choice && show(next),
      error => {
        if (asked.current === choice) {
          /* The ticks go back to those that are shown. */
          asked.current = decided?.choice ?? {};
          answer.current = undefined;
          want(asked.current);
          onError(error);
        }
      },
    );
  };
  const change = (part: Choice) => decided && ask(decided.plan, { ...asked.current, ...part });
  return {
    decided,
    wanted,
    begin: (plan: WavePlan, choice: Choice) => ask(plan, { ...choice, links_expire: true }),
    tick: (tick: Tick) => change({ ticks: [...(asked.current.ticks ?? []), tick] }),
    hold: (held: Words['held_choice']) => change(held === 'release' ? { held, remove_delivered: false } : { held }),
    remove: (isOn: boolean) => change({ remove_delivered: isOn }),
    /* With the last tick, whose answer may still be under way. */
    settled: async (shown: Decided) => (await answer.current) ?? shown,
  };
}
