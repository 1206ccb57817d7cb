/*
 * A note, as a node puts it into an answer.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import type { AnswerNote, CodedValue } from '../../../client/web/page/src/wire/types';

export const note = (code: string, ...values: Partial<CodedValue>[]): AnswerNote => ({
  code,
  values: values as CodedValue[],
  text: '',
  incomplete: false,
});
