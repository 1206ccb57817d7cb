/*
 * Who is signed in. The browser holds the session in a cookie that no script can read; the gateway tells whose it is.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { computed, signal } from '@preact/signals';
import { CallError, request } from './call';
import { code as errors, type Method, roleNeeded, type Time, type Words } from './types';

export type Role = Words['person_role'];

export interface Session {
  name: string;
  role: Role;
  ends: Time;
  node: string;
  directory?: boolean;
  factor?: boolean /* The user has a second factor. */;
  proxy?: boolean /* The reverse proxy signs this user in and out. */;
  sign_out?: string /* Where it does so; empty if that is not known. */;
  methods: Method[] /* That the cluster has: what needs others is not shown. */;
}

/* undefined: not asked yet; null: nobody. */
export const session = signal<Session | null | undefined>(undefined);

/* Why the reverse proxy's user is not signed in, if its headers were refused. */
export const proxyError = signal<CallError | null>(null);

/* The machine that serves this page. What the leader answers has its own name in `node_name` and `self`. */
export const here = computed(() => session.value?.node ?? '');

/* The user's name in logs and cases. */
export const ownActor = computed(() => {
  const { name = '', proxy, directory } = session.value ?? {};
  return proxy || directory ? `${name} (${proxy ? 'proxy' : 'directory'})` : name;
});

const ranks: Record<Role, number> = { helpdesk: -1, viewer: 0, operator: 1, admin: 2 };

export const role = computed<Role>(() => session.value?.role ?? 'viewer');

export function atLeast(least: Role): boolean {
  return ranks[role.value] >= ranks[least];
}

export function exists(method: Method): boolean {
  return session.value?.methods.includes(method) ?? false;
}

export function mayCall(method: Method): boolean {
  return exists(method) && atLeast(roleNeeded[method] ?? 'viewer');
}

export async function findSession(): Promise<void> {
  try {
    session.value = (await request('GET', 'session')) as Session;
  } catch (error) {
    session.value = null;
    sessionStorage.clear();
    if (!(error instanceof CallError)) {
      throw error;
    }
    proxyError.value = error.http === 400 || error.http === 403 ? error : null;
  }
}

/* The node applies a higher role at once. The page begins anew, and so forgets what the former role could read. */
export async function followRole(): Promise<void> {
  if (session.value && !session.value.proxy) {
    const present = (await request('GET', 'session').catch(() => null)) as Session | null;
    if (present && present.role !== role.value) {
      location.reload();
    }
  }
}

export async function signIn(name: string, password: string, code = ''): Promise<void> {
  const before = session.value;
  session.value = (await request('POST', 'session', { name, password, ...(code && { code }) })) as Session;
  /* A demotion has ended the session, and the page still holds what the former role could read. */
  if (before && before.role !== session.value.role) {
    location.reload();
  }
}

export async function signOut(): Promise<void> {
  await request('DELETE', 'session').catch(error => {
    /* A session that is over, or that the proxy holds, has nothing to end here. */
    if (!(error instanceof CallError && error.http < 500)) {
      throw new CallError(errors.internal, '', '', 'sign_out');
    }
  });
  sessionStorage.clear();
  if (session.value?.sign_out) {
    location.assign(session.value.sign_out);
  } else {
    location.reload();
  }
}
