/*
 * Searches and triages with the generated types, and prints what it found. It is compiled strictly, so a path or a
 * field that the OpenAPI file lacks is an error.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import createClient from 'openapi-fetch';
import type { paths } from './muster.js';

declare const process: { env: Record<string, string> };

const client = createClient<paths>({
  baseUrl: process.env.MUSTER_URL,
  headers: { Authorization: `Bearer ${process.env.MUSTER_TOKEN}` },
});

const search = await client.POST('/api/v1/call/records.search', {
  body: { key: 'query', value: 'from:a@bulk.test', since: '2020-01-01T00:00:00Z' },
});
const triage = await client.POST('/api/v1/triage', {
  body: process.env.REPORTED_MAIL,
  bodySerializer: mail => mail,
  headers: { 'Content-Type': 'message/rfc822' },
});
const refused = await client.POST('/api/v1/call/case.new', { body: { title: 'Wages' } });
if (search.error || triage.error) {
  throw new Error((search.error ?? triage.error)?.message);
}
console.log(
  JSON.stringify({
    subjects: search.data.records?.map(row => row.record?.subject),
    clicked: triage.data.lists?.find(one => one.list === 'clicked')?.rows?.map(row => row.person),
    refused: [refused.response.status, Boolean(refused.error?.message)],
  }),
);
