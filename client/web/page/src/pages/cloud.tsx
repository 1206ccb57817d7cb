/*
 * Cloud service settings. Not registered: the prerequisites and five numbered steps, the next one open. Registered: the
 * facts, the integration module, handing over, deregistering. In both: the API clients, and where the cloud may differ.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import {
  ClientDialog,
  hostOf,
  isOtherOrganisation,
  portalOf,
  type Region,
  refreshClients,
  regionOf,
  regions,
  tellInUse,
} from '../casebook/client';
import { apiClients, cluster } from '../live/cluster';
import { type Reply, useReply } from '../live/reply';
import { askFirst, Button, Dialog, Field, Menu, Problem, Select } from '../show/controls';
import { Icon, ShapeMark } from '../show/icon';
import { attempt, failure, type Notice, tell } from '../show/notice';
import { Reason } from '../show/reason';
import { address } from '../show/route';
import { TableHead } from '../show/table_head';
import { fullDay, Moment } from '../show/time';
import { call } from '../wire/call';
import { here, mayCall } from '../wire/session';
import type { Credential, Finding, Registration, RegistrationMethod } from '../wire/types';
import { errorWords, findingWords, keptWords, registrationWords } from '../words/trouble';
import { scopeNames } from '../words/values';
import { t, word } from '../words/words';
import { Failed } from './freshness';
import { explainRefusal, Gone, Misplaced, methodOf, type Registrant, timeToLook, useRegistrant } from './registrant';

const clientInUse = () => apiClients.value?.find(client => client.selected);

function Outside({ href, children }: { href: string; children: string }) {
  return (
    <a href={href} target="_blank" rel="noopener noreferrer">
      {children} <Icon name="out" />
    </a>
  );
}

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
  /* The test protocol has no name, and is not offered. */
  const ways = registration.methods.flatMap(one => one.name || []);
  const [through, setThrough] = useState<Registration['through']>(registration.through || (ways[0] ?? ''));
  const method = methodOf(registration, through);
  const [url, setUrl] = useState(registration.url ?? '');
  const fields = (
    <>
      <Select
        name={t('server')}
        value={region}
        onValue={setRegion}
        choices={Object.keys(regions).map(key => [key, `${word('region', key)} (${hostOf(key as Region, method)})`])}
        help={!regions[region as Region].devices && t('region_relay_only')}
      />
      <Select
        name={t('through')}
        value={through}
        onValue={way => setThrough(way as Registration['through'])}
        choices={ways.map(way => [way, word('through', way)])}
        help={word('gives', through)}
      />
      {method.is_module && (
        <Field name={t('relay_url')} value={url} onValue={setUrl} class="mono" required maxLength={256} />
      )}
    </>
  );
  const save = () =>
    call('registration.enable', {
      region,
      through,
      ...(method.is_module ? { url: url.trim() } : {}),
    });
  return { fields, save, choice: `${region} ${through} ${url}` };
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

function Prerequisites() {
  return (
    <section class="narrow under">
      <h2>{t('before_you_begin')}</h2>
      <p class="dim">{t('needs_account')}</p>
      <p class="dim">{t('needs_integration')}</p>
      <p class="dim">{t('needs_port', { americas: hostOf('AMERICAS'), europe: hostOf('EUROPE') })}</p>
    </section>
  );
}

