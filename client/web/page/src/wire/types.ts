/*
 * What goes over the wire: the admin RPC's methods as JSON, in the shapes that `muster ... -o json` prints.
 * Times are ISO texts without the ending "_ms", spans keep it. A difference to the daemon is mended here.
 *
 * SPDX-License-Identifier: Apache-2.0
 */

export type Time = string | null;
export type Role = 'helpdesk' | 'viewer' | 'operator' | 'admin';

export interface Freshness {
  index: number;
  stale: boolean;
  age_ms: number;
  missing?: Missing;
  deleted?: Deleted;
  reindexing?: boolean;
  lacks_tls_out?: boolean;
  lacks_from_domain?: boolean;
  lacks_reply_to?: boolean;
  lacks_reply_address?: boolean;
  lone_scans?: number;
  recipients_cut?: boolean;
}

/* The period begins before these times, and no archive has the records that were deleted. */
export interface Deleted {
  mail_before?: Time;
  web_before?: Time;
  misdated?: boolean;
}

/* The archive did not answer for this period. */
export interface Missing {
  since?: Time;
  until: Time;
  reason: string;
}

export interface Done {
  message: string;
}

export interface Resumed {
  was_paused: boolean;
  settings: { name: string; value: string }[];
}

export interface ProblemValue {
  name: string;
  text?: string;
  count?: number;
  at?: Time;
}

export interface Problem {
  code?: string;
  values?: ProblemValue[];
  what: string;
  remedy: string;
  about?: string;
  severe?: boolean;
  topic?: string;
}

export interface Member {
  node_id: string;
  name: string;
  serial: string;
  standing: string;
  role: string;
  leader: boolean;
  self: boolean;
  connected: boolean;
  version: string;
  level?: number;
  peer_address: string;
  rpc_address: string;
  lag: number | null;
  heard_ms_ago: number | null;
  certificate_not_after: Time;
  catching_up?: boolean;
  image_done?: number;
  image_size?: number;
  quarantine?: string;
  damage?: string;
  disk_free?: number;
  disk_size?: number;
}

export interface Leftover {
  through: string;
  region: string;
  machine: string;
  serial: string;
  device_id?: string;
  tenant?: string;
  member?: boolean;
}

export interface Registration {
  state: string;
  region: string;
  mode: string;
  machine: string;
  serial: string;
  tenant: string;
  since: Time;
  attempt: number;
  next_try: Time;
  error_code: string;
  error: string;
  not_after: Time;
  through?: string;
  url?: string;
  verified?: 'proven' | 'unproven' | 'gone' | 'recorded';
  epoch?: number;
  unconfirmed?: boolean;
  lost?: boolean;
  outdated?: boolean;
  leftovers?: Leftover[];
}

export interface EntryPins {
  host_key?: string;
  certificate?: string;
}

export interface Entry extends EntryPins {
  name: string;
  serial: string;
  ssh?: string;
  machine?: string;
  sha1?: boolean;
  cluster?: string;
  rest_url?: string;
  rest_user?: string;
  rest_ca?: string;
  rest?: 'unchecked' | 'ok' | 'failed' | 'stopped';
  rest_error?: string;
  management?: boolean;
  filter_fault?: string;
  registration?: 'unchecked' | 'registered' | 'not_registered' | 'off' | 'unknown' | 'unreachable';
  detail?: string;
  proven?: boolean;
  accepted?: string;
  stopped?: boolean;
}

export interface EntryChecked {
  entry: Entry;
  transcript?: string;
  rest_serial_seen?: boolean;
  needs?: { name: string; state: 'ok' | 'unsure' | 'failed'; detail?: string }[];
}

interface Entries {
  entries?: Entry[];
  public_key?: string;
}

interface EntryForm {
  name: string;
  serial: string;
  ssh: string;
  ssh_user: string;
  machine: string;
  sha1: boolean;
  cluster: string;
  rest_url: string;
  rest_user: string;
  rest_ca: string;
  new_key: boolean;
  replace: boolean;
}

export interface Balance {
  produced: number;
  delivered: number;
  pending: number;
  dead_lettered: number;
  discarded: number;
  not_selected?: number;
  enabled?: string;
  only?: string;
  omitted?: string;
  paused: boolean;
  pause_reason: string;
  delivered_at: Time;
  cloud_pause_until: Time;
  cloud_pause_reason: string;
  exporter: string;
  state: string;
  last_error: string;
  quota_remaining: number | null;
  quota_limit?: number | null;
  calls_last_hour?: number;
}

