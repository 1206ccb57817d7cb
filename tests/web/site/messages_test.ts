/*
 * Messages: its two tabs, what an open message says, and its release.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Locator, Page } from 'playwright-core';
import { until } from '../browser';
import { atRest, hands } from '../hands';
import { submitMail } from './desk';
import { countOf } from './figures';
import { site } from './site';

const visit = (query: string, work: (page: Page) => Promise<void>, width = 1440) =>
  site.visit({ who: 'analyst', at: `messages?${query}`, width }, work);
const openFirst = (page: Page) => page.locator('a.row-link').first().click();
const tab = (page: Page, name: string) => page.locator('.tabs').getByRole('link', { name, exact: true });
const heading = (page: Page, name: string) => page.getByRole('columnheader', { name, exact: true });

async function count(where: string): Promise<string> {
  const n = await countOf(where);
  assert.ok(n);
  return n.toLocaleString('en');
}

const connects = (icid: number, host: string) =>
  `New SMTP ICID ${icid} interface Data (192.0.2.10) address 203.0.113.9 reverse dns host ${host} verified yes`;
const envelope = (mid: number, icid: number) => [
  `MID ${mid} ICID ${icid} From: <mia@partner.test>`,
  `MID ${mid} ICID ${icid} RID 0 To: <qroth@corp.test>`,
];
const arrives = (mid: number, ...more: string[]) => [
  connects(mid, 'mx.partner.test'),
  `Start MID ${mid} ICID ${mid}`,
  ...envelope(mid, mid),
  ...["Subject 'Twice'", 'ready 5120 bytes from <mia@partner.test>', ...more].map(line => `MID ${mid} ${line}`),
];
const ends = (mid: number) => `Message finished MID ${mid} done`;
const leaves = (mid: number) => [`Message done DCID ${mid} MID ${mid} to RID [0]`, ends(mid)];

async function feed(...lines: (string | string[])[]): Promise<void> {
  await site.willChange();
  await site.feed(
    lines
      .flat()
      .map(line => `Thu Dec 17 01:00:00 2026 Info: ${line}\n`)
      .join(''),
    '--serial',
    'T',
  );
}

test('messages: mail comes first, and web requests have their own tab and columns', async () => {
  const [mail, web] = [await count("counts AND kind != 'request'"), await count("kind = 'request'")];
  await visit('', async page => {
    await tab(page, `Mail ${mail}`).waitFor();
    await heading(page, 'Subject').waitFor();
    assert.doesNotMatch(await page.locator('tbody').innerText(), /allowed|blocked/);
    await tab(page, `Web requests ${web}`).click();
    await heading(page, 'URL').waitFor();
    assert.doesNotMatch(await page.locator('table').innerText(), /Subject|delivered/);
    await tab(page, `Mail ${mail}`).click();
    await heading(page, 'Subject').waitFor();
  });
});

test('messages: a link hides no matches of the other tab', async () => {
  const web = await count(
    "kind = 'request' AND id IN (SELECT record FROM facts WHERE value LIKE '%pay-roll.example%')",
  );
  await visit('parent_domain=pay-roll.example', async page => {
    await heading(page, 'Subject').waitFor();
    await tab(page, `Web requests ${web}`).click();
    await page.getByText(`${web} found, newest first`, { exact: true }).waitFor();
  });
  for (const query of ['q=class:web', 'class=web', 'q=pay-roll.example class:web']) {
    await visit(query, async page => {
      await heading(page, 'URL').waitFor();
      await tab(page, 'Mail 0').click();
      await page.getByText('No matching messages.').waitFor();
    });
  }
});

test('messages: on a phone a row has two lines, with subject, outcome, sender and recipient', async () => {
  await visit(
    'q=pay-roll.example',
    async page => {
      await page.locator('tbody').waitFor();
      const lines = await page
        .locator('tbody tr:first-child td:visible')
        .evaluateAll(cells =>
          cells.map(cell =>
            Math.floor(
              (cell.getBoundingClientRect().top - (cell.parentElement?.getBoundingClientRect().top ?? 0)) / 24,
            ),
          ),
        );
      assert.deepEqual(lines, [1, 1, 1, 0, 0]);
    },
    390,
  );
});

test('messages: one says in plain words what happened, and keeps the words of the log', async () => {
  const clean = ['using engine: CASE spam negative', 'antivirus negative'];
  const held = 'quarantined to "Policy" (content filter:Macros)';
  await feed(
    arrives(1, ...clean, "attachment 'a.docm'", 'AMP file reputation verdict : UNKNOWN', held),
    ends(1),
    arrives(2),
    "Delayed: DCID 2 MID 2 to RID 0 - 4.1.0 - Unknown address error ('451', ['4.7.1 Greylisted']) []",
    arrives(3, ...clean, 'AMP file reputation verdict : MALWARE'),
    leaves(3),
    arrives(4, held, 'deleted from quarantine "Policy" (expired) t=9', 'deleted from all quarantines'),
    ends(4),
    arrives(5, held, 'released from quarantine "Policy" (manual) t=9', 'released from all quarantines'),
    leaves(5),
  );
  for (const [mid, says, logged] of [
    [
      1,
      'No spam or virus found. The attachment is unknown to the malware scanner. Held for qroth@corp.test in the quarantine “Policy”: the filter “Macros” matched.',
      'CASE spam negative',
    ],
    [2, "Delayed for qroth@corp.test: the recipient's server asked us to try again later.", '4.7.1 Greylisted'],
    [3, 'Flagged: malware. Delivered to qroth@corp.test.', 'verdict : MALWARE'],
    [4, 'Held for qroth@corp.test in the quarantine “Policy”, then expired.', '(expired)'],
    [5, 'Delivered to qroth@corp.test: it was released from a quarantine (Policy).', '"Policy" (manual)'],
  ] as const) {
    await visit(`mid=${mid}&serial=T`, async page => {
      await openFirst(page);
      await page.locator('.answer').waitFor();
      assert.equal((await page.locator('.answer p').allInnerTexts()).join(' '), says);
      /* Only a delay has its answer in the timeline. */
      assert.equal((await page.locator('.one').innerText()).includes(logged), mid === 2);
      await page.getByText('Details from the log').click();
      await page.getByText(logged).first().waitFor();
    });
  }
});

