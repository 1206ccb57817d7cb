/*
 * The site's own domains: they are never preselected, and a response action on one warns.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { useState } from 'preact/hooks';
import { useReply } from '../live/reply';
import { Consent } from '../show/consent';
import { Button, Dialog, Field } from '../show/controls';
import { Foreign } from '../show/foreign';
import { call } from '../wire/call';
import { exists } from '../wire/session';
import type { Observable } from '../wire/types';
import { t } from '../words/words';

function hostOf({ type, value }: Observable): string {
  try {
    return ['url', 'domain'].includes(type) ? new URL(type === 'url' ? value : `http://${value}`).hostname : '';
  } catch {
    return '';
  }
}

export function useOwnDomains() {
  const { value, error } = useReply('domain.list', {});
  return {
    waiting: exists('domain.list') && !value && !error,
    areNone: Boolean(value) && !value?.domains?.length,
    /* The own domain that an observable is, or lies below or above. */
    find: (observable: Observable) => {
      const host = hostOf(observable);
      const related = (own: string) => `.${host}`.endsWith(`.${own}`) || own.endsWith(`.${host}`);
      return value?.domains?.find(one => related(one.domain))?.domain;
    },
  };
}

function SetDomains({ before, done, onClose }: { before: string[]; done: () => unknown; onClose: () => void }) {
  const [text, setText] = useState(before.join(' '));
  const domains = text.split(/[\s,]+/).filter(Boolean);
  const removed = before.filter(one => !domains.includes(one));
  const save = async () => {
    await call('domain.set', { domains });
    await done();
  };
  return (
    <Dialog
      title={t('own_domains')}
      about={t('own_about')}
      ok={t('save')}
      does="domain.set"
      onOk={save}
      onClose={onClose}
    >
      <Field name={t('own_field')} value={text} onValue={setText} autofocus spellcheck={false} />
      {removed.length > 0 && <Consent what={t('own_removed', { names: removed.join(', ') })} />}
    </Dialog>
  );
}

export function OwnDomains() {
  const reply = useReply('domain.list', {});
  const [setting, setSetting] = useState(false);
  const domains = reply.value?.domains ?? [];
  return reply.value ? (
    <section class="panel" aria-label={t('own_domains')}>
      <header>
        <h2>{t('own_domains')}</h2>
        <span class="dim">{t('own_about')}</span>
        <span class="sp" />
        <Button kind="link" does="domain.set" onPress={() => setSetting(true)}>
          {t('own_edit')}
        </Button>
      </header>
      <ul class="body">
        {domains.map(one => (
          <li>
            <Foreign text={one.domain} /> <span class="dim">{one.set ? t('own_set') : t('own_learnt')}</span>
          </li>
        ))}
        {domains.length === 0 && <li class="dim">{t('own_none')}</li>}
      </ul>
      {setting && (
        <SetDomains
          before={domains.flatMap(one => (one.set ? [one.domain] : []))}
          done={reply.again}
          onClose={() => setSetting(false)}
        />
      )}
    </section>
  ) : null;
}
