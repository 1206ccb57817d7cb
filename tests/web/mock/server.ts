/*
 * A server that answers the page as muster-web does: the built page with its security headers, sessions, calls, events.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { randomBytes } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { extname, join, normalize } from 'node:path';
import { roleNeeded } from '../../../client/web/page/src/wire/types';
import { dispatch, makeMethods, Refusal } from './methods';
import { readMail } from './triage';
import { makeWorld, type Person, states, type World } from './world';

const policy =
  "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; " +
  "form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'";

const types: Record<string, string> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.svg': 'image/svg+xml',
};

const BEAT_MS = 15_000;
/* Under tests/jitter some answers are late, and others overtake them. */
const LATE_MS = 400 * Number(process.env.JITTER ?? 0);

export class Mock {
  readonly dist: string;
  world: World = makeWorld(0);
  calls: { method: string; params: Record<string, unknown> }[] = [];
  private handlers = makeMethods(this.world);
  private sessions = new Map<string, Person>();
  private given = new Map<string, unknown>();
  private streams = new Set<ServerResponse>();
  private counter = 0;
  private counters: Record<string, number> = {};
  private readonly server: Server;
  private held: { methods: RegExp; released: Promise<void> } | undefined;

  constructor(dist: string) {
    this.dist = dist;
    this.server = createServer((request, response) => void this.serve(request, response));
    this.server.keepAliveTimeout = 3_600_000; /* No connection ends just as it is used. */
    this.server.headersTimeout = this.server.requestTimeout = 0;
  }

  /* Begin anew, in one of the states of world.ts. */
  reset(state = 'full', messages = 4000): World {
    const put = states[state];
    if (!put) {
      throw new Error(`no state is called ${state}; there are: ${Object.keys(states).join(', ')}`);
    }
    this.world = makeWorld(messages);
    put(this.world);
    this.handlers = makeMethods(this.world);
    this.calls = [];
    this.given.clear();
    this.sessions.clear();
    for (const stream of this.streams) {
      stream.destroy();
    }
    this.streams.clear();
    this.counters = {};
    this.held = undefined;
    return this.world;
  }

  async listen(port = 0): Promise<string> {
    await new Promise<void>(resolve => this.server.listen(port, '127.0.0.1', resolve));
    return `http://localhost:${(this.server.address() as AddressInfo).port}`;
  }

  async close(): Promise<void> {
    this.server.closeAllConnections();
    await new Promise(resolve => this.server.close(resolve));
  }

  beginHeartbeats(): void {
    setInterval(() => this.beat(), BEAT_MS).unref();
  }

  /* Returns whether a page listens. */
  beat(): boolean {
    this.say(': beat\n\n');
    return this.streams.size > 0;
  }

  /* Calls of these methods wait until the function returned is called. */
  hold(methods: RegExp): () => void {
    let release = () => {};
    this.held = {
      methods,
      released: new Promise(resolve => {
        release = resolve;
      }),
    };
    return release;
  }

  endSessions(): void {
    this.sessions.clear();
  }

  /* Something has changed: the counters move. */
  moved(...topics: string[]): void {
    this.counter++;
    for (const topic of topics) {
      this.counters[topic] = this.counter;
    }
    this.say(`data: ${JSON.stringify(this.counters)}\n\n`);
  }

  private say(text: string): void {
    if (!this.world.faults.noEvents) {
      for (const stream of this.streams) {
        stream.write(text);
      }
    }
  }

  private whose(request: IncomingMessage): Person | undefined {
    const id = /(?:^|; )__Host-muster=([\w-]+)/.exec(request.headers.cookie ?? '')?.[1];
    return this.sessions.get(id ?? '');
  }

