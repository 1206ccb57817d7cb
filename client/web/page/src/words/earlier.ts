/*
 * Japanese for the English texts that releases up to 0.4.0 stored or sent without a code, by how they begin. These
 * tables and those of outcomes.ts are frozen: a new message gets a row in the catalogue.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { plain } from '../show/foreign';
import type { Words } from './coded';
import { causes, outcomes } from './outcomes';
import { sentenceFor, t, word } from './words';

type Values = Record<string, string | undefined>;

const VALUE_MAX = 512;
const HOLE = /\{(@?)(\w+)(?::(\w+))?\}/g;

/* What happened, and what helps. */
const reasons = {
  'the cloud does not know this client id in region {region}:': [
    '{region:region}のサーバは、このクライアント ID を認識できません。',
    'クライアント ID と、API クライアントを作成した地域を確認してください。',
  ],
  'wrong client password (region {region})': [
    'クライアントパスワードが違います ({region:region})。',
    'API クライアントの作成時に表示されたクライアントパスワードを入力してください。',
  ],
  "the organisation's quota of API calls is used up": [
    '組織の API 呼び出しの割り当てを使い切りました。',
    '少し待って再試行してください。',
  ],
  'this is an internal address': ['これは内部のアドレスです。', '対象を確認してください。'],
  '{0} is your own domain, and cannot be listed': [
    '{0} は自組織のドメインのため、リストに追加できません。',
    '対象を確認してください。',
  ],
  'no appliance has REST access': ['REST API を使えるアプライアンスがありません。', '{@entries}で設定してください。'],
  'response actions need the role admin': [
    '対応操作には管理者の権限が必要です (respond_role の設定)。',
    '管理者に操作を依頼してください。',
  ],
  'there is no API client to ask': [
    'API クライアントがありません。',
    '{@page_cloud}ページで{@add_client}を選んでください。',
  ],
  'the API client is being tested': ['API クライアントを確認しています。', '少し待って再試行してください。'],
  'the API client lacks the scope {0}': [
    'API クライアントにスコープ {0} がありません。',
    'ポータルでスコープを追加し、{@page_cloud}ページで{@check}を選んでください。',
  ],
  'the cloud refuses the API client: {0}': [
    'クラウドが API クライアントを拒否しています。{0:reason}',
    '{@page_cloud}ページで入力し直すか、別の API クライアントの{@use}を選んでください。',
  ],
  'the API client belongs to {0}, and the registration to {1}': [
    'API クライアントは{0:region}のものですが、クラウドサービスのサーバは{1:region}です。',
    '同じ地域の API クライアントの{@use}を選んでください。',
  ],
  "the relay's module is in the organisation {0}, and the selected API client belongs to {1}": [
    'リレーの統合モジュールは組織 {0} にありますが、使用中の API クライアントは {1} のものです。',
    'その組織の API クライアントの{@use}を選ぶか、ポータルでモジュールを削除して{@forget_registration}を選んでください。',
  ],
};

/* Errors that are stored with the registration or an API client, in the form of outcomes.ts. */
const cloudErrors = {
  'deregistration pending: {0}': '登録解除は完了していません。{0:reason}',
  'no answer from the registered machine ({reason})': '登録アプライアンスが応答しません。{reason}',
  'the registered machine is not a member': '登録アプライアンスはメンバーではありません。',
  'the connector program does not answer': 'コネクタプログラムが応答しません。',
  'the service at `connector_url` is not the connector, or is not ready ({number})':
    'connector_url のサービスはコネクタプログラムではないか、準備ができていません ({number})。',
  'the connector refused {0} ({number})': 'コネクタプログラムが要求を拒否しました ({number})。',
  'the connector has an earlier context, perhaps of another region (see the manual, Registration): {0}':
    '{0:reason} 別の地域の古いコンテキストが残っている可能性があります。マニュアルの Registration を参照してください。',
  'the cloud cannot use the relay': 'クラウドからリレーを利用できません。',
  'the cloud still lists a second module': 'クラウドに、このクラスタの統合モジュールがもう 1 つ残っています。',
  'the token was refused in region {region}: {reason}': '{region:region}のサーバが認証を拒否しました。{reason}',
  'the token endpoint gave': '認証サーバの応答を使用できません。',
  'token endpoint': 'アクセストークンを取得できません。',
};

