/*
 * Names that begin with xn-- as people read them (RFC 3492), for tooltips only.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import punycode from 'punycode';

function decodeLabel(whole: string, label: string): string {
  try {
    return punycode.decode(label.toLowerCase());
  } catch {
    return whole;
  }
}

export function decodeHost(text: string): string {
  return text.replaceAll(/xn--([a-z0-9-]{1,59})/gi, decodeLabel);
}
