/*
 * A browser, and a real node with the invented site: tests/site/page_stage.py. It is 17 December 2026, some minutes
 * after 15:10 in Berlin, and the clock runs. Expected values come from `truth` and from the simulators.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import type { Browser, Page } from 'playwright-core';
import { complaints, type Look, openBrowser, openTab, signIn, until } from '../browser';
import { atRest } from '../hands';
import { watchWork } from '../still';

export interface Visit extends Look {
  at?: string;
  who?: string /* admin, analyst (an operator), viewer or helpdesk; empty for nobody. */;
}

type Fields = Record<string, unknown>;
type Appliance = 'mx1' | 'mx2' | 'mx3' | 'sma';

class Site {
  address = '';
  private shift_ms = 0;
  private isChanged = true;
  private browser: Browser | undefined;
  private readonly tabs = new Map<string, Page>();
  private readonly sent: { method: string; params: Fields }[] = [];
  private readonly program = spawn('/usr/bin/python3', ['-B', process.env.MUSTER_STAGE ?? ''], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  private readonly ended = once(this.program, 'exit');
  private readonly answers = createInterface(this.program.stdout)[Symbol.asyncIterator]();

  private async send<T>(...words: unknown[]): Promise<T> {
    this.program.stdin.write(`${JSON.stringify(words)}\n`);
    const line = await this.answers.next();
    assert.ok(!line.done, 'page_stage.py has ended');
    const { result, error } = JSON.parse(line.value);
    assert.ok(!error, error);
    return result;
  }

  private async closeTabs(): Promise<void> {
    await Promise.all([...this.tabs.values()].map(page => page.context().close()));
    this.tabs.clear();
  }

  private async reset(isConnected: boolean, isEmpty = false): Promise<void> {
    await this.closeTabs();
    const { address, shift_ms } = await this.send<{ address: string; shift_ms: number }>('reset', isConnected, isEmpty);
    this.address = address;
    this.shift_ms = shift_ms;
    this.isChanged = false;
  }

  /* Before each test. */
  async prepare(): Promise<void> {
    if (this.isChanged) {
      await this.reset(true);
    }
  }

  /* A test that changes anything begins with this, so that the next test finds the site as new. */
  async willChange({ connected = true } = {}): Promise<void> {
    if (!connected) {
      await this.reset(false);
    }
    this.isChanged = true;
  }

  /* In place of willChange: a cluster that has its users, and nothing else. */
  async beginEmpty(): Promise<void> {
    await this.reset(false, true);
    this.isChanged = true;
  }

  async close(): Promise<void> {
    await this.browser?.close();
    this.program.stdin.end();
    assert.deepEqual(await this.ended, [0, null]);
  }

  now = () => Date.now() + this.shift_ms;
  /* What really happened: SQL on the tables of tests/site/truth.py. */
  truth = <T = Fields>(query: string, ...values: unknown[]) => this.send<T[]>('truth', query, ...values);
  muster = (words: string[], input = '') => this.send<string>('muster', words, input);
  /* In the browser's time zone. */
  musterHere = (...words: string[]) => this.send<string>('muster_in_zone', words, 'Europe/Berlin');
  call = <T = Fields>(method: string, params: Fields = {}) => this.send<T>('call', method, params);
  feed = (lines: string, ...options: string[]) => this.send<null>('feed', lines, options);
  appliance = <T = Fields>(name: Appliance, changes: Fields = {}) => this.send<T>('appliance', name, changes);
  endpoint = (name: Appliance, kind: string) => this.send<string>('endpoint', name, kind);
  /* The simulator's own interface: GET, or with a body POST. */
  cloud = <T = Fields>(path: string, body: Fields | null = null) => this.send<T>('cloud', path, body);
  /* What the simulator has received since `cloud('/transcript', {})`. */
  transcript = () => this.send<string>('transcript');
  /* The browser's clock stays behind. */
  passTime = (seconds: number) => this.send<null>('pass_time', seconds);
  /* Starts another node. A name serves once in a run. */
  joinRegistered = (name: string, token: string) => this.send<string>('join_registered', name, token);
  join = (name: string, token: string) => this.send<null>('join', name, token);
  backUp = () => this.send<string>('back_up');
  saveNights = () => this.send<[string, string]>('save_nights');
  enableDirectory = (viewers: string) => this.send<null>('enable_directory', viewers);
  /* Both start Dovecot with these reports. The second also connects it, and waits until they are collected. */
  startMailbox = (reports: string[]) =>
    this.send<Record<'url' | 'user' | 'password' | 'ca', string>>('start_mailbox', reports);
  prepareTenant = () => this.send<Record<'tenant' | 'client' | 'mailbox', string>>('prepare_tenant');
  uploadCertificate = (pem: string) => this.send<null>('upload_certificate', pem);
  collectReports = (reports: string[], deadline_s: number) => this.send<null>('collect_reports', reports, deadline_s);
  /* What the page has sent since the last visit began. */
  calls = (method: string) => this.sent.filter(call => call.method === method).map(call => call.params);

  /* A new tab and a password cost more than most tests, so a user has one tab for each language. */
  private async tab(who: string, look: Look): Promise<Page> {
    this.browser ??= await openBrowser();
    const key = `${who} ${look.language ?? 'en'}`;
    let page = this.tabs.get(key);
    if (!page) {
      page = await openTab(this.browser, look);
      this.tabs.set(key, page);
      await page.context().addInitScript(watchWork);
      await page.context().addInitScript(shift_ms => {
        const { now } = Date;
        Date.now = () => now() + shift_ms;
      }, this.shift_ms);
      page.on('request', request => {
        const method = request.url().split('/api/v1/call/')[1];
        if (method) {
          this.sent.push({ method, params: request.postDataJSON() });
        }
      });
      if (who) {
        await signIn(page, this.address, who);
      }
    }
    await page.setViewportSize({ width: look.width ?? 1440, height: look.height ?? 900 });
    await page.emulateMedia({ colorScheme: look.theme ?? 'light', media: null });
    return page;
  }

  /* Runs with a page that is at rest; the page must have had nothing to complain of. */
  async visit({ at = '', who = 'admin', ...look }: Visit, work: (page: Page) => Promise<void>): Promise<void> {
    const page = await this.tab(who, look);
    complaints.get(page)?.splice(0);
    this.sent.splice(0);
    try {
      await page.goto(`${this.address}/#/${at}`);
      await until('the page is drawn', () => page.evaluate(() => document.querySelector('main') !== null));
      await atRest(page);
      await work(page);
      assert.deepEqual(complaints.get(page), []);
    } catch (error) {
      await this.send('note_failure');
      console.error(`${page.url()} shows: ${(await page.innerText('body')).replace(/\s+/g, ' ')}`);
      throw error;
    } finally {
      await page.unrouteAll();
      await page.goto(`${this.address}/readyz`);
      await page.evaluate(() => [localStorage.clear(), sessionStorage.clear()]);
    }
  }
}

export const site = new Site();
