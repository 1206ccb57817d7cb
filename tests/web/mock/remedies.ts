/*
 * The mock's gateways: dictionaries and one quarantine. The gateway "down" never answers.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import type { Answer, HeldMessage, Observable, Params } from '../../../client/web/page/src/wire/types';
import { ago, type Person, type World } from './world';

const DOWN = 'it does not answer';

export function remedyMethods(world: World) {
  const gateways = () => world.entries.filter(entry => entry.rest).map(entry => entry.name);
  let held: HeldMessage[] = [7, 8].map(id => ({
    appliance: 'esa1',
    id,
    generation: 3,
    at: ago(id * 60_000),
    sender: 'billing@evil.example',
    recipients: ['ann@corp.test'],
    recipient_count: id - 6,
    subject: `<b>Invoice</b> ${id}`,
  }));
  const record = (
    action: string,
    module: string,
    names: string[],
    rest: Observable & { reason: string },
    who: Person,
  ) => {
    const outcomes: NonNullable<Answer['outcomes']> = names.map(appliance =>
      appliance === 'down' ? { appliance, state: 'failed', error: DOWN } : { appliance, state: 'done' },
    );
    const state = names.includes('down') ? 'failed' : 'done';
    const answer: Answer = {
      id: crypto.randomUUID(),
      state,
      at: ago(0),
      by: who.name,
      module,
      action,
      outcomes,
      ...rest,
    };
    world.actions.unshift(answer);
    return answer;
  };
  const change =
    (action: string) =>
    ({ observable, reason }: Params<'dictionary.add'>, who: Person) =>
      record(action, 'Gateways', gateways(), { ...observable, reason }, who);
  const act =
    (action: string) =>
    ({ search: { appliance = '' }, id, reason }: Params<'quarantine.release'>, who: Person) => {
      held = held.filter(one => one.id !== id);
      return record(action, appliance, [appliance], { type: 'email', value: 'billing@evil.example', reason }, who);
    };
  return {
    'dictionary.add': change('list'),
    'dictionary.remove': change('unlist'),
    'quarantine.search': ({ quarantine }: Params<'quarantine.search'>) => ({
      messages: quarantine === 'Policy' ? held : [],
      faults: gateways().includes('down') ? [{ module: 'down', what: DOWN }] : [],
    }),
    'quarantine.release': act('release'),
    'quarantine.delete': act('delete'),
  };
}
