/*
 * The mock server's methods. They count and search the invented mail itself, so that a report's number is the count of
 * the search that it opens, as it must be in the product.
 *
 * SPDX-License-Identifier: Apache-2.0
 */

import {
  type Case,
  type CaseBrief,
  type CaseObservable,
  type FlowStep,
  type Method,
  type Observable,
  type Params,
  type PivotAnswer,
  type Result,
  roleNeeded,
  type Search,
  type StoredRecord,
  type Verdict,
  type Words,
} from '../../../client/web/page/src/wire/types';
import { alertMethods } from './alerts';
import { affected, explained, heldPlaces } from './daily';
import { clock, type MailClass } from './mail';
import { note } from './notes';
import { remedyMethods } from './remedies';
import { confirmPlans, deletionLog, retentionOf } from './retention';
import { kindsOf, termsOf } from './search_text';
import { type Sketch, sketch } from './sketch';
import { triage } from './triage';
import { ago, DAY_MS, emptyCase, line, type Person, type World } from './world';

export class Refusal extends Error {
  constructor(
    readonly http: number,
    readonly code: number,
    message: string,
    readonly helps = '',
  ) {
    super(message);
  }
}

const HOUR_MS = 3_600_000;
const classes: MailClass[] = ['clean', 'graymail', 'spam', 'threat', 'refused'];

const notThere = (what: string) => new Refusal(404, 3, `there is no ${what}`);
const refused = (name: string, why: string, helps: string) => new Refusal(409, 1000, `[${name}] ${why}`, helps);

type Handlers = { [M in Method]?: (params: Required<Params<M>>, who: Person) => Sketch<Result<M>> };

function valuesOf({ record, class: kindOf }: StoredRecord, kind: string): string[] {
  switch (kind) {
    case 'class':
      return record.direction === 'web'
        ? ['web']
        : ['mail', kindOf ?? '', record.direction ?? '', `${record.direction} ${kindOf}`];
    case 'user':
      return [record.from ?? ''];
    case 'category':
      return (record.verdicts ?? []).flatMap(one => /^category (.*)/.exec(one)?.[1] ?? []);
    case 'serial':
      return [record.serial];
    case 'sender':
      return [record.sender ?? ''];
    case 'from_domain':
    case 'sender_domain':
      return record.sender?.split('@').slice(1) ?? [];
    case 'threat':
      return (record.verdicts ?? []).flatMap(one => /positive '(.*)'/.exec(one)?.[1] ?? []);
    case 'from':
      return [/<(.*)>/.exec(record.from ?? '')?.[1] ?? record.from ?? ''];
    case 'file':
      return (record.attachments ?? []).map(one => one.name ?? '');
    case 'subject':
      return [record.subject ?? ''];
    case 'recipient':
      return record.recipients ?? [];
    case 'mid':
      return [String(record.mid)];
    case 'message_id':
      return [record.message_id ?? ''];
    case 'disposition':
      return [record.disposition];
    case 'verdict':
      return (record.verdicts ?? []).filter(one => /MALICIOUS|positive/.test(one));
    case 'ip':
      return (record.observables ?? []).filter(one => one.type === 'ip' || one.type === 'ipv6').map(one => one.value);
    default:
      return (record.observables ?? []).filter(one => one.type === kind).map(one => one.value);
  }
}

function names(one: StoredRecord, key: string | undefined, value: string | undefined): boolean {
  if (!key) {
    return true;
  }
  if (key === 'query') {
    return termsOf(value ?? '').every(
      ({ values, excludes }) =>
        excludes !== values.some(part => (kindsOf[part.key] ?? [part.key]).some(kind => names(one, kind, part.value))),
    );
  }
  if (key === 'parent_domain') {
    return names(one, 'domain', value);
  }
  if (key === 'address') {
    return names(one, 'query', `address:${value}`);
  }
  if (key === 'word') {
    return (one.record.subject ?? '').toLowerCase().includes((value ?? '').toLowerCase());
  }
  return valuesOf(one, key).some(other => other.toLowerCase() === (value ?? '').toLowerCase());
}

interface Within {
  since?: string | null;
  until?: string | null;
  serial?: string;
  direction?: string;
}

