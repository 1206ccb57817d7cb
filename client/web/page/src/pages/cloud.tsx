/*
 * Cloud service settings. Not registered: four numbered steps, the next one open. Registered: the facts, handing over,
 * deregistering. The API clients in both.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { ClientDialog, hostOf, type Region, refreshClients, regionOf, regions } from '../casebook/client';
import { apiClients, cluster } from '../live/cluster';
import { type Reply, useReply } from '../live/reply';
import { Button, Dialog, Field, Menu, Problem, Select } from '../show/controls';
import { Foreign } from '../show/foreign';
import { Icon, ShapeMark } from '../show/icon';
import { attempt, beforeAdvice, failure, type Notice, tell } from '../show/notice';
import { ago, fullDay, Moment } from '../show/time';
import { call } from '../wire/call';
import { here, mayCall } from '../wire/session';
import type { ApiClient, Finding, Registration } from '../wire/types';
import { t, word } from '../words/words';
import { Entries } from './entries';
import { Failed } from './freshness';

const ways = ['appliance', 'relay', 'connector'];

/* The leader may look at the appliances first. */
const timeToLook = ({ through }: Registration) => (through === 'appliance' ? { deadline_ms: 30_000 } : {});

type Place = 'done' | 'now' | 'later';

function Step({
  n,
  place,
  title,
  aside,
  children,
}: {
  n: number;
  place: Place;
  title: string;
  aside?: ComponentChildren;
  children?: ComponentChildren;
}) {
  return (
    <li class={`step ${place}`} aria-current={place === 'now' ? 'step' : undefined}>
      <div class="n">{place === 'done' ? <Icon name="check" /> : n}</div>
      <div>
        <div class="row">
          <h2>{title}</h2>
          {aside}
        </div>
        {children}
      </div>
    </li>
  );
}

/* The fields for the server and the way to register, and the call that saves them. */
function useChoice(registration: Registration) {
  const [region, setRegion] = useState<string>(regionOf(registration.region) ?? 'AMERICAS');
  const [through, setThrough] = useState(registration.through || 'appliance');
  const [url, setUrl] = useState(registration.url ?? '');
  const fields = (
    <>
      <Select
        name={t('server')}
        value={region}
        onValue={setRegion}
        choices={Object.keys(regions).map(key => [key, `${word('region', key)} (${hostOf(key as Region)})`])}
        help={!regions[region as Region].devices && t('region_relay_only')}
      />
      <Select
        name={t('through')}
        value={through}
        onValue={setThrough}
        choices={ways.map(way => [way, word('through', way)])}
        help={word('gives', through)}
      />
      {through === 'relay' && (
        <Field name={t('relay_url')} value={url} onValue={setUrl} class="mono" required maxLength={256} />
      )}
    </>
  );
  const save = () =>
    call('registration.enable', {
      region,
      through,
      ...(through === 'relay' ? { url: url.trim() } : {}),
    });
  return { fields, save };
}

function ServerDialog({ registration, onClose }: { registration: Registration; onClose: () => void }) {
  const { fields, save } = useChoice(registration);
  return (
    <Dialog
      title={t('choose_server')}
      about={t('server_one')}
      ok={t('save')}
      does="registration.enable"
      onOk={save}
      onClose={onClose}
    >
      {fields}
    </Dialog>
  );
}

function wayOf({ through = '', url }: Registration): string {
  return url ? `${word('through', through)}, ${url}` : word('through', through);
}

function EnableStep({ registration, enabled }: { registration: Registration; enabled: boolean }) {
  const region = regionOf(registration.region);
  const { fields, save } = useChoice(registration);
  const [changing, setChanging] = useState(false);
  if (enabled && region) {
    return (
      <Step
        n={1}
        place="done"
        title={t('step_enable')}
        aside={
          mayCall('registration.enable') && (
            <>
              <Button kind="link" does="registration.enable" onPress={() => setChanging(true)}>
                {t('change')}
              </Button>
              <Button kind="link" does="registration.disable" onPress={() => call('registration.disable', {})}>
                {t('switch_off')}
              </Button>
            </>
          )
        }
      >
        <p class="dim">{t('server_is', { region: word('region', region), host: hostOf(region) })}</p>
        {registration.through && <p class="dim">{wayOf(registration)}</p>}
        {changing && <ServerDialog registration={registration} onClose={() => setChanging(false)} />}
      </Step>
    );
  }
  return (
    <Step n={1} place="now" title={t('step_enable')}>
      <p class="dim">{t('step_enable_about')}</p>
      <div class="narrow gap grid tighter">{fields}</div>
      <p class="gap">
        <Button kind="primary" does="registration.enable" onPress={save}>
          {t('enable')}
        </Button>
      </p>
    </Step>
  );
}

