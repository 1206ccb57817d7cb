/*
 * The manual's search box and its results. The text is fetched when the box is first used; queries stay in the browser.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { Icon } from '../show/icon';
import { type Finder, type Hit, makeFinder, termsOf, wordsOf } from './ranking';

const EXCERPT_SIZE = 190;
const LEAD_SIZE = 50;

const matchesIn = (text: string, terms: string[]) =>
  wordsOf(text).filter(({ word }) => termsOf(word).some(term => terms.includes(term)));

/* The passage that has the most different words of the query. */
function excerptOf({ text, terms }: Hit): string {
  const matches = matchesIn(text, terms);
  const variety = matches.map(first => {
    const near = matches.filter(({ at }) => at >= first.at && at < first.at + EXCERPT_SIZE - LEAD_SIZE);
    return new Set(near.map(({ word }) => termsOf(word)[0])).size;
  });
  const start = Math.max(0, (matches[variety.indexOf(Math.max(...variety))]?.at ?? 0) - LEAD_SIZE);
  const passage = text.slice(start, start + EXCERPT_SIZE);
  const begun = start > 0 ? passage.replace(/^\w*\s*/, '… ') : passage;
  return start + EXCERPT_SIZE < text.length ? begun.replace(/\s*\w*$/, ' …') : begun;
}

function marked(text: string, terms: string[]): preact.ComponentChildren {
  const parts: preact.ComponentChild[] = [];
  let end = 0;
  for (const { word, at } of matchesIn(text, terms)) {
    parts.push(text.slice(end, at), <mark>{text.slice(Math.max(at, end), at + word.length)}</mark>);
    end = at + word.length;
  }
  return [parts, text.slice(end)];
}

function Result({ hit, onChoose }: { hit: Hit; onChoose: () => void }) {
  return (
    <li>
      <a href={`/manual/${hit.path}${hit.anchor && `#${hit.anchor}`}`} onClick={onChoose}>
        <small>{hit.anchor ? `${hit.kind} › ${hit.page}` : hit.kind}</small>
        <b>{hit.title}</b>
        <span>{marked(excerptOf(hit), hit.terms)}</span>
      </a>
    </li>
  );
}

type Index = { state: 'unused' | 'loading' | 'failed' } | { state: 'ready'; find: Finder };

function statusOf({ state }: Index, count: number): string {
  if (state !== 'ready') {
    return state === 'failed' ? 'The search could not be loaded. Reload the page.' : 'Searching …';
  }
  return count > 0 ? 'Best matches first' : 'Nothing found. Try other words.';
}

export function Search({ sectionsUrl }: { sectionsUrl: string }) {
  const box = useRef<HTMLDivElement>(null);
  const [index, setIndex] = useState<Index>({ state: 'unused' });
  const [query, setQuery] = useState('');
  const [isOpen, setOpen] = useState(false);

  const open = async () => {
    setOpen(true);
    if (index.state === 'unused') {
      setIndex({ state: 'loading' });
      try {
        setIndex({ state: 'ready', find: await makeFinder(await (await fetch(sectionsUrl)).json()) });
      } catch {
        setIndex({ state: 'failed' });
      }
    }
  };

  useLayoutEffect(() => {
    const closeIfOutside = (event: Event) => box.current?.contains(event.target as Node) || setOpen(false);
    addEventListener('pointerdown', closeIfOutside);
    addEventListener('focusin', closeIfOutside);
    addEventListener('keydown', event => {
      const stops = [...(box.current?.querySelectorAll<HTMLElement>('input, a') ?? [])];
      const at = stops.indexOf(event.target as HTMLElement);
      const inside: Record<string, () => void> = {
        ArrowDown: () => stops[at + 1]?.focus(),
        ArrowUp: () => stops[at - 1]?.focus(),
        Enter: () => stops[Math.max(at, 1)]?.click(),
        Escape: () => {
          stops[0]?.focus();
          setOpen(false);
        },
      };
      const outside: typeof inside = { '/': () => stops[0]?.focus() };
      const act = (at < 0 ? outside : inside)[event.key];
      if (act && !event.isComposing && !event.ctrlKey && !event.metaKey) {
        event.preventDefault();
        act();
      }
    });
  }, []);

  const isShown = isOpen && query.trim() !== '';
  const hits = isShown && index.state === 'ready' ? index.find(query) : [];
  return (
    <div ref={box}>
      <Icon name="search" />
      <input
        type="search"
        aria-label="Search the manual"
        placeholder="Search, or ask a question"
        maxLength={300}
        value={query}
        onFocus={open}
        onInput={event => {
          setQuery(event.currentTarget.value);
          setOpen(true);
        }}
      />
      <div class="results" hidden={!isShown}>
        <p role="status">{statusOf(index, hits.length)}</p>
        <ol>
          {hits.map(hit => (
            <Result hit={hit} onChoose={() => setOpen(false)} />
          ))}
        </ol>
      </div>
    </div>
  );
}
