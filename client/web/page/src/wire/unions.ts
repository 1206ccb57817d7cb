/*
 * What the node's tables cannot say of a field: which words it holds, or that a number may be unknown (null).
 * types.ts, which is generated from those tables, narrows its messages by this file.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import type { Tables } from './types';

export type Role = 'helpdesk' | 'viewer' | 'operator' | 'admin';
export type MailClass = 'clean' | 'graymail' | 'spam' | 'threat' | 'refused';
/* The flow shows these only where they occur. */
export type RareClass = 'stopped' | 'unclear' | 'generated';
export type Disposition = 'malicious' | 'suspicious' | 'unknown' | 'clean' | 'common';

type RecordKind = 'mail' | 'blocked' | 'web';
type DeletionReason = 'age' | 'records_max' | 'space' | 'future';
type ActionState = 'asked' | 'done' | 'failed' | 'unknown';
type WebList = 'clicked' | 'blocked' | 'same_host' | 'familiar' | 'pictures';

/* A message or a field that the tables lack does not compile. */
type OfTables<T extends { [M in keyof T]: { [F in keyof T[M]]: F extends FieldOf<M> ? unknown : never } }> = T;
type FieldOf<M> = M extends keyof Tables ? keyof Tables[M] : never;

type Unions = OfTables<{
  action_outcome: { state: ActionState };
  affected_list: { list: 'received' | 'held' | 'waiting' | 'stopped' | 'unknown' | 'replied' | 'copies' | WebList };
  appliance: { state: 'active' | 'silent' | 'learning'; last_arrival: string };
  case: { cloud: '' | 'waiting' | 'saved' | 'deleted' | 'foreign' | 'failed' };
  case_observable: { messages: number | null };
  count: { count: number | null };
  deletion_line: { kind: RecordKind; reason: DeletionReason };
  deletion_plan: { kind: RecordKind; reason: DeletionReason; before: string };
  deregister: { mode: 'machine' };
  entry: {
    rest: '' | 'unchecked' | 'ok' | 'failed' | 'stopped';
    registration: '' | 'unchecked' | 'registered' | 'not_registered' | 'off' | 'unknown' | 'unreachable';
  };
  entry_need: { state: 'ok' | 'unsure' | 'failed' };
  export: { quota_remaining: number | null; quota_limit: number | null };
  flow_query: { step: 'hour' | 'day' };
  held_copy: { state: 'found' | 'guessed' | 'unsure' | 'gone' | 'unread' | 'no_access' };
  member: { lag: number | null; heard_ms_ago: number | null };
  offer: {
    change: 'reading' | 'without' | 'any_time' | 'person' | 'browsing' | 'near_miss' | 'connections';
  };
  pivot_answer: { state: ActionState };
  record: { class: '' | RareClass | MailClass };
  register: { mode: 'machine' };
  registration: { verified: '' | 'proven' | 'unproven' | 'gone' | 'recorded' };
  retention: { outlook: 'converting' | 'unknown' | 'fits' | 'fills' | 'full'; limit: 'store' | 'disk' | 'records_max' };
  retention_kind: { kind: RecordKind };
  select: { only: 'threats' };
  top_query: { by: 'threats' | 'messages' | 'blocked' | 'bytes' };
  verdict: {
    disposition: '' | Disposition;
    why: '' | 'waiting' | 'quota' | 'scope' | 'failed' | 'internal' | 'withheld' | 'off';
  };
  wave_block: { earlier: number | null };
}>;

type Overridden<T, By> = { [F in keyof T]: F extends keyof By ? By[F] : T[F] };

export type Narrowed<M extends keyof Tables> = M extends keyof Unions ? Overridden<Tables[M], Unions[M]> : Tables[M];
