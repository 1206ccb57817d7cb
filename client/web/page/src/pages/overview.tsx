/*
 * Is all well? The problems at the top, each with what helps; then the facts behind it. On a fresh cluster: what is
 * left to do.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { useState } from 'preact/hooks';
import { apiClient, apiClients, cluster, lacks } from '../live/cluster';
import { useReply } from '../live/reply';
import { Button, Dialog, Field } from '../show/controls';
import { Foreign } from '../show/foreign';
import { Icon } from '../show/icon';
import { tell } from '../show/notice';
import { wholeHours } from '../show/range';
import { Detail, Reason } from '../show/reason';
import { address } from '../show/route';
import { ago, day, Moment, moment } from '../show/time';
import { call } from '../wire/call';
import { atLeast, exists } from '../wire/session';
import type { ClusterStatus, Export, Problem } from '../wire/types';
import { outcomeText, problemWords, registrationWords } from '../words/trouble';
import { number, t, word } from '../words/words';
import { Appliances } from './appliances';
import { Deeds, useLatest } from './audit';
import { BackupPanel } from './backup';
import { Spark } from './charts';
import { ExportSettings } from './export_settings';
import { Failed, Freshness } from './freshness';
import { AddMachine, MembersTable } from './members';
import { Resume } from './resume';
import { RetentionPanel, retentionAddress } from './retention';

const ALERTS_LEVEL = 4;

/* Delivered malware stays among the problems for programs. Once the cluster has alerts, people are shown those. */
export const problemsShown = ({ problems, level = 0 }: ClusterStatus) =>
  (problems ?? []).filter(({ code }) => level < ALERTS_LEVEL || (code !== 'malware' && code !== 'more_malware'));

function ProblemNote({ problem }: { problem: Problem }) {
  const words = problemWords(problem);
  const { text, helps, detail } = words ?? { text: problem.what, helps: problem.remedy };
  const lang = words ? undefined : 'en';
  return (
    <div class={`note ${problem.severe ? 'bad' : ''}`}>
      <Icon name="warn" />
      <details>
        <summary>
          <span lang={lang}>
            <Foreign text={text} max={1024} />
            <Detail text={detail} />
          </span>
          {helps && <span class="link">{t('what_helps')}</span>}
        </summary>
        <span lang={lang}>
          <Foreign text={helps} max={1024} />
        </span>
      </details>
      {/^(deletion|expired):/.test(problem.topic ?? '') && <a href={retentionAddress}>{t('see_plans')}</a>}
      {problem.topic === 'restored' && <Resume />}
    </div>
  );
}

/* Who is silent, and as of when this node knows what it shows. */
function NoQuorum({ status }: { status: ClusterStatus }) {
  const silent = status.members.filter(member => !member.self && !member.connected);
  return (
    <div class="note bad" role="alert">
      <Icon name="warn" />
      <span>
        <b>{t('nothing_changes')}</b>{' '}
        {t('no_quorum', {
          who: silent.map(member => member.name).join(', ') || '?',
          node: status.node_name,
          time: moment(new Date(Date.now() - status.freshness.age_ms)),
        })}
      </span>
    </div>
  );
}

function exportState({ paused, state, exporter, delivered_at }: Export, quorum: boolean): [string, string] {
  const last = delivered_at ? t('last_delivery', { ago: ago(delivered_at) }) : t('no_delivery');
  if (!quorum) {
    return [t('waiting'), t('no_leader')];
  }
  if (paused) {
    return [t('paused'), last];
  }
  if (state === 'not enabled') {
    return [t('export_not_enabled'), last];
  }
  return ['idle', 'sending'].includes(state)
    ? [t('running'), exporter ? t('by_node', { node: exporter, last }) : last]
    : [t('waiting'), word('export', state)];
}

