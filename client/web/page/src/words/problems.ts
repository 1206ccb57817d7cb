/*
 * The problems of server/health/problem_table.h in Japanese, by their codes. check_codes.mjs fails the build if a code or
 * a hole is missing; it loads this file as JavaScript, so there are no types here.
 *
 * {name} is a value of the problem, {name:prefix} the term prefix_VALUE of `terms` or sentences.ts, and {@name} the label
 * of a button or page in sentences.ts. A remedy names a command only where the page has no button. The English page shows
 * the node's own sentences, but for a remedy that is given here last, which names the buttons.
 *
 * SPDX-License-Identifier: Apache-2.0
 */

/* Holes that are not plain text. */
export const holes = {
  english: ['reason', 'detail', 'said'],
  count: ['count', 'total', 'limit', 'days', 'hours', 'percent', 'mib', 'other_mib', 'inodes'],
  number: ['number', 'other_number'],
  time: ['at', 'from', 'until', 'now'],
  day: ['first_day', 'last_day', 'today'],
  phrase: ['part', 'more', 'advice'],
};

const FREE_DISK = 'データフォルダのディスクの空きを増やしてください。';
const RESUMES = 'ノードは自動的に再開します。';
const RAISE = 'すべてのノードで store_size_max_mib を増やしてください。';
const KEEP = `残すには、${RAISE}または{@retention}で日数を減らしてください。`;
const KEEP_EN = 'To keep them, raise store_size_max_mib on every node. Otherwise keep fewer days under {@retention}.';
const WHY_PENDING = '待機の理由は{@page_overview}ページの{@export}で確認できます。';
const JOIN = '{@add_machine}で参加コマンドを作成し、';
const SET_CLOCK = '{node} の時計を確認し、chrony または systemd-timesyncd で同期してください。{advice}';
const NEW_FILES =
  '証明書と鍵のファイルを置き換えてください。muster-web は 1 分以内に読み込みます。読み込まれない場合はそのログを確認してください。';
const CLOUD = '{@page_cloud}ページで';
const ENTRIES = '{@entries}で';
const SAVE_KEY = '`muster cluster recovery-key FILE` を実行し、ファイルをクラスタの外に保管してください。';
const FIX_ARCHIVE = '`muster archive status` を確認し、OpenSearch を修復してください。';
const READ_AGAIN =
  '別の受信先に届いていなければ、その時間帯のアプライアンスのログファイルを muster-feed で読み込んでください。';
const RETIRED = '場合は、{@appliances}で{@forget_appliance}を選びます。';
const OWN_INTERFACE = 'アプライアンスの [クラウドサービス設定] で';
const IF_LOST = `マシンが失われた場合は、ポータルでデバイスを削除し、${CLOUD}{@forget_registration} (表示されていなければ先に{@deregister}) を選びます。`;
const COMPARED = `その後、${CLOUD}{@compared}を選びます。`;

