/*
 * Every problem that `cluster status` can report. The daemon makes `what` and `remedy` from these
 * rows, and sends the code, in lower case, and the values with them. The page has Japanese sentences
 * for each code (client/web/page/src/words/problems.ts), and the build fails if one is missing.
 * Codes and the names of holes are part of the RPC: a released one keeps its meaning.
 *
 *   HOLE(name, kind)             {name} in a sentence; {name:one|more} is a form chosen by a count
 *   PROBLEM(CODE, what, remedy)
 *   PHRASE(CODE, words)          fills {part} or {more} of `what`; its holes take the same values
 *   ADVICE(CODE, words)          fills {advice} of a remedy, likewise
 *
 * Kinds of holes:
 *   TEXT     a name, a user's text, or one of a few words
 *   ENGLISH  words of the cloud, an appliance, a library or another part of muster. A translation
 *            shows {reason} and {detail} as they are; {said} says no more than the code does
 *   COUNT    a quantity; NUMBER names something, and is never written with separators
 *   TIME     milliseconds since 1970; of a DAY only the date in UTC is meant
 *   PHRASE   the code of a phrase or an advice
 *
 * There is no include guard: the includer defines the macros that it needs.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef HOLE
#define HOLE(name, kind)
#endif
#ifndef PROBLEM
#define PROBLEM(code, what, remedy)
#endif
#ifndef PHRASE
#define PHRASE(code, words)
#endif
#define ADVICE PHRASE

/* clang-format off */
HOLE(node, TEXT)
HOLE(other, TEXT)
HOLE(name, TEXT)
HOLE(id, TEXT)
HOLE(feed, TEXT)
HOLE(note, TEXT)
HOLE(scope, TEXT)
HOLE(version, TEXT)
HOLE(other_version, TEXT)
HOLE(organisation, TEXT)
HOLE(other_organisation, TEXT)
HOLE(first_month, TEXT)
HOLE(last_month, TEXT)
HOLE(kind, TEXT)
HOLE(log, TEXT)
HOLE(region, TEXT)
HOLE(other_region, TEXT)
HOLE(through, TEXT)
HOLE(state, TEXT)
HOLE(error_code, TEXT)
HOLE(reason, ENGLISH)
HOLE(detail, ENGLISH)
HOLE(said, ENGLISH)
HOLE(count, COUNT)
HOLE(total, COUNT)
HOLE(limit, COUNT)
HOLE(days, COUNT)
HOLE(hours, COUNT)
HOLE(percent, COUNT)
HOLE(mib, COUNT)
HOLE(other_mib, COUNT)
HOLE(inodes, COUNT)
HOLE(number, NUMBER)
HOLE(other_number, NUMBER)
HOLE(at, TIME)
HOLE(from, TIME)
HOLE(until, TIME)
HOLE(now, TIME)
HOLE(first_day, DAY)
HOLE(last_day, DAY)
HOLE(today, DAY)
HOLE(part, PHRASE)
HOLE(more, PHRASE)
HOLE(advice, PHRASE)

/* ---- Nodes, members, the export and the store ---- */

PROBLEM(SUSPENDED,
    "this node has been suspended since {at} ({kind}): {reason}",
    "{said}")
ADVICE(REBUILD_HERE, "Check the disk, then run `muster cluster rebuild` on this node.")
ADVICE(BEING_REBUILT, "It is being rebuilt from the other members.")
PHRASE(WITH_DETAIL, "; {detail}")
PROBLEM(DAMAGED,
    "the data of this node is damaged ({state}): {reason}{more}",
    "{advice}")
PROBLEM(REPLICAS_DIFFER,
    "replicas differ at index {number}, and there is no majority to decide which is wrong",
    "Bring all members up so that a majority can decide. If there are only two, compare their "
    "data, then run `muster cluster rebuild` on the one that is wrong.")
PROBLEM(DISK_FULL,
    "the disk of {node} has {mib} MiB and {inodes} inodes free: it accepts no new entries",
    "Free space on the data folder's disk; the node then resumes automatically.")
PROBLEM(DISK_LOW,
    "the disk of {node} has only {mib} MiB free (and {inodes} inodes)",
    "Free space on the data folder's disk before it is full.")
