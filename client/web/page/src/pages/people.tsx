/*
 * Who may use muster: operators, their roles and passwords, and who is signed in now.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { useState } from 'preact/hooks';
import { useReply } from '../live/reply';
import { Button, Dialog, Field, Menu, Select } from '../show/controls';
import { Foreign } from '../show/foreign';
import { tell } from '../show/notice';
import { TableHead } from '../show/table_head';
import { Moment } from '../show/time';
import { call } from '../wire/call';
import { passwordDone } from '../wire/password';
import { exists, followRole, ownActor, type Role, session, signIn } from '../wire/session';
import type { Operator } from '../wire/types';
import { storedText } from '../words/stored';
import { t, word } from '../words/words';
import { ApiTokens } from './api_tokens';
import { Directory } from './directory';
import { Failed, Freshness } from './freshness';
import { useGrants } from './grants';

const PASSWORD_MIN = 12;
const roles: Role[] = ['helpdesk', 'viewer', 'operator', 'admin'];

function RoleField({ value, onValue }: { value: Role; onValue: (role: Role) => void }) {
  return (
    <Select
      name={t('role')}
      value={value}
      onValue={onValue}
      choices={roles.map(one => [one, `${word('role', one)}: ${word('may', one)}`])}
    />
  );
}

function NewRole({ name, before, onClose }: { name: string; before: Role; onClose: () => void }) {
  const [role, setRole] = useState(before);
  const grants = useGrants(name, role === before ? null : role);
  const save = () => call('operator.role', { name, role }).then(followRole);
  return (
    <Dialog
      title={t('new_role_for', { name })}
      about={t('new_role_about')}
      ok={t('save')}
      does="operator.role"
      off={grants.off}
      onOk={save}
      onClose={onClose}
    >
      <RoleField value={role} onValue={setRole} />
      {grants.shown}
    </Dialog>
  );
}

function Add({ onDone, onClose }: { onDone: () => void; onClose: () => void }) {
  const [name, setName] = useState('');
  const [password, setPassword] = useState('');
  const [role, setRole] = useState<Role>('viewer');
  return (
    <Dialog
      title={t('add_person')}
      ok={t('add')}
      does="operator.add"
      onOk={async () => {
        await call('operator.add', { name: name.trim(), role, web: password });
        tell({ text: t('person_added', { name: name.trim() }) });
        onDone();
      }}
      onClose={onClose}
    >
      <Field name={t('name')} value={name} onValue={setName} required maxLength={64} autofocus spellcheck={false} />
      <Field
        name={t('password')}
        value={password}
        onValue={setPassword}
        type="password"
        autocomplete="new-password"
        minLength={PASSWORD_MIN}
        required
        help={t('password_rule')}
      />
      <RoleField value={role} onValue={setRole} />
    </Dialog>
  );
}

export function NewPassword({ name, onClose }: { name: string; onClose: () => void }) {
  const [password, setPassword] = useState('');
  /* A new password ends its user's sessions. */
  const isOwn = name === ownActor.value;
  const needsCode = session.value?.factor;
  return (
    <Dialog
      title={t('new_password_for', { name })}
      about={isOwn && needsCode && t('own_password_about')}
      ok={t('save')}
      onOk={async () => {
        await call('operator.password', { name, password });
        if (isOwn && !needsCode) {
          await signIn(name, password);
          passwordDone(true);
        }
        tell({ text: t('password_changed', { name }) });
      }}
      onClose={onClose}
    >
      <Field
        name={t('password')}
        value={password}
        onValue={setPassword}
        type="password"
        autocomplete="new-password"
        minLength={PASSWORD_MIN}
        required
        autofocus
        help={t('password_rule')}
      />
    </Dialog>
  );
}

function Remove({ name, onDone, onClose }: { name: string; onDone: () => void; onClose: () => void }) {
  const grants = useGrants(name, '');
  return (
    <Dialog
      title={t('remove_title', { name })}
      about={t('remove_person_about')}
      ok={t('remove')}
      danger
      does="operator.remove"
      off={grants.off}
      onOk={async () => {
        await call('operator.remove', { name });
        onDone();
      }}
      onClose={onClose}
    >
      {grants.shown}
    </Dialog>
  );
}