function EnableStep({
  registration,
  enabled,
  appliance,
}: {
  registration: Registration;
  enabled: boolean;
  appliance: Registrant;
}) {
  const region = regionOf(registration.region);
  const { fields, save, choice } = useChoice(registration);
  const [changing, setChanging] = useState(false);
  const [disabling, setDisabling] = useState(false);
  /* A refusal is shown for as long as what was refused is chosen. */
  const [refused, setRefused] = useState<{ choice: string; problem: Notice | null } | null>(null);
  const enable = () => save().catch(error => setRefused({ choice, problem: failure(error) }));
  if (enabled && region) {
    return (
      <Step
        n={1}
        place={appliance?.serial === '' ? 'now' : 'done'}
        title={t('step_enable')}
        aside={
          mayCall('registration.enable') && (
            <>
              <Button kind="link" does="registration.enable" onPress={() => setChanging(true)}>
                {t('change')}
              </Button>
              <Button kind="link" does="registration.disable" onPress={() => setDisabling(true)}>
                {t('switch_off')}
              </Button>
            </>
          )
        }
      >
        <p class="dim">
          {t('server_is', { region: word('region', region), host: hostOf(region, methodOf(registration)) })}
        </p>
        {registration.through && <p class="dim">{wayOf(registration)}</p>}
        {appliance?.field}
        {changing && <ServerDialog registration={registration} onClose={() => setChanging(false)} />}
        {disabling && (
          <Dialog
            title={t('disable_title')}
            about={t('disable_about')}
            ok={t('switch_off')}
            does="registration.disable"
            onOk={() => call('registration.disable', {})}
            onClose={() => setDisabling(false)}
          />
        )}
      </Step>
    );
  }
  return (
    <Step n={1} place="now" title={t('step_enable')}>
      <p class="dim">{t('step_enable_about')}</p>
      <div class="narrow gap grid tighter">{fields}</div>
      <p class="gap">
        <Button kind="primary" does="registration.enable" onPress={enable}>
          {t('enable')}
        </Button>
      </p>
      <Problem {...(refused?.choice === choice ? refused.problem : null)} />
    </Step>
  );
}

const wayGroups = ['cloud', 'clock'];
const subjectOf = (finding: Finding) => word('subject', finding.subject);

/* Whether this node reaches the cloud's hosts: asked when the step is open, and again when a person wants to know. */
function WayStep({ region, open, appliance }: { region: Region | undefined; open: boolean; appliance: Registrant }) {
  const reply = useReply('node.check', open && region && mayCall('node.check') ? { region } : null);
  const findings = (reply.value?.findings ?? []).filter((one: Finding) => wayGroups.includes(one.group));
  const bad = findings.filter(one => !['ok', 'unknown'].includes(one.verdict));
  const inbound = findings.filter(one => one.subject === 'inbound' && !bad.includes(one));
  const skipped = findings.filter(one => one.code === 'skipped');
  const passed = findings.length - skipped.length - inbound.length;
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
      {open && region && appliance && (
        <p class="dim">
          {appliance.name
            ? t('appliance_way', { name: appliance.name, host: hostOf(region) })
            : t('appliance_way_any', { host: hostOf(region) })}
        </p>
      )}
      {open && !reply.value && !reply.error && <p class="dim">{t('way_checking')}</p>}
      {reply.error && <Problem {...errorWords(reply.error)} />}
      {findings.length > 0 && bad.length === 0 && (
        <p class="dim">{t('way_good', { n: passed, node: reply.value?.name ?? '' })}</p>
      )}
      {skipped.length > 0 && <p>{t('way_skipped', { what: skipped.map(subjectOf).join(', ') })}</p>}
      {inbound.map(one => (
        <p class="dim">
          <Reason {...findingWords(one)} />
        </p>
      ))}
      {bad.map(one => (
        <p class="problem">
          <Icon name="warn" />
          <Reason {...findingWords(one)} />
        </p>
      ))}
    </Step>
  );
}

function Instructions({ method, node }: { method: Partial<RegistrationMethod>; node: string }) {
  if (method.is_module) {
    const hasClient = clientInUse()?.features?.some(one => one.feature === 'relay' && one.available);
    return (
      <>
        {!hasClient && <p>{t('relay_needs_client')}</p>}
        <p class="dim">{t('register_relay')}</p>
      </>
    );
  }
  if (method.is_recorded) {
    return (
      <>
        <p class="dim">{node ? t('register_appliance', { node }) : t('register_appliance_any')}</p>
        <p class="dim">{t('appliance_enable')}</p>
        <p class="dim">{t('appliance_token')}</p>
      </>
    );
  }
  return (
    <>
      <p class="dim">{t('step_register_about', { node })}</p>
      {method.name && <p class="dim">{t('connector_first', { node })}</p>}
    </>
  );
}

/* muster cannot see whether a module was added, unless it is that of its own relay. */
function ModuleHelp({ registration, name }: { registration: Registration; name: string | undefined }) {
  const region = regionOf(registration.region);
  return (
    <p class="dim narrow">
      {t(methodOf(registration).is_module ? 'module_relay' : 'module_device')}{' '}
      {name && `${t('appliance_module', { name })} `}
      {region && <Outside href={portalOf(region)}>{t('open_portal')}</Outside>}
    </p>
  );
}

