/*
 * The names of those who act, in the language chosen.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { shortActor } from './short_actor';
import { storedText } from './stored';

export const actorName = (actor: string) => storedText('actor', shortActor(actor));