/* What is wrong, the remedy, and the remedy on the English page. */
export const problems = {
  suspended: ['このノードは {at} から停止しています ({kind:suspension})。{reason}', '{kind:mend}'],
  damaged: ['このノードのデータが破損しています ({state:damage})。{reason}{more}', '{advice}'],
  replicas_differ: [
    'インデックス {number} でレプリカが一致せず、どれが誤りかを過半数で判断できません。',
    'すべてのメンバーを起動してください。2 台だけの場合はデータを比較し、誤っている方で `muster cluster rebuild` を実行します。',
  ],
  disk_full: [
    '{node} のディスクの空きは {mib} MiB、inode は {inodes} 個です。新しい書き込みを受け付けません。',
    FREE_DISK + RESUMES,
  ],
  disk_low: ['{node} のディスクの空きは残り {mib} MiB (inode は {inodes} 個) です。', FREE_DISK],
  log_reserve: ['ログの予備領域を確保できませんでした。', `${FREE_DISK}ノードは毎秒再試行します。`],
  removed: [
    'このノードはクラスタから削除されました。',
    `戻すには、メンバーのページの${JOIN}このノードで実行します。理由は \`muster status\` で確認できます。スタンドアロンモードにするには \`muster cluster reset\` を実行します。`,
  ],
  no_quorum: [
    '定足数が不足しています。投票ノードの過半数に接続できません。{more}',
    '停止中のノードかネットワークを復旧してください。それまで変更はできません。起動直後なら 1 分ほどお待ちください。このノードが削除された場合や、クラスタを別の場所に復元した場合は、現在のメンバーのページの{@add_machine}で参加コマンドを作成し、このノードで実行します。ノードが完全に失われ、クラスタがどこでも動作していない場合に限り `muster cluster recover` を実行します。',
  ],
  no_leader: ['現在、このノードはリーダーを把握していません。', '通常は 1 秒ほどで解消します。'],
  too_few_writers: [
    '新しいメールが保存されていません。書き込める投票ノードは {total} 台中 {count} 台で、{limit} 台が必要です。',
    'ディスクが満杯の投票ノードの空きを増やし、停止中のノードを復旧してください。それまでフィードがレコードを保持します。',
  ],
  setback: [
    '依頼された操作に失敗しました。{reason}',
    '何も変更されていません。原因を取り除き、コマンドを再実行してください。',
  ],
  recovered: [
    '{at} に復旧した系統 {number} のメンバーは {count} 台だけです (推奨は {limit} 台)。',
    `${JOIN}新しいノードまたは以前のメンバーで実行してください。`,
    'Add new or former members with {@add_machine}.',
  ],
  member_suspended: ['{node} は停止しています ({kind:suspension})。{reason}', '{node} での対処: {kind:mend}'],
  member_disk_full: ['{node} のディスクの空きは {mib} MiB です。新しい書き込みを受け付けません。', FREE_DISK + RESUMES],
  member_disk_low: ['{node} のディスクの空きは残り {mib} MiB です。', FREE_DISK],
  set_aside: [
    '{node} の参加前のレコード {count} 件はクラスタになく、そのノードに退避されています。',
    'そのノードの `muster node saved list` で状況を確認できます。`submit` でクラスタに追加、`delete` で削除します。',
  ],
  member_damaged: ['{node} のデータが破損しています。{reason}', '{advice}'],
  unreachable: [
    '{node} が応答しません。',
    'ノードとネットワークを確認してください。復旧しない場合は、{@page_members}ページで{@remove_menu}を選びます。',
    'Check that node and its network. If it will not come back, choose {@remove_menu} on {@page_members}.',
  ],
  behind: [
    '{node} は {count} エントリ遅れています。',
    '通常は自動的に追いつきます。遅れが増える場合は、ディスクとネットワークを確認してください。',
  ],
  node_certificate: [
    'ノード {name} の証明書は{part} (有効期限 {until})。',
    '有効期間の 3 分の 2 を過ぎるとリーダーが更新するはずです。リーダーのログと時計を確認してください。',
  ],
  clock_ahead: ['{node} の時計は、{part}より {count} {kind:unit}進んでいます。{more}', SET_CLOCK],
  clock_behind: ['{node} の時計は、{part}より {count} {kind:unit}遅れています。{more}', SET_CLOCK],
  store_sizes: [
    'store_size_max_mib が {node} では {mib}、{other} では {other_mib} です。{other} がリーダーの間にストアが {node} の上限を超えると、{node} は停止します。',
    'すべてのノードで同じ値にしてください。{node} で値を増やし、musterd を再起動します。',
  ],
  restored: [
    '復元後のため、エクスポート、リレー、アーカイブ、ゲートウェイでの操作、削除を一時停止しています。',
    '設定はスナップショットの時点に戻っています。{@review_restored}で確認できます。古い設定は再開の前に変更してください。',
    'The snapshot has brought back the settings of its day. {@review_restored} shows them; change them first if they are out of date.',
  ],
  dead_letters: [
    'クラウドが {count} 件のレコードを恒久的に拒否しました。',
    '{@balance}で{@refused_n}の件数を選ぶと理由が分かります。{@send_again}または{@give_up_all}を選んでください。',
    'Under {@balance}, their number opens the reasons. Then choose {@send_again} or {@give_up_all}.',
  ],
  export_paused: [
    'エクスポートは一時停止中です。{more}',
    '{@resume_export}を選んでください。',
    'Choose {@resume_export}.',
  ],
  export_fails: [
    'エクスポートでエラーが発生しています。{reason}',
    '進み具合は{@balance}で確認できます。ストアに空きがある間、レコードは待機します。',
    '{@balance} shows whether the export is progressing. The records stay pending for as long as the store has space.',
  ],
  outbox_full: [
    '新しいメールが保存されていません。エクスポート待ちのレコードが {count} 件あり、上限は {limit} 件です。',
    '{advice}',
  ],
  outbox_fills: [
    'エクスポート待ちのレコードが {count} 件あります。上限は {limit} 件です。',
    `上限に達すると新しいレコードは保存されません。${WHY_PENDING}エクスポートが不要なら \`muster export discard-pending\` を実行します。`,
  ],
  store_deletes: [
    'ストアは {other_mib} MiB 中 {mib} MiB を使用しています。90 % を超えると、Web リクエストを先に、古いレコードから削除されます。',
    KEEP,
    KEEP_EN,
  ],
  store_deletes_unexported: [
    'ストアは {other_mib} MiB 中 {mib} MiB を使用しています。90 % を超えると、未エクスポートでも古いレコードから削除されます。',
    `${WHY_PENDING}残すには、${RAISE}`,
  ],
  store_fills: [
    'ストアは {other_mib} MiB 中 {mib} MiB を使用しています。削除できるものがないため、満杯になると新しいメールを保存できません。',
    `${RAISE}または outbox_max、records_max、audit_max を減らしてください。`,
  ],

  ca_certificate: [
    '{name} の CA 証明書は{part} (有効期限 {until})。',
    '期限が切れてもメンバーは動作しますが、ユーザーのツールは接続できません。その前にクラスタを作り直してください。',
  ],
  user_certificate: [
    'ユーザー {name} の証明書は{part} (有効期限 {until})。',
    '`muster user add` を再実行して新しい証明書を発行してください。古い証明書は使えなくなります。',
  ],
  unknown_caller: [
    '定足数が不足しています。{part}から接続がありますが、その参加を確認できるメンバーがいません。',
    '既知のメンバーが停止しているだけなら起動してください。それ以外は、接続元の{@page_overview}ページを確認します。定足数があれば、その{@page_members}ページで {node} の{@remove_menu}を選び、{@add_machine}で作成した参加コマンドをこのノードで実行します。どのノードにも定足数がなく、他のノードが完全に失われた場合に限り `muster cluster recover` を実行します。',
  ],
  no_client: [
    'API クライアントがないため、何もエクスポートされません。',
    `ポータルで API クライアントを作成し、${CLOUD}{@add_client}を選んでください。`,
    'Create an API client in the cloud’s portal, then choose {@add_client} on {@page_cloud}.',
  ],
  client_refused: [
    'クラウドが API クライアント {name} を拒否しています。{reason}',
    `${CLOUD}クライアント ID とクライアントパスワードを入力し直すか、別の API クライアントの{@use}を選んでください。{@check}で再試行できます。`,
    'On {@page_cloud}, enter its ID and password again, or choose {@use} for another. {@check} tries it again.',
  ],
  client_lacks_scope: [
    'API クライアント {name} にスコープ {scope} がないため、何もエクスポートされません。',
    `ポータルでスコープを追加してから${CLOUD}{@check}を選ぶか、別の API クライアントの{@use}を選んでください。`,
    'Give it that scope in the cloud’s portal, then choose {@check} on {@page_cloud}. Or choose {@use} for another.',
  ],
  client_exposed: [
    '{part} {node} は、{name} のクライアントパスワードを読み取れる状態でした。',
    `ポータルで API クライアントを作り直し、${CLOUD}同じ名前で入力し直してください。`,
    'Renew the API client in the cloud’s portal, then enter it under the same name on {@page_cloud}.',
  ],
  cluster_key: [
    'クラスタ鍵に問題があります。{reason}',
    'ノードは毎秒再試行します。解消しない場合は、クラスタから離脱させて再参加させてください。',
  ],
  rotation_waits: [
    'クラスタ鍵を更新中ですが、新しい鍵を受け取っていないメンバーがあります。',
    '`muster cluster key` で該当するメンバーを確認し、復旧するか削除してください。',
  ],
  page_certificate: ['{name} の Web ページの証明書は{part} (有効期限 {until})。', NEW_FILES],
  relay_certificate: ['{name} のリレーの証明書は{part} (有効期限 {until})。', NEW_FILES],
  directory_fails: [
    'ディレクトリのユーザーがサインインできません。{reason}',
    '`muster directory check` を実行してください。muster 用アカウントの期限切れやパスワード変更の場合は、`muster directory enable` を再実行します。',
  ],
  two_versions: [
    '{node} はまだ {version} で、{other} は {other_version} で動作しています。',
    '残りのメンバーをアップグレードしてください。新機能は、すべてのメンバーが対応すると使えます。',
  ],
  level_held_restored: [
    '{node} {part}がレベルを {number} に固定しています。復元後の一時停止を解除できず、以前のバージョンのノードも参加できません。',
    '各ノードで hold_level (MUSTER_HOLD_LEVEL) を外し、musterd を再起動します。以前のバージョンに戻すには、そのバージョンでスナップショットを復元します。',
  ],
  level_held: [
    '{node} {part}がレベルを {number} に固定しています。ノードは以前のバージョンに戻せますが、新機能は使えません。{more}',
    'アップグレードを完了するには、各ノードで hold_level (MUSTER_HOLD_LEVEL) を外し、musterd を再起動します。その後は戻せません。',
  ],

  simulated_registration: [
    'この登録は模擬クラウド用で、sse_url が未設定のため効力がありません。',
    `${CLOUD}{@deregister}を選び、{@deregister_forget}をオンにしてください。エクスポートが止まった場合は、{@page_overview}ページの{@allow_export}で再開できます。`,
    'On {@page_cloud}, choose {@deregister} with {@deregister_forget}. If the export stops, {@allow_export} on {@page_overview} starts it again.',
  ],
  relay_fails: ['リレーに問題があります。{error_code:cloud_error}{reason}', '{advice}'],
  registration_failed: ['登録に失敗しました。{error_code:cloud_error}{reason}', '{advice}'],
  device_refused: ['クラウドが登録済みのデバイスを受け付けません。{error_code:cloud_error}{reason}', '{advice}'],
  registration_unchecked: ['登録を確認できませんでした。{error_code:cloud_error}{reason}', '{advice}'],
  registration_stalls: ['{state:registration}にエラーが発生しました。{error_code:cloud_error}{reason}', '{advice}'],
  machine_lost: ['クラスタは {node} として登録されていますが、このノードはもうメンバーではありません。', '{advice}'],
  module_elsewhere: [
    'リレーの統合モジュールは組織 {organisation} にありますが、API クライアント {name} は {other_organisation} のものです。muster はモジュールを確認も削除もできません。',
    `${CLOUD}、モジュールと同じ組織でスコープ Integration を持つ API クライアントの{@use}を選んでください。または、ポータルでモジュールを削除して{@forget_registration} (表示されていなければ先に{@deregister}) を選びます。`,
    'On {@page_cloud}, choose {@use} for an API client of the module’s organisation, with the scope Integration. Or delete the module in the cloud’s portal, and choose {@deregister}, then {@forget_registration}.',
  ],
  regions_differ: [
    'クラウドサービスのサーバは{region:region}ですが、エクスポート、ケースブック、ピボットメニューは{other_region:region}の API クライアント {name} を使用しています。',
    `${CLOUD}同じ地域の API クライアントの{@use}を選ぶか、{@deregister}の後でサーバを変更してください。`,
    'On {@page_cloud}, choose {@use} for an API client of that region. Or choose {@deregister}, then change the server.',
  ],
  module_left: [
    '登録情報を破棄したリレーの統合モジュールが、クラウドに残っている可能性があります ({region:region}、組織 {organisation})。',
    `ポータルで削除してください。${COMPARED}`,
    'Delete it in the cloud’s portal, then choose {@compared} on {@page_cloud}.',
  ],
  device_left: [
    '{node} の{through:holder}に、クラスタが破棄した登録が残っている可能性があります ({region:region})。',
    `ポータルでデバイスを削除してください。${COMPARED}`,
    'Delete the device in the cloud’s portal, then choose {@compared} on {@page_cloud}.',
  ],
  registration_outdated: [
    'クラスタを復旧または復元したため、登録や登録解除が反映されていない可能性があります。',
    `{@page_cloud}ページの内容をポータルと照合し、このクラスタの他のデバイスやモジュールがあれば削除してください。${COMPARED}`,
    'Compare {@page_cloud} with the cloud’s portal, and delete any other device or module of this cluster there. Then choose {@compared}.',
  ],

  deletion_waits: [
    '削除は承認待ちです。{from} から {until} までの{kind:kept}のレコード{more} {count} 件が{part}。自動で削除する量を超えています。',
    '{advice}',
  ],
  dated_in_future: [
    '{kind:kept}のレコード {count} 件の日時が未来です ({from} から {until} まで)。保持期間を過ぎても残り、上限に達すると今日のレコードが先に削除されます。',
    '現在の時刻が {now} でなければ、リーダーの時計を修正してください。正しければアプライアンスの時計を修正し、{@see_plans}から削除します。',
    'If {now} is not the time, correct the leader’s clock. Otherwise correct the appliance’s, and delete them under {@see_plans}.',
  ],
  deleted_in_future: [
    '日時が未来の{kind:kept}のレコードが削除されたため、{until} より前の期間はすべて不完全と表示されます。',
    '現在の時刻が {now} でなければ、リーダーの時計を修正してください。正しければ{@see_plans}から、その日時が誤りであることを承認します。',
    'If {now} is not the time, correct the leader’s clock. Otherwise confirm under {@see_plans} that those dates were wrong.',
  ],
  arrive_expired: [
    '{name} から、{kind:kept}の保持期間より古いレコードが届いています。最後のものは {at} に保存され、日時は {from} です。',
    'アプライアンスとリーダーの時計を確認してください。こうしたレコードは {days} 日間 (保持期間が短ければその期間) 残ります。残すには{@retention}を変更し、すぐ削除するには{@see_plans}を選びます。',
    'Check the clocks of the appliance and the leader. Such records are kept for {days} days, or for the retention if that is shorter. To keep old logs, change {@retention}. To delete them now, choose {@see_plans}.',
  ],
  store_full: ['新しいメールが保存されていません。ストアが満杯で、削除できるものがありません。', '{advice}'],
  records_limit: [
    'レコード数の上限 ({limit} 件) に{part}。超えた分は、Web リクエストを先に、古いレコードから削除されます。',
    '{advice}',
  ],
  store_limit: ['ストアの上限に{part}。その後は、Web リクエストを先に、古いレコードから削除されます。', KEEP, KEEP_EN],
  disk_limit: [
    '{node} のディスクの上限に{part}。その後は何も保存できません。',
    'ディスクを拡張するか、{@retention}で日数を減らしてください。store_size_max_mib をディスクに収まる値にすると、代わりに古いレコードが削除されます。',
    'Enlarge the disk, or keep fewer days under {@retention}. With a store_size_max_mib that the disk can hold, the oldest records are deleted instead.',
  ],

  archive_lost: [
    'アーカイブから {first_month}{more} のドキュメント {count} 件が失われました。{part}',
    'ライフサイクルポリシーなど削除の原因を調べ、OpenSearch のスナップショットからインデックスを復元してください。復元しない場合は `muster archive forget` を実行します。',
  ],
  archive_repaired: [
    '{first_day} から {last_day} までのメッセージ {count} 件、またはその最新の状態がアーカイブになかったため、再送信しました。',
    'OpenSearch のドキュメントが削除、変更された原因を調べてください。`muster archive verify` ですべて照合できます。この表示は 1 日で消えます。',
  ],
  archive_differs: [
    '{first_day} から {last_day} までのメッセージ {count} 件以上、またはその最新の状態がアーカイブになく、再送信にも失敗しています。{reason}',
    'OpenSearch を修復してください。クラスタはメッセージを保持して再試行します。',
  ],
  archive_unchecked: ['アーカイブを確認できないため、レコードは削除されません。{reason}', FIX_ARCHIVE],
  archive_expiry: [
    'アーカイブにある {first_month}{more} のドキュメント {count} 件は {days} 日より古く、削除は承認待ちです。',
    'リーダーの日付は {today} (UTC) です。正しければ `muster archive retention {days:plain}` で承認してください。',
  ],
  archive_fails: [
    'アーカイブがレコードを受け付けません ({count} 件が待機中)。{reason}',
    'OpenSearch を修復するか、`muster archive enable` でアドレスやパスワードを修正してください。レコードはクラスタで待機します。',
  ],
  archive_fills_store: [
    'アーカイブされていないレコードがストアの {percent} % を占めています。{more}',
    `満杯になると新しいログを保存できません。${FIX_ARCHIVE}\`muster archive disable\` を実行すると、古いレコードはアーカイブされずに削除されます。`,
  ],

  key_outdated: [
    '保存済みの復旧鍵はクラスタ鍵 {number} 用ですが、現在の鍵は {other_number} です。新しいスナップショットは開けません。',
    `${SAVE_KEY}古い鍵は古いスナップショットと一緒に残します。`,
  ],
  no_key: [
    '復旧鍵が保存されていないため、スナップショットを誰も開けません。',
    `${SAVE_KEY}その後スナップショットを保存します。クラスタ鍵の最後の変更より前のものは開けません。`,
  ],
  key_temporary: [
    '保存済みの復旧鍵で新しいスナップショットを開けるのは、クラスタ鍵が変わるまでです。',
    `${SAVE_KEY}新しい鍵はその後も使えます。古い鍵は古いスナップショットと一緒に残します。`,
  ],
  snapshot_closed: [
    '最後のスナップショットを開ける有効な復旧鍵がありません。',
    '`muster snapshot save FILE` で保存し直してください。0.3.0 以前のツールは先にアップグレードが必要です。',
  ],
  no_backup: [
    'バックアップがありません。スナップショットの記録がありません。',
    '`muster snapshot save FILE` で保存してください。毎晩保存するには `systemctl enable --now muster-snapshot.timer` を実行します。',
  ],
  backup_overdue: [
    'バックアップが遅れています。最後のスナップショットは {at} に保存されました。',
    '{node} で `systemctl status muster-snapshot.timer muster-snapshot` を確認するか、`muster snapshot save FILE` で今すぐ保存してください。保存の間隔が長い場合は backup_alarm_s を増やします。',
  ],

  not_understood: [
    '{name} のログの {percent} % (1 日に {count} 行) を解析できません。メッセージやその詳細が欠けている可能性があります。',
    `--format と、ログサブスクリプションのレベルが Information であることを確認してください。該当する行は \`muster-feed --dry-run FILE\` で確認できます。このログがもう届かない${RETIRED}`,
    'Check --format, and that the subscription has the level Information. `muster-feed --dry-run FILE` shows such lines. If no more of this log will come, choose {@forget_appliance} under {@appliances}.',
  ],
  log_silent: [
    'アプライアンス {name} のログ ({log:log}) が {at} から届いていません。普段はないことです。',
    `そのログサブスクリプションと、それを読む muster-feed を確認してください。意図して止めた${RETIRED}`,
    'Check that log subscription, and the muster-feed that reads it. If it was ended on purpose, choose {@forget_appliance} under {@appliances}.',
  ],
  appliance_silent: [
    'アプライアンス {name} のログが {at} からまったく届いていません。普段はないことです。',
    `アプライアンス、ログサブスクリプション、muster-feed を確認してください。廃止した${RETIRED}`,
    'Check the appliance, its log subscription, and the muster-feed that reads its log. If it is retired, choose {@forget_appliance} under {@appliances}.',
  ],
  feed_silent: [
    'フィード {feed} から {name} のログ ({log:log}) が {at} 以降届いていません。別のフィードからは届いています。',
    `フィードのサービスと、アプライアンスのログサブスクリプションを確認してください。廃止した${RETIRED}`,
    'Check that feed’s service, and the appliance’s subscription to it. If it is retired, choose {@forget_appliance} for each appliance that it served.',
  ],
  many_silent: [
    '合計 {count} 台のアプライアンスからログが届いていません。',
    '{@appliances}の一覧で、共通のフィードを確認してください。',
    '{@appliances} shows them. Check the feeds that they share.',
  ],
  appliances_full: [
    'アプライアンスの一覧が上限 ({limit} 台) に達しました。これ以降のアプライアンスのログも保存されますが、途絶えても検知できません。',
    `廃止したアプライアンスがある${RETIRED}`,
    'Remove retired ones with {@forget_appliance}.',
  ],
  feed_files: [
    'フィード {feed} が読み込んでいないログファイルが {count} 個あります。',
    'ファイル名と理由はフィードのジャーナルにあります。',
  ],
  feed_serial: [
    'フィード {feed} は、シリアル番号のないホストのログを保存していません。',
    'ホスト名はフィードのジャーナルにあります。そのノードで `muster setup --gateway HOST=SERIAL` を実行してください。手動で設定したフィードは、--serial HOST=SERIAL を追加して再起動してください。',
  ],
  feed_full: [
    'フィード {feed} に syslog を保存する空きがありません。TCP の送信元は待機し、UDP のメッセージは破棄されます。',
    'フィードのジャーナルを確認し、ディスクの空きか --spool-max を増やしてください。',
  ],
  feed_sync: [
    'フィード {feed} で syslog が失われた可能性があります。スプールの同期に {count} 回失敗しました。',
    `ディスクを確認してください。時刻とエラーはフィードのジャーナルにあります。${READ_AGAIN}`,
  ],
  feed_lost: [
    'フィード {feed} で syslog が失われました。破棄したメッセージは {count} 件、切断した接続 (メッセージ数は不明) は {total} 件です。',
    `時刻はフィードのジャーナルにあります。${READ_AGAIN}`,
  ],

  accepted: [
    'アプライアンス {name} は{part}が、容認されています。理由: {note}',
    '対処は不要です。状態が変わるとこの警告は消えます。',
  ],
  second_registration: [
    'アプライアンス {name} がクラウドに登録されています。登録が二重になっています。',
    `${OWN_INTERFACE}登録解除してください。できない場合は、${ENTRIES}{@accept_sight}を選びます。`,
    'Deregister it in its own interface. If that is not possible, choose {@accept_sight} under {@entries}.',
  ],
  unrecorded_registration: [
    'アプライアンス {name} はクラウドに登録されていますが、クラスタにその記録がありません。',
    `クラスタの登録にする場合は、そのノードの${CLOUD}{@register}を選びます。それ以外は、${OWN_INTERFACE}登録解除してください。`,
    'If it is to be the cluster’s registration, choose {@register} on {@page_cloud} of its node. Otherwise deregister it in its own interface.',
  ],
  registration_gone: [
    'アプライアンス {name} にクラスタの登録が見当たりません。',
    `${OWN_INTERFACE}登録し直すか、${CLOUD}{@deregister}を選んでください。`,
    'Register it again in its own interface, or choose {@deregister} on {@page_cloud}.',
  ],
  unwatched: [
    'アプライアンス {name} はまだ監視されていません。',
    '{@entries}にある{@ssh_key}をアプライアンスに設定し、{@check}を選んでください。',
    'Install the key that {@entries} shows, then choose {@check}.',
  ],
  unseen: ['アプライアンス {name} が登録されているかどうか分かりません ({state:sight})。{reason}', '{advice}'],
  joined_registered: [
    'アプライアンス {name} は、登録されたままアプライアンスのクラスタに参加しました。',
    `${OWN_INTERFACE}登録解除するか、${ENTRIES}{@accept_sight}を選んでください。`,
    'Deregister it in its own interface, or choose {@accept_sight} under {@entries}.',
  ],
  rest_fails: ['アプライアンス {name} が REST API の呼び出しを受け付けません。{reason}', '{advice}'],
  filter_fault: [
    'アプライアンス {name} は、リストにあるメールを通してしまう可能性があります。{reason}',
    `アプライアンスでフィルタを修正し (\`filters\`、\`commit\`)、${ENTRIES}{@check}を選んでください。`,
    'Correct the filter there (`filters`, `commit`), then choose {@check} under {@entries}.',
  ],
  password_exposed: [
    'アプライアンス {name} のパスワードは、以前のメンバー {node} に知られています。',
    `アプライアンスでパスワードを変更し、${ENTRIES}入力し直してください。`,
    'Change it on the appliance, then enter it again under {@entries}.',
  ],
  more_warnings: [
    '他に {count} 台のアプライアンスに警告があります。',
    `${ENTRIES}確認できます。`,
    '{@entries} lists them.',
  ],
  appliance_key_exposed: [
    'アプライアンス用の鍵は、以前のメンバー {node} に知られています。',
    `${ENTRIES}いずれか 1 台の{@change}から{@new_ssh_key}を選び、すべてのアプライアンスで鍵を置き換えてください。`,
    'Under {@entries}, choose {@change} for any one, and {@new_ssh_key}. Then install the new key on all.',
  ],

  malware: [
    '悪意のあるファイルが配信されました。{detail}',
    '受信者のメールボックスから削除してください。{advice}{@page_messages}で {id} を検索すると、このファイルを含むメッセージが分かります。',
  ],
  verdicts_unsearched: [
    'アーカイブ済みのメールで、悪意のあるファイルを検索できていません。{reason}',
    '他の受信者にも届いている可能性があります。`muster archive status` を確認してください。検索は再試行されます。',
  ],
  more_malware: [
    '他に {count} 個の悪意のあるファイルが配信されました。',
    '{@page_messages}で verdict:malware result:delivered を検索してください。',
    'Search {@page_messages} for verdict:malware result:delivered.',
  ],
};

