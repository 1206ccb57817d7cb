/*
 * The mock's tokens of the HTTP API. One has expired.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import type { ApiToken, Params } from '../../../client/web/page/src/wire/types';
import { sketch } from './sketch';
import { ago } from './world';

const DAY_MS = 86_400_000;

export function apiTokenMethods() {
  const token = (name: string, role: string, days: number): ApiToken =>
    sketch({
      name,
      role,
      created_at: ago(Math.max(-days + 1, 0) * DAY_MS),
      created_by: 'operator admin',
      expires_at: ago(-days * DAY_MS),
      expired: days < 0,
    });
  let tokens = [token('prometheus', 'monitor', -2)];
  return {
    'api.token.list': () => ({ tokens }),
    'api.token.create': ({ name, role, days = 0 }: Params<'api.token.create'>) => {
      tokens.push(token(name, role, days));
      return { ...token(name, role, days), token: `muster_api_${'x'.repeat(43)}` };
    },
    'api.token.revoke': ({ name }: Params<'api.token.revoke'>) => {
      tokens = tokens.filter(one => one.name !== name);
      return { message: 'done' };
    },
  };
}
