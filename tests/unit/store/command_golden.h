/*
 * The rows of command_test.c: each type of command with every field set, and its bytes.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
/* clang-format off */
{{.type = COMMAND_CLUSTER_INIT,
  .body.cluster_init = {
      .cluster_id = TEXT("0123456789abcdef0123456789abcdef"), .ca_certificate = TEXT("CA"),
      .sealed_ca_key = TEXT("sealed"), .key_epoch = 1, .member = MEMBER}},
    "010184010102a26d6503a56c6f63616c04a37768798501d92030313233343536373839616263646566303132"
    "3334353637383961626364656602a2434103c4067365616c65640401058a01cf112233445566778802a14103"
    "a15304a5433130305605a3302e3106a3683a3107a3683a3208a350454d09030a05"},
{{.type = COMMAND_CLUSTER_FORM,
  .body.cluster_form = {
      .name = TEXT("mail"), .voters = 5}},
    "010284010102a26d6503a56c6f63616c04a37768798201a46d61696c0205"},
{{.type = COMMAND_STANDING_SET,
  .body.standing_set = {
      .standing = STANDING_JOINING}},
    "010384010102a26d6503a56c6f63616c04a3776879810102"},
{{.type = COMMAND_JOIN_TOKEN_CREATE,
  .body.join_token_create = {
      .token_id = TEXT("0123456789abcdef"), .secret_hash = TEXT("hash"), .expires_at_ms = 9,
      .for_name = TEXT("B")}},
    "010484010102a26d6503a56c6f63616c04a37768798401b03031323334353637383961626364656602c40468"
    "617368030904a142"},
{{.type = COMMAND_JOIN_TOKEN_REVOKE,
  .body.join_token_revoke = {
      .token_id = TEXT("0123456789abcdef")}},
    "010584010102a26d6503a56c6f63616c04a37768798101b030313233343536373839616263646566"},
{{.type = COMMAND_MEMBER_ADMIT,
  .body.member_admit = {
      .token_id = TEXT("0123456789abcdef"), .member = MEMBER,
      .registration_state = REGISTRATION_ENABLED, .statement = TEXT("signed"),
      .cloud_check = CLOUD_CHECK_UNREACHABLE}},
    "010684010102a26d6503a56c6f63616c04a37768798501b030313233343536373839616263646566028a01cf"
    "112233445566778802a14103a15304a5433130305605a3302e3106a3683a3107a3683a3208a350454d09030a"
    "05030204c4067369676e65640503"},
{{.type = COMMAND_MEMBER_SET,
  .body.member_set = {
      .node_id = 7, .standing = STANDING_LEAVING, .version = TEXT("0.2"),
      .peer_address = TEXT("h:3"), .rpc_address = TEXT("h:4")}},
    "010784010102a26d6503a56c6f63616c04a3776879850107020403a3302e3204a3683a3305a3683a34"},
{{.type = COMMAND_MEMBER_REMOVE,
  .body.member_remove = {
      .node_id = 7, .force = true, .rollback = true}},
    "010884010102a26d6503a56c6f63616c04a377687983010702c303c3"},
{{.type = COMMAND_REGISTRATION_ENABLE,
  .body.registration_enable = {
      .region = TEXT("EUROPE")}},
    "010984010102a26d6503a56c6f63616c04a37768798101a64555524f5045"},
{{.type = COMMAND_REGISTRATION_DISABLE,
  .body.registration_disable = {
      .reserved = 0}},
    "010a84010102a26d6503a56c6f63616c04a377687980"},
{{.type = COMMAND_REGISTRATION_BEGIN,
  .body.registration_begin = {
      .mode = TEXT("machine"), .node_id = 7, .serial = TEXT("S"),
      .sealed_token = TEXT("token"), .sealed_key = TEXT("key"), .csr = TEXT("CSR"),
      .epoch = 1, .key_epoch = 2}},
    "010b84010102a26d6503a56c6f63616c04a37768798801a76d616368696e65020703a15304c405746f6b656e"
    "05c4036b657906a343535207010802"},
{{.type = COMMAND_REGISTRATION_NOTE,
  .body.registration_note = {
      .epoch = 1, .registration_id = TEXT("r"), .attempt = 3, .error = TEXT("e"),
      .next_try_ms = 4}},
    "010c84010102a26d6503a56c6f63616c04a377687985010102a172030304a1650504"},
{{.type = COMMAND_REGISTRATION_COMPLETE,
  .body.registration_complete = {
      .epoch = 1, .device_id = TEXT("d"), .tenant = TEXT("t"), .certificate = TEXT("PEM"),
      .not_after_ms = 9}},
    "010d84010102a26d6503a56c6f63616c04a377687985010102a16403a17404a350454d0509"},
{{.type = COMMAND_REGISTRATION_FAIL,
  .body.registration_fail = {
      .epoch = 1, .code = TEXT("token_expired"), .error = TEXT("e")}},
    "010e84010102a26d6503a56c6f63616c04a377687983010102ad746f6b656e5f6578706972656403a165"},
{{.type = COMMAND_DEREGISTRATION_BEGIN,
  .body.deregistration_begin = {
      .epoch = 1}},
    "010f84010102a26d6503a56c6f63616c04a3776879810101"},
{{.type = COMMAND_DEREGISTRATION_COMPLETE,
  .body.deregistration_complete = {
      .epoch = 1, .forgotten = true}},
    "011084010102a26d6503a56c6f63616c04a377687982010102c3"},
{{.type = COMMAND_CREDENTIAL_PUT,
  .body.credential_put = {
      .name = TEXT("prod"), .client_id = TEXT("c"), .sealed_password = TEXT("p"),
      .region = TEXT("EUROPE"), .generation = 1, .key_epoch = 2}},
    "011184010102a26d6503a56c6f63616c04a37768798601a470726f6402a16303c4017004a64555524f504505"
    "010602"},
{{.type = COMMAND_CREDENTIAL_VERIFIED,
  .body.credential_verified = {
      .name = TEXT("prod"), .generation = 1, .valid = true, .scopes = TEXT("casebook"),
      .error = TEXT("e")}},
    "011284010102a26d6503a56c6f63616c04a37768798501a470726f64020103c304a863617365626f6f6b05a1"
    "65"},
{{.type = COMMAND_CREDENTIAL_SELECT,
  .body.credential_select = {
      .name = TEXT("prod")}},
    "011384010102a26d6503a56c6f63616c04a37768798101a470726f64"},
{{.type = COMMAND_CREDENTIAL_REMOVE,
  .body.credential_remove = {
      .name = TEXT("prod")}},
    "011484010102a26d6503a56c6f63616c04a37768798101a470726f64"},
{{.type = COMMAND_RECORDS_PUT,
  .body.records_put = {
      .feed = TEXT("mail_logs"), .records = {.items = records, .count = 1}}},
    "011584010102a26d6503a56c6f63616c04a37768798201a96d61696c5f6c6f6773029187010102a15303a234"
    "320403050406c404626f6479079182010202c409612e6578616d706c65"},
{{.type = COMMAND_RECORDS_TRIM,
  .body.records_trim = {
      .sequence = 9}},
    "011684010102a26d6503a56c6f63616c04a3776879810109"},
{{.type = COMMAND_EXPORT_CONSENT, .body.export_consent = {.consent = CONSENT_GIVEN}},
    "012e84010102a26d6503a56c6f63616c04a3776879810101"},
{{.type = COMMAND_EXPORT_OMIT, .body.export_omit = {.omitted = 5}},
    "013184010102a26d6503a56c6f63616c04a3776879810105"},
{{.type = COMMAND_EXPORT_SELECT, .body.export_select = {.only_threats = true}},
    "013584010102a26d6503a56c6f63616c04a37768798101c3"},
{{.type = COMMAND_CLOUD_PROBE, .body.cloud_probe = {.mode = TEXT("check")}},
    "013684010102a26d6503a56c6f63616c04a37768798101a5636865636b"},
{{.type = COMMAND_OUTBOX_LIMIT, .body.outbox_limit = {.limit = 7}},
    "013384010102a26d6503a56c6f63616c04a3776879810107"},
{{.type = COMMAND_PENDING_TRIM, .body.pending_trim = {.sequence = 9, .for_space = true}},
    "013484010102a26d6503a56c6f63616c04a377687982010902c3"},
{{.type = COMMAND_PENDING_DISCARD, .body.pending_discard = {.up_to = 9}},
    "013284010102a26d6503a56c6f63616c04a3776879810109"},
{{.type = COMMAND_REGISTRATION_CHOOSE,
  .body.registration_choose = {.region = TEXT("EUROPE"), .through = TEXT("appliance")}},
    "012f84010102a26d6503a56c6f63616c04a37768798201a64555524f504502a96170706c69616e6365"},
{{.type = COMMAND_REGISTRATION_RECORD,
  .body.registration_record = {.node_id = 7, .serial = TEXT("S"), .epoch = 3}},
    "013084010102a26d6503a56c6f63616c04a377687983010702a1530303"},
{{.type = COMMAND_INDEX_CONVERT,
  .body.index_convert = {
      .seed = 7, .steps = 16}},
    "013884010102a26d6503a56c6f63616c04a37768798201070210"},
{{.type = COMMAND_INDEX_REKEY,
  .body.index_rekey = {
      .after = 7, .through = 9, .steps = 16,
      .records = {.items = (struct record_rekey[]){{8, TEXT("keys")}}, .count = 1}}},
    "013984010102a26d6503a56c6f63616c04a37768798401070209039182010802c4046b6579730410"},
{{.type = COMMAND_RECORDS_COMPRESS,
  .body.records_compress = {
      .blocks = {.items = (struct compressed_block[]){{TEXT("zstd")}}, .count = 1}}},
    "017384010102a26d6503a56c6f63616c04a37768798101918101c4047a737464"},
{{.type = COMMAND_EXPORT_ADVANCE,
  .body.export_advance = {
      .from = 7, .to = 9, .rejects = {.items = rejects, .count = 1}}},
    "011784010102a26d6503a56c6f63616c04a37768798301070209039182010802a3626164"},
{{.type = COMMAND_EXPORT_PAUSE,
  .body.export_pause = {
      .paused = true, .reason = TEXT("r")}},
    "011884010102a26d6503a56c6f63616c04a37768798201c302a172"},
{{.type = COMMAND_DEAD_LETTER_RETRY,
  .body.dead_letter_retry = {
      .sequence = 8}},
    "011984010102a26d6503a56c6f63616c04a3776879810108"},
{{.type = COMMAND_DEAD_LETTER_DISCARD,
  .body.dead_letter_discard = {
      .sequence = 8}},
    "011a84010102a26d6503a56c6f63616c04a3776879810108"},
{{.type = COMMAND_CLOUD_PAUSE,
  .body.cloud_pause = {
      .until_ms = 9, .reason = TEXT("429")}},
    "011b84010102a26d6503a56c6f63616c04a377687982010902a3343239"},
{{.type = COMMAND_OPERATOR_PUT,
  .body.operator_put = {
      .name = TEXT("op"), .role = ROLE_OPERATOR, .fingerprint = TEXT("f"), .not_after_ms = 9}},
    "011c84010102a26d6503a56c6f63616c04a37768798401a26f70020203c401660409"},
{{.type = COMMAND_OPERATOR_REMOVE,
  .body.operator_remove = {
      .name = TEXT("op")}},
    "011d84010102a26d6503a56c6f63616c04a37768798101a26f70"},
{{.type = COMMAND_REGISTRATION_HAND_OVER,
  .body.registration_hand_over = {
      .epoch = 1, .node_id = 7, .serial = TEXT("S")}},
    "011e84010102a26d6503a56c6f63616c04a3776879830101020703a153"},
{{.type = COMMAND_CHECKPOINT,
  .body.checkpoint = {
      .index = 5, .digest = TEXT("0123456789abcdef")}},
    "011f84010102a26d6503a56c6f63616c04a377687982010502c41030313233343536373839616263646566"},
{{.type = COMMAND_MEMBER_QUARANTINE,
  .body.member_quarantine = {
      .node_id = 7, .step = QUARANTINE_ASKED, .life = 9, .reason = TEXT("why")}},
    "012084010102a26d6503a56c6f63616c04a37768798401070201030904a3776879"},
{{.type = COMMAND_SETTINGS_SET,
  .body.settings_set = {
      .voters = 5}},
    "012184010102a26d6503a56c6f63616c04a3776879810105"},
{{.type = COMMAND_CLUSTER_RECOVER,
  .body.cluster_recover = {
      .lineage = 2, .member = MEMBER, .source = TEXT("its log"), .from_index = 7,
      .from_taken_ms = 8}},
    "012284010102a26d6503a56c6f63616c04a3776879850102028a01cf112233445566778802a14103a15304a5"
    "433130305605a3302e3106a3683a3107a3683a3208a350454d09030a0503a7697473206c6f6704070508"},
{{.type = COMMAND_RECOVERY_KEY_TAKE,
  .body.recovery_key_take = {
      .key_epoch = 1}},
    "012384010102a26d6503a56c6f63616c04a3776879810101"},
{{.type = COMMAND_RECOVERY_KEY_ADD, .body.recovery_key_add = {TEXT("i"), TEXT("p")}},
    "018e84010102a26d6503a56c6f63616c04a37768798201a16902c40170"},
{{.type = COMMAND_RECOVERY_KEY_REPLACE, .body.recovery_key_replace = {TEXT("i"), TEXT("p")}},
    "018f84010102a26d6503a56c6f63616c04a37768798201a16902c40170"},
{{.type = COMMAND_SNAPSHOT_SAVED, .body.snapshot_saved = {TEXT("n"), 2, true}},
    "019084010102a26d6503a56c6f63616c04a37768798301a16e020203c3"},
{{.type = COMMAND_SNAPSHOT_COPIED, .body.snapshot_copied = {2, TEXT("t")}},
    "019184010102a26d6503a56c6f63616c04a377687982010202a174"},
{{.type = COMMAND_LEVEL_RAISE,
  .body.level_raise = {
      .level = 2}},
    "012484010102a26d6503a56c6f63616c04a3776879810102"},
{{.type = COMMAND_KEY_ROTATE,
  .body.key_rotate = {
      .epoch = 2, .check = TEXT("check"), .reason = TEXT("b left"),
      .holders = {.items = holders, .count = 1}}},
    "012584010102a26d6503a56c6f63616c04a377687984010202c405636865636b03a662206c656674049183"
    "010702c4077772617070656403c3"},
{{.type = COMMAND_KEY_GIVE,
  .body.key_give = {
      .epoch = 2, .check = TEXT("check"), .node_id = 7, .wrapped = TEXT("wrapped")}},
    "012684010102a26d6503a56c6f63616c04a377687984010202c405636865636b030704c407777261707065"
    "64"},
{{.type = COMMAND_KEY_HOLD,
  .body.key_hold = {
      .epoch = 2, .check = TEXT("check"), .node_id = 7}},
    "012784010102a26d6503a56c6f63616c04a377687983010202c405636865636b0307"},
{{.type = COMMAND_KEY_RESEAL,
  .body.key_reseal = {
      .epoch = 2, .check = TEXT("check"), .before = TEXT("before"),
      .values = {.items = values, .count = 1}}},
    "012884010102a26d6503a56c6f63616c04a377687984010202c405636865636b03c4066265666f72650491"
    "8101c4067365616c6564"},
{{.type = COMMAND_AUDIT_TRIM,
  .body.audit_trim = {
      .sequence = 9}},
    "012984010102a26d6503a56c6f63616c04a3776879810109"},
{{.type = COMMAND_SNAPSHOT_TAKE,
  .body.snapshot_take = {
      .node = TEXT("A")}},
    "012a84010102a26d6503a56c6f63616c04a37768798101a141"},
{{.type = COMMAND_REGISTRATION_RENEW,
  .body.registration_renew = {
      .epoch = 1, .sealed_key = TEXT("key"), .csr = TEXT("CSR"), .key_epoch = 1}},
    "012b84010102a26d6503a56c6f63616c04a377687984010102c4036b657903a34353520401"},
{{.type = COMMAND_REGISTRATION_CONFIRM, .body.registration_confirm = {3}},
    "013784010102a26d6503a56c6f63616c04a3776879810103"},
{{.type = COMMAND_REGISTRATION_FORGET,
  .body.registration_forget = {
      .epoch = 1}},
    "012c84010102a26d6503a56c6f63616c04a3776879810101"},
{{.type = COMMAND_CLOUD_CALLS,
  .body.cloud_calls = {
      .count = 300, .limit = 8000}},
    "012d84010102a26d6503a56c6f63616c04a37768798201cd012c02cd1f40"},
{{.type = COMMAND_ACTION_ASK,
  .body.action_ask = {
      .request_id = TEXT("0123456789abcdef"), .type = TEXT("domain"), .value = TEXT("a.example"),
      .module = TEXT("Umbrella"), .action = TEXT("i/block"), .title = TEXT("Block"),
      .reason = TEXT("phishing")}},
    "015584010102a26d6503a56c6f63616c04a37768798701c4103031323334353637383961626364656602a664"
    "6f6d61696e03a9612e6578616d706c6504a8556d6272656c6c6105a7692f626c6f636b06a5426c6f636b07a8"
    "7068697368696e67"},
{{.type = COMMAND_ACTION_SETTLE,
  .body.action_settle = {.number = 7, .state = ACTION_UNKNOWN, .error = TEXT("lost")}},
    "015684010102a26d6503a56c6f63616c04a3776879830107020403a46c6f7374"},
{{.type = COMMAND_OPERATOR_ROLE,
  .body.operator_role = {
      .name = TEXT("op"), .role = ROLE_ADMIN}},
    "015d84010102a26d6503a56c6f63616c04a37768798201a26f700203"},
{{.type = COMMAND_OPERATOR_PASSWORD,
  .body.operator_password = {
      .name = TEXT("op"), .hash = TEXT("h")}},
    "015a84010102a26d6503a56c6f63616c04a37768798201a26f7002c40168"},
{{.type = COMMAND_APPLIANCES_NOTE,
  .body.appliances_note = {
      .arrivals = {.items = (struct appliance_arrival[]){{TEXT("S"), TEXT("h"), 2, 3, 9, 1, true, 0}},
                   .count = 1},
      .sources = {.items = (struct appliance_source[]){{TEXT("S"), 2, TEXT("f")}}, .count = 1}}},
    "016484010102a26d6503a56c6f63616c04a37768798201918701a15302a168030204030509060107c3"
    "02918301a153020203a166"},
{{.type = COMMAND_CASE_CLOSE, .body.case_close = {7}},
    "015184010102a26d6503a56c6f63616c04a3776879810107"},
{{.type = COMMAND_CASE_REOPEN, .body.case_reopen = {7}},
    "015284010102a26d6503a56c6f63616c04a3776879810107"},
{{.type = COMMAND_CASE_ASSIGN, .body.case_assign = {.casebook = 7, .owner = TEXT("A")}},
    "015384010102a26d6503a56c6f63616c04a377687982010702a141"},
{{.type = COMMAND_OWN_DOMAINS_SET, .body.own_domains_set = {.domains = TEXT("a.b")}},
    "015484010102a26d6503a56c6f63616c04a37768798101a3612e62"},
{{.type = COMMAND_GAPS_NOTE,
  .body.gaps_note = {{TEXT("l"), TEXT("f"), TEXT("r")}, true, {(struct log_span[]){{TEXT("s"), 1, 2, TEXT("w"), 3, 4}}, 1},
                     {(struct log_span[]){{.serial = TEXT("s"), .from_ms = 5, .until_ms = 6}}, 1}}},
    "016b84010102a26d6503a56c6f63616c04a377687984018301a16c02a16603a17202c3"
    "03918601a1730201030204a1770503060404918301a17302050306"},
{{.type = COMMAND_GAP_ACCEPT, .body.gap_accept = {7}},
    "016c84010102a26d6503a56c6f63616c04a3776879810107"},
{{.type = COMMAND_APPLIANCE_FORGET, .body.appliance_forget = {.serial = TEXT("S")}},
    "016584010102a26d6503a56c6f63616c04a37768798101a153"},
{{.type = COMMAND_RETENTION_SET, .body.retention_set = {2, 90}},
    "016e84010102a26d6503a56c6f63616c04a3776879820102025a"},
{{.type = COMMAND_RECORDS_EXPIRE, .body.records_expire = {5, 1, true, true}},
    "016f84010102a26d6503a56c6f63616c04a3776879840105020103c304c3"},
{{.type = COMMAND_INDEX_PURGE, .body.index_purge = {7}},
    "017084010102a26d6503a56c6f63616c04a3776879810107"},
{{.type = COMMAND_RECORDS_DELETE,
  .body.records_delete = {2, 1, {(struct deleted_record[]){{7}}, 1},
                          {(struct compressed_block[]){{TEXT("z")}}, 1}, 3, 4, 5, 6, 8, true}},
    "018284010102a26d6503a56c6f63616c04a37768798a0102020103918101070491"
    "8101c4017a050306040705080609080ac3"},
{{.type = COMMAND_DELETION_CONFIRM, .body.deletion_confirm = {1, 9, 2, 3, 4, 5, 6}},
    "018384010102a26d6503a56c6f63616c04a3776879870101020903020403050406050706"},
{{.type = COMMAND_LIMITS_SET, .body.limits_set = {9, 8, 3, 7}},
    "018484010102a26d6503a56c6f63616c04a3776879840109020803030407"},
{{.type = COMMAND_RECORDS_REFUSE, .body.records_refuse = {TEXT("r"), TEXT("f"), {(struct refused_record[]){{1, TEXT("s"), TEXT("7"), 5}}, 1}}},
    "018984010102a26d6503a56c6f63616c04a37768798301a17202a166039184010102a17303a1370405"},
{{.type = COMMAND_RECORDS_UNDO, .body.records_undo = {{.seen = 6}, TEXT("r"), TEXT("s"), true, true}},
    "018a84010102a26d6503a56c6f63616c04a3776879850181080602a17203a17304c305c3"},
{{.type = COMMAND_CLUSTER_RESUME, .body.cluster_resume = {0}},
    "018584010102a26d6503a56c6f63616c04a377687980"},
{{.type = COMMAND_ENTRY_PUT,
  .body.entry_put = {{TEXT("n"), TEXT("s"), TEXT("m"), TEXT("h"), 22, TEXT("u"), TEXT("k"), true,
                      TEXT("c"), TEXT("l"), TEXT("r"), TEXT("w"), TEXT("i"), TEXT("a")}, {TEXT("p"), TEXT("q")}, 2, 3}},
    "016684010102a26d6503a56c6f63616c04a377687984018e01a16e02a17303a16d04a168051606a17507a16b08c3"
    "09a1630aa16c0ba1720cc401770da1690ea161028201a17002c4017103020403"},
{{.type = COMMAND_ENTRY_REMOVE, .body.entry_remove = {TEXT("n")}},
    "016784010102a26d6503a56c6f63616c04a37768798101a16e"},
{{.type = COMMAND_ENTRY_SEE, .body.entry_see = {TEXT("n"), 3, {SIGHT_UNKNOWN, TEXT("d"), TEXT("r"), true, .is_login_refused = true}}},
    "016884010102a26d6503a56c6f63616c04a37768798301a16e02030385010402a16403a17204c305c3"},
{{.type = COMMAND_ENTRY_ACCEPT, .body.entry_accept = {TEXT("n"), TEXT("r")}},
    "016984010102a26d6503a56c6f63616c04a37768798201a16e02a172"},
{{.type = COMMAND_ENTRY_NOTE, .body.entry_note = {TEXT("n"), 3, {true, TEXT("e"), .is_stopped = true}}},
    "016a84010102a26d6503a56c6f63616c04a37768798301a16e0203038301c302a16503c3"},
{{.type = COMMAND_ENTRY_REVIEW, .body.entry_review = {TEXT("n"), 3, {true, .filter_fault = TEXT("e")}}},
    "019784010102a26d6503a56c6f63616c04a37768798301a16e0203038201c302a165"},
{{.type = COMMAND_REMEDY_ASK,
  .body.remedy_ask = {{TEXT("i"), TEXT("t"), TEXT("v"), TEXT("m"), TEXT("a"), TEXT("l"), TEXT("r")},
                      REMEDY_RELEASE, {(struct slice[]){TEXT("n")}, 1}, TEXT("q"), 7, 3, .casebook = 0}},
    "018c84010102a26d6503a56c6f63616c04a377687986018701c4016902a17403a17604a16d05a16106a16c07a172"
    "02030391a16e04a17105070603"},
{{.type = COMMAND_REMEDY_SETTLE,
  .body.remedy_settle = {7, .outcome = {TEXT("n"), ACTION_UNKNOWN, .error = TEXT("e")}}},
    "018d84010102a26d6503a56c6f63616c04a3776879820107028301a16e020403a165"},
{{.type = COMMAND_REMEDIES_ASK, .body.remedies_ask = {{(struct remedy_ask[]){
      {{TEXT("i"), TEXT("t"), TEXT("v"), TEXT("m"), TEXT("a"), TEXT("l"), TEXT("r")}, REMEDY_DELETE,
       {(struct slice[]){TEXT("n")}, 1}, .serial = TEXT("s"), .search = {TEXT("f"), TEXT("r"), 1, 2},
       .term_id = TEXT("h"), .expires_ms = 9}}, 1}}},
    "019884010102a26d6503a56c6f63616c04a377687981019187018701c4016902a17403a17604a16d05a16106a16c07a172"
    "02040391a16e0aa1730b8401a16602a172030104020cc401680d09"},
{{.type = COMMAND_CONTAINMENT, .body.containment = {
      .addition = {.casebook = 7, .wave = TEXT("w")},
      .batch = {{(struct remedy_ask[]){
          {{TEXT("i"), TEXT("t"), TEXT("v"), TEXT("m"), TEXT("a"), TEXT("l"), TEXT("r")}, REMEDY_DELETE,
           .appliances = {(struct slice[]){TEXT("n")}, 1}}}, 1}}}},
    "019a84010102a26d6503a56c6f63616c04a3776879820282020704c40177038101918301"
    "8701c4016902a17403a17604a16d05a16106a16c07a17202040391a16e"},
{{.type = COMMAND_REMEDIES_SETTLE,
  .body.remedies_settle = {{(struct remedy_settle[]){
      {7, {TEXT("n"), .state = ACTION_ASKED}, {(struct slice[]){TEXT("r")}, 1}}}, 1}}},
    "019984010102a26d6503a56c6f63616c04a3776879810191830107028201a16e02010391a172"},
{{.type = COMMAND_JOIN_REFUSE, .body.join_refuse = {TEXT("t"), TEXT("n")}},
    "019684010102a26d6503a56c6f63616c04a37768798201a17402a16e"},
{{.type = COMMAND_DIRECTORY_ENABLE,
  .body.directory_enable = {{TEXT("u"), TEXT("c"), TEXT("n"), TEXT("s"), TEXT("b"), TEXT("t"), TEXT("f"),
                             true, TEXT("a"), TEXT("o"), TEXT("v"), 60, {0}}, 2}},
    "015b84010102a26d6503a56c6f63616c04a377687982018c01a17502a16303a16e04c4017305a16206a17407a16608c309a161"
    "0aa16f0ba1760c3c0202"},
{{.type = COMMAND_ALERTS_RAISE,
  .body.alerts_raise = {1, 2, {(struct alert_finding[]){{3, TEXT("w"), TEXT("s"), 4, 5, 6, {(struct slice[]){TEXT("p")}, 1},
                                                         true, true, TEXT("v"), TEXT("d"), 7, true, true, 8}}, 1}}},
    "01be84010102a26d6503a56c6f63616c04a3776879830101020203918f010302a17703a1730404050506060791a17008c309c3"
    "0aa1760ba1640c070dc30ec30f08"},
{{.type = COMMAND_ALERT_CLOSE, .body.alert_close = {7, TEXT("n")}},
    "01bf84010102a26d6503a56c6f63616c04a377687982010702a16e"},
{{.type = COMMAND_ALERT_REOPEN, .body.alert_reopen = {7}},
    "01c584010102a26d6503a56c6f63616c04a3776879810107"},
{{.type = COMMAND_RELEASE_ASK,
  .body.release_ask = {TEXT("s"), 2, 3, TEXT("r"), TEXT("f"), TEXT("t"), TEXT("q"), TEXT("m"), TEXT("n")}},
    "01c284010102a26d6503a56c6f63616c04a37768798901a1730202030304a17205a16606a17407a17108a16d09a16e"},
{{.type = COMMAND_RELEASE_DECLINE, .body.release_decline = {7, TEXT("n")}},
    "01c384010102a26d6503a56c6f63616c04a377687982010702a16e"},
{{.type = COMMAND_RELEASE_SETTLE, .body.release_settle = {7, 1, TEXT("b")}},
    "01c484010102a26d6503a56c6f63616c04a3776879830107020103a162"},
{{.type = COMMAND_MAILBOX_ENABLE,
  .body.mailbox_enable = {{TEXT("a"), TEXT("b"), true, TEXT("c"), TEXT("d"), TEXT("e"), TEXT("f"), TEXT("g"), TEXT("h"),
                           TEXT("i"), TEXT("j")}, 2}},
    "01dc84010102a26d6503a56c6f63616c04a377687982018b01a16102a16203c304a16305c4016406a16507a16608a16709a168"
    "0aa1690ba16a0202"},
{{.type = COMMAND_MAILBOX_DISABLE, .body.mailbox_disable = {3}},
    "01dd84010102a26d6503a56c6f63616c04a3776879810103"},
{{.type = COMMAND_MAILBOX_TAKE,
  .body.mailbox_take = {TEXT("d"), TEXT("r"), 3, {.kind = 6, .search = TEXT("s")}, {1, 2, true, {.code = TEXT("c")}, false, false},
                        TEXT("m"), true, false, {0}, 0}},
    "01de84010102a26d6503a56c6f63616c04a37768798701c4016402a17203030482010603a17305840101020203c3048101a163"
    "06c4016d07c3"},
{{.type = COMMAND_MAILBOX_TAKE,
  .body.mailbox_take = {.facts = {.is_graymail = true, .is_known_sender = true}, .is_unconfirmed = true,
                        .claimed_mails = TEXT("c"), .displaces = 4}},
    "01de84010102a26d6503a56c6f63616c04a377687984058205c306c308c309c401630a04"},
{{.type = COMMAND_ALERT_ACCEPT, .body.alert_accept = {7}},
    "01df84010102a26d6503a56c6f63616c04a3776879810107"},
{{.type = COMMAND_WATCH_ADD,
  .body.watch_add = {TEXT("n"), TEXT("s"), {(struct observable[]){{TEXT("t"), TEXT("v")}}, 1}, 2}},
    "01c084010102a26d6503a56c6f63616c04a37768798401a16e02a17303918201a17402a1760402"},
{{.type = COMMAND_WATCH_REMOVE, .body.watch_remove = {TEXT("n")}},
    "01c184010102a26d6503a56c6f63616c04a37768798101a16e"},
{{.type = COMMAND_API_TOKEN_CREATE, .body.api_token_create = {TEXT("n"), 1, TEXT("h"), 9}},
    "01b484010102a26d6503a56c6f63616c04a37768798401a16e020103c401680409"},
{{.type = COMMAND_API_TOKEN_REVOKE, .body.api_token_revoke = {TEXT("n")}},
    "01b584010102a26d6503a56c6f63616c04a37768798101a16e"},
{{.type = COMMAND_API_TOKEN_USE, .body.api_token_use = {TEXT("n")}},
    "01b984010102a26d6503a56c6f63616c04a37768798101a16e"},
{{.type = COMMAND_PROXY_ENABLE, .body.proxy_enable = {TEXT("h"), TEXT("o"), TEXT("v"), TEXT("d"), {0}, false}},
    "01b784010102a26d6503a56c6f63616c04a37768798401c4016802a16f03a17604a164"},
{{.type = COMMAND_SETUP_SET, .body.setup_set = {TEXT("s"), TEXT("g"), TEXT("z"), TEXT("p"), TEXT("n"), TEXT("m"), TEXT("c")}},
    "01d284010102a26d6503a56c6f63616c04a37768798701a17302a16703a17a04a17005a16e06a16d07a163"},
{{.type = COMMAND_PROXY_DISABLE, .body.proxy_disable = {0}},
    "01b884010102a26d6503a56c6f63616c04a377687980"},
{{.type = COMMAND_WEB_NOTE, .body.web_note = {1, 2, 3}},
    "01b684010102a26d6503a56c6f63616c04a377687983010102020303"},
{{.type = COMMAND_DIRECTORY_DISABLE, .body.directory_disable = {.generation = 3}},
    "015c84010102a26d6503a56c6f63616c04a3776879810103"},
{{.type = COMMAND_ARCHIVE_ENABLE,
  .body.archive_enable = {{TEXT("u"), TEXT("p"), TEXT("i"), TEXT("c"), TEXT("n"), TEXT("s")}, 2, 0, 0}},
    "017884010102a26d6503a56c6f63616c04a377687982018601a17502a17003a16904a16305a16e06c401730202"},
{{.type = COMMAND_ARCHIVE_DISABLE, .body.archive_disable = {.generation = 3}},
    "017984010102a26d6503a56c6f63616c04a3776879810103"},
{{.type = COMMAND_ARCHIVE_ADVANCE, .body.archive_advance = {3, 4, 5, .error = TEXT("e")}},
    "017a84010102a26d6503a56c6f63616c04a37768798401030204030504a165"},
{{.type = COMMAND_ARCHIVE_COUNT,
  .body.archive_count = {3, 4, {(struct archive_month[]){{24300, true, 5, 6, 7, true, 0, 0}}, 1}, 8}},
    "017b84010102a26d6503a56c6f63616c04a3776879840103020403918601cd5eec02c303050406050706c30408"},
{{.type = COMMAND_ARCHIVE_REPAIR, .body.archive_repair = {3, {4, 5, 6}}},
    "017c84010102a26d6503a56c6f63616c04a37768798201030283010402050306"},
{{.type = COMMAND_ARCHIVE_RETAIN, .body.archive_retain = {90}},
    "017d84010102a26d6503a56c6f63616c04a377687981015a"},
{{.type = COMMAND_ARCHIVE_EXPIRE, .body.archive_expire = {3, 4, 5}},
    "017e84010102a26d6503a56c6f63616c04a377687983010302040305"},
{{.type = COMMAND_ARCHIVE_FORGET, .body.archive_forget = {3}},
    "017f84010102a26d6503a56c6f63616c04a3776879810103"},
{{.type = COMMAND_ARCHIVE_GAP, .body.archive_gap = {2, 5, {3, 6, 7}}},
    "018084010102a26d6503a56c6f63616c04a377687983010202050383010302060307"},
{{.type = COMMAND_CASE_CONTAIN,
  .body.case_contain = {
      .opening = {.key = TEXT("k"), .title = TEXT("t"), .tlp = TLP_AMBER}, .wave = TEXT("w")}},
    "01c984010102a26d6503a56c6f63616c04a377687982018302c4016b03a174050302c40177"},
{{.type = COMMAND_CASE_NEW,
  .body.case_new = {
      .request = TEXT("r"), .key = TEXT("k"), .title = TEXT("t"),
      .description = TEXT("d"), .tlp = TLP_AMBER, .observables = OBSERVABLES, .current = true}},
    "014684010102a26d6503a56c6f63616c04a37768798701c4017202c4016b03a17404a164050306918201a2697002a93139322e302e322e3107c3"},
{{.type = COMMAND_CASE_ADD,
  .body.case_add = {
      .request = TEXT("r"), .casebook = 7, .observables = OBSERVABLES}},
    "014784010102a26d6503a56c6f63616c04a37768798301c40172020703918201a2697002a93139322e302e322e31"},
{{.type = COMMAND_CASE_DROP,
  .body.case_drop = {
      .request = TEXT("r"), .casebook = 7, .observables = OBSERVABLES}},
    "014884010102a26d6503a56c6f63616c04a37768798301c40172020703918201a2697002a93139322e302e322e31"},
{{.type = COMMAND_CASE_EDIT,
  .body.case_edit = {
      .request = TEXT("r"), .casebook = 7, .revision = 3, .title = TEXT("t"),
      .description = TEXT("d"), .tlp = TLP_WHITE}},
    "014984010102a26d6503a56c6f63616c04a37768798601c401720207030304a17405a1640601"},
{{.type = COMMAND_CASE_NOTE,
  .body.case_note = {
      .request = TEXT("r"), .casebook = 7, .text = TEXT("n"), .remove = 2}},
    "014a84010102a26d6503a56c6f63616c04a37768798401c40172020703a16e0402"},
{{.type = COMMAND_CASE_CURRENT,
  .body.case_current = {
      .request = TEXT("r"), .casebook = 7}},
    "014b84010102a26d6503a56c6f63616c04a37768798201c401720207"},
{{.type = COMMAND_CASE_REMOVE,
  .body.case_remove = {
      .request = TEXT("r"), .casebook = 7, .in_cloud = true}},
    "014c84010102a26d6503a56c6f63616c04a37768798301c40172020703c3"},
{{.type = COMMAND_CASE_MIRROR,
  .body.case_mirror = {
      .request = TEXT("r"), .key = TEXT("k"), .content = CONTENT}},
    "014d84010102a26d6503a56c6f63616c04a37768798301c4017202c4016b038601a16302a17403a164040405918201a2697002a93139322e302e322e3106918201a47465787402a46e6f7465"},
{{.type = COMMAND_CASE_BEGIN,
  .body.case_begin = {
      .casebook = 7}},
    "014e84010102a26d6503a56c6f63616c04a3776879810107"},
{{.type = COMMAND_CASE_MERGE,
  .body.case_merge = {
      .casebook = 7, .content = CONTENT}},
    "014f84010102a26d6503a56c6f63616c04a3776879820107028601a16302a17403a164040405918201a2697002a93139322e302e322e3106918201a47465787402a46e6f7465"},
{{.type = COMMAND_CASE_SETTLE,
  .body.case_settle = {
      .casebook = 7, .revision = 3, .fault = CASE_FAULT_REFUSED, .error = TEXT("e")}},
    "015084010102a26d6503a56c6f63616c04a37768798401070203030104a165"},
{{.type = COMMAND_MEMBER_SET,
  .body.member_set = {
      .node_id = 7, .certificate = TEXT("CR")}},
    "010784010102a26d6503a56c6f63616c04a377687982010707a24352"},
    /* clang-format on */
