/*
 * The machines of the cluster: how they are, adding one, taking one out, who leads.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { useEffect, useState } from 'preact/hooks';
import { byName, cluster } from '../live/cluster';
import { useReply } from '../live/reply';
import { askFirst, Button, Dialog, Field, Menu } from '../show/controls';
import { Foreign, plain } from '../show/foreign';
import { Icon } from '../show/icon';
import { attempt, copy, tell } from '../show/notice';
import { Reason } from '../show/reason';
import { Moment, span } from '../show/time';
import { call } from '../wire/call';
import { here, mayCall } from '../wire/session';
import type { ClusterStatus, Member, Token } from '../wire/types';
import { joinRefusal } from '../words/audit_text';
import { sizeOf } from '../words/counts';
import { number, t, word } from '../words/words';
import { Hosts } from './hosts';

function State({ member }: { member: Member }) {
  /* A leader knows nothing of the contact before its election. */
  const since = member.heard_ms_ago;
  const [dot, text] =
    member.quarantine && member.quarantine !== 'none'
      ? ['b', t('member_damaged')]
      : !member.self && !member.connected
        ? ['b', typeof since === 'number' ? t('member_silent', { span: span(since) }) : t('member_unreachable')]
        : member.catching_up
          ? ['w', t('member_catching_up')]
          : ['', t('member_up')];
  return (
    <span class="row" title={member.damage || undefined}>
      <span class={`dot ${dot}`} />
      {text}
    </span>
  );
}

/* The same figures as `muster status` prints. The total may be an estimate. */
function Transfer({ member }: { member: Member }) {
  const { image_done: done = 0, image_size: size = 0, image_rate: rate = 0 } = member;
  if (!size) {
    return <div class="dim">{t('transfer_preparing')}</div>;
  }
  const total = Math.max(size, done);
  const percent = Math.floor((100 * done) / total);
  const secondsLeft = Math.floor((total - done) / rate) + 1;
  return (
    <div class="dim">
      <div>{t('transfer_share', { done: sizeOf(done), total: sizeOf(total), n: percent })}</div>
      {rate > 0 && <div>{t('transfer_pace', { rate: sizeOf(rate), left: span(1000 * secondsLeft) })}</div>}
    </div>
  );
}

const WARN_FULL = 90;

function Disk({ free, size }: { free: number | undefined; size: number | undefined }) {
  if (!size) {
    return <>–</>;
  }
  const full = Math.round(100 * (1 - (free ?? 0) / size));
  return (
    <>
      <progress class={full >= WARN_FULL ? 'warn' : ''} value={full} max={100} aria-label={t('disk')} />
      {t('percent', { n: full })}
    </>
  );
}

const hostOf = (at: string) => at.replace(/:\d+$/, '').replace(/^\[|\]$/g, '');