const wayGroups = ['cloud', 'clock'];

/* Whether this node reaches the cloud's hosts: asked when the step is open, and again when a person wants to know. */
function WayStep({ region, open }: { region: Region | undefined; open: boolean }) {
  const reply = useReply('node.check', open && region && mayCall('node.check') ? { region } : null);
  const findings = (reply.value?.findings ?? []).filter((one: Finding) => wayGroups.includes(one.group));
  const bad = findings.filter(one => !['ok', 'unknown'].includes(one.verdict));
  const place = !open ? 'later' : findings.length > 0 && bad.every(one => one.verdict === 'warning') ? 'done' : 'now';
  return (
    <Step
      n={2}
      place={place}
      title={t('step_way')}
      aside={
        open && (
          <Button kind="link" does="node.check" onPress={() => reply.again()}>
            {t('check_again')}
          </Button>
        )
      }
    >
      {open && !reply.value && !reply.error && <p class="dim">{t('way_checking')}</p>}
      {reply.error && <p class="problem">{reply.error.message}</p>}
      {findings.length > 0 && bad.length === 0 && (
        <p class="dim">{t('way_good', { n: findings.length, node: reply.value?.name ?? '' })}</p>
      )}
      {bad.map(one => (
        <p class="problem" lang="en">
          <Icon name="warn" />
          <span>
            {one.subject}: {beforeAdvice(one.what, one.remedy)} <span class="dim">{one.remedy}</span>
          </span>
        </p>
      ))}
    </Step>
  );
}

function RegisterStep({
  registration,
  region,
  open,
}: {
  registration: Registration;
  region: Region | undefined;
  open: boolean;
}) {
  const [token, setToken] = useState('');
  const [problem, setProblem] = useState<Notice | null>(null);
  const node = here.value;
  const busy = registration.state === 'registering' || registration.state === 'deregistering';
  const way = registration.through;
  const tokenless = way === 'appliance' || way === 'relay';
  const [confirmed, setConfirmed] = useState(false);
  const register = async () => {
    setProblem(null);
    try {
      await call(
        'registration.register',
        { ...(tokenless ? {} : { token: token.trim() }), mode: 'machine' },
        timeToLook(registration),
      );
      setToken('');
    } catch (error) {
      setProblem(failure(error));
    }
  };
  return (
    <Step n={3} place={open ? 'now' : 'later'} title={t('step_register')}>
      {open && (
        <div class="narrow">
          <p class="dim">
            {way === 'relay'
              ? t('register_relay')
              : t(tokenless ? 'register_appliance' : 'step_register_about', { node })}
          </p>
          {!way && <p>{t('register_exports')}</p>}
          {registration.state === 'failed' && (
            <Problem text={registration.error} helps={tokenless ? '' : t('new_token')} />
          )}
          {busy ? (
            <p class="row gap" role="status">
              <span class="dot w" />
              {t(registration.state === 'registering' ? 'is_registering' : 'is_deregistering', {
                node: registration.machine || node,
              })}
              <span class="dim">{registration.error}</span>
            </p>
          ) : tokenless ? (
            <div class="gap">
              {way === 'appliance' && mayCall('registration.register') && (
                <label class="tick under">
                  <input type="checkbox" checked={confirmed} onChange={() => setConfirmed(!confirmed)} />
                  {t('register_confirm')}
                </label>
              )}
              <Button
                kind="primary"
                does="registration.register"
                off={way === 'appliance' && !confirmed && t('register_confirm_first')}
                onPress={register}
              >
                {t('register')}
              </Button>
              <Problem {...problem} />
            </div>
          ) : (
            <form
              class="gap"
              onSubmit={event => {
                event.preventDefault();
                void register();
              }}
            >
              <div class="row end">
                <div class="sp">
                  <Field
                    name={t('registration_token')}
                    value={token}
                    onValue={setToken}
                    type="password"
                    autocomplete="off"
                    class="mono"
                    required
                    maxLength={1024}
                  />
                </div>
                <Button submit kind="primary" does="registration.register">
                  {t('register')}
                </Button>
              </div>
              <p class="help">
                {t('token_once')}{' '}
                {region && (
                  <a href={`https://${regions[region].devices}`} target="_blank" rel="noopener noreferrer">
                    {t('open_portal')} <Icon name="out" />
                  </a>
                )}
              </p>
              <Problem {...problem} />
            </form>
          )}
        </div>
      )}
    </Step>
  );
}

