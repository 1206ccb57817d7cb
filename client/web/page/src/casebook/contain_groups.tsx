/*
 * The plan's table of groups. A group opens to its held copies, and a copy to its headers.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { useId, useState } from 'preact/hooks';
import { useSideReply } from '../live/reply';
import { Button, Problem } from '../show/controls';
import { Foreign, plain } from '../show/foreign';
import { Icon } from '../show/icon';
import { Moment, moment } from '../show/time';
import type { DecidedRow, HeldCopy, WaveGroup } from '../wire/types';
import { codedText, isJapanese } from '../words/coded';
import { errorWords } from '../words/trouble';
import { number, t, word } from '../words/words';
import { awaited, type ChoiceProps, type Decided } from './contain_choice';

interface CopyRow {
  copy: HeldCopy;
  row: DecidedRow;
  /* As a tick counts. */
  index: number;
}

function rowsOf({ plan: { copies = [], nearby_copies = [] }, decision }: Decided, { id }: WaveGroup): CopyRow[] {
  return [...copies, ...nearby_copies].flatMap((copy, index) => {
    const row = decision.copies?.[index];
    return row && copy.group === id ? [{ copy, row, index }] : [];
  });
}

function Headers({ of: { search, id, generation } }: { of: HeldCopy }) {
  const { value, error } = useSideReply('quarantine.headers', { search, id, generation });
  if (error) {
    return <Problem {...errorWords(error)} />;
  }
  if (!value) {
    return <p role="status">{t('held_asking', { appliance: plain(search.appliance ?? '') })}</p>;
  }
  return (
    <div class="headers mono said">
      {value.headers?.split('\n').map(line => (
        <div>
          <Foreign text={line.replaceAll('\t', '    ')} max={2000} />
        </div>
      ))}
      {value.cut && '…'}
    </div>
  );
}

/* `texts` are the first of `count`. */
function Examples({
  name,
  texts = [],
  count = 0,
}: {
  name: string;
  texts: string[] | undefined;
  count?: number | undefined;
}) {
  return texts.length === 0 ? null : (
    <div>
      <span class="dim">{name}: </span>
      {texts.map((text, at) => [at > 0 && ' · ', <Foreign text={text} max={200} short />])}
      {count > texts.length && ` ${t('and_more', { n: count - texts.length })}`}
    </div>
  );
}

function Copy({ copy: of, row, index, group, ...props }: ChoiceProps & CopyRow & { group: WaveGroup }) {
  const { tick } = props;
  const [isOpen, setOpen] = useState(false);
  const { subjects = [], senders = [] } = group;
  return (
    <li>
      <div class="row">
        <label class="tick sp">
          <input
            type="checkbox"
            disabled={!row.can_tick}
            checked={awaited(props, 'copy', index)?.on ?? Boolean(row.ticked)}
            onChange={event => tick({ what: 'copy', index, on: event.currentTarget.checked })}
          />
          <span>
            <Moment at={of.at} /> <Foreign text={of.recipient} max={200} />{' '}
            <span class="dim foreign">
              {plain([of.appliance, of.quarantine, `MID ${of.mid}`].filter(Boolean).join(', '))}
            </span>
          </span>
        </label>
        {row.located && (
          <Button kind="link" does="quarantine.headers" aria-expanded={isOpen} onPress={() => setOpen(!isOpen)}>
            {t('contain_headers')}
          </Button>
        )}
      </div>
      <div class="beside-tick">
        {subjects.length > 1 && <Examples name={t('subject')} texts={[of.subject ?? '']} />}
        {senders.length > 1 && <Examples name={t('remedy_envelope')} texts={[of.sender || '<>']} />}
        <Examples name={t('contain_links')} texts={of.links} count={of.link_count} />
        <Examples name={t('contain_files')} texts={of.files} count={of.file_count} />
        <div class="danger">{codedText(of.danger ?? {})}</div>
        <div class="done-already">{codedText(row.detail ?? {})}</div>
        {isOpen && <Headers of={of} />}
      </div>
    </li>
  );
}

