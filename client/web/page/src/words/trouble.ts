/*
 * Problems, failures and findings in the language chosen, from their codes and values. What is English on the Japanese
 * page stays apart, so that it can be marked.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { plain } from '../show/foreign';
import { language } from '../show/settings';
import { moment, whole } from '../show/time';
import type { CallError } from '../wire/call';
import { code, type Finding, type Problem, type ProblemValue, type Registration } from '../wire/types';
import { causes, needNames, outcomes } from './outcomes';
import { holes, phrases, problems, terms } from './problems';
import { cloudErrors, exampleWords, failures, findings, kinds, reasons, refusals } from './refusals';
import { number, sentenceFor, t, word } from './words';

export interface Words {
  text: string;
  helps?: string;
  detail?: string /* English, and perhaps a stranger's. */;
}

type Values = Record<string, Partial<ProblemValue> | undefined>;

const VALUE_MAX = 512;
const HOLE = /\{(@?)(\w+)(?::(\w+))?\}/g;

/* Codes come from the network: "constructor" is none. */
const rowOf = <T>(table: Record<string, T>, key: string | number | undefined): T | undefined =>
  key !== undefined && Object.hasOwn(table, key) ? table[key] : undefined;

const isJapanese = () => language.value === 'ja';
const termOf = (prefix: string, value = '') => rowOf(terms, `${prefix}_${value.replaceAll('-', '_')}`);

function label(name: string): string {
  const text = t(name as 'register');
  return isJapanese() ? `「${text}」` : `“${text}”`;
}

const exampleText = (example: string) =>
  Object.entries(exampleWords).reduce((text, pair) => text.replaceAll(...pair), plain(example, VALUE_MAX));

function formatted(name: string, prefix: string | undefined, values: Values): string {
  const { text = '', count = Number(text), at } = values[name] ?? {};
  if (holes.number.includes(name) || prefix === 'plain') {
    return String(count);
  }
  if (holes.count.includes(name)) {
    return number(count);
  }
  if (holes.time.includes(name)) {
    /* A clock is checked with its date and zone. */
    return at ? (name === 'now' ? whole : moment)(at) : '–';
  }
  if (holes.day.includes(name)) {
    return at?.slice(0, 10) ?? '–';
  }
  if (prefix === 'reason') {
    return outcomeText(text);
  }
  if (prefix === 'example') {
    return exampleText(text);
  }
  if (prefix === 'cloud_error') {
    return termOf(prefix, text) ?? '';
  }
  const term = prefix && (termOf(prefix, text) ?? (sentenceFor(prefix, text) && word(prefix, text)));
  /* An id is searched for, so it must not be shortened. */
  return term || (/^[0-9a-f]+$/.test(text) ? text : plain(text, VALUE_MAX));
}

/* English values leave the sentence, and are added to `details`. */
function fill(sentence: string, values: Values, details: string[] = []): string {
  return sentence.replaceAll(HOLE, (_, isLabel, name, prefix) => {
    if (isLabel) {
      return label(name);
    }
    if (holes.english.includes(name)) {
      details.push(values[name]?.text ?? '');
      return '';
    }
    return holes.phrase.includes(name)
      ? fill(rowOf(phrases, values[name]?.text)?.[0] ?? '', values, details)
      : formatted(name, prefix, values);
  });
}

function japanese([what = '', remedy = '']: string[], values: Values): Words {
  const details: string[] = [];
  const text = fill(what, values, details).trim();
  /* A cause may be muster's own message, too. */
  const inner = details.map(detail => storedWords(detail) ?? { text: '', detail });
  return {
    text: text + inner.map(cause => cause.text).join(''),
    helps: fill(remedy, values),
    detail: inner
      .map(cause => cause.detail)
      .join(' ')
      .trim(),
  };
}

/* The name of a group cannot begin with a digit, as that of a hole can. */
const patternsOf = (rows: [string, string[]][], end = '') =>
  rows.map(([beginning, row]) => {
    const escaped = beginning.replaceAll(/[.()*]/g, '\\$&');
    const source = escaped.replace(/\{(\w+)\}$/, '(?<_$1>.+)').replaceAll(HOLE, '(?<_$2>.+?)');
    return [new RegExp(`^${source}${end}`), row] as const;
  });
const reasonPatterns = patternsOf(Object.entries(reasons));
/* What follows a colon is the other side's own words. */
const outcomePatterns = patternsOf(
  Object.entries({ ...outcomes, ...cloudErrors }).map(([beginning, text]) => [beginning, [`${text}{detail}`]]),
  '(?:: (?<_detail>.+))?',
);

function recognised(message: string, patterns = reasonPatterns): [string[], Values] | undefined {
  for (const [pattern, row] of patterns) {
    const match = pattern.exec(message);
    if (match) {
      return [
        row,
        Object.fromEntries(Object.entries(match.groups ?? {}).map(([name, text]) => [name.slice(1), { text }])),
      ];
    }
  }
  return undefined;
}