export interface ClusterStatus {
  cluster_id: string;
  name: string;
  standing: string;
  node_name: string;
  leader: string;
  quorum: boolean;
  can_lose: number;
  version: string;
  members: Member[];
  registration: Registration;
  export: Balance;
  problems: Problem[];
  freshness: Freshness;
  voters?: number;
  /* Why new mail is not being stored: quorum, outbox, disk or silence; else empty. */
  not_storing?: string;
  backup?: { state?: string; saved_at?: string; node?: string; key?: string };
  level?: number;
  open_alerts?: number;
}

export interface Alert {
  number: number;
  kind: string;
  what: string;
  raised: Time;
  count: number;
  people?: string[];
  more_people?: boolean;
  reached?: boolean;
  guess?: boolean;
  watch?: string;
  case_id?: number;
  value?: string;
  detail?: string;
  search: string;
  since: Time;
  until: Time;
  indicator_search?: string;
  done?: Time;
  done_by?: string;
}

export interface Watch {
  name: string;
  search?: string;
  indicators?: number;
  case_id?: number;
  idle?: boolean;
  created: Time;
  created_by: string;
}

export interface Appliance {
  serial: string;
  name: string;
  entry?: string;
  logs: string[];
  state: 'active' | 'silent' | 'learning';
  last_arrival: NonNullable<Time>;
  records_last_hour: number;
  lines: number;
  lines_not_understood: number;
}

export interface RetentionKind {
  kind: 'mail' | 'blocked' | 'web';
  days: number;
  is_set?: boolean;
  records: number;
  size: number;
  oldest?: Time;
  complete_from?: Time;
}

export interface DeletionPlan {
  id: string;
  kind: RetentionKind['kind'];
  reason: 'age' | 'records_max' | 'space' | 'future';
  records: number;
  from: Time;
  before: string;
  waits?: boolean;
  is_estimate?: boolean;
}

export interface DeletionLine {
  number: number;
  began: Time;
  kind: RetentionKind['kind'];
  reason: DeletionPlan['reason'];
  messages: number;
  records: number;
  unexported?: number;
  oldest: Time;
  newest: Time;
  confirmed_by?: string;
}

export interface DeletionLog {
  lines: DeletionLine[];
  next?: number;
}

export interface Retention {
  kinds: RetentionKind[];
  outlook: 'converting' | 'unknown' | 'fits' | 'fills' | 'full';
  limit: 'store' | 'disk' | 'records_max';
  full_in_days?: number;
  days_held?: number;
  has_archive?: boolean;
  plans?: DeletionPlan[];
}

export interface NodeStatus {
  name: string;
  suspended: boolean;
  reason: string;
  remedy: string;
  disk_free: number;
  disk_size: number;
}

export interface JoinToken {
  token_id: string;
  state: string;
  created_at: Time;
  expires_at: Time;
  used_at: Time;
  used_by: string;
  for_name: string;
  created_by: string;
}

export interface Feature {
  feature: string;
  available: boolean;
  missing: string;
}

export interface ApiClient {
  name: string;
  client_id: string;
  region: string;
  selected: boolean;
  verified: boolean;
  verified_at: Time;
  scopes: string;
  error: string;
  features: Feature[];
  organisation?: string;
}

export interface Finding {
  group: string;
  subject: string;
  verdict: string;
  code: string;
  what: string;
  remedy: string;
}

export interface Observable {
  type: string;
  value: string;
  internal?: boolean;
}

export interface MessageRecord {
  serial: string;
  mid: number;
  /* Also the number of a record that has no MID. */
  icid?: number;
  revision: number;
  start: Time;
  last: Time;
  complete?: boolean;
  disposition: string;
  response?: string;
  direction?: string;
  sender?: string;
  recipients?: string[];
  recipient_count?: number;
  subject?: string;
  message_id?: string;
  size?: number;
  sender_ip?: string;
  sender_host?: string;
  sbrs?: string;
  sender_group?: string;
  request?: { user?: string };
  policy?: string;
  tls?: string;
  verdicts?: string[];
  attachments?: { name?: string; sha256?: string }[];
  deliveries?: { address?: string; response?: string }[];
  from?: string;
  from_domain?: string;
  outcomes?: { recipient?: string; disposition?: string; response?: string; at?: Time }[];
  quarantine_events?: { at: Time; action: string; text: string }[];
  relations?: { relation?: string; mid: number; reason?: string }[];
  observables?: Observable[];
  cut?: boolean;
}