function Exit({ of: { exit, exit_action }, isLeft }: { of: WaveGroup; isLeft: boolean }) {
  const fate = exit_action === 'release' || exit_action === 'delete' ? exit_action : 'unknown';
  return exit ? (
    <div class={isLeft && fate === 'release' ? 'done-already' : 'dim'}>
      {t(`contain_exit_${fate}`, { time: moment(exit) })}
    </div>
  ) : null;
}

function Group({ of, index, ...props }: ChoiceProps & { of: WaveGroup; index: number }) {
  const { decided, tick } = props;
  const id = useId();
  const [isOpen, setOpen] = useState(false);
  const { choice, decision } = decided;
  const copies = rowsOf(decided, of);
  const { ticked: isOn = false, located_count: located = 0, ticked_count: ticked = 0 } = decision.groups?.[index] ?? {};
  const obstacles = copies.flatMap(({ row }) => (row.ticked ? [] : codedText(row.detail ?? {}) || []));
  const toggle = (on: boolean) => {
    tick({ what: 'group', index, on });
    /* The copies that are only possible matches come into view. */
    setOpen(isOpen || (on && copies.some(({ copy, row }) => row.located && !copy.sure)));
  };
  return (
    <tbody>
      <tr>
        <td>
          <label class="tick">
            <input
              type="checkbox"
              aria-describedby={id}
              disabled={located === 0 && !of.ticked && !of.delivered}
              checked={awaited(props, 'group', index)?.on ?? isOn}
              indeterminate={isOn && ticked < located}
              onChange={event => toggle(event.currentTarget.checked)}
            />
            <b class="foreign">{of.differences?.map(codedText).join(isJapanese() ? '、' : '; ')}</b>
          </label>
        </td>
        <td class="num">{number(of.delivered ?? 0)}</td>
        <td class="num">{number(of.held ?? 0)}</td>
      </tr>
      <tr>
        <td colSpan={3}>
          <div id={id} class="beside-tick">
            <Examples name={t('subject')} texts={of.subjects} />
            <div class="sender">
              <Examples name={t('remedy_envelope')} texts={of.senders} />
              <span class="dim">{codedText(of.history ?? {})}</span>
            </div>
            <Examples name={t('verdict')} texts={of.findings?.map(one => word('finding', one))} />
            <div class="sender">
              <Examples name={t('contain_held_in')} texts={of.quarantines} />
              {located > 0 && <span class="dim">{word('contain_tick', choice.held ?? '')}</span>}
              {located === 0 && !!of.delivered && choice.held !== 'release' && (
                <span class="dim">{t('contain_tick_marks')}</span>
              )}
            </div>
            <Exit of={of} isLeft={ticked < located || choice.held === 'keep'} />
            {!isOpen &&
              [...new Set(obstacles)].map(why => (
                <div class="done-already">
                  {t('contain_obstacle', { n: obstacles.filter(one => one === why).length, why })}
                </div>
              ))}
            {copies.length > 0 && (
              <Button kind="link" aria-expanded={isOpen} onPress={() => setOpen(!isOpen)}>
                {t('contain_ticked', { ticked, n: copies.length })}
                <Icon name="down" />
              </Button>
            )}
          </div>
        </td>
      </tr>
      {isOpen && (
        <tr>
          <td colSpan={3}>
            <ul class="beside-tick grid tighter">
              {copies.map(one => (
                <Copy {...one} group={of} {...props} />
              ))}
            </ul>
          </td>
        </tr>
      )}
    </tbody>
  );
}

export function Groups(props: ChoiceProps) {
  const { groups = [], caution } = props.decided.plan;
  return groups.length === 0 ? null : (
    <div>
      <div class="panel">
        <table class="groups">
          <thead>
            <tr>
              <th>{t('contain_group')}</th>
              <th class="num">{t('delivered')}</th>
              <th class="num">{t('contain_held')}</th>
            </tr>
          </thead>
          {groups.map((one, index) => (
            <Group of={one} index={index} {...props} />
          ))}
        </table>
      </div>
      <p class="help">{codedText(caution ?? {})}</p>
    </div>
  );
}