/* A library's words are kept, since they name the host and the port. */
function causeWords(detail: string): Words | undefined {
  const row = Object.entries(causes).find(([pattern]) => detail.match(pattern));
  return row && { text: row[1], detail };
}

/* The name of a gateway or the URL of a directory may stand before the message. */
function storedWords(error: string): Words | undefined {
  const known = recognised(error, outcomePatterns) ?? recognised(error);
  if (known) {
    return japanese(...known);
  }
  const [, name, url, reason = ''] = /^([\w.-]+(:\/\/\S+)?): (.+)/.exec(error) ?? [];
  return recognised(reason, outcomePatterns) || (url && causeWords(reason))
    ? japanese(['{name}:{reason}'], { name: { text: name }, reason: { text: reason } })
    : causeWords(error);
}

/* Null if only the node's own sentences can be shown: it has sent no code, or one that this page does not know. */
export function problemWords(problem: Problem): Words | null {
  const row = rowOf(problems, problem.code);
  const values: Values = Object.fromEntries((problem.values ?? []).map(value => [value.name, value]));
  if (!row || holes.phrase.some(name => values[name]?.text && !rowOf(phrases, values[name].text))) {
    return null;
  }
  if (isJapanese()) {
    /* A reason that the page can word needs no English. */
    const term = termOf('cloud_error', values.error_code?.text);
    const known = !term && storedWords(values.reason?.text ?? '');
    const words = japanese(row, known || term ? { ...values, reason: {} } : values);
    if (!known) {
      return words;
    }
    const { text, detail } = known;
    return { ...words, text: words.text + text, detail: `${words.detail} ${detail}`.trim() };
  }
  const remedy = row[2] ?? rowOf(phrases, values.advice?.text)?.[1];
  return { text: problem.what, helps: remedy ? fill(remedy, values) : problem.remedy };
}

function rowAndValues({ failure, refusal, message }: CallError): [string[] | undefined, Values] {
  if (failure) {
    return [rowOf(failures, failure.name), Object.fromEntries(failure.values.map((text, at) => [at, { text }]))];
  }
  return recognised(message) ?? [rowOf(refusals, refusal), { reason: { text: message } }];
}

export function errorWords(error: CallError): Words {
  if (error.code === code.unknown) {
    return { text: t('outcome_unknown') };
  }
  if (error.refusal === 'unreachable' || error.refusal === 'directory') {
    return { text: t(error.refusal === 'directory' ? 'directory_down' : 'gateway_silent') };
  }
  const [row, values] = rowAndValues(error);
  const isOurs = error.http === 0 && !row;
  if (isOurs || !isJapanese()) {
    return { text: error.message, helps: row?.[2] ? fill(row[2], values) : error.helps };
  }
  if (row) {
    return japanese(row, values);
  }
  const words = storedWords(error.message);
  if (words) {
    return { ...words, detail: [words.detail, error.helps].filter(Boolean).join(' — ') };
  }
  const kind = rowOf(kinds, Math.min(error.code, code.refused)) ?? kinds[code.internal];
  return { ...japanese(kind, {}), detail: [error.message, error.helps].filter(Boolean).join(' — ') };
}

/* A failure that the cluster has kept, such as that of an API client. `otherwise` says what failed. */
export function keptWords(message: string, otherwise: string): Words {
  if (!isJapanese()) {
    return { text: plain(message, VALUE_MAX) };
  }
  return storedWords(message) ?? { text: otherwise, detail: message };
}

/* The stored error of a case or an action, for a line of text. A module's or a gateway's own words stay as they are. */
export function outcomeText(error = ''): string {
  const [, done, total, gateway = '', worst] = /^done on (\d+) of (\d+) gateways; (.+?): (.*)$/s.exec(error) ?? [];
  const known = isJapanese() && storedWords(error);
  if (isJapanese() && done) {
    return `${total} 台中 ${done} 台のゲートウェイで完了しました。${plain(gateway)}: ${outcomeText(worst)}`;
  }
  if (!known) {
    return plain(error, VALUE_MAX);
  }
  const { text, detail } = known;
  return detail ? `${text} (${plain(detail, VALUE_MAX)})` : text;
}

export function needName(name: string): string {
  const row = isJapanese() && Object.entries(needNames).find(([beginning]) => name.startsWith(beginning));
  return plain(row ? name.replace(...row) : name);
}

export function registrationWords({ error, error_code }: Registration): Words {
  const term = isJapanese() && termOf('cloud_error', error_code);
  return term ? { text: term } : keptWords(error, 'クラウドとのやり取りでエラーが発生しました。');
}

export function findingWords({ code: found, subject, what, remedy }: Finding): Words {
  if (!isJapanese()) {
    return { text: `${subject}: ${what}`, helps: remedy };
  }
  const row = rowOf(findings, found);
  return row
    ? { ...japanese(row, { name: { text: subject } }), detail: found === 'clock-unknown' ? '' : what }
    : { text: '確認で問題が見つかりました。', detail: `${subject}: ${what} — ${remedy}` };
}
