/*
 * What axe finds on a page, by WCAG A and AA.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import type { Page } from 'playwright-core';
import { atRest } from './hands';

const axe = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');

interface Found {
  violations: { id: string; nodes: { target: unknown[]; failureSummary: string }[] }[];
}

/* Evaluated over the debugger's protocol: the page's policy does not let a script in. */
export async function findings(page: Page): Promise<string[]> {
  await atRest(page);
  await page.evaluate(axe);
  const { violations } = (await page.evaluate(
    "axe.run(document, { runOnly: ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa'], resultTypes: ['violations'] })",
  )) as Found;
  return violations.flatMap(({ id, nodes }) =>
    nodes.map(node => `${id} ${node.target.join(' ')}: ${node.failureSummary}`),
  );
}
