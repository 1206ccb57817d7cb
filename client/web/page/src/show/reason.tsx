/*
 * What went wrong, what helps, and the English words behind it, marked as such.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import type { Words } from '../words/trouble';
import { Foreign } from './foreign';
import { CodeLink } from './help';

const DETAIL_MAX = 1024;

export const withFullStop = (text: string) => (/[.!?…。]$/.test(text) ? text : `${text}.`);

/* The daemon's messages have no full stop. One is added where advice follows on the same line. */
const beforeAdvice = (text: string, advice?: string) => (advice ? withFullStop(text) : text);

export function Detail({ text }: { text: string | undefined }) {
  return text ? (
    <span lang="en">
      {' '}
      (<Foreign text={text} max={DETAIL_MAX} />)
    </span>
  ) : null;
}

/* Addresses, by the words of a sentence that lead to them. */
export type Links = [string, string][];

function linked(text: string, [link, ...others]: Links): preact.ComponentChildren {
  if (!link) {
    return text;
  }
  const [words, href] = link;
  return text.split(words).map((part, at) => [
    at > 0 && (
      <a class="meant" href={href}>
        {words}
      </a>
    ),
    linked(part, others),
  ]);
}

/* `even`: the remedy is not dimmed. */
export function Reason({ text, helps, detail, refusal, even, links = [] }: Words & { even?: boolean; links?: Links }) {
  return (
    <span>
      {beforeAdvice(text, helps)}{' '}
      {helps && (
        <span class={even ? '' : 'dim'}>
          {linked(
            helps,
            [...links].sort(([a], [b]) => b.length - a.length),
          )}
        </span>
      )}
      <Detail text={detail} />
      <CodeLink family="refusal" code={refusal} />
    </span>
  );
}
