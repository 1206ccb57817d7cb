/*
 * Triage: every way to it, its choices, and what it says when it cannot tell.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import type { Page } from 'playwright-core';
import { isMailSource } from '../../client/web/page/src/pages/search_key';
import type { Search } from '../../client/web/page/src/wire/types';
import { dropFile } from './dropping';
import { atRest, hands } from './hands';
import { stage } from './harness';
import { makeMail, wave } from './mock/mail';
import { FOOTER_HOST, reportedMail } from './mock/triage';

const mail = () => reportedMail(stage.mock.world);
const waveSize = () => stage.mock.world.mail.filter(one => one.record.sender?.endsWith(wave.domain)).length;
const waveOf = (page: Page, n = waveSize()) => page.getByRole('region', { name: `Wave of ${n} messages` });

test('triage: a mail is told from a search and from a list', () => {
  for (const text of [
    'Received: from a\r\nFrom: a@b.example\r\nSubject: x\r\n',
    'Look at this\n\n> Von: Ann\n> Gesendet: Montag\n> Betreff: x',
    '差出人: a@b.example\n宛先: b\n件名：x',
  ]) {
    assert.ok(isMailSource(text), text);
  }
  for (const text of ['from:ann\nto:bob\nsubject:x', 'From: Ann <a@b.example>', 'a.example\nb.example\nc.example']) {
    assert.ok(!isMailSource(text), text);
  }
});

test('triage: a gateway has the name of its entry, as in containment', async () => {
  await stage.visit({ who: 'analyst', at: 'quarantines' }, async page => {
    const { appliances, status } = stage.mock.world;
    const [first] = appliances;
    assert.ok(first);
    appliances.push(...status.members.map(({ name, serial }) => ({ ...first, name, serial, entry: 'edge' })));
    await page.reload();
    await page.getByRole('heading', { name: 'Quarantines' }).first().waitFor();
    await dropFile(page, mail());
    await page.getByText(/^Found by its Message-ID: Message \d+ on edge$/).waitFor();
  });
});

test('triage: a mail dropped on any page shows its wave and people, and stays out of the address', async () => {
  await stage.visit({ who: 'analyst', at: 'quarantines' }, async page => {
    await dropFile(page, mail());
    await waveOf(page).getByRole('cell', { name: 'envelope sender, link host' }).first().waitFor();
    assert.deepEqual(stage.mock.mails, [mail()]);
    assert.match(page.url(), /#\/triage$/);
    await page.getByText(/^Found by its Message-ID: Message \d+ on mx\d$/).waitFor();
    await page.getByText('Guess The logs begin less than a week earlier').waitFor();
    await page.getByText('familiar: 290 messages before').waitFor();
    await page.getByText('1 recipient, 1 other visitor').waitFor();
    const clicked = await page.getByRole('region', { name: 'Clicked, and reached the site' }).innerText();
    assert.match(clicked, /recipient’s name.*CORP.hr@AD.*Other visitors.*CORP.ann@AD only the wrapper/s);
    const replied = page.getByRole('region', { name: 'Replied' });
    await replied.getByRole('button', { name: 'Show more' }).click();
    await replied.getByText('office@example.com').waitFor();
    assert.equal(await replied.locator('tbody tr').count(), 2);
  });
});

for (const { name: by, press } of hands) {
  test(`triage: a mail is chosen, and a feature switched without sending it again, by ${by}`, async () => {
    await stage.visit({ who: 'analyst', at: 'triage' }, async page => {
      const chooser = page.waitForEvent('filechooser');
      await atRest(page);
      await press(page.getByRole('button', { name: 'Choose a mail' }));
      await (await chooser).setFiles({ name: 'a.eml', mimeType: 'message/rfc822', buffer: Buffer.from(mail()) });
      await waveOf(page).waitFor();
      const footer = page.getByRole('checkbox', { name: FOOTER_HOST });
      assert.equal(await footer.isChecked(), false);
      await footer.press('Space');
      await page.getByText('your choice').waitFor();
      assert.equal(await waveOf(page).count(), 0);
      assert.ok(await footer.evaluate(box => box === document.activeElement));
      await press(page.getByRole('link', { name: /^Message \d+ on/ }));
      await page.getByText('1 found').waitFor();
      await page.goBack();
      await atRest(page);
      assert.ok(await footer.isChecked(), 'Back returns to the choice');
      assert.deepEqual(stage.calls('report.triage').at(-1)?.use, [`domain:${FOOTER_HOST}`]);
      assert.equal(stage.mock.mails.length, 1);
    });
  });
}

test('triage: a mail pasted into the search box or the casebook opens it', async () => {
  for (const key of ['/', 'c']) {
    await stage.visit({ who: 'analyst', at: 'messages' }, async page => {
      await page.evaluate(text => navigator.clipboard.writeText(text), mail());
      await page.keyboard.press(key);
      await atRest(page);
      await page.keyboard.press('Control+V');
      await waveOf(page).waitFor();
      assert.equal(await page.getByLabel('Search messages').inputValue(), '');
      assert.deepEqual(stage.calls('pivot.find'), []);
    });
  }
});

test('triage: the lists are saved as CSV, with the analyst’s choices', async () => {
  await stage.visit({ who: 'analyst', at: `triage?q=${wave.domain}` }, async page => {
    await page.getByRole('checkbox', { name: FOOTER_HOST }).check();
    await page.getByText('your choice').waitFor();
    const asked = page.waitForRequest('**/file/report/triage.csv');
    const download = page.waitForEvent('download');
    await page.getByRole('button', { name: 'Export CSV' }).click();
    assert.deepEqual((await asked).postDataJSON().use, [`domain:${FOOTER_HOST}`]);
    assert.equal((await download).suggestedFilename(), 'triage.csv');
    assert.equal(readFileSync(await (await download).path(), 'utf8'), 'value,messages\n');
  });
});