PROBLEM(LOG_RESERVE,
    "the log's reserve could not be allocated",
    "Free space on the data folder's disk; the node retries every second.")
PROBLEM(REMOVED,
    "{said}",
    "To bring it back: `muster cluster token create` on a member, then `muster cluster join` "
    "here. To make it standalone: `muster cluster reset`.")
PHRASE(MAYBE_REMOVED,
    "; this node has heard no leader since it started, and cannot tell whether it is still a "
    "member")
PROBLEM(NO_QUORUM,
    "{said}{more}",
    "Bring back the nodes that are down, or restore their network; writes are refused until "
    "then. If this node has just started, wait a minute: it may learn that it was removed. If "
    "it was removed, or the cluster was restored elsewhere: `muster cluster token create` on a "
    "present member, then `muster cluster join` here. Only if the nodes are permanently lost "
    "and the cluster goes on nowhere: `muster cluster recover`.")
PROBLEM(NO_LEADER,
    "{said}",
    "This usually takes about a second.")
PROBLEM(TOO_FEW_WRITERS,
    "new mail is not being stored: {count} of {total} voters can write, and it takes {limit}",
    "Free space on the voters whose disks are full, and bring back those that are down or "
    "suspended. Feeds keep their records until then.")
PROBLEM(SETBACK,
    "the requested operation failed: {reason}",
    "Nothing was changed. Fix the cause, then run the command again.")
PROBLEM(RECOVERED,
    "lineage {number}, recovered at {at}, has only {count} of the recommended {limit} members",
    "Add new or former members: run `muster cluster token create` here, then `muster cluster "
    "join` on each of them.")
PROBLEM(MEMBER_SUSPENDED,
    "{node} is suspended ({kind}): {reason}",
    "On {node}: {said}")
PROBLEM(MEMBER_DISK_FULL,
    "the disk of {node} has {mib} MiB free: it accepts no new entries",
    "Free space on its data folder's disk; the node then resumes automatically.")
PROBLEM(MEMBER_DISK_LOW,
    "the disk of {node} has only {mib} MiB free",
    "Free space on its data folder's disk before it is full.")
PROBLEM(SET_ASIDE,
    "{count} records from before {node} joined are not in the cluster, but set aside on that "
    "node",
    "On that node, `muster node saved list` shows where they are and whether they are being "
    "submitted; `submit` adds them to the cluster, and `delete` deletes them.")
ADVICE(REBUILD_THERE, "Check its disk, then run `muster cluster rebuild` on that node.")
PROBLEM(MEMBER_DAMAGED,
    "the data of {node} is damaged: {reason}",
    "{advice}")
PROBLEM(UNREACHABLE,
    "{node} is unreachable",
    "Check that node and its network. If it will not come back: `muster cluster remove {node} "
    "--force`.")
PROBLEM(BEHIND,
    "{node} is {count} entries behind",
    "It should catch up automatically; if the lag grows, check its disk and network.")
PROBLEM(NODE_CERTIFICATE,
    "the certificate of node {name} {part}: {until}",
    "The leader should renew it two thirds of the way through its lifetime: check the leader's "
    "log and clock.")
PROBLEM(CLOCK_AHEAD,
    "the clock of {node} is {count} {kind} ahead of {part}; {node} {more}",
    "Check the clock of {node}, and keep it synchronised (chrony or systemd-timesyncd).{advice}")
PROBLEM(CLOCK_BEHIND,
    "the clock of {node} is {count} {kind} behind {part}; {node} {more}",
    "Check the clock of {node}, and keep it synchronised (chrony or systemd-timesyncd).{advice}")
PHRASE(MAJORITY_CLOCKS, "those of the majority")
PHRASE(OTHER_CLOCK, "that of {other}, and no majority tells which is right")
PHRASE(LEADS,
    "leads, so its clock dates the audit log, tokens and arrivals, and tells the age of records")
PHRASE(DOES_NOT_LEAD, "does not lead at present")
ADVICE(TRANSFER, " Until then, let another node lead: `muster cluster transfer`.")
PROBLEM(STORE_SIZES,
    "store_size_max_mib is {mib} on {node}, but {other_mib} on {other}: while {other} leads, "
    "the store can outgrow {node}, which is then suspended",
    "Give every node the same value: raise it on {node}, and restart musterd there.")
