/*
 * The Japanese of a text that is stored in English, by the rows of catalogue/stored*.txt.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { rows } from './catalogue';
import { codedText, isJapanese, rowOf } from './coded';

const fixedSize = (code: string) => rowOf(code)?.en.replaceAll(/\{\w+\}/g, '').length ?? 0;

/* The most specific first. */
const forms = Object.keys(rows)
  .filter(code => code.startsWith('stored_'))
  .sort((a, b) => fixedSize(b) - fixedSize(a))
  .map(code => {
    const source = rowOf(code)
      ?.en.replaceAll(/[.()]/g, '\\$&')
      .replaceAll(/\{(\w+)\}/g, '(?<$1>.*?)');
    return { code, pattern: new RegExp(`^${source}$`, 's') };
  });

/* What is stored for a name that the Japanese page shows: "Games" for "ゲーム". */
export function storedName(family: string, shown: string): string {
  const form = forms.find(({ code }) => code.startsWith(`stored_${family}.`) && rowOf(code)?.ja === shown.trim());
  return rowOf(form?.code)?.en ?? shown;
}

/* Only the family's own rows are tried, so a user's text elsewhere is never taken for muster's. */
export function storedText(family: string, text: string): string {
  const form =
    isJapanese() && forms.find(({ code, pattern }) => code.startsWith(`stored_${family}.`) && pattern.test(text));
  if (!form) {
    return text;
  }
  const values = Object.entries(form.pattern.exec(text)?.groups ?? {}).map(([name, value]) => ({ name, text: value }));
  return codedText({ code: form.code, values });
}
