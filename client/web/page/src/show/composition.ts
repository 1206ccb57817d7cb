/*
 * Keys that belong to an input method. While Japanese is composed, Enter accepts a conversion, Esc drops it and the
 * arrows choose among its candidates: no field, form or dialogue of the page may act on them.
 *
 * SPDX-License-Identifier: Apache-2.0
 */

/* Safari ends the composition before it reports the key, and marks that key only by this code. */
const INPUT_METHOD_KEY_CODE = 229;

function withhold(event: KeyboardEvent): void {
  if (!event.isComposing && event.keyCode !== INPUT_METHOD_KEY_CODE) {
    return;
  }
  event.stopImmediatePropagation();
  if (event.key === 'Enter' || event.key === 'Escape') {
    /* The input method has had the key; the browser would submit the form or close the dialogue. */
    event.preventDefault();
  }
}

/* The window captures a key before any element hears of it. */
export function withholdComposingKeys(): void {
  addEventListener('keydown', withhold, { capture: true });
}