PROBLEM(RESTORED,
    "paused since a restore: the export, the relay, the archive, actions at gateways, and "
    "deleting",
    "The snapshot has brought back the settings of its day. `muster cluster resume` shows them "
    "and asks; change them first if they are out of date.")
PROBLEM(DEAD_LETTERS,
    "the cloud permanently refused {count} records",
    "`muster export dead-letters list` says why; retry or discard them.")
PHRASE(WITH_NOTE, ": {note}")
PROBLEM(EXPORT_PAUSED,
    "the export is paused{more}",
    "Run `muster export resume` to continue.")
PROBLEM(EXPORT_FAILS,
    "export: {reason}",
    "`muster export status` shows whether the export is progressing. The records stay pending "
    "in the meantime, for as long as the store has space.")
ADVICE(REMOVE_OUTBOX_MAX,
    "`muster export status` says why they are pending. To go on storing, remove outbox_max "
    "from the configuration of every node, or run `muster export discard-pending`.")
ADVICE(UPGRADE_FOR_OUTBOX,
    "`muster export status` says why they are pending. To go on storing, upgrade the remaining "
    "nodes, or run `muster export discard-pending`.")
PROBLEM(OUTBOX_FULL,
    "new mail is not being stored: {count} records are pending export, and the limit is {limit}",
    "{advice}")
PROBLEM(OUTBOX_FILLS,
    "{count} records are pending export; the limit is {limit}",
    "At the limit no new records are stored. `muster export status` says why they are pending. "
    "If they need not be exported: `muster export discard-pending`.")
PROBLEM(STORE_DELETES,
    "the store uses {mib} of {other_mib} MiB; from 90 % on, the oldest records are deleted, "
    "web requests first",
    "To keep them, raise store_size_max_mib on every node. Otherwise keep fewer days: `muster "
    "retention set`.")
PROBLEM(STORE_DELETES_UNEXPORTED,
    "the store uses {mib} of {other_mib} MiB; from 90 % on, the oldest records are deleted, "
    "although they are not exported yet",
    "`muster export status` says why they are pending. To keep them, raise store_size_max_mib "
    "on every node.")
PROBLEM(STORE_FILLS,
    "the store uses {mib} of {other_mib} MiB; nothing can be deleted, so new mail cannot be "
    "stored when it is full",
    "Raise store_size_max_mib on every node, or lower what fills the store: outbox_max, "
    "records_max or audit_max.")

/* ---- Certificates, callers, API clients and the cluster key ---- */

PHRASE(HAS_ENDED, "has ended")
PHRASE(ENDS_IN_A_DAY, "ends within a day")
PHRASE(ENDS_IN_DAYS, "ends within {days} days")
PROBLEM(CA_CERTIFICATE,
    "the certificate of the CA of {name} {part}: {until}",
    "Once it expires, members keep working but users' tools cannot connect: re-create the "
    "cluster before then.")
PROBLEM(USER_CERTIFICATE,
    "the certificate of user {name} {part}: {until}",
    "Run `muster user add` again to issue a new certificate; the old one is then refused.")
PHRASE(CALLER_UNKNOWN, "node {other}, which this node does not know")
PHRASE(CALLER_REMOVED, "{other}, which this node knows as removed")
PROBLEM(UNKNOWN_CALLER,
    "no quorum: {part}, is calling, and no member that this node knows confirms that it has "
    "joined",
    "If a member that this node knows is only down, start it. Otherwise check `muster status` "
    "on the caller. If it has a quorum, run there `muster cluster remove {node} --force` and "
    "`muster cluster token create`, then `muster cluster join` here. Only if no node has a "
    "quorum, and the others are lost for good: `muster cluster recover`.")
PROBLEM(NO_CLIENT,
    "nothing is exported: there is no API client",
    "Create an API client in the cloud's portal, then run `muster credentials add NAME "
    "--client-id ID`.")
PROBLEM(CLIENT_REFUSED,
    "the cloud refuses the API client {name}: {reason}",
    "Correct it: `muster credentials add {name} --replace`. Or select another: `muster "
    "credentials select NAME`. `muster credentials verify` tries it again.")
