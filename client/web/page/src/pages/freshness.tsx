/*
 * How old is what stands there, and what to say while there is nothing.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { useEffect } from 'preact/hooks';
import { cluster } from '../live/cluster';
import { knownUntil, silent } from '../live/events';
import { joinNotes, noted } from '../live/notes';
import { now } from '../live/now';
import type { Reply } from '../live/reply';
import { Foreign } from '../show/foreign';
import { Icon } from '../show/icon';
import { NoteList } from '../show/note_list';
import { Reason } from '../show/reason';
import { route } from '../show/route';
import { ago, moment } from '../show/time';
import { type AnswerNote, code } from '../wire/types';
import { errorWords, outcomeText } from '../words/trouble';
import { t } from '../words/words';
import { noteLinks, refusalLinks } from './search_meant';

type Asked = Pick<Reply<unknown>, 'at' | 'error' | 'again'>;

/* What begins to fill an empty page. */
export const feedCommand = 'muster-feed --format mail_logs --follow /data/pub/mail_logs/mail.current';

/* "up to date" only while updates come; else the time of the data. */
export function Freshness({ reply, age = 0 }: { reply: Asked; age?: number | null | undefined }) {
  if (!reply.at) {
    return null;
  }
  const at = reply.at - (age ?? 0);
  const old = silent.value || age === null || age > 5000 || reply.error;
  const known = Math.max(at, knownUntil.value);
  const fresh = now.value - known < 5000 ? t('just_updated') : t('up_to_date', { ago: ago(known) });
  return (
    <span class="dim" data-fresh={old ? 'no' : 'yes'}>
      {old ? t('as_of', { time: age === null ? t('time_unknown') : moment(new Date(at)) }) : fresh}
    </span>
  );
}

export function Failed({ reply }: { reply: Asked }) {
  const error = reply.error;
  return error ? (
    <div class="note bad" role="alert">
      <Icon name="warn" />
      <Reason {...errorWords(error)} links={refusalLinks(error)} />
      <span class="sp" />
      {error.code !== code.invalid && (
        <button type="button" class="link" onClick={() => reply.again()}>
          {t('try_again')}
        </button>
      )}
    </div>
  ) : null;
}

/* Whether a problem tells of all the gaps that the note does. */
function isProblemToo(note: AnswerNote): boolean {
  const find = ({ values }: Partial<Pick<AnswerNote, 'values'>>, name: string) =>
    values?.find(one => one.name === name);
  const timeOf = (...words: Parameters<typeof find>) => Date.parse(find(...words)?.at ?? '');
  return (
    note.code === 'log_gap' &&
    (cluster.value?.problems ?? []).some(
      problem =>
        problem.code === 'log_gap' &&
        find(problem, 'name')?.text === find(note, 'name')?.text &&
        timeOf(problem, 'from') <= timeOf(note, 'since') &&
        timeOf(problem, 'until') >= timeOf(note, 'until'),
    )
  );
}

/* One notice for all answers of a page. */
export function Incomplete() {
  const { page, id, query } = route.value;
  /* Opening a row asks nothing again. */
  const asked = JSON.stringify([page, id, { ...query, open: undefined }]);
  useEffect(() => {
    noted.value = {};
  }, [asked]);
  const answers = Object.values(noted.value);
  const missing = answers.find(one => one.missing?.until)?.missing;
  /* The Overview lists the problems. */
  const notes = joinNotes(answers.flatMap(one => one.notes)).filter(one => page !== 'overview' || !isProblemToo(one));
  return (
    <NoteList notes={notes} linksOf={noteLinks}>
      {missing && (
        <>
          <span class="dim">
            <Foreign text={outcomeText(missing.reason, missing.reason_coded)} max={512} />
          </span>
          <span class="sp" />
          <button type="button" class="link" onClick={() => location.reload()}>
            {t('try_again')}
          </button>
        </>
      )}
    </NoteList>
  );
}
