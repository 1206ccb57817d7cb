/*
 * A note or another code, as a node puts it into an answer.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import type { AnswerNote, Coded, CodedValue } from '../../../client/web/page/src/wire/types';

export const note = (code: string, ...values: Partial<CodedValue>[]): AnswerNote => ({
  code,
  values: values as CodedValue[],
  text: '',
  incomplete: false,
});

export const coded = (code: string, values: Record<string, string | number> = {}): Coded =>
  note(
    code,
    ...Object.entries(values).map(([name, one]) =>
      typeof one === 'number' ? { name, count: one } : { name, text: one },
    ),
  );
