/*
 * The input of the search box, as a combobox. The focus stays in the text, and nothing is chosen until an arrow key or
 * the pointer chooses it, so Enter searches for what was typed. While an input method composes, the list is closed.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { useRef, useState } from 'preact/hooks';
import { Foreign } from '../show/foreign';
import { t } from '../words/words';
import { anyOfLines } from './search_key';
import { type Suggestion, type Typed, typedAt, useSuggestions } from './search_suggest';

interface ListProps {
  suggestions: Suggestion[];
  active: number;
  take: (one: Suggestion) => void;
}

function SuggestionList({ suggestions, active, take }: ListProps) {
  return (
    <div id="suggestions" class="menu" role="listbox" aria-label={t('suggestions')} hidden={suggestions.length === 0}>
      {suggestions.map((one, at) => (
        <button
          type="button"
          id={`suggestion-${at}`}
          class="it"
          role="option"
          tabIndex={-1}
          aria-selected={at === active}
          onMouseDown={event => event.preventDefault()}
          onClick={() => take(one)}
        >
          <Foreign text={one.text} max={120} /> <span class="end">{one.about}</span>
        </button>
      ))}
    </div>
  );
}

interface InputProps {
  text: string;
  onText: (text: string) => void;
  onSearch: (text: string) => void;
}

export function SearchInput({ text, onText, onSearch }: InputProps) {
  const box = useRef<HTMLInputElement>(null);
  const [typed, setTyped] = useState<Typed>();
  /* By its text, since stored values may arrive and move it. */
  const [chosen, choose] = useState<string>();
  const suggestions = useSuggestions(typed);
  const active = suggestions.findIndex(one => one.text === chosen);
  const close = () => setTyped(undefined);
  const follow = (input: HTMLInputElement, suggests = true) => {
    onText(input.value);
    choose(undefined);
    setTyped(suggests ? typedAt(input.value, input.selectionEnd ?? 0) : undefined);
  };
  /* A field goes on to its values, and a value completes the search. */
  const take = (one: Suggestion) => {
    const input = box.current;
    if (input && typed) {
      const isField = /^\w+:$/.test(one.text);
      input.setRangeText(one.text, typed.start, input.selectionEnd ?? 0, 'end');
      follow(input, isField);
      if (!isField) {
        onSearch(input.value);
      }
    }
  };
  const press = (event: KeyboardEvent) => {
    const one = suggestions[active];
    if (suggestions.length > 0 && (event.key === 'ArrowDown' || event.key === 'ArrowUp')) {
      const above = (one ? active : suggestions.length) - 1;
      choose(suggestions[event.key === 'ArrowDown' ? active + 1 : above]?.text);
    } else if (one && event.key === 'Enter') {
      take(one);
    } else if (event.key === 'ArrowDown') {
      /* Values may be on their way. */
      if (!typed?.field) {
        document.querySelector<HTMLElement>('main :is(a.row-link, .none a)')?.focus();
      }
    } else {
      /* Any other key may move the caret. If it changes the text, the list opens again. */
      if (event.ctrlKey || event.metaKey || (event.key.length > 1 && !['Backspace', 'Shift'].includes(event.key))) {
        close();
      }
      return;
    }
    event.preventDefault();
  };
  return (
    <>
      <input
        ref={box}
        id="find"
        type="text"
        role="combobox"
        placeholder={t('search_hint')}
        aria-label={t('search')}
        aria-keyshortcuts="/"
        aria-autocomplete="list"
        aria-controls="suggestions"
        aria-expanded={suggestions.length > 0}
        aria-activedescendant={active < 0 ? undefined : `suggestion-${active}`}
        value={text}
        onInput={event => follow(event.currentTarget, !event.isComposing && event.inputType !== 'insertFromPaste')}
        onCompositionEnd={event => follow(event.currentTarget)}
        onClick={event => follow(event.currentTarget, !text)}
        onPaste={event => {
          const input = event.currentTarget;
          const list = anyOfLines(event.clipboardData?.getData('text') ?? '');
          if (list) {
            event.preventDefault();
            input.setRangeText(list, input.selectionStart ?? 0, input.selectionEnd ?? 0, 'end');
            follow(input, false);
          }
        }}
        onKeyDown={press}
        onFocus={event => event.currentTarget.select()}
        onBlur={close}
        spellcheck={false}
        autocapitalize="off"
        autocomplete="off"
      />
      <SuggestionList suggestions={suggestions} active={active} take={take} />
    </>
  );
}
