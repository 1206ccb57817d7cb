/*
 * Why a call failed, in Japanese: what happened, the remedy, and the remedy on the English page where it names a button.
 * Holes and the check are as in problems.ts; {reason} stands for the node's English sentence.
 *
 * SPDX-License-Identifier: Apache-2.0
 */

const CLOUD = '{@page_cloud}ページで';
const DEREGISTER = [`先に${CLOUD}{@deregister}を選んでください。`, 'Choose {@deregister} on {@page_cloud} first.'];
const LEAVE = '先に `muster cluster leave` でそのクラスタから離脱してください。';
const NEW_TOKEN = ['{@add_machine}で参加コマンドを作成し直してください。', 'Create a new one with {@add_machine}.'];
const LOOK_AGAIN = [
  '最新の内容を確認し、必要ならやり直してください。',
  'Look at it again, and repeat the change if you still need it.',
];
const REMOVE_ONE = ['不要なものを削除してください。', 'Remove one that you no longer need.'];
const SEE_MEMBERS = ['{@page_members}ページを確認してください。', 'See {@page_members}.'];
const SEE_PROBLEMS = '{@page_overview}ページで問題と対処方法を確認してください。';
const LATER = '少し待って再試行してください。';
const UPGRADE = '古いバージョンのメンバーをアップグレードするか、レベルの固定を解除してください。';
const KEPT = '現在の API クライアントを引き続き使用します。';
const COMPARE_CLIENT = 'クライアント ID、クライアントパスワード、サーバをポータルと照合してください。';
const NO_QUORUM = '定足数が不足しています。応答する投票ノードは {1} 台中 {0} 台です (応答なし: {2})。';
const OWN_INTERFACE = 'アプライアンスの [クラウドサービス設定] で';