/* What fills {part}, {more} and {advice}; and for an advice that is a whole remedy, that of the English page. */
export const phrases = {
  rebuild_here: ['ディスクを確認し、このノードで `muster cluster rebuild` を実行してください。'],
  rebuild_there: ['ディスクを確認し、そのノードで `muster cluster rebuild` を実行してください。'],
  being_rebuilt: ['他のメンバーから再構築しています。'],
  with_detail: [' {detail}'],
  with_note: ['理由: {note}'],
  majority_clocks: ['過半数のノード'],
  other_clock: ['{other} の時計 (どちらが正しいかは過半数で判断できません) '],
  leads: ['このノードはリーダーのため、その時計が監査ログ、トークン、受信の日時とレコードの古さを決めます。'],
  does_not_lead: ['このノードは現在リーダーではありません。'],
  transfer: ['それまでは、{@page_members}ページで別のノードの{@let_lead}を選んでください。'],
  remove_outbox_max: [
    `${WHY_PENDING}保存を続けるには、すべてのノードの設定から outbox_max を外すか、\`muster export discard-pending\` を実行します。`,
  ],
  upgrade_for_outbox: [
    `${WHY_PENDING}保存を続けるには、残りのノードをアップグレードするか、\`muster export discard-pending\` を実行します。`,
  ],
  maybe_removed: ['起動後にリーダーからの連絡がないため、このノードが今もメンバーかどうかは分かりません。'],
  has_ended: ['期限が切れています'],
  ends_in_a_day: [' 1 日以内に期限が切れます'],
  ends_in_days: [' {days} 日以内に期限が切れます'],
  caller_unknown: ['このノードの知らないノード {other} '],
  caller_removed: ['削除されたはずの {other} '],
  joined_again: ['クラスタを離脱して再参加した'],
  no_member: ['以前のメンバー'],
  and_others: ['など'],
  nothing_deleted: ['レコードも削除されません。以前のバージョンに戻すと、削除予定のレコードは直ちに削除されます。'],
  register_again: [
    `原因を取り除き、${CLOUD}{@register}を選んでください。`,
    'Fix the cause, then choose {@register} on {@page_cloud}.',
  ],
  enable_module: [
    `ポータルで有効にするか、${CLOUD}{@deregister}を選んでください。`,
    'Enable it in the portal, or choose {@deregister} on {@page_cloud}.',
  ],
  register_anew: [
    `${CLOUD}{@deregister}、続けて{@register}を選んでください。`,
    'On {@page_cloud}, choose {@deregister}, then {@register}.',
  ],
  check_relay: [
    'muster-web が --relay-listen 付きで動作していること、{@relay_url}にインターネットから信頼できる証明書で接続できることを確認してください。',
  ],
  check_connector: [
    `登録アプライアンスとそのコネクタプログラムが動作していることを確認してください。クラスタは自動的に再試行します。${IF_LOST}`,
    'Check that the registered machine and its connector program are running. The cluster retries automatically. If the machine is lost, delete the device in the cloud’s portal, and choose {@forget_registration} on {@page_cloud} (if it is not shown, {@deregister} first).',
  ],
  retries: ['クラスタは自動的に再試行します。', 'The cluster retries automatically.'],
  retries_or_forget: [
    `クラスタは自動的に再試行します。中止するには、${CLOUD}{@forget_registration}を選びます。`,
    'The cluster retries automatically. To give up, choose {@forget_registration} on {@page_cloud}.',
  ],
  new_token: [
    `ポータルで新しい登録トークンを取得し、${CLOUD}{@register}を選んでください。`,
    'Fetch a new registration token from the portal, then choose {@register} on {@page_cloud}.',
  ],
  same_token: [
    `原因を取り除き、${CLOUD}{@register}を選んでください。登録トークンは未使用のため、同じものを使えます。`,
    'Fix the cause, then choose {@register} on {@page_cloud}, with the same token: it was not used.',
  ],
  resume_device: ['ポータルでデバイスを再開してください。その間もエクスポートは続きます。'],
  forget_device: [
    `${CLOUD}{@forget_registration} (表示されていなければ先に{@deregister}) を選び、新しい登録トークンで登録してください。その間もエクスポートは続きます。`,
    'On {@page_cloud}, choose {@deregister} and, if that does not end, {@forget_registration}. Then register with a new token. The export continues in the meantime.',
  ],
  hand_over: [`${CLOUD}{@hand_over}を選んでください。`, 'Let a member take its place: {@hand_over} on {@page_cloud}.'],
  rejoin: [
    `${JOIN}再参加させてください。${IF_LOST}`,
    'Let it join again with {@add_machine}. If the machine is lost, delete the device in the cloud’s portal, and choose {@forget_registration} on {@page_cloud} (if it is not shown, {@deregister} first).',
  ],
  too_old: ['、リーダーの時計で {days} 日より古くなっています'],
  too_many: ['、上限の {limit} 件を超えています'],
  too_large: [' store_size_max_mib に収まりません'],
  about: ['約'],
  check_time: [
    '現在の時刻が {now} でなければ、リーダーの時計を修正してください。残すには{@retention}を変更し、削除するには{@see_plans}を選びます。',
    'If {now} is not the time, correct the leader’s clock. To keep the records, change {@retention}. To delete them, choose {@see_plans}.',
  ],
  raise_limit: [
    '残すには、すべてのノードで上限を増やしてください。それまでは新しいレコードが古いものを押し出します。削除するには{@see_plans}を選びます。',
    'To keep them, raise the limit on every node; meanwhile each new record pushes out the oldest. To delete them, choose {@see_plans}.',
  ],
  awaits_resume: [
    '復元後は、{@review_restored}で再開するまで何も削除されません。',
    'Nothing is deleted after a restore until you choose {@review_restored}.',
  ],
  awaits_upgrade: [`アップグレード中は何も削除されません。アップグレードを完了するか、${RAISE}`],
  awaits_archive: [
    `レコードはアーカイブされるまで残ります。理由は \`muster archive status\` で確認できます。保存を続けるには、\`muster archive disable\` を実行するか、${RAISE}`,
  ],
  awaits_export: [
    `outbox_max があると、レコードはエクスポートされるまで残ります。${WHY_PENDING}保存を続けるには、outbox_max を外すか、\`muster export discard-pending\` を実行するか、${RAISE}`,
  ],
  raise_store: [`audit_max を減らすか、${RAISE}`],
  remove_records_max: ['{@retention}のとおりに残すには、すべてのノードの設定から records_max を外してください。'],
  set_retention: [
    '{@retention}でメールと Web リクエストの日数を設定してください。この既定の上限はなくなります。',
    'Say under {@retention} how long mail and web requests are kept. That lifts this default limit.',
  ],
  is_reached: ['達しています'],
  will_be_reached: [' {days} 日以内に達します'],
  to_month: [' から {last_month}'],
  sent_again: ['クラスタにあるものは再送信しています。'],
  not_in_cluster: ['クラスタにも残っていません。'],
  full_in_hours: ['約 {hours} 時間で満杯になります。'],
  install_key: [
    'muster はログインを停止しました。{@entries}にある{@ssh_key}をアプライアンスに設定し、{@check}を選んでください。',
    'muster has stopped logging in. Install the key that {@entries} shows, then choose {@check}.',
  ],
  see_transcript: [
    `${ENTRIES}{@transcript}を確認してください。ホスト鍵が変わった場合は{@change}で新しい鍵を信頼します。`,
    'See {@transcript} under {@entries}. Pin a new host key with {@change}.',
  ],
  correct_login: [
    `muster はログインを停止しました。アプライアンス側か、{@entries}の{@change}で修正し、{@check}を選んでください。`,
    'muster has stopped logging in. Correct it there or with {@change} under {@entries}, then choose {@check}.',
  ],
  check_rest: [
    `${ENTRIES}{@check}を選んでください。証明書が変わった場合は{@change}で新しい鍵を信頼します。`,
    'Choose {@check} under {@entries}. Pin a new certificate with {@change}.',
  ],
  is_registered: ['登録されています'],
  may_be_registered: ['登録されているかどうか分かりません'],
  archive_unsearched: ['アーカイブ済みのメールはまだ検索されていません。'],
};

