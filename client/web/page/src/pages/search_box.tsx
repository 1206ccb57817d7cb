/*
 * The search box, the form for those who prefer fields, and what the node made of the text: its criteria, and similar
 * searches that find something.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { useEffect, useState } from 'preact/hooks';
import { read, useReply } from '../live/reply';
import { Button, Dialog, Field, Select } from '../show/controls';
import { Foreign, plain } from '../show/foreign';
import { Icon } from '../show/icon';
import { isFromLink, markChosen, periodOf } from '../show/range';
import { address, go, type Query, refine, route } from '../show/route';
import { call } from '../wire/call';
import { exists } from '../wire/session';
import type { Offer, Term } from '../wire/types';
import { mailAndWeb } from '../words/counts';
import { storedName } from '../words/stored';
import { valueName } from '../words/values';
import { parts, t } from '../words/words';
import { SearchInput } from './search_input';
import { addressKeyOfText, commonFields, criterion, queryOfText, textKeys } from './search_key';
import { fieldName, knownValues } from './search_suggest';

/* The Japanese page shows "ゲーム" for the category that the node knows as "Games". */
const withStoredCategories = (text: string) =>
  text.replace(/\bcategory[:：](?:"([^"]+)"|([^\s)]+))/g, (whole, quoted, bare) => {
    const name = storedName('category', quoted ?? bare);
    return name === (quoted ?? bare) ? whole : criterion('category', name);
  });

/* A new search keeps a period that the user chose for the one before it, unless its text names another. */
function openSearch(text: string, more: Query = {}): void {
  const { page, query } = route.value;
  const typed = queryOfText(withStoredCategories(text), Date.now());
  const period = page === 'messages' && !typed.from && !isFromLink() ? periodOf(query) : {};
  go(address('messages', '', { ...period, ...typed, ...more }));
  markChosen();
}

export function SearchBox() {
  const shown = route.value.query.q ?? '';
  const [text, setText] = useState(shown);
  useEffect(() => setText(shown), [shown]);
  const q = text.trim();
  const search = (typed: string) => {
    if (typed.trim() || shown) {
      openSearch(typed.trim());
      setText(route.value.query.q ?? '');
    }
  };
  const showPeople = () => {
    openSearch(q, { view: 'affected' });
    document.getElementById('main')?.focus(); /* The button is about to go. */
  };
  return (
    <>
      <search class="find">
        <form
          onSubmit={event => {
            event.preventDefault();
            search(text);
          }}
        >
          <Icon name="search" />
          <SearchInput text={text} onText={setText} onSearch={search} />
          <kbd>/</kbd>
        </form>
      </search>
      {q && q !== shown && exists('report.affected') && (
        <span class="wide">
          <Button icon="user" onPress={showPeople}>
            {t('who_affected')}
          </Button>
        </span>
      )}
    </>
  );
}

export function TermChip({ term: { values, excludes, without } }: { term: Term }) {
  const first = values[0]?.key ?? '';
  return (
    <span class={values.length > 1 ? 'chip several' : 'chip'}>
      {excludes && <span class="tag">{t('search_not')}</span>}
      {values.map(({ key, value }, at) => [
        at > 0 && <span class="dim">{t('search_or')}</span>,
        key !== values[at - 1]?.key && <span class="dim">{fieldName(key)}</span>,
        <b>
          <Foreign text={valueName(addressKeyOfText(key), value)} max={100} short />
        </b>,
      ])}
      <Button
        kind="quiet"
        icon="x"
        label={t('remove_filter', { name: fieldName(first) })}
        onPress={() => refine({ q: without || undefined, open: undefined })}
      />
    </span>
  );
}

function offerText({ change, key, value: text, count }: Offer) {
  const value = <Foreign text={text} max={80} short />;
  switch (change) {
    case 'any_time':
      return t('any_time');
    case 'without':
      return parts('offer_without', { value });
    case 'browsing':
      return t('offer_browsing');
    case 'connections':
      return parts('offer_connections', { n: count, value });
    case 'person':
    case 'near_miss':
      return value;
    default:
      return [
        <span class="dim">{fieldName(key)} </span>,
        <Foreign text={valueName(addressKeyOfText(key), text)} max={80} short />,
      ];
  }
}

function OfferLink({ offer }: { offer: Offer }) {
  const period = offer.change === 'any_time' ? periodOf({}) : {};
  const link = address('messages', '', { ...route.value.query, ...period, q: offer.query, open: undefined });
  const count = mailAndWeb(offer.count, offer.requests, offer.uncounted);
  return (
    <a class="btn" href={link} title={plain(offer.query, 300)}>
      <span>{offerText(offer)}</span>
      {offer.change !== 'connections' && <span class="tag a">{offer.at_least ? t('at_least', { count }) : count}</span>}
    </a>
  );
}

