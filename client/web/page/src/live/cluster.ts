/*
 * The cluster's status, which the frame keeps up to date, and what follows from it for every page.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { computed, signal } from '@preact/signals';
import { plain } from '../show/foreign';
import { exists } from '../wire/session';
import type { Appliance, ClusterStatus, Credential, Method } from '../wire/types';
import { scopeNames } from '../words/values';
import { t } from '../words/words';

export const cluster = signal<ClusterStatus | undefined>(undefined);
export const apiClients = signal<Credential[] | undefined>(undefined);

/* Those whose logs arrive. */
export const appliances = signal<Appliance[]>([]);

/* The name of the entry, the member or the host with this serial number; else the number, which is never cut: serial
 * numbers often differ only at their end. */
export function applianceName(serial: string): string {
  const known = [...(cluster.value?.members ?? []), ...appliances.value].find(one => one.serial === serial);
  return plain(appliances.value.find(one => one.serial === serial)?.entry || known?.name || serial, 64);
}

/* The cloud's portal, if the configuration replaces that of the region. */
export const portalUrl = signal<string | undefined>(undefined);

/* Why nothing can be changed now; empty if it can. */
export const blocked = computed(() => {
  const status = cluster.value;
  return status && !status.quorum ? t('blocked_no_quorum') : '';
});

export const apiClient = computed(() => apiClients.value?.find(client => client.selected));

const asks: Record<'casebook' | 'pivot_menu', Method> = { casebook: 'case.list', pivot_menu: 'pivot.menu' };

export function has(feature: 'casebook' | 'pivot_menu'): boolean {
  const available = apiClient.value?.features.some(one => one.feature === feature && one.available);
  return exists(asks[feature]) && (available ?? false);
}

/* Scopes that the client in use lacks for a feature, by their names in the portal. */
export function lacks(feature: 'casebook' | 'pivot_menu'): string {
  return scopeNames(apiClient.value?.features.find(one => one.feature === feature)?.missing ?? '');
}

/* The node lists members by their ids, which mean nothing to people. */
export const byName = <T extends { name: string }>(members: T[] = []) =>
  [...members].sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }));