function Forget({ registration }: { registration: Registration }) {
  const [asked, ask] = useState(false);
  return (
    <>
      <Button does="registration.deregister" onPress={() => ask(true)}>
        {t('forget_registration')}
      </Button>
      {asked && (
        <Dialog
          title={t('forget_registration')}
          about={t('forget_registration_about', { machine: registration.machine })}
          ok={t('forget_ok')}
          danger
          does="registration.deregister"
          onOk={() => call('registration.deregister', { mode: 'machine', forget: true })}
          onClose={() => ask(false)}
        />
      )}
    </>
  );
}

function RegisterStep({
  registration,
  region,
  open,
  appliance,
}: {
  registration: Registration;
  region: Region | undefined;
  open: boolean;
  appliance: Registrant;
}) {
  const [token, setToken] = useState('');
  const [problem, setProblem] = useState<Notice | null>(null);
  const node = appliance?.name ?? here.value;
  const busy = registration.state === 'registering' || registration.state === 'deregistering';
  const method = methodOf(registration);
  const tokenless = !method.needs_token;
  const [confirmed, setConfirmed] = useState(false);
  /* What was confirmed of one appliance does not hold for the next. */
  useLayoutEffect(() => (appliance?.serial ? () => setConfirmed(false) : undefined), [appliance?.serial]);
  const title = t(appliance || !open ? 'step_register_any' : 'step_register');
  const missing = appliance?.serial ? !confirmed && t('register_confirm_first') : t('choose_appliance_first');
  const register = async () => {
    setProblem(null);
    try {
      await call(
        'registration.register',
        {
          ...(tokenless ? {} : { token: token.trim() }),
          ...(appliance && { appliance: appliance.serial }),
          mode: 'machine',
        },
        timeToLook(registration),
      );
      setToken('');
    } catch (error) {
      setProblem(await explainRefusal(error, appliance?.serial));
    }
  };
  return (
    <Step
      n={3}
      place={open ? 'now' : 'later'}
      title={appliance?.serial ? t('step_register_appliance', { name: node }) : title}
    >
      {open && (
        <div class="narrow">
          {!busy && <Instructions method={method} node={node} />}
          {registration.state === 'failed' && (
            <Problem {...registrationWords(registration)} helps={tokenless ? '' : t('new_token')} />
          )}
          {busy ? (
            <>
              <p class="row gap" role="status">
                <span class="dot w" />
                {t(registration.state === 'registering' ? 'is_registering' : 'is_deregistering', {
                  node: registration.machine || node,
                })}
                <span class="dim">{registration.error && <Reason {...registrationWords(registration)} />}</span>
              </p>
              <p class="dim gap under">{t('is_stuck')}</p>
              <Forget registration={registration} />
            </>
          ) : tokenless ? (
            <div class="gap">
              {method.is_recorded && mayCall('registration.register') && (
                <label class="tick">
                  <input type="checkbox" checked={confirmed} onChange={() => setConfirmed(!confirmed)} />
                  {t('register_confirm')}
                </label>
              )}
              <p class="gap">
                <Button
                  kind="primary"
                  does="registration.register"
                  off={appliance ? missing : false}
                  onPress={register}
                >
                  {t('register')}
                </Button>
              </p>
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
                {region && <Outside href={`https://${regions[region].devices}`}>{t('open_portal')}</Outside>}
              </p>
              <Problem {...problem} />
            </form>
          )}
        </div>
      )}
    </Step>
  );
}

function Available({ client, feature }: { client: Credential; feature: string }) {
  const has = client.features?.find(one => one.feature === feature);
  if (!client.verified || !has) {
    const words = client.error
      ? keptWords(client.error, t('client_refused'), client.error_coded)
      : { text: t('not_checked') };
    return (
      <span class="dim">
        <Reason {...words} helps="" />
      </span>
    );
  }
  const shape = has.available ? 'clean' : 'suspicious';
  return (
    <span class="state">
      <span class={`v ${shape}`}>
        <ShapeMark shape={shape} />
      </span>{' '}
      {has.available ? t('available') : t('scopes_missing', { scopes: scopeNames(has.missing) })}
    </span>
  );
}