function select(world: World, { since, until, serial, direction }: Within): StoredRecord[] {
  const from = since ? Date.parse(since) : 0;
  const to = until ? Date.parse(until) : Number.POSITIVE_INFINITY;
  return world.mail.filter(({ record }) => {
    const at = Date.parse(record.start ?? '');
    return (
      at >= from && at < to && (!serial || record.serial === serial) && (!direction || record.direction === direction)
    );
  });
}

function search(world: World, params: Search): StoredRecord[] {
  return select(world, params).filter(one =>
    [params, ...(params.also ?? [])].every(({ key, value }) => names(one, key, value)),
  );
}

const delivered = (all: StoredRecord[]) =>
  all.filter(one => one.class === 'threat' && one.record.disposition === 'delivered').length;

const threats = (all: StoredRecord[]) => all.filter(one => one.class === 'threat').length;

function flow(world: World, params: Params<'report.flow'>): Result<'report.flow'> {
  const span = (params.step === 'day' ? 24 : 1) * HOUR_MS;
  const from = Date.parse(params.from ?? '');
  const all = select(world, { ...params, since: params.from });
  const steps: FlowStep[] = [];
  for (let at = from; all.length > 0 && at < Date.parse(params.until ?? ''); at += span) {
    const within = all.filter(
      ({ record }) => Math.floor((Date.parse(record.start ?? '') - from) / span) === (at - from) / span,
    );
    const counts = Object.fromEntries(classes.map(name => [name, within.filter(one => one.class === name).length]));
    steps.push({
      ...(counts as Record<MailClass, number>),
      unclear: 0,
      stopped: 0,
      generated: 0,
      at: new Date(at).toISOString(),
      threat_delivered: delivered(within),
      threat_disarmed: 0,
    });
  }
  const appliances = world.status.members.map(({ serial, name }) => ({
    serial,
    name,
    messages: all.filter(one => one.record.serial === serial).length,
  }));
  const unknown = select(world, { ...params, since: params.from, direction: '' }).filter(one => !one.record.direction);
  const oldest = world.mail[0]?.record.start ?? null;
  return sketch({ steps, appliances, oldest, unknown_direction: unknown.length, freshness: world.status.freshness });
}

function top(world: World, params: Required<Params<'report.top'>>): Result<'report.top'> {
  const groups = new Map<string, StoredRecord[]>();
  for (const one of select(world, { ...params, since: params.from })) {
    for (const value of new Set(valuesOf(one, params.kind))) {
      groups.set(value, [...(groups.get(value) ?? []), one]);
    }
  }
  const values = [...groups].map(([value, all]) => ({
    value,
    label: params.kind === 'sha256' ? (all[0]?.record.attachments?.[0]?.name ?? '') : '',
    messages: all.length,
    threats: threats(all),
    delivered: delivered(all),
    blocked: all.filter(one => one.record.disposition === 'dropped').length,
    bytes: all.reduce((sum, one) => sum + (one.record.size ?? 0), 0),
    last_seen: all.at(-1)?.record.start ?? null,
    ...(params.search && { total: all.length * 250, percent: '0.4' }),
  }));
  const by = params.by;
  const exact = params.kind !== 'ip'; /* So that both can be seen. */
  return sketch({
    values: values
      .filter(one => one[by] > 0)
      .sort((a, b) => b[by] - a[by])
      .slice(0, params.limit),
    exact,
    searched: Boolean(params.search),
    freshness: exact ? world.status.freshness : { ...world.status.freshness, notes: [note('ranking_approximate')] },
  });
}

function requestsIn(found: StoredRecord[]): { requests?: number } {
  const requests = found.filter(one => one.record.direction === 'web').length;
  return requests > 0 ? { requests } : {};
}

/* What the mail has of each observable of a case. */
function shown(world: World, one: Case, who: Person): Case {
  const counted = one.observables.map(observable => {
    const all = search(world, { key: observable.type, value: observable.value });
    const days = Array.from({ length: 7 }, (_, day) => {
      const found = all.filter(({ record }) => {
        const back = clock.now() - Date.parse(record.start ?? '');
        return Math.floor(back / (24 * HOUR_MS)) === 6 - day;
      });
      return { messages: found.length, ...requestsIn(found) };
    });
    return {
      ...observable,
      messages: all.length,
      ...requestsIn(all),
      last_seen: all.at(-1)?.record.start ?? null,
      days,
    };
  });
  return sketch({ ...one, observables: counted, current: !one.closed && world.current.get(who.name) === one.id });
}

