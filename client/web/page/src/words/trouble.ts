/*
 * Where the code and the values stand in a problem, an error, a finding and a stored outcome. coded.ts words them.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { plain } from '../show/foreign';
import type { CallError } from '../wire/call';
import { code, type Finding, type Problem, type Registration } from '../wire/types';
import {
  asSentence,
  type Code,
  codedText,
  codedWords,
  isJapanese,
  rowOf,
  type Said,
  takeValues,
  type Words,
} from './coded';
import { exampleText } from './examples';
import { t } from './words';

export type { Words };

const VALUE_MAX = 512;

/* Null if only the node's own sentences can be shown: it has sent no code, or one that this page does not know. */
export function problemWords(problem: Problem): Words | null {
  const said = { code: `problem.${problem.code}`, values: problem.values ?? [] };
  const find = (name: string) => said.values.find(value => value.name === name);
  const phraseOf = (name: string) => rowOf(`phrase.${find(name)?.text}`);
  const row = rowOf(said.code);
  if (!row || ['part', 'more', 'advice'].some(name => find(name)?.text && !phraseOf(name))) {
    return null;
  }
  /* The node's sentence has the times in UTC. */
  if (!isJapanese() && ['log_gap', 'lines_cut'].includes(problem.code)) {
    return codedWords(said);
  }
  if (!isJapanese()) {
    const namesButtons = row.pageHelp ?? phraseOf('advice')?.pageHelp;
    return { text: problem.what, helps: namesButtons ? codedWords(said).helps : problem.remedy };
  }
  const cause = find('reason')?.code || registrationErrors.get(find('error_code')?.text ?? '') || '';
  const values = said.values.map(value => (value.name === 'reason' ? { ...value, code: cause } : value));
  return codedWords({ ...said, values });
}

function saidBy({ failure, refusal, message }: CallError): Said {
  if (!failure) {
    return { code: `refusal.${refusal}`, values: [{ name: 'reason', text: message }] };
  }
  const values = takeValues(failure.name, [...failure.values]).map(value =>
    value.name === 'example' && isJapanese() ? { ...value, text: exampleText(value.text ?? '') } : value,
  );
  return { code: failure.name, values };
}

function errorSentences(error: CallError): Words {
  if (error.code === code.unknown) {
    return { text: t('outcome_unknown') };
  }
  if (error.refusal === 'sign_out') {
    return { text: t('sign_out_failed') };
  }
  if (error.refusal === 'unreachable' || error.refusal === 'directory') {
    return { text: t(error.refusal === 'directory' ? 'directory_down' : 'gateway_silent') };
  }
  if (isJapanese() && error.coded?.code) {
    const kept = keptWords(error.message, '', error.coded);
    return { ...kept, helps: kept.helps || error.helps };
  }
  const said = saidBy(error);
  const row = rowOf(said.code);
  const isOurs = error.http === 0 && !row;
  if (isOurs || !isJapanese()) {
    /* The node's sentence also says what was being done, and whether anything was changed. */
    const helps = row?.pageHelp ? codedWords(said).helps : error.helps;
    return asSentence({ text: error.message, helps }, error.failure ? said : {});
  }
  if (row) {
    return codedWords(said);
  }
  const kind = `error.${Math.min(error.code, code.refused)}`;
  return {
    ...codedWords({ code: rowOf(kind) ? kind : `error.${code.internal}` }),
    detail: [error.message, error.helps].filter(Boolean).join(' — '),
  };
}

export const errorWords = (error: CallError): Words => ({ ...errorSentences(error), refusal: error.refusal });

export function findingWords({ code: found, subject, what, remedy }: Finding): Words {
  if (!isJapanese()) {
    return { text: `${subject}: ${what}`, helps: remedy };
  }
  const said = { code: `finding.${found.replaceAll('-', '_')}`, values: [{ name: 'name', text: subject }] };
  return rowOf(said.code)
    ? { ...codedWords(said), detail: found === 'clock-unknown' || subject === 'inbound' ? '' : what }
    : { text: '確認で問題が見つかりました。', detail: `${subject}: ${what} — ${remedy}` };
}

/* ---- Outcomes: an English field such as `error`, and beside it `error_coded` ---- */

/* A failure that the cluster has kept, such as that of an API client. `otherwise` says what failed. */
export function keptWords(text: string, otherwise: string, coded?: Said): Words {
  if (!isJapanese()) {
    return { text: plain(text, VALUE_MAX) };
  }
  return coded && rowOf(coded.code) ? codedWords(coded) : { text: otherwise, detail: text };
}

/* For a line of text. A module's or a gateway's own words stay as they are. */
export const outcomeText = (text: string | undefined, coded: Said | undefined) =>
  isJapanese() ? codedText({ ...coded, text: text ?? '' }) : plain(text ?? '', VALUE_MAX);

/* By the `error_code` of a registration, for an error that was stored with only that. */
const registrationErrors = new Map<string, Code>([
  ['connector_token', 'connector_token_refused'],
  ['module_disabled', 'relay_module_off'],
  ['module_deleted', 'relay_module_gone'],
  ['module_forbidden', 'relay_module_scope'],
]);

export function registrationWords({ error, error_code, error_coded }: Registration): Words {
  const coded = error_coded?.code ? error_coded : { code: registrationErrors.get(error_code ?? '') ?? '' };
  return keptWords(error, 'Cisco XDR とのやり取りでエラーが発生しました。', coded);
}
