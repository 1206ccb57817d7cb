/*
 * An observable wherever it is shown: its value as text, its verdict, the button of its pivot menu, and a handle to
 * drag it onto the casebook.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { signal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { has, lacks } from '../live/cluster';
import { Foreign, plain } from '../show/foreign';
import { Icon, ShapeMark } from '../show/icon';
import { clock } from '../show/time';
import { exists } from '../wire/session';
import type { Observable, StoredRecord, Verdict } from '../wire/types';
import { t, word } from '../words/words';
import { verdictOf, watch } from './verdicts';

export const DRAGGED = 'application/x-muster-observables';

type About = { observable: Observable } | { message: StoredRecord };

/* The pivot menu that is open. */
export const pivot = signal<(About & { anchor: Element }) | null>(null);

function missing(verdict: Partial<Verdict> | undefined): string {
  switch (verdict?.why) {
    case 'quota':
      return verdict.until ? t('verdict_quota', { time: clock(verdict.until) }) : t('verdict_quota_used');
    case 'internal':
      return t('verdict_internal');
    case 'withheld':
      return t('verdict_withheld');
    case 'scope':
      return t('verdict_scope');
    case 'failed':
      return t('verdict_failed');
    case 'off':
      return t('verdict_off');
    default:
      if (has('pivot_menu')) {
        return t('verdict_waiting');
      }
      return lacks('pivot_menu') ? t('verdict_lacks', { scopes: lacks('pivot_menu') }) : t('verdict_no_client');
  }
}

export function VerdictMark({ of, brief }: { of: Observable; brief?: boolean }) {
  const box = useRef<HTMLSpanElement>(null);
  const verdict = verdictOf(of).value;
  useEffect(() => (box.current ? watch(box.current, of) : undefined), [of.type, of.value]);
  if (!exists('pivot.verdicts')) {
    return null;
  }
  if (!['ip', 'ipv6', 'domain', 'url', 'sha256'].includes(of.type)) {
    /* A question that includes a mail address is refused as a whole. */
    return (
      <span class="v dim" aria-hidden="true">
        –
      </span>
    );
  }
  if (!verdict?.disposition) {
    const why = missing(verdict);
    return (
      <span ref={box} class="v dim" title={why}>
        <span aria-hidden="true">–</span>
        <span class="unseen">{why}</span>
      </span>
    );
  }
  const name = word('verdict', verdict.disposition);
  return (
    <span ref={box} class={`v ${verdict.disposition}`} title={name}>
      <ShapeMark shape={verdict.disposition} />
      <span class={brief ? 'unseen' : ''}>{name}</span>
    </span>
  );
}

export function MenuButton({ name, about }: { name: string; about: About }) {
  const wasOpen = useRef(false);
  const button = useRef<HTMLButtonElement>(null);
  const open = pivot.value !== null && pivot.value.anchor === button.current;
  return (
    <button
      ref={button}
      type="button"
      class="quiet pivot"
      aria-label={t('pivot_of', { value: name })}
      aria-haspopup="dialog"
      aria-expanded={open}
      onPointerDown={() => {
        wasOpen.current = open;
      }}
      onClick={event => {
        event.stopPropagation();
        pivot.value = open || wasOpen.current ? null : { ...about, anchor: event.currentTarget };
        wasOpen.current = false;
      }}
    >
      <Icon name="pivot" />
    </button>
  );
}

export function PivotButton({ of }: { of: Observable }) {
  return <MenuButton name={plain(of.value)} about={{ observable: of }} />;
}

/* A sender has the type `email`. */
export function MailAddress({ type, value = '' }: { type: 'email' | 'recipient'; value: string | undefined }) {
  return (
    <div class="obs">
      <Foreign text={value} max={400} />
      {value.includes('@') && <PivotButton of={{ type, value }} />}
    </div>
  );
}

export function drag(event: DragEvent, observables: Observable[]): void {
  event.dataTransfer?.setData(DRAGGED, JSON.stringify(observables.map(({ type, value }) => ({ type, value }))));
  event.dataTransfer?.setData('text/plain', observables.map(({ value }) => value).join('\n'));
}

export function Obs({ of, mark, label }: { of: Observable; mark?: boolean; label?: string | undefined }) {
  return (
    // biome-ignore lint/a11y/noStaticElementInteractions: the pivot menu does the same for keys.
    <div class="obs" draggable={exists('case.add')} onDragStart={event => drag(event, [of])}>
      {exists('case.add') && <Icon name="grip" />}
      {mark && <VerdictMark of={of} brief />}
      <span class="val">
        <Foreign text={label ?? of.value} short />
      </span>
      <PivotButton of={of} />
    </div>
  );
}
