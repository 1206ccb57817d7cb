/*
 * Debian's chromium, driven by playwright-core.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { type Browser, type BrowserContextOptions, chromium, type Page } from 'playwright-core';

/* The headless shell is the same engine without windows, and costs much less. */
const places = [process.env.CHROMIUM ?? '', '/usr/bin/chromium-headless-shell', '/usr/bin/chromium'];

/* Generous: the machine is busy. Nothing waits for it unless something is broken. */
export const PATIENCE_MS = 1000 * Number(process.env.MUSTER_PATIENCE ?? 180);

export async function until(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
  const end = performance.now() + PATIENCE_MS;
  while (!(await holds())) {
    assert.ok(performance.now() < end, `not within ${PATIENCE_MS / 1000} s: ${what}`);
    await new Promise(resolve => setTimeout(resolve, 50));
  }
}

export async function openBrowser(): Promise<Browser> {
  const executablePath = places.find(path => path && existsSync(path));
  if (!executablePath) {
    throw new Error('chromium is missing: deploy/packages web');
  }
  return await chromium.launch({
    executablePath,
    timeout: PATIENCE_MS,
    args: ['--no-sandbox', '--disable-gpu', '--disable-extensions', '--lang=en'],
  });
}

export interface Look {
  language?: 'en' | 'ja';
  theme?: 'light' | 'dark';
  width?: number;
  height?: number;
}

/* What the page or the browser complains of; a test ends with none. */
export const complaints = new WeakMap<Page, string[]>();

const PASSWORD = 'correct horse'; /* Of everybody in the mock's world, and in the benchmark's. */

/* An empty tab in a context of its own. */
export async function openTab(browser: Browser, look: Look = {}): Promise<Page> {
  const options: BrowserContextOptions = {
    viewport: { width: look.width ?? 1440, height: look.height ?? 900 },
    colorScheme: look.theme ?? 'light',
    locale: look.language === 'ja' ? 'ja-JP' : 'en-GB',
    timezoneId: 'Europe/Berlin',
    reducedMotion: 'reduce',
    ignoreHTTPSErrors: true /* muster-web makes a certificate for this machine. */,
    permissions: ['clipboard-read', 'clipboard-write'],
  };
  const context = await browser.newContext(options);
  context.setDefaultTimeout(PATIENCE_MS);
  const page = await context.newPage();
  const said: string[] = [];
  complaints.set(page, said);
  page.on('pageerror', error => said.push(String(error)));
  page.on('console', message => {
    if (message.type() === 'error' && !message.text().startsWith('Failed to load resource')) {
      said.push(message.text());
    }
  });
  return page;
}

export async function signIn(page: Page, address: string, name: string): Promise<void> {
  const { origin } = new URL(address);
  const data = { name, password: PASSWORD };
  const answer = await page.request.post(`${origin}/api/v1/session`, {
    headers: { origin },
    data,
    maxRetries: 1 /* Only after a reset: muster-web may close an idle connection just as it is used again. */,
    timeout: PATIENCE_MS,
  });
  assert.ok(answer.ok(), `${name} cannot sign in: ${answer.status()}`);
}

/* The page at an address, with somebody signed in, or nobody if who is empty. */
export async function visit(browser: Browser, address: string, who: string, look: Look = {}): Promise<Page> {
  const page = await openTab(browser, look);
  if (who) {
    await signIn(page, address, who);
  }
  await page.goto(address);
  return page;
}