function caseOf(world: World, id: string | undefined, who: Person): Case {
  const wanted = id ?? world.current.get(who.name);
  const one = world.cases.find(other => other.id === wanted);
  if (!one) {
    throw notThere(id ? 'such case' : 'current case');
  }
  return one;
}

const same = (a: Observable) => (b: Observable) => a.type === b.type && a.value === b.value;

function change(one: Case, who: Person, what: Words['case_event'], count = 0): void {
  one.revision++;
  one.changed = ago(0);
  one.activity.unshift(sketch({ at: ago(0), by: who.name, what, count }));
}

function addTo(one: Case, observables: Observable[], who: Person): number {
  const fresh = observables.filter(observable => !one.observables.some(same(observable)));
  one.observables.push(
    ...fresh.map(({ type, value }) => sketch<CaseObservable>({ type, value, by: who.name, at: ago(0) })),
  );
  if (fresh.length > 0) {
    change(one, who, 'added', fresh.length);
  }
  return fresh.length;
}

function verdictOf(world: World, observable: Observable): Verdict {
  if (world.faults.quotaUntil) {
    return sketch({ ...observable, why: 'quota', until: world.faults.quotaUntil });
  }
  if (/^10\./.test(observable.value)) {
    return sketch({ ...observable, why: 'internal' });
  }
  const disposition = world.verdicts.get(observable.value) ?? 'unknown';
  return sketch({ ...observable, disposition, say: disposition === 'unknown' ? 5 : 2, sources: 5, at: ago(180_000) });
}

function find<T extends { name: string }>(all: T[], name: string): T {
  const one = all.find(other => other.name === name);
  if (!one) {
    throw notThere(`${name}`);
  }
  return one;
}

const done = (message = 'done') => ({ message });

function protectedBy(world: World, who: Person, confirmed: Set<string>): void {
  if (world.faults.confirm && !confirmed.has(who.name)) {
    throw new Refusal(403, 4, '[confirm] Your password is needed for this.', 'Give it with session.confirm.');
  }
}

function clusterMethods(world: World) {
  const status = world.status;
  return {
    'cluster.status': () => status,
    'cluster.settings': () => world.settings,
    'cluster.token.list': () => ({ tokens: [] }),
    'node.status': () => ({
      name: status.node_name,
      suspended: false,
      reason: '',
      remedy: '',
      disk_free: 141 * 1024 ** 3,
      disk_size: 240 * 1024 ** 3,
    }),
    'node.check': () => ({
      name: status.node_name,
      findings: ['visibility', 'private intelligence', 'exchange', 'clock'].map(subject => ({
        group: 'cloud',
        subject,
        verdict: 'ok',
        code: 'ok',
        what: 'DNS, TCP and TLS work',
        remedy: '',
      })),
      took_ms: 90,
    }),
  } satisfies Handlers;
}

