/*
 * An OpenID provider that takes any password: provider.mjs PORT CALLBACK CERTIFICATE KEY
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import Provider from 'oidc-provider';

const [port, callback, certificate, key] = process.argv.slice(2);
const many = Array.from({ length: 200 }, (_, number) => String(number).padStart(36, '0'));
const groups = {
  hana: ['staff', 'service-desk'],
  otto: ['Domänen-Benutzer', 'soc'],
  田中: [...many, 'メール'],
  stranger: ['fun,soc', 'a,soc,b', 'fun\\,soc', 'fun, soc', ' soc', 'soc ', '\tsoc', 'a","soc'],
};

const provider = new Provider(`https://localhost:${port}`, {
  clients: [{ client_id: 'muster', client_secret: 'CLIENT_SECRET', redirect_uris: [callback] }],
  claims: { profile: ['preferred_username'], groups: ['groups'] },
  conformIdTokenClaims: false,
  cookies: { keys: ['of this test'] },
  findAccount: (_, name) => ({
    accountId: name,
    claims: () => ({ sub: name, preferred_username: name, groups: groups[name] }),
  }),
});
createServer({ cert: readFileSync(certificate), key: readFileSync(key) }, provider.callback()).listen(port, '127.0.0.1');
