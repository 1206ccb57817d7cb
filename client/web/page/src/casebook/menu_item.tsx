/*
 * An item of a pivot menu. It closes the menu, and tells what fails.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { closePopup } from '../show/controls';
import { Icon, type IconName } from '../show/icon';
import { attempt } from '../show/notice';

export function Item(props: {
  icon?: IconName;
  short?: string;
  act: () => unknown;
  children: preact.ComponentChildren;
}) {
  return (
    <button
      type="button"
      class="it"
      data-item
      data-key={props.short}
      aria-keyshortcuts={props.short}
      onClick={event => {
        closePopup(event.currentTarget);
        void attempt(async () => props.act());
      }}
    >
      <Icon name={props.icon ?? 'none'} />
      <span>{props.children}</span>
      {props.short && (
        <span class="end" aria-hidden="true">
          <kbd>{props.short}</kbd>
        </span>
      )}
    </button>
  );
}
