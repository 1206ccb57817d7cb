/*
 * The export to Cisco XDR: how it stands, what became of each record, pausing it, and what was refused.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { useState } from 'preact/hooks';
import { apiClient, lacks } from '../live/cluster';
import { useReply } from '../live/reply';
import { Button, Dialog, Field } from '../show/controls';
import { Foreign } from '../show/foreign';
import { tell } from '../show/notice';
import { Reason } from '../show/reason';
import { ago, day, Moment } from '../show/time';
import { call } from '../wire/call';
import { exists } from '../wire/session';
import type { ClusterStatus, Export } from '../wire/types';
import { isJapanese } from '../words/coded';
import { outcomeText, registrationWords } from '../words/trouble';
import { number, t, word } from '../words/words';
import { ExportSettings } from './export_settings';

/* A word for the state, and its details. */
export function exportState({ paused, state, exporter, delivered_at }: Export, quorum: boolean): [string, string] {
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
  const off = balance.enabled === 'no';
  const selects = Boolean(balance.not_selected || (balance.only && !off));
  const sent = balance.sends?.split(',').map(name => word('sends', name));
  const sums = [
    [balance.delivered, t('delivered_n')],
    [balance.pending, t('pending_n')],
    [balance.dead_lettered, t('refused_n')],
    [balance.discarded, t('discarded_n')],
    ...(selects ? [[balance.not_selected ?? 0, t('not_selected_n')] as const] : []),
  ] as const;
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
      <div class="body">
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
        {sent && <p>{t('sent_to_cloud', { names: sent.join(isJapanese() ? '、' : ', ') })}</p>}
      </div>
      {asked === 'pause' && <PauseDialog onClose={close} />}
      {asked === 'settings' && <ExportSettings balance={balance} onClose={close} />}
      {asked === 'refused' && <Refused onClose={close} />}
    </div>
  );
}

export function ExportPanels({ status }: { status: ClusterStatus }) {
  return (
    <>
      <Facts status={status} />
      <ExportBalance balance={status.export} />
    </>
  );
}