PROBLEM(CLIENT_LACKS_SCOPE,
    "nothing is exported: the API client {name} lacks the scope {scope}",
    "Give it that scope in the cloud's portal, then `muster credentials verify`. Or select "
    "another: `muster credentials select NAME`.")
PHRASE(JOINED_AGAIN, "left the cluster and has joined it again")
PHRASE(NO_MEMBER, "is no longer a member")
PROBLEM(CLIENT_EXPOSED,
    "{node}, which {part}, could read the password of {name}",
    "Renew the API client in the cloud's portal, then `muster credentials add {name} "
    "--replace`.")
PROBLEM(CLUSTER_KEY,
    "the cluster key: {reason}",
    "The node retries every second; if the problem persists, have it leave the cluster and "
    "join again.")
PROBLEM(ROTATION_WAITS,
    "the cluster key is being rotated, and a member has not accepted the new one",
    "`muster cluster key` says which: bring it back, or remove it.")

/* ---- The web page ---- */

PROBLEM(PAGE_CERTIFICATE,
    "the certificate of the web page on {name} {part}: {until}",
    "Replace the files of the certificate and its key; muster-web reads them within a minute. "
    "If it does not, its log says why.")
PROBLEM(RELAY_CERTIFICATE,
    "the certificate of the relay on {name} {part}: {until}",
    "Replace the files of the certificate and its key; muster-web reads them within a minute. "
    "If it does not, its log says why.")
PROBLEM(DIRECTORY_FAILS,
    "users of the directory cannot sign in: {reason}",
    "Run `muster directory check`. If muster's own account has expired or has a new password, "
    "run `muster directory enable` again.")

/* ---- Upgrades ---- */

PROBLEM(TWO_VERSIONS,
    "{node} still runs {version}, {other} runs {other_version}",
    "Upgrade the remaining members: new features become available once all members support "
    "them.")
PHRASE(AND_OTHERS, " and others")
PHRASE(NOTHING_DELETED,
    ", and no records are deleted. The older version would at once delete all that is due")
PROBLEM(LEVEL_HELD,
    "the level is held at {number} by {node}{part}: nodes can still go back, new features "
    "wait{more}",
    "To finish the upgrade, remove hold_level (MUSTER_HOLD_LEVEL) on each node that has it, "
    "and restart musterd there. After that no node can go back.")
PROBLEM(LEVEL_HELD_RESTORED,
    "the level is held at {number} by {node}{part}: the pause after the restore cannot end, "
    "and older versions cannot join",
    "Remove hold_level (MUSTER_HOLD_LEVEL) on each node that has it, and restart musterd there. "
    "To go back instead, restore the snapshot with the older version.")

/* ---- The registration ---- */

PROBLEM(SIMULATED_REGISTRATION,
    "the registration has no effect: it was made for the simulated cloud, and sse_url is not "
    "set",
    "Run `muster export enable` if you want to keep exporting, then `muster registration "
    "deregister --forget`.")
ADVICE(REGISTER_AGAIN, "Fix the cause, then run `muster registration register`.")
ADVICE(ENABLE_MODULE, "Enable it in the portal, or `muster registration deregister`.")
ADVICE(REGISTER_ANEW, "`muster registration deregister`, then `muster registration register`.")
ADVICE(CHECK_RELAY,
    "Check that muster-web runs with --relay-listen, and that the URL in `muster registration "
    "status` reaches it from the internet, with a trusted certificate.")
ADVICE(CHECK_CONNECTOR,
    "Check that the registered machine and its connector program are running. The cluster "
    "retries automatically. If the machine is lost, delete the device in the cloud's portal, "
    "and run `muster registration deregister --forget`.")
ADVICE(RETRIES, "The cluster retries automatically; `muster registration status` shows when.")
ADVICE(RETRIES_OR_FORGET,
    "The cluster retries automatically; `muster registration status` shows when. To give up: "
    "`muster registration deregister --forget`.")
ADVICE(NEW_TOKEN,
    "Fetch a new registration token from the portal, then `muster registration register`.")
ADVICE(SAME_TOKEN,
    "Fix the cause, then run `muster registration register` with the same token: it was not "
    "used.")
