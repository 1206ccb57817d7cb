/*
 * The web page of muster: begins here.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { render } from 'preact';
import { beginEvents } from './live/events';
import { Frame } from './pages/frame';
import { SignIn } from './pages/sign_in';
import { findSession, session } from './wire/session';

function Page() {
  return session.value === undefined ? null : session.value ? <Frame /> : <SignIn />;
}

await findSession();
beginEvents();
render(<Page />, document.body);