  private async serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const path = new URL(request.url ?? '/', 'http://localhost').pathname;
    response.setHeader('x-content-type-options', 'nosniff');
    response.setHeader('referrer-policy', 'no-referrer');
    try {
      if (path === '/blank') {
        response.setHeader('content-type', 'text/html').end();
      } else if (!path.startsWith('/api/')) {
        this.file(path, response);
      } else {
        response.setHeader('cache-control', 'no-store');
        const answer = await this.api(request, response, path.slice('/api/v1/'.length));
        if (LATE_MS > 0 && Math.random() < 0.4) {
          await new Promise(resolve => setTimeout(resolve, Math.random() * LATE_MS));
        }
        if (answer !== undefined) {
          response.setHeader('content-type', 'application/json');
          response.end(JSON.stringify(answer));
        }
      }
    } catch (error) {
      const said = error instanceof Refusal ? error : new Refusal(500, 11, String(error));
      response.statusCode = said.http;
      response.setHeader('content-type', 'application/json');
      response.end(JSON.stringify({ code: said.code, message: said.message, helps: said.helps }));
    }
  }

  private file(path: string, response: ServerResponse): void {
    const name = join(this.dist, normalize(path === '/' ? '/index.html' : path));
    if (!existsSync(name)) {
      throw new Refusal(404, 3, 'no such file');
    }
    response.setHeader('content-security-policy', policy);
    response.setHeader('content-type', types[extname(name)] ?? 'application/octet-stream');
    if (path.startsWith('/assets/')) {
      response.setHeader('cache-control', 'public, max-age=31536000, immutable');
    }
    response.end(readFileSync(name));
  }

  private async api(request: IncomingMessage, response: ServerResponse, path: string): Promise<unknown> {
    const body = request.method === 'GET' ? {} : await this.body(request, path === 'triage');
    if (path === 'session') {
      return this.session(request, response, body);
    }
    const who = this.whose(request);
    if (!who) {
      throw new Refusal(401, 4, 'sign in first');
    }
    if (path === 'events') {
      response.writeHead(200, { 'content-type': 'text/event-stream' });
      response.flushHeaders();
      this.streams.add(response);
      this.moved();
      request.on('close', () => this.streams.delete(response));
      return undefined;
    }
    if (path.startsWith('file/')) {
      response.setHeader('content-type', 'text/csv');
      response.setHeader('content-disposition', 'attachment');
      response.end('value,messages\n');
      return undefined;
    }
    return this.call(path === 'triage' ? 'report.triage' : path.replace(/^call\//, ''), body, who);
  }

  /* As the gateway does: what changes something comes from our own page, as JSON or as a mail. */
  private async body(request: IncomingMessage, isMail: boolean): Promise<Record<string, unknown>> {
    const own = request.headers.origin === `http://${request.headers.host}`;
    const type = isMail ? 'message/rfc822' : 'application/json';
    if (!own || (request.method === 'POST' && request.headers['content-type'] !== type)) {
      throw new Refusal(403, 4, 'not from this page');
    }
    const chunks: Buffer[] = [];
    for await (const chunk of request) {
      chunks.push(chunk as Buffer);
    }
    const text = Buffer.concat(chunks).toString();
    if (isMail) {
      return { mails: [readMail(text)] };
    }
    return text ? (JSON.parse(text) as Record<string, unknown>) : {};
  }

  private session(request: IncomingMessage, response: ServerResponse, body: Record<string, unknown>): unknown {
    const tell = ({ name, role }: Person) => ({
      name,
      role,
      ends: new Date(Date.now() + 43_200_000).toISOString(),
      node: 'mx1' /* Whoever leads answers most questions. */,
      methods: Object.keys({ ...roleNeeded, ...this.handlers }).filter(method => !this.world.faults.lacks.test(method)),
    });
    const flags = 'Path=/; Secure; HttpOnly; SameSite=Strict';
    if (request.method === 'DELETE') {
      response.setHeader('set-cookie', `__Host-muster=; Max-Age=0; ${flags}`);
      return {};
    }
    const known = this.whose(request);
    if (request.method === 'GET' && known) {
      return tell(known);
    }
    const person = this.world.people.find(one => one.name === body.name && one.password === body.password);
    if (!person) {
      throw new Refusal(401, 4, 'name or password is wrong');
    }
    const id = randomBytes(32).toString('base64url');
    this.sessions.set(id, person);
    response.setHeader('set-cookie', `__Host-muster=${id}; ${flags}`);
    return tell(person);
  }

  private async call(method: string, params: Record<string, unknown>, who: Person): Promise<unknown> {
    const faults = this.world.faults;
    this.calls.push({ method, params });
    if (this.held?.methods.test(method)) {
      await this.held.released;
    }
    const id = String(params.request_id ?? '');
    if (id && this.given.has(id)) {
      return this.given.get(id);
    }
    const before = this.world.audit.length;
    const result = dispatch(this.world, this.handlers, method, params, who);
    if (this.world.audit.length > before) {
      this.moved('cluster', 'registration', 'export', 'cases', 'actions');
    }
    if (id) {
      this.given.set(id, result);
      if (faults.loseAnswers > 0) {
        faults.loseAnswers--;
        throw new Refusal(503, 7, 'the leader went away before it answered');
      }
    }
    return result;
  }
}
