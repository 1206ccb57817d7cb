/*
 * The API client that casebook and pivot menu work with: asked for once, for the whole cluster.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { useState } from 'preact/hooks';
import { apiClients, cluster, portalUrl } from '../live/cluster';
import { Dialog, Field, Select } from '../show/controls';
import { Icon } from '../show/icon';
import { tell } from '../show/notice';
import { CallError, call } from '../wire/call';
import { code } from '../wire/types';
import { t, word } from '../words/words';

/* The hosts of each region. One without `devices`, the portal for registration tokens, takes no appliances. */
export const regions = {
  AMERICAS: {
    visibility: 'visibility.amp.cisco.com',
    exchange: 'api-sse.cisco.com',
    devices: 'admin.sse.itd.cisco.com',
    portal: 'xdr.us.security.cisco.com',
  },
  EUROPE: {
    visibility: 'visibility.eu.amp.cisco.com',
    exchange: 'api.eu.sse.itd.cisco.com',
    devices: 'admin.eu.sse.itd.cisco.com',
    portal: 'xdr.eu.security.cisco.com',
  },
  APJC: {
    visibility: 'visibility.apjc.amp.cisco.com',
    exchange: '',
    devices: '',
    portal: 'xdr.apjc.security.cisco.com',
  },
} as const;

export type Region = keyof typeof regions;

export const regionOf = (name: string | undefined) => (regions[name as Region] ? (name as Region) : undefined);

/* The host that a registration there talks to. */
export const hostOf = (region: Region) => regions[region].exchange || regions[region].visibility;

/* The scopes by the names that the portal shows. */
const scopes = ['Casebook', 'Enrich:Read', 'Inspect:Read', 'Private Intel', 'Response', 'Integration'];

export async function refreshClients(): Promise<void> {
  apiClients.value = (await call('credentials.list', {})).credentials;
}

export function ClientDialog({ onClose, named }: { onClose: () => void; named?: boolean }) {
  const all = apiClients.value ?? [];
  const [name, setName] = useState(all.length > 0 && named ? '' : 'main');
  const [id, setId] = useState('');
  const [password, setPassword] = useState('');
  const [region, setRegion] = useState<string>(regionOf(cluster.value?.registration.region) ?? 'AMERICAS');

  const portal = portalUrl.value || `https://${regions[region as Region].portal}`;

  const authenticate = async () => {
    const replace = all.some(client => client.name === name);
    await call('credentials.add', { name, client_id: id.trim(), password, region, replace });
    const client = await call('credentials.verify', { name });
    await refreshClients();
    if (!client.verified) {
      throw new CallError(code.refused, client.error || t('client_refused'), t('client_refused_helps'));
    }
    tell({ text: t('client_works', { name }) });
  };

  return (
    <Dialog
      title={t('login_title')}
      about={
        <>
          {t('login_about')}{' '}
          <a href={`${portal}/administration/api-clients`} target="_blank" rel="noopener noreferrer">
            {t('login_portal')} <Icon name="out" />
          </a>
        </>
      }
      foot={t('login_sealed')}
      ok={t('authenticate')}
      does="credentials.add"
      onOk={authenticate}
      onClose={onClose}
    >
      {named && <Field name={t('name')} value={name} onValue={setName} required maxLength={64} />}
      <Field name={t('client_id')} value={id} onValue={setId} class="mono" required spellcheck={false} autofocus />
      <Field
        name={t('client_password')}
        value={password}
        onValue={setPassword}
        type="password"
        required
        autocomplete="new-password"
      />
      <Select
        name={t('server')}
        value={region}
        onValue={setRegion}
        choices={Object.entries(regions).map(([key, hosts]) => [key, `${word('region', key)} (${hosts.visibility})`])}
        help={t('login_server_help')}
      />
      <div>
        <b>{t('login_scopes')}</b>
        <div class="row wrap">
          {scopes.map(scope => (
            <span class="tag">{scope}</span>
          ))}
        </div>
        <p class="help">{t('login_scopes_help')}</p>
      </div>
    </Dialog>
  );
}
