import { noteTaker } from '../live/notes';
import { type Reply, readAnywhere, useAnswer, useSideReply } from '../live/reply';
import type { Range } from '../show/range';
import type { Query } from '../show/route';
import { arrivalOf } from '../show/time';
import { exists } from '../wire/session';
import type { Count, Records, Search, StoredRecord } from '../wire/types';
import { messagesIn } from '../words/counts';
import { isWeb } from './message_facts';
import { searchOf } from './search_key';

const PAGES_MAX = 20;

/* An original that was rewritten, split or handed on is shown as its copies, unless a scanner found something in it that they lack. */
function folded(records: StoredRecord[]): StoredRecord[] {
  const byNumber = new Map(records.map(one => [`${one.record.mid} ${one.record.serial}`, one]));
  return records.filter(({ record, findings = [] }) => {
    const copies = (record.relations ?? [])
      .filter(one => ['rewritten_as', 'split_into', 'handed_to'].includes(one.relation))
      .flatMap(one => byNumber.get(`${one.mid} ${one.serial || record.serial}`) ?? [])
      .filter(copy => copy.record.relations?.some(one => /_(from|by)$/.test(one.relation) && one.mid === record.mid));
    return (
      copies.length === 0 ||
      record.disposition !== 'split' ||
      findings.some(one => !copies.some(copy => copy.findings?.includes(one)))
    );
  });
}

/* Each answer has its own notes. */
type Pages = Records & { answers: Records[] };

/* The node answers with a short page, even an empty one, when it has looked at much. */
async function readOn(search: Search, limit: number): Promise<Pages> {
  let page = await readAnywhere('records.search', { ...search, limit });
  const records = page.records ?? [];
  const answers = [page];
  const missing = () => limit - records.length;
  for (let i = 1; i < PAGES_MAX && page.next && missing() > 0; i++) {
    const after = { before_sequence: page.next, before_time: page.next_time ?? null };
    page = await readAnywhere('records.search', { ...search, ...after, limit: missing() });
    answers.push(page);
    records.push(...(page.records ?? []));
  }
  return { ...page, records, answers };
}

export interface Found extends Records {
  tab: 'mail' | 'web';
}

/* The class `mail` lacks what reports do not count, such as an original that is asked for by its MID. So it is added
 * only where web requests would crowd the mail out. */
async function readMailFirst(query: Query, range: Range | undefined, limit: number): Promise<Pages> {
  const both = await readOn(searchOf(query, range), limit);
  const mail = both.records.filter(one => !isWeb(one.record));
  if (query.direction || mail.length === both.records.length) {
    return both;
  }
  if (!both.more) {
    return mail.length > 0 ? { ...both, records: mail } : both;
  }
  const counted = await readOn(searchOf({ ...query, direction: 'mail' }, range), limit);
  const records = [...new Map([...counted.records, ...mail].map(one => [one.sequence, one])).values()];
  records.sort((a, b) => Date.parse(arrivalOf(b.record) ?? '') - Date.parse(arrivalOf(a.record) ?? ''));
  return { ...(records.length > 0 ? { ...counted, records } : both), answers: [...both.answers, ...counted.answers] };
}

export function useFound(query: Query, range: Range | undefined, limit: number): Reply<Found> {
  const key = `messages ${JSON.stringify(searchOf(query, range))} ${limit}`;
  return useAnswer(key, async () => {
    const takeNotes = noteTaker();
    const { answers, records, ...last } = await readMailFirst(query, range, limit);
    const tab = isWeb(records[0]?.record ?? query) ? 'web' : 'mail';
    /* Rows of mail need no web requests. If no mail is found, the reason may be that it was deleted. */
    const unneeded = tab === 'mail' && records.length > 0 ? ['web_deleted'] : [];
    for (const [at, answer] of answers.entries()) {
      takeNotes(`${key} ${at}`, answer, unneeded);
    }
    return { ...last, records: folded(records), tab };
  });
}

/* A message in an address: "93-4711-SERIAL", or "93-i7-SERIAL" without a MID. Its sequence alone would find it only
 * among the listed rows, and only until its next log line. */
export const openName = ({ sequence, record: { mid, icid, serial } }: StoredRecord) =>
  `${sequence}-${mid || `i${icid}`}-${serial}`;

export interface Story {
  /* The listed row, if there is one. */
  open: StoredRecord | undefined;
  /* The message with its originals and copies, each with its steps. */
  family: StoredRecord[];
  reply: Reply<Records>;
}

export function useStory(name: string | undefined, listed: StoredRecord[]): Story {
  const sequence = Number.parseInt(name ?? '', 10);
  const row = listed.find(one => one.sequence === sequence);
  const [, hasNoMid, number, serial] = /^\d+-(i?)(\d+)-(.*)$/s.exec(row ? openName(row) : (name ?? '')) ?? [];
  const mid = hasNoMid ? 0 : Number(number);
  const reply = useSideReply('records.show', serial ? { serial, mid, ...(mid ? {} : { icid: Number(number) }) } : null);
  const all = serial && !reply.isAwaited ? (reply.value?.records ?? []) : [];
  /* A gateway can use a MID again, and a message's sequence only rises. */
  const uses = all.filter(one => (one.record.mid ?? 0) === mid).sort((a, b) => a.sequence - b.sequence);
  const own = uses.find(one => one.sequence >= sequence) ?? uses.at(-1);
  return {
    open: row ?? listed.find(one => one.sequence === own?.sequence) ?? own,
    family: own && uses.length > 1 ? [own] : all,
    reply,
  };
}

/* null if the node cannot tell; undefined until it has answered. */
type Counted = { mail: number; web: number; isAwaited: boolean } | null | undefined;

function countedOf(search: Search | null, { value, error, isAwaited }: Reply<Count>): Counted {
  if (!search || !value || error) {
    return error && null;
  }
  const web = value.requests ?? 0;
  return typeof value.count === 'number'
    ? { mail: messagesIn(value.count, web, value.uncounted), web, isAwaited }
    : null;
}

export const useSideCount = (search: Search | null) => countedOf(search, useSideReply('report.count', search));

/* The list says which deleted records it needs. */
export function useCount(search: Search | null): Counted {
  const key = `count ${JSON.stringify(search)}`;
  const reply = useAnswer(search && exists('report.count') ? key : null, async () => {
    const takeNotes = noteTaker();
    const answer = await readAnywhere('report.count', search ?? {});
    takeNotes(key, answer, ['mail_deleted', 'web_deleted']);
    return answer;
  });
  return countedOf(search, reply);
}
