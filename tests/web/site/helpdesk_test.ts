/*
 * The help desk finds one person's mail, reads what happened to it, and gets it released.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { heldPhishing, submitMail } from './desk';
import { site } from './site';

const exact = { exact: true };

test('help desk: a name offers its addresses, and When narrows the mail', async () => {
  await site.willChange();
  await submitMail(1, { recipients: ['zoe.quist@example.com'] });
  await submitMail(2, { recipients: ['zoe.quist@example.com'] }, site.now() - 86_400_000);
  await submitMail(3, { recipients: ['zoe.quist@example.net'] });
  await submitMail(4, { sender: 'zoe.quist@example.org' });
  await site.visit({ who: 'helpdesk' }, async page => {
    const [to, messages] = [page.getByLabel('To', exact), page.locator('.desk-message')];
    await to.fill('Zoe Quist');
    await page.getByRole('button', { name: 'zoe.quist@example.net' }).waitFor();
    assert.equal(await page.getByText('zoe.quist@example.org').count(), 0, 'that address has only sent mail');
    await to.press('Enter');
    await page.getByText('Which address do you mean by “Zoe Quist”?').waitFor();
    assert.equal(await messages.count(), 0);
    await page.getByRole('button', { name: 'zoe.quist@example.com' }).click();
    await page.getByText('ESA1:1').waitFor();
    assert.equal(await messages.count(), 2);
    await page.getByLabel('When').selectOption('Yesterday');
    await to.press('Enter');
    await page.getByText('ESA1:1').waitFor({ state: 'detached' });
    assert.match(await messages.innerText(), /ESA1:2/);
    await to.fill('nobody@example.com');
    await to.press('Enter');
    await page.getByText('No message was found.').waitFor();
    assert.equal(await page.getByRole('navigation').count(), 0);
    await to.fill('');
    await to.evaluate(input => {
      const clipboardData = new DataTransfer();
      clipboardData.setData('text/plain', 'Lee, Ann <ann@example.com>\r\n田中 <tanaka@example.com>\r\nbob@example.com');
      input.dispatchEvent(new ClipboardEvent('paste', { clipboardData, bubbles: true, cancelable: true }));
    });
    assert.equal(await to.inputValue(), '<ann@example.com> or <tanaka@example.com> or bob@example.com');
  });
});

test('help desk: each outcome has its sentence', async () => {
  await site.willChange();
  const outcomes = ['bounced', 'split', 'finished'].map((disposition, rid) => ({
    rid,
    disposition,
    recipient: `u${rid}@example.com`,
    response: rid === 0 ? '5.2.2 Over quota' : '',
    at_ms: site.now(),
  }));
  await submitMail(7, { outcomes, recipients: outcomes.map(one => one.recipient), message_id: '<7@example.org>' });
  await site.muster(['case', 'contain', 'pay-roll.example', '--reason', 'Payroll phishing', '--yes']);
  const [held] = await heldPhishing();
  await site.visit({ who: 'helpdesk' }, async page => {
    await page.getByText('Search by Message-ID').click();
    await page.getByLabel('Message-ID').fill('Message-ID: <7@example.org>');
    await page.keyboard.press('Enter');
    const text = await page.locator('.desk-message').innerText();
    assert.match(text, /u0@example.com: the mailbox is full/);
    assert.match(text, /The log names no outcome for u1@example.com/);
    assert.match(text, /The log names no outcome for u2@example.com/);
    await page.getByLabel('Message-ID').fill('');
    await page.getByLabel('From', exact).fill('pay-roll.example');
    await page.keyboard.press('Enter');
    const deleted = await page.locator('.desk-message', { hasText: held.recipient }).innerText();
    assert.match(deleted, /Deleted for \S+ .+ deleted it from the quarantine \w+ \(.+, case 1\)/);
    assert.match(deleted, /Known phishing: do not open \(case 1\)/);
    assert.doesNotMatch(deleted, /Dropped/);
  });
});

test('help desk: an operator releases one request and declines another', async () => {
  await site.willChange();
  const [first, second] = await heldPhishing();
  await site.visit({ who: 'helpdesk' }, async desk => {
    const message = (hasText: string) => desk.locator('.desk-message', { hasText });
    await desk.getByLabel('From', exact).fill('pay-roll.example');
    await desk.keyboard.press('Enter');
    for (const { recipient } of [first, second]) {
      await message(recipient).getByRole('button', { name: 'Ask for release' }).click();
      await desk.getByLabel('Note for the operator').fill('Ticket 815');
      await desk.getByRole('button', { name: 'Send request' }).click();
      await message(recipient).getByText('Release requested').waitFor();
    }
    await site.visit({ at: 'alerts', who: 'analyst' }, async page => {
      const row = (hasText: string) =>
        page.getByRole('row', { name: /asked by helpdesk.*Ticket 815/ }).filter({ hasText });
      const alert = (hasText: string) => page.getByRole('region', { name: /^Alert \d+$/ }).filter({ hasText });
      assert.equal(await row(second.recipient).getByRole('checkbox').count(), 0);
      await row(second.recipient).getByRole('link').click();
      await alert(second.recipient).getByRole('button', { name: 'Decline' }).click();
      await page.getByRole('dialog').getByRole('button', { name: 'Decline' }).click();
      await row(second.recipient).waitFor({ state: 'detached' });
      await alert(first.recipient).getByRole('button', { name: 'Release' }).click();
      await page.getByLabel('it is a false positive').check();
      await page.getByRole('dialog').getByRole('button', { name: 'Release' }).click();
      await page.getByRole('dialog').waitFor({ state: 'detached' });
      await row(first.recipient).waitFor({ state: 'detached' });
    });
    assert.equal((await site.appliance<{ released: number[] }>('sma')).released.length, 1);
    await message(first.recipient)
      .getByText(/analyst released it/)
      .waitFor();
    await message(second.recipient).getByText('Release declined').waitFor();
    assert.doesNotMatch(await desk.content(), /confirm your payroll|Requested in alert/);
  });
});

test('help desk: a late delivery has its own time, and a day before the logs has a note', async () => {
  await site.willChange();
  const arrival = Date.parse('2026-12-14T09:00+01:00');
  const outcomes = [0, 50].map((hours, rid) => ({
    rid,
    disposition: 'delivered',
    recipient: `u${rid}@example.com`,
    at_ms: arrival + hours * 3_600_000,
  }));
  await submitMail(7, { outcomes, recipients: outcomes.map(one => one.recipient) }, arrival);
  await site.visit({ who: 'helpdesk' }, async page => {
    const to = page.getByLabel('To', exact);
    await to.fill('u0@example.com');
    await to.press('Enter');
    await page.getByText('ESA1:7').waitFor();
    assert.deepEqual(await page.locator('.answer p').allInnerTexts(), [
      'Delivered to u0@example.com.',
      'Delivered to u1@example.com after 50 hours. 16 Dec, 11:00',
    ]);
    await page.getByLabel('When').selectOption('desk_on_day');
    await page.locator('input[type=date]').fill('2026-10-01');
    await to.press('Enter');
    await page.getByText(/have no earlier mail/).waitFor();
  });
});
