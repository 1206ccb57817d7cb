/*
 * Where the page is: #/messages?domain=example.com. Each view is an address, with its filters in it; behind the #, so
 * that no log of a server or proxy has what was searched for.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { signal } from '@preact/signals';

export const pages = [
  'overview',
  'alerts',
  'reports',
  'messages',
  'triage',
  'quarantines',
  'blocklist',
  'cases',
  'system',
  'cloud',
  'people',
  'audit',
] as const;
export type Page = (typeof pages)[number];
export type Query = Record<string, string>;

export interface Route {
  page: Page | '';
  id: string;
  query: Query;
}

function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

function here(): Route {
  const hash = location.hash.replace(/^#\/?/, '');
  const [path = '', query = ''] = hash.split(/\?(.*)/s);
  const [page = '', id = ''] = path.split('/').map(decoded);
  return {
    page: pages.find(one => one === page) ?? '',
    id,
    query: Object.fromEntries(new URLSearchParams(query)),
  };
}

export const route = signal<Route>(here());

export function address(page: Page, id = '', query: Record<string, string | undefined> = {}): string {
  const set = Object.entries(query).filter((pair): pair is [string, string] => Boolean(pair[1]));
  const tail = set.length > 0 ? `?${new URLSearchParams(set)}` : '';
  return `#/${page}${id ? `/${encodeURIComponent(id)}` : ''}${tail}`;
}

export function go(to: string, how: { replace?: boolean } = {}): void {
  history[how.replace ? 'replaceState' : 'pushState'](null, '', to);
  route.value = here();
}

/* The same page with other filters; undefined takes one away. */
export function refine(change: Record<string, string | undefined>, how: Parameters<typeof go>[1] = {}): void {
  const { page, id, query } = route.value;
  go(address(page || 'overview', id, { ...query, ...change }), how);
}

addEventListener('popstate', () => {
  route.value = here();
});
addEventListener('hashchange', () => {
  route.value = here();
});
