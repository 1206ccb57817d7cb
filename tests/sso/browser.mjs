/*
 * Users sign in through the proxy: browser.mjs URL ENCODING [PICTURE]
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { chromium } from 'playwright-core';

const [url, encoding, picture] = process.argv.slice(2);
const browser = await chromium.launch({
  executablePath: process.env.CHROMIUM ?? '/usr/bin/chromium-headless-shell',
  /* The provider's pages name a font on the internet. */
  args: ['--no-sandbox', '--no-proxy-server', '--host-resolver-rules=MAP localhost 127.0.0.1, MAP * ~NOTFOUND'],
});

async function signIn(name) {
  const page = await (await browser.newContext({ ignoreHTTPSErrors: true, locale: 'en' })).newPage();
  page.setDefaultTimeout(120_000);
  await page.goto(url);
  await page.fill('[name=login]', name);
  await page.fill('[name=password]', 'any');
  await page.click('[type=submit]');
  await page.getByRole('button', { name: 'Continue' }).click();
  return page;
}

/* Whose session a request has that claims to be of an operator. */
const forge = page =>
  page.evaluate(async () => {
    const headers = { 'X-Forwarded-User': 'otto', 'X-Forwarded-Groups': 'soc', 'X-Forwarded-For': '192.0.2.66' };
    const answer = await fetch('/api/v1/session', { headers });
    const { name, role } = await answer.json();
    return [answer.status, name, role];
  });

async function withUtf8() {
  const hana = await signIn('hana');
  await hana.getByLabel('From', { exact: true }).fill('ann@example.org');
  await hana.keyboard.press('Enter');
  await hana.getByText('accepts no mail (5.1.1)').waitFor();
  assert.equal(await hana.locator('.desk-message').count(), 4);
  assert.doesNotMatch(await hana.content(), /zebra/);
  assert.deepEqual(await forge(hana), [200, 'hana', 'helpdesk']);
  if (picture) {
    await hana.screenshot({ path: picture });
  }
  /* When Apache's session ends, the page signs in again only when it is told to. */
  await hana.context().clearCookies({ name: 'mod_auth_openidc_session' });
  await hana.keyboard.press('Enter');
  const again = hana.getByRole('dialog').getByRole('button', { name: 'Sign in' });
  await Promise.all([hana.waitForEvent('load'), again.click()]);
  await hana.getByLabel('From', { exact: true }).waitFor();
  await hana.goto(new URL('/help', url).href);
  await hana.getByRole('searchbox').fill('release');
  await hana.locator('.results a').first().waitFor();

  const otto = await signIn('otto');
  await otto.getByRole('link', { name: 'Reports' }).waitFor();
  const created = await otto.evaluate(async () => {
    const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{"title":"t"}' };
    return (await fetch('/api/v1/call/case.new', request)).status;
  });
  assert.equal(created, 200);

  const stranger = await signIn('stranger');
  await stranger.waitForURL(`${url}**`);
  assert.deepEqual(await forge(stranger), [401, 'web_sign_in_first', undefined]);
  await stranger.locator('main.sign').waitFor();
  /* Apache drops the headers that Connection names. Without the secret, the request would count as local. */
  const metrics = await stranger.request.get(`${url}metrics`, { headers: { Connection: 'X-Muster-Proxy-Secret' } });
  assert.equal(metrics.status(), 403);

  const tanaka = await signIn('田中');
  await tanaka.getByRole('link', { name: 'Reports' }).waitFor();
  assert.deepEqual(await forge(tanaka), [200, '田中', 'viewer']);
  await tanaka.getByText('田中').click();
  await tanaka.getByText('Sign out').click();
  await tanaka.waitForURL('**/session/end?**');
  const after = await tanaka.request.get(`${url}api/v1/session`, { headers: { Accept: 'application/json' } });
  assert.equal(after.status(), 401);
}

async function withLatin1() {
  await (await signIn('hana')).getByLabel('From', { exact: true }).waitFor();
  await (await signIn('otto')).getByText('OIDCPassClaimsAs environment none').waitFor();
  await (await signIn('田中')).getByText('OIDCPassClaimsAs environment none').waitFor();
}

try {
  await (encoding === 'latin1' ? withLatin1() : withUtf8());
} finally {
  await browser.close();
}
