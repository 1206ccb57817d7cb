/*
 * The role helpdesk gets one search box, whose answers say what happened and why.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { stage } from './harness';

test('help desk: the page is one box, and explains a bounce', async () => {
  await stage.visit({ at: 'overview', who: 'helpdesk' }, async page => {
    for (const person of stage.mock.world.people.filter(one => one.name === 'helpdesk')) {
      person.role = 'helpdesk';
    }
    await page.reload();
    const box = page.getByLabel('Sender, recipient or Message-ID');
    await box.fill('nobody@example.com');
    await box.press('Enter');
    await page.getByText(/^No message was found. Search by address/).waitFor();
    await box.fill('ann@example.com');
    await box.press('Enter');
    await page.getByText('the mailbox is full (5.2.2)').waitFor();
    const text = await page.locator('.desk-message').innerText();
    assert.match(text, /Continued as another message for ann@example.com/);
    assert.match(text, /The log names no outcome for ann@example.com/);
    assert.match(text, /Deleted for ann@example.com. carla deleted it from the quarantine Policy \(.+, case 7\)/);
    assert.doesNotMatch(text, /Dropped/);
    assert.match(text, /ESA1 · MID 7/);
    assert.equal(await page.getByRole('navigation').count(), 0);
    await box.fill('');
    await box.evaluate(input => {
      const clipboardData = new DataTransfer();
      clipboardData.setData('text/plain', 'Lee, Ann <ann@example.com>\r\n田中 <tanaka@example.com>\r\nbob@example.com');
      input.dispatchEvent(new ClipboardEvent('paste', { clipboardData, bubbles: true, cancelable: true }));
    });
    assert.equal(await box.inputValue(), '<ann@example.com> or <tanaka@example.com> or bob@example.com');
  });
});
