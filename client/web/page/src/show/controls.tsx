/*
 * What one can press: buttons that know who may press them, menus, dialogues.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { signal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import { useEffect, useId, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { blocked } from '../live/cluster';
import { mayCall } from '../wire/session';
import { type Method, roleNeeded } from '../wire/types';
import { t } from '../words/words';
import { Icon, type IconName } from './icon';
import { attempt, failure, type Notice, tell } from './notice';
import { Reason } from './reason';

interface ButtonProps {
  does?: Method /* Who may not call it does not see the button; without a quorum it tells why it waits. */;
  onPress?: (event: MouseEvent) => unknown;
  kind?: string;
  icon?: IconName;
  label?: string;
  tip?: string;
  off?: string | false /* Why it cannot be pressed now. */;
  submit?: boolean;
  children?: ComponentChildren;
  [data: `data-${string}` | `aria-${string}`]: string | boolean | undefined;
}

export function Button({ does, onPress, kind, icon, label, tip, off, submit, children, ...rest }: ButtonProps) {
  const [busy, setBusy] = useState(false);
  if (does && !mayCall(does)) {
    return null;
  }
  const why = (does && roleNeeded[does] && blocked.value) || off || '';
  const press = async (event: MouseEvent) => {
    if (why || busy) {
      event.preventDefault();
      return;
    }
    const done = onPress?.(event);
    if (done instanceof Promise) {
      setBusy(true);
      await attempt(() => done);
      setBusy(false);
    }
  };
  return (
    <button
      type={submit ? 'submit' : 'button'}
      class={kind}
      aria-label={label}
      aria-disabled={Boolean(why) || busy || undefined}
      title={why || tip || label}
      onClick={press}
      {...rest}
    >
      {icon && <Icon name={icon} />}
      {children}
    </button>
  );
}

/* Arrow keys go through the items of a menu or a list. */
export function moveByKeys(event: KeyboardEvent, within: HTMLElement | null, selector = '[data-item]'): void {
  const steps: Record<string, number> = { ArrowDown: 1, ArrowUp: -1 };
  const items = Array.from(within?.querySelectorAll<HTMLElement>(selector) ?? []);
  const at = items.indexOf(document.activeElement as HTMLElement);
  const step = steps[event.key];
  const to =
    event.key === 'Home'
      ? 0
      : event.key === 'End'
        ? items.length - 1
        : step && at < 0
          ? 0
          : step
            ? at + step
            : undefined;
  if (to !== undefined && items.length > 0) {
    event.preventDefault();
    items[(to + items.length) % items.length]?.focus();
  }
}

interface PopupProps {
  anchor: Element | { x: number; y: number };
  onClose: () => void;
  kind?: string;
  role: 'menu' | 'dialog';
  label: string;
  onKeyDown?: (event: KeyboardEvent) => void;
  children: ComponentChildren;
}

const EDGE = 8;

function place(popup: HTMLElement, anchor: PopupProps['anchor']): void {
  const spot = anchor instanceof Element ? anchor.getBoundingClientRect() : new DOMRect(anchor.x, anchor.y, 0, 0);
  const { offsetWidth: width, offsetHeight: height } = popup;
  const below = spot.bottom + 4;
  const top = below + height > innerHeight - EDGE ? Math.max(EDGE, innerHeight - EDGE - height) : below;
  const covers = top < spot.bottom && anchor instanceof Element;
  /* A panel at the side stays readable, if there is room beside it. */
  const panel = anchor instanceof Element ? anchor.closest('.one, .casebook') : null;
  const beside = (panel?.getBoundingClientRect().left ?? 0) - width - 4;
  const left = beside >= EDGE && popup.role === 'dialog' ? beside : covers ? spot.right + 4 : spot.left;
  /* What comes later is scrolled to; it does not move what stands there. */
  popup.style.maxHeight = `${innerHeight - EDGE - top}px`;
  popup.style.top = `${top}px`;
  popup.style.left = `${Math.max(EDGE, Math.min(left, innerWidth - EDGE - width))}px`;
}

/* Beside its anchor, above everything; Esc and a click elsewhere close it, and the focus returns. */
export function Popup({ anchor, onClose, kind = '', role, label, onKeyDown, children }: PopupProps) {
  const box = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const popup = box.current;
    if (!popup) {
      return;
    }
    popup.showPopover();
    place(popup, anchor);
    (
      popup.querySelector<HTMLElement>('[aria-checked=true]') ?? popup.querySelector<HTMLElement>('[data-item]')
    )?.focus();
  }, [anchor]);
  return (
    // biome-ignore lint/a11y/noStaticElementInteractions: its role is in its props.
    <div
      ref={box}
      popover="auto"
      class={`menu ${kind}`}
      role={role}
      aria-label={label}
      onToggle={event => (event as ToggleEvent).newState === 'closed' && onClose()}
      onKeyDown={event => {
        moveByKeys(event, box.current);
        onKeyDown?.(event);
      }}
    >
      {children}
    </div>
  );
}