function Sessions() {
  const reply = useReply('session.list', {}, ['cluster']);
  const sessions = reply.value?.sessions ?? [];
  return sessions.length > 0 ? (
    <div class="panel">
      <header>
        <h2>{t('signed_in')}</h2>
      </header>
      <table class="slim">
        <TableHead titles={[t('name'), t('from_where'), t('since'), t('ends')]} />
        <tbody>
          {sessions.map(one => (
            <tr>
              <td>
                {one.name} {one.directory && <span class="tag">{t('directory')}</span>}
              </td>
              <td class="dim">
                <Foreign text={storedText('origin', one.origin)} />
              </td>
              <td data-label={t('since')}>
                <Moment at={one.since} />
              </td>
              <td data-label={t('ends')}>
                <Moment at={one.ends} />
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  ) : null;
}

type Asked =
  { what: 'add' } | { what: 'role'; name: string; before: Role } | { what: 'password' | 'remove'; name: string } | null;

export function PeoplePage() {
  const reply = useReply('operator.list', {}, ['cluster']);
  const [asked, ask] = useState<Asked>(null);
  const close = () => ask(null);
  const again = () => void reply.again();
  const operators: Operator[] = reply.value?.operators ?? [];
  const roleChoices = ({ name, role }: Operator) => {
    const before = roles.find(one => one === role);
    return exists('operator.role') && before
      ? [{ name: t('new_role'), act: () => ask({ what: 'role', name, before }) }]
      : [];
  };
  return (
    <>
      <div class="head">
        <h1>{t('page_people')}</h1>
        <Freshness reply={reply} />
        <span class="sp" />
        <Button kind="primary" icon="plus" does="operator.add" onPress={() => ask({ what: 'add' })}>
          {t('add_person')}
        </Button>
      </div>
      <Failed reply={reply} />
      {reply.value && (
        <div class="panel">
          <table class="slim">
            <TableHead titles={[t('name'), t('role'), t('signs_in')]} unseen={t('actions')} />
            <tbody>
              {operators.map(one => (
                <tr key={one.name}>
                  <td>
                    <b>{one.name}</b> {one.name === session.value?.name && <span class="tag a">{t('you')}</span>}
                  </td>
                  <td>
                    {word('role', one.role)} <span class="dim wide">{word('may', one.role)}</span>
                  </td>
                  <td class="dim" data-label={t('signs_in')}>
                    {one.web && t(one.factor ? 'with_factor' : 'with_password')}
                    {one.web && one.not_after && ', '}
                    {one.not_after && (
                      <>
                        {t('certificate_until')} <Moment at={one.not_after} briefly />
                      </>
                    )}
                  </td>
                  <td class="num trail">
                    <Menu
                      kind="quiet"
                      label={t('actions_for', { name: one.name })}
                      choices={[
                        { name: t('new_password'), act: () => ask({ what: 'password', name: one.name }) },
                        ...roleChoices(one),
                        {
                          name: <span class="danger">{t('remove_menu')}</span>,
                          act: () => ask({ what: 'remove', name: one.name }),
                        },
                      ]}
                    />
                  </td>
                </tr>
              ))}
            </tbody>
          </table>
          {operators.length === 0 && <p class="none">{t('no_people')}</p>}
        </div>
      )}
      <Directory />
      <div class="gap">
        <Sessions />
        <ApiTokens />
      </div>
      {asked?.what === 'add' && <Add onDone={again} onClose={close} />}
      {asked?.what === 'password' && <NewPassword name={asked.name} onClose={close} />}
      {asked?.what === 'role' && <NewRole name={asked.name} before={asked.before} onClose={close} />}
      {asked?.what === 'remove' && <Remove name={asked.name} onDone={again} onClose={close} />}
    </>
  );
}
