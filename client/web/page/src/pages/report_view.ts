/*
 * What a report counts, how the node is asked for it, and the search that each of its figures opens.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import type { Topic } from '../live/events';
import { noteTaker } from '../live/notes';
import { readAnywhere, useAnswer } from '../live/reply';
import { nextHour } from '../show/range';
import { address, type Query } from '../show/route';
import { exists } from '../wire/session';
import type { Flow, Words } from '../wire/types';
import { sumOf } from './charts';
import { dayRuns, joinDays, joinParts } from './flow_days';
import { between, endsOf, type Period } from './periods';
import { narrowed, searchOf } from './search_key';

const DAILY_FROM_MS = 3 * 86_400_000;

/* Mail comes all the time; a report need not follow each message. */
const GAP_MS = 30_000;

export interface View extends Period {
  /* Hours, if the period moves with the time. */
  last?: number | undefined;
  serial?: string;
  direction?: Words['report_direction'];
  /* The search whose messages are counted, as an address has it. Empty: all. */
  criteria: Query;
}

export const isSearched = (view: View) => Object.keys(view.criteria).length > 0;

/* What the node is asked about. */
export function scopeOf(view: View) {
  const { last: _, criteria, ...scope } = view;
  /* A web request has its class only together with its direction. */
  const direction = criteria.class && view.direction === 'web' ? 'web' : '';
  return isSearched(view) ? { ...scope, search: searchOf({ ...criteria, direction }, undefined) } : scope;
}

/* The search that a number of the report opens. */
export function messages(view: View, more: Query): string {
  const { from, until, serial, direction = 'mail' } = view;
  const asked = narrowed(view.criteria, more);
  /* A web report has denied requests only if it asks for them. */
  const hidesDenied = direction === 'web' && !/denied|rejected|refused/.test(Object.values(asked).join());
  const query = hidesDenied ? narrowed(asked, { q: 'not class:rejected' }) : asked;
  return address('messages', '', { from, until, serial, direction, ...query });
}

export const isDaily = (view: View) => Date.parse(view.until) - Date.parse(view.from) > DAILY_FROM_MS;

/* The last hours begin at any minute. Their first step is cut, so that the others are hours of the clock. */
function hourRuns(view: View, from: number, until: number): [number, number][] {
  const starts = view.last && nextHour(from) < until ? [from, nextHour(from)] : [from];
  return starts.map((start, i) => [start, starts[i + 1] ?? until]);
}

export async function readFlow(view: View): Promise<Flow> {
  const daily = isDaily(view);
  const parts = await Promise.all(
    (daily ? dayRuns(...endsOf(view)) : hourRuns(view, ...endsOf(view))).map(run =>
      readAnywhere('report.flow', { ...scopeOf(view), ...between(...run), step: daily ? 'day' : 'hour' }),
    ),
  );
  const flow = daily ? joinDays(parts) : joinParts(parts);
  /* For earlier programs, the node counts stopped mail as refused, too. */
  return { ...flow, steps: flow.steps.map(step => ({ ...step, refused: step.refused - step.stopped })) };
}

export const totalOf = (flow: Flow) => flow.steps.reduce((sum, step) => sum + sumOf(step), 0);
export const deliveredOf = (flow: Flow) => flow.steps.reduce((sum, step) => sum + step.threat_delivered, 0);

/* An answer stays on the screen until the next is in. It keeps its view, so that its figures open what they count. */
export type Counted<T> = T & { view: View };

/* What the user has chosen. It stays the same while the last hours move on. */
export const choiceOf = (view: View | undefined) =>
  JSON.stringify(view?.last ? { ...view, from: '', until: '' } : view);

/* Without topics, new mail does not make it count again. An answer is awaited only after another `subject` was chosen:
 * when just the time has moved on, the last answer still holds. */
export function useCounted<T>(
  name: string,
  view: View | undefined,
  question: (view: View) => Promise<T>,
  topics: Topic[] = ['export'],
  subject = `${name} ${choiceOf(view)}`,
) {
  const key = view && exists('report.flow') ? `${name} ${JSON.stringify(view)}` : null;
  const ask = async (asked: View) => ({ ...(await question(asked)), view: asked, subject });
  const reply = useAnswer(key, () => ask(view as View), topics, GAP_MS);
  const value: Counted<T> | undefined = key ? reply.value : undefined;
  return { ...reply, value, isAwaited: reply.isAwaited && reply.value?.subject !== subject };
}

/* Its notes are shown above the page. `name` tells the flows of a page apart. */
export const useFlow = (name: string, view: View | undefined) =>
  useCounted('flow', view, async asked => {
    const takeNotes = noteTaker();
    const flow = await readFlow(asked);
    takeNotes(`report.flow ${name}`, flow);
    return flow;
  });

export type FlowReply = ReturnType<typeof useFlow>;
