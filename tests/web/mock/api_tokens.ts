/*
 * The mock's tokens of the HTTP API. One has expired.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import type { ApiToken } from '../../../client/web/page/src/wire/types';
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
  const tokens = [token('prometheus', 'monitor', -2)];
  return {
    'api.token.list': () => ({ tokens }),
  };
}