/* What a button opens and closes. A press on it closes the popup before the click is heard: hence the memory. */
export function usePopup() {
  const [anchor, setAnchor] = useState<Element | null>(null);
  const wasOpen = useRef(false);
  return {
    anchor,
    close: () => setAnchor(null),
    button: {
      'aria-expanded': anchor !== null,
      onPointerDown: () => {
        wasOpen.current = anchor !== null;
      },
      onClick: (event: MouseEvent & { currentTarget: HTMLButtonElement }) => {
        setAnchor(anchor || wasOpen.current ? null : event.currentTarget);
        wasOpen.current = false;
      },
    },
  };
}

export function closePopup(from: Element | null): void {
  from?.closest<HTMLElement>('[popover]')?.hidePopover();
}

export interface Choice {
  name: ComponentChildren;
  act: () => unknown;
  chosen?: boolean;
  rare?: boolean /* It is behind "More", unless it is chosen. */;
}

function Choices({ choices }: { choices: Choice[] }) {
  const [showsAll, setShowsAll] = useState(false);
  const firstRare = useRef<HTMLButtonElement>(null);
  useLayoutEffect(() => firstRare.current?.focus(), [showsAll]);
  const radio = choices.some(choice => choice.chosen !== undefined);
  const rare = choices.filter(choice => choice.rare && !choice.chosen);
  const item = (choice: Choice) => (
    <button
      ref={choice === rare[0] ? firstRare : null}
      type="button"
      class="it"
      data-item
      role={choice.chosen === undefined ? 'menuitem' : 'menuitemradio'}
      aria-checked={choice.chosen}
      onClick={event => {
        closePopup(event.currentTarget);
        void attempt(async () => choice.act());
      }}
    >
      {radio && <Icon name={choice.chosen ? 'check' : 'none'} />}
      {choice.name}
    </button>
  );
  return (
    <>
      {choices.filter(choice => !rare.includes(choice)).map(item)}
      {rare.length > 0 && <hr />}
      {showsAll && rare.map(item)}
      {rare.length > 0 && !showsAll && (
        <button type="button" class="it" data-item role="menuitem" onClick={() => setShowsAll(true)}>
          {radio && <Icon name="none" />}
          {t('more')} …
        </button>
      )}
    </>
  );
}

/* A button that opens a list of choices. */
export function Menu(props: {
  label: string;
  choices: Choice[];
  kind?: string;
  icon?: IconName;
  children?: ComponentChildren;
}) {
  const { anchor, close, button } = usePopup();
  return (
    <>
      <button type="button" class={props.kind} aria-haspopup="menu" {...button}>
        {props.icon && <Icon name={props.icon} />}
        <span class="unseen">{props.label} </span>
        {props.children}
        <Icon name="down" />
      </button>
      {anchor && (
        <Popup anchor={anchor} role="menu" kind="small" label={props.label} onClose={close}>
          <Choices choices={props.choices} />
        </Popup>
      )}
    </>
  );
}

/* What went wrong with what stands above it. */
export function Problem({ text, ...more }: Partial<Notice>) {
  return (
    <div role="alert">
      {text && (
        <p class="problem">
          <Icon name="warn" />
          <Reason text={text} {...more} />
        </p>
      )}
    </div>
  );
}

interface DialogProps {
  title: ComponentChildren;
  about?: ComponentChildren;
  foot?: ComponentChildren /* Left of the buttons. */;
  ok: string;
  danger?: boolean;
  only?: boolean /* There is nothing to cancel. */;
  stays?: boolean /* What follows replaces it. */;
  does?: Method;
  off?: string | false /* Why it cannot be confirmed now. */;
  onOk: () => Promise<unknown> | undefined;
  onClose: () => void;
  children?: ComponentChildren;
}

/* A question above the page; what goes wrong is told in it, and what was typed stays. Closing it does not call
 * back what was confirmed: a failure is then told as a notice. */
