/*
 * A code of the catalogue with its values, in the language chosen and the browser's zone: codedWords(). The build
 * generates catalogue.ts from the folder catalogue/, whose README.md describes the holes.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import type { ComponentChildren } from 'preact';
import { plain } from '../show/foreign';
import { language } from '../show/settings';
import { momentBeside, whole } from '../show/time';
import type { CodedValue } from '../wire/types';
import { rows } from './catalogue';
import { number } from './words';

export type Code = keyof typeof rows;

export interface Words {
  text: string;
  helps?: string;
  detail?: string /* English on the Japanese page, and perhaps a stranger's. */;
  refusal?: string /* Its code, which leads to the manual. */;
}

type Value = Partial<CodedValue> & { name: string };

/* The wire's `coded`, or one that the page makes. */
export interface Said {
  code?: string;
  values?: Value[];
  text?: string;
}

interface Row {
  holes?: Record<string, 'text' | 'count' | 'number' | 'time' | 'clock' | 'day' | 'cause'>;
  en: string;
  enHelp?: string;
  pageHelp?: string;
  ja: string;
  jaHelp?: string;
}

/* What stands in a hole of text instead of the plain value, such as an element; or undefined. */
export type Show = (name: string, text: string) => ComponentChildren;

interface Wording {
  show?: Show;
  row: Row;
  values: Value[];
  details: string[];
  depth: number;
}

const VALUE_MAX = 512;
const DEPTH_MAX = 4;
const HOLE = /(\{[^}]*\})/;

export const isJapanese = () => language.value === 'ja';

/* Indexed by any Code, `rows` would give a union that is too large for the compiler. */
const table: Record<Code, Row> = rows;

/* Codes come from the network: "constructor" is none. */
export const rowOf = (code = ''): Row | undefined => (Object.hasOwn(table, code) ? table[code as Code] : undefined);

function textOf(name: string, text: string, family: string | undefined, outer: Wording): ComponentChildren {
  const row = family && rowOf(`${family}.${text.replaceAll(/[^a-z0-9]/gi, '_').toLowerCase()}`);
  if (row && outer.depth < DEPTH_MAX) {
    return pieces(isJapanese() ? row.ja : (row.pageHelp ?? row.en), { ...outer, row, depth: outer.depth + 1 });
  }
  /* An id is searched for, so it must not be shortened. */
  return outer.show?.(name, text) ?? (/^[0-9a-f]+$/.test(text) ? text : plain(text, VALUE_MAX));
}

/* English that has no code leaves a Japanese sentence, and is added to the details. */
function causeOf({ name, code, text = '' }: Value, outer: Wording): string {
  if (!isJapanese()) {
    return plain(text, VALUE_MAX);
  }
  const row = rowOf(code);
  if (row && outer.depth < DEPTH_MAX) {
    const values = outer.values
      .filter(value => value.name.startsWith(`${name}.`))
      .map(value => ({ ...value, name: value.name.slice(name.length + 1) }));
    return fill(row.ja, { ...outer, row, values, depth: outer.depth + 1 });
  }
  outer.details.push(text);
  return '';
}

const fill = (sentence: string, wording: Wording) => pieces(sentence, wording).join('');

function pieces(sentence: string, wording: Wording): ComponentChildren[] {
  return sentence.split(HOLE).flatMap(part => {
    const [, name, form] = /^\{(\w+)(?::(.*))?\}$/.exec(part) ?? [];
    if (!name) {
      return part;
    }
    const value = wording.values.find(one => one.name === name) ?? { name };
    const { text = '', count = 0, at } = value;
    switch (wording.row.holes?.[name]) {
      case 'count':
        return form?.split('|')[count === 1 ? 0 : 1] ?? number(count);
      case 'number':
        return String(count);
      case 'time':
        return at ? momentBeside(at, wording.values.find(one => one !== value && one.at)?.at) : '–';
      case 'clock':
        return at ? whole(at) : '–';
      case 'day':
        return at?.slice(0, 10) ?? '–';
      case 'cause':
        return causeOf(value, wording);
      default:
        return textOf(name, text, form, wording);
    }
  });
}

/* A code that this page does not know leaves the node's English. */
export function codedWords({ code, values = [], text = '' }: Said): Words {
  const row = rowOf(code);
  if (!row) {
    const [what = '', ...helps] = text.split('\n');
    return { text: plain(what, VALUE_MAX), helps: plain(helps.join(' '), VALUE_MAX) };
  }
  const wording: Wording = { row, values, details: [], depth: 0 };
  const [what, help = ''] = isJapanese() ? [row.ja, row.jaHelp] : [row.en, row.pageHelp ?? row.enHelp];
  return { text: fill(what, wording).trim(), helps: fill(help, wording), detail: wording.details.join(' ').trim() };
}

/* The node's English follows "note:" or "muster:" in a terminal. Only a plain word gets a capital: a program's name,
 * a key and a value such as a file's name stay as they are written. */
export function asSentence(words: Words, { code, values = [] }: Said): Words {
  const first = /^(?!muster|libldap)[a-z]+(?=,? )/.exec(words.text)?.[0];
  const isValue = values.some(
    ({ name, text }) => rowOf(code)?.holes?.[name] !== 'cause' && text?.split(/,? /)[0] === first,
  );
  return !first || isValue || isJapanese()
    ? words
    : { ...words, text: words.text.replace(/^./, letter => letter.toUpperCase()) };
}

/* For a line of text: what happened, without what helps. */
export function codedText(said: Said): string {
  const { text, detail } = codedWords(said);
  return detail ? `${text} (${plain(detail, VALUE_MAX)})` : text;
}

/* As codedText(), with elements in its holes. */
export function codedParts(said: Said, show: Show): ComponentChildren {
  const row = rowOf(said.code);
  const wording = row && { show, row, values: said.values ?? [], details: [], depth: 0 };
  return wording ? pieces(isJapanese() ? row.ja : row.en, wording) : codedText(said);
}

/* Takes the values of `code` from the front of an error's texts: its own, then each cause's code and values. */
export function takeValues(code: string, texts: string[]): Value[] {
  if (code && !rowOf(code)) {
    /* Nothing tells where the values of an unknown code end. */
    texts.length = 0;
  }
  const holes = Object.entries(rowOf(code)?.holes ?? {});
  const own = texts.splice(0, holes.length);
  return holes.flatMap(([name, kind], index): Value[] => {
    const text = own[index] ?? '';
    if (kind !== 'cause') {
      return [{ name, text, count: Number(text), at: new Date(Number(text) || Number.NaN).toJSON() }];
    }
    const cause = texts.shift() ?? '';
    const inner = takeValues(cause, texts).map(value => ({ ...value, name: `${name}.${value.name}` }));
    return [{ name, text, code: cause }, ...inner];
  });
}
