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
import { type Credential, code } from '../wire/types';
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
export const hostOf = (region: Region, { is_module = false } = {}) =>
  (!is_module && regions[region].exchange) || regions[region].visibility;

export const portalOf = (region: Region) => portalUrl.value || `https://${regions[region].portal}`;

/* The scopes that each use needs. */
const scopeSets = [
  ['scopes_full', ['casebook', 'enrich:read', 'private_intel', 'response', 'inspect:read']],
  ['scopes_casebook', ['casebook', 'private_intel', 'inspect:read']],
  ['scopes_pivot', ['enrich:read', 'response']],
] as const;

const featuresOf = (client: Credential | undefined) =>
  client?.verified ? (client.features ?? []).filter(one => one.available).map(one => one.feature) : [];

const featureWords = (features: string[]) => features.map(feature => word('feature', feature)).join(', ');

/* Tell that a client is in use now, and what worked only with the one before. */
export function tellInUse(text: string, before: Credential | undefined, after: Credential | undefined): void {
  const lost = after?.selected ? featuresOf(before).filter(one => !featuresOf(after).includes(one)) : [];
  tell(lost.length > 0 ? { text, helps: t('features_lost', { features: featureWords(lost) }), bad: true } : { text });
}

export const isOtherOrganisation = (error: unknown) =>
  error instanceof CallError && error.refusal === 'other_organisation';

export async function refreshClients(): Promise<void> {
  apiClients.value = (await call('credentials.list', {})).credentials;
}

export function ClientDialog({ onClose, named }: { onClose: () => void; named?: boolean }) {
  const all = apiClients.value ?? [];
  const inUse = all.find(client => client.selected);
  const edited = named ? undefined : inUse;
  const registered = regionOf(cluster.value?.registration.region);
  const [name, setName] = useState(edited?.name ?? (named ? '' : 'main'));
  const [id, setId] = useState(edited?.client_id ?? '');
  const [password, setPassword] = useState('');
  const [region, setRegion] = useState<string>(regionOf(edited?.region) ?? registered ?? 'AMERICAS');
  const [consent, setConsent] = useState<'not asked' | 'asked' | 'given'>('not asked');
  const replaced = all.find(client => client.name === name);
  /* The name whose client may be replaced: by consent, or because this dialog has just saved it. */
  const [mayReplace, setMayReplace] = useState('');
  const portal = portalOf(region as Region);

  const authenticate = async () => {
    const params = { name, client_id: id.trim(), password, region, replace: Boolean(replaced) };
    try {
      await call('credentials.add', consent === 'given' ? { ...params, other_organisation: true } : params);
    } catch (error) {
      if (!isOtherOrganisation(error)) {
        throw error;
      }
      setConsent('asked');
      throw new CallError(code.refused, t('other_organisation'), t('other_organisation_about'));
    }
    setMayReplace(name);
    const client = await call('credentials.verify', { name });
    await refreshClients();
    if (!client.verified) {
      const refusal = new CallError(
        code.refused,
        client.error || t('client_refused'),
        t('client_refused_helps'),
        'api_client',
      );
      refusal.coded = client.error_coded;
      throw refusal;
    }
    tellInUse(t('client_works', { name }), inUse, client);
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
      off={Boolean(named && replaced) && mayReplace !== name && t('replace_client_first')}
      onOk={authenticate}
      onClose={onClose}
    >
      {named && <Field name={t('name')} value={name} onValue={setName} required maxLength={64} />}
      {replaced?.selected && replaced.verified && (
        <p>{t('login_replaces', { name, features: featureWords(featuresOf(replaced)) })}</p>
      )}
      {named && replaced && (
        <label class="tick">
          <input
            type="checkbox"
            checked={mayReplace === name}
            onChange={() => setMayReplace(mayReplace === name ? '' : name)}
          />
          {t('replace_client', { name })}
        </label>
      )}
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
        help={
          registered && registered !== region && cluster.value?.registration.state !== 'disabled'
            ? t('region_differs', { service: word('region', registered), client: word('region', region) })
            : t('login_server_help')
        }
      />
      <div>
        <b>{t('login_scopes')}</b>
        {scopeSets.map(([use, scopes]) => (
          <div class="row wrap gap">
            {t(use)}
            {scopes.map(scope => (
              <span class="tag">{word('scope', scope)}</span>
            ))}
          </div>
        ))}
        <p class="help">{t('login_scopes_help')}</p>
      </div>
      {consent !== 'not asked' && (
        <label class="tick">
          <input
            type="checkbox"
            checked={consent === 'given'}
            onChange={event => setConsent(event.currentTarget.checked ? 'given' : 'asked')}
          />
          {t('change_organisation')}
        </label>
      )}
    </Dialog>
  );
}