function Facts({ status }: { status: ClusterStatus }) {
  const { registration, export: balance } = status;
  const region = registration.region ? word('region', registration.region) : '';
  const machine = registration.appliance || registration.machine;
  const [running, how] = exportState(balance, status.quorum);
  const calls = balance.calls_last_hour ?? 0;
  const limit = balance.quota_limit || 8000;
  const client = apiClient.value;
  const missing = lacks('casebook') || lacks('pivot_menu');
  return (
    <dl class="facts">
      <div>
        <dt>{t('registration')}</dt>
        <dd class="big">{word('registration', registration.state)}</dd>
        <dd class="dim">
          {registration.state === 'registered' && registration.since ? (
            t('registered_as', { region, machine, day: day(registration.since) })
          ) : registration.verified === 'gone' ? (
            t('appliance_deregistered', { name: machine })
          ) : registration.error ? (
            <Reason {...registrationWords(registration)} />
          ) : (
            region
          )}
        </dd>
      </div>
      <div>
        <dt>{t('export')}</dt>
        <dd class="big">{running}</dd>
        <dd class="dim">{how}</dd>
      </div>
      <div>
        <dt>{t('cloud_calls')}</dt>
        <dd class="big">
          {number(calls)} <span class="dim light">{t('of_n', { n: limit })}</span>
        </dd>
        <dd>
          <progress
            class={calls > 0.75 * limit ? 'warn' : ''}
            value={calls}
            max={limit}
            aria-label={t('cloud_calls')}
          />
        </dd>
      </div>
      {exists('case.list') && (
        <div>
          <dt>{t('casebook_and_pivot')}</dt>
          <dd class="big">{client ? (missing ? t('partly') : t('available')) : t('off')}</dd>
          <dd class="dim">
            {client
              ? missing
                ? t('scopes_missing', { scopes: missing })
                : t('client_all', { name: client.name })
              : t('no_client')}
          </dd>
        </div>
      )}
    </dl>
  );
}

function PauseDialog({ onClose }: { onClose: () => void }) {
  const [reason, setReason] = useState('');
  return (
    <Dialog
      title={t('pause_title')}
      about={t('pause_about')}
      ok={t('pause_export')}
      does="export.pause"
      onOk={() => call('export.pause', { reason })}
      onClose={onClose}
    >
      <Field name={t('why')} more={t('for_the_audit')} value={reason} onValue={setReason} maxLength={512} autofocus />
    </Dialog>
  );
}

