/*
 * What is visibly broken on a page.
 *
 * SPDX-License-Identifier: Apache-2.0
 */

/* Runs in the page, and so can use nothing outside itself. */
export function layoutFaults(): string[] {
  const ROUNDING = 1.5;
  const box = (element: Element) => element.getBoundingClientRect();
  const name = (element: Element) =>
    `${element.localName}.${element.classList[0] ?? ''} "${element.textContent?.trim().slice(0, 30)}"`;
  const clips = (element: Element) => getComputedStyle(element).overflowX !== 'visible';
  const ancestors = (element: Element): Element[] =>
    element.parentElement ? [element.parentElement, ...ancestors(element.parentElement)] : [];
  const isForScreenReaders = (element: Element) => box(element).height <= 1 && clips(element);
  const shown = (selector: string, within: ParentNode = document) =>
    [...within.querySelectorAll(selector)].filter(
      one => one.checkVisibility() && ![one, ...ancestors(one)].some(isForScreenReaders),
    );
  const isTooNarrow = (element: Element) =>
    element.clientWidth > 0 && element.scrollWidth > element.clientWidth + ROUNDING;
  const floats = (element: Element) => ['fixed', 'absolute'].includes(getComputedStyle(element).position);
  const leaves = (card: Element) => (element: Element) => {
    const between = ancestors(element).filter(one => one !== card && card.contains(one));
    return (
      box(element).right > box(card).right + ROUNDING &&
      !floats(element) &&
      !between.some(one => clips(one) || floats(one))
    );
  };
  const scrolls = (element: Element) =>
    element === document.documentElement || ['auto', 'scroll'].includes(getComputedStyle(element).overflowX);

  return [
    ...shown('h1, h2, h3, th, dt')
      .filter(heading => [heading, ...shown('*', heading)].some(isTooNarrow))
      .map(heading => `clipped heading: ${name(heading)}`),
    ...shown('.panel, dialog').flatMap(card =>
      shown('*', card)
        .filter(leaves(card))
        .slice(0, 1)
        .map(element => `overflowing card: ${name(element)}`),
    ),
    ...shown('.menu')
      .filter(menu => box(menu).left < 0 || box(menu).right > innerWidth)
      .map(menu => `menu outside the window: ${name(menu)}`),
    ...shown(':not(pre, textarea)')
      .filter(element => isTooNarrow(element) && scrolls(element))
      .map(element => `sideways scroll: ${name(element)}`),
  ];
}
