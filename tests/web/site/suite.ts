/*
 * All tests against a real node, one after another in one process and one browser.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { after, beforeEach, describe } from 'node:test';
import { site } from './site';

describe('on a real node', () => {
  beforeEach(() => site.prepare());
  after(() => site.close());
  require('./messages_test');
  require('./search_box_test');
  require('./composition_test');
  require('./retention_test');
  require('./alerts_test');
  require('./helpdesk_test');
  require('./overview_test');
  require('./reports_test');
  require('./waiting_test');
  require('./system_test');
  require('./daily_test');
  require('./pivot_test');
  require('./held_test');
  require('./first_steps_test');
  require('./people_test');
  require('./backup_test');
  require('./manual_test');
  require('./axe_test');
  require('./cloud_test');
  require('./triage_test');
  require('./contain_test');
  require('./remedy_test');
  require('./casebook_test');
  require('./views_test');
  require('./safeguards_test');
});
