/*
 * The script of the manual's pages, which can be read without it. It runs before a page is drawn, so that the theme
 * chosen in the web interface applies at once.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { render } from 'preact';
import { Search } from './search';

const sectionsUrl = document.currentScript?.dataset.sections ?? '';
document.documentElement.dataset.theme = localStorage.getItem('theme') ?? 'auto';

/* Sets the commands of an example apart from their output. The style sheet draws the prompt, so it is not copied. */
function markCommands(example: Element): void {
  const parts = example.textContent.split(/^\$ ((?:.*\\\n)*.*)/m);
  const command = (textContent: string) => Object.assign(document.createElement('kbd'), { textContent });
  example.replaceChildren(...parts.map((part, at) => (at % 2 ? command(part) : part)));
}

function linkToFullSize(picture: HTMLImageElement): void {
  const link = Object.assign(document.createElement('a'), { href: picture.src });
  picture.replaceWith(link);
  link.append(picture);
}

function showCurrentPage(): void {
  const current = document.querySelector<HTMLElement>('.pages [aria-current]');
  if (current && current.offsetTop > 0.8 * innerHeight) {
    current.closest('nav')?.scrollTo(0, current.offsetTop - innerHeight / 2);
  }
}

addEventListener('DOMContentLoaded', () => {
  document.querySelectorAll('.language-console').forEach(markCommands);
  document.querySelectorAll<HTMLImageElement>('article :not(a) > img').forEach(linkToFullSize);
  showCurrentPage();
  render(<Search sectionsUrl={sectionsUrl} />, document.querySelector('search') as Element);
});