/* One outcome, and the recipients who share it. */
export interface RecordResult {
  disposition: string;
  recipients?: string[];
  quarantine?: string;
  cause?: string;
  name?: string;
  response?: string;
  category?: string;
  unlisted?: number;
}

export interface StoredRecord {
  sequence: number;
  fate: string;
  external_id: string;
  stored_at: Time;
  class?: MailClass;
  results?: RecordResult[];
  findings?: string[];
  record: MessageRecord;
}

export interface Records {
  records: StoredRecord[];
  more: boolean;
  next?: number;
  next_time?: Time;
  freshness: Freshness;
}

export interface Key {
  key: string;
  value: string;
}

export interface Search extends Partial<Key> {
  also?: Key[];
  since?: Time;
  until?: Time;
  newest?: boolean /* Of each message its newest revision only. */;
  hide_browsing?: boolean /* Words alone find no web requests. */;
  before_sequence?: number;
  before_time?: Time;
  limit?: number;
}

/* One criterion of a search text. */
export interface Term {
  values: Key[];
  excludes?: boolean;
  without: string;
}

/* A similar search that finds something. */
export interface Offer extends Key {
  change: 'reading' | 'without' | 'any_time' | 'person' | 'browsing' | 'near_miss' | 'connections' | 'counted';
  query: string;
  count: number;
  at_least?: boolean;
  requests?: number;
  uncounted?: number;
}

type WebList = 'clicked' | 'blocked' | 'same_host' | 'familiar';

export interface AffectedList {
  list: 'received' | 'held' | 'waiting' | 'stopped' | 'unknown' | 'replied' | WebList;
  people: number;
  rows?: { person: string; count: number; last: Time; detail: string; recipient?: boolean; wrapped?: boolean }[];
  next?: string;
  recipients?: number;
}

export interface AffectedQuery {
  search?: Search;
  case_id?: string;
  list?: string;
  familiar?: boolean;
}

export interface Affected {
  lists?: AffectedList[];
  links?: { link: string; familiar?: boolean; requests: number }[];
  messages: number;
  requests: number;
  unnamed: number;
  limited?: boolean;
  complete: boolean;
  freshness?: Freshness;
}

/* What a file says. The mail's sender can have forged all of it. */
export interface ReportedMail {
  message_id?: string;
  mids?: string[];
  sender?: string;
  from?: string;
  reply_to?: string;
  recipients?: string[];
  subject?: string;
  sent_at?: Time;
  received_at?: Time;
}

export interface TriageQuery {
  mails: ReportedMail[];
  use?: string[];
  ignore?: string[];
  since?: Time;
  list?: string;
  after?: string;
}

export interface TriageFeature {
  kind: string;
  value: string;
  label?: string;
  query: string;
  why: string;
  used: boolean;
  switched?: boolean;
  messages: number;
  requests: number;
  earlier_messages: number;
  earlier_requests: number;
  at_least?: boolean;
}

export interface TriageMember {
  serial: string;
  mid: number;
  at: Time;
  sender?: string;
  subject?: string;
  disposition: string;
  recipient?: string;
  recipient_count?: number;
  because?: string[];
}

export interface Guess {
  code: string;
  count?: number;
}

export interface Triage extends Affected {
  found: boolean;
  mails?: ReportedMail[];
  reported?: number;
  identified_by?: string;
  message?: TriageMember;
  features?: TriageFeature[];
  search?: Search;
  members?: TriageMember[];
  malware?: string[];
  guesses?: Guess[];
  observables?: Observable[];
}

/* A quarantine, or a domain that mail is waiting to go to. */
export interface HeldPlace {
  disposition: string;
  place: string;
  messages: number;
  recipients: number;
  oldest: Time;
  reasons?: { cause: string; name: string; messages: number }[];
  answer?: string;
  answered?: Time;
  query: string;
}

