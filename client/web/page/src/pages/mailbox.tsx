/*
 * The mailbox for reported mail: its state, and the form that connects it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { useId, useState } from 'preact/hooks';
import { useSideReply } from '../live/reply';
import { Button, Dialog, Field, Problem, Select } from '../show/controls';
import { Foreign } from '../show/foreign';
import { tell } from '../show/notice';
import { Moment } from '../show/time';
import { call } from '../wire/call';
import type { MailboxEnable, MailboxSettings, MailboxTrial } from '../wire/types';
import { codedText } from '../words/coded';
import { parts, t } from '../words/words';

/* A check that finds nothing changes nothing in the cluster, so no event tells of it. */
const CHECK_MS = 3000;

const fieldsOf = {
  password: ['url', 'user'],
  microsoft: ['user', 'tenant', 'client_id'],
  oauth: ['url', 'user', 'client_id', 'token_url', 'scope'],
} as const;
type Login = keyof typeof fieldsOf;
const folders = ['folder', 'done_folder', 'aside_folder'] as const;
type Name = (typeof fieldsOf)[Login][number] | (typeof folders)[number];

interface Tried {
  params: MailboxEnable;
  trial: MailboxTrial;
}

/* Stands above the form, so that a person who has named the wrong mailbox goes back to what was typed. */
function ConfirmConnect({ params, trial, onDone, onClose }: Tried & { onDone: () => void; onClose: () => void }) {
  const { user, url, folder, done_folder: done, aside_folder: aside } = trial.settings;
  const enable = async () => {
    await call('mailbox.enable', params);
    tell({ text: t('mailbox_connected') });
    onDone();
  };
  return (
    <Dialog
      title={t('mailbox_ask_title')}
      ok={t('mailbox_start')}
      danger={trial.messages > 0}
      does="mailbox.enable"
      onOk={enable}
      onClose={onClose}
    >
      <p>
        <b>
          {parts('mailbox_holds', {
            folder: <Foreign text={folder} />,
            user: <Foreign text={user} />,
            n: trial.messages,
          })}
        </b>
        <br />
        <span class="dim">
          <Foreign text={url} />
        </span>
      </p>
      <p>{parts('mailbox_will_move', { done: <Foreign text={done} />, aside: <Foreign text={aside} /> })}</p>
    </Dialog>
  );
}

function Connect({ stored, onClose }: { stored: Partial<MailboxSettings>; onClose: () => void }) {
  const id = useId();
  const [login, setLogin] = useState<Login>(stored.token_url ? 'oauth' : 'password');
  const [form, setForm] = useState({
    tenant: '',
    folder: 'INBOX',
    done_folder: 'Collected',
    aside_folder: 'Set aside',
    ...stored,
  });
  const [password, setPassword] = useState('');
  const [tried, setTried] = useState<Tried | null>(null);
  const change = (values: object) => setForm(old => ({ ...old, ...values }));
  const field = (name: Name) => (
    <Field
      key={name}
      name={t(`mailbox_${name}`)}
      value={form[name] ?? ''}
      onValue={value => change({ [name]: value })}
      spellcheck={false}
      autocomplete="off"
      required={name !== 'scope'}
    />
  );
  const test = async () => {
    const names = [...fieldsOf[login], ...folders, 'ca' as const];
    const { tenant = '', ...texts } = Object.fromEntries(names.map(name => [name, form[name]?.trim() ?? '']));
    const params = { settings: { ...texts, no_proxy: Boolean(form.no_proxy) }, tenant, password };
    setTried({ params, trial: await call('mailbox.try', params) });
  };
  return (
    <>
      <Dialog
        title={t('mailbox_connect')}
        about={t('mailbox_moves')}
        ok={t('mailbox_try')}
        stays
        does="mailbox.try"
        onOk={test}
        onClose={onClose}
      >
        <Select
          name={t('mailbox_login')}
          value={login}
          onValue={value => setLogin(value as Login)}
          choices={(Object.keys(fieldsOf) as Login[]).map(one => [one, t(`mailbox_by_${one}`)])}
        />
        {fieldsOf[login].map(field)}
        <Field
          name={t(login === 'password' ? 'password' : 'mailbox_secret')}
          type="password"
          autocomplete="new-password"
          value={password}
          onValue={setPassword}
          required
        />
        <details>
          <summary>{t('mailbox_more')}</summary>
          <div class="grid tighter gap">
            {folders.map(field)}
            <div>
              <label for={id}>{t('mailbox_ca')}</label>
              <textarea
                id={id}
                rows={3}
                spellcheck={false}
                value={form.ca ?? ''}
                onInput={event => change({ ca: event.currentTarget.value })}
              />
            </div>
            <Select
              name={t('mailbox_route')}
              value={form.no_proxy ? 'direct' : 'proxied'}
              onValue={value => change({ no_proxy: value === 'direct' })}
              choices={[
                ['proxied', t('mailbox_proxied')],
                ['direct', t('mailbox_direct')],
              ]}
            />
          </div>
        </details>
      </Dialog>
      {tried && <ConfirmConnect {...tried} onDone={onClose} onClose={() => setTried(null)} />}
    </>
  );
}

export function MailboxPanel() {
  const reply = useSideReply('mailbox.status', {}, ['cluster', 'cases']);
  const [asking, ask] = useState<'connect' | 'disconnect' | null>(null);
  if (!reply.value) {
    return null;
  }
  const {
    enabled,
    settings = {},
    checked,
    failure,
    paused_until: pausedUntil,
    matched,
    waiting,
    set_aside: aside,
    not_junk: harmless,
  } = reply.value;
  const close = () => {
    ask(null);
    void reply.again();
  };
  const check = async () => {
    await call('mailbox.collect', {});
    tell({ text: t('mailbox_checking') });
    setTimeout(reply.again, CHECK_MS);
  };
  return (
    <section class="panel" aria-label={t('mailbox_title')}>
      <header class="wrap">
        <h2>{t('mailbox_title')}</h2>
        <span class="sp" />
        {enabled && (
          <Button does="mailbox.collect" onPress={check}>
            {t('mailbox_check')}
          </Button>
        )}
        <Button does="mailbox.enable" onPress={() => ask('connect')}>
          {t(enabled ? 'change' : 'mailbox_connect')}
        </Button>
        {enabled && (
          <Button kind="quiet" does="mailbox.disable" onPress={() => ask('disconnect')}>
            {t('mailbox_disconnect')}
          </Button>
        )}
      </header>
      {enabled ? (
        <div class="body">
          <p>
            <Foreign text={settings.user} /> · <Foreign text={settings.url} />
            {checked && [` · ${t('checked_at')} `, <Moment at={checked} />]}
          </p>
          <p class="dim">
            {parts('mailbox_counts', {
              matched,
              waiting,
              aside,
              harmless,
              folder: <Foreign text={settings.aside_folder} />,
            })}
          </p>
          {failure?.text && <Problem text={codedText(failure)} />}
          {pausedUntil && <p class="dim">{parts('mailbox_next_try', { at: <Moment at={pausedUntil} /> })}</p>}
        </div>
      ) : (
        <p class="body dim">{t('mailbox_about')}</p>
      )}
      {asking === 'connect' && <Connect stored={enabled ? settings : {}} onClose={close} />}
      {asking === 'disconnect' && (
        <Dialog
          title={t('mailbox_title')}
          about={t('mailbox_disconnect_about')}
          ok={t('mailbox_disconnect')}
          danger
          does="mailbox.disable"
          onOk={() => call('mailbox.disable', {})}
          onClose={close}
        />
      )}
    </section>
  );
}
