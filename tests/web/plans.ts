/*
 * Other answers of case.plan than the mock's own.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import type { Page } from 'playwright-core';
import type { WavePlan } from '../../client/web/page/src/wire/types';

/* `change` gives the fields that the next plan has instead. */
export async function changePlan(page: Page, change: (plan: WavePlan) => object): Promise<void> {
  await page.route(
    '**/call/case.plan',
    async route => {
      const response = await route.fetch();
      const plan = await response.json();
      await route.fulfill({ response, json: { ...plan, ...change(plan) } });
    },
    { times: 1 },
  );
}
