/*
 * The node's warning about a message: malware, known phishing or another threat.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { codedText, type Said } from '../words/coded';
import { Icon } from './icon';

export function Danger({ of }: { of: Said | undefined }) {
  return of?.code ? (
    <p class="note bad" role="alert">
      <Icon name="warn" />
      <b>{codedText(of)}</b>
    </p>
  ) : null;
}

/* For a cell of a table. */
export function DangerLine({ of }: { of: Said | undefined }) {
  return of?.code ? <div class="danger">{codedText(of)}</div> : null;
}