test('triage: a stored message and a search lead to it', async () => {
  await stage.visit({ who: 'analyst', at: `messages?domain=${wave.domain}` }, async page => {
    await page.locator('a.row-link').first().click();
    await page.locator('.one header button.pivot').click();
    await page.getByRole('button', { name: 'Find its wave' }).click();
    await waveOf(page).waitFor();
  });
  await stage.visit({ who: 'analyst', at: `triage?q=${wave.domain}` }, page => waveOf(page).waitFor());
  await stage.visit({ who: 'analyst', at: 'triage?mid=1' }, page => page.getByText('No matching messages').waitFor());
});

test('triage: it begins neither with a forward, nor with another message of the same MID', async () => {
  await stage.visit({ who: 'analyst' }, async page => {
    const { mail } = stage.mock.world;
    const first = mail.find(one => one.record.sender?.endsWith(wave.domain));
    assert.ok(first);
    const add = (subject: string, direction: string, mid: number, minutes: number) => {
      const start = new Date(Date.parse(first.record.start ?? '') + minutes * 60_000).toISOString();
      const record = { ...first.record, sender: 'x@again.example', subject, direction, mid, start, last: start };
      mail.push({ ...first, sequence: mail.length + 1, record });
    };
    add('Original', 'incoming', 7, 0);
    add('After a reset', 'incoming', 7, 1);
    add('Forward', 'outgoing', 8, 2);
    const open = (to: string) => page.evaluate(hash => location.assign(hash), to);
    const subjectAfter = async (step: () => Promise<void>) => {
      const [request] = await Promise.all([page.waitForRequest(/report.triage/), step()]);
      return /"subject":"(.*?)"/.exec(request.postData() ?? '')?.[1];
    };
    assert.equal(await subjectAfter(() => open('#/triage?sender=x@again.example')), 'Original');
    await open('#/triage?mid=8');
    await page.getByText('This is outgoing mail').waitFor();
    await open('#/messages?mid=7');
    await page
      .getByRole('row', { name: /After a reset/ })
      .locator('a.row-link')
      .click();
    await page.locator('.one header button.pivot').click();
    assert.equal(
      await subjectAfter(() => page.getByRole('button', { name: 'Find its wave' }).click()),
      'After a reset',
    );
  });
});

test('triage: a second report opens with its case, and what was done', async () => {
  await stage.visit({ who: 'analyst' }, async page => {
    const summary = [{ text: 'Deleted 3 held copies' }];
    const contained = { case: '7', title: '<b>Payslip', by: 'ann', at: '2026-05-03T08:30:00Z', summary };
    await page.route('**/triage', async route => {
      const response = await route.fetch();
      await route.fulfill({ response, json: { ...(await response.json()), contained } });
    });
    await dropFile(page, mail());
    const known = page.getByRole('region', { name: /^This mail matches the search in case 7, opened .* by ann/ });
    await known.getByText('Deleted 3 held copies').waitFor();
    assert.match((await known.getByRole('link', { name: '<b>Payslip' }).getAttribute('href')) ?? '', /cases\/7/);
  });
});

