/*
 * Where the code and the values stand in a problem, an error, a finding and a stored outcome. coded.ts words them.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { plain } from '../show/foreign';
import type { CallError } from '../wire/call';
import { code, type Finding, type Problem, type Registration } from '../wire/types';
import { codedWords, isJapanese, rowOf, type Said, takeValues, type Words } from './coded';
import { earlierText, earlierWords, registrationErrors } from './earlier';
import { exampleText } from './examples';
import { needNames } from './outcomes';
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
  if (!isJapanese()) {
    const namesButtons = row.pageHelp ?? phraseOf('advice')?.pageHelp;
    return { text: problem.what, helps: namesButtons ? codedWords(said).helps : problem.remedy };
  }
  const reason = !find('reason')?.code && registrationErrors.get(find('error_code')?.text ?? '');
  if (!reason) {
    return codedWords(said);
  }
  const words = codedWords({ ...said, values: said.values.filter(value => value.name !== 'reason') });
  return { ...words, text: words.text + reason };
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

export function errorWords(error: CallError): Words {
  if (error.code === code.unknown) {
    return { text: t('outcome_unknown') };
  }
  if (error.refusal === 'unreachable' || error.refusal === 'directory') {
    return { text: t(error.refusal === 'directory' ? 'directory_down' : 'gateway_silent') };
  }
  const said = saidBy(error);
  const row = rowOf(said.code);
  const isOurs = error.http === 0 && !row;
  if (isOurs || !isJapanese()) {
    /* The node's sentence also says what was being done, and whether anything was changed. */
    return { text: error.message, helps: row?.pageHelp ? codedWords(said).helps : error.helps };
  }
  const earlier = error.failure ? undefined : earlierWords(error.message);
  if (earlier?.helps) {
    return earlier;
  }
  if (row) {
    return codedWords(said);
  }
  const kind = `error.${Math.min(error.code, code.refused)}`;
  const words = earlier ?? {
    ...codedWords({ code: rowOf(kind) ? kind : `error.${code.internal}` }),
    detail: error.message,
  };
  return { ...words, detail: [words.detail, error.helps].filter(Boolean).join(' — ') };
}

export function findingWords({ code: found, subject, what, remedy }: Finding): Words {
  if (!isJapanese()) {
    return { text: `${subject}: ${what}`, helps: remedy };
  }
  const said = { code: `finding.${found.replaceAll('-', '_')}`, values: [{ name: 'name', text: subject }] };
  return rowOf(said.code)
    ? { ...codedWords(said), detail: found === 'clock-unknown' ? '' : what }
    : { text: '確認で問題が見つかりました。', detail: `${subject}: ${what} — ${remedy}` };
}

/* ---- Stored outcomes ---- */

/* A failure that the cluster has kept, such as that of an API client. `otherwise` says what failed. */
export function keptWords(message: string, otherwise: string): Words {
  if (!isJapanese()) {
    return { text: plain(message, VALUE_MAX) };
  }
  return earlierWords(message) ?? { text: otherwise, detail: message };
}

/* The stored error of a case or an action, for a line of text. A module's or a gateway's own words stay as they are. */
export const outcomeText = (error = '') => (isJapanese() ? earlierText(error) : plain(error, VALUE_MAX));

export function needName(name: string): string {
  const row = isJapanese() && Object.entries(needNames).find(([beginning]) => name.startsWith(beginning));
  return plain(row ? name.replace(...row) : name);
}

export function registrationWords({ error, error_code }: Registration): Words {
  const term = isJapanese() && registrationErrors.get(error_code ?? '');
  return term ? { text: term } : keptWords(error, 'クラウドとのやり取りでエラーが発生しました。');
}