export interface DeadLetter {
  sequence: number;
  serial: string;
  id: string;
  reason: string;
  at: Time;
}

export interface Operator {
  name: string;
  role: string;
  fingerprint: string;
  not_after: Time;
  web?: boolean;
}

export interface ApiToken {
  name: string;
  role: string;
  created_at: Time;
  created_by: string;
  expires_at: Time;
  expired?: boolean;
  /* Only in the answer that creates it. */
  token?: string;
}

export interface Access {
  position: number;
  at: Time;
  node?: string;
  actor?: string;
  origin?: string;
  action: string;
  target?: string;
  since?: Time;
  until?: Time;
}

export interface AccessGap {
  node: string;
  cause: string;
  at?: Time;
  count?: number;
  detail?: string;
}

export interface DirectorySettings {
  url: string;
  admins?: string;
  operators?: string;
  viewers?: string;
  helpdesk?: string;
}

export interface DeliveryResult {
  disposition: string;
  recipients: string[];
  at: Time;
  quarantine: string;
  cause: string;
  name: string;
  code: string;
  unlisted: number;
}

export interface MailDelivery {
  at: Time;
  sender: string;
  from: string;
  recipients: string[];
  message_id: string;
  serial: string;
  mid: number;
  results: DeliveryResult[];
  findings: string[];
}

export interface Deliveries {
  messages: MailDelivery[];
  more: boolean;
  next?: number;
  next_time?: Time;
  incomplete: boolean;
  recipients_cut?: boolean;
  deleted_before: Time;
  misdated?: boolean;
}

export interface WebSession {
  directory?: boolean;
  name: string;
  role: string;
  origin: string;
  since: Time;
  ends: Time;
}

export interface AuditLine {
  sequence: number;
  at: Time;
  actor: string;
  origin: string;
  command: string;
  target: string;
  outcome: string;
  comment: string;
}

/* The exact number of messages that a search finds; null: there are too many to count. */
export interface Count {
  count: number | null;
  /* So many of them are web requests. */
  requests?: number;
  /* So many are mail that reports do not count, such as the originals of copies. */
  uncounted?: number;
  freshness: Freshness;
}

export type MailClass = 'clean' | 'graymail' | 'spam' | 'threat' | 'refused';

export interface FlowStep extends Record<MailClass, number> {
  at: Time;
  threat_delivered: number;
}

export interface Flow {
  steps: FlowStep[];
  appliances: { serial: string; name: string; messages: number }[];
  oldest?: Time /* Of what is counted. */;
  other_appliances?: number;
  unknown_direction?: number;
  searched?: boolean;
  freshness: Freshness;
}

export interface TopValue {
  blocked: number;
  value: string;
  label: string;
  messages: number;
  threats: number;
  delivered: number;
  last_seen: Time;
}

export interface Top {
  values: TopValue[];
  exact?: boolean;
  searched?: boolean;
  freshness: Freshness;
}

export interface CloudCase {
  cloud_id: string;
  title: string;
  count: number;
  by: string;
  /* To be mirrored. */
  too_large?: boolean;
}

export interface CaseBrief {
  id: string;
  title: string;
  count: number;
  changed: Time;
  saved: Time;
  current_of: string[];
  closed?: Time;
  owner?: string;
}

export interface CaseObservable extends Observable {
  withheld?: string;
  by: string;
  at: Time;
  /* null: counting it would have taken too long. */
  messages?: number | null;
  last_seen?: Time;
  requests?: number;
  uncounted?: number;
  days?: { messages: number; requests?: number; uncounted?: number }[];
}

export interface Activity {
  at: Time;
  by: string;
  what: string;
  count?: number;
  detail?: string;
}

export interface Case {
  id: string;
  title: string;
  description: string;
  tlp: string;
  revision: number;
  created: Time;
  created_by: string;
  changed: Time;
  saved: Time;
  saved_revision: number;
  cloud: '' | 'waiting' | 'saved' | 'deleted' | 'foreign' | 'failed';
  error: string;
  current: boolean;
  closed?: Time;
  owner?: string;
  observables: CaseObservable[];
  notes: { id: string; by: string; at: Time; text: string }[];
  activity: Activity[];
  related: { id: string; title: string; value: string }[];
  investigate_url: string;
}

