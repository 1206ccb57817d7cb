/*
 * From the row of a held message to its release or deletion.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import type { Page } from 'playwright-core';

export const rowOf = (page: Page, subject: string) =>
  page.getByRole('row').filter({ has: page.locator('.lead', { hasText: subject }) });
export const buttonOf = (page: Page, subject: string) =>
  rowOf(page, subject).getByRole('button', { name: /^Pivot menu for Message/ });
export const menuOf = (page: Page) => page.locator('[popover]');

export async function begin(page: Page, subject: string, act = 'Release') {
  await buttonOf(page, subject).click();
  await menuOf(page)
    .getByRole('button', { name: `${act} from quarantine` })
    .click();
  return page.locator('dialog');
}

export async function confirm(page: Page, act = 'Release') {
  await page.getByLabel('Reason').fill('why');
  await page.locator('dialog').getByRole('button', { name: act }).click();
}
