/*
 * The notes of an answer, in the words of the catalogue.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import type { ComponentChildren } from 'preact';
import type { AnswerNote } from '../wire/types';
import { asSentence, codedWords } from '../words/coded';
import { Icon } from './icon';
import { type Links, Reason } from './reason';

interface NoteListProps {
  notes: AnswerNote[] | undefined;
  linksOf?: (note: AnswerNote) => Links;
  children?: ComponentChildren;
}

/* One box for all. `children` follow the notes. */
export function NoteList({ notes = [], linksOf, children }: NoteListProps) {
  const isIncomplete = notes.some(note => note.incomplete);
  return notes.length > 0 ? (
    <div class={isIncomplete ? 'note bad' : 'note'} role={isIncomplete ? 'alert' : 'status'}>
      <Icon name="warn" />
      <div>
        {notes.map(note => (
          <div>
            <Reason {...asSentence(codedWords(note), note)} even links={linksOf?.(note) ?? []} />
          </div>
        ))}
      </div>
      {children}
    </div>
  ) : null;
}
