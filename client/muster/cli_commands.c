/*
 * Every command of `muster` and every option of a single command: what it is called, what it takes
 * and what it does. Help texts and completions are made from these tables.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cli.h"
#include "cmd.h"

const struct cli_option_row cli_options[CLI_OPTION_COUNT] = {
    [CLI_CHECK] = {"check", NULL, "Show what would happen; change nothing"},
    [CLI_FORCE] = {"force", NULL,
                   "Do not ask first: the node, which is lost, or the cloud about an API client"},
    [CLI_TOKEN_FILE] = {"token-file", "FILE", "Read the token from FILE, or from stdin if it is -"},
    [CLI_PASSWORD_FILE] = {"password-file", "FILE",
                           "Read the password from FILE, or from stdin if it is -"},
    [CLI_FOR] = {"for", "NODE", "Allow only the node with this name to use it"},
    [CLI_TTL] = {"ttl", "SPAN", "Lifetime: 90s, 15m, 2h, 7d (default 1h)"},
    [CLI_REGION] = {"region", "REGION", "AMERICAS or EUROPE"},
    [CLI_CLIENT_ID] = {"client-id", "ID", "Id of the API client, as the cloud's portal shows it"},
    [CLI_REPLACE] = {"replace", NULL, "Replace the one that has this name"},
    [CLI_WAIT] = {"wait", NULL, "Show progress until it is done (default)"},
    [CLI_NO_WAIT] = {"no-wait", NULL, "Do not wait for the outcome, or for new records"},
    [CLI_MODE] = {"mode", "MODE", "Must be \"machine\" in a cluster"},
    [CLI_THROUGH] =
        {"through", "WAY",
         "appliance: it registers itself in its own interface; connector: muster has its "
         "connector program do it; relay: the cloud asks the cluster, at --url"},
    [CLI_URL] = {"url", "URL", "Where the cloud reaches the relay of muster-web"},
    [CLI_MACHINE] = {"machine", "NODE", "Must be the node that you are connected to"},
    [CLI_SINCE] = {"since", "TIME",
                   "From TIME on: 2026-01-31 or \"2026-01-31 08:00\" (local time), "
                   "2026-01-31T08:00:00Z, or 2h for two hours ago"},
    [CLI_UNTIL] = {"until", "TIME", "Up to TIME, or to the end of a day"},
    [CLI_BEFORE] = {"before", "SEQUENCE", "Next page: rows before this one"},
    [CLI_AFTER] = {"after", "SEQUENCE", "Next page: rows after this one"},
    [CLI_LIMIT] = {"limit", "COUNT", "Maximum number of rows (default 100)"},
    [CLI_FROM] = {"from", "SEQUENCE", "Begin after the record with this number (default 0: all)"},
    [CLI_POSITION_FILE] = {"position-file", "FILE",
                           "Go on where FILE says, and keep it up to date"},
    [CLI_REASON] = {"reason", "TEXT", "Reason, shown in the status"},
    [CLI_DAYS] = {"days", "COUNT", "Lifetime of the certificate in days (default 365)"},
    [CLI_DIRECTORY] = {"directory", "FOLDER",
                       "Write the files to FOLDER (default: the current one)"},
    [CLI_DEEP] = {"deep", NULL, "Read all data again instead of using the running digest"},
    [CLI_WATCH] = {"watch", NULL, "Repeat every two seconds"},
    [CLI_MAIL] = {"mail", "ADDRESS", "Send a mail through sendmail; commas between addresses"},
    [CLI_RUN] = {"run", "COMMAND", "Run this shell command, with the notice on its stdin"},
    [CLI_SYSLOG] = {"syslog", NULL, "Write to syslog, with the facility daemon"},
    [CLI_DELAY] = {"delay", "SPAN", "How long a problem, or its end, must last (default 2m)"},
    [CLI_ALONE] = {"alone", NULL, "No other node sends notices: report even if another one leads"},
    [CLI_STATE_FILE] = {"state-file", "FILE", "Remember in FILE what was reported"},
    [CLI_KEEP] = {"keep", "COUNT", "In a folder: keep only this many snapshots, the newest"},
    [CLI_YES] = {"yes", NULL, "Do not ask for confirmation; required without a terminal"},
    [CLI_RECOVERY_KEY_FILE] = {"recovery-key-file", "FILE",
                               "Read the recovery key from FILE, or from stdin if it is -"},
    [CLI_CONFIG] = {"config", "FILE", "Configuration of musterd, checked if it does not run"},
    [CLI_ACTOR] = {"actor", "TEXT",
                   "Only changes by operators whose name contains TEXT: anna, \"uid 0\""},
    [CLI_METHOD] = {"method", "NAME",
                    "Only this command, as the column WHAT shows it: member_admit"},
    [CLI_KEEP_RECORDS] = {"keep-records", NULL,
                          "Submit this node's own undelivered records to the cluster"},
    [CLI_FORGET] = {"forget", NULL,
                    "The portal has already deleted the device: do not ask the cloud"},
    [CLI_HAND_OVER] = {"hand-over", "NODE", "Make NODE the registered machine first"},
    [CLI_SERIAL] = {"serial", "SERIAL", "Only what the appliance with this serial number handled"},
    [CLI_AGAIN] = {"again", NULL, "Ask the cloud anew, whatever the cluster knows already"},
    [CLI_CLOUD] = {"cloud", NULL, "Ask Threat Response, too; the text is sent to it"},
    [CLI_ALL] = {"all", NULL, "Also those that were removed"},
    [CLI_BY] = {"by", "WHAT", "Order by messages (default), threats, or blocked web requests"},
    [CLI_DRY_RUN] = {"dry-run", NULL,
                     "Show what would happen; change nothing (default without --yes)"},
    [CLI_TITLE] = {"title", "TEXT", "The new title"},
    [CLI_DESCRIPTION] = {"description", "TEXT", "The new description"},
    [CLI_TLP] = {"tlp", "TLP", "Who may see it: white, green, amber or red"},
    [CLI_TYPE] = {"type", "TYPE", "Type of the values, if it is not found by their form: email"},
    [CLI_REMOVE] = {"remove", "NOTE", "Remove this note"},
    [CLI_CSV] = {"csv", NULL, "For a spreadsheet, instead of JSON"},
    [CLI_IN_CLOUD] = {"in-cloud", NULL, "Remove its copy in the cloud, too"},
};

#define WAITING (CLI_TAKES(CLI_WAIT) | CLI_TAKES(CLI_NO_WAIT))
#define YES CLI_TAKES(CLI_YES)
#define WATCH CLI_TAKES(CLI_WATCH)
#define CHANNELS (CLI_TAKES(CLI_MAIL) | CLI_TAKES(CLI_RUN) | CLI_TAKES(CLI_SYSLOG))
#define NOTIFY (CHANNELS | CLI_TAKES(CLI_DELAY) | CLI_TAKES(CLI_ALONE) | CLI_TAKES(CLI_STATE_FILE))
#define TOKEN CLI_TAKES(CLI_TOKEN_FILE)
#define PAGE (CLI_TAKES(CLI_AFTER) | CLI_TAKES(CLI_LIMIT))
#define MACHINE (CLI_TAKES(CLI_MODE) | CLI_TAKES(CLI_MACHINE))
#define REGISTER (TOKEN | YES | WAITING | MACHINE)
#define DEREGISTER (YES | WAITING | MACHINE | CLI_TAKES(CLI_FORGET))
#define REGISTRATION_TOKEN "a registration token"

static const char status_summary[] =
    "Show leader, members, registration, export, and problems with their remedies";
static const char enable_summary[] =
    "Enable the cloud service and choose its region: AMERICAS or EUROPE";
static const char disable_summary[] = "Disable the cloud service";
static const char register_summary[] = "Register the cluster as the node that you are connected to";
static const char deregister_summary[] = "Deregister the cluster";
static const char registration_status_summary[] = "Show the state of the registration";

const struct cli_command cli_commands[] = {
    {"status", NULL, 0, 0, WATCH, NULL, status_summary, cmd_cluster_status},

    {"cluster status", NULL, 0, 0, WATCH, NULL, status_summary, cmd_cluster_status},
    {"cluster members", NULL, 0, 0, CLI_TAKES(CLI_ALL), NULL,
     "List the members and their addresses", cmd_cluster_members},
    {"cluster init", "NAME", 1, 1, 0, NULL, "Form a cluster that begins with this node",
     cmd_cluster_init},
    {"cluster join", NULL, 0, 0, TOKEN | YES | CLI_TAKES(CLI_CHECK) | CLI_TAKES(CLI_KEEP_RECORDS),
     "a join token", "Join the cluster that created the token", cmd_cluster_join},
    {"cluster leave", NULL, 0, 0, YES | CLI_TAKES(CLI_HAND_OVER), NULL,
     "Take this node out of its cluster", cmd_cluster_leave},
    {"cluster reset", NULL, 0, 0, YES | CLI_TAKES(CLI_CHECK), NULL,
     "Make a node standalone that its cluster has removed", cmd_cluster_reset},
    {"cluster rebuild", NULL, 0, 0, YES | CLI_TAKES(CLI_CHECK), NULL,
     "Replace this node's damaged data by that of the other members", cmd_cluster_rebuild},
    {"cluster remove", "NODE", 1, 1, YES | CLI_TAKES(CLI_FORCE), NULL,
     "Remove another node from the cluster", cmd_cluster_remove},
    {"cluster transfer", "[NODE]", 0, 1, 0, NULL,
     "Transfer the leadership to NODE, or to the best voter", cmd_cluster_transfer},
    {"cluster settings", NULL, 0, 0, 0, NULL, "Show the settings of the cluster",
     cmd_cluster_settings},
    {"cluster set", "SETTING VALUE", 2, 2, 0, NULL,
     "Change a setting of the cluster: voters 1, 3, 5 or 7", cmd_cluster_set},
    {"cluster certificates", NULL, 0, 0, 0, NULL, "List all certificates and their expiry",
     cmd_cluster_certificates},
    {"cluster recover", NULL, 0, 0, YES | CLI_TAKES(CLI_DRY_RUN), NULL,
     "Continue with this node alone after losing the quorum (dry run without --yes)",
     cmd_cluster_recover},
    {"cluster recovery-key", "FILE", 1, 1, 0, NULL,
     "Write the key that opens this cluster's snapshots to FILE", cmd_recovery_key},
    {"cluster key", NULL, 0, 0, WATCH, NULL,
     "Show the cluster key in use and the progress of its rotation", cmd_cluster_key},
    {"cluster rotate-key", NULL, 0, 0, YES | WAITING | CLI_TAKES(CLI_CHECK), NULL,
     "Replace the key that encrypts the cluster's secrets", cmd_cluster_rotate_key},
    {"cluster token create", NULL, 0, 0, CLI_TAKES(CLI_FOR) | CLI_TAKES(CLI_TTL), NULL,
     "Create a token that admits one node, once", cmd_token_create},
    {"cluster token list", NULL, 0, 0, 0, NULL, "List the join tokens, without their secrets",
     cmd_token_list},
    {"cluster token revoke", "TOKEN-ID", 1, 1, YES, "a join token",
     "Revoke a join token; `cluster token list` shows its id", cmd_token_revoke},

    {"registration status", NULL, 0, 0, WATCH, NULL, registration_status_summary,
     cmd_registration_status},
    {"registration watch", NULL, 0, 0, 0, NULL,
     "Show each change of the registration until it succeeds (exit 0) or fails (3)",
     cmd_registration_watch},
    {"registration enable", "REGION", 1, 1, MACHINE | CLI_TAKES(CLI_THROUGH) | CLI_TAKES(CLI_URL),
     NULL, enable_summary, cmd_registration_enable},
    {"registration disable", NULL, 0, 0, YES | MACHINE, NULL, disable_summary,
     cmd_registration_disable},
    {"registration register", NULL, 0, 0, REGISTER, REGISTRATION_TOKEN, register_summary,
     cmd_registration_register},
    {"registration deregister", NULL, 0, 0, DEREGISTER, NULL, deregister_summary,
     cmd_registration_deregister},
    {"registration hand-over", "NODE", 1, 1, YES, NULL,
     "Make NODE the registered machine, so that the current one can leave",
     cmd_registration_hand_over},

    {"credentials list", NULL, 0, 0, 0, NULL, "List the API clients and what each may do",
     cmd_credentials_list},
    {"credentials add", "NAME", 1, 1,
     CLI_TAKES(CLI_CLIENT_ID) | CLI_TAKES(CLI_PASSWORD_FILE) | CLI_TAKES(CLI_REGION) |
         CLI_TAKES(CLI_REPLACE) | CLI_TAKES(CLI_FORCE),
     "a client password", "Store an API client for all members and test it", cmd_credentials_add},
    {"credentials verify", "[NAME]", 0, 1, 0, NULL,
     "Test an API client, or the selected one, and list what it may do", cmd_credentials_verify},
    {"credentials select", "NAME", 1, 1, 0, NULL, "Use another API client", cmd_credentials_select},
    {"credentials remove", "NAME", 1, 1, YES, NULL, "Delete an API client", cmd_credentials_remove},

    {"records search", "[KEY VALUE]...", 0, (size_t)2 * RPC_SEARCH_KEYS_MAX,
     CLI_TAKES(CLI_SINCE) | CLI_TAKES(CLI_UNTIL) | CLI_TAKES(CLI_BEFORE) | CLI_TAKES(CLI_LIMIT) |
         CLI_TAKES(CLI_SERIAL),
     NULL,
     "Find messages by sender, recipient, subject, ip, network, domain, url, sha256, mid, "
     "message_id, "
     "result and verdict, or several of them",
     cmd_records_search},
    {"records show", "MID", 1, 2, CLI_TAKES(CLI_SERIAL), NULL,
     "Tell what became of a message for each recipient, what it was made of and what became of "
     "that",
     cmd_records_show},

    {"pivot find", "[FILE]", 0, 1, CLI_TAKES(CLI_CLOUD), NULL,
     "List the addresses, domains, URLs and SHA-256 in a text (default: stdin)", cmd_pivot_find},
    {"pivot verdicts", "VALUE ...", 1, CLI_ARGUMENTS_MAX, CLI_TAKES(CLI_AGAIN), NULL,
     "Show what Threat Response says of observables", cmd_pivot_verdicts},
    {"pivot menu", "VALUE", 1, 1, 0, NULL, "List links and response actions for an observable",
     cmd_pivot_menu},
    {"pivot observe", "VALUE", 1, 1, 0, NULL,
     "Show judgements, sightings and indicators of an observable (up to 90 s)", cmd_pivot_observe},
    {"pivot act", "VALUE ACTION", 2, 2, YES | CLI_TAKES(CLI_REASON), NULL,
     "Carry out a response action that `pivot menu` lists", cmd_pivot_act},
    {"pivot actions", NULL, 0, 0, PAGE, NULL, "List the response actions and what became of them",
     cmd_pivot_actions},

    {"case list", "[TEXT]", 0, 1, PAGE, NULL,
     "List the cases, or those that have TEXT in the title or as an observable", cmd_case_list},
    {"case show", "[CASE]", 0, 1, 0, NULL, "Show a case, or the current one", cmd_case_show},
    {"case new", "[TITLE]", 0, 1, 0, NULL, "Open a case and make it the current one", cmd_case_new},
    {"case add", "[CASE] VALUE|- ...", 1, CLI_ARGUMENTS_MAX, CLI_TAKES(CLI_TYPE), NULL,
     "Add observables to a case; - finds them in a text on stdin", cmd_case_add},
    {"case drop", "[CASE] VALUE ...", 1, CLI_ARGUMENTS_MAX, 0, NULL,
     "Take observables out of a case", cmd_case_drop},
    {"case edit", "[CASE]", 0, 1,
     CLI_TAKES(CLI_TITLE) | CLI_TAKES(CLI_DESCRIPTION) | CLI_TAKES(CLI_TLP), NULL,
     "Change title, description or TLP of a case", cmd_case_edit},
    {"case note", "[CASE] TEXT", 0, 2, CLI_TAKES(CLI_REMOVE), NULL,
     "Add a note to a case, or remove one", cmd_case_note},
    {"case use", "CASE", 1, 1, 0, NULL, "Make a case your current one", cmd_case_use},
    {"case export", "[CASE]", 0, 1, CLI_TAKES(CLI_CSV), NULL,
     "Print a case as a file for other tools", cmd_case_export},
    {"case remove", "CASE", 1, 1, YES | CLI_TAKES(CLI_IN_CLOUD), NULL, "Remove a case",
     cmd_case_remove},
    {"case find", "TEXT", 1, 1, 0, NULL, "Find casebooks of your organisation in the cloud",
     cmd_case_find},
    {"case mirror", "CASEBOOK", 1, 1, 0, NULL,
     "Make a casebook of the cloud a case of this cluster", cmd_case_mirror},
    {"case refresh", "[CASE]", 0, 1, 0, NULL,
     "Fetch what others changed in the cloud, and show the case", cmd_case_refresh},

    {"report flow", NULL, 0, 0, CLI_TAKES(CLI_SINCE) | CLI_TAKES(CLI_UNTIL), NULL,
     "Count the messages of each hour or day by class", cmd_report_flow},
    {"report top", "KIND", 1, 1,
     CLI_TAKES(CLI_SINCE) | CLI_TAKES(CLI_UNTIL) | CLI_TAKES(CLI_BY) | CLI_TAKES(CLI_LIMIT), NULL,
     "Show who or what has the most: domain, sender, ip, recipient, url, sha256 or verdict",
     cmd_report_top},
    {"report web", "KIND", 1, 1,
     CLI_TAKES(CLI_SINCE) | CLI_TAKES(CLI_UNTIL) | CLI_TAKES(CLI_BY) | CLI_TAKES(CLI_LIMIT), NULL,
     "Show who or what has the most web requests: user, domain, category, ip or url",
     cmd_report_web},

    {"records follow", NULL, 0, 0,
     CLI_TAKES(CLI_FROM) | CLI_TAKES(CLI_POSITION_FILE) | CLI_TAKES(CLI_NO_WAIT), NULL,
     "Print records as lines of JSON, the oldest first, and then new ones as they come; with "
     "--no-wait only those that are there",
     cmd_records_follow},

    {"export status", NULL, 0, 0, WATCH, NULL, "Show the state and the counts of the export",
     cmd_export_status},
    {"export enable", NULL, 0, 0, YES, NULL, "Allow metadata of mail to be sent to the cloud",
     cmd_export_enable},
    {"export disable", NULL, 0, 0, 0, NULL,
     "Stop sending records, cases and automatic lookups to the cloud", cmd_export_disable},
    {"export omit", "WHAT[,WHAT]", 1, 1, 0, NULL,
     "Keep back from the cloud: subjects, recipients, internal, web-urls, or nothing",
     cmd_export_omit},
    {"export pause", NULL, 0, 0, CLI_TAKES(CLI_REASON), NULL, "Pause the export; records are kept",
     cmd_export_pause},
    {"export resume", NULL, 0, 0, 0, NULL, "Resume the export", cmd_export_resume},
    {"export dead-letters list", NULL, 0, 0, PAGE, NULL,
     "List records that the cloud refused for good, with the reason", cmd_dead_letters_list},
    {"export dead-letters retry", "SEQUENCE|all", 1, 1, 0, NULL, "Export dead letters again",
     cmd_dead_letters_retry},
    {"export dead-letters discard", "SEQUENCE|all", 1, 1, YES, NULL, "Discard dead letters",
     cmd_dead_letters_discard},

    {"snapshot save", "FILE|FOLDER", 1, 1, CLI_TAKES(CLI_KEEP) | CLI_TAKES(CLI_REPLACE), NULL,
     "Save the whole state of the cluster, encrypted, to FILE or to a new file in FOLDER",
     cmd_snapshot_save},
    {"snapshot status", "FILE", 1, 1, 0, NULL,
     "Show the origin of a snapshot, and check that it is intact", cmd_snapshot_status},
    {"snapshot restore", "FILE", 1, 1,
     YES | CLI_TAKES(CLI_DRY_RUN) | CLI_TAKES(CLI_RECOVERY_KEY_FILE), "a recovery key",
     "Continue a snapshot's cluster on this new node (dry run without --yes)",
     cmd_snapshot_restore},

    {"operator add", "NAME ROLE", 2, 2,
     CLI_TAKES(CLI_DAYS) | CLI_TAKES(CLI_DIRECTORY) | CLI_TAKES(CLI_REPLACE), NULL,
     "Create an operator (viewer, operator or admin) and write NAME.crt and NAME.key",
     cmd_operator_add},
    {"operator list", NULL, 0, 0, 0, NULL, "List the operators", cmd_operator_list},
    {"operator remove", "NAME", 1, 1, YES, NULL, "Remove an operator and close its connections",
     cmd_operator_remove},
    {"operator password", "NAME", 1, 1, CLI_TAKES(CLI_PASSWORD_FILE), "a password",
     "Set the password with which an operator signs in to the web page", cmd_operator_password},

    {"audit list", NULL, 0, 0,
     PAGE | CLI_TAKES(CLI_BEFORE) | CLI_TAKES(CLI_SINCE) | CLI_TAKES(CLI_UNTIL) |
         CLI_TAKES(CLI_ACTOR) | CLI_TAKES(CLI_METHOD),
     NULL,
     "Show who changed what, when, and with what outcome: the newest first, but with --after and "
     "in "
     "JSON the oldest",
     cmd_audit_list},
    {"audit verify", NULL, 0, 0, 0, NULL, "Check that no line of the audit was changed or removed",
     cmd_audit_verify},

    {"node status", NULL, 0, 0, WATCH, NULL,
     "Show whether this node takes part; if not, the reason and the next attempt", cmd_node_status},
    {"node retry", NULL, 0, 0, 0, NULL, "Let a suspended node check its disk now", cmd_node_retry},

    {"node saved list", NULL, 0, 0, 0, NULL,
     "List undelivered records from before this node joined", cmd_saved_list},
    {"node saved submit", "[LINEAGE]", 0, 1, 0, NULL,
     "Submit them to the cluster: those of one folder, or all", cmd_saved_submit},
    {"node saved discard", "LINEAGE", 1, 1, YES, NULL, "Delete such a folder and its records",
     cmd_saved_discard},

    {"doctor", NULL, 0, 0, CLI_TAKES(CLI_REGION) | CLI_TAKES(CLI_CONFIG), NULL,
     "Check this node, its connection to the cloud and its cluster", cmd_doctor},

    {"notify watch", NULL, 0, 0, NOTIFY, NULL,
     "Keep checking the cluster, and report when a problem begins or ends", cmd_notify_watch},
    {"notify once", NULL, 0, 0, NOTIFY, NULL,
     "Check once, and report what has changed; needs --state-file", cmd_notify_once},
    {"notify send", "TEXT", 1, 1, CHANNELS, NULL, "Send TEXT as a notice, for example as a test",
     cmd_notify_send},

    {"version", NULL, 0, 0, 0, NULL, "Show the versions of this tool and of the node", cmd_version},
    {"describe", "[METHOD]", 0, 1, 0, NULL, "List the methods of the admin RPC", cmd_describe},
    {"digest", NULL, 0, 0, CLI_TAKES(CLI_DEEP), NULL,
     "Show the digest of the node's state, to compare it with another's", cmd_digest},
    {"completion", "bash|zsh|fish", 1, 1, 0, NULL, "Print the completions for a shell",
     cmd_completion},

    {"cloudserviceconfig status", NULL, 0, 0, WATCH, NULL, registration_status_summary,
     cmd_registration_status},
    {"cloudserviceconfig enable", "REGION", 1, 1, MACHINE, NULL, enable_summary,
     cmd_registration_enable},
    {"cloudserviceconfig disable", NULL, 0, 0, YES | MACHINE, NULL, disable_summary,
     cmd_registration_disable},
    {"cloudserviceconfig settrs", "REGION", 1, 1, MACHINE, NULL,
     "Choose the Threat Response server", cmd_registration_enable},
    {"cloudserviceconfig register", NULL, 0, 0, REGISTER, REGISTRATION_TOKEN, register_summary,
     cmd_registration_register},
    {"cloudserviceconfig deregister", NULL, 0, 0, DEREGISTER, NULL, deregister_summary,
     cmd_registration_deregister},
};
const size_t cli_command_count = sizeof(cli_commands) / sizeof(cli_commands[0]);
