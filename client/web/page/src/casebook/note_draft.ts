/*
 * Notes that are typed but not saved. They stay while their author looks at other pages, and the browser asks before
 * it discards them. Saving a note shares it, so leaving the case does not save it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { signal } from '@preact/signals';
import { CallError, call } from '../wire/call';
import { session } from '../wire/session';
import { type Case, code } from '../wire/types';
import { t } from '../words/words';
import { took } from './current';

const drafts = signal<Record<string, string>>({});

/* Another user may sign in at the same tab. */
const keyOf = (of: Case) => `${of.id} ${session.value?.name}`;
const askFirst = (event: Event) => event.preventDefault();

export const draftOf = (of: Case) => drafts.value[keyOf(of)] ?? '';

export function keepDraft(of: Case, text: string): void {
  drafts.value = { ...drafts.value, [keyOf(of)]: text };
  if (Object.values(drafts.value).some(one => one.trim())) {
    addEventListener('beforeunload', askFirst);
  } else {
    removeEventListener('beforeunload', askFirst);
  }
}

export async function saveDraft(of: Case, put: (value: Case) => void): Promise<void> {
  const typed = draftOf(of);
  const text = typed.trim();
  /* A case, like Cisco XDR's, knows a note by its text. */
  if (text && of.notes.some(note => note.text === text)) {
    throw new CallError(code.invalid, t('note_repeated'));
  }
  if (text) {
    put(took(await call('case.note', { case: of.id, text })));
    /* What was typed meanwhile stays. */
    keepDraft(of, draftOf(of).startsWith(typed) ? draftOf(of).slice(typed.length).trimStart() : draftOf(of));
  }
}