test('messages: one that was removed from its mailbox says so, and counts its rejected recipient', async () => {
  await feed(
    arrives(1, 'ICID 1 To: <gone@corp.test> Rejected by LDAPACCEPT'),
    leaves(1),
    "Message 1 was processed with 'Delete' remedial action for recipient 'qroth@corp.test' in batch 'a'. Remediation status: Remediated.",
  );
  await visit('mid=1&serial=T', async page => {
    await page.getByRole('row', { name: 'removed later' }).getByText('+1', { exact: true }).waitFor();
    await openFirst(page);
    await page.getByText('Delivered to qroth@corp.test, then removed from the mailbox.').waitFor();
  });
});

test('messages: one whose attachment was stripped says so', async () => {
  await feed(arrives(1), "MID 1 rewritten to MID 2 by drop-attachments-by-name filter 'Macros'", leaves(2));
  await visit('mid=2&serial=T', async page => {
    await openFirst(page);
    await page.getByText('The gateway removed one or more attachments.').waitFor();
  });
});

test('messages: in Japanese the verdicts are worded, and the labels fit', async () => {
  await site.willChange();
  await submitMail(1, {
    serial: 'T',
    from: 'ann@example.com',
    verdicts: ['anti-virus: NEGATIVE', 'URL https://a.example/ has reputation -7.5'],
  });
  await site.visit({ at: 'messages?mid=1&serial=T', language: 'ja', width: 1280 }, async page => {
    await page.getByRole('columnheader', { name: '時刻 (ドイツ時間)' }).waitFor();
    await page.locator('a.row-link').first().click();
    await page.getByText('ログの詳細').click();
    await page.getByText('ウイルス対策: 検出なし').waitFor();
    await page.getByText('URL https://a.example/ のレピュテーション: -7.5').waitFor();
    const lines = await page.getByText('エンベロープ送信者').evaluate(label => {
      const range = document.createRange();
      range.selectNodeContents(label);
      return new Set([...range.getClientRects()].map(box => box.top)).size;
    });
    assert.equal(lines, 1);
  });
});

test('messages: a rewritten original is folded into its copy, unless it has a finding of its own', async () => {
  await feed(
    arrives(10, "rewritten to MID 11 by add-heading filter 'External'"),
    ends(10),
    leaves(11),
    arrives(20, 'rewritten to MID 21 by antivirus', "antivirus positive 'EICAR'"),
    ends(20),
    leaves(21),
    arrives(30, 'was split creating MID 31 due to a per-recipient policy Staff in the inbound table'),
    envelope(31, 0),
    ends(30),
    leaves(31),
  );
  await visit('q=Twice', async page => {
    await page.getByText('4 found, newest first', { exact: true }).waitFor();
    assert.equal(site.calls('records.search').at(-1)?.hide_browsing, true);
  });
  await visit('mid=11', async page => {
    await openFirst(page);
    await page.getByRole('link', { name: 'MID 10' }).click();
    await page.getByRole('cell', { name: 'rewritten' }).waitFor();
    await page.getByText('1 found, newest first', { exact: true }).waitFor();
  });
});

test('messages: an open message leads to the one that a gateway made it from, or got it from', async () => {
  const relations = (relation: string, more: object) => [{ relation, mid: 1, ...more }];
  await site.willChange();
  await submitMail(1, { serial: 'T', subject: 'The original' });
  await submitMail(2, { serial: 'T', relations: relations('generated_from', { reason: "by bcc filter 'Journal'" }) });
  await submitMail(3, { serial: 'U', relations: relations('handed_by', { serial: 'T' }) });
  for (const [query, said] of [
    ['mid=2&serial=T', /Generated from\s+MID 1 by bcc filter 'Journal'/],
    ['mid=3&serial=U', /Passed on from\s+MID 1/],
  ] as const) {
    await visit(query, async page => {
      await openFirst(page);
      assert.match(await page.locator('.one dl').first().innerText(), said);
      await page.getByRole('link', { name: 'MID 1', exact: true }).click();
      await page.getByRole('cell', { name: 'The original' }).waitFor();
    });
  }
});

