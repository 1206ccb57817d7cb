/*
 * The web page of muster: begins here.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { effect } from '@preact/signals';
import { render } from 'preact';
import { beginEvents } from './live/events';
import { Frame } from './pages/frame';
import { HelpdeskPage } from './pages/helpdesk';
import { SignIn } from './pages/sign_in';
import { withholdComposingKeys } from './show/composition';
import { refine, route } from './show/route';
import { findSession, followRole, session, signIn } from './wire/session';

const ROLE_CHECK_MS = 60_000;

function Page() {
  if (session.value?.role === 'helpdesk') {
    return <HelpdeskPage />;
  }
  return session.value === undefined ? null : session.value ? <Frame /> : <SignIn />;
}

/* The link of `muster try` signs in once. If it is used up, the usual form appears. */
async function acceptInvitation(): Promise<void> {
  const { user, invitation } = route.value.query;
  if (user && invitation) {
    refine({ user: undefined, invitation: undefined }, { replace: true });
    await signIn(user, invitation).catch(() => null);
  }
}

await acceptInvitation();
await findSession();
/* The help desk gets no events, and must not hold the stream's lock. */
let isListening = false;
effect(() => {
  if (!isListening && session.value && session.value.role !== 'helpdesk') {
    isListening = true;
    beginEvents();
  }
});
setInterval(followRole, ROLE_CHECK_MS);
withholdComposingKeys();
/* A second link differs only behind the #, which loads no page. */
addEventListener('hashchange', () => route.value.query.invitation && location.reload());
render(<Page />, document.body);
