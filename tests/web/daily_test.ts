/*
 * The daily work: who is affected, why a message was stopped, quarantines, and handling a case.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { anyOfLines, narrowed, queryOfText } from '../../client/web/page/src/pages/search_key';
import type { StoredRecord } from '../../client/web/page/src/wire/types';
import { hands } from './hands';
import { stage } from './harness';
import { addRequests, wave } from './mock/mail';
import { sketch } from './mock/sketch';

for (const { name: by, press } of hands) {
  test(`a quarantine opens its messages, which say why they are held, by ${by}`, async () => {
    await stage.visit({ who: 'helpdesk', at: 'quarantines' }, async page => {
      const link = page.getByRole('row', { name: /^Policy/ }).getByRole('link');
      const count = await link.textContent();
      await press(link);
      await page.getByText(`${count} found, newest first`).waitFor();
      await press(page.locator('a.row-link').first());
      await page.getByText(/^Held for \S+ in the quarantine “Policy”: the filter “Hold_Files” matched\.$/).waitFor();
    });
  });
}

test('blocking an own domain needs a tick, and what is blocked says so', async () => {
  await stage.visit({ who: 'admin', at: 'system/domains' }, async page => {
    await page.getByRole('button', { name: 'Set domains' }).click();
    await page.getByLabel('Domains, separated by spaces').fill(`mail.${wave.domain}`);
    await page.keyboard.press('Enter');
    await page.getByRole('listitem').getByText(`mail.${wave.domain}`).waitFor();
    await page.getByRole('link', { name: 'Cases' }).click();
    await page
      .getByRole('link', { name: /Invoice phishing/ })
      .first()
      .click();
    const pivot = page.getByRole('main').getByRole('button', { name: `Pivot menu for ${wave.domain}`, exact: true });
    await pivot.click();
    await page.getByRole('button', { name: /Block this domain/ }).click();
    await page.getByText(`mail.${wave.domain} is your own domain.`).waitFor();
    await page.getByLabel('Reason').fill('a test');
    const block = page.getByRole('button', { name: 'Block this domain', exact: true });
    await block.click();
    await page.getByLabel('Act on my own domain').check();
    assert.equal(stage.mock.world.actions.length, 0);
    await block.click();
    await page.getByRole('cell', { name: /Umbrella: Block this domain – completed/ }).waitFor();
    await pivot.click();
    await page.getByText(/^Already done: “Umbrella: Block this domain”/).waitFor();
  });
});

test('a case and the pivot menu count mail and web requests apart, and the list names the proxy', async () => {
  await stage.visit({ who: 'analyst', at: 'cases' }, async page => {
    const { mail, cases, appliances } = stage.mock.world;
    const observable = { type: 'domain', value: 'games.example' };
    mail.at(-1)?.record.observables?.push(observable);
    addRequests(mail, appliances[1]?.serial ?? '', 'ann');
    cases[0]?.observables.push(sketch({ ...observable, by: 'analyst', at: null }));
    await page
      .getByRole('link', { name: /Invoice phishing/ })
      .first()
      .click();
    const row = page.getByRole('row', { name: /games\.example/ });
    await row.getByRole('link', { name: '1', exact: true }).waitFor();
    await row.getByRole('img', { name: 'messages per 24 hours, last 7 days: 0, 0, 0, 0, 0, 0, 1' }).waitFor();
    await row.getByRole('img', { name: 'web requests per 24 hours, last 7 days: 0, 0, 0, 0, 0, 0, 3' }).waitFor();
    await row.getByRole('button', { name: 'Pivot menu for games.example' }).click();
    await page.getByRole('button', { name: 'Show 1 message and 3 web requests' }).waitFor();
    await page.getByRole('button', { name: /Umbrella: Block this domain/ }).click();
    await page.getByText(/^Seen in 1 message in the last 24 hours.* Also seen in 3 web requests\.$/).waitFor();
    await page.keyboard.press('Escape');
    await row.getByRole('link', { name: 'Web 3' }).click();
    await page.getByText('3 found, newest first').waitFor();
    await page.locator('a.row-link').first().click();
    await page.getByRole('heading', { name: 'wsa1.corp.test' }).waitFor();
  });
});

test('a bar of the chart opens as many messages as it says', async () => {
  await stage.visit({ who: 'analyst' }, async page => {
    const bar = page.locator('g.opens', { has: page.locator('.f-threat') }).last();
    const count = /Threats (\d+)/.exec((await bar.locator('title').textContent()) ?? '')?.[1];
    await bar.locator('.f-threat').click();
    await page.getByText(`${count} found, newest first`, { exact: true }).waitFor();
  });
});

test('since: and until: become the period, in days of the browser', () => {
  const now = new Date(2026, 2, 31, 12).getTime();
  const day = (date: number) => new Date(2026, 2, date).toISOString();
  const period = { from: day(30), until: day(31) };
  assert.deepEqual(queryOfText('since:yesterday to:ann until:yesterday', now), { q: 'to:ann', ...period });
  assert.deepEqual(queryOfText('since:today until:yesterday', now), { q: 'since:today until:yesterday' });
  assert.deepEqual(queryOfText('until:2026-03-30 since:2026-03-30', now), { q: '', ...period });
  assert.equal(queryOfText('until:2026-03-30T08:00:00Z', now).until, '2026-03-30T08:00:00.000Z');
  assert.equal(queryOfText('since:2h', now).from, new Date(now - 7_200_000).toISOString());
  for (const q of ['subject:"a since:2h b"', '"since:2h"', 'not since:2h', '-since:2h', 'since:2026-02-30']) {
    assert.deepEqual(queryOfText(q, now), { q });
  }
});

test('a pasted list asks for any of its values', () => {
  assert.equal(anyOfLines('to:a@x.test\nb@x.test\nsince:7d'), 'to:a@x.test or b@x.test since:7d');
  assert.equal(
    anyOfLines('a[.]example\r\n\n 192.0.2.7\nhttps://b.example/\n'),
    'a[.]example or 192.0.2.7 or https://b.example/',
  );
  assert.equal(
    anyOfLines('Ann Lee <a@x.test>\n"new invoice"\nsince:7d\n-to:bob'),
    'a@x.test or "new invoice" since:7d -to:bob',
  );
  for (const text of ['a.example', 'your new\ninvoice', 'from:ann\nto:bob', 'a.pdf\nnot Ann <a@x.test>']) {
    assert.equal(anyOfLines(text), undefined);
  }
});

test('a row of a report keeps a search by the same key', () => {
  assert.deepEqual(narrowed({ recipient: 'ann', q: 'a.pdf' }, { recipient: 'bob', class: 'spam' }), {
    recipient: 'ann',
    class: 'spam',
    q: 'to:bob a.pdf',
  });
});

test('the time menu has yesterday and last month', async () => {
  await stage.visit({ who: 'analyst', at: 'reports' }, async page => {
    for (const name of ['Yesterday', 'Last month']) {
      await page.getByRole('button', { name: /^Time / }).click();
      await page.getByRole('menuitemradio', { name }).click();
      await page.getByRole('button', { name: `Time ${name}` }).waitFor();
    }
    const ends = await page.evaluate(() => {
      const query = new URLSearchParams(location.hash.split('?')[1]);
      const [from, until] = ['from', 'until'].map(name => new Date(query.get(name) ?? '')) as [Date, Date];
      const month = new Date(still.at).getMonth();
      return [
        from.getDate(),
        from.getHours(),
        until.getDate(),
        (month - from.getMonth() + 12) % 12,
        until.getMonth() - month,
      ];
    });
    assert.deepEqual(ends, [1, 0, 1, 1, 0]);
  });
});

test('a report whose search the node ignores shows no numbers', async () => {
  await stage.visit(
    { who: 'analyst', state: 'reports ignore searches', at: 'reports/groups?q=verdict:spam' },
    async page => {
      await page.getByText('This node cannot yet apply a search to a report.').waitFor();
      assert.equal(await page.getByRole('row').count(), 0);
    },
  );
});

test('the first sentence says that a message was removed later, or expired', async () => {
  await stage.visit({ who: 'helpdesk' }, async page => {
    const [removed, expired] = stage.mock.world.mail.slice(-2).reverse() as [StoredRecord, StoredRecord];
    const recipients = ['ann@example.com'];
    removed.results = sketch([{ disposition: 'delivered', cause: 'removed', recipients }]);
    expired.results = sketch([{ disposition: 'dropped', cause: 'expired', quarantine: 'Policy', recipients }]);
    const outcomes = [{ recipient: 'gone@example.com', disposition: 'rejected' }];
    Object.assign(removed.record, { recipients, recipient_count: 1, outcomes });
    await page.reload();
    await page.getByRole('row', { name: 'removed later' }).getByText('+1', { exact: true }).waitFor();
    await page.getByRole('row', { name: 'removed later' }).getByRole('link').click();
    await page.getByText('Delivered to ann@example.com, then removed from the mailbox.').waitFor();
    await page.locator('a.row-link').nth(1).click();
    await page.getByText('Held for ann@example.com in the quarantine “Policy”, then expired.').waitFor();
  });
});

test('a rewritten original is folded into its copy, unless it has a finding of its own', async () => {
  await stage.visit({ who: 'helpdesk' }, async page => {
    const { mail } = stage.mock.world;
    const model = mail.find(one => one.class === 'clean') as StoredRecord;
    const add = (mid: number, relation: string, other: number, kind: 'clean' | 'threat') => {
      const disposition = relation.endsWith('_from') ? 'delivered' : 'split';
      const record = { ...model.record, mid, subject: 'Twice', disposition, relations: [{ relation, mid: other }] };
      mail.push(sketch({ ...model, sequence: mail.length + 1, class: kind, record }));
    };
    add(10, 'rewritten_as', 11, 'clean');
    add(11, 'rewritten_from', 10, 'clean');
    add(20, 'rewritten_as', 21, 'threat');
    add(21, 'rewritten_from', 20, 'clean');
    add(30, 'split_into', 31, 'clean');
    add(31, 'split_from', 30, 'clean');
    await page.getByLabel('Search messages').fill('Twice');
    await page.keyboard.press('Enter');
    await page.getByText('4 found, newest first', { exact: true }).waitFor();
    assert.equal(stage.calls('records.search').at(-1)?.hide_browsing, true);
    await page.locator('a.row-link').last().click();
    await page.getByRole('link', { name: 'MID 10' }).click();
    await page.getByRole('cell', { name: 'rewritten' }).waitFor();
    await page.getByText('1 found, newest first', { exact: true }).waitFor();
  });
});
