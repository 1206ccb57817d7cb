/*
 * What surrounds the tests against the mock. tests/web/run passes a function that loads their files.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { after, describe } from 'node:test';
import { stage } from './harness';

export function suite(loadTests: () => void): void {
  describe('the page', () => {
    after(() => stage.close());
    loadTests();
  });
}
