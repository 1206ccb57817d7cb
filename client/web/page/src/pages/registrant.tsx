/*
 * The appliance that a registration belongs to: choosing it, correcting the choice, and its deregistration there.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { useState } from 'preact/hooks';
import { Button, Field, Problem, Select } from '../show/controls';
import { attempt, failure, type Notice } from '../show/notice';
import { CallError, call } from '../wire/call';
import type { Registration, RegistrationMethod } from '../wire/types';
import { t } from '../words/words';

/* The properties of the chosen method, or of another. */
export const methodOf = ({ methods, through = '' }: Registration, name = through): Partial<RegistrationMethod> =>
  methods?.find(one => one.name === name) ?? {};

/* The leader may look at the appliances first. */
export const timeToLook = ({ through }: Registration) => (through ? { deadline_ms: 30_000 } : {});

export type Registrant = ReturnType<typeof useRegistrant>;

/* The choice of typing a serial number. */
const OTHER = ' ';

/* The node's suggestion holds until a person chooses. Other methods have no appliance. */
export function useRegistrant(registration: Registration) {
  const { appliances = [] } = registration;
  const [picked, pick] = useState('');
  const [typed, setTyped] = useState('');
  if (!methodOf(registration).is_recorded) {
    return undefined;
  }
  const isOther = picked === OTHER || appliances.length === 0;
  const chosen = isOther
    ? { serial: typed.trim(), name: typed.trim() }
    : (appliances.find(one => one.serial === picked) ?? appliances.find(one => one.suggested));
  const choices = appliances.map(({ name, serial }): [string, string] => [
    serial,
    name === serial ? name : `${name} (${serial})`,
  ]);
  choices.push([OTHER, t('appliance_by_serial')]);
  const field = (
    <div class="narrow gap grid tighter">
      <Select
        name={t('appliance_to_register')}
        value={isOther ? OTHER : (chosen?.serial ?? '')}
        onValue={pick}
        choices={chosen ? choices : [['', t('choose_appliance')], ...choices]}
      />
      {isOther && <Field name={t('serial_number')} value={typed} onValue={setTyped} class="mono" maxLength={64} />}
    </div>
  );
  return { field, serial: chosen?.serial ?? '', name: chosen?.name ?? '' };
}

/* The refusal of a second registration names no appliance; the look that preceded it does. */
export async function explainRefusal(error: unknown, chosen: string | undefined): Promise<Notice | null> {
  const notice = failure(error);
  if (!(error instanceof CallError) || error.refusal !== 'second_registration') {
    return notice;
  }
  const status = await call('registration.status', {}).catch(() => undefined);
  const others = (status?.appliances ?? []).filter(one => one.registration === 'registered' && one.serial !== chosen);
  const names = others.map(one => one.name).join(', ');
  return names ? { ...notice, text: t('others_registered', { names }) } : notice;
}

export function Misplaced({ registration }: { registration: Registration }) {
  const appliance = useRegistrant(registration);
  if (!appliance || !registration.misplaced) {
    return null;
  }
  const correct = () =>
    call('registration.register', { appliance: appliance.serial, mode: 'machine' }, timeToLook(registration));
  return (
    <div class="middle under">
      <Problem text={t('recorded_for_server', { name: registration.machine })} />
      {appliance.field}
      <p class="gap">
        <Button
          kind="primary"
          does="registration.register"
          off={!appliance.serial && t('choose_appliance_first')}
          onPress={() => attempt(correct)}
        >
          {t('correct_registration')}
        </Button>
      </p>
    </div>
  );
}

export function Gone({ registration }: { registration: Registration }) {
  if (registration.verified !== 'gone') {
    return null;
  }
  const record = () => call('registration.deregister', { mode: 'machine' }, timeToLook(registration));
  return (
    <div class="middle under">
      <Problem
        text={t('appliance_deregistered', { name: registration.appliance || registration.machine })}
        helps={t('appliance_misread')}
      />
      <Button does="registration.deregister" onPress={() => attempt(record)}>
        {t('record_deregistration')}
      </Button>
    </div>
  );
}
