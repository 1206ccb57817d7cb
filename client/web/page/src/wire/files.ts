/*
 * Addresses of the gateway's downloads: the params of the method whose answer the file holds.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import type { Params } from './types';

const file = (path: string, params: object, more = {}) =>
  `/api/v1/file/${path}?${new URLSearchParams({ params: JSON.stringify(params), ...more })}`;

/* The browser's offset from UTC at that time: "+01:00". */
export const offsetAt = (at: string | null | undefined) =>
  new Date(at ?? Date.now()).toTimeString().replace(/.*GMT([+-]\d\d)(\d\d).*/, '$1:$2');

export const messagesFile = (search: Params<'records.search'>, newest: string | null | undefined) =>
  file('messages/messages.csv', search, { zone: offsetAt(newest) });

export const auditFile = (query: Params<'audit.list'>) =>
  file('audit/audit.csv', query, { zone: offsetAt(query.until) });

export const caseFile = (id: string, kind: 'json' | 'csv') => file(`case/case.${kind}`, { case: id });

export const affectedFile = (query: Params<'report.affected'>) => file('report/affected.csv', query);

export const reportFile = (top: Params<'report.top'>) => file('report/top.csv', top, { zone: offsetAt(top.until) });

export function download(href: string, name = ''): void {
  const link = document.createElement('a');
  link.href = href;
  link.download = name;
  link.click();
}

/* For a file that has no address. */
export function saveFile(name: string, content: Blob): void {
  const href = URL.createObjectURL(content);
  download(href, name);
  URL.revokeObjectURL(href);
}
