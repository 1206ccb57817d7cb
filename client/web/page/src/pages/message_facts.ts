import { address } from '../show/route';
import type { MessageRecord } from '../wire/types';
import { number, t, word } from '../words/words';

export const related = (record: Partial<Pick<MessageRecord, 'relations'>>, name: string) =>
  record.relations?.find(one => one.relation === name)?.mid;

export const isWeb = (of: { direction?: string | undefined }) => of.direction === 'web';

export const outcomeOf = (of: { direction?: string | undefined }, disposition: string) =>
  word(isWeb(of) ? 'web' : 'outcome', disposition);

/* A web request is from a user or an address, and to a host. */
export const senderOf = (record: MessageRecord) => (isWeb(record) ? record.from : record.sender) || record.sender_ip;
/* Those who were rejected on arrival are in neither `recipients` nor `recipient_count`. */
const rejectedOf = ({ outcomes = [], recipients }: MessageRecord) =>
  outcomes.flatMap(({ disposition, recipient }) =>
    disposition === 'rejected' && recipient && !recipients?.includes(recipient) ? recipient : [],
  );
export const recipientsOf = (record: MessageRecord) =>
  isWeb(record)
    ? record.observables?.filter(one => one.type === 'domain').map(one => one.value)
    : [...(record.recipients ?? []), ...rejectedOf(record)];
/* A row's outcome is not that of a recipient who moved to a copy. */
export const firstRecipient = (record: MessageRecord) =>
  (record.outcomes?.[0]?.disposition === 'split' &&
    record.outcomes.find(one => one.disposition === record.disposition)?.recipient) ||
  recipientsOf(record)?.[0];

export const otherRecipients = (record: MessageRecord) =>
  Math.max(record.recipients?.length ?? 0, record.recipient_count ?? 0) + rejectedOf(record).length - 1;

/* In the units of size: in a search. */
export function sizeText(bytes: number): string {
  if (bytes < 1024) {
    return bytes ? t('n_bytes', { n: bytes }) : '';
  }
  if (bytes >= 1024 ** 3) {
    return `${(bytes / 1024 ** 3).toFixed(1)} GB`;
  }
  return bytes < 1024 ** 2 ? `${number(Math.round(bytes / 1024))} KB` : `${(bytes / 1024 ** 2).toFixed(1)} MB`;
}

/* Opens the latest message with this MID, beside the list of all that have it. */
export const messageLink = (mid: number, serial: string) =>
  address('messages', '', { mid: String(mid), serial, open: `${Number.MAX_SAFE_INTEGER}-${mid}-${serial}` });
