/*
 * What came of a call to the cloud or an appliance, in Japanese. The cluster has stored these as English text, also with
 * earlier releases, so the first row with the same beginning is taken. Holes are as in problems.ts.
 *
 * check_codes.mjs names the sources of these texts, and fails if one of their failures has no row.
 *
 * SPDX-License-Identifier: Apache-2.0
 */

const NEW_LEADER = '実行中にリーダーが交代しました。';
const LATE = '時間内に応答がありませんでした。';
const UNREACHABLE = '接続先に到達できません。';
const UNTRUSTED = '証明書を検証できません。CA、ホスト名、有効期間を確認してください。';
const NO_TLS = 'TLS の通信に失敗しました。';
const NOT_SET_UP = 'インデックスを設定できません。';
const LACKS = 'アーカイブにないレコードがあります。';
const FOREIGN = 'muster のものではないドキュメントがあります。';

/* Why a connection failed, by a pattern for the words of libcurl, libssh, libldap or the C library. The first counts. */
export const causes = {
  'resolve proxy': 'プロキシの名前を解決できません。',
  'CONNECT tunnel|Proxy CONNECT': 'プロキシが接続を拒否しました。',
  'resolve host|Resolving timed|service not known|name resolution': 'ホスト名を解決できません。',
  'timed out|Timeout (was|conn)|connection timeout|too slow': LATE,
  "Connection refused|t connect to server|No route to|Network is unr|Can't contact":
    '接続が拒否されたか、経路がありません。',
  'SSL.* certificate': UNTRUSTED,
  'reset by peer|Empty reply|transfer closed|Broken pipe': '接続が切断されました。',
  'OpenSSL|(SSL|TLS) connect': NO_TLS,
};

