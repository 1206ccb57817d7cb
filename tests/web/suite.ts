/*
 * All tests against the mock, one after another in one process and one browser.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { after, describe } from 'node:test';
import { stage } from './harness';

describe('the page', () => {
  after(() => stage.close());
  require('./units_test');
  require('./answers_test');
  require('./triage_test');
  require('./retention_test');
  require('./backup_test');
  require('./remedy_test');
  require('./held_test');
  require('./contain_test');
  require('./alerts_test');
  require('./entries_test');
  require('./japanese_test');
  require('./outcomes_test');
  require('./periods_test');
  require('./states_test');
  require('./hostile_test');
  require('./axe_test');
});