function Available({ client, feature }: { client: ApiClient; feature: string }) {
  const has = client.features?.find(one => one.feature === feature);
  if (!client.verified || !has) {
    return <span class="dim">{client.error ? <Foreign text={client.error} /> : t('not_checked')}</span>;
  }
  const shape = has.available ? 'clean' : 'suspicious';
  return (
    <span class="state">
      <span class={`v ${shape}`}>
        <ShapeMark shape={shape} />
      </span>{' '}
      {has.available ? t('available') : t('scopes_missing', { scopes: has.missing })}
    </span>
  );
}

function Clients() {
  const [adding, setAdding] = useState(false);
  const clients = apiClients.value ?? [];
  const use = (method: 'credentials.verify' | 'credentials.select' | 'credentials.remove', name: string) => () =>
    attempt(async () => {
      await call(method, { name });
      await refreshClients();
      tell({
        text: t(
          method === 'credentials.verify' ? 'checked' : method === 'credentials.select' ? 'selected' : 'forgotten',
          { name },
        ),
      });
    });
  return (
    <>
      {clients.length > 0 && (
        <div class="panel scroll">
          <table>
            <thead>
              <tr>
                <th>{t('api_client')}</th>
                <th>{t('casebook')}</th>
                <th>{t('pivot_menu')}</th>
                <th class="wide">{t('checked_at')}</th>
                <th>
                  <span class="unseen">{t('actions')}</span>
                </th>
              </tr>
            </thead>
            <tbody>
              {clients.map(client => (
                <tr key={client.name}>
                  <td>
                    <b>{client.name}</b> {client.selected && <span class="tag a">{t('in_use')}</span>}
                  </td>
                  <td>
                    <Available client={client} feature="casebook" />
                  </td>
                  <td>
                    <Available client={client} feature="pivot_menu" />
                  </td>
                  <td class="dim nowrap wide">
                    <Moment at={client.verified_at} briefly />
                  </td>
                  <td class="num">
                    {mayCall('credentials.verify') && (
                      <Menu
                        kind="quiet"
                        label={t('actions_for', { name: client.name })}
                        choices={[
                          { name: t('check'), act: use('credentials.verify', client.name) },
                          ...(client.selected
                            ? []
                            : [
                                { name: t('use'), act: use('credentials.select', client.name) },
                                {
                                  name: <span class="danger">{t('forget')}</span>,
                                  act: use('credentials.remove', client.name),
                                },
                              ]),
                        ]}
                      />
                    )}
                  </td>
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
      <p class="gap">
        <Button icon="plus" does="credentials.add" onPress={() => setAdding(true)}>
          {t('add_client')}
        </Button>
      </p>
      {adding && <ClientDialog named={clients.length > 0} onClose={() => setAdding(false)} />}
    </>
  );
}

function Steps({ registration }: { registration: Registration }) {
  const region = regionOf(registration.region);
  const enabled = registration.state !== 'disabled';
  return (
    <ol class="steps">
      <EnableStep key={enabled} registration={registration} enabled={enabled} />
      <WayStep region={region} open={enabled} />
      <RegisterStep registration={registration} region={region} open={enabled} />
      <Step n={4} place={apiClients.value?.some(client => client.selected) ? 'done' : 'later'} title={t('step_client')}>
        <Clients />
      </Step>
    </ol>
  );
}

function HandOver({ registration, onClose }: { registration: Registration; onClose: () => void }) {
  const others = (cluster.value?.members ?? []).filter(member => member.name !== registration.machine);
  const [name, setName] = useState(others[0]?.name ?? '');
  return (
    <Dialog
      title={t('hand_over')}
      about={t('hand_over_about', { machine: registration.machine })}
      ok={t('hand_over_ok')}
      does="registration.hand_over"
      onOk={() => call('registration.hand_over', { name })}
      onClose={onClose}
    >
      <Select
        name={t('to_machine')}
        value={name}
        onValue={setName}
        choices={others.map(member => [member.name, member.name])}
      />
    </Dialog>
  );
}

function Deregister({ registration, onClose }: { registration: Registration; onClose: () => void }) {
  const [forget, setForget] = useState(false);
  return (
    <Dialog
      title={t('deregister_title')}
      about={t(registration.through === 'appliance' ? 'deregister_appliance' : 'deregister_about')}
      ok={t('deregister')}
      danger
      does="registration.deregister"
      onOk={() =>
        call('registration.deregister', { mode: 'machine', ...(forget ? { forget } : {}) }, timeToLook(registration))
      }
      onClose={onClose}
    >
      <label class="tick">
        <input type="checkbox" checked={forget} onChange={event => setForget(event.currentTarget.checked)} />
        {t('deregister_forget')}
      </label>
    </Dialog>
  );
}

function Registered({ registration }: { registration: Registration }) {
  const [asked, ask] = useState<'hand over' | 'deregister' | null>(null);
  const region = regionOf(registration.region);
  const movable = !registration.through || registration.through === 'relay';
  const delivered = cluster.value?.export.delivered_at;
  const rows: [string, ComponentChildren][] = [
    [t('server'), region ? `${word('region', region)}, ${hostOf(region)}` : registration.region],
    [t('registered_machine_name'), t('machine_serial', { machine: registration.machine, serial: registration.serial })],
    [t('since'), registration.since ? fullDay(registration.since) : '–'],
    [t('last_heard'), delivered ? ago(delivered) : '–'],
    registration.through
      ? [t('through'), wayOf(registration)]
      : [
          t('device_certificate'),
          registration.not_after ? t('renewed', { day: fullDay(registration.not_after) }) : '–',
        ],
  ];
  return (
    <div class="middle">
      <div class="panel">
        <header>
          <h2>{t('registration')}</h2>
          <span class="sp" />
          {movable && (cluster.value?.members.length ?? 0) > 1 && (
            <Button does="registration.hand_over" onPress={() => ask('hand over')}>
              {t('hand_over')}
            </Button>
          )}
          <Button kind="danger" does="registration.deregister" onPress={() => ask('deregister')}>
            {t('deregister')}
          </Button>
        </header>
        <dl class="kv body">{rows.map(([name, value]) => [<dt>{name}</dt>, <dd>{value}</dd>])}</dl>
      </div>
      {registration.error && <Problem text={registration.error} />}
      <h2 class="gap under">{t('clients')}</h2>
      <Clients />
      {asked === 'hand over' && <HandOver registration={registration} onClose={() => ask(null)} />}
      {asked === 'deregister' && <Deregister registration={registration} onClose={() => ask(null)} />}
    </div>
  );
}

export function CloudPage() {
  const reply: Reply<Registration> = useReply('registration.status', {}, ['registration', 'cluster']);
  const registration = reply.value;
  const kind = registration?.state === 'registered' ? 'a' : registration?.state === 'failed' ? 'bad' : 'warn';
  return (
    <>
      <div class="head">
        <h1>{t('cloud_title')}</h1>
        {registration && <span class={`tag ${kind}`}>{word('state', registration.state)}</span>}
        {registration?.verified && (
          <span class={registration.verified === 'proven' ? 'tag' : 'tag warn'}>
            {word('verified', registration.verified)}
          </span>
        )}
      </div>
      <Failed reply={reply} />
      {registration &&
        (registration.state === 'registered' ? (
          <Registered registration={registration} />
        ) : (
          <Steps registration={registration} />
        ))}
      <Entries />
    </>
  );
}