/* By the word in brackets: those of store/apply/refusal.c, then those that handlers write themselves. */
export const refusals = {
  already_initialised: ['このノードはすでにクラスタに属しています。', LEAVE],
  already_member: ['ノードはすでにクラスタに参加しています。', LEAVE],
  not_standalone: ['ノードはスタンドアロンモードではなく、クラスタに参加しています。', LEAVE],
  not_in_cluster: [
    'このノードはスタンドアロンモードです。',
    '先に `muster cluster init NAME` でクラスタを作成してください。',
  ],
  registered: ['アプライアンスはスタンドアロンモードでクラウドに登録されています。', ...DEREGISTER],
  registration_in_doubt: [
    'アプライアンスの登録または登録解除が完了していません。',
    `完了を待ち、${CLOUD}結果を確認してください。`,
    'Wait until it has, and check the result on {@page_cloud}.',
  ],
  cloud_lists_serial: [
    'アプライアンスのシリアル番号が、まだクラウドに登録されています。',
    '登録した場所で登録解除するか、ポータルでデバイスまたはモジュールを削除してください。',
  ],
  token_unknown: ['このクラスタにその参加トークンはありません。', ...NEW_TOKEN],
  token_expired: ['参加トークンの有効期限が切れています。', ...NEW_TOKEN],
  token_used: ['参加トークンは使用済みです。使えるのは 1 回だけです。', ...NEW_TOKEN],
  token_revoked: ['参加トークンは取り消されました。', ...NEW_TOKEN],
  token_for_other: ['参加トークンは別の名前のノード用です。', ...NEW_TOKEN],
  tokens_full: [
    '未使用の参加トークンが上限に達しています。',
    '{@open_tokens}で不要なものの{@revoke}を選んでください。',
    'Choose {@revoke} for one that you do not need.',
  ],
  node_exists: ['この鍵のノードはすでにクラスタにあります。', ...SEE_MEMBERS],
  name_exists: ['この名前または鍵はすでに使われています。', '別のものを選んでください。'],
  serial_exists: [
    'このシリアル番号のメンバーはすでにクラスタにあります。',
    'そのノードが完全に失われた場合は、{@page_members}ページで{@remove_menu}を選んでください。',
    'If that node is permanently lost, choose {@remove_menu} on {@page_members}.',
  ],
  members_full: ['メンバーの数が上限に達しています。', ...REMOVE_ONE],
  member_unknown: ['そのメンバーはクラスタにありません。', ...SEE_MEMBERS],
  last_member_registered: ['これはクラスタの最後のノードで、クラスタはクラウドに登録されています。', ...DEREGISTER],
  registered_machine: [
    'このノードはクラスタの登録アプライアンスです。',
    `先に${CLOUD}{@deregister}を選んでください。リレーでは{@hand_over}も選べます。マシンが失われた場合は、ポータルでデバイスを削除し、続けて{@forget_registration}を選びます。`,
    'On {@page_cloud}, first choose {@deregister} or, for a relay, {@hand_over}. If the machine is lost, delete the device in the portal, and then also choose {@forget_registration}.',
  ],
  not_machine_mode: ['クラスタ化された設定では、マシンモードでのみ登録できます。', 'マシンモードで登録してください。'],
  other_machine: [
    'ノードとシリアル番号が別のアプライアンスのものです。',
    '登録するアプライアンスにログインしてやり直してください。',
  ],
  disabled: [
    'クラウドサービスが有効になっていません。',
    `先に${CLOUD}{@enable}を選んでください。`,
    'Choose {@enable} on {@page_cloud} first.',
  ],
  already_enabled: ['クラウドサービスはこのサーバですでに有効です。', '対処は不要です。', 'Nothing needs to be done.'],
  region_fixed: ['登録がある間は、サーバを変更できません。', ...DEREGISTER],
  registration_exists: [
    'クラスタは登録済みか、登録中です。登録できるのは 1 つだけです。',
    `置き換えるには、${DEREGISTER[0]}`,
    'To replace it, choose {@deregister} on {@page_cloud} first.',
  ],
  not_registered: [
    '現在の登録の状態では、この操作はできません。',
    `${CLOUD}状態を確認してください。`,
    'See its state on {@page_cloud}.',
  ],
  epoch: ['その間に登録が変更されました。', ...LOOK_AGAIN],
  standing_joining: [
    'ノードはクラスタに参加している途中です。',
    '完了するまでお待ちください。',
    'Wait until it has finished.',
  ],
  credential_unknown: ['この名前の API クライアントはありません。', ...LOOK_AGAIN],
  credential_selected: [
    'この API クライアントは使用中です。',
    '先に別の API クライアントの{@use}を選んでください。',
    'Choose {@use} for another one first.',
  ],
  credential_changed: ['その間に API クライアントが置き換えられました。', ...LOOK_AGAIN],
  other_organisation: [
    'この API クライアントは、使用中のものとは別の組織のものです。',
    'レコードをその組織に送る場合は、{@change_organisation}で確定してください。',
    'If the cluster’s records are to go there, confirm with {@change_organisation}.',
  ],
  credentials_full: ['API クライアントの数が上限に達しています。', ...REMOVE_ONE],
  outbox_full: ['エクスポートの待ち行列が満杯のため、レコードを受け付けませんでした。', SEE_PROBLEMS],
  mark_moved: ['エクスポートはすでに別の位置から続行しています。', '対処は不要です。', 'Nothing needs to be done.'],
  dead_letter_unknown: ['そのデッドレターはありません。', ...LOOK_AGAIN],
  operator_unknown: [
    'この名前のユーザーはいません。',
    '{@page_people}ページを確認してください。',
    'See {@page_people}.',
  ],
  operators_full: ['ユーザーの数が上限に達しています。', ...REMOVE_ONE],
  field: ['使用できない値が含まれています。', '値を修正してやり直してください。', 'Correct the value and try again.'],
  last_replica: [
    'データが無事だと分かっているメンバーが他にありません。',
    '先に別のメンバーを復旧するか、スナップショットを復元してください。',
  ],
  other_rebuild: [
    'この手順は現在の再構築のものではありません。',
    '進行状況を確認し、`muster cluster rebuild` をやり直してください。',
  ],
  voters: ['投票ノードの数は 1、3、5、7 のいずれかです。', 'いずれかを選んでください。', 'Choose one of these.'],
  quorum_at_risk: [
    '応答する投票ノードが少なく、このノードがなくなると定足数を失います。',
    '{@page_members}ページで停止中のノードを確認してください。スタンバイに置き換わるのを待つか、そのノードを復旧または削除します。',
  ],
  level: ['この操作に対応していないバージョンのメンバーがあります。', UPGRADE],
  still_member: [
    'このノードはクラスタから削除されていないか、確認できるメンバーがありません。',
    '通常は `muster cluster leave` で離脱します。クラスタを別の場所に復元または復旧した場合は、そこに参加してください。',
  ],
  saved_full: [
    '以前のクラスタの未エクスポートのレコードが多すぎます。',
    '`muster node saved list` で確認し、追加するか削除してください。',
  ],
  old_version: [
    'ノードのバージョンが、クラスタに必要なものより古くなっています。',
    '他のメンバーと同じバージョンをインストールしてください。',
  ],
  rotation_under_way: ['クラスタ鍵はすでに更新中です。', '待っているメンバーは `muster cluster key` で確認できます。'],
  casebook_elsewhere: [
    'このケースのケースブックは別の組織にあります。',
    '先にその組織の API クライアントを選択するか、クラウドのケースブックは残して削除してください。',
    'Select an API client of that organisation first, or remove the case here only.',
  ],
  key_changed: [
    'その間にクラスタ鍵か、暗号化された秘密情報が変更されました。',
    '何も変更されていません。やり直してください。',
    'Nothing was changed; try again.',
  ],
  key_not_held: [
    '新しいクラスタ鍵を受け取っていないメンバーがあります。',
    '`muster cluster key` で確認し、復旧するか削除してください。',
  ],
  own_registration: [
    'この登録はそのマシンに固有のため、別のマシンには引き継げません。',
    `{@deregister}を選び (アプライアンス自身が登録した場合は、先に${OWN_INTERFACE}登録解除)、新しい登録トークンで別のマシンを登録してください。`,
    'Choose {@deregister} (an appliance that registered itself: in its own interface first). Then register the other machine, with a new token.',
  ],
  case_unknown: ['そのケースはありません。', '{@page_cases}ページを確認してください。', 'See {@page_cases}.'],
  case_changed: ['その間に他のユーザーがケースを編集しました。', ...LOOK_AGAIN],
  case_full: [
    'ケースの観測対象、メモ、または文章が上限に達しています。',
    '不要なものを削除するか、{@new_case}を作成してください。',
    'Remove what it no longer needs, or choose {@new_case}.',
  ],
  cases_full: ['ケースの数が上限に達しています。', ...REMOVE_ONE],
  reindexing: ['アップグレード後の索引の再作成中は、この操作を実行できません。', '数分後に再試行してください。'],
  seen_registered: [
    'アプライアンスのメニューでは登録済みと表示されています。',
    `${OWN_INTERFACE}登録解除してから、やり直してください。`,
  ],
  seen_unregistered: [
    'アプライアンスのメニューでは未登録と表示されています。',
    `${OWN_INTERFACE}登録してから、やり直してください。`,
  ],
  second_registration: [
    '別に登録されているアプライアンスがあります。',
    `{@entries}で確認し、${OWN_INTERFACE}登録解除するか、{@accept_sight}を選んでください。`,
    'Find it under {@entries}. Deregister it in its own interface, or choose {@accept_sight}.',
  ],
  appliance_unseen: [
    'アプライアンスが登録されているかどうかを確認できませんでした。',
    '{@entries}の{@check}で理由が分かります。そのまま進めるには{@accept_sight}を選びます。',
    '{@check} under {@entries} shows why. To go on anyway, choose {@accept_sight}.',
  ],
  appliance_changed: ['その間にアプライアンスが追加、変更、または削除されました。', ...LOOK_AGAIN],
  appliances_full: ['アプライアンスの数が上限に達しています。', ...REMOVE_ONE],
  message_taken: [
    'このメッセージはすでに解放中または削除中です。',
    '結果は{@page_cases}ページの{@action_log}で確認できます。',
    '{@action_log} on {@page_cases} shows what became of it.',
  ],
  unknown: ['このバージョンの知らない理由で拒否されました。', 'このマシンの muster をアップグレードしてください。'],

  paused: [
    '復元後のため、クラスタは一時停止しています。',
    '管理者が{@page_overview}ページで{@review_restored}を選ぶと再開します。',
    'An administrator ends the pause with {@review_restored} on {@page_overview}.',
  ],
  session: ['セッションが終了しました。', 'もう一度サインインしてください。'],
  confirm: ['この操作にはパスワードが必要です。', 'パスワードを入力してやり直してください。'],
  directory: ['ディレクトリが応答しません。', 'ローカルユーザーのみサインインできます。'],
  /* The page's own, for an API client that the cloud has refused. */
  api_client: ['クラウドがこの API クライアントを拒否しました。{reason}', COMPARE_CLIENT],
};

