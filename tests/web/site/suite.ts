/*
 * What surrounds the tests against a real node. tests/web/run passes a function that loads their files.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { after, beforeEach, describe } from 'node:test';
import { site } from './site';

export function suite(loadTests: () => void): void {
  describe('on a real node', () => {
    beforeEach(() => site.prepare());
    after(() => site.close());
    loadTests();
  });
}