/* By the `error_code` of a registration. */
export const registrationErrors = new Map(
  Object.entries({
    token_malformed: '登録トークンの形式が正しくありません。',
    token_invalid: 'クラウドはこの登録トークンを認識できません。',
    wrong_region: '登録トークンは別の地域で発行されたものです。',
    token_used: '登録トークンは使用済みです。',
    token_expired: '登録トークンの有効期限が切れています。',
    tenant_disabled: '組織がクラウドで無効になっています。',
    csr_invalid: 'クラウドが証明書の要求を受け付けません。',
    key_in_use: 'この鍵は別のデバイスが使用しています。',
    device_registered: 'このアプライアンスは別のデバイスとして登録済みです。ポータルでそのデバイスを削除してください。',
    certificate_required: 'デバイス証明書がクラウドに届いていません。',
    certificate_unknown: 'クラウドはこのデバイス証明書を認識できません。',
    certificate_expired: 'デバイス証明書の有効期限が切れています。',
    certificate_revoked: 'デバイス証明書はポータルで失効されました。',
    wrong_device: 'デバイス証明書は別のデバイスのものです。',
    device_suspended: 'デバイスはポータルで一時停止されています。',
    device_deregistered: 'デバイスはポータルで削除されました。',
    device_not_found: 'デバイスはポータルで削除されました。',
    enrolment_failed: 'クラウドが登録を完了できませんでした。',
    authentication_required: 'デバイスの一覧には、デバイスか API クライアントの認証が必要です。',
    connector_token: 'コネクタプログラムが登録トークンを拒否しました。',
    module_disabled: '統合モジュールがクラウドで無効になっています。',
    module_deleted: '統合モジュールがクラウドで削除されたか、API クライアントが別の組織のものです。',
    module_forbidden: 'API クライアントにスコープ Integration (読み取りと書き込み) が必要です。',
  }),
);

function formatted(prefix: string | undefined, text: string): string {
  if (prefix === 'reason') {
    return earlierText(text);
  }
  if (prefix && sentenceFor(prefix, text)) {
    return word(prefix, text);
  }
  return /^[0-9a-f]+$/.test(text) ? text : plain(text, VALUE_MAX);
}

/* English values leave the sentence, and are added to `details`. */
function fill(sentence: string, values: Values, details: string[] = []): string {
  return sentence.replaceAll(HOLE, (_, isLabel, name, prefix) => {
    if (isLabel) {
      return `「${t(name as 'register')}」`;
    }
    if (name === 'reason' || name === 'detail') {
      details.push(values[name] ?? '');
      return '';
    }
    return formatted(prefix, values[name] ?? '');
  });
}

function japanese([what = '', remedy = '']: string[], values: Values): Words {
  const details: string[] = [];
  const text = fill(what, values, details).trim();
  /* A cause may be muster's own message, too. */
  const inner = details.map(detail => earlierWords(detail) ?? { text: '', detail });
  return {
    text: text + inner.map(cause => cause.text).join(''),
    helps: fill(remedy, values),
    detail: inner
      .map(cause => cause.detail)
      .join(' ')
      .trim(),
  };
}

/* The name of a group cannot begin with a digit, as that of a hole can. */
const patternsOf = (rows: [string, string[]][], end = '') =>
  rows.map(([beginning, row]) => {
    const escaped = beginning.replaceAll(/[.()*]/g, '\\$&');
    const source = escaped.replace(/\{(\w+)\}$/, '(?<_$1>.+)').replaceAll(HOLE, '(?<_$2>.+?)');
    return [new RegExp(`^${source}${end}`), row] as const;
  });
const reasonPatterns = patternsOf(Object.entries(reasons));
/* What follows a colon is the other side's own words. */
const outcomePatterns = patternsOf(
  Object.entries({ ...outcomes, ...cloudErrors }).map(([beginning, text]) => [beginning, [`${text}{detail}`]]),
  '(?:: (?<_detail>.+))?',
);

function recognised(message: string, patterns = reasonPatterns): [string[], Values] | undefined {
  for (const [pattern, row] of patterns) {
    const match = pattern.exec(message);
    if (match) {
      return [row, Object.fromEntries(Object.entries(match.groups ?? {}).map(([name, text]) => [name.slice(1), text]))];
    }
  }
  return undefined;
}

/* A library's words are kept, since they name the host and the port. */
function causeWords(detail: string): Words | undefined {
  const row = Object.entries(causes).find(([pattern]) => detail.match(pattern));
  return row && { text: row[1], detail };
}

/* The name of a gateway or the URL of a directory may stand before the message. */
export function earlierWords(error: string): Words | undefined {
  const known = recognised(error, outcomePatterns) ?? recognised(error);
  if (known) {
    return japanese(...known);
  }
  const [, name, url, reason = ''] = /^([\w.-]+(:\/\/\S+)?): (.+)/.exec(error) ?? [];
  return recognised(reason, outcomePatterns) || (url && causeWords(reason))
    ? japanese(['{name}:{reason}'], { name, reason })
    : causeWords(error);
}

export function earlierText(error = ''): string {
  const [, done, total, gateway = '', worst] = /^done on (\d+) of (\d+) gateways; (.+?): (.*)$/s.exec(error) ?? [];
  const known = earlierWords(error);
  if (done) {
    return `${total} 台中 ${done} 台のゲートウェイで完了しました。${plain(gateway)}: ${earlierText(worst)}`;
  }
  if (!known) {
    return plain(error, VALUE_MAX);
  }
  const { text, detail } = known;
  return detail ? `${text} (${plain(detail, VALUE_MAX)})` : text;
}