function Clients() {
  const [adding, setAdding] = useState(false);
  const clients = apiClients.value ?? [];
  const [foreign, setForeign] = useState<string | null>(null);
  const use = async (method: 'credentials.verify' | 'credentials.remove', name: string) => {
    await call(method, { name });
    await refreshClients();
    tell({ text: t(method === 'credentials.verify' ? 'checked' : 'forgotten', { name }) });
  };
  const select = async (name: string, consent: { other_organisation?: boolean }) => {
    const before = clientInUse();
    await call('credentials.select', { name, ...consent });
    await refreshClients();
    tellInUse(t('selected', { name }), before, clientInUse());
  };
  const selectOrAsk = (name: string) => () =>
    attempt(() =>
      select(name, {}).catch(error => (isOtherOrganisation(error) ? setForeign(name) : Promise.reject(error))),
    );
  return (
    <>
      {clients.length > 0 && (
        <div class="panel list">
          <table class="slim">
            <TableHead
              titles={[
                t('api_client'),
                t('region_organisation'),
                t('casebook'),
                t('pivot_menu'),
                t('export'),
                t('checked_at'),
              ]}
              unseen={t('actions')}
            />
            <tbody>
              {clients.map(client => (
                <tr key={client.name}>
                  <td>
                    <b>{client.name}</b> {client.selected && <span class="tag a">{t('in_use')}</span>}
                  </td>
                  <td>
                    {word('region', client.region)} <span class="dim">{client.organisation}</span>
                  </td>
                  <td data-label={t('casebook')}>
                    <Available client={client} feature="casebook" />
                  </td>
                  <td data-label={t('pivot_menu')}>
                    <Available client={client} feature="pivot_menu" />
                  </td>
                  <td data-label={t('export')}>
                    <Available client={client} feature="export" />
                  </td>
                  <td class="dim nowrap wide-only">
                    <Moment at={client.verified_at} briefly />
                  </td>
                  <td class="num trail">
                    {mayCall('credentials.verify') && (
                      <Menu
                        kind="quiet"
                        label={t('actions_for', { name: client.name })}
                        choices={[
                          { name: t('check'), act: () => use('credentials.verify', client.name) },
                          ...(client.selected
                            ? []
                            : [
                                { name: t('use'), act: selectOrAsk(client.name) },
                                {
                                  name: <span class="danger">{t('forget')}</span>,
                                  act: () =>
                                    askFirst({
                                      title: t('forget_client_title', { name: client.name }),
                                      about: t('forget_client_about'),
                                      ok: t('forget'),
                                      onOk: () => use('credentials.remove', client.name),
                                    }),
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
      {foreign !== null && (
        <Dialog
          title={t('other_organisation')}
          about={t('other_organisation_about')}
          ok={t('change_organisation')}
          danger
          does="credentials.select"
          onOk={() => select(foreign, { other_organisation: true })}
          onClose={() => setForeign(null)}
        />
      )}
    </>
  );
}

function Steps({ registration }: { registration: Registration }) {
  const region = regionOf(registration.region);
  const enabled = registration.state !== 'disabled';
  const appliance = useRegistrant(registration);
  return (
    <ol class="steps gap">
      <EnableStep key={enabled} registration={registration} enabled={enabled} appliance={appliance} />
      <WayStep region={region} open={enabled} appliance={appliance} />
      <RegisterStep registration={registration} region={region} open={enabled} appliance={appliance} />
      <Step n={4} place="later" title={t('step_module')}>
        {enabled && <ModuleHelp registration={registration} name={appliance?.name} />}
      </Step>
      <Step n={5} place={clientInUse() ? 'done' : 'later'} title={t('step_client')}>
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
      about={t(methodOf(registration).is_recorded ? 'deregister_appliance' : 'deregister_about')}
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
  const movable = methodOf(registration).is_movable;
  const rows: [string, ComponentChildren][] = [
    [
      t('server'),
      region ? `${word('region', region)}, ${hostOf(region, methodOf(registration))}` : registration.region,
    ],
    [
      t('registered_machine_name'),
      t('machine_serial', { machine: registration.appliance || registration.machine, serial: registration.serial }),
    ],
    [t('registered_on'), registration.since ? fullDay(registration.since) : '–'],
    [t('through'), wayOf(registration) || '–'],
  ];
  return (
    <div class="middle">
      <div class="panel">
        <header>
          <h2>{t('registration')}</h2>
          <span class="sp" />
          {movable && (registration.lost || (cluster.value?.members.length ?? 0) > 1) && (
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
      {registration.lost && !movable ? (
        <>
          <Problem text={t('machine_lost', { machine: registration.machine })} helps={t('machine_lost_helps')} />
          <Forget registration={registration} />
        </>
      ) : (
        registration.error && <Problem {...registrationWords(registration)} />
      )}
      <h2 class="gap under">{t('step_module')}</h2>
      <ModuleHelp registration={registration} name={registration.misplaced ? undefined : registration.appliance} />
      <h2 class="gap under">{t('clients')}</h2>
      <Clients />
      {asked === 'hand over' && <HandOver registration={registration} onClose={() => ask(null)} />}
      {asked === 'deregister' && <Deregister registration={registration} onClose={() => ask(null)} />}
    </div>
  );
}

/* Where the cloud may differ from what the page shows, until an administrator has compared the two. */
function Doubts({ registration }: { registration: Registration }) {
  const [asked, ask] = useState(false);
  const doubts = [
    ...(registration.outdated ? [t('registration_outdated')] : []),
    ...(registration.unconfirmed ? [t('registration_unconfirmed')] : []),
    ...(registration.leftovers ?? []).map(({ through, machine, serial, region, tenant }) =>
      methodOf(registration, through).is_module
        ? t('leftover_module', { region: word('region', region), organisation: tenant ?? '–' })
        : t('leftover_device', { region: word('region', region), machine, serial }),
    ),
  ];
  if (doubts.length === 0) {
    return null;
  }
  return (
    <div class="middle under">
      {doubts.map(text => (
        <Problem text={text} />
      ))}
      <p class="dim under">{t('compare_with_portal')}</p>
      <Button does="registration.confirm" onPress={() => ask(true)}>
        {t('compared')}
      </Button>
      {asked && (
        <Dialog
          title={t('compared')}
          about={t('compared_about')}
          ok={t('compared')}
          does="registration.confirm"
          onOk={() => call('registration.confirm', { epoch: registration.epoch ?? 0 })}
          onClose={() => ask(false)}
        />
      )}
    </div>
  );
}

/* The export, cases and the pivot menu follow the API client, not the registration. */
function Mismatch({ registration }: { registration: Registration }) {
  const { state, region, tenant } = registration;
  const client = clientInUse();
  if (!client || state === 'disabled') {
    return null;
  }
  if (methodOf(registration).is_module && tenant && client.organisation && client.organisation !== tenant) {
    return <Problem text={t('module_elsewhere', { organisation: tenant })} helps={t('module_elsewhere_helps')} />;
  }
  return client.region === region ? null : (
    <Problem text={t('region_differs', { service: word('region', region), client: word('region', client.region) })} />
  );
}

export function CloudPage() {
  const reply: Reply<Registration> = useReply('registration.status', {}, ['registration', 'cluster']);
  const registration = reply.value;
  const kind = registration?.state === 'registered' ? 'a' : registration?.state === 'failed' ? 'bad' : '';
  return (
    <>
      <div class="head">
        <h1>{t('cloud_title')}</h1>
        {registration && <span class={`tag ${kind}`}>{word('state', registration.state)}</span>}
        {registration?.verified && (
          <span class={registration.verified === 'gone' ? 'tag warn' : 'tag'}>
            {word('verified', registration.verified)}
          </span>
        )}
        <span class="sp" />
        <a class="btn" href={address('system', 'appliances')}>
          {t('entries')}
        </a>
        <a class="btn" href={address('system', 'export')}>
          {t('export')}
        </a>
      </div>
      <Failed reply={reply} />
      {registration && <Gone registration={registration} />}
      {registration && <Misplaced registration={registration} />}
      {registration && <Doubts registration={registration} />}
      {registration && <Mismatch registration={registration} />}
      {registration && registration.state !== 'registered' && <Prerequisites />}
      {registration &&
        (registration.state === 'registered' ? (
          <Registered registration={registration} />
        ) : (
          <Steps registration={registration} />
        ))}
    </>
  );
}