/* By the name that fail_as() gives in the C source. {0} to {2} are its values; {0:reason} is a text of `reasons`. */
export const failures = {
  search_key: ['この検索キーはありません。', '使えるキーは{@filter}で確認できます。'],
  search_value: ['{0} の値が正しくありません。', '例: {1:example}'],
  search_time: ['{0} の日時が正しくありません。', '例: 2026-01-31、yesterday、today、2h、7d'],
  search_too_long: ['検索条件は {0} 個までです。', '条件を減らしてください。'],
  search_period: ['期間は 1 つだけ指定できます。', 'since: と until: は 1 回ずつ、「-」なしで書いてください。'],
  mail_damaged: ['メールが破損しているか複雑すぎるため、読み取れません。', 'ヘッダーだけを貼り付けてください。'],
  mail_outlook: [
    'Outlook の .msg ファイルは読み取れません。',
    'メールのヘッダー (ファイル、プロパティ) を貼り付けるか、msgconvert で .eml に変換してください。',
  ],
  mail_zipped: [
    'ZIP 内のメールは読み取れません。',
    '展開して .eml ファイルを指定してください。不審なメール自体の添付ファイルなら、そのメールのヘッダーを貼り付けてください。',
  ],
  mail_unknown: [
    'これはメールではありません。',
    '.eml ファイル、メールのヘッダー、または差出人と件名の行がある転送文を指定してください。',
  ],
  internal_address: ['これは内部のアドレスです。', '対象を確認してください。'],
  own_domain: ['{0} は自組織のドメインのため、リストに追加できません。', '対象を確認してください。'],
  delivery_text: [
    '検索できるのは、送信者、受信者、Message-ID だけです。',
    'from:ann@example.com、to:bob、message_id:<1@example.com> のように書くか、値だけを入力してください。',
  ],
  delivery_count: ['指定できるアドレスは {0} 個までです。', '分けて検索してください。'],
  delivery_slow: ['検索に時間がかかりすぎています。', '完全なメールアドレスを条件に加えてください。'],
  api_token_exists: ['API トークン {0} はすでにあります。', '別の名前にするか、先に取り消してください。'],
  region_unsupported: [
    '{0:region}のサーバでは、アプライアンスの統合はサポートされていません。',
    'アメリカまたはヨーロッパのサーバを選ぶか、{@through}を{@through_relay}にしてください。',
    'Choose a server in the Americas or Europe, or {@through_relay} as the {@through}.',
  ],
  region_needs_upgrade: ['アジア太平洋のサーバには 0.3.0 以降が必要です。', '先に {0} をアップグレードしてください。'],
  registration_token_form: [
    '登録トークンは {0} 文字以内の半角文字で、空白は含みません。',
    'ポータルから登録トークン全体をコピーして貼り付けてください。',
  ],
  registration_token_missing: ['登録トークンが必要です。', 'ポータルから取得してください。'],
  relay_url_missing: [
    'リレーには、クラウドから接続できる URL が必要です。',
    '{@relay_url}を https:// から入力してください。',
    'Fill in {@relay_url}.',
  ],
  method_missing: [
    'muster 自身はクラウドにデバイスを登録できません。登録トークンは送信されていません。',
    '{@change}で{@through}を選んでください。',
    'Choose a {@through} with {@change}.',
  ],
  not_registered_machine: [
    'クラスタは、別のマシンとしてマシンモードで登録されています。',
    '登録アプライアンスにログインしてやり直してください。',
    'Sign in to the registered machine, and try again.',
  ],
  registered_machine_lost: [
    '登録アプライアンス {0} はメンバーではありません。',
    '再参加させるか、ポータルでデバイスを削除して{@forget_registration}を選んでください。',
    'Let it join again with {@add_machine}. Or delete the device in the portal, and choose {@forget_registration}.',
  ],
  credential_exists: [
    'API クライアント {0} はすでにあります。',
    '別の名前を入力してください。',
    'Choose another name.',
  ],
  credential_empty: ['クライアント ID とクライアントパスワードが必要です。', '両方を入力してください。'],
  credential_missing: [
    'API クライアントがありません。',
    `${CLOUD}{@add_client}を選んでください。`,
    'Choose {@add_client} on {@page_cloud}.',
  ],
  credential_untested: ['API クライアントを確認しています。', LATER],
  credential_refused: [
    'クラウドが API クライアントを拒否しています。{0:reason}',
    `${CLOUD}入力し直すか、別の API クライアントの{@use}を選んでください。`,
  ],
  credential_scope: [
    'API クライアントにスコープ {0} がありません。',
    `ポータルでスコープを追加し、${CLOUD}{@check}を選んでください。`,
    'Add it in the portal, then choose {@check} on {@page_cloud}.',
  ],
  credential_kept: [
    `クラウドが新しい API クライアントを拒否しました。${KEPT}{0:reason}`,
    COMPARE_CLIENT,
    'Check its ID and its password, and try again.',
  ],
  credential_not_tried: [`クラウドに確認できませんでした。${KEPT}{0:reason}`, LATER, 'Try again later.'],
  relay_organisation: [
    'リレーの統合モジュールは組織 {0} にありますが、使用中の API クライアントは {1} のものです。',
    'その組織の API クライアントの{@use}を選ぶか、ポータルでモジュールを削除して{@forget_registration}を選んでください。',
    'Choose {@use} for an API client of that organisation. Or delete the module in the portal, and choose {@forget_registration}.',
  ],
  relay_region: [
    'API クライアントは{0:region}のものですが、クラウドサービスのサーバは{1:region}です。',
    '同じ地域の API クライアントの{@use}を選んでください。',
    'Choose {@use} for an API client of that region.',
  ],
  sign_in_wrong: ['名前またはパスワードが違います。', '入力し直してください。'],
  password_wrong: ['パスワードが違います。', '入力し直してください。'],
  password_wait: ['パスワードの誤りが多すぎます。', '{0} 秒後に再試行してください。'],
  password_length: ['パスワードは {0} 文字以上、{1} バイト以内です。', '別のパスワードを入力してください。'],
  password_is_name: ['名前と同じパスワードは使えません。', '別のパスワードを入力してください。'],
  password_in_directory: ['このパスワードはここでは変更できません。', 'ディレクトリで変更してください。'],
  user_exists: ['ユーザー {0} はすでに存在します。', '別の名前を入力してください。', 'Choose another name.'],
  role_needed: ['この操作には{1:role}の権限が必要です。', '管理者に操作を依頼するか、権限をもらってください。'],
  respond_role: ['対応操作には管理者の権限が必要です (respond_role の設定)。', '管理者に操作を依頼してください。'],
  action_reason: ['対応操作には理由が必要です。', '監査ログに残す理由を入力してください。'],
  reason_needed: ['理由が必要です。', '監査ログに残す理由を入力してください。'],
  action_not_offered: ['この観測対象には、その対応操作はありません。', 'ピボットメニューを開き直してください。'],
  domain_invalid: ['ドメインとして正しくありません: {0}', '修正してやり直してください。'],
  proxy_encoding: [
    'リバースプロキシから届いたユーザー名が UTF-8 でないか、「?」を含んでいます。',
    'プロキシの文字コードを UTF-8 にしてください。mod_auth_openidc では OIDCPassClaimsAs environment none です。',
  ],
  no_rest_access: [
    'REST API を使えるアプライアンスがありません。',
    '{@entries}で設定してください。',
    'Set it up under {@entries}.',
  ],
  text_too_long: ['{1} 文字あります。上限は {2} 文字です。', '短くしてください。'],
  figures_outdated: ['表示した件数は古くなっています。', ...LOOK_AGAIN],
  plan_outdated: ['この削除予定は古くなっています。', ...LOOK_AGAIN],
  no_vote: ['{0} は投票ノードではないため、リーダーになれません。', '投票ノードを選んでください。'],
  no_quorum: [NO_QUORUM, `何も変更されていません。${SEE_PROBLEMS}`],
  no_leader: ['リーダーを選出しています。', LATER],
  no_quorum_since_start: [
    NO_QUORUM,
    `このノードは、停止中にクラスタから削除された可能性があります。${SEE_PROBLEMS}`,
    'This node may have been removed while it was down: see {@page_overview}.',
  ],
  node_removed: ['このノードはクラスタから削除されました。', SEE_PROBLEMS, '{@page_overview} shows the way back.'],
};