export interface CaseChange {
  case: Case;
  changed?: number;
  known?: number;
}

export type Disposition = 'malicious' | 'suspicious' | 'unknown' | 'clean' | 'common';

export interface Verdict extends Observable {
  disposition?: Disposition;
  say?: number;
  sources?: number;
  at?: Time;
  why?: '' | 'waiting' | 'quota' | 'scope' | 'failed' | 'internal' | 'withheld' | 'off';
  until?: Time;
  what?: string;
}

export interface PivotLink {
  module: string;
  title: string;
  about?: string;
  url: string;
}

export interface PivotAction {
  module: string;
  action: string;
  title: string;
  about?: string;
}

export interface PivotMenu {
  withheld?: string;
  links: PivotLink[];
  actions: PivotAction[];
  faults: { module: string; what: string }[];
  no_actions?: string;
  investigate_url: string;
}

export interface PivotReport {
  judgements: { module: string; disposition: string; reason: string; at: Time }[];
  sightings: { module: string; title: string; count: number; at: Time }[];
  indicators: { module: string; title: string }[];
  faults: { module: string; what: string }[];
}

export interface Answer {
  id: string;
  state: 'asked' | 'done' | 'failed' | 'unknown';
  at: Time;
  by: string;
  module: string;
  action: string;
  title?: string;
  type: string;
  value: string;
  reason: string;
  error?: string;
  /* Of an action at the gateways. */
  outcomes?: ActionOutcome[];
}

interface ActionOutcome {
  appliance: string;
  state: 'asked' | 'done' | 'failed' | 'unknown';
  error?: string;
}

export interface HeldSearch {
  quarantine: string;
  appliance?: string;
  sender?: string;
  recipient?: string;
  since?: Time;
  until?: Time;
}

export interface HeldMessage {
  appliance: string;
  serial: string /* Of the gateway; empty if a management appliance names none that muster knows. */;
  gateway?: string /* As a management appliance names it. */;
  from_header?: boolean /* `sender` is not the envelope sender. */;
  id: number /* The quarantine's own number. */;
  mid?: number /* In the logs. The spam quarantine does not tell it. */;
  generation: number;
  size?: string;
  at?: Time;
  sender?: string;
  recipients?: string[];
  recipient_count?: number;
  subject?: string;
  quarantines?: string;
}

export interface HeldMessages {
  messages?: HeldMessage[];
  more?: boolean;
  faults?: { module: string; what: string }[];
}

export interface WaveList {
  list: string;
  people: number;
  rows?: { person: string; count: number; last: Time; detail?: string; recipient?: boolean; wrapped?: boolean }[];
}

export interface WaveMessage {
  appliance: string;
  mid: number;
  at: Time;
  sender?: string;
  from?: string;
  subject?: string;
  recipients?: string[];
  recipient_count?: number;
  disposition: string;
}

/* The mail of a search and its people, as they were at a moment. */
export interface Wave {
  gaps?: Freshness;
  search: string;
  at?: Time;
  message_count: number;
  held_count?: number;
  first?: Time;
  last?: Time;
  messages?: WaveMessage[];
  lists?: WaveList[];
  malware?: string[];
  guesses?: Guess[];
  has_web?: boolean;
  complete: boolean;
}

export interface HeldCopy {
  further?: boolean /* An earlier copy is the same message, in another quarantine. */;
  also_in?: string /* A quarantine that holds it too, of which the logs do not tell. */;
  other_header?: string /* Its From or Reply-To, if the reported mail has another. */;
  state: 'found' | 'guessed' | 'unsure' | 'gone' | 'unread' | 'no_access';
  appliance: string;
  mid: number;
  quarantine?: string;
  recipient?: string;
  error?: string;
  search: HeldSearch;
  id: number;
  generation: number;
  sender?: string;
  subject?: string;
  unlike?: boolean;
}

export interface WaveBlock {
  type: string;
  value: string;
  messages: number;
  earlier: number | null;
  suggested?: boolean;
  familiar_host?: boolean;
  outgoing?: boolean;
  unlike?: boolean;
  refusal?: string;
}

export interface WaveQuery {
  search: Search;
  title?: string;
  message?: TriageMember;
  guesses?: Guess[];
  observables?: Observable[];
}

