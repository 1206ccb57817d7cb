/*
 * A browser and a mock server for all tests, and hands that work with the mouse or with the keyboard alone.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import type { Browser, Locator, Page } from 'playwright-core';
import { complaints, type Look, openBrowser, openTab, signIn, until } from './browser';
import { clock } from './mock/mail';
import { Mock } from './mock/server';
import { STILL_AT, standStill } from './still';

export const dist = process.env.MUSTER_PAGE ?? '';

const MESSAGES = 600;
const TABS_MAX = 150;

export interface Visit extends Look {
  at?: string;
  who?: string;
  state?: string;
}

/* All that the page has asked is answered and drawn. */
export const atRest = (page: Page) => until('the page is at rest', () => page.evaluate(() => still.pending.size === 0));

/* A new tab costs more than most tests, so one serves all visits with the same look. */
class Stage {
  readonly mock = new Mock(dist);
  private browser: Browser | undefined;
  private address = '';
  private readonly tabs = new Map<string, Page>();

  private async tab(look: Look): Promise<Page> {
    clock.now = () => STILL_AT;
    this.address ||= await this.mock.listen();
    this.browser ??= await openBrowser();
    let page = this.tabs.get(JSON.stringify(look));
    if (!page) {
      page = await openTab(this.browser, look);
      await page.context().addInitScript(standStill, STILL_AT);
      this.tabs.set(JSON.stringify(look), page);
    }
    return page;
  }

  async close(): Promise<void> {
    await this.browser?.close();
    await this.mock.close();
  }

  /* Runs with a page that is at rest; the page must have had nothing to complain of. */
  async visit(
    { at = '', who = 'admin', state = 'full', ...look }: Visit,
    work: (page: Page) => Promise<void>,
  ): Promise<void> {
    const page = await this.tab(look);
    this.mock.reset(state, MESSAGES);
    complaints.get(page)?.splice(0);
    try {
      if (who) {
        await signIn(page, this.address, who);
      }
      await page.goto(`${this.address}/#/${at}`);
      await until('the page is drawn', () => page.evaluate(() => document.querySelector('main') !== null));
      await atRest(page);
      await work(page);
      assert.deepEqual(complaints.get(page), []);
    } finally {
      await page.unrouteAll();
      await page.goto(`${this.address}/blank`);
      await page.evaluate(() => localStorage.clear());
    }
  }

  calls(method: string): Record<string, unknown>[] {
    return this.mock.calls.filter(call => call.method === method).map(call => call.params);
  }
}

export const stage = new Stage();

export interface Hand {
  name: string;
  press: (target: Locator) => Promise<void>;
  write: (target: Locator, text: string) => Promise<void>;
}

/* Tab, and arrows where Tab does not lead (menus), until the target has the focus. */
async function reach(target: Locator): Promise<void> {
  await target.waitFor();
  await atRest(target.page());
  const handle = await target.elementHandle();
  for (let i = 0; i < TABS_MAX; i++) {
    const key = await handle?.evaluate(element => {
      const focus = document.activeElement;
      if (element === focus) {
        return '';
      }
      return element.closest('[popover]')?.contains(focus) ? 'ArrowDown' : 'Tab';
    });
    if (key === '') {
      return;
    }
    await target.page().keyboard.press(key ?? 'Tab');
  }
  assert.fail(`no key leads to ${target}`);
}

export const hands: Hand[] = [
  { name: 'clicks', press: target => target.click(), write: (target, text) => target.fill(text) },
  {
    name: 'keys',
    press: async target => {
      await reach(target);
      await target.page().keyboard.press('Enter');
    },
    write: async (target, text) => {
      await reach(target);
      await target.page().keyboard.insertText(text);
    },
  },
];
