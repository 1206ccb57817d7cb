/*
 * What a case and the pivot menu know of a value: its mail, its verdict, and what was done about it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { atRest } from '../hands';
import { DOMAIN, HOST } from './campaign';
import { site } from './site';

async function makeCase(...more: { type: string; value: string }[]): Promise<void> {
  await site.willChange();
  await site.call('case.new', { title: 'Invoice phishing', observables: [{ type: 'domain', value: HOST }, ...more] });
}

test('pivot: blocking an own domain is refused, and what is blocked says so', async () => {
  await makeCase();
  await site.visit({ who: 'admin', at: 'system/domains' }, async page => {
    await page.getByRole('button', { name: 'Set domains' }).click();
    await page.getByLabel('Domains, separated by spaces').fill(`mail.${HOST}`);
    await page.getByLabel('Yes, make this change').check();
    await page.keyboard.press('Enter');
    await page.getByRole('listitem').getByText(`mail.${HOST}`).waitFor();
    await page.getByRole('link', { name: 'Cases' }).click();
    await page
      .getByRole('link', { name: /Invoice phishing/ })
      .first()
      .click();
    const pivot = page.getByRole('main').getByRole('button', { name: `Pivot menu for ${HOST}`, exact: true });
    await pivot.click();
    await page.getByRole('button', { name: /Block this domain/ }).click();
    await page.getByLabel('Reason').fill('a test');
    const block = page.getByRole('button', { name: 'Block this domain', exact: true });
    await block.click();
    await page.getByText(`mail.${HOST} is your own domain`).waitFor();
    await site.muster(['domain', 'set', 'other.example']);
    await block.click();
    await page.getByRole('cell', { name: /Umbrella: Block this domain – completed/ }).waitFor();
    await pivot.click();
    await page.getByText(/^Already done: “Umbrella: Block this domain”/).waitFor();
  });
});

test('pivot: a case and the pivot menu count mail and web requests apart', async () => {
  await makeCase();
  await site.visit({ who: 'analyst', at: 'cases/1' }, async page => {
    const row = page.getByRole('row', { name: HOST });
    await row.getByRole('link', { name: '9', exact: true }).waitFor();
    await row.getByRole('img', { name: 'messages per 24 hours, last 7 days: 0, 0, 0, 0, 0, 0, 9' }).waitFor();
    await row.getByRole('img', { name: 'web requests per 24 hours, last 7 days: 0, 0, 0, 0, 0, 0, 3' }).waitFor();
    await row.getByRole('button', { name: `Pivot menu for ${HOST}` }).click();
    await page.getByRole('button', { name: 'Show 9 messages and 3 web requests' }).waitFor();
    await page.getByRole('button', { name: /Umbrella: Block this domain/ }).click();
    await page.getByText(/^Seen in 9 messages in the last 24 hours.* Also seen in 3 web requests\.$/).waitFor();
    await page.keyboard.press('Escape');
    await row.getByRole('link', { name: 'Web 3' }).click();
    await page.getByText('3 found, newest first').waitFor();
    await page.locator('a.row-link').first().click();
    await page.getByRole('heading', { name: /^Web request on \w+-WEB[12]/ }).waitFor();
  });
});

test('pivot: only what was put on the blocklist can be taken off it', async () => {
  await makeCase();
  await site.visit({ who: 'analyst', at: 'cases/1' }, async page => {
    const open = async () => {
      await page
        .getByRole('button', { name: `Pivot menu for ${HOST}` })
        .first()
        .click();
      await page.getByRole('heading', { name: 'Gateways' }).waitFor();
      await atRest(page);
    };
    const listings = page.locator('.menu > h3:last-of-type ~ .it');
    await open();
    assert.equal(await listings.count(), 1);
    await listings.click();
    await page.getByLabel('Reason').fill('phishing');
    await page.keyboard.press('Enter');
    await page.getByText('Added to the blocklist').waitFor();
    await page.keyboard.press('Escape');
    await open();
    assert.equal(await listings.count(), 2);
  });
});

test('pivot: no verdict is asked for on a mail address in the casebook', async () => {
  await site.cloud('/modules', { verdicts: { [HOST]: [2] } });
  await makeCase({ type: 'email', value: 'eve@free.example' });
  await site.visit({ at: 'cases/1', who: 'analyst' }, async page => {
    await page.getByRole('button', { name: 'Set as current case' }).click();
    await page.getByText('your current case').waitFor();
    await page.getByRole('link', { name: 'Reports' }).click();
    await page.locator('.launch').click();
    await page.locator('.casebook').getByText('eve@free.example').waitFor();
    await page.locator('.casebook .v.malicious').first().waitFor();
    assert.doesNotMatch(JSON.stringify(site.calls('pivot.verdicts')), /eve@/);
  });
});

test('pivot: the pivot menu of a withheld value says so, and sends it only when told to', async () => {
  await site.willChange();
  await site.call('export.omit', { omitted: 'web-urls' });
  await site.visit({ at: `messages?q=${DOMAIN}` }, async page => {
    await page.locator('tbody tr a').first().click();
    const link = page.getByRole('button', { name: /^Pivot menu for http/ }).first();
    await link.scrollIntoViewIfNeeded();
    await page.getByTitle('verdicts are fetched only from the pivot menu').first().waitFor();
    assert.doesNotMatch(JSON.stringify(site.calls('pivot.verdicts')), /"url"/);
    await link.click();
    await page.getByText(/withholds this value from Cisco XDR \(web-urls\)/).waitFor();
    assert.equal(await page.getByRole('button', { name: 'Refresh verdict' }).count(), 0);
    assert.ok(site.calls('pivot.menu').every(params => params.unless_withheld));
    await page.getByRole('button', { name: 'Send it and look it up' }).press('Enter');
    await page.getByText('Talos Intelligence').first().waitFor();
  });
});

test('pivot: what others change is shown without a reload, and one tab holds the stream for all', async () => {
  await makeCase();
  await site.visit({ who: 'analyst', at: 'cases' }, async page => {
    await page.getByRole('link', { name: 'Invoice phishing' }).waitFor();
    const second = await page.context().newPage();
    const asked: string[] = [];
    second.on('request', request => asked.push(request.url()));
    await second.goto(page.url());
    await second.getByRole('link', { name: 'Invoice phishing' }).waitFor();
    await site.muster(['case', 'edit', '1', '--title', 'Parcels']);
    await page.getByRole('link', { name: 'Parcels' }).waitFor();
    await second.getByRole('link', { name: 'Parcels' }).waitFor();
    assert.doesNotMatch(asked.join(), /\/events/);
    await second.close();
  });
});