export interface WavePlan {
  wave: Wave;
  until: Time;
  title: string;
  copies?: HeldCopy[];
  more_copies?: boolean;
  more_blocks?: string[];
  blocks?: WaveBlock[];
  gateways?: string[];
  no_actions?: string;
}

export interface IndicatorRow {
  type: string;
  value: string;
  query: string;
  messages: number;
  requests: number;
  last_seen?: Time;
  at_least?: boolean;
}

export interface IndicatorHits {
  rows?: IndicatorRow[];
  unread_count?: number;
  unread?: string[];
  rest?: string;
  layout?: number;
}

export interface OwnDomain {
  domain: string;
  set: boolean;
}

export interface Found extends Observable {
  stood: string;
}

type None = Record<string, never>;
type Named = { name: string };
type InCase = { case?: string };

/* Each method that the page calls: its params, and what it answers. */
export interface Methods {
  'cluster.status': [None, ClusterStatus];
  'cluster.token.create': [
    { ttl_s?: number; for_name?: string },
    { token: string; token_id: string; expires_at: Time },
  ];
  'cluster.token.list': [None, { tokens: JoinToken[] }];
  'cluster.token.revoke': [{ token_id: string }, Done];
  'cluster.remove': [{ name: string; force?: boolean }, Done];
  'cluster.transfer': [{ name?: string }, Done];
  'cluster.settings': [None, { voters: number }];
  'cluster.set': [{ voters: number }, Done];
  'node.status': [None, NodeStatus];
  'node.check': [{ region?: string }, { name: string; findings: Finding[]; took_ms: number }];
  'registration.status': [None, Registration];
  'registration.enable': [{ region: string; through?: string; url?: string }, Done];
  'registration.disable': [None, Done];
  'registration.register': [{ token?: string; mode: 'machine' }, Registration];
  'registration.deregister': [{ mode: 'machine'; forget?: boolean }, Registration];
  'registration.confirm': [{ epoch: number }, Done];
  'registration.hand_over': [Named, Done];
  'credentials.list': [None, { credentials: ApiClient[]; portal_url?: string }];
  'credentials.add': [
    Named & { client_id: string; password: string; region: string; replace?: boolean; other_organisation?: boolean },
    ApiClient,
  ];
  'credentials.verify': [Named, ApiClient];
  'credentials.select': [Named & { other_organisation?: boolean }, Done];
  'credentials.remove': [Named, Done];
  'records.search': [Search, Records];
  'records.show': [{ serial: string; mid: number; icid?: number }, Records];
  'records.explain': [Search, { terms?: Term[]; offers?: Offer[] }];
  'appliance.list': [None, { appliances: Appliance[] }];
  'appliance.access': [None, Entries];
  'appliance.identify': [EntryForm, EntryPins];
  'appliance.add': [EntryForm & EntryPins & { password: string }, Entries];
  'appliance.check': [{ name: string }, EntryChecked];
  'appliance.accept': [{ name: string; reason: string }, Done];
  'appliance.remove': [{ name: string }, Done];
  'appliance.forget': [{ serial: string }, Done];
  'retention.status': [None, Retention];
  'retention.set': [{ kind: string; days?: number; forever?: boolean; trial?: boolean; shown?: string }, Retention];
  'cluster.resume': [{ trial?: boolean }, Resumed];
  'retention.confirm': [{ id: string }, Done];
  'retention.log': [{ before?: number; limit?: number }, DeletionLog];
  'export.enable': [None, Done];
  'export.select': [{ only: 'threats' }, Done];
  'export.disable': [None, Done];
  'export.omit': [{ omitted: string }, Done];
  'export.pause': [{ reason?: string }, Done];
  'export.resume': [None, Done];
  'export.dead_letters': [{ after?: number; limit?: number }, { dead_letters: DeadLetter[] }];
  'export.retry': [{ sequence?: number }, Done];
  'export.discard': [{ sequence?: number }, Done];
  'operator.list': [None, { operators: Operator[] }];
  'operator.add': [{ name: string; role: string; web: string }, { not_after: Time }];
  'operator.password': [{ name: string; password: string }, Done];
  'operator.remove': [Named, Done];
  'api.token.list': [None, { tokens?: ApiToken[] }];
  'api.token.create': [{ name: string; role: string; days: number }, ApiToken];
  'api.token.revoke': [Named, Done];
  'audit.list': [
    { after?: number; limit?: number; since?: Time; until?: Time; actor?: string; method?: string },
    { lines: AuditLine[]; next?: number },
  ];
  'access.list': [
    { before?: number; limit?: number; since?: Time; until?: Time; actor?: string; text?: string; action?: string },
    { entries?: Access[]; next?: number; gaps?: AccessGap[] },
  ];
  'directory.status': [None, { enabled: boolean; settings: DirectorySettings; error?: string }];
  'session.confirm': [{ password: string }, Done];
  'session.list': [None, { sessions: WebSession[] }];
  'delivery.search': [{ text: string; before_sequence?: number; before_time?: Time }, Deliveries];
  'report.affected': [AffectedQuery, Affected];
  'report.triage': [TriageQuery, Triage];
  'report.held': [Search, { places: HeldPlace[]; complete: boolean }];
  'report.count': [Search, Count];
  'report.flow': [
    { from: Time; until: Time; step: 'hour' | 'day'; serial?: string; direction?: string; search?: Search },
    Flow,
  ];
  'report.top': [
    {
      kind: string;
      search?: Search;
      by: 'threats' | 'messages' | 'blocked';
      from: Time;
      until: Time;
      limit: number;
      serial?: string;
      direction?: string;
    },
    Top,
  ];
  'alert.list': [
    { done?: boolean; before?: number },
    { alerts?: Alert[]; next?: number; open: number; dropped?: number },
  ];
  'alert.done': [{ number: number }, Done];
  'watch.list': [None, { watches?: Watch[] }];
  'watch.add': [{ name: string; search?: string; indicators?: string; case_id?: number }, Done];
  'watch.remove': [Named, Done];
  'case.list': [{ text?: string; after?: string; limit?: number }, { cases: CaseBrief[]; more: boolean }];
  'case.show': [InCase, Case];
  'case.new': [{ title?: string; observables?: Observable[]; current?: boolean }, CaseChange];
  'case.plan': [WaveQuery, WavePlan];
  'case.contain': [WaveQuery, CaseChange];
  'case.wave': [InCase, { wave: Wave; actions?: Answer[]; more_actions?: boolean; left_count?: number }];
  'case.report': [InCase, { markdown: string }];
  'report.indicators': [{ text: string; more?: boolean; layout?: number; since?: Time; until?: Time }, IndicatorHits];
  'case.add': [InCase & { observables: Observable[] }, CaseChange];
  'case.drop': [InCase & { observables: Observable[] }, CaseChange];
  /* The description is replaced, even by nothing; a title or TLP that is not given stays. */
  'case.edit': [{ case: string; revision: number; title?: string; description: string; tlp?: string }, CaseChange];
  'case.note': [{ case: string; text?: string; remove?: string }, CaseChange];
  'case.close': [InCase, CaseChange];
  'case.reopen': [InCase, CaseChange];
  'case.assign': [InCase & { owner: string }, CaseChange];
  'domain.list': [None, { domains: OwnDomain[] }];
  'domain.set': [{ domains: string[] }, Done];
  'pivot.history': [InCase & { value?: string }, { actions: Answer[] }];
  'case.current': [{ case: string }, Done];
  'case.find': [{ text: string }, { cases: CloudCase[] }];
  'case.mirror': [{ cloud_id: string }, CaseChange];
  'case.refresh': [{ case: string }, Case];
  'case.remove': [{ case: string; in_cloud: boolean }, Done];
  'pivot.find': [{ text: string; cloud?: boolean }, { found: Found[]; more?: boolean }];
  'pivot.verdicts': [{ observables: Observable[]; again?: boolean }, { verdicts: Verdict[] }];
  'pivot.menu': [{ observable: Observable; unless_withheld?: boolean }, PivotMenu];
  'pivot.observe': [{ observable: Observable }, PivotReport];
  'pivot.act': [{ observable: Observable; module: string; action: string; reason: string }, Answer];
  'dictionary.add': [InCase & { observable: Observable; reason: string }, Answer];
  'dictionary.remove': [{ observable: Observable; reason: string }, Answer];
  'quarantine.search': [HeldSearch, HeldMessages];
  'quarantine.release': [InCase & { search: HeldSearch; id: number; generation: number; reason: string }, Answer];
  'quarantine.delete': [InCase & { search: HeldSearch; id: number; generation: number; reason: string }, Answer];
  'pivot.actions': [{ after?: number; limit?: number }, { actions: Answer[] }];
}

