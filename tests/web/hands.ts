/*
 * Hands that work with the mouse, or with the keyboard alone.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import type { Locator, Page } from 'playwright-core';
import { until } from './browser';
import { isAtRest } from './still';
import { variants } from './variants';

const TABS_MAX = 150;

/* All that the page has asked is answered and drawn. */
export const atRest = (page: Page) => until('the page is at rest', () => page.evaluate(isAtRest));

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

export const hands = variants<Hand>([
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
]);
