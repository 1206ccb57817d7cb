/*
 * The examples of search values in Japanese.
 *
 * SPDX-License-Identifier: Apache-2.0
 */

/* The English in the examples of protocol/key_table.h, replaced in this order. The values stay as they are typed. */
const exampleWords = {
  'how it begins': 'アドレスの先頭部分',
  ' (at least two letters)': '（2 文字以上）',
  ' (a word has at least two letters)': '（各単語は 2 文字以上）',
  ' (at least /16, or /48 of version 6)': '（/16 以上、IPv6 は /48 以上）',
  '64 hexadecimal digits': '64 桁の 16 進数',
  ', or ': '、',
  ' or ': '、',
  ', ': '、',
};

export const exampleText = (example: string) =>
  Object.entries(exampleWords).reduce((text, pair) => text.replaceAll(...pair), example);