function cloudMethods(world: World, confirmed: Set<string>) {
  const registration = world.status.registration;
  return {
    'registration.status': () => registration,
    'registration.enable': ({ region, through, url }) => {
      const appliances = ['1', '2'].map(n => ({ name: `esa${n}`, serial: `GW-${n}` }));
      Object.assign(registration, { state: 'enabled', region, through, url, appliances });
      return done();
    },
    'registration.register': ({ token }) => {
      if (token !== undefined && token.length < 8) {
        throw refused('token_refused', 'The cloud does not know this token.', 'Make a new one in the portal.');
      }
      const self = world.status.members[0];
      Object.assign(registration, {
        state: 'registered',
        machine: self?.name,
        serial: self?.serial,
        since: ago(0),
        not_after: ago(-90 * 24 * HOUR_MS),
        ...(registration.through === 'appliance' ? { verified: 'recorded' } : {}),
      });
      return registration;
    },
    'registration.deregister': (_, who) => {
      protectedBy(world, who, confirmed);
      Object.assign(registration, { state: 'enabled', machine: '', since: null });
      return registration;
    },
    'registration.confirm': () => {
      Object.assign(registration, { leftovers: [], outdated: false, unconfirmed: false });
      return done();
    },
    'credentials.list': () => ({ credentials: world.clients }),
    'credentials.select': ({ name, other_organisation }) => {
      const present = world.clients.find(one => one.selected);
      if (find(world.clients, name).organisation !== present?.organisation && !other_organisation) {
        throw refused('other_organisation', 'It belongs to another organisation.', 'Repeat it with --yes.');
      }
      for (const one of world.clients) {
        one.selected = one.name === name;
      }
      return done();
    },
    'gaps.list': () => ({ gaps: [] }),
    'appliance.list': () => ({ appliances: world.appliances }),
    'appliance.coverage': () => ({
      from: ago(29 * DAY_MS),
      rows: world.appliances.slice(0, 1).flatMap(({ serial }) => [
        { serial, fact: 'mail', days: '+'.repeat(30) },
        { serial, fact: 'links', days: '+'.repeat(30) },
        {
          serial,
          fact: 'hashes',
          days: `${'+'.repeat(20)}-------+.+`,
          hole_from: ago(9 * DAY_MS),
          hole_until: ago(2 * DAY_MS),
        },
      ]),
    }),
    'appliance.access': () => ({ entries: world.entries, public_key: 'ssh-rsa AAAA muster' }),
    'appliance.identify': ({ ssh, rest_url, rest_ca }) => ({
      ...(ssh && { host_key: 'SHA256:shown' }),
      ...(rest_url && !rest_ca && { certificate: 'sha256//shown' }),
    }),
    'appliance.check': ({ name }) => {
      const entry = world.entries.find(one => one.name === name);
      if (!entry) {
        throw refused('appliance_changed', 'An appliance was added, changed or removed meanwhile.', '');
      }
      if (!entry.ssh) {
        return { entry: Object.assign(entry, { rest: 'stopped', rest_error: 'it refused the password' }) };
      }
      Object.assign(entry, { registration: 'registered', detail: 'the menu offers DEREGISTER' });
      return { entry, transcript: '< - DEREGISTER - <b>End</b> it.\n' };
    },
    'appliance.forget': ({ serial }) => {
      world.appliances = world.appliances.filter(appliance => appliance.serial !== serial);
      return done();
    },
    'retention.status': () => retentionOf(world),
    'retention.set': ({ kind, days = 0, trial }, who) => {
      const settings = { ...world.retention, [kind]: days };
      const answer = retentionOf(world, settings);
      if (!trial) {
        protectedBy(world, who, confirmed);
        world.retention = settings;
      }
      return answer;
    },
    'retention.confirm': ({ id }, who) => {
      protectedBy(world, who, confirmed);
      if (!confirmPlans(world, id, who.name)) {
        throw new Refusal(404, 2, 'this request for a deletion is out of date');
      }
      return done();
    },
    'retention.log': query => deletionLog(world, query),
    'export.pause': ({ reason }) => {
      Object.assign(world.status.export, { paused: true, pause_reason: reason ?? '' });
      return done();
    },
    'export.resume': () => {
      Object.assign(world.status.export, { paused: false, pause_reason: '' });
      return done();
    },
  } satisfies Handlers;
}

function peopleMethods(world: World, confirmed: Set<string>) {
  return {
    'api.token.list': () => ({ tokens: [] }),
    'operator.grants': () => ({ grants: [] }),
    'operator.list': () => ({ operators: world.operators }),
    'operator.add': ({ name, role, web }, who) => {
      protectedBy(world, who, confirmed);
      if (world.operators.some(one => one.name === name)) {
        throw refused('name_exists', 'Something else has this name or key already.', 'Choose another one.');
      }
      world.operators.push({ name, role, fingerprint: '', not_after: null, web: true, factor: false });
      if (role !== 'feed') {
        world.people.push({ name, role, password: web });
      }
      return { not_after: null };
    },
    'session.confirm': ({ password }, who) => {
      if (password !== who.password) {
        throw new Refusal(403, 4, 'the password is wrong');
      }
      confirmed.add(who.name);
      return done();
    },
    'access.list': () => ({
      gaps: [{ node: 'mx3', cause: 'silent', detail: 'no answer in time', detail_coded: { code: 'link_silent' } }],
    }),
    'directory.status': () => ({ enabled: false }),
    'session.list': () => ({
      sessions: [
        {
          name: 'admin',
          role: 'admin',
          origin: '192.0.2.40, web on mx1',
          since: ago(HOUR_MS),
          ends: ago(-11 * HOUR_MS),
        },
      ],
    }),
    'audit.list': ({ after = 0, limit = 100, since, until, actor = '', newest_first, before = 0 }) => {
      const from = since ? Date.parse(since) : 0;
      const to = until ? Date.parse(until) : Number.POSITIVE_INFINITY;
      const all = world.audit
        .filter(one => {
          const at = Date.parse(one.at ?? '');
          return one.sequence > after && at >= from && at < to && one.actor.includes(actor);
        })
        .filter(one => !before || one.sequence < before);
      if (newest_first) {
        all.reverse();
      }
      return { lines: all.slice(0, limit), next: all.length > limit ? (all[limit - 1]?.sequence ?? 0) : 0 };
    },
  } satisfies Handlers;
}

