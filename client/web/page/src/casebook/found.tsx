/*
 * Observables that the node finds in pasted text, with ticks. What is internal, the site's own or doubtful is not
 * ticked, nor is what only the cloud finds. The rows have no verdicts: any value may hold a name or a password, so none
 * leaves the cluster before it is added.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { useEffect, useState } from 'preact/hooks';
import { Button } from '../show/controls';
import { Foreign } from '../show/foreign';
import { failure, type Notice } from '../show/notice';
import { Reason } from '../show/reason';
import { call } from '../wire/call';
import type { Case, Found } from '../wire/types';
import { t, word } from '../words/words';
import { isIn, tryAdd } from './current';
import { useOwnDomains } from './own_domains';

const TYPED_MS = 300;

const doubts = {
  file: 'may_be_file',
  ending: 'may_be_no_domain',
  words: 'may_have_words',
  fragment: 'may_be_fragment',
} as const;

export function FoundInText({ text, to, onDone }: { text: string; to: Case | null; onDone: () => void }) {
  const [byNode, setByNode] = useState<Found[]>();
  const [byCloud, setByCloud] = useState({ text, found: [] as Found[] });
  const [problem, setProblem] = useState<Notice | null>(null);
  const [chosen, setChosen] = useState<Record<string, boolean>>({});

  const own = useOwnDomains();

  const look = async (cloud: boolean) => {
    try {
      if (cloud) {
        setByCloud({ text, found: (await call('pivot.find', { text, cloud })).found });
      } else {
        setByNode((await call('pivot.find', { text })).found);
      }
      setProblem(null);
    } catch (error) {
      setByNode(before => (cloud ? before : undefined));
      setProblem(failure(error));
    }
  };
  useEffect(() => {
    const timer = setTimeout(() => look(false), TYPED_MS);
    return () => clearTimeout(timer);
  }, [text]);

  const known = new Set(byNode?.map(one => one.value));
  const found = byNode?.concat(byCloud.text === text ? byCloud.found.filter(one => !known.has(one.value)) : []);
  const doubtOf = (one: Found) => {
    if (one.internal || own.find(one)) {
      return t(one.internal ? 'found_internal' : 'own_domain');
    }
    return known.has(one.value) ? one.doubt && t(doubts[one.doubt]) : t('found_by_cloud');
  };
  const ticked = (one: Found) => chosen[one.value] ?? !(own.waiting || doubtOf(one));
  const wanted = (found ?? []).filter(one => !isIn(to, one) && ticked(one));
  return (
    <section aria-label={t('found')}>
      {problem && (
        <p class="problem">
          <Reason {...problem} />
        </p>
      )}
      {found?.length === 0 && <p class="help">{t('found_nothing')}</p>}
      {found && found.length > 0 && (
        <div class="found">
          {found.map(one => (
            <label class="tick">
              <input
                type="checkbox"
                checked={!isIn(to, one) && ticked(one)}
                disabled={isIn(to, one)}
                onChange={event => setChosen({ ...chosen, [one.value]: event.currentTarget.checked })}
              />
              <span title={one.stood === one.value ? undefined : one.doubt ? one.value : one.stood}>
                <Foreign text={one.doubt ? one.stood : one.value} short />
              </span>
              <span class={doubtOf(one) ? 'tag' : 'dim'}>
                {isIn(to, one) ? t('in_the_case') : doubtOf(one) || word('type', one.type)}
              </span>
            </label>
          ))}
        </div>
      )}
      <div class="row wrap gap">
        <Button
          kind="primary"
          does="case.add"
          off={wanted.length === 0 && t('found_none_ticked')}
          onPress={async () => {
            if (await tryAdd(wanted, to)) {
              onDone();
            }
          }}
        >
          {t('add_n', { n: wanted.length })}
        </Button>
        <Button kind="quiet" does="case.add" onPress={() => look(true)}>
          {t('ask_cloud')}
        </Button>
      </div>
    </section>
  );
}
