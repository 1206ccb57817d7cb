/*
 * The mock's access log and directory.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import type { Access, Params, Result } from '../../../client/web/page/src/wire/types';
import { sketch } from './sketch';

const MINUTE_MS = 60_000;
const deeds = [
  ['operator helpdesk', 'open', 'mid:4711 from:ann@example.org to:board@example.com'],
  ['operator helpdesk', 'search', 'to:board@example.com <img src=x onerror=alert(1)>'],
  ['operator helpdesk', 'sign-in', 'account:directory'],
  ['', 'refused', 'account:directory'],
  ['operator analyst', 'download', 'report:affected list:held'],
  ...Array.from({ length: 200 }, (_, n) => ['operator analyst', 'search', `mid:${n + 1}`]),
] as const;

export function accesses({ before, limit = 100, actor = '', text = '', action }: Params<'access.list'>) {
  const all = deeds
    .map(
      ([who = '', did = '', target = ''], n): Access =>
        sketch({
          position: deeds.length - n,
          at: new Date(Date.now() - (n + 1) * MINUTE_MS).toISOString(),
          node: 'mx1',
          actor: who,
          origin: '192.0.2.40, web on mx1',
          action: did,
          target,
        }),
    )
    .filter(one => (!before || one.position < before) && (!action || one.action === action))
    .filter(one => one.actor?.includes(actor) && one.target?.includes(text));
  return {
    entries: all.slice(0, limit),
    next: all.length > limit ? (all[limit - 1]?.position ?? 0) : 0,
    gaps: [{ node: 'mx3', cause: 'silent', detail: 'no answer in time' }],
  };
}

export const directory: Result<'directory.status'> = sketch({
  enabled: true,
  settings: { url: 'ldaps://dc1.example.com', viewers: 'CN=Help desk,OU=Groups,DC=example,DC=com' },
});