function mailMethods(world: World) {
  return {
    'records.search': params => {
      const all = search(world, params).reverse();
      const limit = params.limit ?? 100;
      return {
        records: all.slice(0, limit).map(explained),
        more: all.length > limit,
        freshness: world.status.freshness,
      };
    },
    'records.show': ({ serial, mid }) => ({
      records: world.mail.filter(({ record }) => record.serial === serial && record.mid === mid),
      more: false,
      freshness: world.status.freshness,
    }),
    'records.explain': params => {
      const terms = termsOf(params.value ?? '');
      const offers = terms.flatMap(({ values: [first], without }) => {
        const query = `${without} subject:${first?.value}`.trim();
        const count = first?.key === 'mid' ? search(world, { ...params, value: query }).length : 0;
        return count ? [{ change: 'reading' as const, key: 'subject', value: first?.value ?? '', query, count }] : [];
      });
      return { terms, offers };
    },
    'report.affected': ({ search: asked = {}, case_id }) => {
      const wanted = world.cases.find(one => one.id === case_id)?.observables;
      const found = search(world, asked).filter(
        one => !wanted || wanted.some(({ type, value }) => names(one, type, value)),
      );
      return { ...affected(found), freshness: world.status.freshness };
    },
    'report.triage': params => triage(world, params),
    'report.held': params => ({ places: heldPlaces(search(world, params)), complete: true }),
    'domain.lookalikes': () => ({ domains: [], partners: 0, freshness: world.status.freshness }),
    'domain.list': () => ({
      domains: world.knowsNoDomain ? [] : [{ domain: 'example.com', set: false }],
    }),
    'report.count': params => {
      const found = search(world, params);
      return { count: found.length, ...requestsIn(found), freshness: world.status.freshness };
    },
    'report.flow': params => flow(world, params),
    'report.top': params => top(world, params),
  } satisfies Handlers;
}

function caseMethods(world: World) {
  const answer = (one: Case, who: Person, more = {}) => ({ case: shown(world, one, who), ...more });
  const brief = (one: Case): CaseBrief => ({
    id: one.id,
    title: one.title,
    count: one.observables.length,
    changed: one.changed,
    saved: one.saved,
    closed: one.closed ?? null,
    owner: one.owner ?? '',
    current_of: [...world.current].filter(([, id]) => id === one.id && !one.closed).map(([name]) => name),
  });
  return {
    'case.list': ({ text = '', limit = 100 }) => {
      const wanted = text.toLowerCase();
      const all = world.cases
        .filter(one =>
          [one.title, ...one.observables.map(other => other.value)].some(value => value.toLowerCase().includes(wanted)),
        )
        .sort((a, b) => (b.changed ?? '').localeCompare(a.changed ?? ''));
      return { cases: all.slice(0, limit).map(brief), more: all.length > limit };
    },
    'case.show': (params, who) => shown(world, caseOf(world, params.case, who), who),
    'case.refresh': (params, who) => shown(world, caseOf(world, params.case, who), who),
    'case.new': ({ title = 'Casebook', observables = [], current }, who) => {
      const one = emptyCase(crypto.randomUUID(), title, { created_by: who.name, saved: null, cloud: 'waiting' });
      one.activity = sketch([{ at: ago(0), by: who.name, what: 'opened' }]);
      addTo(one, observables, who);
      world.cases.push(one);
      if (current) {
        world.current.set(who.name, one.id);
      }
      return answer(one, who);
    },
    'case.note': ({ case: id, text, remove }, who) => {
      const one = caseOf(world, id, who);
      one.notes = one.notes.filter(note => note.id !== remove);
      if (text) {
        one.notes.push({ id: crypto.randomUUID(), by: who.name, at: ago(0), text });
        change(one, who, 'noted');
      }
      return answer(one, who);
    },
    'case.find': () => ({ cases: world.theirs }),
  } satisfies Handlers;
}