export function Dialog({
  title,
  about,
  foot,
  ok,
  danger,
  only,
  stays,
  does,
  off = false,
  onOk,
  onClose,
  children,
}: DialogProps) {
  const box = useRef<HTMLDialogElement>(null);
  const id = useId();
  const [busy, setBusy] = useState(false);
  const [problem, setProblem] = useState<Notice | null>(null);
  useEffect(() => {
    const from = document.activeElement;
    box.current?.showModal();
    return () => (from instanceof HTMLElement ? from.focus() : undefined);
  }, []);
  useEffect(() => {
    if (problem) {
      box.current?.scrollTo(0, box.current.scrollHeight); /* The form may be longer than the window. */
    }
  }, [problem]);
  return (
    <dialog ref={box} class="dialog" aria-labelledby={id} onClose={onClose}>
      <form
        onInput={({ target }) => {
          if ((target as Element).matches('select, [type=radio]')) {
            setProblem(null); /* What was refused is no longer chosen. */
          }
        }}
        onSubmit={async event => {
          event.preventDefault();
          if (busy) {
            return;
          }
          setBusy(true);
          setProblem(null);
          try {
            await onOk();
            if (!stays) {
              box.current?.close();
            }
          } catch (error) {
            const news = failure(error);
            setProblem(news);
            if (news && !box.current?.open) {
              tell(news);
            }
          }
          setBusy(false);
        }}
      >
        <header>
          <h1 id={id}>{title}</h1>
          {about && <p class="dim">{about}</p>}
        </header>
        {children && <div class="fields">{children}</div>}
        <div class="pinned">
          <Problem {...problem} />
          <footer>
            {foot && <span class="dim">{foot}</span>}
            <span class="sp" />
            {!only && <Button onPress={() => box.current?.close()}>{busy ? t('close') : t('cancel')}</Button>}
            <Button
              submit
              kind={danger ? 'primary bad' : 'primary'}
              {...(does ? { does } : {})}
              off={off}
              aria-busy={busy}
            >
              {ok}
            </Button>
          </footer>
        </div>
      </form>
    </dialog>
  );
}

type Question = Pick<DialogProps, 'title' | 'about' | 'ok' | 'does' | 'onOk'>;
const question = signal<Question | null>(null);

/* For a step that lowers safety or cannot be undone. */
export function askFirst(asked: Question | null): void {
  question.value = asked;
}

export const AskedFirst = () => question.value && <Dialog {...question.value} danger onClose={() => askFirst(null)} />;

interface FieldProps {
  name: string;
  value: string;
  onValue: (value: string) => void;
  help?: ComponentChildren;
  more?: ComponentChildren;
  type?: 'text' | 'password' | 'search' | 'number' | 'datetime-local';
  min?: number;
  max?: number;
  class?: string;
  required?: boolean;
  maxLength?: number;
  minLength?: number;
  autocomplete?: string;
  spellcheck?: boolean;
  autofocus?: boolean;
  placeholder?: string;
  offers?: string[] /* Values to choose from; others can be typed. */;
}

export function Field({
  name,
  value,
  onValue,
  help,
  more,
  offers,
  type = 'text',
  autocomplete = 'off',
  ...rest
}: FieldProps) {
  const id = useId();
  return (
    <div>
      <label for={id}>
        {name} {more && <span class="dim">{more}</span>}
      </label>
      <input
        id={id}
        type={type as 'text'}
        value={value}
        onInput={event => onValue(event.currentTarget.value)}
        autocomplete={autocomplete as 'off'}
        list={offers && `${id}-offers`}
        {...rest}
      />
      {offers && (
        <datalist id={`${id}-offers`}>
          {offers.map(one => (
            <option value={one} />
          ))}
        </datalist>
      )}
      {help && <p class="help">{help}</p>}
    </div>
  );
}

export function Select<Value extends string>({
  name,
  value,
  onValue,
  choices,
  help,
}: {
  name: string;
  value: Value;
  onValue: (value: NoInfer<Value>) => void;
  choices: [NoInfer<Value>, string][];
  help?: ComponentChildren;
}) {
  const id = useId();
  const choose = (value: string) => {
    const choice = choices.find(([key]) => key === value);
    if (choice) {
      onValue(choice[0]);
    }
  };
  return (
    <div>
      <label for={id}>{name}</label>
      <select id={id} value={value} onChange={event => choose(event.currentTarget.value)}>
        {choices.map(([key, text]) => (
          <option value={key}>{text}</option>
        ))}
      </select>
      {help && <p class="help">{help}</p>}
    </div>
  );
}

/* For a row that opens something, unless one of its own controls was meant, or its text is being selected. */
export const onRowClick = (open: () => void) => (event: Event) => {
  if (!(event.target as Element).closest('a, button, input') && !getSelection()?.toString()) {
    open();
  }
};
