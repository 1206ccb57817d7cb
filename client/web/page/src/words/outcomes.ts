/*
 * Why a case was not saved, or what became of an action, in Japanese. The cluster has stored these as English text, also
 * with earlier releases, so a row is found by its beginning. Holes are as in problems.ts.
 *
 * check_codes.mjs names the sources of these texts, and fails if one of their failures has no row.
 *
 * SPDX-License-Identifier: Apache-2.0
 */

const NEW_LEADER = '実行中にリーダーが交代しました。';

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
};
