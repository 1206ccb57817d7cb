/*
 * What the export may send: which records, and without which of their parts.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { useState } from 'preact/hooks';
import { Consent } from '../show/consent';
import { Dialog, Select } from '../show/controls';
import { call } from '../wire/call';
import type { Export } from '../wire/types';
import { t, word } from '../words/words';

const omissions = [
  ['subjects', 'omit_subjects'],
  ['recipients', 'omit_recipients'],
  ['internal', 'omit_internal'],
  ['web-urls', 'omit_web_urls'],
] as const;

export function ExportSettings({ balance, onClose }: { balance: Export; onClose: () => void }) {
  const off = balance.enabled === 'no';
  const present = off ? 'none' : balance.only ? 'threats' : 'all';
  const [records, setRecords] = useState<string>(off ? 'threats' : present);
  const [omitted, setOmitted] = useState((balance.omitted ?? '').split(','));
  const unticked = omissions
    .map(([name]) => name)
    .filter(name => balance.omitted?.includes(name) && !omitted.includes(name));
  /* To begin with threats needs no second question: the button says so. */
  const more = [...(records === 'all' && present !== 'all' ? ['all'] : []), ...unticked].map(name =>
    word('restored_value', name),
  );

  /* Whatever narrows the export goes first, so that nothing unwanted leaves between two calls. */
  const save = async () => {
    const words = omissions.flatMap(([name]) => (omitted.includes(name) ? [name] : [])).join(',') || 'nothing';
    /* The list only grows, unless it begins with "nothing". */
    const list = unticked.length > 0 && words !== 'nothing' ? `nothing,${words}` : words;
    const omit = async () => words !== balance.omitted && call('export.omit', { omitted: list });
    const select = async () => {
      if (records === 'threats') {
        await call('export.select', { only: 'threats' });
      } else if (records === 'all') {
        await call('export.enable', { all: true });
      } else {
        await call('export.disable', {});
      }
    };
    const widens = off || records === 'all';
    for (const step of records === present ? [omit] : widens ? [omit, select] : [select, omit]) {
      await step();
    }
  };
  return (
    <Dialog
      title={t('export_settings')}
      about={t('export_settings_about')}
      ok={t(off && records !== 'none' ? 'allow_export' : 'save')}
      does="export.select"
      onOk={save}
      onClose={onClose}
    >
      <Select
        name={t('export_records')}
        value={records}
        onValue={setRecords}
        choices={[
          ['threats', t('records_threats')],
          ['all', t('records_all')],
          ['none', t('records_none')],
        ]}
        help={t(
          records === 'threats' ? 'records_threats_help' : records === 'all' ? 'records_all_help' : 'records_none_help',
        )}
      />
      {omissions.map(([name, sentence]) => (
        <label class="tick">
          <input
            type="checkbox"
            checked={omitted.includes(name)}
            onChange={event =>
              setOmitted(event.currentTarget.checked ? [...omitted, name] : omitted.filter(one => one !== name))
            }
          />
          {t(sentence)}
        </label>
      ))}
      {more.length > 0 && <Consent what={t('export_widens', { names: more.join(', ') })} />}
    </Dialog>
  );
}