ADVICE(RESUME_DEVICE, "Resume the device in the portal. The export continues in the meantime.")
ADVICE(FORGET_DEVICE,
    "`muster registration deregister --forget`, then register with a new token. The export "
    "continues in the meantime.")
PROBLEM(RELAY_FAILS,
    "{reason}",
    "{advice}")
PROBLEM(REGISTRATION_FAILED,
    "the registration failed: {reason}",
    "{advice}")
PROBLEM(DEVICE_REFUSED,
    "the cloud does not accept the registered device: {reason}",
    "{advice}")
PROBLEM(REGISTRATION_UNCHECKED,
    "the registration could not be checked: {reason}",
    "{advice}")
PROBLEM(REGISTRATION_STALLS,
    "{state}: {reason}",
    "{advice}")
ADVICE(HAND_OVER, "Let a member take its place: `muster registration hand-over {other}`.")
ADVICE(REJOIN, "{said}")
PROBLEM(MACHINE_LOST,
    "the cluster is registered as {node}, which is no longer a member",
    "{advice}")
PROBLEM(MODULE_ELSEWHERE,
    "the relay's module is in the organisation {organisation}, but the API client {name} "
    "belongs to {other_organisation}: muster can neither check nor remove the module",
    "{said}")
PROBLEM(REGIONS_DIFFER,
    "the cloud service is set to {region}, but the export, cases and the pivot menu use the "
    "API client {name} in {other_region}",
    "Select an API client of that region: `muster credentials select NAME`. Or change the "
    "region: deregister, then `muster registration enable REGION`.")
PROBLEM(MODULE_LEFT,
    "the module of a forgotten relay may still be in the cloud ({region}, organisation "
    "{organisation})",
    "Delete it in the cloud's portal, then run `muster registration confirm`.")
PROBLEM(DEVICE_LEFT,
    "the {through} of {node} may still hold a registration that the cluster has forgotten "
    "({region})",
    "Delete the device in the cloud's portal, then run `muster registration confirm`.")
PROBLEM(REGISTRATION_OUTDATED,
    "the cluster was recovered or restored, and may have missed a registration or "
    "deregistration",
    "Compare `muster registration status` with the cloud's portal, and delete any other device "
    "or module of this cluster there. Then run `muster registration confirm`.")

/* ---- Retention ---- */

PHRASE(TOO_OLD, "are older than {days} days by the leader's clock")
PHRASE(TOO_MANY, "are beyond the limit of {limit} records")
PHRASE(TOO_LARGE, "do not fit into store_size_max_mib")
PHRASE(ABOUT, "about ")
ADVICE(CHECK_TIME,
    "If {now} is not the time, correct the leader's clock. To keep the records: `muster "
    "retention set`. To delete them: `muster retention confirm`.")
ADVICE(RAISE_LIMIT,
    "To keep them, raise the limit on every node; meanwhile each new record pushes out the "
    "oldest. To delete them: `muster retention confirm`.")
PROBLEM(DELETION_WAITS,
    "deleting waits for a confirmation: {more}{count} {kind} records from {from} to {until} "
    "{part}, which is more than muster deletes by itself",
    "{advice}")
PROBLEM(DATED_IN_FUTURE,
    "{count} {kind} records are dated in the future, from {from} to {until}: they outlast the "
    "retention, and a limit deletes today's records before them",
    "If {now} is not the time, correct the leader's clock. Otherwise correct the appliance's, "
    "and delete them: `muster retention confirm future`.")
PROBLEM(DELETED_IN_FUTURE,
    "{kind} records that were dated in the future have been deleted, so every period before "
    "{until} is called incomplete",
    "If {now} is not the time, correct the leader's clock. Otherwise confirm that those dates "
    "were wrong: `muster retention confirm future`.")
PROBLEM(ARRIVE_EXPIRED,
    "records of {name} arrive older than the retention of {kind}: the last one, stored at "
    "{at}, is dated {from}",
    "Check the clocks of the appliance and the leader. Such records are kept for {days} days, "
    "or for the retention if that is shorter. To keep old logs: `muster retention set`. To "
    "delete them now: `muster retention confirm`.")