function Refused({ onClose }: { onClose: () => void }) {
  const reply = useReply('export.dead_letters', { limit: 100 }, ['export']);
  const letters = reply.value?.dead_letters ?? [];
  const settle = (method: 'export.retry' | 'export.discard') => async () => {
    await call(method, {});
    tell({ text: t(method === 'export.retry' ? 'retried' : 'discarded') });
  };
  return (
    <Dialog
      title={t('refused_title')}
      about={t('refused_about')}
      ok={t('close')}
      only
      onOk={async () => {}}
      onClose={onClose}
    >
      <div class="scroll">
        <table>
          <tbody>
            {letters.map(letter => (
              <tr key={letter.sequence}>
                <td class="nowrap">
                  <Moment at={letter.at} />
                </td>
                <td>
                  <Foreign text={outcomeText(letter.reason, letter.reason_coded)} max={512} />
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      <div class="row">
        <Button does="export.retry" onPress={settle('export.retry')}>
          {t('send_again')}
        </Button>
        <Button does="export.discard" kind="danger" onPress={settle('export.discard')}>
          {t('give_up_all')}
        </Button>
      </div>
    </Dialog>
  );
}

function ExportBalance({ balance }: { balance: Export }) {
  const [asked, ask] = useState<'pause' | 'refused' | 'settings' | null>(null);
  const flow = useReply('report.flow', { ...wholeHours(24), step: 'hour' }).value;
  const sums = [
    [balance.delivered, t('delivered_n')],
    [balance.pending, t('pending_n')],
    [balance.dead_lettered, t('refused_n')],
    [balance.discarded, t('discarded_n')],
    ...(balance.only || balance.not_selected ? [[balance.not_selected ?? 0, t('not_selected_n')] as const] : []),
  ] as const;
  const off = balance.enabled === 'no';
  const close = () => ask(null);
  return (
    <div class="panel">
      <header>
        <h2>{t('balance')}</h2>
        <span class="dim">{t(off ? 'export_off' : balance.only ? 'export_threats' : 'balance_about')}</span>
        <span class="sp" />
        <Button kind={off ? 'primary' : 'quiet'} does="export.select" onPress={() => ask('settings')}>
          {t(off ? 'allow_export' : 'limit_export')}
        </Button>
        {balance.paused ? (
          <Button kind="primary" does="export.resume" onPress={() => call('export.resume', {})}>
            {t('resume_export')}
          </Button>
        ) : (
          <Button kind="quiet" does="export.pause" onPress={() => ask('pause')}>
            {t('pause_export')}
          </Button>
        )}
      </header>
      <div class="body balanced">
        <div class="balance">
          <div>
            <b>{number(balance.produced)}</b>
            {t('produced_n')}
          </div>
          {sums.map(([count, name], i) => [
            <i aria-hidden="true">{i ? '+' : '='}</i>,
            <div>
              <b>
                {name === t('refused_n') && count > 0 ? (
                  <button type="button" class="link" onClick={() => ask('refused')}>
                    {number(count)}
                  </button>
                ) : (
                  number(count)
                )}
              </b>
              {name}
            </div>,
          ])}
        </div>
        {flow && flow.steps.length > 0 && <Spark steps={flow.steps} />}
      </div>
      {asked === 'pause' && <PauseDialog onClose={close} />}
      {asked === 'settings' && <ExportSettings balance={balance} onClose={close} />}
      {asked === 'refused' && <Refused onClose={close} />}
    </div>
  );
}

/* What is left to do on a fresh cluster, each a link. */
function LeftToDo({ status }: { status: ClusterStatus }) {
  const steps = [
    {
      done: status.members.length >= 3,
      name: t('todo_members'),
      about: t('todo_members_about'),
      to: address('members'),
    },
    { done: status.export.produced > 0, name: t('todo_feed'), about: t('todo_feed_about'), to: '' },
    {
      done: status.registration.state === 'registered',
      name: t('todo_register'),
      about: t('todo_register_about'),
      to: address('cloud'),
    },
    { done: Boolean(apiClient.value), name: t('todo_client'), about: t('todo_client_about'), to: address('cloud') },
  ];
  if (!atLeast('admin') || !apiClients.value || steps.every(step => step.done)) {
    return null;
  }
  return (
    <div class="panel gap">
      <header>
        <h2>{t('todo')}</h2>
      </header>
      <table>
        <tbody>
          {steps.map(step => (
            <tr>
              <td class="w-tick">
                <span class={`dot ${step.done ? '' : 'o'}`} />
              </td>
              <td class="nowrap">{step.done || !step.to ? step.name : <a href={step.to}>{step.name}</a>}</td>
              <td class="dim">{step.done ? t('is_done') : step.about}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

function toleranceOf({ quorum, not_storing, can_lose }: ClusterStatus): string {
  if (!quorum) {
    return t('lost_quorum');
  }
  if (not_storing === 'disk') {
    return t('cannot_write');
  }
  return can_lose > 0 ? t('can_lose', { n: can_lose }) : t('no_redundancy');
}

export function OverviewPage() {
  const reply = useReply('cluster.status', {}, ['cluster', 'registration', 'export']);
  const latest = useLatest(6).value;
  const [adding, setAdding] = useState(false);
  const status = reply.value ?? cluster.value;
  if (!status) {
    return <Failed reply={reply} />;
  }
  /* Others cannot set the cloud up, as in `muster try`. */
  const showsCloud =
    atLeast('admin') || status.registration.state !== 'disabled' || status.export.delivered > 0 || apiClient.value;
  return (
    <>
      <div class="head">
        <h1>{t('page_overview')}</h1>
        <Freshness reply={reply} age={status.freshness.stale ? status.freshness.age_ms : 0} />
      </div>
      <Failed reply={reply} />
      {!status.quorum && <NoQuorum status={status} />}
      {problemsShown(status).map(problem => (
        <ProblemNote key={problem.what} problem={problem} />
      ))}
      {status.open_alerts ? (
        <div class="note">
          <Icon name="warn" />
          <a href="#/alerts">{t('alerts_are_open', { n: status.open_alerts })}</a>
        </div>
      ) : null}
      {showsCloud && <Facts status={status} />}
      <LeftToDo status={status} />
      <div class="gap">
        <Appliances />
        {showsCloud && <ExportBalance balance={status.export} />}
        <RetentionPanel />
        <BackupPanel backup={status.backup} />
        <div class="panel">
          <header>
            <h2>{t('page_members')}</h2>
            <span class="dim">{toleranceOf(status)}</span>
            <span class="sp" />
            <Button icon="plus" does="cluster.token.create" onPress={() => setAdding(true)}>
              {t('add_machine')}
            </Button>
          </header>
          <MembersTable status={status} />
        </div>
        {latest && latest.length > 0 && (
          <div class="panel">
            <header>
              <h2>{t('latest')}</h2>
              <span class="sp" />
              {atLeast('admin') && <a href={address('audit')}>{t('whole_audit')}</a>}
            </header>
            <Deeds lines={latest} briefly />
          </div>
        )}
      </div>
      {adding && <AddMachine onClose={() => setAdding(false)} />}
    </>
  );
}