/* What may answer the question comes before what only changes it. */
export function Offers({ offers = [], instead }: { offers: Offer[] | undefined; instead?: boolean }) {
  const rejected = offers.filter(one => one.change === 'connections');
  const meant = offers.filter(one => ['person', 'near_miss'].includes(one.change));
  const others = offers.filter(one => !rejected.includes(one) && !meant.includes(one));
  const bar = (name: string, some: Offer[]) =>
    some.length > 0 && (
      <div class="bar offers">
        {name && <span class="dim">{name}</span>}
        {some.map(offer => (
          <OfferLink offer={offer} />
        ))}
      </div>
    );
  return (
    <>
      {bar('', rejected)}
      {bar(t('offers_meant'), meant)}
      {bar(instead ? t('offers_instead') : t('offers_also'), others)}
    </>
  );
}

const textSearch = (q: string) => ({ key: 'query', value: q });

/* The criterion that a field shows: one value of its key. */
const termOf = (key: string, terms: Term[] = []) =>
  terms.find(({ values, excludes }) => !excludes && values.length === 1 && values[0]?.key === key);

/* Only the node can take a criterion out of a text. */
async function textWithout(q: string, keys: string[]): Promise<string> {
  let rest = q;
  for (const key of keys) {
    rest = rest && (termOf(key, (await read('records.explain', textSearch(rest))).terms)?.without ?? rest);
  }
  return rest;
}

/* A field's name in the address. There, `from` is the start of the period. */
const inAddress = (key: string) => (key === 'from' ? '' : addressKeyOfText(key));

function offersOf(key: string) {
  const offers = key === 'extension' ? ['pdf', 'docx', 'docm', 'xlsx', 'zip', 'html', 'exe'] : knownValues(key);
  return offers.length > 0 ? { offers, placeholder: `${offers.slice(0, 2).join(', ')} …` } : {};
}

/* The form changes the text of the search box, so that its users learn the keys. */
export function SearchForm({ onClose, web }: { onClose: () => void; web?: boolean }) {
  const { query } = route.value;
  const fields = commonFields[web || query.direction === 'web' ? 'web' : 'mail'];
  const all = [...textKeys].sort((a, b) => fieldName(a).localeCompare(fieldName(b)));
  const terms = useReply('records.explain', query.q ? textSearch(query.q) : null).value?.terms;
  const active = (key: string) => query[inAddress(key)] ?? termOf(key, terms)?.values[0]?.value ?? '';
  const [values, setValues] = useState<Record<string, string>>({});
  const [other, setOther] = useState({ key: 'address', value: '', excludes: false });
  const search = async () => {
    const changed = fields.filter(key => key in values);
    const named = changed.flatMap(key => (values[key]?.trim() ? [criterion(key, values[key].trim())] : []));
    const last = other.value.trim() && `${other.excludes ? '-' : ''}${criterion(other.key, other.value.trim())}`;
    const replaced = changed.filter(key => !query[inAddress(key)] && active(key));
    const q = [await textWithout(query.q ?? '', replaced), ...named, last].filter(Boolean).join(' ');
    /* What the node refuses is said in the form, where it can be corrected. */
    if (q) {
      await call('records.search', { ...textSearch(q), limit: 1 }, { reads: true, stale: true });
    }
    refine({ ...Object.fromEntries(changed.map(key => [inAddress(key), undefined])), q, open: undefined });
  };
  return (
    <Dialog title={t('filter')} about={t('search_syntax')} ok={t('show')} onOk={search} onClose={onClose}>
      <div class="pairs">
        {fields.map(key => (
          <Field
            name={fieldName(key)}
            value={values[key] ?? active(key)}
            onValue={value => setValues(before => ({ ...before, [key]: value }))}
            autofocus={key === fields[0]}
            {...offersOf(key)}
            spellcheck={false}
          />
        ))}
      </div>
      <details class="further">
        <summary>{t('search_more')}</summary>
        <div class="pairs under">
          <Select
            name={t('search_other')}
            value={other.key}
            onValue={key => setOther({ ...other, key })}
            choices={all.map(key => [key, fieldName(key)])}
          />
          <Field
            name={t('value')}
            value={other.value}
            {...offersOf(other.key)}
            onValue={value => setOther({ ...other, value })}
            spellcheck={false}
          />
        </div>
        <label class="tick">
          <input
            type="checkbox"
            checked={other.excludes}
            onChange={event => setOther({ ...other, excludes: event.currentTarget.checked })}
          />
          {t('search_exclude')}
        </label>
      </details>
    </Dialog>
  );
}