test('messages: a name, a near miss and a rejected connection lead on', async () => {
  await feed(
    arrives(1),
    leaves(1),
    connects(7, 'mx.blocked.test'),
    'ICID 7 REJECT SG BLOCKED_LIST match sbrs[-10:-3] SBRS -9.0',
    'ICID 7 close',
  );
  for (const [q, name, cell] of [
    ['Quinn Roth', /^qroth.* 1 message/, 'qroth@corp.test'],
    ['to:qruth@corp.test', 'qroth@corp.test 1 message', 'qroth@corp.test'],
    ['from:@blocked.test', '1 connection from blocked.test was rejected', '203.0.113.9'],
  ] as const) {
    await visit(
      `q=${q}&serial=T`,
      async page => {
        await page.getByRole('link', { name }).first().click();
        await openFirst(page);
        await page.locator('.one').waitFor();
        await page.getByRole('cell', { name: cell }).waitFor();
      },
      1300,
    );
  }
});

test('messages: deleted records are mentioned only where the answer needs them', async () => {
  await site.willChange();
  await site.muster(['retention', 'set', 'web', '10', '--yes']);
  await until('requests are deleted', async () =>
    JSON.stringify(await site.call('records.search', { since_ms: 1, limit: 1 })).includes('web_deleted'),
  );
  for (const [query, notes] of [
    ['last=720', 0],
    ['last=720&direction=web', 1],
    ['last=24&direction=web', 0],
    ['direction=web', 0],
  ] as const) {
    await visit(query, async page => {
      await page.locator('tbody').waitFor();
      await atRest(page);
      assert.equal(await page.getByText('muster has deleted').count(), notes, query);
    });
  }
  await visit('q=class:incoming&last=720&view=affected', async page => {
    await page.getByText(/^muster has deleted web requests from before .*\d/).waitFor();
    await page.getByRole('link', { name: 'Cases' }).click();
    await page.getByText(/has deleted/).waitFor({ state: 'detached' });
  });
});

test('messages: a class finds web requests on their tab', async () => {
  await visit('q=class:threat&direction=web', async page => {
    await tab(page, `Web requests ${await count("kind = 'request' AND class = 'threat'")}`).waitFor();
  });
});

const HELD = 'q=pay-roll.example result:quarantined';

for (const { name: by, press, write } of hands) {
  test(`messages: held phishing has Delete in its row, and Release when it is open, by ${by}`, async () => {
    await site.willChange();
    const held = async () => (await site.appliance<{ quarantined: unknown[] }>('sma')).quarantined.length;
    for (const [place, name, notice] of [
      ['tbody', 'Delete', /^Deleted for /],
      ['.one', 'Release', /^Released to /],
    ] as const) {
      const before = await held();
      await visit(HELD, async page => {
        if (place === '.one') {
          await page.locator('a.row-link').last().click();
        }
        await press(page.locator(place).getByRole('button', { name }).first());
        await write(page.getByLabel('Reason'), 'asked for');
        if (name === 'Release') {
          await page.getByLabel('it is a false positive').check();
        }
        await press(page.locator('dialog').getByRole('button', { name }));
        await page.locator('.notice').getByText(notice).waitFor();
      });
      assert.equal(await held(), before - 1);
    }
  });
}

test('messages: a viewer is told who can release', async () => {
  await site.visit({ who: 'viewer', at: `messages?${HELD}` }, async page => {
    await page.locator('tbody').waitFor();
    assert.equal(await page.getByRole('button', { name: /^(Release|Delete)/ }).count(), 0);
    await openFirst(page);
    await page.getByText('needs the role Operator').waitFor();
  });
});

async function edges(target: Locator): Promise<[number, number]> {
  const box = await target.boundingBox();
  assert.ok(box);
  return [box.x, box.x + box.width];
}

test('messages: neither the casebook nor a pivot menu covers the open message', async () => {
  await site.visit({ who: 'analyst', at: `messages?${HELD}`, width: 1366 }, async page => {
    await page.locator('a.row-link').first().click();
    await page.locator('.launch').click();
    await page
      .locator('.one')
      .getByRole('button', { name: /^Pivot menu for .*pay-roll.example$/ })
      .last()
      .click();
    const [menu, message, casebook] = await Promise.all(
      ['.menu', '.one', '.casebook'].map(one => edges(page.locator(one))),
    );
    const all = [menu, message, casebook].flat() as number[];
    assert.deepEqual(
      all,
      [...all].sort((a, b) => a - b),
    );
    await page.setViewportSize({ width: 1200, height: 900 });
    assert.equal((await page.locator('main h1').boundingBox())?.height, 28, 'the heading has one line');
  });
});
