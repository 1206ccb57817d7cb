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

const startOf = (one: StoredRecord) => Date.parse(one.record.start ?? '') || 0;

/* A message in an address: "93-4711-START-SERIAL", or "93-i7-START-SERIAL" without a MID. Its sequence alone would find
 * it only among the listed rows, and only until its next log line. A gateway can use a MID again, but not at one time. */
export function openName(one: StoredRecord): string {
  const { mid, icid, serial } = one.record;
  return `${one.sequence}-${mid || `i${icid}`}-${startOf(one)}-${serial}`;
}

/* Lines that arrive late can move a message's start back. */
const wasThereAt = (one: StoredRecord, at: number) =>
  startOf(one) === at || (startOf(one) < at && at <= Date.parse(one.record.last ?? ''));

export interface Story {
  /* The listed row, if there is one. */
  open: StoredRecord | undefined;
  /* The message with its originals and copies, each with its steps. */
  family: StoredRecord[];
  /* Only other messages have its MID by now. */
  isGone: boolean;
  reply: Reply<Records>;
}

export function useStory(name: string | undefined, listed: StoredRecord[]): Story {
  const sequence = Number.parseInt(name ?? '', 10);
  const row = listed.find(one => one.sequence === sequence);
  const [, hasNoMid, number, start, serial] =
    /^\d+-(i?)(\d+)-(\d+)-(.*)$/s.exec(row ? openName(row) : (name ?? '')) ?? [];
  const mid = hasNoMid ? 0 : Number(number);
  const reply = useSideReply('records.show', serial ? { serial, mid, ...(mid ? {} : { icid: Number(number) }) } : null);
  const all = serial && !reply.isAwaited ? (reply.value?.records ?? []) : [];
  const uses = all.filter(one => (one.record.mid ?? 0) === mid && one.record.serial === serial);
  const own = uses.find(one => startOf(one) === Number(start)) ?? uses.find(one => wasThereAt(one, Number(start)));
  /* A copy or an original belongs to the use of the MID that is nearest in time. */
  const apart = (a: StoredRecord, b: StoredRecord) => Math.abs(startOf(a) - startOf(b));
  return {
    open: row ?? listed.find(one => one.sequence === own?.sequence) ?? own,
    family: all.filter(one => own && uses.every(use => apart(one, own) <= apart(one, use))),
    isGone: all.length > 0 && !own,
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
