/*
 * Finds the code and the values of an English text that has come without them, in the frozen tables of outcomes.ts.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import type { Code, Said } from './coded';
import { causes, needNames, outcomes } from './outcomes';

/*
 * What follows a colon is the other side's own words. Where the tables have "the cloud", nodes since 0.7.0 write
 * "Cisco XDR", and below feature level 5 they too store their texts without a code.
 */
const patternsOf = (table: Record<string, Code>) =>
  Object.entries(table).map(([beginning, code]) => {
    const source = beginning
      .replaceAll(/[.()*]/g, '\\$&')
      .replace('the cloud', '(?:the cloud|Cisco XDR)')
      .replace(/\{status\}/, '(?<status>\\d+)')
      .replace(/\{user\}$/, '(?<user>[^:]+)')
      .replace(/\{(\w+)\}$/, '(?<$1>.*)')
      .replaceAll(/\{(\w+)\}/g, '(?<$1>.+?)');
    return { pattern: new RegExp(`^${source}(?:: (?<detail>.+))?`), code };
  });

const outcomePatterns = patternsOf(outcomes);
const needPatterns = patternsOf(needNames);

const valuesOf = (texts: Record<string, string | undefined> = {}) =>
  Object.entries(texts).map(([name, text = '']) => ({ name, text, count: Number(text), at: text }));

function recognise(text: string, patterns = outcomePatterns): Said | undefined {
  const found = patterns.find(({ pattern }) => pattern.test(text));
  return found && { code: found.code, values: valuesOf(found.pattern.exec(text)?.groups) };
}

/* A library's words are kept, since they name the host and the port. */
function recogniseCause(words: string): Said | undefined {
  const [, code] = Object.entries(causes).find(([pattern]) => words.match(pattern)) ?? [];
  return code && { code, values: valuesOf({ words }) };
}

/* The name of a gateway or the URL of a directory may stand before the text. */
export function earlierSaid(text: string): Said | undefined {
  const [, appliance, url, why = ''] = /^([\w.-]+(:\/\/\S+)?): (.+)/.exec(text) ?? [];
  if (recognise(why) || (url && recogniseCause(why))) {
    return { code: 'at_appliance', values: valuesOf({ appliance, why }) };
  }
  return recognise(text) ?? recogniseCause(text);
}

export const earlierNeed = (name: string) => recognise(name, needPatterns);