function MembersTable({ status, more }: { status: ClusterStatus; more: (member: Member) => preact.ComponentChildren }) {
  const own = useReply('node.status', {}, ['cluster']).value;
  const disks = status.members.length === 1; /* A node tells of its own disk only. */
  return (
    <div class="list">
      <table class="slim">
        <thead>
          <tr>
            <th>{t('name')}</th>
            <th>{t('state')}</th>
            <th>{t('part')}</th>
            <th>{t('behind')}</th>
            {disks && <th>{t('disk')}</th>}
            <th>{t('version')}</th>
            <th>{t('address')}</th>
            <th>
              <span class="unseen">{t('actions')}</span>
            </th>
          </tr>
        </thead>
        <tbody>
          {byName(status.members).map(member => (
            <tr key={member.node_id}>
              <td>
                <b>{member.name}</b>{' '}
                {status.registration.state === 'registered' && status.registration.machine === member.name && (
                  <span class="tag lesser">{t('registered_machine')}</span>
                )}
              </td>
              <td class="nowrap trail">
                <State member={member} />
                {member.catching_up && <Transfer member={member} />}
              </td>
              <td>{member.leader ? t('role_leader') : word('part', member.role)}</td>
              <td class={member.lag ? undefined : 'wide-only'} data-label={t('behind')}>
                {member.connected || member.self ? number(member.lag ?? 0) : '–'}
              </td>
              {disks && (
                <td class="nowrap" data-label={t('disk')}>
                  <Disk
                    free={member.name === own?.name ? own.disk_free : undefined}
                    size={member.name === own?.name ? own.disk_size : undefined}
                  />
                </td>
              )}
              <td>{member.version}</td>
              <td class="mono lesser">{hostOf(member.peer_address)}</td>
              <td class="num trail">{more(member)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

export function Command({ text }: { text: string }) {
  return (
    <div class="command">
      <code>{text}</code>
      <Button kind="quiet" icon="copy" label={t('copy')} onPress={() => copy(text)} />
    </div>
  );
}

/* The catalogue's remedies for these speak of this page, which would be the wrong machine. */
const onJoiner = ['registered', 'registration_in_doubt', 'already_member'] as const;

function Refused({ token }: { token: Token }) {
  const name = plain(token.refused_name ?? '', 64);
  const { reasons, detail } = joinRefusal(token.refusal ?? '', token.refusal_coded);
  return (
    <div class="note bad" role="alert">
      <Icon name="warn" />
      <div>
        <b>{t('machine_refused', { name })}</b> <Moment at={token.refused_at ?? null} />
        {reasons.map(({ refusal, ...words }) => {
          const own = onJoiner.find(one => one === refusal);
          return (
            <div>
              <Reason {...words} {...(own && { helps: t(`joiner_${own}`, { name }) })} refusal={refusal} even />
            </div>
          );
        })}
        {detail && (
          <div>
            <Foreign text={detail} max={512} />
          </div>
        )}
        {token.state === 'usable' && !reasons.some(one => one.refusal === 'token_for_other') && t('machine_again')}
      </div>
    </div>
  );
}

/* A refusal moves no counter of the events. */
const AWAIT_MS = 2000;

function Awaited({ name, id }: { name: string; id: string }) {
  const reply = useReply('cluster.token.list', {});
  const token = reply.value?.tokens?.find(one => one.token_id === id);
  useEffect(() => {
    const timer = setInterval(reply.again, AWAIT_MS);
    return () => clearInterval(timer);
  }, []);
  return token?.refusal && token.state !== 'used' ? (
    <Refused token={token} />
  ) : (
    <p class="row" role="status">
      <span class="dot o" />
      {t('machine_awaited', { name })}
    </p>
  );
}

/* The one command to type on the new machine, with a token for that name alone. */
function AddMachine({ onClose }: { onClose: () => void }) {
  const [name, setName] = useState('');
  const [made, setMade] = useState<{ token: string; token_id: string }>();
  const [earlier, setEarlier] = useState<string[]>([]); /* The nodes that were members before the token was made. */
  const members = cluster.value?.members ?? [];
  const arrival = members.find(
    one => one.name === name.trim() && one.standing !== 'removed' && !earlier.includes(one.node_id),
  );
  const joined = arrival?.standing === 'member';
  const isMember = members.some(one => one.name === name.trim() && one.standing === 'member');
  const makeToken = async () => {
    setEarlier(members.filter(one => one.standing === 'member').map(one => one.node_id));
    setMade(await call('cluster.token.create', { for_name: name.trim(), ttl_s: 3600 }));
  };
  if (made) {
    return (
      <Dialog
        key="token"
        title={joined ? t('add_machine') : t('add_machine_type', { name })}
        ok={t('close')}
        only
        onOk={async () => {}}
        onClose={onClose}
      >
        {arrival ? (
          <p class="row" role="status">
            <span class={`dot ${joined ? '' : 'o'}`} />
            {t(joined ? 'machine_joined' : 'machine_joining', { name })}
          </p>
        ) : (
          <Awaited name={name} id={made.token_id} />
        )}
        {!joined && arrival?.catching_up && <Transfer member={arrival} />}
        {!joined && (
          <>
            <Command text={` muster cluster join --yes --token-file - <<'END'\n${made.token}\nEND\n`} />
            <p>{t('add_machine_setup')}</p>
            <Command text="muster setup --join -" />
            <p>
              <Button icon="copy" onPress={() => copy(made.token)}>
                {t('copy_token')}
              </Button>
            </p>
            <p>{t('add_machine_first')}</p>
            <Command text="muster registration deregister" />
          </>
        )}
      </Dialog>
    );
  }
  return (
    <Dialog
      key="name"
      title={t('add_machine')}
      about={t('add_machine_about')}
      ok={t('make_token')}
      does="cluster.token.create"
      off={name.trim() ? isMember && t('machine_is_member') : t('machine_name_first')}
      stays
      onOk={makeToken}
      onClose={onClose}
    >
      <Field
        name={t('machine_name')}
        value={name}
        onValue={setName}
        required
        maxLength={64}
        help={isMember && t('machine_is_member')}
        autofocus
        spellcheck={false}
      />
    </Dialog>
  );
}

function Remove({ member, onClose }: { member: Member; onClose: () => void }) {
  const force = !member.connected;
  const members = useReply('cluster.status', {}, ['cluster']).value?.members ?? [];
  const others = members.filter(one => one.standing === 'member' && one.name !== member.name);
  const raisesLevel = others.length > 0 && others.every(one => Number(one.level) > Number(member.level));
  return (
    <Dialog
      title={t('remove_title', { name: member.name })}
      about={force ? t('remove_dead') : t('remove_about')}
      ok={t('remove')}
      danger
      does="cluster.remove"
      onOk={async () => {
        await call('cluster.remove', { name: member.name, ...(force ? { force } : {}) });
        tell({ text: t('removed', { name: member.name }) });
      }}
      onClose={onClose}
    >
      <p>{t('remove_secrets')}</p>
      {raisesLevel && <p class="note warn">{t('remove_raises_level')}</p>}
    </Dialog>
  );
}

function Tokens() {
  const reply = useReply('cluster.token.list', {}, ['cluster']);
  const open = (reply.value?.tokens ?? []).filter(token => token.state === 'usable');
  return open.length > 0 ? (
    <div class="panel">
      <header>
        <h2>{t('open_tokens')}</h2>
      </header>
      <table>
        <tbody>
          {open.map(token => (
            <tr key={token.token_id}>
              <td>{token.for_name || t('any_machine')}</td>
              <td class="dim">
                {t('token_until')} <Moment at={token.expires_at} />
              </td>
              <td class="num">
                <Button
                  kind="link"
                  does="cluster.token.revoke"
                  onPress={() =>
                    askFirst({
                      title: t('revoke_join_title', { name: token.for_name || t('any_machine') }),
                      about: t('revoke_join_about'),
                      ok: t('revoke'),
                      onOk: () => call('cluster.token.revoke', { token_id: token.token_id }),
                    })
                  }
                >
                  {t('revoke')}
                </Button>
              </td>
            </tr>
          ))}
        </tbody>
      </table>
      {open
        .filter(token => token.refusal)
        .map(token => (
          <div class="body" key={token.token_id}>
            <Refused token={token} />
          </div>
        ))}
    </div>
  ) : null;
}

function Voters() {
  const reply = useReply('cluster.settings', {}, ['cluster']);
  const voters = reply.value?.voters;
  return voters ? (
    <div class="panel">
      <header>
        <h2>{t('voters')}</h2>
        <span class="sp" />
        <Menu
          label={t('voters')}
          choices={[1, 3, 5, 7].map(count => ({
            name: number(count),
            chosen: count === voters,
            act: () => {
              const onOk = () => call('cluster.set', { voters: count });
              const about = t('voters_about', { n: Math.floor((count - 1) / 2) });
              return count < voters
                ? askFirst({ title: t('fewer_voters_title', { n: count }), about, ok: t('fewer_voters'), onOk })
                : attempt(onOk);
            },
          }))}
        >
          {number(voters)}
        </Menu>
      </header>
      <p class="body">{t('voters_about', { n: Math.floor((voters - 1) / 2) })}</p>
    </div>
  ) : null;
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

export function Members({ status }: { status: ClusterStatus }) {
  const [adding, setAdding] = useState(false);
  const [removing, setRemoving] = useState<Member | null>(null);
  const actions = (member: Member) => [
    ...(member.role === 'voter' && !member.leader && member.connected
      ? [{ name: t('let_lead'), act: () => attempt(() => call('cluster.transfer', { name: member.name })) }]
      : []),
    ...(member.name === here.value
      ? []
      : [{ name: <span class="danger">{t('remove_menu')}</span>, act: () => setRemoving(member) }]),
  ];
  return (
    <>
      <div class="panel">
        <header>
          <h2>{t('page_members')}</h2>
          <span class="dim">{toleranceOf(status)}</span>
          <span class="sp" />
          <Button icon="plus" does="cluster.token.create" onPress={() => setAdding(true)}>
            {t('add_machine')}
          </Button>
        </header>
        <MembersTable
          status={status}
          more={member =>
            mayCall('cluster.remove') && actions(member).length > 0 ? (
              <Menu kind="quiet" label={t('actions_for', { name: member.name })} choices={actions(member)} />
            ) : (
              <span class="dim">{member.name === here.value ? t('this_machine') : ''}</span>
            )
          }
        />
      </div>
      <Hosts members={status.members} />
      {mayCall('cluster.token.revoke') && <Tokens />}
      {mayCall('cluster.set') && <Voters />}
      {adding && <AddMachine onClose={() => setAdding(false)} />}
      {removing && <Remove member={removing} onClose={() => setRemoving(null)} />}
    </>
  );
}
