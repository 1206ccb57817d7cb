/*
 * The page's pictures, drawn in lines on 16 by 16, and the marks of verdicts on 12 by 12.
 *
 * SPDX-License-Identifier: Apache-2.0
 */

const lines = {
  home: 'M2.5 7 8 2.5 13.5 7v6.5h-4v-4h-3v4h-4z',
  bell: 'M3 11.5c.9-1 1.3-2 1.3-5a3.7 3.7 0 0 1 7.4 0c0 3 .4 4 1.3 5zM6.8 13.7h2.4',
  chart: 'M2.5 13.5h11M4 11V8M7 11V4M10 11V6.5M13 11V9',
  mail: 'M3.2 3.5h9.6A1.2 1.2 0 0 1 14 4.7v6.6a1.2 1.2 0 0 1-1.2 1.2H3.2A1.2 1.2 0 0 1 2 11.3V4.7a1.2 1.2 0 0 1 1.2-1.2zM2.5 4.5 8 8.7l5.5-4.2',
  tray: 'M2.5 9.5v3a1 1 0 0 0 1 1h9a1 1 0 0 0 1-1v-3M8 2.5v7.5M5 7l3 3 3-3',
  book: 'M3.7 4.5h8.6a1.2 1.2 0 0 1 1.2 1.2v6.6a1.2 1.2 0 0 1-1.2 1.2H3.7a1.2 1.2 0 0 1-1.2-1.2V5.7a1.2 1.2 0 0 1 1.2-1.2zM6 4.5v-2h4v2M2.5 8.5h11',
  cloud: 'M4.5 12.5a3 3 0 0 1-.3-6 4 4 0 0 1 7.7.8 2.6 2.6 0 0 1-.4 5.2z',
  nodes:
    'M3.5 2.5h9a1 1 0 0 1 1 1V6a1 1 0 0 1-1 1h-9a1 1 0 0 1-1-1V3.5a1 1 0 0 1 1-1zM3.5 9h9a1 1 0 0 1 1 1v2.5a1 1 0 0 1-1 1h-9a1 1 0 0 1-1-1V10a1 1 0 0 1 1-1zM5 4.750h.01M5 11.250h.01',
  user: 'M8 8.2a2.7 2.7 0 1 0 0-5.4 2.7 2.7 0 0 0 0 5.4zM3 13.5c.5-2.6 2.5-4 5-4s4.5 1.4 5 4',
  list: 'M6 4h7.5M6 8h7.5M6 12h7.5M2.750 4h.01M2.750 8h.01M2.750 12h.01',
  search: 'M7 11.3a4.3 4.3 0 1 0 0-8.6 4.3 4.3 0 0 0 0 8.6zM10.3 10.3l3.2 3.2',
  pivot: 'M8 13.7A5.7 5.7 0 1 0 8 2.3a5.7 5.7 0 0 0 0 11.4zM5.7 7 8 9.4 10.3 7',
  out: 'M9.5 3h3.5v3.5M13 3 7.5 8.5M11.5 9.5v3.3H3.2V4.5h3.3',
  plus: 'M8 3.5v9M3.5 8h9',
  check: 'm3.5 8.5 3 3 6-7',
  warn: 'M8 2.5 14 13H2zM8 6.5v3M8 11.3h.01',
  copy: 'M6.5 5.5h6a1 1 0 0 1 1 1v6a1 1 0 0 1-1 1h-6a1 1 0 0 1-1-1v-6a1 1 0 0 1 1-1zM10.5 5.5v-3h-8v8h3',
  stop: 'M8 13.5a5.5 5.5 0 1 0 0-11 5.5 5.5 0 0 0 0 11zM4.2 4.2l7.6 7.6',
  shield: 'M8 2.3 13 4v4c0 2.8-2 4.7-5 5.7C5 12.7 3 10.8 3 8V4z',
  down: 'm4.5 6.5 3.5 3.5 3.5-3.5',
  pen: 'm3 13 .7-3L11 2.7 13.3 5 6 12.3z',
  x: 'm4 4 8 8M12 4l-8 8',
  grip: 'M6 4h.01M6 8h.01M6 12h.01M10 4h.01M10 8h.01M10 12h.01',
  print: 'M4.5 6V2.5h7V6M4.5 11.5h-2V6h11v5.5h-2M4.5 9.5h7v4h-7z',
  refresh: 'M13 8a5 5 0 1 1-1.5-3.6M13 2.5v3h-3',
  help: 'M8 14A6 6 0 1 0 8 2a6 6 0 0 0 0 12zM6.3 6.4a1.7 1.7 0 1 1 2.6 1.5c-.6.3-.9.6-.9 1.1M8 11.2h.01',
  none: '',
} as const;

export type IconName = keyof typeof lines;

export function Icon({ name }: { name: IconName }) {
  return (
    <svg class={`i i-${name}`} viewBox="0 0 16 16" aria-hidden="true">
      <path d={lines[name]} />
    </svg>
  );
}

/* Told apart by shape as well as by colour. */
const shapes = {
  malicious: 'M6 .6 11.4 6 6 11.4.6 6z',
  suspicious: 'M6 1 11.4 10.8H.6z',
  unknown: 'M6 .9a5.1 5.1 0 1 0 0 10.2A5.1 5.1 0 0 0 6 .9zm0 1.6a3.5 3.5 0 1 1 0 7 3.5 3.5 0 0 1 0-7z',
  clean: 'M6 .8a5.2 5.2 0 1 0 0 10.4A5.2 5.2 0 0 0 6 .8z',
  common:
    'M2.7 1.2h6.6a1.5 1.5 0 0 1 1.5 1.5v6.6a1.5 1.5 0 0 1-1.5 1.5H2.7a1.5 1.5 0 0 1-1.5-1.5V2.7a1.5 1.5 0 0 1 1.5-1.5z',
} as const;

export type Shape = keyof typeof shapes;

export function ShapeMark({ shape }: { shape: Shape }) {
  return (
    <svg viewBox="0 0 12 12" aria-hidden="true">
      <path d={shapes[shape]} fill="currentColor" fill-rule="evenodd" />
    </svg>
  );
}

export function Brand() {
  return (
    <svg class="logo" viewBox="0 0 18 18" aria-hidden="true">
      <circle class="lead" cx="9" cy="4" r="2.6" />
      <circle cx="4" cy="13" r="2.6" />
      <circle cx="14" cy="13" r="2.6" />
    </svg>
  );
}
