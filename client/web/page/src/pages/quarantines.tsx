import { noteTaker } from '../live/notes';
import { readAnywhere, useAnswer } from '../live/reply';
import { Button } from '../show/controls';
import { Foreign } from '../show/foreign';
import { periodOf, rangeOf } from '../show/range';
import { withFullStop } from '../show/reason';
import { address, route } from '../show/route';
import { Moment } from '../show/time';
import { exists } from '../wire/session';
import type { AnswerNote, HeldPlace, Search } from '../wire/types';
import { codedText } from '../words/coded';
import { number, t } from '../words/words';
import { Failed } from './freshness';
import { HeldNow } from './held_now';
import { searchOf } from './search_key';
import { TimeMenu } from './time_menu';

const HELD = 'result:quarantined or pending';

/* At many sites every answer has these notes. They explain a figure, and warn of nothing. */
const FOOTNOTES = ['held_maybe_expired', 'held_centrally'];

/* The messages of a search text, in the page's period. */
function messages(q: string): string {
  return address('messages', '', { q, ...periodOf(route.value.query) });
}

/* Without a cause, the name is the log's own words. */
function reasonText(cause: string, name: string): string {
  const values = Object.entries({ cause, name, response: name }).map(([name, text]) => ({ name, text }));
  return codedText({ code: cause ? 'because' : 'because_logged', values });
}

function Reasons({ of }: { of: HeldPlace }) {
  return (
    <ul>
      {of.reasons?.map(({ cause, name, messages }) => (
        <li>
          {cause || name ? reasonText(cause, name) : t('held_no_reason')} <span class="dim">({number(messages)})</span>
        </li>
      ))}
      {of.answer && (
        <li>
          <Foreign text={of.answer} />{' '}
          <span class="dim nowrap">
            (<Moment at={of.answered} />)
          </span>
        </li>
      )}
    </ul>
  );
}

function Places({
  places,
  waiting,
  foot,
}: {
  places: HeldPlace[];
  waiting?: boolean;
  foot?: AnswerNote[] | undefined;
}) {
  const title = waiting ? t('held_waiting') : t('held_in');
  const rows = places.filter(one => (one.disposition === 'pending') === Boolean(waiting));
  return (
    <section class="panel" aria-label={title}>
      <header>
        <h2>{title}</h2>
      </header>
      {rows.length === 0 ? (
        <p class="none">{t('held_none')}</p>
      ) : (
        <table class="fixed slim">
          <thead>
            <tr>
              <th class="w-20">{waiting ? t('held_destination') : t('key_quarantine')}</th>
              <th class="num w-m">{t('messages')}</th>
              <th class="num w-m">{t('held_recipients')}</th>
              <th class="w-l">{t('held_oldest')}</th>
              <th>{waiting ? t('held_answer') : t('held_why')}</th>
            </tr>
          </thead>
          <tbody>
            {rows.map(one => (
              <tr>
                <td>{one.place ? <Foreign text={one.place} /> : <span class="dim">{t('held_unnamed')}</span>}</td>
                <td class="num trail" data-label={t('messages')}>
                  {one.place ? <a href={messages(one.query)}>{number(one.messages)}</a> : number(one.messages)}
                </td>
                <td class="num" data-label={t('held_recipients')}>
                  {number(one.recipients)}
                </td>
                <td class="dim" data-label={t('held_oldest')}>
                  <Moment at={one.oldest} />
                </td>
                <td>
                  <Reasons of={one} />
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
      {foot?.[0] && <p class="help foot">{foot.map(note => withFullStop(codedText(note))).join(' ')}</p>}
    </section>
  );
}

function useHeld(search: Search) {
  return useAnswer(exists('report.held') ? `report.held ${JSON.stringify(search)}` : null, async () => {
    const takeNotes = noteTaker();
    const answer = await readAnywhere('report.held', search);
    takeNotes('report.held', answer, FOOTNOTES);
    return answer;
  });
}

export function QuarantinesPage() {
  const { query } = route.value;
  const range = rangeOf();
  const reply = useHeld(searchOf({}, range));
  const foot = reply.value?.freshness?.notes?.filter(note => FOOTNOTES.includes(note.code));
  const places = reply.value?.places ?? [];
  return (
    <>
      <div class="head">
        <h1>{t('page_quarantines')}</h1>
        <Button kind="quiet" icon="refresh" label={t('look_again')} onPress={reply.again} />
        <span class="sp" />
        <TimeMenu range={range} any />
      </div>
      <Failed reply={reply} />
      <HeldNow
        key={`${query.quarantine} ${query.recipient}`}
        known={places.flatMap(one => (one.disposition === 'quarantined' && one.place) || [])}
      />
      {reply.value && [<Places places={places} foot={foot} />, <Places places={places} waiting />]}
      {places.length > 0 && (
        <p class="gap">
          <a href={messages(HELD)}>{t('held_all')}</a>
        </p>
      )}
    </>
  );
}
