/*
 * The watches: searches, lists of indicators and cases that raise alerts.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { useId, useState } from 'preact/hooks';
import { takeNotes } from '../live/notes';
import { useReply } from '../live/reply';
import { Button, Dialog, Field, Select } from '../show/controls';
import { Foreign } from '../show/foreign';
import { tell } from '../show/notice';
import { address } from '../show/route';
import { Moment } from '../show/time';
import { call } from '../wire/call';
import { mayCall } from '../wire/session';
import type { Watch, WatchOffer } from '../wire/types';
import { actorName } from '../words/audit_text';
import { parts, t } from '../words/words';
import { Failed } from './freshness';

/* The node's built-in and offered watches, by name: what each finds, which is also the title of its alerts. */
const offered = new Map([
  ['delivered-phishing', 'watch_phishing'],
  ['harmful-sites', 'watch_sites'],
  ['outgoing-threats', 'watch_outgoing'],
] as const);
export const offeredTitle = (name = '') => offered.get(name as 'delivered-phishing');

export function AddWatch({ list = '', onClose }: { list?: string; onClose: () => void }) {
  const id = useId();
  const [name, setName] = useState('');
  const [kind, setKind] = useState(list ? 'list' : 'search');
  const [search, setSearch] = useState('');
  const [indicators, setIndicators] = useState(list);
  const [chosen, choose] = useState('');
  const cases = useReply('case.list', { limit: 1000 }).value?.cases.filter(one => !one.closed) ?? [];
  const caseId = chosen || (cases[0]?.id ?? '');
  const kinds: [string, string][] = [
    ['search', t('watch_search')],
    ['list', t('watch_list')],
  ];
  const add = async () => {
    const what = kind === 'search' ? { search } : kind === 'list' ? { indicators } : { case_id: Number(caseId) };
    const added = await call('watch.add', { name: name.trim(), ...what });
    takeNotes('watch.add', added);
    tell({ text: t('watch_added'), ...(kind === 'list' ? { detail: added.message } : {}) });
  };
  return (
    <Dialog
      title={t('watch_add')}
      about={t('watch_add_about')}
      ok={t('add')}
      does="watch.add"
      onOk={add}
      onClose={onClose}
    >
      <Field name={t('name')} value={name} onValue={setName} maxLength={64} required autofocus />
      <Select
        name={t('watch_kind')}
        value={kind}
        onValue={setKind}
        choices={cases.length > 0 ? [...kinds, ['case', t('case')]] : kinds}
      />
      {kind === 'search' && (
        <Field
          name={t('watch_search')}
          more="class:threat result:delivered"
          value={search}
          onValue={setSearch}
          spellcheck={false}
          required
        />
      )}
      {kind === 'list' && (
        <div>
          <label for={id}>{t('watch_list')}</label>
          <textarea
            id={id}
            rows={6}
            required
            spellcheck={false}
            value={indicators}
            onInput={event => setIndicators(event.currentTarget.value)}
          />
        </div>
      )}
      {kind === 'case' && (
        <Select name={t('case')} value={caseId} onValue={choose} choices={cases.map(one => [one.id, one.title])} />
      )}
    </Dialog>
  );
}

function Watched({ watch: { search, indicators = 0, case_id, idle } }: { watch: Watch }) {
  if (search) {
    return (
      <a href={address('messages', '', { q: search })}>
        <Foreign text={search} />
      </a>
    );
  }
  return case_id ? (
    <>
      <a href={address('cases', `${case_id}`)}>{`${t('case')} ${case_id}`}</a>{' '}
      {idle && <span class="tag">{t('watch_idle')}</span>}
    </>
  ) : (
    <span>{t('watch_indicators', { n: indicators })}</span>
  );
}

function Offer({ of }: { of: WatchOffer }) {
  const title = offeredTitle(of.name);
  const add = async () => {
    takeNotes('watch.add', await call('watch.add', of));
    tell({ text: t('watch_added') });
  };
  return (
    <tr>
      <td>{title ? t(title) : <Foreign text={of.name} />}</td>
      <td>
        <a href={address('messages', '', { q: of.search })}>
          <Foreign text={of.search} />
        </a>
      </td>
      <td>
        <span class="tag">{t('watch_suggested')}</span>
      </td>
      <td class="num nowrap trail">
        <Button does="watch.add" onPress={add}>
          {t('watch_take')}
        </Button>
      </td>
    </tr>
  );
}

export function Watches() {
  const reply = useReply('watch.list', {}, ['cases']);
  const [adding, setAdding] = useState(false);
  const [removing, setRemoving] = useState('');
  const watches = reply.value?.watches ?? [];
  const offers = (mayCall('watch.add') && reply.value?.offers) || [];
  return (
    <div class="panel">
      <header>
        <h2>{t('watches')}</h2>
        <span class="sp" />
        <Button icon="plus" does="watch.add" onPress={() => setAdding(true)}>
          {t('watch_add')}
        </Button>
      </header>
      <Failed reply={reply} />
      {watches.length + offers.length > 0 && (
        <table class="slim">
          <tbody>
            {watches.map(watch => (
              <tr key={watch.name}>
                <td>
                  <Foreign text={watch.name} />
                </td>
                <td>
                  <Watched watch={watch} />
                </td>
                <td class="dim">
                  <Foreign text={actorName(watch.created_by)} />, <Moment at={watch.created} />
                </td>
                <td class="num nowrap trail">
                  <Button kind="quiet" does="watch.remove" onPress={() => setRemoving(watch.name)}>
                    {t('remove_menu')}
                  </Button>
                </td>
              </tr>
            ))}
            {offers.map(offer => (
              <Offer key={offer.name} of={offer} />
            ))}
          </tbody>
        </table>
      )}
      {reply.value && watches.length === 0 && <p class="foot dim">{t('watches_about')}</p>}
      {adding && <AddWatch onClose={() => setAdding(false)} />}
      {removing && (
        <Dialog
          title={parts('remove_title', { name: <Foreign text={removing} /> })}
          about={t('watch_remove_about')}
          ok={t('remove')}
          danger
          does="watch.remove"
          onOk={() => call('watch.remove', { name: removing })}
          onClose={() => setRemoving('')}
        />
      )}
    </div>
  );
}
