/*
 * The mock server for development: tests/web/run --mock [STATE], then a browser.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { Mock } from './server';

const [dist = '', state = 'full', port = '8480'] = process.argv.slice(2);
const mock = new Mock(dist);
mock.beginHeartbeats();
mock.reset(state, 40_000);
const address = await mock.listen(Number(port));
console.log(`${address}  state "${state}"; names admin, analyst, helpdesk; password "correct horse"`);
setInterval(() => {
  const { export: balance } = mock.world.status;
  if (balance.state === 'sending') {
    balance.produced += 90;
    balance.delivered += 90;
    balance.delivered_at = new Date().toISOString();
    mock.moved('export');
  }
}, 1000);
