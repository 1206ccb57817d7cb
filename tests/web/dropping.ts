/*
 * As if a file were dragged onto the page from outside the browser.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import type { Page } from 'playwright-core';

export async function dropFile(page: Page, text: string): Promise<void> {
  const dataTransfer = await page.evaluateHandle(content => {
    const transfer = new DataTransfer();
    transfer.items.add(new File([content], 'reported.eml'));
    return transfer;
  }, text);
  await page.dispatchEvent('main', 'dragover', { dataTransfer });
  await page.dispatchEvent('main', 'drop', { dataTransfer });
}