function pivotMethods(world: World) {
  return {
    'pivot.verdicts': ({ observables }) => ({ verdicts: observables.map(one => verdictOf(world, one)) }),
    'pivot.menu': ({ observable, unless_withheld }) => ({
      ...(unless_withheld && observable.type === 'url' && world.status.export.omitted?.includes('web-urls')
        ? { withheld: 'web-urls' }
        : {}),
      links: [
        {
          module: 'Talos Intelligence',
          title: 'look it up',
          about: 'reputation',
          url: `https://talos.example/${encodeURIComponent(observable.value)}`,
        },
        { module: 'Bad module', title: 'not https', url: 'javascript:alert(1)' },
      ],
      actions:
        observable.type === 'domain'
          ? [
              {
                module: 'Umbrella',
                action: 'block',
                title: 'Block this domain',
                about: 'Umbrella will refuse this domain to everybody.',
              },
            ]
          : [],
      faults: world.faults.modules,
      investigate_url: `https://xdr.eu.security.cisco.com/investigate?q=${encodeURIComponent(observable.value)}`,
    }),
    'pivot.act': ({ observable, module, action, reason }, who) => {
      const answer: PivotAnswer = sketch({
        id: crypto.randomUUID(),
        state: world.faults.actions,
        at: ago(0),
        by: who.name,
        module,
        action,
        title: 'Block this domain',
        ...observable,
        reason,
        error: world.faults.actions === 'failed' ? 'the module says: not allowed' : '',
      });
      world.actions.unshift(answer);
      return answer;
    },
    'pivot.history': (params, who) => {
      const values = params.value ? [params.value] : caseOf(world, params.case, who).observables.map(one => one.value);
      return { actions: world.actions.filter(one => values.includes(one.value)) };
    },
    'pivot.actions': () => ({ actions: world.actions }),
  } satisfies Handlers;
}

export function makeMethods(world: World): Handlers {
  const confirmed = new Set<string>();
  return {
    ...clusterMethods(world),
    ...cloudMethods(world, confirmed),
    ...peopleMethods(world, confirmed),
    ...mailMethods(world),
    ...caseMethods(world),
    ...pivotMethods(world),
    ...remedyMethods(world),
    ...alertMethods(),
  };
}

const ranks = { helpdesk: -1, viewer: 0, operator: 1, admin: 2 };
const notAudited = [
  'access.list',
  'directory.status',
  'node.check',
  'session.list',
  'session.confirm',
  'case.find',
  'quarantine.search',
  'case.plan',
  'case.decide',
];

/* What holds for every method: its role, a leader, a quorum; and a changing one is written to the audit. */
export function dispatch(world: World, handlers: Handlers, method: string, params: object, who: Person): unknown {
  const handler = (handlers as Record<string, (params: object, who: Person) => unknown>)[method];
  if (!handler || world.faults.lacks.test(method)) {
    throw new Refusal(404, 2, `there is no method ${method}`);
  }
  const role = roleNeeded[method as Method];
  if (role && ranks[who.role] < ranks[role]) {
    throw new Refusal(403, 4, `${method} takes the role ${role}`);
  }
  const stale = (params as { stale?: boolean }).stale === true;
  if (world.faults.leaderless > 0 && !stale) {
    world.faults.leaderless--;
    throw new Refusal(503, 6, 'the leader cannot be reached');
  }
  if (!world.status.quorum && !stale && method !== 'node.status') {
    throw new Refusal(503, 5, 'too few voters are reachable: mx2 and mx3 do not answer');
  }
  const result = handler(params, who);
  if (role && !notAudited.includes(method)) {
    const target = 'name' in params ? String(params.name) : '';
    world.audit.push(line(who.name, method.replaceAll('.', '_'), target, 0, '192.0.2.40, web on mx1'));
  }
  return result;
}
