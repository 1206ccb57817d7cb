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
import type { HeldCopy, WaveGroup } from '../wire/types';
import { codedText, isJapanese } from '../words/coded';
import { errorWords, outcomeText } from '../words/trouble';
import { number, t, word } from '../words/words';
import {
  type Choice,
  type ChoiceProps,
  copiesOf,
  isBarred,
  isLocated,
  isTicked,
  tickCopy,
  tickGroup,
} from './contain_choice';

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

/* Why the tick of its group does not take it. */
function obstacleOf(choice: Choice, copy: HeldCopy): string {
  if (isBarred(choice, copy)) {
    return t('contain_barred');
  }
  return copy.sure ? '' : outcomeText(copy.error, copy.error_coded) || word('copy', copy.state);
}

function Copy({ of, group, choice, choose }: ChoiceProps & { of: HeldCopy; group: WaveGroup }) {
  const [isOpen, setOpen] = useState(false);
  const isOn = isTicked(choice, of);
  const { subjects = [], senders = [] } = group;
  return (
    <li>
      <div class="row">
        <label class="tick sp">
          <input
            type="checkbox"
            disabled={!isLocated(of) || isBarred(choice, of)}
            checked={isOn}
            onChange={() => choose(tickCopy(choice, of, !isOn))}
          />
          <span>
            <Moment at={of.at} /> <Foreign text={of.recipient} max={200} />{' '}
            <span class="dim foreign">
              {plain([of.appliance, of.quarantine, `MID ${of.mid}`].filter(Boolean).join(', '))}
            </span>
          </span>
        </label>
        {isLocated(of) && (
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
        <div class="done-already">{obstacleOf(choice, of)}</div>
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

function Group({ of, choice, choose }: ChoiceProps & { of: WaveGroup }) {
  const id = useId();
  const [isOpen, setOpen] = useState(false);
  const copies = copiesOf(choice.plan, of);
  const located = copies.filter(isLocated).length;
  const ticked = copies.filter(one => isTicked(choice, one)).length;
  const isOn = ticked > 0 || (choice.groups.has(of) && !copies.some(one => one.sure));
  const obstacles = copies
    .filter(one => !isTicked(choice, one))
    .map(one => obstacleOf(choice, one))
    .filter(Boolean);
  const toggle = () => {
    choose(tickGroup(choice, of, !isOn));
    /* What the tick does not take comes into view. */
    setOpen(isOpen || (!isOn && copies.some(one => isLocated(one) && !one.sure)));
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
              checked={isOn}
              indeterminate={isOn && ticked < located}
              onChange={toggle}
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
              {located > 0 && <span class="dim">{t(`contain_tick_${choice.held}`)}</span>}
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
                <Copy of={one} group={of} choice={choice} choose={choose} />
              ))}
            </ul>
          </td>
        </tr>
      )}
    </tbody>
  );
}

export function Groups(props: ChoiceProps) {
  const { groups = [], caution } = props.choice.plan;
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
          {groups.map(one => (
            <Group of={one} {...props} />
          ))}
        </table>
      </div>
      <p class="help">{codedText(caution ?? {})}</p>
    </div>
  );
}