export type Method = keyof Methods;
export type Params<M extends Method> = Methods[M][0];
export type Result<M extends Method> = Methods[M][1];

/* The least role that a changing method takes; what is not named takes viewer. */
export const roleNeeded: Partial<Record<Method, Role>> = {
  'alert.done': 'operator',
  'watch.add': 'operator',
  'watch.remove': 'operator',
  'cluster.token.create': 'admin',
  'cluster.token.revoke': 'admin',
  'cluster.remove': 'admin',
  'cluster.transfer': 'admin',
  'cluster.set': 'admin',
  'registration.enable': 'admin',
  'registration.disable': 'admin',
  'registration.register': 'admin',
  'registration.deregister': 'admin',
  'registration.confirm': 'admin',
  'registration.hand_over': 'admin',
  'credentials.add': 'admin',
  'credentials.verify': 'admin',
  'credentials.select': 'admin',
  'credentials.remove': 'admin',
  'operator.add': 'admin',
  'operator.remove': 'admin',
  'api.token.create': 'admin',
  'api.token.revoke': 'admin',
  'session.list': 'admin',
  'access.list': 'admin',
  'directory.status': 'admin',
  'node.check': 'operator',
  'appliance.forget': 'operator',
  'appliance.identify': 'admin',
  'appliance.add': 'admin',
  'appliance.check': 'admin',
  'appliance.accept': 'admin',
  'appliance.remove': 'admin',
  'retention.set': 'admin',
  'retention.confirm': 'admin',
  'cluster.resume': 'admin',
  'export.enable': 'admin',
  'export.select': 'admin',
  'export.disable': 'admin',
  'export.omit': 'admin',
  'export.pause': 'operator',
  'export.resume': 'operator',
  'export.retry': 'operator',
  'export.discard': 'operator',
  'case.new': 'operator',
  'case.plan': 'operator',
  'case.contain': 'operator',
  'case.add': 'operator',
  'case.drop': 'operator',
  'case.edit': 'operator',
  'case.note': 'operator',
  'case.close': 'operator',
  'case.reopen': 'operator',
  'case.assign': 'operator',
  'domain.set': 'admin',
  'case.current': 'operator',
  'case.find': 'operator',
  'case.mirror': 'operator',
  'case.remove': 'operator',
  'pivot.act': 'operator',
  'dictionary.add': 'operator',
  'dictionary.remove': 'operator',
  'quarantine.search': 'operator',
  'quarantine.release': 'operator',
  'quarantine.delete': 'operator',
};