export const outcomes = {
  'it holds values that `export omit` withholds':
    '送信しない項目の値を含んでいます。全メンバーのアップグレード後にケースを変更してください。',
  "the cloud's copy repeatedly differs": 'クラウド上の内容が、送信した内容と何度も食い違っています。',
  'it was deleted in the cloud': 'クラウドで削除されました。',
  'it belongs to somebody else': '他のユーザーのもので、読み取り専用です。',
  'the casebook in the cloud exceeds': 'クラウド上のケースブックが、ケースの上限を超えています。',
  'the cloud answered with something other': 'クラウドの応答がケースブックではありません。',
  'the cloud refused it ({number})': 'クラウドが拒否しました ({number})。',
  'the cloud does not accept the token': 'クラウドがアクセストークンを受け付けません。',
  'the API client lacks a scope': 'API クライアントのスコープが不足しています。',
  'the API client may not do this': 'この API クライアントには許可されていません。',
  'the module says that it failed': 'モジュールが失敗を報告しました。',
  'the answer does not say whether': '応答からは成功したかどうか分かりません。',
  'the leader changed before it was sent': '送信前にリーダーが交代しました。',
  'the leader changed while it was in progress: check': `${NEW_LEADER}モジュール側で結果を確認してください。`,
  'the leader changed while it was in progress: search': `${NEW_LEADER}隔離を検索して、メッセージが残っているか確認してください。`,
  'the leader changed while the action was in progress': `${NEW_LEADER}対応操作の一覧で結果を確認してください。`,
  'it has a policy quarantine called':
    '同じ名前のポリシー隔離があります。ポリシー隔離は policy: を前に付け、スパム隔離は spam と指定してください。',
  'its serial number was not compared': 'アプライアンスのシリアル番号は照合していません。',
  'too many actions wait for the gateways': 'ゲートウェイへの対応操作が多数待機しています。',
  'listed, but without effect: {reason}': 'リストに追加しましたが、フィルタが無効のため効果がありません。{reason}',
  'listed, but {reason}': 'リストに追加しましたが、フィルタを確認してください。{reason}',
  'the address is still listed in {name}: unlist it':
    'アドレスはディクショナリ {name} に残っています。そちらからも削除してください。',
  'it is no longer a gateway with REST access': 'REST API を使えるゲートウェイではなくなりました。',
  'its entry has changed, so nothing was sent': 'アプライアンスの設定が変更されたため、何も送信していません。',
  'turn off "Match whole words" in its dictionary {name}':
    'ディクショナリ {name} の [Match whole words] をオフにしてください。',
  'turn {id} "Case sensitive" in its dictionary {name}':
    'ディクショナリ {name} の [Case sensitive] を {id} にしてください。',
  'the change was sent, but not read back: {reason}': '変更を送信しましたが、結果を確認できませんでした。{reason}',
  'a dictionary {name} of the machine hides': 'マシンのディクショナリ {name} が、クラスタのものより優先されています。',
  'it knows no machine {node}, so':
    'マシン {node} が見つからないため、そのディクショナリを確認できません。マシン名を指定して追加し直してください。',
  'done in the cluster, but not read at the machine {node}: {reason}':
    'クラスタでは実行しましたが、マシン {node} では確認できませんでした。{reason}',
  '{reason}: create it and its filter': 'ディクショナリとそのフィルタを作成してください。{reason}',
  'it accepted the change, but its dictionary': '変更は受け付けられましたが、ディクショナリに反映されていません。',
  'its answer was not understood': 'アプライアンスの応答を解釈できません。',
  '{reason} (dictionaries need AsyncOS 15.0, and the right {name})':
    'ディクショナリには AsyncOS 15.0 以降と、権限 {name} が必要です。{reason}',
  'it has no dictionary {name}': 'ディクショナリ {name} がありません。',
  'a term must be text': 'ディクショナリの用語はテキストでなければなりません。',
  'no quarantine has such a name or number': 'その名前または番号の隔離はありません。',
  'it has no such message in this quarantine': 'この隔離にそのメッセージはありません。',
  "{reason} (only a management appliance's URL": 'URL の末尾に /sma を付けるのは管理アプライアンスだけです。{reason}',
  'its answer is not that of a REST API': 'REST API の応答ではありません。',
  'its certificate is not the pinned one': '証明書が、固定したものと異なります。',
  'its certificate is not from the given CA': '証明書の CA または名前が異なるか、有効期限が切れています。',
  'its answer is larger than': 'アプライアンスの応答が大きすぎます。',
  'its answer was lost: {reason}': 'アプライアンスの応答が失われました。{reason}',
  'connect to its REST API: {reason}': 'REST API に接続できません。{reason}',
  'there is no memory for its answer': '応答を受け取るメモリが不足しています。',
  'it was added without --rest-url': 'REST API の URL が設定されていません。',
  '{reason}; logins are stopped until': 'アプライアンスを再確認するまで、ログインを停止しています。{reason}',
  'it refused the password of the user {reason}': 'アプライアンスがパスワードを拒否しました。{reason}',
  'its REST API shows no certificate': 'REST API の証明書を読み取れません。',
  'the entry of {name} has changed': 'アプライアンス {name} の設定が変更されました。',
  'no thread could be started for the call': '呼び出しのスレッドを開始できませんでした。',
  'no appliance was added as {name}': 'アプライアンス {name} は追加されていません。',
  'there was no time left for the appliance {name}': 'アプライアンス {name} に接続する時間が残っていませんでした。',

  /* Adding an appliance. */
  'the address for SSH must be': 'SSH のアドレスは HOST、HOST:PORT、[IPV6]:PORT のいずれかの形式で入力してください。',
  'the URL of the REST API must be':
    'REST API の URL は https://HOST[:PORT] の形式です。管理アプライアンスでは末尾に /sma を付けます。',
  'a management appliance is in no cluster': '管理アプライアンスにはクラスタを指定できません。',
  'the URL of the REST API is too long': 'REST API の URL が長すぎます。',
  'an appliance needs a name': '名前、シリアル番号、SSH または REST API のアドレスが必要です。',
  'names and serial numbers have only': '名前とシリアル番号に使えるのは、半角の英数字と . - _ だけです。',
  'a password, pin or CA needs the URL': 'パスワード、証明書のピン、CA を指定するには、REST API の URL が必要です。',
  'the REST API needs a password': 'REST API のパスワードが必要です。',
  'the certificate must be a pin': '証明書のピンは sha256//... の形式で指定してください。',
  "give either the certificate's pin or its CA": '証明書のピンと CA のどちらか一方を指定してください。',
  'the CA must be certificates in PEM': 'CA には、鍵を含まない PEM 形式の証明書を指定してください。',
  'the host key must be a fingerprint': 'ホスト鍵は SHA256:... の形式で指定してください。',
  'this serial number was already added as {name}': 'このシリアル番号は {name} として追加済みです。',
  '{name} was already added': '{name} は追加済みです。',

  /* Logging in to an appliance. */
  'set up SSH: {reason}': 'SSH を準備できません。{reason}',
  'connect by SSH: {reason}': 'SSH で接続できません。{reason}',
  'look up its name: {reason}': 'ホスト名を解決できません。{reason}',
  'log in: {reason}': 'ログインできません。{reason}',
  'open a terminal: {reason}': '端末を開けません。{reason}',
  'no answer in time': LATE,
  'no time was left to call it': '接続する時間が残っていませんでした。',
  'the SSH key exchange failed': 'SSH の鍵交換に失敗しました。古いリリースでは SHA-1 の許可が必要な場合があります。',
  'it takes only SHA-1 signatures': 'アプライアンスは SHA-1 の署名しか受け付けません。SHA-1 の許可が必要です。',
  "it refused muster's key for the user {name}": 'アプライアンスが、ユーザー {name} での muster の鍵を拒否しました。',
  'its host key is not the pinned one, but {id}': 'ホスト鍵が、固定したものと異なります: {id}',
  "muster's key cannot be read": 'muster の鍵を読み取れません。',
  'it takes no input': 'アプライアンスが入力を受け付けません。',
  'it closed the connection before a prompt': 'プロンプトが表示される前に切断されました。',
  'it wrote past the terminal': '端末以外への出力がありました。',
  'it showed no familiar prompt in time': '時間内に既知のプロンプトが表示されませんでした。',
  'an unfamiliar menu offers{id}': '未知のメニューです。項目:{id}',
  'the menu offers{id}': 'メニューの項目:{id}',
  '`version` shows no serial number': 'version の出力に、シリアル番号またはバージョンがありません。',
  'another appliance answers, with the serial number {id}': '別のアプライアンスが応答しています。シリアル番号: {id}',
  'it did not enter machine mode': 'マシンモードに切り替わりませんでした。マシン名を確認してください。',
  'it shows no cloud menu': 'クラウドメニューが表示されません。',
  'it asked a question: {reason}': 'アプライアンスが入力を求めました。{reason}',
  'its output does not end': 'アプライアンスの出力が終わりません。',
  'the login works, but a right is missing: {reason}': 'ログインできますが、権限が不足しています。{reason}',
  'it answered HTTP {id}': 'アプライアンスの応答: HTTP {id}',
  'the appliance was removed meanwhile': '途中でアプライアンスが削除されました。',
  'its entry was replaced': 'アプライアンスの設定が変更されました。',

  /* What a gateway needs. */
  'its filter {name} is invalid': 'フィルタ {name} は無効です。',
  'its filter {name} is inactive': 'フィルタ {name} は非アクティブです。',
  'its filter {name} has the threshold {number}, which':
    'フィルタ {name} のしきい値は {number} で、用語 1 つでは達しません。',
  'its filter {name} has `not`': 'フィルタ {name} には not があるため、リストにないメールに作用します。',
  'its filter {name} comes after {0}, which has {1}): move it up':
    'フィルタ {name} を、{1}) を含むフィルタ {0} より前に移動してください。',
  'its filter {name} is active and valid': 'フィルタ {name} はアクティブで有効です。',
  'its filter {name} {reason}': 'フィルタ {name}:{reason}',
  'has further conditions, which muster': 'muster が評価しない条件も含まれています。',
  'does not quarantine, drop or bounce': '隔離、ドロップ、バウンスのいずれも行いません。',
  'none of its message filters has {id}); content':
    '{id}) を含むメッセージフィルタがありません。コンテンツフィルタは確認できません。',
  'its filters were not read': 'フィルタを読み取れませんでした。',
  'it shows no message: it is empty, central, or not granted':
    'メッセージが表示されません。隔離が空か、集約されているか、権限がありません。',
  'it may be off, or on another appliance': '無効になっているか、別のアプライアンスにある可能性があります。',
  'on the management appliance': '管理アプライアンスでの結果です。',
  'not tried: the filters of a gateway': '未確認です。ゲートウェイのフィルタを読み取れなかったか、隔離が多すぎます。',
  'it was not compared': '照合していません。',
  'a management appliance shows none': '管理アプライアンスはシリアル番号を示しません。',
  'message tracking shows none': 'メッセージトラッキングにシリアル番号がないか、代わりにホスト名が設定されています。',

  /* Listing, and finding held mail. */
  'a value with the character {id} cannot be listed': '文字 {id} を含む値は、安全にリストに追加できません。',
  'a value with letters outside ASCII': 'ASCII 以外の文字を含む値は、安全にリストに追加できません。',
  'the value is not a valid address': '有効なアドレスではありません。',
  'the value is too long to be listed': '値が長すぎるため、リストに追加できません。',
  'only a sender (email)': 'リストに追加できるのは、送信者、From ヘッダーのアドレス、ドメイン、URL だけです。',
  'no term would match the URL': 'この表記の URL に一致する用語は作成できません。',
  'it holds a similar message': '似たメッセージがありますが、照合できる情報が足りません。',
  'a similar message is held': '時刻の異なる似たメッセージがあります。ログのタイムゾーンを確認してください。',
  'its message with this MID has a sender': 'この MID のメッセージには送信者がありますが、ログにはありません。',
  'its message with this MID has other recipients': 'この MID のメッセージは、受信者が異なります。',
  'its message with this MID has another subject': 'この MID のメッセージは、件名が異なります。',
  'another appliance holds a message that fits': '別のアプライアンスにも、同じように一致するメッセージがあります。',
  'several of its messages fit': '同じように一致するメッセージが複数あります。',
  'it has too many similar messages': '似たメッセージが多すぎて特定できません。',
  'it is gone, or the quarantine is not spelt': 'メッセージがもうないか、隔離名の大文字と小文字が推定と異なります。',
  'the time ran out': '時間切れになりました。',

  /* The cloud. */
  'this node is no longer the leader': 'リーダーが交代しました。',
  'only the leader asks the cloud': 'クラウドに問い合わせるのはリーダーだけです。',
  'the cloud refused it: {reason}': 'クラウドが拒否しました。{reason}',
  'the cloud accepted other records':
    'クラウドは他のレコードを受け付けましたが、このレコードの結果を返しませんでした。',
  'the cloud did not report a result for every record': 'クラウドが一部のレコードの結果を返しませんでした。',
  'the cloud accepted a bundle but listed none': 'クラウドは送信を受け付けましたが、レコードの結果を返しませんでした。',
  "the cloud's answer to a bundle was not readable": 'クラウドの応答を読み取れません。',
  'the cloud refuses every record of a bundle': 'まとめて送信したレコードを、クラウドがすべて拒否しています。',
  'the cloud has not shown the new casebook yet': '新しいケースブックは、まだクラウドに表示されていません。',
  "the cloud's answer is incomplete": 'クラウドの応答が不完全です。',
  'the cluster could not store the result': 'クラスタに結果を保存できませんでした。',
  'too many cases are being refreshed': '同時に更新中のケースが多すぎます。もう一度お試しください。',
  'there is no API client': 'API クライアントがありません。',
  'nothing is sent to the cloud: run muster export enable first':
    'エクスポートを有効にするまで、クラウドには何も送信しません。',
  'the cloud has no such casebook': 'クラウドにそのケースブックはありません。',
  'the API client may not read casebooks: it needs the scope casebook':
    'API クライアントにスコープ casebook が必要です。',
  'the API client was changed': 'API クライアントが変更されました。',
  'client id or password longer than': 'クライアント ID またはクライアントパスワードが長すぎます。',
  'the token expired before it could be used': 'アクセストークンが、使用する前に期限切れになりました。',
  'the registration was abandoned': '登録は途中で中止されました。',
  'its address is too long': 'アドレスが長すぎます。',
  'there is nothing at this URL: check the endpoints': 'この URL には何もありません。接続先の設定を確認してください。',
  'the URL of this request is too long': '要求の URL が長すぎます。',
  'the answer is not JSON': '応答が JSON ではありません。',
  "the cloud's list of modules {reason}": 'クラウドの統合モジュールの一覧を読み取れません。{reason}',
  'private intelligence: HTTP status {id}': 'クラウドの応答: HTTP {id}',
  'private intelligence: {reason}': 'クラウドとの通信に失敗しました。{reason}',
  'Cisco XDR: the answer names no module': 'クラウドの応答に統合モジュールがありません。',
  'Cisco XDR: HTTP status {id}': 'クラウドの応答: HTTP {id}',
  'Cisco XDR: {reason}': 'クラウドとの通信に失敗しました。{reason}',
  'calls to the cloud are paused until {id}: {reason}': 'クラウドへの要求は {id} まで一時停止されています。{reason}',

  /* Any call by HTTPS. */
  'not reachable in time': UNREACHABLE,
  'not reachable': UNREACHABLE,
  'incomplete answer': '応答が不完全です。',
  'answer not readable': '応答を読み取れません。',
  'answer larger than': '応答が大きすぎます。',

  /* The test protocol. Its refusals have codes. */
  'device service: {reason}; open': 'クラウドとの通信に失敗しました。{reason}',
  'no device service': 'この URL には何もありません。接続先の設定を確認してください。',
  'the cloud answered {reason}': 'クラウドが拒否しました。{reason}',
  "the cloud's answer is not readable": 'クラウドの応答を読み取れません。',
  'the cloud has been working': '登録は完了していません。中止するには、ポータルでデバイスを削除してください。',
  'the device certificate was not renewed': 'デバイス証明書を更新できませんでした。',
  'the cloud no longer accepts': 'クラウドがデバイス証明書を受け付けません。ポータルでデバイスを削除してください。',

  /* The archive. */
  'OpenSearch does not accept': '名前またはパスワードが違います。',
  'OpenSearch keeps': FOREIGN,
  'OpenSearch answers for': '応答が不完全です。',
  'OpenSearch answers {reason}': 'OpenSearch が要求を拒否しました。{reason}',
  'OpenSearch has not': 'OpenSearch の準備ができていません。',
  'some shards': '一部のシャードが応答しません。',
  'the answer is not one of': 'OpenSearch の応答ではありません。',
  'the answer has too many': '応答が大きすぎます。',
  'another OpenSearch': '別の OpenSearch クラスタが応答しています。',
  'another cluster has adopted': '別のクラスタが引き継ぎました。無効にするか、もう一度有効にして取り戻してください。',
  'install the template': NOT_SET_UP,
  'note the adoption': NOT_SET_UP,
  'add a field to the mapping of {reason}': `${NOT_SET_UP}{reason}`,
  'an index of the archive lacks': 'インデックスに muster のマッピングがありません。',
  'two indices match {name}*': '{name}* のインデックスが重複しています。1 つだけ残してください。',
  'the document {id} was not': `${FOREIGN}({id})`,
  'its documents have': FOREIGN,
  'it has not received': 'レコードの送信は完了していません。',
  'it lacks records': LACKS,
  'too many of its': 'メッセージが重複している可能性があります。',
  'it has lost {reason}': `${LACKS}{reason}`,
  'the archive has lost': LACKS,
  'records were moved': 'レコードがアーカイブに移動しました。もう一度お試しください。',
  'this node cannot decrypt the': 'このノードはパスワードを復号できません。',
  'the node is stopping': 'ノードが停止しています。',

  /* The directory. */
  "bind as muster's own user": 'muster のユーザーでログインできません。',
  'TLS failed: the cert': UNTRUSTED,
  'TLS failed': NO_TLS,
  'start TLS': NO_TLS,
  'the CA certificates cannot': 'CA の証明書を読み取れません。',
  'libldap is missing': 'libldap がありません。',
};

/* The beginnings of the names of what a gateway needs. */
export const needNames = {
  dictionary: 'ディクショナリ',
  'filter for': 'フィルタ:',
  quarantine: '隔離',
  'other quarantines': 'その他の隔離',
  'serial number': 'シリアル番号',
};