/*
 * Reasons that arrive as English text without a name, because they are stored or stand in a result.
 * Each is known by its beginning, with a placeholder for each % conversion in the C source.
 * tidy.codes fails if that text is gone from the source.
 */
export const reasons = {
  'the cloud does not know this client id in region {region}:': [
    '{region:region}のサーバは、このクライアント ID を認識できません。',
    'クライアント ID と、API クライアントを作成した地域を確認してください。',
  ],
  'wrong client password (region {region})': [
    'クライアントパスワードが違います ({region:region})。',
    'API クライアントの作成時に表示されたクライアントパスワードを入力してください。',
  ],
  "the organisation's quota of API calls is used up": ['組織の API 呼び出しの割り当てを使い切りました。', LATER],
  'this is an internal address': failures.internal_address,
  '{0} is your own domain, and cannot be listed': failures.own_domain,
  'no appliance has REST access': failures.no_rest_access,
  'response actions need the role admin': failures.respond_role,
  'there is no API client to ask': failures.credential_missing,
  'the API client is being tested': failures.credential_untested,
  'the API client lacks the scope {0}': failures.credential_scope,
  'the cloud refuses the API client: {0}': failures.credential_refused,
  'the API client belongs to {0}, and the registration to {1}': failures.relay_region,
  "the relay's module is in the organisation {0}, and the selected API client belongs to {1}":
    failures.relay_organisation,
};