test('triage: a guess, a mail that is not found and a refusal never show the wave before them', async () => {
  await stage.visit({ who: 'analyst' }, async page => {
    await dropFile(page, mail().replace(/Message-ID.*\n/, ''));
    await page.getByText('Guess The mail was identified without its Message-ID').waitFor();
    assert.equal(await page.getByText(/may belong|subject.outside/).count(), 0);
    await dropFile(page, 'From: a@b.example\nSubject: <img src=x>\u202e\nMessage-ID: <unknown@b.example>\n');
    await page.getByRole('alert').getByText('Ask for the original as an attachment').waitFor();
    await page.getByText('<img src=x>202E').waitFor();
    assert.equal(await page.locator('.facts, main img, main [type=checkbox]').count(), 0);
    await dropFile(page, 'a picture');
    await page.getByRole('alert').getByText('Save the mail as an .eml file.').waitFor();
    assert.equal(await page.getByRole('region').count(), 0);
  });
});

test('triage: a mail that is dropped after the session has ended waits for the password', async () => {
  await stage.visit({ who: 'analyst' }, async page => {
    stage.mock.endSessions();
    await dropFile(page, mail());
    await page.getByLabel('Password for analyst').fill('correct horse');
    await page.keyboard.press('Enter');
    await waveOf(page).waitFor();
  });
});

test('triage: from the drop to deleted copies and the open report are four clicks', async () => {
  await stage.visit({ who: 'analyst', state: 'held mail' }, async page => {
    stage.mock.world.mail.push(...makeMail(100, ['S']));
    await dropFile(page, mail());
    await page.getByRole('button', { name: 'Contain the wave' }).click();
    await page.locator('dialog').getByRole('button', { name: 'Phishing' }).click();
    await page.getByRole('button', { name: 'Contain', exact: true }).click();
    await page.getByText('of 3 actions completed').waitFor();
    await atRest(page);
    await page.getByRole('link', { name: 'Report', exact: true }).click();
    await page.getByRole('heading', { name: 'What was done' }).waitFor();
    assert.equal(stage.mock.world.actions.filter(one => one.action === 'delete').length, 2);
    const { search, observables } = stage.calls('case.contain')[0] as { search: Search; observables: unknown };
    assert.equal(search.value, `sender:billing@${wave.domain} or domain:${wave.domain}`);
    assert.deepEqual(observables, [
      { type: 'email', value: `billing@${wave.domain}` },
      { type: 'domain', value: wave.domain },
    ]);
  });
});

test('triage: nothing can be contained by a viewer, or while the wave is not that of the ticks', async () => {
  const at = `triage?q=${wave.domain}`;
  const contain = (page: Page) => page.getByRole('button', { name: 'Contain the wave' });
  await stage.visit({ who: 'helpdesk', at }, async page => {
    await waveOf(page).waitFor();
    assert.equal(await contain(page).count(), 0);
  });
  await stage.visit({ who: 'analyst', at }, async page => {
    await contain(page).waitFor();
    const answer = stage.mock.hold(/report.triage/);
    await page.getByRole('checkbox', { name: FOOTER_HOST }).check();
    await contain(page).waitFor({ state: 'detached' });
    answer();
    await contain(page).waitFor();
  });
});

test('triage: a feature’s number opens as many messages, in the wave’s period', async () => {
  await stage.visit({ who: 'analyst', at: `triage?q=${wave.domain}` }, async page => {
    const link = page.getByRole('listitem').filter({ hasText: FOOTER_HOST }).getByRole('link');
    const count = Number.parseInt(await link.innerText(), 10);
    await link.click();
    await page.getByText(`${count} found, newest first`, { exact: true }).waitFor();
    assert.equal(await page.getByRole('button', { name: 'Time Any time' }).count(), 0);
  });
});

test('who is affected keeps visits of a familiar link apart from clicks', async () => {
  await stage.visit({ who: 'analyst', state: 'web requests', at: `messages?q=${wave.domain}` }, async page => {
    const link = 'http://wiki.internal/calibration';
    const rows = [{ person: 'zoe', count: 1, last: null, detail: link }];
    const lists = [{ list: 'familiar', people: 14, recipients: 2, rows }];
    const json = {
      lists,
      links: [{ link, familiar: true, requests: 14 }],
      messages: 3,
      requests: 0,
      unnamed: 0,
      complete: true,
    };
    const asked: unknown[] = [];
    await page.route(
      '**/call/report.affected',
      route => {
        asked.push(route.request().postDataJSON().familiar);
        return route.fulfill({ json });
      },
      { times: 1 },
    );
    await page.getByRole('button', { name: 'Who is affected?' }).click();
    await page.getByText(`so visits do not count as clicks. ${link}`).waitFor();
    assert.deepEqual(asked, [true]);
    assert.deepEqual(await page.locator('.facts .big').allInnerTexts(), ['0', '0', '0', '0']);
    assert.ok(await page.getByText('zoe').isHidden());
    await page.getByText('Visited a familiar link: 14').click();
    await page.getByText('zoe').waitFor();
  });
});