/* Those that carry a request_id: the same id again gives the first answer, so a lost answer can be asked for. */
export const repeatable: ReadonlySet<Method> = new Set<Method>([
  'case.new',
  'case.contain',
  'case.add',
  'case.drop',
  'case.edit',
  'case.note',
  'case.current',
  'case.mirror',
  'case.remove',
  'pivot.act',
  'dictionary.add',
  'dictionary.remove',
  'quarantine.release',
  'quarantine.delete',
]);

/* Answers that wait for others' products: how long they may take, beyond the usual 10 s. */
export const patience: Partial<Record<Method, number>> = {
  'appliance.identify': 30_000,
  'appliance.add': 30_000,
  'appliance.check': 30_000,
  'pivot.menu': 65_000,
  'pivot.observe': 95_000,
  'pivot.act': 65_000,
  'case.plan': 65_000,
  'case.contain': 65_000,
  'report.indicators': 30_000,
  'dictionary.add': 65_000,
  'dictionary.remove': 65_000,
  'quarantine.search': 65_000,
  'quarantine.release': 65_000,
  'quarantine.delete': 65_000,
};

/* Codes of errors, as in docs/rpc.md; from 1000 on the state says no. */
export const code = {
  invalid: 1,
  notFound: 3,
  denied: 4,
  noQuorum: 5,
  noLeader: 6,
  unknown: 7,
  limit: 8,
  late: 9,
  internal: 11,
  suspended: 12,
  refused: 1000,
} as const;