ADVICE(AWAITS_RESUME, "Nothing is deleted after a restore until `muster cluster resume`.")
ADVICE(AWAITS_UPGRADE,
    "Nothing is deleted during an upgrade. Finish it, or raise store_size_max_mib on every "
    "node.")
ADVICE(AWAITS_ARCHIVE,
    "Records stay until the archive has them: `muster archive status` says why it does not. To "
    "go on storing, raise store_size_max_mib on every node, or run `muster archive disable`.")
ADVICE(AWAITS_EXPORT,
    "With outbox_max, records stay until they are exported: `muster export status` says why "
    "they are not. To go on storing, raise store_size_max_mib on every node, remove "
    "outbox_max, or run `muster export discard-pending`.")
ADVICE(RAISE_STORE, "Raise store_size_max_mib on every node, or lower audit_max.")
ADVICE(REMOVE_RECORDS_MAX,
    "To keep what `muster retention status` lists, remove records_max from the configuration "
    "of every node.")
ADVICE(SET_RETENTION,
    "Say how long records are kept: `muster retention set mail DAYS`, and the same for web. "
    "That lifts this default limit.")
PROBLEM(STORE_FULL,
    "new mail is not being stored: the store is full, and nothing can be deleted",
    "{advice}")
PHRASE(IS_REACHED, "is reached")
PHRASE(WILL_BE_REACHED, "will be reached within {days} {days:day|days}")
PROBLEM(RECORDS_LIMIT,
    "the limit of {limit} records {part}; beyond it the oldest are deleted, web requests first",
    "{advice}")
PROBLEM(STORE_LIMIT,
    "the store's limit {part}; then the oldest records are deleted, web requests first",
    "To keep them, raise store_size_max_mib on every node. Otherwise keep fewer days: `muster "
    "retention set`.")
PROBLEM(DISK_LIMIT,
    "the end of the disk of {node} {part}; then it stores nothing more",
    "Enlarge the disk, or keep fewer days: `muster retention set`. With a store_size_max_mib "
    "that the disk can hold, the oldest records are deleted instead.")

/* ---- The archive ---- */

PHRASE(TO_MONTH, " to {last_month}")
PHRASE(SENT_AGAIN, "those that the cluster has are being sent again")
PHRASE(NOT_IN_CLUSTER, "the cluster does not have them")
PROBLEM(ARCHIVE_LOST,
    "the archive has lost {count} {count:document|documents} of {first_month}{more}; {part}",
    "Find what deletes them, such as a lifecycle policy, and restore the indices from a "
    "snapshot of OpenSearch. `muster archive forget` gives them up.")
PROBLEM(ARCHIVE_REPAIRED,
    "the archive lacked {count} {count:message|messages} of {first_day} to {last_day}, or "
    "their latest state; they were sent again",
    "Find what deletes or changes documents in OpenSearch. `muster archive verify` compares "
    "all records. This is shown for a day.")
PROBLEM(ARCHIVE_DIFFERS,
    "the archive lacks at least {count} {count:message|messages} of {first_day} to {last_day}, "
    "or their latest state, and sending them again fails: {reason}",
    "Repair OpenSearch. The cluster keeps these messages, and tries again.")
PROBLEM(ARCHIVE_UNCHECKED,
    "the archive cannot be checked, so no record is deleted: {reason}",
    "See `muster archive status`, and repair OpenSearch.")
PROBLEM(ARCHIVE_EXPIRY,
    "{count} {count:document|documents} of {first_month}{more} in the archive are older than "
    "{days} days; deleting them waits for a confirmation",
    "The leader's date is {today}. If that is right, confirm with `muster archive retention "
    "{days}`.")
PROBLEM(ARCHIVE_FAILS,
    "the archive takes no records ({count} wait): {reason}",
    "Repair OpenSearch, or correct its address or password with `muster archive enable`. The "
    "records wait in the cluster.")
PHRASE(FULL_IN_HOURS, "; it will be full in about {hours} h")
PROBLEM(ARCHIVE_FILLS_STORE,
    "records that the archive lacks take {percent} % of the store{more}",
    "A full store takes no new logs. See `muster archive status`, and repair or enlarge "
    "OpenSearch. `muster archive disable` lets the oldest records be deleted unarchived.")

