/*
 * The access log: who signed in, searched, opened and downloaded, and which nodes' entries are missing.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { read, useAnswer } from '../live/reply';
import { Button, Menu } from '../show/controls';
import { Foreign } from '../show/foreign';
import { Icon } from '../show/icon';
import { rangeOf } from '../show/range';
import { refine, route } from '../show/route';
import { Moment } from '../show/time';
import type { Access, AccessGap, Params, Words } from '../wire/types';
import { actorName } from '../words/audit_text';
import { storedText } from '../words/stored';
import { outcomeText } from '../words/trouble';
import { parts, sentenceFor, t, word } from '../words/words';
import { Failed } from './freshness';
import { TimeMenu } from './time_menu';

const PAGE = 200;
/* This target continues with a sentence for each file. */
const MALWARE = 'report:malware';
const actions: Words['access_action'][] = [
  'sign-in',
  'refused',
  'search',
  'open',
  'report',
  'download',
  'relay',
  'review',
];

function Gap({ node, cause, at, count, detail, detail_coded }: AccessGap) {
  const sentence = (sentenceFor('gap', cause) ?? 'gap_silent') as 'gap_lost';
  return (
    <div class="note" role="status">
      <Icon name="warn" />
      <span>
        {parts(sentence, { node: <Foreign text={node} />, time: <Moment at={at ?? null} />, n: count ?? 0 })}{' '}
        {detail && (
          <span class="dim">
            <Foreign text={outcomeText(detail, detail_coded)} max={200} />
          </span>
        )}
      </span>
    </div>
  );
}

/* A search stays as it was typed. Any other target begins with muster's word for what was read. */
function targetOf({ action, target = '' }: Access): string {
  if (action === 'report' && target.startsWith(MALWARE)) {
    const sentences = target.slice(MALWARE.length + 1).split(/(?<= messages?\)) /);
    return [storedText('access', MALWARE), ...sentences.map(one => storedText('malware', one))].join(' ');
  }
  const own = action === 'refused' ? /\S+/g : /^\S+( list:\w+)?|\bcase:\d+$/g;
  return action === 'search' ? target : target.replace(own, words => storedText('access', words));
}

function Entry({ of }: { of: Access }) {
  const target = targetOf(of).replaceAll(/[\t\r\n]+/g, ' ');
  const actor = of.actor === 'cloud' ? t('the_cloud') : actorName(of.actor ?? '');
  return (
    <tr>
      <td class="dim nowrap">
        <Moment at={of.at} />
      </td>
      <td class="nowrap">{actor ? <Foreign text={actor} max={128} /> : t('access_unknown')}</td>
      <td class="nowrap">{word('access', of.action)}</td>
      <td class="lead">
        {target ? <Foreign text={target} max={target.length} /> : t('access_everything')}
        {(of.since || of.until) && (
          <span class="dim nowrap">
            {' ('}
            {of.since && <Moment at={of.since} />} – {of.until && <Moment at={of.until} />})
          </span>
        )}
      </td>
      <td class="dim">
        <Foreign text={storedText('origin', of.origin ?? '')} max={64} />
      </td>
      <td class="dim wide">
        <Foreign text={of.node ?? ''} max={64} />
      </td>
    </tr>
  );
}

function Filter({ name, label }: { name: 'who' | 'text'; label: string }) {
  return (
    <input
      class="by"
      type="search"
      aria-label={label}
      placeholder={label}
      value={route.value.query[name] ?? ''}
      onChange={event => refine({ [name]: event.currentTarget.value.trim(), before: undefined })}
    />
  );
}

export function Accesses() {
  const range = rangeOf(7 * 24);
  const { who: actor = '', text = '', before = '' } = route.value.query;
  const action = actions.find(one => one === route.value.query.action) ?? '';
  const query: Params<'access.list'> = {
    ...(range ? { since: range.from, until: range.until } : {}),
    ...{ actor, text, action, before: Number(before) || 0, limit: PAGE },
  };
  const reply = useAnswer(`access ${JSON.stringify(query)}`, () => read('access.list', query));
  const { entries = [], gaps = [], next } = reply.value ?? {};
  const nameOf = (one: string) => (one ? word('access', one) : t('access_any'));
  return (
    <>
      <div class="bar">
        <TimeMenu range={rangeOf(7 * 24)} />
        <Menu
          label={t('what')}
          choices={['', ...actions].map(one => ({
            name: nameOf(one),
            chosen: one === action,
            act: () => refine({ action: one, before: undefined }),
          }))}
        >
          {nameOf(action)}
        </Menu>
        <Filter name="who" label={t('who')} />
        <Filter name="text" label={t('access_whose')} />
      </div>
      <Failed reply={reply} />
      {gaps.map(gap => (
        <Gap {...gap} />
      ))}
      {reply.value && (
        <div class="panel">
          {entries.length > 0 ? (
            <table class="slim accesses">
              <thead>
                <tr>
                  <th>{t('time')}</th>
                  <th>{t('who')}</th>
                  <th>{t('what')}</th>
                  <th>{t('access_target')}</th>
                  <th>{t('from_where')}</th>
                  <th class="wide">{t('access_node')}</th>
                </tr>
              </thead>
              <tbody>
                {entries.map(entry => (
                  <Entry of={entry} />
                ))}
              </tbody>
            </table>
          ) : (
            <p class="none">{next || before ? t('access_none_here') : t('access_none')}</p>
          )}
        </div>
      )}
      <div class="bar gap">
        {before && <Button onPress={() => refine({ before: undefined })}>{t('access_newest')}</Button>}
        {Boolean(next) && <Button onPress={() => refine({ before: String(next) })}>{t('access_older')}</Button>}
      </div>
    </>
  );
}