/* Errors that are stored with the registration or an API client, in the form of outcomes.ts. */
export const cloudErrors = {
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

/* All others, by the number of the error: enum rpc_error. The English sentence follows as a detail. */
export const kinds = {
  1: ['入力が正しくありません。', ''],
  2: ['ノードのバージョンがこの操作に対応していません。', UPGRADE],
  3: ['対象が見つかりません。', ''],
  4: ['この操作は許可されていません。', ''],
  5: ['定足数が不足しているため、実行できません。', SEE_PROBLEMS],
  6: ['接続先に到達できません。', LATER],
  7: ['実行されたかどうか分かりません。', '繰り返す前に画面を確認してください。'],
  8: ['混み合っているか、上限に達しました。', LATER],
  9: ['時間内に完了しませんでした。', LATER],
  10: ['容量の上限に達しました。', SEE_PROBLEMS],
  11: ['muster の内部でエラーが発生しました。', 'ノードのログを確認してください。'],
  12: ['ノードが停止しています。', SEE_PROBLEMS],
  1000: ['操作は拒否されました。', ''],
};

/* The English in the examples of protocol/key_table.h, replaced in this order. The values stay as they are typed. */
export const exampleWords = {
  'how it begins': 'アドレスの先頭部分',
  ' (at least two letters)': '（2 文字以上）',
  ' (a word has at least two letters)': '（各単語は 2 文字以上）',
  ' (at least /16, or /48 of version 6)': '（/16 以上、IPv6 は /48 以上）',
  '64 hexadecimal digits': '64 桁の 16 進数',
  'the appliance as `muster records show` prints it': '`muster records show` が表示するシリアル番号',
  ', or ': '、',
  ' or ': '、',
  ', ': '、',
};

/* What node.check finds on the way to the cloud, by its code in server/health/checks.c. {name} is the host. */
export const findings = {
  'proxy-name': [
    '{name}: プロキシの名前を解決できません。',
    'cloud_proxy か、/etc/resolv.conf の DNS サーバを修正してください。',
  ],
  'proxy-connection': [
    '{name}: プロキシに接続できません。',
    'cloud_proxy、プロキシの動作、ファイアウォールを確認してください。',
  ],
  'proxy-refusal': [
    '{name}: プロキシが接続を拒否しました。',
    'このノードから {name} への CONNECT を、パスワードなしで許可してください。',
  ],
  name: [
    '{name} の名前を解決できません。',
    '/etc/resolv.conf の DNS サーバがこの FQDN を解決できることを確認してください。',
  ],
  connection: [
    '{name} に TCP で接続できません。',
    'ファイアウォールで HTTPS 443 ポートがこの FQDN に対してオープンになっていることを確認してください。プロキシが必要な場合は cloud_proxy を設定します。',
  ],
  tls: [
    '{name} との TLS ハンドシェイクが中断されました。',
    'ファイアウォール、プロキシ、TLS インスペクションが通信をそのまま通すようにしてください。',
  ],
  'certificate-name': [
    '{name} の証明書は別の名前のものです。',
    '別のサーバが応答しています。DNS、プロキシ、TLS インスペクションを確認してください。',
  ],
  'certificate-time': [
    '{name} の証明書は有効期間外です。',
    'このノードの時計を確認してください。時計が正しければ、証明書が無効です。',
  ],
  'certificate-issuer': [
    '{name} の証明書は、信頼できる CA が発行したものではありません。',
    'TLS インスペクションがある場合は、このホストを除外するか、その CA を cloud_ca_file に指定してください。それ以外は ca-certificates を更新します。',
  ],
  answer: [
    '{name} から応答がありません。',
    '{@check_again}を選んでください。続く場合は、経路上で HTTPS が止められています。',
  ],
  'clock-unknown': [
    '時計をクラウドと比較できませんでした。',
    '先に接続の問題を解決し、{@check_again}を選んでください。',
  ],
  clock: ['このノードの時計がクラウドとずれています。', 'chrony または systemd-timesyncd で同期してください。'],
};