/* ---- The backup ---- */

PROBLEM(KEY_OUTDATED,
    "the saved recovery key is for cluster key {number}, but the current key is "
    "{other_number}: it cannot open new snapshots",
    "Save a new one: `muster cluster recovery-key FILE`; keep the old one with the old "
    "snapshots.")
PROBLEM(NO_KEY,
    "no recovery key is saved, so nobody can open the snapshots",
    "Run `muster cluster recovery-key FILE`, and keep the file away from the cluster. Then "
    "save a snapshot: those from before the last change of the cluster key stay closed.")
PROBLEM(KEY_TEMPORARY,
    "the saved recovery key opens new snapshots only until the cluster key changes",
    "Run `muster cluster recovery-key FILE`, and keep the file away from the cluster. That key "
    "lasts. Keep the old one with the old snapshots.")
PROBLEM(SNAPSHOT_CLOSED,
    "no valid recovery key opens the last snapshot",
    "Save another: `muster snapshot save FILE`. A tool of 0.3.0 or older cannot use lasting "
    "keys, so upgrade it first.")
PROBLEM(NO_BACKUP,
    "there is no backup: no snapshot is recorded",
    "Save one with `muster snapshot save FILE`, and one every night with `systemctl enable "
    "--now muster-snapshot.timer`.")
PROBLEM(BACKUP_OVERDUE,
    "the backup is overdue: the last snapshot was saved at {at}",
    "Check `systemctl status muster-snapshot.timer muster-snapshot` on {node}, or save one "
    "now: `muster snapshot save FILE`. If you save less often, raise backup_alarm_s.")

/* ---- Logs that arrive ---- */

PROBLEM(NOT_UNDERSTOOD,
    "{percent} % of the log of {name} is not understood ({count} lines in a day), so messages "
    "or their details may be missing",
    "Check --format, and that the subscription has the level Information. `muster-feed "
    "--dry-run FILE` shows such lines. If no more of this log will come: `muster appliance "
    "forget SERIAL`.")
PROBLEM(LOG_SILENT,
    "the appliance {name} is silent in one log: no record of its {log} has arrived since {at}, "
    "which is unusual for it",
    "Check that log subscription, and the muster-feed that reads it. If it was ended on "
    "purpose: `muster appliance forget SERIAL`.")
PROBLEM(APPLIANCE_SILENT,
    "the appliance {name} is silent: no log has arrived since {at}, which is unusual for it",
    "Check the appliance, its log subscription, and the muster-feed that reads its log. If it "
    "is retired: `muster appliance forget SERIAL`.")
PROBLEM(FEED_SILENT,
    "the feed of {feed} has brought no {log} of {name} since {at}, although another feed has",
    "Check that feed's service, and the appliance's subscription to it. If it is retired: "
    "`muster appliance forget SERIAL`, for each appliance that it served.")
PROBLEM(MANY_SILENT,
    "{count} appliances are silent in all",
    "`muster appliance list` shows them. Check the feeds that they share.")
PROBLEM(APPLIANCES_FULL,
    "the list of appliances is full ({limit}): the logs of further ones are stored, but their "
    "silence would not be noticed",
    "Remove retired ones with `muster appliance forget SERIAL`.")

/* ---- Feeds ---- */

PROBLEM(FEED_FILES,
    "the feed of {feed} leaves log files unread: {count}",
    "Its journal names each file and the reason.")
PROBLEM(FEED_SERIAL,
    "the feed of {feed} does not store the log of a host that has no serial number",
    "Its journal names the host. Run `muster setup --gateway HOST=SERIAL` there. If you configured "
    "the feed by hand, add --serial HOST=SERIAL and restart it.")
PROBLEM(FEED_FULL,
    "the feed of {feed} has no room for syslog: senders over TCP wait, and messages over UDP "
    "are dropped",
    "Free space on its disk, or raise --spool-max. Its journal says which.")
PROBLEM(FEED_SYNC,
    "the feed of {feed} may have lost syslog: syncs of its spool that failed: {count}",
    "Check its disk. Its journal has the times and the error. Unless a second receiver got "
    "these lines, read the appliance's log files of those times with muster-feed.")
