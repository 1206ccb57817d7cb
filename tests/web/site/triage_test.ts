/*
 * Triage: every way to it, its choices, and who is affected.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import type { Page } from 'playwright-core';
import { dropFile } from '../dropping';
import { atRest, hands } from '../hands';
import { contain, DOMAIN, LINK, peopleOn, reportedMail, SENDER, SUBJECT, truePeople } from './campaign';
import { site } from './site';

const campaignOf = (page: Page) => page.getByRole('region', { name: 'Campaign of 9 messages' });

/* It is in mail of the last day, too, so using it widens the campaign. */
async function commonHost(): Promise<string> {
  const [first] = await site.truth<{ value: string }>(
    `SELECT value FROM facts JOIN records ON id = record WHERE facts.kind = 'link_host' AND direction = 'incoming'
     GROUP BY value HAVING max(at_ms) > ? ORDER BY count(*) DESC, value LIMIT 1`,
    Date.parse('2026-12-16T14:10Z'),
  );
  assert.ok(first);
  return first.value;
}

test('triage: an email dropped on any page shows its campaign and one table of people', async () => {
  await site.visit({ who: 'analyst', at: 'quarantines' }, async page => {
    await dropFile(page, reportedMail());
    await campaignOf(page).getByText('Matched by: envelope sender, link host').waitFor();
    assert.match(page.url(), /#\/triage$/);
    await page.getByText(/^Found by its Message-ID: Message \d+ on mx1$/).waitFor();
    await page.getByText('Recipients who clicked come first.').waitFor();
    assert.deepEqual(await peopleOn(page), await truePeople());
  });
});

test('triage: a gateway has the name of its login, as in containment', async () => {
  await site.visit({ who: 'analyst', at: 'triage' }, async page => {
    await dropFile(page, reportedMail().replace('wave0', 'wave1'));
    await page.getByText(/^Found by its Message-ID: Message \d+ on mx2$/).waitFor();
  });
});

for (const { name: by, press, write } of hands) {
  test(`triage: an email is chosen, and an indicator switched without sending it again, by ${by}`, async () => {
    await site.visit({ who: 'analyst', at: 'triage' }, async page => {
      const host = await commonHost();
      const chooser = page.waitForEvent('filechooser');
      let uploads = 0;
      await page.route('**/triage', route => {
        uploads += 1;
        return route.continue();
      });
      await press(page.getByRole('button', { name: 'Choose an email' }));
      await (await chooser).setFiles({
        name: 'a.eml',
        mimeType: 'message/rfc822',
        buffer: Buffer.from(reportedMail(`https://${host}/`)),
      });
      await campaignOf(page).waitFor();
      const footer = page.getByRole('checkbox', { name: `link host ${host}` });
      assert.equal(await footer.isChecked(), false);
      await footer.press('Space');
      await page.getByText('your choice').waitFor();
      assert.equal(await campaignOf(page).count(), 0);
      assert.ok(await footer.evaluate(box => box === document.activeElement));
      await press(page.getByRole('link', { name: /^Message \d+ on/ }));
      await page.getByRole('heading', { name: 'Messages' }).waitFor();
      await page.goBack();
      await atRest(page);
      assert.ok(await footer.isChecked(), 'Back returns to the choice');
      assert.deepEqual(site.calls('report.triage').at(-1)?.use, [`domain:${host}`]);
      assert.equal(uploads, 1);
    });
  });

  test(`triage: who is affected takes one paste and one press, by ${by}`, async () => {
    await site.visit({ who: 'viewer', at: 'cases' }, async page => {
      await write(page.getByLabel('Search messages'), LINK);
      await press(page.getByRole('button', { name: 'Who is affected?' }));
      await press(page.getByRole('region', { name: 'People' }).getByRole('button', { name: 'Export CSV' }));
      const people = await truePeople();
      assert.deepEqual(await peopleOn(page), people);
      const download = page.waitForEvent('download');
      await press(page.getByRole('menuitem', { name: 'Held in quarantine: 3' }));
      const file = readFileSync(await (await download).path(), 'utf8');
      assert.deepEqual(
        people.filter(([who = '']) => file.includes(who)),
        people.slice(-3),
      );
    });
  });
}

test('triage: the results of a search lead to who is affected, and say that nobody clicked', async () => {
  await site.visit({ who: 'viewer', at: 'messages?q=sender:dispatch@swift-cargo.example' }, async page => {
    await page.getByRole('button', { name: 'Who is affected?' }).click();
    await page.getByText('No clicks seen.').waitFor();
    assert.equal((await peopleOn(page)).length, 5);
  });
});

test('triage: a mail pasted into the search box or the casebook opens it', async () => {
  for (const key of ['/', 'c']) {
    await site.visit({ who: 'analyst', at: 'messages' }, async page => {
      await page.evaluate(text => navigator.clipboard.writeText(text), reportedMail());
      await page.keyboard.press(key);
      await atRest(page);
      await page.keyboard.press('Control+V');
      await campaignOf(page).waitFor();
      assert.equal(await page.getByLabel('Search messages').inputValue(), '');
      assert.deepEqual(site.calls('pivot.find'), []);
    });
  }
});

test('triage: the lists are saved as CSV, with the analyst’s choices', async () => {
  await site.visit({ who: 'analyst', at: `triage?q=${DOMAIN}` }, async page => {
    await page.getByRole('button', { name: /more unused/ }).click();
    await page.getByRole('checkbox', { name: 'IP address' }).check();
    await page.getByText('your choice').waitFor();
    const asked = page.waitForRequest('**/file/report/triage.csv');
    const download = page.waitForEvent('download');
    await page.getByRole('button', { name: 'Export CSV' }).click();
    assert.deepEqual((await asked).postDataJSON().use, ['ip:203.0.113.66']);
    assert.equal((await download).suggestedFilename(), 'triage.csv');
    const file = readFileSync(await (await download).path(), 'utf8');
    assert.deepEqual(
      (await truePeople('file')).filter(([who = '']) => !file.includes(who)),
      [],
    );
  });
});

test('triage: a stored message and a search lead to it', async () => {
  await site.visit({ who: 'analyst', at: `messages?sender=${SENDER}` }, async page => {
    await page.locator('a.row-link').first().click();
    await page.locator('.one header button.pivot').click();
    await page.getByRole('button', { name: 'Find its campaign' }).click();
    await campaignOf(page).waitFor();
  });
  await site.visit({ who: 'analyst', at: `triage?q=${DOMAIN}` }, page => campaignOf(page).waitFor());
  await site.visit({ who: 'analyst', at: 'triage?mid=1' }, page => page.getByText('No matching messages').waitFor());
});

test('triage: an indicator’s number opens as many messages, in the campaign’s period', async () => {
  await site.visit({ who: 'analyst', at: `triage?q=${DOMAIN}` }, async page => {
    const link = page.getByRole('listitem').filter({ hasText: SENDER }).getByRole('link');
    const count = Number.parseInt(await link.innerText(), 10);
    await link.click();
    await page.getByText(`${count} found, newest first`, { exact: true }).waitFor();
    assert.equal(await page.getByRole('button', { name: 'Time Any time' }).count(), 0);
  });
});

test('triage: a second report opens with its case, and what was done', async () => {
  await contain();
  await site.visit({ who: 'analyst', at: 'triage' }, async page => {
    await dropFile(page, reportedMail());
    const known = page.getByRole('region', { name: /^This email matches the search in case 1, opened .* by / });
    await known.getByText('Deleted 3 held copies').waitFor();
    assert.match((await known.getByRole('link', { name: SUBJECT }).getAttribute('href')) ?? '', /cases\/1$/);
  });
});
