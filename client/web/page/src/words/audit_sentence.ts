/*
 * The sentence of an audit entry. What is stored is hash-chained and must be the same on every version, so it is
 * reworded here. The terminal has the same sentences in client/muster/access/audit_text.c.
 *
 * SPDX-License-Identifier: Apache-2.0
 */

/* Commands whose target selects another sentence: the command, the target, the sentence after did_. */
const variants: [string, RegExp, string][] = [
  ['deregistration_begin', /^appliance (.+)$/, 'deregistration_record'],
  ['export_consent', /^disable$/, 'export_disable'],
  ['export_pause', /^resume$/, 'export_resume'],
  ['member_quarantine', /^(.*) \(back\)$/, 'member_return'],
  ['action_settle', /^action (\d+): done$/, 'action_settle'],
  ['action_settle', /^action (\d+): failed$/, 'action_failed'],
  ['action_settle', /^action (\d+): .*$/, 'action_unknown'],
  ['remedy_settle', /^action (.+): done$/, 'remedy_settle'],
  ['remedy_settle', /^action (.+): failed$/, 'action_failed'],
  ['remedy_settle', /^action (.+): .*$/, 'action_unknown'],
];

/* Commands whose target is a labelled number, such as "casebook 3"; their sentences have the label. */
const numbered =
  /^(alert_(close|reopen)|case_(add|drop|edit|note|remove|close|reopen|assign)|dead_letter_.*|key_(rotate|reseal)|level_raise|pending_discard|recovery_key_take|release_decline|settings_set)$/;

/* By bit, from the lowest. */
const omissions = ['subjects', 'recipients', 'internal', 'web-urls'];

/* The name of an entry's sentence, without did_, and the text for its hole. */
export function auditSentence(command: string, target: string): [string, string] {
  for (const [of, pattern, sentence] of variants) {
    const match = of === command ? pattern.exec(target) : null;
    if (match) {
      return [sentence, match[1] ?? ''];
    }
  }
  if (command === 'export_omit') {
    const bits = Number(target.replace('omitted ', ''));
    return [command, omissions.filter((_, bit) => bits & (1 << bit)).join(',') || 'nothing'];
  }
  return [command, numbered.test(command) ? target.replace(/^[a-z ]+(?=\d)/, '') : target];
}

/* How an English sentence begins, and how it does after "tried to". The first that matches is used. */
const verbs = Object.entries({
  'added or updated': 'add or update',
  added: 'add',
  asked: 'ask',
  changed: 'change',
  closed: 'close',
  confirmed: 'confirm',
  'could not register': 'record a failure to register',
  created: 'create',
  declined: 'decline',
  deleted: 'delete',
  deregistered: 'deregister',
  disabled: 'disable',
  discarded: 'discard',
  edited: 'edit',
  enabled: 'enable',
  forgot: 'forget',
  handed: 'hand',
  initialised: 'initialise',
  mirrored: 'mirror',
  paused: 'pause',
  raised: 'raise',
  're-encrypted': 're-encrypt',
  recorded: 'record',
  recovered: 'recover',
  refused: 'refuse',
  registered: 'register',
  removed: 'remove',
  renewed: 'renew',
  reopened: 'reopen',
  requested: 'request',
  Response: 'record that response',
  resumed: 'resume',
  retried: 'retry',
  retrieved: 'retrieve',
  returned: 'return',
  revoked: 'revoke',
  saved: 'save',
  selected: 'select',
  sent: 'send',
  started: 'start',
  tested: 'test',
  took: 'take',
  undid: 'undo',
  trimmed: 'trim',
  updated: 'update',
});

/* "delete case 7" for "deleted case 7". Japanese sentences have no tense, and stay as they are. */
export function infinitive(sentence: string): string {
  const verb = verbs.find(([past]) => sentence.startsWith(`${past} `));
  return verb ? verb[1] + sentence.slice(verb[0].length) : sentence;
}

/* Every other outcome is the name of a refusal. */
export const isRefusal = (outcome: string) => !['', 'done', 'failed'].includes(outcome);

/* "root" for "uid 0", "anna" for "operator anna". A user named root or muster keeps the prefix, to be told apart. */
export function shortActor(actor: string): string {
  if (actor === 'no certificate') {
    return 'joining node';
  }
  return actor === 'uid 0' ? 'root' : actor.replace(/^operator (?!(root|muster)$)/, '');
}