PROBLEM(FEED_LOST,
    "the feed of {feed} has lost syslog: messages dropped: {count}; connections cut, with an "
    "unknown number of messages: {total}",
    "Its journal has the times. Unless a second receiver got these lines, read the appliance's "
    "log files of those times with muster-feed.")

/* ---- Appliances that muster logs in to ---- */

ADVICE(INSTALL_KEY,
    "muster has stopped logging in. Install the key that `muster appliance login list` shows, then "
    "run `muster appliance login check {name}`.")
ADVICE(SEE_TRANSCRIPT,
    "See `muster appliance login check {name} --transcript`. Pin a new host key with `muster "
    "appliance login add --replace`.")
ADVICE(CORRECT_LOGIN,
    "muster has stopped logging in. Correct it there or with `muster appliance login add --replace`, "
    "then run `muster appliance login check {name} --rest`.")
ADVICE(CHECK_REST,
    "Run `muster appliance login check {name} --rest`. Pin a new certificate with `muster appliance "
    "login add --replace`.")
PHRASE(IS_REGISTERED, "is registered")
PHRASE(MAY_BE_REGISTERED, "may or may not be registered")
PROBLEM(ACCEPTED,
    "the appliance {name} {part}, which was accepted: {note}",
    "Nothing needs to be done. The warning ends when muster sees something else.")
PROBLEM(SECOND_REGISTRATION,
    "the appliance {name} is registered with the cloud: that is a second registration",
    "Deregister it in its own interface. If that is not possible: `muster appliance login accept "
    "{name} --reason TEXT`.")
PROBLEM(UNRECORDED_REGISTRATION,
    "the appliance {name} is registered with the cloud, and the cluster has no record of it",
    "If it is to be the cluster's registration, run `muster registration register` on its "
    "node. Otherwise deregister it in its own interface.")
PROBLEM(REGISTRATION_GONE,
    "the appliance {name} no longer shows the cluster's registration",
    "Register it again in its own interface, or run `muster registration deregister`.")
PROBLEM(UNWATCHED,
    "the appliance {name} is not watched yet",
    "Install the key that `muster appliance login list` shows, then run `muster appliance login check "
    "{name}`.")
PROBLEM(UNSEEN,
    "the appliance {name} may or may not be registered ({state}): {reason}",
    "{advice}")
PROBLEM(JOINED_REGISTERED,
    "the appliance {name} joined a cluster of appliances while it was registered",
    "Deregister it in its own interface, or run `muster appliance login accept {name} --reason TEXT`.")
PROBLEM(REST_FAILS,
    "the appliance {name} takes no REST calls: {reason}",
    "{advice}")
PROBLEM(FILTER_FAULT,
    "the appliance {name} may let listed mail through: {reason}",
    "Correct the filter there (`filters`, `commit`), then run `muster appliance login check {name} "
    "--rest`.")
PROBLEM(PASSWORD_EXPOSED,
    "the appliance {name} has a password that the former member {node} knew",
    "Change it on the appliance, then run `muster appliance login add --replace`.")
PROBLEM(MORE_WARNINGS,
    "there are warnings about {count} more appliance{count:|s}",
    "`muster appliance login list` lists them.")
PROBLEM(APPLIANCE_KEY_EXPOSED,
    "the former member {node} knew the key for the appliances",
    "Run `muster appliance login add --replace --new-key` for one of them, and replace the key on "
    "all.")

/* ---- Mail ---- */

ADVICE(ARCHIVE_UNSEARCHED, " Archived mail has not been searched yet.")
PROBLEM(MALWARE,
    "{detail}",
    "Remove it from their mailboxes.{advice} `muster records search sha256 {id}` lists all "
    "messages with this file.")
PROBLEM(VERDICTS_UNSEARCHED,
    "archived mail has not been searched for malicious files: {reason}",
    "More recipients may have them. See `muster archive status`; the search is repeated.")
PROBLEM(MORE_MALWARE,
    "{count} more malicious files were delivered",
    "`muster records search verdict malware result delivered` lists the messages.")
/* clang-format on */

#undef HOLE
#undef PROBLEM
#undef PHRASE
#undef ADVICE
