/*
 * Tests that repeat with the mouse and the keys, or in each theme, run in one variant if $MUSTER_ONE_VARIANT is set.
 *
 * SPDX-License-Identifier: Apache-2.0
 */

/* `turn` chooses the one, so that several tests can cover the variants between them. */
export function variants<Variant>(all: readonly Variant[], turn = all.length - 1): Variant[] {
  return all.filter((_, index) => !process.env.MUSTER_ONE_VARIANT || index === turn % all.length);
}