export const terms = {
  unit_days: '日',
  unit_hours: '時間',
  unit_minutes: '分',
  unit_seconds: '秒',
  kept_mail: 'メール',
  kept_blocked: 'ブロックされた Web リクエスト',
  kept_web: 'Web リクエスト',
  holder_appliance: 'アプライアンス',
  holder_connector: 'コネクタプログラム',
  damage_waiting: '操作待ち',
  damage_leaving: '切り離し中',
  damage_moving: '退避中',
  damage_returning: '復帰中',
  damage_filling: '再取得中',
  suspension_disk_full: 'ディスクが満杯',
  suspension_no_inodes: 'inode が不足',
  suspension_quota: 'クォータを超過',
  suspension_read_only: 'ディスクが読み取り専用',
  suspension_store_full: 'ストアが満杯',
  suspension_disk_error: 'ディスクエラー',
  suspension_damaged: 'データが破損',
  mend_disk_full: FREE_DISK + RESUMES,
  mend_no_inodes: `データフォルダのディスクから不要なファイルを削除してください。${RESUMES}`,
  mend_quota: `musterd のユーザーのディスククォータを増やしてください。${RESUMES}`,
  mend_read_only: `システムログで原因を確認し、ディスクを書き込み可能でマウントしてください。${RESUMES}`,
  mend_store_full: `${RAISE}その後、1 台ずつ musterd を再起動します。`,
  mend_disk_error:
    'ディスクとシステムログを確認してください。回復すると自動的に再開します。再発する場合はディスクを交換します。',
  mend_damaged:
    'ディスクを確認し、そのノードで `muster cluster rebuild` を実行してください。ファイルを手動で修復した場合は `muster node retry`、クラスタから削除済みの場合は `muster cluster reset` を実行します。',
  cloud_error_token_malformed: '登録トークンの形式が正しくありません。',
  cloud_error_token_invalid: 'クラウドはこの登録トークンを認識できません。',
  cloud_error_wrong_region: '登録トークンは別の地域で発行されたものです。',
  cloud_error_token_used: '登録トークンは使用済みです。',
  cloud_error_token_expired: '登録トークンの有効期限が切れています。',
  cloud_error_tenant_disabled: '組織がクラウドで無効になっています。',
  cloud_error_csr_invalid: 'クラウドが証明書の要求を受け付けません。',
  cloud_error_key_in_use: 'この鍵は別のデバイスが使用しています。',
  cloud_error_device_registered:
    'このアプライアンスは別のデバイスとして登録済みです。ポータルでそのデバイスを削除してください。',
  cloud_error_certificate_required: 'デバイス証明書がクラウドに届いていません。',
  cloud_error_certificate_unknown: 'クラウドはこのデバイス証明書を認識できません。',
  cloud_error_certificate_expired: 'デバイス証明書の有効期限が切れています。',
  cloud_error_certificate_revoked: 'デバイス証明書はポータルで失効されました。',
  cloud_error_wrong_device: 'デバイス証明書は別のデバイスのものです。',
  cloud_error_device_suspended: 'デバイスはポータルで一時停止されています。',
  cloud_error_device_deregistered: 'デバイスはポータルで削除されました。',
  cloud_error_device_not_found: 'デバイスはポータルで削除されました。',
  cloud_error_enrolment_failed: 'クラウドが登録を完了できませんでした。',
  cloud_error_authentication_required: 'デバイスの一覧には、デバイスか API クライアントの認証が必要です。',
  cloud_error_connector_token: 'コネクタプログラムが登録トークンを拒否しました。',
  cloud_error_module_disabled: '統合モジュールがクラウドで無効になっています。',
  cloud_error_module_deleted: '統合モジュールがクラウドで削除されたか、API クライアントが別の組織のものです。',
  cloud_error_module_forbidden: 'API クライアントにスコープ Integration (読み取りと書き込み) が必要です。',
};
